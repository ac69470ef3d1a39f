/* Joins across rounds whose parents have parameters (state/rounds/joined.h). Conventions:
 * state/rounds/apply/rounds_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_PAIRS_H
#define CHRONOS_STATE_ROUNDS_APPLY_PAIRS_H

#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/joined.h"

/* As collect_end and collect_again. *ret_is_taken false: no parent has had parameters, and nothing has changed. */
must_use enum status pairs_collect(struct apply *a, const struct arrival *arrival, uint64_t serial,
                                   uint32_t parent_count, bool *ret_is_taken);
must_use enum status pairs_collect_again(struct apply *a, const struct step *arrived, uint64_t serial);
/* The end of a parent in another round with which this step of the join was decided. A corrected step can also take a
 * fresh end with its new values, which is used from then on. NOT_FOUND. */
must_use enum status pairs_find_used(struct apply *a, const struct step *step, uint64_t parent, struct joined_end *ret);
/* ends.c: an edit has changed the sets of this parent, or of a job above it. The join forgets the unused ends of the
 * removed sets, unless one of its parents still runs that set. */
must_use enum status ends_follow_sets(struct apply *a, uint64_t serial, uint64_t parent, struct bytes before,
                                      struct bytes after);

/* rounds.c: a round without runs, whose first step the caller saves. Its id is unique once the entry adds an event. */
must_use enum status round_begin_empty(struct apply *a, uint64_t serial, int64_t scheduled_ms, struct id *ret);
/* rounds.c: gives the first of the runs of a join's backfill for one time its round, with the values of its parents. */
must_use enum status round_begin_joined(struct apply *a, uint64_t serial, const struct joined_run *joined,
                                        struct open_run *first);

#endif
