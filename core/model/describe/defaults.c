/* Takes the defaults from the table of fields, and from the settings where a row names a configuration key. */
#include "model/describe/defaults.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "model/values.h"
#include "state/sets/sets.h"

#define PROCESS_EXECUTORS " shell container kubernetes ssh systemd "

bool executor_runs_process(const char *executor)
{
    return command_is_among(executor, PROCESS_EXECUTORS);
}

int64_t job_default_time_limit_ms(const struct scheduler_settings *settings)
{
    enum { HOUR_MS = 60 * 60 * 1000 };
    return settings->execution_timeout_ms < 0 ? HOUR_MS : settings->execution_timeout_ms;
}

int64_t job_last_retry_delay_ms(const struct job_retry *retry)
{
    const int64_t most_ms = job_field_find("/retry_policy", "max_interval")->most;
    int64_t delay_ms = retry->initial_interval_ms;
    for (uint32_t attempt = 2; attempt < retry->max_attempts && delay_ms < most_ms; attempt++)
        delay_ms = delay_ms * retry->multiplier_thousandths / 1000;
    return delay_ms < most_ms ? delay_ms : most_ms;
}

void job_spec_set_defaults(struct job_spec *spec, const struct scheduler_settings *settings)
{
    spec->timeout_ms = job_default_time_limit_ms(settings);
    spec->concurrency = CONCURRENCY_FORBID;
    spec->max_concurrent = JOB_CONCURRENT_MAX;
    spec->missed_policy = (enum missed_policy)settings->missed_run_policy;
    spec->catchup_window_ms = settings->catchup_window_ms;
    spec->catchup_limit = settings->catchup_limit;
    spec->on_node_loss = NODE_LOSS_RETRY_POLICY;

    const struct retry_policy *retry = &settings->retry;
    spec->retry = (struct job_retry){.max_attempts = retry->max_attempts,
                                     .initial_interval_ms = retry->initial_interval_ms,
                                     .max_interval_ms = retry->max_interval_ms,
                                     .multiplier_thousandths = retry->multiplier_thousandths,
                                     .jitter_thousandths = retry->jitter_thousandths};
}

/* --- the document of defaults --- */

static void write_default(const struct job_field *field, const struct job_spec *spec, struct json_writer *out)
{
    static const char section[] = "scheduler.";
    const bool is_configured = strncmp(field->standard, section, sizeof section - 1) == 0;
    const bool is_json =
        field->value == JOB_VALUE_BOOLEAN || field->value == JOB_VALUE_NUMBER || field->value == JOB_VALUE_DECIMAL;

    if (strcmp(field->standard, "scheduler.timezone") == 0) {
        json_member_string(out, field->name, spec->timezone);
    } else if (is_configured) {
        job_value_write(field, job_value_get(field, spec), out);
    } else if (is_json) {
        json_key(out, field->name);
        json_raw(out, field->standard, strlen(field->standard));
    } else {
        json_member_string(out, field->name, field->standard);
    }
}

static void write_defaults(const char *parent, const struct job_spec *spec, struct json_writer *out)
{
    json_object_begin(out);
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++) {
        if (!job_field_is_in(field, parent))
            continue;

        if (field->value == JOB_VALUE_GROUP) {
            char pointer[ERROR_FIELD_SIZE];
            (void)snprintf(pointer, sizeof pointer, "%s/%s", parent, field->name);
            json_key(out, field->name);
            write_defaults(pointer, spec, out);
        } else if (field->standard != NULL) {
            write_default(field, spec, out);
        }
    }
    json_object_end(out);
}

cJSON *job_default_document(const struct scheduler_settings *settings)
{
    struct job_spec spec = {.enabled = true};
    job_spec_set_defaults(&spec, settings);
    if (settings->execution_timeout_ms < 0)
        spec.timeout_ms = 0; /* It is that of a command. */
    (void)snprintf(spec.timezone, sizeof spec.timezone, "%s", settings->timezone);

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    struct json_writer out = json_writer_on(&text);
    write_defaults("", &spec, &out);

    cJSON *defaults = NULL;
    struct error ignored; /* The text is valid unless memory ran out. */
    const enum status status = json_parse(text.data, text.size, &defaults, &ignored);
    return status == STATUS_OK ? defaults : NULL;
}

/* --- differences --- */

/* `job` may have the shorthand of its executor. */
static bool has_executor(const cJSON *job, const char *executors, const char *shorthands)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, job)
        if (command_is_among(member->string, shorthands))
            return true;
    return command_is_among(json_get_text(job, "executor"), executors);
}

static void choose_default_timeout(const cJSON *job, cJSON *defaults)
{
    const bool has_limit = has_executor(job, " http sql smtp mqtt ", " webhook sql mqtt ping ") ||
                           json_has_true(json_get(job, "rollout"), "reboots");
    if (has_limit)
        (void)cJSON_SetValuestring(json_get(defaults, "timeout"), "1h"); /* A shorter text needs no memory. */
    else if (!has_executor(job, PROCESS_EXECUTORS, " command container kubernetes ssh unit "))
        cJSON_DeleteItemFromObjectCaseSensitive(defaults, "timeout"); /* Only a node knows whether it is a program. */
}

bool job_field_is_empty(const cJSON *value)
{
    const struct job_field *field = job_field_lookup("", value->string);
    if (cJSON_IsNull(value))
        return true;
    if (field == NULL)
        return false;
    if (cJSON_IsString(value))
        return value->valuestring[0] == '\0';

    const bool turns_feature_on = field->may_be_true || strcmp(field->name, "ping") == 0;
    const bool is_container = cJSON_IsArray(value) || cJSON_IsObject(value);
    return is_container && value->child == NULL && !turns_feature_on;
}

/* -1: the value is no duration. */
static int64_t duration_of(const cJSON *value)
{
    const char *text = cJSON_GetStringValue(value);
    if (text == NULL)
        return -1;

    int64_t ms = 0;
    struct error ignored;
    const enum status status = duration_parse(text, strlen(text), &ms, &ignored);
    return status == STATUS_OK ? ms : -1;
}

static bool equals_default(const cJSON *value, const cJSON *defaults)
{
    const cJSON *standard = json_get(defaults, value->string);
    if (cJSON_Compare(value, standard, true))
        return true;

    /* A draft can spell a duration in another way, such as 600s for 10m. */
    const int64_t standard_ms = duration_of(standard);
    return standard_ms >= 0 && duration_of(value) == standard_ms;
}

/* Deletes the defaults that another field of the job changes. The job then keeps its own value, whatever that is. */
static void drop_followers(const cJSON *job, cJSON *defaults)
{
    if (json_has_true(job, "own_timezone")) /* a step has no default zone */
        cJSON_DeleteItemFromObjectCaseSensitive(defaults, "timezone");

    if (json_has_true(job, "every_run_counts"))
        cJSON_DeleteItemFromObjectCaseSensitive(defaults, "concurrency");
    if (cJSON_IsFalse(json_get(job, "every_run_counts"))) /* the step would inherit it */
        cJSON_DeleteItemFromObjectCaseSensitive(defaults, "every_run_counts");

    const int64_t grace_ms = duration_of(json_get(json_get(job, "ping"), "grace"));
    if (grace_ms > duration_of(json_get(defaults, "timeout")))
        cJSON_DeleteItemFromObjectCaseSensitive(defaults, "timeout");

    const cJSON *hook = json_get_given(job, "hook");
    const bool is_parallel_hook = hook != NULL && json_get(hook, "in_order") == NULL;
    if (is_parallel_hook && !json_has_string(job, "concurrency", "allow"))
        cJSON_DeleteItemFromObjectCaseSensitive(defaults, "max_concurrent");

    cJSON *retry = json_get(defaults, "retry_policy");
    const cJSON *multiplier = json_get(json_get(job, "retry_policy"), "multiplier");
    if (multiplier != NULL && !equals_default(multiplier, retry))
        cJSON_DeleteItemFromObjectCaseSensitive(retry, "max_interval");
}

static cJSON *defaults_for(const cJSON *job, const struct scheduler_settings *settings)
{
    cJSON *defaults = job_default_document(settings);
    if (defaults == NULL)
        return NULL;

    if (settings->execution_timeout_ms < 0)
        choose_default_timeout(job, defaults);
    if (cJSON_GetArraySize(json_get(job, "each")) > 0)
        (void)cJSON_SetNumberHelper(json_get(defaults, "max_concurrent"), SETS_CONCURRENT_DEFAULT);
    drop_followers(job, defaults);
    return defaults;
}

static void drop_equal(cJSON *group, const cJSON *defaults)
{
    for (cJSON *value = group->child, *next; value != NULL; value = next) {
        next = value->next;
        if (equals_default(value, defaults))
            cJSON_Delete(cJSON_DetachItemViaPointer(group, value));
    }
}

cJSON *job_without_defaults(const cJSON *job, const struct scheduler_settings *settings)
{
    auto_json cJSON *defaults = defaults_for(job, settings);
    if (defaults == NULL)
        return NULL;
    cJSON *copy = cJSON_Duplicate(job, true);
    if (copy == NULL)
        return NULL;

    for (cJSON *value = copy->child, *next; value != NULL; value = next) {
        next = value->next;
        const struct job_field *field = job_field_lookup("", value->string);

        /* A group without a default stays whole, because only a job that asks for it has it. */
        const bool has_default = field != NULL && field->standard != NULL;
        if (has_default && cJSON_IsObject(value))
            drop_equal(value, json_get(defaults, field->name));

        const bool is_default = has_default && equals_default(value, defaults);
        if (is_default || job_field_is_empty(value))
            cJSON_Delete(cJSON_DetachItemViaPointer(copy, value));
    }
    return copy;
}

cJSON *job_non_default(const cJSON *job, const struct scheduler_settings *settings)
{
    auto_json cJSON *defaults = job_default_document(settings);
    auto_json cJSON *own = job_without_defaults(job, settings);
    if (defaults == NULL || own == NULL)
        return NULL;
    cJSON *pointers = cJSON_CreateArray();
    if (pointers == NULL)
        return NULL;

    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++) {
        const char *group = field->parent != NULL ? field->parent + 1 : NULL;
        const cJSON *value = json_get_given(group != NULL ? json_get(own, group) : own, field->name);
        if (value == NULL || field->value == JOB_VALUE_ANSWER)
            continue;
        if (group != NULL && equals_default(value, json_get(defaults, group)))
            continue;

        char pointer[ERROR_FIELD_SIZE];
        (void)snprintf(pointer, sizeof pointer, "%s/%s", group != NULL ? field->parent : "", field->name);
        if (!cJSON_AddItemToArray(pointers, cJSON_CreateString(pointer))) {
            cJSON_Delete(pointers);
            return NULL;
        }
    }
    return pointers;
}
