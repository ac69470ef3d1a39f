#include "node/views/findings/period.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/clock.h"
#include "model/scope.h"
#include "node/views/findings/kinds.h"
#include "node/views/paused_cause.h"
#include "state/health/lapses.h"
#include "state/jobs/selection.h"
#include "state/sources/record.h"
#include "state/tables.h"
#include "state/trends/trends.h"
#include "state/trials/trials.h"

enum {
    RUNS_READ_MAX = 100000, /* for the whole report */
    USUAL_DAYS = 7,         /* before the period */
    SLOWER_MIN_MS = 10 * 1000,
};

struct report {
    const struct message_reader *r;
    struct finding_list *list;
    struct job_state_counts *counts;
    int64_t from_ms, until_ms;
    uint32_t runs_read;
    struct pause_table *pauses; /* those without an end */
    enum status status;         /* of a walk over problems */
};

static bool is_of_team(const struct report *report)
{
    return report->r->notifier.rules.tells_of.size > 0;
}

static void add(const struct report *report, struct finding finding)
{
    (void)finding_add(report->list, &finding);
}

/* NOT_FOUND: the notifier does not cover it. */
static enum status find_covered(const void *arg, uint64_t serial)
{
    const struct report *report = arg;
    const struct message_reader *r = report->r;
    if (!is_of_team(report))
        return STATUS_OK;
    if (problem_serial_is_system(serial)) {
        const bool has_all_tags = r->health.scope->tags_size == r->notifier.rules.tells_of.size;
        return has_all_tags && scope_has_conflict(r->view, serial, r->health.scope) ? STATUS_OK : STATUS_NOT_FOUND;
    }
    return notifier_find_job(r->view, r->notifier.name, r->notifier.rules.tells_of, serial, r->err);
}

/* --- open problems --- */

static enum status add_problem(struct report *report, const struct problem *problem)
{
    bool is_effect = false;
    TRY(problem_is_listed_with_cause(&report->r->health, report->r->view, problem, &is_effect, report->r->err));
    if (problem->is_dismissed)
        return STATUS_OK;
    if (problem_is_echo(problem))
        return finding_add_problem(report->list, FINDING_DEADLINE_AT_RISK, problem);
    if (is_effect && find_covered(report, (uint64_t)problem->blocked.culprit) == STATUS_OK)
        return STATUS_OK;
    return finding_add_problem(report->list, FINDING_PROBLEM, problem);
}

static bool visit_problem(void *arg, const struct problem *problem)
{
    struct report *report = arg;
    report->status = add_problem(report, problem);
    return report->status == STATUS_OK;
}

static enum status add_problems_of(struct report *report, uint64_t serial)
{
    const struct message_reader *r = report->r;
    struct problem_owner owner;
    report->status = STATUS_OK;
    TRY(find_covered(report, serial));
    TRY(problem_owner_read(&r->health, r->view, serial, &owner, r->err));
    TRY(problems_walk(&r->health, r->view, &owner, visit_problem, report, r->err));
    return report->status;
}

/* --- work that was late, or is paused --- */

static bool find_pause(const struct report *report, struct pause_table *pauses, uint64_t serial,
                       struct pause_found *ret)
{
    if (pause_table_list(pauses)->count == 0)
        return false;

    struct job_label label;
    state_get_label(report->r->view, serial, &label);
    const bool is_found = pause_table_find(pauses, &label, report->until_ms, ret);
    job_label_deinit(&label);
    return is_found;
}

static bool is_paused_since(const struct report *report, uint64_t serial, int64_t since_ms)
{
    struct pause_found pause;
    return find_pause(report, report->r->health.pauses, serial, &pause) && pause.from_ms <= since_ms;
}

static enum status add_lapses(struct report *report, const struct job_spec *job)
{
    struct lapses lapses;
    TRY(row_get_or_zeros(report->r->view, KEY(&lapses_table, job->serial), &lapses, report->r->err));
    if (lapses.paused_ms > lapses.missed_ms && !is_paused_since(report, job->serial, lapses.paused_ms))
        lapses.missed_ms = lapses.paused_ms;

    if (lapses.late_ms >= report->from_ms)
        add(report, (struct finding){.kind = FINDING_MISSED_DEADLINE, .job = job->serial, .at_ms = lapses.late_ms});
    if (lapses.missed_ms >= report->from_ms)
        add(report, (struct finding){.kind = FINDING_MISSED_RUNS, .job = job->serial, .at_ms = lapses.missed_ms});
    return STATUS_OK;
}

/* With the pauses, `health` hides the same problems as their list does. */
static enum status read_pauses(struct report *report, struct health_reader *health)
{
    const struct message_reader *r = report->r;
    report->pauses = pause_table_new();
    health->pauses = pause_table_new();
    if (report->pauses == NULL || health->pauses == NULL)
        return error_no_memory(r->err);

    struct rows rows = rows_of(r->view, KEY(&resources_table, RESOURCE_PAUSE), r->err);
    struct resource_row pause;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &pause)) {
        health->pause_count++;
        status = pause_table_put(health->pauses, key_text(&rows.key, 1), &pause);
        if (status == STATUS_OK && pause_time(pause.document, "until", INT64_MAX) == INT64_MAX)
            status = pause_table_put(report->pauses, key_text(&rows.key, 1), &pause);
    }
    if (status != STATUS_OK)
        status = error_set(r->err, status, "cannot read a pause");
    return rows_end(&rows, status);
}

static void add_if_paused(struct report *report, const struct job_spec *job)
{
    struct pause_found pause;
    if (job->enabled && find_pause(report, report->pauses, job->serial, &pause))
        add(report, (struct finding){.kind = FINDING_ENDLESS_PAUSE, .job = job->serial, .at_ms = pause.from_ms});
}

/* --- the state that lists show --- */

static enum status add_if_stranded(struct report *report, const struct job_spec *job)
{
    struct shown_job shown;
    TRY(shown_wait_read(report->r->view, job->serial, &shown, report->r->err));
    if (!shown.lacks_machine)
        return STATUS_OK;

    char words[sizeof "is waiting ()" + sizeof shown.reason];
    (void)snprintf(words, sizeof words, "is waiting (%s)", shown.reason);
    add(report, (struct finding){.kind = FINDING_NO_MACHINE, .job = job->serial, .words = words});
    return STATUS_OK;
}

static enum status add_notifier(struct report *report, const struct job_spec *notifier)
{
    const struct message_reader *r = report->r;
    struct job_health health;
    TRY(job_health_read(&r->health, r->view, notifier->serial, &health, r->err));

    const bool has_problem = health_needs_attention(health.state);
    const bool sends_this_report = notifier->serial == r->notifier.serial;
    return has_problem || sends_this_report ? STATUS_OK : add_if_stranded(report, notifier);
}

/* The walk over the rows of health misses a problem that is only derived, such as a run that hangs. */
static enum status add_derived_problems(struct report *report, uint64_t serial)
{
    bool has_row = false;
    TRY(row_exists(report->r->view, KEY(&health_table, serial), &has_row, report->r->err));
    return has_row ? STATUS_OK : add_problems_of(report, serial);
}

/* The states that need attention have their lines from the problems and the early warnings. */
static enum status add_shown_state(struct report *report, const struct job_spec *job)
{
    const struct message_reader *r = report->r;
    struct job_health health;
    struct shown_job shown;
    TRY(job_health_read(&r->health, r->view, job->serial, &health, r->err));
    TRY(shown_state_read(&r->health, r->view, job->serial, health.state, &shown, r->err));

    if (strcmp(job->name, BACKUP_JOB) != 0) { /* which lists do not count */
        report->counts->jobs++;
        if (shown.state == SHOWN_AS_HEALTH)
            report->counts->by_health[health.state]++;
        else if (shown.state == SHOWN_ALWAYS_SLOW) /* lists have one word for both */
            report->counts->by_health[HEALTH_SLOW]++;
        else
            report->counts->by_state[shown.state]++;
    }

    if (shown.state == SHOWN_WARNING)
        add(report, (struct finding){.kind = FINDING_RUN_WARNING, .job = job->serial, .quote = shown.reason});
    if (shown.state == SHOWN_SKIPPING)
        add(report, (struct finding){.kind = FINDING_SKIPPING, .job = job->serial, .quote = shown.reason});
    if (shown.state == SHOWN_UNUSUAL)
        add(report, (struct finding){.kind = FINDING_UNUSUAL, .job = job->serial, .quote = shown.reason});
    if (health_needs_attention(health.state))
        return add_derived_problems(report, job->serial);
    return shown.lacks_machine ? add_if_stranded(report, job) : STATUS_OK;
}

/* --- failures and durations --- */

struct days {
    uint64_t failures;
    int64_t timed, sum_ms, newest_ms; /* days with a success, and their median durations */
};

static enum status add_days(const struct report *report, uint64_t serial, uint32_t first, uint32_t last,
                            struct days *days)
{
    for (uint32_t number = first; number <= last; number++) {
        struct trend_day day;
        const enum status status = trends_get_day(report->r->view, serial, number, &day, report->r->err);
        if (status == STATUS_NOT_FOUND)
            continue;
        TRY(status);

        days->failures += day.results[RUN_FAILED] + day.results[RUN_TIMEOUT] + day.results[RUN_LOST];
        if (day.duration_ms.count == 0)
            continue;
        days->timed++;
        days->sum_ms += day.duration_ms.median;
        days->newest_ms = day.duration_ms.median;
    }
    return STATUS_OK;
}

/* Trends have whole days, so only the history gives an exact count. NOT_FOUND: it does not reach back far enough. */
static enum status count_failures(struct report *report, uint64_t serial, uint64_t *ret)
{
    const struct message_reader *r = report->r;
    struct job_marks marks;
    TRY(state_get_marks(r->view, serial, &marks, r->err));

    uint64_t count = 0;
    for (struct id at = marks.newest; !id_is_zero(&at);) {
        if (report->runs_read++ >= RUNS_READ_MAX)
            return STATUS_NOT_FOUND;

        struct execution_row ended;
        if (state_get_execution(r->view, &at, &ended, r->err) != STATUS_OK) {
            struct open_run open;
            TRY(state_get_open(r->view, &at, &open, r->err));
            at = open.previous;
            continue;
        }
        if (ended.completed_ms < report->from_ms && ended.status != RUN_SKIPPED)
            break;
        count += run_status_is_failure(ended.status);
        at = ended.previous;
    }
    *ret = count;
    return STATUS_OK;
}

static enum status add_if_slower(struct report *report, const struct job_spec *job, int64_t newest_ms)
{
    if (newest_ms < SLOWER_MIN_MS)
        return STATUS_OK;

    const uint32_t first = trend_day_of(report->from_ms);
    struct days before = {.timed = 0};
    TRY(add_days(report, job->serial, first - USUAL_DAYS, first - 1, &before));

    const int64_t usual_ms = before.timed > 0 ? before.sum_ms / before.timed : newest_ms;
    if (newest_ms - usual_ms < SLOWER_MIN_MS || newest_ms - usual_ms < usual_ms / 2)
        return STATUS_OK;

    char newest[DURATION_TEXT_SIZE], usual[DURATION_TEXT_SIZE];
    duration_format(newest_ms / 1000 * 1000, newest);
    duration_format(usual_ms / 1000 * 1000, usual);

    char words[2 * DURATION_TEXT_SIZE + 64];
    (void)snprintf(words, sizeof words, "takes %s, and took %s in the week before", newest, usual);
    add(report, (struct finding){.kind = FINDING_SLOWER, .job = job->serial, .words = words});
    return STATUS_OK;
}

static enum status add_job(struct report *report, uint64_t serial)
{
    struct job_spec job;
    TRY(find_covered(report, serial));
    TRY(state_get_spec(report->r->view, serial, &job, report->r->err));
    if (job.rules.tells != 0)
        return add_notifier(report, &job);
    if (job_name_is_trial(job.name))
        return STATUS_OK;

    TRY(add_shown_state(report, &job));
    TRY(add_lapses(report, &job));
    add_if_paused(report, &job);

    struct days days = {.timed = 0};
    TRY(add_days(report, serial, trend_day_of(report->from_ms), trend_day_of(report->until_ms), &days));

    enum status counted = STATUS_OK;
    if (days.failures > 0)
        counted = count_failures(report, serial, &days.failures);
    TRY(or_absent(counted));

    if (days.failures > 0) {
        char failed[64];
        (void)snprintf(failed, sizeof failed, "%s%" PRIu64 " failed %s", counted == STATUS_OK ? "" : "up to ",
                       days.failures, days.failures == 1 ? "run" : "runs");
        add(report, (struct finding){.kind = FINDING_FAILED_RUNS, .job = serial, .quote = failed});
    }
    return add_if_slower(report, &job, days.newest_ms);
}

/* --- the whole period --- */

static enum status add_each(struct report *report, const struct row_table *table,
                            enum status (*visit)(struct report *report, uint64_t serial))
{
    struct rows rows = rows_of(report->r->view, KEY(table), report->r->err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows))
        status = or_absent(visit(report, key_number(&rows.key, 0)));
    return rows_end(&rows, status);
}

static enum status find_all(struct report *report)
{
    const struct message_reader *r = report->r;
    if (!is_of_team(report)) /* the lost hosts have no row of health */
        TRY(state_walk_problems(r->view, 0, visit_problem, report, r->err));
    TRY(report->status);

    TRY(find_early_warnings(report->list));
    TRY(find_placement_notes(report->list));
    TRY(add_each(report, &health_table, add_problems_of));
    TRY(find_approvals(report->list));
    TRY(add_each(report, &sched_table, add_job));
    TRY(find_mutes(report->list));
    return finding_list_check(report->list);
}

enum status findings_find_of_period(const struct message_reader *reader, struct finding_list *list,
                                    struct job_state_counts *ret)
{
    struct message_reader with_pauses = *reader;
    struct report report = {.r = &with_pauses,
                            .list = list,
                            .counts = ret,
                            .from_ms = list->period_from_ms,
                            .until_ms = reader->health.now_ms};
    *ret = (struct job_state_counts){.jobs = 0};

    list->view = reader->view;
    list->reader = &with_pauses.health;
    list->err = reader->err;
    list->covers = find_covered;
    list->covers_arg = &report;

    enum status status = read_pauses(&report, &with_pauses.health);
    if (status == STATUS_OK)
        status = find_all(&report);

    list->reader = NULL;
    list->covers_arg = NULL;
    health_reader_deinit(&with_pauses.health);
    pause_table_unref(report.pauses);
    return status;
}
