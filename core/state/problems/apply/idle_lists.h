/* A step that gathers new items (`only_new`) has no work in a round without a list, because the items stay new. So the
 * next valid list ends such a block, even if it has no new item and the step does not run. Feature level 10. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_IDLE_LISTS_H
#define CHRONOS_STATE_PROBLEMS_APPLY_IDLE_LISTS_H

#include "state/problems/apply/problems_internal.h"

/* The step with `only_new` has a list without a new item. Ends these blocks of the jobs below it. */
must_use enum status problems_follow_idle_list(struct apply *a, const struct step *summary);

#endif
