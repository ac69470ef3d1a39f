/* chronosctl: the command line of Chronos. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/arguments/guess.h"
#include "ctl/client/resolve.h"
#include "ctl/terminal/people.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "ctl/client/servers.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/system_clock.h"
#include "ctl/client/context.h"
#include "ctl/client/invocation.h"
#include "ctl/client/session_file.h"
#include "ctl/client/token_file.h"
#include "ctl/commands/aliases.h"
#include "ctl/commands/commands.h"
#include "ctl/terminal/show.h"
#include "ctl/commands/live/live.h"

enum { TIMEOUT_MS = 30000, VERSION_TIMEOUT_MS = 3000 };

static const char default_server[] = "http://127.0.0.1:8080";

/* A job has too many flags for a first look. A pipe gets all of them, for grep and for scripts. */
static void append_common_job_help(struct invocation *invocation, const struct command *command)
{
    const char *examples = "  chronosctl job create report --schedule '0 4 * * *' --command 'make report'\n"
                           "  chronosctl job create -f jobs.yaml\n";
    if (command == &command_job_update)
        examples = "  chronosctl job update report --schedule '30 2 * * *'\n"
                   "  chronosctl job update report --run-timeout 10m --add-notify chat\n";

    buffer_appendf(&invocation->out,
                   "Usage: chronosctl job %s %s [FLAG]...\n\n%s.\n\nExamples:\n%s\n"
                   "What:\n"
                   "  --command CMD           command for the shell\n"
                   "  --webhook URL           URL to call, instead of a command\n"
                   "  --env KEY=VALUE         environment variable of the command; repeatable\n"
                   "  --file FILE             YAML or JSON file, instead of flags\n"
                   "When:\n"
                   "  --schedule EXPR         such as '0 4 * * *', '@every 5m' or @manually\n"
                   "  --timezone ZONE         time zone of the schedule, such as Europe/Berlin\n"
                   "Where:\n"
                   "  --node NODE             run only on this node\n"
                   "  --hosts HOSTS           run on a machine with an agent, such as 'web-*'\n"
                   "  --user USER             user that the command runs as\n"
                   "On failure:\n"
                   "  --notify NOTIFIER       send alerts through this notifier; repeatable\n"
                   "  --max-attempts N        attempts for each run, including the first\n"
                   "  --run-timeout DURATION  end an attempt that takes longer, such as 10m\n"
                   "\nAll flags: chronosctl help job %s\n",
                   command->name, command->operands, command->summary, examples, command->name);
}

static void append_command_help(struct invocation *invocation, const struct command *command)
{
    struct command_set set = *invocation->set;
    if (invocation->for_people)
        set.global_flags = NULL;
    help_command(&set, command, &invocation->out);
    if (invocation->for_people)
        buffer_append_string(&invocation->out, "\nFlags of every command, such as --server: chronosctl help --all\n");
}

static void append_help(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    if (invocation->for_people &&
        (arguments->command == &command_job_create || arguments->command == &command_job_update))
        append_common_job_help(invocation, arguments->command);
    else if (arguments->command != NULL)
        append_command_help(invocation, arguments->command);
    else if (arguments->group != NULL)
        help_group(invocation->set, arguments->group, &invocation->out);
    else
        help_program(invocation->set, &invocation->out);
}

/* --- from the arguments --- */

static bool parse_format(const char *text, enum format *ret)
{
    static const char *const names[] = {"table", "json", "yaml", "name", "csv", "markdown", NULL};
    for (int i = 0; names[i] != NULL; i++)
        if (text != NULL && strcmp(text, names[i]) == 0) {
            *ret = (enum format)i;
            return true;
        }
    return text == NULL; /* the default stays */
}

static bool wants_colour(const struct invocation *invocation)
{
    const char *terminal = getenv("TERM"), *no_colour = getenv("NO_COLOR");
    return invocation->out_is_terminal && !arguments_switch(&invocation->arguments, "no-color", false) &&
           (no_colour == NULL || *no_colour == '\0') && (terminal == NULL || strcmp(terminal, "dumb") != 0);
}

static int64_t request_timeout(const struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *text = arguments_text(arguments, "request-timeout");
    int64_t ms = arguments->command == &command_version ? VERSION_TIMEOUT_MS : TIMEOUT_MS;
    struct error err;
    if (text != NULL && duration_parse(text, strlen(text), &ms, &err) != STATUS_OK)
        return TIMEOUT_MS; /* the parser has checked it */
    return ms > 0 ? ms : 1;
}

static const char *server_list(const struct arguments *arguments)
{
    const char *given = arguments_text(arguments, "server"), *variable = getenv("CHRONOSCTL_SERVER");
    if (given != NULL)
        return given;
    if (variable != NULL && *variable != '\0')
        return variable;
    if (getenv("CHRONOS_SERVER") != NULL)
        warn_user(NULL, "CHRONOS_SERVER is ignored; the variable is CHRONOSCTL_SERVER");

    /* A session belongs to the address at which the user has signed in. */
    const char *local = session_file_has_any() ? NULL : server_find_local_socket();
    return local != NULL ? local : default_server;
}

/* The value of the flag or the variable; NULL: neither is set. */
static const char *flag_or_variable(const struct invocation *invocation, const char *flag, const char *variable)
{
    const char *text = arguments_text(&invocation->arguments, flag);
    if (text == NULL)
        text = getenv(variable);
    return text != NULL && *text != '\0' ? text : NULL;
}

static enum status give_files(struct invocation *invocation, struct error *err)
{
    return client_set_tls(invocation->client, flag_or_variable(invocation, "ca-file", "CHRONOSCTL_CA_FILE"),
                          flag_or_variable(invocation, "cert-file", "CHRONOSCTL_CERT_FILE"), err);
}

/* Uses the session of `chronosctl login` if there is one. */
static enum status give_session(struct invocation *invocation, bool *ret_is_there, struct error *err)
{
    cJSON *session = session_find(invocation->client, invocation->context);
    const char *token = json_get_string(session, "token");
    enum status status =
        token != NULL ? client_set_session(invocation->client, (struct bytes){token, strlen(token)}, err) : STATUS_OK;
    *ret_is_there = token != NULL;
    cJSON_Delete(session);
    return status;
}

/* For a 401: the user has a token, but for other servers. */
static void note_what_is_withheld(struct invocation *invocation)
{
    const char *name = invocation->context->left_out, *server = client_server_at(invocation->client, 0);
    const char *foreign = invocation->context->foreign;
    if (name[0] != '\0')
        client_set_withheld(invocation->client,
                            "the token, session and certificate of the context \"%s\" were not sent, because %s is not "
                            "one of its servers; to send them, add --context %s --server %s",
                            name, foreign, name, foreign);
    else if (session_file_has_any())
        client_set_withheld(invocation->client,
                            "no token was sent, because you signed in at other servers; sign in here with chronosctl "
                            "login --server %s",
                            server);
}

static bool sends_requests(const struct arguments *arguments)
{
    if (arguments->command == &command_schema)
        return arguments_switch(arguments, "online", false);
    return !arguments->command->is_local;
}

static enum status give_token(struct invocation *invocation, struct error *err)
{
    struct buffer token;
    uid_t owner = 0;
    bool has_session = false;
    const struct command *command = invocation->arguments.command;
    if (command == &command_login || command == &command_logout)
        return STATUS_OK; /* they bring their own */
    buffer_init(&token, TOKEN_MAX + 1);
    enum status status = token_find(&invocation->arguments, &token, err);
    if (status == STATUS_OK && token.size > 0) {
        status = client_set_token(invocation->client, buffer_bytes(&token), err);
    } else if (status == STATUS_OK && sends_requests(&invocation->arguments)) {
        status = give_session(invocation, &has_session, err);
    }
    if (status == STATUS_OK && token.size == 0 && !has_session) {
        if (sends_requests(&invocation->arguments))
            note_what_is_withheld(invocation);
        token_of_installation(&token, &owner);
        if (token.size > 0)
            status = client_set_token_of(invocation->client, buffer_bytes(&token), owner, err);
    }
    if (token.data != NULL)
        explicit_bzero(token.data, token.size);
    buffer_deinit(&token);
    return status;
}

/* -o asks for the plain layout, and --wide for everything. `top` counts the lines of its tables, and an assistant reads
 * the output of `mcp`. */
static void limit_layout(struct invocation *invocation, bool has_format)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool is_plain = has_format || arguments->command == &command_top || arguments->command == &command_mcp;
    if (is_plain)
        complain_for_people(false);
    if (is_plain || arguments_has(arguments, "wide"))
        invocation->for_people = false;

    /* Both streams can have distances. */
    show_relative_for_people(invocation->for_people && complain_is_for_people());
}

static int run(struct invocation *invocation)
{
    struct error err;
    static struct context context; /* the arguments point into it */
    const struct arguments *arguments = &invocation->arguments;
    const char *format = arguments_text(arguments, "output");
    const bool means_wide = format != NULL && strcmp(format, "wide") == 0; /* as in kubectl */
    if (means_wide && arguments_flag(arguments->command, "wide") != NULL) {
        arguments_add(invocation->set, &invocation->arguments, "wide", NULL);
        format = NULL;
    }
    limit_layout(invocation, format != NULL);
    if (!parse_format(format, &invocation->format))
        return complain_usage("--output %s: use table, json, yaml or name%s", format,
                              means_wide ? "; some commands have --wide" : "");
    if (invocation->format == FORMAT_CSV && arguments->command != &command_run_list)
        return complain_usage("--output csv works only with run list");
    if (invocation->format == FORMAT_MARKDOWN && arguments->command != &command_job_apply &&
        (arguments->command != &command_job_diff || !arguments_has(arguments, "file")))
        return complain_usage("--output markdown: only job diff -f and job apply have it");
    if (sends_requests(arguments) && context_take(invocation->set, &invocation->arguments, &context, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    if (client_new(server_list(arguments), request_timeout(invocation), &invocation->client, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    invocation->context = &context;
    invocation->colour = wants_colour(invocation);
    bool is_set = give_files(invocation, &err) == STATUS_OK && give_token(invocation, &err) == STATUS_OK;
    const bool watches = arguments_switch(arguments, "watch", false) && arguments->command != &command_top;
    int code = is_set ? aliases_prepare(invocation) : complain_usage("%s", err.message);
    auto_json cJSON *whole_ids = cJSON_CreateObject(); /* the arguments point into it */
    if (code == EXIT_CODE_OK)
        code = resolve_short_ids(invocation, whole_ids);
    if (code == EXIT_CODE_OK)
        code = (watches ? watch_run : arguments->command->run)(invocation);
    client_free(invocation->client);
    return code;
}

int main(int argc, char **argv)
{
    struct invocation invocation = {.set = &chronosctl_commands, .out_is_terminal = isatty(STDOUT_FILENO) == 1};
    struct error err;
    int code = EXIT_CODE_OK;
    struct guess_memory guessed = {.size = 0};
    struct people_streams streams;
    if (argc > 2 && strcmp(argv[1], "import-cron") == 0 && argv[2][0] == '/')
        invocation.set = &setup_commands;
    if (people_choose(&streams, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    invocation.for_people = streams.output;
    complain_for_people(streams.errors);
    if (guess_parse(invocation.set, argc, argv, &guessed, &invocation.arguments, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    invocation.now_ms = clock_wall_ms();
    buffer_init(&invocation.out, OUT_BYTES_MAX);
    if (invocation.arguments.wants_help)
        append_help(&invocation);
    else if (invocation.arguments.command == NULL)
        buffer_append_string(&invocation.out, "chronosctl " CHRONOS_VERSION "\n");
    else
        code = run(&invocation);
    int printed = invocation_print(&invocation);
    buffer_deinit(&invocation.out);
    arguments_deinit(&invocation.arguments);
    return code != EXIT_CODE_OK ? code : printed;
}
