/* Rows of a run: `open` until it ends, then `executions`. */
#include <assert.h>
#include <string.h>

#include "state/rounds/rows.h"
#include "state/rounds/shared.h"
#include "state/state_internal.h"
#include "state/runs/warning.h"

static void put_attempt(struct buffer *out, const struct attempt_record *attempt)
{
    put_u32(out, attempt->attempt);
    put_string(out, attempt->node);
    put_i64(out, attempt->started_ms);
    put_i64(out, attempt->completed_ms);
    put_u8(out, (uint8_t)attempt->outcome);
    put_u32(out, (uint32_t)attempt->exit_code);
    put_u32(out, (uint32_t)attempt->status_code);
    put_string(out, attempt->error);
}

static void take_attempt(struct reader *r, struct attempt_record *ret)
{
    ret->attempt = take_u32(r);
    take_string(r, ret->node, sizeof ret->node);
    ret->started_ms = take_i64(r);
    ret->completed_ms = take_i64(r);
    ret->outcome = (enum run_status)take_enum(r, RUN_STATUS_COUNT);
    ret->exit_code = (int32_t)take_u32(r);
    ret->status_code = (int32_t)take_u32(r);
    take_string(r, ret->error, sizeof ret->error);
}

void open_run_add_attempt(struct open_run *run, const struct attempt_record *attempt)
{
    if (run->history_count == ATTEMPTS_KEPT) {
        memmove(&run->history[1], &run->history[2], (ATTEMPTS_KEPT - 2) * sizeof run->history[0]);
        run->history_count--;
    }
    run->history[run->history_count++] = *attempt;
    run->extras.attachment = (struct run_attachment){.number = 0};
}

bool run_is_detached(const struct open_run *run)
{
    return run->extras.attachment.detached_ms != 0 && run->session == 0;
}

const struct id *run_round(const struct open_run *run)
{
    return id_is_zero(&run->extras.round) ? &run->execution : &run->extras.round;
}

bool run_keeps_turn(const struct open_run *run)
{
    return (run->extras.round_flags & (RUN_QUEUES | ROUND_OF_SET)) != 0 || run_delays_due_times(run);
}

bool run_delays_due_times(const struct open_run *run)
{
    return run->trigger == TRIGGER_CALL || (run->extras.round_flags & (STEP_IS_RESUMED | RUN_HAS_OTHER_WORK)) != 0 ||
           ((run->trigger == TRIGGER_DEPENDENCY || run->trigger == TRIGGER_MANUAL) &&
            (run->extras.round_flags & ROUND_WAITS) != 0) ||
           run->extras.approval.state != APPROVAL_NONE;
}

const char *run_error(const struct open_run *run, const struct run_end *end)
{
    if (end != NULL && end->error != NULL)
        return end->error;
    const struct attempt_record *last = run->history_count > 0 ? &run->history[run->history_count - 1] : NULL;
    return last != NULL ? error_unless_warning(last->cause, last->error) : "";
}

/* For each attempt that has either: u8 index in the history, u8 is_output_lost, u8 size of the cause, the cause. */
enum { CAUSE_HEAD_SIZE = 3, CAUSES_SIZE_MAX = ATTEMPTS_KEPT * (CAUSE_HEAD_SIZE + RUN_CAUSE_MAX) };

static struct bytes pack_causes(const struct open_run *run, uint8_t out[CAUSES_SIZE_MAX])
{
    uint8_t *at = out;
    for (uint32_t i = 0; i < run->history_count; i++) {
        const struct attempt_record *attempt = &run->history[i];
        const size_t size = strnlen(attempt->cause, RUN_CAUSE_MAX);
        if (size == 0 && !attempt->is_output_lost)
            continue;
        *at++ = (uint8_t)i;
        *at++ = attempt->is_output_lost;
        *at++ = (uint8_t)size;
        at = mempcpy(at, attempt->cause, size);
    }
    return (struct bytes){out, (size_t)(at - out)};
}

/* False: they are damaged. */
static bool unpack_causes(struct open_run *run)
{
    struct reader r = reader_of(run->extras.causes.data, run->extras.causes.size);
    while (!r.failed && r.at < r.end) {
        const uint8_t index = take_enum(&r, run->history_count);
        struct attempt_record *attempt = &run->history[r.failed ? 0 : index];
        attempt->is_output_lost = take_bool(&r);
        const uint8_t size = take_enum(&r, RUN_CAUSE_MAX + 1);
        take_raw(&r, attempt->cause, r.failed ? 0 : size);
    }
    run->extras.causes = (struct bytes){NULL, 0};
    return !r.failed;
}

/* For each attempt with has_output_bytes: u8 index in the history, i64 output_bytes, cpu_ms and peak_memory_bytes. */
enum { USAGE_SIZE = 1 + 3 * 8, USAGES_SIZE_MAX = ATTEMPTS_KEPT * USAGE_SIZE };

static struct bytes pack_usages(const struct open_run *run, uint8_t out[USAGES_SIZE_MAX])
{
    uint8_t *at = out;
    for (uint32_t i = 0; i < run->history_count; i++) {
        const struct attempt_record *attempt = &run->history[i];
        if (!attempt->has_output_bytes)
            continue;
        at[0] = (uint8_t)i;
        store_le64(at + 1, (uint64_t)attempt->output_bytes);
        store_le64(at + 9, (uint64_t)attempt->usage.cpu_ms);
        store_le64(at + 17, (uint64_t)attempt->usage.peak_memory_bytes);
        at += USAGE_SIZE;
    }
    return (struct bytes){out, (size_t)(at - out)};
}

/* False: they are damaged. */
static bool unpack_usages(struct open_run *run)
{
    struct reader r = reader_of(run->extras.usages.data, run->extras.usages.size);
    while (!r.failed && r.at < r.end) {
        const uint8_t index = take_enum(&r, run->history_count);
        struct attempt_record *attempt = &run->history[r.failed ? 0 : index];
        attempt->has_output_bytes = true;
        attempt->output_bytes = take_i64(&r);
        attempt->usage.cpu_ms = take_i64(&r);
        attempt->usage.peak_memory_bytes = take_i64(&r);
    }
    run->extras.usages = (struct bytes){NULL, 0};
    return !r.failed;
}

void open_run_encode(const struct open_run *run, struct buffer *out)
{
    assert(run->history_count <= ATTEMPTS_KEPT);
    uint8_t causes[CAUSES_SIZE_MAX], usages[USAGES_SIZE_MAX];
    struct run_extras extras = run->extras;
    extras.causes = extras.usages = (struct bytes){NULL, 0};
    if (extras.shared.number != 0)
        extras.params = extras.shared.own;
    if (run->history_count > 0) {
        extras.causes = pack_causes(run, causes);
        extras.usages = pack_usages(run, usages);
    }
    bool is_tagged = run->trigger > TRIGGER_REPLAY || run->reason > REASON_RESTORED || run_extras_are_used(&extras);
    put_u8(out, is_tagged ? ROW_FORMAT_TAGGED : ROW_FORMAT);
    put_id(out, &run->previous);
    put_u64(out, run->serial);
    put_id(out, &run->job);
    put_u32(out, run->job_version);
    put_string(out, run->job_name);
    put_string(out, run->executor);
    put_u8(out, (uint8_t)run->phase);
    put_u8(out, (uint8_t)run->trigger);
    put_u8(out, (uint8_t)run->reason);
    put_u8(out, (uint8_t)run->cancel);
    put_i64(out, run->scheduled_ms);
    put_i64(out, run->created_ms);
    put_i64(out, run->started_ms);
    put_i64(out, run->attempt_started_ms);
    put_i64(out, run->next_attempt_ms);
    put_u32(out, run->attempt);
    put_u32(out, run->failures);
    put_u32(out, run->takeovers);
    put_u8(out, run->pinned);
    put_string(out, run->node);
    put_u64(out, run->session);
    put_blob(out, run->overrides.data, run->overrides.size);
    put_u8(out, (uint8_t)run->history_count);
    for (uint32_t i = 0; i < run->history_count; i++)
        put_attempt(out, &run->history[i]);
    if (is_tagged)
        put_run_extras(out, &extras);
}

static enum run_phase take_phase(struct reader *r)
{
    uint8_t phase = take_enum(r, PHASE_APPROVAL + 1);
    if (phase < PHASE_WAITING)
        r->failed = true;
    return (enum run_phase)phase;
}

enum run_phase open_row_phase(struct bytes row)
{
    struct reader r = reader_of(row.data, row.size);
    (void)take_u8(&r); /* format */
    (void)take_id(&r); /* previous */
    (void)take_u64(&r);
    (void)take_id(&r); /* job */
    (void)take_u32(&r);
    (void)take_blob(&r); /* names of job and executor */
    (void)take_blob(&r);
    enum run_phase phase = take_phase(&r);
    return r.failed ? (enum run_phase)0 : phase;
}

/* With a shared list, the row has only its own values. */
static void split_params(struct bytes *params, struct shared_params *shared)
{
    if (shared->number == 0)
        return;
    shared->own = *params;
    *params = (struct bytes){NULL, 0};
}

enum status open_run_decode(const struct id *key, struct bytes row, struct open_run *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size), fields;
    enum status status = row_open_tagged(&r, "open", &fields, err);
    if (status)
        return status;
    struct open_run run; /* most of it is unused history, which is neither cleared nor copied here */
    memset(&run, 0, offsetof(struct open_run, history));
    run.execution = *key;
    run.extras = (struct run_extras){.on_hosts = 0};
    run.previous = take_id(&r);
    run.serial = take_u64(&r);
    run.job = take_id(&r);
    run.job_version = take_u32(&r);
    take_string(&r, run.job_name, sizeof run.job_name);
    take_string(&r, run.executor, sizeof run.executor);
    run.phase = take_phase(&r);
    run.trigger = (enum run_trigger)take_enum(&r, RUN_TRIGGER_COUNT);
    run.reason = (enum reason)take_enum(&r, REASON_COUNT);
    run.cancel = (enum reason)take_enum(&r, REASON_COUNT);
    run.scheduled_ms = take_i64(&r);
    run.created_ms = take_i64(&r);
    run.started_ms = take_i64(&r);
    run.attempt_started_ms = take_i64(&r);
    run.next_attempt_ms = take_i64(&r);
    run.attempt = take_u32(&r);
    run.failures = take_u32(&r);
    run.takeovers = take_u32(&r);
    run.pinned = take_bool(&r);
    take_string(&r, run.node, sizeof run.node);
    run.session = take_u64(&r);
    run.overrides = take_blob(&r);
    run.history_count = take_enum(&r, ATTEMPTS_KEPT + 1);
    memset(run.history, 0, run.history_count * sizeof *run.history);
    for (uint32_t i = 0; i < run.history_count; i++)
        take_attempt(&r, &run.history[i]);
    take_run_extras(&fields, &run.extras);
    r.failed |= fields.failed || (run.extras.causes.size > 0 && !unpack_causes(&run)) ||
                (run.extras.usages.size > 0 && !unpack_usages(&run));
    status = row_close(&r, "open", err);
    if (status)
        return status;
    split_params(&run.extras.params, &run.extras.shared);
    memcpy(ret, &run, offsetof(struct open_run, history) + run.history_count * sizeof *run.history);
    ret->extras = run.extras;
    return STATUS_OK;
}

enum {
    EXECUTION_FIELD_OVERRIDES = 1,
    EXECUTION_FIELD_LINK = 2,
    EXECUTION_FIELD_ROUND = 3,
    EXECUTION_FIELD_PARAMS = 4,
    EXECUTION_FIELD_TRIGGERED_BY = 5,
    EXECUTION_FIELD_ONLY_HOSTS = 10,
    EXECUTION_FIELD_IS_NARROWED = 11,     /* empty */
    EXECUTION_FIELD_LACKS_VALUES = 15,    /* empty */
    EXECUTION_FIELD_SHARED = 20,          /* u8 */
    EXECUTION_FIELD_IS_COUNTED_SKIP = 25, /* empty */
    EXECUTION_FIELD_HASHES = 30,          /* u32, u32 */
};

void execution_row_encode(const struct execution_row *row, struct buffer *out)
{
    const struct bytes params = row->shared.number != 0 ? row->shared.own : row->params;
    bool has_round = !id_is_zero(&row->round);
    bool is_tagged = row->trigger > TRIGGER_REPLAY || row->overrides.size > 0 || row->link.size > 0 || has_round ||
                     params.size > 0 || row->shared.number != 0 || row->triggered_by.size > 0 ||
                     row->only_hosts.size > 0 || row->lacks_values || row->is_counted_skip || row->hashes.lines != 0;
    put_u8(out, is_tagged ? ROW_FORMAT_TAGGED : ROW_FORMAT);
    put_u8(out, (uint8_t)row->status);
    put_u8(out, (uint8_t)row->trigger);
    put_u64(out, row->serial);
    put_id(out, &row->previous);
    put_i64(out, row->scheduled_ms);
    put_i64(out, row->completed_ms);
    put_blob(out, row->json.data, row->json.size);
    if (!is_tagged)
        return;
    size_t begin = fields_begin(out);
    if (row->overrides.size > 0)
        put_field(out, EXECUTION_FIELD_OVERRIDES, row->overrides);
    if (row->link.size > 0)
        put_field(out, EXECUTION_FIELD_LINK, row->link);
    if (has_round)
        put_field(out, EXECUTION_FIELD_ROUND, (struct bytes){row->round.bytes, ID_SIZE});
    if (params.size > 0)
        put_field(out, EXECUTION_FIELD_PARAMS, params);
    if (row->triggered_by.size > 0)
        put_field(out, EXECUTION_FIELD_TRIGGERED_BY, row->triggered_by);
    if (row->only_hosts.size > 0)
        put_field(out, EXECUTION_FIELD_ONLY_HOSTS, row->only_hosts);
    if (row->is_narrowed)
        put_field(out, EXECUTION_FIELD_IS_NARROWED, (struct bytes){"", 0});
    if (row->lacks_values)
        put_field(out, EXECUTION_FIELD_LACKS_VALUES, (struct bytes){"", 0});
    if (row->shared.number != 0)
        put_field(out, EXECUTION_FIELD_SHARED, (struct bytes){&(uint8_t){(uint8_t)row->shared.number}, 1});
    if (row->is_counted_skip)
        put_field(out, EXECUTION_FIELD_IS_COUNTED_SKIP, (struct bytes){"", 0});
    if (row->hashes.lines != 0) {
        uint8_t hashes[8];
        store_le32(hashes, (uint32_t)row->hashes.cause);
        store_le32(hashes + 4, (uint32_t)row->hashes.lines);
        put_field(out, EXECUTION_FIELD_HASHES, (struct bytes){hashes, sizeof hashes});
    }
    fields_end(out, begin);
}

static bool has_texts(struct bytes value)
{
    return value.size > 0 && ((const char *)value.data)[value.size - 1] == '\0';
}

enum status execution_row_decode(struct bytes bytes, struct execution_row *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size), fields;
    struct bytes value;
    enum status status = row_open_tagged(&r, "executions", &fields, err);
    if (status)
        return status;
    struct execution_row row = {.overrides = {NULL, 0}};
    row.status = (enum run_status)take_enum(&r, RUN_STATUS_COUNT);
    if (!run_status_terminal(row.status))
        r.failed = true;
    row.trigger = (enum run_trigger)take_enum(&r, RUN_TRIGGER_COUNT);
    row.serial = take_u64(&r);
    row.previous = take_id(&r);
    row.scheduled_ms = take_i64(&r);
    row.completed_ms = take_i64(&r);
    row.json = take_blob(&r);
    for (uint16_t tag = 0; next_field(&fields, &tag, &value);)
        if (tag == EXECUTION_FIELD_OVERRIDES)
            row.overrides = value;
        else if (tag == EXECUTION_FIELD_LINK)
            row.link = value;
        else if (tag == EXECUTION_FIELD_ROUND && value.size == ID_SIZE)
            memcpy(row.round.bytes, value.data, ID_SIZE);
        else if (tag == EXECUTION_FIELD_PARAMS)
            row.params = value;
        else if (tag == EXECUTION_FIELD_TRIGGERED_BY && has_texts(value))
            row.triggered_by = value;
        else if (tag == EXECUTION_FIELD_ONLY_HOSTS && has_texts(value))
            row.only_hosts = value;
        else if (tag == EXECUTION_FIELD_IS_NARROWED)
            row.is_narrowed = true;
        else if (tag == EXECUTION_FIELD_LACKS_VALUES)
            row.lacks_values = true;
        else if (tag == EXECUTION_FIELD_IS_COUNTED_SKIP)
            row.is_counted_skip = true;
        else if (tag == EXECUTION_FIELD_HASHES && value.size == 8)
            row.hashes = (struct output_hashes){load_le32(value.data), load_le32((const uint8_t *)value.data + 4)};
        else if (tag == EXECUTION_FIELD_SHARED && value.size == 1)
            row.shared.number = *(const uint8_t *)value.data;
    split_params(&row.params, &row.shared);
    r.failed |= fields.failed;
    status = row_close(&r, "executions", err);
    if (status)
        return status;
    *ret = row;
    return STATUS_OK;
}

CODEC_OF(execution_row);

void open_run_write(const void *row, struct buffer *out)
{
    open_run_encode(row, out);
}

/* The key begins with the run's id. */
enum status open_run_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct id execution;
    memcpy(execution.bytes, key->bytes, ID_SIZE);
    return open_run_decode(&execution, bytes, ret, err);
}

static void failed_row_write(const void *row, struct buffer *out)
{
    const struct failed_row *failed = row;
    put_u8(out, ROW_FORMAT);
    put_u8(out, (uint8_t)failed->status);
    put_u64(out, failed->serial);
}

static enum status failed_row_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct failed_row *failed = ret;
    struct reader r = reader_of(bytes.data, bytes.size);
    if (row_open(&r, key->table->name, err))
        return err->code;
    failed->status = (enum run_status)take_enum(&r, RUN_STATUS_COUNT);
    failed->serial = take_u64(&r);
    return row_close(&r, key->table->name, err);
}

/* --- tables --- */

/* Key: id of a run. */
const struct row_table open_table = {
    .name = "open",
    .store = STATE_OPEN,
    .key = {KEY_ID},
    ROW_CODEC(struct open_run, open_run),
    .owns_bytes = true,
    .partial = &partial_open_runs,
    .limit = {LIMIT_COUNT, "JOB_CONCURRENT_MAX and JOB_WAITING_MAX, or SET_RUNS_MAX, for each job", NULL},
};

/* Key: serial of a job, id of an open run. Row: the run's version of the job. */
const struct row_table open_by_job_table = {
    .name = "open_by_job",
    .store = STATE_OPEN_BY_JOB,
    .key = {KEY_U64, KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its run, until it ends", &open_table},
    .needs = {&open_table, {1}, "the run that it lists is not open"},
};

/* Key: id of an ended run. */
const struct row_table executions_table = {
    .name = "executions",
    .store = STATE_EXECUTIONS,
    .key = {KEY_ID},
    ROW_CODEC(struct execution_row, execution_row),
    .partial = &partial_executions,
    .limit = {LIMIT_AGE | LIMIT_BYTES | LIMIT_COUNT, "retention: SWEEP has the age, the bytes and the runs of each job",
              NULL},
};

/* Key: id of a run that failed. */
const struct row_table failed_table = {
    .name = "failed",
    .store = STATE_FAILED,
    .key = {KEY_ID},
    ROW_CODEC(struct failed_row, failed_row),
    .limit = {LIMIT_OWNER, "its run", &executions_table},
    .needs = {&executions_table, {0}, "its execution is not there"},
};
