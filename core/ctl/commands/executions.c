/* Commands for runs: list, get, cancel. */
#include "ctl/commands/executions.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "ctl/commands/round/hook_names.h"
#include "ctl/commands/round/inputs.h"
#include "ctl/commands/run_view.h"
#include "ctl/terminal/result.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "ctl/arguments/when.h"
#include "ctl/client/default_limit.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "ctl/client/newest_run.h"
#include "ctl/commands/selection.h"
#include "ctl/terminal/output.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

enum {
    LIST_DEFAULT = 50,
    CELL_WIDTH_MAX = 60,
    BODY_MAX = 1 << 20,
    POLL_FIRST_MS = 100,
    POLL_LAST_MS = 1000,
    MUCH_LATER_MS = 600000
};

bool is_terminal(const cJSON *execution)
{
    static const char *const open[] = {"pending", "running", NULL};
    const char *status = json_get_string(execution, "status");
    for (size_t i = 0; status != NULL && open[i] != NULL; i++)
        if (strcmp(status, open[i]) == 0)
            return false;
    return true;
}

int64_t poll_pause(int64_t last_ms)
{
    int64_t ms = last_ms == 0 ? POLL_FIRST_MS : last_ms * 2 < POLL_LAST_MS ? last_ms * 2 : POLL_LAST_MS;
    struct timespec time = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
    (void)nanosleep(&time, NULL); /* an early wake-up only asks a little early */
    return ms;
}

static void append_number(struct buffer *path, const char *name, int64_t value)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRId64, value);
    query_append(path, name, number);
}

void append_host_filter(const struct invocation *invocation, struct buffer *path)
{
    if (arguments_has(&invocation->arguments, "host"))
        query_append(path, "host", arguments_text(&invocation->arguments, "host"));
}

enum status follow_output(struct invocation *invocation, const char *id, int64_t attempt, int64_t offset,
                          bool (*piece)(void *arg, const char *data, size_t size), bool (*is_over)(void *arg),
                          void *arg)
{
    struct buffer path;
    struct response response;
    struct error ignored; /* the next request of the caller fails too, and reports it */
    api_path(&path, "executions", id, "/output?follow=true");
    append_number(&path, "offset", offset);
    append_host_filter(invocation, &path);
    if (attempt > 0)
        append_number(&path, "attempt", attempt);
    const struct request request = {
        .method = "GET", .path = path.data, .piece = piece, .piece_arg = arg, .is_over = is_over};
    enum status status = client_call(invocation->client, &request, &response, &ignored);
    buffer_deinit(&path);
    if (status != STATUS_OK)
        return status;
    if (response.status == 503) /* the node with the output cannot be reached */
        status = STATUS_IO;
    else if (response.status != 200)
        status = STATUS_NOT_IMPLEMENTED; /* the caller polls instead, which reports a lasting refusal */
    response_deinit(&response);
    return status;
}

int get_execution(struct invocation *invocation, const char *id, cJSON **ret)
{
    struct buffer path;
    api_path(&path, "executions", id, NULL);
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    return code;
}

/* --- list --- */

int append_time_filter(struct invocation *invocation, const char *flag, struct buffer *path, int64_t *ret_ms)
{
    const char *text = arguments_text(&invocation->arguments, flag);
    char exact[TIME_TEXT_SIZE];
    struct when_zone zone;
    struct when when;
    struct error err;
    if (text == NULL)
        return EXIT_CODE_OK;
    when_zone_open(NULL, &zone);
    enum status status = when_parse(text, zone.zone, invocation->now_ms, WHEN_PAST, &when, &err);
    when_zone_close(&zone);
    if (status != STATUS_OK)
        return complain_usage("--%s: %s", flag, err.message);
    time_format(when.at_ms, exact);
    query_append(path, flag, exact);
    *ret_ms = when.at_ms;
    return EXIT_CODE_OK;
}

static void append_param_filters(const struct arguments *arguments, struct buffer *path)
{
    size_t cursor = 0;
    const char *param;
    while ((param = arguments_next(arguments, "param", &cursor)) != NULL)
        query_append(path, "param", param);
}

static int list_path(struct invocation *invocation, struct buffer *path)
{
    static const char *const same[] = {"trigger", "reason", "node", "round", "call"};
    const struct arguments *arguments = &invocation->arguments;
    char job[REFERENCE_SIZE];
    int64_t since_ms = INT64_MIN, until_ms = INT64_MAX;
    int code = EXIT_CODE_OK;
    api_path(path, "executions", NULL, NULL);
    if (arguments_has(arguments, "job")) {
        code = resolve_job(invocation, arguments_text(arguments, "job"), job);
        if (code == EXIT_CODE_OK)
            query_append(path, "job", job);
    }
    selection_query(arguments, "status", "status", path);
    if (arguments_switch(arguments, "unusual", false))
        query_append(path, "unusual", "true");
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++)
        if (arguments_has(arguments, same[i]))
            query_append(path, same[i], arguments_text(arguments, same[i]));
    append_param_filters(arguments, path);
    if (invocation->format == FORMAT_CSV && arguments_switch(arguments, "wide", false))
        query_append(path, "params_column", "true");
    if (code == EXIT_CODE_OK)
        code = append_tag_filters(invocation, path);
    if (code == EXIT_CODE_OK)
        code = append_time_filter(invocation, "since", path, &since_ms);
    if (code == EXIT_CODE_OK)
        code = append_time_filter(invocation, "until", path, &until_ms);
    if (code == EXIT_CODE_OK && since_ms > until_ms)
        code = complain_usage("--since is later than --until");
    return code;
}

void cell_elapsed(struct cell *cell)
{
    char text[RELATIVE_TEXT_SIZE];
    const int64_t now_ms = cell->invocation->now_ms;
    int64_t ms = json_get_int(cell->object, "duration_ms", -1), started_ms;
    if (ms < 0 && json_has_string(cell->object, "status", "running") &&
        json_get_time(cell->object, "started_at", &started_ms))
        ms = now_ms > started_ms ? now_ms - started_ms : 0;
    if (ms < 0)
        return;
    show_elapsed(ms, text);
    buffer_append_string(cell->text, text);
}

void cell_machine(struct cell *cell)
{
    const char *host = json_get_string(cell->object, "host");
    buffer_append_string(cell->text, host != NULL ? host : json_get_text(cell->object, "node_id"));
}

static void append_wait(const cJSON *wait, struct buffer *out)
{
    buffer_append_string(out, "waits for ");
    append_lock_wait(wait, out);
}

void append_run_error(const char *error, const char *status, struct buffer *out)
{
    const size_t size = strlen(status);
    const bool repeats = strncmp(error, status, size) == 0 && strncmp(error + size, ": ", 2) == 0;
    buffer_appendf(out, ", %s", repeats ? error + size + 2 : error);
}

/* Scripts read this form, so it has the codes of reasons and causes, and must not change. */
static void append_outcome(const cJSON *execution, struct buffer *out)
{
    const char *error = json_get_string(execution, "error"), *reason = json_get_string(execution, "reason");
    const char *host = json_get_string(execution, "host"), *cause = json_get_string(execution, "cause");
    const char *why = json_get_string(execution, "waiting_for");
    int64_t exit_code = json_get_int(execution, "exit_code", -1),
            status_code = json_get_int(execution, "status_code", -1);
    if (cJSON_HasObjectItem(execution, "waits_for"))
        append_wait(json_get(execution, "waits_for"), out);
    else if (cJSON_HasObjectItem(execution, "waits_behind"))
        buffer_appendf(out, "waiting for the earlier run %s", json_get_text(execution, "waits_behind"));
    else if (json_has_true(execution, "detached"))
        buffer_appendf(out, "detached: %s", why != NULL ? why : "waits for a node to attach");
    else if (json_get_string(execution, "awaited_node") != NULL)
        buffer_appendf(out, "%s; waits %s", json_get_text(execution, "reason"),
                       json_get_text(execution, "waiting_for"));
    else if (why != NULL)
        buffer_appendf(out, "waits: %s", why);
    else if (cause != NULL)
        buffer_appendf(out, "%s%s%s", cause, error != NULL ? ": " : "", error != NULL ? error : "");
    else if (json_has_string(execution, "status", "lost") && json_has_string(execution, "reason", "host_lost") &&
             host != NULL)
        buffer_appendf(out, "unknown on %s (host_lost)", host);
    else if (error != NULL)
        buffer_append_string(out, error);
    else if (json_get_int(rollout_counts(execution), "total", 0) > 0)
        rollout_append_counts(rollout_counts(execution), out);
    else if (reason != NULL)
        buffer_append_string(out, reason);
    else if (status_code >= 0)
        buffer_appendf(out, "HTTP %" PRId64, status_code);
    else if (exit_code >= 0)
        buffer_appendf(out, "exit %" PRId64 "%s", exit_code,
                       json_has_true(execution, "output_lost") ? ", output lost" : "");
}

/* On a terminal, a reason appears in words. Errors, counts and the ID of an earlier run say more than those. */
static bool shows_reason_in_words(const struct cell *cell)
{
    const cJSON *run = cell->object;
    if (!cell->invocation->out_is_terminal || json_get_string(run, "reason") == NULL)
        return false;

    const bool says_more =
        json_get_string(run, "error") != NULL || rollout_counts(run) != NULL || json_get(run, "waits_behind") != NULL;
    return !says_more;
}

void cell_result(struct cell *cell)
{
    const cJSON *execution = cell->object, *deadline = json_get(execution, "deadline");
    const char *unusual = json_get_string(execution, "unusual");
    const bool is_missed = json_has_string(deadline, "state", "missed");
    const bool is_well =
        json_has_string(execution, "status", "success") || json_has_string(execution, "status", "running");
    if (unusual != NULL) {
        cell->style = CELL_BUSY;
        buffer_appendf(cell->text, "unusual: %s%s", unusual, is_missed ? "; deadline missed" : "");
    } else if (is_well && (is_missed || json_has_string(deadline, "state", "at_risk"))) {
        cell_put(cell, CELL_BAD, is_missed ? "deadline missed" : "deadline at risk");
    } else if (json_get_string(execution, "warning") != NULL) {
        cell->style = CELL_BUSY;
        buffer_appendf(cell->text, "warning: %s", json_get_string(execution, "warning"));
    } else if (shows_reason_in_words(cell)) {
        result_append_detail(execution, cell->text);
    } else {
        append_outcome(execution, cell->text);
    }

    const char *note = json_get_string(execution, "placement_note");
    if (note != NULL && strstr(json_get_text(execution, "error"), note) == NULL) /* it shows the text once */
        buffer_appendf(cell->text, "%s%s", cell->text->size > 0 ? "; " : "", note);

    const char *late_result = json_get_string(execution, "late_result");
    if (late_result != NULL)
        buffer_appendf(cell->text, "%s%s", cell->text->size > 0 ? "; " : "", late_result);
}

/* A replay and its dependents have the due time of an old run. */
static void cell_scheduled(struct cell *cell)
{
    char due[RELATIVE_TEXT_SIZE], began[RELATIVE_TEXT_SIZE];
    int64_t due_ms, began_ms;
    cell_time(cell);
    if (cell->is_wide || !json_get_time(cell->object, cell->member, &due_ms) ||
        !json_get_time(cell->object, "started_at", &began_ms) || began_ms - due_ms < MUCH_LATER_MS)
        return;
    show_relative(due_ms, cell->invocation->now_ms, due);
    show_relative(began_ms, cell->invocation->now_ms, began);
    if (strcmp(due, began) != 0)
        buffer_appendf(cell->text, ", began %s", began);
}

void cell_trigger(struct cell *cell)
{
    const char *key = json_get_string(json_get(cell->object, "call"), "key");
    cell_string(cell);
    if (key != NULL && json_has_string(cell->object, cell->member, "call"))
        buffer_appendf(cell->text, " %s", key);
}

static bool differ_in_values(struct row_list *runs)
{
    auto_json cJSON *first = NULL;
    cJSON *run;
    ROW_LIST_EACH_WITH(run, runs, FIELD_NAMES("params")) {
        const cJSON *params = json_get(run, "params");
        if (first == NULL)
            first = cJSON_DetachItemFromObjectCaseSensitive(run, "params");
        else if (params != NULL && !cJSON_Compare(first, params, true))
            return true;
    }
    return false;
}

/* In the last column, so that the others keep their places. */
static void cell_result_and_values(struct cell *cell)
{
    const bool *shows_values = cell->arg;
    if (*shows_values && json_get(cell->object, "params") != NULL) {
        buffer_append_char(cell->text, '(');
        step_values_append(json_get(cell->object, "params"), cell->text);
        buffer_append_string(cell->text, ") ");
    }
    cell_result(cell);
}

int show_executions(struct invocation *invocation, struct row_list *rows)
{
    static const struct column columns[] = {
        {"ID", .member = "id"},
        {"JOB", .member = "job_name"},
        {"SCHEDULED", .member = "scheduled_time", .write = cell_scheduled},
        {"TRIGGER", .member = "trigger", .write = cell_trigger},
        {"STATUS", .member = "status", .write = cell_status},
        {"DURATION", .write = cell_elapsed},
        {"ATTEMPTS", .member = "attempts", .write = cell_length, .shown = SHOWN_IF_WIDE},
        {"NODE", .write = cell_machine, .shown = SHOWN_IF_WIDE},
        {"STARTED", .member = "started_at", .write = cell_time, .shown = SHOWN_IF_WIDE},
        {"COMPLETED", .member = "completed_at", .write = cell_time, .shown = SHOWN_IF_WIDE},
        {"RESULT", .write = cell_result_and_values},
        END_OF_COLUMNS,
    };
    const bool shows_values = differ_in_values(rows);
    if (invocation->for_people)
        return run_view_list(invocation, rows, shows_values);
    const struct layout layout = {.columns = columns, .cell_width_max = CELL_WIDTH_MAX, .arg = &shows_values};
    return listing_show_list(invocation, layout, rows);
}

static void append_id(struct invocation *invocation, const cJSON *execution)
{
    const char *id = json_get_string(execution, "id");
    id = id != NULL ? id : "?";
    text_append_safe(&invocation->out, id, strlen(id), TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
}

/* --- as CSV --- */

/* Appends a page without its first line, unless it is the first page. *ret_rows: its runs. */
static void append_csv(struct invocation *invocation, const struct response *response, bool is_first, int64_t *ret_rows)
{
    const char *text = response->body.data != NULL ? response->body.data : "", *end = strchr(text, '\n');
    size_t head = end != NULL ? (size_t)(end - text) + 1 : 0;
    *ret_rows = 0;
    for (const char *at = text + head; (at = strchr(at, '\n')) != NULL; at++)
        ++*ret_rows;
    head = is_first ? 0 : head;
    buffer_append(&invocation->out, text + head, response->body.size - head);
    invocation_hold(invocation);
}

/* The server writes the lines: it knows which texts a spreadsheet would take for formulas. */
static int export_csv(struct invocation *invocation, const char *path, int64_t left)
{
    char cursor[sizeof((struct response *)0)->next_cursor] = "";
    bool is_first = true;
    int code = EXIT_CODE_OK;
    do {
        struct buffer page;
        struct response response;
        int64_t rows = 0;
        buffer_init(&page, PATH_BYTES_MAX);
        buffer_append_string(&page, path);
        append_number(&page, "limit", left < LIST_PAGE ? left : LIST_PAGE);
        if (cursor[0] != '\0')
            query_append(&page, "cursor", cursor);
        code = page.failed != STATUS_OK
                   ? complain_usage("the filters are too long")
                   : rest_call(invocation, NULL,
                               &(struct request){.method = "GET", .path = page.data, .accept = "text/csv"}, &response);
        buffer_deinit(&page);
        if (code != EXIT_CODE_OK)
            return invocation_discard_if_failed(invocation, code);
        append_csv(invocation, &response, is_first, &rows);
        memcpy(cursor, response.next_cursor, sizeof cursor);
        response_deinit(&response);
        is_first = false;
        left -= rows;
    } while (left > 0 && cursor[0] != '\0');
    if (default_limit_has_cut(invocation, path, "executions", cursor))
        code = default_limit_report(invocation, LIST_DEFAULT);
    return code;
}

/* Only if the list reaches back to the runs that retention has deleted. */
static void note_deleted_runs(struct row_list *runs)
{
    int64_t since_ms, at_ms;
    if (!json_get_time(runs->summary, "complete_since", &since_ms))
        return;

    bool is_reached = true;
    const cJSON *run;
    if (row_list_cursor(runs) != NULL) {
        is_reached = false;
        ROW_LIST_EACH_WITH(run, runs, FIELD_NAMES("scheduled_time")) /* The last one is the oldest. */
            is_reached = json_get_time(run, "scheduled_time", &at_ms) && at_ms < since_ms;
    }

    char time[TIME_TEXT_SIZE];
    time_format(since_ms, time);
    if (is_reached)
        inform("the list is complete only from %.10s %.8s UTC on; retention has deleted earlier runs", time, time + 11);
}

static int run_execution_list(struct invocation *invocation)
{
    const int64_t limit = arguments_number(&invocation->arguments, "limit", LIST_DEFAULT);
    auto_buffer struct buffer path = {.data = NULL};
    int code = list_path(invocation, &path);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_CSV)
        return export_csv(invocation, path.data, limit);

    auto_row_list struct row_list runs = {.member = "executions"};
    code = row_list_read(invocation, path.data, limit, &runs);
    if (code != EXIT_CODE_OK)
        return code;

    const bool is_cut = default_limit_has_cut(invocation, path.data, "executions", row_list_cursor(&runs));
    const bool is_table = invocation->format == FORMAT_TABLE;
    code = is_table ? show_executions(invocation, &runs) : row_list_print(invocation, &runs, "id");
    if (code == EXIT_CODE_OK && is_cut)
        code = default_limit_report(invocation, LIST_DEFAULT);
    if (!is_table)
        return code;

    note_deleted_runs(&runs);
    if (runs.count == 0 && arguments_has(&invocation->arguments, "call"))
        complain(NULL, "no run matches; retention may have deleted it, or hook.key gave the call another key. "
                       "`chronosctl call get JOB KEY` shows a call that waits or has failed");
    return code;
}

/* --- one --- */

static void cell_attempt_time(struct cell *cell)
{
    if (cell->invocation->for_people)
        cell_time(cell);
    else
        cell_string(cell);
}

/* Explains a gap in the numbers of the attempts, if there is one. */
static void explain_attempt_gap(struct invocation *invocation, const cJSON *attempts)
{
    const int count = cJSON_GetArraySize(attempts);
    const int64_t first = json_get_int(attempts->child, "attempt", 1);
    const int64_t last = json_get_int(cJSON_GetArrayItem(attempts, count - 1), "attempt", 1);
    if (last - first < count)
        return;

    if (count >= ATTEMPTS_KEPT)
        buffer_appendf(&invocation->out, "A run keeps only its first attempt and the last %d.\n", count - 1);
    else
        buffer_append_string(&invocation->out,
                             "A missing attempt did not start, because the run returned to the queue.\n");
}

static void append_attempts(struct invocation *invocation, const cJSON *attempts)
{
    static const struct column columns[] = {
        {"ATTEMPT", .member = "attempt", .write = cell_count},
        {"NODE", .member = "node_id"},
        {"STARTED", .member = "started_at", .write = cell_attempt_time},
        {"COMPLETED", .member = "completed_at", .write = cell_attempt_time},
        {"OUTCOME", .header_for_people = "RESULT", .member = "outcome", .write = cell_status},
        {"RESULT", .header_for_people = "DETAILS", .write = cell_result},
        END_OF_COLUMNS,
    };
    (void)listing_show(invocation, (struct layout){.columns = columns}, attempts); /* a lack of memory shows in `out` */
    if (json_get_int(attempts->child, "attempt", 1) > 1)
        buffer_append_string(
            &invocation->out,
            "Earlier attempts did not start: the run returned to the queue, for example because of a pause or a "
            "restart.\n");
    explain_attempt_gap(invocation, attempts);
}

/* One line for each parameter, output or option. With `run`, the list has its inputs. */
static void append_values(struct invocation *invocation, const cJSON *values, const cJSON *run)
{
    const cJSON *value;
    struct buffer text;
    buffer_init(&text, BODY_MAX);
    cJSON_ArrayForEach(value, values) {
        buffer_clear(&text);
        if (run != NULL)
            run_input_append(run, value, &text);
        else
            step_value_append(value, &text);
        append_member_line(invocation, values->string, value == values->child, text.data);
    }
    buffer_deinit(&text);
}

/* The name stands for the job's id, and a run that begins its round is the round's id. */
static bool says_nothing(const cJSON *execution, const cJSON *member)
{
    return cJSON_IsNull(member) ||
           (strcmp(member->string, "job_id") == 0 && json_get_string(execution, "job_name") != NULL) ||
           (strcmp(member->string, "round") == 0 && cJSON_Compare(member, json_get(execution, "id"), true)) ||
           (strcmp(member->string, "output_truncated") == 0 && cJSON_IsFalse(member));
}

static void describe_execution(struct invocation *invocation, const cJSON *execution)
{
    const cJSON *member, *attempts = json_get(execution, "attempts");
    const char *output = json_get_string(execution, "output");
    struct card card;
    run_view_begin(invocation, &card, execution);
    cJSON_ArrayForEach(member, execution) {
        if (run_view_covers(member->string))
            continue;
        if (strcmp(member->string, "params") == 0 || strcmp(member->string, "outputs") == 0 ||
            strcmp(member->string, "late_outputs") == 0 || strcmp(member->string, "config") == 0)
            append_values(invocation, member, NULL);
        else if (strcmp(member->string, "attempts") != 0 && strcmp(member->string, "output") != 0 &&
                 !says_nothing(execution, member) && strcmp(member->string, "absent_nodes") != 0 &&
                 strcmp(member->string, "variables") != 0) /* the inputs have them */
            append_member(invocation, member);
    }
    append_values(invocation, run_inputs(execution), execution);
    card_end(invocation);
    const bool card_has_attempt =
        is_terminal(execution) && cJSON_GetArraySize(attempts) == 1 && json_get_int(attempts->child, "attempt", 1) == 1;
    if (cJSON_GetArraySize(attempts) > 0 && !card_has_attempt) {
        buffer_append_char(&invocation->out, '\n');
        append_attempts(invocation, attempts);
    }
    if (output == NULL || *output == '\0')
        return;
    buffer_append_string(&invocation->out, "\nOutput:\n");
    output_append(&invocation->out, output, strlen(output), invocation->colour);
    if (output[strlen(output) - 1] != '\n')
        buffer_append_char(&invocation->out, '\n');
}

static int show_execution(struct invocation *invocation, const cJSON *execution)
{
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, execution);
    if (invocation->format == FORMAT_NAME)
        append_id(invocation, execution);
    else
        describe_execution(invocation, execution);
    return EXIT_CODE_OK;
}

static int run_execution_get(struct invocation *invocation)
{
    char id[REFERENCE_SIZE];
    cJSON *execution;
    int code = resolve_execution(invocation, invocation->arguments.operands[0], id);
    if (code == EXIT_CODE_OK)
        code = get_execution(invocation, id, &execution);
    if (code != EXIT_CODE_OK)
        return code;
    hook_names_insert(invocation, execution);
    code = show_execution(invocation, execution);
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE && rollout_counts(execution) != NULL)
        code = rollout_describe(invocation, execution);
    cJSON_Delete(execution);
    return code;
}

int show_execution_done(struct invocation *invocation, const cJSON *execution, const char *what)
{
    if (invocation->format != FORMAT_TABLE)
        return show_execution(invocation, execution);
    run_view_change(invocation, execution, what);
    return EXIT_CODE_OK;
}

static int cancel_execution(struct invocation *invocation, const char *text)
{
    char id[REFERENCE_SIZE];
    struct buffer path;
    cJSON *execution;
    int code = resolve_run(invocation, text, RUN_CHOICE_OPEN, id);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "executions", id, "/cancel");
    code = rest_json(invocation, NULL, &(struct request){.method = "POST", .path = path.data, .once = true}, &execution,
                     NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    const bool has_unknown =
        json_get_int(rollout_counts(execution), "unknown", 0) > 0 || json_has_string(execution, "reason", "host_lost");
    code = show_execution_done(invocation, execution,
                               !is_terminal(execution) ? "is being cancelled"
                               : has_unknown           ? "will be cancelled on each lost host that returns"
                                                       : "cancelled");
    show_warnings(json_get_string(execution, "job_name"), json_get(execution, "warnings"));
    cJSON_Delete(execution);
    return code;
}

static int cancel_executions(struct invocation *invocation)
{
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        int one = cancel_execution(invocation, invocation->arguments.operands[i]);
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

static int run_execution_cancel(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_OPEN_RUNS, cancel_executions);
}

/* --- flags and help --- */

static const struct flag execution_list_flags[] = {
    {"job", 'j', FLAG_TEXT, "JOB", "only runs of this job"},
    {"status", 0, FLAG_LIST, "STATUSES",
     "any of pending, running, success, failed, timeout, cancelled, lost, skipped; join them with commas"},
    {"unusual", 0, FLAG_SWITCH, NULL, "only successful runs that are far from the job's usual duration or output"},
    {"reason", 0, FLAG_TEXT, "REASON", "why a run has its status: overlap, user, node_loss, ..."},
    {"node", 0, FLAG_TEXT, "NODE", "only runs on this node"},
    RUN_TAG_FLAG,
    {"param", 'p', FLAG_LIST, "NAME=VALUE", "only runs with this parameter; repeatable, all must match"},
    {"round", 0, FLAG_TEXT, "ID", "only runs of this round: the `round` of a run"},
    {"call", 0, FLAG_TEXT, "KEY", "only runs of calls with this key"},
    {"trigger", 0, FLAG_TEXT, "KIND", "what started the run: schedule, manual, catchup, dependency, backfill, ..."},
    {"since", 0, FLAG_TEXT, "TIME", "due at this time or later: yesterday, \"monday 06:00\", or 2h for two hours ago"},
    {"until", 0, FLAG_TEXT, "TIME", "due before this time"},
    {"limit", 0, FLAG_NUMBER, "N", "show at most N runs, the newest first (default 50)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_run_list = {
    .group = "run",
    .name = "list",
    .operands = "",
    .flags = execution_list_flags,
    .run = run_execution_list,
    .summary = "List runs, the newest first",
    .examples = "chronosctl run list nightly --watch\n"
                "chronosctl run list --status failed,timeout,lost --since 24h\n"
                "chronosctl run list --trigger manual\n"
                "chronosctl run list --param customer=globex\n"
                "chronosctl run list --since 7d --limit 100000 -o csv > runs.csv\n",
    .details = "With --wide, CSV has the parameters in a further column.\n",
};

const struct command command_run_get = {
    .group = "run",
    .name = "get",
    .operands = "RUN",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_execution_get,
    .summary = "Show a run, its attempts, and the beginning and end of its output",
    .examples = "chronosctl run get nightly\n",
    .details = "A run on many hosts is shown as a grid, with equal outputs grouped.\n",
};

static const struct flag cancel_flags[] = {
    {"job", 'j', FLAG_TEXT, "JOB", "all running and waiting runs of this job"},
    {"tag", 0, FLAG_LIST, "KEY=VALUE",
     "all running and waiting runs of jobs with this tag; repeatable, all must match"},
    END_OF_FLAGS,
};

const struct command command_run_cancel = {
    .group = "run",
    .name = "cancel",
    .operands = "RUN...",
    .operands_max = ARGUMENTS_MAX,
    .flags = cancel_flags,
    .run = run_execution_cancel,
    .summary = "Cancel runs",
    .examples = "chronosctl run cancel nightly\n"
                "chronosctl run cancel --tag team=backend\n",
    .details =
        "The node asks the run to end, and kills it after scheduler.grace. The name of a job selects its newest\n"
        "running run, or else its newest waiting run.\n",
};
