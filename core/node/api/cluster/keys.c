/* /cluster/keys: the pinned keys of the nodes and the key for secrets, and their rotation. No response has a private
 * key. Loop thread. */
#include <stdlib.h>

#include "lib/base/encoding.h"
#include "node/api/request/answer.h"
#include "node/api/request/change_trust.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"

/* --- the list --- */

static void write_pin(struct json_writer *w, const struct api *api, const struct pin *pin)
{
    char key[2 * TLS_KEY_SIZE + 1];
    hex_format(pin->key, sizeof pin->key, key);
    json_object_begin(w);
    json_member_string(w, "node_id", pin->name);
    json_member_string(w, "public_key", key);
    json_member_bool(w, "rotating", (pin->flags & PIN_ROTATES) != 0);
    json_member_time(w, "valid_until", pin->until_ms);

    json_key(w, "tokens");
    json_array_begin(w);
    uint32_t cursor = 0;
    for (const struct issued_token *token; (token = map_next(&api->indexes.issued.by_digest, &cursor)) != NULL;)
        if (token->file.pin == pin->id)
            json_string(w, token->caller.name);
    json_array_end(w);
    json_object_end(w);
}

static void write_secret(void *w, const char *name, const char *key)
{
    (void)key;
    json_string(w, name);
}

static void write_keys(struct json_writer *w, const struct api *api)
{
    const struct trust *trust = api->config.trust;
    const struct roster *roster = trust_roster(trust);
    json_key(w, "nodes");
    json_array_begin(w);
    for (uint32_t i = 0; roster != NULL && i < roster->pin_count; i++)
        write_pin(w, api, &roster->pins[i]);
    json_array_end(w);

    char key[SECRET_KEY_NAME_SIZE];
    const bool has_key = keyring_current(api->config.keys, key);
    json_member_string(w, "secrets_key", has_key ? key : NULL);
    json_member_string(w, "secrets_key_file", trust != NULL ? trust_secrets_key_path(trust) : NULL);
    json_member_bool(w, "secrets_key_generated", has_key && keyring_is_automatic(api->config.keys));
}

/* Pool thread, because the variables can be large. `data` has the beginning of the response. */
static enum status read_secrets(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, data);
    json_array_begin(&w);
    TRY(secrets_walk(view, write_secret, &w, err));
    json_array_end(&w);
    buffer_append_char(out, '}');
    return STATUS_OK;
}

static void handle_keys(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    (void)match;
    if (query_check(request, (const char *const[]){NULL}, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }

    struct buffer head = {.limit = API_ANSWER_MAX};
    struct json_writer w = json_writer_on(&head);
    json_object_begin(&w);
    write_keys(&w, api);
    json_key(&w, "secrets");
    char *text = buffer_steal(&head, NULL);
    if (text == NULL)
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
    else
        scan_start(api, request, read_secrets, text, free);
}

/* --- changes --- */

static enum status build_node_key(struct change *change, struct state_view *view, struct error *err)
{
    const struct trust *trust = change->api->config.trust;
    const char *name = change->match.params[0].data;
    struct roster roster;
    TRY(trust_edit_roster(trust, view, &roster, err));
    struct pin *pin = roster_find(&roster, name);
    if (pin == NULL || !cluster_has_member(change->api->config.cluster, name))
        return error_set(err, STATUS_NOT_FOUND, "no member of the cluster is called \"%.64s\"", name);
    TRY(trust_check_members(trust, err));

    pin->flags |= PIN_ROTATES;
    trust_encode_roster(&roster, NO_ROSTER_NEWS, change->command);
    change_audit(change, &(struct audit_target){.type = "node", .name = name}, NULL, NULL);
    return STATUS_OK;
}

/* The key stays out of the log, so the command only carries the audit entry. */
static enum status build_secrets_key(struct change *change, struct state_view *view, struct error *err)
{
    TRY(api_need_trust(change->api, err));
    TRY(trust_rotate_secrets_key(change->api->config.trust, view, err));
    noop_encode(change->command);
    change_audit(change, &(struct audit_target){.type = "secrets_key"}, NULL, NULL);
    return STATUS_OK;
}

static const struct change_type node_key = {
    .action = "node.rotate_key",
    .http_status = 204,
    .build = build_node_key,
    .refusal = "the rotation has not begun",
    .applied = change_roster_applied,
};
static const struct change_type secrets_key = {
    .action = "secrets_key.rotate",
    .http_status = 204,
    .build = build_secrets_key,
    .refusal = "the rotation is missing in the audit log",
};

const struct route cluster_key_routes[] = {
    {METHOD_GET, "/api/v1/cluster/keys", handle_keys, ROLE_ADMINISTRATOR, NULL},
    {METHOD_POST, "/api/v1/cluster/nodes/:node/rotate-key", change_handle, ROLE_ADMINISTRATOR, &node_key},
    {METHOD_POST, "/api/v1/cluster/secrets-key/rotate", change_handle, ROLE_ADMINISTRATOR | ROUTE_DIRECT, &secrets_key},
    {.pattern = NULL},
};
