#include "lib/shell/strict_failure.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/statements.h"
#include "lib/shell/strict_internal.h"

enum { NOTICE_SIZE = 64, EXIT_NOT_FOUND = 127, EXIT_CLOSED_PIPE = 141, EXIT_CODE_MAX = 255, VARIABLE_SIZE = 64 };

/* --- notices --- */

/* `numbers` follows STRICT_NOTICE, and ends with the newline. */
static bool parse_notice(struct bytes numbers, struct strict_notice *ret)
{
    char text[NOTICE_SIZE] = "";
    if (numbers.size >= sizeof text)
        return false;
    memcpy(text, numbers.data, numbers.size);

    char *end = text;
    const long origin = strtol(end, &end, 10), site = strtol(end, &end, 10), code = strtol(end, &end, 10);
    if (*end != '\n' || code < 1 || code > EXIT_CODE_MAX)
        return false;
    *ret = (struct strict_notice){.origin = origin, .site = site, .code = (int)code};
    return true;
}

/* Of the commands of a pipe, the one that fails first is the likely cause. */
static void keep_notice(struct strict_notices *notices, struct strict_notice notice)
{
    if (notices->of_main.code != 0)
        return;
    if (notice.origin == 0)
        notices->of_main = notice;
    else if (notice.origin != notices->of_subshell.origin && notice.code != EXIT_CLOSED_PIPE)
        notices->of_subshell = notice;
}

/* The shell executor adds this label if the job keeps its streams apart. */
static size_t label_size_before(const char *output, const char *notice)
{
    static const char label[] = "stderr: ";
    const size_t size = strlen(label);
    return (size_t)(notice - output) >= size && memcmp(notice - size, label, size) == 0 ? size : 0;
}

struct bytes strict_notices_take(struct strict_notices *notices, struct bytes output)
{
    const char *at = output.data, *end = at + output.size;
    while (at < end) {
        const char *begin = memmem(at, (size_t)(end - at), STRICT_NOTICE, strlen(STRICT_NOTICE));
        const char *newline = begin != NULL ? memchr(begin, '\n', (size_t)(end - begin)) : NULL;
        if (newline == NULL)
            break;

        struct strict_notice notice;
        at = begin + strlen(STRICT_NOTICE);
        if (parse_notice((struct bytes){at, (size_t)(newline + 1 - at)}, &notice)) {
            keep_notice(notices, notice);
            begin -= label_size_before(output.data, begin);
            return (struct bytes){begin, (size_t)(newline + 1 - begin)};
        }
    }
    return (struct bytes){end, 0};
}

/* --- the command at a site --- */

struct culprit {
    const char *at;              /* in the command; NULL: it is not known */
    char name[SCRIPT_NAME_SIZE]; /* of the program; "": it has none that may be shown */
    bool is_exit;                /* the script has chosen the exit code */
};

/* Leaves the name empty if it has a variable or other unusual characters. */
static void name_program(const struct script_command *command, struct culprit *ret)
{
    const char *name = command->name + strspn(command->name, "\"'");
    const size_t size = strcspn(name, "\"'");
    for (size_t i = 0; i < size; i++)
        if (!isalnum((unsigned char)name[i]) && strchr("._-+", name[i]) == NULL)
            return;
    (void)snprintf(ret->name, sizeof ret->name, "%.*s", (int)size, name);
}

static void find_culprit(const struct script *script, const char *site, int depth, struct culprit *ret);

/* `site` NULL: the last command of the substitution. */
static void find_in_substitution(struct expansion inside, const char *site, int depth, struct culprit *ret)
{
    if (inside.kind != EXPANSION_COMMAND || depth == STRICT_SUBSTITUTION_DEPTH_MAX)
        return;

    auto_script struct script script;
    script_read_range(inside.begin, inside.end, &script);
    if (script.state != SCRIPT_VALID)
        return;
    if (site == NULL && statement_is_whole_script(&script))
        site = script.commands[script.command_count - 1].first->begin;
    if (site != NULL)
        find_culprit(&script, site, depth + 1, ret);
}

static void find_culprit(const struct script *script, const char *site, int depth, struct culprit *ret)
{
    ret->at = site;
    for (uint32_t i = 0; i < script->expansion_count; i++)
        if (script->expansions[i].begin <= site && site < script->expansions[i].end)
            find_in_substitution(script->expansions[i], site, depth, ret);

    SCRIPT_EACH_COMMAND(command, script) {
        if (command->first->begin != site)
            continue;

        const uint32_t expansion_end = command->end[-1].expansion_end;
        const bool is_assignment = script_first_word(command) == NULL;
        if (is_assignment && expansion_end > command->first->first_expansion)
            find_in_substitution(script->expansions[expansion_end - 1], NULL, depth, ret);
        else if (script_command_is(command, " [ [[ ( "))
            strcpy(ret->name, "test");
        else if (script_command_is(command, " exit return "))
            ret->is_exit = true;
        else if (!script_command_is(command, " . "))
            name_program(command, ret);
    }
}

static struct culprit culprit_of(const struct script *script, struct strict_notice notice)
{
    struct culprit culprit = {.at = NULL};
    if (script->state != SCRIPT_VALID || notice.site < 1 || (size_t)notice.site > strlen(script->text))
        return culprit;
    find_culprit(script, script->text + notice.site - 1, 0, &culprit);

    /* A password with an unquoted ; or | in it is split, and its rest looks like a program that does not exist. */
    const bool follows_operator = culprit.at > script->text && strchr(";|&", culprit.at[-1]) != NULL;
    if (notice.code == EXIT_NOT_FOUND && follows_operator)
        culprit.name[0] = '\0';
    return culprit;
}

/* --- unset variables --- */

struct unset_variable {
    long line; /* 0: it is not known */
    char name[VARIABLE_SIZE];
};

/* Reads the shell's complaint, such as "/bin/sh: line 3: NAME: unbound variable". */
static bool read_complaint(const char *line, const char *end, struct unset_variable *ret)
{
    static const char *const complaints[] = {": unbound variable", ": parameter not set"};
    const char *name_end = NULL;
    for (size_t i = 0; i < sizeof complaints / sizeof *complaints && name_end == NULL; i++)
        name_end = memmem(line, (size_t)(end - line), complaints[i], strlen(complaints[i]));
    const char *space = name_end != NULL ? memrchr(line, ' ', (size_t)(name_end - line)) : NULL;
    if (space == NULL || space - line < 2)
        return false;

    const char *name = space + 1 + (space[1] == '$'), *digits = space - 1;
    while (digits > line && isdigit((unsigned char)digits[-1]))
        digits--;
    ret->line = strtol(digits, NULL, 10);
    (void)snprintf(ret->name, sizeof ret->name, "%.*s", (int)script_name_size(name), name);
    return ret->name[0] != '\0';
}

static bool reads_variable(const char *command, const char *name)
{
    const char *before = strstr(command, "((") != NULL ? "${#!( +-*/" : "${#!"; /* Arithmetic needs no "$". */
    for (const char *at = strstr(command, name); at != NULL; at = strstr(at + 1, name))
        if (at > command && strchr(before, at[-1]) != NULL && script_name_size(at) == strlen(name))
            return true;
    return false;
}

/* A script file that the command calls can have the same complaint, so the command must name the variable. */
static bool find_unset_variable(const struct strict_failure *failure, struct unset_variable *ret)
{
    bool is_found = false;
    for (const char *line = failure->output_end; *line != '\0';) {
        const char *end = strchrnul(line, '\n');
        struct unset_variable found;
        if (read_complaint(line, end, &found) && reads_variable(failure->command, found.name)) {
            *ret = found;
            is_found = true;
        }
        line = end + (*end == '\n');
    }
    return is_found;
}

/* --- the text --- */

static long line_of(const char *command, const char *at)
{
    long line = 1;
    for (; command < at; command++)
        line += *command == '\n';
    return line;
}

static bool has_several_lines(const char *command)
{
    const char *rest = strchrnul(command, '\n');
    return rest[strspn(rest, " \t\n")] != '\0';
}

static void append_line(const char *command, long line, struct buffer *out)
{
    if (line > 0 && has_several_lines(command))
        buffer_appendf(out, "line %ld: ", line);
}

/* The part of the script that a failure has kept from running. */
struct rest {
    int command_count, line_count;
    bool is_unknown; /* the text does not show what would have come next, as in a function or a loop */
};

static struct rest find_rest(const struct script *script, long site)
{
    struct rest rest = {.is_unknown = site < 0};
    if (script->state != SCRIPT_VALID || site < 1 || (size_t)site > strlen(script->text))
        return rest;

    const char *begin = script->text + site - 1, *end = begin;
    bool is_nested = false;
    for (const struct script_token *token = script->tokens; token->kind != WORD_END && token->begin <= begin; token++) {
        if (token->after == NULL || token->after->begin <= begin)
            continue;
        if (token->begin == begin) {
            end = token->after->begin;
            continue;
        }
        is_nested |= token->closing != NULL;
        rest.is_unknown |= script_token_is(token, " for while until ") || statement_function_body(token) != NULL;
    }

    SCRIPT_EACH_COMMAND(command, script) {
        if (command->first->begin <= end)
            continue;
        rest.command_count++;
        rest.line_count += memchr(end, '\n', (size_t)(command->first->begin - end)) != NULL;
        end = command->first->begin;
    }
    rest.is_unknown |= is_nested && rest.command_count > 0;
    return rest;
}

static void append_rest(struct rest rest, struct buffer *out)
{
    const char *unit = rest.line_count > 0 ? "line" : "command";
    const int count = rest.line_count > 0 ? rest.line_count : rest.command_count;
    if (rest.is_unknown)
        buffer_append_string(out, "; the rest of the script did not run");
    else if (count == 1)
        buffer_appendf(out, "; the %s after it did not run", unit);
    else if (count > 1)
        buffer_appendf(out, "; the %d %ss after it did not run", count, unit);
}

static void append_exit(const struct culprit *culprit, int code, struct buffer *out)
{
    if (culprit->is_exit)
        buffer_appendf(out, "the script exited with %d", code);
    else
        buffer_appendf(out, "%s exited with %d", culprit->name[0] != '\0' ? culprit->name : "a command", code);
}

/* Returns the notice of the main shell. A single pipeline has no site, and a single program has no notice either. */
static struct strict_notice find_stop(const struct strict_failure *failure, const struct script *script)
{
    struct strict_notice stop = failure->notices->of_main;
    if (script->state == SCRIPT_VALID && statement_is_whole_script(script)) {
        stop.site = script->commands[script->command_count - 1].first->begin - script->text + 1;
        stop.code = failure->exit_code;
    }
    return stop;
}

/* Appends the line and the programs that have failed. False: the exit code says as much. */
static bool append_programs(const struct strict_failure *failure, const struct script *script,
                            struct strict_notice stop, struct rest rest, struct buffer *out)
{
    const struct strict_notice inner = failure->notices->of_subshell;
    const bool has_inner_cause = inner.code != 0 && inner.origin == failure->notices->of_main.site;
    const struct strict_notice cause = has_inner_cause ? inner : stop;
    const struct culprit culprit = culprit_of(script, cause), last = culprit_of(script, stop);
    const long line = culprit.at != NULL ? line_of(script->text, culprit.at) : -cause.site;

    const bool has_place = line > 0 && (has_several_lines(failure->command) || rest.command_count > 0);
    if (culprit.name[0] == '\0' && !has_place)
        return false;

    append_line(failure->command, line, out);
    append_exit(&culprit, cause.code, out);
    if (cause.code != stop.code && last.name[0] != '\0' && last.at != culprit.at)
        buffer_appendf(out, ", and %s with %d", last.name, stop.code);
    return true;
}

bool strict_failure_skips_work(const struct strict_failure *failure)
{
    auto_script struct script script;
    script_read(failure->command, &script);
    const struct strict_notice stop = find_stop(failure, &script);
    const struct rest rest = find_rest(&script, stop.site);
    return stop.code != 0 && !culprit_of(&script, stop).is_exit && (rest.is_unknown || rest.command_count > 0);
}

bool strict_failure_describe(const struct strict_failure *failure, struct buffer *out)
{
    if (!strict_applies(failure->command))
        return false;

    auto_script struct script script;
    script_read(failure->command, &script);
    const struct strict_notice stop = find_stop(failure, &script);
    const struct rest rest = find_rest(&script, stop.site);

    struct unset_variable variable;
    if (find_unset_variable(failure, &variable)) {
        append_line(failure->command, variable.line, out);
        buffer_appendf(out, "the variable %s is not set; set it, or write ${%s:-} if it may be empty", variable.name,
                       variable.name);
    } else if (stop.code == 0 || !append_programs(failure, &script, stop, rest, out)) {
        return false;
    }

    append_rest(rest, out);
    return true;
}
