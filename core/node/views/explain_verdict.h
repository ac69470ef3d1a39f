/* The sentences that explain a run, a due time without a run, and a time at which the job was not due. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_EXPLAIN_VERDICT_H
#define CHRONOS_NODE_VIEWS_EXPLAIN_VERDICT_H

#include "node/views/explain_result.h"
#include "node/views/timetable.h"

struct explain_context {
    struct timetable timetable;
    const struct zone *zone; /* of the newest version */
    struct zone_loader zones;
    int64_t now_ms;
    const char *host;          /* the one that the caller asks about; NULL: none */
    uint32_t *budget;          /* jobs above this one that may still be looked at */
    const struct scope *scope; /* of the caller; NULL: no other job is named for it */
    struct error *err;
};

enum { EXPLAIN_JOBS_MAX = 100 };

struct found_run {
    struct id execution, round;
    enum run_status status;
    enum run_trigger trigger;
    int64_t scheduled_ms;
    uint64_t values; /* values_key */
    bool has_started;
};

static inline bool found_run_failed_to_start(const struct found_run *run)
{
    return !run->has_started && (run->status == RUN_FAILED || run->status == RUN_TIMEOUT);
}

/* Those whose scheduled time is in [from_ms, until_ms). Free `items`. */
struct found_runs {
    int64_t from_ms, until_ms;
    struct found_run *items;
    uint32_t count, capacity;
    /* From found_runs_read, about all runs of the job: */
    bool has_calls;
    int64_t deleted_ms; /* runs that retention has deleted were due until then; 0: there are none */
};
must_use enum status found_runs_add(struct found_runs *runs, const struct found_run *run, struct error *err);
must_use enum status found_runs_read(struct explain_context *e, struct found_runs *runs); /* adds those of the job */
/* The one that says most about this time, of *ret_count. NULL: there is none. */
const struct found_run *found_runs_best(const struct found_runs *runs, int64_t due_time_ms, uint32_t *ret_count);

enum { EXPLAIN_DETAIL_MAX = 4096 };
struct verdict {
    enum explain_result result;
    const char *reason; /* NULL: none */
    struct buffer detail;
};

void verdict_judge(struct verdict *verdict, enum explain_result result, const char *reason);
void verdict_judge_reason(struct verdict *verdict, enum explain_result result, enum reason reason); /* and says it */
enum { VERDICT_WHEN_SIZE = 32 };
/* "2026-12-24 09:00" on the job's clock. Returns `out`. */
const char *verdict_when(const struct explain_context *e, int64_t ms, char out[VERDICT_WHEN_SIZE]);
void verdict_say(struct verdict *verdict, const char *format, ...)
    __attribute__((format(printf, 2, 3))); /* a sentence */

/* Adds the times at which the jobs above this one ran or were due. */
must_use enum status explain_times_above(struct explain_context *e, struct found_runs *times);
/* The job has no run for that time. *ret_is_step false: no round of that time came to a parent; `verdict` is unchanged.
 */
must_use enum status explain_step(struct explain_context *e, int64_t at_ms, struct verdict *verdict, bool *ret_is_step);
/* *ret true: the job takes no part in a round of that time, because it did not exist, was disabled, or leaves it out.
 */
must_use enum status explain_left_out(struct explain_context *e, int64_t at_ms, struct verdict *verdict, bool *ret);
must_use enum status explain_run(struct explain_context *e, const struct found_run *run, struct verdict *verdict);
/* Adds to the verdict of `run` that a newer run of the same work has failed before its start, if the newest one has. */
must_use enum status explain_failed_repeat(struct explain_context *e, const struct found_runs *runs,
                                           const struct found_run *run, struct verdict *verdict);
/* The job was due, and has no run for that time. */
must_use enum status explain_due_time(struct explain_context *e, int64_t due_time_ms, struct verdict *verdict);
/* From the ledgers of the hosts that had that due time. NOT_FOUND: none had it; with `is_dropped`: none ran it. */
must_use enum status explain_reports(struct explain_context *e, int64_t due_ms, bool is_dropped,
                                     struct verdict *verdict);
/* What this host has reported; if nothing, it only says why. */
must_use enum status explain_report(struct explain_context *e, uint32_t host, int64_t due_ms, struct verdict *verdict);
/* Adds to the verdict of a run why its first host without a report has none. */
must_use enum status explain_unreported(struct explain_context *e, const struct found_run *run,
                                        struct verdict *verdict);
void explain_no_due_time(struct explain_context *e, int64_t at_ms, struct verdict *verdict);
/* Corrects the verdict "not due" if a job above has an earlier run that is still open. */
must_use enum status explain_open_above(struct explain_context *e, int64_t at_ms, struct verdict *verdict);
/* Corrects the verdict "not due" for the times of `runs`, which has no run, by the job's calls. */
must_use enum status explain_calls(struct explain_context *e, const struct found_runs *runs, struct verdict *verdict);
/* A local time that the clock skipped: it jumped forward at gap_end_ms. */
void explain_gap(struct explain_context *e, int64_t gap_end_ms, struct verdict *verdict);

#endif
