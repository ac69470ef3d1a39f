/* What checks contribute to placement: each node of a cluster records the jobs that it cannot start
 * (state/homes/homes.h). That alerts nobody, so a single check is enough. A job also counts as such if a step that
 * would follow it cannot start. */
#ifndef CHRONOS_NODE_API_PREFLIGHT_FITNESS_H
#define CHRONOS_NODE_API_PREFLIGHT_FITNESS_H

#include "node/api/preflight/places.h"

must_use enum status fitness_is_denied(const struct api *api, struct state_view *view, uint64_t job, bool *ret,
                                       struct error *err);
/* Proposes the result of a check on this node, if the state has another. */
must_use enum status fitness_settle(struct api *api, struct state_view *view, uint64_t job,
                                    const struct check_result *result, struct error *err);
/* Whether the next run goes to another node if this one cannot start it. Then no early warning is needed. */
must_use enum status fitness_find_other_node(const struct api *api, struct state_view *view,
                                             const struct checked_job *checked, bool *ret, struct error *err);

#endif
