#include "lib/shell/statements.h"

#include <string.h>

#include "lib/shell/calls.h"
#include "lib/shell/script_edit.h"

/* --- pipelines --- */

const struct script_token *statement_skip_prefixes(const struct script_token *first)
{
    /* Before a simple command, `time` is a part of that command. */
    while (first->command == NULL && script_token_is(first, " ! time -p "))
        first++;
    return first;
}

const struct script_token *statement_last_in_pipe(const struct script_token *first)
{
    first = statement_skip_prefixes(first);
    while (first->after->kind == WORD_PIPE)
        first = script_skip_newlines(first->after + 1);
    return first;
}

bool statement_is_whole_script(const struct script *script)
{
    const struct script_token *first = script_skip_newlines(script->tokens);
    for (; first->command != NULL; first = script_skip_newlines(first->after + 1)) {
        if (first->after->kind == WORD_PIPE)
            continue;
        const struct script_token *end = first->after + script_token_is(first->after, " ; ");
        return script_skip_newlines(end)->kind == WORD_END;
    }
    return false;
}

/* --- functions --- */

const struct script_token *statement_function_body(const struct script_token *first)
{
    const bool has_keyword = script_token_is(first, " function ");
    const bool has_bare_name = first->closing == NULL && !script_token_is(first, " ! time ");
    if (first->after == NULL || first->command != NULL || (!has_keyword && !has_bare_name))
        return NULL;

    const struct script_token *body = first + 1;
    while (body->after == NULL)
        body++;
    return body;
}

const struct script_token *statement_find_called(const struct script *script, const struct script_command *command)
{
    const struct script_token *word = script_first_word(command);
    for (const struct script_token *token = script->tokens; word != NULL && token->kind != WORD_END; token++) {
        const struct script_token *body = token->command == NULL ? statement_function_body(token) : NULL;
        if (body != NULL && strcmp(token[script_token_is(token, " function ")].text, word->text) == 0)
            return body;
    }
    return NULL;
}

/* --- filters --- */

/* Whether grep has this option. The letters in `-e TEXT` and after "--" are no options. */
static bool has_grep_option(const struct script_command *grep, char letter, const char *long_forms)
{
    for (const struct script_token *word = grep->program + 1; word < grep->end; word++) {
        if (script_token_is(word, " -- "))
            return false;
        if (script_token_is(word, long_forms))
            return true;
        if (word->text[0] != '-' || word->text[1] == '-')
            continue;

        const char *letters = word->text + 1;
        const size_t count = strcspn(letters, "efmdABCD"); /* These take a value. */
        if (memchr(letters, letter, count) != NULL)
            return true;
        word += letters[count] != '\0' && letters[count + 1] == '\0';
    }
    return false;
}

bool statement_is_filter(const struct script_command *command, bool ends_pipe)
{
    if (script_command_is(command, " diff "))
        return !ends_pipe;
    if (!script_command_is(command, SCRIPT_GREPS) || has_grep_option(command, 'q', " --quiet --silent "))
        return false;
    return !ends_pipe || has_grep_option(command, 'v', " --invert-match ") ||
           has_grep_option(command, 'c', " --count ");
}

/* --- what a statement reads --- */

static unsigned reads_at(const char *dollar)
{
    const char *name = dollar + 1 + (dollar[1] == '{');
    if (name[0] == '?')
        return READS_STATUS;
    if (name[0] == '_' && script_name_size(name) == 1)
        return READS_LAST_ARGUMENT;
    return strncmp(name, "PIPESTATUS", strlen("PIPESTATUS")) == 0 ? READS_PIPE_STATUS : 0;
}

/* The inside of $(...) does not count, because $? usually refers to another command there. */
static unsigned reads_in_tokens(const struct script *script, const struct script_token *first,
                                const struct script_token *last)
{
    unsigned reads = 0;
    for (uint32_t i = first->first_expansion; i < last->expansion_end; i++) {
        const struct expansion *expansion = &script->expansions[i];
        for (const char *at = expansion->begin; expansion->kind == EXPANSION_VARIABLES && at < expansion->end; at++) {
            if (*at == '\\')
                at++;
            else if (*at == '$')
                reads |= reads_at(at);
        }
    }

    /* Arithmetic needs no "$" before a name. */
    const struct script_token range = {.begin = first->begin, .end = last->end};
    if (script_token_has(&range, "((") && script_token_has(&range, "PIPESTATUS"))
        reads |= READS_PIPE_STATUS;
    return reads;
}

/* `outermost` NULL: calls of functions do not count. */
static unsigned reads_in_command(const struct script *outermost, const struct script *script,
                                 const struct script_token *first)
{
    if (first->command != NULL) {
        const struct script_token *body = outermost != NULL ? statement_find_called(outermost, first->command) : NULL;
        const unsigned of_function = body != NULL ? reads_in_command(NULL, outermost, body) : 0;
        return of_function | reads_in_tokens(script, first, first->after); /* A newline has the here-document. */
    }
    if (statement_function_body(first) != NULL)
        return 0;

    const struct script_token *inner = first + 1;
    while (inner < first->closing && inner->after == NULL)
        inner++;
    const unsigned of_words = reads_in_tokens(script, first, inner - 1);
    return inner < first->closing ? of_words | statement_reads(outermost, script, inner) : of_words;
}

unsigned statement_reads(const struct script *outermost, const struct script *script, const struct script_token *first)
{
    unsigned reads = 0;
    for (first = statement_skip_prefixes(first);; first = script_skip_newlines(first->after + 1)) {
        reads |= reads_in_command(outermost, script, first);
        if (first->after->kind != WORD_PIPE)
            return reads;
    }
}
