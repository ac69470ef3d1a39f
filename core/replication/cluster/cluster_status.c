/* The status of this node and its cluster. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "replication/cluster/cluster_internal.h"

enum { UNREACHABLE_AFTER_MS = 30 * 1000 };

bool cluster_has_member(const struct cluster *cluster, const char *name)
{
    struct raft_status status = consensus_status(cluster->consensus)->core;
    return consensus_member_called(status.conf, name) != NULL;
}

void cluster_publish_http(struct cluster *cluster, const char *address)
{
    (void)snprintf(cluster->http_address, sizeof cluster->http_address, "%s", address);
    membership_publish_http(cluster->membership, cluster->http_address);
}

/* The leader and a follower send each other something all the time. */
static void describe_contact(const struct cluster *cluster, const struct raft_status *raft, uint64_t node,
                             struct cluster_member *to)
{
    const struct clock *clock = cluster->config.clock;
    const struct heard_node *heard = heard_find(&cluster->heard, node);
    bool is_quiet = to->is_reachable && raft->leader != raft->id && !to->is_leader;
    to->http_address = node == raft->id ? cluster->http_address : heard != NULL ? heard->http_address : "";
    if (node == raft->id || is_quiet)
        to->last_contact_ms = 0;
    else if (heard == NULL)
        to->last_contact_ms = -1;
    else
        to->last_contact_ms = clock_read_monotonic_ms(clock) - heard->heard_ms;
}

/* The link of a frozen node can stay up. */
static bool is_reachable(const struct cluster *cluster, uint64_t node)
{
    return consensus_reaches(cluster->consensus, node) && presence_silent_ms(cluster, node) <= UNREACHABLE_AFTER_MS;
}

static void describe_members(const struct cluster *cluster, const struct raft_status *raft, struct cluster_status *ret)
{
    static_assert((int)CLUSTER_MEMBERS_MAX == (int)RAFT_MEMBERS_MAX, "one place each");
    for (uint8_t i = 0; i < raft->conf->count; i++) {
        const struct raft_member *member = &raft->conf->members[i];
        struct cluster_member *to = &ret->members[ret->member_count++];
        bool is_self = member->id == raft->id;
        *to = (struct cluster_member){
            .name = member->name,
            .address = member->address,
            .is_leader = member->id == raft->leader,
            .is_voter = (member->role & RAFT_VOTER) != 0,
            .is_draining = membership_is_draining(cluster->membership, member->id),
            .feature_level = membership_level_of(cluster->membership, member->id),
            .has_diverged = consensus_has_diverged(cluster->consensus, member->id),
            .is_reachable = is_self || is_reachable(cluster, member->id),
        };
        for (uint32_t p = 0; p < raft->peer_count; p++)
            if (raft->peers[p].id == member->id) {
                to->match_index = raft->peers[p].match;
                to->roll_response = raft->peers[p].read_seq;
                to->went_back = raft->peers[p].lost;
            }
        if (is_self) {
            to->match_index = raft->persisted;
            to->went_back = raft->suspect_until > 0;
        }
        to->is_clock_known = is_self || lease_clock_offset(cluster->lease, member->id, &to->clock_ahead_ms);
        to->disk = is_self ? ret->disk : DISK_OK;
        to->lacks_inodes = is_self && ret->lacks_inodes;
        to->has_report =
            is_self || lease_member_report(cluster->lease, member->id, &to->disk, &to->lacks_inodes, &to->is_behind);
        describe_contact(cluster, raft, member->id, to);
        if (to->is_leader) {
            ret->leader_node = member->name;
            ret->leader_address = member->address;
        }
    }
}

/* A node that was down during its removal has no link on which Raft could tell it. A majority stores each pin, so fewer
 * than half of the voters can refuse a valid key. */
static bool is_key_revoked(const struct cluster *cluster, const struct consensus_status *status)
{
    if (status->is_led || cluster->transport == NULL)
        return false;

    uint32_t voters = 0, refusals = 0;
    for (uint8_t i = 0; i < status->core.conf->count; i++) {
        const struct raft_member *member = &status->core.conf->members[i];
        if ((member->role & RAFT_VOTER) == 0)
            continue;
        voters++;
        refusals += transport_refusal_by(cluster->transport, member->id, member->name) == REFUSAL_IDENTITY;
    }
    return refusals > 0 && 2 * refusals >= voters;
}

void cluster_status_get(const struct cluster *cluster, struct cluster_status *ret)
{
    const struct consensus_status status = *consensus_status(cluster->consensus);
    struct log_stats log;
    struct applier_stats state;
    log_stats(cluster->stores.log, &log);
    applier_stats(cluster->stores.applier, &state);
    *ret = (struct cluster_status){
        .id = consensus_cluster_id(cluster->consensus),
        .raft_id = status.core.id,
        .is_leader = status.is_leader,
        .is_ready = status.is_led && !status.is_cut_off && !cluster->stopping,
        .is_behind = !applier_is_started(cluster->stores.applier) || lease_is_behind(cluster->lease),
        .is_removed = status.is_removed || cluster->is_clone || is_key_revoked(cluster, &status),
        .is_held = membership_is_held(cluster->membership),
        .even_voters = membership_even_voters(cluster->membership),
        .leader_contact_ms = consensus_contact_ms(cluster->consensus),
        .term = status.core.term,
        .commit_index = status.core.commit,
        .applied_index = status.applied_index,
        .last_index = status.core.last.index,
        .first_index = log.first_index,
        .log_bytes = log.log_bytes,
        .disk = status.disk,
        .lacks_inodes = status.lacks_inodes,
        .is_out_of_space = log.out_of_space || state.out_of_space,
        .disk_free_bytes = log.disk_free_bytes,
        .stamp_ahead_ms = cluster_stamp_ahead_ms(cluster),
        .proposals_waiting = status.proposals,
        .commit_times = status.commit_times,
        .log_commits = log.commits,
        .log_entries = log.entries,
        .apply_batches = state.batches,
        .apply_entries = state.entries,
        .log_commit_ns = log.commit_ns,
        .apply_ns = state.apply_ns,
        .frames_unknown = cluster->frames_unknown,
    };
    if (ret->leader_contact_ms < 0)
        ret->leader_contact_ms = consensus_started_ms(cluster->consensus);
    describe_members(cluster, &status.core, ret);
}

bool cluster_member_can_lead(const struct cluster *cluster, const struct cluster_member *member)
{
    const bool has_skew = member->is_clock_known && llabs(member->clock_ahead_ms) > cluster->config.clock_tolerance_ms;
    return member->has_report && !member->is_behind && member->disk == DISK_OK && !has_skew;
}

bool cluster_awaits_admission(const struct cluster *cluster)
{
    return consensus_is_blank(cluster->consensus);
}

bool cluster_twin(const struct cluster *cluster, struct twin *ret)
{
    return membership_twin(cluster->membership, ret);
}

void cluster_set_held(struct cluster *cluster, bool is_held)
{
    membership_set_held(cluster->membership, is_held);
}
