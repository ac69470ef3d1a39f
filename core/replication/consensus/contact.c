#include "replication/consensus/contact.h"

#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "replication/consensus/consensus_internal.h"
#include "replication/raft/quorum.h"

enum { NS_PER_MS = 1000000, OUT_LOOKS = 20 /* two seconds */ };

void contact_begin(struct consensus *consensus)
{
    consensus->contact = (struct contact){.started_ns = consensus_monotonic_ns(consensus)};
}

void contact_heard(struct consensus *consensus)
{
    consensus->contact.heard_ns = consensus->contact.followed_ns = consensus_monotonic_ns(consensus);
}

/* Uses the links that this node has opened, so it knows to whom it can send. */
static bool reaches_majority(const struct consensus *consensus, const struct raft_conf *conf)
{
    int8_t votes[RAFT_MEMBERS_MAX];
    for (uint32_t i = 0; i < conf->count; i++) {
        uint64_t id = conf->members[i].id;
        bool is_up = id == consensus->node || transport_is_up(consensus->transport, id, CHANNEL_CONTROL);
        votes[i] = is_up ? 1 : -1;
    }
    return raft_quorum_tally(conf, votes) == RAFT_VOTE_WON;
}

static bool has_answered(const struct consensus *consensus, const struct raft_status *status, uint64_t id)
{
    /* Heartbeats are at most a fifth of the election timeout apart. */
    uint32_t patience = (uint32_t)(consensus->config.election_timeout_ms / CORE_TICK_MS / 2);
    for (uint32_t i = 0; i < status->peer_count; i++)
        if (status->peers[i].id == id)
            return status->peers[i].silent_ticks < patience;
    return id == consensus->node;
}

static bool hears_majority(const struct consensus *consensus, const struct raft_status *status)
{
    int8_t votes[RAFT_MEMBERS_MAX];
    for (uint32_t i = 0; i < status->conf->count; i++)
        votes[i] = has_answered(consensus, status, status->conf->members[i].id) ? 1 : -1;
    return raft_quorum_tally(status->conf, votes) == RAFT_VOTE_WON;
}

/* A leader also steps down for a higher term, a hanging disk, or its removal. Then a majority answers, and the next
 * leader may soon confirm its entries. */
void contact_follow_role(struct consensus *consensus, bool is_leading, uint64_t term)
{
    struct contact *contact = &consensus->contact;
    bool has_stepped_down = !is_leading && contact->led_term == term;
    if (is_leading && contact->led_term != term)
        contact->is_silent = false; /* from an earlier term */
    contact->led_term = is_leading ? term : 0;
    if (!has_stepped_down || !contact->is_silent)
        return;
    contact->is_deposed = contact->must_tell = contact->is_lost = true;
}

static bool has_waited(const struct consensus *consensus, uint64_t now)
{
    uint64_t since = consensus->contact.leaderless_ns;
    uint64_t patience_ns = (uint64_t)(NO_QUORUM_ELECTIONS * consensus->config.election_timeout_ms) * NS_PER_MS;
    return since != 0 && now - since > patience_ns;
}

/* A sole leader counts while it still applies its log, because it gets no further ticks that would notice the end. */
static void follow_service(struct consensus *consensus, const struct raft_status *status, uint64_t now)
{
    const bool is_sole_leader = status->role == RAFT_LEADER && status->conf->count == 1;
    const bool is_served = is_sole_leader || (consensus->is_led && !contact_is_cut_off(consensus));
    if (is_served || consensus_is_blank(consensus))
        consensus->contact.unserved_ns = 0;
    else if (consensus->contact.unserved_ns == 0)
        consensus->contact.unserved_ns = now;
}

void contact_look(struct consensus *consensus)
{
    struct contact *contact = &consensus->contact;
    struct raft_status status;
    uint64_t now = consensus_monotonic_ns(consensus);
    if (consensus->transport == NULL)
        return; /* a single node is its own majority */
    raft_status(consensus->raft, &status);
    if (status.role == RAFT_LEADER) {
        contact->heard_ns = now;
        contact->is_silent =
            !hears_majority(consensus, &status); /* kept after stepping down, for contact_follow_role */
    }
    contact->is_deposed &= status.leader == 0;
    if (status.leader != 0)
        contact->leaderless_ns = 0;
    else if (contact->leaderless_ns == 0)
        contact->leaderless_ns = now;
    bool is_member = raft_conf_find(status.conf, consensus->node) != NULL;
    contact->is_lost =
        is_member && (contact->is_deposed || has_waited(consensus, now) || !reaches_majority(consensus, status.conf));
    follow_service(consensus, &status, now);
}

int64_t contact_unserved_ms(const struct consensus *consensus)
{
    const uint64_t since_ns = consensus->contact.unserved_ns;
    return since_ns == 0 ? 0 : (int64_t)((consensus_monotonic_ns(consensus) - since_ns) / NS_PER_MS);
}

int64_t consensus_contact_ms(const struct consensus *consensus)
{
    if (raft_role(consensus->raft) == RAFT_LEADER)
        return 0;
    if (consensus->contact.heard_ns == 0)
        return -1;
    return (int64_t)((consensus_monotonic_ns(consensus) - consensus->contact.heard_ns) / NS_PER_MS);
}

int64_t consensus_followed_ms(const struct consensus *consensus)
{
    uint64_t followed_ns = consensus->contact.followed_ns;
    return followed_ns == 0 ? -1 : (int64_t)((consensus_monotonic_ns(consensus) - followed_ns) / NS_PER_MS);
}

bool contact_has_leader(const struct consensus *consensus)
{
    uint64_t leader = raft_last(consensus->raft).index > 0 ? raft_leader(consensus->raft) : 0;
    return consensus->is_leader || (leader != 0 && leader != consensus->node && consensus->transport != NULL &&
                                    transport_is_up(consensus->transport, leader, CHANNEL_CONTROL));
}

bool contact_is_cut_off(const struct consensus *consensus)
{
    return consensus->is_leader && consensus->contact.is_lost;
}

enum status consensus_refuse(const struct consensus *consensus, struct error *err)
{
    if (consensus->is_removed)
        return error_set(err, STATUS_NO_LEADER, "this node was removed from its cluster; ask one of its members");
    if (consensus->contact.is_lost)
        return error_set(
            err, STATUS_NO_QUORUM,
            "this node has lost contact with a majority of the cluster and is read-only; ask another node, or "
            "try again when the others are back; if they are lost for good, see "
            "docs/operation/storage.md#a-majority-of-disks-is-lost");
    if (consensus->transport != NULL && id_is_zero(&consensus->cluster_id))
        return error_set(err, STATUS_NO_LEADER,
                         "this node belongs to no cluster yet and waits for other nodes; see its log, or ask a member");
    return error_set(err, STATUS_NO_LEADER, "no leader is known, or this node cannot reach it; try again in a second");
}

int64_t consensus_started_ms(const struct consensus *consensus)
{
    return (int64_t)((consensus_monotonic_ns(consensus) - consensus->contact.started_ns) / NS_PER_MS);
}

void consensus_links_changed(struct consensus *consensus)
{
    contact_look(consensus);
}

/* --- membership of this node --- */

/* A removed node does not campaign; its data stays. */
static void note_removal(struct consensus *consensus, bool is_removed)
{
    if (is_removed && !consensus->is_removed)
        LOG_WARN(
            "this node was removed from the cluster", LOG_STRING("node_id", consensus->config.node_id),
            LOG_HINT(
                "stop it; to add it again, keep it running and run on a member: chronosctl cluster join, or, if it joined with a token: chronosctl node token create"));
    else if (!is_removed && consensus->is_removed)
        LOG_INFO("this node is a member of the cluster again", LOG_STRING("node_id", consensus->config.node_id));
    if (is_removed != consensus->is_removed)
        entries_note_removed(consensus, is_removed);
    consensus->is_removed = is_removed;
}

/* No other node tells a leader that it removed itself, so it looks at its configuration. It waits for several
 * checks, because a new snapshot may be older than this node's admission. */
void contact_look_for_removal(struct consensus *consensus)
{
    struct raft_status status;
    raft_status(consensus->raft, &status);
    bool is_out = status.conf->count > 0 && status.conf_index <= status.commit &&
                  raft_conf_find(status.conf, consensus->node) == NULL;
    consensus->out_looks = is_out ? consensus->out_looks + 1 : 0;
    note_removal(consensus, status.removed || consensus->out_looks >= OUT_LOOKS || (is_out && consensus->is_removed));
}
