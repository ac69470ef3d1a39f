/* Applies a patch (RFC 7396) to a job. Pure. */
#ifndef CHRONOS_NODE_JOB_PATCH_H
#define CHRONOS_NODE_JOB_PATCH_H

#include "lib/base/json.h"
#include "lib/plugin/registry.h"

struct patched_job {
    const cJSON *document; /* as stored */
    const cJSON *depends;  /* its depends_on, which is not in the document; NULL: none */
    const char *executor;
    bool enabled;
};

/* Returns the job as a PUT would send it, with masked secrets. Moves options from the top level of the patch into its
 * "config". NULL: out of memory. */
cJSON *job_patch_apply(const struct plugin_registry *registry, const struct patched_job *job, cJSON *patch);

#endif
