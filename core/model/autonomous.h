/* The fields `autonomous` and `cron_entry` of a job, and what they exclude. */
#ifndef CHRONOS_MODEL_AUTONOMOUS_H
#define CHRONOS_MODEL_AUTONOMOUS_H

#include "model/document.h"
#include "model/read_member.h"

/* Reads both into the job and writes them. Call it after all other fields. `stored`: as for job_document_parse.
 * `schedule` NULL: it was refused. Reports errors. */
void autonomous_read(const struct fields *document, const cJSON *stored, const struct schedule *schedule,
                     struct job_document *job, struct json_writer *out);

bool job_has_cron_entry(const cJSON *document); /* accepts NULL */

#endif
