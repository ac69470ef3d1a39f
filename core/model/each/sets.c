#include "model/each/sets.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/json_get.h"
#include "lib/base/value_reference.h"
#include "model/each/steps.h"
#include "state/rows/members.h"
#include "state/sets/sets.h"

/* --- the input --- */

static bool has_sets(const cJSON *job)
{
    const cJSON *each = json_get(job, "each");
    return cJSON_IsString(each) || (cJSON_IsArray(each) && each->child != NULL);
}

/* sets_read refuses the names that this leaves out. */
static bool declare_names(cJSON *input)
{
    const cJSON *set, *member;
    cJSON_DeleteItemFromObjectCaseSensitive(input, "params");
    cJSON *params = cJSON_AddObjectToObject(input, "params");
    int count = 0;
    cJSON_ArrayForEach(set, json_get(input, "each"))
        cJSON_ArrayForEach(member, set) {
            const char *name = member->string;
            if (name == NULL || count == JOB_PARAMS_MAX || cJSON_GetObjectItem(params, name) != NULL ||
                !value_reference_is_name((struct bytes){name, strlen(name)}))
                continue;
            if (cJSON_AddObjectToObject(params, name) == NULL)
                return false;
            count++;
        }
    return params != NULL;
}

/* A stored job has a value for max_concurrent, and a patch or a form sends it back. */
static bool has_old_default(const cJSON *input, const cJSON *stored)
{
    return stored != NULL && !has_sets(stored) && json_get_int(stored, "max_concurrent", 0) == JOB_CONCURRENT_MAX &&
           json_get_int(input, "max_concurrent", 0) == JOB_CONCURRENT_MAX;
}

bool sets_prepare(cJSON *input, const cJSON *stored, struct warnings *warnings)
{
    if (!has_sets(input))
        return true;
    if (has_old_default(input, stored)) {
        warnings_add(warnings, "value_implied", "/max_concurrent", "is now %d, the default with \"each\"",
                     SETS_CONCURRENT_DEFAULT);
        cJSON_DeleteItemFromObjectCaseSensitive(input, "max_concurrent");
    }
    if (json_get_given(input, "max_concurrent") == NULL) {
        cJSON_DeleteItemFromObjectCaseSensitive(input, "max_concurrent");
        if (cJSON_AddNumberToObject(input, "max_concurrent", SETS_CONCURRENT_DEFAULT) == NULL)
            return false;
    }
    return json_get_given(input, "params") != NULL || declare_names(input);
}

/* --- the sets --- */

struct reading {
    const struct fields *document;
    const struct params *params;
    bool needs_all;
    struct job_document *job;
    struct buffer values;          /* of the present set */
    uint64_t works[JOB_SETS_MAX];  /* values_key of each set, without the values that equal their defaults */
    bool is_named[JOB_PARAMS_MAX]; /* by params_rank: it is in `set_names` */
};

/* The pointer counts from 0, and the message from 1, as people do. */
static void refuse_set(const struct reading *r, uint32_t index, const char *member, const char *message)
{
    char pointer[ERROR_FIELD_SIZE + sizeof "/each/1000"];
    (void)snprintf(pointer, sizeof pointer, "/each/%u%.100s", index, member);
    field_errors_add(r->document->errors, pointer, "set %u: %s", index + 1, message);
}

static void refuse_repeat(struct reading *r, uint32_t index)
{
    char message[ERROR_MESSAGE_SIZE];
    uint32_t first = 0;
    params_mark_distinct(r->params, &r->values);
    r->works[index] = values_key(buffer_bytes(&r->values));
    while (r->works[first] != r->works[index])
        first++;
    if (first == index)
        return;
    (void)snprintf(message, sizeof message, "has the same values as set %u, so its work would be done twice%s",
                   first + 1, params_use_distinct(r->params) ? "; values with distinct: false do not count" : "");
    refuse_set(r, index, "", message);
}

/* Whether an earlier set had it. Notes it. */
static bool has_name(struct reading *r, const char *name)
{
    bool *is_named = &r->is_named[params_rank(r->params, name)];
    const bool was_named = *is_named;
    *is_named = true;
    return was_named;
}

static enum status read_set(struct reading *r, const cJSON *set, uint32_t index)
{
    struct buffer *names = &r->job->values.set_names;
    struct error err;
    const enum status status = cJSON_IsObject(set) ? params_read(r->params, set, r->needs_all, &r->values, &err)
                                                   : error_set_field(&err, STATUS_INVALID, "/params",
                                                                     "must be a map of values, such as {region: eu}");
    if (status == STATUS_INVALID)
        refuse_set(r, index, err.field + strlen("/params"), err.message);
    if (status)
        return status;
    refuse_repeat(r, index);
    params_mark_set(r->params, &r->values);
    for (struct value value = {.name = NULL}; values_next(buffer_bytes(&r->values), &value);)
        if (value.is_distinct && !has_name(r, value.name))
            texts_add(names, value.name);
    sets_add(&r->job->values.sets, buffer_bytes(&r->values));
    return STATUS_OK;
}

void sets_write(struct bytes sets, struct json_writer *out)
{
    json_key(out, "each");
    json_array_begin(out);
    for (struct value_set set = {.key = 0}; sets_next(sets, &set);)
        values_write_object(out, set.values);
    json_array_end(out);
}

/* False: the job has no sets. */
static bool check_list(const struct fields *document, const cJSON *list)
{
    const char *why = NULL;
    if (list == NULL)
        return false;
    if (cJSON_IsString(list) && value_reference_is_in((struct bytes){list->valuestring, strlen(list->valuestring)}))
        why = "an output needs the job that gives it in \"depends_on\"";
    else if (!cJSON_IsArray(list))
        why = "must be a list of maps, such as [{region: eu}, {region: us}]";
    else if (list->child == NULL)
        why = "has no set, so the job would never run; add one, or remove \"each\"";
    if (why != NULL)
        field_refuse(document, "each", "%s", why);
    else if (cJSON_GetArraySize(list) > JOB_SETS_MAX)
        field_refuse(document, "each", "has %d sets, and a job can have %d", cJSON_GetArraySize(list), JOB_SETS_MAX);
    return why == NULL && cJSON_GetArraySize(list) <= JOB_SETS_MAX;
}

bool sets_read(const struct fields *document, const struct params *params, bool needs_all, struct job_document *job,
               struct json_writer *out)
{
    const cJSON *list = field_get(document, "each");
    struct job_rules *rules = &job->spec.rules;
    if (rules->fans_out)
        return steps_read_list(document, params, job, out);
    if (!check_list(document, list))
        return true;
    struct reading r = {.document = document, .params = params, .needs_all = needs_all, .job = job};
    enum status status = STATUS_OK;
    buffer_init(&r.values, RUN_PARAMS_BYTES_MAX);
    buffer_init(&job->values.sets, JOB_DOCUMENT_MAX);
    buffer_init(&job->values.set_names, JOB_DOCUMENT_MAX);
    for (const cJSON *set = list->child; set != NULL && !status && !job->values.sets.failed; set = set->next)
        status = read_set(&r, set, (uint32_t)rules->set_count++);
    buffer_deinit(&r.values);
    if (job->values.sets.failed == STATUS_TOO_LARGE)
        field_refuse(document, "each", "is larger than %d KiB", JOB_DOCUMENT_MAX / 1024);
    else if (job->values.sets.size + (size_t)rules->set_count * params_defaults(params).size > SETS_VALUES_BYTES_MAX)
        field_refuse(document, "each",
                     "is larger than %d MiB with the defaults of each set; move long defaults into the config",
                     SETS_VALUES_BYTES_MAX >> 20);
    rules->sets = buffer_bytes(&job->values.sets);
    rules->set_names = texts_of(&job->values.set_names);
    sets_write(rules->sets, out);
    return status != STATUS_NO_MEMORY && job->values.sets.failed != STATUS_NO_MEMORY && !job->values.set_names.failed;
}
