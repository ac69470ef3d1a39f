#include "api/job_scope.h"

#include <stdio.h>
#include <string.h>

#include "api/jobs.h"
#include "state/members.h"

static struct bytes tags_of(const struct scope *scope)
{
    return (struct bytes){scope->tags, scope->tags_size};
}

static bool has_name(const struct scope *scope, const char *name)
{
    return strncmp(name, scope->name_prefix, strlen(scope->name_prefix)) == 0 && !job_name_is_hidden(name);
}

bool scope_has_job(struct state_view *view, uint64_t serial, const struct scope *scope)
{
    struct job_spec spec;
    struct error ignored; /* whoever needs the row reports the error */
    if (scope_is_all(scope))
        return true;
    return state_get_spec(view, serial, &spec, &ignored) == STATUS_OK && has_name(scope, spec.name) &&
           state_selects_job(view, serial, (struct bytes){NULL, 0}, tags_of(scope));
}

/* The execution is the last parameter of both "/executions/:execution" and "/jobs/:job/executions/:execution". */
enum status execution_parse(const struct route_match *match, struct id *ret, struct error *err)
{
    struct bytes text = match->params[match->param_count - 1];
    if (id_parse(EXECUTION_ID_PREFIX, text.data, text.size, ret))
        return STATUS_OK;
    return error_set(err, STATUS_NOT_FOUND,
                     "\"%.*s\" is not the id of an execution: " EXECUTION_ID_PREFIX "... and 26 digits",
                     (int)(text.size < 64 ? text.size : 64), (const char *)text.data);
}

enum status execution_missing(const struct id *execution, struct error *err)
{
    char text[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, execution, text);
    return error_set(err, STATUS_NOT_FOUND, "no execution %s; retention may have deleted it", text);
}

bool scope_has_run(struct state_view *view, const struct id *execution, const struct scope *scope)
{
    static _Thread_local struct open_run open;
    struct execution_row ended;
    struct error ignored; /* as above */
    if (scope_is_all(scope))
        return true;
    if (state_get_open(view, execution, &open, &ignored) == STATUS_OK)
        return scope_has_job(view, open.serial, scope);
    return state_get_execution(view, execution, &ended, &ignored) == STATUS_OK &&
           scope_has_job(view, ended.serial, scope);
}

static const char *text_of(const cJSON *object, const char *key)
{
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(object, key);
    return cJSON_IsString(value) ? value->valuestring : NULL;
}

/* The value that `tags` has for the key of "key=value"; NULL: none. */
static const char *value_for(const cJSON *tags, const char *tag)
{
    char key[JOB_TAG_KEY_MAX + 1];
    (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(tag, "="), tag);
    return text_of(tags, key);
}

static const char *value_of(const char *tag)
{
    return strchr(tag, '=') + 1;
}

bool scope_has_document(const struct scope *scope, const cJSON *document)
{
    const char *name = text_of(document, "name");
    return scope_is_all(scope) || (name != NULL && !job_name_is_hidden(name) &&
                                   scope_matches(scope, name, cJSON_GetObjectItemCaseSensitive(document, "tags")));
}

enum status scope_lookup(struct state_view *view, struct bytes text, const struct scope *scope, struct id *ret,
                         struct error *err)
{
    struct job_row row;
    struct id id;
    enum status status = job_lookup(view, text, &id, err);
    if (status == STATUS_OK && !scope_is_all(scope)) {
        status = state_get_job(view, &id, &row, err);
        if (status == STATUS_OK && !scope_has_job(view, row.serial, scope))
            status = job_missing(text, err);
    }
    if (status == STATUS_OK)
        *ret = id;
    return status;
}

/* --- paths --- */

static enum status check_run(struct state_view *view, const struct route_match *match, const struct scope *scope,
                             struct error *err)
{
    struct id execution;
    enum status status = execution_parse(match, &execution, err);
    if (status == STATUS_OK && !scope_has_run(view, &execution, scope))
        status = execution_missing(&execution, err);
    return status;
}

enum status scope_check_path(const struct api *api, struct route_match *match, char id_text[ID_TEXT_SIZE],
                             struct error *err)
{
    static const char jobs[] = "/api/v1/jobs/:job", runs[] = "/api/v1/executions/:execution";
    const struct scope *scope = &api->caller.scope;
    const char *pattern = match->route->pattern;
    struct state_view view;
    struct id job;
    const bool has_job = strncmp(pattern, jobs, sizeof jobs - 1) == 0;
    if (scope_is_all(scope) || (!has_job && strncmp(pattern, runs, sizeof runs - 1) != 0))
        return STATUS_OK;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    bool is_there = has_job && job_lookup(&view, match->params[0], &job, err) == STATUS_OK;
    if (is_there)
        status = scope_lookup(&view, match->params[0], scope, &job, err);
    else if (!has_job)
        status = check_run(&view, match, scope, err);
    state_view_end(&view);
    if (status == STATUS_OK && is_there) {
        id_format(JOB_ID_PREFIX, &job, id_text);
        match->params[0] = (struct bytes){id_text, strlen(id_text)};
    }
    return status;
}

/* --- pauses --- */

/* Names of deleted jobs count for nothing. */
static enum pause_reach reach_of_names(struct state_view *view, const struct scope *scope, const cJSON *jobs)
{
    const cJSON *job;
    uint32_t own = 0;
    cJSON_ArrayForEach(job, jobs) {
        struct job_row row;
        struct error ignored;
        struct id id;
        const char *name = cJSON_IsString(job) ? job->valuestring : "";
        if (job_lookup(view, (struct bytes){name, strlen(name)}, &id, &ignored) != STATUS_OK ||
            state_get_job(view, &id, &row, &ignored) != STATUS_OK)
            continue;
        if (!scope_has_job(view, row.serial, scope))
            return PAUSE_OUTSIDE;
        own++;
    }
    return own > 0 ? PAUSE_WITHIN : PAUSE_OUTSIDE;
}

enum pause_reach scope_reach(struct state_view *view, const struct scope *scope, const cJSON *pause)
{
    const cJSON *jobs = cJSON_GetObjectItemCaseSensitive(pause, "jobs");
    const cJSON *tags = cJSON_GetObjectItemCaseSensitive(pause, "tags");
    enum pause_reach reach = scope->name_prefix[0] == '\0' ? PAUSE_WITHIN : PAUSE_BEYOND;
    if (scope_is_all(scope))
        return PAUSE_WITHIN;
    if (cJSON_GetArraySize(jobs) > 0)
        return reach_of_names(view, scope, jobs);
    for (const char *tag = NULL; (tag = texts_next(tags_of(scope), tag)) != NULL;) {
        const char *value = value_for(tags, tag);
        if (value == NULL)
            reach = PAUSE_BEYOND;
        else if (strcmp(value, value_of(tag)) != 0)
            return PAUSE_OUTSIDE;
    }
    return reach;
}

bool scope_sees_pause(struct state_view *view, const char *id, const struct scope *scope)
{
    struct resource_row row;
    struct error ignored; /* the list of pauses reports it */
    if (state_get_resource(view, RESOURCE_PAUSE, id, &row, &ignored) != STATUS_OK)
        return false;
    cJSON *pause = cJSON_ParseWithLength(row.document.data, row.document.size);
    bool is_seen = pause != NULL && scope_reach(view, scope, pause) != PAUSE_OUTSIDE;
    cJSON_Delete(pause);
    return is_seen;
}
