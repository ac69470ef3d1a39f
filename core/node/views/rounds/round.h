/* Rounds and pipelines as the API shows them. Steps outside the caller's scope are anonymous. Any thread; the work
 * grows with the round, so not the loop. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_ROUND_H
#define CHRONOS_NODE_VIEWS_ROUNDS_ROUND_H

#include "lib/auth/caller.h"
#include "node/views/deadlines.h"
#include "node/views/health.h"
#include "node/views/rounds/graph.h"
#include "state/rounds/resume.h"

enum {
    ROUND_LISTED_STEPS_MAX = 1000,  /* of one round in a list */
    ROUND_OUTPUTS_SHOWN = 16 << 20, /* bytes of an answer, behind which steps lack their outputs */
};

/* Set the first four members, and zero the others. */
struct round_reader {
    struct state_view *view;
    const struct scope *scope;
    struct error *err;
    int64_t now_ms; /* 0: the time of the newest entry, for the answer to a change */
    struct deadline_reader deadlines;
    struct round round;
    uint64_t work; /* steps that it has read */
    /* From round_survey: */
    enum run_status status;
    bool awaits_approval;
    int64_t started_ms;
    int64_t counts[STEP_STATUS_COUNT];
};

/* Sets `round`. `id`: of the round or of any of its runs. NOT_FOUND with a message, also if the scope has no step. */
must_use enum status round_read(struct round_reader *r, const struct id *id);
/* Whether the scope has a step of `round`. False also for a damaged row, which other reads report. */
bool round_is_visible(struct round_reader *r);
bool round_other_is_visible(const struct round_reader *r, const struct id *id); /* the same for another round */
/* Fills the empty graph with the steps of `round`, also with those that it is going to reach, and sets the members that
 * sum them up. `graph` NULL: only the members. */
must_use enum status round_survey(struct round_reader *r, struct graph *graph);

/* FORBIDDEN with a message unless the scope has each job of the graph, and of the parent round of an item. */
must_use enum status round_check_scope(struct round_reader *r, const struct graph *graph);
/* As resume_plan_init, but for the scope: it needs only the steps that would change, also in the parent round of an
 * item. */
must_use enum status round_plan_resume(const struct round_reader *r, const struct resume_request *request,
                                       struct resume_plan *ret, struct error *err);
/* Adds texts "JOB.NAME": the outputs that the step needs, and that the round will lack after this resume. */
void round_find_missing_outputs(struct round_reader *r, const struct resume_request *request,
                                const struct resume_plan *plan, uint64_t serial, struct buffer *ret);

/* Writes `round` with its graph. */
must_use enum status round_write(struct round_reader *r, struct json_writer *w);
/* Writes `round` for a list, after round_survey. */
must_use enum status round_write_brief(struct round_reader *r, bool with_steps, struct json_writer *w);
/* Writes what a resume would do. `graph` has the steps of the round and of the plan, and is not sorted yet. */
must_use enum status round_write_plan(struct round_reader *r, struct graph *graph, const struct resume_request *request,
                                      const struct resume_plan *plan, struct json_writer *w);
/* Writes all jobs that dependencies connect to this one. Needs no `round`. */
must_use enum status pipeline_write(struct round_reader *r, uint64_t serial, struct json_writer *w);
/* Writes the members "steps", with the first `most` jobs of a sorted graph, and "is_truncated". `health` NULL: without
 * the health of each job. */
must_use enum status pipeline_write_steps(struct round_reader *r, const struct health_reader *health,
                                          const struct graph *graph, uint32_t most, struct json_writer *w);

/* Writes a member with an id; null for NULL. */
void round_write_id(struct json_writer *w, const char *key, const char *prefix, const struct id *id);
/* Writes a member with an array of the ids of runs. */
void round_write_runs(struct json_writer *w, const char *key, const struct id *runs, uint32_t count);

/* --- for the files of this folder --- */

const char *round_step_status_name(int status);
void round_write_counts(const int64_t counts[STEP_STATUS_COUNT], struct json_writer *w); /* the member "counts" */
/* Begins an object with "job_id" and "job_name". Returns whether the caller sees the job. */
bool round_begin_job(struct round_reader *r, uint64_t serial, struct json_writer *w);

/* A step as people see it: its row, completed from its open run. */
struct shown_step {
    struct step_row row; /* `execution` is the run to look at, and `error` and `attempts` are of that run */
    int status;          /* see step_status, with RUN_RUNNING */
    enum reason reason;
    bool awaits_approval, is_alone;
};
/* Completes step->row. */
must_use enum status round_show_step(struct round_reader *r, struct shown_step *step);

#endif
