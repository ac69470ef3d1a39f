/* Explains for a given time whether the job was due, whether it ran, and if not, why. */
#ifndef CHRONOS_NODE_API_JOBS_EXPLAIN_H
#define CHRONOS_NODE_API_JOBS_EXPLAIN_H

#include "node/api/request/context.h"
#include "node/views/explain_result.h"

/* Any thread. MALFORMED: `at` is no time. */
must_use enum status explain_write(const struct explain_query *query, struct state_view *view, struct buffer *out,
                                   struct error *err);

#endif
