/* Finds the jobs that a change would affect, for its dry run. It reads all jobs, so use the thread pool. */
#ifndef CHRONOS_NODE_VIEWS_AFFECTED_FIND_H
#define CHRONOS_NODE_VIEWS_AFFECTED_FIND_H

#include "model/scope.h"
#include "node/views/affected/disruption.h"

/* Adds the field `affected_jobs` to `object`, a complete JSON object. A NUL must follow a subject that is a name. */
must_use enum status affected_jobs_append(struct state_view *view, enum disruption disruption, struct bytes subject,
                                          const struct scope *scope, struct buffer *object, struct error *err);

#endif
