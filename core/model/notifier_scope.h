/* The owner of a notifier. It reports on the jobs with its tags, and on those that name it in `notify`. Any thread. */
#ifndef CHRONOS_MODEL_NOTIFIER_SCOPE_H
#define CHRONOS_MODEL_NOTIFIER_SCOPE_H

#include "lib/base/scope.h"
#include "state/state.h"

/* A member of the stored document that no answer has: an editor for some jobs has changed the notifier. */
#define NOTIFIER_OF_TEAM "of_team"

/* `name` has no prefix. NOT_FOUND leaves err unchanged. */
must_use enum status notifier_get(struct state_view *view, const char *name, struct id *ret_id, struct job_row *ret,
                                  struct error *err);
/* Whether it has that member, or the tags of a team. Then only jobs with its tags may begin to name it. */
bool notifier_is_of_team(struct state_view *view, const cJSON *document);
/* Whether a caller with this scope manages it, and all jobs that it reports on have its tags. Then the caller may read
 * its messages. False for another job. */
bool scope_has_notifier(struct state_view *view, uint64_t serial, const struct scope *scope);
/* Whether a notifier without tags uses this variable. True after an error. */
bool untagged_notifier_uses(struct state_view *view, const char *variable);
/* Whether `for=notifiers` is the only tag of a variable. The tag hides the variable from the teams, but notifiers
 * without tags may use it. */
bool variable_is_for_notifiers(const cJSON *tags);

#endif
