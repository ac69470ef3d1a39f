#include "state/rounds/joined.h"

#include "state/rows/record_internal.h"

/* Tags are on disk: append only. */
static const struct member_field end_fields[] = {
    ID(3, joined_end, execution),
    INT(4, joined_end, link.end.status),
    INT(5, joined_end, link.end.reason),
    INT(6, joined_end, link.end.is_planned),
    INT(7, joined_end, link.end.culprit),
    INT(8, joined_end, link.end.cause),
    ID(9, joined_end, link.of_round),
    INT(10, joined_end, link.scheduled_ms),
    INT(11, joined_end, link.source),
    INT(12, joined_end, link.times.next_ms),
    INT(13, joined_end, link.times.period_ms),
    BYTES(20, joined_end, params),
    INT(21, joined_end, flags),
    INT(22, joined_end, number),
    INT(23, joined_end, decided),
    INT(24, joined_end, pair_ms),
    INT(25, joined_end, used_ms),
    INT(26, joined_end, used_sum),
};

static void end_take_key(const struct row_key *key, void *row)
{
    struct joined_end *end = row;
    end->parent = key_number(key, 1);
    end->values = key_number(key, 2);
}

static bool end_is_possible(const void *row)
{
    const struct joined_end *end = row;
    return step_end_is_possible(&end->link.end) && end->link.scheduled_ms >= 0 && end->link.times.next_ms >= 0;
}

/* Key: serial of a join, serial of its parent, values_key of the parent's parameters. */
const struct row_table joined_ends_table = {
    .name = "joined_ends",
    .store = STATE_COPIES,
    .key = {KEY_KIND(180), KEY_U64, KEY_U64, KEY_U64},
    ROW_FIELDS(joined_end, end_fields),
    .take_key = end_take_key,
    .limit = {LIMIT_COUNT | LIMIT_BYTES | LIMIT_OWNER, "a maximum for each parent and each join; its row of parents"},
    .is_possible = end_is_possible,
    .needs = {&parents_table, {0, 1}, "the join has no such parent"},
};
