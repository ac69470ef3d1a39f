/* Refuses the pipelines that fan-out and fan-in do not support (docs/guides/fan-out.md, "Limits"). The state machine
 * relies on these shapes: all parents of a per-item job run for the same items, and no item has items of its own.
 * It also refuses a parent without due times for `start_when: both`. The thread of the view. */
#ifndef CHRONOS_MODEL_EACH_SHAPES_H
#define CHRONOS_MODEL_EACH_SHAPES_H

#include "model/document.h"
#include "model/lineage.h"
#include "state/resources/team.h"

/* Looks at each job once, however many changed jobs lie above it. */
struct fan_out_check {
    uint64_t refused; /* after INVALID: the job that breaks a rule */
    /* Private: */
    struct state_view *view;
    const struct scope *scope;
    struct lineage above, below;
    const struct relative *checked_above, *checked;
    struct teams teams;
    bool has_teams;
    struct error *err;
};
/* `view` has the jobs as they will be. Messages name only jobs of `scope`. */
void fan_out_check_init(struct fan_out_check *check, struct state_view *view, const struct scope *scope,
                        struct error *err);
void fan_out_check_deinit(struct fan_out_check *check);
/* Checks a changed job, the fan-outs in which it takes part, and those below it. INVALID with a message. */
must_use enum status fan_out_check_job(struct fan_out_check *check, uint64_t serial);

/* Finds the job and the output that give the list. NOT_FOUND: the list is a literal. */
must_use enum status fan_out_find_source(struct state_view *view, const struct job_spec *spec, struct job_row *ret,
                                         const char **ret_output, struct error *err);

/* Finds the job with `each` of the first parent that runs for each item. *ret 0: all parents run once. */
must_use enum status fan_out_find_above(struct state_view *view, uint64_t serial, uint64_t *ret, struct error *err);

/* Appends "runs once for each item of ...", or the like. Nothing for a job that has no part in a fan-out. */
must_use enum status fan_out_describe(struct state_view *view, const struct scope *scope, const struct job_spec *spec,
                                      struct buffer *out, struct error *err);

#endif
