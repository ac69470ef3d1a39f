#include "state/warnings/rare.h"

#include "lib/schedule/schedule.h"

enum {
    WEEK_MS = 7 * 24 * 3600 * 1000,
    DUE_TIMES_READ_MAX = 60, /* more than a year of weekly runs */
};

static bool has_long_gaps(const struct schedule *schedule, int64_t now_ms)
{
    if (schedule_is_manual(schedule))
        return false;

    int64_t due_ms = 0;
    if (!schedule_next(schedule, now_ms, &due_ms))
        return true; /* The run that has just ended was the last one. */

    /* Before the last due time, only the distance from the previous one is left to judge. */
    int64_t previous_ms = 0;
    if (schedule_has_end(schedule) && schedule_previous(schedule, due_ms, &previous_ms) &&
        due_ms - previous_ms < WEEK_MS)
        return false;

    int64_t next_ms = 0;
    for (int i = 0; i < DUE_TIMES_READ_MAX && schedule_next(schedule, due_ms, &next_ms); i++) {
        if (next_ms - due_ms < WEEK_MS)
            return false;
        due_ms = next_ms;
    }
    return true;
}

/* Apply cannot read the job's time zone. In UTC the distances are the same, apart from changes of the clock. */
static enum status judge_in_utc(struct zone_table *zones, const struct job_spec *spec, int64_t now_ms, bool *ret,
                                struct error *err)
{
    const struct zone *utc = NULL;
    TRY(zone_table_get(zones, "UTC", &utc, err));

    const struct schedule_options options = {
        .day_match = (enum day_match)spec->day_match, .job = &spec->id, .allows_reboot = true};
    struct schedule *schedule = NULL;
    const enum status status =
        schedule_parse(spec->schedules, spec->schedule_count, utc, options, spec->anchor_ms, &schedule, err);
    if (status != STATUS_OK)
        return status == STATUS_NO_MEMORY ? status : STATUS_OK; /* An invalid schedule holds the job. */

    *ret = has_long_gaps(schedule, now_ms);
    schedule_free(schedule);
    return STATUS_OK;
}

enum status job_is_rare(const struct job_spec *spec, int64_t now_ms, bool *ret, struct error *err)
{
    *ret = false;
    if (spec->schedule_count == 0)
        return STATUS_OK;

    struct zone_table *zones = NULL;
    TRY(zone_table_new((struct zone_loader){0}, &zones, err));
    const enum status status = judge_in_utc(zones, spec, now_ms, ret, err);
    zone_table_free(zones);
    return status;
}
