/* Which parents of a join have ended, and which ones it waits for. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_JOIN_H
#define CHRONOS_NODE_VIEWS_JOIN_H

#include "lib/base/scope.h"
#include "state/state.h"

/* Appends the member `join` after a comma, if the job is a join that has the end of a parent. */
must_use enum status job_join_append(struct state_view *view, const struct job_spec *spec, const struct scope *scope,
                                     struct buffer *out, struct error *err);

#endif
