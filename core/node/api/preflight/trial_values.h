/* The values of a trial. Its temporary job has no parents and no sets, so it declares each value as a parameter with
 * that default. */
#ifndef CHRONOS_NODE_API_PREFLIGHT_TRIAL_VALUES_H
#define CHRONOS_NODE_API_PREFLIGHT_TRIAL_VALUES_H

#include "node/api/jobs/edit.h"

/* What the request gives: objects of texts. */
struct trial_values {
    cJSON *params, *outputs;
};
/* Call trial_values_deinit also after an error. */
must_use enum status trial_values_read(const struct http_request *request, struct trial_values *ret, struct error *err);
void trial_values_deinit(struct trial_values *given); /* accepts a zeroed one */

/* Adds "params" to `input`, the document of the temporary job, and rewrites its "config". The texts
 * `missing` get the query parameter of each value that the trial lacks. INVALID, FORBIDDEN. */
must_use enum status trial_values_apply(const struct edit *edit, const struct trial_values *given,
                                        const struct job_document *definition, cJSON *input, struct buffer *missing,
                                        struct error *err);

#endif
