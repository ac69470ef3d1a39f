/* The field `only_new`, and what the executor `files` implies for its job (docs/guides/new-files.md). Both functions
 * report errors. */
#ifndef CHRONOS_MODEL_EACH_ONLY_NEW_H
#define CHRONOS_MODEL_EACH_ONLY_NEW_H

#include "model/document.h"
#include "model/values.h"

/* Call it after steps_read. */
void only_new_read(const struct fields *document, const struct job_target *to);

/* Call it once the config and the placement are read, and before the outputs. Checks the pattern, and gives the job
 * its output and its default of `failover_after`. Does nothing for another executor. False: out of memory. */
must_use bool files_job_complete(const struct fields *document, cJSON *input, const cJSON *config,
                                 struct job_document *job);

#endif
