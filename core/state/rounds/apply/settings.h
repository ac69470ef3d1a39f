/* The inputs of a run with approval that editors set, and no trigger: defaults, variables and placement. Conventions:
 * state/rounds/apply/rounds_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_SETTINGS_H
#define CHRONOS_STATE_ROUNDS_APPLY_SETTINGS_H

#include "lib/base/json.h"
#include "state/apply/apply_internal.h"

/* A record is built in state->inputs, and the people that `others_only` bars in state->people. */
void record_bar(struct apply *a, const char *person);                               /* "": nobody */
must_use enum status record_finish(struct apply *a, struct run_approval *approval); /* it borrows from both */
must_use enum status record_parse(struct apply *a, struct bytes text, cJSON **ret); /* *ret NULL: no JSON */
void principal_copy(struct bytes text, char ret[PRINCIPAL_TEXT_SIZE]);              /* one text, or empty */

/* Adds who has changed a default of the job, or of a job above it, to a list of givers. A default that a job has had
 * from the start is part of it, like its command, and has no giver. */
must_use enum status settings_add_givers(struct apply *a, uint64_t serial, struct buffer *givers);

/* These two add to the record. */
must_use enum status settings_record_placement(struct apply *a, const struct job_spec *spec,
                                               const struct open_run *run);
/* `text`: a config or overrides, followed by a NUL. */
must_use enum status settings_record_variables(struct apply *a, uint64_t serial, const char *text);

/* An edit has moved a run that waits for approval. Puts the job's present hosts into its record; the caller saves the
 * run. *ret_differs: the record had others. */
must_use enum status settings_record_move(struct apply *a, const struct job_spec *spec, struct open_run *run,
                                          bool *ret_differs);

#endif
