/* NODE_MAINTENANCE: sets or clears `drained_ms` in the row of a node. */
#include "state/nodes/maintenance.h"

#include "state/apply/apply_internal.h"
#include "state/rows/fields.h"

void node_maintenance_encode(const char *node, bool is_drained, struct buffer *out)
{
    put_tagged_header(out, COMMAND_NODE_MAINTENANCE);
    put_string(out, node);
    put_u8(out, is_drained);
    fields_end(out, fields_begin(out));
}

enum status node_keep_drain(struct apply *a, struct node_row *announced)
{
    if (!has_rule(a, RULE_NODE_DRAIN))
        return STATUS_OK;

    struct node_row stored;
    TRY(apply_get_or_zeros(a, KEY(&nodes_table, announced->name), &stored));
    announced->drained_ms = stored.drained_ms;
    announced->failover_after = stored.failover_after;
    return STATUS_OK;
}

static enum status set_drained(struct apply *a, struct node_row *node, bool is_drained)
{
    if (is_drained == (node->drained_ms != 0))
        return STATUS_OK;

    node->drained_ms = is_drained ? a->wall_ms : 0;
    TRY(apply_put(a, KEY(&nodes_table, node->name), node));

    const struct state_change *change = apply_add_change(a, CHANGE_NODE, 0, apply_written(a));
    return change != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

enum status node_end_drain(struct apply *a, const char *name)
{
    struct node_row node;
    TRY(apply_get_or_zeros(a, KEY(&nodes_table, name), &node));
    return set_drained(a, &node, false);
}

enum status apply_node_maintenance(struct apply *a)
{
    char name[NODE_TEXT_SIZE];
    take_string(&a->body, name, sizeof name);
    const bool is_drained = take_u8(&a->body) != 0;
    if (!reader_done(&a->body) || name[0] == '\0')
        return apply_malformed(a);

    struct node_row node;
    const enum status status = apply_get(a, KEY(&nodes_table, name), &node);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);
    return set_drained(a, &node, is_drained);
}
