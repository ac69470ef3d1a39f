/* plan.c finds the missing work, and work.c plans each piece: as a new run, or by round.c. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_PLAN_INTERNAL_H
#define CHRONOS_NODE_VIEWS_RETRY_PLAN_INTERNAL_H

#include "node/views/retry/items.h"
#include "node/views/retry/plan.h"
#include "state/rounds/correction.h"
#include "state/problems/identity.h"

struct retry_planner {
    struct retry_plan *plan;
    const struct retry_request *request;
    struct state_view *view;
    struct error *err;
    struct error refusal; /* why the first piece of work is left out; code OK: none is */
    uint64_t overtaken;   /* serial of a job that has succeeded since; 0: none */
    bool has_waiting;     /* a run of the target waits for its next attempt */
    bool is_full;         /* further work does not fit */
    uint32_t pieces;      /* of work that it has looked at */
    bool is_quiet;        /* work that is left out gets no warning, because other work takes its place */
    uint64_t serial;      /* of the job that the request names, itself or by a problem; 0: it names a round */
    struct backfill_walk {
        struct id backfill;
        int64_t at_ms, count; /* its due times up to this one */
    } walk;                   /* where check_backfills goes on */
    struct list_verdict_cache lists;
};

static inline enum repeat repeat_of(const struct retry_planner *p)
{
    return p->request->includes_lost ? REPEAT_MISSING_AND_LOST : REPEAT_MISSING;
}

/* One due time or trigger of a job. */
struct missing_work {
    uint64_t serial, values;
    const struct problem_part *part;
    struct id first_execution; /* another run with these values; zero: none */
    const char *nodes;         /* that lack it; "": all */
    bool is_blocked;
    bool is_of_hosts; /* only the hosts of its problem lack it */
    /* For a due time that has had no round: */
    struct id parent_run; /* the success that gives the job its values; zero: none */
    bool takes_reports;   /* REPEAT_UNREPORTED */
    bool is_harmless;     /* no job that will run could overwrite a newer result */
};

/* These return CONFLICT or FORBIDDEN with a message if the work cannot be repeated. */
must_use enum status plan_work(struct retry_planner *p, const struct missing_work *work);
must_use enum status plan_round(struct retry_planner *p, struct round_reader *r);
/* As retry_plan_resume, with the cache of retry_check_items_cached. */
must_use enum status plan_resume(struct round_reader *r, const struct resume_request *request, bool is_preview,
                                 struct graph *graph, struct list_verdict_cache *cache, struct resume_plan *ret);

/* CONFLICT: the job is only a placeholder for its history (state/sources/jobs_file.h). */
must_use enum status check_not_retired(struct state_view *view, const struct job_spec *spec, struct error *err);
/* CONFLICT: the job as it is now would refuse one of these values, which may borrow from the view. */
must_use enum status check_old_values(struct retry_planner *p, uint64_t serial, struct bytes values);

/* Marks a step as done, and repeats none below it. */
must_use enum status plan_completion(struct retry_planner *p, struct round_reader *r, uint64_t serial);
/* CONFLICT: only drained hosts lack the work. Warns if others do, too. `awaits_drained`: the work is missing
 * only on the hosts that its run has left out. */
must_use enum status check_drained(struct retry_planner *p, const struct host_work *work,
                                   const struct missing_hosts *hosts, bool awaits_drained);

/* Turns a refusal of some work into a warning, because the other work goes on. Returns any other status. */
must_use enum status plan_leave_out(struct retry_planner *p, enum status status);

/* Names the words after "chronosctl" that help with the refusal that follows. */
void plan_suggest(struct retry_planner *p, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* --- waiting.c --- */

struct waiting_filter {
    const struct id *round; /* NULL: any */
    const uint64_t *values; /* a values_key; NULL: any */
};
must_use enum status plan_waiting_runs(struct retry_planner *p, uint64_t serial, const struct waiting_filter *filter);
must_use enum status plan_waiting_steps(struct retry_planner *p, const struct round *round);
/* For a run that is still open on other hosts. CONFLICT. */
must_use enum status plan_failed_hosts(struct retry_planner *p, const struct id *execution);

/* --- roundless.c --- */

/* A step lacks a due time that has had no round; `part->culprit` is its first job. Finds the job at which the retry
 * begins, and adjusts `part`, which *ret borrows. CONFLICT, FORBIDDEN. */
must_use enum status find_work_above(struct retry_planner *p, const struct problem_key *step, bool is_autonomous,
                                     struct problem_part *part, struct missing_work *ret);
/* The outputs that the jobs above have written for this work, as in struct trigger_cause. */
must_use enum status collect_inputs(struct retry_planner *p, const struct work_key *work, struct buffer *ret);

/* --- correction.c --- */

struct planned_correction {
    struct correction row; /* borrows from the buffers */
    struct buffer before, after;
};
/* Checks the request's `params` for this resume, and says in the plan what they change. INVALID with a field; CONFLICT.
 * Call planned_correction_deinit also after an error. */
must_use enum status plan_correction(struct retry_planner *p, struct round_reader *r, const struct resume_plan *plan,
                                     struct planned_correction *ret);
void planned_correction_deinit(struct planned_correction *correction); /* accepts a zeroed one */

/* --- others.c --- */

/* The newest ended run with exactly this due time and these values. *ret zero: there is none. */
must_use enum status find_run_of_time(struct retry_planner *p, const struct work_key *work, bool needs_success,
                                      struct id *ret);
/* CONFLICT: an open run does this work, or `with_later`: one for a later time will cover it, and force is not given. */
must_use enum status check_open_runs(struct retry_planner *p, const struct work_key *work, bool with_later);
/* CONFLICT: a backfill of this job, which is that of the work or one above it, will still run the work. */
must_use enum status check_backfills(struct retry_planner *p, const struct work_key *work, uint64_t of_job);
/* The round of the newest success that covers the work. A success for a later time counts only if it has no outputs,
 * because the steps below would take them for their own. NOT_FOUND, or *ret zero: there is none. */
must_use enum status find_covering_round(struct retry_planner *p, const struct work_key *work, bool takes_later,
                                         struct id *ret);
bool is_same_work(struct bytes params, struct bytes other); /* they agree in each value that is distinct in one */
/* A correction gives these values to a step of the round. CONFLICT unless force is given: a run of another round has
 * them for this due time, or has succeeded with them for a later one. */
must_use enum status check_corrected_work(struct retry_planner *p, const struct round *round, uint64_t serial,
                                          int64_t due_ms, struct bytes params);
/* Under `placement: all`, sets *ret if one of the `nodes` that lack the work of this run may have done it. */
must_use enum status find_lost_node(struct state_view *view, uint64_t serial, const struct id *execution,
                                    const char *nodes, bool *ret, struct error *err);

/* NULL: no memory. */
struct retry_action *plan_add_action(struct retry_plan *plan);

#endif
