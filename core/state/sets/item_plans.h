/* The part of a resume's plan (state/rounds/resume.h) that repeats the items of one list. Each item gets the plan that
 * a resume of its own round would have. */
#ifndef CHRONOS_STATE_SETS_ITEM_PLANS_H
#define CHRONOS_STATE_SETS_ITEM_PLANS_H

#include "state/rounds/resume.h"
#include "state/sets/items.h"

struct item_plans {
    const struct resume_request *request; /* for the parent */
    const struct id *parent;
    struct item_jobs jobs;
    bool has_added_job;     /* one of them has no summary, so items that have succeeded may lack it too */
    uint32_t unfinished;    /* a bit for each of them whose summary is no success */
    struct buffer *out;     /* gets the plans, as the command has them */
    struct buffer *outputs; /* gets those of their late successes: see COMMAND_FIELD_ITEM_OUTPUTS */
    struct error *left_out; /* gets the first reason why an item that lacks work has no plan */

    /* The result, for each of `jobs`: `item_count`, and the flags that its step has in any item. */
    struct resume_step sums[ITEM_JOBS_MAX];
};

/* Errors as those of resume_plan_init. */
must_use enum status item_plans_make(struct item_plans *plans, struct state_view *view, struct error *err);

#endif
