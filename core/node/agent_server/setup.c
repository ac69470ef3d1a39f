/* What agents learn about the cluster: its key, the addresses of its nodes, and the removed ones. */
#include <stdio.h>

#include "lib/base/logging.h"
#include "node/agent_server/server_internal.h"
#include "state/rows/members.h"
#include "state/tables.h"

static const char seal_context[] = "cluster key of hosts";

/* --- the key --- */

static bool is_present(const struct cluster_key_pair *pair)
{
    return pair->secret.size > 0;
}

static enum status open_pair(const struct agent_server *server, const struct cluster_key_pair *pair,
                             struct protocol_keypair *ret, struct error *err)
{
    char key[SECRET_KEY_NAME_SIZE];
    struct buffer seed;
    enum status status = STATUS_OK;
    buffer_init(&seed, CLUSTER_KEY_SECRET_MAX);
    if (pair->sealed_with.size == 0) {
        buffer_append(&seed, pair->secret.data, pair->secret.size);
    } else {
        (void)snprintf(key, sizeof key, "%.*s", (int)pair->sealed_with.size, (const char *)pair->sealed_with.data);
        status = keyring_open(server->config.keys, key, seal_context, pair->secret, &seed, err);
    }
    if (status == STATUS_OK)
        status = seed.size == PROTOCOL_KEY_SIZE ? protocol_keypair_from_seed((const uint8_t *)seed.data, ret, err)
                                                : error_set(err, STATUS_CORRUPT, "the key is damaged");
    if (seed.size > 0)
        explicit_bzero(seed.data, seed.size);
    buffer_deinit(&seed);
    return status;
}

/* Memory of a pair for the state. */
struct sealed {
    struct protocol_keypair plain;
    char key[SECRET_KEY_NAME_SIZE];
    struct buffer text;
};

/* A restore without the generated key must not lock all hosts out, so that key seals only on request. */
static bool is_to_seal(const struct agent_server *server, const struct cluster_key_row *row)
{
    return !keyring_is_automatic(server->config.keys) || row->current.sealed_with.size > 0;
}

static enum status seal_pair(const struct agent_server *server, bool seals, struct sealed *sealed,
                             struct cluster_key_pair *pair, struct error *err)
{
    memcpy(pair->public_key, sealed->plain.public_key, PROTOCOL_KEY_SIZE);
    pair->secret = (struct bytes){sealed->plain.seed, PROTOCOL_KEY_SIZE};
    pair->sealed_with = (struct bytes){0};
    if (!seals || !keyring_current(server->config.keys, sealed->key))
        return STATUS_OK;
    buffer_init(&sealed->text, CLUSTER_KEY_SECRET_MAX);
    enum status status = keyring_seal(server->config.keys, seal_context, pair->secret, sealed->key, &sealed->text, err);
    pair->secret = buffer_bytes(&sealed->text);
    pair->sealed_with = (struct bytes){sealed->key, strlen(sealed->key)};
    return status;
}

static void sealed_deinit(struct sealed *sealed)
{
    protocol_keypair_erase(&sealed->plain);
    buffer_deinit(&sealed->text);
}

static enum status encode_new_key(struct agent_server *server, struct state_view *view, bool rotates, bool seals,
                                  struct buffer *out, struct error *err)
{
    struct cluster_key_row row = {0};
    struct sealed sealed = {0};
    enum status status = state_get_cluster_key(view, &row, err);
    if (status != STATUS_NOT_FOUND && (status != STATUS_OK || !rotates))
        return status;
    row.previous = row.current;
    row.current.created_ms = cluster_wall_ms(server->config.cluster);
    row.rotated_ms = is_present(&row.previous) ? row.current.created_ms : 0;
    status = protocol_keypair_generate(&sealed.plain, err);
    if (status == STATUS_OK)
        status = seal_pair(server, seals || is_to_seal(server, &row), &sealed, &row.current, err);
    if (status == STATUS_OK)
        cluster_key_encode(&row, out);
    sealed_deinit(&sealed);
    return status;
}

enum status agent_server_key_command(struct agent_server *server, bool rotates, bool seals, struct buffer *out,
                                     struct error *err)
{
    struct state_view view;
    enum status status = state_view_begin(cluster_state(server->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = encode_new_key(server, &view, rotates, seals, out, err);
    state_view_end(&view);
    return status;
}

/* False: the pair is as it should be, or this node cannot open it. */
static bool reseal(const struct agent_server *server, struct cluster_key_pair *pair, struct sealed *sealed)
{
    struct error ignored; /* load_context logs it */
    struct cluster_key_pair changed = *pair;
    if (!is_present(pair) || !keyring_current(server->config.keys, sealed->key) ||
        (pair->sealed_with.size == strlen(sealed->key) &&
         memcmp(pair->sealed_with.data, sealed->key, pair->sealed_with.size) == 0) ||
        open_pair(server, pair, &sealed->plain, &ignored) != STATUS_OK ||
        seal_pair(server, true, sealed, &changed, &ignored) != STATUS_OK)
        return false;
    *pair = changed;
    return true;
}

/* Only the leader does it, so that nodes with different key files do not take turns. */
static void encode_resealed(struct agent_server *server, struct buffer *out)
{
    struct cluster_key_row row;
    struct sealed sealed[2] = {0};
    struct error ignored; /* the next change tries again */
    if (cluster_leader_contact_ms(server->config.cluster) != 0 ||
        state_get_cluster_key(&server->view, &row, &ignored) != STATUS_OK)
        return;
    if (!is_to_seal(server, &row))
        return;
    bool has_changed = reseal(server, &row.current, &sealed[0]);
    if (reseal(server, &row.previous, &sealed[1]) || has_changed)
        cluster_key_encode(&row, out);
    sealed_deinit(&sealed[0]);
    sealed_deinit(&sealed[1]);
}

static void load_context(struct agent_server *server, const struct cluster_key_row *row)
{
    struct protocol_keypair keys[2];
    struct protocol_context *context;
    struct error err, ignored; /* without the previous key, only agents that were away are refused */
    enum status status = open_pair(server, &row->current, &keys[0], &err);
    bool has_previous =
        is_present(&row->previous) && open_pair(server, &row->previous, &keys[1], &ignored) == STATUS_OK;
    if (status == STATUS_OK)
        status = protocol_context_new_server(keys, has_previous ? 2 : 1, &context, &err);
    explicit_bzero(keys, sizeof keys);
    if (status == STATUS_OK) {
        acceptor_set_context(server->acceptor, context);
        server->context_version = has_previous == is_present(&row->previous) ? row->version : -1;
    } else if (!server->has_complained) {
        LOG_ERROR("this node cannot open the cluster key for agents", LOG_ERROR_FIELD(&err),
                  LOG_HINT("give it the secrets.key_file of the other nodes"));
    }
    server->has_complained = status != STATUS_OK;
}

/* --- addresses --- */

static enum status read_addresses(struct state_view *view, const char *node, char out[PROTOCOL_ADDRESSES_SIZE],
                                  struct error *err)
{
    struct rows rows = rows_of(view, KEY(&node_addresses_table), err);
    struct bytes addresses;
    out[0] = '\0';
    while (rows_next(&rows, &addresses)) {
        if (node != NULL && strcmp(node, key_text(&rows.key, 0)) != 0)
            continue;
        for (const char *at = NULL; (at = texts_next(addresses, at)) != NULL;)
            (void)protocol_list_add(out, PROTOCOL_ADDRESSES_SIZE, at); /* agents need only some of them */
    }
    return rows_end(&rows, STATUS_OK);
}

static enum status find_other_listener(struct agent_server *server, struct error *err)
{
    struct rows rows = rows_of(&server->view, KEY(&node_addresses_table), err);
    server->has_other_listener = false;
    while (rows_next_key(&rows))
        server->has_other_listener |= strcmp(key_text(&rows.key, 0), cluster_node_id(server->config.cluster)) != 0;
    return rows_end(&rows, STATUS_OK);
}

static bool has_all(const char *list, const char *wanted)
{
    char word[HOST_ADDRESSES_MAX];
    while (protocol_list_next(&wanted, word, sizeof word))
        if (!protocol_list_has(list, word))
            return false;
    return true;
}

static void encode_addresses(struct agent_server *server, struct buffer *out)
{
    char stored[PROTOCOL_ADDRESSES_SIZE], texts[sizeof server->own_addresses];
    struct error ignored; /* the next change tries again */
    const char *node = cluster_node_id(server->config.cluster);
    size_t size = strlen(server->own_addresses);
    if (read_addresses(&server->view, node, stored, &ignored) != STATUS_OK ||
        strcmp(stored, server->own_addresses) == 0)
        return;
    for (size_t i = 0; i <= size; i++)
        texts[i] = server->own_addresses[i] == ',' ? '\0' : server->own_addresses[i];
    node_addresses_encode(node, (struct bytes){texts, size > 0 ? size + 1 : 0}, out);
}

/* Keys of the table `meta`: docs/internals/formats.md. */
static const char removed_prefix[] = "removed/";

static enum status read_removed(struct state_view *view, char out[PROTOCOL_REMOVED_SIZE], struct error *err)
{
    struct rows rows = rows_of(view, KEY(&meta_table, removed_prefix), err);
    while (rows_next_key(&rows))
        if (!protocol_list_add(out, PROTOCOL_REMOVED_SIZE, key_text(&rows.key, 0) + strlen(removed_prefix)))
            break;
    return rows_end(&rows, STATUS_OK);
}

/* --- following the state --- */

void setup_read(struct agent_server *server)
{
    struct protocol_welcome welcome = {.level = PROTOCOL_LEVEL, .watches_cron = true}, *old = &server->welcome;
    struct cluster_key_row row;
    struct error ignored; /* the next tick tries again */
    if (read_addresses(&server->view, NULL, welcome.addresses, &ignored) != STATUS_OK ||
        read_removed(&server->view, welcome.removed, &ignored) != STATUS_OK)
        return;
    if (find_other_listener(server, &ignored) != STATUS_OK)
        return;
    enum status status = state_get_cluster_key(&server->view, &row, &ignored);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return;
    if (status == STATUS_OK)
        protocol_digest(row.current.public_key, PROTOCOL_KEY_SIZE, welcome.pin);
    if (status == STATUS_OK && server->acceptor != NULL && row.version != server->context_version)
        load_context(server, &row);
    (void)snprintf(welcome.node, sizeof welcome.node, "%s", cluster_node_id(server->config.cluster));
    server->welcome_version += memcmp(welcome.pin, old->pin, sizeof old->pin) != 0 ||
                               strcmp(welcome.addresses, old->addresses) != 0 ||
                               strcmp(welcome.removed, old->removed) != 0;
    server->is_published |= status == STATUS_OK && has_all(welcome.addresses, server->own_addresses);
    *old = welcome;
    server->is_setup_stale = false;
    server->outboxes[OUTBOX_SETUP].retry_ms = 0;
    outbox_add(server, OUTBOX_SETUP, &server->setup);
}

void setup_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    struct error ignored; /* the next change tries again */
    bool needs_key =
        server->acceptor != NULL && (server->config.address != NULL || acceptor_wants_context(server->acceptor));
    (void)outbox_take(outbox);
    if (agent_server_session(server) == 0) {
        if (!needs_key)
            server_queue_leave(&server->setup); /* otherwise the outbox tries again */
        return;
    }
    if (needs_key && encode_new_key(server, &server->view, false, false, out, &ignored) != STATUS_OK)
        return;
    if (out->size == 0)
        encode_addresses(server, out);
    if (out->size == 0)
        encode_resealed(server, out);
    if (out->size == 0)
        server_queue_leave(&server->setup);
}

void setup_settle(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct outbox *outbox = &server->outboxes[OUTBOX_SETUP];
    if (!has_failed && outbox->is_void)
        outbox->retry_ms = server->now_ms + SERVER_TICK_MS;
    outbox_add(server, OUTBOX_SETUP, place);
}

/* --- for the API --- */

static enum status read_token(const struct agent_server *server, struct protocol_token *ret, struct error *err)
{
    struct state_view view;
    struct cluster_key_row row;
    enum status status = state_view_begin(cluster_state(server->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = read_addresses(&view, NULL, ret->addresses, err);
    if (status == STATUS_OK && ret->addresses[0] == '\0')
        memcpy(ret->addresses, server->own_addresses, sizeof server->own_addresses);
    if (status == STATUS_OK && ret->addresses[0] == '\0')
        status = error_set(err, STATUS_CONFLICT, AGENTS_ARE_OFF);
    if (status == STATUS_OK)
        status = state_get_cluster_key(&view, &row, err);
    if (status == STATUS_OK)
        protocol_digest(row.current.public_key, PROTOCOL_KEY_SIZE, ret->pin);
    state_view_end(&view);
    return status == STATUS_NOT_FOUND ? error_set(err, STATUS_NOT_READY, "the cluster is still making its key")
                                      : status;
}

enum status agent_server_token_new(const struct agent_server *server, char ret_text[PROTOCOL_TOKEN_TEXT_SIZE],
                                   uint8_t ret_digest[PROTOCOL_DIGEST_SIZE], struct error *err)
{
    struct protocol_token token;
    enum status status = read_token(server, &token, err);
    if (status != STATUS_OK)
        return status;
    random_bytes_secure(token.secret, sizeof token.secret);
    protocol_digest(token.secret, sizeof token.secret, ret_digest);
    protocol_token_format(&token, ret_text);
    explicit_bzero(token.secret, sizeof token.secret);
    return STATUS_OK;
}
