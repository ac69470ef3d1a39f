#include "replication/consensus/slow_writes.h"

#include "lib/base/invariant.h"
#include "lib/base/logging.h"
#include "replication/consensus/consensus_internal.h"

enum {
    LOG_EVERY_TICKS = 60 * 1000 / CORE_TICK_MS,
    SYNCS_PER_ELECTION = 2,
    SLOWDOWN_MAX = 20, /* enough for syncs of nearly ten election timeouts; no leader keeps its role with slower ones */
};

#define SLOW_DISK_HINT "find what slows the disk, or raise cluster.raft.election_timeout on all nodes"

static uint64_t election_ticks(const struct consensus *consensus)
{
    const uint64_t ticks = (uint64_t)consensus->config.election_timeout_ms / CORE_TICK_MS;
    return ticks > 0 ? ticks : 1; /* a single node needs no timeout */
}

/* Returns the oldest write that is not durable, if it has waited for an election timeout, or else NULL. */
static const struct write_start *find_slow_write(const struct consensus *consensus)
{
    const struct write_times *times = &consensus->write_times;
    if (times->finished == times->submitted)
        return NULL;

    const struct write_start *oldest = &times->starts[times->finished % RAFT_BATCHES_MAX];
    return consensus->ticks - oldest->tick >= election_ticks(consensus) ? oldest : NULL;
}

void slow_writes_submit(struct consensus *consensus)
{
    struct write_times *times = &consensus->write_times;
    invariant(times->submitted - times->finished < RAFT_BATCHES_MAX); /* the core hands out no more */
    times->starts[times->submitted++ % RAFT_BATCHES_MAX] =
        (struct write_start){consensus->ticks, consensus_monotonic_ms(consensus)};
}

static void measure_sync(struct write_times *times, uint64_t now)
{
    const uint64_t submitted = times->starts[times->finished % RAFT_BATCHES_MAX].tick;
    const bool is_of_same_sync = now == times->synced_tick && submitted < now;
    if (is_of_same_sync)
        return;

    const uint64_t began = submitted > times->synced_tick ? submitted : times->synced_tick;
    times->sync_ticks[1] = times->sync_ticks[0];
    times->sync_ticks[0] = now - began;
    times->synced_tick = now;
}

bool slow_writes_skip_tick(const struct consensus *consensus)
{
    if (raft_leader(consensus->raft) != 0)
        return false;

    /* The faster sync counts, so that the end of a stall delays no election. */
    const uint64_t *ticks = consensus->write_times.sync_ticks;
    const uint64_t sync_ticks = ticks[0] < ticks[1] ? ticks[0] : ticks[1];
    const uint64_t slowdown = 1 + SYNCS_PER_ELECTION * sync_ticks / election_ticks(consensus);
    return consensus->ticks % (slowdown < SLOWDOWN_MAX ? slowdown : SLOWDOWN_MAX) != 0;
}

void slow_writes_finish(struct consensus *consensus)
{
    struct write_times *times = &consensus->write_times;
    const struct write_start *write = find_slow_write(consensus);
    measure_sync(times, consensus->ticks);
    times->finished++;
    if (write == NULL)
        return;

    /* The batches of one sync end in the same tick, and the oldest has waited longest. */
    const bool is_first = times->slow.count++ == 0;
    if (!is_first && times->slow_tick == consensus->ticks)
        return;
    times->slow.wait_ms = consensus_monotonic_ms(consensus) - write->monotonic_ms;
    times->slow_tick = consensus->ticks;
    if (!is_first && consensus->ticks - times->logged_tick < LOG_EVERY_TICKS)
        return;

    times->logged_tick = consensus->ticks;
    LOG_WARN("the disk is slow: a write has waited for longer than the election timeout",
             LOG_STRING("directory", consensus->config.dirs->log_path), LOG_MS("waited", times->slow.wait_ms),
             LOG_MS("election_timeout", consensus->config.election_timeout_ms), LOG_HINT(SLOW_DISK_HINT));
}

void slow_writes_step_down(struct consensus *consensus)
{
    struct write_times *times = &consensus->write_times;
    const struct write_start *write = find_slow_write(consensus);

    /* A transfer of leadership outlasts the write that has caused it, by the syncs of the successor's election. */
    const uint64_t transfer_ticks = election_ticks(consensus) + SYNCS_PER_ELECTION * times->sync_ticks[0];
    const bool was_slow = times->slow.count > 0 && consensus->ticks - times->slow_tick < transfer_ticks;
    if (write == NULL && !was_slow)
        return;

    const int64_t wait_ms =
        write != NULL ? consensus_monotonic_ms(consensus) - write->monotonic_ms : times->slow.wait_ms;
    times->slow.lost_roles++;
    LOG_WARN("this node has given up its leadership, because its disk is slow",
             LOG_STRING("directory", consensus->config.dirs->log_path), LOG_MS("waited", wait_ms),
             LOG_MS("election_timeout", consensus->config.election_timeout_ms), LOG_HINT(SLOW_DISK_HINT));
}

struct slow_writes consensus_slow_writes(const struct consensus *consensus)
{
    return consensus->write_times.slow;
}
