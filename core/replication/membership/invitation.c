#include "replication/membership/invitation.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"

static void end_invitation(struct membership *membership, struct invitation *invitation, enum status status,
                           const char *message)
{
    membership->calls_changed = true;
    waiter_tell(&invitation->waiter, status, message);
}

/* Ends the invitations of nodes that were admitted through their own peers. */
void invitation_settle(struct membership *membership, const struct raft_status *status)
{
    if (status->conf_index > status->commit)
        return;
    for (uint32_t i = 0; i < INVITATIONS_MAX; i++) {
        struct invitation *invitation = &membership->invitations[i];
        if (invitation->waiter.done != NULL && invitation->asks_peers &&
            consensus_member_called(status->conf, invitation->name) != NULL)
            end_invitation(membership, invitation, STATUS_OK, "");
    }
}

static struct invitation *invitation_to(struct membership *membership, const char *name)
{
    for (uint32_t i = 0; i < INVITATIONS_MAX; i++)
        if (membership->invitations[i].waiter.done != NULL && strcmp(membership->invitations[i].name, name) == 0)
            return &membership->invitations[i];
    return NULL;
}

bool membership_invites(const struct membership *membership, const char *name)
{
    for (uint32_t i = 0; i < INVITATIONS_MAX; i++)
        if (membership->invitations[i].waiter.done != NULL && strcmp(membership->invitations[i].name, name) == 0)
            return standing(membership)->is_leader;
    return false;
}

static uint64_t token_of_invitation(const struct membership *membership, const struct invitation *invitation)
{
    return (uint64_t)invitation->serial << 32 | (uint64_t)(invitation - membership->invitations);
}

static void on_forgiven(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    struct invitation *invitation = &membership->invitations[(uint32_t)token];
    if (outcome->status != STATUS_OK && invitation->waiter.done != NULL && invitation->serial == token >> 32)
        end_invitation(membership, invitation, outcome->status, outcome->message);
}

enum status invitation_begin(struct membership *membership, const struct member_request *request, struct waiter waiter,
                             struct error *err)
{
    const char *name = request->name, *address = request->address;
    struct raft_status status;
    struct invitation *place = NULL;
    status = standing(membership)->core;
    const struct raft_member *namesake = consensus_member_called(status.conf, name);
    if (membership->transport == NULL)
        return error_set(err, STATUS_CONFLICT, "other nodes cannot reach this node: cluster.raft.address is not set");
    bool answers = namesake != NULL && (namesake->id == membership->self.node ||
                                        transport_is_up(membership->transport, namesake->id, CHANNEL_CONTROL));
    if (namesake != NULL && replacing_is_asked(membership, namesake))
        return answers ? error_set(err, STATUS_CONFLICT,
                                   "node \"%s\" answers, and another one asks for admission under its name: stop one "
                                   "of them, or, if it has just been stopped, try again in a few seconds",
                                   name)
                       : removal_replace(membership, namesake, request->requester, waiter, err);
    if (namesake != NULL && membership_is_draining(membership, namesake->id))
        return removal_undo(membership, namesake, waiter, err);
    if (answers && strcmp(namesake->address, address) != 0)
        return error_set(err, STATUS_CONFLICT, "node \"%s\" is already a member and reports its address itself: %s",
                         name, namesake->address);
    if (namesake != NULL)
        return admission_add(membership, namesake->id, name, address, waiter, err); /* its address may have changed */
    if (invitation_to(membership, name) != NULL)
        return error_set(err, STATUS_CONFLICT, "node \"%s\" is already being invited", name);
    for (uint32_t i = 0; i < INVITATIONS_MAX && place == NULL; i++)
        if (membership->invitations[i].waiter.done == NULL)
            place = &membership->invitations[i];
    if (place == NULL)
        return error_set(err, STATUS_OVERLOADED, "%d nodes are already being invited; try again in a second",
                         INVITATIONS_MAX);
    *place = (struct invitation){.waiter = waiter,
                                 .deadline_ns = consensus_deadline_ns(membership->config.consensus),
                                 .serial = place->serial + 1};
    (void)snprintf(place->name, sizeof place->name, "%s", name); /* the message's decoder has checked the lengths */
    (void)snprintf(place->address, sizeof place->address, "%s", address);
    enum status forgiven =
        removal_forgive(membership, name, &place->was_removed,
                        (struct waiter){on_forgiven, membership, token_of_invitation(membership, place)}, err);
    if (forgiven != STATUS_OK)
        place->waiter = NO_WAITER;
    membership->calls_changed = true;
    return forgiven;
}

void membership_list_invited(const struct membership *membership, struct transport_peer *out, uint32_t *count)
{
    for (uint32_t i = 0; i < INVITATIONS_MAX; i++)
        if (membership->invitations[i].waiter.done != NULL)
            out[(*count)++] =
                (struct transport_peer){.address = membership->invitations[i].address, .is_invited = true};
}

static void on_invited_decided(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    struct invitation *invitation = &membership->invitations[(uint32_t)token];
    if (invitation->waiter.done == NULL || invitation->serial != token >> 32)
        return; /* the invitation has ended: the node asks by itself */
    end_invitation(membership, invitation, outcome->status, outcome->message);
}

static void welcome_invited(struct membership *membership, struct invitation *invitation, struct transport_link link,
                            const struct hello *remote)
{
    struct error err;
    invitation->link = link;
    enum status status = admission_add(
        membership, remote->node, remote->name, invitation->address,
        (struct waiter){on_invited_decided, membership, token_of_invitation(membership, invitation)}, &err);
    if (status != STATUS_OK)
        end_invitation(membership, invitation, status, err.message);
}

void membership_reached(struct membership *membership, struct transport_link link, const struct hello *remote)
{
    struct invitation *invitation = invitation_to(membership, remote->name);
    struct raft_status status;
    if (id_is_zero(&remote->cluster_id) && membership->guest_count < ACQUAINTANCES_MAX)
        membership->guests[membership->guest_count++] = (struct guest){link, remote->node};
    if (!standing(membership)->is_leader || invitation == NULL)
        return;
    status = standing(membership)->core;
    if (status.conf_index <= status.commit && raft_conf_find(status.conf, remote->node) != NULL)
        end_invitation(membership, invitation, STATUS_OK, ""); /* the node has asked by itself and was admitted */
    else if (id_is_zero(&remote->cluster_id) && !admission_needs_invitation(membership) &&
             (remote->features & HELLO_ASKS_PEERS) !=
                 0) /* otherwise the node was removed, and does not ask for admission */
        invitation->asks_peers = true;
    else if (!id_is_zero(&remote->cluster_id) && id_compare(&remote->cluster_id, &membership->self.cluster_id) != 0)
        joining_ask(membership, link);
    else if (invitation->link.generation == 0)
        welcome_invited(membership, invitation, link, remote);
}

bool membership_comes(struct membership *membership, struct transport_link link, const struct hello *remote,
                      struct bytes payload, struct error *err)
{
    struct invitation *invitation = invitation_to(membership, remote->name);
    struct joining_answer answer;
    if (!joining_read_answer(payload, &answer)) {
        (void)error_set(err, STATUS_MALFORMED, "an answer to an invitation is damaged"); /* the caller returns false */
        return false;
    }
    if (invitation == NULL || invitation->comes)
        return true;
    if (answer.status == STATUS_BUSY) {
        invitation->busy = link;
        return true;
    }
    if (answer.status != STATUS_OK) {
        end_invitation(membership, invitation, answer.status, answer.reason);
        return true;
    }
    invitation->comes = true;
    invitation->deadline_ns += COMES_NS;
    LOG_INFO("an invited node leaves its own cluster and restarts to join this one", LOG_STRING("node", remote->name));
    return true;
}

/* --- deadlines --- */

bool invitation_expire(struct membership *membership, uint64_t now_ns)
{
    bool left = false;
    for (uint32_t i = 0; i < INVITATIONS_MAX; i++) {
        struct invitation *invitation = &membership->invitations[i];
        if (invitation->waiter.done == NULL)
            continue;
        if (invitation->busy.generation != 0 && !invitation->comes)
            joining_ask(membership, invitation->busy); /* asks again */
        if (invitation->deadline_ns > now_ns)
            left = true;
        else if (invitation->link.generation != 0)
            end_invitation(membership, invitation, STATUS_OUTCOME_UNKNOWN,
                           "the node has answered, but its admission was not confirmed in time; it may still succeed");
        else if (invitation->comes)
            end_invitation(membership, invitation, STATUS_OUTCOME_UNKNOWN,
                           "the node has left its own cluster and is restarting, but was not back in time: repeat the "
                           "request");
        else if (invitation->busy.generation != 0)
            end_invitation(membership, invitation, STATUS_BUSY, "the node's own cluster is busy: is its disk full?");
        else if (invitation->asks_peers)
            end_invitation(
                membership, invitation, STATUS_CONFLICT,
                "the node runs, and asks those in its own cluster.raft.peers for admission; none of them has admitted it yet: "
                "does that name a member of this cluster?");
        else if (invitation->was_removed)
            end_invitation(
                membership, invitation, STATUS_NOT_FOUND,
                "no node answers at the address. The node is not refused any more: start it with an empty data directory and "
                "cluster.raft.peers");
        else
            end_invitation(
                membership, invitation, STATUS_NOT_FOUND,
                "no node of this name that belongs to no cluster answers at the address; is it running, and is it its "
                "cluster.raft.address?");
    }
    return left;
}

void invitation_abandon(struct membership *membership, const char *message)
{
    for (uint32_t i = 0; i < INVITATIONS_MAX; i++)
        waiter_tell(&membership->invitations[i].waiter, STATUS_OUTCOME_UNKNOWN, message);
}
