/* Commands for executors: the list, and the options of one. */
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/text.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

static void append_name(struct invocation *invocation, const cJSON *executor)
{
    const char *name = json_get_string(executor, "name");
    if (name != NULL)
        text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
}

static int show_list(struct invocation *invocation, const cJSON *rows)
{
    static const struct column columns[] = {
        {"NAME", .member = "name"},
        {"SHORTHAND", .member = "shorthand"},
        {"VERSION", .member = "version"},
        {"SUMMARY", .member = "summary"},
        END_OF_COLUMNS,
    };
    return listing_show(invocation, (struct layout){.columns = columns}, rows);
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
    static const struct column columns[] = {
        {"EXECUTOR", .member = "name"},       {"PLUGIN", .member = "plugin"},
        {"VERSION", .member = "version"},     {"ABI", .member = "abi"},
        {"ISOLATION", .member = "isolation"}, {"HEALTH", .member = "health"},
        {"ERROR", .member = "error"},         END_OF_COLUMNS,
    };
    return listing_show(invocation, (struct layout){.columns = columns}, rows);
}

static int run_plugin_list(struct invocation *invocation)
{
    return list(invocation, show_plugins);
}

static void cell_type(struct cell *cell)
{
    const char *type = json_get_string(cell->object, "type");
    if (json_has_true(cell->object, "list"))
        buffer_append_string(cell->text, "list of ");
    else if (json_has_true(cell->object, "map"))
        buffer_append_string(cell->text, "map of ");
    buffer_append_string(cell->text, type != NULL ? type : "?");
}

/* Shows "required" or the default. */
static void cell_default(struct cell *cell)
{
    const cJSON *value = json_get_given(cell->object, "default");
    if (json_has_true(cell->object, "required"))
        buffer_append_string(cell->text, "required");
    else if (cJSON_IsString(value))
        buffer_append_string(cell->text, value->valuestring);
    else if (value != NULL)
        json_print(cell->text, value);
}

static int show_options(struct invocation *invocation, const cJSON *executor)
{
    static const struct column columns[] = {
        {"OPTION", .member = "name"},   {"TYPE", .write = cell_type}, {"DEFAULT", .write = cell_default},
        {"LIMITS", .member = "limits"}, {"HELP", .member = "help"},   END_OF_COLUMNS,
    };
    const cJSON *member, *options = json_get(json_get(executor, "config"), "options");
    cJSON_ArrayForEach(member, executor)
        if (strcmp(member->string, "config") != 0)
            append_member(invocation, member);
    buffer_append_char(&invocation->out, '\n');
    return listing_show(invocation, (struct layout){.columns = columns}, options);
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
    .examples = "chronosctl executor list\n",
    .details = "SHORTHAND is the job field that selects the executor and sets its first option, such as command.\n",
};

const struct command command_executor_get = {
    .group = "executor",
    .name = "get",
    .operands = "EXECUTOR",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_executor_get,
    .summary = "Show the options that jobs can set for an executor",
    .examples = "chronosctl executor get http\n",
};

const struct command command_executor_release = {
    .group = "executor",
    .name = "release",
    .operands = "EXECUTOR",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_executor_release,
    .summary = "Release an executor from quarantine",
    .examples = "chronosctl executor release ftp\n",
    .details =
        "A version of a plugin is quarantined on all nodes once three jobs have crashed it. The quarantine does not affect\n"
        "other versions of the plugin. The jobs stay quarantined until you enable them.\n",
};

const struct command command_plugin_list = {
    .group = "plugin",
    .name = "list",
    .operands = "",
    .run = run_plugin_list,
    .summary = "List the executors of the node you ask with their plugins",
    .examples = "chronosctl plugin list\n",
    .details =
        "ISOLATION says where the plugin runs: in the node (in_process) or in a process of its own. HEALTH is ok, wedged (a call\n"
        "into the plugin does not return), failed or quarantined.\n",
};
