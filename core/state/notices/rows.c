/* The table of notices. */
#include "state/notices/notices.h"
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
