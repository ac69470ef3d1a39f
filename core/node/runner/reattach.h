/* Runs that survive a restart of this process (chronos/ext/draft/reattach.h). `local/` keeps what the plugin needs to
 * find them. After a restart, the plugin is asked for those that the state still gives to this node's last session. The
 * NODE_UP of the new session names the runs that were found; the leader closes all others.
 *
 * It names carried attempts in the same way: commands, containers and bound attempts after a lost lease. The
 * local state may be old, so all of them are named, and none is given up before that NODE_UP is applied. Loop thread.
 */
#ifndef CHRONOS_NODE_RUNNER_REATTACH_H
#define CHRONOS_NODE_RUNNER_REATTACH_H

#include "lib/base/buffer.h"
#include "state/rows/record.h"

struct attempt;
struct dispatcher;
struct runner;

struct reattaching {
    bool is_pending;  /* runs were found, and the new session is not applied yet: no report may be sent */
    int64_t until_ms; /* monotonic: then the runs whose reattach() has not returned count as lost */
};

/* [any] Keeps data of a run; returns an ABI status code. */
int32_t reattach_keep(struct dispatcher *dispatcher, uint64_t token, uint32_t version, struct bytes data);

void reattach_begin(struct runner *runner);             /* before the first NODE_UP */
bool reattach_is_ready(const struct runner *runner);    /* the plugins have answered */
bool reattach_can_carry(const struct attempt *attempt); /* it has begun, and stays on this node */
/* This session is over: marks the attempts that the next one names. */
void reattach_carry(struct runner *runner);
/* Adds the runs that were found to a NODE_UP. */
void reattach_name(const struct runner *runner, struct buffer *command);
/* The row of a node in the state, which may be this one. */
void reattach_node(struct runner *runner, const struct node_row *node);
/* The attempt that is still running, although the state still gives it to the last session; NULL: none. */
struct attempt *reattach_find(struct runner *runner, const struct open_run *run);
/* The plugin does not find the run. Frees the attempt. */
void reattach_missing(struct runner *runner, struct attempt *attempt);

#endif
