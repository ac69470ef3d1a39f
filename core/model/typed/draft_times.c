#include "model/typed/draft_times.h"

#include "lib/base/jobs/job_file.h"
#include "lib/base/time_order.h"
#include "lib/schedule/moves.h"
#include "model/bounds.h"
#include "model/schedule.h"
#include "model/uses.h"

/* Returns NULL if the caller has no calendar of this name. */
static const struct calendar *find_calendar(const struct job_defaults *defaults, const char *name)
{
    const struct calendar *calendar = scheduler_calendar(defaults->scheduler, name);
    if (calendar == NULL)
        return NULL;

    const struct job_user user = {.state = defaults->state, .scope = defaults->scope, .is_trial = true};
    struct error ignored;
    const enum status status = job_use_check(&user, RESOURCE_CALENDAR, name, &ignored);
    return status == STATUS_OK ? calendar : NULL;
}

/* Finds the calendars that a field names, and returns their number. */
static uint32_t read_calendars(const struct fields *fields, const char *key, const struct job_defaults *defaults,
                               const struct calendar *out[JOB_CALENDARS_MAX])
{
    const cJSON *names = field_get(fields, key);
    const cJSON *name = NULL;
    uint32_t count = 0;
    JOB_FILE_EACH_REFERENCE(name, names) {
        if (!cJSON_IsString(name) || count == JOB_CALENDARS_MAX) {
            field_refuse(fields, key, "must be a list of at most %d names", JOB_CALENDARS_MAX);
            break;
        }

        out[count] = find_calendar(defaults, name->valuestring);
        if (out[count] == NULL) {
            field_refuse(fields, key, "there is no calendar \"%.*s\"", JOB_NAME_MAX, name->valuestring);
            fields->errors->is_of_state = true;
            break;
        }
        count++;
    }
    return count;
}

void draft_rules_read(cJSON *draft, const struct job_defaults *defaults, struct draft_rules *ret,
                      struct field_errors *errors)
{
    const struct fields fields = {.object = draft, .prefix = "", .errors = errors};
    int64_t ignored_ms = 0;
    if (!bounds_normalise(draft, defaults, &ignored_ms))
        field_refuse(&fields, "start_at", "out of memory");

    ret->start_ms = field_time(&fields, "start_at");
    ret->end_ms = field_time(&fields, "end_at");
    ret->on_excluded = (enum on_excluded)field_choice(&fields, "on_excluded", ON_EXCLUDED_SKIP);
    ret->exclude_count = read_calendars(&fields, "exclude", defaults, ret->exclude);
    ret->only_count = read_calendars(&fields, "only", defaults, ret->only);
}

bool draft_times_write(struct json_writer *w, struct schedule **schedule, const struct draft_rules *rules,
                       int64_t from_ms, int64_t count)
{
    const struct calendar_rules calendars = {.exclude = rules->exclude,
                                             .only = rules->only,
                                             .exclude_count = rules->exclude_count,
                                             .only_count = rules->only_count};
    if (schedule_after_ms(*schedule) > 0) {
        schedule_count_from(*schedule, from_ms, rules->start_ms, &calendars);
        count = earlier(count, 1); /* later times depend on the runs */
    } else if (!schedule_set_moves(schedule, rules->on_excluded, &calendars)) {
        return false;
    }

    int64_t times[UPCOMING_COUNT_MAX];
    uint32_t found = 0;
    int64_t at_ms = rules->start_ms != 0 ? later(from_ms, rules->start_ms - 1) : from_ms;
    struct schedule_cursor cursor = schedule_cursor_of(*schedule);
    while (found < count && found < UPCOMING_COUNT_MAX) {
        if (schedule_search_allowed(&cursor, &calendars, at_ms, &at_ms) != DUE_TIME_FOUND)
            break;
        if (rules->end_ms != 0 && at_ms >= rules->end_ms)
            break;
        times[found++] = at_ms;
    }

    schedule_write_times(w, "next", *schedule, times, found);
    return true;
}
