/* Warns of parameters that a job does not get, because their jobs are of another team (state/rounds/inheritance.h). */
#ifndef CHRONOS_NODE_JOB_EFFECTS_WITHHELD_H
#define CHRONOS_NODE_JOB_EFFECTS_WITHHELD_H

#include "node/job/document.h"
#include "state/resources/team.h"

/* Only a caller without a scope gets their names. If it cannot read the state, there is none. */
void withheld_warn(const struct job_defaults *defaults, const struct teams *teams, const struct job_document *job,
                   struct job_warnings *warnings);
/* The edit gives the stored job `serial` other tags or another name, so that a job below it loses a parameter. */
void withheld_warn_of_move(const struct job_defaults *defaults, const struct teams *teams, uint64_t serial,
                           const struct job_document *job, struct job_warnings *warnings);
/* A job loses a parameter, because it joins `team`, which is not in `teams` yet or has another scope there. */
void withheld_warn_of_team(struct state_view *view, const struct teams *teams, struct team *team,
                           struct job_warnings *warnings);

#endif
