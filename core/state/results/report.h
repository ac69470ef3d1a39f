/* What agents report about autonomous jobs (feature level 3). No I/O; any thread. */
#ifndef CHRONOS_STATE_RESULTS_REPORT_H
#define CHRONOS_STATE_RESULTS_REPORT_H

#include "lib/base/codec.h"
#include "state/command.h"

/* The id of the run of this due time, on the leader and on each agent. Its time is the due time. */
struct id due_run_id(const struct id *job, int64_t due_ms);

enum due_report_kind {
    DUE_STARTED = 1, /* an attempt has started; a backlog leaves it out for attempts that have ended */
    DUE_RETRIES,     /* an attempt has failed, and the next one follows after `retry_after_ms`; optional, too */
    DUE_ENDED,       /* the last attempt has ended */
    DUE_RANGE,       /* consecutive due times with the same outcome and reason; also one or more that did not run */
};

/* Each due time that a copy decides ends in one DUE_ENDED or DUE_RANGE. Repeating it changes nothing, also as part of a
 * range. Any order is accepted, but send the results of one job oldest first if you can. */
struct due_report {
    enum due_report_kind kind;
    uint32_t host; /* of the link, never one that the agent names */
    struct id job;
    uint32_t job_version; /* of the copy that decided it */
    int64_t due_ms;       /* RANGE: the first one */
    /* ENDED, RANGE: the due time that the copy decided before `due_ms`, or its `start_after`. The state merges results
     * only if they join without a gap. 0: not known. */
    int64_t after_ms;
    int64_t last_ms, count;  /* RANGE */
    int64_t failed, skipped; /* RANGE with the outcome PENDING, which means mixed results: parts of `count` */
    bool is_catchup;         /* the missed-run policy started it */
    bool has_more;           /* ENDED, RANGE: the agent holds a further result of this job that it has not sent yet */
    bool is_early;           /* only in apply: a wrong clock has caused it, and `due_ms` is its arrival */
    bool has_output;         /* the proposing node stores or streams the whole output */
    /* As for an assigned attempt, with attempts from 1; `execution`, `kind` and `session` are not used. A range has
     * only `outcome`, which may be SKIPPED, and `reason`. An attempt that a reboot has cut is LOST. */
    struct run_report report;
    int64_t moved_from_ms; /* level 9: as in struct run_extras; the proposing node adds it */
};
enum {
    DUE_REPORTS_MAX = 128, /* in one command; each may create a run */
    /* From level 4, with the further reports on the same due times. Apply is fastest if these are neighbours. */
    DUE_REPORTS_SHARED_MAX = 1024,
    REPORT_AHEAD_MAX_MS = 3600 * 1000, /* of a due time, before the leader's clock */
    /* How long a round waits for a report: */
    REPORT_WAIT_MS = 3600 * 1000,  /* at most, unless the host has reported the start */
    REPORT_SLACK_MS = 30 * 1000,   /* for a lost host: beyond the next due time */
    REPORT_RETURN_MS = 120 * 1000, /* at least, after an outage of the cluster */
};

/* False: it has impossible values, and the encoder leaves it out. */
bool due_report_is_possible(const struct due_report *item);
/* An item is void if its host has no copy of the job, its time is too far ahead, or the state knows it already. So
 * acknowledge all items once the command is applied, also if it is refused as STALE. */
void due_reports_encode(const char *node, const struct due_report *items, uint32_t count, struct buffer *out);
void take_due_report(struct reader *r, struct due_report *ret); /* borrows; damage fails the reader */

#endif
