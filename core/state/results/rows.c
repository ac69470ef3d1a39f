#include "state/results/rows_internal.h"
#include "state/tables.h"

/* Tags are on disk: append only. */
static const struct member_field backlog_fields[] = {
    INT(1, backlog, pending.since_ms),  INT(2, backlog, pending.behind_ms), INT(3, backlog, pending.has_success),
    INT(4, backlog, pending.failures),  INT(5, backlog, pending.streak),    INT(6, backlog, pending.due_ms),
    INT(7, backlog, pending.status),    INT(8, backlog, pending.reason),    INT(9, backlog, pending.attempts),
    ID(10, backlog, pending.execution), STRING(11, backlog, pending.error), INT(12, backlog, told_ms),
    INT(13, backlog, expired_ms),       INT(14, backlog, pending.first_ms), INT(15, backlog, dismissed_ms),
    INT(16, backlog, pending.limit_ms), INT(17, backlog, counted_ms),
};

static bool backlog_is_possible(const void *row)
{
    const struct backlog *backlog = row;
    return (uint64_t)backlog->pending.status < RUN_STATUS_COUNT && (uint64_t)backlog->pending.reason < REASON_COUNT;
}

static void recheck_write(const void *row, struct buffer *out)
{
    const struct recheck_row *recheck = row;
    put_u8(out, ROW_FORMAT);
    put_i64(out, recheck->from_ms);
    put_i64(out, recheck->last_ms);
}

static enum status recheck_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct recheck_row *recheck = ret;
    struct reader r = reader_of(bytes.data, bytes.size);
    if (row_open(&r, key->table->name, err))
        return err->code;
    recheck->from_ms = take_i64(&r);
    recheck->last_ms = take_i64(&r);
    return row_close(&r, key->table->name, err);
}

/* --- tables --- */

/* Key: job, host: the host has announced further results. The row is 0. */
const struct row_table hosts_behind_table = {
    .name = "hosts_behind",
    .store = STATE_FLEET,
    .key = {KEY_KIND(17), KEY_U64, KEY_U32},
    ROW_NUMBER,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "HOSTS_MAX for its job, until the backlog is counted", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

/* Key: job, host: these rounds must follow the ledger. */
const struct row_table rechecks_table = {
    .name = "rechecks",
    .store = STATE_FLEET,
    .key = {KEY_KIND(18), KEY_U64, KEY_U32},
    ROW_CODEC(struct recheck_row, recheck),
    .limit = {LIMIT_WORK, "the steps that look at the rounds", NULL},
    .needs = {&sched_table, {0}, NULL},
};

/* Key: job. */
const struct row_table backlogs_table = {
    .name = "backlogs",
    .store = STATE_FLEET,
    .key = {KEY_KIND(19), KEY_U64},
    ROW_FIELDS(backlog, backlog_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .is_possible = backlog_is_possible,
    .needs = {&sched_table, {0}, NULL},
};

/* Key: stamp, job: a late failure of the job has waited long enough then. The row is 0. It stays until that time, even
 * if the backlog is counted earlier or the job is deleted. */
const struct row_table backlog_timers_table = {
    .name = "backlog_timers",
    .store = STATE_COPIES,
    .key = {KEY_KIND(217), KEY_U64, KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_WORK, "the steps of the census", NULL},
};

/* Key: job, run: its rollout has `has_copies`. The row is 0, as in the next one. */
const struct row_table reported_rollouts_table = {
    .name = "reported_rollouts",
    .store = STATE_FLEET,
    .key = {KEY_KIND(20), KEY_U64, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its rollout", &rollouts_table},
    .needs = {&rollouts_table, {1}, NULL},
};

/* Key: job, run: its rollout is late, and has not ended. */
const struct row_table late_rollouts_table = {
    .name = "late_rollouts",
    .store = STATE_FLEET,
    .key = {KEY_KIND(21), KEY_U64, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its rollout, until it ends", &rollouts_table},
    .needs = {&rollouts_table, {1}, NULL},
};
