/* How long a command waits for a machine that is down or drained (docs/guides/placement.md). Feature level 7.
 *
 * Apply reads no configuration, and a new leader has seen no absence. So NODE_ABSENCE writes both into the row of a
 * node: scheduler.failover_after, and the beginning of an absence. AWAIT_NODE tells a run for which node it waits. */
#ifndef CHRONOS_STATE_HOMES_FAILOVER_H
#define CHRONOS_STATE_HOMES_FAILOVER_H

#include "lib/base/json.h"
#include "state/rows/record.h"

enum {
    FAILOVER_DEFAULT_MS = 5 * 60 * 1000,
    FAILOVER_MAX_MS = 7 * 24 * 3600 * 1000,
    FAILOVER_LEASE_MIN_MS = 30 * 1000, /* whoever sets a shorter lease wants a quick failover */
    BACKLOG_LATE_MS = 10 * 1000, /* a due time that has waited less is only late, so a quick restart misses none */
};

bool job_waits_for_machine(const struct job_spec *spec); /* a command with a home, or with `placement: all` */
bool job_is_frequent(const struct job_spec *spec);       /* by its own schedule */

/* What a job asks for: its `failover_after` in milliseconds, or one of these. */
enum {
    PATIENCE_USUAL = -1,   /* the setting of the cluster, or else five minutes */
    PATIENCE_SHORT = -2,   /* the setting of the cluster, or else none */
    PATIENCE_ENDLESS = -3, /* `never` */
};
int32_t job_patience(const struct job_spec *spec);
bool run_is_in_hurry(const struct open_run *run); /* it turns PATIENCE_USUAL into PATIENCE_SHORT */
/* `setting` and `lease_ms` are those in the row of the home. INT64_MAX: the wait has no end. */
int64_t patience_wait_ms(int32_t patience, struct failover_after setting, int64_t lease_ms);

/* How long the run waits for `home`; 0: it does not; INT64_MAX: `never`. `run` NULL: a scheduled run of the job. The
 * caller checks the feature level, that `home` is the run's own node, and the default of state/homes/staying.h. */
int64_t failover_wait_ms(const struct job_spec *spec, const struct open_run *run, const struct node_row *home);

/* The schedule or a parent has started the run, and no person. */
static inline bool trigger_is_automatic(enum run_trigger trigger)
{
    return trigger == TRIGGER_SCHEDULE || trigger == TRIGGER_CATCHUP || trigger == TRIGGER_DEPENDENCY;
}

/* In the nodes of a command, this session marks a node that responds, but cannot follow the log. */
#define SESSION_OF_UNREADY_NODE UINT64_MAX

/* Appends what follows "waits": "until 2027-01-15T03:05:00Z for b, which is down; then it moves". */
void awaited_node_describe(const struct open_run *run, struct buffer *out);
void awaited_node_write(struct json_writer *w, const struct open_run *run); /* the fields of such a run in the API */

/* The command NODE_ABSENCE. It has no effect once the node has another session. */
struct node_absence {
    char node[NODE_TEXT_SIZE];
    uint64_t session;
    int64_t absent_ms;
    struct failover_after failover_after;
};
void node_absence_encode(const struct node_absence *absence, struct buffer *out);

/* An item of the command AWAIT_NODE. */
struct awaited_node {
    struct id execution;
    const char *node; /* "": the run waits for no absent node any more */
    const char *why;  /* ABSENT_... of state/homes/homes.h; without a node, the name of the run's new reason */
    int64_t until_ms; /* as in struct run_wait */
};
void await_node_encode(const struct awaited_node *items, uint32_t count, struct buffer *out);

#endif
