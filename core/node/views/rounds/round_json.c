/* The JSON of round.h. */
#include "node/views/result_description.h"
#include "node/views/rounds/round.h"

#include <stdio.h>

#include "lib/base/clock.h"
#include "lib/base/value_reference.h"
#include "lib/base/text/json_slice.h"
#include "model/scope.h"
#include "node/views/private_params.h"
#include "node/views/retry/items.h"
#include "node/views/rounds/items.h"
#include "node/views/shown_state.h"
#include "state/jobs/selection.h"
#include "state/rounds/correction.h"
#include "state/rows/members.h"
#include "state/sets/items.h"

void round_write_id(struct json_writer *w, const char *key, const char *prefix, const struct id *id)
{
    char text[ID_TEXT_SIZE];
    if (id != NULL)
        id_format(prefix, id, text);
    json_member_string(w, key, id != NULL ? text : NULL);
}

void round_write_runs(struct json_writer *w, const char *key, const struct id *runs, uint32_t count)
{
    json_key(w, key);
    json_array_begin(w);
    for (uint32_t i = 0; i < count; i++) {
        char text[ID_TEXT_SIZE];
        id_format(EXECUTION_ID_PREFIX, &runs[i], text);
        json_string(w, text);
    }
    json_array_end(w);
}

const char *round_step_status_name(int status)
{
    return status == STEP_WAITING       ? "waiting"
           : status == STEP_NOT_PLANNED ? "not_planned"
                                        : run_status_name((enum run_status)status);
}

void round_write_counts(const int64_t counts[STEP_STATUS_COUNT], struct json_writer *w)
{
    json_key(w, "counts");
    json_object_begin(w);
    for (int i = 0; i < STEP_STATUS_COUNT; i++) {
        const int status = i < RUN_STATUS_COUNT ? (i + RUN_SUCCESS) % RUN_STATUS_COUNT : i; /* ended ones first */
        if (counts[status] > 0)
            json_member_int(w, round_step_status_name(status), counts[status]);
    }
    json_object_end(w);
}

struct step_job {
    bool is_visible, is_there, is_enabled, needs_approval, gathers;
};

/* Begins an object with "job_id" and "job_name". A deleted job keeps its name for as long as it has runs. */
static struct step_job begin_job(struct round_reader *r, uint64_t serial, struct json_writer *w)
{
    struct step_job job = {.is_visible = scope_has_job(r->view, serial, r->scope)};
    struct job_label label = {.name = ""};
    struct job_spec spec;
    struct error ignored; /* reads of the job itself report a damaged row */
    job.is_there = job.is_visible && state_get_spec(r->view, serial, &spec, &ignored) == STATUS_OK;
    if (job.is_visible && !job.is_there)
        state_get_label(r->view, serial, &label);
    job.is_enabled = job.is_there && spec.enabled;
    job.needs_approval = job.is_there && spec.rules.approval_role != 0;
    job.gathers = job.is_there && spec.rules.gathers != 0;
    json_object_begin(w);
    round_write_id(w, "job_id", JOB_ID_PREFIX, job.is_there ? &spec.id : NULL);
    json_member_string(w, "job_name", job.is_there ? spec.name : label.name[0] != '\0' ? label.name : NULL);
    job_label_deinit(&label);
    return job;
}

bool round_begin_job(struct round_reader *r, uint64_t serial, struct json_writer *w)
{
    return begin_job(r, serial, w).is_visible;
}

static void write_flag(struct json_writer *w, const char *key, bool is_set)
{
    if (is_set)
        json_member_bool(w, key, true);
}

/* Writes whether the job, as it is now, runs for each item. */
static enum status write_per_item(struct round_reader *r, uint64_t serial, struct json_writer *w)
{
    uint64_t fan_out = 0;
    TRY(or_absent(state_find_fan_out(r->view, serial, &fan_out, r->err)));
    write_flag(w, "per_item", fan_out != 0);
    return STATUS_OK;
}

/* The clocks of two nodes can differ. */
static void write_duration(struct json_writer *w, int64_t started_ms, int64_t completed_ms)
{
    json_member_int(w, "duration_ms", completed_ms > started_ms ? completed_ms - started_ms : 0);
}

static void begin_steps(struct json_writer *w)
{
    json_key(w, "steps");
    json_array_begin(w);
}

static void end_steps(struct json_writer *w, bool is_truncated)
{
    json_array_end(w);
    json_member_bool(w, "is_truncated", is_truncated);
    json_object_end(w);
}

/* --- the round --- */

/* Only a caller who sees a corrected step gets its values. One without a scope gets those of all steps. */
static enum status write_correction(struct round_reader *r, struct json_writer *w)
{
    struct shown_correction shown;
    struct buffer after;
    struct step_row step;
    uint64_t serial = 0;
    enum status status;
    do
        status = state_next_step(r->view, &r->round, serial, &serial, &step, r->err);
    while (!status && (step.correction == CORRECTION_NONE || !scope_has_job(r->view, serial, r->scope)));
    if (status)
        return or_absent(status);
    status = shown_correction_init(&shown, r->view, &r->round.id, scope_is_all(r->scope) ? 0 : serial, r->err);
    const struct param_reader reader = {r->view, r->scope, serial};
    buffer_init(&after, ENTRY_SIZE_MAX);
    if (!status)
        visible_params_append(reader, shown.row.after, &after);
    if (after.size > 0) {
        json_key(w, "correction");
        json_object_begin(w);
        visible_params_write(reader, w, "before", shown.row.before);
        values_write(w, "after", buffer_bytes(&after));
        json_member_string(w, "by", shown.row.by[0] != '\0' ? shown.row.by : NULL);
        json_member_string(w, "comment", shown.row.comment);
        json_object_end(w);
    }
    buffer_deinit(&after);
    shown_correction_deinit(&shown);
    return or_absent(status);
}

static enum status begin_round(struct round_reader *r, struct json_writer *w)
{
    const struct round_row *row = &r->round.row;
    const bool is_visible = begin_job(r, (uint64_t)row->first, w).is_visible;
    struct bytes params = {NULL, 0};
    round_write_id(w, "id", EXECUTION_ID_PREFIX, &r->round.id);
    json_member_string(w, "status", run_status_name(r->status));
    json_member_string(w, "reason", r->awaits_approval ? reason_name(REASON_APPROVAL) : NULL);
    json_member_string(w, "trigger", run_trigger_name((enum run_trigger)row->trigger));
    json_member_string(w, "triggered_by", is_visible && row->triggered_by[0] != '\0' ? row->triggered_by : NULL);
    json_member_time(w, "scheduled_time", row->scheduled_ms);
    json_member_time(w, "started_at", r->started_ms);
    json_member_time(w, "completed_at", row->completed_ms);
    if (r->started_ms != 0 && row->completed_ms != 0)
        write_duration(w, r->started_ms, row->completed_ms);
    else
        json_member_null(w, "duration_ms");
    round_write_counts(r->counts, w);
    TRY(items_write_of_round(r, w));
    json_member_int(w, "resumes", row->resumes);
    json_member_bool(w, "lost_parts", row->lost_parts != 0);
    enum status status =
        is_visible ? state_get_step_params(r->view, &r->round, (uint64_t)row->first, &params, r->err) : STATUS_OK;
    visible_params_write((struct param_reader){r->view, r->scope, (uint64_t)row->first}, w, "params", params);
    if (status == STATUS_OK && row->is_corrected)
        status = write_correction(r, w);
    if (r->deadlines.scope == NULL)
        deadline_reader_init(&r->deadlines, r->view, r->scope, r->now_ms != 0 ? r->now_ms : r->view->stamp_ms, r->err);
    return status != STATUS_OK ? status : deadline_write_of_round(&r->deadlines, &r->round.id, row->active > 0, w);
}

static struct step_job begin_step(struct round_reader *r, uint64_t serial, const struct shown_step *step,
                                  int64_t run_ms, struct json_writer *w)
{
    const struct step_job job = begin_job(r, serial, w);
    json_member_string(w, "status", round_step_status_name(step->status));
    json_member_string(w, "reason", step->reason != REASON_NONE ? reason_name(step->reason) : NULL);
    if (run_ms > 0)
        json_member_int(w, "duration_ms", run_ms);
    else if (step->row.started_ms != 0 && step->row.completed_ms != 0)
        write_duration(w, step->row.started_ms, step->row.completed_ms);
    return job;
}

/* A round without rows has them only in its run. */
static enum status write_outputs_of_run(struct round_reader *r, struct json_writer *w)
{
    struct execution_row run;
    const enum status status = state_get_execution(r->view, &r->round.id, &run, r->err);
    cJSON *outputs = status == STATUS_OK ? document_member_parse(run.json, "outputs") : NULL;
    if (outputs != NULL) {
        json_key(w, "outputs");
        json_tree(w, outputs);
    }
    cJSON_Delete(outputs);
    return status;
}

static void write_warning(struct round_reader *r, const struct step_row *row, struct json_writer *w)
{
    struct execution_row run;
    struct error ignored; /* retention may have deleted the run, and reads of it report damage */
    if (row->end.status != RUN_SUCCESS || id_is_zero(&row->execution) || w->out->size >= ROUND_OUTPUTS_SHOWN ||
        state_get_execution(r->view, &row->execution, &run, &ignored) != STATUS_OK)
        return;
    cJSON *warning = document_member_parse(run.json, "warning");
    if (cJSON_IsString(warning))
        json_member_string(w, "warning", warning->valuestring);
    cJSON_Delete(warning);
}

static enum status write_result(struct round_reader *r, struct graph *graph, uint64_t serial,
                                const struct step_row *row, struct json_writer *w)
{
    struct bytes outputs = {NULL, 0};
    if (!id_is_zero(&row->execution))
        round_write_id(w, "execution_id", EXECUTION_ID_PREFIX, &row->execution);
    if (!id_is_zero(&row->superseded_by))
        round_write_id(w, "superseded_by", EXECUTION_ID_PREFIX, &row->superseded_by);
    if (row->error[0] != '\0')
        json_member_string(w, "error", row->error);
    if (step_status(row) == STEP_NOT_PLANNED && id_is_zero(&row->execution) && !id_is_zero(&row->newest_run))
        round_write_id(w, "earlier_execution_id", EXECUTION_ID_PREFIX, &row->newest_run);
    if (row->end.status == RUN_PENDING || row->end.status == RUN_SKIPPED || row->fan_out != 0)
        return STATUS_OK;
    write_warning(r, row, w);
    if (r->round.is_single)
        return write_outputs_of_run(r, w);
    const enum status status = state_get_outputs(r->view, &r->round.id, serial, &outputs, r->err);
    if (w->out->size < ROUND_OUTPUTS_SHOWN)
        values_write(w, "outputs", outputs);
    else
        graph->is_truncated |= outputs.size > 0;
    return status;
}

/* The duration of the run that spans the whole step; 0: there is none. A run measures it with a monotonic clock, so it
 * differs from the span after a step of the wall clock. */
static int64_t measured_ms(struct round_reader *r, const struct step_row *row)
{
    struct execution_row run;
    struct error ignored; /* retention may have deleted the run, and reads of it report damage */
    int64_t started_ms;
    if (row->started_ms == 0 || row->completed_ms == 0 || id_is_zero(&row->execution) ||
        state_get_execution(r->view, &row->execution, &run, &ignored) != STATUS_OK)
        return 0;
    const struct bytes started = json_member_text(run.json, "started_at");
    if (run.completed_ms != row->completed_ms || started.size < 2 ||
        time_parse((const char *)started.data + 1, started.size - 2, &started_ms, &ignored) != STATUS_OK)
        return 0;
    return started_ms == row->started_ms ? json_member_number(run.json, "duration_ms") : 0;
}

static enum status write_items(struct round_reader *r, uint64_t serial, const struct shown_step *step,
                               struct json_writer *w)
{
    if (step->row.fan_out == 0) {
        const bool may_get_list = step->status == STEP_WAITING && !round_is_item(&r->round.row);
        return may_get_list ? write_per_item(r, serial, w) : STATUS_OK;
    }

    write_flag(w, "per_item", true);
    if (step_has_items(&step->row))
        return items_write_of_step(r, serial, &step->row, w);

    struct invalid_list invalid;
    const enum status status = items_find_invalid_list(r, serial, &invalid);
    if (status == STATUS_OK)
        json_member_string(w, "invalid_list_from", invalid.source);
    return or_absent(status);
}

static enum status write_step(struct round_reader *r, struct graph *graph, const struct graph_node *node,
                              struct json_writer *w)
{
    struct shown_step step = {.row = {.is_waiting = 1}};
    uint64_t serial;
    enum status status =
        node->is_stored ? state_next_step(r->view, &r->round, node->serial - 1, &serial, &step.row, r->err) : STATUS_OK;
    if (status != STATUS_OK || (status = round_show_step(r, &step)) != STATUS_OK)
        return status;
    const size_t begin = w->out->size;
    const struct step_job job = begin_step(r, node->serial, &step, measured_ms(r, &step.row), w);
    graph_write_parents(graph, node, w);
    if (step.row.started_ms != 0)
        json_member_time(w, "started_at", step.row.started_ms);
    if (step.row.completed_ms != 0)
        json_member_time(w, "completed_at", step.row.completed_ms);
    if (step.row.attempts > 0)
        json_member_int(w, "attempts", step.row.attempts);
    write_flag(w, "marked_done", step.reason == REASON_MARKED_DONE);
    write_flag(w, "is_critical", node->is_critical);
    write_flag(w, "needs_approval", job.needs_approval);
    write_flag(w, "gathers", job.gathers);
    TRY(write_items(r, node->serial, &step, w));
    if (job.is_visible)
        status = write_result(r, graph, node->serial, &step.row, w);
    if (status == STATUS_OK)
        status = deadline_write_of_step(&r->deadlines, &(struct deadline_key){r->round.id, node->serial}, w);
    json_object_end(w);
    if (w->out->size < ROUND_OUTPUTS_SHOWN) /* the words repeat the error, and the largest round must still fit */
        result_description_add(w->out, begin);
    return status;
}

static void write_resume(struct round_reader *r, struct json_writer *w)
{
    int64_t broken = 0;
    for (int status = 0; status < RUN_STATUS_COUNT; status++)
        broken += status != RUN_PENDING && status != RUN_RUNNING && status != RUN_SUCCESS ? r->counts[status] : 0;

    const struct resume_request request = {.only_checks = true};
    struct resume_plan plan = {.count = 0};
    struct error ignored; /* a resume reports it */
    const bool can_resume = broken > 0 && round_plan_resume(r, &request, &plan, &ignored) == STATUS_OK;
    write_flag(w, "can_resume", can_resume);

    char remedy[PROBLEM_REMEDY_SIZE];
    struct round_reader quiet = {.view = r->view, .scope = r->scope, .err = &ignored, .round = r->round};
    if (can_resume && retry_check_items(&quiet, &request, &plan, remedy) && remedy[0] != '\0') {
        char command[sizeof "chronosctl " + PROBLEM_REMEDY_SIZE];
        (void)snprintf(command, sizeof command, "chronosctl %s", remedy);
        json_member_string(w, "resume_command", command);
    }
    resume_plan_deinit(&plan);
}

static enum status write_graph(struct round_reader *r, struct graph *graph, struct json_writer *w)
{
    enum status status = begin_round(r, w);
    write_resume(r, w);
    graph_mark_critical(graph);
    begin_steps(w);
    for (uint32_t i = 0; i < graph->count && status == STATUS_OK; i++)
        status = write_step(r, graph, graph->nodes[i], w);
    end_steps(w, graph->is_truncated);
    return status;
}

enum status round_write(struct round_reader *r, struct json_writer *w)
{
    struct graph graph;
    graph_init(&graph, r->view, r->err);
    enum status status = round_survey(r, &graph);
    if (status == STATUS_OK)
        status = graph_sort(&graph);
    if (status == STATUS_OK)
        status = write_graph(r, &graph, w);
    graph_deinit(&graph);
    return status;
}

enum status round_write_brief(struct round_reader *r, bool with_steps, struct json_writer *w)
{
    struct shown_step step;
    uint64_t serial = 0;
    enum status status = begin_round(r, w);
    if (!with_steps) {
        json_object_end(w);
        return status;
    }
    begin_steps(w);
    for (uint32_t count = 0; status == STATUS_OK; count++) {
        status = state_next_step(r->view, &r->round, serial, &serial, &step.row, r->err);
        if (status != STATUS_OK || count == ROUND_LISTED_STEPS_MAX || (status = round_show_step(r, &step)) != STATUS_OK)
            break;
        (void)begin_step(r, serial, &step, 0, w);
        json_object_end(w);
    }
    end_steps(w, status == STATUS_OK);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- graphs without results --- */

/* Whether the round will lack this output of the job. One that is repeated gives its outputs or fails. */
static bool will_lack(struct round_reader *r, const struct resume_request *request, const struct resume_plan *plan,
                      uint64_t serial, const char *name)
{
    const struct resume_step *step = resume_plan_find(plan, serial);
    struct bytes outputs;
    struct value value;
    struct error ignored; /* the run reports a damaged row */
    for (uint32_t i = 0; i < request->mark_count; i++)
        if (request->marks[i].serial == serial)
            return !values_find(request->marks[i].outputs, name, &value);
    return (step == NULL || step->action == RESUME_KEEP) &&
           state_get_outputs(r->view, &r->round.id, serial, &outputs, &ignored) == STATUS_OK &&
           !values_find(outputs, name, &value);
}

void round_find_missing_outputs(struct round_reader *r, const struct resume_request *request,
                                const struct resume_plan *plan, uint64_t serial, struct buffer *ret)
{
    char text[JOB_NAME_TEXT_SIZE + 1 + VALUE_REFERENCE_NAME_MAX];
    struct job_spec spec, producer;
    struct job_row job;
    struct error ignored; /* likewise */
    struct id id;
    if (state_get_spec(r->view, serial, &spec, &ignored) != STATUS_OK || spec.rules.value_uses.size == 0)
        return;
    for (const char *use = NULL; (use = texts_next(spec.rules.value_uses, use)) != NULL;) {
        if (texts_have(spec.rules.optional_uses, use))
            continue;
        const char *dot = strrchr(use, '.');
        if (dot == NULL || !id_parse(JOB_ID_PREFIX, use, (size_t)(dot - use), &id) ||
            state_get_job(r->view, &id, &job, &ignored) != STATUS_OK || !scope_has_job(r->view, job.serial, r->scope) ||
            !will_lack(r, request, plan, job.serial, dot + 1) ||
            state_get_spec(r->view, job.serial, &producer, &ignored) != STATUS_OK)
            continue;
        (void)snprintf(text, sizeof text, "%s%.65s", producer.name, dot);
        texts_add(ret, text);
    }
}

static void write_missing(struct round_reader *r, const struct resume_request *request, const struct resume_plan *plan,
                          uint64_t serial, struct json_writer *w)
{
    struct job_spec spec;
    struct buffer names;
    struct error ignored; /* the run reports a damaged row */
    if (state_get_spec(r->view, serial, &spec, &ignored) != STATUS_OK || spec.rules.value_uses.size == 0)
        return;
    buffer_init(&names, ENTRY_SIZE_MAX);
    round_find_missing_outputs(r, request, plan, serial, &names);
    json_key(w, "missing_outputs");
    json_array_begin(w);
    for (const char *name = NULL; (name = texts_next(texts_of(&names), name)) != NULL;)
        json_string(w, name);
    json_array_end(w);
    buffer_deinit(&names);
}

enum status round_write_plan(struct round_reader *r, struct graph *graph, const struct resume_request *request,
                             const struct resume_plan *plan, struct json_writer *w)
{
    const enum status status = graph_sort(graph);
    json_object_begin(w);
    begin_steps(w);
    for (uint32_t i = 0; i < graph->count && status == STATUS_OK; i++) {
        const struct resume_step *step = resume_plan_find(plan, graph->nodes[i]->serial);
        (void)begin_job(r, graph->nodes[i]->serial, w);
        json_member_string(w, "action", resume_action_name(step != NULL ? step->action : RESUME_KEEP));
        json_member_bool(w, "changed", step != NULL && step->is_changed);
        if (step != NULL && step->action == RESUME_ITEMS)
            json_member_int(w, "items", step->item_count);
        if (step != NULL && (step->action == RESUME_RUN || step->action == RESUME_FOLLOW)) {
            write_flag(w, "only_missing", step->repeat != REPEAT_EVERYWHERE);
            write_flag(w, "has_newer_success", step->is_overtaken);
            write_missing(r, request, plan, step->serial, w);
        }
        json_object_end(w);
    }
    end_steps(w, graph->is_truncated);
    return status;
}

static enum status write_health(struct round_reader *r, const struct health_reader *reader, uint64_t serial,
                                struct json_writer *w)
{
    struct job_health health;
    TRY(job_health_read(reader, r->view, serial, &health, r->err));
    json_member_string(w, "health", health_name(health.state));
    return shown_state_append(reader, r->view, serial, &health, w->out, r->err);
}

static enum status write_job(struct round_reader *r, const struct health_reader *health, const struct graph *graph,
                             const struct graph_node *node, struct json_writer *w)
{
    struct job_marks marks = {.last_status = RUN_PENDING};
    const struct step_job job = begin_job(r, node->serial, w);
    enum status status = job.is_there ? state_get_marks(r->view, node->serial, &marks, r->err) : STATUS_OK;
    graph_write_parents(graph, node, w);
    write_flag(w, "needs_approval", job.needs_approval);
    write_flag(w, "gathers", job.gathers);
    TRY(write_per_item(r, node->serial, w));
    if (job.is_there) {
        json_member_bool(w, "enabled", job.is_enabled);
        json_member_string(w, "last_status",
                           marks.last_status != RUN_PENDING ? run_status_name(marks.last_status) : NULL);
    }
    if (status == STATUS_OK && job.is_there && health != NULL)
        status = write_health(r, health, node->serial, w);
    json_object_end(w);
    return status;
}

enum status pipeline_write_steps(struct round_reader *r, const struct health_reader *health, const struct graph *graph,
                                 uint32_t most, struct json_writer *w)
{
    enum status status = STATUS_OK;
    begin_steps(w);
    for (uint32_t i = 0; i < graph->count && i < most && status == STATUS_OK; i++)
        status = write_job(r, health, graph, graph->nodes[i], w);
    json_array_end(w);
    json_member_bool(w, "is_truncated", graph->is_truncated || graph->count > most);
    return status;
}

enum status pipeline_write(struct round_reader *r, uint64_t serial, struct json_writer *w)
{
    struct graph graph;
    graph_init(&graph, r->view, r->err);
    enum status status = graph_add_connected(&graph, serial);
    if (status == STATUS_OK)
        status = graph_sort(&graph);
    json_object_begin(w);
    if (status == STATUS_OK)
        status = pipeline_write_steps(r, NULL, &graph, GRAPH_JOBS_MAX, w);
    json_object_end(w);
    graph_deinit(&graph);
    return status;
}
