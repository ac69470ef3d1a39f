/* Finds the shell of a command, checks its syntax, and puts the probe together. probe/reading.h lists the parts. */
#include "lib/sandbox/probe.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/sandbox/probe/reading.h"
#include "lib/shell/strict.h"

enum { SYNTAX_BYTES_MAX = 16 * 1024 };

/* A shell reads line by line, so it may end, or change its grammar, before it meets an error. */
static bool reads_all_lines(const char *text)
{
    static const char *const words[] = {"exit", "exec", "return", "trap", "shopt", "alias", "eval", "source", ". "};
    const char *line_end = strchr(text, '\n');
    if (line_end == NULL || line_end[1] == '\0')
        return true;

    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        for (const char *at = strstr(text, words[i]); at != NULL; at = strstr(at + 1, words[i]))
            if (!begins_with(at, "exit 1"))
                return false;
    return true;
}

static void look_at_syntax(const struct reading *r, const char *text, bool is_default_shell)
{
    if (strlen(text) > SYNTAX_BYTES_MAX || strpbrk(text, "\n;&|()<>'\"`{") == NULL)
        return;

    /* Only the shells of the system, because another path is a program of the job. */
    const char *candidates = "/bin/bash /bin/sh";
    if (r->is_bash)
        candidates = "/bin/bash";
    else if (is_default_shell && !r->subject->is_strict)
        candidates = "/bin/sh";

    const bool has_values = strstr(text, "${param:") != NULL || strstr(text, "${output:") != NULL;
    const bool is_fatal = reads_all_lines(text) && !r->subject->accepts_errors;
    probe_write_certainty(r, is_fatal && !has_values, "");
    buffer_appendf(r->out, "syntax '%s' ", candidates);
    command_append_quoted(r->out, text);
    buffer_append_char(r->out, '\n');
}

/* Writes the interpreter of the "#!" line to `shell`. */
static void follow_first_line(struct reading *r, const char *text, char shell[COMMAND_WORD_SIZE])
{
    char line[COMMAND_WORD_SIZE], path[COMMAND_WORD_SIZE] = "", argument[COMMAND_WORD_SIZE] = "";
    (void)snprintf(line, sizeof line, "%.*s", (int)strcspn(text, "\n"), text);
    if (sscanf(line, "#!%255s %255[^\n]", path, argument) < 1 || path[0] != '/')
        return;

    probe_write_call(r, "program", !r->is_blind, path);
    const bool is_searched = strcmp(command_base_name(path), "env") == 0 && strpbrk(argument, " \t=") == NULL;
    const bool has_name = argument[0] != '\0' && argument[0] != '-';
    if (is_searched && has_name) {
        probe_write_call(r, "program", !r->is_blind && !r->subject->accepts_no_start, argument);
        memcpy(shell, argument, sizeof argument);
        return;
    }

    memcpy(shell, path, sizeof path);
    struct shell_options options = {.has_errexit = r->stops_at_error, .has_pipefail = r->has_pipefail};
    (void)shell_options_take(&options, argument);
    probe_take_options(r, &options);
}

/* Whether the text has only words, and operators between them. */
static bool is_plain_list(const struct script *script)
{
    if (script->state != SCRIPT_VALID || script->needs_bash)
        return false;

    for (const struct script_token *token = script->tokens; token->kind != WORD_END; token++) {
        const bool lacks_file = strchr("<> \t", token->end[-1]) != NULL;
        if (token->kind == WORD_GROUP || lacks_file || script_token_is(token, PROBE_KEYWORDS))
            return false;
    }
    return true;
}

static void write_calls(const struct probe_subject *subject, bool is_screening, struct buffer *out)
{
    struct reading r = {.subject = subject,
                        .out = out,
                        .stops_at_error = subject->is_strict,
                        .has_pipefail = subject->is_strict,
                        .is_blind = subject->files_may_appear};
    if (subject->cwd != NULL)
        probe_write_call(&r, "start_in", !r.is_blind, subject->cwd);

    auto_buffer struct buffer cleaned = {.limit = strlen(subject->command) + 1};
    char shell[COMMAND_WORD_SIZE] = "/bin/sh";
    const char *text = subject->command;
    if (subject->shell != NULL) {
        probe_write_call(&r, "program", !r.is_blind, subject->shell);
        (void)snprintf(shell, sizeof shell, "%s", subject->shell);
    } else {
        command_append_clean(&cleaned, text);
        text = cleaned.size > 0 && !cleaned.failed ? cleaned.data : "";
        follow_first_line(&r, text, shell);
    }

    if (command_is_among(command_base_name(shell), PROBE_SHELLS)) {
        auto_script struct script script;
        script_read(text, &script);
        r.script = &script;
        r.is_bash = strcmp(command_base_name(shell), "bash") == 0;
        r.is_own_shell = strcmp(shell, "/bin/sh") == 0 && !subject->is_strict;
        if (!is_screening || !is_plain_list(&script))
            look_at_syntax(&r, text, strcmp(shell, "/bin/sh") == 0);
        probe_follow_list(&r, NULL);
    } else if (command_is_among(command_base_name(shell), " zsh ksh csh tcsh fish ")) {
        probe_give_up(&r, "the check reads only commands for sh and bash");
    }
}

static void stamp_env_file(const struct probe_subject *subject, struct buffer *out)
{
    buffer_append_string(out, "whole ");
    if (subject->cwd != NULL && subject->env_file[0] != '/') {
        command_append_quoted(out, subject->cwd);
        buffer_append_char(out, '/');
    }
    command_append_quoted(out, subject->env_file);
    buffer_append_string(out, "; stamp \"$path\"\n");
}

/* A strict command runs in sh if the machine has no bash. */
static void look_for_pipefail(const struct probe_subject *subject, struct buffer *out)
{
    const bool needs_pipefail = subject->is_strict && subject->shell == NULL && strchr(subject->command, '|') != NULL;
    if (!needs_pipefail || !strict_applies(subject->command))
        return;

    buffer_append_string(out, "for shell in " STRICT_BASH_PATHS "; do [ ! -x $shell ] || break; done\n"
                              "[ -x $shell ] || (set -o pipefail) 2>/dev/null || note 'bash is missing and /bin/sh has "
                              "no pipefail, so only the last program of a pipe can fail the run; install bash'\n");
}

void probe_write(const struct probe_subject *subject, struct buffer *out)
{
    buffer_append_string(out, probe_functions);
    buffer_append_string(out, probe_argument_functions);
    buffer_append_string(out, subject->wants_script_time ? probe_stamp_functions : "");
    if (subject->wants_script_time && subject->env_file != NULL)
        stamp_env_file(subject, out);
    if (subject->lesser_user != NULL) {
        buffer_append_string(out, "lesser=");
        command_append_quoted(out, subject->lesser_user);
        buffer_appendf(out, "\n%s", probe_rewrite_functions);
    }
    look_for_pipefail(subject, out);
    write_calls(subject, false, out);
    if (subject->remark != NULL) {
        buffer_append_string(out, "remark=");
        command_append_quoted(out, subject->remark);
        buffer_append_string(out, "; first=$remark${first:+\"; also, $first\"}; fact=\"$remark; also, $fact\"\n");
    }
    if (subject->lesser_user != NULL)
        buffer_appendf(out, "code=%d; [ -z \"$open\" ] || report \"$open${first:+; also, $first}\"\n",
                       PROBE_EXIT_REWRITABLE);
    if (!subject->wants_script_time)
        buffer_append_string(out, "code=11; first=${first:-$unchecked}; [ -z \"$first\" ] || report \"$first\"\n");
    buffer_append_string(out, "exit 0\n");
}

void probe_begin_screening(struct buffer *out)
{
    buffer_append_string(out, probe_functions);
    buffer_append_string(out, probe_argument_functions);
    buffer_append_string(out, probe_screening_functions);
}

void probe_add_to_screening(const struct probe_subject *subject, unsigned number, struct buffer *out)
{
    buffer_appendf(out, "number='%u '; first=\n", number);
    write_calls(subject, true, out);
    buffer_append_string(out, "[ \"$PWD\" = \"$start\" ] || cd \"$start\"\n");
}
