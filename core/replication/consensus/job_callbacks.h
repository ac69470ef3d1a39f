/* Callbacks of the two modules that run jobs: the scheduler, which decides on the leader, and the runner of this
 * node. The tables let the simulator use the same code. Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_JOB_CALLBACKS_H
#define CHRONOS_REPLICATION_CONSENSUS_JOB_CALLBACKS_H

#include "state/state.h"

/* Another cluster of the same origin (replication/membership/origin.h). Texts are borrowed until the next turn of the
 * loop. */
struct twin {
    const char *node, *address; /* of one of its nodes */
    int64_t running_since_ms;   /* 0: it holds its jobs */
    bool has_precedence;        /* it has run jobs for longer than this cluster, which must not decide runs */
    bool is_confirmed;          /* it was seen after the last hold had ended, so this cluster must hold its jobs */
};

/* Callbacks of the scheduler. */
struct leader_ops {
    /* Changes of an applied transaction, on every node, before the waiting proposers are answered. */
    void (*changes)(void *arg, const struct state_changes *changes, struct state_position applied);
    /* This node leads and has applied its term's no-op at LEVEL_FLOOR or above, or it stopped leading. */
    void (*lead)(void *arg, bool leading);
    /* Leader: proposes what is due (with cluster_propose). Returns the wall-clock time of the next call; INT64_MAX:
     * not before the next change. Called at that time and after every applied transaction. */
    int64_t (*run)(void *arg, int64_t now_ms);
    /* Leader: it has appended this report of a node. True: `run` has something to do at once. May be NULL. */
    bool (*reported)(void *arg, struct bytes command, uint64_t index);
    /* Only with lease_timeout_ms. A member's heartbeat was confirmed. Returns false if its session is over; the answer
     * tells the member. is_full: its disk is too full for new runs. */
    bool (*beat)(void *arg, const char *node, uint64_t session, bool is_announced, bool is_behind, bool is_full);
    void (*silent)(void *arg, const char *node); /* the member cannot be reached */
    void (*reload)(void *arg);                   /* a snapshot has replaced the state: read everything again */
    bool (*watch)(void *arg);                    /* at least ten times per lease; true: `run` has something to do */
    /* A member that is to leave is held: it gets no new runs. A new leader starts with no member held. True: `run`
     * has something to do. */
    bool (*hold)(void *arg, const char *node, bool is_held);
    bool (*is_busy)(void *arg, const char *node); /* the member has runs */
    void (*twin)(void *arg);                      /* on any node: a node of a twin has introduced itself; may be NULL */
    void *arg;
};

/* Callbacks of this node's runner. */
struct runner_ops {
    void (*changes)(void *arg, const struct state_changes *changes, struct state_position applied);
    /* A leader takes proposals, here or on another node; or none does. */
    void (*lead)(void *arg, bool leading);
    /* Only with lease_timeout_ms. *ret_is_announced: the session's NODE_UP is applied. */
    uint64_t (*session)(void *arg, bool *ret_is_announced);
    /* End of the lease, monotonic; INT64_MAX: it does not end. It never moves back, unless this node was the only
     * member. */
    void (*lease)(void *arg, int64_t until_ms);
    void (*reload)(void *arg);       /* a snapshot has replaced the state */
    void (*session_over)(void *arg); /* other nodes get the runs of this session */
    void *arg;
};

#endif
