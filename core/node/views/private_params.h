/* Hides parameters from a caller with a scope, by the rule of state/rounds/param_filter.h.
 * For a caller without a scope these functions change nothing. They read the view; the thread of the view. */
#ifndef CHRONOS_NODE_VIEWS_PRIVATE_PARAMS_H
#define CHRONOS_NODE_VIEWS_PRIVATE_PARAMS_H

#include "lib/base/scope.h"
#include "state/state.h"

struct param_reader {
    struct state_view *view;
    const struct scope *scope; /* of the caller */
    uint64_t serial;           /* of the job */
};

/* These two take a list of values, which may borrow from the view. As values_write and values_describe. */
void visible_params_write(struct param_reader reader, struct json_writer *w, const char *key, struct bytes params);
void visible_params_describe(struct param_reader reader, struct bytes params, char *ret, size_t size);
/* Appends the visible ones to `out`, in which `params` does not lie. */
void visible_params_append(struct param_reader reader, struct bytes params, struct buffer *out);

/* Cuts a stored text at the first private "NAME=", because nothing marks the end of a value. */
void private_params_cut_list(struct param_reader reader, char *text); /* a text of values_describe */
void private_params_cut_text(struct param_reader reader, char *text); /* a sentence, in which "=" may have other uses */

/* Removes them from the JSON of a run, which begins at `begin`. The inputs of its approval keep their names. */
void private_params_hide_in_run(struct state_view *view, const struct scope *scope, struct buffer *json, size_t begin);

#endif
