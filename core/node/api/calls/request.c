/* What the routes of calls read from a request, and how they propose a change. */
#include "node/api/calls/calls_internal.h"

#include <ctype.h>
#include <stdio.h>

#include "node/api/request/audit_entry.h"
#include "node/api/request/query.h"
#include "state/scheduler/calls.h"

enum status called_find(const struct api *api, struct state_view *view, const struct route_match *match,
                        struct called *ret, struct job_spec *ret_spec, struct error *err)
{
    struct job_row job;
    enum status status = scope_lookup(view, match->params[0], &api->caller.scope, &ret->id, err);
    if (status || (status = state_get_job(view, &ret->id, &job, err)) ||
        (status = state_get_spec(view, job.serial, ret_spec, err)))
        return status;
    ret->serial = job.serial;
    ret->has_calls = scheduler_job_calls(api->config.scheduler, job.serial) != NULL;
    memcpy(ret->name, ret_spec->name, sizeof ret->name);
    return STATUS_OK;
}

enum status called_read(const struct api *api, const struct route_match *match, struct called *ret, struct error *err)
{
    struct state_view view;
    struct job_spec spec;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status)
        return status;
    status = called_find(api, &view, match, ret, &spec, err);
    state_view_end(&view);
    return status;
}

enum status call_name_read(struct bytes text, size_t max, const char *field, char *ret, struct error *err)
{
    const unsigned char *at = text.data;
    bool is_valid = text.size > 0 && text.size <= max && at[0] != '.';
    for (size_t i = 0; is_valid && i < text.size; i++)
        is_valid = isalnum(at[i]) || (at[i] != '\0' && strchr("-_.:@=+", at[i]) != NULL);
    if (!is_valid)
        return error_set_field(err, STATUS_INVALID, field,
                               "must be 1 to %zu letters, digits or -_.:@=+, and not begin with a dot", max);
    memcpy(ret, at, text.size);
    ret[text.size] = '\0';
    return STATUS_OK;
}

enum status call_name_of_json(const cJSON *text, size_t max, const char *field, char *ret, struct error *err)
{
    if (!cJSON_IsString(text))
        return error_set_field(err, STATUS_INVALID, field, "must be a string");
    return call_name_read((struct bytes){text->valuestring, strlen(text->valuestring)}, max, field, ret, err);
}

enum status calls_parse_body(const struct http_request *request, cJSON **ret, struct error *err)
{
    static const char *const known[] = {NULL};
    const struct bytes body = request->body.size > 0 ? request->body : (struct bytes){"{}", 2};
    enum status status = query_check(request, known, err);
    if (status || (status = json_parse_request(body.data, body.size, ret, err)) || cJSON_IsObject(*ret))
        return status;
    return error_set(err, STATUS_MALFORMED, "the body must be a JSON object");
}

static enum status refuse_member(const char *name, const char *const *known, struct error *err)
{
    const enum status status = body_refuse_field(name, err);
    int size = snprintf(err->message, sizeof err->message, "unknown field; use %s", *known);
    while (*++known != NULL) /* they fit */
        size += snprintf(err->message + size, sizeof err->message - (size_t)size, ", %s", *known);
    return status;
}

enum status calls_check_members(const cJSON *object, const char *const *known, struct error *err)
{
    for (const cJSON *member = object->child; member != NULL; member = member->next) {
        const char *const *name = known;
        while (*name != NULL && strcmp(*name, member->string) != 0)
            name++;
        if (*name == NULL)
            return refuse_member(member->string, known, err);
    }
    return STATUS_OK;
}

void calls_propose_change(struct operation *operation, const struct called *job, const struct buffer *command,
                          const char *action, struct bytes details)
{
    char id[ID_TEXT_SIZE];
    struct error err;
    id_format(JOB_ID_PREFIX, &job->id, id);
    operation->origin.audit =
        action != NULL
            ? audit_describe_new(operation->api, action, &(struct audit_target){"job", id, NULL, job->name}, details)
            : (struct audit_entry){.action = {NULL, 0}};
    if (command->failed)
        operation_refuse_as(operation, command->failed, "the calls are too large for one request; send fewer at once");
    else if (operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), &err) != STATUS_OK)
        operation_refuse(operation, &err);
}
