#include "replication/membership/founding.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/fatal.h"
#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"

enum { LISTEN_MS = 3000, NS_PER_MS = 1000000 }; /* longer than the interval at which nodes connect */
#define FRESH_NS UINT64_C(5000000000)           /* twice that interval */
#define PATIENCE_NS UINT64_C(10000000000)
#define SAY_AGAIN_NS UINT64_C(60000000000)

static bool is_blank(const struct membership *membership)
{
    return id_is_zero(&membership->self.cluster_id) && standing(membership)->core.last.index == 0;
}

void founding_begin(struct membership *membership)
{
    struct founding *founding = &membership->founding;
    uint64_t now = membership_now_ns(membership);
    bool expects = !consensus_is_to_found(membership->config.consensus) && membership->config.bootstrap_expect > 0 &&
                   is_blank(membership);
    *founding = (struct founding){.is_pending = consensus_is_to_found(membership->config.consensus) || expects,
                                  .is_expecting = expects,
                                  .began_ns = now,
                                  .due_ns = now + (uint64_t)LISTEN_MS * NS_PER_MS};
    if (consensus_is_to_found(membership->config.consensus))
        LOG_INFO("about to found a cluster; waiting first for a cluster that has this node as a member",
                 LOG_MS("for", LISTEN_MS));
}

void founding_called(struct membership *membership, const struct hello *remote)
{
    struct founding *founding = &membership->founding;
    if (!founding->is_pending || id_is_zero(&remote->cluster_id))
        return;
    if ((remote->features & HELLO_INVITES) != 0)
        founding->due_ns =
            membership_now_ns(membership) + (uint64_t)LISTEN_MS * NS_PER_MS; /* the node is being admitted */
    else
        (void)snprintf(membership->founding.called_by, sizeof membership->founding.called_by, "%s",
                       remote->name); /* both arrays have the same size */
}

/* True for the only member of a cluster that it founded by its configuration. A restored cluster continues an older
 * one. */
static bool is_sole_founder(const struct membership *membership)
{
    struct raft_status status = standing(membership)->core;
    return (membership->config.bootstrap || membership->config.bootstrap_expect > 0) &&
           id_is_zero(&membership->self.restored_from) && raft_conf_voters(status.conf) == 1 &&
           raft_conf_is_voter(status.conf, membership->self.node);
}

void founding_contradicted(struct membership *membership, const struct hello *remote)
{
    struct founding *founding = &membership->founding;
    bool is_member_there = (remote->features & HELLO_CALLS_MEMBER) != 0 && !id_is_zero(&remote->cluster_id);
    if (!is_member_there || founding->is_contradicted || standing(membership)->is_stopping ||
        membership->config.second == NULL || !is_sole_founder(membership))
        return;
    founding->is_contradicted = true;
    LOG_ERROR(
        "this node founded its own cluster, but is a member of another one that has connected: it stops, so that jobs do not run in both",
        LOG_STRING("node_id", membership->config.node_id), LOG_STRING("called_by", remote->name),
        LOG_STRING("address", remote->address),
        LOG_HINT(
            "if this node lost its data: empty its data directory, start it with cluster.raft.peers and bootstrap: false, and "
            "run on a member: chronosctl cluster join NAME ADDRESS; if the other cluster is the "
            "wrong one: stop that one first"));
    membership->config.second(membership->config.superseded_arg);
}

/* --- founding a cluster of several nodes --- */

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* The addresses of all founders: cluster.raft.peers and this node's own, sorted, without duplicates. */
static uint32_t list_founders(const struct membership *membership, const char *out[CONFIG_LIST_MAX + 1])
{
    uint32_t count = 0, kept = 0;
    for (uint32_t i = 0; i < membership->config.peer_count; i++)
        out[count++] = membership->config.peers[i];
    if (membership->self.address[0] != '\0')
        out[count++] = membership->self.address;
    qsort(out, count, sizeof out[0], by_text);
    for (uint32_t i = 0; i < count; i++)
        if (kept == 0 || strcmp(out[kept - 1], out[i]) != 0)
            out[kept++] = out[i];
    return kept;
}

uint64_t founding_group(const struct membership *membership)
{
    const char *founders[CONFIG_LIST_MAX + 1];
    uint64_t hash = membership->config.bootstrap_expect;
    if (membership->config.bootstrap_expect == 0 || membership->config.bootstrap)
        return 0; /* a single founder needs no list */
    for (uint32_t i = 0, count = list_founders(membership, founders); i < count; i++)
        hash = hash64(hash, founders[i], strlen(founders[i]) + 1);
    return hash != 0 ? hash : 1;
}

void founding_waits_too(struct membership *membership, const struct hello *remote)
{
    struct founding *founding = &membership->founding;
    uint32_t place = 0;
    if (!is_blank(membership) || remote->address[0] == '\0')
        return;
    while (place < founding->companion_count && strcmp(founding->companions[place].address, remote->address) != 0)
        place++;
    if (place == COMPANIONS_MAX)
        return;
    if (place == founding->companion_count)
        founding->companion_count++;
    struct companion *companion = &founding->companions[place];
    companion->node = remote->node;
    companion->heard_ns = membership_now_ns(membership);
    companion->founders = remote->founders;
    (void)snprintf(companion->name, sizeof companion->name, "%s", remote->name); /* both arrays have the same size */
    (void)snprintf(companion->address, sizeof companion->address, "%s", remote->address);
}

/* NULL: it has not connected lately. */
static const struct companion *find_companion(const struct membership *membership, const char *address)
{
    const struct founding *founding = &membership->founding;
    for (uint32_t i = 0; i < founding->companion_count; i++)
        if (strcmp(founding->companions[i].address, address) == 0 &&
            membership_now_ns(membership) - founding->companions[i].heard_ns < FRESH_NS)
            return &founding->companions[i];
    return NULL;
}

/* True from time to time, after a first delay. */
static bool is_time_to_say(struct membership *membership)
{
    struct founding *founding = &membership->founding;
    uint64_t now = membership_now_ns(membership);
    if (now - founding->began_ns < PATIENCE_NS || (founding->said_ns != 0 && now - founding->said_ns < SAY_AGAIN_NS))
        return false;
    founding->said_ns = now;
    return true;
}

/* Why the node at `address` prevents founding; NULL: it does not. */
static const char *what_is_missing(const struct membership *membership, const char *address)
{
    const struct companion *companion = find_companion(membership, address);
    if (companion == NULL)
        return "it has not connected as a node without data: is it running, and can it reach this node?";
    if (companion->founders != membership->self.founders)
        return "its cluster.raft.peers or bootstrap_expect differ: set the same values on all nodes";
    if (strcmp(companion->name, membership->self.name) == 0)
        return "it has the name of this node: set another cluster.node_id, or give the machine another host name";
    for (uint32_t i = 0; i < membership->founding.companion_count; i++) {
        const struct companion *other = &membership->founding.companions[i];
        if (other != companion && strcmp(other->name, companion->name) == 0 &&
            find_companion(membership, other->address) != NULL)
            return "another node has its name: set another cluster.node_id, or give the machine another host name";
    }
    return NULL;
}

/* All founders have connected without data, and this node is the one that founds. */
static bool is_complete(struct membership *membership)
{
    const char *founders[CONFIG_LIST_MAX + 1], *missing = NULL, *why = NULL;
    uint32_t count = list_founders(membership, founders);
    if (membership->self.address[0] == '\0' || membership->contact_count > 0)
        return false; /* a peer has data, and will admit this node */
    for (uint32_t i = 0; i < count && why == NULL; i++) {
        missing = founders[i];
        why = strcmp(missing, membership->self.address) != 0 ? what_is_missing(membership, missing) : NULL;
    }
    bool is_first = strcmp(founders[0], membership->self.address) == 0;
    if (why != NULL && is_time_to_say(membership))
        LOG_WARN("no cluster is founded before all nodes have connected", LOG_U64("expected", count),
                 LOG_STRING("missing", missing), LOG_STRING("reason", why));
    else if (why == NULL && !is_first && is_time_to_say(membership))
        LOG_WARN("all nodes have connected; waiting for the one that founds the cluster",
                 LOG_STRING("address", founders[0]));
    return why == NULL && is_first && count >= membership->config.bootstrap_expect;
}

/* Warns if all known nodes wait and none is configured to found a cluster. */
static void warn_if_all_wait(struct membership *membership)
{
    const struct founding *founding = &membership->founding;
    if (!is_blank(membership) || membership->contact_count > 0 || membership->config.peer_count == 0 ||
        membership->config.bootstrap_expect > 0)
        return;
    for (uint32_t i = 0; i < founding->companion_count; i++) {
        const struct companion *companion = &founding->companions[i];
        if (find_companion(membership, companion->address) == NULL || !is_time_to_say(membership))
            continue;
        LOG_WARN("this node waits for admission to a cluster, and so does another node that has connected",
                 LOG_STRING("node", companion->name), LOG_STRING("address", companion->address),
                 LOG_HINT("if there is no cluster yet, set cluster.raft.bootstrap: true on one node; or, on "
                          "all, the same cluster.raft.peers, and cluster.raft.bootstrap_expect: 3 for three nodes"));
        return;
    }
}

void founding_look(struct membership *membership)
{
    struct founding *founding = &membership->founding;
    struct error err;
    if (!founding->is_pending) {
        warn_if_all_wait(membership);
        return;
    }
    if (!id_is_zero(&membership->self.cluster_id) || membership->is_joining || standing(membership)->is_stopping) {
        founding->is_pending = false; /* this node was admitted to a cluster */
        return;
    }
    if (membership_now_ns(membership) < founding->due_ns)
        return;
    if (membership->self.address[0] == '\0' ||
        (founding->is_expecting && founding->called_by[0] == '\0' && !is_complete(membership)))
        return;
    founding->is_pending = false;
    if (founding->is_expecting && founding->called_by[0] != '\0')
        return; /* this node is a member there: its peers admit it, or say why not */
    if (founding->called_by[0] != '\0') {
        LOG_ERROR(
            "no cluster is founded: another one calls this node, so it is a member there, and its data is gone here",
            LOG_STRING("node_id", membership->config.node_id), LOG_STRING("called_by", founding->called_by),
            LOG_HINT("start this node with cluster.raft.peers and bootstrap: false, and run on a member: chronosctl "
                     "cluster join NAME ADDRESS; or restore its data"));
        return;
    }
    if (consensus_found(membership->config.consensus, membership->self.address, &err) != STATUS_OK)
        fatal("the cluster cannot be founded", &err);
}
