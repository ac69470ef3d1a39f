/* `every_run_counts`, which a new step inherits from the first job of its pipeline. Loop thread. */
#ifndef CHRONOS_MODEL_COUNTING_H
#define CHRONOS_MODEL_COUNTING_H

#include "model/describe/implied.h"
#include "model/document.h"
#include "model/values.h"

/* Needs the parents of the job. The stored step has the inherited value like one that its author has written. */
void every_run_counts_read(const struct fields *document, const struct implied_context *context,
                           const struct job_defaults *defaults, struct job_document *job, const struct job_target *to);

#endif
