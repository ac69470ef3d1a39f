/* Claims keep work that has not begun from becoming lost. Feature level 10.
 *
 * A node begins an attempt only while the state says that the node has claimed it. So an unclaimed attempt has done
 * nothing, and the leader can give it to another node at any time, without waiting for a lease.
 *
 * While a node has little to start, the assignment includes the claim, which saves a log entry. Otherwise the leader
 * sets COMMAND_NEEDS_CLAIMS, and the node sends REPORT_CLAIM just before each start. If an attempt with an included
 * claim has to wait after all, the node gives that claim up with REPORT_YIELD.
 *
 * The claim of an attempt only moves forward in the enumeration, so reports that are repeated or reordered never take
 * a claim from an attempt that has begun. */
#ifndef CHRONOS_STATE_RUNS_CLAIMS_H
#define CHRONOS_STATE_RUNS_CLAIMS_H

#include "state/rows/record.h"

enum { LEVEL_CLAIMS = 10 };

/* On disk, as run_extras.claim. It has a meaning only in PHASE_ASSIGNED. */
enum claim {
    CLAIM_INCLUDED, /* in the assignment */
    CLAIM_NEEDED,
    CLAIM_GRANTED, /* at the node's request */
};

static inline bool open_run_is_unclaimed(const struct open_run *run)
{
    return run->phase == PHASE_ASSIGNED && run->extras.claim == CLAIM_NEEDED;
}

#endif
