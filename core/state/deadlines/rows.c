/* Keys, rows and the command of deadlines.h. */
#include "state/deadlines/deadlines.h"

#include "state/state_internal.h"

static const struct member_field row_fields[] = {
    INT(1, deadline_row, due_ms),       INT(2, deadline_row, at_ms),   INT(3, deadline_row, state),
    INT(4, deadline_row, done_ms),      ID(5, deadline_row, round),    INT(6, deadline_row, risk_told_ms),
    INT(7, deadline_row, miss_told_ms), INT(8, deadline_row, is_owed), INT(9, deadline_row, missed_for),
    INT(10, deadline_row, set_of),      INT(11, deadline_row, set),    INT(12, deadline_row, is_listed),
};

static bool is_possible(const void *decoded)
{
    const struct deadline_row *row = decoded;
    return row->state >= DEADLINE_ON_TIME && row->state <= DEADLINE_MET && row->due_ms >= 0 && row->at_ms >= 0 &&
           row->risk_told_ms >= 0 && row->miss_told_ms >= 0 && row->missed_for >= 0 && row->missed_for < REASON_COUNT;
}

/* It has a time in front like the id of a round, so that SWEEP passes it. */
struct deadline_key deadline_key_of_time(uint64_t serial, int64_t due_ms, uint64_t set)
{
    struct deadline_key key = {.serial = serial};
    store_be64(key.round.bytes, (uint64_t)due_ms << 16);
    store_be64(key.round.bytes + 8, set);
    return key;
}

struct row_key deadline_row_key(const struct row_table *table, const struct deadline_key *key)
{
    if (table == &deadlines_table)
        return *KEY(table, &key->round, key->serial);
    return *KEY(table, key->serial);
}

enum status state_get_deadline(struct state_view *view, const struct row_table *table, const struct deadline_key *key,
                               struct deadline_row *ret, struct error *err)
{
    const struct row_key at = deadline_row_key(table, key);
    return row_get(view, &at, ret, err);
}

enum status state_next_deadline(struct state_view *view, const struct row_table *table, struct deadline_key *key,
                                struct deadline_row *ret, struct error *err)
{
    const struct row_key after = deadline_row_key(table, key);
    struct rows rows = rows_after(view, KEY(table), &after, err);
    enum status status = rows_first(&rows, ret);
    if (status)
        return status;
    if (table == &deadlines_table)
        *key = (struct deadline_key){.round = key_id(&rows.key, 0), .serial = key_number(&rows.key, 1)};
    else
        *key = (struct deadline_key){.serial = key_number(&rows.key, 0)};
    return STATUS_OK;
}

void deadline_notes_encode(const struct deadline_note *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_DEADLINE);
    put_u32(out, count);
    for (const struct deadline_note *note = items; note < items + count; note++) {
        const bool is_long = note->culprit != 0 || note->stopped_due_ms != 0;
        put_id(out, &note->key.round);
        put_u64(out, note->key.serial);
        put_u8(out, (uint8_t)(note->state | (is_long ? DEADLINE_NOTE_IS_LONG : 0)));
        put_i64(out, note->at_ms);
        put_i64(out, note->done_ms);
        put_string(out, note->why);
        if (!is_long)
            continue;
        put_u64(out, note->culprit);
        put_i64(out, note->stopped_due_ms);
    }
    fields_end(out, fields_begin(out));
}

/* --- tables --- */

/* Key: id of a round, serial of a job. */
const struct row_table deadlines_table = {
    .name = "deadlines",
    .store = STATE_LINKS,
    .key = {KEY_KIND(8), KEY_ID, KEY_U64},
    ROW_FIELDS(deadline_row, row_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job of its round; SWEEP deletes it afterwards", &rounds_table},
    .is_possible = is_possible,
};

/* Key: serial of a job whose deadline was at risk or missed. */
const struct row_table deadline_alarms_table = {
    .name = "deadline_alarms",
    .store = STATE_LINKS,
    .key = {KEY_KIND(9), KEY_U64},
    ROW_FIELDS(deadline_row, row_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .is_possible = is_possible,
};

/* Key: serial of a job with a deadline and parents; the row is empty. */
const struct row_table deadline_steps_table = {
    .name = "deadline_steps",
    .store = STATE_LINKS,
    .key = {KEY_KIND(10), KEY_U64},
    ROW_FIELDS(deadline_row, row_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .is_possible = is_possible,
};
