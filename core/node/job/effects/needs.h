/* Refuses a trigger whose run is certain to fail, because the config refers to a value that the run will not have. The
 * thread of the view. */
#ifndef CHRONOS_NODE_JOB_EFFECTS_NEEDS_H
#define CHRONOS_NODE_JOB_EFFECTS_NEEDS_H

#include "node/job/given.h"

struct needy_trigger {
    uint64_t serial;
    const cJSON *config, *overrides; /* of the stored job; of the request, or NULL */
    const struct given_values *given;
    bool may_repair; /* as in given_read */
};

/* INVALID, with the field "/outputs" or "/params", names the first value that is missing. */
must_use enum status needs_check(struct state_view *view, const struct needy_trigger *trigger, struct error *err);

#endif
