#include "replication/membership/removal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"

enum { REFUSED_AGAIN_S = 3600 };

/* --- the list of draining nodes --- */

bool membership_is_draining(const struct membership *membership, uint64_t node)
{
    for (uint32_t i = 0; i < membership->removals.count; i++)
        if (membership->removals.leaving[i].node == node)
            return true;
    return false;
}

static bool is_asked_for(const struct membership *membership, uint64_t node)
{
    for (uint32_t i = 0; i < REMOVALS_ASKED_MAX; i++)
        if (membership->removals.asked[i].waiter.done != NULL && membership->removals.asked[i].node == node)
            return true;
    return false;
}

static uint64_t since_of(const struct removals *removals, uint64_t node)
{
    for (uint32_t i = 0; i < removals->count; i++)
        if (removals->leaving[i].node == node)
            return removals->leaving[i].since_ns;
    return 0;
}

void membership_read_state(struct membership *membership)
{
    struct removals *removals = &membership->removals, fresh = {.count = 0};
    uint64_t nodes[COMMAND_NODES_MAX];
    struct state_view view;
    struct error err;
    if (state_view_begin(applier_state(membership->config.applier), &view, &err) != STATUS_OK)
        return;
    if (state_get_draining(&view, nodes, &fresh.count, &err) == STATUS_OK) {
        for (uint32_t i = 0; i < fresh.count; i++)
            fresh.leaving[i] = (struct leaving){nodes[i], since_of(removals, nodes[i])};
        memcpy(removals->leaving, fresh.leaving, sizeof removals->leaving);
        removals->count = fresh.count;
    }
    state_view_end(&view);
}

/* `name`: as in struct drain. */
static enum status propose(struct membership *membership, uint64_t node, bool is_leaving, const char *name,
                           struct waiter waiter, struct error *err)
{
    struct buffer command;
    struct drain drain = {.node = node, .is_leaving = is_leaving};
    (void)snprintf(drain.name, sizeof drain.name, "%s", name); /* both arrays have the same size */
    buffer_init(&command, ENTRY_SIZE_MAX);
    drain_encode(&drain, &command);
    enum status status = STATUS_OK;
    if (command.failed != STATUS_OK)
        status = error_no_memory(err);
    else
        status = forward_propose(membership->config.forward, PROPOSE_CLIENT, buffer_bytes(&command), waiter, err);
    if (status == STATUS_DISK_FULL)
        status = forward_propose(membership->config.forward, PROPOSE_REPORT, buffer_bytes(&command), waiter, err);
    buffer_deinit(&command);
    return status;
}

/* --- starting a removal --- */

static void on_marked(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    struct outcome told = *outcome;
    assert(token < REMOVALS_ASKED_MAX);
    if (told.status == STATUS_OK && told.result.status == STATUS_OK)
        told.result.status = STATUS_BUSY;
    waiter_answer(&membership->removals.asked[token].waiter, &told);
}

static enum status take_out(struct membership *membership, const struct raft_member *member, bool is_busy,
                            struct waiter waiter, struct error *err)
{
    /* A copy, because the call invalidates `member`. */
    struct raft_conf_change change = {.type = RAFT_REMOVE, .member = *member};
    enum status status = consensus_change(membership->config.consensus, &change, waiter, err);
    if (status == STATUS_OK)
        LOG_INFO("a node is removed", LOG_STRING("node", change.member.name), LOG_BOOL("had_runs", is_busy));
    return status;
}

/* The state has the name. Only after that is the member removed, so that a crash of the leader in between does not
 * lose the name. */
static void on_named(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    struct raft_status status;
    struct error err;
    assert(token < REMOVALS_ASKED_MAX);
    uint64_t node = membership->removals.asked[token].node;
    struct waiter waiter = membership->removals.asked[token].waiter;
    if (outcome->status != STATUS_OK) {
        waiter_answer(&membership->removals.asked[token].waiter, outcome);
        return;
    }
    membership->removals.asked[token].waiter = NO_WAITER;
    status = standing(membership)->core;
    const struct raft_member *member = raft_conf_find(status.conf, node);
    if (member == NULL) {
        waiter_tell(&waiter, STATUS_NOT_FOUND, "the node has already left the cluster");
        return;
    }
    if (take_out(membership, member, false, waiter, &err) == STATUS_OK)
        return;
    struct error ignored; /* a recorded name has no effect while its node is a member */
    (void)propose(membership, 0, false, membership->removals.asked[token].name, NO_WAITER, &ignored);
    waiter_tell(&waiter, err.code, err.message);
}

/* Writes to the state first: a busy member is marked as draining; for an idle one only its name is recorded. */
static enum status announce(struct membership *membership, const struct raft_member *member, bool is_busy,
                            struct waiter waiter, struct error *err)
{
    struct removals *removals = &membership->removals;
    uint64_t node = member->id;
    uint32_t place = 0;
    while (place < REMOVALS_ASKED_MAX && removals->asked[place].waiter.done != NULL)
        place++;
    if (place == REMOVALS_ASKED_MAX)
        return error_set(err, STATUS_OVERLOADED, "%d removals are already running; try again in a second",
                         REMOVALS_ASKED_MAX);
    /* Both arrays have the same size. */
    (void)snprintf(removals->asked[place].name, sizeof removals->asked[place].name, "%s", member->name);
    enum status status = propose(membership, is_busy ? node : 0, true, member->name,
                                 (struct waiter){is_busy ? on_marked : on_named, membership, place}, err);
    if (status != STATUS_OK)
        return status;
    removals->asked[place].waiter = waiter;
    removals->asked[place].node = node;
    return STATUS_OK;
}

/* Temporary refusals of the next leader, which changed nothing. */
static bool may_pass(enum status status)
{
    return status == STATUS_NO_LEADER || status == STATUS_NO_QUORUM || status == STATUS_BUSY ||
           status == STATUS_NOT_READY || status == STATUS_OVERLOADED;
}

static void on_handed_over(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    (void)token;
    if (outcome->status != STATUS_OK)
        waiter_answer(&membership->removals.own.waiter,
                      outcome); /* otherwise the next removal_look asks the new leader */
}

/* Another node leads first, so that no election is needed after this node is gone. */
static enum status step_aside(struct membership *membership, struct waiter waiter, struct error *err)
{
    struct removals *removals = &membership->removals;
    if (removals->own.waiter.done != NULL)
        return error_set(err, STATUS_BUSY, "the removal of this node is already running; try again in a second");
    enum status status =
        consensus_transfer(membership->config.consensus, "", (struct waiter){on_handed_over, membership, 0}, err);
    if (status != STATUS_OK)
        return status;
    removals->own.waiter = waiter;
    removals->own.deadline_ns = consensus_deadline_ns(membership->config.consensus);
    removals->own.status = STATUS_OK;
    return STATUS_OK;
}

enum status removal_begin(struct membership *membership, const char *name, struct waiter waiter, struct error *err)
{
    const struct leader_ops *leader = membership->config.leader;
    struct raft_status status = standing(membership)->core;
    const struct raft_member *member = consensus_member_called(status.conf, name);
    if (member == NULL)
        return error_set(err, STATUS_NOT_FOUND, "no member of the cluster is called \"%s\"", name);
    if ((member->role & RAFT_VOTER) && raft_conf_voters(status.conf) == 1)
        return error_set(err, STATUS_CONFLICT, "node \"%s\" is the last one that votes: without it there is no cluster",
                         name);
    if (member->id == membership->self.node)
        return step_aside(membership, waiter, err);
    (void)leader->hold(leader->arg, name, true); /* if this fails, the next removal_look releases the member */
    return announce(membership, member, leader->is_busy(leader->arg, name), waiter, err);
}

enum status removal_undo(struct membership *membership, const struct raft_member *member, struct waiter waiter,
                         struct error *err)
{
    return propose(membership, member->id, false, member->name, waiter, err);
}

enum status removal_replace(struct membership *membership, const struct raft_member *member, struct waiter waiter,
                            struct error *err)
{
    const struct leader_ops *leader = membership->config.leader;
    return take_out(membership, member, leader->is_busy(leader->arg, member->name), waiter, err);
}

/* --- removed nodes --- */

static enum status was_removed(const struct membership *membership, const char *name, bool *ret, struct error *err)
{
    struct state_view view;
    *ret = false;
    enum status status = state_view_begin(applier_state(membership->config.applier), &view, err);
    if (status != STATUS_OK)
        return status;
    status = state_was_removed(&view, name, ret, err);
    state_view_end(&view);
    return status;
}

/* The node asks every second, so the refusal is logged only from time to time. */
static bool tells_refusal(struct membership *membership, const char *name)
{
    struct removals *removals = &membership->removals;
    struct refused_node *place = &removals->refused[0]; /* the element of the name, or the oldest */
    uint64_t hash = hash64(1, name, strlen(name)), now_ns = membership_now_ns(membership);
    for (int i = 0; i < REMOVALS_REFUSED_MAX && place->name_hash != hash; i++)
        if (removals->refused[i].name_hash == hash || removals->refused[i].told_ns < place->told_ns)
            place = &removals->refused[i];
    if (place->name_hash == hash && now_ns - place->told_ns < REFUSED_AGAIN_S * UINT64_C(1000000000))
        return false;
    *place = (struct refused_node){hash, now_ns};
    return true;
}

enum status removal_admits(struct membership *membership, const char *name, const char *address, struct error *err)
{
    bool is_out = false;
    enum status status = was_removed(membership, name, &is_out, err);
    if (status != STATUS_OK || !is_out || membership_invites(membership, name))
        return status;
    if (tells_refusal(membership, name))
        LOG_WARN(
            "a removed node asks for admission, and is refused", LOG_STRING("node", name),
            LOG_STRING("address", address),
            LOG_HINT("to add it again, run on a member: chronosctl cluster join NAME ADDRESS; else stop it, and revoke "
                     "its certificate (cluster.raft.tls.crl_file)"));
    return error_set(err, STATUS_CONFLICT,
                     "node \"%s\" was removed from the cluster; to add it again, run on a member: chronosctl cluster "
                     "join %s %s",
                     name, name, address);
}

enum status removal_forgive(struct membership *membership, const char *name, bool *ret, struct waiter waiter,
                            struct error *err)
{
    bool is_out = false;
    enum status status = was_removed(membership, name, &is_out, err);
    if (status == STATUS_OK && is_out)
        status = propose(membership, 0, false, name, waiter, err);
    *ret = is_out;
    return status;
}

/* --- continuing removals --- */

static void on_next_leader(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    struct removals *removals = &membership->removals;
    (void)token;
    removals->own.is_asked = false;
    if (!may_pass(outcome->status)) {
        waiter_answer(&removals->own.waiter, outcome);
        return;
    }
    removals->own.status = outcome->status; /* the next removal_look asks again */
    /* The text may be cut. */
    (void)snprintf(removals->own.reason, sizeof removals->own.reason, "%s", outcome->message);
}

static void ask_next_leader(struct membership *membership)
{
    struct removals *removals = &membership->removals;
    struct error err;
    if (removals->own.waiter.done == NULL || removals->own.is_asked || standing(membership)->is_leader ||
        standing(membership)->is_handing_over)
        return;
    removals->own.is_asked = forward_ask(membership->config.forward,
                                         &(struct member_request){REQUEST_REMOVE, 0, membership->config.node_id, ""},
                                         (struct waiter){on_next_leader, membership, 0}, &err) == STATUS_OK;
}

static void on_forgotten(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    (void)token;
    (void)outcome; /* if it failed, the next removal_look asks again */
    membership->removals.is_forgetting = false;
}

static void on_stepped_aside(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token;
    (void)outcome; /* a leader that still has to leave tries again */
}

/* Sets the hold of every member each time, so that a failed removal does not leave a member held. */
static void hold_members(struct membership *membership, const struct raft_status *status)
{
    const struct leader_ops *leader = membership->config.leader;
    bool is_one_free = false;
    for (uint8_t i = 0; i < status->conf->count; i++) {
        const struct raft_member *member = &status->conf->members[i];
        bool is_held = membership_is_draining(membership, member->id) || is_asked_for(membership, member->id);
        is_one_free |= leader->hold(leader->arg, member->name, is_held);
    }
    if (is_one_free)
        consensus_wake(membership->config.consensus); /* runs may be waiting for a node */
}

/* The node has left the cluster. */
static void forget(struct membership *membership, uint64_t node)
{
    struct error err;
    if (!membership->removals.is_forgetting)
        membership->removals.is_forgetting =
            propose(membership, node, false, "", (struct waiter){on_forgotten, membership, 0}, &err) == STATUS_OK;
}

/* Continues the removal of a draining member. True: it has started a change. */
static bool settle(struct membership *membership, const struct raft_member *member, struct leaving *leaving)
{
    const struct leader_ops *leader = membership->config.leader;
    uint64_t now_ns = membership_now_ns(membership), lease_ns = (uint64_t)membership->config.lease_timeout_ms * 1000000;
    struct error err;
    if (member->id == membership->self.node)
        return !standing(membership)->is_handing_over &&
               consensus_transfer(membership->config.consensus, "", (struct waiter){on_stepped_aside, membership, 0},
                                  &err) == STATUS_OK;
    if (leaving->since_ns == 0)
        leaving->since_ns = now_ns;
    bool is_busy = leader->is_busy(leader->arg, member->name);
    if (is_busy && now_ns - leaving->since_ns < lease_ns)
        return false;
    return take_out(membership, member, is_busy, NO_WAITER, &err) == STATUS_OK; /* otherwise it is tried again */
}

bool removal_look(struct membership *membership)
{
    struct removals *removals = &membership->removals;
    struct raft_status status;
    ask_next_leader(membership);
    status = standing(membership)->core;
    if (standing(membership)->is_leader)
        hold_members(membership, &status);
    for (uint32_t i = 0; i < removals->count; i++) {
        struct leaving *leaving = &removals->leaving[i];
        const struct raft_member *member = raft_conf_find(status.conf, leaving->node);
        if (!standing(membership)->is_leader)
            leaving->since_ns = 0; /* a later leadership waits from the start */
        else if (member != NULL && settle(membership, member, leaving))
            return true;
        if (standing(membership)->is_leader && member == NULL && status.conf_index <= status.commit) {
            forget(membership, leaving->node);
            return false; /* the calls have invalidated `status` */
        }
    }
    return false;
}

/* --- deadlines --- */

bool removal_expire(struct membership *membership, uint64_t now_ns)
{
    struct removals *removals = &membership->removals;
    if (removals->own.waiter.done == NULL)
        return false;
    if (removals->own.deadline_ns > now_ns || removals->own.is_asked)
        return true;
    if (removals->own.status != STATUS_OK)
        waiter_tell(&removals->own.waiter, removals->own.status, removals->own.reason);
    else
        waiter_tell(&removals->own.waiter, STATUS_NO_LEADER,
                    "this node has given up leadership, but no other node leads yet: try again");
    return false;
}

void removal_abandon(struct membership *membership, const char *message)
{
    waiter_tell(&membership->removals.own.waiter, STATUS_OUTCOME_UNKNOWN, message);
}
