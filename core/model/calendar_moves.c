/* The checks and the advice for `on_excluded` and for business days. */
#include "model/calendar_moves.h"

#include <assert.h>

#include "lib/base/clock.h"
#include "lib/base/time_order.h"
#include "model/fields.h"
#include "model/values.h"

#define YEAR_MS (INT64_C(366) * 24 * 3600 * 1000)

static void advise(const struct job_defaults *defaults, const struct calendar_rules *calendars,
                   const struct schedule *schedule, struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    const int64_t from_ms = later(defaults->now_ms, rules->start_ms - 1), year_end_ms = defaults->now_ms + YEAR_MS;
    const int64_t until_ms = rules->end_ms != 0 ? earlier(rules->end_ms, year_end_ms) : year_end_ms;
    struct lost_month lost;
    if (!schedule_find_lost_month(schedule, calendars, from_ms, until_ms, &lost))
        return;

    char day[TIME_TEXT_SIZE];
    time_format_local(lost.due_time_ms, zone_offset(schedule_zone(schedule), lost.due_time_ms / 1000), day);
    const char *direction = job_field_word("on_excluded", lost.direction);
    const struct warning advice = {
        .code = "month_without_run",
        .field = "/on_excluded",
        .fix = lost.direction == ON_EXCLUDED_NEXT ? "on_excluded: next" : "on_excluded: previous",
        .is_advice = true,
        .has_no_prefix = true};
    warnings_put(&job->warnings, &advice,
                 "a calendar excludes %.10s, so the job has no run in that month; to run it on the %s allowed day, "
                 "set `%s` [%s]",
                 day, direction, advice.fix, advice.code);
}

/* Looks at the job's next year. A stored job gets a warning instead of a refusal, so that it can still be edited. */
static void check_merges(const struct fields *document, bool is_new, int64_t now_ms,
                         const struct calendar_rules *calendars, const struct schedule *schedule,
                         struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    struct merged_times merged = {.after_ms = later(now_ms, rules->start_ms - 1)};
    merged.until_ms = earlier(merged.after_ms + YEAR_MS, rules->end_ms != 0 ? rules->end_ms - 1 : INT64_MAX);
    do {
        if (!schedule_next_merged(schedule, &merged))
            return;
    } while (merged.original_ms <= merged.after_ms);

    /* The times after the end of a calendar move to its last day. Its owner gets a warning before that. */
    int64_t allowed_ms = 0;
    if (!schedule_next_allowed(schedule, calendars, merged.original_ms, &allowed_ms))
        return;

    char day[TIME_TEXT_SIZE];
    char onto[TIME_TEXT_SIZE];
    time_format_local(merged.original_ms, zone_offset(schedule_zone(schedule), merged.original_ms / 1000), day);
    time_format_local(merged.due_time_ms, zone_offset(schedule_zone(schedule), merged.due_time_ms / 1000), onto);
    if (is_new)
        field_refuse(
            document, "on_excluded",
            "merges the due time of %.10s with another one on %.10s, but every_run_counts needs a run for each; "
            "remove one of the two fields, or let the job run on those days",
            day, onto);
    else
        warnings_add(&job->warnings, "drops_counted_work", "/on_excluded",
                     "merges due times, so each of those becomes a problem, because the job has every_run_counts");
}

/* Gives the schedule its calendars, and looks for a month without its business day. */
static void check_business_days(const struct fields *document, bool is_new, const struct job_defaults *defaults,
                                const struct calendar_rules *calendars, struct schedule **schedule,
                                struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    if (defaults->feature_level < LEVEL_BUSINESS_DAYS)
        field_refuse(document, "schedule", "a business day " NEEDS_LEVEL, (unsigned)LEVEL_BUSINESS_DAYS);
    const bool is_set = schedule_set_moves(schedule, (enum on_excluded)rules->on_excluded, calendars);
    assert(is_set); /* the schedule has its moves already, so this needs no memory */

    const int64_t from_ms = later(defaults->now_ms, rules->start_ms - 1);
    const int64_t until_ms = earlier(from_ms + YEAR_MS, rules->end_ms != 0 ? rules->end_ms - 1 : INT64_MAX);
    int64_t missing_ms = 0;
    if (!schedule_find_missing_day(*schedule, from_ms, until_ms, &missing_ms))
        return;

    int64_t ignored = 0;
    if (is_new && !schedule_next(*schedule, from_ms, &ignored)) {
        field_refuse(document, "schedule",
                     "no month of the next %d years has so many business days; LB is the last one", SCHEDULE_YEARS_MAX);
        return;
    }

    char day[TIME_TEXT_SIZE];
    time_format_local(missing_ms, zone_offset(schedule_zone(*schedule), missing_ms / 1000), day);
    warnings_add(&job->warnings, "month_without_run", "/schedule",
                 "the month %.7s has too few business days, so the job gets a problem instead of a run", day);
}

void calendar_moves_check(const struct fields *document, bool is_new, const struct job_defaults *defaults,
                          const struct calendar_rules *calendars, struct schedule **schedule, struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    if (schedule_has_business_days(*schedule))
        check_business_days(document, is_new, defaults, calendars, schedule, job);

    const bool has_fixed_times = schedule_after_ms(*schedule) == 0 && rules->ping_every_ms == 0;
    if (rules->on_excluded == ON_EXCLUDED_SKIP) {
        const bool has_calendars = calendars->exclude_count + calendars->only_count > 0;
        if (has_calendars && has_fixed_times)
            advise(defaults, calendars, *schedule, job);
        return;
    }

    if (!has_fixed_times)
        field_refuse(document, "on_excluded", "needs fixed due times, which %s does not have; remove it",
                     rules->ping_every_ms > 0 ? "ping.every" : "@after");
    else if (!schedule_can_move(*schedule))
        field_refuse(document, "on_excluded", "needs a schedule with at most %d due times in a day; remove it",
                     MOVED_TIMES_PER_DAY_MAX);
    else if (!schedule_set_moves(schedule, (enum on_excluded)rules->on_excluded, calendars))
        field_refuse(document, "on_excluded", "cannot be checked, because the node is out of memory");
    else if (rules->every_run_counts && rules->ping_grace_ms == 0)
        check_merges(document, is_new, defaults->now_ms, calendars, *schedule, job);
}
