#include "replication/membership/admission.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/address.h"
#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"

enum { REASON_MAX = 512, ASK_AGAIN_LOOKS = 10 /* once a second */ };
enum { MOVES_MAX = 5 };
#define MOVES_FORGOTTEN_NS UINT64_C(60000000000)

/* --- encoding of FRAME_ADMITTED --- */

struct admission {
    enum status status;
    struct id cluster_id;    /* with status OK */
    char reason[REASON_MAX]; /* with other statuses */
};

static void admission_encode(const struct admission *admission, struct buffer *out)
{
    put_u16(out, (uint16_t)admission->status);
    buffer_append(out, admission->cluster_id.bytes, sizeof admission->cluster_id.bytes);
    put_string(out, admission->reason);
}

static bool admission_decode(struct bytes payload, struct admission *ret)
{
    struct reader r = reader_of(payload.data, payload.size);
    struct admission admission = {.status = (enum status)take_u16(&r)};
    take_raw(&r, admission.cluster_id.bytes, sizeof admission.cluster_id.bytes);
    take_string(&r, admission.reason, sizeof admission.reason);
    if (r.failed || admission.status >= STATUS_COUNT)
        return false;
    *ret = admission;
    return true;
}

static void answer_guest(struct membership *membership, struct transport_link link, enum status status,
                         const char *reason)
{
    struct admission admission = {.status = status, .cluster_id = membership->self.cluster_id};
    struct buffer payload;
    (void)snprintf(admission.reason, sizeof admission.reason, "%s", reason); /* the text may be cut */
    buffer_init(&payload, 2 * REASON_MAX);
    admission_encode(&admission, &payload);
    /* If it is lost, the node asks again. */
    if (payload.failed == STATUS_OK)
        (void)transport_answer(membership->transport, link, FRAME_ADMITTED, buffer_bytes(&payload));
    buffer_deinit(&payload);
    transport_flush(membership->transport); /* the link may be closed in this turn */
}

/* --- a node without a cluster --- */

/* Also true after an admission without log entries: the leader may have been lost before it committed the admission. */
static bool needs_admission(const struct membership *membership)
{
    return id_is_zero(&membership->self.cluster_id) || standing(membership)->core.last.index == 0;
}

static void ask(struct membership *membership, struct transport_link link)
{
    /* The introduction has all data of the node. */
    (void)transport_answer(membership->transport, link, FRAME_JOIN, (struct bytes){"", 0});
}

void membership_ask_on(struct membership *membership, struct transport_link link)
{
    if (!needs_admission(membership))
        return;
    if (membership->contact_count < CONFIG_LIST_MAX)
        membership->contacts[membership->contact_count++] = link;
    if (membership->self.address[0] != '\0') /* otherwise the link is opened again once the address is known */
        ask(membership, link);
}

/* Most refusals are temporary: an election, or another change of membership. */
static void ask_again(struct membership *membership)
{
    if (!needs_admission(membership) || membership->is_joining || membership->self.address[0] == '\0' ||
        ++membership->looks % ASK_AGAIN_LOOKS != 0)
        return;
    for (uint32_t i = 0; i < membership->contact_count; i++)
        ask(membership, membership->contacts[i]);
}

static bool says_anew(struct membership *membership, const char *reason)
{
    uint64_t hash = hash64(1, reason, strlen(reason));
    bool is_new = membership->refusal_logged != hash;
    membership->refusal_logged = hash;
    return is_new;
}

/* A node with configured peers accepts admission only from them, not from a node that connects to it. */
static bool may_admit(const struct membership *membership, bool is_dialled)
{
    return is_dialled || membership->config.peer_count == 0;
}

bool membership_answered(struct membership *membership, const struct hello *remote, bool is_dialled,
                         struct bytes payload, struct error *err)
{
    struct admission admission;
    if (!admission_decode(payload, &admission)) {
        (void)error_set(err, STATUS_MALFORMED, "an answer about admission is damaged"); /* the caller returns false */
        return false;
    }
    if (!id_is_zero(&membership->self.cluster_id) || membership->is_joining)
        return true; /* already admitted */
    if (!may_admit(membership, is_dialled)) {
        if (admission.status == STATUS_OK && says_anew(membership, remote->name))
            LOG_WARN(
                "a member invites this node, but this node asks its cluster.raft.peers instead",
                LOG_STRING("by", remote->name),
                LOG_HINT(
                    "name a member in cluster.raft.peers; to accept invitations, leave out peers and set bootstrap: false"));
        return true;
    }
    if (admission.status != STATUS_OK) {
        if (says_anew(membership, admission.reason))
            LOG_WARN("not admitted to the cluster yet", LOG_STRING("by", remote->name),
                     LOG_STRING("reason", admission.reason));
        return true;
    }
    if (id_is_zero(&admission.cluster_id) || id_compare(&admission.cluster_id, &remote->cluster_id) != 0) {
        /* The caller returns false. */
        (void)error_set(err, STATUS_MALFORMED, "an admission without a cluster, or to another cluster");
        return false;
    }
    membership->is_joining = true;
    consensus_enter(membership->config.consensus, &admission.cluster_id);
    LOG_INFO("admitted to the cluster", LOG_STRING("by", remote->name));
    return true;
}

void membership_entered(struct membership *membership, const struct id *cluster_id)
{
    membership->is_joining = false;
    membership->self.cluster_id = *cluster_id;
    peers_joined(membership);
}

/* --- members: requests for admission --- */

bool admission_needs_invitation(const struct membership *membership)
{
    return membership->config.admits_only_invited && membership->transport != NULL &&
           transport_tls(membership->transport) == NULL;
}

static bool is_new_node(const struct membership *membership, uint64_t id, const char *name)
{
    const struct raft_conf *conf = standing(membership)->core.conf;
    return raft_conf_find(conf, id) == NULL && consensus_member_called(conf, name) == NULL;
}

/* Both the node that is asked and the leader check this, because either of them may have an older version. */
static enum status check_may_ask(const struct membership *membership, uint64_t id, const char *name,
                                 const char *address, struct error *err)
{
    if (!admission_needs_invitation(membership) || !is_new_node(membership, id, name))
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN,
                     "this cluster requires tokens, and its links have no TLS; an administrator must add the node: "
                     "chronosctl cluster join %s %s",
                     name, address);
}

static uint64_t token_of(struct transport_link link)
{
    return (uint64_t)link.slot << 32 | link.generation;
}

static void on_guest_decided(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    struct transport_link link = {.slot = (uint32_t)(token >> 32), .generation = (uint32_t)token};
    membership->joins--;
    if (membership->transport != NULL)
        answer_guest(membership, link, outcome->status, outcome->message);
}

void membership_asked(struct membership *membership, struct transport_link link, const struct hello *remote)
{
    struct error err;
    if (id_is_zero(&membership->self.cluster_id)) {
        answer_guest(membership, link, STATUS_NOT_READY, "this node itself belongs to no cluster yet");
        return;
    }
    if (membership->joins == JOINS_MAX) {
        answer_guest(membership, link, STATUS_OVERLOADED,
                     "too many nodes are asking for admission; ask again in a second");
        return;
    }
    enum status status = check_may_ask(membership, remote->node, remote->name, remote->address, &err);
    if (status == STATUS_OK)
        status = levels_admit(membership, remote->node, remote->name, &err);
    if (status == STATUS_OK)
        status = membership_ask(
            membership, &(struct member_request){REQUEST_JOIN, remote->node, remote->name, remote->address, NULL},
            (struct waiter){on_guest_decided, membership, token_of(link)}, &err);
    if (status == STATUS_OK)
        membership->joins++;
    else
        answer_guest(membership, link, status, err.message);
}

/* --- members: changes --- */

static struct raft_conf_change change_of(enum raft_conf_change_type type, uint64_t id, const char *name,
                                         const char *address)
{
    struct raft_conf_change made = {.type = type, .member = {.id = id}};
    /* The message's decoder has checked the lengths. */
    (void)snprintf(made.member.name, sizeof made.member.name, "%s", name);
    (void)snprintf(made.member.address, sizeof made.member.address, "%s", address);
    return made;
}

enum status admission_add(struct membership *membership, uint64_t id, const char *name, const char *address,
                          struct waiter waiter, struct error *err)
{
    struct raft_status status = standing(membership)->core;
    const struct raft_member *known = raft_conf_find(status.conf, id),
                             *namesake = consensus_member_called(status.conf, name);
    struct address parsed;
    if (address_split(address, &parsed) != NULL || !address_is_callable(&parsed))
        return error_set(err, STATUS_INVALID, "node \"%s\" does not say at which address other nodes can reach it",
                         name);
    if (known != NULL && strcmp(known->name, name) != 0)
        return error_set(err, STATUS_CONFLICT,
                         "node \"%s\" has the identity of node \"%s\": was its data directory copied?", name,
                         known->name);
    if (namesake != NULL && namesake->id != id) {
        replacing_asked(membership, namesake);
        return error_set(
            err, STATUS_NAME_TAKEN,
            "a node \"%s\" is a member already, with another data directory: start the node with that directory, or, if it is "
            "lost, run on a member: chronosctl cluster join %s %s",
            name, name, address);
    }
    if (known != NULL && status.conf_index > status.commit)
        return error_set(err, STATUS_BUSY, "another membership change is running; try again in a second");
    /* Nothing to change; the read confirms that this node still leads. */
    if (known != NULL && strcmp(known->address, address) == 0)
        return consensus_read(membership->config.consensus, waiter, err);
    enum status fits = known == NULL ? levels_admit(membership, id, name, err) : STATUS_OK;
    if (fits != STATUS_OK)
        return fits;
    if (known == NULL)
        TRY(removal_forget(membership, id, err));
    struct raft_conf_change wanted = change_of(known == NULL ? RAFT_ADD_LEARNER : RAFT_UPDATE, id, name, address);
    enum status changed = consensus_change(membership->config.consensus, &wanted, waiter, err);
    if (changed == STATUS_OK && known == NULL)
        LOG_INFO("a node joins", LOG_STRING("node", name), LOG_STRING("address", address));
    return changed;
}

/* The node was not invited. */
static enum status admit(struct membership *membership, uint64_t id, const char *name, const char *address,
                         struct waiter waiter, struct error *err)
{
    TRY(check_may_ask(membership, id, name, address, err));
    if (is_new_node(membership, id, name))
        TRY(removal_admits(membership, name, address, err));
    return admission_add(membership, id, name, address, waiter, err);
}

/* A member whose address changes again and again is two processes with one identity. */
static bool moves_too_often(struct membership *membership, const struct raft_member *known, const char *to)
{
    struct moves *moves = &membership->moves;
    uint64_t now = membership_now_ns(membership);
    if (moves->node != known->id || now - moves->since_ns > MOVES_FORGOTTEN_NS)
        *moves = (struct moves){.node = known->id, .since_ns = now};
    if (moves->count < MOVES_MAX)
        return false;
    if (moves->count++ == MOVES_MAX)
        LOG_ERROR(
            "duplicate node: two processes have the same identity", LOG_STRING("node", known->name),
            LOG_STRING("here", known->address), LOG_STRING("and", to),
            LOG_HINT(
                "stop the one with the copied data directory, empty that directory, and let it join under its own name"));
    return true;
}

/* Records the new address of a member that connects from another one. */
static bool note_moved(struct membership *membership, const struct raft_status *status)
{
    struct error err;
    for (uint32_t i = 0; i < membership->acquaintance_count; i++) {
        const struct acquaintance *seen = &membership->acquaintances[i];
        const struct raft_member *known = raft_conf_find(status->conf, seen->id);
        if (known == NULL || !seen->is_name_proven || strcmp(known->address, seen->address) == 0 ||
            id_compare(&seen->cluster_id, &membership->self.cluster_id) != 0)
            continue;
        if (moves_too_often(membership, known, seen->address))
            continue;
        struct raft_conf_change moved = change_of(RAFT_UPDATE, seen->id, known->name, seen->address);
        if (says_anew(membership, seen->address)) /* logged at the first try */
            LOG_INFO("a node has a new address", LOG_STRING("node", known->name), LOG_STRING("from", known->address),
                     LOG_STRING("to", seen->address));
        /* Otherwise another change is running. */
        bool is_taken = consensus_change(membership->config.consensus, &moved, NO_WAITER, &err) == STATUS_OK;
        membership->moves.count += is_taken;
        return is_taken;
    }
    return false;
}

/* Records a new address of the leader itself. */
static bool note_own_address(struct membership *membership, const struct raft_status *status)
{
    const struct raft_member *self = raft_conf_find(status->conf, membership->self.node);
    struct error err;
    if (self == NULL || membership->self.address[0] == '\0' || strcmp(self->address, membership->self.address) == 0)
        return false;
    struct raft_conf_change moved = change_of(RAFT_UPDATE, self->id, self->name, membership->self.address);
    return consensus_change(membership->config.consensus, &moved, NO_WAITER, &err) == STATUS_OK;
}

static bool has_caught_up(const struct raft_status *status, uint64_t id)
{
    for (uint32_t i = 0; i < status->peer_count; i++)
        if (status->peers[i].id == id)
            return status->peers[i].caught_up;
    return false;
}

/* Tells a guest that it was admitted, once per link: if the message is lost, the link is lost too, and the next one
 * starts again. Only after the admission is committed, because a notified guest is deleted from the list. */
static void tell_guests(struct membership *membership, const struct raft_status *status)
{
    if (status->conf_index > status->commit)
        return;
    for (uint32_t i = 0; i < membership->guest_count; i++) {
        struct guest guest = membership->guests[i];
        if (raft_conf_find(status->conf, guest.id) == NULL)
            continue;
        membership->guests[i--] = membership->guests[--membership->guest_count];
        answer_guest(membership, guest.link, STATUS_OK, "");
    }
}

/* A further voter can raise the quorum, so it needs a probe as a removal does. */
static enum status promote(struct membership *membership, const struct raft_member *member, struct error *err)
{
    const struct raft_conf_change promoted = change_of(RAFT_ADD_VOTER, member->id, member->name, member->address);
    TRY(consensus_probe(membership->config.consensus, &promoted, &membership->promotion, err));
    TRY(consensus_change(membership->config.consensus, &promoted, NO_WAITER, err));

    membership->promotion = (struct raft_probe){.missing = 0};
    LOG_INFO("a node has caught up and is now a voter", LOG_STRING("node", promoted.member.name));
    return STATUS_OK;
}

/* --- periodic work --- */

void admission_look(struct membership *membership)
{
    struct raft_status status;
    struct error err;
    if (membership->transport == NULL)
        return;
    origin_look(membership);
    founding_look(membership);
    own_address_look(membership);
    searching_tell_moves(membership);
    status = standing(membership)->core;
    ask_again(membership);
    if (removal_look(membership) || !standing(membership)->is_leader)
        return; /* one change at a time */
    status = standing(membership)->core;
    tell_guests(membership, &status);
    invitation_settle(membership, &status);
    if (note_own_address(membership, &status) || note_moved(membership, &status))
        return; /* one change at a time */
    for (uint8_t i = 0; i < status.conf->count; i++) {
        const struct raft_member *member = &status.conf->members[i];
        const bool is_ready = (member->role & RAFT_LEARNER) != 0 && has_caught_up(&status, member->id);
        if (!is_ready || membership_is_draining(membership, member->id))
            continue;
        const enum status changed = promote(membership, member, &err);
        if (changed != STATUS_NOT_READY && changed != STATUS_NO_QUORUM)
            return; /* otherwise the learner does not answer: try the next one */
    }
}

static bool is_same(struct transport_link a, struct transport_link b)
{
    return a.slot == b.slot && a.generation == b.generation;
}

void membership_left(struct membership *membership, struct transport_link link)
{
    for (uint32_t i = 0; i < membership->contact_count; i++)
        if (is_same(membership->contacts[i], link))
            membership->contacts[i--] = membership->contacts[--membership->contact_count];
    for (uint32_t i = 0; i < membership->guest_count; i++)
        if (is_same(membership->guests[i].link, link))
            membership->guests[i--] = membership->guests[--membership->guest_count];
}

/* --- requests on any node --- */

enum status membership_ask(struct membership *membership, const struct member_request *request, struct waiter waiter,
                           struct error *err)
{
    if (standing(membership)->is_stopping)
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down");
    if (standing(membership)->is_leader)
        return membership_do(membership, request, waiter, err);
    return forward_ask(membership->config.forward, request, waiter, err);
}

enum status membership_do(struct membership *membership, const struct member_request *request, struct waiter waiter,
                          struct error *err)
{
    switch (request->kind) {
    case REQUEST_JOIN:
        return admit(membership, request->id, request->name, request->address, waiter, err);
    case REQUEST_INVITE:
        return invitation_begin(membership, request, waiter, err);
    case REQUEST_REMOVE:
        return removal_begin(membership, request->name, request->requester, waiter, err);
    case REQUEST_TRANSFER:
        return consensus_transfer(membership->config.consensus, request->name, waiter, err);
    case REQUEST_PROPOSE:
        break;
    }
    return error_set(err, STATUS_MISUSE, "request %d is not about members", (int)request->kind);
}
