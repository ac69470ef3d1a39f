#include "replication/consensus/slow_writes.h"

#include "lib/base/invariant.h"
#include "lib/base/logging.h"
#include "replication/consensus/consensus_internal.h"

enum { LOG_EVERY_TICKS = 60 * 1000 / CORE_TICK_MS };

#define SLOW_DISK_HINT "find what slows the disk, or raise cluster.raft.election_timeout on all nodes"

static uint64_t election_ticks(const struct consensus *consensus)
{
    return (uint64_t)consensus->config.election_timeout_ms / CORE_TICK_MS;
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

void slow_writes_finish(struct consensus *consensus)
{
    struct write_times *times = &consensus->write_times;
    const struct write_start *write = find_slow_write(consensus);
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

    /* A transfer of leadership can outlast the write that has caused it. */
    const bool was_slow = times->slow.count > 0 && consensus->ticks - times->slow_tick < election_ticks(consensus);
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
