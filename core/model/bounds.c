#include "model/bounds.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/written_time.h"
#include "lib/schedule/local_time.h"
#include "model/step_zone.h"

static const int64_t day_ms = INT64_C(86400000);

/* NULL: the job is refused because of its zone. */
static const struct zone *zone_of(const cJSON *job, const struct job_defaults *defaults)
{
    const char *name = json_get_string(job, "timezone");
    const struct zone *zone = NULL;
    struct error ignored;
    char of_pipeline[ZONE_TEXT_SIZE];
    if (name == NULL)
        name = step_zone_find(job, defaults, of_pipeline) ? of_pipeline : defaults->settings->timezone;
    const bool is_known =
        strlen(name) < ZONE_TEXT_SIZE && scheduler_zone(defaults->scheduler, name, &zone, &ignored) == STATUS_OK;
    return is_known ? zone : NULL;
}

/* A time that the clock shows twice is the first one; one that it skips is the end of the gap. */
static int64_t instant_of(const struct zone *zone, int64_t local_ms)
{
    int64_t found_s[2], gap_end_s;
    if (zone == NULL)
        return local_ms;
    if (local_time_find(zone, local_ms / 1000, found_s, &gap_end_s) == 0)
        return gap_end_s * 1000;
    return found_s[0] * 1000 + local_ms % 1000;
}

static bool normalise(cJSON *job, const char *key, const struct job_defaults *defaults, int64_t *ret_next_day_ms)
{
    const char *text = json_get_string(job, key);
    char exact[TIME_TEXT_SIZE];
    struct written_time time;
    struct error ignored;
    int64_t ms;
    if (text == NULL || time_parse(text, strlen(text), &ms, &ignored) == STATUS_OK || !written_time_parse(text, &time))
        return true;
    const struct zone *zone = time.is_local ? zone_of(job, defaults) : NULL;
    if (time.is_date)
        *ret_next_day_ms = instant_of(zone, time.ms + day_ms);
    time_format(instant_of(zone, time.ms), exact);
    cJSON *value = cJSON_CreateString(exact);
    if (value != NULL && cJSON_ReplaceItemInObjectCaseSensitive(job, key, value))
        return true;
    cJSON_Delete(value);
    return false;
}

bool bounds_normalise(cJSON *job, const struct job_defaults *defaults, int64_t *ret_next_day_ms)
{
    int64_t unused_ms;
    return normalise(job, "start_at", defaults, &unused_ms) && normalise(job, "end_at", defaults, ret_next_day_ms);
}

void bounds_warn_of_last_day(const struct schedule *schedule, int64_t next_day_ms, struct job_document *job)
{
    int64_t due_time_ms;
    if (next_day_ms != 0 && schedule_next(schedule, job->spec.rules.end_ms - 1, &due_time_ms) &&
        due_time_ms < next_day_ms)
        warnings_add(&job->warnings, "end_date_excluded", "/end_at",
                     "a date means the beginning of that day, so the job does not run on it; add the time 23:59:59 "
                     "to include the day, or 00:00 to confirm");
}
