/* The events about problems, and which of them are news. */
#include "state/health/apply/health_internal.h"
#include "state/health/lapses.h"
#include "state/problems/apply/failures.h"
#include "state/problems/apply/news.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/system.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rows/members.h"

int64_t problem_untold(const struct problem *problem)
{
    return (problem->missed.reason == REASON_RESTORED ? TROUBLE_MISSED : 0) |
           (problem->is_of_takeover || problem_follows_group(problem) ? TROUBLE_FAILED : 0) |
           (problem->blocked.reason == REASON_RESTORED ? TROUBLE_BLOCKED : 0);
}

/* The problem of a notifier is told only when the leader finds it owed, so each other notifier tells it once. The
 * leader also finds its end, but would take a dismissal for a recovery. */
static bool is_told_of_notifier(const struct apply *a, const struct event_row *event)
{
    const bool is_owed = event->notifier != 0 && event->closes == 0;
    const bool is_dismissal = event->kind == EVENT_RECOVERED && event->reason == REASON_USER;
    return has_rule(a, RULE_WATCHED_NOTIFIERS) && (is_owed || is_dismissal);
}

enum status add_problem_event(struct apply *a, const struct event_row *event)
{
    struct job_spec spec;
    const enum status status = load_spec(a, (uint64_t)event->serial, &spec);
    if (or_absent(status))
        return status;
    const bool is_notifier = !status && spec.rules.tells != 0;
    struct event_row named = *event;
    if ((uint64_t)event->serial == HOSTS_SERIAL)
        named.job_name = texts_one(HOSTS_NAME);
    char title[JOB_NAME_TEXT_SIZE];
    if (problem_serial_is_system((uint64_t)event->serial) && event->about.size > 0) {
        system_problem_title(system_kind_of((uint64_t)event->serial), event->about.data, title);
        named.job_name = texts_one(title);
    }
    return is_notifier && !is_told_of_notifier(a, event) ? STATUS_OK : add_event(a, &named);
}

/* Borrows from `problem` and `about`. */
static struct event_row event_of(const struct apply *a, const struct problem *problem, enum job_event kind,
                                 char about[PROBLEM_ABOUT_SIZE])
{
    const bool is_block = kind == EVENT_BLOCKED || (kind == EVENT_MISSED && problem->missed.count == 0);
    const struct problem_part *part = is_block               ? &problem->blocked
                                      : kind == EVENT_MISSED ? &problem->missed
                                                             : &problem->failed;
    const bool is_in_a_row = problem->key.kind == PROBLEM_WORK && !is_block;
    struct event_row event = {.kind = kind,
                              .serial = (int64_t)problem->key.serial,
                              .at_ms = a->wall_ms,
                              .status = kind == EVENT_RUNNING_TOO_LONG ? RUN_RUNNING : part->status,
                              .reason = is_block ? REASON_PARENT : part->reason,
                              .scheduled_ms = part->due_ms != 0 ? part->due_ms : problem->since_ms,
                              .attempts = part->attempts,
                              .count = is_in_a_row || problem->key.kind == PROBLEM_STOPPED ? part->count : 1,
                              .error = texts_one(part->error),
                              .executions = run_id_bytes(&part->execution),
                              .nodes = texts_one(is_block ? "" : problem->nodes),
                              .source = problem_is_echo(problem) ? part->culprit : 0,
                              .problem = problem_holds_group(problem) ? problem->follower : problem->id};
    problem_about(problem, part->due_ms, false, about);
    if (event.reason == REASON_PAUSED && part->error[0] == '\0' && has_rule(a, RULE_PLANNED_STOPS))
        event.error = texts_one("the job was paused");
    if (kind == EVENT_MISSED && problem->troubles == TROUBLE_MISSED && id_is_zero(&part->execution))
        event.scheduled_ms = problem->since_ms;
    event.about = texts_one(about);
    return event;
}

/* The first growth is news at once, and later ones once an hour; the leader asks for the one that is owed. */
static bool is_news(struct job_problems *p, enum job_event kind, enum growth growth)
{
    struct health_summary *summary = &p->health.summary;
    const bool is_first = (p->announced >> kind & 1) == 0;
    if (is_first || (growth == GROWTH_NEW && summary->problems <= PROBLEMS_TOLD_AT_ONCE)) {
        summary->has_succeeded = 0;
        return true;
    }
    if (growth == GROWTH_NONE && !summary->has_succeeded)
        return false;
    summary->has_succeeded = 0;
    summary->owes_reminder = summary->grown_ms != 0 && p->a->now_ms - summary->grown_ms < PROBLEM_REMIND_MS;
    if (!summary->owes_reminder)
        summary->grown_ms = p->a->now_ms;
    return !summary->owes_reminder;
}

static bool has_streak(const struct apply *a, enum job_event kind)
{
    if (kind == EVENT_MISSED)
        return has_rule(a, RULE_PLANNED_STOPS);
    return kind == EVENT_FAILED && has_rule(a, RULE_ON_CALL);
}

static enum status note_lapse(struct apply *a, const struct problem *problem, enum job_event kind)
{
    const bool is_lapse =
        (kind == EVENT_MISSED || kind == EVENT_DEADLINE_MISSED) && (problem->troubles >> kind & 1) != 0;
    if (!is_lapse || !has_rule(a, RULE_LAPSES))
        return STATUS_OK;

    const enum status status = apply_find(a, KEY(&sched_table, problem->key.serial));
    if (status)
        return or_absent(status);

    struct lapses lapses;
    const struct row_key *key = KEY(&lapses_table, problem->key.serial);
    TRY(apply_get_or_zeros(a, key, &lapses));
    if (kind == EVENT_MISSED && problem->missed.reason == REASON_PAUSED)
        lapses.paused_ms = a->wall_ms;
    else if (kind == EVENT_MISSED)
        lapses.missed_ms = a->wall_ms;
    else
        lapses.late_ms = a->wall_ms;
    return apply_put(a, key, &lapses);
}

/* Adds the event of a failure. `event->is_repeat` says so far whether the problem or its growth is news. */
static enum status tell_failure(struct job_problems *p, const struct failure *failure, struct event_row event)
{
    failure_describe(failure, &event);
    if (failure->is_different)
        TRY(news_add_failure(p, &event));
    return add_problem_event(p->a, &event);
}

enum status problem_tell_if_different(struct job_problems *p, const struct problem *problem)
{
    const bool is_told = (problem->troubles & ~problem_untold(problem) & TROUBLE_FAILED) != 0;
    if (!is_told || p->a->state->work.notifier_count == 0)
        return STATUS_OK;

    struct failure failure;
    TRY(failure_compare(p->a, problem, &failure));
    if (!failure.is_different)
        return STATUS_OK;

    char about[PROBLEM_ABOUT_SIZE];
    struct event_row event = event_of(p->a, problem, EVENT_FAILED, about);
    event.is_repeat = 1;
    TRY(problem_streak(&p->a->view, problem, p->a->level, &event.streak, p->a->err));
    return tell_failure(p, &failure, event);
}

enum status problem_tell(struct job_problems *p, const struct problem *problem, enum job_event kind, enum growth growth)
{
    char about[PROBLEM_ABOUT_SIZE];
    TRY(note_lapse(p->a, problem, kind));
    if (kind == EVENT_FAILED && problem_follows_group(problem))
        return line_group_tell(p->a, problem, growth);
    if (((problem->troubles & ~problem_untold(problem)) >> kind & 1) == 0 || p->a->state->work.notifier_count == 0)
        return STATUS_OK;
    struct event_row event = event_of(p->a, problem, kind, about);
    /* All problems of hosts share one limit, which notes about ignored crontabs must not use up for a stopped cron. */
    const bool has_own_limit = problem->key.kind == PROBLEM_CRON_DAEMON && has_rule(p->a, RULE_CLEAR_ALERTS);
    if (!has_own_limit || problem->host_count > PROBLEMS_TOLD_AT_ONCE)
        event.is_repeat = !is_news(p, kind, growth);
    if (has_streak(p->a, kind))
        TRY(problem_streak(&p->a->view, problem, p->a->level, &event.streak, p->a->err));
    p->announced |= INT64_C(1) << kind;
    if (kind != EVENT_FAILED)
        return add_problem_event(p->a, &event);

    if (growth == GROWTH_NEW && event.is_repeat && has_rule(p->a, RULE_TRUE_COUNTS))
        p->health.summary.has_unnamed = 1;

    struct failure failure;
    TRY(failure_compare(p->a, problem, &failure));
    return tell_failure(p, &failure, event);
}

/* --- what the leader asks for --- */

struct newest {
    int64_t troubles; /* one of which it must have */
    struct problem problem;
    struct threshold threshold; /* a problem that has reached it comes before the others */
    enum job_event kind;
    int64_t wall_ms;
    int64_t told_ms;    /* of the notifier's last message; a problem that is newer comes first. 0: unknown */
    bool ranks_by_wait; /* a wait that has ended counts, also if the problem has reached the number of failures */
};

/* The problem that has reached the threshold last has the highest rank. */
static int64_t rank_of(const struct newest *newest, const struct problem *problem)
{
    const int64_t streak = problem->key.kind == PROBLEM_WORK ? problem->failed.count : 0;
    const struct trouble_age trouble = {newest->kind, streak, id_time_ms(&problem->id)};
    const int64_t wait_end_ms = threshold_wait_end_ms(newest->threshold, trouble);
    if (newest->ranks_by_wait && wait_end_ms <= newest->wall_ms && newest->threshold.wait_ms > 0)
        return wait_end_ms;

    const int64_t reached_ms = threshold_reached_ms(newest->threshold, trouble);
    return reached_ms <= newest->wall_ms ? reached_ms : -1;
}

static bool is_unreported(const struct newest *newest, const struct problem *problem)
{
    return newest->told_ms != 0 && id_time_ms(&problem->id) > newest->told_ms;
}

static bool keep_newest(void *arg, const struct problem *problem)
{
    struct newest *newest = arg;
    int64_t lead = problem_is_new(&newest->problem) ? 1 : rank_of(newest, problem) - rank_of(newest, &newest->problem);
    if (lead == 0)
        lead = is_unreported(newest, problem) - is_unreported(newest, &newest->problem);
    const bool is_newer = lead > 0 || (lead == 0 && problem->last_ms >= newest->problem.last_ms);
    if ((problem->troubles & ~problem_untold(problem) & newest->troubles) != 0 && is_newer)
        newest->problem = *problem;
    return true;
}

enum status problems_tell_again(struct apply *a, uint64_t serial, enum job_event kind, uint64_t notifier)
{
    struct newest newest = {.troubles = INT64_C(1) << kind,
                            .kind = kind,
                            .wall_ms = a->wall_ms,
                            .ranks_by_wait = has_rule(a, RULE_THRESHOLD_TIME)};
    TRY(or_absent(alert_threshold(a, notifier, serial, &newest.threshold)));
    if (has_rule(a, RULE_DROPPED_EVENTS)) {
        struct alert_row alert;
        TRY(or_absent(load_alert(a, notifier, serial, &alert)));
        newest.told_ms = alert.told_ms;
    }

    char about[PROBLEM_ABOUT_SIZE];
    const enum status status = state_walk_problems(&a->view, serial, keep_newest, &newest, a->err);
    if (status || problem_is_new(&newest.problem))
        return status;
    struct event_row event = event_of(a, &newest.problem, kind, about);
    event.notifier = (int64_t)notifier;
    if (has_streak(a, kind))
        TRY(problem_streak(&a->view, &newest.problem, a->level, &event.streak, a->err));

    struct failure failure = {.lines = ""};
    if (kind == EVENT_FAILED)
        TRY(failure_compare(a, &newest.problem, &failure));
    failure.is_different = false; /* It is no further run. */
    failure_describe(&failure, &event);
    return add_problem_event(a, &event);
}

/* The event names a problem, because mutes and thresholds need one. */
enum status problems_tell_count(struct apply *a, uint64_t serial, int64_t failed, int64_t total)
{
    struct newest newest = {.troubles = TROUBLE_FAILED, .kind = EVENT_FAILED, .wall_ms = a->wall_ms};
    TRY(state_walk_problems(&a->view, serial, keep_newest, &newest, a->err));
    if (problem_is_new(&newest.problem))
        return STATUS_OK;

    struct event_row event = {.kind = EVENT_FAILED,
                              .serial = (int64_t)serial,
                              .at_ms = a->wall_ms,
                              .scheduled_ms = newest.problem.failed.due_ms,
                              .count = 1,
                              .problem = newest.problem.id,
                              .is_digest = 1,
                              .failed_items = failed,
                              .total_items = total};
    TRY(problem_streak(&a->view, &newest.problem, a->level, &event.streak, a->err));
    return add_problem_event(a, &event);
}

enum status problems_remind(struct apply *a, uint64_t serial)
{
    struct health_row health;
    struct health_summary *summary = &health.summary;
    TRY(load_health(a, serial, &health));
    if (!summary->owes_reminder && summary->news_ms == 0)
        return STATUS_STALE;

    if (summary->news_ms != 0)
        TRY(news_send_due(a, serial, summary));
    if (!summary->owes_reminder)
        return save_health(a, serial, &health);

    summary->owes_reminder = 0;
    summary->grown_ms = a->now_ms;
    TRY(save_health(a, serial, &health));

    const enum job_event kind = (health.troubles & TROUBLE_FAILED) != 0   ? EVENT_FAILED
                                : (health.troubles & TROUBLE_MISSED) != 0 ? EVENT_MISSED
                                                                          : EVENT_HELD;
    return problems_tell_again(a, serial, kind, 0);
}
