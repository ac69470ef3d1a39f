/* A restore in apply. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_RESTORE_APPLY_INTERNAL_H
#define CHRONOS_STATE_RESTORE_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"

/* The problems that a restore causes send no messages of their own. One problem of the cluster stands for them.
 * Opens that problem if the newest restore is recent. Below feature level 5 it does nothing, so the entry that raises
 * the level after the restore of an older snapshot calls it again. */
must_use enum status restore_announce(struct apply *a);
/* The wall clock was set back: no restore drops times that are still to come. *ret_ms: restores_dropped_ms. */
must_use enum status rewind_restores(struct apply *a, int64_t *ret_ms);

#endif
