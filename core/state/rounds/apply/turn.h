/* `one_round_at_a_time`: the turn is like a lock of a pipeline's first job. A round takes it when its first run is
 * assigned or when it is resumed, and keeps it until its last step has ended.
 *
 * Only runs of the first job wait for the turn, so the round that has it can always end. job_tally.turn_round names
 * that round, and only its row has `has_turn`. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_TURN_H
#define CHRONOS_STATE_ROUNDS_APPLY_TURN_H

#include "state/apply/apply_internal.h"
#include "state/rounds/rows.h"

enum round_turn { TURN_NOT_NEEDED, TURN_FREE, TURN_OWN, TURN_OF_OTHER };
/* Who has the turn of the job, as this round sees it. */
must_use enum status round_turn_find(struct apply *a, const struct job_spec *spec, const struct id *round,
                                     enum round_turn *ret);

/* Gives an open round the turn, if its first job has the option and the turn is free. A round without rows has no
 * further steps, and takes none. */
must_use enum status round_turn_take(struct apply *a, const struct id *round);
/* The same for a row that the caller saves. */
must_use enum status round_turn_take_in(struct apply *a, const struct id *round, struct round_row *row);
/* The round ends. The caller saves or deletes the row. */
must_use enum status round_turn_release(struct apply *a, struct round_row *row);
/* If the edit has set the option, the newest round that has begun and is still open gets the turn. */
must_use enum status round_turn_follow_edit(struct apply *a, const struct job_spec *before,
                                            const struct job_spec *after);

#endif
