/* Checks for text that the shell reads differently than its author has meant. */
#include <ctype.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "model/mistakes/checks.h"

/* A shell reads a script line by line, so the text after exit or exec can be an archive or another language. */
static bool ends_before_error(const struct script *script)
{
    SCRIPT_EACH_COMMAND(command, script) {
        const struct script_token *first = command->first;
        const bool always_runs = !command->is_nested && (first == script->tokens || first[-1].kind == WORD_THEN);
        const bool is_after_and = first > script->tokens && script_token_is(first - 1, " && ");
        const bool is_exec = strcmp(first->value, "exec") == 0 && first[1].kind == WORD_PLAIN;
        if (always_runs && !is_after_and && (is_exec || script_command_is(command, " exit ")))
            return true;
    }
    return false;
}

/* Whether the text has a form that the shell gets or reads differently than lib/shell does. */
static bool may_be_misread(const char *text)
{
    /* Chronos and Kubernetes remove the first $ of the first two. In a pattern of [[ ]], # begins no comment. */
    if (strstr(text, "$${") != NULL || strstr(text, "$$(") != NULL || strstr(text, "(#") != NULL)
        return true;

    for (const char *at = text; *at != '\0'; at++) {
        const bool is_shift = strncmp(at, "((", 2) == 0 && memmem(at, strcspn(at, ")\n"), "<<", 2) != NULL;
        const bool continues_word = at > text && strncmp(at, "\\\n", 2) == 0 && !isspace((unsigned char)at[-1]) &&
                                    !isspace((unsigned char)at[2]);
        if (is_shift || continues_word)
            return true;
    }
    return false;
}

/* Bash accepts "!" without a command, and lib/shell does not. */
static bool has_bare_negation(const struct script *script)
{
    for (const struct script_token *token = script->tokens; token->kind != WORD_END; token++)
        if (script_token_is(token, " ! ") && (token[1].kind == WORD_END || script_token_is(token + 1, " ; \n ")))
            return true;
    return false;
}

bool finds_shell_syntax(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (script->state != SCRIPT_INVALID)
        return false;

    if ((review->needs_proof || review->shell.is_bash) && has_bare_negation(script))
        return false;
    if (review->needs_proof && (may_be_misread(script->text) || ends_before_error(script)))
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
        const bool is_comparison = strncmp(token->begin, "((", 2) == 0 || script_token_is(token, " [[ ");
        if (is_comparison && token->closing != NULL)
            token = token->closing;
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

/* The text can also be a line for a crontab, or a pattern that finds one. */
static bool reaches_date(const struct script *script, const struct script_token *token)
{
    if (strstr(script->text, "cron") != NULL)
        return false;

    for (uint32_t i = token->first_expansion; i < token->expansion_end; i++) {
        const struct script_token inner = {.begin = script->expansions[i].begin, .end = script->expansions[i].end};
        const bool is_arithmetic = script_token_has(token, "$((") && script->expansions[i].kind != EXPANSION_COMMAND;
        if (script_token_has(&inner, "\\%") && (is_arithmetic || script_token_has(&inner, "date ")))
            return true;
    }

    SCRIPT_EACH_COMMAND(command, script) {
        if (token > command->program && token < command->end)
            return script_command_is(command, " date ");
    }
    return false;
}

bool finds_escaped_percent(const struct review *review, struct mistake *out)
{
    if (strchr(review->shell.script.text, '%') == NULL)
        return false;

    for (const struct script_token *token = review->shell.script.tokens; token->kind != WORD_END; token++) {
        if (!keeps_escaped_percent(token))
            continue;
        if (review->needs_proof && !reaches_date(&review->shell.script, token))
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

    /* ROOT, a program of physicists, runs such files. */
    const bool may_be_macro =
        script_token_has(program, ".C") || script_token_has(program, ".cxx") || script_token_has(program, ".root");
    if (review->needs_proof && script_token_is(first, " root ") && may_be_macro)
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

/* Whether the program may want this operator as an argument, as in `grep > genes.fasta` or `check disk > 90`. */
static bool may_be_argument(const struct review *review, const cJSON *list, const cJSON *word)
{
    static const char programs[] = " [ adb awk cut egrep eval expr fgrep find grep join jq lxc parallel paste printf rg"
                                   " runuser screen sed sg sort su sudo test tmux tr vagrant watch xargs ";

    /* The entrypoint of an image can give its arguments to a shell. */
    if (review->shell.place == SCRIPT_IN_CONTAINER && json_get_given(review->config, "exec") == NULL)
        return true;
    if (word == list->child)
        return false;
    for (const cJSON *before = list->child; before != word; before = before->next)
        if (command_is_among(command_base_name(before->valuestring), programs))
            return true;
    if (command_is_among(word->valuestring, " 2>&1 >/dev/null "))
        return false;

    const char *next = cJSON_GetStringValue(word->next);
    const bool is_value_of_option = word->prev->valuestring[0] == '-';
    return next == NULL || is_value_of_option || !(isalpha((unsigned char)next[0]) || strchr("/.", next[0]) != NULL);
}

/* Whether this word lets a later one be a script, a pattern or a template. */
static bool may_expand_later_words(const char *word)
{
    static const char programs[] = " ash awk bash chronosctl dash envsubst fish grep ksh make parallel perl pwsh rg"
                                   " runuser screen sed sg sh su sudo systemd-run tmux watch zsh ";
    return command_is_among(command_base_name(word), programs) || command_is_among(word, " -c -lc -ec --command ");
}

/* This is never proof, because any program may expand its arguments itself. */
static bool has_word_for_shell(const cJSON *list)
{
    const cJSON *word;
    cJSON_ArrayForEach(word, list) {
        const char *text = word->valuestring;
        if (may_expand_later_words(text))
            return false;

        const char *at = mistake_find_run_value(text);
        if (at == NULL)
            at = strstr(text, "$HOME/");
        if (at != NULL && at < text + strcspn(text, " \n")) /* after a blank, the word is more likely a command */
            return true;
    }
    return false;
}

bool finds_argv_without_shell(const struct review *review, struct mistake *out)
{
    const bool is_container = review->shell.place == SCRIPT_IN_CONTAINER;
    if (is_container) {
        out->consequence = "reaches the program as an argument, because args uses no shell";
        out->remedy = "give the container the three arguments";
        out->general_fix = "sh -c 'PROGRAM ARGUMENT ...'";
    }

    const cJSON *list = json_get(review->config, is_container ? "args" : "argv"), *word;
    cJSON_ArrayForEach(word, list) {
        /* ssh passes its arguments to a shell. */
        if (!cJSON_IsString(word) || strstr(word->valuestring, "ssh") != NULL)
            return false;

        const char *before = cJSON_GetStringValue(word->prev);
        const bool is_delimiter = strcmp(word->valuestring, "|") == 0 && before != NULL && before[0] == '-';
        if (is_delimiter || !command_is_among(word->valuestring, " | && || > >> 2>&1 >/dev/null "))
            continue;
        if (review->needs_proof && may_be_argument(review, list, word))
            continue;

        buffer_append_string(&out->subject, word->valuestring);
        return true;
    }

    const bool may_have_shell = is_container && json_get_given(review->config, "exec") == NULL;
    if (review->needs_proof || may_have_shell || !has_word_for_shell(list))
        return false;
    buffer_append_string(&out->subject, "the text $NAME or $(...)");
    return true;
}
