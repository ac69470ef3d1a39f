/* `start_when: both` (feature level 10; docs/guides/pipelines.md): each due time of a job waits for its parents.
 * Conventions: state/state.h.
 *
 * Such a job is no step. It begins rounds of its own, and no round of a parent reaches it. So its rules have
 * `awaited_count` in place of `depends_count`, and its links are in two tables of their own:
 *
 *   awaited_parents_table  job, parent
 *   awaiting_jobs_table    parent, job
 *
 * Apply creates the run of a due time in PHASE_APPROVAL, without an approval. There it takes no place of its job, and
 * no window ends it. Only the leader knows the due times of the parents, so it decides about each such run
 * (state/scheduler/parents/waits.h), and proposes AWAIT_PARENTS. */
#ifndef CHRONOS_STATE_ROUNDS_AWAITED_H
#define CHRONOS_STATE_ROUNDS_AWAITED_H

#include "state/state.h"
#include "state/tables.h"

enum {
    LEVEL_START_WHEN = 10,
    AWAITED_PARENTS_MAX = 100,
    AWAITED_JOBS_ABOVE_MAX = 1000, /* a parent, and the steps between it and its schedules */
};

/* The two tables that have the links of a job. */
struct link_tables {
    const struct row_table *up, *down;
};
static inline struct link_tables link_tables_of(const struct job_rules *rules)
{
    if (rules->awaited_count > 0)
        return (struct link_tables){&awaited_parents_table, &awaiting_jobs_table};
    return (struct link_tables){&parents_table, &children_table};
}

static inline bool run_awaits_parents(const struct open_run *run)
{
    return run->phase == PHASE_APPROVAL && run->extras.approval.state == APPROVAL_NONE;
}
static inline bool run_awaits_approval(const struct open_run *run)
{
    return run->phase == PHASE_APPROVAL && run->extras.approval.state != APPROVAL_NONE;
}

/* --- AWAIT_PARENTS --- */

struct parent_verdict {
    struct id execution;
    uint32_t job_version; /* whose parents the leader has looked at */
    enum parent_wait wait;
    uint64_t parent;           /* that the run waits for */
    char why[ERROR_TEXT_SIZE]; /* its `waiting_for`, or the error of a superseded run */
};
enum { PARENT_VERDICTS_MAX = 64 }; /* in one entry */
void await_parents_encode(const struct parent_verdict *items, uint32_t count, struct buffer *out);

#endif
