/* plan.c finds the missing work, and work.c plans each piece. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_PLAN_INTERNAL_H
#define CHRONOS_NODE_VIEWS_RETRY_PLAN_INTERNAL_H

#include "node/views/retry/plan.h"

struct retry_planner {
    struct retry_plan *plan;
    const struct retry_request *request;
    struct state_view *view;
    struct error *err;
    struct error refusal; /* why the first piece of work is left out; code OK: none is */
    uint64_t overtaken;   /* serial of a job that has succeeded since; 0: none */
    bool is_full;         /* further work does not fit */
};

/* One due time or trigger of a job. */
struct missing_work {
    uint64_t serial, values;
    const struct problem_part *part;
    struct id first_execution; /* another run with these values; zero: none */
    const char *nodes;         /* that lack it; "": all */
    bool is_blocked;
    bool is_of_hosts; /* only the hosts of its problem lack it */
};

/* These return CONFLICT or FORBIDDEN with a message if the work cannot be repeated. */
must_use enum status plan_work(struct retry_planner *p, const struct missing_work *work);
must_use enum status plan_round(struct retry_planner *p, struct round_reader *r);

/* NULL: no memory. */
struct retry_action *plan_add_action(struct retry_plan *plan);

#endif
