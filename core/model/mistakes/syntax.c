/* Checks for text that the shell reads differently than its author has meant. */
#include <ctype.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "model/mistakes/checks.h"

bool finds_shell_syntax(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (script->state != SCRIPT_INVALID)
        return false;

    out->at = script->error.at;
    if (review->job->source == MISTAKES_IN_ESCAPED_CRONTAB && json_get(review->config, "stdin") != NULL) {
        buffer_append_string(&out->subject, "the command up to the first %");
        mistake_only_explain("put a backslash before each %", out);
    } else if (script->error.missing != NULL) {
        buffer_appendf(&out->subject, "a missing %s", script->error.missing);
        buffer_append_string(&out->fix, script->error.missing);
    } else {
        buffer_appendf(&out->subject, "the unexpected %s", script->error.unexpected);
        out->remedy = "remove it, or quote it if it is text, as in";
        buffer_appendf(&out->fix, "'%s'", script->error.unexpected);
    }
    return true;
}

/* --- redirections --- */

bool finds_bash_redirect(const struct review *review, struct mistake *out)
{
    if (review->shell.is_bash)
        return false;

    for (const struct script_token *token = review->shell.script.tokens; token->kind != WORD_END; token++) {
        if (strncmp(token->text, "&>", 2) != 0 || script_token_is(token, " &>1 "))
            continue;
        if (token->text[2] != '>' && mistake_find_shells(review) == MISTAKES_ONLY_BUSYBOX)
            continue;

        auto_buffer struct buffer portable = {.limit = SCRIPT_BYTES_MAX};
        buffer_appendf(&portable, "%.*s 2>&1", (int)(token->end - token->begin - 1), token->begin + 1);
        mistake_fix_line(review, token->begin, token->end, portable.data, out);
        if (token->text[2] != '>')
            out->general_fix = "COMMAND > FILE 2>&1";
        return true;
    }
    return false;
}

bool mistake_lacks_arrow(const struct script_token *token)
{
    return strncmp(token->begin, "2&1", 3) == 0;
}

/* The errors follow the output only if 2>&1 comes after its redirection. */
static void fix_missing_arrow(const struct review *review, const struct script_token *two, struct mistake *out)
{
    const struct script_token *last = two + 2;
    if (last[1].kind == WORD_OUTPUT)
        last++;
    const char *output = two[2].begin + 1 + strspn(two[2].begin + 1, " ");

    auto_buffer struct buffer meant = {.limit = SCRIPT_BYTES_MAX};
    if (last->kind == WORD_OUTPUT)
        buffer_appendf(&meant, "%.*s ", (int)(last->end - output), output);
    buffer_append_string(&meant, "2>&1");
    mistake_fix_line(review, two->begin, last->end, meant.data, out);
}

bool finds_redirect_typo(const struct review *review, struct mistake *out)
{
    for (const struct script_token *token = review->shell.script.tokens; token->kind != WORD_END; token++) {
        if (token->text[0] != '2' && token->text[0] != '&')
            continue;
        if (mistake_lacks_arrow(token)) {
            fix_missing_arrow(review, token, out);
            return true;
        }
        const bool is_swapped = script_token_is(token, " 2 ") && script_token_is(token + 1, " &>1 ");
        if (!is_swapped && !script_token_is(token, " 2>1 2>>1 &>1 "))
            continue;

        mistake_fix_line(review, token->begin, token[is_swapped].end, "2>&1", out);
        return true;
    }
    return false;
}

/* --- bash; each function returns the name of the feature, or NULL --- */

bool mistake_is_bash_variable(const char *text)
{
    char name[SCRIPT_NAME_SIZE] = "";
    const size_t size = script_name_size(text);
    if (size < sizeof name)
        memcpy(name, text, size);
    return command_is_among(name, " RANDOM SECONDS HOSTNAME UID EUID PIPESTATUS BASH_SOURCE EPOCHSECONDS OSTYPE ");
}

static const char *bash_in_command(const struct script_command *command)
{
    const bool is_builtin = strcmp(command->program->text, command->name) == 0;
    if (!is_builtin)
        return NULL;

    if (script_command_is(command, " source pushd popd declare typeset let shopt mapfile readarray disown "))
        return command->name;
    if (script_command_is(command, " [ test ") && script_find_argument(command, " == ") != NULL)
        return "== in a test";
    if (script_command_is(command, " set ") && script_find_argument(command, " pipefail ") != NULL)
        return "pipefail";
    if (script_command_is(command, " trap ") && script_find_argument(command, " ERR ") != NULL)
        return "trap ERR";
    if (script_command_is(command, " echo ") && script_token_is(command->program + 1, " -e -ne -en "))
        return "echo -e";
    return NULL;
}

/* Looks only at the part of the word before its first quote or variable. */
static bool has_brace_expansion(const struct script_token *token)
{
    const char *open = token->begin;
    if (memchr(open, '{', (size_t)(token->end - open)) == NULL)
        return false;
    while (open < token->end && strchr("{'\"\\$`=", *open) == NULL)
        open++;
    if (open == token->end || *open != '{')
        return false;

    const char *close = memchr(open, '}', (size_t)(token->end - open));
    if (close == NULL)
        return false;
    const struct script_token inner = {.begin = open, .end = close};
    return script_token_has(&inner, ",") || script_token_has(&inner, "..");
}

static const char *bash_in_token(const struct script_token *token)
{
    if (strncmp(token->text, "<<<", 3) == 0)
        return "<<<";
    if (strncmp(token->text, "$'", 2) == 0)
        return "$'...'";
    if (strncmp(token->text, ">&", 2) == 0 && script_token_has(token, "/"))
        return ">& with a file";
    return has_brace_expansion(token) ? "brace expansion" : NULL;
}

static const char *bash_in_expansion(const char *dollar)
{
    if (dollar[1] != '{')
        return NULL;

    const char *after = dollar + 2 + script_name_size(dollar + 2);
    const bool is_substring =
        after[0] == ':' && isdigit((unsigned char)after[1]) && strncmp(dollar, "${output:", 9) != 0;
    const bool has_operator = *after != '\0' && strchr("/^,[", *after) != NULL;
    return is_substring || has_operator ? "this form of ${...}" : NULL;
}

static bool is_in_busybox(const char *feature)
{
    static const char *const features[] = {"source",   "let",          "[[",      "the keyword function",
                                           "pipefail", "== in a test", "echo -e", "$'...'",
                                           "$RANDOM",  "$HOSTNAME"};
    for (size_t i = 0; i < sizeof features / sizeof *features; i++)
        if (strcmp(feature, features[i]) == 0)
            return true;
    return false;
}

static bool report_bash(const struct review *review, const char *at, const char *feature, struct mistake *out)
{
    if (feature == NULL)
        return false;

    const enum mistakes_shells shells = mistake_find_shells(review);
    if (shells == MISTAKES_ONLY_BUSYBOX && is_in_busybox(feature))
        return false;
    if (shells != MISTAKES_HAS_BASH) {
        out->consequence = "is a feature of bash, and may not work in /bin/sh";
        mistake_only_explain("this machine has no /bin/bash, so write the command without that feature", out);
    }
    out->at = at;
    buffer_append_string(&out->subject, feature);
    return true;
}

/* Judges only the first such variable, so that it searches the script once. */
static bool report_bash_variable(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    for (uint32_t i = 0; i < script->dollar_count; i++) {
        const char *at = script->dollars[i] + 1;
        const bool is_arithmetic = strncmp(at, "((", 2) == 0;
        at += is_arithmetic ? strspn(at, "( $") : *at == '{';
        const size_t size = script_name_size(at);
        if (!mistake_is_bash_variable(at) || strncmp(at + size, ":-", 2) == 0)
            continue;

        char name[SCRIPT_NAME_SIZE] = "$";
        memcpy(name + 1, at, size);
        char assignment[SCRIPT_NAME_SIZE] = "";
        memcpy(assignment, at, size);
        assignment[size] = '=';
        if (json_get(json_get(review->config, "env"), name + 1) != NULL || strstr(script->text, assignment) != NULL)
            return false;
        return report_bash(review, at, name, out);
    }
    return false;
}

bool finds_bash_syntax(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    const bool asks_for_shell = strstr(script->text, "BASH_VERSION") != NULL;
    if (review->shell.is_bash || asks_for_shell)
        return false;
    if (review->shell.is_line) {
        out->remedy = PLACE_OF_SHELL_LINE ", write";
        out->general_fix = "SHELL=/bin/bash";
    } else if (review->shell.is_argv) {
        out->remedy = "begin argv with";
        buffer_append_string(&out->fix, "/bin/bash");
    }

    if (report_bash(review, script->bash_at, script->bash_syntax, out))
        return true;
    SCRIPT_EACH_COMMAND(command, script) {
        if (report_bash(review, command->first->begin, bash_in_command(command), out))
            return true;
    }
    for (const struct script_token *token = script->tokens; token->kind != WORD_END; token++)
        if (report_bash(review, token->begin, bash_in_token(token), out))
            return true;
    for (uint32_t i = 0; i < script->dollar_count; i++)
        if (report_bash(review, script->dollars[i], bash_in_expansion(script->dollars[i]), out))
            return true;
    return report_bash_variable(review, out);
}

/* --- remains of a crontab --- */

/* Outside of quotes and arithmetic, the shell removes the backslash. */
static bool keeps_escaped_percent(const struct script_token *token)
{
    static const char *const formats[] = {"\"+\\%", "'+\\%", "+\"\\%", "+'\\%"};
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if (script_token_has(token, formats[i]))
            return true;
    return script_token_has(token, "$((") && (script_token_has(token, " \\%") || script_token_has(token, "RANDOM\\%"));
}

bool finds_escaped_percent(const struct review *review, struct mistake *out)
{
    if (strchr(review->shell.script.text, '%') == NULL)
        return false;

    for (const struct script_token *token = review->shell.script.tokens; token->kind != WORD_END; token++) {
        if (!keeps_escaped_percent(token))
            continue;

        if (review->job->source == MISTAKES_IN_ESCAPED_CRONTAB)
            mistake_only_explain("write only one backslash before %", out);
        auto_buffer struct buffer plain = {.limit = SCRIPT_BYTES_MAX};
        for (const char *at = token->begin; at < token->end; at++)
            if (at[0] != '\\' || at[1] != '%')
                buffer_append_char(&plain, *at);
        mistake_fix_line(review, token->begin, token->end, plain.data, out);
        return true;
    }
    return false;
}

static bool is_crontab_field(const struct script_token *token)
{
    if (token->kind != WORD_PLAIN || token[1].kind != WORD_PLAIN || token[1].text[0] == '-')
        return false;
    return token->text[strspn(token->text, "0123456789*/,-?")] == '\0' ||
           script_token_is(token, " root www-data nobody @reboot @hourly @daily @weekly @monthly ");
}

bool finds_crontab_fields(const struct review *review, struct mistake *out)
{
    const struct script_token *first = review->shell.script.tokens, *program = first;
    while (is_crontab_field(program))
        program++;
    if (program == first)
        return false;

    if (review->shell.is_line)
        out->remedy = "write";
    if (review->shell.is_line && script_token_is(first, " www-data nobody ") &&
        json_get(review->config, "user") == NULL)
        mistake_only_explain("if the lines name their user, use /etc/cron.d, or add --user-column to --jobs", out);
    mistake_fix_line(review, first->begin, program->begin, "", out);
    return true;
}

/* --- the wrong field --- */

bool finds_url_as_command(const struct review *review, struct mistake *out)
{
    if (review->shell.is_line)
        out->general_fix = "curl -fsS 'URL'";
    const char *word = review->shell.script.tokens[0].text;
    word += strspn(word, "\"'");
    return strncmp(word, "http://", 7) == 0 || strncmp(word, "https://", 8) == 0;
}

bool finds_argv_without_shell(const struct review *review, struct mistake *out)
{
    const bool is_container = review->shell.place == SCRIPT_IN_CONTAINER;
    if (is_container) {
        out->consequence = "reaches the program as an argument, because args uses no shell";
        out->remedy = "give the container the three arguments";
        out->general_fix = "sh -c 'PROGRAM ARGUMENT ...'";
    }

    const cJSON *word;
    cJSON_ArrayForEach(word, json_get(review->config, is_container ? "args" : "argv")) {
        /* ssh passes its arguments to a shell. */
        if (!cJSON_IsString(word) || strstr(word->valuestring, "ssh") != NULL)
            return false;

        const char *before = cJSON_GetStringValue(word->prev);
        const bool is_delimiter = strcmp(word->valuestring, "|") == 0 && before != NULL && before[0] == '-';
        if (!is_delimiter && command_is_among(word->valuestring, " | && || > >> 2>&1 >/dev/null ")) {
            buffer_append_string(&out->subject, word->valuestring);
            return true;
        }
    }
    return false;
}
