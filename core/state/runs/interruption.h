/* The message about a run that starts again because its node stopped (feature level 5). A part of its work may be done
 * twice, and no problem says so if the second start succeeds. It is the event `unusual` with one of the reasons below,
 * and also goes to notifiers that report `failed`. */
#ifndef CHRONOS_STATE_RUNS_INTERRUPTION_H
#define CHRONOS_STATE_RUNS_INTERRUPTION_H

#include "state/rows/record.h"

static inline bool reason_is_interruption(int64_t reason)
{
    return reason == REASON_SHUTDOWN || reason == REASON_NODE_RESTART || reason == REASON_NODE_LOSS;
}

struct apply;
/* The newest attempt in the history of the run is the interrupted one. */
must_use enum status note_interruption(struct apply *a, const struct open_run *run, enum reason reason);

#endif
