#include "state/rounds/apply/owing_nodes.h"

#include <stdio.h>
#include <string.h>

#include "state/homes/homes.h"
#include "state/problems/counting.h"
#include "state/problems/problems.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/values.h"

bool node_list_remove(char nodes[NODE_LIST_SIZE], const char *node)
{
    const size_t size = strlen(node);
    for (char *at = nodes, *end; (end = strchr(at, ' ')) != NULL; at = end + 1) {
        if ((size_t)(end - at) == size && memcmp(at, node, size) == 0) {
            memmove(at, end + 1, strlen(end + 1) + 1);
            return true;
        }
    }
    return false;
}

void node_list_add(char nodes[NODE_LIST_SIZE], const char *node)
{
    node_list_remove(nodes, node); /* an `any` job can fail there twice */
    const size_t size = strlen(nodes);
    if (size + strlen(node) + sizeof " " <= NODE_LIST_SIZE)
        (void)snprintf(nodes + size, NODE_LIST_SIZE - size, "%s ", node);
}

void node_list_add_all(char nodes[NODE_LIST_SIZE], const char *more)
{
    for (const char *at = more, *end; (end = strchr(at, ' ')) != NULL; at = end + 1) {
        char node[NODE_TEXT_SIZE];
        (void)snprintf(node, sizeof node, "%.*s", (int)(end - at), at);
        node_list_add(nodes, node);
    }
}

enum status owing_nodes_hand_over(struct apply *a, const struct id *round, uint64_t serial, const char *nodes)
{
    struct step step;
    const enum status status = load_step(a, round, serial, &step);
    if (status)
        return or_absent(status);

    if (step.row.open > 0)
        node_list_add_all(step.row.owing_nodes, nodes);
    else if (step.row.nodes[0] != '\0') /* otherwise a retry runs on all nodes */
        node_list_add_all(step.row.nodes, nodes);
    return save_step(a, &step);
}

/* Takes the nodes of the problem that the step would cover. */
static enum status inherit(struct apply *a, struct step *step, const struct open_run *run)
{
    struct problem problem;
    const uint64_t values = values_key(run->extras.params);
    const enum status status = apply_get(a, KEY(&problems_table, step->serial, values, PROBLEM_WORK, 0), &problem);
    if (!status && problem.last_ms < run->scheduled_ms)
        memcpy(step->row.owing_nodes, problem.nodes, NODE_LIST_SIZE);
    return or_absent(status);
}

/* A backfill of a due time that is a problem takes the place of its earlier round, and so takes its nodes. */
static enum status inherit_of_time(struct apply *a, struct step *step, const struct open_run *run)
{
    struct problem_time time;
    struct step_row earlier;
    const uint64_t values = values_key(run->extras.params);
    TRY(apply_get(a, KEY(&problem_times_table, step->serial, values, TIME_SINGLE, run->scheduled_ms), &time));
    if (id_compare(&time.part.round, &step->round) == 0)
        return STATUS_OK;

    TRY(apply_get(a, KEY(&steps_table, &time.part.round, step->serial), &earlier));
    node_list_add_all(step->row.owing_nodes, earlier.nodes);
    return STATUS_OK;
}

/* The response to a trigger names the nodes that it leaves out. */
static enum status counts_on_each_node(struct apply *a, const struct open_run *run, bool *ret)
{
    TRY(run_is_of_backfill(&a->view, run, ret, a->err));
    const bool is_of_person =
        run->trigger == TRIGGER_MANUAL || (run->extras.round_flags & (ROUND_IS_MANUAL | ROUND_IS_OLD)) != 0;
    if (*ret || is_of_person)
        return STATUS_OK;
    return job_work_counts(&a->view, run->serial, false, ret, a->err);
}

/* Neither a drain nor an outage settles work that counts. */
static enum status add_left_out(struct apply *a, struct step *step, const struct open_run *run)
{
    const struct bytes absent = run->extras.absent_nodes;
    if (absent.size == 0)
        return STATUS_OK;

    bool counts = false;
    TRY(counts_on_each_node(a, run, &counts));

    struct rows rows = apply_rows(a, KEY(&nodes_table));
    struct node_row node;
    while (counts && rows_next(&rows, &node)) {
        const char *why = node_pairs_find(absent, node.name);
        const bool is_down = why != NULL && strcmp(why, ABSENT_DOWN) == 0 && has_rule(a, RULE_FAILOVER);
        const bool is_drained = why != NULL && strcmp(why, ABSENT_DRAINED) == 0;
        if (is_down || is_drained)
            node_list_add(step->row.owing_nodes, node.name);
    }
    return rows_end(&rows, STATUS_OK);
}

enum status owing_nodes_take_end(struct apply *a, struct step *step, const struct open_run *run,
                                 const struct run_end *end)
{
    struct step_row *row = &step->row;
    if (!has_rule(a, RULE_ONLY_WORK_CLOSES) || run->node[0] == '\0')
        return STATUS_OK;

    const bool is_whole = run->trigger != TRIGGER_REPLAY && !run_has_own_work(run);
    const bool is_first_end = is_whole && row->end.status == RUN_PENDING;
    if (is_first_end)
        TRY(inherit(a, step, run));
    if (is_first_end && has_rule(a, RULE_PLANNED_STOPS)) {
        TRY(or_absent(inherit_of_time(a, step, run)));
        TRY(add_left_out(a, step, run));
    }

    bool is_owed = false;
    if (end->reason == REASON_NODE_ABSENT && has_rule(a, RULE_FAILOVER))
        TRY(counts_on_each_node(a, run, &is_owed));
    if (is_owed)
        node_list_add(row->owing_nodes, run->node);

    const bool is_dropped = reason_is_overlap(end->reason);
    const bool is_idle = end->reason == REASON_SKIPS_REST && is_whole;
    const bool has_result = end->status == RUN_SUCCESS || run_status_is_failure(end->status);
    if (has_result && !is_dropped && !is_idle)
        node_list_remove(row->owing_nodes, run->node);
    if (!is_dropped)
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, step->serial, &spec);
    if (!status && spec.rules.every_run_counts)
        node_list_add(row->owing_nodes, run->node);
    return or_absent(status);
}

enum status owing_nodes_settle(struct apply *a, struct step *step)
{
    struct step_row *row = &step->row;
    bool is_owed = false;
    for (const char *at = row->owing_nodes, *end; (end = strchr(at, ' ')) != NULL; at = end + 1) {
        char node[NODE_TEXT_SIZE];
        bool is_member = false;
        (void)snprintf(node, sizeof node, "%.*s", (int)(end - at), at);
        TRY(apply_exists(a, KEY(&nodes_table, node), &is_member));
        if (is_member)
            node_list_add(row->nodes, node);
        is_owed |= is_member;
    }
    row->owing_nodes[0] = '\0';

    /* A list of nodes would limit the retry to these, although a person has stopped the others. */
    const bool is_stopped = row->end.status == RUN_CANCELLED && !reason_is_overlap((enum reason)row->end.reason);
    if (is_owed && is_stopped)
        row->nodes[0] = '\0';
    const bool looks_done = row->end.status == RUN_SUCCESS && row->end.reason == REASON_NONE;
    if (!is_owed || !looks_done)
        return STATUS_OK;

    row->end.reason = REASON_NO_NODE;
    row->flags |= STEP_IS_PARTIAL;
    (void)snprintf(row->error, sizeof row->error, "the node was down%s or busy, and still lacks the work",
                   has_rule(a, RULE_PLANNED_STOPS) ? ", drained" : "");

    struct round_row round;
    TRY(need_round(a, &step->round, &round));
    round.is_kept = 1;
    return save_round(a, &step->round, &round);
}
