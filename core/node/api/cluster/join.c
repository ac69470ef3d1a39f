/* POST /node/join: this node gives up its own empty cluster, and restarts as a member of the token's cluster. That
 * cluster writes the audit entry. */
#include "node/trust/join.h"

#include <stdio.h>

#include "lib/base/logging.h"
#include "lib/base/messages/warnings.h"
#include "node/api/request/change_trust.h"
#include "node/api/request/answer.h"
#include "node/api/request/file_token.h"
#include "node/api/request/route.h"
#include "node/trust/addresses.h"
#include "replication/cluster/machines.h"
#include "state/tables.h"

struct join_change {
    struct change change;
    struct join join;
    uv_work_t work;
    struct error result;
};

/* The cluster may have revoked the caller's token since it removed this node. So such a caller can only bring the node
 * back: the join token keeps only the contacts whose keys this node knows. */
static enum status limit_to_own_cluster(const struct api *api, const struct http_request *request,
                                        struct node_token *token, struct error *err)
{
    const struct roster *roster = trust_roster(api->config.trust);
    const bool is_unconfirmed = (api->caller.is_issued || api->caller.is_session) && !api->is_confirmed;
    if (roster == NULL || !is_unconfirmed || api_has_file_token(api, request))
        return STATUS_OK;

    uint32_t known = 0;
    for (uint32_t i = 0; i < token->contact_count; i++)
        if (roster_find_key(roster, token->contacts[i].key) != NULL)
            token->contacts[known++] = token->contacts[i];
    token->contact_count = known;
    if (known == 0)
        return error_set(err, STATUS_FORBIDDEN,
                         "this node was removed, and knows no node of that join token; stop it, empty its data "
                         "directory, start it and repeat the join");
    return STATUS_OK;
}

static enum status read_join(struct change *change, const struct http_request *request, struct error *err)
{
    struct join *join = &((struct join_change *)change)->join;
    const char *name = field_string(&change->body, "node_id", ""),
               *address = field_string(&change->body, "address", "");
    struct address parsed;
    TRY(node_token_parse(field_string(&change->body, "token", ""), &join->token, err));
    TRY(limit_to_own_cluster(change->api, request, &join->token, err));
    if (address[0] != '\0')
        TRY(addresses_parse(address, &parsed, err));
    const bool is_name = strlen(name) <= NODE_NAME_MAX && config_name_is_good(name);
    if (name[0] != '\0' && !is_name)
        return error_set_field(err, STATUS_INVALID, "/node_id",
                               "must have 1 to %d letters, digits, \"-\", \"_\" and \".\"", NODE_NAME_MAX);

    join->config = change->api->config.config;
    memcpy(join->name, name, strlen(name) + 1);
    memcpy(join->address, address, strlen(address) + 1);
    return STATUS_OK;
}

/* --- whether this node may leave its cluster --- */

static enum status check_no_data(const struct api *api, struct state_view *view, struct error *err)
{
    struct id id;
    const enum status backups = state_find_job(view, BACKUP_JOB, strlen(BACKUP_JOB), &id, err);
    TRY(or_absent(backups));
    bool has_variables = false;
    TRY(rows_exist(view, KEY(&resources_table, RESOURCE_VARIABLE), &has_variables, err));

    const char *data = NULL;
    if (state_count_jobs(view) > (backups == STATUS_OK ? 1 : 0))
        data = "jobs or notifiers";
    else if (has_variables)
        data = "variables";
    else if (api->indexes.hosts.entries.count > 0)
        data = "hosts";
    if (data != NULL)
        return error_set(
            err, STATUS_CONFLICT,
            "this node has %s, which a join would drop; create the token here and run its line on the other machine, or delete them first",
            data);
    return STATUS_OK;
}

/* Its cluster continues without it, so the data that a join moves aside is only an old copy. */
static bool is_outcast(const struct api *api)
{
    struct cluster_status status;
    cluster_status_get(api->config.cluster, &status);
    const bool is_refused = status.is_removed || cluster_is_left_behind(api->config.cluster);
    return is_refused && trust_roster(api->config.trust) != NULL;
}

static enum status check_may_leave(const struct api *api, const struct join *join, struct error *err)
{
    struct cluster_status status;
    cluster_status_get(api->config.cluster, &status);
    if (api->draining)
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down; repeat the join after its next start");
    if (join->needs_new_identity)
        return STATUS_OK;
    if (status.member_count > 1 || status.is_removed)
        return error_set(
            err, STATUS_CONFLICT,
            "this node has the data of a cluster with other nodes; remove it there, stop it, empty its data directory and start it again");
    if (status.applied_index < status.last_index)
        return error_set(err, STATUS_BUSY, "this node is busy with its own cluster; try again in a second");

    struct state_view view;
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    const enum status checked = check_no_data(api, &view, err);
    state_view_end(&view);
    return checked;
}

/* --- the steps --- */

static void answer_joined(struct join_change *joining, int http_status, const char *name, const char *address)
{
    struct warnings warnings = {.count = 0};
    if (joining->join.differences.size > 0)
        warnings_add(&warnings, "settings_differ", "", JOIN_DIFFERENCES ": %s", joining->join.differences.data);

    struct buffer body = {.limit = API_ANSWER_MAX};
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "node_id", name);
    json_member_string(&w, "address", address);
    json_member_bool(&w, "restarts", http_status == 202);
    warnings_write(&warnings, "", &w);
    json_object_end(&w);
    warnings_deinit(&warnings);

    struct operation *operation = joining->change.operation;
    answer_json(operation->api, operation->token, http_status, &body, NULL);
    operation_end(operation);
}

static void answer_member(struct join_change *joining)
{
    const struct api_config *config = &joining->change.api->config;
    answer_joined(joining, 200, cluster_node_id(config->cluster), trust_own_address(config->trust));
}

/* True if the token is from this node's cluster, and the node has begun to copy its log. */
static bool has_joined(const struct api *api, const struct node_token *token)
{
    const struct roster *roster = trust_roster(api->config.trust);
    const bool is_member = roster != NULL && !is_outcast(api) && !cluster_awaits_admission(api->config.cluster);
    return is_member && roster_find_key(roster, token->contacts[0].key) != NULL;
}

/* A clone or a removed node that has just started takes itself for a member. */
static enum status check_is_served(const struct api *api, const struct join *join, struct error *err)
{
    if (cluster_leader_contact_ms(api->config.cluster) < 0)
        return error_set(
            err, STATUS_NO_LEADER,
            "this node has joined that cluster before, but finds no leader; see its log, and set cluster.raft.advertise if it is not at %s",
            trust_own_address(api->config.trust));
    if (join->address[0] == '\0')
        return STATUS_OK;
    return trust_check_own_address(api->config.trust, join->address, err);
}

static void ask(uv_work_t *work)
{
    struct join_change *joining = work->data;
    joining->result.code = join_ask(&joining->join, &joining->result);
    tls_thread_deinit();
}

static void on_asked(uv_work_t *work, int cancelled)
{
    struct join_change *joining = work->data;
    struct trust *trust = joining->change.api->config.trust;
    struct error err = joining->result;
    (void)cancelled; /* nobody cancels it */
    if (err.code == STATUS_OK)
        err.code = check_may_leave(joining->change.api, &joining->join, &err); /* it may have a job by now */

    const enum status status = trust_end_join(trust, err.code == STATUS_OK ? &joining->join : NULL, &err);
    if (status != STATUS_OK && has_joined(joining->change.api, &joining->join.token)) {
        answer_member(joining); /* an earlier try has succeeded meanwhile */
        return;
    }
    if (status != STATUS_OK) {
        operation_refuse(joining->change.operation, &err);
        return;
    }

    const struct member_file *file = &joining->join.file;
    LOG_INFO("the cluster has accepted the token; this node restarts to join it", LOG_STRING("node_id", file->name));
    answer_joined(joining, 202, file->name, file->advertise);
    trust_restart(trust);
}

static enum status begin(struct join_change *joining, struct error *err)
{
    const struct api *api = joining->change.api;
    TRY(api_need_trust(api, err));
    struct join *join = &joining->join;
    if (has_joined(api, &join->token)) {
        TRY(check_is_served(api, join, err));
        answer_member(joining);
        return STATUS_OK;
    }

    const char *given = trust_given_address(api->config.trust);
    if (join->address[0] == '\0' && given != NULL)
        (void)snprintf(join->address, sizeof join->address, "%s", given);
    join->needs_new_identity = is_outcast(api);
    TRY(check_may_leave(api, join, err));
    TRY(trust_begin_join(api->config.trust, err));

    joining->work.data = joining;
    (void)uv_queue_work(api->config.loop, &joining->work, ask, on_asked); /* fails only without a callback */
    return STATUS_OK;
}

static void perform_join(struct change *change)
{
    struct error err;
    if (begin((struct join_change *)change, &err) != STATUS_OK)
        operation_refuse(change->operation, &err);
}

static void deinit_join(struct change *change)
{
    join_deinit(&((struct join_change *)change)->join);
}

static const struct change_type with_token = {
    .action = "node.join",
    .noun = "token",
    .fields = CHANGE_NAMES("token", "node_id", "address"),
    .read = read_join,
    .perform = perform_join,
    .size = sizeof(struct join_change),
    .deinit = deinit_join,
    .needs_body = true,
};

const struct route node_join_routes[] = {
    {METHOD_POST, "/api/v1/node/join", change_handle,
     ROLE_ADMINISTRATOR | ROUTE_DIRECT | ROUTE_OF_NODE | ROUTE_RECONNECTS, &with_token},
    {.pattern = NULL},
};
