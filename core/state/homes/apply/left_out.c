/* Names the nodes that a job with `placement: all` selects, and that get no run. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/homes/apply/homes_internal.h"
#include "state/homes/failover.h"
#include "state/nodes/match.h"
#include "state/rows/members.h"
#include "state/runs/apply/runs_internal.h"
#include "state/trials/names.h"

static enum status add_if_selected(struct apply *a, const struct job_spec *spec, const struct node_row *node,
                                   struct buffer *absent)
{
    if (!node_is_selected(node, spec, NULL))
        return STATUS_OK;

    bool is_selected = false, is_removed = false;
    TRY(job_selects_node(a, spec->serial, node, &is_selected));
    TRY(state_was_removed(&a->view, node->name, &is_removed, a->err));
    if (!is_selected || is_removed)
        return STATUS_OK;

    if (node->drained_ms != 0)
        node_pairs_add(absent, node->name, ABSENT_DRAINED);
    else if (node_has_executor(node, spec->executor))
        node_pairs_add(absent, node->name, ABSENT_DOWN);
    else
        node_pairs_add(absent, node->name, ABSENT_NO_EXECUTOR);
    return STATUS_OK;
}

/* *ret: a copy of the list that outlives `absent`. */
static enum status save_note(struct apply *a, uint64_t job, const struct buffer *absent, struct bytes *ret)
{
    if (absent->failed)
        return apply_buffer_failed(a, absent, "a list of nodes");
    if (absent->size == 0 || absent->size > sizeof a->left_out)
        return apply_drop(a, KEY(&placement_notes_table, job));

    memcpy(a->left_out, absent->data, absent->size);
    *ret = (struct bytes){a->left_out, absent->size};
    const struct placement_note note = {.kind = NOTE_LEFT_OUT, .at_ms = a->wall_ms, .absent = *ret};
    return apply_put(a, KEY(&placement_notes_table, job), &note);
}

enum status left_out_find(struct apply *a, const struct job_spec *spec, const char *nodes, struct bytes *ret)
{
    *ret = NO_BYTES;
    if (!has_rule(a, RULE_HOMES) || job_name_is_trial(spec->name))
        return STATUS_OK;

    auto_buffer struct buffer absent = {.limit = ENTRY_SIZE_MAX};
    struct rows rows = apply_rows(a, KEY(&nodes_table));
    struct node_row node;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &node))
        if (!node_names_have(nodes, node.name))
            status = add_if_selected(a, spec, &node, &absent);
    TRY(rows_end(&rows, or_absent(status)));

    return save_note(a, spec->serial, &absent, ret);
}

enum status left_out_note_assignment(struct apply *a, struct open_run *run, const char *node)
{
    const bool has_returned = run->pinned && node_pairs_find(run->extras.absent_nodes, node) != NULL;
    if (!has_returned || !has_rule(a, RULE_RETURNED_NODE))
        return STATUS_OK;

    auto_buffer struct buffer others = {.limit = ENTRY_SIZE_MAX};
    for (struct node_pair pair = {NULL, NULL}; node_pairs_next(run->extras.absent_nodes, &pair);)
        if (strcmp(pair.node, node) != 0)
            node_pairs_add(&others, pair.node, pair.text);

    run->extras.absent_nodes = NO_BYTES;
    return save_note(a, run->serial, &others, &run->extras.absent_nodes);
}

/* Whether the leader may have given the run to a node that it knew to be absent. */
static enum status was_given_time(struct apply *a, const struct open_run *run, const struct node_row *node, bool *ret)
{
    if (!has_rule(a, RULE_FAILOVER) || !trigger_is_automatic(run->trigger))
        return STATUS_OK;

    struct job_spec spec;
    TRY(load_spec(a, run->serial, &spec));
    *ret = node->drained_ms != 0 || failover_wait_ms(&spec, NULL, node) > 0;
    *ret &= job_waits_for_machine(&spec);
    return STATUS_OK;
}

enum status left_out_skip_stopped(struct apply *a, struct open_run *run, struct job_marks *marks, bool *ret)
{
    *ret = false;
    const bool has_waited_for_restart = run->attempt == 0 && !marks->deleted;
    if (!has_rule(a, RULE_HOMES) || !has_waited_for_restart)
        return STATUS_OK;

    struct node_row node;
    const enum status status = apply_get(a, KEY(&nodes_table, run->node), &node);
    if (status)
        return or_absent(status);

    bool has_waited = false;
    TRY(was_given_time(a, run, &node, &has_waited));
    const bool was_stopped = node.capacity == 0 && run->trigger == TRIGGER_SCHEDULE;
    if (!was_stopped && !has_waited)
        return STATUS_OK;

    auto_buffer struct buffer absent = {.limit = ENTRY_SIZE_MAX};
    struct placement_note before;
    TRY(apply_get_or_zeros(a, KEY(&placement_notes_table, run->serial), &before));
    if (before.kind == NOTE_LEFT_OUT)
        buffer_append(&absent, before.absent.data, before.absent.size);
    if (node_pairs_find(texts_of(&absent), run->node) == NULL)
        node_pairs_add(&absent, run->node, has_waited && node.drained_ms != 0 ? ABSENT_DRAINED : ABSENT_DOWN);
    TRY(save_note(a, run->serial, &absent, &run->extras.absent_nodes));

    *ret = true;
    const struct run_end end = plain_end(a, RUN_SKIPPED, REASON_NODE_ABSENT);
    TRY(finish_run(a, run, true, marks, &end));
    return save_marks(a, run->serial, marks);
}
