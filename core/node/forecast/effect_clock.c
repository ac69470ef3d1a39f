/* Due times that the changes of a local clock within a year drop, double or move. It compares the due times around a
 * change with those that the same local hours have on a clock that never changes. */
#include <string.h>

#include "lib/schedule/count.h"
#include "node/forecast/effects_internal.h"

enum {
    HOUR_S = 3600,
    WEEK_S = 7 * 24 * HOUR_S,
    AROUND_S = 2 * HOUR_S,
    STEADY_HOURS =
        12, /* a job that is due in each of these after the change runs around the clock, and loses nothing */
};

/* What one change does to a job. */
struct shift {
    int64_t gained;  /* below 0: lost */
    int64_t local_s; /* the first due time that the clock skips or repeats; 0: none */
};

/* The first second after from_s with another offset; NEVER: there is none before until_s. */
static int64_t next_change(const struct zone *zone, int64_t from_s, int64_t until_s)
{
    const int32_t offset = zone_offset(zone, from_s);
    int64_t low = from_s, high = from_s + WEEK_S;
    for (; zone_offset(zone, high) == offset; high += WEEK_S)
        if ((low = high) >= until_s)
            return NEVER;
    while (high - low > 1)
        *(zone_offset(zone, low + (high - low) / 2) == offset ? &low : &high) = low + (high - low) / 2;
    return high < until_s ? high : NEVER;
}

static int64_t count_between(const struct schedule *schedule, int64_t from_s, int64_t until_s)
{
    int64_t first_ms;
    return schedule_next(schedule, from_s * 1000 - 1, &first_ms)
               ? (int64_t)schedule_count(schedule, first_ms, until_s * 1000).count
               : 0;
}

static bool runs_around_the_clock(const struct schedule *schedule, int64_t change_s)
{
    for (int64_t hour = 1; hour <= STEADY_HOURS; hour++)
        if (count_between(schedule, change_s + hour * HOUR_S, change_s + (hour + 1) * HOUR_S) == 0)
            return false;
    return true;
}

static struct shift shift_of(struct forecast_job *job, const struct zone *steady, int64_t change_s)
{
    int64_t ignored, first_ms;
    if (!job->is_enabled || job->schedule == NULL || !schedule_is_cron(job->schedule) ||
        runs_around_the_clock(job->schedule, change_s) || forecast_job_leaves_out(job, NULL, change_s * 1000, &ignored))
        return (struct shift){.gained = 0};
    const struct zone *zone = schedule_zone(job->schedule);
    const int64_t old_s = change_s + zone_offset(zone, change_s - 1), new_s = change_s + zone_offset(zone, change_s);
    struct shift shift = {.gained = count_between(job->schedule, change_s - AROUND_S, change_s + AROUND_S)};
    schedule_set_zone(job->schedule, steady);
    shift.gained -= count_between(job->schedule, old_s - AROUND_S, new_s + AROUND_S);
    if (schedule_next(job->schedule, earlier(old_s, new_s) * 1000 - 1, &first_ms) &&
        first_ms / 1000 < later(old_s, new_s))
        shift.local_s = first_ms / 1000;
    schedule_set_zone(job->schedule, zone);
    return shift;
}

static void tell_shift(struct forecast_comparison *c, const struct forecast_job *job, struct shift shift,
                       int64_t change_s)
{
    const struct zone *zone = schedule_zone(job->schedule);
    const int64_t old_s = change_s + zone_offset(zone, change_s - 1), new_s = change_s + zone_offset(zone, change_s);
    const char *day = WORDS(words_day, shift.local_s, c->now_ms / 1000 + zone_offset(zone, c->now_ms / 1000));
    const char *clock = WORDS(words_clock, shift.local_s);
    struct forecast_edit *edit = job->member->edit;
    struct job_spec spec;
    const bool is_chosen = forecast_model_spec(&c->model, job->member, AFTER, &spec) == STATUS_OK &&
                           (shift.gained < 0 ? spec.dst_gap == DST_GAP_SKIP : spec.dst_overlap == DST_OVERLAP_BOTH);
    if (shift.gained < 0)
        forecast_effect_add(c->edits, edit, "clock_change", is_chosen ? 0 : EFFECT_WARNS,
                            "The clock of %s skips %s %s, which drops %s.", zone_name(zone), clock, day,
                            WORDS(words_count, (uint64_t)-shift.gained, "run"));
    else if (shift.gained > 0)
        forecast_effect_add(c->edits, edit, "clock_change", is_chosen ? 0 : EFFECT_WARNS,
                            "The clock of %s shows %s twice %s, which doubles %s.", zone_name(zone), clock, day,
                            WORDS(words_count, (uint64_t)shift.gained, "run"));
    else if (new_s > old_s)
        forecast_effect_add(c->edits, edit, "clock_change", 0, "The clock of %s skips %s %s, so that run starts at %s.",
                            zone_name(zone), clock, day, WORDS(words_clock, new_s));
}

void forecast_tell_clock_changes(struct forecast_comparison *c, struct forecast_pair job)
{
    enum { WORK_PER_CHANGE = 100 };
    const struct zone *steady;
    struct error ignored; /* UTC needs no file */
    if (job.after->schedule == NULL || zone_table_get(c->model.zones, "UTC", &steady, &ignored) != STATUS_OK)
        return;
    const struct zone *zone = schedule_zone(job.after->schedule);
    const bool had_zone = job.before->schedule != NULL && schedule_zone(job.before->schedule) == zone;
    const int64_t until_s = (c->now_ms + FORECAST_DAYS_MAX * DAY_MS) / 1000;
    for (int64_t at_s = c->now_ms / 1000; (at_s = next_change(zone, at_s, until_s)) != NEVER;
         c->model.work += WORK_PER_CHANGE) {
        const struct shift after = shift_of(job.after, steady, at_s);
        const struct shift before = had_zone ? shift_of(job.before, steady, at_s) : (struct shift){.gained = 0};
        if (after.local_s != 0 && (after.gained != before.gained || after.local_s != before.local_s))
            tell_shift(c, job.after, after, at_s);
    }
}
