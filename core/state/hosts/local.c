#include "state/hosts/local.h"

#include <string.h>

#include "state/hosts/read.h"
#include "state/nodes/replacement.h"
#include "state/policy/old_rules.h"

const char *host_local_node(const struct host_row *host)
{
    return strcmp(host->address, HOST_LOCAL_ADDRESS) == 0 ? host->node : NULL;
}

enum status state_find_replaced_agent(struct state_view *view, const struct host_join *join, uint32_t level,
                                      int64_t *ret_serial, struct error *err)
{
    *ret_serial = 0;
    if (!level_has_rule(level, RULE_LOCAL_AGENTS))
        return STATUS_OK;

    struct host_row host = {.serial = 0};
    TRY(or_absent(state_find_host(view, join->name, &host, err)));
    const bool is_linked = host.is_up && !host.is_away;
    if (is_linked || host_local_node(&host) == NULL)
        return STATUS_OK;

    struct node_row node = {.name = ""};
    bool has_left = true;
    TRY(or_absent(state_find_node_or_heir(view, host.node, &node, err)));
    if (node.name[0] != '\0')
        TRY(state_was_removed(view, node.name, &has_left, err));

    if (has_left || strcmp(node.name, join->node) == 0)
        *ret_serial = host.serial;
    return STATUS_OK;
}
