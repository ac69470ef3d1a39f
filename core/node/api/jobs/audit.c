#include "node/api/jobs/audit.h"

#include <string.h>

#include "node/api/request/answer.h"
#include "model/dependencies.h"
#include "node/job/masks.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"

/* Writes the id into `id`. */
static struct audit_target target_of(const struct job_change *change, char id[ID_TEXT_SIZE])
{
    id_format(JOB_ID_PREFIX, change->job, id);
    return (struct audit_target){"job", id, NULL, change->name};
}

/* --- new jobs: most changes, so their text is not parsed --- */

enum { REST_USUAL_SIZE = 32 };

/* Appends a member list without its braces. */
static void append_rest(const struct job_after *job, struct buffer *out)
{
    out->size--; /* removes the closing brace */
    buffer_append_string(out, job->enabled ? ",\"enabled\":true" : ",\"enabled\":false");
    cJSON *depends = job->depends.size > 0 ? depends_list(NULL, job->depends) : NULL; /* ids, which stay right */
    if (depends != NULL) {
        buffer_append_string(out, ",\"depends_on\":");
        json_print(out, depends);
    }
    cJSON_Delete(depends);
    buffer_append_char(out, '}');
}

bool job_audit_shows_document(const struct api *api, const struct job_after *job)
{
    return job->depends.size == 0 && job->document.size + REST_USUAL_SIZE <= AUDIT_VALUE_MAX &&
           !masks_needed(api->config.registry, job->document, PLUGIN_READER_KNOWN);
}

struct audit_entry job_audit_shown(const struct job_change *change)
{
    char id[ID_TEXT_SIZE];
    const struct audit_target target = target_of(change, id);
    return audit_describe_new(change->api, change->action, &target, (struct bytes){NULL, 0});
}

static struct audit_entry describe_new(const struct job_change *change, const struct job_after *job)
{
    const struct plugin_registry *registry = change->api->config.registry;
    char id[ID_TEXT_SIZE];
    struct buffer shown;
    struct error ignored; /* a lack of memory: the row has no document */
    buffer_init(&shown, API_ANSWER_MAX);
    buffer_expect(&shown, job->document.size + REST_USUAL_SIZE);
    if (!masks_needed(registry, job->document, PLUGIN_READER_KNOWN))
        buffer_append(&shown, job->document.data, job->document.size);
    else if (masks_append(registry, job->document, PLUGIN_READER_KNOWN, &shown, &ignored) != STATUS_OK)
        buffer_clear(&shown);
    if (shown.size > 0)
        append_rest(job, &shown);
    const struct audit_target target = target_of(change, id);
    struct audit_entry entry =
        audit_describe_new(change->api, change->action, &target,
                           shown.failed == STATUS_OK ? buffer_bytes(&shown) : (struct bytes){NULL, 0});
    buffer_deinit(&shown);
    return entry;
}

/* --- other changes --- */

/* Adds what a stored document lacks. The result borrows from `side`, and is empty after a lack of memory. */
static struct audit_side side_of(const struct api *api, struct job_side *side, bool enabled, struct bytes depends)
{
    if (!job_side_complete(side, api->config.registry, enabled, NULL, depends))
        return (struct audit_side){NULL, NULL};
    return (struct audit_side){side->members, side->masked};
}

struct audit_entry job_audit_edit(const struct job_change *change, const struct job_current *before,
                                  const struct job_after *after, struct job_differences *differences)
{
    char id[ID_TEXT_SIZE];
    const struct audit_target target = target_of(change, id);
    const struct audit_side old =
        side_of(change->api, &differences->before, before->row.enabled, buffer_bytes(&before->depends));
    if (after == NULL)
        return audit_describe(change->api, change->action, &target, &old, NULL);

    const struct audit_side new = side_of(change->api, &differences->after, after->enabled, after->depends);
    return audit_describe(change->api, change->action, &target, &old, &new);
}

struct audit_entry job_audit_document(const struct job_change *change, const struct job_current *before,
                                      const struct job_after *after)
{
    if (before == NULL)
        return describe_new(change, after);

    struct job_differences all = {.before = {before->row.document, cJSON_Duplicate(before->document, true), NULL}};
    const struct audit_entry entry = job_audit_edit(change, before, NULL, &all);
    job_differences_deinit(&all);
    return entry;
}

static struct audit_side side_of_switch(bool enabled)
{
    cJSON *json = cJSON_CreateObject();
    (void)cJSON_AddBoolToObject(json, "enabled", enabled); /* without memory the side is empty */
    return audit_side_of(json);
}

struct audit_entry job_audit_switch(const struct job_change *change, bool was_enabled, bool enabled)
{
    char id[ID_TEXT_SIZE];
    struct audit_side old = side_of_switch(was_enabled), new = side_of_switch(enabled);
    const struct audit_target target = target_of(change, id);
    struct audit_entry entry = audit_describe(change->api, change->action, &target, &old, &new);
    audit_side_deinit(&old);
    audit_side_deinit(&new);
    return entry;
}

/* An object with the values that the client gives. NULL: out of memory. */
static cJSON *values_of_run(const struct run_request *request)
{
    struct buffer text;
    if (request->params.size + request->outputs.size == 0)
        return cJSON_CreateObject();
    buffer_init(&text, API_ANSWER_MAX);
    struct json_writer w = json_writer_on(&text);
    json_object_begin(&w);
    values_write(&w, "params", request->params);
    values_write(&w, "outputs", request->outputs);
    json_object_end(&w);
    struct error ignored;
    cJSON *json = NULL;
    if (text.failed != STATUS_OK || json_parse(text.data, text.size, &json, &ignored) != STATUS_OK)
        json = NULL;
    buffer_deinit(&text);
    return json;
}

/* The overrides with their secrets masked, which takes the name of the executor. */
static struct audit_side side_of_run(const struct api *api, const struct run_request *request)
{
    char old_run[ID_TEXT_SIZE];
    struct error ignored; /* a lack of memory */
    cJSON *json = values_of_run(request), *config = NULL;
    if (request->overrides.size > 0 &&
        json_parse(request->overrides.data, request->overrides.size, &config, &ignored) == STATUS_OK) {
        (void)cJSON_AddStringToObject(json, "executor", request->executor); /* without it every text is masked */
        if (!cJSON_AddItemToObject(json, "config", config))
            cJSON_Delete(config);
    }
    if (request->replay_of != NULL) {
        id_format(EXECUTION_ID_PREFIX, request->replay_of, old_run);
        (void)cJSON_AddStringToObject(json, "replay_of", old_run); /* as below: missing only without memory */
    }
    cJSON *hosts = request->only_hosts.size > 0 ? cJSON_AddArrayToObject(json, "hosts") : NULL;
    for (const char *pattern = NULL; hosts != NULL && (pattern = texts_next(request->only_hosts, pattern)) != NULL;)
        (void)cJSON_AddItemToArray(hosts, cJSON_CreateString(pattern)); /* see above */
    if (request->force)
        (void)cJSON_AddTrueToObject(json, "force"); /* see above */
    if (request->on_full_disk)
        (void)cJSON_AddTrueToObject(json, "on_full_disk"); /* see above */
    if (request->no_dependents)
        (void)cJSON_AddFalseToObject(json, "dependents"); /* see above */
    return audit_side_masked(api, json);
}

struct audit_entry job_audit_run(const struct job_change *change, const struct id *execution,
                                 const struct run_request *request)
{
    char id[ID_TEXT_SIZE];
    struct audit_side run = side_of_run(change->api, request);
    id_format(EXECUTION_ID_PREFIX, execution, id);
    struct audit_entry entry = audit_describe(
        change->api, change->action, &(struct audit_target){"execution", id, change->job, change->name}, NULL, &run);
    audit_side_deinit(&run);
    return entry;
}
