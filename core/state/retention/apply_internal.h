/* Retention in apply. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_RETENTION_APPLY_INTERNAL_H
#define CHRONOS_STATE_RETENTION_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/retention/history.h"

/* --- counts.c keeps histories_table (history.h). Below feature level 4 these do nothing --- */

/* The ended run joins (+1) or leaves (-1) the class FAILURE or SKIP. */
must_use enum status history_count_run(struct apply *a, const struct open_run *run, enum history_class class,
                                       int change);
/* Before retention deletes a run. `newest`: of its job's chain, if the run leaves a gap in it; otherwise NULL. `floor`:
 * see struct history_row; NULL: unchanged. */
must_use enum status history_note_deletion(struct apply *a, const struct id *id, const struct execution_row *run,
                                           const struct id *newest, const struct id *floor);
/* Level 10. `newest`: of the job's chain. */
must_use enum status history_count_backfill(struct apply *a, uint64_t serial, struct id newest);
must_use enum status history_forget_job(struct apply *a, uint64_t serial);

/* --- for the entry SWEEP --- */

uint32_t sweep_kept_per_job(const struct apply *a); /* storage.executions_kept */
/* Whether the run began before the age limit, and is deleted. A zero id: it is not. */
must_use enum status sweep_has_deleted(struct apply *a, const struct sweep *sweep, const struct id *run, bool *ret);
/* Level 4: one step through each table of walks.c. */
must_use enum status sweep_walks(struct apply *a, const struct sweep *sweep, bool *ret_more);

/* Makes the run `next` name another one as its predecessor. */
must_use enum status relink_run(struct apply *a, const struct id *next, const struct id *previous);

#endif
