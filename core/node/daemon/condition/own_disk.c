#include "node/daemon/condition/own_disk.h"

#include "lib/base/clock.h"
#include "node/daemon/condition/checks.h"

enum {
    SLOW_GAP_LOOKS = LOOKS_PER_MINUTE + 3, /* a job that runs each minute keeps a slow period going */
    SHOWN_PRECISION_MS = 100,
};

/* --- looking --- */

static void look_at_slow_writes(struct slow_period *period, const struct slow_writes *before,
                                const struct slow_writes *now)
{
    const bool has_lost_role = now->lost_roles != before->lost_roles;
    const bool was_slow = has_lost_role || now->count != before->count;
    if (!was_slow && period->looks == 0)
        return;

    period->looks++;
    period->quiet_looks = was_slow ? 0 : period->quiet_looks + 1;
    period->has_lost_role |= has_lost_role;
    if (period->quiet_looks > SLOW_GAP_LOOKS)
        *period = (struct slow_period){.looks = 0};
}

void own_disk_look(struct own_disk *disk, const struct disk_activity *activity, uint64_t log_write)
{
    if (activity->slow.lost_roles != disk->activity.slow.lost_roles)
        disk->deposing_write = log_write;
    look_at_slow_writes(&disk->slow, &disk->activity.slow, &activity->slow);
    disk->looks_missing = activity->missing_directory != NULL ? disk->looks_missing + 1 : 0;
    disk->activity = *activity;

    /* The alert of a stall covers its write, so the end of that write must not open a second alert. */
    const bool is_log_stalled = disk_waits_is_stalled(&disk->waits, DISK_USER_LOG);
    if (is_log_stalled || disk->was_log_stalled)
        disk->slow = (struct slow_period){.looks = 0};
    disk->was_log_stalled = is_log_stalled;
}

/* --- the verdict --- */

bool own_disk_has_fault(const struct own_disk *disk, enum disk_fault fault)
{
    if (fault == DISK_FAULT_STALLED)
        return disk_waits_have_stall(&disk->waits);
    if (fault == DISK_FAULT_MISSING)
        return disk->looks_missing > LOOKS_BRIEFLY;

    /* After a short period, another node has taken over, and only the log mentions it. */
    const bool has_lasted = disk->slow.looks - disk->slow.quiet_looks > LOOKS_PER_MINUTE;
    return fault == DISK_FAULT_SLOW && disk->slow.has_lost_role && has_lasted;
}

enum disk_fault own_disk_worst_fault(const struct own_disk *disk)
{
    static const enum disk_fault worst_first[] = {DISK_FAULT_STALLED, DISK_FAULT_MISSING, DISK_FAULT_SLOW};
    for (size_t i = 0; i < sizeof worst_first / sizeof *worst_first; i++)
        if (own_disk_has_fault(disk, worst_first[i]))
            return worst_first[i];
    return DISK_FAULT_NONE;
}

bool own_disk_prevents_election(const struct own_disk *disk)
{
    return disk->slow.looks > 0 && disk->activity.slow.count > 0;
}

/* --- words --- */

static void describe_stall(const struct own_disk *disk, struct buffer *out)
{
    const struct disk_waits *waits = &disk->waits;
    const bool is_log_stalled = disk_waits_is_stalled(waits, DISK_USER_LOG);
    const bool is_data_stalled =
        disk_waits_is_stalled(waits, DISK_USER_STATE) || disk_waits_is_stalled(waits, DISK_USER_OUTPUT);
    if (is_data_stalled || is_log_stalled)
        buffer_appendf(out, "a write to the disk of %.200s has waited for more than a minute",
                       is_data_stalled ? disk->activity.data_directory : disk->activity.log_directory);
    else /* The kernel does not say which file the loop reads. */
        buffer_appendf(out, "the node has waited for more than a minute, probably for the disk of %.200s",
                       disk->activity.data_directory);

    char timeout[DURATION_TEXT_SIZE];
    duration_format(disk->activity.election_timeout_ms, timeout);
    if (is_log_stalled && waits->users[DISK_USER_LOG].access == disk->deposing_write)
        buffer_appendf(out, "; the node gave up its leadership after cluster.raft.election_timeout (%s)", timeout);
    buffer_append_string(out, "; check that disk and the kernel's log (dmesg), because runs on this node wait for it");
}

static void describe_slow_writes(const struct own_disk *disk, struct buffer *out)
{
    const int64_t rounded_up_ms = disk->activity.slow.wait_ms + SHOWN_PRECISION_MS - 1;
    const int64_t tenths = rounded_up_ms / SHOWN_PRECISION_MS;
    char timeout[DURATION_TEXT_SIZE];
    duration_format(disk->activity.election_timeout_ms, timeout);
    buffer_appendf(
        out,
        "a write to the disk of %.200s took %lld.%llds, and a node cannot lead while its writes take longer "
        "than cluster.raft.election_timeout (%s); find what slows the disk, or raise that setting on all nodes",
        disk->activity.log_directory, (long long)(tenths / 10), (long long)(tenths % 10), timeout);
}

void own_disk_describe(const struct own_disk *disk, enum disk_fault fault, struct buffer *out)
{
    if (fault == DISK_FAULT_STALLED)
        describe_stall(disk, out);
    else if (fault == DISK_FAULT_SLOW)
        describe_slow_writes(disk, out);
    else
        buffer_appendf(out,
                       "%.200s was deleted, emptied or moved, so the node loses its data when it stops; save the jobs "
                       "now with `chronosctl job export -f jobs.yaml`",
                       disk->activity.missing_directory);
}
