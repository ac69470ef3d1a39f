/* Only the file of --jobs changes its documents. The checks refuse other callers with CONFLICT. */
#ifndef CHRONOS_NODE_API_REQUEST_FILE_RIGHTS_H
#define CHRONOS_NODE_API_REQUEST_FILE_RIGHTS_H

#include "lib/auth/caller.h"
#include "state/sources/jobs_file.h"
#include "state/sources/sources.h"

#define JOBS_FILE_CALLER "chronos:jobs" /* no token or person has a colon in its name */
bool caller_is_jobs_file(const struct caller *caller);

/* `kind` is as in state/sources/sources.h. */
must_use enum status file_rights_check(struct state_view *view, const struct caller *caller, unsigned kind,
                                       const char *name, struct error *err);
/* `name`: of the stored job, or NULL. `document`: what the caller writes, or empty. No view may be open. */
must_use enum status file_rights_check_job(const struct state *state, const struct caller *caller, const char *name,
                                           struct bytes document, struct error *err);

#endif
