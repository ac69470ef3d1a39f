/* The fields of a job for pipelines and calls: params, each, outputs, skip_exit_codes, guarded, approval and calls. */
#ifndef CHRONOS_MODEL_PIPELINE_H
#define CHRONOS_MODEL_PIPELINE_H

#include "model/document.h"
#include "model/values.h"
#include "model/read_member.h"

/* Reads them into job->spec.rules, with lists in job->values, and writes those that are given. Call it after all other
 * fields, which it compares them with. `schedule` NULL: it was refused. Reports errors. False: out of memory. */
must_use bool pipeline_read(const struct fields *document, const struct schedule *schedule, struct job_document *job,
                            const struct job_target *to);

#endif
