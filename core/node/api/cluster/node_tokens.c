/* /node-tokens: the tokens with which new nodes join. The roster has only their digests. */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/warnings.h"
#include "lib/sandbox/remedy.h"
#include "node/api/cluster/consent.h"
#include "node/api/request/change_trust.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "state/hosts/local.h"
#include "state/rows/members.h"
#include "state/tables.h"

enum { LIFETIME_MIN_MS = 1000, LIFETIME_MAX_MS = 24 * 3600 * 1000, USUAL_NODES = 3 };

static void write_fields(struct json_writer *w, const struct roster_token *token, int64_t now_ms)
{
    const char *state = "valid";
    if (token->uses_left == 0)
        state = "used";
    else if (token->expires_ms <= now_ms)
        state = "expired";

    char id[ID_TEXT_SIZE];
    id_format(NODE_TOKEN_ID_PREFIX, &token->id, id);
    json_member_string(w, "id", id);
    json_member_string(w, "state", state);
    json_member_int(w, "uses_left", token->uses_left);
    json_member_time(w, "expires_at", token->expires_ms);
    json_member_string(w, "created_by", token->created_by[0] != '\0' ? token->created_by : NULL);
}

static void handle_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    (void)match;
    if (query_check(request, (const char *const[]){NULL}, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }

    const struct roster *roster = trust_roster(api->config.trust);
    struct buffer body = {.limit = API_ANSWER_MAX};
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_key(&w, "node_tokens");
    json_array_begin(&w);
    for (uint32_t i = 0; roster != NULL && i < roster->token_count; i++) {
        json_object_begin(&w);
        write_fields(&w, &roster->tokens[i], cluster_wall_ms(api->config.cluster));
        json_object_end(&w);
    }
    json_array_end(&w);
    json_object_end(&w);
    answer_json(api, request->token, 200, &body, NULL);
}

/* --- create --- */

static enum status read_limits(const struct change *change, struct roster_token *token, struct error *err)
{
    const char *lifetime = field_string(&change->body, "expires_in", "1h");
    int64_t lifetime_ms = 0;
    const enum status parsed = duration_parse(lifetime, strlen(lifetime), &lifetime_ms, err);
    const bool is_in_range = lifetime_ms >= LIFETIME_MIN_MS && lifetime_ms <= LIFETIME_MAX_MS;
    if (parsed != STATUS_OK || !is_in_range)
        return error_set_field(err, STATUS_INVALID, "/expires_in", "must be a duration from 1s to 24h");
    token->expires_ms = change->now_ms + lifetime_ms;

    struct cluster_status status;
    cluster_status_get(change->api->config.cluster, &status);
    token->uses_left = status.member_count < USUAL_NODES ? USUAL_NODES - status.member_count : 1;
    if (field_get(&change->body, "replaces") != NULL && status.member_count == 1)
        token->uses_left = 1; /* after a restore, each lost node needs its own token */
    const cJSON *given = field_get(&change->body, "uses");
    if (given == NULL)
        return STATUS_OK;

    const int64_t uses = json_get_int(change->json, "uses", 0);
    const bool is_possible = uses >= 1 && uses < CLUSTER_MEMBERS_MAX && given->valuedouble <= (double)uses;
    if (!is_possible)
        return error_set_field(err, STATUS_INVALID, "/uses", "must be an integer from 1 to %d",
                               CLUSTER_MEMBERS_MAX - 1);
    token->uses_left = (uint32_t)uses;
    return STATUS_OK;
}

/* *ret NULL: the token replaces no node, or the cluster cannot record that yet. */
static enum status read_replaced(const struct change *change, struct state_view *view, const char **ret,
                                 struct error *err)
{
    const char *name = field_string(&change->body, "replaces", NULL);
    if (name == NULL)
        return STATUS_OK;

    struct cluster_status status;
    cluster_status_get(change->api->config.cluster, &status);
    for (uint32_t i = 0; i < status.member_count; i++)
        if (strcmp(status.members[i].name, name) == 0 && !status.members[i].is_reachable)
            *ret = name;

    bool is_absent = false;
    TRY(api_node_is_absent(change->api, view, name, &is_absent, err));
    if (is_absent)
        *ret = name;
    if (*ret == NULL)
        return error_set_field(err, STATUS_INVALID, "/replaces", "must name a node of the cluster that is down");
    return STATUS_OK;
}

static void audit_token(struct change *change, const struct roster_token *token)
{
    char id[ID_TEXT_SIZE];
    auto_buffer struct buffer after = {.limit = API_ANSWER_MAX};
    struct json_writer w = json_writer_on(&after);
    json_object_begin(&w);
    json_member_int(&w, "uses", token->uses_left);
    json_member_time(&w, "expires_at", token->expires_ms);
    json_object_end(&w);

    id_format(NODE_TOKEN_ID_PREFIX, &token->id, id);
    change_audit_texts(change, &(struct audit_target){.type = "node_token", .id = id}, NULL, &after);
}

/* Root will paste the command, and the agent has reported the names. */
static void append_users(struct bytes names, struct buffer *out)
{
    for (const char *name = texts_next(names, NULL); name != NULL; name = texts_next(names, name))
        if (remedy_can_name(name) && name[0] != '.')
            buffer_appendf(out, " --allow-user %s", name);
}

static enum status warn_of_local_agents(struct state_view *view, const char *node, struct warnings *warnings,
                                        struct error *err)
{
    struct host_row host;
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    while (rows_next(&rows, &host)) {
        if (host_local_node(&host) == NULL || strcmp(host.node, node) != 0)
            continue;

        auto_buffer struct buffer flags = {.limit = API_ANSWER_MAX};
        append_users(host.facts.users, &flags);
        warnings_add(warnings, "local_agent", "",
                     "the new machine gets the jobs of the local agent %s only if you run there after the join: sudo "
                     "chronos agent join --local --name %s%s",
                     host.name, host.name, flags.size > 0 ? flags.data : "");
    }
    return rows_end(&rows, STATUS_OK);
}

static void write_warnings(const struct change *change, struct state_view *view, struct json_writer *w)
{
    struct warnings warnings = {.count = 0};
    struct error ignored; /* the token exists, and only this response has it */
    auto_json cJSON *body = cJSON_ParseWithLength(change->request.body.data, change->request.body.size);
    const bool is_replacement = json_get_string(body, "replaces") != NULL;
    (void)!consent_warn_of_new_node(change->api, view, is_replacement, &warnings, &ignored);
    if (is_replacement)
        (void)!warn_of_local_agents(view, json_get_text(body, "replaces"), &warnings, &ignored);

    if (change->api->config.config->secrets.key_file != NULL)
        warnings_add(&warnings, "key_copied", "",
                     "each node, including this one, keeps a copy of secrets.key_file as " SECRETS_KEY_FILE
                     " in its data directory; see docs/guides/secrets.md#the-key-for-secret-variables");
    warnings_write(&warnings, "", w);
    warnings_deinit(&warnings);
}

static enum status build_token(struct change *change, struct state_view *view, struct error *err)
{
    struct id_source ids;
    id_source_init(&ids, 0);
    struct roster_token token = {.id = id_next(&ids, change->now_ms)};
    memcpy(token.created_by, change->caller->name, sizeof token.created_by);
    const char *address = field_string(&change->body, "address", NULL);
    TRY(read_limits(change, &token, err));
    const char *replaced = NULL;
    TRY(read_replaced(change, view, &replaced, err));
    if (change->body.errors->count > 0)
        return STATUS_INVALID;

    struct trust *trust = change->api->config.trust;
    struct roster roster;
    char text[NODE_TOKEN_TEXT_SIZE];
    TRY(api_need_trust(change->api, err));
    TRY(trust_open_links(trust, address, err));
    TRY(trust_edit_roster(trust, view, &roster, err));
    TRY(trust_add_token(trust, &roster, &token, text, err));

    trust_encode_roster(&roster, &(struct roster_news){.token = token.id, .replaced = replaced}, change->command);
    audit_token(change, &token);
    return change_keep_secret(change, text, err);
}

static enum status answer_token(struct change *change, struct state_view *view, struct error *err)
{
    struct roster roster;
    TRY(trust_edit_roster(change->api->config.trust, view, &roster, err));
    const struct roster_token *token = roster_find_token(&roster, &change->result.id);
    if (token == NULL)
        return error_set(err, STATUS_NOT_FOUND, "the token was deleted");

    struct json_writer w = json_writer_on(change->out);
    json_object_begin(&w);
    write_fields(&w, token, change->now_ms);
    json_member_string(&w, "address", trust_own_address(change->api->config.trust));
    write_warnings(change, view, &w);
    if (change->secret != NULL) {
        char command[NODE_TOKEN_TEXT_SIZE + 32];
        (void)snprintf(command, sizeof command, "chronosctl node join %s", change->secret);
        json_member_string(&w, "token", change->secret);
        json_member_string(&w, "command", command);
    }
    json_object_end(&w);
    return STATUS_OK;
}

/* --- delete --- */

static enum status build_deletion(struct change *change, struct state_view *view, struct error *err)
{
    const struct bytes text = change->match.params[0];
    struct roster roster;
    struct id id = {{0}};
    TRY(trust_edit_roster(change->api->config.trust, view, &roster, err));
    (void)id_parse(NODE_TOKEN_ID_PREFIX, text.data, text.size, &id); /* no token has the id 0 */
    struct roster_token *token = roster_find_token(&roster, &id);
    if (token == NULL)
        return error_set(err, STATUS_NOT_FOUND,
                         "no node token has this id; `chronosctl node token list` shows the ids");

    memmove(token, &roster.tokens[--roster.token_count], sizeof *token);
    trust_encode_roster(&roster, NO_ROSTER_NEWS, change->command);
    change_audit(change, &(struct audit_target){.type = "node_token", .id = text.data}, NULL, NULL);
    return STATUS_OK;
}

static const struct change_type creation = {
    .action = "node_token.create",
    .noun = "node token",
    .fields = CHANGE_NAMES("uses", "expires_in", "address", "replaces"),
    .http_status = 201,
    .build = build_token,
    .refusal = "the token was not created",
    .applied = change_roster_applied,
    .answer = answer_token,
    .needs_body = true,
};
static const struct change_type deletion = {
    .action = "node_token.delete",
    .http_status = 204,
    .build = build_deletion,
    .refusal = "the token was not deleted",
    .applied = change_roster_applied,
};

const struct route node_token_routes[] = {
    {METHOD_GET, "/api/v1/node-tokens", handle_list, ROLE_ADMINISTRATOR, NULL},
    {METHOD_POST, "/api/v1/node-tokens", change_handle, ROLE_ADMINISTRATOR | ROUTE_DIRECT, &creation},
    {METHOD_DELETE, "/api/v1/node-tokens/:node_token", change_handle, ROLE_ADMINISTRATOR, &deletion},
    {.pattern = NULL},
};
