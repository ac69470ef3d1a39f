/* The audit entry for a change of a job or run; audit_describe keeps the texts. */
#ifndef CHRONOS_NODE_API_JOBS_AUDIT_H
#define CHRONOS_NODE_API_JOBS_AUDIT_H

#include "node/api/jobs/current.h"
#include "node/api/request/audit_entry.h"
#include "node/job/differences.h"

struct job_change {
    struct api *api;
    const char *action; /* "job.update" */
    const struct id *job;
    const char *name; /* of the job */
};

/* A job after its change. */
struct job_after {
    struct bytes document;
    bool enabled;
    struct bytes depends; /* as in struct job_document */
};
/* For a new job, whose `before` is NULL, or a deleted one, whose `after` is NULL. */
struct audit_entry job_audit_document(const struct job_change *change, const struct job_current *before,
                                      const struct job_after *after);
/* For a new version. It adds members to `differences`, which are those of the two documents. */
struct audit_entry job_audit_edit(const struct job_change *change, const struct job_current *before,
                                  const struct job_after *after, struct job_differences *differences);
/* True: a new job has no secrets and is short, so that COMMAND_FIELD_SHOWN and job_audit_shown say the same with fewer
 * bytes. */
bool job_audit_shows_document(const struct api *api, const struct job_after *job);
struct audit_entry job_audit_shown(const struct job_change *change);
struct audit_entry job_audit_switch(const struct job_change *change, bool was_enabled, bool enabled);

/* What a client asks of a new run. */
struct run_request {
    const char *executor;
    struct bytes overrides;       /* size 0: none */
    struct bytes params, outputs; /* lists of values that it gives */
    struct bytes only_hosts;      /* texts */
    const struct id *replay_of;   /* NULL: it is no replay */
    bool force, on_full_disk, no_dependents;
};
struct audit_entry job_audit_run(const struct job_change *change, const struct id *execution,
                                 const struct run_request *request);

#endif
