#include "state/hosts/rollout.h"

#include "state/hosts/keys_internal.h"
#include "state/rounds/shared.h"
#include "state/tables.h"

/* Tags are on disk: append only. */
static const struct member_field rollout_fields[] = {
    INT(1, rollout_row, serial),
    INT(2, rollout_row, is_all),
    INT(3, rollout_row, is_movable),
    INT(4, rollout_row, stage),
    INT(5, rollout_row, counts[0]),
    INT(6, rollout_row, counts[1]),
    INT(7, rollout_row, counts[2]),
    INT(8, rollout_row, counts[3]),
    INT(9, rollout_row, counts[4]),
    INT(10, rollout_row, counts[5]),
    INT(11, rollout_row, counts[6]),
    INT(12, rollout_row, counts[7]),
    INT(13, rollout_row, counts[8]),
    INT(14, rollout_row, host),
    INT(15, rollout_row, groups),
    INT(16, rollout_row, group_bytes),
    INT(17, rollout_row, is_paused),
    INT(18, rollout_row, stop),
    INT(19, rollout_row, cancel),
    INT(20, rollout_row, has_ended),
    INT(21, rollout_row, due_ms),
    INT(22, rollout_row, begun_ms),
    INT(23, rollout_row, last_host),
    INT(24, rollout_row, cursor),
    INT(25, rollout_row, best),
    INT(26, rollout_row, best_load),
    INT(27, rollout_row, compared),
    INT(28, rollout_row, wrap_at),
    INT(29, rollout_row, is_forced),
    INT(30, rollout_row, keeps_turn),
    INT(31, rollout_row, absent_until_ms),
    INT(32, rollout_row, knows_next_time),
    INT(33, rollout_row, begun),
    INT(34, rollout_row, suspects),
    INT(35, rollout_row, skipped_for),
    INT(36, rollout_row, attempt),
    INT(37, rollout_row, failures),
    INT(38, rollout_row, takeovers),
    INT(39, rollout_row, retry_ms),
    INT(40, rollout_row, sweep),
    INT(41, rollout_row, wants_place),
    INT(42, rollout_row, started_ms),
    INT(43, rollout_row, packing),
    INT(44, rollout_row, kept_rows),
    INT(45, rollout_row, kept_bytes),
    INT(46, rollout_row, is_deleted),
    INT(47, rollout_row, has_failed),
    ID(48, rollout_row, failed_of),
    ID(49, rollout_row, suspects_of),
    INT(50, rollout_row, is_held),
    INT(51, rollout_row, scheduled_ms),
    INT(52, rollout_row, round_flags),
    INT(53, rollout_row, tracks_hosts),
    INT(54, rollout_row, skips_done),
    INT(55, rollout_row, has_copies),
    INT(56, rollout_row, assigns_none),
    INT(57, rollout_row, is_late),
    INT(58, rollout_row, unreported),
    INT(59, rollout_row, delay_ms),
    INT(60, rollout_row, correct_ms),
    INT(61, rollout_row, is_autonomous),
    INT(62, rollout_row, completed_ms),
    INT(63, rollout_row, skips_rest),
    INT(64, rollout_row, is_requeued),
    INT(65, rollout_row, values),
    INT(66, rollout_row, has_overrides),
    INT(67, rollout_row, left_out),
    INT(68, rollout_row, step_key),
    INT(80, rollout_row, is_outdated),
    INT(81, rollout_row, catches_up),
    INT(82, rollout_row, may_repeat),
    INT(85, rollout_row, has_only_hosts),
    INT(86, rollout_row, jitter_ms),
    INT(90, rollout_row, is_restored),
    INT(91, rollout_row, has_strays),
    INT(92, rollout_row, reopened_from),
    INT(95, rollout_row, has_former_hosts),
    INT(96, rollout_row, last_work_ms),
    INT(110, rollout_row, listed_failures),
    INT(111, rollout_row, declined),
    INT(112, rollout_row, is_repairing),
    INT(113, rollout_row, skips_caught_up),
};
static_assert(HOST_STATUS_COUNT == 9 && ROLLOUT_ROUNDS_KEPT == 3, "each has a tag");
static const struct member_field job_fields[] = {
    INT(1, fleet_job, places),         INT(2, fleet_job, open_runs),     ID(3, fleet_job, stopped),
    ID(4, fleet_job, newest[0]),       ID(5, fleet_job, newest[1]),      ID(6, fleet_job, newest[2]),
    INT(10, fleet_job, rest_until_ms), INT(11, fleet_job, tracks_hosts),
};
static const struct member_field group_fields[] = {
    INT(1, output_group, status),        INT(2, output_group, exit_code),    INT(3, output_group, status_code),
    BYTES(4, output_group, error),       BYTES(5, output_group, head),       BYTES(6, output_group, tail),
    INT(7, output_group, output_bytes),  INT(8, output_group, is_truncated), INT(10, output_group, hashes.cause),
    INT(11, output_group, hashes.lines),
};

const char *host_status_name(unsigned status)
{
    return status == HOST_STATUS_UNKNOWN ? "unknown" : run_status_name((enum run_status)status);
}

bool host_status_is_failure(unsigned status)
{
    return status == HOST_STATUS_UNKNOWN || run_status_is_failure((enum run_status)status);
}

/* --- host runs: there are many, so they have a fixed layout --- */

unsigned host_run_status(const struct host_run *run)
{
    if (run->phase == HOST_UNKNOWN || run->reason == REASON_RESTORED) /* the old cluster may have done its work */
        return HOST_STATUS_UNKNOWN;
    if (run->phase == HOST_ENDED)
        return run->outcome;
    return run->phase == HOST_RUNNING || run->phase == HOST_REBOOTING ? RUN_RUNNING : RUN_PENDING;
}

bool host_run_is_sent(const struct host_run *run)
{
    return run->phase >= HOST_ASSIGNED && run->phase <= HOST_UNKNOWN && !run->is_autonomous;
}

struct reported_facts reported_facts_of(const struct attempt_record *record)
{
    struct reported_facts facts = {.has_output_bytes = record->has_output_bytes,
                                   .is_output_lost = record->is_output_lost,
                                   .output_bytes = record->output_bytes,
                                   .usage = record->usage};
    memcpy(facts.cause, record->cause, sizeof facts.cause);
    return facts;
}

static void put_facts(struct buffer *out, const struct reported_facts *facts)
{
    put_u8(out, facts->is_output_lost);
    put_i64(out, facts->output_bytes);
    put_i64(out, facts->usage.cpu_ms);
    put_i64(out, facts->usage.peak_memory_bytes);
    put_string(out, facts->cause);
}

static void take_facts(struct reader *r, struct reported_facts *ret)
{
    ret->has_output_bytes = true;
    ret->is_output_lost = take_bool(r);
    ret->output_bytes = take_i64(r);
    ret->usage.cpu_ms = take_i64(r);
    ret->usage.peak_memory_bytes = take_i64(r);
    take_string(r, ret->cause, sizeof ret->cause);
}

static void host_run_write(const void *row, struct buffer *out)
{
    const struct host_run *run = row;
    put_u8(out, ROW_FORMAT);
    put_u8(out, (uint8_t)run->phase);
    put_u8(out, (uint8_t)run->outcome);
    put_u8(out, (uint8_t)run->reason);
    put_u8(out, (uint8_t)run->cancel);
    put_u8(out, (uint8_t)(run->is_movable | run->is_unanswered << 1 | run->is_admitted << 2 | run->has_begun << 3 |
                          run->has_place << 4 | run->is_suspect << 5 | run->is_overdue << 6 | run->is_autonomous << 7));
    put_u16(out, (uint16_t)run->attempt);
    put_u16(out, (uint16_t)run->failures);
    put_i64(out, run->started_ms);
    put_i64(out, run->completed_ms);
    put_i64(out, run->duration_ms);
    put_u32(out, (uint32_t)run->exit_code);
    put_u32(out, (uint32_t)run->status_code);
    put_u32(out, run->group);
    put_string(out, run->name);
    put_string(out, run->node);
    put_string(out, run->error);
    if (run->phase != HOST_ENDED) {
        put_i64(out, run->latest_start_ms);
        put_i64(out, run->timer_ms);
        put_id(out, &run->incarnation);
    }
    if (run->facts.has_output_bytes)
        put_facts(out, &run->facts);
}

static void take_flags(struct reader *r, struct host_run *run)
{
    const uint8_t flags = take_u8(r);
    run->is_movable = flags & 1;
    run->is_unanswered = flags & 2;
    run->is_admitted = flags & 4;
    run->has_begun = flags & 8;
    run->has_place = flags & 16;
    run->is_suspect = flags & 32;
    run->is_overdue = flags & 64;
    run->is_autonomous = flags & 128;
}

static enum status host_run_read(const struct row_key *key, struct bytes row, void *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, "host_runs", err);
    if (status)
        return status;
    struct host_run run = {.execution = key_id(key, 0), .host = (uint32_t)key_number(key, 1)};
    run.phase = (enum host_phase)take_enum(&r, HOST_REBOOTING + 1);
    run.outcome = (enum run_status)take_enum(&r, RUN_STATUS_COUNT);
    run.reason = (enum reason)take_enum(&r, REASON_COUNT);
    run.cancel = (enum reason)take_enum(&r, REASON_COUNT);
    take_flags(&r, &run);
    run.attempt = take_u16(&r);
    run.failures = take_u16(&r);
    run.started_ms = take_i64(&r);
    run.completed_ms = take_i64(&r);
    run.duration_ms = take_i64(&r);
    run.exit_code = (int32_t)take_u32(&r);
    run.status_code = (int32_t)take_u32(&r);
    run.group = take_u32(&r);
    take_string(&r, run.name, sizeof run.name);
    take_string(&r, run.node, sizeof run.node);
    take_string(&r, run.error, sizeof run.error);
    if (run.phase != HOST_ENDED) {
        run.latest_start_ms = take_i64(&r);
        run.timer_ms = take_i64(&r);
        run.incarnation = take_id(&r);
    }
    if (!r.failed && r.at < r.end)
        take_facts(&r, &run.facts);
    r.failed |= run.phase < HOST_DELAYED;
    status = row_close(&r, "host_runs", err);
    if (!status)
        *(struct host_run *)ret = run;
    return status;
}

void put_packed_range(struct buffer *out, const struct packed_range *range)
{
    put_u32(out, range->first);
    put_u16(out, range->count);
    put_u8(out, range->outcome);
    put_u8(out, range->reason);
    put_u8(out, range->group);
}

struct packed_range take_packed_range(struct reader *r)
{
    struct packed_range range = {.first = take_u32(r)};
    range.count = take_u16(r);
    range.outcome = take_enum(r, RUN_STATUS_COUNT);
    range.reason = take_enum(r, REASON_COUNT);
    range.group = take_u8(r);
    return range;
}

/* --- other rows --- */

int64_t rollout_total(const struct rollout_row *row)
{
    int64_t total = 0;
    for (unsigned status = 0; status < HOST_STATUS_COUNT; status++)
        total += row->counts[status];
    return total;
}

int64_t rollout_failed(const struct rollout_row *row)
{
    return row->counts[RUN_FAILED] + row->counts[RUN_TIMEOUT] + row->counts[RUN_LOST] +
           row->counts[HOST_STATUS_UNKNOWN];
}

uint64_t rollout_history_bytes(const struct rollout_row *row)
{
    enum { ROW_BYTES = 128, FAILURE_BYTES = 256 }; /* estimates; the row of a failure has an error */
    if (!row->has_ended || row->is_deleted)
        return 0;
    if (row->packing == PACKING_DONE)
        return (uint64_t)row->kept_bytes + (uint64_t)row->kept_rows * FAILURE_BYTES;
    return (uint64_t)row->group_bytes + (uint64_t)(row->groups + rollout_total(row)) * ROW_BYTES +
           (uint64_t)rollout_failed(row) * (FAILURE_BYTES - ROW_BYTES);
}

static bool is_reason(int64_t number)
{
    return number >= 0 && number < REASON_COUNT;
}

static bool rollout_is_possible(const void *decoded)
{
    const struct rollout_row *row = decoded;
    return row->serial > 0 && is_reason(row->stop) && is_reason(row->cancel) && is_reason(row->skipped_for) &&
           (uint64_t)row->reopened_from < RUN_STATUS_COUNT;
}

enum { HEALTH_IS_NARROWED = 1, HEALTH_IS_DECLINED = 2, HEALTH_FLAGS_END = 4 };

static void host_health_encode(const struct host_health *health, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    put_u8(out, (uint8_t)health->status);
    put_i64(out, health->ran_ms);
    put_u8(out, (uint8_t)health->missed_for);
    put_i64(out, health->missed_ms);
    const int flags = (health->is_narrowed ? HEALTH_IS_NARROWED : 0) | (health->is_declined ? HEALTH_IS_DECLINED : 0);
    if (flags != 0 || health->early_last_ms != 0)
        put_u8(out, (uint8_t)flags);
    if (health->early_last_ms == 0)
        return;
    put_i64(out, health->early_after_ms);
    put_i64(out, health->early_last_ms);
}

static enum status host_health_decode(struct bytes row, struct host_health *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, "fleet", err);
    ret->status = take_enum(&r, HOST_STATUS_COUNT);
    ret->ran_ms = take_i64(&r);
    ret->missed_for = (enum reason)take_enum(&r, REASON_COUNT);
    ret->missed_ms = take_i64(&r);
    const unsigned flags = !r.failed && r.at < r.end ? take_enum(&r, HEALTH_FLAGS_END) : 0;
    ret->is_narrowed = (flags & HEALTH_IS_NARROWED) != 0;
    ret->is_declined = (flags & HEALTH_IS_DECLINED) != 0;
    const bool was_early = !r.failed && r.at < r.end;
    ret->early_after_ms = was_early ? take_i64(&r) : 0;
    ret->early_last_ms = was_early ? take_i64(&r) : 0;
    return status ? status : row_close(&r, "fleet", err);
}

static bool group_is_possible(const void *row)
{
    const struct output_group *group = row;
    return group->status >= 0 && group->status < RUN_STATUS_COUNT;
}

CODEC_OF(host_health);

static void visit_write(const void *row, struct buffer *out)
{
    const struct host_visit *visit = row;
    uint8_t job[SERIAL_KEY_SIZE];
    store_be64(job, visit->job);
    put_u8(out, ROW_FORMAT);
    buffer_append(out, job, sizeof job);
    put_id(out, &visit->execution);
}

static enum status visit_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size);
    uint8_t job[SERIAL_KEY_SIZE];
    if (row_open(&r, key->table->name, err))
        return err->code;
    take_raw(&r, job, sizeof job);
    *(struct host_visit *)ret = (struct host_visit){load_be64(job), take_id(&r)};
    return row_close(&r, key->table->name, err);
}

static void plan_write(const void *row, struct buffer *out)
{
    job_spec_encode(row, out);
}

/* The serial is in the row of the rollout. */
static enum status plan_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    (void)key;
    return job_spec_decode(0, bytes, ret, err);
}

#define packed_write text_row_write
static enum status packed_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size);
    if (row_open(&r, key->table->name, err))
        return err->code;
    *(struct bytes *)ret = (struct bytes){r.at, bytes.size - 1};
    while (!r.failed && r.at < r.end)
        (void)take_packed_range(&r); /* any hosts */
    return row_close(&r, key->table->name, err);
}

/* --- tables --- */

/* Key: serial of a job. */
const struct row_table fleet_jobs_table = {
    .name = "fleet_jobs",
    .store = STATE_FLEET,
    .key = {KEY_KIND(7), KEY_U64},
    ROW_FIELDS(fleet_job, job_fields),
    .limit = {LIMIT_OWNER, "the last rollout of its job, or the job itself if it tracks hosts", &rollouts_table},
};

/* Key: host, job, run: the host run has not ended. Row: enum lane_entry. */
const struct row_table lanes_table = {
    .name = "lanes",
    .store = STATE_FLEET,
    .key = {KEY_KIND(8), KEY_U32, KEY_U64, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its host run, until it ends", &host_runs_table},
    .needs = {&host_runs_table, {2, 0}, NULL},
};

/* Key: host, job (0: all): a step must look at these host runs. */
const struct row_table visits_table = {
    .name = "visits",
    .store = STATE_FLEET,
    .key = {KEY_KIND(9), KEY_U32, KEY_U64},
    ROW_CODEC(struct host_visit, visit),
    .limit = {LIMIT_WORK, "the steps that look at the host runs", NULL},
};

/* Key: job, run: rounds get their hosts in this order. The row is 0, as in the next four. */
const struct row_table selecting_rollouts_table = {
    .name = "selecting_rollouts",
    .store = STATE_FLEET,
    .key = {KEY_KIND(10), KEY_U64, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its rollout", &rollouts_table},
    .needs = {&rollouts_table, {1}, NULL},
};

/* Key: job, run: only `at_once` keeps it from starting a host. */
const struct row_table queued_rollouts_table = {
    .name = "queued_rollouts",
    .store = STATE_FLEET,
    .key = {KEY_KIND(11), KEY_U64, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its rollout", &rollouts_table},
    .needs = {&rollouts_table, {1}, NULL},
};

/* Key: run: its rollout has a due_ms. */
const struct row_table due_rollouts_table = {
    .name = "due_rollouts",
    .store = STATE_FLEET,
    .key = {KEY_KIND(12), KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its rollout", &rollouts_table},
    .needs = {&rollouts_table, {0}, NULL},
};

/* Key: run: its rollout has `all`. */
const struct row_table all_rollouts_table = {
    .name = "all_rollouts",
    .store = STATE_FLEET,
    .key = {KEY_KIND(13), KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its rollout", &rollouts_table},
    .needs = {&rollouts_table, {0}, NULL},
};

/* Key: host, run: its rollout has this one host. */
const struct row_table single_rollouts_table = {
    .name = "single_rollouts",
    .store = STATE_FLEET,
    .key = {KEY_KIND(14), KEY_U32, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its rollout", &rollouts_table},
    .needs = {&host_runs_table, {1, 0}, NULL},
};

/* Key: job, host. */
const struct row_table host_health_table = {
    .name = "host_health",
    .store = STATE_FLEET,
    .key = {KEY_KIND(15), KEY_U64, KEY_U32},
    ROW_CODEC(struct host_health, host_health),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "HOSTS_MAX for its job, while the host belongs to it", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

/* Key: job, values, host. A host that has done the work has a row only while an earlier run is open. */
const struct row_table owing_hosts_table = {
    .name = "owing_hosts",
    .store = STATE_COPIES,
    .key = {KEY_KIND(130), KEY_U64, KEY_U64, KEY_U32},
    ROW_CODEC(struct host_health, host_health),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "HOSTS_MAX for its problem, until the host has done the work or left the job",
              &problems_table},
    .needs = {&sched_table, {0}, NULL},
};

/* Key: run. */
const struct row_table rollouts_table = {
    .name = "rollouts",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(1)},
    ROW_FIELDS(rollout_row, rollout_fields),
    .limit = {LIMIT_OWNER, "its run", &executions_table},
    .is_possible = rollout_is_possible,
};

/* Key: run. Row: the job's row of `sched` when the run was created. */
const struct row_table rollout_plans_table = {
    .name = "rollout_plans",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(2)},
    ROW_CODEC(struct job_spec, plan),
    .owns_bytes = true,
    .limit = {LIMIT_OWNER, "its rollout", &rollouts_table},
    .needs = {&rollouts_table, {0}, NULL},
};

/* Key: run. Row: its last row of `open`, if a late result may correct the ended run. */
const struct row_table rollout_runs_table = {
    .name = "rollout_runs",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(3)},
    ROW_CODEC(struct open_run, open_run),
    .owns_bytes = true,
    .partial = &partial_open_runs,
    .limit = {LIMIT_OWNER, "its rollout", &rollouts_table},
    .needs = {&rollouts_table, {0}, NULL},
};

/* Key: run, stamp, host. The row is 0, as in the next one. */
const struct row_table host_timers_table = {
    .name = "host_timers",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(4), KEY_U64, KEY_U32},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its host run", &host_runs_table},
    .needs = {&host_runs_table, {0, 2}, NULL},
};

/* Key: run, enum ready_class, host. */
const struct row_table ready_hosts_table = {
    .name = "ready_hosts",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(5), KEY_U64, KEY_U32},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its host run", &host_runs_table},
    .needs = {&host_runs_table, {0, 2}, NULL},
};

/* Key: run, 8 bytes of the digest of a result. Row: its group. */
const struct row_table output_digests_table = {
    .name = "output_digests",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(6), KEY_FIXED(8)},
    ROW_NUMBER,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "ROLLOUT_GROUPS_MAX; its rollout", &rollouts_table},
    .needs = {&rollouts_table, {0}, NULL},
};

/* Key: run, group. Row: its number of hosts. */
const struct row_table output_counts_table = {
    .name = "output_counts",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(7), KEY_U32},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its row of output_groups", &output_groups_table},
    .needs = {&rollouts_table, {0}, NULL},
};

/* Key: run, group. Row: without `count`. */
const struct row_table output_groups_table = {
    .name = "output_groups",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(8), KEY_U32},
    ROW_FIELDS(output_group, group_fields),
    .owns_bytes = true,
    .limit = {LIMIT_BYTES | LIMIT_COUNT | LIMIT_OWNER, "ROLLOUT_OUTPUT_BYTES_MAX and ROLLOUT_GROUPS_MAX; its rollout",
              &rollouts_table},
    .is_possible = group_is_possible,
    .needs = {&rollouts_table, {0}, NULL},
};

/* Key: run, last host. Row: struct packed_range, ascending. */
const struct row_table packed_host_runs_table = {
    .name = "packed_host_runs",
    .store = STATE_ROLLOUTS,
    .key = {KEY_ID, KEY_KIND(9), KEY_U32},
    ROW_CODEC(struct bytes, packed),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "HOSTS_MAX for its rollout", &rollouts_table},
    .needs = {&rollouts_table, {0}, NULL},
};

/* Key: run, host. */
const struct row_table host_runs_table = {
    .name = "host_runs",
    .store = STATE_HOST_RUNS,
    .key = {KEY_ID, KEY_U32},
    ROW_CODEC(struct host_run, host_run),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "HOSTS_MAX for its rollout", &rollouts_table},
    .needs = {&rollouts_table, {0}, NULL},
};
