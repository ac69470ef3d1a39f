/* Chooses the shell of a strict command, and puts the command together. */
#include "lib/shell/strict.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/statements.h"
#include "lib/shell/strict_internal.h"

enum { ARGUMENT_BYTES_MAX = 127 * 1024 }; /* Linux starts no program with a longer argument */

/* --- the shell --- */

enum shell {
    SHELL_NONE,
    SHELL_DEFAULT, /* the command has no "#!" line */
    SHELL_SH,      /* bash replaces it, because many versions of sh lack pipefail */
    SHELL_BASH,
    SHELL_OTHER,
};

static enum shell shell_of_name(const char *name)
{
    if (command_is_among(name, " sh dash ash "))
        return SHELL_SH;
    if (strcmp(name, "bash") == 0)
        return SHELL_BASH;
    return command_is_among(name, " ksh zsh ") ? SHELL_OTHER : SHELL_NONE;
}

/* Reads a line such as "#!/usr/bin/env -S TZ=UTC bash -u". The shell executor ignores it without an absolute path. */
static enum shell find_shell(const char *command)
{
    if (strncmp(command, "#!", 2) != 0 || command[2 + strspn(command + 2, " \t")] != '/')
        return SHELL_DEFAULT;

    char line[COMMAND_WORD_SIZE];
    (void)snprintf(line, sizeof line, "%.*s", (int)strcspn(command + 2, "\r\n"), command + 2);
    char *rest = NULL;
    const char *word = strtok_r(line, " \t", &rest);
    if (!command_is_among(command_base_name(word), " env busybox "))
        return shell_of_name(command_base_name(word));

    while ((word = strtok_r(NULL, " \t", &rest)) != NULL) {
        if (command_is_among(word, " -u -C -P "))
            (void)strtok_r(NULL, " \t", &rest);
        if (strncmp(word, "-S", 2) == 0 || strncmp(word, "--split-string=", strlen("--split-string=")) == 0)
            word += word[1] == 'S' ? strlen("-S") : strlen("--split-string=");
        if (word[0] != '\0' && word[0] != '-' && strchr(word, '=') == NULL)
            return shell_of_name(command_base_name(word));
    }
    return SHELL_NONE;
}

bool strict_applies(const char *command)
{
    return find_shell(string_without_mark(command)) != SHELL_NONE;
}

/* --- commands that need no strict form --- */

/* Whether bash may expand the word in another way than sh, as in {a,b}, [^a] and of=~/file. */
static bool has_bash_expansion(const struct script_token *word)
{
    char quote = '\0';
    for (const char *at = word->begin; at < word->end; at++) {
        if (*at == '\\' && quote != '\'')
            at++;
        else if (*at == quote)
            quote = '\0';
        else if (quote == '\0' && (*at == '\'' || *at == '"'))
            quote = *at;
        else if (quote == '\0' && ((*at == '{' && at[1] != '}') || *at == '[' || (*at == '~' && at > word->begin)))
            return true;
    }
    return false;
}

static bool has_bash_redirection(const struct script_token *token)
{
    if (token->kind == WORD_STREAM)
        return !script_token_is(token, " 2>&1 >&2 1>&2 ");
    const bool is_socket = strncmp(token->value, "/dev/tcp/", 9) == 0 || strncmp(token->value, "/dev/udp/", 9) == 0;
    return token->kind != WORD_PLAIN && (token->text[0] == '&' || is_socket);
}

/* Whether the script starts one program with literal arguments, which each shell does in the same way. */
static bool is_plain(const struct script *script)
{
    /* The built-in commands of bash, except those that sh has with the same meaning. */
    static const char built_in[] =
        " . [ [[ ( alias bind builtin caller cd command compgen complete declare dirs disown enable eval exec export hash"
        " help history kill let local logout mapfile popd printf pushd read readarray readonly set shopt source suspend"
        " test time trap type typeset ulimit ";

    const bool is_one_command = script->command_count == 1 && statement_is_whole_script(script);
    if (!is_one_command || script->expansion_count > 0 || script->needs_bash)
        return false;

    const struct script_command *command = script->commands;
    const struct script_token *word = script_first_word(command);
    if (word == NULL || command_is_among(word->value, built_in) || statement_is_filter(command, true))
        return false;
    if (script_token_is(word, " echo ") && word[1].value[0] == '-')
        return false;

    for (const struct script_token *token = command->first; token < command->end; token++)
        if (has_bash_expansion(token) || has_bash_redirection(token))
            return false;
    return true;
}

/* --- the script --- */

static bool may_trace(const char *command, const struct script *script)
{
    const struct script_token first_line = {.begin = command, .end = command + strcspn(command, "\n")};
    const char *option =
        strncmp(command, "#!", 2) == 0 ? memrchr(command, '-', (size_t)(first_line.end - command)) : NULL;
    if (option != NULL && memchr(option, 'x', (size_t)(first_line.end - option)) != NULL)
        return true;

    SCRIPT_EACH_COMMAND(set, script) {
        if (script_command_is(set, " set ") && (script_find_option(set, 'x') || script_find_argument(set, " xtrace ")))
            return true;
    }
    return false;
}

/* Without a trap, bash replaces itself by a single program, which then gets signals as it does under sh. */
static bool is_one_program(const struct script *script)
{
    const bool is_one_command = script->command_count == 1 && statement_is_whole_script(script);
    return is_one_command && script_first_word(script->commands) != NULL;
}

/* Appends the prelude and the command from `begin` on. Only a script that is not NULL gets the calls of helpers. */
static void write_script(const char *command, const char *begin, const struct script *script, struct strict_plan plan,
                         struct buffer *out)
{
    auto_buffer struct buffer body = {.limit = out->limit};
    if (script != NULL) {
        plan.has_notices &= !is_one_program(script);
        plan.has_trace = may_trace(command, script);
        strict_rewrite(script, begin, &plan, &body);
    } else {
        plan.needs = NEEDS_LINE_NUMBERS;
        buffer_append_string(&body, begin);
    }

    strict_write_prelude(command, &plan, out);
    buffer_append(out, body.data, body.size);
    if (body.failed != STATUS_OK)
        out->failed = body.failed;
}

/* --- the start --- */

#define FIND_BASH "for chronos_shell in " STRICT_BASH_PATHS " /bin/sh; do [ ! -x $chronos_shell ] || break; done; "

/* The prelude shares the second line of the file, so that the lines keep their numbers. */
static void write_file(const char *command, enum shell shell, const struct script *script, struct strict_plan plan,
                       struct buffer *out)
{
    const char *begin = command;
    if (shell == SHELL_DEFAULT) { /* It is too long for an argument. Only here do the lines move, by one. */
        buffer_append_string(out, "#!/bin/sh\n");
    } else {
        begin += strcspn(command, "\n");
        buffer_appendf(out, "%.*s\n", (int)(begin - command), command);
        begin += *begin == '\n';
    }

    /* Some systems link sh to bash, which then starts in a mode that lacks a part of its syntax. */
    if (shell == SHELL_DEFAULT || shell == SHELL_SH)
        buffer_append_string(out, "if [ -n \"${BASH_VERSION-}\" ]; then set +o posix; else " FIND_BASH
                                  "[ $chronos_shell = /bin/sh ] || exec $chronos_shell -$- \"$0\" \"$@\"; fi; ");
    write_script(command, begin, script, plan, out);
}

/* False: the text does not fit into an argument. */
static bool write_argument(const char *command, const struct script *script, struct strict_plan plan, bool finds_bash,
                           struct buffer *out)
{
    auto_buffer struct buffer text = {.limit = ARGUMENT_BYTES_MAX};
    write_script(command, command, script, plan, &text);
    if (text.failed != STATUS_OK)
        return false;
    if (!finds_bash) {
        buffer_append(out, text.data, text.size);
        return true;
    }

    auto_buffer struct buffer start = {.limit = ARGUMENT_BYTES_MAX};
    buffer_append_string(&start, FIND_BASH "exec $chronos_shell -c ");
    command_append_quoted(&start, text.data);
    buffer_append_string(&start, " \"$0\"");
    if (start.failed != STATUS_OK)
        return false;
    buffer_append(out, start.data, start.size);
    return true;
}

/* What the caller can start. */
enum starter {
    STARTS_ARGUMENT, /* only `sh -c` */
    STARTS_FILE,     /* also a script with a "#!" line */
    STARTS_BASH,     /* also `bash -c` */
};

static enum strict_form write_form(const char *command, enum starter starter, enum strict_reporting reporting,
                                   struct buffer *out)
{
    const enum shell shell = starter == STARTS_ARGUMENT ? SHELL_DEFAULT : find_shell(command);
    if (shell == SHELL_NONE)
        return STRICT_FORM_NONE;

    auto_script struct script read;
    script_read(command, &read);
    const struct script *script = read.state == SCRIPT_VALID ? &read : NULL;
    if (shell == SHELL_DEFAULT && script != NULL && is_plain(script))
        return STRICT_FORM_NONE;

    /* In ksh and zsh, a function has traps of its own, and the last command of a pipe runs in the main shell. */
    const struct strict_plan plan = {.names_bash = shell == SHELL_BASH,
                                     .has_notices = reporting == STRICT_WITH_NOTICES && shell != SHELL_OTHER};
    if (shell == SHELL_DEFAULT && write_argument(command, script, plan, starter != STARTS_BASH, out))
        return starter == STARTS_BASH ? STRICT_FORM_FOR_BASH : STRICT_FORM_COMMAND;
    if (starter != STARTS_ARGUMENT)
        write_file(command, shell, script, plan, out);
    else
        out->failed = STATUS_TOO_LARGE;
    return STRICT_FORM_COMMAND;
}

bool strict_write(const char *command, enum strict_reporting reporting, struct buffer *out)
{
    return write_form(command, STARTS_FILE, reporting, out) != STRICT_FORM_NONE;
}

bool strict_write_argument(const char *command, enum strict_reporting reporting, struct buffer *out)
{
    return write_form(command, STARTS_ARGUMENT, reporting, out) != STRICT_FORM_NONE;
}

enum strict_form strict_write_for_bash(const char *command, enum strict_reporting reporting, struct buffer *out)
{
    return write_form(command, STARTS_BASH, reporting, out);
}
