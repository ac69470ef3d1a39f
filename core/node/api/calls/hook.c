#include "node/api/calls/hook.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/secrets/variable.h"
#include "node/api/calls/hook_senders.h"
#include "node/api/calls/hook_signature.h"
#include "model/hook/fields.h"
#include "state/jobs/selection.h"

struct hook {
    uint64_t serial;
    char job[ID_TEXT_SIZE];
    cJSON *field;
    bool has_secret, is_in_order;
    struct buffer secret;
    struct caller caller;
};

/* --- the job --- */

/* As in a run, a variable with tags serves only jobs that have them. */
static bool may_use(struct state_view *view, uint64_t serial, struct bytes variable)
{
    struct scope scope;
    if (document_member(variable, "tags").size == 0)
        return true;
    cJSON *json = cJSON_ParseWithLength(variable.data, variable.size);
    const bool is_read = json != NULL && scope_read(json, &scope);
    cJSON_Delete(json);
    return is_read && scope_has_job(view, serial, &scope);
}

/* NOT_READY, so that the sender tries again. */
static enum status read_secret(const struct api *api, struct state_view *view, struct hook *hook, struct error *err)
{
    char name[JOB_NAME_TEXT_SIZE];
    struct resource_row row;
    struct variable ignored;
    hook->has_secret = hook_secret_name(hook->field, name);
    if (!hook->has_secret)
        return STATUS_OK;
    enum status status = state_get_resource(view, RESOURCE_VARIABLE, name, &row, err);
    if (status == STATUS_OK)
        status = variable_read(api->config.keys, name, row.document, &ignored, &hook->secret, err);
    else if (status == STATUS_NOT_FOUND)
        (void)error_set(err, status, "there is no variable \"%s\"", name); /* returned below */
    if (status == STATUS_OK && hook->secret.size == 0)
        status = error_set(err, STATUS_INVALID, "the variable \"%s\" is empty", name);
    if (status == STATUS_OK && !may_use(view, hook->serial, row.document))
        status = error_set(err, STATUS_FORBIDDEN, "the job lacks the tags of the variable \"%s\"", name);
    if (status == STATUS_OK)
        return STATUS_OK;
    (void)error_wrap(err, "the secret of this hook cannot be read"); /* returned below */
    return err->code = STATUS_NOT_READY;
}

/* A hook uses the shares of its job's team, or else those of the token that wrote it. */
static void make_caller(const struct api *api, struct state_view *view, const struct scope *writer, struct hook *hook)
{
    const struct team *team = teams_of_job(&api->indexes.teams, view, hook->serial);
    (void)snprintf(hook->caller.name, sizeof hook->caller.name, HOOK_PRINCIPAL "%s", hook->job); /* fits */
    hook->caller.role = ROLE_OPERATOR;
    if (team != NULL)
        hook->caller.scope = team->scope;
    else if (scope_has_job(view, hook->serial, writer))
        hook->caller.scope = *writer;
}

static enum status read_hook(const struct api *api, struct state_view *view, struct bytes key, struct hook *hook,
                             struct error *err)
{
    struct job_spec spec;
    struct job_row job;
    enum status status = state_find_ping(view, key, &hook->serial, err);
    if (status == STATUS_OK)
        status = state_get_spec(view, hook->serial, &spec, err);
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && !spec.rules.has_hook))
        return error_set(err, STATUS_NOT_FOUND, "no job has this hook_url");
    if (status)
        return status;
    const struct scope writer = hook_scope_decode(spec.rules.hook_scope);
    hook->is_in_order = spec.rules.hook_in_order || spec.max_concurrent == 1;
    id_format(JOB_ID_PREFIX, &spec.id, hook->job);
    status = state_get_job(view, &spec.id, &job, err);
    if (status)
        return status;
    hook->field = document_member_parse(job.document, "hook");
    if (hook->field == NULL)
        return error_no_memory(err);
    make_caller(api, view, &writer, hook);
    return read_secret(api, view, hook, err);
}

static enum status find_hook(const struct api *api, struct bytes key, struct hook *hook, struct error *err)
{
    struct state_view view;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status)
        return status;
    status = read_hook(api, &view, key, hook, err);
    state_view_end(&view);
    return status;
}

/* --- the request --- */

static struct bytes key_of(const struct http_request *request)
{
    const char *key = (const char *)request->path.data + strlen("/hook/");
    const size_t size = request->path.size - strlen("/hook/");
    return (struct bytes){key, key[size - 1] == '/' ? size - 1 : size};
}

/* Nobody can tell whether this event is authentic. It is not lost if the hook would not have taken it anyway. */
static enum status judge_unverified(const struct hook *hook, const struct http_request *request, bool has_body,
                                    struct hook_call *call, struct error *err)
{
    if (hook->has_secret)
        TRY(hook_signature_find(request, err));
    if (!has_body)
        return hook_read_headers(hook->field, request, call, err);
    return hook_write_call(hook->field, request, call, err);
}

static enum status judge(const struct api *api, const struct http_request *request, bool has_body, struct hook *hook,
                         struct hook_verdict *ret, struct error *err)
{
    const enum status status = find_hook(api, key_of(request), hook, err);
    if (hook->field == NULL)
        return status;
    ret->serial = hook->serial;
    ret->caller = hook->caller;
    ret->is_in_order = hook->is_in_order;
    memcpy(ret->job, hook->job, sizeof ret->job);

    if (status != STATUS_OK) {
        struct error hidden; /* The sender has proved nothing, so it must not learn the filter. */
        const enum status guess = judge_unverified(hook, request, has_body, &ret->call, &hidden);
        ret->is_unwanted = guess == STATUS_CANCELLED || guess == STATUS_UNAUTHENTICATED;
        return status;
    }
    if (!has_body)
        return judge_unverified(hook, request, false, &ret->call, err);

    ret->is_unwanted = hook_is_connection_test(request);
    if (ret->is_unwanted)
        return error_set(err, STATUS_CANCELLED, "this request only tests the connection, and has no signature");

    if (hook->has_secret)
        TRY(hook_signature_check(request, buffer_bytes(&hook->secret), cluster_wall_ms(api->config.cluster), err));
    ret->is_authentic = true;
    return hook_write_call(hook->field, request, &ret->call, err);
}

enum status hook_judge(const struct api *api, const struct http_request *request, bool has_body,
                       struct hook_verdict *ret, struct error *err)
{
    struct hook hook = {.secret.limit = PLUGIN_PARAMS_BYTES_MAX};
    const enum status status = judge(api, request, has_body, &hook, ret, err);

    if (hook.secret.size > 0)
        explicit_bzero(hook.secret.data, hook.secret.size);
    buffer_deinit(&hook.secret);
    cJSON_Delete(hook.field);
    return status;
}
