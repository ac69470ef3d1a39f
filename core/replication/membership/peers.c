#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"
#include "replication/membership/joining.h"
#include "state/level.h"
#include "state/restore/rows.h"

static const struct id *own_cluster(const struct membership *membership)
{
    return &membership->self.cluster_id;
}

bool membership_is_peer(const struct membership *membership, const struct hello *remote)
{
    return !id_is_zero(own_cluster(membership)) && id_compare(own_cluster(membership), &remote->cluster_id) == 0;
}

/* --- who may connect --- */

/* A raft id stands for a member's vote, so its sender must prove the member's name, which never changes. A
 * certificate for a host name only proves that the node runs on that host. */
static bool is_itself(const struct membership *membership, const struct hello *remote, struct error *err)
{
    const struct raft_member *member = consensus_member(membership->config.consensus, remote->node);
    if (member == NULL || (strcmp(member->name, remote->name) == 0 &&
                           (remote->is_name_proven || strcmp(member->address, remote->address) == 0)))
        return true;
    if (strcmp(member->name, remote->name) == 0)
        (void)error_set(err, STATUS_UNAUTHENTICATED,
                        "node \"%s\" has moved from %s to %s, and its certificate does not carry its name",
                        remote->name, member->address, remote->address);
    else
        (void)error_set(err, STATUS_CONFLICT,
                        "node \"%s\" has the identity of node \"%s\": was its data directory copied?", remote->name,
                        member->name);
    return false; /* the transport sends `err` to the other node */
}

/* The caller gets this node's introduction, so that both learn of each other. */
static bool admit_twin(struct membership *membership, const struct hello *remote, bool is_dialled, struct error *err)
{
    origin_met_twin(membership, remote);
    if (!is_dialled || membership_invites(membership, remote->name))
        return true;
    (void)error_set(err, STATUS_CONFLICT,
                    "nodes \"%s\" and \"%s\" belong to different clusters of one origin: one of them was restored",
                    membership->config.node_id, remote->name);
    return false; /* the transport sends `err` to the other node */
}

bool membership_admit(struct membership *membership, const struct hello *remote, bool is_dialled, struct error *err)
{
    bool is_member = !id_is_zero(own_cluster(membership)), is_guest = id_is_zero(&remote->cluster_id);
    if (is_member && !is_guest && origin_is_twin(&membership->self, remote))
        return admit_twin(membership, remote, is_dialled, err);
    if (levels_check_link(remote, err) != STATUS_OK) /* after the twin, because an old twin runs the jobs too */
        return false;
    if (!is_itself(membership, remote, err))
        return false;
    if (membership_is_peer(membership, remote)) {
        searching_note_member(membership, remote);
        origin_met_member(membership, remote);
        return true;
    }
    if (is_member && is_guest)
        return true;
    if (!is_member && !is_guest)
        return true; /* this node has asked it for admission, or is invited by it */
    if (!is_guest &&
        (is_dialled ? membership_invites(membership, remote->name) : (remote->features & HELLO_INVITES) != 0))
        return true; /* one of the two may join the other's cluster */
    if (!is_dialled)
        founding_contradicted(membership, remote);
    if (!is_dialled && is_guest)
        founding_waits_too(membership, remote);
    if (is_guest)
        (void)error_set(err, STATUS_NOT_READY, "node \"%s\" itself belongs to no cluster yet",
                        membership->config.node_id);
    else
        (void)error_set(err, STATUS_CONFLICT,
                        "nodes \"%s\" and \"%s\" belong to different clusters: start one of them with an empty "
                        "data directory and cluster.raft.peers",
                        membership->config.node_id, remote->name);
    return false; /* the transport sends `err` to the other node */
}

/* --- the list of links --- */

static void forget_acquaintance(struct membership *membership, uint64_t id)
{
    for (uint32_t i = 0; i < membership->acquaintance_count; i++) {
        if (membership->acquaintances[i].id != id)
            continue;
        membership->acquaintances[i] = membership->acquaintances[--membership->acquaintance_count];
        membership->calls_changed = true;
        return;
    }
}

void peers_forget_other_address(struct membership *membership, uint64_t id, const char *address)
{
    for (uint32_t i = 0; i < membership->acquaintance_count; i++)
        if (membership->acquaintances[i].id == id && strcmp(membership->acquaintances[i].address, address) != 0)
            forget_acquaintance(membership, id);
}

/* Keeps the address of a node that has connected: after its admission, a node knows its leader only by that. */
static void note_acquaintance(struct membership *membership, const struct hello *remote)
{
    forget_acquaintance(membership, remote->node);
    if (remote->address[0] == '\0' || id_is_zero(&remote->cluster_id) ||
        membership->acquaintance_count == ACQUAINTANCES_MAX)
        return;
    struct acquaintance *noted = &membership->acquaintances[membership->acquaintance_count++];
    noted->is_name_proven = remote->is_name_proven;
    noted->id = remote->node;
    noted->cluster_id = remote->cluster_id;
    (void)snprintf(noted->address, sizeof noted->address, "%s", remote->address); /* both arrays have the same size */
    membership->calls_changed = true;
}

/* A member with a new address is reached there, also while no leader can record the address. */
static const char *newest_address(const struct membership *membership, const struct raft_member *member)
{
    for (uint32_t i = 0; i < membership->acquaintance_count; i++) {
        const struct acquaintance *seen = &membership->acquaintances[i];
        if (seen->id == member->id && seen->is_name_proven &&
            id_compare(&seen->cluster_id, own_cluster(membership)) == 0)
            return seen->address;
    }
    const char *found = searching_address_of(membership, member->id);
    return found != NULL ? found : member->address;
}

static uint32_t list_nodes(const struct membership *membership, const struct raft_conf *conf,
                           struct transport_peer *out)
{
    uint32_t count = 0;
    for (uint8_t i = 0; i < conf->count; i++) {
        const struct raft_member *member = &conf->members[i];
        const char *address = newest_address(membership, member);
        if (member->id != membership->self.node && address[0] != '\0')
            out[count++] = (struct transport_peer){.id = member->id, .address = address};
    }
    for (uint32_t i = 0; i < membership->acquaintance_count; i++) {
        const struct acquaintance *noted = &membership->acquaintances[i];
        if (id_compare(&noted->cluster_id, own_cluster(membership)) == 0 && raft_conf_find(conf, noted->id) == NULL)
            out[count++] = (struct transport_peer){.id = noted->id, .address = noted->address};
    }
    return count;
}

bool peers_is_listed(const struct transport_peer *peers, uint32_t count, const char *address)
{
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(peers[i].address, address) == 0)
            return true;
    return false;
}

/* Adds the addresses of contacts that are not listed yet. With two links to one node, the newer would close the
 * older again and again. */
static uint32_t list_contacts(const struct membership *membership, struct transport_peer *peers, uint32_t count)
{
    for (uint32_t i = 0; i < membership->config.peer_count; i++)
        if (!peers_is_listed(peers, count, membership->config.peers[i]))
            peers[count++] = (struct transport_peer){.address = membership->config.peers[i]};
    return count;
}

void membership_follow(struct membership *membership)
{
    struct transport_peer peers[RAFT_MEMBERS_MAX + ACQUAINTANCES_MAX + CONFIG_LIST_MAX + INVITATIONS_MAX];
    struct error err;
    if (membership->transport == NULL)
        return;
    const struct consensus_status *now = standing(membership); /* read once, because this runs in every turn */
    struct raft_log_id conf = now->conf;
    bool is_same = membership->called_for.index == conf.index && membership->called_for.term == conf.term;
    if (now->is_stopping || (is_same && !membership->calls_changed))
        return;
    struct raft_status status = now->core;
    if (!is_same)
        searching_forget_members(membership);
    uint32_t count = id_is_zero(own_cluster(membership)) ? 0 : list_nodes(membership, status.conf, peers);
    if (membership->own_address.is_new && transport_set_peers(membership->transport, NULL, 0, &err) == STATUS_OK)
        membership->own_address.is_new = false; /* opens all links again, to send the address */
    /* Without log entries, the admission may have failed. */
    if (status.last.index == 0 || membership->own_address.is_wanted)
        count = list_contacts(membership, peers, count);
    membership_list_invited(membership, peers, &count);
    count = searching_list(membership, peers, count);
    if (count > TRANSPORT_PEERS_MAX)
        count = TRANSPORT_PEERS_MAX; /* members come first */
    if (transport_set_peers(membership->transport, peers, count, &err) != STATUS_OK) {
        LOG_ERROR("cannot open links to the other nodes", LOG_ERROR_FIELD(&err));
        return; /* the next turn tries again */
    }
    membership->called_for = conf;
    membership->calls_changed = false;
}

/* --- frames --- */

bool membership_receive(struct membership *membership, struct transport_link link, const struct hello *remote,
                        bool is_dialled, enum cluster_frame type, struct bytes payload, struct error *err)
{
    switch (type) {
    case FRAME_JOIN:
        membership_asked(membership, link, remote);
        return true;
    case FRAME_MOVED:
        return searching_take_move(membership, remote, payload, err);
    case FRAME_ADMITTED:
        return membership_answered(membership, remote, is_dialled, payload, err);
    case FRAME_COME:
        return is_dialled || joining_asked(membership, link, remote, payload, err);
    default:
        return !is_dialled || membership_comes(membership, link, remote, payload, err);
    }
}

void membership_link_up(struct membership *membership, struct transport_link link, const struct hello *remote,
                        bool is_dialled)
{
    levels_heard(membership, remote);
    if (remote->channel != CHANNEL_CONTROL)
        return;
    if (is_dialled) {
        membership_ask_on(membership, link);
        membership_reached(membership, link, remote);
    } else {
        note_acquaintance(membership, remote);
        founding_called(membership, remote);
    }
}

void membership_link_down(struct membership *membership, struct transport_link link, const struct hello *remote,
                          bool is_dialled)
{
    if (remote->channel == CHANNEL_CONTROL && is_dialled)
        membership_left(membership, link);
    if (remote->channel == CHANNEL_CONTROL && !is_dialled)
        forget_acquaintance(membership, remote->node);
}

void membership_reached_self(struct membership *membership, const char *address)
{
    own_address_found(membership, address);
    searching_answered(membership, address, true);
    transport_set_self(membership->transport, &membership->self);
}

void membership_probed(struct membership *membership, const char *address, const struct hello *remote)
{
    searching_answered(membership, address, membership_is_peer(membership, remote));
}

/* --- start --- */

void peers_note_origin(struct membership *membership)
{
    struct state_view view;
    struct error err;
    struct restores restores;
    uint8_t digest[RESTORE_DIGEST_SIZE];
    if (state_view_begin(applier_state(membership->config.applier), &view, &err) != STATUS_OK)
        return;
    if (state_get_restored(&view, &membership->self.restored_from, digest, &err) != STATUS_OK)
        membership->self.restored_from = (struct id){{0}};
    if (state_get_restores(&view, &restores, &err) == STATUS_OK && restores.count > 0)
        membership->self.restored_ms = restores_newest_ms(&restores);
    state_view_end(&view);
}

void peers_describe_self(struct membership *membership)
{
    struct hello *self = &membership->self;
    *self = (struct hello){.protocol_min = PROTOCOL_MIN,
                           .protocol_max = PROTOCOL_MAX,
                           .cluster_id = membership->config.cluster_id,
                           .node = membership->config.node,
                           .feature_level = feature_level_known(),
                           .features = membership->config.peer_count > 0 ? HELLO_ASKS_PEERS : 0};
    random_bytes_secure(&self->session, sizeof self->session);
    /* The configuration's check has limited the lengths. */
    (void)snprintf(self->name, sizeof self->name, "%s", membership->config.node_id);
    (void)snprintf(self->address, sizeof self->address, "%s",
                   membership->config.raft_advertise != NULL ? membership->config.raft_advertise : "");
    peers_note_origin(membership);
}

void membership_publish_http(struct membership *membership, const char *address)
{
    (void)snprintf(membership->self.http_address, sizeof membership->self.http_address, "%s", address);
}

const struct hello *membership_introduce(struct membership *membership)
{
    membership->calls_changed = true;
    own_address_begin(membership);
    membership->self.founders = founding_group(membership);
    return &membership->self;
}

void membership_connect(struct membership *membership, struct transport *transport)
{
    membership->transport = transport;
}

void peers_joined(struct membership *membership)
{
    transport_set_self(membership->transport, &membership->self);
    membership->calls_changed = true;
}
