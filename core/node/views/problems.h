/* The problems of a job as people see them (docs/guides/failures.md). Any thread. */
#ifndef CHRONOS_NODE_VIEWS_PROBLEMS_H
#define CHRONOS_NODE_VIEWS_PROBLEMS_H

#include "node/views/health.h"
#include "state/problems/problems.h"

/* What the problems of a job depend on, apart from their rows. */
struct problem_owner {
    uint64_t serial; /* see problem_serial_is_job */
    struct id id;
    char name[JOB_NAME_TEXT_SIZE]; /* of a notifier: without its prefix */
    bool is_notifier, is_enabled, is_watched;
    int64_t warn_after_ms;
    enum disabled_reason disabled_reason;
    struct job_health switched; /* DISABLED or PAUSED by a person; otherwise OK */
    bool is_acknowledged;       /* after problems_walk: it has disabled itself, and that is dismissed */
};
/* NOT_FOUND: the job is deleted. */
must_use enum status problem_owner_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                                        struct problem_owner *ret, struct error *err);
/* The same for a job whose spec the caller has read from this view. */
must_use enum status problem_owner_of_job(const struct health_reader *reader, struct state_view *view,
                                          const struct job_spec *spec, struct problem_owner *ret, struct error *err);
/* Visits the open problems, with a run that takes much longer than usual, which no row says. A job that a person has
 * disabled or paused has only unfinished work and deadlines. */
must_use enum status problems_walk(const struct health_reader *reader, struct state_view *view,
                                   struct problem_owner *owner, problem_visit visit, void *arg, struct error *err);
/* As problems_walk, but if the job has many problems with values, it may only count those, in *ret_counted. */
must_use enum status problems_walk_or_count(const struct health_reader *reader, struct state_view *view,
                                            struct problem_owner *owner, problem_visit visit, void *arg,
                                            uint32_t *ret_counted, struct error *err);
/* One of these. NOT_FOUND with a message, also outside of the reader's scope. */
must_use enum status problem_find(const struct health_reader *reader, struct state_view *view, const struct id *id,
                                  struct problem_owner *ret_owner, struct problem *ret, struct error *err);
bool problem_is_derived(const struct problem *problem); /* no row has it */

/* health.c: job_health_read and problems_walk in one walk, for lists of many jobs. `visit` may be NULL. */
must_use enum status job_health_walk(const struct health_reader *reader, struct state_view *view,
                                     struct problem_owner *owner, problem_visit visit, void *arg,
                                     struct job_health *ret, struct error *err);
/* host_problems.c: leaves only the hosts that the scope sees in a problem without a job. NOT_FOUND: it sees none. */
must_use enum status problem_fit_scope(struct state_view *view, const struct scope *scope, struct problem *problem,
                                       struct error *err);

/* OK: it changes no health. */
enum health_state problem_health(const struct problem *problem);
/* Lower for a worse one. */
uint32_t problem_rank(const struct problem *problem);
/* Words without a capital and a full stop: "failed 3 times in a row: exit code 1". */
void problem_cause(struct state_view *view, const struct problem_owner *owner, const struct problem *problem,
                   char ret[HEALTH_REASON_SIZE]);

/* problem_json.c: writes an object. */
must_use enum status problem_write_json(const struct health_reader *reader, struct state_view *view,
                                        const struct problem_owner *owner, const struct problem *problem,
                                        struct json_writer *w, struct error *err);

#endif
