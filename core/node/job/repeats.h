/* Decides whether a retry or a replay may repeat the overrides of an earlier run. An editor may have given them, so
 * they must not reach a protected option or a host that the job has gained since. The caller's role does not matter,
 * because an administrator who repeats a run has not read its overrides. Pure. */
#ifndef CHRONOS_NODE_JOB_REPEATS_H
#define CHRONOS_NODE_JOB_REPEATS_H

#include "lib/base/json.h"
#include "lib/plugin/registry.h"

/* The three documents are versions of one job. */
struct repeated_overrides {
    struct bytes overrides; /* size 0: the run had none */
    const cJSON *earlier;   /* the version of the earlier run; NULL: retention has deleted it */
    const cJSON *repeated;  /* the version whose config the new run gets */
    const cJSON *present;   /* the version that places the new run */
};

/* CONFLICT with the cause `cannot_repeat`: the message shows the overrides as a viewer may see them, and the command
 * that runs the job without them. NO_MEMORY. */
must_use enum status repeated_overrides_check(const struct plugin_registry *registry,
                                              const struct repeated_overrides *repeat, struct error *err);

#endif
