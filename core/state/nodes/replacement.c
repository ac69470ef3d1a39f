#include "state/nodes/replacement.h"

#include "state/state_internal.h"

/* Tags are on disk: append only. */
static const struct member_field replacement_fields[] = {ID(1, replacement, token), INT(2, replacement, until_ms),
                                                         STRING(3, replacement, heir), TEXTS(4, replacement, tags)};

const struct row_table replacements_table = {
    .name = "replacements",
    .store = STATE_COPIES,
    .key = {KEY_KIND(185), KEY_NAME(1, NODE_NAME_MAX)},
    ROW_FIELDS(replacement, replacement_fields),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT, "REPLACEMENTS_MAX", NULL},
};

enum status state_find_node_or_heir(struct state_view *view, const char *name, struct node_row *ret, struct error *err)
{
    struct replacement replacement;
    TRY(row_get_or_zeros(view, KEY(&replacements_table, name), &replacement, err));
    return state_get_node(view, replacement.heir[0] != '\0' ? replacement.heir : name, ret, err);
}
