/* Opens and ends the warnings of jobs, counts the silent successes of commands, and notes successes with error words.
 *
 * A success without a warning writes nothing, except for the first SILENT_RUNS_USUAL silent ones. A command that has
 * reached this count stays usually silent, also after an edit: a wrong password in an edit must not pass as a new
 * habit.
 */
#include <stdio.h>
#include <string.h>

#include "lib/base/jobs/ssh_target.h"
#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/rounds/values.h"
#include "state/runs/apply/detach.h"
#include "state/runs/warning.h"
#include "state/trials/names.h"
#include "state/warnings/apply_internal.h"
#include "state/warnings/rare.h"
#include "state/warnings/warnings.h"

enum {
    SUSPECT_SETS_MAX = 2000, /* twice the sets that a job can have */
    SUSPECTS_READ_MAX = 4096,
};

#define PLACE_OF_NODE (UINT32_C(1) << 31) /* no serial of a host has this bit */

static const char has_output[] = "the command usually prints nothing, but this run has output";
static const char has_error_word[] = "the run succeeded, but its output reports an error";
static const char access_was_denied[] = "the command printed that it may not use a file, but continued";

/* A success on one machine. */
struct success {
    uint64_t job;
    uint32_t place;
    uint64_t values;
    bool is_command; /* the rule for silent commands applies */
    bool is_watched; /* a crontab line, whose host mails the output itself */
    bool is_idle;    /* it had nothing to do */
    bool has_job;    /* false: the job may be deleted */
    bool is_excused; /* the job has accepted the warning of its report, so the run does not show it */
    const struct run_report *report;
    struct run_warning warning; /* the caller sets what describes the run */
    const char *mark;           /* a warning for the run that its report lacks; NULL: none */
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

static enum warning_kind reported_kind(const struct apply *a, const struct run_report *report)
{
    if (!report_has_warning(report))
        return WARNING_NONE;

    const uint32_t kind = report->warning.kind;
    const bool is_of_machine = kind > WARNING_OUTPUT && kind < WARNING_UNSETTLED && kind != WARNING_ERROR_WORD;
    const bool is_known = is_of_machine && warning_kind_level((enum warning_kind)kind) <= a->level;
    return is_known ? (enum warning_kind)kind : WARNING_EXECUTOR;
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

/* Returns the hash of the lines with error words that a person has not judged by accepting this warning's id. */
static uint32_t error_lines_beyond(const struct run_report *report, enum warning_kind kind, bool breaks_silence)
{
    const bool has_own_lines = kind == WARNING_EXECUTOR || report->warning.lines_hash != 0;
    return has_own_lines && !breaks_silence ? report->warning.error_lines.beyond_id : 0;
}

static void excuse(const struct apply *a, struct success *success)
{
    success->is_excused = has_rule(a, RULE_EXCUSED_RUNS) && report_has_warning(success->report);
}

/* Fills in the id and the text of the success's warning, unless that is one for error words. The id stays "" if it has
 * none, or an accepted one. *ret_error_lines is the hash of the other lines with error words, or 0. */
static enum status classify(struct apply *a, struct success *success, uint32_t *ret_error_lines)
{
    *ret_error_lines = success->report->warning.error_lines.beyond_kind;

    const struct run_report *report = success->report;
    enum warning_kind kind = reported_kind(a, report);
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
    if (kind == WARNING_NONE) {
        excuse(a, success);
        return STATUS_OK;
    }

    struct run_warning *warning = &success->warning;
    warning_id_format(kind, hash_of_warning(report, kind, breaks_silence), warning->id);
    if (list_has(accepted, warning->id)) {
        warning->id[0] = '\0';
        excuse(a, success);
        *ret_error_lines = error_lines_beyond(report, kind, breaks_silence);
        return STATUS_OK;
    }

    warning->breaks_silence = breaks_silence;
    report_copy_text(kind == WARNING_OUTPUT ? (struct bytes){has_output, strlen(has_output)} : report->error,
                     warning->text);
    if (!report_has_warning(report))
        success->mark = has_output;
    return STATUS_OK;
}

/* --- error words --- */

static uint32_t hash_of_run(const struct id *execution)
{
    return (uint32_t)hash64(0, execution->bytes, sizeof execution->bytes);
}

/* Makes the index of hosts name the job, so that the removal of the host deletes the job's rows for it. */
static enum status index_host(struct apply *a, const struct success *success)
{
    const struct row_key *key = KEY(&silent_runs_table, success->job, success->place, success->values & UINT16_MAX);
    bool has_row = false;
    TRY(apply_exists(a, key, &has_row));
    if (has_row)
        return STATUS_OK;

    TRY(apply_put_number(a, key, 0));
    return apply_put_key(a, KEY(&silent_by_host_table, success->place, success->job));
}

/* Stores whether the success has an error word, and finds whether the one before it had one. */
static enum status note_suspect(struct apply *a, const struct success *success, bool is_suspect, bool *ret_was_suspect)
{
    const struct row_key *key = KEY(&suspect_runs_table, success->job, success->place, success->values);
    TRY(apply_exists(a, key, ret_was_suspect));
    if (!is_suspect)
        return *ret_was_suspect ? apply_delete(a, key) : STATUS_OK;
    if (*ret_was_suspect)
        return apply_put_number(a, key, hash_of_run(&success->warning.execution));

    /* A place has more rows than a job has sets only if edits have replaced many sets. */
    const struct row_key *of_place = KEY(&suspect_runs_table, success->job, success->place);
    uint32_t count = 0;
    TRY(rows_count(&a->view, of_place, SUSPECT_SETS_MAX, &count, a->err));
    if (count == SUSPECT_SETS_MAX)
        TRY(apply_delete_all(a, of_place));

    if (is_host(success->place))
        TRY(index_host(a, success));
    return apply_put_number(a, key, hash_of_run(&success->warning.execution));
}

/* Marks a success that has an error word and no other warning. It also fills in its warning if the success before it
 * had an error word too, or if the next one is far off. NOT_FOUND: the job is deleted, or is a trial. */
static enum status classify_error_lines(struct apply *a, struct success *success, uint32_t error_lines)
{
    const struct run_report *report = success->report;
    const bool is_unknown = report->is_output_lost && report->output_bytes == 0;
    if (!has_rule(a, RULE_ERROR_WORDS) || success->is_watched || success->is_idle || is_unknown)
        return STATUS_OK;

    struct run_warning *warning = &success->warning;
    char id[WARNING_ID_SIZE] = "";
    bool is_suspect = error_lines != 0;
    if (is_suspect) {
        struct bytes accepted;
        TRY(load_accepted(a, success->job, &accepted));
        warning_id_format(WARNING_ERROR_WORD, error_lines, id);
        is_suspect = !is_accepted(accepted, id);
    }

    bool warns = false;
    TRY(note_suspect(a, success, is_suspect, &warns));
    if (!is_suspect || warning->id[0] != '\0')
        return STATUS_OK;

    success->mark = has_error_word;
    if (!warns) {
        struct job_spec spec;
        TRY(load_spec(a, success->job, &spec));
        TRY(job_is_rare(&spec, a->wall_ms, &warns, a->err));
    }
    if (warns) {
        memcpy(warning->id, id, sizeof warning->id);
        memcpy(warning->text, has_error_word, sizeof has_error_word);
    }
    return STATUS_OK;
}

/* --- the warning of the job --- */

static enum status publish(struct apply *a, uint64_t job)
{
    return apply_add_change(a, CHANGE_RUN_WARNING, job, NO_BYTES) != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

/* Whether one alert reports both warnings. Below level 9, all warnings of a job have one. */
static bool share_alert(const struct apply *a, const struct run_warning *x, const struct run_warning *y)
{
    return !has_rule(a, RULE_WARNINGS_BY_KIND) || warning_id_kind(x->id) == warning_id_kind(y->id);
}

/* Stores a warning that begins at its place; with `replaces`, it follows one of another kind. The message about another
 * place stands for it if that place has the same warning, or got one of its kind for the same due time. */
static enum status open_warning(struct apply *a, const struct row_key *key, struct success *success, bool replaces)
{
    struct run_warning *warning = &success->warning;
    if (has_rule(a, RULE_WARNINGS_BY_KIND))
        warning->alert_kind = warning_id_kind(warning->id);

    struct run_warning other;
    bool is_news = true;
    uint32_t count = 0;
    struct rows rows = apply_rows(a, KEY(&run_warnings_table, success->job));
    for (; rows_next(&rows, &other); count++) {
        const bool began_together = other.due_ms == warning->due_ms && other.since_ms == other.completed_ms;
        const bool is_known = began_together || strcmp(other.id, warning->id) == 0;
        if (is_known && share_alert(a, &other, warning)) {
            is_news = false;
            warning->alert_kind = other.alert_kind;
        }
    }
    TRY(rows_end(&rows, STATUS_OK));
    if (count >= RUN_WARNINGS_OF_JOB_MAX && !replaces)
        return STATUS_OK; /* The next run tries again. */

    warning->since_ms = warning->completed_ms;
    TRY(apply_put(a, key, warning));
    if (is_news)
        TRY(alerts_owe_warning(a, EVENT_WARNING, alert_subject(success->job, warning->alert_kind)));
    return publish(a, success->job);
}

/* NOT_FOUND: the job is deleted, or is a trial. */
static enum status judge(struct apply *a, struct success *success)
{
    uint32_t error_lines = 0;
    TRY(classify(a, success, &error_lines));
    TRY(classify_error_lines(a, success, error_lines));

    struct run_warning *warning = &success->warning;
    const bool is_clean = warning->id[0] == '\0';
    if (is_clean && success->is_idle)
        return STATUS_OK; /* It does not show that the work is in order. */

    const struct row_key *key = KEY(&run_warnings_table, success->job, success->place, success->values);
    struct run_warning before;
    const enum status status = apply_get(a, key, &before);
    if (status == STATUS_NOT_FOUND)
        return is_clean ? STATUS_OK : open_warning(a, key, success, false);
    TRY(status);

    const bool is_late_report = warning->completed_ms < before.completed_ms && before.completed_ms <= a->wall_ms;
    if (is_late_report)
        return STATUS_OK;
    if (is_clean && success->mark == has_error_word)
        return STATUS_OK; /* A first success with an error word opens no warning, but it shows no repair either. */
    if (is_clean)
        return apply_delete(a, key);
    if (!share_alert(a, &before, warning))
        return open_warning(a, key, success, true);

    warning->since_ms = before.since_ms;
    warning->alert_kind = before.alert_kind;
    TRY(apply_put(a, key, warning));

    /* The message about another id may be due earlier. */
    const bool has_other_id = strcmp(before.id, warning->id) != 0 && has_rule(a, RULE_WARNINGS_BY_KIND);
    return has_other_id ? publish(a, success->job) : STATUS_OK;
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

enum status warnings_judge_run(struct apply *a, struct open_run *run, const struct job_marks *marks,
                               const struct run_report *report, struct run_end *end)
{
    if (!counts(a, run, end))
        return STATUS_OK;

    const bool is_remote = has_rule(a, RULE_SILENT_SSH) && strcmp(run->executor, SSH_EXECUTOR) == 0;
    struct success success = {
        .job = run->serial,
        .is_command = is_shell(run->executor) || is_remote,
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

    /* A run shows one warning, so the mark replaces one that is accepted. */
    struct attempt_record *last = &run->history[run->history_count - 1];
    if (success.mark != NULL && report_has_warning(report))
        (void)snprintf(last->error, ERROR_TEXT_SIZE, "%s", success.mark);
    else if (success.mark != NULL)
        end->warning = success.mark;
    else if (success.is_excused)
        last->cause[0] = last->error[0] = '\0';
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
                              .is_watched = r->plan.rules.watched != 0,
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

    if (success.mark != NULL) {
        memcpy(run->facts.cause, WARNING_MARK, sizeof WARNING_MARK);
        (void)snprintf(run->error, sizeof run->error, "%s", success.mark);
    } else if (success.is_excused) {
        run->facts.cause[0] = run->error[0] = '\0';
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

/* Writes the warning of a run on all hosts: the text of one host, after its name. */
static void name_host(const char *host, const char *warning, char ret[ERROR_TEXT_SIZE])
{
    const size_t begin = (size_t)snprintf(ret, ERROR_TEXT_SIZE, "%s: ", host);
    const size_t size = utf8_cut(warning, strlen(warning), ERROR_TEXT_SIZE - 1 - begin);
    *(char *)mempcpy(ret + begin, warning, size) = '\0';
}

/* Writes the warning of a run on all hosts if it has an error word on one of them. NOT_FOUND: it has none. */
static enum status name_suspect_host(struct apply *a, const struct open_run *run, char ret[ERROR_TEXT_SIZE])
{
    uint32_t place = 0;
    uint32_t hash = 0;
    struct rows rows = apply_rows(a, KEY(&suspect_runs_table, run->serial));
    for (int i = 0; i < SUSPECTS_READ_MAX && place == 0 && rows_next(&rows, &hash); i++)
        if (hash == hash_of_run(&run->execution))
            place = (uint32_t)key_number(&rows.key, 1);
    TRY(rows_end(&rows, STATUS_OK));
    if (!is_host(place))
        return STATUS_NOT_FOUND;

    struct host_row host;
    TRY(state_get_host(&a->view, place, &host, a->err));
    name_host(host.name, has_error_word, ret);
    return STATUS_OK;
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
            name_host(warning.place, warning.text, text);
            end->warning = text;
        }
        if (!is_own && may_pass)
            status = pass_warning(a, &rows.key, &warning, run->scheduled_ms);
    }
    TRY(rows_end(&rows, status));
    if (run->extras.on_hosts != ON_ALL_HOSTS || end->warning != NULL || !has_rule(a, RULE_ERROR_WORDS))
        return STATUS_OK;

    status = name_suspect_host(a, run, text);
    if (status == STATUS_OK)
        end->warning = text;
    return or_absent(status);
}

/* --- lists --- */

enum status warnings_end_of_list(struct apply *a, uint64_t job, uint64_t subject)
{
    return apply_drop(a, KEY(&run_warnings_table, job, PLACE_OF_NODE, subject));
}

enum status warnings_set_of_list(struct apply *a, uint64_t job, uint64_t subject, const struct run_warning *warning)
{
    struct success success = {.job = job, .warning = *warning};
    const uint32_t hash = warning_hash_add(0, (struct bytes){warning->text, strlen(warning->text)});
    warning_id_format(WARNING_UNSETTLED, hash, success.warning.id);

    struct bytes accepted;
    enum status status = load_accepted(a, job, &accepted);
    if (status || is_accepted(accepted, success.warning.id))
        return or_absent(status);

    const struct row_key *key = KEY(&run_warnings_table, job, PLACE_OF_NODE, subject);
    struct run_warning before;
    status = apply_get(a, key, &before);
    if (status == STATUS_NOT_FOUND)
        return open_warning(a, key, &success, false);
    TRY(status);

    success.warning.since_ms = before.since_ms;
    success.warning.alert_kind = before.alert_kind;
    return apply_put(a, key, &success.warning);
}

/* --- the event --- */

enum status warnings_add_event(struct apply *a, uint64_t subject, uint64_t notifier)
{
    const uint64_t job = alert_subject_job(subject);
    struct run_warning warning;
    uint32_t count = 0;
    TRY(run_warning_find_of_alert(&a->view, job, alert_subject_kind(subject), &warning, &count, a->err));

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
                                    .output_group = warning.output_group,
                                    .alert_kind = warning.alert_kind};
    return add_event(a, &event);
}

/* --- jobs and hosts that change or leave --- */

static enum status delete_alerts(struct apply *a, uint64_t job)
{
    const int count = has_rule(a, RULE_WARNINGS_BY_KIND) ? WARNING_KIND_COUNT : 1;
    for (int kind = 0; kind < count; kind++)
        TRY(alerts_delete_warning(a, EVENT_WARNING, alert_subject(job, kind)));
    return STATUS_OK;
}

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
        return delete_alerts(a, after->serial);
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
    return is_of_last_run ? warnings_add_event(a, alert_subject(job->spec.serial, warning.alert_kind), 0) : STATUS_OK;
}

enum status warnings_delete_job(struct apply *a, const struct job *job)
{
    const uint64_t serial = job->spec.serial;
    TRY(or_absent(report_last_warning(a, job)));
    TRY(apply_delete_all(a, KEY(&run_warnings_table, serial)));
    TRY(apply_delete_all(a, KEY(&suspect_runs_table, serial)));
    TRY(delete_alerts(a, serial));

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
    TRY(apply_delete_all(a, KEY(&suspect_runs_table, job, host)));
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
