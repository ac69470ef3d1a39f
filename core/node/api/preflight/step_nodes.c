#include "node/api/preflight/step_nodes.h"

#include <string.h>

#include "model/dependencies.h"
#include "state/consent/consent.h"
#include "state/homes/homes.h"
#include "state/nodes/match.h"

enum { ANCESTORS_MAX = 32 };

struct ancestors {
    uint64_t serials[ANCESTORS_MAX];
    uint32_t count;
    bool may_use_node;
};

static void add(struct ancestors *ancestors, uint64_t serial)
{
    if (ancestors->count < ANCESTORS_MAX)
        ancestors->serials[ancestors->count++] = serial;
    else
        ancestors->may_use_node = true;
}

static enum status visit(struct state_view *view, uint64_t serial, const struct node_row *node,
                         struct ancestors *ancestors, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));
    if (spec.rules.hosts.size > 0) {
        ancestors->may_use_node = true; /* the host may be the node's machine */
        return STATUS_OK;
    }

    const bool chooses_node =
        job_uses_node_files(&spec) && spec.placement != PLACEMENT_ALL && !job_follows_parent(&spec);
    if (!chooses_node) {
        struct rows parents = rows_of(view, KEY(&parents_table, serial), err);
        while (!ancestors->may_use_node && rows_next_key(&parents))
            add(ancestors, key_number(&parents.key, 1));
        return rows_end(&parents, STATUS_OK);
    }

    const struct job_account account = {spec.rules.user, "", spec.rules.has_left_sandbox != 0};
    const bool fits = node_is_selected(node, &spec, NULL) && !node_lacks_consent(node->users, &account);
    struct job_home home = {.node = ""};
    if (spec_named_node(&spec) == NULL)
        TRY(state_get_home(view, &spec, &home, err));
    ancestors->may_use_node |= home.node[0] != '\0' ? strcmp(home.node, node->name) == 0 : fits;
    return STATUS_OK;
}

enum status step_may_follow_to(struct state_view *view, struct bytes depends, const struct node_row *node, bool *ret,
                               struct error *err)
{
    struct ancestors ancestors = {.count = 0};
    for (size_t at = 0; at + DEPENDS_ITEM_SIZE <= depends.size && !ancestors.may_use_node; at += DEPENDS_ITEM_SIZE) {
        struct id id;
        struct job_row parent;
        memcpy(&id, (const char *)depends.data + at, sizeof id);
        TRY(state_get_job(view, &id, &parent, err));
        add(&ancestors, parent.serial);
    }

    for (uint32_t i = 0; i < ancestors.count && !ancestors.may_use_node; i++)
        TRY(visit(view, ancestors.serials[i], node, &ancestors, err));
    *ret = ancestors.may_use_node;
    return STATUS_OK;
}
