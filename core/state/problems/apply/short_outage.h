/* A short reboot is no problem for a crontab line that runs each minute, because its next run makes up for the missed
 * ones. The job's history still has them. Feature level 9. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_SHORT_OUTAGE_H
#define CHRONOS_STATE_PROBLEMS_APPLY_SHORT_OUTAGE_H

#include "state/problems/apply/problems_internal.h"

/* Finds out whether the gap is such a miss: the job has the settings of a converted line, is due each minute, and has
 * had a run at most five minutes before. */
must_use enum status gap_is_short_outage(struct apply *a, const struct work *work, const struct gap *gap, bool *ret);

#endif
