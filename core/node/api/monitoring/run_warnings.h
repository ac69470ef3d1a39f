/* The jobs whose newest success has a warning, for the overview and for the page of a job. */
#ifndef CHRONOS_NODE_API_MONITORING_RUN_WARNINGS_H
#define CHRONOS_NODE_API_MONITORING_RUN_WARNINGS_H

#include "node/api/api.h"

/* These append the field `run_warnings` after a comma, unless its list is empty. The first one lists one warning of
 * each job within the scope, and the second one all warnings of a job. [pool] */
must_use enum status run_warnings_append(struct state_view *view, const struct scope *scope, struct buffer *out,
                                         struct error *err);
must_use enum status run_warnings_append_of_job(struct state_view *view, const struct scope *scope, uint64_t job,
                                                struct buffer *out, struct error *err);

#endif
