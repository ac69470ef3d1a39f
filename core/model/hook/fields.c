#include "model/hook/fields.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "lib/base/secret_reference.h"
#include "model/values.h"
#include "state/calls/calls.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define SOURCE_FORMS "a JSON pointer such as /repository/name, or a header such as X-GitHub-Event"

/* --- the order of events --- */

/* Whether the job limits its concurrent runs itself. A stored or exported job has `max_concurrent` even if its author
 * gave none, so a hook that it has already keeps its behaviour. */
static bool has_own_limit(const cJSON *input, const cJSON *stored)
{
    const bool gains_hook = stored != NULL && json_get(stored, "hook") == NULL;
    if (gains_hook && json_get_int(input, "max_concurrent", 0) == JOB_CONCURRENT_MAX)
        return false;
    return json_get_given(input, "max_concurrent") != NULL;
}

static bool imply_order(cJSON *input, const cJSON *stored)
{
    const bool allows_overlap = strcasecmp(json_get_text(input, "concurrency"), "allow") == 0;
    if (allows_overlap || has_own_limit(input, stored))
        return true;

    cJSON *hook = json_get(input, "hook");
    if (cJSON_IsTrue(hook)) {
        cJSON_DeleteItemFromObjectCaseSensitive(input, "hook");
        hook = cJSON_AddObjectToObject(input, "hook");
    }
    if (!cJSON_IsObject(hook) || json_get_given(hook, "in_order") != NULL)
        return hook != NULL;
    cJSON_DeleteItemFromObjectCaseSensitive(hook, "in_order");
    return cJSON_AddTrueToObject(hook, "in_order") != NULL;
}

void hook_drop_implied(cJSON *base, const cJSON *patch)
{
    cJSON *hook = json_get(base, "hook");
    const bool gives_policy = json_get(patch, "concurrency") != NULL;
    const bool gives_limit = json_get_int(patch, "max_concurrent", JOB_CONCURRENT_MAX) != JOB_CONCURRENT_MAX;
    if (json_has_string(patch, "concurrency", "allow") || gives_limit)
        cJSON_DeleteItemFromObjectCaseSensitive(hook, "in_order");

    const bool asks_for_default = gives_policy || cJSON_IsNull(json_get(json_get(patch, "hook"), "in_order"));
    const bool has_default_limit =
        json_get_int(base, "max_concurrent", 0) == JOB_CONCURRENT_MAX && json_get(base, "each") == NULL;
    if (hook != NULL && asks_for_default && has_default_limit)
        cJSON_DeleteItemFromObjectCaseSensitive(base, "max_concurrent");
}

/* --- the input --- */

cJSON *hook_filter_excluded(const cJSON *entry)
{
    return cJSON_IsObject(entry) && cJSON_GetArraySize(entry) == 1 ? json_get(entry, "not") : NULL;
}

bool hook_prepare(cJSON *input, const cJSON *stored)
{
    cJSON *hook = json_get_given(input, "hook"), *entry, *value;
    if (hook == NULL)
        return true;
    scalar_make_bool(hook);
    if (cJSON_IsFalse(hook)) {
        cJSON_DeleteItemFromObjectCaseSensitive(input, "hook");
        return true;
    }
    bool done = json_get(hook, "key") == NULL || scalar_make_text(json_get(hook, "key"));
    cJSON_ArrayForEach(entry, json_get(hook, "filter")) {
        cJSON *values = hook_filter_excluded(entry) != NULL ? hook_filter_excluded(entry) : entry;
        done = done && scalar_make_text(values);
        cJSON_ArrayForEach(value, values)
            done = done && scalar_make_text(value);
    }
    if (done)
        done = imply_order(input, stored);
    if (json_get_given(input, "schedule") != NULL || json_get_given(input, "depends_on") != NULL)
        return done;
    cJSON_DeleteItemFromObjectCaseSensitive(input, "schedule");
    return done && cJSON_AddStringToObject(input, "schedule", "@manually") != NULL;
}

/* --- members --- */

/* A header needs a dash, so that a pointer without its slash is refused. */
static bool is_source(const char *text)
{
    if (text == NULL || strlen(text) > HOOK_TEXT_MAX)
        return false;
    if (text[0] != '/')
        return text[strspn(text, ALPHANUMERIC "-_")] == '\0' && strchr(text, '-') != NULL;
    for (; (text = strchr(text, '~')) != NULL; text++)
        if (text[1] != '0' && text[1] != '1')
            return false;
    return true;
}

bool hook_secret_name(const cJSON *hook, char ret[JOB_NAME_TEXT_SIZE])
{
    const char *at = json_get_text(hook, "secret");
    const struct secret_piece piece = secret_next(&at);
    if (piece.kind != SECRET_REFERENCE || strcmp(piece.reference, "var") != 0 || *at != '\0' ||
        piece.size > JOB_NAME_MAX)
        return false;
    (void)snprintf(ret, JOB_NAME_TEXT_SIZE, "%.*s", (int)piece.size, piece.text); /* fits */
    return true;
}

/* Only a variable, so that no document has the secret, and no request waits for a file. */
static void read_secret(const struct fields *hook, struct json_writer *out)
{
    char name[JOB_NAME_TEXT_SIZE];
    if (field_get(hook, "secret") == NULL)
        return;
    if (hook_secret_name(hook->object, name))
        json_member_string(out, "secret", json_get_text(hook->object, "secret"));
    else
        field_refuse(hook, "secret",
                     "must be ${var:NAME}; store the secret with `chronosctl variable set NAME --secret`");
}

static bool is_filter_value(const cJSON *value)
{
    const char *text = cJSON_GetStringValue(value), *star = text != NULL ? strchr(text, '*') : NULL;
    return text != NULL && strlen(text) <= HOOK_TEXT_MAX && (star == NULL || star[1] == '\0') &&
           !secret_text_has_reference(text);
}

static bool are_filter_values(const cJSON *values)
{
    const cJSON *value;
    if (!cJSON_IsArray(values))
        return is_filter_value(values);
    cJSON_ArrayForEach(value, values)
        if (!is_filter_value(value))
            return false;
    return values->child != NULL && cJSON_GetArraySize(values) <= HOOK_FILTER_MAX;
}

/* Its object is NULL if the value is no map. */
static struct fields entries_of(const struct fields *hook, const char *key, const char *prefix)
{
    const cJSON *given = field_get(hook, key);
    return (struct fields){.object = cJSON_IsObject(given) ? given : NULL, .prefix = prefix, .errors = hook->errors};
}

static void check_filter(const struct fields *hook)
{
    const struct fields filter = entries_of(hook, "filter", "/hook/filter");
    const cJSON *values;
    cJSON_ArrayForEach(values, filter.object) {
        const cJSON *excluded = hook_filter_excluded(values);
        if (!is_source(values->string))
            field_refuse(&filter, values->string, "is not " SOURCE_FORMS);
        else if (!are_filter_values(excluded != NULL ? excluded : values))
            field_refuse(&filter, values->string,
                         "must be 1 to %d texts of at most %d bytes, with no reference, and \"*\" only at the end; "
                         "{not: TEXTS} excludes them",
                         HOOK_FILTER_MAX, HOOK_TEXT_MAX);
    }
}

static void check_params(const struct fields *hook, const struct job_rules *rules)
{
    const struct fields params = entries_of(hook, "params", "/hook/params");
    const cJSON *source;
    struct value ignored;
    cJSON_ArrayForEach(source, params.object) {
        const bool is_whole = json_has_string(params.object, source->string, HOOK_WHOLE_BODY);
        if (!value_names_have(rules->param_names, source->string))
            field_refuse(&params, source->string, "the job has no such parameter; declare it in \"params\"");
        else if (!is_whole && !is_source(cJSON_GetStringValue(source)))
            field_refuse(&params, source->string, "must be \"" HOOK_WHOLE_BODY "\", " SOURCE_FORMS);
    }
    for (const char *name = NULL; (name = texts_next(rules->param_names, name)) != NULL;)
        if (cJSON_GetObjectItem(params.object, name) == NULL && !values_find(rules->params, name, &ignored))
            field_refuse(hook, "params", "gives no value to \"%s\", which has no default", name);
}

static void read_key(const struct fields *hook, struct json_writer *out)
{
    const char *key = field_string(hook, "key", NULL);
    if (key == NULL)
        return;
    if (key[0] == '/' ? is_source(key)
                      : key[0] != '\0' && strlen(key) <= HOOK_TEXT_MAX && !secret_text_has_reference(key))
        json_member_string(out, "key", key);
    else
        field_refuse(hook, "key", "must be a JSON pointer, or a text of 1 to %d bytes with no reference",
                     HOOK_TEXT_MAX);
}

void hook_read(const struct fields *document, struct job_document *job, const struct job_target *to)
{
    struct json_writer *out = to->out;
    struct fields hook;
    struct job_rules *rules = &job->spec.rules;
    if (!job_group_open(document, "/hook", &hook))
        return;
    const char *obstacle = calls_obstacle(rules, job->spec.placement == PLACEMENT_ALL);
    if (rules->ping_grace_ms > 0)
        field_refuse(document, "hook", "cannot be combined with \"ping\": the work runs elsewhere");
    else if (obstacle != NULL)
        field_refuse(document, "hook",
                     "a job with %s takes no calls; give the hook to a parent job with \"calls: {dependents: true}\", "
                     "and name that job in depends_on of this one%s",
                     obstacle, rules->is_autonomous ? ", without \"autonomous\"" : "");
    else
        rules->has_hook = 1;
    if (!rules->has_hook)
        return;
    job->given_url = cJSON_GetStringValue(field_get(document, "hook_url"));
    json_key(out, "hook");
    json_object_begin(out);
    read_secret(&hook, out);
    (void)job_group_copy(&hook, to);
    check_filter(&hook);
    check_params(&hook, rules);
    read_key(&hook, out);
    json_object_end(out);
}

/* --- the scope --- */

struct bytes hook_scope_encode(const struct scope *scope, char out[HOOK_SCOPE_SIZE])
{
    char *tags = stpcpy(out, scope->name_prefix) + 1;
    memcpy(tags, scope->tags, scope->tags_size);
    return (struct bytes){out, (size_t)(tags - out) + scope->tags_size};
}

struct scope hook_scope_decode(struct bytes bytes)
{
    const char *text = bytes.data;
    struct scope scope = {.tags_size = 0};
    if (bytes.size == 0 || text[bytes.size - 1] != '\0')
        return scope;
    const size_t prefix_size = strlen(text) + 1;
    if (prefix_size > sizeof scope.name_prefix || bytes.size - prefix_size > sizeof scope.tags)
        return scope;
    scope.tags_size = (uint32_t)(bytes.size - prefix_size);
    memcpy(scope.name_prefix, text, prefix_size);
    memcpy(scope.tags, text + prefix_size, scope.tags_size);
    return scope;
}
