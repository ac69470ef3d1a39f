/* Fan-out and fan-in (feature level 9; docs/guides/pipelines.md). Conventions: state/state.h.
 *
 * A step with `each` starts a round for each item of its list. Such a round is an ordinary round of a set, whose first
 * job is the one with `each`, and whose row names its parent round. The jobs from there up to a job with `gather` run
 * only in these rounds. In the parent round each of them has a summary: a step that never runs, is open while its
 * items are, and then has their result and their outputs. Only summaries start a gathering job.
 *
 *   fan_outs_table       parent round, job with `each`: the counts of its present list, and the work that is left
 *   items_table          the same, index in the list: the item, until retention deletes its round
 *   sums_table           the same: how far the items are added up for one summary, if that takes several entries
 *   deleted_items_table  parent round, job of a summary: the counts of the items that retention has deleted
 *
 * From level 10 on, one entry creates, cancels, repeats or adds up at most ITEMS_PER_ENTRY items.
 *
 * Each item counts among the `runs` of its parent, so the parent's rows outlast it. */
#ifndef CHRONOS_STATE_SETS_ITEMS_H
#define CHRONOS_STATE_SETS_ITEMS_H

#include "state/rounds/read.h"
#include "state/sets/long_values.h"
#include "state/sets/sets.h"

enum {
    ITEMS_MAX = 10000, /* of a list from an output; a list in a job has at most JOB_SETS_MAX */
    ITEMS_PER_ENTRY = 250,
    ITEM_NAME_SIZE = 200,                /* of its description in a message */
    ITEM_BYTES_PER_ENTRY = 1 << 20,      /* of their parameters or outputs; the last item may exceed it */
    ITEMS_BYTES_MAX = 16 << 20,          /* the parameters of all items, with those that they inherit */
    ITEM_JOBS_MAX = 20,                  /* that run for each item of one list, with the job that has `each` */
    GATHERED_BYTES_MAX = 128 * 1024,     /* from this size on, an array is a long value */
    ALL_GATHERED_BYTES_MAX = 512 * 1024, /* likewise beyond this size of the arrays of one job together */
    ALL_LONG_ARRAYS_MAX = 64 << 20,      /* of one job together; each has at most LONG_VALUE_MAX */
};

/* --- jobs, as they are now --- */

/* Whether the job runs once per round, even if its parents run for each item. */
static inline bool job_ends_items(const struct job_rules *rules)
{
    return rules->gathers != 0 || rules->fans_out != 0;
}

/* Finds the job with `each` for whose items this job runs, which may be the job itself. *ret 0: it runs once. */
must_use enum status state_find_fan_out(struct state_view *view, uint64_t serial, uint64_t *ret, struct error *err);

struct item_jobs {
    uint64_t serials[ITEM_JOBS_MAX]; /* the job with `each`, and then the nearest first */
    uint32_t count;
    bool has_more; /* than ITEM_JOBS_MAX */
};
bool item_jobs_have(const struct item_jobs *jobs, uint64_t serial);
/* Lists the jobs that run for each item of the job `fan_out`. */
must_use enum status state_list_item_jobs(struct state_view *view, uint64_t fan_out, struct item_jobs *ret,
                                          struct error *err);

/* The length of the job's literal list, or else of its newest list. *ret -1: it has had none. */
must_use enum status state_expect_item_count(struct state_view *view, const struct job_spec *spec, int64_t *ret,
                                             struct error *err);

/* Whether the job declares this output with a "?". */
must_use enum status state_output_is_optional(struct state_view *view, const struct job_spec *spec, const char *name,
                                              bool *ret, struct error *err);

/* --- rounds --- */

struct fan_out_row {
    int64_t total;
    int64_t counts[RUN_STATUS_COUNT]; /* of the items, by round_status; RUN_RUNNING: the open ones, and those to come */
    /* Level 10: */
    int64_t changes;              /* of the status of an item; they outdate a row of sums_table */
    int64_t deleted;              /* items that retention has deleted */
    int64_t cancel, cancel_below; /* enum round_cancel, which the items below this index are still to get */
    int64_t is_filtered;          /* 1: it has only the new items (state/new_items/new_items.h) */
    int64_t memory;               /* the values in the key of their memory */
    /* The items that are still to be created; all zero once there is none. */
    struct unmade_items {
        struct id list; /* the long value that has all items, as job_rules.sets */
        int64_t list_size, offset, index;
        struct id first_round; /* see set_run_id */
        /* Of the start that the list has answered: */
        struct bytes parents;
        int64_t reason, waits_for_pause, is_owed;
    } rest;
};

struct deleted_items {
    int64_t counts[STEP_STATUS_COUNT]; /* by item_step_status */
};

struct item_row {
    struct id round;
    int64_t status;      /* round_status */
    struct bytes values; /* only those of the list (state/rounds/values.h) */
    int64_t is_left_out; /* as in round_row */
};

/* Whether the step has ended without the work that it was to do. */
static inline bool step_lacks_work(const struct step_row *step)
{
    return step_has_result(step) && step_status(step) != RUN_SUCCESS && step_status(step) != STEP_NOT_PLANNED;
}

/* Returns how a step of an item counts for its summary, as step_status does. */
static inline int item_step_status(const struct item_row *item, const struct step_row *step)
{
    return item->is_left_out && step_lacks_work(step) ? RUN_SKIPPED : step_status(step);
}

static inline bool round_is_item(const struct round_row *round)
{
    return !id_is_zero(&round->parent);
}

/* Whether the step stands for the items of a list, which may be empty. */
static inline bool step_has_items(const struct step_row *step)
{
    return step->summary == SUMMARY_OPEN || step->summary == SUMMARY_OF_ITEMS;
}

/* Whether this is the end of a summary whose job has failed in no item, but was blocked by failures above it. People
 * see it as skipped. The conditions of the steps that gather take it for a failure, so that `on: any` runs. */
static inline bool summary_is_blocked(const struct step_end *end)
{
    return end->status == RUN_FAILED && end->cause == REASON_PARENT;
}

/* Whether the step has `only_new`, and had nothing to do in its round. */
static inline bool summary_has_no_new_item(const struct step_row *step)
{
    return step->summary == SUMMARY_OF_ITEMS && step->end.reason == REASON_SKIPS_REST;
}

/* Whether this output of a summary stands for an array that is too large, or that lacks the value of a successful
 * item. Its text then says so. No other output is marked as distinct. */
static inline bool output_is_unusable(const struct value *output)
{
    return output->is_distinct;
}

/* Whether the step of an item has done its work, and so must have the outputs that its job requires. */
static inline bool step_owes_outputs(const struct step_end *end)
{
    return end->status == RUN_SUCCESS && end->reason != REASON_SKIPS_REST;
}

/* Finds the row of the item that has this round. NOT_FOUND: it is no item, or its parent has a newer list. */
must_use enum status state_find_item(struct state_view *view, const struct round *round, struct item_row *ret,
                                     struct error *err);

/* Whether the round is an item of a list that its parent has dropped, because the source of that list was repeated.
 * Nothing gathers such an item, and it would read the outputs of the new source, so it takes no resume. */
must_use enum status state_item_is_replaced(struct state_view *view, const struct round *round, bool *ret,
                                            struct error *err);

/* Finds the item that has the values of `params` in the parent's present list. `params` must not borrow from the view,
 * and *ret has no values. NOT_FOUND: there is none. */
must_use enum status state_find_item_with(struct state_view *view, const struct id *parent, uint64_t fan_out,
                                          struct bytes params, struct item_row *ret, struct error *err);

/* Whether the step of this job expands a list when it starts in this round. It does not in the round of an item, or
 * if a person has triggered the job itself. */
must_use enum status state_step_fans_out(struct state_view *view, const struct id *round, const struct job_spec *spec,
                                         bool *ret, struct error *err);

/* Whether the round ends in front of a gathering job: it is an item, or has begun at a job that runs for each item. */
must_use enum status state_round_is_partial(struct state_view *view, const struct round *round, bool *ret,
                                            struct error *err);

/* Whether the results of the round reach this job. A partial round reaches no gathering job, and an item only the
 * jobs that have a summary, or a step in it already. */
must_use enum status state_round_admits(struct state_view *view, const struct id *round, const struct job_spec *spec,
                                        bool *ret, struct error *err);

/* Whether an item of the summary lacks work that an open problem lists. False for any other step. */
must_use enum status state_items_have_problem(struct state_view *view, const struct id *round, uint64_t serial,
                                              bool *ret, struct error *err);

/* Whether this step of a parent round follows a summary directly, and is no summary itself. */
must_use enum status state_step_gathers(struct state_view *view, const struct id *round, uint64_t serial, bool *ret,
                                        struct error *err);

/* Whether the parent of an item takes no repetition of it now: a step that gathers the item is open, or the parent
 * awaits a new list, is being cancelled or was restored. *ret_gather: that step; 0: there is none. */
must_use enum status state_parent_is_busy(struct state_view *view, const struct round *item, bool *ret,
                                          uint64_t *ret_gather, struct error *err);

/* Finds the item that a trigger of the job with these parameters repairs: one of the job's newest round, in which the
 * job has ended without a success. NOT_FOUND: there is none. */
must_use enum status state_find_broken_item(struct state_view *view, uint64_t serial, struct bytes params,
                                            struct id *ret, struct error *err);

/* Appends all values of the only such item that has these parameters, which may be fewer. NOT_FOUND: none or several
 * have them. `params` must not borrow from the view. */
must_use enum status state_complete_broken_item(struct state_view *view, uint64_t serial, struct bytes params,
                                                struct buffer *ret, struct error *err);

/* Whether the round has the newest list of one of its jobs. */
must_use enum status state_has_newest_list(struct state_view *view, const struct id *round, bool *ret,
                                           struct error *err);

/* Whether a person can skip the item now. CONFLICT says why not; INVALID: the round is no item. */
must_use enum status state_check_skip(struct state_view *view, const struct round *item, struct error *err);

/* ITEM_SKIP, level 10: leaves the item out, and dismisses its problems. apply_result.id is its round. NOT_FOUND;
 * STALE: state_check_skip refuses it. */
enum { SKIP_COMMENT_MAX = 1000 }; /* bytes */
void item_skip_encode(const struct id *item, const char *comment, struct buffer *out);

/* --- the list in a TRIGGER that answers the START of a step with `list_output` --- */

enum { COMMAND_FIELD_LIST = 80 /* a byte with an enum list_verdict, and then what that says */ };
enum list_verdict {
    LIST_VALID,   /* the sets, at most JOB_DOCUMENT_MAX bytes */
    LIST_REFUSED, /* a text; also if the step needs no list */
    LIST_STORED,  /* level 10: the id and the u32 size of a long value of the step's job, which has the sets */
};

#endif
