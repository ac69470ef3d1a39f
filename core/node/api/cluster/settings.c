/* /cluster/settings: the settings in force on this node, and the removal of what a former machine has set. */
#include "state/nodes/settings.h"

#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/config/sharing.h"

static enum status write_settings(const struct api *api, const struct http_request *request, struct buffer *out,
                                  struct error *err)
{
    TRY(query_check(request, (const char *const[]){NULL}, err));

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "node_id", cluster_node_id(api->config.cluster));
    json_key(&w, "settings");
    const cJSON *statements = api->config.statements != NULL ? *api->config.statements : NULL;
    TRY(config_write_settings(api->config.config, statements, &w, err));
    json_object_end(&w);
    return STATUS_OK;
}

static void handle_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    (void)match;

    struct buffer body = {.limit = API_ANSWER_MAX};
    struct error err;
    if (write_settings(api, request, &body, &err) == STATUS_OK) {
        answer_json(api, request->token, 200, &body, NULL);
        return;
    }
    buffer_deinit(&body);
    answer_error(api, request->token, request->request_id, &err);
}

static enum status build_forget(struct change *change, struct state_view *view, struct error *err)
{
    const struct bytes name = change->match.params[0];
    (void)view;
    if (name.size > NODE_NAME_MAX || !config_name_is_good(name.data))
        return error_set(err, STATUS_NOT_FOUND, "%s", change->type->refusal);

    node_settings_encode(name.data, (struct bytes){NULL, 0}, (struct bytes){NULL, 0}, change->command);
    change_audit(change, &(struct audit_target){.type = "node", .name = name.data}, NULL, NULL);
    return STATUS_OK;
}

static const struct change_type forget = {
    .action = "node.forget_settings",
    .http_status = 204,
    .build = build_forget,
    .refusal = "the cluster has no settings of a node with this name",
};

const struct route settings_routes[] = {
    {METHOD_GET, "/api/v1/cluster/settings", handle_list, ROLE_ADMINISTRATOR, NULL},
    {METHOD_DELETE, "/api/v1/cluster/settings/:node", change_handle, ROLE_ADMINISTRATOR, &forget},
    {.pattern = NULL},
};
