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
