#include "node/views/problems.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/time_order.h"
#include "model/scope.h"
#include "node/views/last_error.h"
#include "state/calls/calls.h"
#include "state/jobs/selection.h"
#include "state/problems/tally.h"
#include "state/rounds/rows.h"
#include "state/rounds/values.h"
#include "state/runs/typical.h"
#include "state/health/outages.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"
#include "lib/base/messages/released.h"

enum { OPEN_RUNS_READ_MAX = 32, FAILED_CALLS_READ_MAX = 1000, DERIVED = 1 /* a variant */ };

/* --- the job --- */

static void set_switched(struct job_health *health, enum health_state state, int64_t since_ms, const char *reason)
{
    health->state = state;
    health->since_ms = since_ms;
    (void)snprintf(health->reason, sizeof health->reason, "%s", reason);
}

static enum status read_switches(const struct health_reader *reader, struct state_view *view,
                                 struct problem_owner *owner, struct error *err)
{
    struct pause_found pause;
    struct job_row job;
    const enum status status = state_get_job(view, &owner->id, &job, err);
    if (status != STATUS_OK)
        return status;
    owner->disabled_reason = job.disabled_reason;
    if (job_is_disabled_by_person(&job)) {
        set_switched(&owner->switched, HEALTH_DISABLED, job.disabled_ms != 0 ? job.disabled_ms : job.updated_ms,
                     "it runs only when it is triggered");
    } else if (health_is_paused(reader, job.document, &pause)) {
        set_switched(&owner->switched, HEALTH_PAUSED, pause.from_ms,
                     pause.is_of_all ? "a pause covers all jobs" : "a pause covers it");
        (void)snprintf(owner->switched.pause, sizeof owner->switched.pause, "%s", pause.id);
    }
    return STATUS_OK;
}

static void owner_init(uint64_t serial, struct problem_owner *ret)
{
    *ret = (struct problem_owner){.serial = serial, .switched = {.state = HEALTH_OK, .count = 1}};
}

enum status problem_owner_of_job(const struct health_reader *reader, struct state_view *view,
                                 const struct job_spec *spec, struct problem_owner *ret, struct error *err)
{
    owner_init(spec->serial, ret);
    ret->id = spec->id;
    ret->is_notifier = spec->rules.tells != 0;
    ret->is_enabled = spec->enabled;
    ret->is_watched = spec->rules.watched != 0;
    ret->warn_after_ms = spec->rules.warn_after_ms;
    (void)stpcpy(ret->name, spec->name + (ret->is_notifier ? strlen(NOTIFIER_PREFIX) : 0));
    return spec->enabled && reader->pause_count == 0 ? STATUS_OK : read_switches(reader, view, ret, err);
}

enum status problem_owner_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                               struct problem_owner *ret, struct error *err)
{
    struct job_spec spec;
    const enum status status = problem_serial_is_job(serial) ? state_get_spec(view, serial, &spec, err) : STATUS_OK;
    if (status == STATUS_OK && problem_serial_is_job(serial))
        return problem_owner_of_job(reader, view, &spec, ret, err);

    owner_init(serial, ret);
    return status;
}

/* --- a slow run --- */

bool problem_is_derived(const struct problem *problem)
{
    return problem->key.kind == PROBLEM_SLOW && problem->key.variant == DERIVED;
}

struct walk {
    const struct health_reader *reader;
    struct state_view *view;
    struct problem_owner *owner;
    problem_visit visit;
    void *arg;
    bool has_slow, has_failure, is_over;
    struct error *err;
};

/* Sets failed.count of *ret if the run is slow. */
static enum status judge_run(const struct walk *w, const struct id *execution, struct problem *ret)
{
    struct open_run run;
    char text[DURATION_TEXT_SIZE];
    struct typical usual;
    enum status status = state_get_open(w->view, execution, &run, w->err);
    if (status != STATUS_OK || run.started_ms == 0 || (run.reason == REASON_NOT_REPORTED && !run.extras.is_warned))
        return status;
    const int64_t elapsed_ms = w->reader->now_ms - run.started_ms, limit_ms = w->owner->warn_after_ms;
    ret->since_ms = ret->last_ms = run.started_ms;
    ret->failed.execution = *execution;
    ret->failed.count = run.extras.is_warned || (limit_ms > 0 && elapsed_ms > limit_ms);
    const int64_t attempt_ms = w->reader->now_ms - later(run.started_ms, run.attempt_started_ms);
    if (ret->failed.count > 0 || run.phase != PHASE_RUNNING || run_is_old(&run) || attempt_ms <= SLOW_MIN_MS)
        return STATUS_OK;
    status =
        typical_duration_of(w->view, w->owner->serial, values_key(run.extras.params), run.scheduled_ms, &usual, w->err);
    if (status != STATUS_OK || usual.ms < 0 || attempt_ms / SLOW_FACTOR <= usual.ms)
        return status;
    duration_format(usual.ms < 1000 ? usual.ms : usual.ms / 1000 * 1000, text);
    (void)snprintf(ret->failed.error, sizeof ret->failed.error, "a run takes much longer than %s%s",
                   usual.ms > 0 ? "the usual " : "usual", usual.ms > 0 ? text : "");
    ret->failed.count = 1;
    return STATUS_OK;
}

/* The oldest open runs are those that can be slow. */
static enum status visit_slow_run(const struct walk *w)
{
    struct problem problem = {.key = {.serial = w->owner->serial, .kind = PROBLEM_SLOW, .variant = DERIVED},
                              .count = 1};
    struct rows rows = rows_of(w->view, KEY(&open_by_job_table, w->owner->serial), w->err);
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < OPEN_RUNS_READ_MAX && !status && problem.failed.count == 0 && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 1);
        status = judge_run(w, &execution, &problem);
    }
    status = rows_end(&rows, status);
    problem.id = problem_make_id(&problem.key, problem.since_ms, 0);
    if (status == STATUS_OK && problem.failed.count > 0)
        (void)w->visit(w->arg, &problem); /* it is the last one */
    return status;
}

/* --- all problems of a job --- */

/* A step that was only blocked is on its way once a resume has given it a run. */
static bool is_unblocked(const struct walk *w, const struct problem *problem)
{
    struct step_row step;
    struct error ignored; /* the problem stays */
    if (problem->key.kind != PROBLEM_WORK || problem->troubles != TROUBLE_BLOCKED)
        return false;
    return row_get(w->view, KEY(&steps_table, &problem->blocked.round, problem->key.serial), &step, &ignored) ==
               STATUS_OK &&
           step.open > 0 && step.end.culprit == 0;
}

/* A problem shows only the reason of its newest time. In doubt it counts as having others. */
static bool has_only_paused_times(const struct walk *w, const struct problem *problem)
{
    enum { TIMES_READ_MAX = 1000 };
    if (problem->key.kind == PROBLEM_WORK) /* of a job with a single due time, or with rare ones */
        return problem->failed.count == 0 && problem->missed.reason == REASON_PAUSED;
    if (problem->key.kind != PROBLEM_TIMES || problem->rows > TIMES_READ_MAX)
        return false;

    struct error ignored;
    struct rows rows = rows_of(w->view, KEY(&problem_times_table, problem->key.serial, problem->key.values), &ignored);
    struct problem_time time;
    bool has_other = false;
    while (!has_other && rows_next(&rows, &time))
        has_other = time.event != EVENT_NONE && time.part.reason != REASON_PAUSED;
    const enum status status = rows_end(&rows, STATUS_OK);
    return status == STATUS_OK && !has_other;
}

/* Work that a pause drops is stored at once, and becomes a problem when that pause ends. */
static bool awaits_end_of_pause(const struct walk *w, const struct problem *problem)
{
    const struct job_health *switched = &w->owner->switched;

    const bool is_in_pause = switched->state == HEALTH_PAUSED && id_time_ms(&problem->id) >= switched->since_ms;
    return is_in_pause && has_only_paused_times(w, problem);
}

/* The stored problem describes the call that failed last, even if that call was repeated or deleted since. Then this
 * puts the newest of the remaining failed calls in its place. */
static enum status show_remaining_call(struct state_view *view, struct problem *problem, struct error *err)
{
    const uint64_t serial = problem->key.serial;
    bool is_still_failed = false;
    TRY(row_exists(view, KEY(&failed_call_runs_table, &problem->failed.execution), &is_still_failed, err));
    if (is_still_failed)
        return STATUS_OK;

    struct call_counts counts;
    TRY(row_get_or_zeros(view, KEY(&call_counts_table, serial), &counts, err));

    struct rows rows = rows_of(view, KEY(&failed_calls_table, serial), err);
    struct call call;
    int64_t newest_ms = -1;
    for (int left = FAILED_CALLS_READ_MAX; left > 0 && rows_next(&rows, &call); left--) {
        if (call.failed_ms <= newest_ms || call_is_dismissed(&counts, &call))
            continue;

        const char *error = texts_next(call.error, NULL);
        newest_ms = call.failed_ms;
        problem->failed.execution = problem->failed.round = call.execution;
        problem->failed.due_ms = call.at_ms;
        problem->failed.attempts = call.attempts;
        (void)snprintf(problem->failed.error, sizeof problem->failed.error, "%s", error != NULL ? error : "");
    }
    return rows_end(&rows, STATUS_OK);
}

static bool visit_calls(const struct walk *w, const struct problem *stored)
{
    struct problem shown = *stored;
    struct error ignored; /* the stored problem is still true of its count */
    const enum status status = show_remaining_call(w->view, &shown, &ignored);
    return w->visit(w->arg, status == STATUS_OK ? &shown : stored);
}

/* The failure that has disabled a job comes before that condition, and says so. */
static bool visit_row(void *arg, const struct problem *problem)
{
    struct walk *w = arg;
    const enum problem_kind kind = problem->key.kind;
    const bool is_switched = w->owner->switched.state != HEALTH_OK;
    if (problem_holds_group(problem) || awaits_end_of_pause(w, problem))
        return true;
    w->has_slow |= kind == PROBLEM_SLOW;
    w->has_failure |= kind == PROBLEM_WORK && problem_health(problem) == HEALTH_FAILING;
    w->owner->is_acknowledged |= kind == PROBLEM_STOPPED && problem->is_dismissed;
    /* A run that blocks its job keeps its locks in a pause, and blocks the job again afterwards. */
    const bool is_only_slow = kind == PROBLEM_SLOW && problem->failed.error[0] == '\0';
    if (problem->is_dismissed || (is_switched && (kind == PROBLEM_HELD || is_only_slow || kind == PROBLEM_SILENT)))
        return true;
    if ((kind == PROBLEM_STOPPED && problem->failed.reason == REASON_FAILURES && w->has_failure) ||
        is_unblocked(w, problem))
        return true;
    w->is_over = kind == PROBLEM_CALLS ? !visit_calls(w, problem) : !w->visit(w->arg, problem);
    return !w->is_over;
}

/* Visits the problems of the owner. With an id in `wanted`, it leaves out those with other values than that problem.
 * They cannot hide it, because only conditions are hidden by earlier rows, and conditions have no values. */
static enum status walk_problems(struct walk *w, const struct id *wanted)
{
    const struct problem_owner *owner = w->owner;
    struct job_marks marks = {.active = 0};
    if (problem_serial_is_job(owner->serial))
        TRY(state_get_marks(w->view, owner->serial, &marks, w->err));

    bool may_have_rows = !owner->is_enabled || marks.failures > 0;
    if (!may_have_rows)
        TRY(row_exists(w->view, KEY(&health_table, owner->serial), &may_have_rows, w->err));
    if (may_have_rows && wanted != NULL)
        TRY(state_walk_problems_like(w->view, wanted, visit_row, w, w->err));
    else if (may_have_rows)
        TRY(state_walk_problems(w->view, owner->serial, visit_row, w, w->err));

    const bool may_be_slow = marks.active > marks.waiting && owner->switched.state == HEALTH_OK &&
                             !owner->is_notifier && (marks.flags & MARKS_IS_QUARANTINED) == 0;
    if (w->is_over || w->has_slow || !may_be_slow)
        return STATUS_OK;
    return visit_slow_run(w);
}

enum status problems_walk(const struct health_reader *reader, struct state_view *view, struct problem_owner *owner,
                          problem_visit visit, void *arg, struct error *err)
{
    struct walk w = {.reader = reader, .view = view, .owner = owner, .visit = visit, .arg = arg, .err = err};
    return walk_problems(&w, NULL);
}

/* Whether visit_row would hide none of the problems that the tally counts. It may hide blocked steps, and work that a
 * pause has dropped. */
static bool shows_all_tallied(const struct problem_owner *owner, const struct problem_tally *tally)
{
    const bool has_blocked = tally->troubles[TALLIED_TROUBLES - 1] > 0;
    const bool are_plain = tally->all > 0 && tally->plain == tally->all;
    return are_plain && !has_blocked && owner->switched.state != HEALTH_PAUSED;
}

enum status problems_walk_or_count(const struct health_reader *reader, struct state_view *view,
                                   struct problem_owner *owner, problem_visit visit, void *arg, uint32_t *ret_counted,
                                   struct error *err)
{
    struct problem_tally tally;
    TRY(row_get_or_zeros(view, KEY(&problem_tallies_table, owner->serial), &tally, err));
    *ret_counted = 0;
    if (!shows_all_tallied(owner, &tally))
        return problems_walk(reader, view, owner, visit, arg, err);

    *ret_counted = (uint32_t)tally.all;
    const struct id without_values = problem_make_id(&(struct problem_key){.serial = owner->serial}, 0, 0);
    struct walk w = {.reader = reader, .view = view, .owner = owner, .visit = visit, .arg = arg, .err = err};
    return walk_problems(&w, &without_values);
}

struct search {
    const struct id *id;
    struct problem *ret;
    bool is_found;
};

static bool find_id(void *arg, const struct problem *problem)
{
    struct search *search = arg;
    search->is_found = id_compare(&problem->id, search->id) == 0;
    if (search->is_found)
        *search->ret = *problem;
    return !search->is_found;
}

enum status problem_find(const struct health_reader *reader, struct state_view *view, const struct id *id,
                         struct problem_owner *ret_owner, struct problem *ret, struct error *err)
{
    const uint64_t serial = problem_id_serial(id);
    struct search search = {.id = id, .ret = ret};
    struct walk w = {.reader = reader, .view = view, .owner = ret_owner, .visit = find_id, .arg = &search, .err = err};
    char text[ID_TEXT_SIZE];
    enum status status = !problem_serial_is_job(serial) || scope_has_job(view, serial, reader->scope)
                             ? problem_owner_read(reader, view, serial, ret_owner, err)
                             : STATUS_NOT_FOUND;
    if (status == STATUS_OK)
        status = walk_problems(&w, id);
    if (status == STATUS_OK)
        status = search.is_found ? problem_fit_scope(view, reader->scope, ret, err) : STATUS_NOT_FOUND;
    if (status != STATUS_NOT_FOUND)
        return status;
    id_format(PROBLEM_ID_PREFIX, id, text);
    return error_set_cause(err, STATUS_NOT_FOUND, "not_found", SUBJECT("problem", text),
                           "there is no open problem %s; it may have been solved or dismissed", text);
}

/* --- health --- */

/* The job is always slow, and has no slow run at present. */
static bool is_between_slow_runs(const struct problem *problem)
{
    return problem->key.kind == PROBLEM_SLOW && problem->failed.count == 0;
}

enum health_state problem_health(const struct problem *problem)
{
    static const enum health_state of_kind[PROBLEM_KIND_COUNT] = {
        [PROBLEM_HELD] = HEALTH_HELD,       [PROBLEM_SLOW] = HEALTH_SLOW,    [PROBLEM_SILENT] = HEALTH_SILENT,
        [PROBLEM_STOPPED] = HEALTH_FAILING, [PROBLEM_DEADLINE] = HEALTH_OK,  [PROBLEM_HOSTS_LOST] = HEALTH_OK,
        [PROBLEM_BACKFILL] = HEALTH_MISSED, [PROBLEM_HOOK] = HEALTH_FAILING,
    };
    enum job_event event;
    if (problem->key.kind == PROBLEM_SYSTEM)
        return HEALTH_OK;
    if (problem_is_difference(problem->key.kind))
        return problem->key.serial != HOSTS_SERIAL ? HEALTH_HELD : HEALTH_OK;
    if (!problem_is_work(problem->key.kind))
        return is_between_slow_runs(problem) ? HEALTH_OK : of_kind[problem->key.kind];
    (void)problem_shown_part(problem, &event);
    return event == EVENT_BLOCKED ? HEALTH_BLOCKED : event == EVENT_MISSED ? HEALTH_MISSED : HEALTH_FAILING;
}

/* Problems of hosts and a quarantine explain other problems, so they come first. */
uint32_t problem_rank(const struct problem *problem)
{
    const enum problem_kind kind = problem->key.kind;
    if (!problem_serial_is_job(problem->key.serial) ||
        (kind == PROBLEM_STOPPED && problem->failed.reason == REASON_QUARANTINED))
        return 0;
    return 2 * problem_health(problem) + (kind != PROBLEM_WORK);
}

/* --- causes --- */

static void say(char text[HEALTH_REASON_SIZE], const char *format, ...) __attribute__((format(printf, 2, 3)));
static void say(char text[HEALTH_REASON_SIZE], const char *format, ...)
{
    const size_t size = strlen(text);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text + size, HEALTH_REASON_SIZE - size, format, args); /* the parts have limits */
    va_end(args);
}

/* The error, or else the sentence of the reason. */
static void say_why(char text[HEALTH_REASON_SIZE], const struct problem_part *part)
{
    const char *sentence = reason_sentence((enum reason)part->reason);
    if (part->error[0] != '\0')
        say(text, ": %s", error_without_progress(part->error));
    else if (part->reason == REASON_PAUSED)
        say(text, ": the job was paused");
    else if (part->reason != REASON_NONE)
        say(text, ": %c%.*s", sentence[0] >= 'A' && sentence[0] <= 'Z' ? sentence[0] | 0x20 : sentence[0],
            (int)strlen(sentence) - 2, sentence + 1);
}

static void say_nodes(char text[HEALTH_REASON_SIZE], const char *nodes)
{
    const char *separator = " on ";
    for (const char *at = nodes, *end; (end = strchr(at, ' ')) != NULL; at = end + 1, separator = ", ")
        say(text, "%s%.*s", separator, (int)(end - at), at);
}

static void say_failure(char text[HEALTH_REASON_SIZE], const struct problem_owner *owner, const struct problem *problem)
{
    const struct problem_part *part = &problem->failed;
    const bool is_work = problem->key.kind == PROBLEM_WORK;
    const char *last =
        part->status == RUN_CANCELLED ? "did not finish" : step_end_words(&(struct step_end){.status = part->status});
    /* The problem knows only how the last of its runs has ended. */
    const bool may_be_mixed = is_work && part->count > 1 && (part->status == RUN_LOST || part->status == RUN_TIMEOUT);
    say(text, "%s", may_be_mixed ? "failed" : last);
    say_nodes(text, problem->nodes);
    if (is_work && part->count > 1)
        say(text, "%s %" PRId64 " times in a row", problem->nodes[0] != '\0' ? "," : "", part->count);
    if (may_be_mixed)
        say(text, " (the last run %s)", last);
    if (is_work && owner->disabled_reason == DISABLED_FAILURES && !owner->is_enabled)
        say(text, ", and is disabled by disable_on_failure");

    /* The error of a timeout begins with the words of its status. */
    if (part->status == RUN_TIMEOUT && strncmp(part->error, text, strlen(text)) == 0)
        say(text, "%s", part->error + strlen(text));
    else
        say_why(text, part);
}

/* A person must know what the machine has reported since the loss, before repeating the work. */
static void say_late_report(char text[HEALTH_REASON_SIZE], struct state_view *view, const struct problem_part *part)
{
    if (part->status != RUN_LOST)
        return;

    struct execution_row run;
    struct error ignored; /* retention may have deleted the run */
    if (state_get_execution(view, &part->execution, &run, &ignored) != STATUS_OK)
        return;

    const struct bytes result = document_member_text(run.json, "late_result");
    if (result.size > 0)
        say(text, "; %.*s", (int)result.size, (const char *)result.data);
    else if (run.status == RUN_SKIPPED)
        say(text, "; its host reported later that the run never began");
}

/* The error of a run on all hosts names those that missed it. Level 3 has left that in the run. */
static void say_miss(char text[HEALTH_REASON_SIZE], struct state_view *view, const struct problem *problem)
{
    const struct problem_part *part = &problem->missed;
    struct execution_row run;
    struct error ignored; /* the reason says enough */
    const bool has_hosts = state_get_execution(view, &part->execution, &run, &ignored) == STATUS_OK &&
                           document_member(run.json, "hosts").size > 0;
    const struct bytes hosts = has_hosts ? document_member_text(run.json, "error") : (struct bytes){NULL, 0};
    if (hosts.size > 0) {
        const bool follows_subject = text[0] != '\0'; /* "the newest" */
        say(text, "%s%.*s", follows_subject ? "is incomplete: " : "", (int)hosts.size, (const char *)hosts.data);
    } else if (part->reason == REASON_VALUES_DIFFER) {
        say(text, "skipped, because %s", part->error);
    } else if (part->reason == REASON_APPROVAL_TIMEOUT) {
        say(text, "nobody approved its run in time");
    } else {
        if (problem->key.kind == PROBLEM_TIMES && text[0] != '\0') /* after "the newest" */
            say(text, "had no run");
        else
            say(text, "%" PRId64 " due %s no run", part->count, part->count == 1 ? "time had" : "times had");
        say_nodes(text, problem->nodes);

        char outage[OUTAGE_TEXT_SIZE];
        if (outage_explains_miss(view, (enum reason)part->reason, part->due_ms, outage))
            say(text, ": %.*s", (int)strlen(outage) - 1, outage);
        else
            say_why(text, part);
    }
}

static void say_block(char text[HEALTH_REASON_SIZE], struct state_view *view, const struct problem *problem)
{
    const uint64_t culprit = (uint64_t)problem->blocked.culprit;
    struct job_marks marks;
    struct job_spec spec;
    struct error ignored; /* the advice is left out */
    say(text, "skipped, because %s", problem->blocked.error);
    if (released_blames_lost_run(problem->blocked.error) && !state_get_spec(view, culprit, &spec, &ignored) &&
        spec.rules.hosts.size > 0 && !state_get_marks(view, culprit, &marks, &ignored) &&
        marks.last_status == RUN_SUCCESS && marks.active == 0)
        say(text, "; its late success starts no dependent job, so trigger this job");
}

static void say_work(char text[HEALTH_REASON_SIZE], struct state_view *view, const struct problem_owner *owner,
                     const struct problem *problem)
{
    const int64_t count = problem->count;
    enum job_event event;
    /* A failure is shown in place of a later miss. */
    const struct problem_part *shown = problem_shown_part(problem, &event);
    const char *subject = shown->due_ms < problem_newest_ms(problem) ? "one of them" : "the newest";
    if (problem->key.kind == PROBLEM_REST)
        say(text, "%" PRId64 " more beyond the limits of the list; %s ", count, subject);
    else if (problem->key.kind == PROBLEM_TIMES && problem->total >= count)
        say(text, "%" PRId64 " of %" PRId64 " backfilled times %s not done; %s ", count, problem->total,
            count == 1 ? "is" : "are", subject);
    else if (problem->key.kind == PROBLEM_TIMES && count > 1)
        say(text, "%" PRId64 " due times are not done; %s ", count, subject);
    if (event == EVENT_FAILED) {
        say_failure(text, owner, problem);
        say_late_report(text, view, &problem->failed);
    } else if (event == EVENT_MISSED) {
        say_miss(text, view, problem);
    } else {
        say_block(text, view, problem);
    }
}

/* The leader knows only that no node offers the executor. */
static void say_quarantine(char text[HEALTH_REASON_SIZE], struct state_view *view, uint64_t serial)
{
    char version[STRIKE_VERSION_SIZE];
    struct job_spec spec;
    struct error ignored; /* the advice is left out */
    int64_t since_ms;
    if (!state_get_spec(view, serial, &spec, &ignored) && spec.rules.hosts.size == 0 &&
        !state_find_quarantine(view, spec.executor, version, &since_ms, &ignored))
        say(text, "; its plugin is quarantined: install another version, or run `chronosctl executor release %s`",
            spec.executor);
}

static void say_calls(char ret[HEALTH_REASON_SIZE], struct state_view *view, const struct problem *problem)
{
    const char *error = problem->failed.error, *newest = error[0] != '\0' ? ". The newest: " : "";
    struct call_counts counts;
    struct error ignored; /* the cause is right without them, too */
    if (row_get(view, KEY(&call_counts_table, problem->key.serial), &counts, &ignored) || counts.expired == 0)
        say(ret, "failed calls: %" PRId64 "; repeat or drop them%s%s", problem->count, newest, error);
    else
        say(ret,
            "failed calls: %" PRId64 ", of which retention has deleted %" PRId64
            "; add those again, %sand dismiss the problem%s%s",
            problem->count, counts.expired, counts.expired < problem->count ? "repeat or drop the others, " : "",
            newest, error);
}

/* Of a watched job. Its `hosts` has only the first one. */
static bool is_of_deleted_line(const struct problem *problem)
{
    return problem->key.kind == PROBLEM_CRON_LINES && problem->key.variant == 0;
}

void problem_cause(struct state_view *view, const struct problem_owner *owner, const struct problem *problem,
                   char ret[HEALTH_REASON_SIZE])
{
    const char *error = problem->failed.error;
    ret[0] = '\0';
    switch (problem->key.kind) {
    case PROBLEM_WORK:
    case PROBLEM_TIMES:
    case PROBLEM_REST:
        say_work(ret, view, owner, problem);
        break;
    case PROBLEM_BACKFILL:
        say(ret, "a restore has stopped its backfill with %" PRId64 " due time%s left", problem->count,
            problem->count == 1 ? "" : "s");
        break;
    case PROBLEM_CALLS:
        say_calls(ret, view, problem);
        break;
    case PROBLEM_SLOW:
        if (is_between_slow_runs(problem))
            say(ret, "its last %" PRId64 " successes took longer than warn_after", problem->count);
        else
            say(ret, "%s", error[0] != '\0' ? error : "a run takes longer than warn_after");
        break;
    case PROBLEM_SILENT:
        say(ret, "no run has done work within max_silence");
        break;
    case PROBLEM_STOPPED:
        say(ret, "%s",
            problem->failed.reason == REASON_QUARANTINED ? "quarantined, because its runs crashed their executor"
                                                         : "disabled by disable_on_failure; enable it");
        break;
    case PROBLEM_HELD:
        say(ret, "%s", error);
        if (strcmp(error, STEPS_QUEUE_UP) != 0)
            say_quarantine(ret, view, owner->serial);
        break;
    case PROBLEM_DEADLINE:
        say(ret, "%s its deadline: %s", (problem->troubles & TROUBLE_LATE) != 0 ? "missed" : "may miss", error);
        break;
    default: /* a difference begins with its first host, which the subject of a single one has */
        if (is_of_deleted_line(problem) || (problem_is_difference(problem->key.kind) && problem->host_count == 1 &&
                                            problem->key.serial == HOSTS_SERIAL))
            error += strnlen(error, strlen(problem->hosts) + strlen(": "));
        say(ret, "%s", error);
        break;
    }
}
