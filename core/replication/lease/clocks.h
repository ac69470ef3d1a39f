/* Detects clock skew between the members. Heartbeats and their answers carry the wall clocks. The leader decides by its
 * clock while that is within scheduler.clock_tolerance of the median of the voters' clocks. Otherwise it decides
 * nothing and transfers leadership. Every other node uses the leader's time if its own clock differs much. Loop thread.
 *
 * A clock is kept as its difference from this node's monotonic clock, so it stays correct when this node's wall clock
 * is set. Transmission makes a clock seem late, never early, so the largest of several differences is the best one. If
 * another node's clock is set back, this node sees it with the next beat, or after CLOCK_SAMPLES beats if the step is
 * smaller than the time between two. A change of its own clock it sees at once. The clock of a voter that has stopped
 * answering still counts: if one of three nodes is down, it shows which of the other two clocks was set. */
#ifndef CHRONOS_REPLICATION_LEASE_CLOCKS_H
#define CHRONOS_REPLICATION_LEASE_CLOCKS_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/transport/hello.h"
#include "replication/raft/conf.h"

struct lease;

enum {
    CLOCK_SAMPLES = 8,
    CLOCK_FRESH_MS = 10000, /* ten times the longest interval between two beats */
    /* From this clock skew on a node logs a warning, and followers use the leader's time instead of their own. */
    CLOCK_NOTED_MS = 500,
};

/* The end of the year 9999, so that sums do not overflow. */
#define CLOCK_WALL_MAX_MS INT64_C(253402300799999)

struct clock_seen {
    uint64_t node;
    int64_t heard_ms;                    /* monotonic */
    int64_t wall_ms;                     /* the time that it reported then */
    int64_t distances_ms[CLOCK_SAMPLES]; /* that node's wall clock minus this node's monotonic clock; a ring */
    uint32_t samples;                    /* 0: its clock is unknown */
    int64_t off_since_ms;                /* monotonic: since when its reports show a skew; 0: they do not */
    bool is_noted;                       /* logged its clock skew */
};

struct clocks {
    struct clock_seen seen[RAFT_MEMBERS_MAX];
    uint32_t count;
    bool is_wrong; /* this node leads and its clock is wrong; logged */
};

enum clock_verdict {
    CLOCK_UNKNOWN, /* too few voters have reported their time */
    CLOCK_RIGHT,
    CLOCK_WRONG,
};

/* --- reported clocks --- */
/* wall_ms 0: unknown. */
void clocks_heard(struct clocks *clocks, uint64_t node, int64_t wall_ms, int64_t monotonic_ms);
/* By how much that node's clock is ahead of this one's; false: unknown. */
bool clocks_offset(const struct clocks *clocks, uint64_t node, int64_t wall_ms, int64_t monotonic_ms, int64_t *ret_ms);
/* Compares this node's clock with those of the voters. ret_middle_ms: by how much their median is ahead of it; 0
 * unless CLOCK_WRONG. */
enum clock_verdict clocks_judge(const struct clocks *clocks, const struct raft_conf *conf, uint64_t self,
                                int64_t wall_ms, int64_t monotonic_ms, int64_t tolerance_ms, int64_t *ret_middle_ms);

/* --- clocks and leadership --- */
void clocks_told(struct lease *lease, const struct hello *remote, int64_t wall_ms);
/* Called with each beat of this node: a leader whose clock is wrong transfers leadership to the voter closest to the
 * median. */
void clocks_look(struct lease *lease);

#endif
