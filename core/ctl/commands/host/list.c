/* host list, get and runs. */
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/default_limit.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/selection.h"
#include "lib/base/json_get.h"

enum { RUNS_DEFAULT = 50, CELL_WIDTH_MAX = 60 };

/* --- list --- */

static void cell_names(struct cell *cell)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, cell_value(cell))
        buffer_appendf(cell->text, "%s%s", cell->text->size > 0 ? "," : "",
                       cJSON_IsString(item) ? item->valuestring : "?");
}

static void cell_skew(struct cell *cell)
{
    const cJSON *skew = cell_value(cell);
    if (cJSON_IsNumber(skew) && skew->valuedouble != 0)
        buffer_appendf(cell->text, "%+.0fs", skew->valuedouble / 1000);
}

static void cell_cron(struct cell *cell)
{
    const int count = (int)json_get_int(cell->object, "watched_lines", 0);
    if (count > 0)
        buffer_appendf(cell->text, "replaced (%d line%s)", count, count == 1 ? "" : "s");
}

static int host_table(struct invocation *invocation, struct row_list *rows)
{
    static const struct column columns[] = {
        {"NAME", .member = "name"},
        {"STATUS", .member = "status", .write = cell_status},
        {"SINCE", .member = "since", .write = cell_time},
        {"TAGS", .member = "tags", .write = cell_tags},
        {"SCOPE", .member = "for", .write = cell_tags},
        {"VERSION", .member = "version"},
        {"SKEW", .member = "clock_skew_ms", .write = cell_skew},
        {"CRON", .write = cell_cron, .shown = SHOWN_IF_WANTED},
        {"NODE", .member = "node_id", .shown = SHOWN_IF_WIDE},
        {"TOKEN", .member = "token", .shown = SHOWN_IF_WIDE},
        {"USERS", .member = "users", .write = cell_names, .shown = SHOWN_IF_WIDE},
        {"EXECUTORS", .member = "executors", .write = cell_names, .shown = SHOWN_IF_WIDE},
        {"ARCHITECTURE", .member = "architecture", .shown = SHOWN_IF_WIDE},
        {"SYSTEM", .member = "system", .shown = SHOWN_IF_WIDE},
        END_OF_COLUMNS,
    };
    struct layout layout = {.columns = columns, .cell_width_max = CELL_WIDTH_MAX};
    layout.wants_optional = row_list_has_field(rows, "watched_lines");
    return listing_show_list(invocation, layout, rows);
}

static bool is_unfiltered(const struct arguments *arguments)
{
    return arguments->operand_count == 0 && !arguments_has(arguments, "tag") && !arguments_has(arguments, "status") &&
           !arguments_has(arguments, "joined-with");
}

static int run_host_list(struct invocation *invocation)
{
    auto_row_list struct row_list hosts = {.member = "hosts"};
    int code = host_list(invocation, true, arguments_number(&invocation->arguments, "limit", 0), &hosts);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, &hosts, "name");

    code = host_table(invocation, &hosts);
    if (invocation->out_is_terminal && hosts.count == 0 && is_unfiltered(&invocation->arguments))
        complain(NULL, "you see no hosts; chronosctl host token create NAME prints the command that adds one");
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

int host_show_runs(struct invocation *invocation, struct row_list *runs, bool by_host)
{
    static const struct column of_host[] = {
        {"RUN", .member = "execution"},
        {"JOB", .member = "job_name"},
        {"SCHEDULED", .member = "scheduled_time", .write = cell_time},
        {"STATUS", .member = "status", .write = cell_status},
        {"STARTED", .member = "started_at", .write = cell_time},
        {"DURATION", .write = cell_elapsed},
        {"ATTEMPTS", .member = "attempts", .write = cell_number},
        {"RESULT", .write = cell_result},
        END_OF_COLUMNS,
    };
    static const struct column of_run[] = {
        {"HOST", .member = "host"},
        {"STATUS", .member = "status", .write = cell_status},
        {"STARTED", .member = "started_at", .write = cell_time},
        {"DURATION", .write = cell_elapsed},
        {"ATTEMPTS", .member = "attempts", .write = cell_number},
        {"RESULT", .write = cell_result},
        END_OF_COLUMNS,
    };
    const struct layout layout = {.columns = by_host ? of_run : of_host, .cell_width_max = CELL_WIDTH_MAX};
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, runs, by_host ? "host" : "execution");
    return listing_show_list(invocation, layout, runs);
}

static int run_host_runs(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    char job[REFERENCE_SIZE];
    struct buffer path;
    auto_row_list struct row_list runs = {.member = "runs"};
    int code = EXIT_CODE_OK;
    api_path(&path, "hosts", arguments->operands[0], "/runs");
    if (arguments_has(arguments, "job") &&
        (code = resolve_job(invocation, arguments_text(arguments, "job"), job)) == EXIT_CODE_OK)
        query_append(&path, "job", job);
    selection_query(arguments, "status", "status", &path);
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, arguments_number(arguments, "limit", RUNS_DEFAULT), &runs);
    if (code == EXIT_CODE_OK)
        code = host_show_runs(invocation, &runs, false);
    const bool is_cut = default_limit_has_cut(invocation, path.data, "runs", row_list_cursor(&runs));
    if (code == EXIT_CODE_OK && is_cut)
        code = default_limit_report(invocation, RUNS_DEFAULT);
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
    .examples = "chronosctl host list --status lost\n"
                "chronosctl host list 'web-*' --wide\n",
};

const struct command command_host_get = {
    .group = "host",
    .name = "get",
    .operands = "HOST",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_host_get,
    .summary = "Show a host: its status and tags, and the users and executors that it allows",
    .examples = "chronosctl host get web-7\n",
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
    .examples = "chronosctl host runs web-7 --status failed\n",
};
