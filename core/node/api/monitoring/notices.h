/* The recent moves, repeated starts, late results and skips of jobs, for the overview. Any thread. */
#ifndef CHRONOS_NODE_API_MONITORING_NOTICES_H
#define CHRONOS_NODE_API_MONITORING_NOTICES_H

#include "node/api/request/context.h"

/* Appends `,"notices":[...]`, the newest first; nothing if the scope sees none. */
must_use enum status notices_append(struct state_view *view, const struct scope *scope, int64_t now_ms,
                                    struct buffer *out, struct error *err);
/* The same with `overlaps`: the jobs that have skipped a due time for overlap within the last day. */
must_use enum status overlaps_append(struct state_view *view, const struct scope *scope, int64_t now_ms,
                                     struct buffer *out, struct error *err);

#endif
