/* A run as the API returns it (docs/reference/api.md, "Run"), with the same fields for open and ended runs. */
#include <inttypes.h>
#include <string.h>

#include "lib/base/json.h"
#include "state/calls/calls.h"
#include "state/homes/failover.h"
#include "state/homes/homes.h"
#include "state/hosts/rollout.h"
#include "state/rounds/values.h"
#include "state/rows/record_internal.h"
#include "state/runs/approval.h"
#include "state/runs/excluded_hours.h"
#include "state/runs/usage.h"
#include "state/runs/warning.h"

static void member_id(struct json_writer *w, const char *key, const char *prefix, const struct id *id)
{
    char text[ID_TEXT_SIZE];
    id_format(prefix, id, text);
    json_member_string(w, key, text);
}

/* "" becomes null. */
static void member_text(struct json_writer *w, const char *key, const char *text)
{
    json_member_string(w, key, text[0] ? text : NULL);
}

/* exit_code of a process or status_code of an HTTP request. Without either, exit_code is null; for a request without
 * a response, status_code is null. */
static void member_code(struct json_writer *w, int32_t exit_code, int32_t status_code)
{
    if (exit_code >= 0)
        json_member_int(w, "exit_code", exit_code);
    else if (status_code > 0)
        json_member_int(w, "status_code", status_code);
    else
        json_member_null(w, "exit_code");
    if (exit_code < 0 && status_code == 0)
        json_member_null(w, "status_code");
}

static void write_attempt_facts(struct json_writer *w, const struct attempt_record *attempt)
{
    cause_write(w, attempt->cause, attempt->error);
    if (attempt->is_output_lost)
        json_member_bool(w, "output_lost", true);
    usage_write(w, &attempt->usage);
}

static void write_attempt(struct json_writer *w, const struct attempt_record *attempt)
{
    bool ended = run_status_terminal(attempt->outcome);
    json_object_begin(w);
    json_member_int(w, "attempt", attempt->attempt);
    member_text(w, "node_id", attempt->node);
    json_member_time(w, "started_at", attempt->started_ms);
    json_member_time(w, "completed_at", attempt->completed_ms);
    json_member_string(w, "outcome", ended ? run_status_name(attempt->outcome) : NULL);
    member_code(w, attempt->exit_code, attempt->status_code);
    write_attempt_facts(w, attempt);
    if (attempt->has_output_bytes)
        json_member_int(w, "output_bytes", attempt->output_bytes);
    member_text(w, "error", error_unless_warning(attempt->cause, attempt->error));
    json_object_end(w);
}

static bool attempt_is_open(const struct open_run *run)
{
    if (run->extras.on_hosts != 0 && run->phase != PHASE_RUNNING)
        return run->extras.host.size > 0 && run->reason == REASON_NONE;
    if (run->extras.on_hosts == ON_ALL_HOSTS)
        return false;
    return run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING;
}

/* `current`: includes the attempt that has not ended yet. */
static void write_attempts(struct json_writer *w, const struct open_run *run, bool current)
{
    json_key(w, "attempts");
    json_array_begin(w);
    for (uint32_t i = 0; i < run->history_count; i++)
        write_attempt(w, &run->history[i]);
    if (current) {
        struct attempt_record attempt = {.attempt = run->attempt,
                                         .started_ms = run->attempt_started_ms,
                                         .outcome = RUN_RUNNING,
                                         .exit_code = -1,
                                         .status_code = -1};
        memcpy(attempt.node, run->node, sizeof attempt.node);
        write_attempt(w, &attempt);
    }
    json_array_end(w);
}

/* Timeouts and lost runs count as failed. */
static void write_host_counts(struct json_writer *w, struct bytes packed)
{
    int64_t counts[HOST_STATUS_COUNT + 2] = {0}, total = 0;
    for (size_t i = 0; i < COUNT(counts) && 4 * i + 4 <= packed.size; i++) {
        counts[i] = load_le32((const uint8_t *)packed.data + 4 * i);
        total += i < HOST_STATUS_COUNT ? counts[i] : 0;
    }
    counts[RUN_FAILED] += counts[RUN_TIMEOUT] + counts[RUN_LOST];
    json_key(w, "hosts");
    json_object_begin(w);
    json_member_int(w, "total", total);
    for (unsigned status = 0; status < HOST_STATUS_COUNT; status++)
        if (status != RUN_TIMEOUT && status != RUN_LOST)
            json_member_int(w, host_status_name(status), counts[status]);
    json_member_bool(w, "paused", counts[HOST_STATUS_COUNT] != 0);
    json_member_bool(w, "stopped", counts[HOST_STATUS_COUNT + 1] != 0);
    json_object_end(w);
}

static void write_identity(struct json_writer *w, const struct open_run *run, enum run_status status,
                           enum reason reason)
{
    member_id(w, "id", EXECUTION_ID_PREFIX, &run->execution);
    member_id(w, "job_id", JOB_ID_PREFIX, &run->job);
    json_member_string(w, "job_name", run->job_name);
    json_member_int(w, "job_version", run->job_version);
    json_member_time(w, "scheduled_time", run->scheduled_ms);
    if (run->extras.moved_from_ms != 0)
        json_member_time(w, "moved_from", run->extras.moved_from_ms);
    json_member_string(w, "trigger", run_trigger_name(run->trigger));
    json_member_string(w, "status", run_status_name(status));
    member_text(w, "reason", reason_name(reason));
    member_text(w, "node_id", run->node);
    if (run->extras.on_hosts == ON_ONE_HOST)
        json_member_string(w, "host", texts_next(run->extras.host, NULL));
    else if (run->extras.on_hosts == ON_ALL_HOSTS)
        write_host_counts(w, run->extras.host_counts);
    json_member_time(w, "started_at", run->started_ms);
    if (run->extras.fencing_number != 0)
        json_member_int(w, "fencing_number", run->extras.fencing_number);
    if (run->extras.absent_nodes.size > 0) {
        const struct placement_note note = placement_note_of_run(run);
        placement_note_write(w, &note, !attempt_is_open(run) || run_status_terminal(status));
    }
}

/* Writes the cause of the run, if it has one: the runs of `depends_on`, or the events of a message. */
static void write_cause(struct json_writer *w, const struct run_extras *extras, bool with_params)
{
    if (extras->parents.size > 0) {
        json_key(w, "parents");
        json_array_begin(w);
        for (size_t at = 0; at + sizeof(struct id) <= extras->parents.size; at += sizeof(struct id)) {
            struct id parent;
            char text[ID_TEXT_SIZE];
            memcpy(parent.bytes, (const uint8_t *)extras->parents.data + at, sizeof parent.bytes);
            id_format(EXECUTION_ID_PREFIX, &parent, text);
            json_string(w, text);
        }
        json_array_end(w);
    }
    call_write_of_run(w, extras);
    if (with_params)
        values_write(w, "params", extras->params);
    if (extras->only_hosts.size > 0) {
        json_key(w, "only_hosts");
        json_array_begin(w);
        for (const char *pattern = NULL; (pattern = texts_next(extras->only_hosts, pattern)) != NULL;)
            json_string(w, pattern);
        json_array_end(w);
    }
    if (extras->context.size > 0) {
        json_key(w, "context");
        json_raw(w, extras->context.data, extras->context.size);
    }
}

/* The result of the newest attempt. */
static void write_result_code(struct json_writer *w, const struct open_run *run)
{
    const struct attempt_record *last = run->history_count ? &run->history[run->history_count - 1] : NULL;
    member_code(w, last ? last->exit_code : -1, last ? last->status_code : -1);
    if (last != NULL)
        write_attempt_facts(w, last);
}

static void write_output(struct json_writer *w, const struct run_end *end, struct buffer *scratch)
{
    size_t kept = end->output_head.size + end->output_tail.size;
    buffer_clear(scratch);
    buffer_append(scratch, end->output_head.data, end->output_head.size);
    if (end->output_truncated)
        buffer_appendf(scratch, "\n... %" PRIu64 " bytes left out ...\n",
                       end->output_bytes > kept ? end->output_bytes - kept : 0);
    buffer_append(scratch, end->output_tail.data, end->output_tail.size);
    if (scratch->failed && !w->out->failed)
        w->out->failed = scratch->failed;
    json_key(w, "output");
    json_string_bytes(w, scratch->data, scratch->size);
    json_member_bool(w, "output_truncated", end->output_truncated);
    json_key(w, "output_bytes");
    json_int(w, (int64_t)(end->output_bytes > INT64_MAX ? INT64_MAX : end->output_bytes));
}

void execution_json(const struct open_run *run, const struct run_end *end, struct buffer *scratch, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    write_identity(&w, run, end->status, end->reason);
    json_member_time(&w, "completed_at", end->completed_ms);
    if (end->duration_ms >= 0)
        json_member_int(&w, "duration_ms", end->duration_ms);
    else
        json_member_null(&w, "duration_ms");
    write_attempts(&w, run, false);
    write_result_code(&w, run);
    write_output(&w, end, scratch);
    member_text(&w, "error", run_error(run, end));
    if (end->warning != NULL)
        json_member_string(&w, "warning", end->warning);
    if (end->unusual != NULL)
        json_member_string(&w, "unusual", end->unusual);
    if (end->names_round)
        member_id(&w, "round", EXECUTION_ID_PREFIX, run_round(run));
    approval_write(&w, &run->extras, true);
    write_cause(&w, &run->extras, run->extras.shared.number == 0);
    values_write(&w, "outputs", end->outputs);
    json_object_end(&w);
}

/* The output of a run that has not ended lies on its node, or came with pings. */
static void write_reported(struct json_writer *w, const struct run_extras *extras)
{
    bool is_there = extras->reported_bytes > 0;
    json_key(w, "output");
    if (is_there)
        json_string_bytes(w, extras->reported.data, extras->reported.size);
    else
        json_null(w);
    json_member_bool(w, "output_truncated", extras->reported_bytes > (int64_t)extras->reported.size);
    if (is_there)
        json_member_int(w, "output_bytes", extras->reported_bytes);
    else
        json_member_null(w, "output_bytes");
}

void open_run_json(const struct open_run *run, int64_t clock_behind_ms, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    const enum reason reason = run_shown_reason(run);
    write_identity(&w, run, run->phase == PHASE_RUNNING ? RUN_RUNNING : RUN_PENDING, reason);
    json_member_null(&w, "completed_at");
    json_member_null(&w, "duration_ms");
    if (reason == REASON_EXCLUDED_HOURS && run->extras.hours.until_ms != INT64_MAX)
        json_member_time(&w, "next_attempt_at", run->extras.hours.until_ms);
    else if (run->phase == PHASE_BACKOFF || (run->extras.on_hosts != 0 && run->reason == REASON_RETRY))
        json_member_time(&w, "next_attempt_at",
                         run->next_attempt_ms - clock_behind_ms); /* the state has stamps; users see wall-clock time */
    if (run->extras.attachment.detached_ms != 0)
        json_member_bool(&w, "detached", true);
    if (run->cancel != REASON_NONE)
        json_member_bool(&w, "stopping", true);
    if (run->extras.attachment.waiting_for.size > 0)
        json_member_string(&w, "waiting_for", run->extras.attachment.waiting_for.data);
    else if (run->extras.wait.node.size > 0)
        awaited_node_write(&w, run);
    write_attempts(&w, run, attempt_is_open(run));
    write_result_code(&w, run);
    write_reported(&w, &run->extras);
    member_text(&w, "error", run_error(run, NULL));
    member_id(&w, "round", EXECUTION_ID_PREFIX, run_round(run));
    approval_write(&w, &run->extras, false);
    write_cause(&w, &run->extras, true);
    json_object_end(&w);
}
