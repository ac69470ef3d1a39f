/* Creates node tokens. The first token turns a single node into the first member of a cluster with pinned keys, without
 * a restart. */
#include <stdio.h>

#include "exec/agent_protocol/keys.h"
#include "lib/base/logging.h"
#include "node/trust/addresses.h"
#include "node/trust/trust_internal.h"

/* --- links --- */

static enum status choose_public(const struct config *config, const char *given, struct address *ret, struct error *err)
{
    if (given != NULL)
        return addresses_parse(given, ret, err);
    if (config->cluster_raft.advertise != NULL)
        return addresses_parse(config->cluster_raft.advertise, ret, err);

    /* Not agents.public_address: that name may belong to a load balancer, or move to another machine. */
    addresses_find_own(ret);
    return STATUS_OK;
}

/* Whether a call to `advertised` can arrive at `listener`. A host name may have only IPv4 addresses. */
static bool is_served(const struct address *listener, const struct address *advertised)
{
    if (listener->port != advertised->port)
        return false;
    if (strcmp(listener->host, "0.0.0.0") == 0)
        return advertised->kind != ADDRESS_IPV6;
    return strcmp(listener->host, "::") == 0 || strcmp(listener->host, advertised->host) == 0;
}

/* Chooses where the node listens, and completes the port of `advertised`. */
static enum status choose_listener(const struct trust *trust, bool is_given, struct address *advertised,
                                   char out[NODE_ADDRESS_MAX + 1], struct error *err)
{
    const char *configured = machine_configured_listener(trust);
    const bool listens = configured != NULL || cluster_links_are_secure(trust->cluster);
    (void)snprintf(out, NODE_ADDRESS_MAX + 1, "%s", configured != NULL ? configured : trust->file.address);
    struct address present = {.port = LINK_PORT_DEFAULT};
    if (listens)
        (void)address_split(out, &present); /* the node listens there, so it is valid */

    const bool may_move = advertised->port == 0;
    if (may_move)
        advertised->port = present.port;
    if (!listens)
        return addresses_choose(advertised, may_move, out, err);
    if (configured == NULL) {
        const struct address wanted = addresses_listener_of(advertised);
        addresses_format(&wanted, out);
        return STATUS_OK;
    }

    if (is_given && !is_served(&present, advertised))
        return error_set(err, STATUS_CONFLICT,
                         "this node already listens on %s; to change that, set cluster.raft.address and restart it; "
                         "if the address is forwarded to this node, set cluster.raft.advertise instead",
                         configured);
    return STATUS_OK;
}

/* Listens at `listener`, in place of the address in the member file. After a failure, the node listens as before. */
static enum status listen_at(struct trust *trust, const char *listener, const char *advertise, struct error *err)
{
    struct member_file *file = &trust->file;
    char old_listener[sizeof file->address], old_advertise[sizeof file->advertise];
    memcpy(old_listener, file->address, sizeof old_listener);
    memcpy(old_advertise, file->advertise, sizeof old_advertise);
    const bool is_own_choice = cluster_links_are_secure(trust->cluster) && machine_configured_listener(trust) == NULL;
    const bool moves = is_own_choice && strcmp(listener, old_listener) != 0;
    if (moves)
        cluster_close_links(trust->cluster);

    /* The cluster borrows both texts. */
    (void)snprintf(file->address, sizeof file->address, "%s", listener);
    (void)snprintf(file->advertise, sizeof file->advertise, "%s", advertise);
    const enum status status = cluster_pin_links(trust->cluster, file->seed, file->address, file->advertise, err);
    if (status == STATUS_OK || !moves)
        return status;

    struct error again;
    memcpy(file->address, old_listener, sizeof old_listener);
    memcpy(file->advertise, old_advertise, sizeof old_advertise);
    if (cluster_pin_links(trust->cluster, file->seed, file->address, trust->advertised, &again) != STATUS_OK)
        LOG_ERROR("this node does not listen for other nodes", LOG_ERROR_FIELD(&again), LOG_HINT("restart the node"));
    return error_set(err, STATUS_CONFLICT, "this node cannot listen on %s; choose another port", listener);
}

/* Opens the links of a node that is the only member. `given` replaces an earlier address. */
static enum status use_address(struct trust *trust, const char *given, struct error *err)
{
    const struct config *config = trust->config.config;
    struct address advertised;
    char listener[NODE_ADDRESS_MAX + 1], advertise[NODE_ADDRESS_MAX + 1];
    TRY(choose_public(config, given, &advertised, err));
    TRY(choose_listener(trust, given != NULL, &advertised, listener, err));
    addresses_format(&advertised, advertise);
    TRY(listen_at(trust, listener, advertise, err));

    const bool is_given = given != NULL || config->cluster_raft.advertise != NULL;
    trust->file.address_source = is_given ? ADDRESS_SOURCE_GIVEN : ADDRESS_SOURCE_CHOSEN;
    memcpy(trust->advertised, advertise, sizeof trust->advertised);
    return STATUS_OK;
}

enum status trust_check_own_address(const struct trust *trust, const char *given, struct error *err)
{
    struct address wanted, present;
    TRY(addresses_parse(given, &wanted, err));
    TRY(addresses_parse(trust_own_address(trust), &present, err));
    const bool is_same = strcmp(wanted.host, present.host) == 0 && (wanted.port == 0 || wanted.port == present.port);
    if (!is_same)
        return error_set(
            err, STATUS_CONFLICT,
            "the other nodes already reach this node at %s; leave the address out, or set cluster.raft.advertise and restart the node",
            trust_own_address(trust));
    return STATUS_OK;
}

static enum status add_own_pin(const struct trust *trust, struct roster *roster, struct error *err)
{
    uint8_t key[TLS_KEY_SIZE];
    TRY(public_key_of(trust->file.seed, key, err));
    struct pin *pin = roster_find_key(roster, key);
    if (pin == NULL)
        pin = roster_add(roster, trust->file.name, key);
    if (pin == NULL)
        return error_set(err, STATUS_CONFLICT, "the cluster already has the keys of %d nodes", ROSTER_PINS_MAX);

    pin->flags |= PIN_SHARES_TOKENS;
    return STATUS_OK;
}

enum status trust_open_links(struct trust *trust, const char *address, struct error *err)
{
    const struct config *config = trust->config.config;
    struct cluster_status status;
    cluster_status_get(trust->cluster, &status);
    if (trust->is_pinned && address == NULL)
        return STATUS_OK;
    if (trust->is_pinned && status.member_count > 1)
        return trust_check_own_address(trust, address, err);
    if (config->cluster_raft.tls_cert_file != NULL)
        return error_set(
            err, STATUS_CONFLICT,
            "this cluster has its own CA, so a new node needs a certificate instead of a token; see docs/operation/tls.md#a-cluster-with-your-own-ca");
    if (status.member_count > 1)
        return error_set(
            err, STATUS_CONFLICT,
            "the nodes of this cluster use plain links; add a node with cluster.raft.peers, or remove all nodes but one and let them join with a token");

    struct member_file *file = &trust->file;
    TRY(use_address(trust, address, err));
    (void)snprintf(file->name, sizeof file->name, "%s", config->cluster.node_id);
    TRY(add_own_pin(trust, &file->roster, err));
    TRY(trust_write(trust, err));

    trust->is_pinned = true;
    secrets_key_publish(trust);
    sign_in_publish(trust);
    return STATUS_OK;
}

const char *trust_own_address(const struct trust *trust)
{
    return cluster_advertised(trust->cluster);
}

/* --- tokens --- */

static void add_contact(struct node_token *token, const struct pin *pin, const char *address)
{
    if (pin == NULL || token->contact_count == NODE_TOKEN_CONTACTS_MAX)
        return;
    struct contact_node *contact = &token->contacts[token->contact_count++];
    memcpy(contact->key, pin->key, sizeof contact->key);
    (void)snprintf(contact->address, sizeof contact->address, "%s", address);
}

/* A token that has ended stays until its place is needed, so that a refusal can say why. */
static struct roster_token *find_place(struct roster *roster, int64_t now_ms)
{
    if (roster->token_count < ROSTER_TOKENS_MAX)
        return &roster->tokens[roster->token_count++];

    struct roster_token *oldest = NULL;
    for (struct roster_token *token = roster->tokens; token < roster->tokens + ROSTER_TOKENS_MAX; token++) {
        const bool has_ended = token->uses_left == 0 || token->expires_ms <= now_ms;
        const bool is_older = oldest == NULL || token->expires_ms < oldest->expires_ms;
        if (has_ended && is_older)
            oldest = token;
    }
    return oldest;
}

enum status trust_add_token(const struct trust *trust, struct roster *roster, const struct roster_token *token,
                            char out[NODE_TOKEN_TEXT_SIZE], struct error *err)
{
    struct roster_token *place = find_place(roster, cluster_wall_ms(trust->cluster));
    if (place == NULL)
        return error_set(err, STATUS_CONFLICT, "%d node tokens are valid; delete one", ROSTER_TOKENS_MAX);
    TRY(add_own_pin(trust, roster, err));

    struct node_token made = {.roster_version = (uint32_t)roster->version};
    random_bytes_secure(made.secret, sizeof made.secret);
    *place = *token;
    protocol_digest(made.secret, sizeof made.secret, place->digest);

    struct cluster_status status;
    cluster_status_get(trust->cluster, &status);
    add_contact(&made, roster_find(roster, trust->file.name), trust_own_address(trust));
    for (uint32_t i = 0; i < status.member_count; i++) {
        const struct cluster_member *member = &status.members[i];
        if (member->is_reachable && strcmp(member->name, trust->file.name) != 0)
            add_contact(&made, roster_find(roster, member->name), member->address);
    }
    return node_token_format(&made, out, err);
}
