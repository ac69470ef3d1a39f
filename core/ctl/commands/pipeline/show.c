/* pipeline list and get. */
#include <inttypes.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/shown.h"
#include "ctl/commands/pipeline/pipelines.h"
#include "ctl/commands/problem/problems.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { CELL_WIDTH_MAX = 60, PARENTS_NAMED = 4 };

int pipeline_get(struct invocation *invocation, cJSON **ret)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "pipelines", reference, NULL);
    code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    return code;
}

static void show_name(struct invocation *invocation, const cJSON *pipeline)
{
    const char *name = json_get_text(pipeline, "name");
    text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
}

/* --- cells --- */

static void append_switched(const cJSON *pipeline, const char *member, const char *word, struct buffer *out)
{
    const int64_t count = json_get_int(pipeline, member, 0);
    if (count == 0)
        return;
    buffer_append_string(out, out->size > 0 ? ", " : "");
    if (count < json_get_int(pipeline, "step_count", 0))
        buffer_appendf(out, "%" PRId64 " step%s ", count, count == 1 ? "" : "s");
    buffer_append_string(out, word);
}

/* "2 problems, paused", "1 step disabled", "ok" */
static void append_state(const cJSON *pipeline, struct buffer *out)
{
    const int64_t problems = json_get_int(pipeline, "problem_count", 0);
    if (problems > 0)
        buffer_appendf(out, "%" PRId64 " problem%s", problems, problems == 1 ? "" : "s");
    append_switched(pipeline, "paused_steps", "paused", out);
    append_switched(pipeline, "disabled_steps", "disabled", out);
    buffer_append_string(out, out->size == 0 ? "ok" : "");
    append_switched(pipeline, "hidden_steps", "hidden", out);
}

static void cell_state(struct cell *cell)
{
    append_state(cell->object, cell->text);
    if (json_get_int(cell->object, "problem_count", 0) > 0)
        cell->style = CELL_BAD;
    else
        cell->style = cell->text->size == strlen("ok") ? CELL_GOOD : CELL_FAINT;
}

/* The status of a due time's only round, or "1 failed, 999 success". */
static void put_result(struct cell *cell, const cJSON *due_time)
{
    const cJSON *counts = json_get(due_time, "counts"), *round = json_get(due_time, "round");
    const char *status = json_get_text(round, "status");
    cell->style = show_status_style(status);
    if (cJSON_GetArraySize(counts) == 1 && counts->child->valueint == 1)
        buffer_append_string(cell->text, status);
    else
        step_counts_append(counts, cell->text);
    buffer_append_string(cell->text, json_has_string(round, "reason", "approval") ? ", waits for approval" : "");
}

static void cell_due_result(struct cell *cell)
{
    put_result(cell, cell->object);
}

static void cell_newest_result(struct cell *cell)
{
    put_result(cell, cJSON_GetArrayItem(cell_value(cell), 0));
}

static void cell_newest_time(struct cell *cell)
{
    cell_put_time(cell, json_get_string(json_get(cJSON_GetArrayItem(cell_value(cell), 0), "round"), "scheduled_time"));
}

static void cell_history(struct cell *cell)
{
    if (cell->invocation->for_people && cJSON_GetArraySize(cell_value(cell)) > 0) {
        int successes = 0;
        const cJSON *due_time;
        cJSON_ArrayForEach(due_time, cell_value(cell))
            successes += json_has_string(json_get(due_time, "round"), "status", "success");
        if (cJSON_GetArraySize(cell_value(cell)) > 1) /* A single result has its own column. */
            buffer_appendf(cell->text, "%d of the last %d runs succeeded", successes,
                           cJSON_GetArraySize(cell_value(cell)));
        return;
    }

    for (int i = cJSON_GetArraySize(cell_value(cell)); i-- > 0;)
        buffer_append_string(cell->text, step_symbol(json_get(cJSON_GetArrayItem(cell_value(cell), i), "round")));
}

static void cell_worst_problem(struct cell *cell)
{
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    cell_put(cell, CELL_PLAIN,
             problem_words(cell->invocation, cJSON_GetArrayItem(cell_value(cell), 0), "subject", &room));
}

static void cell_values(struct cell *cell)
{
    step_values_append(cell_value(cell), cell->text);
}

/* --- list --- */

static int show_list(struct invocation *invocation, struct row_list *pipelines)
{
    static const struct column columns[] = {
        {"NAME", .header_for_people = "PIPELINE", .member = "name"},
        {"STEPS", .header_for_people = "JOBS", .member = "step_count", .write = cell_count},
        {"STATE", .write = cell_state},
        {"NEXT", .header_for_people = "NEXT RUN", .member = "next_run", .write = cell_time},
        {"LAST", .header_for_people = "LAST RUN", .member = "recent", .write = cell_newest_time},
        {"RESULT", .header_for_people = "LAST RESULT", .member = "recent", .write = cell_newest_result},
        {"ROUNDS", .header_for_people = "HISTORY", .member = "recent", .write = cell_history, .usual = "-"},
        {"PROBLEM", .member = "problems", .write = cell_worst_problem, .usual = "-"},
        END_OF_COLUMNS,
    };
    if (invocation->for_people)
        say_line(invocation, "A pipeline is a job together with the jobs that depend on it.");
    return listing_show_list(invocation, (struct layout){.columns = columns, .cell_width_max = CELL_WIDTH_MAX},
                             pipelines);
}

static int run_pipeline_list(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    auto_row_list struct row_list pipelines = {.member = "pipelines"};
    struct buffer path;
    api_path(&path, "pipelines", NULL, NULL);
    if (arguments_has(arguments, "step"))
        query_append(&path, "q", arguments_text(arguments, "step"));
    if (arguments_switch(arguments, "problems", false))
        query_append(&path, "problems", "true");
    const int code = row_list_read(invocation, path.data, arguments_number(arguments, "limit", 0), &pipelines);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, &pipelines, "name");
    return show_list(invocation, &pipelines);
}

/* --- get --- */

static void show_heading(struct invocation *invocation, const cJSON *pipeline)
{
    struct buffer state, line;
    buffer_init(&state, CELL_TEXT_MAX);
    buffer_init(&line, CELL_TEXT_MAX);
    append_state(pipeline, &state);
    buffer_appendf(&line, "pipeline \"%s\": %" PRId64 " steps, %s", json_get_text(pipeline, "name"),
                   json_get_int(pipeline, "step_count", 0), state.size > 0 ? state.data : "");
    const char *next_run = json_get_string(pipeline, "next_run");
    if (next_run != NULL) {
        buffer_append_string(&line, "; next due ");
        append_exact_time(invocation, next_run, &line);
    }
    say_line(invocation, "%s", line.size > 0 ? line.data : "");
    buffer_append_char(&invocation->out, '\n');
    buffer_deinit(&state);
    buffer_deinit(&line);
}

/* The layout's argument is the drawn_steps. */
static void cell_parents(struct cell *cell)
{
    const struct drawn_steps *steps = cell->arg;
    const cJSON *parent;
    int named = 0;
    cJSON_ArrayForEach(parent, cell_value(cell))
        if (parent->valueint >= 0 && (uint32_t)parent->valueint < steps->count &&
            (named++ < PARENTS_NAMED || cell->is_wide))
            buffer_appendf(cell->text, "%s%s", named > 1 ? ", " : "", steps->items[parent->valueint].name);
    if (named > PARENTS_NAMED && !cell->is_wide)
        buffer_appendf(cell->text, " and %d more", named - PARENTS_NAMED);
}

static void cell_runs(struct cell *cell)
{
    if (json_has_true(cell->object, "per_item"))
        buffer_append_string(cell->text, "for each item");
    else
        buffer_append_string(cell->text, json_has_true(cell->object, "gathers") ? "once, after all items" : "once");
}

static bool has_items(const cJSON *pipeline)
{
    const cJSON *step;
    cJSON_ArrayForEach(step, json_get(pipeline, "steps"))
        if (json_has_true(step, "per_item"))
            return true;
    return false;
}

static void cell_health(struct cell *cell)
{
    if (json_get(cell->object, "shown") == NULL) { /* a hidden step, or a node of release 0.9 */
        cell_status(cell);
        return;
    }

    const struct shown_health shown = shown_health_of(cell->object);
    cell_put(cell, shown.style, complain_is_for_people() ? shown.word : shown.state);
}

static int show_steps(struct invocation *invocation, const cJSON *pipeline)
{
    static const struct column columns[] = {
        {"STEP", .write = cell_step_name},
        {"HEALTH", .member = "health", .write = cell_health},
        {"AFTER", .member = "parents", .write = cell_parents},
        {"RUNS", .write = cell_runs, .shown = SHOWN_IF_WANTED},
        END_OF_COLUMNS,
    };
    struct drawn_steps steps;
    const struct layout layout = {.columns = columns, .wants_optional = has_items(pipeline), .arg = &steps};
    const int code = drawn_steps_init(&steps, pipeline, invocation->now_ms)
                         ? listing_show(invocation, layout, json_get(pipeline, "steps"))
                         : complain_no_memory();
    drawn_steps_deinit(&steps);
    return code;
}

/* Scripts read the exact time. */
static void cell_due_time(struct cell *cell)
{
    if (cell->invocation->for_people)
        cell_time(cell);
    else
        cell_string(cell);
}

static int show_recent(struct invocation *invocation, const cJSON *recent)
{
    static const struct column columns[] = {
        {"DUE", .header_for_people = "TIME", .within = "round", .member = "scheduled_time", .write = cell_due_time},
        {"RESULT", .write = cell_due_result},
        {"ROUND", .within = "round", .member = "id"},
        {"DURATION", .within = "round", .write = cell_elapsed},
        {"PARAMETERS", .within = "round", .member = "params", .write = cell_values},
        END_OF_COLUMNS,
    };
    buffer_append_string(&invocation->out, cJSON_GetArraySize(recent) > 0 ? "\n" : "\nit has no round yet\n");
    if (cJSON_GetArraySize(recent) == 0)
        return EXIT_CODE_OK;
    return listing_show(invocation, (struct layout){.columns = columns, .cell_width_max = CELL_WIDTH_MAX}, recent);
}

static int show_pipeline(struct invocation *invocation, cJSON *pipeline)
{
    show_heading(invocation, pipeline);
    int code = show_steps(invocation, pipeline);
    if (code == EXIT_CODE_OK)
        code = show_recent(invocation, json_get(pipeline, "recent"));
    if (code != EXIT_CODE_OK)
        return code;
    /* With this member it has the form of a page of problems. */
    if (cJSON_AddNumberToObject(pipeline, "total", (double)json_get_int(pipeline, "problem_count", 0)) == NULL)
        return complain_no_memory();
    problems_append(invocation, pipeline, NULL, &invocation->out);
    return EXIT_CODE_OK;
}

static int run_pipeline_get(struct invocation *invocation)
{
    cJSON *pipeline;
    int code = pipeline_get(invocation, &pipeline);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_TABLE)
        code = show_pipeline(invocation, pipeline);
    else if (invocation->format != FORMAT_NAME)
        code = invocation_show(invocation, pipeline);
    else
        show_name(invocation, pipeline);
    cJSON_Delete(pipeline);
    return code;
}

/* --- flags and help --- */

static const struct flag list_flags[] = {
    {"problems", 0, FLAG_SWITCH, NULL, "only pipelines with an open problem"},
    {"step", 0, FLAG_TEXT, "TEXT", "only pipelines with a step whose name contains this"},
    {"limit", 0, FLAG_NUMBER, "N", "show at most N pipelines"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_pipeline_list = {
    .group = "pipeline",
    .name = "list",
    .operands = "",
    .flags = list_flags,
    .run = run_pipeline_list,
    .summary = "List pipelines with their next due time, last rounds and problems",
    .examples = "chronosctl pipeline list --problems\n",
    .details = "ROUNDS has a mark for the worst round of each due time, the newest at the right.\n",
};

const struct command command_pipeline_get = {
    .group = "pipeline",
    .name = "get",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = wide_flags,
    .run = run_pipeline_get,
    .summary = "Show the steps, last rounds and problems of a pipeline",
    .examples = "chronosctl pipeline get extract\n",
    .details = "If a due time has several rounds, the worst round is shown. chronosctl round get draws a round.\n",
};
