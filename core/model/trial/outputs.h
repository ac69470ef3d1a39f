/* A trial runs no earlier steps, so a person gives the outputs that its job refers to. They become parameters of the
 * trial, which the same options accept and escape in the same way. Pure. */
#ifndef CHRONOS_MODEL_TRIAL_OUTPUTS_H
#define CHRONOS_MODEL_TRIAL_OUTPUTS_H

#include "lib/base/json.h"

#define TRIAL_PARAM_PREFIX "param."   /* of query parameters */
#define TRIAL_OUTPUT_PREFIX "output." /* likewise */

/* Replaces each ${output:JOB.NAME} in `tree` by a parameter, and adds its declaration to the object `params`, which is
 * not in `tree`. `given` has texts by "JOB.NAME", and may be NULL. For each output without a value or default, the
 * texts `missing` get "output.JOB.NAME". INVALID: `tree` does not refer to a given output. */
must_use enum status trial_replace_outputs(cJSON *tree, const cJSON *given, cJSON *params, struct buffer *missing,
                                           struct error *err);

#endif
