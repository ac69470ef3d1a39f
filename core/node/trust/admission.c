/* The member's side of a join (node/trust/join.h). It keeps nothing between two visits: it proposes the pin, and
 * responds with BUSY until the roster has it. A response has no secret; those go only to members. */
#include <stdio.h>

#include <openssl/crypto.h>

#include "exec/agent_protocol/keys.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "node/trust/addresses.h"
#include "node/trust/trust_internal.h"
#include "state/command.h"
#include "state/nodes/replacement.h"
#include "state/tables.h"

enum { PENDING_MS = 3600 * 1000, NUMBER_DIGITS = 10 };

struct admission {
    struct trust *trust;
    const uint8_t *key;
    const cJSON *request;
    struct cluster_status status;
    struct state_view view;
    struct roster roster;
    char name[NODE_NAME_MAX + 1];
    struct buffer *command;
};

/* --- checks --- */

static enum status spend_token(struct admission *admission, const struct roster_token **ret, struct error *err)
{
    const char *text = json_get_text(admission->request, "secret");
    uint8_t secret[NODE_TOKEN_SECRET_SIZE], digest[ROSTER_DIGEST_SIZE];
    if (!hex_parse((struct bytes){text, strlen(text)}, secret, sizeof secret))
        return error_set(err, STATUS_MALFORMED, "the request has no token");
    protocol_digest(secret, sizeof secret, digest);

    struct roster *roster = &admission->roster;
    struct roster_token *token = NULL;
    for (uint32_t i = 0; i < roster->token_count; i++)
        if (CRYPTO_memcmp(roster->tokens[i].digest, digest, sizeof digest) == 0)
            token = &roster->tokens[i];

    const bool may_lag =
        !admission->status.is_leader && json_get_int(admission->request, "roster_version", 0) >= roster->version;
    if (token == NULL && may_lag)
        return error_set(err, STATUS_BUSY, "the node has not received the token yet");

    static const char advice[] = "run `chronosctl node token create` on a member";
    if (token == NULL)
        return error_set(err, STATUS_FORBIDDEN, "the token is unknown or was deleted; %s", advice);
    if (token->uses_left == 0)
        return error_set(err, STATUS_FORBIDDEN, "the token is used up; %s", advice);
    if (token->expires_ms <= cluster_wall_ms(admission->trust->cluster))
        return error_set(err, STATUS_FORBIDDEN, "the token has expired; %s", advice);

    token->uses_left--;
    *ret = token;
    return STATUS_OK;
}

static enum status check_node(const struct admission *admission, struct error *err)
{
    if (json_get_int(admission->request, "level", 0) < cluster_feature_level(admission->trust->cluster))
        return error_set(err, STATUS_CONFLICT,
                         "the cluster needs a newer version on the new node; install " CHRONOS_VERSION);
    if (admission->status.member_count == CLUSTER_MEMBERS_MAX)
        return error_set(err, STATUS_CONFLICT, "a cluster has at most %d nodes", CLUSTER_MEMBERS_MAX);

    const struct config *config = admission->trust->config.config;
    if (json_has_true(admission->request, "exposes_api") && !exposes_plain_api(config))
        return error_set(
            err, STATUS_CONFLICT,
            "the new node would serve the cluster's API to the network as plain HTTP; give it server.http.tls, or set its server.http.address to 127.0.0.1:8080");
    if (json_has_true(admission->request, "is_open") && !config->auth.enabled && !config_http_is_open(config))
        return error_set(
            err, STATUS_CONFLICT,
            "the new node would serve the cluster's API to the network without tokens; give it auth.tokens_file");
    return STATUS_OK;
}

static enum status check_address(const struct admission *admission, const char *address, struct error *err)
{
    struct address parsed;
    TRY(addresses_parse(address, &parsed, err));

    for (uint32_t i = 0; i < admission->status.member_count; i++) {
        const struct cluster_member *member = &admission->status.members[i];
        if (strcmp(member->address, address) == 0)
            return error_set(
                err, STATUS_EXISTS,
                "%s is the address of node \"%s\"; give the new node another one, or, if it replaces that node, get its join command on a member: chronosctl node token create --replace %s",
                address, member->name, member->name);
    }
    for (uint32_t i = 0; i < admission->roster.pin_count && json_has_true(admission->request, "may_move"); i++) {
        const struct pin *pin = &admission->roster.pins[i];
        if ((pin->flags & PIN_PENDING) != 0 && strcmp(pin->address, address) == 0)
            return error_set(err, STATUS_EXISTS, "node \"%s\" is joining at %s", pin->name, address);
    }
    return STATUS_OK;
}

/* Jobs still name a node that another has replaced. */
static bool has_heir(struct admission *admission)
{
    struct replacement replacement;
    struct error ignored; /* most names have no such row */
    if (row_get(&admission->view, KEY(&replacements_table, admission->name), &replacement, &ignored) != STATUS_OK)
        return false;
    return cluster_has_member(admission->trust->cluster, replacement.heir);
}

static bool is_name_taken(struct admission *admission)
{
    if (has_heir(admission))
        return true;
    const struct pin *pin = roster_find(&admission->roster, admission->name);
    /* A pending node at the same address is an earlier try of this machine, whose key is lost. */
    const bool is_joining =
        pin != NULL && (pin->flags & PIN_PENDING) != 0 && !json_has_string(admission->request, "address", pin->address);
    return is_joining || cluster_has_member(admission->trust->cluster, admission->name);
}

/* The heir of one lost node must not get the name, and with it the jobs, of another. */
static bool is_name_reserved(struct admission *admission, const struct roster_token *token)
{
    const struct pin *pin = roster_find(&admission->roster, admission->name);
    bool is_awaited = pin != NULL && (pin->flags & PIN_PENDING) == 0;
    bool is_heir = false, inherits_name = false;

    struct error ignored; /* a name that cannot be checked is free, as in has_heir */
    struct rows rows = rows_of(&admission->view, KEY(&replacements_table), &ignored);
    struct replacement row;
    while (rows_next(&rows, &row)) {
        const bool has_token = id_compare(&row.token, &token->id) == 0;
        const bool has_name = strcmp(key_text(&rows.key, 0), admission->name) == 0;
        is_heir |= has_token;
        inherits_name |= has_token && has_name;
        is_awaited |= has_name;
    }
    const enum status status = rows_end(&rows, STATUS_OK);
    return status == STATUS_OK && is_heir && is_awaited && !inherits_name;
}

/* If "chronos-1" or "web" is taken, the node becomes "chronos-2" or "web-2". */
static enum status choose_name(struct admission *admission, const struct roster_token *token, struct error *err)
{
    const char *wish = json_get_text(admission->request, "name");
    if (strlen(wish) > NODE_NAME_MAX || !config_name_is_good(wish))
        return error_set(err, STATUS_MALFORMED, "the request has no valid name");
    memcpy(admission->name, wish, strlen(wish) + 1);
    const bool needs_name = json_has_true(admission->request, "needs_name");
    if (needs_name && is_name_taken(admission))
        return error_set(err, STATUS_CONFLICT,
                         "the cluster already has a node \"%s\"; choose another name, or, if the new node replaces it, "
                         "get its join command on a member: chronosctl node token create --replace %s",
                         wish, wish);
    if (needs_name)
        return STATUS_OK;

    const char *dash = strrchr(wish, '-');
    const bool has_number = dash != NULL && dash[1 + strspn(dash + 1, "0123456789")] == '\0';
    size_t stem = has_number ? (size_t)(dash - wish) : strlen(wish);
    if (stem > NODE_NAME_MAX - 1 - NUMBER_DIGITS)
        stem = NODE_NAME_MAX - 1 - NUMBER_DIGITS;
    for (unsigned number = 2; is_name_taken(admission) || is_name_reserved(admission, token); number++)
        (void)snprintf(admission->name + stem, NUMBER_DIGITS + 2, "-%u", number);
    return STATUS_OK;
}

/* --- the decision --- */

static enum status encode_pin(struct admission *admission, const struct roster_token *token, struct error *err)
{
    struct pin *pin = roster_add(&admission->roster, admission->name, admission->key);
    if (pin == NULL)
        return error_set(err, STATUS_CONFLICT, "too many joins are unfinished; they end within an hour");
    pin->flags = PIN_PENDING;
    pin->until_ms = cluster_wall_ms(admission->trust->cluster) + PENDING_MS;
    (void)snprintf(pin->address, sizeof pin->address, "%s", json_get_text(admission->request, "address"));
    trust_encode_roster(&admission->roster, &(struct roster_news){.node = admission->name, .token = token->id},
                        admission->command);

    /* Names, checked addresses and ids need no escapes. */
    char id[ID_TEXT_SIZE], target[NODE_NAME_MAX + 64], after[NODE_ADDRESS_MAX + ID_TEXT_SIZE + 64];
    id_format(NODE_TOKEN_ID_PREFIX, &token->id, id);
    (void)snprintf(target, sizeof target, "{\"type\":\"node\",\"name\":\"%s\"}", pin->name);
    (void)snprintf(after, sizeof after, "{\"address\":\"%s\",\"node_token\":\"%s\"}", pin->address, id);
    const char *node = admission->trust->file.name;
    struct command_origin origin = {.audit = {.action = {"node.join", strlen("node.join")},
                                              .target = {target, strlen(target)},
                                              .after = {after, strlen(after)},
                                              .node = {node, strlen(node)}}};
    memcpy(origin.principal, token->created_by, sizeof token->created_by);
    command_sign(admission->command, &origin);
    return STATUS_OK;
}

static enum status decide(struct admission *admission, struct error *err)
{
    TRY(trust_edit_roster(admission->trust, &admission->view, &admission->roster, err));
    const struct pin *known = roster_find_key(&admission->roster, admission->key);
    if (known != NULL) {
        bool was_removed = false;
        TRY(state_was_removed(&admission->view, known->name, &was_removed, err));
        memcpy(admission->name, known->name, sizeof admission->name);
        if (!was_removed)
            return STATUS_OK;
    }
    if (!admission->status.is_ready)
        return error_set(err, STATUS_BUSY,
                         "the cluster has no leader; see docs/operation/troubleshooting.md#no-leader");

    const struct roster_token *token = admission->roster.tokens;
    TRY(spend_token(admission, &token, err));
    TRY(check_node(admission, err));
    TRY(check_address(admission, json_get_text(admission->request, "address"), err));
    TRY(choose_name(admission, token, err));
    TRY(encode_pin(admission, token, err));
    return error_set(err, STATUS_BUSY, "the cluster has not stored the key of the new node yet");
}

/* --- the response --- */

bool exposes_plain_api(const struct config *config)
{
    return !config_http_is_loopback(config) && config->server.tls_cert_file == NULL;
}

static bool is_common(const char *key)
{
    static const char *const prefixes[] = {
        "scheduler.",         "backup.",           "executors.*",         "storage.execution",
        "secrets.references", "server.public_url", "auth.audit_retention"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncmp(key, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

enum status common_settings(const struct config *config, cJSON **ret, struct error *err)
{
    auto_buffer struct buffer text = {.limit = MEMBER_FILE_MAX};
    struct json_writer w = json_writer_on(&text);
    config_show(config, &w);
    if (text.failed != STATUS_OK)
        return error_no_memory(err);
    auto_json cJSON *all = NULL;
    TRY(json_parse(text.data, text.size, &all, err));

    const cJSON *setting;
    *ret = cJSON_CreateObject();
    cJSON_ArrayForEach(setting, all) {
        buffer_clear(&text);
        json_print(&text, setting);
        if (is_common(setting->string))
            (void)cJSON_AddNumberToObject(*ret, setting->string,
                                          crc32c(0, text.data, text.size)); /* only for a warning */
    }
    return *ret != NULL ? STATUS_OK : error_no_memory(err);
}

static enum status write_welcome(const struct admission *admission, struct json_writer *w, struct error *err)
{
    const struct trust *trust = admission->trust;
    const struct config *config = trust->config.config;
    auto_json cJSON *settings = NULL;
    TRY(common_settings(config, &settings, err));
    json_key(w, "settings");
    json_tree(w, settings);

    json_member_string(w, "name", admission->name);
    json_member_bool(w, "needs_tokens", config->auth.enabled);
    json_member_bool(w, "local_socket", config->jobs.has_socket && config->auth.local_administrator);
    json_member_string(w, "agents_address", config->agents.address);
    roster_write_json(&trust->file.roster, w);

    json_key(w, "peers");
    json_array_begin(w);
    json_string(w, trust_own_address(trust));
    for (uint32_t i = 0; i < admission->status.member_count; i++) {
        const struct cluster_member *member = &admission->status.members[i];
        if (strcmp(member->name, admission->name) != 0 && strcmp(member->name, trust->file.name) != 0)
            json_string(w, member->address);
    }
    json_array_end(w);
    return STATUS_OK;
}

static enum status respond(struct trust *trust, const uint8_t *key, struct bytes request, struct json_writer *w,
                           struct error *err)
{
    auto_json cJSON *json = NULL;
    TRY(json_parse_request(request.data, request.size, &json, err));

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    struct admission admission = {.trust = trust, .key = key, .request = json, .command = &command};
    cluster_status_get(trust->cluster, &admission.status);
    TRY(state_view_begin(cluster_state(trust->cluster), &admission.view, err));
    const enum status status = decide(&admission, err);
    state_view_end(&admission.view);
    if (command.size > 0)
        pins_propose(trust, &command);
    TRY(status);

    pins_read_state(trust); /* a view can be ahead of the changes that the loop has seen */
    return write_welcome(&admission, w, err);
}

void admission_respond(void *arg, const uint8_t key[TLS_KEY_SIZE], struct bytes request, struct buffer *response)
{
    struct json_writer w = json_writer_on(response);
    struct error err;
    json_object_begin(&w);
    const enum status status = respond(arg, key, request, &w, &err);
    json_member_int(&w, "status", status);
    if (status != STATUS_OK)
        json_member_string(&w, "message", err.message);
    json_object_end(&w);
}
