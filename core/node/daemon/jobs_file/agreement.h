/* Compares this node's jobs file with those that the other members have announced, and with the applied one. */
#ifndef CHRONOS_NODE_DAEMON_JOBS_FILE_AGREEMENT_H
#define CHRONOS_NODE_DAEMON_JOBS_FILE_AGREEMENT_H

#include "replication/cluster/cluster.h"
#include "state/state.h"

struct jobs_agreement {
    bool is_applied;                /* the last complete deployment had this file */
    bool is_uncertain;              /* a member has not announced its file, or has another one and is unreachable */
    char differing[NODE_TEXT_SIZE]; /* a reachable node with another file; "": none */
    char newer[NODE_TEXT_SIZE];     /* an unreachable one, if a later deployment has replaced this file */
};

must_use enum status jobs_agreement_find(struct state_view *view, const struct cluster_status *cluster,
                                         const char *own_name, const char *digest, struct jobs_agreement *ret,
                                         struct error *err);

#endif
