/* Work that gets no run, although somebody has asked for it (feature level 5). */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_DROPPED_H
#define CHRONOS_STATE_PROBLEMS_APPLY_DROPPED_H

#include "state/rounds/apply/rounds_internal.h"

/* A restore has stopped the backfill. `row` NULL: it goes on, or has ended. */
must_use enum status problems_follow_backfill(struct apply *a, uint64_t serial, const struct id *id,
                                              const struct backfill_row *row);
/* A restore has dropped these due times. Those that hosts have reported as done leave the job's problems. */
must_use enum status problems_take_recalled(struct apply *a, uint64_t serial, const struct id *newest_run,
                                            const struct decided_range *range);
/* The job has nothing left of the work that a restore dropped. The old cluster may have opened an alert for that work
 * after the snapshot, so receivers that keep alerts by key get `recovered`. Chats and mailboxes get nothing. */
must_use enum status problems_close_lost_alerts(struct apply *a, uint64_t serial);
/* The round has no work for this step, so its due time is not blocked any more. */
must_use enum status problems_release_step(struct apply *a, const struct step *step);

#endif
