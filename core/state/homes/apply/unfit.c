/* UNFIT_NODE: a node says that it cannot start a job, or takes that back. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/apply/apply_internal.h"
#include "state/homes/homes.h"
#include "state/rows/members.h"

/* It drops the nodes that have left, so the row stays small. */
static enum status list_others(struct apply *a, uint64_t job, const char *node, struct buffer *causes)
{
    struct unfit_nodes before;
    TRY(apply_get_or_zeros(a, KEY(&unfit_nodes_table, job), &before));

    for (struct node_pair other = {NULL, NULL}; node_pairs_next(before.causes, &other);) {
        bool is_member = false;
        if (strlen(other.node) <= NODE_NAME_MAX)
            TRY(apply_exists(a, KEY(&nodes_table, other.node), &is_member));
        if (is_member && strcmp(other.node, node) != 0)
            node_pairs_add(causes, other.node, other.text);
    }
    return STATUS_OK;
}

static enum status set_cause(struct apply *a, uint64_t job, const char *node, const char *cause)
{
    auto_buffer struct buffer causes = {.limit = ENTRY_SIZE_MAX};
    TRY(list_others(a, job, node, &causes));
    if (cause[0] != '\0')
        node_pairs_add(&causes, node, cause);
    if (causes.failed)
        return apply_buffer_failed(a, &causes, "a list of nodes");

    struct bytes row = NO_BYTES;
    if (causes.size > 0) {
        TRY(apply_put(a, KEY(&unfit_nodes_table, job), &(struct unfit_nodes){texts_of(&causes)}));
        row = apply_written(a);
    } else {
        TRY(apply_drop(a, KEY(&unfit_nodes_table, job)));
    }
    return apply_add_change(a, CHANGE_UNFIT_NODES, job, row) != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

enum status apply_unfit_node(struct apply *a)
{
    char node[NODE_TEXT_SIZE], cause[ERROR_TEXT_SIZE];
    const uint64_t job = take_u64(&a->body);
    take_string(&a->body, node, sizeof node);
    take_string(&a->body, cause, sizeof cause);
    if (!reader_done(&a->body) || node[0] == '\0')
        return apply_malformed(a);

    const enum status status = apply_find(a, KEY(&sched_table, job));
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);
    return set_cause(a, job, node, cause);
}
