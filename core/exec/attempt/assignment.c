#include "exec/attempt/assignment.h"

#include "exec/attempt/run_values.h"
#include "lib/base/codec.h"
#include "lib/base/limits.h"

enum { FLAG_ON_ALL = 1, FLAG_OUTLIVES_LEASE = 2, FLAG_SAVED_JOB = 4, CHECK_SHIFT = 4 };

/* In nanoseconds, these fit into 64 bits. */
static const int64_t TIME_MAX_MS = INT64_MAX / 1000000;

void run_assignment_add_variable(struct buffer *variables, const char *name, enum assigned_variable kind,
                                 const char *value)
{
    buffer_append(variables, name, strlen(name) + 1);
    buffer_append_char(variables, (char)kind);
    buffer_append(variables, value, strlen(value) + 1);
}

bool executor_takes_team_user(const char *executor)
{
    return strcmp(executor, "shell") != 0 && strcmp(executor, "container") != 0;
}

static bool has_facts(const struct run_facts *facts)
{
    return facts->timezone[0] != '\0' || facts->last_success_ms != 0 || facts->failed_step[0] != '\0';
}

static void put_facts(struct buffer *out, const struct run_facts *facts)
{
    put_string(out, facts->timezone);
    put_u32(out, (uint32_t)facts->utc_offset_s);
    put_i64(out, facts->last_success_ms);
    put_string(out, facts->failed_step);
    put_u32(out, (uint32_t)facts->failed_exit_code);
}

static void take_facts(struct reader *r, struct run_facts *facts)
{
    take_string(r, facts->timezone, sizeof facts->timezone);
    facts->utc_offset_s = (int32_t)take_u32(r);
    facts->last_success_ms = take_i64(r);
    take_string(r, facts->failed_step, sizeof facts->failed_step);
    facts->failed_exit_code = (int32_t)take_u32(r);
}

static void put_local_time(struct buffer *out, struct local_time time)
{
    put_i64(out, time.at_ms);
    put_u32(out, (uint32_t)time.utc_offset_s);
}

static struct local_time take_local_time(struct reader *r)
{
    struct local_time time = {.at_ms = take_i64(r)};
    time.utc_offset_s = (int32_t)take_u32(r);
    r->failed |= time.at_ms < -TIME_MAX_MS || time.at_ms > TIME_MAX_MS;
    return time;
}

void run_assignment_encode(const struct run_assignment *a, struct buffer *out)
{
    buffer_append(out, a->execution.bytes, sizeof a->execution.bytes);
    buffer_append(out, a->job_id.bytes, sizeof a->job_id.bytes);
    put_u32(out, a->attempt);
    put_u32(out, a->max_attempts);
    put_u32(out, a->job_version);
    put_u8(out, (uint8_t)a->trigger);
    put_u8(out, (uint8_t)((a->is_on_all ? FLAG_ON_ALL : 0) | (a->outlives_lease ? FLAG_OUTLIVES_LEASE : 0) |
                          (id_is_zero(&a->saved_job) ? 0 : FLAG_SAVED_JOB) | a->check << CHECK_SHIFT));
    put_i64(out, a->scheduled_ms);
    put_u64(out, a->fencing_number);
    if (a->trigger == TRIGGER_CALL || a->trigger == TRIGGER_REPLAY)
        buffer_append(out, a->call_id.bytes, sizeof a->call_id.bytes);
    put_i64(out, a->timeout_ms);
    put_i64(out, a->grace_ms);
    put_i64(out, a->lease_grace_ms);
    put_u32(out, a->replicated_output_bytes);
    put_u32(out, a->captured_output_bytes);
    put_u32(out, a->trace_sample_rate);
    put_string(out, a->job_name);
    put_string(out, a->executor);
    put_string(out, a->team);
    put_string(out, a->team_user);
    put_blob(out, a->config.data, a->config.size);
    put_blob(out, a->overrides.data, a->overrides.size);
    put_blob(out, a->variables.data, a->variables.size);
    put_blob(out, a->values.data, a->values.size);
    buffer_append(out, a->round.bytes, sizeof a->round.bytes);

    /* Without these, an assignment has the same bytes as in 0.4.0. */
    const struct run_period *period = &a->facts.period;
    const bool has_period = period->original.at_ms != 0 || period->previous.at_ms != 0;
    if (has_facts(&a->facts) || has_period || !id_is_zero(&a->saved_job))
        put_facts(out, &a->facts);
    if (!id_is_zero(&a->saved_job))
        buffer_append(out, a->saved_job.bytes, sizeof a->saved_job.bytes);
    if (has_period) {
        put_local_time(out, period->original);
        put_local_time(out, period->previous);
    }
}

static bool are_variables(struct bytes variables)
{
    const char *text = variables.data;
    size_t count = 0;
    for (size_t i = 0; i < variables.size; i++)
        count += text[i] == '\0';
    return variables.size == 0 || (text[variables.size - 1] == '\0' && count % 2 == 0);
}

static bool is_duration(int64_t ms)
{
    return ms >= 0 && ms <= TIME_MAX_MS;
}

static bool is_valid(const struct run_assignment *a)
{
    return a->attempt > 0 && a->executor[0] != '\0' && a->scheduled_ms >= -TIME_MAX_MS &&
           a->scheduled_ms <= TIME_MAX_MS && is_duration(a->timeout_ms) && is_duration(a->grace_ms) &&
           is_duration(a->lease_grace_ms) && a->replicated_output_bytes <= REPLICATED_OUTPUT_MAX &&
           a->captured_output_bytes <= CAPTURED_OUTPUT_MAX && are_variables(a->variables) &&
           run_values_are_valid(a->values);
}

enum status run_assignment_decode(struct bytes encoded, struct run_assignment *ret, struct error *err)
{
    struct reader r = reader_of(encoded.data, encoded.size);
    struct run_assignment a = {.attempt = 0};
    take_raw(&r, a.execution.bytes, sizeof a.execution.bytes);
    take_raw(&r, a.job_id.bytes, sizeof a.job_id.bytes);
    a.attempt = take_u32(&r);
    a.max_attempts = take_u32(&r);
    a.job_version = take_u32(&r);
    const uint8_t trigger = take_u8(&r);
    const uint8_t flags = take_u8(&r);
    a.trigger = trigger < RUN_TRIGGER_COUNT ? (enum run_trigger)trigger : TRIGGER_MANUAL; /* of a later version */
    a.is_on_all = (flags & FLAG_ON_ALL) != 0;
    a.outlives_lease = (flags & FLAG_OUTLIVES_LEASE) != 0;
    a.check = flags >> CHECK_SHIFT;
    a.scheduled_ms = take_i64(&r);
    a.fencing_number = take_u64(&r);
    if (a.trigger == TRIGGER_CALL || a.trigger == TRIGGER_REPLAY)
        take_raw(&r, a.call_id.bytes, sizeof a.call_id.bytes);
    a.timeout_ms = take_i64(&r);
    a.grace_ms = take_i64(&r);
    a.lease_grace_ms = take_i64(&r);
    a.replicated_output_bytes = take_u32(&r);
    a.captured_output_bytes = take_u32(&r);
    a.trace_sample_rate = take_u32(&r);
    take_string(&r, a.job_name, sizeof a.job_name);
    take_string(&r, a.executor, sizeof a.executor);
    take_string(&r, a.team, sizeof a.team);
    take_string(&r, a.team_user, sizeof a.team_user);
    a.config = take_blob(&r);
    a.overrides = take_blob(&r);
    a.variables = take_blob(&r);
    a.values = take_blob(&r);
    take_raw(&r, a.round.bytes, sizeof a.round.bytes);
    if (!reader_done(&r))
        take_facts(&r, &a.facts);
    if ((flags & FLAG_SAVED_JOB) != 0)
        take_raw(&r, a.saved_job.bytes, sizeof a.saved_job.bytes);
    if (!reader_done(&r)) {
        a.facts.period.original = take_local_time(&r);
        a.facts.period.previous = take_local_time(&r);
    }
    if (r.failed || encoded.size > RUN_ASSIGNMENT_MAX || !is_valid(&a))
        return error_set(err, STATUS_INVALID, "the assignment of a run is damaged");
    *ret = a;
    return STATUS_OK;
}
