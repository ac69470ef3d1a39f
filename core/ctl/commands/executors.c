/* Commands for executors: the list, and the options of one. */
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { VALUE_MAX = 64 * 1024 };

static void append_name(struct invocation *invocation, const cJSON *executor)
{
    const char *name = json_get_string(executor, "name");
    if (name != NULL)
        text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
}

static int show_list(struct invocation *invocation, const cJSON *rows)
{
    static const char *const headers[] = {"NAME", "SHORTHAND", "VERSION", "SUMMARY", NULL};
    struct table table;
    const cJSON *row;
    table_init(&table, headers);
    cJSON_ArrayForEach(row, rows) {
        table_cell(&table, CELL_PLAIN, json_get_string(row, "name"));
        table_cell(&table, CELL_PLAIN, json_get_string(row, "shorthand"));
        table_cell(&table, CELL_PLAIN, json_get_string(row, "version"));
        table_cell(&table, CELL_PLAIN, json_get_string(row, "summary"));
    }
    return invocation_table(invocation, &table);
}

static int list(struct invocation *invocation, int (*show)(struct invocation *invocation, const cJSON *rows))
{
    cJSON *answer = NULL;
    const cJSON *row;
    int code =
        rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/executors"}, &answer, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *rows = json_get(answer, "executors");
    if (invocation->format == FORMAT_TABLE)
        code = show(invocation, rows);
    else if (invocation->format != FORMAT_NAME)
        code = invocation_show(invocation, answer);
    else
        cJSON_ArrayForEach(row, rows)
            append_name(invocation, row);
    cJSON_Delete(answer);
    return code;
}

static int run_executor_list(struct invocation *invocation)
{
    return list(invocation, show_list);
}

static int show_plugins(struct invocation *invocation, const cJSON *rows)
{
    static const char *const headers[] = {"EXECUTOR", "PLUGIN", "VERSION", "ABI", "ISOLATION", "HEALTH", "ERROR", NULL};
    static const char *const members[] = {"name", "plugin", "version", "abi", "isolation", "health", "error"};
    struct table table;
    const cJSON *row;
    table_init(&table, headers);
    cJSON_ArrayForEach(row, rows)
        for (size_t i = 0; i < sizeof members / sizeof members[0]; i++)
            table_cell(&table, CELL_PLAIN, json_get_string(row, members[i]));
    return invocation_table(invocation, &table);
}

static int run_plugin_list(struct invocation *invocation)
{
    return list(invocation, show_plugins);
}

/* Shows "required" or the default. */
static void add_default_cell(struct table *table, const cJSON *option)
{
    struct buffer text;
    const cJSON *value = json_get(option, "default");
    buffer_init(&text, VALUE_MAX);
    if (json_has_true(option, "required"))
        buffer_append_string(&text, "required");
    else if (cJSON_IsString(value))
        buffer_append_string(&text, value->valuestring);
    else if (value != NULL && !cJSON_IsNull(value))
        json_print(&text, value);
    table_cell(table, CELL_PLAIN, text.data);
    buffer_deinit(&text);
}

static int show_options(struct invocation *invocation, const cJSON *executor)
{
    static const char *const headers[] = {"OPTION", "TYPE", "DEFAULT", "LIMITS", "HELP", NULL};
    const cJSON *member, *option;
    struct table table;
    cJSON_ArrayForEach(member, executor)
        if (strcmp(member->string, "config") != 0)
            append_member(invocation, member);
    buffer_append_char(&invocation->out, '\n');
    table_init(&table, headers);
    cJSON_ArrayForEach(option, json_get(json_get(executor, "config"), "options")) {
        const char *type = json_get_string(option, "type");
        table_cell(&table, CELL_PLAIN, json_get_string(option, "name"));
        table_cellf(&table, CELL_PLAIN, "%s%s",
                    json_has_true(option, "list")  ? "list of "
                    : json_has_true(option, "map") ? "map of "
                                                   : "",
                    type != NULL ? type : "?");
        add_default_cell(&table, option);
        table_cell(&table, CELL_PLAIN, json_get_string(option, "limits"));
        table_cell(&table, CELL_PLAIN, json_get_string(option, "help"));
    }
    return invocation_table(invocation, &table);
}

static int run_executor_get(struct invocation *invocation)
{
    struct buffer path;
    cJSON *executor = NULL;
    api_path(&path, "executors", invocation->arguments.operands[0], NULL);
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &executor, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_TABLE)
        code = show_options(invocation, executor);
    else if (invocation->format == FORMAT_NAME)
        append_name(invocation, executor);
    else
        code = invocation_show(invocation, executor);
    cJSON_Delete(executor);
    return code;
}

static int run_executor_release(struct invocation *invocation)
{
    const char *name = invocation->arguments.operands[0];
    struct buffer path;
    struct response response;
    api_path(&path, "executors", name, "/release");
    int code = rest_call(invocation, NULL, &(struct request){.method = "POST", .path = path.data}, &response);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    response_deinit(&response);
    if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", name);
    else if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "executor \"%s\" released\n", name);
    return EXIT_CODE_OK;
}

const struct command command_executor_list = {
    .group = "executor",
    .name = "list",
    .operands = "",
    .run = run_executor_list,
    .summary = "List the executors of the node you ask",
    .details = "SHORTHAND is the job field that selects the executor and sets its first option, such as command.\n"
               "\n"
               "Example:\n"
               "  chronosctl executor list\n",
};

const struct command command_executor_get = {
    .group = "executor",
    .name = "get",
    .operands = "EXECUTOR",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_executor_get,
    .summary = "Show the options that jobs can set for an executor",
    .details = "Example:\n"
               "  chronosctl executor get http\n",
};

const struct command command_executor_release = {
    .group = "executor",
    .name = "release",
    .operands = "EXECUTOR",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_executor_release,
    .summary = "Release an executor from quarantine",
    .details =
        "A version of a plugin is quarantined on all nodes once three jobs have crashed it. Another version needs no release.\n"
        "The jobs stay quarantined until you enable them.\n"
        "\n"
        "Example:\n"
        "  chronosctl executor release ftp\n",
};

const struct command command_plugin_list = {
    .group = "plugin",
    .name = "list",
    .operands = "",
    .run = run_plugin_list,
    .summary = "List the executors of the node you ask with their plugins",
    .details =
        "ISOLATION says where the plugin runs: in the node (in_process) or in a process of its own. HEALTH is ok, wedged (a call\n"
        "into the plugin does not return), failed or quarantined.\n"
        "\n"
        "Example:\n"
        "  chronosctl plugin list\n",
};
