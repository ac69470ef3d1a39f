/* What the routes of calls read from a request, and their audit entries. */
#include "node/api/calls/calls_internal.h"

#include <ctype.h>

#include "state/scheduler/calls.h"

static enum status find_job(const struct api *api, const struct scope *scope, struct state_view *view,
                            struct bytes reference, struct called *ret, struct job_spec *ret_spec, struct error *err)
{
    TRY(scope_lookup(view, reference, scope, &ret->id, err));
    TRY(state_get_spec_by_id(view, &ret->id, ret_spec, err));
    ret->serial = ret_spec->serial;
    ret->has_calls = scheduler_job_calls(api->config.scheduler, ret->serial) != NULL;
    ret->starts_rounds = ret_spec->rules.calls_dependents != 0;
    memcpy(ret->name, ret_spec->name, sizeof ret->name);
    return STATUS_OK;
}

enum status called_find(const struct change *change, struct state_view *view, struct called *ret,
                        struct job_spec *ret_spec, struct error *err)
{
    return find_job(change->api, &change->caller->scope, view, change->match.params[0], ret, ret_spec, err);
}

enum status called_read(const struct api *api, const struct route_match *match, struct called *ret, struct error *err)
{
    struct state_view view;
    struct job_spec spec;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status)
        return status;
    status = find_job(api, &api->caller.scope, &view, match->params[0], ret, &spec, err);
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
        return error_set_field(
            err, STATUS_INVALID, field,
            cJSON_IsNumber(text) ? "must be a string; put the number in quotes" : "must be a string");
    return call_name_read((struct bytes){text->valuestring, strlen(text->valuestring)}, max, field, ret, err);
}

void calls_audit(struct change *change, const struct called *job, struct bytes details)
{
    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &job->id, id);
    change_audit_new(change, &(struct audit_target){"job", id, NULL, job->name}, details);
}
