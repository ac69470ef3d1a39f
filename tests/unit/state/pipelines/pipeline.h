/* Jobs with dependencies on a real state. The test plays leader and node, and does their work in a random order. Jobs
 * are named by letters. Each success gives the output `v`, with a number that no other run has. */
#ifndef CHRONOS_TESTS_STATE_PIPELINE_H
#define CHRONOS_TESTS_STATE_PIPELINE_H

#include "../fixture.h"
#include "state/rounds/resume.h"

#define LIST(text) ((struct bytes){text, sizeof text})
enum { LETTERS = 26 };

struct test_job {
    struct job_spec spec;
    enum link_on on[LETTERS]; /* by parent; 0: it is none */
    /* How its runs end: */
    enum run_status outcome;
    int32_t exit_code;
    bool is_held; /* they stay open */
    /* What has happened; `tick` counts the steps of the test: */
    uint32_t runs, successes, created_tick, ended_tick;
    struct id run;
    char params[64];       /* of its newest run, as JSON */
    uint32_t saw[LETTERS]; /* the outputs that this run found; 0: none */
    uint32_t gave;         /* its output; 0: none */
};
struct pipeline {
    struct fixture *f;
    struct placement_node node;
    struct random random;
    struct test_job jobs[LETTERS];
    uint32_t tick;
    const char *principal;     /* of the next commands of a user */
    struct error refusal;      /* of the newest plan */
    char actions[LETTERS + 1]; /* of the newest plan, by job: r, m, f, k; upper case: changed; '-': not in it */
};
#define JOB(p, letter) (&(p)->jobs[(letter) - 'a'])

struct pipeline *pipeline_new(const char *backend, uint64_t seed);
void pipeline_free(struct pipeline *p);
/* Creates or edits the job with its `spec`. `parents`: letters, each may have "!" (on: failed) or "?" (on: any). */
void pipeline_put(struct pipeline *p, char letter, const char *parents);
/* "a b:a c:ab?" */
void pipeline_put_all(struct pipeline *p, const char *jobs);
void put_with_parents(struct fixture *f, struct job_spec *spec, struct bytes items);

/* Returns the run. `cause` may be NULL. */
struct id pipeline_trigger(struct pipeline *p, char letter, const struct trigger_cause *cause);
bool pipeline_step(struct pipeline *p); /* false: nothing is left to do */
void pipeline_finish(struct pipeline *p);
void pipeline_forget(struct pipeline *p); /* the counts of runs */

/* `from`, `marks`: letters. A mark gives the output 7. `ret_command` NULL: applies it. */
enum status pipeline_resume(struct pipeline *p, const struct id *round, const char *from, const char *marks,
                            struct buffer *ret_command);
enum status pipeline_cancel(struct pipeline *p, const struct id *round);
void pipeline_sweep(struct pipeline *p, struct sweep sweep, uint32_t kept); /* a whole pass */

struct round round_of(struct pipeline *p, const struct id *id);
/* By job: s(uccess), d(one by hand), f(ailed), c(ancelled), b(locked), n(ot planned), o(pen), w(aiting), '-'. */
const char *steps_of(struct pipeline *p, const struct id *round);
const char *runs_of(struct pipeline *p); /* by job: a digit */

/* test_resumes.c */
void resumes_follow_a_model(void **state);
void interrupted_rounds_run_each_job_once(void **state);
void a_check_agrees_with_the_whole_plan(void **state);
void a_check_stops_at_the_first_of_equal_items(void **state);
void a_wide_round_takes_several_entries(void **state);

#endif
