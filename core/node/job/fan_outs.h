/* Applies the rules of model/each/shapes.h to the edit of one job. The thread of the view. */
#ifndef CHRONOS_NODE_JOB_FAN_OUTS_H
#define CHRONOS_NODE_JOB_FAN_OUTS_H

#include "model/each/shapes.h"

/* Checks a job that is not stored yet. `defaults->job` is its id. INVALID with a field. */
must_use enum status fan_out_check_edit(const struct job_defaults *defaults, const struct job_document *job,
                                        struct error *err);

#endif
