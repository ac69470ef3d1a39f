/* An attempt is bound to its node if it holds no lock and no other node may take it: its job has `placement: all`,
 * has tags that only this node has, or stays at its home. It then needs no lease, and continues while the node has no
 * leader.
 *
 * The assignment records that, so that node and leader agree even if they cannot reach each other, or the job or the
 * tags change. The leader ends such an attempt of a lost node if the run is cancelled, the node is removed, or a time
 * of state/runs/leases.h has passed. */
#ifndef CHRONOS_STATE_RUNS_BINDING_H
#define CHRONOS_STATE_RUNS_BINDING_H

#include "state/rows/record.h"

struct apply;

/* Sets run->extras.is_bound, for an attempt that has just got run->node and its locks. */
must_use enum status run_bind(struct apply *a, struct open_run *run);

#endif
