/* The variables that an attempt names as ${var:NAME}. The loop copies their rows when the attempt starts, so that a
 * change counts for the next attempt; the dispatcher reads and decrypts them. */
#ifndef CHRONOS_NODE_RUNNER_VARIABLES_H
#define CHRONOS_NODE_RUNNER_VARIABLES_H

#include "exec/attempt/variable_values.h"
#include "lib/base/scope.h"
#include "node/runner/job_cache.h"
#include "state/state.h"

/* Adds the names in a normalised JSON text to `names` (state/rows/members.h), also those that are escaped and so are
 * not references. TOO_MANY: more than JOB_VARIABLES_MAX. */
must_use enum status variables_find(struct bytes json, struct buffer *names, struct error *err);
/* Copies name and row of each variable that there is. `more`: the run's overrides; size 0: none. `record`: the
 * inputs of its approval, whose variables it gets as they were; CONFLICT if a large or secret one has changed, unless
 * the attempt `has_started`. [loop] */
must_use enum status variables_take(const struct state *state, struct bytes names, struct bytes more,
                                    struct bytes record, bool has_started, struct buffer *ret_rows, struct error *err);

/* A job, or the caller who tests a config without one. */
struct variables_user {
    const struct state *state;
    const struct job *job;
    const struct scope *caller; /* NULL: the tags of the job count */
};
/* Withholds the variables with tags that this user may not use: a reference to one fails the attempt. [loop] */
void variables_withhold(struct buffer *rows, const struct variables_user *user);

#endif
