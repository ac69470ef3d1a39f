/* An agent that replaces cron knows no settings of its lines. So the node judges exit codes and `expect`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/expectation.h"
#include "exec/attempt/output_stream.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/crontab/job.h"
#include "node/agent_server/server_internal.h"
#include "state/jobs/selection.h"
#include "state/policy/exit_code.h"
#include "state/tables.h"
#include "state/watched/decline.h"
#include "state/watched/watched.h"

enum { STANDARD_OUTPUT = 1, STANDARD_ERROR = 2 };

struct line_verdict {
    struct buffer rules; /* of `expect`, as they were at the first output */
    struct output_watch *watch;
    struct output_stream_reader reader;
    bool is_damaged;
    char error[ERROR_TEXT_SIZE];
};

void line_verdict_free(struct line_verdict *verdict)
{
    if (verdict == NULL)
        return;
    output_watch_unref(verdict->watch);
    buffer_deinit(&verdict->rules);
    free(verdict);
}

/* NULL: out of memory. */
static struct line_verdict *verdict_new(struct bytes document)
{
    struct line_verdict *verdict = calloc(1, sizeof *verdict);
    if (verdict == NULL)
        return NULL;
    cJSON *expect = document_member_parse(document, "expect");
    buffer_init(&verdict->rules, JOB_DOCUMENT_MAX);
    expectation_encode(expect, &verdict->rules);
    cJSON_Delete(expect);
    if (verdict->rules.failed == STATUS_OK && output_watch_new(buffer_bytes(&verdict->rules), &verdict->watch))
        return verdict;
    line_verdict_free(verdict);
    return NULL;
}

static bool has_expect(struct bytes document)
{
    return document_member(document, "expect").size > 0;
}

void line_verdict_read(const struct agent_server *server, struct assigned *assigned, struct bytes piece)
{
    struct state_view view;
    struct job_row job;
    struct error ignored; /* the output counts as lost */
    if (assigned->output_size == 0 &&
        state_view_begin(cluster_state(server->config.cluster), &view, &ignored) == STATUS_OK) {
        if (!state_get_job(&view, &assigned->due.job, &job, &ignored) && document_is_watched(job.document) &&
            has_expect(job.document))
            assigned->verdict = verdict_new(job.document);
        state_view_end(&view);
    }
    struct line_verdict *verdict = assigned->verdict;
    for (struct output_stream_text one; verdict != NULL && !verdict->is_damaged && piece.size > 0;) {
        verdict->is_damaged = !output_stream_take(&verdict->reader, &piece, UINT64_MAX, &one);
        if (!verdict->is_damaged)
            output_watch_write(verdict->watch, one.stream == STANDARD_ERROR ? STANDARD_ERROR : STANDARD_OUTPUT,
                               one.text);
    }
}

/* Whether the job has got `guarded` from a node, and not from a user. */
static bool was_guard_guessed(struct state_view *view, const struct job_row *job)
{
    struct job_spec spec;
    struct error ignored; /* the setting counts as the user's */
    uint32_t guards = GUARDS_OBSERVED;
    if (state_get_spec(view, job->serial, &spec, &ignored) != STATUS_OK)
        return false;
    const enum status status = row_get(view, KEY(&watched_jobs_table, spec.rules.watched, &spec.id), &guards, &ignored);
    if (status != STATUS_OK || guards == GUARDS_OBSERVED)
        return false;

    auto_json cJSON *config = document_member_parse(job->document, "config");
    return cron_command_is_guarded(json_get_text(config, "command"));
}

/* As policy_judge_exit_code, with the rules in the job's document. */
static bool judge_exit_code(struct state_view *view, const struct job_row *job, struct run_report *report)
{
    const struct bytes document = job->document;
    const bool has_setting = document_member(document, "guarded").size > 0;
    const bool was_guessed = was_guard_guessed(view, job);
    const bool is_turned_off = was_guessed && !has_setting;
    if (report->outcome == RUN_SUCCESS && report->reason == REASON_SKIPS_REST && !is_turned_off)
        return true;
    if (cause_is_decline(report->cause))
        report->cause.size = 0;

    uint8_t codes[UINT8_MAX];
    size_t count = 0;
    cJSON *listed = document_member_parse(document, "skip_exit_codes");
    const cJSON *code;
    cJSON_ArrayForEach(code, listed)
        if (count < sizeof codes)
            codes[count++] = (uint8_t)code->valueint;
    cJSON_Delete(listed);

    const struct exit_code_rules rules = {.skip_exit_codes = {codes, count}, .is_guarded = has_setting && !was_guessed};
    return policy_judge_exit_code(&rules, report->output_bytes > 0, report);
}

/* `has_stream`: the watch has read the output as it came. */
static bool breaks_expectation(const struct assigned *assigned, bool has_stream)
{
    const struct run_report *report = &assigned->report;
    struct line_verdict *verdict = assigned->verdict;
    const bool is_kept = assigned->due.keeps_output && report->output_bytes > 0;
    const bool is_whole = has_stream && !verdict->is_damaged && assigned->output_size >= assigned->stream_size;
    struct attempt_facts facts = {
        .duration_ms = report->duration_ms,
        .watch = verdict->watch,
        .is_output_on_host = is_kept,
        .is_output_lost = is_kept || report->is_output_lost || (report->output_truncated && !is_whole)};
    if (!is_kept) {
        output_watch_write(verdict->watch, STANDARD_OUTPUT, report->output_head);
        output_watch_write(verdict->watch, report->output_truncated ? STANDARD_ERROR : STANDARD_OUTPUT,
                           report->output_tail);
    }
    return expectation_is_broken(buffer_bytes(&verdict->rules), &facts, verdict->error);
}

static void set_outcome(struct run_report *report, enum run_status outcome, enum reason reason, const char *error)
{
    report->outcome = outcome;
    report->reason = reason;
    report->error = (struct bytes){error, strlen(error)};
}

/* False: out of memory. */
static bool judge_exit(struct state_view *view, struct assigned *assigned, const struct job_row *job)
{
    const struct bytes document = job->document;
    struct run_report *report = &assigned->report;
    const bool has_stream = assigned->verdict != NULL;
    if (report->exit_code != 0 && judge_exit_code(view, job, report))
        return true;
    if (cause_is_decline(report->cause))
        return true;
    if (report->exit_code == 0 ? !has_expect(document) : report->outcome == RUN_FAILED)
        return true;
    if (!has_stream && (assigned->verdict = verdict_new(document)) == NULL)
        return false;
    char *error = assigned->verdict->error;
    if (report->exit_code != 0)
        (void)snprintf(error, ERROR_TEXT_SIZE, "exit code %d", report->exit_code);
    else if (breaks_expectation(assigned, has_stream))
        report->cause = (struct bytes){EXPECTATION_CAUSE, strlen(EXPECTATION_CAUSE)};
    else
        return true;
    set_outcome(report, RUN_FAILED, REASON_NONE, error);
    return true;
}

bool line_verdict_give(struct state_view *view, struct assigned *assigned)
{
    const struct run_report *report = &assigned->report;
    struct job_row job;
    struct error ignored; /* the report waits */
    assigned->due.job_version = 0;
    assigned->due.retry_at_ms = 0;
    const bool has_exited = (report->outcome == RUN_SUCCESS || report->outcome == RUN_FAILED) &&
                            report->exit_code >= 0 && report->term_signal == 0;
    if (assigned->stage == ASSIGNED_OPEN || assigned->is_judged || !has_exited)
        return true;

    const enum status status = state_get_job(view, &assigned->due.job, &job, &ignored);
    assigned->is_judged = status == STATUS_OK ? judge_exit(view, assigned, &job) : status == STATUS_NOT_FOUND;
    return assigned->is_judged;
}
