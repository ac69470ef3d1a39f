/* Keeps the table `senders`, and passes a refused message on to the next node. Each pass adds a node to the run's
 * list, so the passes end. */
#include "state/health/apply/senders.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/messages/released.h"
#include "state/health/senders.h"
#include "state/nodes/match.h"
#include "state/rounds/apply/owing_nodes.h"

static bool is_watched_message(const struct apply *a, const struct open_run *run)
{
    return run->trigger == TRIGGER_NOTIFICATION && has_rule(a, RULE_WATCHED_NOTIFIERS);
}

bool message_has_arrived(const struct open_run *run)
{
    if (run->history_count == 0)
        return false;

    const struct attempt_record *last = &run->history[run->history_count - 1];
    const bool has_reached_address = last->status_code < 0 && released_has_delivered_part(last->error);
    return last->outcome == RUN_SUCCESS || has_reached_address;
}

/* Nodes that have left would fill the list. */
static void keep_others(char nodes[NODE_LIST_SIZE], const struct permitted_nodes *permitted, const char *node)
{
    char kept[NODE_LIST_SIZE] = "";
    for (uint32_t i = 0; i < permitted->count; i++) {
        const char *name = permitted->items[i].name;
        if (node_names_have(nodes, name) && strcmp(name, node) != 0)
            node_list_add(kept, name);
    }
    memcpy(nodes, kept, sizeof kept);
}

static enum status note_node(struct apply *a, const struct open_run *run, struct senders_row *row)
{
    struct job_spec spec;
    TRY(load_spec(a, run->serial, &spec));

    const enum run_status outcome = run->history[run->history_count - 1].outcome;
    char *nodes = outcome == RUN_SUCCESS ? row->working : row->failing;
    const bool is_verdict = outcome != RUN_LOST && outcome != RUN_CANCELLED && run->job_version == spec.version;
    if (!is_verdict || node_names_have(nodes, run->node))
        return STATUS_OK;

    struct permitted_nodes permitted;
    TRY(permitted_nodes_of(&a->view, run->serial, &permitted, a->err));
    keep_others(row->working, &permitted, run->node);
    keep_others(row->failing, &permitted, run->node);
    node_list_add(nodes, run->node);
    return STATUS_OK;
}

enum status senders_note_attempt(struct apply *a, const struct open_run *run)
{
    if (!is_watched_message(a, run))
        return STATUS_OK;

    struct senders_row row;
    const enum status status = senders_read(&a->view, run->serial, &row, a->err);
    if (status)
        return or_absent(status); /* The notifier was deleted during the attempt. */

    TRY(note_node(a, run, &row));
    const int64_t started_ms = run->history[run->history_count - 1].started_ms;
    if (message_has_arrived(run) && started_ms != 0)
        row.informed_ms = started_ms;
    return apply_put(a, KEY(&senders_table, run->serial), &row);
}

/* A command may have done its work, and so may a server whose response was no error. */
static bool was_refused(const struct open_run *run)
{
    const int32_t code = run->history[run->history_count - 1].status_code;
    if (strcmp(run->executor, "http") == 0)
        return code <= 0 || code >= 400;
    return strcmp(run->executor, "smtp") == 0;
}

enum status senders_note_refusal(struct apply *a, struct open_run *run, char nodes[NODE_LIST_SIZE], bool *ret_moves)
{
    *ret_moves = false;
    const bool may_move = is_watched_message(a, run) && run->cancel == REASON_NONE && was_refused(run);
    if (!may_move || run->failures >= ATTEMPTS_MAX)
        return STATUS_OK;

    const char *before = texts_next(run->extras.refused, NULL);
    (void)snprintf(nodes, NODE_LIST_SIZE, "%s", before != NULL ? before : "");
    if (node_names_have(nodes, run->node))
        return STATUS_OK; /* The leader has found no other node that is up. */
    node_list_add(nodes, run->node);

    struct permitted_nodes permitted;
    TRY(permitted_nodes_of(&a->view, run->serial, &permitted, a->err));
    for (uint32_t i = 0; i < permitted.count; i++)
        *ret_moves |= !permitted.items[i].is_away && !node_names_have(nodes, permitted.items[i].name);

    if (*ret_moves)
        run->extras.refused = texts_one(nodes);
    return STATUS_OK;
}
