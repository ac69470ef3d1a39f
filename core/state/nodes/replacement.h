/* `node token create --replace`: the first node that joins with the token inherits the tags of the replaced node, and
 * stands for its name in homes and placements. Feature level 6.
 *
 * Each NODE_UP of the heir adds both to its row, so that readers need only that row. */
#ifndef CHRONOS_STATE_NODES_REPLACEMENT_H
#define CHRONOS_STATE_NODES_REPLACEMENT_H

#include "state/state.h"

enum { REPLACEMENTS_MAX = 64, REPLACEMENT_AWAITED_MS = 7 * 24 * 3600 * 1000 };

/* Key: the name of the replaced node. */
struct replacement {
    struct id token;
    int64_t until_ms;          /* a stamp: without an heir by then, the node counts as removed */
    char heir[NODE_TEXT_SIZE]; /* "": no node has joined yet */
    struct bytes tags;         /* texts */
};

/* The node that stands for this name. NOT_FOUND: there is none. */
must_use enum status state_find_node_or_heir(struct state_view *view, const char *name, struct node_row *ret,
                                             struct error *err);

struct apply;
must_use enum status replacement_begin(struct apply *a, const char *node, const struct id *token);
must_use enum status replacement_admit(struct apply *a, const char *node, const struct id *token);
must_use enum status replacement_inherit(struct apply *a, struct node_row *announced);
must_use enum status replacement_forget_heir(struct apply *a, const char *node);
must_use enum status replacement_is_awaited(struct apply *a, const char *node, bool *ret);

/* Records that a node of that name was removed, or deletes that record. */
must_use enum status note_removed(struct apply *a, const char *name, bool is_removed);

#endif
