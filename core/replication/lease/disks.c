#include "replication/lease/disks.h"

#include <stdlib.h>

#include "lib/base/logging.h"
#include "replication/lease/lease_internal.h"

/* --- reported disks --- */

void disks_heard(struct disks *disks, const struct disk_seen *seen)
{
    uint32_t place = 0;
    for (uint32_t i = 0; i < disks->count; i++) {
        if (disks->seen[i].node == seen->node) {
            disks->seen[i] = *seen;
            return;
        }
        if (disks->seen[i].heard_ms < disks->seen[place].heard_ms)
            place = i; /* the oldest report: that member was removed */
    }
    disks->seen[disks->count < RAFT_MEMBERS_MAX ? disks->count++ : place] = *seen;
}

const struct disk_seen *disks_find(const struct disks *disks, uint64_t node, int64_t monotonic_ms)
{
    for (uint32_t i = 0; i < disks->count; i++) {
        const struct disk_seen *seen = &disks->seen[i];
        if (seen->node == node && !seen->is_behind && monotonic_ms - seen->heard_ms <= DISK_FRESH_MS)
            return seen;
    }
    return NULL;
}

bool lease_member_report(const struct lease *lease, uint64_t node, enum disk_state *ret_disk, bool *ret_lacks_inodes,
                         bool *ret_is_behind)
{
    for (uint32_t i = 0; i < lease->disks.count; i++) {
        const struct disk_seen *seen = &lease->disks.seen[i];
        if (seen->node != node || lease_monotonic_ms(lease) - seen->heard_ms > DISK_STEADY_MS)
            continue;
        *ret_disk = seen->state;
        *ret_lacks_inodes = seen->lacks_inodes;
        *ret_is_behind = seen->is_behind;
        return true;
    }
    return false;
}

void lease_set_disk_fault(struct lease *lease, enum disk_fault fault, bool is_blocked)
{
    lease->disks.own_fault = fault;
    lease->disks.is_blocked = is_blocked;
}

enum disk_fault lease_disk_fault(const struct lease *lease, uint64_t node)
{
    if (node == lease->config.node)
        return lease->disks.own_fault;

    for (uint32_t i = 0; i < lease->disks.count; i++) {
        const struct disk_seen *seen = &lease->disks.seen[i];
        if (seen->node == node && lease_monotonic_ms(lease) - seen->heard_ms <= DISK_STEADY_MS)
            return seen->fault;
    }
    return DISK_FAULT_NONE;
}

enum disk_state disks_tell(struct disks *disks, enum disk_state state, int64_t monotonic_ms)
{
    if (state >= disks->told) {
        disks->told = state;
        disks->better_ms = 0;
    } else if (disks->better_ms == 0) {
        disks->better_ms = monotonic_ms;
    } else if (monotonic_ms - disks->better_ms >= DISK_STEADY_MS) {
        disks->told = state;
        disks->better_ms = 0;
    }
    return disks->told;
}

/* --- past stalls --- */

void disks_note_stall(struct disks *disks, const struct node_stall *stall)
{
    if (stall->stall.to_ms > disks->newest_stall.stall.to_ms)
        disks->newest_stall = *stall;
}

void lease_note_stall(struct lease *lease, struct past_stall stall)
{
    lease->disks.own_stall = stall;
    disks_note_stall(&lease->disks, &(struct node_stall){lease->config.node, stall});
}

struct past_stall lease_past_stall(const struct lease *lease, uint64_t node)
{
    if (node == lease->disks.newest_stall.node)
        return lease->disks.newest_stall.stall;
    return node == lease->config.node ? lease->disks.own_stall : (struct past_stall){.to_ms = 0};
}

/* --- which nodes work --- */

void disks_follow_progress(struct lease *lease)
{
    struct disks *disks = &lease->disks;
    const struct consensus_status *status = standing(lease);

    /* A follower that cannot write its log learns of new commits only from the answers to its beats. */
    const bool has_work = status->applied_index < status->core.commit || status->applied_index < lease->beats.target;
    disks->idle_looks = has_work && status->applied_index == disks->applied ? disks->idle_looks + 1 : 0;
    disks->applied = status->applied_index;
}

bool lease_is_stuck(const struct lease *lease)
{
    return lease->disks.idle_looks >= STUCK_LOOKS;
}

static bool has_failing_disk(const struct lease *lease)
{
    return standing(lease)->disk == DISK_CRITICAL || lease->disks.is_blocked;
}

bool lease_has_disk_trouble(const struct lease *lease)
{
    return lease_is_stuck(lease) || has_failing_disk(lease);
}

bool disks_have_healthy_peer(const struct lease *lease, uint64_t node)
{
    const bool is_leader_healthy = !has_failing_disk(lease) && lease->disks.idle_looks < LAGGING_LOOKS;
    if (node != lease->config.node && is_leader_healthy)
        return true;

    for (uint32_t i = 0; i < lease->disks.count; i++) {
        const struct disk_seen *seen = disks_find(&lease->disks, lease->disks.seen[i].node, lease_monotonic_ms(lease));
        if (seen == NULL || seen->node == node)
            continue;
        if (seen->state != DISK_CRITICAL && seen->fault == DISK_FAULT_NONE)
            return true;
    }
    return false;
}

enum evacuation lease_evacuation(const struct lease *lease)
{
    if (!lease_has_disk_trouble(lease))
        return EVACUATION_NONE;

    const struct consensus_status *status = standing(lease);
    bool has_healthy_peer = status->is_led && !lease->disks.lacks_healthy_peer;
    if (status->is_leader)
        has_healthy_peer = disks_have_healthy_peer(lease, lease->config.node);
    if (!has_healthy_peer)
        return EVACUATION_NONE;
    return lease_is_stuck(lease) ? EVACUATION_REQUIRED : EVACUATION_ADVISED;
}

/* --- disks and leadership --- */

static bool has_right_clock(const struct lease *lease, uint64_t node)
{
    int64_t ahead_ms;
    return !clocks_offset(&lease->clocks, node, lease_own_clock_ms(lease), lease_monotonic_ms(lease), &ahead_ms) ||
           llabs(ahead_ms) <= lease->config.clock_tolerance_ms;
}

/* The voter with the most space, if it has more than this node. A stuck node counts as full. 0: none. */
static uint64_t successor(const struct lease *lease)
{
    struct raft_status status;
    uint64_t best = 0;
    enum disk_state best_state = lease_is_stuck(lease) ? DISK_CRITICAL : standing(lease)->disk;
    status = standing(lease)->core;
    for (uint8_t i = 0; i < status.conf->count; i++) {
        const struct raft_member *member = &status.conf->members[i];
        const struct disk_seen *seen = disks_find(&lease->disks, member->id, lease_monotonic_ms(lease));
        if (!(member->role & RAFT_VOTER) || member->id == lease->config.node || seen == NULL ||
            seen->state >= best_state || !has_right_clock(lease, member->id))
            continue;
        best = member->id;
        best_state = seen->state;
    }
    return best;
}

void disks_look(struct lease *lease)
{
    const struct consensus_status *status = standing(lease);
    const bool should_hand_over = status->disk != DISK_OK || lease_is_stuck(lease);
    if (!status->is_leader || status->is_stopping || !should_hand_over)
        return;
    if (!lease_clock_agrees(lease))
        return; /* clocks.c handles a wrong clock first */

    const uint64_t to = successor(lease);
    if (to == 0 || !consensus_let_lead(lease->config.consensus, to))
        return;

    const char *name = consensus_member(lease->config.consensus, to)->name;
    if (standing(lease)->disk == DISK_OK)
        LOG_WARN("this node cannot apply its log: leadership is handed over", LOG_STRING("to", name),
                 LOG_HINT("check the disk of its data directory"));
    else
        LOG_WARN("the disk of this node is low: leadership is handed over to a node with more free space",
                 LOG_STRING("to", name), LOG_INT("free_bytes", standing(lease)->disk_free_bytes),
                 LOG_STRING("directory", standing(lease)->disk_directory));
}
