/* Only an administrator weakens what protects a job that has an option for administrators, such as `user`, or an
 * approval by administrators. node/api/request/job_rights.h keeps the config of such a job; this file keeps its
 * approval, its team, its node, and the parameters and outputs that reach it. Loop thread. */
#ifndef CHRONOS_NODE_API_JOBS_PROTECTION_H
#define CHRONOS_NODE_API_JOBS_PROTECTION_H

#include "node/api/jobs/edit.h"

/* For each change that stores a new version. Needs the new document in edit->written, and parsed in `document`; may
 * defer the change. FORBIDDEN with a field. */
must_use enum status protection_check_edit(struct edit *edit, const struct job_current *present,
                                           const struct job_document *job, const cJSON *document, struct error *err);
/* A new job with the same name would have no approval. FORBIDDEN. */
must_use enum status protection_check_deletion(const struct caller *caller, const struct job_current *present,
                                               struct error *err);

#endif
