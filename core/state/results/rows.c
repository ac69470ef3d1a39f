#include "state/results/rows_internal.h"

/* Tags are on disk: append only. */
static const struct member_field backlog_fields[] = {
    INT(1, backlog, pending.since_ms),  INT(2, backlog, pending.behind_ms), INT(3, backlog, pending.has_success),
    INT(4, backlog, pending.failures),  INT(5, backlog, pending.streak),    INT(6, backlog, pending.due_ms),
    INT(7, backlog, pending.status),    INT(8, backlog, pending.reason),    INT(9, backlog, pending.attempts),
    ID(10, backlog, pending.execution), STRING(11, backlog, pending.error), INT(12, backlog, told_ms),
    INT(13, backlog, expired_ms),
};

struct fleet_key job_host_key(enum fleet_kind kind, uint64_t job, uint32_t host)
{
    struct fleet_key key = fleet_key_of(kind, 0, job, NULL);
    key_add_number(&key, host, 4);
    return key;
}

void backlog_encode(const struct backlog *backlog, struct buffer *out)
{
    put_fields_row(out, backlog, backlog_fields, COUNT(backlog_fields));
}

enum status backlog_decode(struct bytes row, struct backlog *ret, struct error *err)
{
    *ret = (struct backlog){.told_ms = 0};
    enum status status = take_fields_row(row, "fleet", ret, backlog_fields, COUNT(backlog_fields), err);
    if (!status && ((uint64_t)ret->pending.status >= RUN_STATUS_COUNT || (uint64_t)ret->pending.reason >= REASON_COUNT))
        return error_set(err, STATUS_CORRUPT, "a row of fleet holds an impossible value");
    return status;
}
