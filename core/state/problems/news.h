/* What decides whether a further failure sends a message (feature level 10; docs/reference/alert-details.md).
 * Conventions: state/state.h.
 *
 *   known_failures_table    job, a hash of the rest of a problem's key: the failures that the problem has had
 *   waiting_failures_table  job, number: the event of a different failure that waits for its hour
 *   news_times_table        job: when it last sent such a message. The row outlasts the job's problems */
#ifndef CHRONOS_STATE_PROBLEMS_NEWS_H
#define CHRONOS_STATE_PROBLEMS_NEWS_H

#include "state/state.h"

enum {
    KNOWN_FAILURES_MAX = 1024, /* fingerprints of one problem; a further one replaces the oldest */
    WAITING_FAILURES_MAX = 64, /* of one job; a further one is sent when it happens again */
};

struct known_failures_row {
    /* A u32 for each, the oldest first. The lowest bit is set if its event has reached no notifier. */
    struct bytes fingerprints;
};

/* Stamps; 0: never. */
struct news_times {
    int64_t failure_ms; /* a different failure */
    int64_t count_ms;   /* the number of failed items */
};

/* Sets whether the job is a crontab line: imported, adopted, watched or of --jobs. `ret_machine` may be NULL; it gets
 * the host name of the machine from which the line was imported, or "". NOT_FOUND: the job is deleted. */
must_use enum status state_job_is_crontab_line(struct state_view *view, uint64_t serial, bool *ret,
                                               char ret_machine[NODE_HOST_NAME_SIZE], struct error *err);

#endif
