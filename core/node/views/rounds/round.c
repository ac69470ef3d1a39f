/* Finds a round, its steps and its status. round_json.c writes them. */
#include "node/views/rounds/round.h"

#include "model/scope.h"
#include "node/views/rounds/items.h"
#include "state/rounds/awaited.h"
#include "state/rounds/conditions.h"
#include "state/sets/items.h"
#include "state/tables.h"

bool round_is_visible(struct round_reader *r)
{
    struct error ignored;
    if (r->round.row.trigger == TRIGGER_NOTIFICATION)
        return false;
    if (scope_has_job(r->view, (uint64_t)r->round.row.first, r->scope))
        return true;
    for (uint64_t serial = 0;
         round_next_serial(r->view, &steps_table, &r->round.id, serial, &serial, &ignored) == STATUS_OK; r->work++)
        if (scope_has_job(r->view, serial, r->scope))
            return true;
    return false;
}

bool round_other_is_visible(const struct round_reader *r, const struct id *id)
{
    struct error ignored; /* a damaged row is not visible */
    struct round_reader other = {.view = r->view, .scope = r->scope, .err = &ignored};
    return scope_sees_all(r->scope) || round_read(&other, id) == STATUS_OK;
}

enum status round_read(struct round_reader *r, const struct id *id)
{
    char text[ID_TEXT_SIZE];
    const enum status status = state_find_round(r->view, id, &r->round, r->err);
    if (status != STATUS_NOT_FOUND && (status != STATUS_OK || round_is_visible(r)))
        return status;
    id_format(EXECUTION_ID_PREFIX, id, text);
    return error_set(r->err, STATUS_NOT_FOUND, "no round %s; retention may have deleted it", text);
}

/* A change of an item decides the later steps of its parent again. */
static enum status check_scope_of_parent(struct round_reader *r)
{
    bool sees_all = true;
    struct rows rows = rows_of(r->view, KEY(&steps_table, &r->round.row.parent), r->err);
    while (sees_all && rows_next_key(&rows))
        sees_all = scope_has_job(r->view, key_number(&rows.key, 1), r->scope);
    TRY(rows_end(&rows, STATUS_OK));
    if (sees_all)
        return STATUS_OK;
    return error_set(r->err, STATUS_FORBIDDEN, "the parent round has steps outside of your scope");
}

enum status round_check_scope(struct round_reader *r, const struct graph *graph)
{
    for (uint32_t i = 0; i < graph->count; i++)
        if (!scope_sees_all(r->scope) &&
            (graph->is_truncated || !scope_has_job(r->view, graph->nodes[i]->serial, r->scope)))
            return error_set(r->err, STATUS_FORBIDDEN, "the round has steps outside of your scope");
    return round_is_item(&r->round.row) && !scope_sees_all(r->scope) ? check_scope_of_parent(r) : STATUS_OK;
}

/* The resume of an item decides the steps below all items again. */
static enum status check_scope_below_items(const struct round_reader *r, struct error *err)
{
    const uint64_t first = (uint64_t)r->round.row.first;
    struct item_jobs item_jobs;
    TRY(state_list_item_jobs(r->view, first, &item_jobs, err));

    struct link_walk below;
    bool sees_all = true;
    link_walk_init(&below, r->view, &children_table, first, err);
    while (sees_all && link_walk_next(&below))
        sees_all = item_jobs_have(&item_jobs, below.to) || scope_has_job(r->view, below.to, r->scope);
    TRY(link_walk_end(&below, STATUS_OK));
    if (sees_all)
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN, "this item is followed by steps outside of your scope");
}

enum status round_plan_resume(const struct round_reader *r, const struct resume_request *request,
                              struct resume_plan *ret, struct error *err)
{
    struct resume_request scoped = *request;
    if (!scope_sees_all(r->scope)) {
        scoped.sees_job = scope_has_job;
        scoped.scope = r->scope;
        if (round_is_item(&r->round.row))
            TRY(check_scope_below_items(r, err));
    }
    return resume_plan_init(ret, r->view, &r->round, &scoped, err);
}

/* --- steps --- */

static void take_open_run(const struct open_run *run, struct shown_step *step)
{
    struct step_row *row = &step->row;
    step->status = run->phase == PHASE_RUNNING ? RUN_RUNNING : RUN_PENDING;
    step->reason = run->reason;
    step->awaits_approval = run_awaits_approval(run);
    step->is_alone |= run->extras.no_dependents != 0;
    row->execution = run->execution;
    row->attempts = run->started_ms != 0 ? run->attempt : 0;
    if (row->started_ms == 0)
        row->started_ms = run->started_ms;
    if (run->history_count > 0 && run->phase == PHASE_BACKOFF)
        memcpy(row->error, run->history[run->history_count - 1].error, sizeof row->error);
}

enum status round_show_step(struct round_reader *r, struct shown_step *step)
{
    struct open_run run;
    struct step_row *row = &step->row;
    r->work++;
    step->status = step_status(row);
    step->reason = step_has_result(row) ? (enum reason)row->end.reason : REASON_NONE;
    if (step->status == RUN_SKIPPED && summary_is_blocked(&row->end))
        step->reason = REASON_PARENT;
    step->awaits_approval = false;
    step->is_alone = (row->flags & STEP_IS_ALONE) != 0;
    if (step->reason == REASON_MARKED_DONE) { /* these are of the run that the mark replaces */
        row->execution = (struct id){{0}};
        row->attempts = row->started_ms = 0;
    }
    if (!step_has_result(row))
        row->completed_ms = 0;
    if (row->summary == SUMMARY_OPEN)
        step->status = RUN_RUNNING;
    if (row->open == 0 || row->summary == SUMMARY_OPEN)
        return STATUS_OK;
    const enum status status = state_get_open(r->view, &row->newest_run, &run, r->err);
    if (status == STATUS_OK)
        take_open_run(&run, step);
    else if (!id_is_zero(&row->superseded_by))
        step->reason = REASON_SUPERSEDED;
    else if (row->end.status != RUN_PENDING)
        step->status = RUN_RUNNING; /* it has ended on some nodes */
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- steps that have not begun --- */

/* A job with a schedule that also runs after a failure of its one parent is no step before that failure. */
static enum status count_parents_needed(struct round_reader *r, uint64_t serial, struct graph *scratch, uint32_t *ret)
{
    struct job_spec spec;
    enum status status = state_get_spec(r->view, serial, &spec, r->err);
    if (status != STATUS_OK)
        return status;

    bool is_admitted = true;
    TRY(state_round_admits(r->view, &r->round.id, &spec, &is_admitted, r->err));
    *ret = UINT32_MAX;
    if (!is_admitted)
        return STATUS_OK;

    *ret = spec.rules.depends_any ? 1 : (uint32_t)spec.rules.depends_count;
    if (spec.rules.depends_count != 1 || spec.schedule_count == 0 || strcmp(spec.schedules[0], "@manually") == 0)
        return STATUS_OK;
    status = graph_read_links(scratch, &parents_table, serial);
    if (scratch->link_count == 1 && scratch->links[0].on == LINK_ON_FAILED)
        *ret = UINT32_MAX;
    return status;
}

/* The result of a parent is going to arrive at this job. `candidates` counts such arrivals. */
static enum status expect(struct round_reader *r, struct graph *graph, struct graph *candidates, uint64_t serial)
{
    struct graph_node *node = NULL;
    enum status status = graph_find(graph, serial) == NULL ? graph_add(candidates, serial, &node) : STATUS_OK;
    if (status == STATUS_OK && node != NULL && node->missing_parents == 0)
        status = count_parents_needed(r, serial, candidates, &node->missing_parents);
    if (status != STATUS_OK || node == NULL || --node->missing_parents > 0)
        return status;
    r->work++;
    r->counts[STEP_WAITING]++;
    return graph_add(graph, serial, &node);
}

static enum status add_coming(struct round_reader *r, struct graph *graph)
{
    struct graph candidates;
    enum status status = STATUS_OK;
    graph_init(&candidates, r->view, r->err);
    for (uint32_t i = 0; i < graph->count && status == STATUS_OK && !graph->is_truncated; i++) {
        const uint64_t followed = graph->nodes[i]->followed;
        if (followed == INT64_MAX)
            continue;
        status = graph_read_links(graph, &children_table, graph->nodes[i]->serial);
        for (uint32_t k = 0; k < graph->link_count && status == STATUS_OK; k++)
            if (graph->links[k].serial > followed)
                status = expect(r, graph, &candidates, graph->links[k].serial);
    }
    graph->is_truncated |= candidates.is_truncated;
    graph_deinit(&candidates);
    return status;
}

/* --- the survey --- */

static enum status add_step(struct round_reader *r, struct graph *graph, uint64_t serial, const struct shown_step *step)
{
    const struct step_row *row = &step->row;
    struct graph_node *node;
    r->counts[step->status]++;
    r->awaits_approval |= step->awaits_approval;
    if (row->summary == SUMMARY_OPEN && !r->awaits_approval)
        TRY(items_await_approval(r, serial, row, &r->awaits_approval));
    if (row->started_ms != 0 && (r->started_ms == 0 || row->started_ms < r->started_ms))
        r->started_ms = row->started_ms;
    const enum status status = graph_add(graph, serial, &node);
    if (status != STATUS_OK || node == NULL)
        return status;
    node->is_stored = true;
    node->followed = step->is_alone ? INT64_MAX : step_has_result(row) ? (uint64_t)row->followed : 0;
    if (step->status == RUN_RUNNING)
        node->end_ms = INT64_MAX;
    else if (row->started_ms != 0 || step->reason == REASON_MARKED_DONE)
        node->end_ms = row->completed_ms;
    return STATUS_OK;
}

static enum status add_steps(struct round_reader *r, struct graph *graph)
{
    struct shown_step step;
    uint64_t serial = 0;
    enum status status;
    memset(r->counts, 0, sizeof r->counts);
    while ((status = state_next_step(r->view, &r->round, serial, &serial, &step.row, r->err)) == STATUS_OK)
        if ((status = round_show_step(r, &step)) != STATUS_OK ||
            (status = add_step(r, graph, serial, &step)) != STATUS_OK)
            return status;
    if (status != STATUS_NOT_FOUND)
        return status;
    if (r->status == RUN_RUNNING && r->started_ms == 0 && r->counts[RUN_RUNNING] == 0)
        r->status = RUN_PENDING;
    return r->round.row.active > 0 ? add_coming(r, graph) : STATUS_OK;
}

enum status round_survey(struct round_reader *r, struct graph *graph)
{
    const struct round_row *row = &r->round.row;
    struct graph own;
    r->status = round_status(row);
    r->awaits_approval = false;
    r->started_ms = row->started_ms;
    memcpy(r->counts, row->counts, sizeof r->counts);
    if (graph != NULL || row->active == 0)
        return graph != NULL ? add_steps(r, graph) : STATUS_OK;
    graph_init(&own, r->view, r->err);
    const enum status status = add_steps(r, &own);
    graph_deinit(&own);
    return status;
}
