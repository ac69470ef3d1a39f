#include "agent/arguments.h"

#include "agent/text.h"
#include "lib/base/json.h"

const char agent_usage[] =
    "Usage: chronos agent COMMAND [--data-dir DIR]\n"
    "Runs the jobs of a Chronos cluster on this host.\n\n"
    "  join TOKEN    join a cluster; TOKEN is from `chronosctl host token create`, a file with it, or - for stdin\n"
    "    --name NAME             the name in the cluster; default: the host name up to the first dot\n"
    "    --allow-user USER       jobs may run as this user, too; repeatable\n"
    "    --allow-crontab-users   jobs may run as each user who has a crontab, except root\n"
    "    --allow-executor NAME   jobs may use this executor besides shell; repeatable\n"
    "    --allow-adopt           the cluster may take over the crontab lines of the allowed users\n"
    "    --replace-cron          as the command replace-cron\n"
    "    --share-cron-output     the cluster gets the output of all crontab lines, with secrets masked\n"
    "    --proxy URL             an HTTP proxy that allows CONNECT; default: $https_proxy\n"
    "    --local                 join the node on this machine, without a token\n"
    "    --socket PATH           its agents.socket; default: /run/chronos/agents.sock\n"
    "    --no-start              do not enable or start the service\n"
    "  run           run the agent in the foreground\n"
    "  status        say whether the host is connected, and list the newest runs\n"
    "    --json                  the same for programs\n"
    "  reload        read agent.yaml and the crontabs again; fails if agent.yaml has a mistake\n"
    "  pause         start no new runs\n"
    "  resume        end the pause\n"
    "  release --all give all adopted crontab lines back to cron; needs no cluster\n"
    "  run-line LINE run a crontab line now, as cron would; LINE is FILE:NUMBER, or an id from status\n"
    "  output LINE   print the output of the last failure of a crontab line\n"
    "  replace-cron  run all crontabs in place of cron, and report each run; changes no crontab\n"
    "    --undo                  give them back to the real cron\n\n"
    "With --data-dir, all files are in DIR, and the agent works as any user. See chronos-agent(8).\n";

static const char *const commands[] = {"help",    "version", "join",     "run",    "status",       "pause", "resume",
                                       "release", "reload",  "run-line", "output", "replace-cron", NULL};

/* Flags up to FLAG_SOCKET have a value. */
enum flag {
    FLAG_DATA_DIR,
    FLAG_NAME,
    FLAG_USER,
    FLAG_EXECUTOR,
    FLAG_PROXY,
    FLAG_SOCKET,
    FLAG_LOCAL,
    FLAG_NO_START,
    FLAG_ADOPT,
    FLAG_ALL,
    FLAG_JSON,
    FLAG_CRONTAB_USERS,
    FLAG_REPLACE_CRON,
    FLAG_CRON_OUTPUT,
    FLAG_UNDO
};
static const char *const flags[] = {"--data-dir",     "--name",
                                    "--allow-user",   "--allow-executor",
                                    "--proxy",        "--socket",
                                    "--local",        "--no-start",
                                    "--allow-adopt",  "--all",
                                    "--json",         "--allow-crontab-users",
                                    "--replace-cron", "--share-cron-output",
                                    "--undo",         NULL};

enum { WORD_SHOWN_SIZE = 24 }; /* too short for the secret of a token */

/* -1: `err` says what was meant. */
static int find_word(const char *kind, const char *text, const char *const *known, struct error *err)
{
    char word[WORD_SHOWN_SIZE];
    TEXT_COPY(word, text);
    word[strcspn(word, "=")] = '\0';
    for (int i = 0; known[i] != NULL; i++)
        if (strcmp(word, known[i]) == 0)
            return i;
    const char *near = strcmp(word, "--user") == 0 ? "--allow-user" : nearest_word(word, known);
    if (strncmp(word, "--token", strlen("--token")) == 0 || strncmp(word, "chronos1_", strlen("chronos1_")) == 0)
        (void)error_set(err, STATUS_INVALID, "write `chronos agent join TOKEN`; TOKEN may be a file");
    else if (near != NULL)
        (void)error_set(err, STATUS_INVALID, "unknown %s \"%s\"; did you mean %s?", kind, word, near);
    else
        (void)error_set(err, STATUS_INVALID, "unknown %s \"%s\"; see `chronos agent --help`", kind, word);
    return -1;
}

static enum status take_secret(char *argument, char *out, size_t out_size, const char *what, struct error *err)
{
    size_t size = strlen(argument);
    if (size >= out_size)
        return error_set(err, STATUS_INVALID, "the %s is longer than %zu bytes", what, out_size - 1);
    memcpy(out, argument, size + 1);
    memset(argument, 'x', size);
    return STATUS_OK;
}

static enum status take_names(struct allowed *list, const char *names, struct error *err)
{
    char name[PROXY_URL_SIZE];
    while (protocol_list_next(&names, name, sizeof name))
        if (allowed_add(list, name + strspn(name, " "), err) != STATUS_OK)
            return err->code;
    return STATUS_OK;
}

static enum status take_flag(enum flag flag, char *value, struct agent_arguments *ret, struct error *err)
{
    struct proxy proxy;
    if (flag == FLAG_USER || flag == FLAG_EXECUTOR)
        return take_names(flag == FLAG_USER ? &ret->users : &ret->executors, value, err);
    if (flag == FLAG_PROXY)
        return take_secret(value, ret->proxy, sizeof ret->proxy, "URL", err) == STATUS_OK
                   ? proxy_parse(ret->proxy, &proxy, err)
                   : err->code;
    if (flag <= FLAG_SOCKET)
        *(flag == FLAG_DATA_DIR ? &ret->data_dir : flag == FLAG_NAME ? &ret->name : &ret->socket) = value;
    else if (flag == FLAG_CRON_OUTPUT)
        ret->shares_cron_output = true;
    else if (flag == FLAG_CRONTAB_USERS)
        ret->allow_crontab_users = true;
    else if (flag == FLAG_REPLACE_CRON || flag == FLAG_UNDO)
        *(flag == FLAG_UNDO ? &ret->is_undo : &ret->replaces_cron) = true;
    else if (flag == FLAG_ADOPT || flag == FLAG_ALL)
        *(flag == FLAG_ALL ? &ret->is_all : &ret->allow_adopt) = true;
    else
        *(flag == FLAG_LOCAL ? &ret->is_local : flag == FLAG_JSON ? &ret->is_json : &ret->no_start) = true;
    return STATUS_OK;
}

/* Advances *at if the value is the next argument. */
static enum status parse_flag(char ***at, struct agent_arguments *ret, struct error *err)
{
    int flag = find_word("flag", **at, flags, err);
    if (flag < 0)
        return err->code;
    enum agent_command owner = flag == FLAG_JSON   ? AGENT_STATUS
                               : flag == FLAG_ALL  ? AGENT_RELEASE
                               : flag == FLAG_UNDO ? AGENT_REPLACE_CRON
                                                   : AGENT_JOIN;
    if (flag != FLAG_DATA_DIR && ret->command != owner)
        return error_set(err, STATUS_INVALID, "%s belongs to `chronos agent %s`", flags[flag], commands[owner]);
    char *value = strchr(**at, '=');
    if (value != NULL && flag > FLAG_SOCKET)
        return error_set(err, STATUS_INVALID, "%s takes no value", flags[flag]);
    if (value != NULL)
        value++;
    else if (flag <= FLAG_SOCKET && (*at)[1] != NULL && strncmp((*at)[1], "--", 2) != 0)
        value = *++*at;
    if (flag <= FLAG_SOCKET && (value == NULL || value[0] == '\0'))
        return error_set(err, STATUS_INVALID, "%s needs a value", flags[flag]);
    return take_flag(flag, value, ret, err) == STATUS_OK ? STATUS_OK : error_wrap(err, "%s", flags[flag]);
}

static bool takes_line(enum agent_command command)
{
    return command == AGENT_RUN_LINE || command == AGENT_OUTPUT;
}

static enum status parse_operand(char *argument, struct agent_arguments *ret, struct error *err)
{
    if (takes_line(ret->command) && ret->line != NULL)
        return error_set(err, STATUS_INVALID, "%s takes one line", commands[ret->command]);
    if (takes_line(ret->command)) {
        ret->line = argument;
        return STATUS_OK;
    }
    if (ret->command != AGENT_JOIN)
        return error_set(err, STATUS_INVALID, "%s takes no operand; only join takes a token", commands[ret->command]);
    if (ret->token[0] != '\0')
        return error_set(err, STATUS_INVALID,
                         "join takes one token, but got several words; remove line breaks from the token, and repeat "
                         "a flag for each of its values");
    return take_secret(argument, ret->token, sizeof ret->token, "token", err);
}

static enum status check_join(struct agent_arguments *arguments, struct error *err)
{
    arguments->is_local |= arguments->socket != NULL;
    if (arguments->is_local && arguments->token[0] != '\0')
        return error_set(err, STATUS_INVALID, "give a token or --local, not both");
    if (!arguments->is_local && arguments->token[0] == '\0')
        return error_set(err, STATUS_INVALID,
                         "join needs a token, which `chronosctl host token create` prints; on a node, use --local");
    return STATUS_OK;
}

enum status agent_arguments_parse(int argc, char **argv, struct agent_arguments *ret, struct error *err)
{
    *ret = (struct agent_arguments){0};
    if (argc < 2)
        return error_set(
            err, STATUS_INVALID,
            "give a command: join, run, status, reload, pause, resume, release or replace-cron; see --help");
    for (int i = 1; i < argc; i++)
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            return STATUS_OK;
    if (argv[1][0] == '-' && strcmp(argv[1], "--version") != 0)
        return error_set(
            err, STATUS_INVALID,
            "write the command before its flags: join, run, status, reload, pause, resume, release or replace-cron");
    int command = find_word("command", argv[1] + strspn(argv[1], "-"), commands, err);
    if (command < 0)
        return err->code;
    ret->command = command;
    for (char **at = argv + 2; *at != NULL && ret->command != AGENT_HELP; at++) {
        /* The rest of a token with a line break can begin with "-", and no message may show it. */
        bool is_flag =
            (*at)[0] == '-' && (*at)[1] != '\0' && (ret->token[0] == '\0' || strcspn(*at, "=") < WORD_SHOWN_SIZE);
        if ((is_flag ? parse_flag(&at, ret, err) : parse_operand(*at, ret, err)) != STATUS_OK)
            return err->code;
    }
    if (takes_line(ret->command) && ret->line == NULL)
        return error_set(err, STATUS_INVALID, "%s needs a line, such as /etc/cron.d/backup:3", commands[ret->command]);
    if (ret->command == AGENT_RELEASE && !ret->is_all)
        return error_set(err, STATUS_INVALID, "release needs --all; for one job, use `chronosctl cron release`");
    return ret->command == AGENT_JOIN ? check_join(ret, err) : STATUS_OK;
}
