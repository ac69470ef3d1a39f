/* Apply for jobs that run elsewhere and report by pings. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_PING_APPLY_PING_INTERNAL_H
#define CHRONOS_STATE_PING_APPLY_PING_INTERNAL_H

#include "state/apply/apply_internal.h"

/* --- ping.c --- */

/* A due time of a job that runs elsewhere: opens its run. */
must_use enum status await_ping(struct apply *a, const struct job_spec *spec, struct open_run *run);
/* Whether a ping came before the due time, so that its run exists. */
must_use enum status is_reported_early(struct apply *a, const struct job_spec *spec, int64_t due_time_ms, bool *ret);
must_use enum status end_unreported(struct apply *a, struct open_run *run, struct job_marks *marks);
/* An edit removed `ping`: no ping finds these runs any more. Changes `marks`; the caller saves it. */
must_use enum status end_awaited_runs(struct apply *a, uint64_t serial, struct job_marks *marks);

/* --- output.c: level 3 --- */

struct ping_text {
    struct buffer head, tail;
};
/* Adds the ping's body to the output of the run, which borrows from `text` afterwards. */
must_use enum status ping_text_add(struct apply *a, const struct ping *ping, struct ping_text *text,
                                   struct run_extras *extras);
void ping_text_deinit(struct ping_text *text); /* accepts a zeroed one */

/* --- job.c: level 3 --- */

/* Whether the new version of a job brings a key that another job has. `before` NULL: a new job. */
must_use enum status is_ping_key_taken(struct apply *a, const struct job_spec *before, const struct job_spec *after,
                                       bool *ret);
/* An edit keeps the job's key; if it enables the job or adds `ping.every`, the first period begins. */
void settle_ping(const struct apply *a, const struct job_spec *before, struct job_spec *after, struct job_marks *marks);
/* The next ping is due after `ping.every` from now on. The caller saves both. */
void begin_period(const struct apply *a, struct job_spec *spec, struct job_marks *marks);
/* The same after a ping; saves spec and marks. */
must_use enum status restart_period(struct apply *a, uint64_t serial, struct job_marks *marks);

#endif
