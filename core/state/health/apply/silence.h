/* The time since a job's last work, for `max_silence`. The leader decides when that time is a problem
 * (state/scheduler/index/silence.h). Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_HEALTH_APPLY_SILENCE_H
#define CHRONOS_STATE_HEALTH_APPLY_SILENCE_H

#include "state/apply/apply_internal.h"

/* Whether a run that has ended like this has done work. */
bool step_end_is_work(const struct step_end *end);

/* A run of the job has done work, so its silence begins anew. Does nothing before RULE_SILENCE_OF_WORK. */
must_use enum status silence_note_work(struct apply *a, uint64_t serial, const struct job_marks *marks);
/* The same at any level, for a caller that has loaded the tally and saves it. */
must_use enum status silence_restart(struct apply *a, const struct job_spec *spec, struct job_tally *tally);

#endif
