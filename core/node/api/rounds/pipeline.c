#include "node/api/rounds/pipeline.h"

#include "model/scope.h"
#include "node/views/approval_decision.h"
#include "node/views/rounds/recent.h"
#include "state/jobs/selection.h"
#include "state/rounds/awaited.h"

enum { FIRST_JOBS_MAX = 100, APPROVALS_LISTED_MAX = 10 };

void pipeline_reader_deinit(struct pipeline_reader *p)
{
    problem_list_deinit(&p->problems);
}

static bool is_visible(const struct pipeline_reader *p, uint64_t serial)
{
    return scope_has_job(p->rounds->view, serial, p->rounds->scope);
}

/* --- problems --- */

enum status pipeline_read_problems(struct pipeline_reader *p)
{
    struct round_reader *r = p->rounds;
    enum status status = STATUS_OK;
    for (const struct linked_job *job = p->oldest; job != NULL && !status; job = pipelines_next_job(p->all, job))
        if (is_visible(p, job->serial))
            status = problem_list_add_job(&p->problems, p->health, r->view, job->serial, false, r->err);
    r->work += p->oldest->step_count + p->problems.count;
    problem_list_sort(&p->problems);
    return status;
}

static enum status write_problems(const struct pipeline_reader *p, uint32_t most, struct json_writer *w)
{
    struct round_reader *r = p->rounds;
    enum status status = STATUS_OK;
    json_member_int(w, "problem_count", p->problems.count);
    json_key(w, "problems");
    json_array_begin(w);
    for (uint32_t i = 0; i < p->problems.count && i < most && status == STATUS_OK; i++) {
        const struct id id = problem_place_id(&p->problems.places[i]);
        struct problem_owner owner;
        struct problem problem;
        status = problem_find(p->health, r->view, &id, &owner, &problem, r->err);
        if (status == STATUS_OK)
            status = problem_write_json(p->health, r->view, &owner, &problem, w, r->err);
    }
    json_array_end(w);
    return status;
}

/* --- steps --- */

struct survey {
    uint32_t visible, paused, disabled, first_count;
    uint64_t sources[RECENT_JOBS_MAX]; /* the steps with which rounds begin, as far as the caller sees them */
    uint32_t source_count;
    struct buffer *scheduled;
    uint32_t approval_count;
    struct id approvals[APPROVALS_LISTED_MAX]; /* the first ones */
};

/* Adds the runs of the job that wait for approval, in any round or item. */
static enum status add_approvals(struct round_reader *r, uint64_t serial, struct survey *survey)
{
    enum status status = STATUS_OK;
    struct rows rows = rows_of(r->view, KEY(&open_by_job_table, serial), r->err);
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run run;
        r->work++;
        status = approval_read_decision(r->view, &execution, &run, r->err);
        const bool is_waiting = status == STATUS_OK && run_awaits_approval(&run);
        status = or_absent(status);

        if (is_waiting && survey->approval_count < APPROVALS_LISTED_MAX)
            survey->approvals[survey->approval_count] = execution;
        survey->approval_count += is_waiting;
    }
    return rows_end(&rows, status);
}

static bool has_visible_parent(const struct pipeline_reader *p, const struct graph *graph,
                               const struct graph_node *node)
{
    for (uint32_t i = 0; i < node->parent_count; i++)
        if (is_visible(p, graph->edges[node->first_edge + i].parent->serial))
            return true;
    return false;
}

/* Writes its name if it is a first job. */
static enum status survey_step(const struct pipeline_reader *p, const struct graph *graph,
                               const struct graph_node *node, struct survey *survey, struct json_writer *w)
{
    struct round_reader *r = p->rounds;
    struct problem_owner owner;
    struct job_spec spec;
    enum status status = problem_owner_read(p->health, r->view, node->serial, &owner, r->err);
    if (status == STATUS_OK)
        status = state_get_spec(r->view, node->serial, &spec, r->err);
    if (status != STATUS_OK)
        return status;
    const bool has_schedule = spec_has_schedule(&spec), needs_approval = spec.rules.approval_role != 0;
    survey->visible++;
    survey->paused += owner.switched.state == HEALTH_PAUSED;
    survey->disabled += !owner.is_enabled;
    if (spec.rules.depends_count == 0 && survey->first_count++ < FIRST_JOBS_MAX)
        json_string(w, owner.name);
    if (has_schedule)
        buffer_append(survey->scheduled, &node->serial, sizeof node->serial);
    if (survey->source_count < RECENT_JOBS_MAX && (has_schedule || !has_visible_parent(p, graph, node)))
        survey->sources[survey->source_count++] = node->serial;
    return needs_approval ? add_approvals(r, node->serial, survey) : STATUS_OK;
}

static enum status write_survey(const struct pipeline_reader *p, const struct graph *graph, struct survey *survey,
                                struct json_writer *w)
{
    enum status status = STATUS_OK;
    json_key(w, "first_jobs");
    json_array_begin(w);
    for (uint32_t i = 0; i < graph->count && status == STATUS_OK; i++)
        if (is_visible(p, graph->nodes[i]->serial))
            status = survey_step(p, graph, graph->nodes[i], survey, w);
    json_array_end(w);
    json_member_int(w, "step_count", p->oldest->step_count);
    json_member_int(w, "hidden_steps", graph->count - survey->visible);
    json_member_int(w, "paused_steps", survey->paused);
    json_member_int(w, "disabled_steps", survey->disabled);
    if (survey->approval_count > 0) {
        const bool is_cut = survey->approval_count > APPROVALS_LISTED_MAX;
        json_member_int(w, "approvals", survey->approval_count);
        round_write_runs(w, "to_approve", survey->approvals, is_cut ? APPROVALS_LISTED_MAX : survey->approval_count);
    }
    return status;
}

static enum status read_graph(const struct pipeline_reader *p, struct graph *graph)
{
    struct graph_node *node;
    enum status status = STATUS_OK;
    for (const struct linked_job *job = p->oldest; job != NULL && !status; job = pipelines_next_job(p->all, job))
        status = graph_add(graph, job->serial, &node);
    return status == STATUS_OK ? graph_sort(graph) : status;
}

enum status pipeline_write_open(struct pipeline_reader *p, const char *name, struct pipeline_form form,
                                struct buffer *out, struct buffer *scheduled)
{
    struct json_writer w = json_writer_on(out);
    struct survey survey = {.scheduled = scheduled};
    struct graph graph;
    graph_init(&graph, p->rounds->view, p->rounds->err);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    enum status status = read_graph(p, &graph);
    if (status == STATUS_OK)
        status = write_survey(p, &graph, &survey, &w);
    if (status == STATUS_OK)
        status = pipeline_write_steps(p->rounds, p->health, &graph, form.steps_max, &w);
    graph_deinit(&graph);
    if (status == STATUS_OK)
        status = write_problems(p, form.problems_max, &w);
    if (status != STATUS_OK)
        return status;
    json_key(&w, "recent");
    return recent_rounds_write(p->rounds, survey.sources, survey.source_count, &w);
}
