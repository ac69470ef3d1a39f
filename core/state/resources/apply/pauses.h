/* Apply for pauses. From feature level 6 on, a user can take one job out of a pause.
 *
 * Late due times and explanations go by the pauses of their own time. So the job keeps its past: the API puts a new
 * pause that has ended, names only this job, and has the id of the shared pause in `taken_from`. */
#ifndef CHRONOS_STATE_RESOURCES_APPLY_PAUSES_H
#define CHRONOS_STATE_RESOURCES_APPLY_PAUSES_H

#include "state/apply/apply_internal.h"

bool pause_is_taken_out(const struct apply *a, struct bytes document);
/* Removes the job of such a new pause from the shared pause. Refuses with CONFLICT unless that names the job and
 * another job. */
must_use enum status pause_take_out(struct apply *a, struct bytes document);
/* Pauses follow the job that they name. `name` NULL: it is deleted. */
must_use enum status pauses_follow_name(struct apply *a, const char *before, const char *name);
/* For a new pause with this document. If it fits, an ended one may be deleted. */
must_use enum status pauses_make_space(struct apply *a, struct bytes document, bool *ret_fits);

#endif
