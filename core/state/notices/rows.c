/* The tables of notices and of overlaps. */
#include "state/notices/notices.h"
#include "state/notices/overlaps.h"
#include "state/state_internal.h"

/* Tags are on disk: append only. */
static const struct member_field notice_fields[] = {
    INT(1, notice, at_ms),   ID(2, notice, execution), STRING(3, notice, text),
    STRING(4, notice, home), INT(5, notice, outage),   INT(6, notice, told),
};

/* Key: serial of a job, enum notice_kind. */
const struct row_table notices_table = {
    .name = "notices",
    .store = STATE_COPIES,
    .key = {KEY_KIND(188), KEY_U64, KEY_U32},
    ROW_FIELDS(notice, notice_fields),
    .limit = {LIMIT_OWNER | LIMIT_COUNT, "its job, and NOTICE_KIND_COUNT for each job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

static const struct member_field overlap_fields[] = {INT(1, overlap, at_ms), ID(2, overlap, execution)};

/* Key: serial of a job. */
const struct row_table overlaps_table = {
    .name = "overlaps",
    .store = STATE_COPIES,
    .key = {KEY_KIND(220), KEY_U64},
    ROW_FIELDS(overlap, overlap_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

/* Key: overlap_rank of the time of the skip, serial of the job. No value. */
const struct row_table overlaps_by_age_table = {
    .name = "overlaps_by_age",
    .store = STATE_COPIES,
    .key = {KEY_KIND(221), KEY_U64, KEY_U64},
    ROW_EMPTY,
    .limit = {LIMIT_OWNER | LIMIT_COUNT, "its row in overlaps, and one for each job", &overlaps_table},
    .needs = {&overlaps_table, {1}, NULL},
};
