/* Checks for well-known programs that behave differently in a job than in a terminal. */
#include <inttypes.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/calls.h"
#include "model/mistakes/checks.h"

static bool has_input(const struct review *review, const struct script_command *command)
{
    const bool reads_pipe = command->first > review->shell.script.tokens && command->first[-1].kind == WORD_PIPE;
    const struct script_token whole = {.begin = command->first->begin, .end = command->end->begin};
    return reads_pipe || script_token_has(&whole, "<<") || json_get(review->config, "stdin") != NULL;
}

/* --- containers --- */

/* The options of `docker exec` and `docker run` end at the container or image. */
static const struct script_token *end_of_options(const struct script_command *command, const struct script_token *verb)
{
    static const char with_value[] = " -e -u -w -v -p -m --env --env-file --user --workdir --volume --volumes-from"
                                     " --mount --name --network --net --entrypoint ";
    const struct script_token *token = verb + 1;
    while (token < command->end && (token->text[0] == '-' || script_token_is(token - 1, with_value)))
        token++;
    return token;
}

/* Whether the command may have a terminal, never run without one, or detach by an option after an unknown one. */
static bool may_do_without_terminal(const struct script *script, const struct script_command *command)
{
    const bool knows_terminals = strstr(script->text, "-t 0") != NULL || strstr(script->text, "-t 1") != NULL ||
                                 strstr(script->text, "/dev/tty") != NULL || script_runs(script, " tty ");
    const struct script_token whole = {.begin = command->first->begin, .end = command->end->begin};
    const bool has_fallback = command->end->kind == WORD_ELSE && script_next(script, command) != NULL &&
                              script_command_is(script_next(script, command), " docker ");
    if (knows_terminals || has_fallback || command->is_nested || script_token_has(&whole, "--detach"))
        return true;

    /* After `docker exec` and its container, -d is an option of the program, as in psql -d. */
    const bool is_exec = script_token_is(script_find_argument(command, " exec run "), " exec ");
    return !is_exec && script_find_argument(command, " -d ") != NULL;
}

static bool gets_terminal(const struct script_command *command)
{
    SCRIPT_EACH_CALL(call, command) {
        if (strcmp(call.name, "unbuffer") == 0)
            return true;
    }
    return false;
}

bool finds_docker_needs_terminal(const struct review *review, struct mistake *out)
{
    if (review->shell.has_terminal)
        return false;

    SCRIPT_EACH_COMMAND(command, &review->shell.script) {
        if (!script_command_is(command, " docker ") || gets_terminal(command))
            continue;
        const struct script_token *verb = script_find_argument(command, " exec run compose ");
        if (verb == NULL || script_token_is(verb, " compose "))
            continue;

        /* Docker accepts -t without a terminal, unless it also attaches the input. */
        const struct script_command options = {.program = verb, .end = end_of_options(command, verb)};
        const struct script_token *tty = script_find_argument(&options, " -it -ti -t --tty ");
        const struct script_token *input = script_find_argument(&options, " -it -ti -i --interactive ");
        if (tty == NULL || input == NULL || script_find_argument(&options, " -d --detach ") != NULL)
            continue;
        if (review->needs_proof && may_do_without_terminal(&review->shell.script, command))
            continue;

        mistake_fix_line(review, tty[-1].end, tty->end, tty == input ? " -i" : "", out);
        return true;
    }
    return false;
}

/* Whether the command may get its answer or its -f in a way that the check does not follow. */
static bool may_confirm(const struct script *script, const struct script_command *command)
{
    const struct script_token whole = {.begin = command->first->begin, .end = command->end->begin};
    if (command->is_nested || script_runs(script, " yes ") || strstr(script->text, "|\n") != NULL)
        return true;
    if (script_token_has(&whole, "<") || script_token_has(&whole, "--force"))
        return true;

    for (const struct script_token *token = command->program; token < command->end; token++)
        if (token->kind == WORD_PLAIN && strchr("$`", token->text[token->text[0] == '"']) != NULL)
            return true;
    return script_find_argument(command, " exec run --help -h --dry-run ") != NULL;
}

bool finds_prune_needs_force(const struct review *review, struct mistake *out)
{
    SCRIPT_EACH_COMMAND(command, &review->shell.script) {
        if (!script_command_is(command, " docker podman ") || has_input(review, command))
            continue;
        const struct script_token *verb = script_find_argument(command, " prune ");
        if (verb == NULL || !script_token_is(verb - 1, " system builder buildx image container volume network "))
            continue;
        if (script_find_option(command, 'f') != NULL || script_find_argument(command, " --force --force=true ") != NULL)
            continue;
        if (review->needs_proof && may_confirm(&review->shell.script, command))
            continue;

        mistake_fix_line(review, verb->end, verb->end, " -f", out);
        return true;
    }
    return false;
}

bool finds_exec_outlives_timeout(const struct review *review, struct mistake *out)
{
    const struct job_spec *spec = review->job->spec;
    const bool relies_on_timeout = spec->retry.max_attempts > 1 || spec->timeout_ms != review->job->default_timeout_ms;
    if (!relies_on_timeout || spec->timeout_ms == 0 || spec->timeout_ms >= LONG_TIMEOUT_MS)
        return false;

    SCRIPT_EACH_COMMAND(command, &review->shell.script) {
        if (!script_command_is(command, " docker docker-compose podman kubectl "))
            continue;
        const struct script_token *verb = script_find_argument(command, " exec run ");
        const struct script_token arguments = {.begin = command->program->end, .end = command->end->begin};
        const bool is_guarded = script_token_has(&arguments, "timeout ") || script_token_has(&arguments, "flock ");
        if (verb == NULL || script_token_is(verb, " run ") || is_guarded)
            continue;

        const struct script_token *before_program = end_of_options(command, verb);
        if (script_command_is(command, " kubectl "))
            before_program = script_find_argument(command, " -- ");
        if (before_program == NULL || before_program == command->end)
            continue;

        auto_buffer struct buffer limit = {.limit = SCRIPT_NAME_SIZE};
        buffer_appendf(&limit, " timeout %" PRId64, (spec->timeout_ms + 999) / 1000);
        mistake_name_command(review, command, out);
        mistake_fix_line(review, before_program->end, before_program->end, limit.data, out);
        return true;
    }
    return false;
}

/* --- curl --- */

/* A file or a variable with options may contain --fail. */
static bool may_check_status(const struct script_command *curl)
{
    for (const char *letter = "fwK"; *letter != '\0'; letter++)
        if (script_find_option(curl, *letter) != NULL)
            return true;

    const struct script_token arguments = {.begin = curl->program->end, .end = curl->end->begin};
    const bool has_hidden_options = script_token_has(&arguments, "OPT") || script_token_has(&arguments, "[@]");
    const bool is_other_protocol = script_token_has(&arguments, "://") && !script_token_has(&arguments, "http");
    return has_hidden_options || is_other_protocol ||
           script_find_argument(curl, " --fail --fail-with-body --write-out --config --version ") != NULL;
}

/* Judges only the first command that does work, because a later curl usually just reports the result. The advice does
 * not quote the line, because any part of a URL can be a key. */
bool finds_curl_ignores_status(const struct review *review, struct mistake *out)
{
    if (!script_runs(&review->shell.script, " curl "))
        return false;

    SCRIPT_EACH_COMMAND(command, &review->shell.script) {
        if (!mistake_is_work(command))
            continue;

        const bool is_output_judged =
            command->end->kind == WORD_PIPE || json_get_given(review->job->input, "expect") != NULL;
        out->at = command->first->begin;
        return script_command_is(command, " curl ") && !is_output_judged && !may_check_status(command);
    }
    return false;
}

/* --- others --- */

/* Only for a command that is alone and has no option but -q, because any other may name, use or remove the file. */
bool finds_wget_keeps_copies(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (script->command_count != 1 || !script_runs(script, " wget "))
        return false;

    const struct script_command *wget = script_next(script, NULL);
    for (const struct script_token *token = wget->program + 1; token < wget->end; token++) {
        const bool may_be_option = token->text[0] == '-' || script_token_has(token, "$");
        if (may_be_option && !script_token_is(token, " -q --quiet -nv --no-check-certificate "))
            return false;
    }

    out->at = wget->first->begin;
    return true;
}

static bool apt_asks(const struct script_command *command)
{
    if (!script_command_is(command, " apt apt-get dnf yum "))
        return false;

    const bool is_apt = script_command_is(command, " apt apt-get ");
    const char *verbs = is_apt ? " upgrade dist-upgrade full-upgrade autoremove " : " update upgrade ";
    if (script_find_argument(command, verbs) == NULL)
        return false;

    /* Many options answer the question or avoid it. */
    for (const struct script_token *token = command->program; token < command->end; token++)
        if (token->text[0] == '-' || token->text[0] == '$')
            return false;
    return true;
}

bool finds_asks_for_input(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    SCRIPT_EACH_COMMAND(command, script) {
        if (apt_asks(command) && !has_input(review, command)) {
            mistake_name_command(review, command, out);
            mistake_fix_line(review, command->program->end, command->program->end, " -y", out);
            return true;
        }

        const bool is_mysql = script_command_is(command, " mysql mysqldump mysqlcheck mariadb mariadb-dump ");
        const bool wants_password = is_mysql && script_find_argument(command, " -p --password ") != NULL;
        if (wants_password && !has_input(review, command)) {
            mistake_name_command(review, command, out);
            out->remedy = "remove -p, put the password into a file, and write";
            buffer_appendf(&out->fix, "%s --defaults-extra-file=FILE ...", command->name);
            return true;
        }
    }
    return false;
}

bool finds_pgrep_finds_itself(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (review->shell.is_file || script->command_count < 2)
        return false;

    SCRIPT_EACH_COMMAND(command, script) {
        if (!script_command_is(command, " pgrep pkill ") || script_find_option(command, 'f') == NULL)
            continue;

        /* These patterns do not match their own text, and these options can exclude the shell. */
        bool may_exclude_shell = command->end->kind == WORD_PIPE;
        for (const char *at = command->program->end; at < command->end->begin; at++)
            may_exclude_shell |= strchr("[^$\\", *at) != NULL;
        for (const char *letter = "xAuUc"; *letter != '\0'; letter++)
            may_exclude_shell |= script_find_option(command, *letter) != NULL;
        if (may_exclude_shell)
            continue;

        mistake_name_command(review, command, out);
        const bool is_remote = review->shell.place == SCRIPT_OF_SSH_EXECUTOR;
        if (review->shell.is_line || review->shell.is_argv || is_remote)
            mistake_only_explain("move the command into a script file whose path does not contain the pattern", out);
        buffer_append_string(&out->fix, review->shell.is_bash ? "#!/bin/bash" : "#!/bin/sh");
        return true;
    }
    return false;
}

static void quote_pattern(const struct review *review, const struct script_token *pattern, struct mistake *out)
{
    const bool needs_double = pattern->begin + strcspn(pattern->begin, "$`'") < pattern->end;
    if (needs_double)
        out->general_fix = "-name \"*.log\"";
    if (needs_double && review->shell.is_line)
        mistake_only_explain("put the pattern in double quotes", out);

    const char quote = needs_double ? '"' : '\'';
    auto_buffer struct buffer quoted = {.limit = SCRIPT_BYTES_MAX};
    buffer_appendf(&quoted, "%c%.*s%c", quote, (int)(pattern->end - pattern->begin), pattern->begin, quote);
    mistake_fix_line(review, pattern->begin, pattern->end, quoted.data, out);
}

bool finds_unquoted_pattern(const struct review *review, struct mistake *out)
{
    SCRIPT_EACH_COMMAND(command, &review->shell.script) {
        if (!script_command_is(command, " find "))
            continue;

        for (const struct script_token *token = command->program + 1; token < command->end; token++) {
            const bool is_bare = token->text[strcspn(token->text, "*'\"\\")] == '*' && !script_token_has(token, "\"");
            if (!is_bare || !script_token_is(token - 1, " -name -iname "))
                continue;

            quote_pattern(review, token, out);
            return true;
        }
    }
    return false;
}

/* --- the node itself --- */

static bool stops_node(const struct script_command *command)
{
    static const char services[] = " chronos chronos.service ";
    if (script_command_is(command, " reboot poweroff halt "))
        return true;
    if (script_command_is(command, " shutdown "))
        return script_find_argument(command, " now +0 ") != NULL;
    if (script_command_is(command, " pkill killall "))
        return script_find_argument(command, " chronos ") != NULL;
    if (!script_command_is(command, " systemctl service rc-service supervisorctl sv docker podman "))
        return false;

    /* A restart keeps commands only with the packaged unit, and the check cannot know whether the node has that. */
    const bool has_verb = script_find_argument(command, " stop restart try-restart kill ") != NULL;
    if (has_verb && script_find_argument(command, services) != NULL)
        return true;
    return script_command_is(command, " systemctl ") && script_find_argument(command, " reboot poweroff halt ") != NULL;
}

bool finds_stops_own_node(const struct review *review, struct mistake *out)
{
    const struct job_spec *spec = review->job->spec;
    const bool repeats_lost = spec->on_node_loss == NODE_LOSS_RETRY ||
                              (spec->on_node_loss == NODE_LOSS_RETRY_POLICY && spec->retry.max_attempts > 1);
    if (spec->rules.hosts.size > 0 || !repeats_lost)
        return false;

    SCRIPT_EACH_COMMAND(command, &review->shell.script) {
        if (!stops_node(command))
            continue;
        mistake_name_command(review, command, out);
        return true;
    }
    return false;
}
