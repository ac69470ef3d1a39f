#include "state/health/threshold.h"

#include <strings.h>

#include "state/jobs/selection.h"
#include "state/policy/old_rules.h"
#include "state/problems/counting.h"
#include "state/rounds/conditions.h"
#include "state/rounds/read.h"
#include "state/sets/sets.h"
#include "state/tables.h"

/* In place of the streak 0, if the problem also has a missed run that no later one makes up for. */
enum { STREAK_OF_FINAL_MISS = -1 };

struct threshold threshold_of(const struct job_rules *notifier, const struct job_rules *job)
{
    const bool overrides = job != NULL && (job->notify_after_failures > 0 || job->notify_after_ms > 0);
    const struct job_rules *rules = overrides ? job : notifier;
    return (struct threshold){rules->notify_after_failures, rules->notify_after_ms};
}

struct threshold threshold_of_alert(const struct job_rules *notifier, uint64_t serial, const struct job_rules *job)
{
    const bool is_about_notifier = job != NULL && job->tells != 0;
    if (problem_serial_is_system(serial) || is_about_notifier)
        return (struct threshold){0, 0};
    return threshold_of(notifier, job);
}

int64_t threshold_reached_ms(struct threshold threshold, struct trouble_age trouble)
{
    /* A deadline is a threshold of its own, and a late warning would be useless. */
    if (job_event_type(trouble.kind)->is_urgent)
        return 0;

    const bool is_final_miss = trouble.kind == EVENT_MISSED && trouble.streak == STREAK_OF_FINAL_MISS;
    const bool is_counted = (trouble.kind == EVENT_FAILED || is_final_miss) && threshold.failures > 0;
    if (is_counted && (trouble.streak <= 0 || trouble.streak >= threshold.failures))
        return 0;
    if (threshold.wait_ms > 0)
        return trouble.opened_ms + threshold.wait_ms;
    return is_counted ? INT64_MAX : 0;
}

struct trouble_age trouble_age_of_event(const struct event_row *event)
{
    const int64_t opened_ms = id_is_zero(&event->problem) ? event->at_ms : id_time_ms(&event->problem);
    return (struct trouble_age){(enum job_event)event->kind, event->streak, opened_ms};
}

int64_t threshold_wait_end_ms(struct threshold threshold, struct trouble_age trouble)
{
    if (trouble.streak > 0)
        threshold.failures = 0;
    return threshold_reached_ms(threshold, trouble);
}

enum threshold_verdict threshold_judge(struct threshold threshold, struct trouble_age trouble, int64_t at_ms,
                                       int64_t told_ms)
{
    if (threshold_reached_ms(threshold, trouble) > at_ms)
        return THRESHOLD_BELOW;

    trouble.streak--;
    const int64_t known_ms = told_ms != 0 && told_ms < at_ms ? told_ms : at_ms;
    const bool was_unreported = trouble.streak > 0 && threshold_reached_ms(threshold, trouble) > known_ms;
    return was_unreported ? THRESHOLD_REACHED : THRESHOLD_PASSED;
}

/* --- failures that a later run can cover --- */

static bool recurs(const struct job_spec *spec)
{
    if (!spec->enabled || !spec_has_schedule(spec))
        return false;

    for (uint32_t i = 0; i < spec->schedule_count; i++) {
        const char *text = spec->schedules[i];
        if (strncasecmp(text, "@at", strlen("@at")) != 0 && strncasecmp(text, "@reboot", strlen("@reboot")) != 0)
            return true;
    }
    return false;
}

/* NOT_FOUND: a round that goes well leaves the step out, because it follows a failure or a disabled job. */
static enum status find_usual_path(struct state_view *view, uint64_t step, struct error *err)
{
    enum { LINKS_READ_MAX = 100 };
    struct link_walk above;
    enum status status = STATUS_OK;
    link_walk_init(&above, view, &parents_table, step, err);
    for (int i = 0; !status && i < LINKS_READ_MAX && link_walk_next(&above); i++) {
        struct job_spec spec = {.enabled = true};
        status = state_get_spec(view, above.to, &spec, err);
        const bool is_left_out = above.on == LINK_ON_FAILED || !spec.enabled;
        if (!status && is_left_out)
            status = STATUS_NOT_FOUND;
    }
    return link_walk_end(&above, status);
}

/* NOT_FOUND: no schedule will ask for this work again. */
static enum status find_later_run(struct state_view *view, const struct problem *problem, uint32_t level,
                                  struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, problem->key.serial, &spec, err));

    const bool is_step = spec.enabled && spec.rules.depends_count > 0;
    if (is_step && !recurs(&spec)) {
        if (level_has_rule(level, RULE_CLEAR_ALERTS))
            TRY(find_usual_path(view, problem->key.serial, err));

        struct round_row round;
        TRY(state_get_round(view, &problem->failed.round, &round, err));
        TRY(state_get_spec(view, (uint64_t)round.first, &spec, err));
    }

    if (spec_is_dated(&spec) && level_has_rule(level, RULE_PLANNED_STOPS))
        return STATUS_NOT_FOUND;

    struct value_set set;
    const bool has_usual_values = problem->key.values == 0 || sets_find(spec.rules.sets, problem->key.values, &set);
    return recurs(&spec) && has_usual_values ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status problem_streak(struct state_view *view, const struct problem *problem, uint32_t level, int64_t *ret,
                           struct error *err)
{
    enum status status = STATUS_NOT_FOUND;
    if ((problem->key.kind == PROBLEM_WORK && problem->key.variant == 0) || problem_holds_group(problem))
        status = find_later_run(view, problem, level, err);
    TRY(or_absent(status));

    *ret = status == STATUS_OK ? problem->failed.count : 0;
    const bool has_miss = problem_is_work(problem->key.kind) && problem->missed.count > 0;
    if (status == STATUS_OK || !has_miss || !level_has_rule(level, RULE_PLANNED_STOPS))
        return STATUS_OK;

    bool counts = false;
    TRY(job_work_counts(view, problem->key.serial, false, &counts, err));
    if (counts)
        *ret = STREAK_OF_FINAL_MISS;
    return STATUS_OK;
}
