/* Checks a parsed job against the caller's rights, its team and its stored version, and then ends the build: with the
 * command JOB_PUT, with the response of a dry run, or with `instead`. The routes are in edit_document.c. Each function
 * with a status may defer the change. */
#ifndef CHRONOS_NODE_API_JOBS_EDIT_STORE_H
#define CHRONOS_NODE_API_JOBS_EDIT_STORE_H

#include "node/api/jobs/edit.h"

/* True if a plan has parsed the job already; see plans/prepared.c. */
static inline bool change_is_prepared(const struct change *change)
{
    return change->part != NULL && change->part->prepared != NULL;
}

/* True for a check or trial of a job that the file of `chronos --jobs` has made. */
bool edit_tries_job_of_file(const struct edit *edit, const struct job_current *present);

/* The last steps of each document. `present` NULL: a new job. */
must_use enum status edit_store(struct edit *edit, const struct job_current *present, struct job_document *job,
                                struct error *err);
/* The same for a new job that a plan has prepared. */
must_use enum status edit_store_prepared(struct edit *edit, const struct job_document *job, struct error *err);
/* Checks what `job` changes in `present`, and then calls edit_store. `job` was parsed from `input`. */
must_use enum status edit_store_version(struct edit *edit, const struct job_current *present, cJSON *input,
                                        struct job_document *job, struct error *err);

#endif
