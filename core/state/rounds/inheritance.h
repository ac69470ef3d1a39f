/* Which parameters of its round a job gets (feature level 4). Within its team it inherits all. Of other jobs it gets
 * those that it declares or refers to; the others are withheld from it, and from each view of it. Tokens do not count,
 * so that a new token never changes what runs. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_INHERITANCE_H
#define CHRONOS_STATE_ROUNDS_INHERITANCE_H

#include "lib/base/scope.h"
#include "state/jobs/selection.h"
#include "state/resources/team.h"
#include "state/rounds/read.h"

/* The jobs whose parameters this one inherits: those in the scope of its team that have its tag `team`. All jobs, if it
 * has neither. */
void inheritance_scope(const struct teams *teams, const char *job_name, const cJSON *tags, struct scope *ret);
/* The same for a stored job. A deleted one has all jobs. */
must_use enum status state_get_inheritance(struct state_view *view, uint64_t serial, struct scope *ret,
                                           struct error *err);
/* Whether the job is in the scope; a deleted one is only in that of all jobs. */
must_use enum status state_is_inherited(struct state_view *view, const struct scope *scope, uint64_t serial, bool *ret,
                                        struct error *err);
bool rules_name_param(const struct job_rules *rules, const char *name); /* it declares it, or refers to it */

struct params_split {
    struct buffer kept, withheld; /* lists of values */
};
/* Splits the values for the job `serial`, in a round that the job `first` began (0: not known). `params` may borrow
 * from the view. Call params_split_deinit also after an error. */
must_use enum status params_split_init(struct params_split *ret, struct state_view *view, uint64_t serial,
                                       uint64_t first, struct bytes params, struct error *err);
void params_split_deinit(struct params_split *split);
/* values_describe of those that the job gets. */
must_use enum status params_describe_for(struct state_view *view, uint64_t serial, struct bytes params,
                                         bool only_distinct, char *ret, size_t size, struct error *err);

#endif
