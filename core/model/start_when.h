/* `start_when`: what a schedule together with `depends_on` means (state/rounds/awaited.h). Loop thread. */
#ifndef CHRONOS_MODEL_START_WHEN_H
#define CHRONOS_MODEL_START_WHEN_H

#include "model/describe/implied.h"
#include "model/document.h"
#include "model/read_member.h"

bool start_when_is_both(const cJSON *document);

/* Deletes "either" for a cluster that does not know the field, because that is its only meaning there. */
void start_when_prepare(cJSON *input, uint32_t feature_level);

/* Asks for the field where a job needs it. With "both", it moves job->depends to job->awaited, so that all later checks
 * see a first job. */
void start_when_read(const struct fields *document, const struct implied_context *context,
                     const struct job_defaults *defaults, struct job_document *job, struct json_writer *out);

#endif
