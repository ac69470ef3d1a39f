#include "node/api/jobs/finished.h"

#include "lib/base/json_get.h"
#include "lib/base/messages/field_errors.h"

/* --- times that have passed --- */

/* The parser lets a job keep times that have passed. So this is the stored job as if it had the times of `input`
 * already. NULL: out of memory. */
static cJSON *with_times_of(const cJSON *input, const cJSON *stored)
{
    static const char *const keys[] = {"schedule", "timezone", "start_at", "end_at", "exclude", "only", "on_excluded"};
    cJSON *job = stored != NULL ? cJSON_Duplicate(stored, true) : cJSON_CreateObject();
    bool done = job != NULL;
    for (size_t i = 0; done && i < sizeof keys / sizeof *keys; i++) {
        const cJSON *value = json_get(input, keys[i]);
        cJSON_DeleteItemFromObjectCaseSensitive(job, keys[i]);
        cJSON *copy = value != NULL ? cJSON_Duplicate(value, true) : NULL;
        done = value == NULL || cJSON_AddItemToObject(job, keys[i], copy);
        if (!done)
            cJSON_Delete(copy);
    }
    if (done)
        return job;
    cJSON_Delete(job);
    return NULL;
}

/* The parser compares the zone that applies. False: out of memory. */
static bool name_zone(cJSON *input, const char *default_zone)
{
    const cJSON *zone = json_get(input, "timezone");
    if (zone != NULL && !cJSON_IsNull(zone))
        return true;
    cJSON_DeleteItemFromObjectCaseSensitive(input, "timezone");
    return cJSON_AddStringToObject(input, "timezone", default_zone) != NULL;
}

bool job_finished_parse(cJSON *input, const cJSON *stored, const struct job_defaults *defaults,
                        struct job_document *ret, enum status *ret_code, struct field_errors *errors)
{
    if (job_document_parse(input, stored, defaults, ret, ret_code, errors))
        return true;
    const struct field_errors passed = *errors;
    cJSON *same_times = name_zone(input, defaults->settings->timezone) ? with_times_of(input, stored) : NULL;
    const bool is_valid = same_times != NULL && job_document_parse(input, same_times, defaults, ret, ret_code, errors);
    cJSON_Delete(same_times);
    for (uint32_t i = 0; is_valid && ret->spec.enabled && i < passed.count && i < API_FIELD_ERRORS_MAX; i++)
        warnings_add(&ret->warnings, "schedule_has_ended", passed.items[i].field, "%s", passed.items[i].message);
    return is_valid;
}

/* --- jobs that have stopped by themselves --- */

void job_finished_keep(const struct job_current *present, bool is_unchanged, bool moves_due_times,
                       struct job_document *job, struct warnings *warnings)
{
    const enum disabled_reason reason = present->row.disabled_reason;
    if (present->row.enabled || reason == DISABLED_NONE || reason == DISABLED_USER)
        return;
    const bool is_over = reason == DISABLED_ENDED || reason == DISABLED_MAX_RUNS;
    const bool has_same_runs = !moves_due_times && job->spec.rules.max_runs == present->spec.rules.max_runs;
    if (is_over ? !has_same_runs : !is_unchanged)
        return;
    job->spec.enabled = false;
    warnings_add(warnings, "stays_disabled", "/enabled", "the job stays disabled (%s); enable it to start it again",
                 disabled_reason_name(reason));
}
