/* `news_ms` of a job's summary is set exactly while something waits here, so the leader knows when to ask for it.
 *
 * A message about a failure also says how many problems and hosts the job has. So it stands for a reminder of growth
 * that is owed (tell.c). */
#include "state/problems/apply/news.h"

#include "state/health/apply/health_internal.h"
#include "state/problems/apply/failures.h"
#include "state/problems/news.h"
#include "state/sets/sets.h"

static enum status load_times(struct apply *a, uint64_t serial, struct news_times *ret)
{
    return apply_get_or_zeros(a, KEY(&news_times_table, serial), ret);
}

static bool is_hour_over(const struct apply *a, int64_t stamp_ms)
{
    return stamp_ms == 0 || a->now_ms - stamp_ms >= PROBLEM_REMIND_MS;
}

static enum status has_waiting_failure(struct apply *a, uint64_t serial, bool *ret)
{
    return rows_exist(&a->view, KEY(&waiting_failures_table, serial), ret, a->err);
}

static enum status set_timer(struct apply *a, uint64_t serial, struct health_summary *summary)
{
    struct news_times times;
    bool has_failure = false;
    TRY(load_times(a, serial, &times));
    TRY(has_waiting_failure(a, serial, &has_failure));

    summary->news_ms = has_failure ? times.failure_ms : 0;
    if (summary->owed_count > 0 && (!has_failure || times.count_ms < times.failure_ms))
        summary->news_ms = times.count_ms;
    return STATUS_OK;
}

/* --- different failures --- */

/* Adds the waiting failures as events of the present time, so that the present mutes and pauses apply. */
static enum status send_failures(struct apply *a, uint64_t serial, int64_t at_ms)
{
    struct rows rows = apply_rows(a, KEY(&waiting_failures_table, serial));
    struct event_row event;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &event)) {
        event.at_ms = at_ms;
        event.is_repeat = 0;
        event.is_digest = 1;
        status = add_problem_event(a, &event);
    }
    TRY(rows_end(&rows, status));

    return apply_delete_all(a, KEY(&waiting_failures_table, serial));
}

static enum status start_hour_of_failures(struct apply *a, uint64_t serial, struct health_summary *summary)
{
    struct news_times times;
    TRY(load_times(a, serial, &times));
    times.failure_ms = a->now_ms;
    summary->owes_reminder = 0;
    return apply_put(a, KEY(&news_times_table, serial), &times);
}

/* Many items often fail in the same new way. One of them stands for the others. */
static enum status keep_failure(struct apply *a, const struct event_row *event)
{
    struct rows rows = apply_rows(a, KEY(&waiting_failures_table, event->serial));
    struct event_row waiting;
    uint64_t count = 0, number = 0;
    bool is_waiting = false;
    for (; !is_waiting && rows_next(&rows, &waiting); count++) {
        is_waiting = texts_equal(waiting.fingerprints, event->fingerprints);
        number = key_number(&rows.key, 1) + 1;
    }
    TRY(rows_end(&rows, STATUS_OK));

    if (is_waiting)
        return STATUS_OK;
    if (count >= WAITING_FAILURES_MAX)
        return failure_set_sent(a, event, false);
    return apply_put(a, KEY(&waiting_failures_table, event->serial, number), event);
}

enum status news_add_failure(struct job_problems *p, struct event_row *event)
{
    struct apply *a = p->a;
    struct news_times times;
    bool has_waiting = false;
    TRY(load_times(a, p->serial, &times));
    TRY(has_waiting_failure(a, p->serial, &has_waiting));

    p->is_changed = true;
    if (event->is_repeat && (has_waiting || !is_hour_over(a, times.failure_ms))) {
        TRY(keep_failure(a, event));
    } else if (!has_waiting) {
        event->is_repeat = 0;
        TRY(start_hour_of_failures(a, p->serial, &p->health.summary));
    }
    return set_timer(a, p->serial, &p->health.summary);
}

/* A failure that a threshold or a mute has dropped does not use up the hour. */
enum status news_drop_event(struct apply *a, const struct event_row *event)
{
    if (event->is_repeat || event->told.size > 0)
        return STATUS_OK;
    TRY(failure_set_sent(a, event, false));
    if (!event->is_different || event->is_digest)
        return STATUS_OK;

    const uint64_t serial = (uint64_t)event->serial;
    struct news_times times;
    bool has_waiting = false;
    TRY(load_times(a, serial, &times));
    TRY(has_waiting_failure(a, serial, &has_waiting));
    if (has_waiting || times.failure_ms == 0)
        return STATUS_OK;

    times.failure_ms = 0;
    return apply_put(a, KEY(&news_times_table, serial), &times);
}

/* --- the number of failed items --- */

static enum status send_count(struct apply *a, uint64_t serial, struct health_summary *summary)
{
    TRY(problems_tell_count(a, serial, summary->owed_count, summary->owed_total));
    summary->told_count = summary->owed_count;
    summary->owed_count = summary->owed_total = summary->owes_reminder = 0;

    struct news_times times;
    TRY(load_times(a, serial, &times));
    times.count_ms = a->now_ms;
    return apply_put(a, KEY(&news_times_table, serial), &times);
}

enum status news_count_items(struct apply *a, uint64_t serial, int64_t failed, int64_t total)
{
    if (!has_rule(a, RULE_TRUE_COUNTS))
        return STATUS_OK;

    struct health_row health;
    struct health_summary *summary = &health.summary;
    TRY(load_health(a, serial, &health));
    if (!summary->has_unnamed)
        return STATUS_OK;

    struct news_times times;
    TRY(load_times(a, serial, &times));
    summary->owed_count = failed != summary->told_count ? failed : 0;
    summary->owed_total = summary->owed_count > 0 ? total : 0;
    if (summary->owed_count > 0 && is_hour_over(a, times.count_ms))
        TRY(send_count(a, serial, summary));

    TRY(set_timer(a, serial, summary));
    return save_health(a, serial, &health);
}

enum status news_count_sets(struct apply *a, uint64_t serial, const struct job_marks *marks)
{
    if (marks->active > 0 || !has_rule(a, RULE_TRUE_COUNTS))
        return STATUS_OK;

    struct health_row health;
    TRY(load_health(a, serial, &health));
    if (!health.summary.has_unnamed)
        return STATUS_OK;

    struct job_spec spec;
    TRY(need_spec(a, serial, &spec));
    if (spec.rules.set_count == 0)
        return STATUS_OK;

    /* A retry or a trigger of one set leaves the others as they are, so all sets that still fail count. */
    struct rows rows = apply_rows(a, KEY(&problems_table, serial));
    struct problem problem;
    int64_t failed = 0;
    for (uint64_t counted = 0; rows_next(&rows, &problem);) {
        const bool is_failing = problem.key.kind <= PROBLEM_TIMES && problem.failed.count > 0;
        if (!is_failing || (failed > 0 && problem.key.values == counted))
            continue;
        counted = problem.key.values;
        failed += sets_find(spec.rules.sets, counted, NULL);
    }
    TRY(rows_end(&rows, STATUS_OK));
    return news_count_items(a, serial, failed, spec.rules.set_count);
}

/* --- the end of the wait --- */

enum status news_send_due(struct apply *a, uint64_t serial, struct health_summary *summary)
{
    struct news_times times;
    bool has_failure = false;
    TRY(load_times(a, serial, &times));
    TRY(has_waiting_failure(a, serial, &has_failure));

    /* The leader has asked for the oldest stamp. A reminder would repeat the newest failure, so those go instead. */
    const int64_t asked_ms = health_waits_since_ms(summary);
    const bool reminds = summary->owes_reminder && summary->grown_ms == asked_ms;
    if (has_failure && (reminds || times.failure_ms == asked_ms || is_hour_over(a, times.failure_ms))) {
        TRY(send_failures(a, serial, a->wall_ms));
        TRY(start_hour_of_failures(a, serial, summary));
    }
    if (summary->owed_count > 0 && (times.count_ms == asked_ms || is_hour_over(a, times.count_ms)))
        TRY(send_count(a, serial, summary));

    if (reminds && !summary->owes_reminder)
        summary->grown_ms = a->now_ms;
    return set_timer(a, serial, summary);
}

static enum status delete_dismissed(struct apply *a, uint64_t serial)
{
    struct rows rows = apply_rows(a, KEY(&waiting_failures_table, serial));
    struct event_row event;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &event)) {
        struct problem problem;
        status = state_find_problem(&a->view, &event.problem, &problem, a->err);
        if (status == STATUS_NOT_FOUND)
            status = apply_delete(a, &rows.key);
    }
    return rows_end(&rows, status);
}

enum status news_follow_problems(struct job_problems *p, struct health_row *health)
{
    struct health_summary *summary = &health->summary;
    const bool is_failing = (health->troubles & TROUBLE_FAILED) != 0;
    if (!is_failing)
        summary->has_unnamed = summary->told_count = summary->owed_count = summary->owed_total = 0;
    if (summary->news_ms == 0)
        return STATUS_OK;

    if (p->a->dismissal != NULL)
        TRY(delete_dismissed(p->a, p->serial));
    if (!is_failing) /* A pager follows the event with the latest time, which must be the recovery. */
        TRY(send_failures(p->a, p->serial, p->a->wall_ms - 1));
    return set_timer(p->a, p->serial, summary);
}

enum status news_delete_job(struct apply *a, uint64_t serial)
{
    TRY(apply_delete_all(a, KEY(&waiting_failures_table, serial)));
    return apply_drop(a, KEY(&news_times_table, serial));
}
