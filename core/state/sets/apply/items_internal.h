/* Apply for items and their summaries (state/sets/items.h). Conventions: state/rounds/apply/rounds_internal.h.
 *
 * `active` of a parent round counts each summary with SUMMARY_OPEN, and each list that has open items. The last item
 * to end hands that count over to an event, which settles the summaries. So no summary has a result while an item of
 * its list could still change it, and a new leader finds the event. */
#ifndef CHRONOS_STATE_SETS_APPLY_ITEMS_INTERNAL_H
#define CHRONOS_STATE_SETS_APPLY_ITEMS_INTERNAL_H

#include "state/rounds/apply/rounds_internal.h"
#include "state/sets/items.h"

/* --- fan_out.c: the start of a step with `each` --- */

/* For each event START that the leader answers. *ret_fans_out: the step expands its list. *ret_is_moved: an edit has
 * moved the job into or out of the items since the round began, so it must not run. */
must_use enum status items_admit_step(struct apply *a, const struct job_spec *spec, const struct id *round,
                                      bool *ret_fans_out, bool *ret_is_moved);
extern const char moved_step_error[];

struct fan_out {
    const struct job_spec *spec;
    struct buffer *inherited; /* for the parameters that all items get from the parent */
    /* fan_out_begin sets these: */
    struct bytes list; /* as job_rules.sets; borrowed from the spec or the command */
    struct step step;
    struct round_row parent;
};
/* Takes the list, replaces an earlier one, and opens the summaries. Then call fan_out_add_item for each item. If
 * `ret_refusal` is not "", the list is invalid, and the start is still to be answered. */
must_use enum status fan_out_begin(struct apply *a, const struct id *round, struct fan_out *fan_out,
                                   char ret_refusal[ERROR_TEXT_SIZE]);

struct new_item {
    struct id round;
    uint32_t index;
    struct bytes values;
};
/* Creates the round of the item, with a first step whose start the caller answers. Replaces `ret_params` by the
 * parameters of that run. */
must_use enum status fan_out_add_item(struct apply *a, const struct fan_out *fan_out, const struct new_item *item,
                                      struct buffer *ret_params);

/* Call it before a result reaches the dependents. If it is that of a step with `each` that has no list, the jobs that
 * would have run for each item are skipped. The caller saves the step. */
must_use enum status fan_out_follow_result(struct apply *a, struct step *step);

/* --- items.c: what happens to an item reaches its parent --- */

/* Whether the result of a step arrives at this dependent. Summaries start only the jobs that gather, and the steps of
 * items only the others. */
must_use enum status items_pass_result(struct apply *a, const struct step *arrived, const struct job_spec *dependent,
                                       bool *ret);
/* The round of an item ends, or is open again. The caller saves or deletes `row`. */
must_use enum status item_end(struct apply *a, const struct id *round, struct round_row *row);
must_use enum status item_reopen(struct apply *a, const struct id *round, const struct round_row *row);
must_use enum status items_cancel(struct apply *a, const struct id *parent, enum round_cancel cancel, uint32_t *budget);
/* Call it before any round is deleted. */
must_use enum status items_forget_round(struct apply *a, const struct id *round, const struct round_row *row);

/* --- summaries.c --- */

/* Makes the step a summary that waits for its items, and saves it. */
must_use enum status summary_open(struct apply *a, struct step *step);
/* Ends that wait. The caller settles the step. Its round must have another open run or event. */
must_use enum status summary_close(struct apply *a, struct step *step);
/* Loads the step of a job that runs for each item of `first`, or makes one. It gets the round's time and flags. */
must_use enum status summary_load(struct apply *a, const struct step *first, uint64_t serial, struct step *ret);
/* A step of an item that has ended before gets another status, so its summary is open again. */
must_use enum status summary_follow_step(struct apply *a, const struct round *item, const struct step *step);
must_use enum status summary_resume(struct apply *a, const struct id *round, uint64_t serial); /* RESUME_ITEMS */

/* Adds the event DEPENDENTS that settles the summaries of a list. The caller has counted it in the round. */
enum { STEP_SUMS_UP = -2 };
must_use enum status summaries_settle_later(struct apply *a, const struct id *round, uint64_t fan_out);
/* Does a part of the work of that event. It has none if items are open again. */
must_use enum status summaries_settle(struct apply *a, const struct step *first, uint32_t *budget, bool *ret_is_done);

#endif
