/* Table `subscriptions`, key = serial of a notifier (feature level 5): the notifiers that want successes or reports.
 * Without such a row, a success writes no event. */
#ifndef CHRONOS_STATE_HEALTH_SUBSCRIPTIONS_H
#define CHRONOS_STATE_HEALTH_SUBSCRIPTIONS_H

#include "lib/base/scope.h"
#include "state/state.h"

struct subscription {
    int64_t wants_success;
    int64_t reports_from_ms; /* the next report is the first one that is due after this time; 0: it gets none */
};

/* NOT_FOUND: the notifier with this name (with its prefix) and these tags does not cover the job. */
must_use enum status notifier_find_job(struct state_view *view, const char *name, struct bytes tags, uint64_t serial,
                                       struct error *err);
/* A token with the tags of a notifier can read its messages. No token has more tags than a scope holds. */
void notifier_scope_of(const struct job_spec *notifier, struct scope *ret);

#endif
