/* Apply for `only_new` (state/new_items/new_items.h). Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_NEW_ITEMS_APPLY_INTERNAL_H
#define CHRONOS_STATE_NEW_ITEMS_APPLY_INTERNAL_H

#include "state/new_items/new_items.h"
#include "state/sets/apply/items_internal.h"

/* Refuses a TRIGGER whose review is malformed or outdated. Call it before the first write. */
must_use enum status new_items_check_review(struct apply *a, const struct job_spec *spec);
/* The step has a valid list. Stores the review of the TRIGGER, and marks `list`, which the caller saves. */
must_use enum status new_items_take_review(struct apply *a, const struct fan_out *fan_out, struct fan_out_row *list);
/* Marks the items that this entry is about to create as started and open. */
must_use enum status new_items_start(struct apply *a, const struct fan_out *fan_out, const struct id *first_round);
/* The round of an item of this list has ended, or is open again. */
must_use enum status new_items_follow_round(struct apply *a, uint64_t serial, const struct fan_out_row *list,
                                            const struct item_row *item);

must_use enum status new_items_follow_edit(struct apply *a, const struct job_spec *before,
                                           const struct job_spec *after);
must_use enum status new_items_delete_job(struct apply *a, uint64_t serial);

#endif
