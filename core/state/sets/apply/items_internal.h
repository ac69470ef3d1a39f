/* Apply for items and their summaries (state/sets/items.h). Conventions: state/rounds/apply/rounds_internal.h.
 *
 * `active` of a parent round counts each summary with SUMMARY_OPEN, and each list that has open items. The last item
 * to end hands that count over to an event, which settles the summaries. So no summary has a result while an item of
 * its list could still change it, and a new leader finds the event.
 *
 * Such an event also continues any other work on the list that has not fitted one entry. The rows say which that is,
 * so one event more does no harm. */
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

/* The items of one list that one entry creates. */
struct fan_out {
    const struct job_spec *spec;
    struct buffer *inherited; /* for the parameters that all items get from the parent */
    struct buffer *room;      /* for a list that is stored */
    /* fan_out_begin and fan_out_continue set these: */
    struct bytes list; /* as job_rules.sets; borrowed from the spec, the command or `room` */
    uint32_t first_index;
    enum reason stopped_as; /* the round was cancelled or restored since the list began; NONE: it was not */
    struct unmade_items start;
    struct step step;
    struct round_row parent;
};
/* Takes the list, replaces an earlier one, and opens the summaries. Set `start` first, from `first_round` on. Then call
 * fan_out_add_item for each item of `list`. If `ret_refusal` is not "", the list is invalid, and the start is still to
 * be answered. */
must_use enum status fan_out_begin(struct apply *a, const struct id *round, struct fan_out *fan_out,
                                   char ret_refusal[ERROR_TEXT_SIZE]);
/* The same for the next items of the list that `row` has. */
must_use enum status fan_out_continue(struct apply *a, const struct id *round, const struct fan_out_row *row,
                                      struct fan_out *fan_out);
/* The items that are still to be created never will be. They count as cancelled. */
must_use enum status fan_out_drop_rest(struct apply *a, const struct id *round, uint64_t serial);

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
must_use enum status item_reopen(struct apply *a, const struct id *round, struct round_row *row);
must_use enum status items_cancel(struct apply *a, const struct id *parent, enum round_cancel cancel, uint32_t *budget);
/* Adds an event that continues the work on the list, and counts it in the round. */
must_use enum status list_continue_later(struct apply *a, const struct id *round, uint64_t fan_out);
/* Does the next part of that work, apart from the sums. *ret_has_worked false: none was left. */
must_use enum status list_continue(struct apply *a, const struct step *first, bool *ret_has_worked);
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
/* The item is left out, or no longer, which changes its entry in each gathered array. */
must_use enum status summaries_follow_skip(struct apply *a, const struct round *item);

/* Adds the event DEPENDENTS that settles the summaries of a list. The caller has counted it in the round. */
enum { STEP_SUMS_UP = -2 };
must_use enum status summaries_settle_later(struct apply *a, const struct id *round, uint64_t fan_out);
/* Does a part of the work of that event. It has none if items are open again. */
must_use enum status summaries_settle(struct apply *a, const struct step *first, uint32_t *budget, bool *ret_is_done);

/* --- long_values.c --- */

/* Appends the text if the value has `offset` bytes, and renews its expiry. The text does not borrow from the store. */
must_use enum status long_value_append(struct apply *a, const struct long_value *value, uint32_t offset,
                                       struct bytes text);
/* Stores a whole text, and names it. */
must_use enum status long_value_store(struct apply *a, uint64_t serial, struct bytes text, struct long_value *ret);
/* Adds a reference, or with -1 removes one. */
must_use enum status long_value_count(struct apply *a, const struct long_value *value, int change);
/* The same for each stub among the outputs of the job, which do not borrow from the store. */
must_use enum status long_values_count_outputs(struct apply *a, uint64_t serial, struct bytes outputs, int change);
/* Deletes some values that have expired. Sets *ret_more if there may be further ones. */
must_use enum status long_values_sweep(struct apply *a, bool *ret_more);

#endif
