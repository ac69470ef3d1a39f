#include "state/runs/binding.h"

#include <stdio.h>

#include "state/homes/apply/homes_internal.h"
#include "state/runs/apply/detach.h"
#include "state/runs/apply/runs_internal.h"

static enum status fits_other_node(struct apply *a, const struct open_run *run, bool *ret)
{
    /* The names come first, because no other row can be read during a walk. */
    char names[COMMAND_NODES_MAX][NODE_TEXT_SIZE];
    uint32_t count = 0;
    struct rows rows = apply_rows(a, KEY(&nodes_table));
    while (count < COMMAND_NODES_MAX && rows_next_key(&rows))
        if (strcmp(key_text(&rows.key, 0), run->node) != 0)
            (void)snprintf(names[count++], NODE_TEXT_SIZE, "%s", key_text(&rows.key, 0));
    TRY(rows_end(&rows, STATUS_OK));

    *ret = false;
    for (uint32_t i = 0; i < count && !*ret; i++)
        TRY(run_fits_node(a, run, names[i], ret));
    return STATUS_OK;
}

static enum status has_one_node_by_tags(struct apply *a, const struct open_run *run, bool *ret)
{
    struct job_spec spec;
    *ret = false;
    const enum status status = load_spec(a, run->serial, &spec);
    if (status || spec.node_tag_count == 0)
        return or_absent(status);

    bool fits_other;
    TRY(fits_other_node(a, run, &fits_other));
    *ret = !fits_other;
    return STATUS_OK;
}

enum status run_bind(struct apply *a, struct open_run *run)
{
    run->extras.is_bound = 0;
    if (!has_rule(a, RULE_BOUND_RUNS) || run->extras.locks.size > 0)
        return STATUS_OK;

    bool has_one_node = run->pinned;
    if (!has_one_node)
        TRY(has_one_node_by_tags(a, run, &has_one_node));
    if (!has_one_node)
        TRY(home_keeps_run(a, run, &has_one_node));
    if (!has_one_node)
        return STATUS_OK;

    struct node_row node;
    const enum status status = apply_get(a, KEY(&nodes_table, run->node), &node);
    if (status)
        return or_absent(status);
    /* A detached attempt continues outside of the node, and the cluster only stops watching it. */
    run->extras.is_bound = !node_detaches(&node, run->executor);
    return STATUS_OK;
}
