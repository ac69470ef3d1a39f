/* Heartbeats ("beats" in the code): each node's regular messages to the leader, and the answers. lease.h explains the
 * lease. Loop thread. */
#ifndef CHRONOS_REPLICATION_LEASE_BEATS_H
#define CHRONOS_REPLICATION_LEASE_BEATS_H

#include <uv.h>

#include "lib/transport/hello.h"
#include "replication/lease/lease.h"
#include "replication/raft/raft.h"

enum {
    BEATS_PER_LEASE = 10,
    BEATS_UNANSWERED_MAX = 16,         /* beats of this node; an answer to an older one is too late */
    BEATS_HEARD_MAX = READS_FOR_BEATS, /* beats that the leader is confirming; it ignores more */
    /* Longer than an election; after this time, what the node knew of the leader is old. */
    UNLED_LONG_MS = 5000,
    COMMIT_SAMPLES = 10, /* one per lease_look: one second */
};

/* A beat that the leader is confirming. node 0: the element is free. */
struct heard_beat {
    uint64_t node, seq, session;
    int64_t wall_ms;         /* the node's clock when it sent the beat; 0: unknown */
    bool is_behind, is_full; /* its state lags; its disk is full: in both cases it gets no new runs */
    bool is_announced;       /* the session's NODE_UP is applied */
    enum disk_state disk;    /* after the delay that disks.h describes */
    bool lacks_inodes;
    enum disk_fault disk_fault;
};

/* How far a member has applied the log, as its beats tell the leader. */
struct beat_progress {
    uint64_t node, applied;
    int64_t since_ms, heard_ms; /* monotonic: last progress, and last beat */
    bool is_stuck;              /* logged */
};

struct beats {
    uv_timer_t timer;
    uint64_t leader, term;                 /* the leader that got the last beat; leader 0: none */
    uint64_t seq, over_seq;                /* beats up to over_seq belong to a session that is over */
    int64_t sent_ms[BEATS_UNANSWERED_MAX]; /* by seq; monotonic */
    bool is_alone;                         /* no other node could take over its runs, so its lease does not end */
    int64_t confirmed_ms;                  /* monotonic: when the newest confirmed beat was sent, or the start */
    uint64_t regain_index;                 /* the node takes no lease before it has applied this entry */
    struct heard_beat heard[BEATS_HEARD_MAX];
    struct beat_progress progress[RAFT_MEMBERS_MAX];
    uint32_t progress_count;
    /* The leader's commit index one second before its newest answer. A node that has not applied it is behind. */
    uint64_t target;
    bool is_target_known;             /* `target` is set, and the node was not without a leader for long since */
    int64_t unled_ms;                 /* monotonic: since when there is no leader, or the start of the last such time */
    uint64_t commits[COMMIT_SAMPLES]; /* the commit indexes of the last second, a ring */
    uint32_t samples;
};

/* Handle FRAME_BEAT and FRAME_BEAT_ANSWER; false: damaged. */
must_use bool beats_heard(struct lease *lease, const struct hello *remote, struct bytes payload, struct error *err);
must_use bool beats_answered(struct lease *lease, const struct hello *remote, struct bytes payload, struct error *err);

#endif
