#include "replication/membership/removal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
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

/* True if a request has passed its probe, and is about to remove this member. */
static bool is_asked_for(const struct membership *membership, uint64_t node)
{
    for (uint32_t i = 0; i < REMOVALS_ASKED_MAX; i++) {
        const struct removal_request *request = &membership->removals.asked[i];
        if (request->waiter.done != NULL && request->step != REMOVAL_PROBING && request->node == node)
            return true;
    }
    return false;
}

static struct leaving leaving_of(const struct removals *removals, uint64_t node)
{
    for (uint32_t i = 0; i < removals->count; i++)
        if (removals->leaving[i].node == node)
            return removals->leaving[i];
    return (struct leaving){.node = node};
}

void membership_read_state(struct membership *membership)
{
    struct removals *removals = &membership->removals;
    struct leaving fresh[COMMAND_NODES_MAX] = {{0}};
    uint32_t count = 0;
    uint64_t nodes[COMMAND_NODES_MAX];
    struct state_view view;
    struct error err;
    if (state_view_begin(applier_state(membership->config.applier), &view, &err) != STATUS_OK)
        return;
    if (state_get_draining(&view, nodes, &count, &err) == STATUS_OK) {
        for (uint32_t i = 0; i < count; i++)
            fresh[i] = leaving_of(removals, nodes[i]);
        memcpy(removals->leaving, fresh, sizeof removals->leaving);
        removals->count = count;
    }
    state_view_end(&view);
}

static enum status propose(struct membership *membership, const struct buffer *command, struct waiter waiter,
                           struct error *err)
{
    if (command->failed != STATUS_OK)
        return error_no_memory(err);

    const enum status status =
        forward_propose(membership->config.forward, PROPOSE_CLIENT, buffer_bytes(command), waiter, err);
    if (status != STATUS_DISK_FULL)
        return status;
    return forward_propose(membership->config.forward, PROPOSE_REPORT, buffer_bytes(command), waiter, err);
}

/* Deletes the mark of a member, the record of a removed name, or both. 0 and "": as in struct drain. */
static enum status propose_unmark(struct membership *membership, uint64_t node, const char *name, struct waiter waiter,
                                  struct error *err)
{
    struct drain drain = {.node = node, .is_leaving = false};
    (void)snprintf(drain.name, sizeof drain.name, "%s", name); /* both arrays have the same size */

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    drain_encode(&drain, &command);
    return propose(membership, &command, waiter, err);
}

/* --- changing the configuration --- */

/* BUSY: the result is not known yet. */
static enum status probe_removal(struct membership *membership, const struct raft_member *member,
                                 struct raft_probe *probe, struct error *err)
{
    const struct raft_conf_change change = {.type = RAFT_REMOVE, .member = *member};
    return consensus_probe(membership->config.consensus, &change, probe, err);
}

/* Removes the member if the probe allows that for the present members. BUSY: call it again. */
static enum status take_out(struct membership *membership, const struct raft_member *member, struct raft_probe *probe,
                            struct waiter waiter, struct error *err)
{
    TRY(probe_removal(membership, member, probe, err));

    /* A copy, because the call invalidates `member`. */
    const struct raft_conf_change change = {.type = RAFT_REMOVE, .member = *member};
    TRY(consensus_change(membership->config.consensus, &change, waiter, err));
    *probe = (struct raft_probe){.missing = 0};

    const struct leader_ops *leader = membership->config.leader;
    LOG_INFO("a node is removed", LOG_STRING("node", change.member.name),
             LOG_BOOL("had_runs", leader->is_busy(leader->arg, change.member.name)));
    return STATUS_OK;
}

/* --- the steps of a request --- */

/* Responds that the member will leave later; removal_look continues. */
static void answer_leaving(struct removal_request *request)
{
    struct outcome outcome = {.status = STATUS_OK, .result = request->mark, .message = ""};
    if (!request->is_replacement) /* the new node keeps asking for admission */
        outcome.result.status = STATUS_BUSY;
    waiter_answer(&request->waiter, &outcome);
}

/* Removes a marked member that need not wait for its runs. */
static void finish_request(struct membership *membership, struct removal_request *request)
{
    const struct raft_member *member = consensus_member(membership->config.consensus, request->node);
    struct error ignored; /* the removal is only delayed */
    enum status status = STATUS_NOT_FOUND;
    if (member != NULL)
        status = take_out(membership, member, &request->probe, request->waiter, &ignored);

    if (status == STATUS_OK)
        request->waiter = NO_WAITER;
    else if (status != STATUS_BUSY)
        answer_leaving(request);
}

static void on_marked(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    assert(token < REMOVALS_ASKED_MAX);
    struct removal_request *request = &membership->removals.asked[token];
    const bool is_marked = outcome->status == STATUS_OK && outcome->result.status == STATUS_OK;
    if (!is_marked || request->waiter.done == NULL) {
        waiter_answer(&request->waiter, outcome);
        return;
    }

    request->step = REMOVAL_MARKED;
    request->mark = outcome->result;
    if (request->has_runs && !request->is_replacement)
        answer_leaving(request);
    else
        finish_request(membership, request);
}

static enum status mark(struct membership *membership, struct removal_request *request,
                        const struct raft_member *member, struct error *err)
{
    const struct leader_ops *leader = membership->config.leader;
    (void)leader->hold(leader->arg, member->name, true); /* after a failure, removal_look releases the member */
    request->has_runs = leader->is_busy(leader->arg, member->name);

    struct drain drain = {.node = member->id, .is_leaving = true};
    if (!request->is_replacement)
        (void)snprintf(drain.name, sizeof drain.name, "%s", member->name); /* both arrays have the same size */
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    drain_encode(&drain, &command);
    requester_sign_removal(&request->requester, member->name, &command);

    const uint64_t place = (uint64_t)(request - membership->removals.asked);
    TRY(propose(membership, &command, (struct waiter){on_marked, membership, place}, err));
    request->step = REMOVAL_MARKING;
    return STATUS_OK;
}

/* Temporary refusals of the next leader, which changed nothing. */
static bool may_pass(enum status status)
{
    return status == STATUS_NO_LEADER || status == STATUS_BUSY || status == STATUS_NOT_READY ||
           status == STATUS_OVERLOADED;
}

static void on_handed_over(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    (void)token;
    if (outcome->status != STATUS_OK)
        waiter_answer(&membership->removals.own.waiter,
                      outcome); /* otherwise the next removal_look asks the new leader */
}

/* Another node leads first, so that no election is needed after this node is gone. That node makes its own probe,
 * because it may not reach all the nodes that this one does. */
static enum status step_aside(struct membership *membership, struct removal_request *request, struct error *err)
{
    struct removals *removals = &membership->removals;
    if (removals->own.waiter.done != NULL)
        return error_set(err, STATUS_BUSY, "the removal of this node is already running; try again in a second");
    enum status status =
        consensus_transfer(membership->config.consensus, "", (struct waiter){on_handed_over, membership, 0}, err);
    if (status != STATUS_OK)
        return status;
    removals->own.waiter = request->waiter;
    request->waiter = NO_WAITER;
    removals->own.requester = request->requester;
    removals->own.deadline_ns = consensus_deadline_ns(membership->config.consensus);
    removals->own.status = STATUS_OK;
    return STATUS_OK;
}

/* Polls the probe, and takes the next step if it has succeeded. OK also while the probe runs. */
static enum status continue_probe(struct membership *membership, struct removal_request *request, struct error *err)
{
    const struct raft_member *member = consensus_member(membership->config.consensus, request->node);
    if (member == NULL)
        return error_set(err, STATUS_NOT_FOUND, "the node has already left the cluster");

    const enum status status = probe_removal(membership, member, &request->probe, err);
    if (status == STATUS_BUSY)
        return STATUS_OK;

    /* Clients repeat a request after NO_QUORUM, but this refusal needs a person. */
    if (status == STATUS_NO_QUORUM) {
        err->code = STATUS_CONFLICT;
        return STATUS_CONFLICT;
    }
    TRY(status);

    if (member->id == membership->self.node)
        return step_aside(membership, request, err);
    return mark(membership, request, member, err);
}

static void continue_requests(struct membership *membership)
{
    for (uint32_t i = 0; i < REMOVALS_ASKED_MAX; i++) {
        struct removal_request *request = &membership->removals.asked[i];
        if (request->waiter.done == NULL || request->step == REMOVAL_MARKING)
            continue;

        struct error err;
        if (request->step == REMOVAL_MARKED)
            finish_request(membership, request);
        else if (continue_probe(membership, request, &err) != STATUS_OK)
            waiter_tell(&request->waiter, err.code, err.message);
    }
}

/* Stores the request, and begins its probe. */
static enum status add_request(struct membership *membership, const struct removal_request *asked,
                               const struct requester *requester, struct error *err)
{
    uint32_t place = 0;
    while (place < REMOVALS_ASKED_MAX && membership->removals.asked[place].waiter.done != NULL)
        place++;
    if (place == REMOVALS_ASKED_MAX)
        return error_set(err, STATUS_OVERLOADED, "%d removals are already running; try again in a second",
                         REMOVALS_ASKED_MAX);

    struct removal_request *request = &membership->removals.asked[place];
    *request = *asked;
    if (requester != NULL)
        request->requester = *requester;
    const enum status status = continue_probe(membership, request, err);
    if (status != STATUS_OK)
        request->waiter = NO_WAITER;
    return status;
}

enum status removal_begin(struct membership *membership, const char *name, const struct requester *requester,
                          struct waiter waiter, struct error *err)
{
    struct raft_status status = standing(membership)->core;
    const struct raft_member *member = consensus_member_called(status.conf, name);
    if (member == NULL)
        return error_set(err, STATUS_NOT_FOUND, "no member of the cluster is called \"%s\"", name);
    if ((member->role & RAFT_VOTER) && raft_conf_voters(status.conf) == 1)
        return error_set(err, STATUS_CONFLICT, "node \"%s\" is the last one that votes: without it there is no cluster",
                         name);
    return add_request(membership, &(struct removal_request){.waiter = waiter, .node = member->id}, requester, err);
}

enum status removal_undo(struct membership *membership, const struct raft_member *member, struct waiter waiter,
                         struct error *err)
{
    return propose_unmark(membership, member->id, member->name, waiter, err);
}

enum status removal_replace(struct membership *membership, const struct raft_member *member,
                            const struct requester *requester, struct waiter waiter, struct error *err)
{
    const struct removal_request request = {.waiter = waiter, .node = member->id, .is_replacement = true};
    return add_request(membership, &request, requester, err);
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
        status = propose_unmark(membership, 0, name, waiter, err);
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
    const struct member_request request = {REQUEST_REMOVE, 0, membership->config.node_id, "", &removals->own.requester};
    removals->own.is_asked = forward_ask(membership->config.forward, &request,
                                         (struct waiter){on_next_leader, membership, 0}, &err) == STATUS_OK;
}

static void on_forgotten(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct membership *membership = arg;
    (void)token;
    (void)outcome; /* if it failed, the next removal_look asks again */
    membership->removals.forgetting--;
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

enum status removal_forget(struct membership *membership, uint64_t node, struct error *err)
{
    if (!membership_is_draining(membership, node))
        return STATUS_OK;

    TRY(propose_unmark(membership, node, "", (struct waiter){on_forgotten, membership, 0}, err));
    membership->removals.forgetting++;
    return STATUS_OK;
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
    if (leader->is_busy(leader->arg, member->name) && now_ns - leaving->since_ns < lease_ns)
        return false;

    const enum status status = take_out(membership, member, &leaving->probe, NO_WAITER, &err);
    if (status == STATUS_NO_QUORUM && !leaving->is_refusal_logged) {
        leaving->is_refusal_logged = true;
        LOG_WARN("a node cannot leave the cluster yet", LOG_STRING("node", member->name), LOG_ERROR_FIELD(&err));
    }
    return status == STATUS_OK; /* otherwise it is tried again */
}

bool removal_look(struct membership *membership)
{
    struct removals *removals = &membership->removals;
    continue_requests(membership);
    ask_next_leader(membership);
    if (!standing(membership)->is_leader) {
        for (uint32_t i = 0; i < removals->count; i++) /* a later leadership waits from the start */
            removals->leaving[i] = (struct leaving){.node = removals->leaving[i].node};
        return false;
    }

    const struct raft_status status = standing(membership)->core;
    hold_members(membership, &status);

    /* While a mark is being deleted, its node may be a member again. */
    for (uint32_t i = 0; i < removals->count && removals->forgetting == 0; i++) {
        struct leaving *leaving = &removals->leaving[i];
        if (is_asked_for(membership, leaving->node))
            continue;

        const struct raft_member *member = raft_conf_find(status.conf, leaving->node);
        if (member != NULL && settle(membership, member, leaving))
            return true;

        struct error ignored; /* the next call tries again */
        if (member == NULL && status.conf_index <= status.commit)
            (void)!removal_forget(membership, leaving->node, &ignored);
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
    for (uint32_t i = 0; i < REMOVALS_ASKED_MAX; i++)
        waiter_tell(&membership->removals.asked[i].waiter, STATUS_OUTCOME_UNKNOWN, message);
}
