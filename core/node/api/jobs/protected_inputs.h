/* The part of node/api/jobs/protection.h that reads the jobs above and below an edited one. */
#ifndef CHRONOS_NODE_API_JOBS_PROTECTED_INPUTS_H
#define CHRONOS_NODE_API_JOBS_PROTECTED_INPUTS_H

#include "node/api/request/change.h"

/* False: with the same depends_on, such an edit changes no input of any job. */
bool protected_inputs_may_change(const cJSON *before, const cJSON *after);
bool protected_steps_may_move(const cJSON *before, const cJSON *after); /* likewise, the node of any step */
/* A `read` for change_compute. Compares the stored job edit->serial with edit->written and edit->depends. FORBIDDEN
 * with a field: the edit changes what reaches a job with an option for administrators. */
must_use enum status protected_inputs_check(void *edit, struct state_view *view, struct buffer *out, struct error *err);

#endif
