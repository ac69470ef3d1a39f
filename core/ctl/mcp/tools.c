/* The tools, and the command line for a call of each. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "ctl/mcp/mcp.h"
#include "ctl/terminal/problem.h"
#include "lib/base/json_get.h"

enum { PARAMETERS_MAX = 8, TOOL_WORDS_MAX = 4 };

enum type { TYPE_TEXT, TYPE_COUNT, TYPE_PAIRS };
static const struct {
    const char *schema, *wanted;
} types[] = {
    [TYPE_TEXT] = {"string", "a string"},
    [TYPE_COUNT] = {"integer", "an integer of at least 1"},
    [TYPE_PAIRS] = {"object", "an object of strings, whose keys have no \"=\""},
};

enum use {
    USE_FLAG,    /* the flag of the same name */
    USE_OPERAND, /* several of a tool are alternatives */
    USE_INPUT,
    USE_GROUP, /* the group of the command, which is `get` with an operand and `list` without */
};

struct parameter {
    const char *name, *help;
    enum type type;
    enum use use;
    bool is_required;
    const char *const *choices; /* ends with NULL; NULL: any value */
};

struct mcp_tool {
    const char *name, *description;
    const char *words[TOOL_WORDS_MAX + 1]; /* the command, and flags that a parameter can override */
    struct parameter parameters[PARAMETERS_MAX + 1];
    int answer_code;
    bool writes;
};

static const char *const groups[] = {"status", "job",  "run",   "problem",  "pipeline", "round", "host",     "cron",
                                     "node",   "lock", "pause", "calendar", "notifier", "team",  "variable", NULL};
static const char *const formats[] = {"table", "yaml", NULL};

static const struct mcp_tool tools[] = {
    {"problems",
     "What is wrong now: failed, missed and blocked work that nobody has repaired, the worst first. Start here. For "
     "failures that a later success has covered, call get with kind run, status failed,timeout,lost and since.",
     {"problem", "list", "--limit=50"},
     .parameters = {{.name = "job"}, {"limit", "default 50", .type = TYPE_COUNT}}},
    {"get",
     "Show one thing by its name or id. Without a name, list all of the kind. status is the health of the cluster, and "
     "cron the crontab lines of hosts.",
     .parameters = {{"kind", .use = USE_GROUP, .is_required = true, .choices = groups},
                    {"name", "for a run, round or problem also the name of its job", .use = USE_OPERAND},
                    {"job", .help = "lists of runs, rounds and problems"},
                    {"status", .help = "lists of runs: failed,timeout,lost,running,success,..."},
                    {"since", .help = "lists of runs: 12h, yesterday 18:00, or RFC 3339"},
                    {"until", .help = "as since"},
                    {"limit", "lists of jobs and runs", .type = TYPE_COUNT},
                    {"output", "yaml has all fields, as plan takes them", .choices = formats}}},
    {"logs",
     "The output of a run, and how it ended.",
     {"job", "logs", "--tail=200"},
     .parameters = {{"run", "id of a run; give run or job", .use = USE_OPERAND},
                    {"job", "for its failed or newest run", .use = USE_OPERAND},
                    {"tail", "last lines; default 200", .type = TYPE_COUNT},
                    {.name = "host"},
                    {"attempt", "default: the newest", .type = TYPE_COUNT}}},
    {"calls",
     "The calls of a job: events of hooks and work for later, which wait, run or have failed.",
     {"call", "list", "--status=waiting,running,failed"},
     .parameters = {{"job", .use = USE_OPERAND, .is_required = true}, {"limit", "default 50", .type = TYPE_COUNT}}},
    {"search",
     "Find a text in the output and errors of runs, the newest first.",
     {"search", "--limit=50"},
     .parameters = {{"text", "plain text, no pattern; ignores case", .use = USE_OPERAND, .is_required = true},
                    {.name = "job"},
                    {.name = "host"},
                    {"status", .help = "such as failed,timeout"},
                    {"since", .help = "12h, yesterday 18:00, or RFC 3339"},
                    {"until", .help = "as since"},
                    {"limit", "default 50", .type = TYPE_COUNT}},
     .answer_code = EXIT_CODE_NOT_FOUND},
    {"explain",
     "Whether a job ran at a time, and if not, why.",
     {"job", "explain"},
     .parameters = {{"job", .use = USE_OPERAND, .is_required = true},
                    {"at", .help = "such as yesterday 02:00, in the job's time zone; default: the latest due time"},
                    {.name = "host"}}},
    {"forecast",
     "What will run when and where, and which locks and deadlines collide.",
     {"forecast"},
     .parameters = {{"from", .help = "such as saturday 02:00; default: now"},
                    {"for", .help = "such as 4h or 30d; default 1d"},
                    {.name = "job"},
                    {"host", .help = "such as db-1,web-*"},
                    {.name = "team"},
                    {"limit", "rows in each list; default 20", .type = TYPE_COUNT}}},
    {"plan",
     "Check new or edited jobs, and show what they would change, with errors, warnings and effects. Stores nothing: "
     "the user runs chronosctl job apply. Give whole jobs, because omitted fields get their defaults.",
     {"job", "diff", "--file=-"},
     .parameters = {{"documents",
                     "YAML or JSON: a job such as {name: a, schedule: '0 3 * * *', command: make}, a list, or an "
                     "object with lists of jobs, calendars, locks, variables, notifiers and teams",
                     .use = USE_INPUT, .is_required = true}},
     .answer_code = EXIT_CODE_DIFFERENT},
    /* It does not wait: a client that gives up would call again, and start a second run. */
    {"trigger",
     "Start a real run of a job now, and its dependent jobs. Only if the user asks for it. Each call starts another "
     "run. Returns its id at once, for get and logs.",
     {"job", "trigger"},
     .parameters = {{"job", .use = USE_OPERAND, .is_required = true},
                    {"param", "values of the job's parameters", .type = TYPE_PAIRS}},
     .writes = true},
};
enum { TOOL_COUNT = sizeof tools / sizeof *tools };

const struct mcp_tool *mcp_tool_find(const char *name, bool may_trigger)
{
    for (const struct mcp_tool *tool = tools; tool < tools + TOOL_COUNT; tool++)
        if (strcmp(tool->name, name) == 0 && (may_trigger || !tool->writes))
            return tool;
    return NULL;
}

/* --- the list --- */

static void write_parameter(struct json_writer *w, const struct parameter *parameter)
{
    json_key(w, parameter->name);
    json_object_begin(w);
    json_member_string(w, "type", types[parameter->type].schema);
    if (parameter->help != NULL)
        json_member_string(w, "description", parameter->help);
    if (parameter->choices != NULL) {
        json_key(w, "enum");
        json_array_begin(w);
        for (const char *const *choice = parameter->choices; *choice != NULL; choice++)
            json_string(w, *choice);
        json_array_end(w);
    }
    json_object_end(w);
}

static void write_schema(struct json_writer *w, const struct parameter *parameters)
{
    json_object_begin(w);
    json_member_string(w, "type", "object");
    json_key(w, "properties");
    json_object_begin(w);
    for (const struct parameter *parameter = parameters; parameter->name != NULL; parameter++)
        write_parameter(w, parameter);
    json_object_end(w);
    json_key(w, "required");
    json_array_begin(w);
    for (const struct parameter *parameter = parameters; parameter->name != NULL; parameter++)
        if (parameter->is_required)
            json_string(w, parameter->name);
    json_array_end(w);
    json_object_end(w);
}

void mcp_tools_write(bool may_trigger, struct json_writer *w)
{
    json_array_begin(w);
    for (const struct mcp_tool *tool = tools; tool < tools + TOOL_COUNT; tool++) {
        if (tool->writes && !may_trigger)
            continue;
        json_object_begin(w);
        json_member_string(w, "name", tool->name);
        json_member_string(w, "description", tool->description);
        json_key(w, "inputSchema");
        write_schema(w, tool->parameters);
        json_key(w, "annotations"); /* a tool that writes counts as destructive and not idempotent by default */
        json_object_begin(w);
        json_member_bool(w, "readOnlyHint", !tool->writes);
        json_object_end(w);
        json_object_end(w);
    }
    json_array_end(w);
}

/* --- the check of arguments --- */

/* Models often fill the parameters that they do not need with null or "". */
static const cJSON *given_value(const cJSON *arguments, const struct parameter *parameter)
{
    return json_has_string(arguments, parameter->name, "") ? NULL : json_get_given(arguments, parameter->name);
}

static bool has_type(const cJSON *value, enum type type)
{
    const cJSON *pair;
    if (type == TYPE_TEXT)
        return cJSON_IsString(value);
    if (type == TYPE_COUNT)
        return cJSON_IsNumber(value) && value->valueint >= 1 && value->valuedouble == value->valueint;
    if (!cJSON_IsObject(value))
        return false;
    cJSON_ArrayForEach(pair, value)
        if (!cJSON_IsString(pair) || strchr(pair->string, '=') != NULL)
            return false;
    return true;
}

static enum status check_choice(const char *what, const char *word, const char *const *choices, struct error *err)
{
    char list[ERROR_MESSAGE_SIZE] = "";
    for (const char *const *choice = choices; *choice != NULL; choice++) {
        const size_t size = strlen(list);
        if (strcmp(*choice, word) == 0)
            return STATUS_OK;
        (void)snprintf(list + size, sizeof list - size, "%s%s", size > 0 ? ", " : "", *choice);
    }
    return error_set(err, STATUS_INVALID, "unknown %s \"%.40s\"; use one of %s", what, word, list);
}

static enum status check_arguments(const struct mcp_tool *tool, const cJSON *arguments, struct error *err)
{
    const char *names[PARAMETERS_MAX + 1] = {NULL};
    const cJSON *value;
    for (size_t i = 0; i < PARAMETERS_MAX; i++)
        names[i] = tool->parameters[i].name;
    cJSON_ArrayForEach(value, arguments)
        if (check_choice("argument", value->string, names, err) != STATUS_OK)
            return err->code;
    for (const struct parameter *parameter = tool->parameters; parameter->name != NULL; parameter++) {
        value = given_value(arguments, parameter);
        if (value == NULL && parameter->is_required)
            return error_set(err, STATUS_INVALID, "the argument %s is required", parameter->name);
        if (value == NULL)
            continue;
        if (!has_type(value, parameter->type))
            return error_set(err, STATUS_INVALID, "%s must be %s", parameter->name, types[parameter->type].wanted);
        if (parameter->choices != NULL &&
            check_choice(parameter->name, value->valuestring, parameter->choices, err) != STATUS_OK)
            return err->code;
    }
    return STATUS_OK;
}

/* --- the command line --- */

static bool add_word(struct mcp_command *command, const char *format, ...) __attribute__((format(printf, 2, 3)));

static bool add_word(struct mcp_command *command, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    const bool done = command->count < MCP_WORDS_MAX && vasprintf(&command->words[command->count], format, args) >= 0;
    va_end(args);
    command->count += done;
    return done;
}

/* Returns the flag for a parameter, which usually has the same name. `command` has its first word already. */
static const char *flag_of(const struct mcp_command *command, const struct parameter *parameter)
{
    static const struct {
        const char *word, *parameter, *flag;
    } others[] = {{"forecast", "from", "since"},
                  {"forecast", "host", "hosts"},
                  {"search", "host", "hosts"},
                  {"job", "status", "last-status"}};

    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strcmp(others[i].word, command->words[1]) == 0 && strcmp(others[i].parameter, parameter->name) == 0)
            return others[i].flag;
    return parameter->name;
}

static bool add_flag(struct mcp_command *command, const struct parameter *parameter, const cJSON *value)
{
    const char *flag = flag_of(command, parameter);
    const cJSON *pair;
    if (parameter->type == TYPE_TEXT)
        return add_word(command, "--%s=%s", flag, value->valuestring);
    if (parameter->type == TYPE_COUNT)
        return add_word(command, "--%s=%d", flag, value->valueint);
    cJSON_ArrayForEach(pair, value)
        if (!add_word(command, "--%s=%s=%s", flag, pair->string, pair->valuestring))
            return false;
    return true;
}

/* NULL: the tool has no such parameter, or the call no value. */
static const char *text_for(const struct mcp_tool *tool, const cJSON *arguments, enum use use)
{
    for (const struct parameter *parameter = tool->parameters; parameter->name != NULL; parameter++)
        if (parameter->use == use && given_value(arguments, parameter) != NULL)
            return cJSON_GetStringValue(given_value(arguments, parameter));
    return NULL;
}

enum status mcp_command_make(const struct mcp_tool *tool, const cJSON *arguments, struct mcp_command *ret,
                             struct error *err)
{
    if (check_arguments(tool, arguments, err) != STATUS_OK)
        return err->code;
    const char *group = text_for(tool, arguments, USE_GROUP), *operand = text_for(tool, arguments, USE_OPERAND);
    if (operand == NULL && tool->parameters[0].use == USE_OPERAND)
        return error_set(err, STATUS_INVALID, "the argument %s or %s is required", tool->parameters[0].name,
                         tool->parameters[1].name);
    if (group != NULL && strcmp(group, "node") == 0)
        operand = NULL; /* There is no `node get`, and the list is short. */
    bool done = add_word(ret, "chronosctl");
    if (group != NULL)
        done = done && add_word(ret, "%s", group) &&
               (strcmp(group, "status") == 0 || add_word(ret, "%s", operand != NULL ? "get" : "list"));
    for (const char *const *word = tool->words; *word != NULL; word++)
        done = done && add_word(ret, "%s", *word);
    for (const struct parameter *parameter = tool->parameters; parameter->name != NULL; parameter++) {
        const cJSON *value = given_value(arguments, parameter);
        if (value != NULL && parameter->use == USE_FLAG)
            done = done && add_flag(ret, parameter, value);
    }
    if (operand != NULL)
        done = done && add_word(ret, "--") && add_word(ret, "%s", operand);
    ret->input = text_for(tool, arguments, USE_INPUT);
    ret->answer_code = tool->answer_code;
    if (done)
        return STATUS_OK;
    return ret->count < MCP_WORDS_MAX ? error_no_memory(err)
                                      : error_set(err, STATUS_INVALID, "the call has more values than a job can take");
}

void mcp_command_deinit(struct mcp_command *command)
{
    while (command->count > 0)
        free(command->words[--command->count]);
}
