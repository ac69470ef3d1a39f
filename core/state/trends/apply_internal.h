/* What apply does with trends. Each function does nothing below feature level 3. */
#ifndef CHRONOS_STATE_TRENDS_APPLY_INTERNAL_H
#define CHRONOS_STATE_TRENDS_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/trends/row.h"

/* The oldest day that is kept. */
static inline uint32_t trends_first_day(const struct apply *a)
{
    const uint32_t today = trend_day_of(a->wall_ms);
    return today >= TRENDS_DAYS_MAX ? today - TRENDS_DAYS_MAX + 1 : TRENDS_DAY_DELETED + 1;
}

/* --- count.c --- */

/* A run of an existing job has ended. */
must_use enum status trends_count_run(struct apply *a, const struct open_run *run, const struct run_end *end);
/* A late result gives another end to a run that was counted with the status `before`. */
must_use enum status trends_recount_run(struct apply *a, const struct open_run *run, const struct run_end *end,
                                        enum run_status before);
must_use enum status trends_mark_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);

/* --- sweep.c --- */

uint64_t sweep_trends_max_bytes(const struct apply *a); /* storage.trends_max_bytes */
/* The job is deleted. Leaves the work to SWEEP, unless the job is young. */
must_use enum status trends_forget_job(struct apply *a, const struct job *job);
/* One step of SWEEP: looks at about SWEEP_DELETE_MAX rows. *ret_more: it has not finished. */
must_use enum status trends_sweep(struct apply *a, bool *ret_more);

#endif
