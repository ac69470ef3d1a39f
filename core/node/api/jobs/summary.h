/* The settings of a job that surprise people most, in words, whether they are defaults or not. Loop thread. */
#ifndef CHRONOS_NODE_API_JOBS_SUMMARY_H
#define CHRONOS_NODE_API_JOBS_SUMMARY_H

#include "node/api/request/context.h"

/* Appends the field `summary` after a comma: a list of at most three sentences for the present caller. A command
 * that runs in the sandbox of a node also gets `sandbox_summary`. */
must_use enum status job_summary_append(const struct api *api, struct state_view *view, uint64_t serial,
                                        struct buffer *out, struct error *err);

#endif
