/* Refuses the pipelines that fan-out and fan-in do not support (docs/guides/fan-out.md, "Limits"). The state machine
 * relies on these shapes: all parents of a per-item job run for the same items, and no item has items of its own.
 * The thread of the view. */
#ifndef CHRONOS_NODE_JOB_FAN_OUTS_H
#define CHRONOS_NODE_JOB_FAN_OUTS_H

#include "model/document.h"
#include "model/lineage.h"
#include "state/resources/team.h"

/* Looks at each job once, however many changed jobs lie above it. */
struct fan_out_check {
    uint64_t refused; /* after INVALID: the job that breaks a rule */
    /* Private: */
    struct state_view *view;
    const struct scope *scope;
    struct lineage below;
    const struct relative *checked;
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

/* All steps for the edit of one job, which is not stored yet. `defaults->job` is its id. INVALID with a field. */
must_use enum status fan_out_check_edit(const struct job_defaults *defaults, const struct job_document *job,
                                        struct error *err);

/* Finds the job with `each` of the first parent that runs for each item. *ret 0: all parents run once. */
must_use enum status fan_out_find_above(struct state_view *view, uint64_t serial, uint64_t *ret, struct error *err);

/* Appends "runs once for each item of ...", or the like. Nothing for a job that has no part in a fan-out. */
must_use enum status fan_out_describe(struct state_view *view, const struct scope *scope, const struct job_spec *spec,
                                      struct buffer *out, struct error *err);

#endif
