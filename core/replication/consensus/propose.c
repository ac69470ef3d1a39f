/* The leader appends commands and changes of membership. */
#include <assert.h>

#include "lib/base/clock.h"
#include "replication/consensus/consensus_internal.h"

static enum status propose_to_core(struct consensus *consensus, struct bytes command, struct error *err,
                                   struct raft_log_id *ret_at)
{
    buffer_clear(&consensus->stamped);
    buffer_append(&consensus->stamped, command.data, command.size);
    if (consensus->stamped.failed != STATUS_OK)
        return error_no_memory(err);
    int64_t stamp_ms = consensus_now_ms(consensus);
    stamps_write(consensus, &consensus->stamped, stamp_ms);
    struct bytes stamped = buffer_bytes(&consensus->stamped);
    switch (raft_propose(consensus->raft, &stamped, 1, ret_at)) {
    case STATUS_OK:
        stamps_seen(consensus, stamp_ms);
        return STATUS_OK;
    case STATUS_BUSY:
        return error_set(err, STATUS_OVERLOADED, "too much data waits for the disk; try again in a second");
    case STATUS_NO_MEMORY:
        return error_no_memory(err);
    case STATUS_CONFLICT:
        return error_set(err, STATUS_NO_LEADER, "a leadership transfer is running; try again in a second");
    default:
        return error_set(err, STATUS_NO_LEADER, "no leader is known yet; try again in a second");
    }
}

static enum status append(struct consensus *consensus, struct bytes command, struct waiter waiter, uint64_t deadline_ns,
                          struct error *err)
{
    struct raft_log_id at;
    enum status status = proposals_room(consensus->proposals, raft_last(consensus->raft).index + 1, err);
    if (status == STATUS_OK)
        status = propose_to_core(consensus, command, err, &at);
    if (status != STATUS_OK)
        return status;
    proposals_add(consensus->proposals, at, waiter, deadline_ns, consensus_monotonic_ns(consensus));
    return STATUS_OK;
}

/* As people read it: whole GiB, or MiB below 10 GiB. */
static const char *rounded(int64_t bytes, char out[DURATION_TEXT_SIZE])
{
    int64_t unit = bytes >= INT64_C(10) << 30 ? INT64_C(1) << 30 : INT64_C(1) << 20;
    size_format(bytes / unit * unit, out);
    return out;
}

static enum status refuse_full(const struct consensus *consensus, struct error *err)
{
    if (consensus->lacks_inodes && consensus->disk_free_bytes >= consensus->config.min_free_bytes)
        return error_set(err, STATUS_DISK_FULL,
                         "the disk of node \"%s\" has no free inodes (df -i); delete files there and try again",
                         consensus->config.node_id);

    char left[DURATION_TEXT_SIZE], wanted[DURATION_TEXT_SIZE];
    return error_set(err, STATUS_DISK_FULL,
                     "only %s are free in %s of node \"%s\" (storage.min_free is %s); free space and try again",
                     rounded(consensus->disk_free_bytes, left), consensus->disk_directory, consensus->config.node_id,
                     rounded(consensus->config.min_free_bytes, wanted));
}

enum status consensus_accepts(const struct consensus *consensus, enum proposal_class class, struct error *err)
{
    if (consensus->stopping || (consensus->is_given_up && class == PROPOSE_CLIENT))
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down");
    if (class == PROPOSE_CLIENT && contact_is_cut_off(consensus))
        return consensus_refuse(consensus, err);
    /* On a follower the leader's disk decides, unless this node's disk cannot even take the log entries. */
    bool is_full = consensus->is_leader ? consensus->disk != DISK_OK : consensus->disk == DISK_CRITICAL;
    if (class == PROPOSE_CLIENT && is_full)
        return refuse_full(consensus, err);
    if (class == PROPOSE_DECISION && consensus->disk == DISK_CRITICAL)
        return error_set(err, STATUS_DISK_FULL, "the disk is nearly full: no jobs start");
    if (class != PROPOSE_REPORT && consensus->waiting_bytes > PROPOSAL_BYTES_MAX / 2)
        return error_set(err, STATUS_OVERLOADED, "too much data waits for the disk; try again in a second");
    return STATUS_OK;
}

enum status consensus_change(struct consensus *consensus, const struct raft_conf_change *change, struct waiter waiter,
                             struct error *err)
{
    struct raft_log_id at;
    enum status status = proposals_room(consensus->proposals, raft_last(consensus->raft).index + 1, err);
    if (status != STATUS_OK)
        return status;
    switch (raft_propose_conf(consensus->raft, change, &at)) {
    case STATUS_OK:
        break;
    case STATUS_BUSY:
        return error_set(err, STATUS_BUSY, "another membership change is running; try again in a second");
    case STATUS_NOT_READY:
        return error_set(err, STATUS_NOT_READY, "node \"%s\" has not caught up yet", change->member.name);
    case STATUS_NO_QUORUM:
        return error_set(err, STATUS_NO_QUORUM, "too few of the remaining nodes answer");
    case STATUS_INVALID:
        return error_set(err, STATUS_CONFLICT, "this membership change is not possible");
    case STATUS_NO_MEMORY:
        return error_no_memory(err);
    default:
        return error_set(err, STATUS_NO_LEADER, "no leader is known yet; try again in a second");
    }
    proposals_add(consensus->proposals, at, waiter, consensus_deadline_ns(consensus),
                  consensus_monotonic_ns(consensus));
    consensus_tick(consensus); /* the first other member: the core needs ticks from here on */
    return STATUS_OK;
}

enum status consensus_propose(struct consensus *consensus, enum proposal_class class, struct bytes command,
                              struct waiter waiter, struct error *err)
{
    assert(command.size >= COMMAND_HEADER_SIZE);
    const struct consensus_ops *ops = &consensus->config.ops;
    const uint64_t deadline_ns = class == PROPOSE_CLIENT ? consensus_deadline_ns(consensus) : 0;
    enum status status = append(consensus, command, waiter, deadline_ns, err);
    if (status == STATUS_OK && class == PROPOSE_REPORT && ops->reported != NULL)
        ops->reported(ops->arg, command, raft_last(consensus->raft).index);
    return status;
}

uint64_t consensus_find_edit(const struct consensus *consensus, struct bytes command)
{
    return open_edits_find(&consensus->open_edits, command, consensus->applied_index);
}
