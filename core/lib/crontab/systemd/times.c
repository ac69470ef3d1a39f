/* Turns the times of a timer into schedules. */
#include <stdio.h>

#include "lib/base/clock.h"
#include "lib/crontab/systemd/timers.h"

struct conversion {
    struct timer_times *times;
    struct buffer *remarks;
    bool has_calendar;
};

static void remark(struct conversion *c, const char *key, const char *value, const char *sentence)
{
    if (c->remarks != NULL)
        buffer_appendf(c->remarks, "\n%s=%.80s: %s", strchr(key, '.') + 1, value, sentence);
}

static void lack(struct conversion *c, const char *key, const char *value, const char *sentence)
{
    c->times->lacks_times = true;
    remark(c, key, value, sentence);
}

/* NULL: the job has no place left. */
static char *next_schedule(struct conversion *c, const char *key, const char *value)
{
    if (c->times->count < JOB_SCHEDULES_MAX)
        return c->times->schedules[c->times->count++];
    lack(c, key, value, "left out, as a job has no place for more schedules");
    return NULL;
}

/* A job has one zone and one range of years, and the first expression sets them. */
static void add_calendar(struct conversion *c, const char *key, const char *value)
{
    struct timer_times *times = c->times;
    struct on_calendar calendar;
    struct error err;
    if (on_calendar_read(value, &calendar, &err) != STATUS_OK) {
        (void)error_wrap(&err, "left out, as systemd ignores it");
        return remark(c, key, value, err.message);
    }
    if (!c->has_calendar) {
        memcpy(times->zone, calendar.zone, sizeof times->zone);
        times->first_year = calendar.first_year;
        times->last_year = calendar.last_year;
    }
    c->has_calendar = true;
    if (strcmp(times->zone, calendar.zone) != 0 || times->first_year != calendar.first_year ||
        times->last_year != calendar.last_year)
        return lack(c, key, value, "left out, as it has another time zone or other years; make a second job for it");
    char *schedule = next_schedule(c, key, value);
    if (schedule == NULL)
        return;
    memcpy(schedule, calendar.schedule, sizeof calendar.schedule);
    times->has_both_days |= calendar.has_both_days;
    times->is_hourly |= calendar.is_hourly;
    if (calendar.skips_years)
        lack(c, key, value, "a schedule cannot skip years; use a calendar with `only`");
    if (calendar.has_fraction)
        remark(c, key, value, "a schedule has whole seconds");
}

static void add_interval(struct conversion *c, const char *key, const char *value)
{
    char span[DURATION_TEXT_SIZE];
    int64_t ms;
    if (!unit_read_span(value, &ms) || ms < SCHEDULE_EVERY_MS_MIN || ms > INT64_C(86400000) * SCHEDULE_EVERY_DAYS_MAX)
        return lack(c, key, value, "left out, as it is no interval that a job can have");
    const bool counts_from_end = strcmp(key, "Timer.OnUnitInactiveSec") == 0;
    if (counts_from_end && c->times->count > 0) /* the other kinds come first */
        return lack(c, key, value, "left out, as @after must be the only schedule of a job; make a second job for it");
    char *schedule = next_schedule(c, key, value);
    if (schedule == NULL)
        return;
    duration_format(ms, span);
    (void)snprintf(schedule, ON_CALENDAR_SCHEDULE_SIZE, "%s %s", counts_from_end ? "@after" : "@every", span);
    c->times->counts_from_end = counts_from_end;
    if (c->times->interval_ms == 0 || ms < c->times->interval_ms)
        c->times->interval_ms = ms;
    if (!counts_from_end)
        remark(c, key, value, "@every counts from the creation of the job, not from the last run");
}

static void add_boot(struct conversion *c, const char *key, const char *value)
{
    int64_t ms;
    if (!unit_read_span(value, &ms) || ms == INT64_MAX)
        return remark(c, key, value, "left out, as systemd ignores it");
    c->times->at_boot = true;
    if (ms > c->times->boot_delay_ms)
        c->times->boot_delay_ms = ms;
}

static void add_event(struct conversion *c, const char *key, const char *value)
{
    if (unit_text_is_true(value))
        remark(c, key, value, "a job does not start when the clock or the time zone changes");
}

void timer_read_times(const struct unit *timer, struct timer_times *ret, struct buffer *remarks)
{
    static const struct {
        const char *key;
        void (*add)(struct conversion *, const char *, const char *);
    } kinds[] = {
        {"Timer.OnCalendar", add_calendar},        {"Timer.OnUnitActiveSec", add_interval},
        {"Timer.OnUnitInactiveSec", add_interval}, {"Timer.OnBootSec", add_boot},
        {"Timer.OnStartupSec", add_boot},          {"Timer.OnActiveSec", add_boot},
        {"Timer.OnClockChange", add_event},        {"Timer.OnTimezoneChange", add_event},
    };
    struct conversion c = {.times = ret, .remarks = remarks};
    memset(ret, 0, sizeof *ret);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        for (const char *value = NULL; (value = unit_next_value(timer, kinds[i].key, value)) != NULL;)
            kinds[i].add(&c, kinds[i].key, value);
}

void timer_service_name(const struct unit *timer, char out[UNIT_NAME_SIZE])
{
    const char *given = unit_value(timer, "Timer.Unit");
    unit_resolve_name(timer, given != NULL ? given : "%N.service", out);
}
