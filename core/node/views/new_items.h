/* What a step with `only_new` remembers, for people. The thread of the view. */
#ifndef CHRONOS_NODE_VIEWS_NEW_ITEMS_H
#define CHRONOS_NODE_VIEWS_NEW_ITEMS_H

#include "lib/base/scope.h"
#include "state/state.h"

/* Appends a comma and the member "new_items" of a job. Writes nothing for a job without `only_new`. */
must_use enum status new_items_append(struct state_view *view, const struct scope *scope, const struct job_spec *spec,
                                      struct buffer *out, struct error *err);

#endif
