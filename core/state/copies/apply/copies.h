/* What the rest of apply asks of copies, by the rules of apply_internal.h. These functions leave what a loaded host
 * borrows as it is, and open no rollout, unless their comment says so. */
#ifndef CHRONOS_STATE_COPIES_APPLY_COPIES_H
#define CHRONOS_STATE_COPIES_APPLY_COPIES_H

#include "state/apply/apply_internal.h"

enum decider {
    DECIDER_CLUSTER, /* assign the host run; no copy on this host will ever have that due time */
    DECIDER_AGENT,   /* await it. If that changes, the host's runs of the job get a visit (ask_for_visit) */
    DECIDER_NONE,    /* an adopted job, of which the host has no copy for that time: it needs no host run */
};
/* Who runs a due time of the schedule (TRIGGER_SCHEDULE, TRIGGER_CATCHUP) on this host. Ask for each job on hosts,
 * autonomous or not, at each look at a host run that has had no attempt. `plan`: any version of the job. It makes the
 * copy if a step has not yet. */
must_use enum status copy_find_decider(struct apply *a, const struct job_spec *plan, const struct host_row *host,
                                       int64_t due_ms, enum decider *ret);

/* Agents may report due times of the job, so the id of such a run follows from job and time. */
static inline bool job_shares_run_ids(const struct job_spec *spec, const struct job_marks *marks)
{
    return spec->rules.hosts.size > 0 && (marks->flags & MARKS_HAS_COPIES) != 0;
}

/* Refuses a JOB_PUT that breaks the rules or limits of autonomous jobs. `before` NULL: a new job. */
must_use enum status copies_judge_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);
/* Before the rows of the new version are written. Changes the anchor of `after` and `marks`; the caller saves them. */
must_use enum status copies_follow_edit(struct apply *a, const struct job_spec *before, struct job_spec *after,
                                        struct job_marks *marks, bool resets_mark);
must_use enum status copies_follow_delete(struct apply *a, const struct job *job); /* after it */
/* `before` NULL: a new host; `after` NULL: it is removed. */
must_use enum status copies_follow_host(struct apply *a, const struct host_row *before, const struct host_row *after);
/* A part of the step of the census. It loads hosts, and may delete a job with its runs. */
must_use enum status copies_step(struct apply *a, int64_t budget);

#endif
