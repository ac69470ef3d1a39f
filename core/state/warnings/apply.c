/* Opens and ends the warnings of jobs, and counts the silent successes of commands.
 *
 * A success without a warning writes nothing, except for the first SILENT_RUNS_USUAL silent ones. A command that has
 * reached this count stays usually silent, also after an edit: a wrong password in an edit must not pass as a new
 * habit.
 */
#include <stdio.h>
#include <string.h>

#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/selection.h"
#include "state/rounds/values.h"
#include "state/runs/apply/detach.h"
#include "state/runs/warning.h"
#include "state/trials/names.h"
#include "state/warnings/apply_internal.h"
#include "state/warnings/warnings.h"

#define PLACE_OF_NODE (UINT32_C(1) << 31) /* no serial of a host has this bit */

static const char has_output[] = "the command usually prints nothing, but this run has output";
static const char access_was_denied[] = "the command printed that it may not use a file, but continued";

/* A success on one machine. */
struct success {
    uint64_t job;
    uint32_t place;
    uint64_t values;
    bool is_command; /* the rule for silent commands applies */
    bool is_idle;    /* it had nothing to do */
    bool has_job;    /* false: the job may be deleted */
    const struct run_report *report;
    struct run_warning warning; /* the caller sets what describes the run */
};

/* --- silence --- */

static bool is_host(uint32_t place)
{
    return place != 0 && (place & PLACE_OF_NODE) == 0;
}

/* Counts the success, and says whether it has output although its command is usually silent. */
static enum status count_silence(struct apply *a, const struct success *success, bool *ret_is_broken)
{
    const struct run_report *report = success->report;
    const bool is_unknown = report->is_output_lost && report->output_bytes == 0;
    *ret_is_broken = false;
    if (!success->is_command || success->is_idle || is_unknown)
        return STATUS_OK;

    const struct row_key *key = KEY(&silent_runs_table, success->job, success->place, success->values & UINT16_MAX);
    uint32_t count = 0;
    TRY(or_absent(apply_get(a, key, &count)));
    if (count >= SILENT_RUNS_USUAL) {
        *ret_is_broken = report->output_bytes > 0;
        return STATUS_OK;
    }
    if (report->output_bytes > 0)
        return count > 0 ? apply_put_number(a, key, 0) : STATUS_OK; /* The row stays for the index of its host. */

    if (!success->has_job)
        TRY(apply_find(a, KEY(&sched_table, success->job)));
    if (count == 0 && is_host(success->place))
        TRY(apply_put_key(a, KEY(&silent_by_host_table, success->place, success->job)));
    return apply_put_number(a, key, count + 1);
}

/* --- acceptance --- */

/* `list` is the job's field as JSON. The parser of jobs allows only ids and kinds in it, which need no escapes. */
static bool list_has(struct bytes list, const char *word)
{
    char quoted[WARNING_ID_SIZE + sizeof "\"\""];
    const int size = snprintf(quoted, sizeof quoted, "\"%s\"", word);
    return list.size > 0 && memmem(list.data, list.size, quoted, (size_t)size) != NULL;
}

static bool is_accepted(struct bytes list, const char *id)
{
    return list_has(list, id) || list_has(list, warning_kind_name(warning_id_kind(id)));
}

/* The list is valid until the next read. NOT_FOUND: the job is deleted, or is a trial. */
static enum status load_accepted(struct apply *a, uint64_t job, struct bytes *ret)
{
    struct job_spec spec;
    TRY(load_spec(a, job, &spec));
    if (job_name_is_trial(spec.name))
        return STATUS_NOT_FOUND;

    struct job_row row;
    TRY(apply_need(a, KEY(&jobs_table, &spec.id), &row));
    *ret = document_member(row.document, ACCEPTED_WARNINGS);
    return STATUS_OK;
}

/* --- the warning of one success --- */

static uint32_t hash_of_output(const struct run_report *report)
{
    if (report->warning.output_hash != 0)
        return report->warning.output_hash;

    /* An agent or supervisor of 0.7.0 has sent it. The digest keeps an error in the middle from being accepted. */
    const uint32_t hash = warning_hash_add(warning_hash_add(0, report->output_head), report->output_tail);
    if (!report->output_truncated)
        return hash;
    return (uint32_t)hash64(hash ^ report->output_bytes, report->output_digest, sizeof report->output_digest);
}

static enum warning_kind reported_kind(const struct run_report *report)
{
    if (!report_has_warning(report))
        return WARNING_NONE;

    const uint32_t kind = report->warning.kind;
    return kind > WARNING_OUTPUT && kind < WARNING_KIND_COUNT ? (enum warning_kind)kind : WARNING_EXECUTOR;
}

/* The hash covers what a person has judged as harmless: all output of a command that is usually silent, and otherwise
 * only the lines that have caused the warning. */
static uint32_t hash_of_warning(const struct run_report *report, enum warning_kind kind, bool breaks_silence)
{
    if (kind == WARNING_EXECUTOR)
        return warning_hash_add(breaks_silence ? hash_of_output(report) : 0, report->error);
    if (breaks_silence || report->warning.lines_hash == 0)
        return hash_of_output(report);
    return report->warning.lines_hash;
}

/* Fills in the id and the text of the success's warning. The id stays "" if it has none, or an accepted one. */
static enum status classify(struct apply *a, struct success *success)
{
    const struct run_report *report = success->report;
    enum warning_kind kind = reported_kind(report);
    bool breaks_silence = false;
    TRY(count_silence(a, success, &breaks_silence));
    if (kind == WARNING_NONE && !breaks_silence)
        return STATUS_OK;

    struct bytes accepted;
    TRY(load_accepted(a, success->job, &accepted));
    if (list_has(accepted, warning_kind_name(WARNING_OUTPUT)))
        breaks_silence = false;
    if (kind == WARNING_NONE || list_has(accepted, warning_kind_name(kind)))
        kind = breaks_silence ? WARNING_OUTPUT : WARNING_NONE;
    if (kind == WARNING_NONE)
        return STATUS_OK;

    struct run_warning *warning = &success->warning;
    warning_id_format(kind, hash_of_warning(report, kind, breaks_silence), warning->id);
    if (list_has(accepted, warning->id)) {
        warning->id[0] = '\0';
        return STATUS_OK;
    }

    warning->breaks_silence = breaks_silence;
    report_copy_text(kind == WARNING_OUTPUT ? (struct bytes){has_output, strlen(has_output)} : report->error,
                     warning->text);
    return STATUS_OK;
}

static enum status publish(struct apply *a, uint64_t job)
{
    return apply_add_change(a, CHANGE_RUN_WARNING, job, NO_BYTES) != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

/* Stores the first warning of a place. The message about another place stands for it if that place has the same
 * warning, or got its warning for the same due time. */
static enum status open_warning(struct apply *a, const struct row_key *key, struct success *success)
{
    struct run_warning *warning = &success->warning;
    struct run_warning other;
    bool is_news = true;
    uint32_t count = 0;
    struct rows rows = apply_rows(a, KEY(&run_warnings_table, success->job));
    for (; rows_next(&rows, &other); count++) {
        const bool began_together = other.due_ms == warning->due_ms && other.since_ms == other.completed_ms;
        if (began_together || strcmp(other.id, warning->id) == 0)
            is_news = false;
    }
    TRY(rows_end(&rows, STATUS_OK));
    if (count >= RUN_WARNINGS_OF_JOB_MAX)
        return STATUS_OK; /* The next run tries again. */

    warning->since_ms = warning->completed_ms;
    TRY(apply_put(a, key, warning));
    if (is_news)
        TRY(alerts_owe_warning(a, EVENT_WARNING, success->job));
    return publish(a, success->job);
}

/* NOT_FOUND: the job is deleted, or is a trial. */
static enum status judge(struct apply *a, struct success *success)
{
    TRY(classify(a, success));
    struct run_warning *warning = &success->warning;
    const bool is_clean = warning->id[0] == '\0';
    if (is_clean && success->is_idle)
        return STATUS_OK; /* It does not show that the work is in order. */

    const struct row_key *key = KEY(&run_warnings_table, success->job, success->place, success->values);
    struct run_warning before;
    const enum status status = apply_get(a, key, &before);
    if (status == STATUS_NOT_FOUND)
        return is_clean ? STATUS_OK : open_warning(a, key, success);
    TRY(status);

    const bool is_late_report = warning->completed_ms < before.completed_ms && before.completed_ms <= a->wall_ms;
    if (is_late_report)
        return STATUS_OK;
    if (is_clean)
        return apply_delete(a, key);

    warning->since_ms = before.since_ms;
    return apply_put(a, key, warning);
}

/* --- runs --- */

static bool is_shell(const char *executor)
{
    return strcmp(executor, "shell") == 0;
}

/* Whether the run says something about its job. A run with a config of its own does other work. */
static bool counts(const struct apply *a, const struct open_run *run, const struct run_end *end)
{
    if (!has_rule(a, RULE_RUN_WARNINGS) || end->status != RUN_SUCCESS)
        return false;
    return run->trigger != TRIGGER_NOTIFICATION && !run_has_own_work(run);
}

static bool needs_warning_for_output(const struct success *success)
{
    return success->warning.id[0] != '\0' && !report_has_warning(success->report);
}

enum status warnings_judge_run(struct apply *a, const struct open_run *run, const struct job_marks *marks,
                               const struct run_report *report, struct run_end *end)
{
    if (!counts(a, run, end))
        return STATUS_OK;

    struct success success = {
        .job = run->serial,
        .is_command = is_shell(run->executor),
        .has_job = !marks->deleted,
        .is_idle = end->reason != REASON_NONE && !report->warning.is_filtered,
        .report = report,
        .warning = {.execution = run->execution, .due_ms = run->scheduled_ms, .completed_ms = end->completed_ms}};
    if (run->pinned)
        success.place = (uint32_t)hash64(0, run->node, strlen(run->node)) | PLACE_OF_NODE;
    if ((run->extras.round_flags & ROUND_OF_SET) != 0)
        success.values = values_key(run->extras.params);
    _Static_assert(sizeof success.warning.place >= sizeof run->node, "a place can name a node");
    (void)stpcpy(success.warning.place, run->node);
    TRY(or_absent(judge(a, &success)));

    if (needs_warning_for_output(&success))
        end->warning = has_output;
    return STATUS_OK;
}

enum status warnings_judge_host_run(struct rollout *r, struct host_run *run, const struct run_report *report)
{
    if (!has_rule(r->a, RULE_RUN_WARNINGS) || run->outcome != RUN_SUCCESS || r->row.has_overrides)
        return STATUS_OK;

    /* The host of a watched line mails the output itself, as cron did. */
    struct success success = {.job = (uint64_t)r->row.serial,
                              .place = r->row.is_all ? run->host : 0,
                              .is_command = is_shell(r->plan.executor) && r->plan.rules.watched == 0,
                              .is_idle = run->reason != REASON_NONE && !report->warning.is_filtered,
                              .report = report,
                              .warning = {.execution = r->id,
                                          .due_ms = r->row.scheduled_ms,
                                          .completed_ms = run->completed_ms,
                                          .is_on_host = true,
                                          .output_group = run->group}};
    if ((r->row.round_flags & ROUND_OF_SET) != 0)
        success.values = (uint64_t)r->row.values;
    memcpy(success.warning.place, run->name, sizeof success.warning.place);
    TRY(or_absent(judge(r->a, &success)));

    if (needs_warning_for_output(&success)) {
        memcpy(run->facts.cause, WARNING_MARK, sizeof WARNING_MARK);
        memcpy(run->error, has_output, sizeof has_output);
    }
    return STATUS_OK;
}

/* Whether each place and set of the job gets a run for this due time. */
static bool is_for_whole_job(const struct open_run *run)
{
    const int64_t flags = run->extras.round_flags;
    if ((flags & STEP_IS_NARROWED) != 0 || run->extras.only_hosts.size > 0)
        return false;

    const bool is_automatic = run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_DEPENDENCY;
    return is_automatic || (run->trigger == TRIGGER_MANUAL && (flags & ROUND_OF_SET) == 0);
}

/* No clean success can end the warning of a host, node or set that the job has lost. So a warning also ends when two
 * later due times have succeeded without its place. At the first one, the place may only be slower than the others. */
static enum status pass_warning(struct apply *a, const struct row_key *key, struct run_warning *warning, int64_t due_ms)
{
    if (due_ms <= warning->due_ms || due_ms <= warning->passed_due_ms)
        return STATUS_OK;
    if (warning->passed_due_ms != 0)
        return apply_delete(a, key);

    warning->passed_due_ms = due_ms;
    return apply_put(a, key, warning);
}

enum status warnings_follow_end(struct apply *a, const struct open_run *run, struct run_end *end,
                                char text[ERROR_TEXT_SIZE])
{
    if (!counts(a, run, end))
        return STATUS_OK;

    const bool may_pass = end->reason == REASON_NONE && is_for_whole_job(run);
    enum status status = STATUS_OK;
    struct run_warning warning;
    struct rows rows = apply_rows(a, KEY(&run_warnings_table, run->serial));
    while (status == STATUS_OK && rows_next(&rows, &warning)) {
        const bool is_own = id_compare(&warning.execution, &run->execution) == 0;
        if (is_own && run->extras.on_hosts == ON_ALL_HOSTS && end->warning == NULL) {
            const size_t begin = (size_t)snprintf(text, ERROR_TEXT_SIZE, "%s: ", warning.place);
            const size_t size = utf8_cut(warning.text, strlen(warning.text), ERROR_TEXT_SIZE - 1 - begin);
            *(char *)mempcpy(text + begin, warning.text, size) = '\0';
            end->warning = text;
        }
        if (!is_own && may_pass)
            status = pass_warning(a, &rows.key, &warning, run->scheduled_ms);
    }
    return rows_end(&rows, status);
}

/* --- the event --- */

enum status warnings_add_event(struct apply *a, uint64_t job, uint64_t notifier)
{
    struct run_warning warning;
    uint32_t count = 0;
    TRY(run_warning_find(&a->view, job, &warning, &count, a->err));

    char places[sizeof warning.place + 1];
    (void)snprintf(places, sizeof places, "%s ", warning.place);
    const bool may_quote_output = warning_id_kind(warning.id) == WARNING_ACCESS_DENIED;
    const struct event_row event = {.kind = EVENT_WARNING,
                                    .serial = (int64_t)job,
                                    .notifier = (int64_t)notifier,
                                    .at_ms = a->wall_ms,
                                    .status = RUN_SUCCESS,
                                    .scheduled_ms = warning.due_ms,
                                    .count = count,
                                    .executions = ID_BYTES(warning.execution),
                                    .nodes = warning.is_on_host ? texts_one(places) : NO_BYTES,
                                    .error = texts_one(may_quote_output ? access_was_denied : warning.text),
                                    .warning_id = texts_one(warning.id),
                                    .output_group = warning.output_group};
    return add_event(a, &event);
}

/* --- jobs and hosts that change or leave --- */

static enum status drop_if_accepted(struct apply *a, const struct row_key *key, const char *id, bool *ret_is_dropped)
{
    struct bytes accepted;
    TRY(load_accepted(a, key_number(key, 0), &accepted));
    *ret_is_dropped = is_accepted(accepted, id);
    return *ret_is_dropped ? apply_delete(a, key) : STATUS_OK;
}

enum status warnings_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    (void)before;
    uint32_t dropped = 0;
    uint32_t count = 0;
    enum status status = STATUS_OK;
    struct run_warning warning;
    struct rows rows = apply_rows(a, KEY(&run_warnings_table, after->serial));
    for (; status == STATUS_OK && rows_next(&rows, &warning); count++) {
        bool is_dropped = false;
        status = or_absent(drop_if_accepted(a, &rows.key, warning.id, &is_dropped));
        dropped += is_dropped;
    }
    TRY(rows_end(&rows, status));
    if (count == 0)
        return STATUS_OK;

    /* A person has dealt with all that was reported, so the next warning need not wait for a day. */
    if (dropped == count)
        return alerts_delete_warning(a, EVENT_WARNING, after->serial);
    return publish(a, after->serial); /* The job may have been enabled. */
}

/* A job that deletes itself after its last run is gone before the leader asks what the notifiers owe. */
static enum status report_last_warning(struct apply *a, const struct job *job)
{
    if (job->spec.rules.deletes_after_last == AFTER_LAST_DISABLE || a->state->work.notifier_count == 0)
        return STATUS_OK;

    struct run_warning warning;
    TRY(run_warning_find(&a->view, job->spec.serial, &warning, NULL, a->err));
    const bool is_of_last_run =
        (job->marks.flags & MARKS_DISABLED_ITSELF) != 0 && warning.since_ms == warning.completed_ms;
    return is_of_last_run ? warnings_add_event(a, job->spec.serial, 0) : STATUS_OK;
}

enum status warnings_delete_job(struct apply *a, const struct job *job)
{
    const uint64_t serial = job->spec.serial;
    TRY(or_absent(report_last_warning(a, job)));
    TRY(apply_delete_all(a, KEY(&run_warnings_table, serial)));
    TRY(alerts_delete_warning(a, EVENT_WARNING, serial));

    enum status status = STATUS_OK;
    struct rows rows = apply_rows(a, KEY(&silent_runs_table, serial));
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const uint32_t place = (uint32_t)key_number(&rows.key, 1);
        if (is_host(place))
            status = apply_drop(a, KEY(&silent_by_host_table, place, serial));
    }
    TRY(rows_end(&rows, status));
    return apply_delete_all(a, KEY(&silent_runs_table, serial));
}

static enum status delete_place(struct apply *a, uint64_t job, uint32_t host)
{
    TRY(apply_delete_all(a, KEY(&run_warnings_table, job, host)));
    return apply_delete_all(a, KEY(&silent_runs_table, job, host));
}

/* If a command has never been silent on the host, the index lacks its job, and pass_warning ends its warning. */
enum status warnings_delete_host(struct apply *a, uint32_t host)
{
    enum status status = STATUS_OK;
    struct rows rows = apply_rows(a, KEY(&silent_by_host_table, host));
    while (status == STATUS_OK && rows_next_key(&rows))
        status = delete_place(a, key_number(&rows.key, 1), host);
    TRY(rows_end(&rows, status));
    return apply_delete_all(a, KEY(&silent_by_host_table, host));
}
