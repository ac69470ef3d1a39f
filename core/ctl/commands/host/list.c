/* host list, get and runs. */
#include <inttypes.h>
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/show.h"
#include "ctl/commands/selection.h"
#include "lib/base/json_get.h"

enum { RUNS_DEFAULT = 50, CELL_WIDTH_MAX = 60 };

/* --- list --- */

static void list_cell(struct table *table, const cJSON *host, const char *member)
{
    struct buffer text;
    const cJSON *item;
    buffer_init(&text, CELL_TEXT_MAX);
    cJSON_ArrayForEach(item, json_get(host, member))
        buffer_appendf(&text, "%s%s", text.size > 0 ? "," : "", cJSON_IsString(item) ? item->valuestring : "?");
    table_cell(table, CELL_PLAIN, text.data);
    buffer_deinit(&text);
}

static void add_host_row(struct invocation *invocation, struct table *table, const cJSON *host, bool wide)
{
    const char *status = json_get_string(host, "status");
    table_cell(table, CELL_PLAIN, json_get_string(host, "name"));
    table_cell(table, show_status_style(status), status);
    time_cell(invocation, table, host, "since");
    host_tags_cell(table, json_get(host, "tags"));
    host_tags_cell(table, json_get(host, "for"));
    table_cell(table, CELL_PLAIN, json_get_string(host, "version"));
    if (!wide)
        return;
    table_cell(table, CELL_PLAIN, json_get_string(host, "node_id"));
    table_cell(table, CELL_PLAIN, json_get_string(host, "token"));
    list_cell(table, host, "users");
    list_cell(table, host, "executors");
    table_cell(table, CELL_PLAIN, json_get_string(host, "architecture"));
    table_cell(table, CELL_PLAIN, json_get_string(host, "system"));
}

static int host_table(struct invocation *invocation, const cJSON *rows)
{
    static const char *const columns[] = {"NAME", "STATUS", "SINCE", "TAGS", "FOR", "VERSION", NULL};
    static const char *const wide_columns[] = {"NAME",         "STATUS", "SINCE", "TAGS",  "FOR",
                                               "VERSION",      "NODE",   "TOKEN", "USERS", "EXECUTORS",
                                               "ARCHITECTURE", "SYSTEM", NULL};
    const bool wide = arguments_has(&invocation->arguments, "wide");
    struct table table;
    const cJSON *row;
    table_init(&table, wide ? wide_columns : columns);
    table.cell_width_max = wide ? 0 : CELL_WIDTH_MAX;
    cJSON_ArrayForEach(row, rows)
        add_host_row(invocation, &table, row, wide);
    return invocation_table(invocation, &table);
}

static bool is_unfiltered(const struct arguments *arguments)
{
    return arguments->operand_count == 0 && !arguments_has(arguments, "tag") && !arguments_has(arguments, "status") &&
           !arguments_has(arguments, "joined-with");
}

static int run_host_list(struct invocation *invocation)
{
    cJSON *answer = NULL;
    int code = host_list(invocation, true, arguments_number(&invocation->arguments, "limit", 0), &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *rows = json_get(answer, "hosts");
    if (invocation->format == FORMAT_NAME)
        host_append_names(invocation, rows, "name");
    else if (invocation->format == FORMAT_TABLE)
        code = host_table(invocation, rows);
    else
        code = invocation_show(invocation, answer);
    if (invocation->format == FORMAT_TABLE && invocation->out_is_terminal && rows->child == NULL &&
        is_unfiltered(&invocation->arguments))
        complain(NULL, "you see no hosts; chronosctl host token create NAME prints the command that adds one");
    cJSON_Delete(answer);
    return code;
}

/* --- get --- */

static int run_host_get(struct invocation *invocation)
{
    cJSON *host = NULL;
    const cJSON *member;
    int code = host_call(invocation, "GET", "hosts", invocation->arguments.operands[0], NULL, NULL, &host);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_TABLE)
        cJSON_ArrayForEach(member, host)
            append_member(invocation, member);
    else
        code = show_job_done(invocation, host, ""); /* its document or its name */
    cJSON_Delete(host);
    return code;
}

/* --- runs --- */

static void add_run_row(struct invocation *invocation, struct table *table, const cJSON *run, bool by_host)
{
    const char *status = json_get_string(run, "status");
    table_cell(table, CELL_PLAIN, json_get_string(run, by_host ? "host" : "execution"));
    if (!by_host) {
        table_cell(table, CELL_PLAIN, json_get_string(run, "job_name"));
        time_cell(invocation, table, run, "scheduled_time");
    }
    table_cell(table, show_status_style(status), status);
    time_cell(invocation, table, run, "started_at");
    add_elapsed_cell(invocation, table, run);
    if (json_get_int(run, "attempts", -1) >= 0)
        table_cellf(table, CELL_PLAIN, "%" PRId64, json_get_int(run, "attempts", 0));
    else
        table_cell(table, CELL_PLAIN, NULL);
    add_result_cell(table, run);
}

int host_show_runs(struct invocation *invocation, const cJSON *answer, const char *member, bool by_host)
{
    static const char *const of_run[] = {"HOST", "STATUS", "STARTED", "DURATION", "ATTEMPTS", "RESULT", NULL};
    static const char *const of_host[] = {"RUN",      "JOB",      "SCHEDULED", "STATUS", "STARTED",
                                          "DURATION", "ATTEMPTS", "RESULT",    NULL};
    const cJSON *rows = json_get(answer, member), *row;
    struct table table;
    if (invocation->format == FORMAT_NAME) {
        host_append_names(invocation, rows, by_host ? "host" : "execution");
        return EXIT_CODE_OK;
    }
    if (invocation->format != FORMAT_TABLE)
        return invocation_show(invocation, answer);
    table_init(&table, by_host ? of_run : of_host);
    table.cell_width_max = arguments_has(&invocation->arguments, "wide") ? 0 : CELL_WIDTH_MAX;
    cJSON_ArrayForEach(row, rows)
        add_run_row(invocation, &table, row, by_host);
    return invocation_table(invocation, &table);
}

static int run_host_runs(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    char job[REFERENCE_SIZE];
    struct buffer path;
    cJSON *answer = NULL;
    int code = EXIT_CODE_OK;
    api_path(&path, "hosts", arguments->operands[0], "/runs");
    if (arguments_has(arguments, "job") &&
        (code = resolve_job(invocation, arguments_text(arguments, "job"), job)) == EXIT_CODE_OK)
        query_append(&path, "job", job);
    selection_query(arguments, "status", "status", &path);
    if (code == EXIT_CODE_OK)
        code = rest_list(invocation, path.data, "runs", arguments_number(arguments, "limit", RUNS_DEFAULT), &answer);
    if (code == EXIT_CODE_OK)
        code = host_show_runs(invocation, answer, "runs", false);
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}

/* --- flags and help --- */

static const struct flag host_list_flags[] = {
    HOST_FILTER_FLAGS,
    {"limit", 0, FLAG_NUMBER, "N", "show at most N hosts (default: all)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_host_list = {
    .group = "host",
    .name = "list",
    .operands = "[HOSTS...]",
    .operands_max = ARGUMENTS_MAX,
    .flags = host_list_flags,
    .run = run_host_list,
    .summary = "List hosts",
    .details = "Examples:\n"
               "  chronosctl host list --status lost\n"
               "  chronosctl host list 'web-*' --wide\n",
};

const struct command command_host_get = {
    .group = "host",
    .name = "get",
    .operands = "HOST",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_host_get,
    .summary = "Show a host: its status and tags, and the users and executors that it allows",
    .details = "Example:\n"
               "  chronosctl host get web-7\n",
};

static const struct flag host_runs_flags[] = {
    {"job", 'j', FLAG_TEXT, "JOB", "only runs of this job"},
    {"status", 0, FLAG_LIST, "STATUSES", "only runs with one of these, such as running,failed,unknown"},
    {"limit", 0, FLAG_NUMBER, "N", "show at most N runs (default 50)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_host_runs = {
    .group = "host",
    .name = "runs",
    .operands = "HOST",
    .operands_min = 1,
    .operands_max = 1,
    .flags = host_runs_flags,
    .run = run_host_runs,
    .summary = "List the runs of a host, the newest first",
    .details = "Example:\n"
               "  chronosctl host runs web-7 --status failed\n",
};
