/* The parameters and outputs that a person gives to a run: which ones a job takes, and their check. The thread of the
 * view. */
#ifndef CHRONOS_NODE_JOB_GIVEN_H
#define CHRONOS_NODE_JOB_GIVEN_H

#include "lib/auth/caller.h"
#include "lib/base/json.h"
#include "state/state.h"

/* Lists of values, as in struct trigger_cause. */
struct given_values {
    struct buffer params, defaults, outputs;
    uint32_t set_count; /* the sets of the job that these values pick */
    bool may_inherit;   /* the run gets the other parameters of a round that it repairs */
};
void given_init(struct given_values *given);
void given_deinit(struct given_values *given); /* accepts a zeroed one */

/* Checks "params" and "outputs" of a request (may be NULL) for the job with this serial. It takes the parameters that
 * it or a job above it declares, by the nearest declaration, and the outputs of the jobs above it in `scope`. Of a job
 * outside of `scope` it takes only parameters that this job gets. `may_repair`: a trigger that gives nothing may take
 * the parameters of a broken round. INVALID with a field. */
must_use enum status given_read(struct state_view *view, uint64_t serial, const struct scope *scope,
                                const cJSON *request, bool may_repair, struct given_values *ret, struct error *err);

/* Checks those members of `params` that the job takes, ignores the others, and replaces `ret` by their values. INVALID
 * with a field. */
must_use enum status given_read_taken(struct state_view *view, uint64_t serial, const struct scope *scope,
                                      const cJSON *params, struct buffer *ret, struct error *err);

/* Writes {"params": the declarations that the job takes, "outputs": those that its config refers to}, "each" and
 * "list_job". A declaration outside of `scope` has only its type. */
must_use enum status given_describe(struct state_view *view, uint64_t serial, const struct scope *scope,
                                    struct buffer *out, struct error *err);

#endif
