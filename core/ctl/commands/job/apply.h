/* The parts of job apply and job diff. Internal to these commands. Functions that return int return an exit code. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_APPLY_H
#define CHRONOS_CTL_COMMANDS_JOB_APPLY_H

#include "ctl/commands/job/jobs.h"

/* Applies each item and prints the result. With a `plan`, an array, it changes and prints nothing, and adds an element
 * for each item that would change: plan_add. */
int apply_manifest(struct invocation *invocation, struct manifest *manifest, cJSON *plan);

/* diff.c: adds {kind, name, action, changes}. `wanted` is the item as the server would store it, `present` as it
 * stores it (NULL: not there); takes the server's members out of both. False: out of memory. */
bool plan_add(cJSON *plan, const struct manifest_item *item, cJSON *present, cJSON *wanted);

/* renames.c: after the items were applied, warns of each new job in a pipeline that may be an old one with another
 * name. `pruned`: the jobs of prune_choose, or NULL. */
void renames_warn(struct invocation *invocation, const struct manifest *manifest, const cJSON *pruned);

/* ctl/commands/versions.c: job diff JOB */
int diff_versions(struct invocation *invocation);

/* prune.c: the jobs with the tags of --tag that are not in the files, as an array; prints them. Asks whether to
 * delete them, unless there is --yes or --dry-run; any code but OK means that nothing may be changed. */
int prune_choose(struct invocation *invocation, const struct manifest *manifest, cJSON **ret);
/* Deletes these jobs, except those that have changed since. */
int prune_delete(struct invocation *invocation, const cJSON *jobs);

#endif
