/* Metrics for each job: first the jobs with METRICS_TAG, then the oldest ones, at most metrics.jobs_max in all. Their
 * figures come from `marks`, so every node shows the same ones. Use it on the event loop. */
#ifndef CHRONOS_NODE_INDEX_JOB_METRICS_H
#define CHRONOS_NODE_INDEX_JOB_METRICS_H

#include "node/views/health.h"

struct job_metrics;

/* NULL: no memory. `max`: of jobs; 0: no job is shown. */
struct job_metrics *job_metrics_new(uint32_t max);
void job_metrics_free(struct job_metrics *metrics); /* accepts NULL */
/* Call it at the start, and when the whole state was replaced. */
must_use enum status job_metrics_load(struct job_metrics *metrics, struct state_view *view, struct error *err);
void job_metrics_change(struct job_metrics *metrics, const struct state_change *change);
/* Chooses the jobs that are shown, if this may have changed. */
must_use enum status job_metrics_select(struct job_metrics *metrics, struct state_view *view, struct error *err);
uint32_t job_metrics_count(const struct job_metrics *metrics); /* of the jobs that are shown */

/* Where a page goes on; zeroed: at the beginning. */
struct job_metrics_place {
    uint32_t family;
    uint64_t serial;
};
/* Appends samples until `out` has `size_max` bytes. False: there are more. */
bool job_metrics_write(const struct job_metrics *metrics, struct scheduler *scheduler, struct job_metrics_place *at,
                       size_t size_max, struct buffer *out);
/* The same for the health and the problems of the jobs, after job_metrics_write has returned true. */
bool job_metrics_write_health(const struct job_metrics *metrics, const struct health_reader *reader,
                              struct state_view *view, struct job_metrics_place *at, size_t size_max,
                              struct buffer *out);

/* The lines HELP and TYPE of any metric. */
void metrics_head(struct buffer *out, const char *name, const char *type, const char *help);

#endif
