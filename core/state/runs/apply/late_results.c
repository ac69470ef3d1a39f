/* The result of a command that arrives after the leader has written its attempt off (state/runs/leases.h). */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/invariant.h"
#include "lib/base/json_get.h"
#include "state/apply/apply_internal.h"
#include "state/homes/homes.h"
#include "state/jobs/selection.h"
#include "state/notices/notices.h"
#include "state/rounds/values.h"
#include "state/runs/leases.h"

#define LATE_RESULT "late_result"

enum { ESCAPED_BYTE_SIZE = 6 }; /* at most, in JSON */

/* --- an open run --- */

void run_write_off(const struct apply *a, struct open_run *run)
{
    if (has_rule(a, RULE_LONG_LEASES) && run_uses_node_files(run))
        run->extras.lease.standing = LEASE_WRITTEN_OFF;
}

enum status run_await_result(struct apply *a, struct open_run *run)
{
    const bool has_no_other_node = run->extras.is_bound && run->reason == REASON_NODE_LOSS;
    if (!has_no_other_node || run->extras.is_warned)
        return STATUS_OK;

    char why[ERROR_TEXT_SIZE];
    (void)snprintf(why, sizeof why,
                   "node %s was lost during the run, so its result is unknown; start that node, or move the job",
                   run->node);
    return note_slow_run(a, run, &(struct slow_cause){a->wall_ms, REASON_NODE_LOSS, why});
}

bool run_awaits_result(const struct open_run *run, uint32_t attempt)
{
    const bool is_written_off = run->extras.lease.standing == LEASE_WRITTEN_OFF && run->attempt == attempt;
    return is_written_off && (run->phase == PHASE_READY || run->phase == PHASE_BACKOFF);
}

void run_reinstate(struct open_run *run)
{
    invariant(run->history_count > 0 && run->takeovers > 0);
    run->history_count--;
    run->takeovers--;
    if (run->phase == PHASE_BACKOFF) { /* the loss has counted as a failure */
        run->failures--;
        run->next_attempt_ms = 0;
    }

    run_move(run, run->attempt_started_ms != 0 ? PHASE_RUNNING : PHASE_ASSIGNED, REASON_NONE);
    run->extras.lease = (struct run_lease){.standing = LEASE_REINSTATED};
    run->extras.is_bound = 0; /* If the node is lost again, nothing runs there. */
    run->extras.wait.node = NO_BYTES;
    run->extras.wait.until_ms = 0;
}

bool report_is_result(const struct run_report *report)
{
    const bool is_interrupted = report->outcome == RUN_CANCELLED || report->outcome == RUN_LOST;
    return report->kind == REPORT_FINISHED && !is_interrupted;
}

/* --- a result that no longer counts --- */

static bool is_worth_a_note(const struct apply *a, const struct run_report *report)
{
    const bool is_of_command = report_is_result(report) && report->exit_code >= 0;
    return is_of_command && has_rule(a, RULE_LONG_LEASES);
}

static void describe(const struct run_report *report, char note[ERROR_TEXT_SIZE])
{
    (void)snprintf(note, ERROR_TEXT_SIZE, "its node reported later that attempt %u had %s (exit code %d)",
                   report->attempt, report->outcome == RUN_SUCCESS ? "succeeded" : "failed", report->exit_code);
}

enum status run_note_late_result(struct apply *a, struct open_run *run, const struct run_report *report)
{
    if (!is_worth_a_note(a, report))
        return STATUS_OK;

    for (uint32_t i = 0; i < run->history_count; i++) {
        struct attempt_record *record = &run->history[i];
        if (record->attempt == report->attempt && record->outcome == RUN_LOST) {
            describe(report, record->error);
            return save_open(a, run);
        }
    }
    return STATUS_OK;
}

static enum status find_if_lost(struct apply *a, const struct execution_row *run, uint32_t number, bool *ret)
{
    auto_json cJSON *record = NULL;
    TRY(document_parse_members(run->json, (const char *const[]){"attempts", NULL}, &record, a->err));

    *ret = false;
    const cJSON *attempt;
    cJSON_ArrayForEach(attempt, json_get(record, "attempts"))
        if (json_get_int(attempt, "attempt", 0) == number)
            *ret = json_has_string(attempt, "outcome", run_status_name(RUN_LOST));
    return STATUS_OK;
}

/* Adds members to the JSON object that `json` has. The steps below the run need the outputs of a success. */
static void append_result(const struct run_report *report, const char *note, struct buffer *json)
{
    if (json->failed)
        return;

    const size_t closing_brace = --json->size;
    struct json_writer w = json_writer_on(json);
    json_object_begin(&w);
    json_member_string(&w, LATE_RESULT, note);
    json_member_bool(&w, "late_success", report->outcome == RUN_SUCCESS);
    if (report->outcome == RUN_SUCCESS)
        values_write(&w, "late_outputs", report->outputs);
    json_object_end(&w);
    json->data[closing_brace] = ',';
}

enum status ended_note_late_result(struct apply *a, const struct run_report *report)
{
    if (!is_worth_a_note(a, report))
        return STATUS_OK;

    const struct row_key *key = KEY(&executions_table, &report->execution);
    struct bytes stored;
    const enum status status = row_get_bytes(&a->view, key, &stored, a->err);
    if (status)
        return or_absent(status);

    struct execution_row run;
    TRY(row_decode_at(key, stored, &run, a->err));
    bool was_lost = false;
    TRY(find_if_lost(a, &run, report->attempt, &was_lost));
    if (!was_lost || document_member(run.json, LATE_RESULT).size > 0)
        return STATUS_OK;

    char note[ERROR_TEXT_SIZE];
    describe(report, note);
    auto_buffer struct buffer json = {.limit =
                                          run.json.size + ESCAPED_BYTE_SIZE * (sizeof note + report->outputs.size)};
    buffer_append(&json, run.json.data, run.json.size);
    append_result(report, note, &json);
    if (json.failed)
        return apply_buffer_failed(a, &json, "an execution's text");

    run.json = buffer_bytes(&json);
    TRY(apply_put(a, key, &run));
    a->state->work.executions_bytes += apply_written(a).size - stored.size;
    return run.status == RUN_LOST ? notice_late_result(a, run.serial, &report->execution, note) : STATUS_OK;
}
