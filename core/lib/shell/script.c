#include "lib/shell/script.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/limits.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"

enum { SUBSTITUTION_DEPTH_MAX = 3 };

/* --- questions --- */

const struct script_command *script_next(const struct script *script, const struct script_command *command)
{
    const size_t index = command == NULL ? 0 : (size_t)(command - script->commands) + 1;
    return index < script->command_count ? &script->commands[index] : NULL;
}

const struct script_command *script_end_of_pipe(const struct script *script, const struct script_command *command)
{
    while (command->end->kind == WORD_PIPE && script_next(script, command) != NULL)
        command++;
    return command;
}

const struct script_token *script_skip_newlines(const struct script_token *token)
{
    while (token->text[0] == '\n')
        token++;
    return token;
}

const struct script_token *script_pipeline_end(const struct script_token *first)
{
    while (first->after->kind == WORD_PIPE)
        first = script_skip_newlines(first->after + 1);
    return first->after;
}

bool script_is_group(const struct script_token *token)
{
    const bool is_compound = token->after != NULL && token->command == NULL;
    return is_compound && script_token_is(token, " ( { ");
}

bool script_is_sure_command(const struct script_token *token)
{
    return token->after != NULL && !token->after->is_unsure;
}

const struct script_token *script_find_ampersand(const struct script_command *command)
{
    const struct script_token *token = command->end;
    while (script_token_is(token, " ; ) } ") || token->kind == WORD_OUTPUT || token->kind == WORD_STREAM)
        token++;
    return script_token_is(token, " & ") ? token : NULL;
}

bool script_token_is(const struct script_token *token, const char *list)
{
    return command_is_among(token->text, list);
}

bool script_command_is(const struct script_command *command, const char *list)
{
    return command_is_among(command->name, list);
}

bool script_runs(const struct script *script, const char *list)
{
    SCRIPT_EACH_COMMAND(command, script) {
        if (script_command_is(command, list))
            return true;
    }
    return false;
}

bool script_token_has(const struct script_token *token, const char *part)
{
    return memmem(token->begin, (size_t)(token->end - token->begin), part, strlen(part)) != NULL;
}

bool script_token_has_option(const struct script_token *token, char letter)
{
    if (token->text[0] != '-')
        return false;
    return memchr(token->text + 1, letter, script_name_size(token->text + 1)) != NULL;
}

const struct script_token *script_find_argument(const struct script_command *command, const char *list)
{
    for (const struct script_token *token = command->program + 1; token < command->end; token++)
        if (script_token_is(token, list))
            return token;
    return NULL;
}

const struct script_token *script_find_option(const struct script_command *command, char letter)
{
    for (const struct script_token *token = command->program + 1; token < command->end; token++)
        if (script_token_has_option(token, letter))
            return token;
    return NULL;
}

size_t script_name_size(const char *text)
{
    size_t size = 0;
    while (isalnum((unsigned char)text[size]) || text[size] == '_')
        size++;
    return size;
}

/* --- tokens --- */

struct splitting {
    struct script *script;
    uint32_t token_capacity, dollar_capacity, expansion_capacity;
    char *next_value;
    int depth;
    bool no_memory;
};

static void copy_name(const char *begin, const char *end, char out[SCRIPT_NAME_SIZE])
{
    size_t size = (size_t)(end - begin);
    if (size >= SCRIPT_NAME_SIZE)
        size = SCRIPT_NAME_SIZE - 1;
    memcpy(out, begin, size);
    out[size] = '\0';
}

static void add_dollar(void *arg, const char *at)
{
    struct splitting *s = arg;
    if (ARRAY_RESERVE(&s->script->dollars, &s->dollar_capacity, s->script->dollar_count + 1))
        s->script->dollars[s->script->dollar_count++] = at;
    else
        s->no_memory = true;
}

static void add_expansion(void *arg, struct expansion expansion)
{
    struct splitting *s = arg;
    struct script *script = s->script;
    if (!ARRAY_RESERVE(&script->expansions, &s->expansion_capacity, script->expansion_count + 1))
        s->no_memory = true;
    else if (s->depth == 0)
        script->expansions[script->expansion_count++] = expansion;
    if (expansion.kind != EXPANSION_COMMAND || s->depth == SUBSTITUTION_DEPTH_MAX)
        return;

    struct command_words words = {
        .at = expansion.begin, .end = expansion.end, .expansion = add_expansion, .dollar = add_dollar, .arg = s};
    struct command_word word;
    s->depth++;
    do
        command_words_next(&words, &word);
    while (word.kind != WORD_END);
    s->depth--;
}

static bool is_assignment(const char *word)
{
    const size_t size = script_name_size(word);
    const char *after = word + size;
    return size > 0 && (*after == '=' || *after == '[' || strncmp(after, "+=", 2) == 0);
}

static void read_token(struct splitting *s, struct command_words *words, struct script_token *ret)
{
    const uint32_t first_expansion = s->script->expansion_count;
    struct command_word word;
    command_words_next(words, &word);

    const bool is_early_end = word.kind == WORD_END && s->script->is_cut;
    *ret = (struct script_token){.begin = word.begin,
                                 .end = words->at,
                                 .value = s->next_value,
                                 .first_expansion = first_expansion,
                                 .expansion_end = s->script->expansion_count,
                                 .kind = word.kind,
                                 .is_cut = word.is_cut,
                                 .is_pattern = word.is_pattern,
                                 .has_tilde = word.has_tilde,
                                 .is_assignment = word.kind == WORD_PLAIN && is_assignment(word.begin),
                                 .is_unsure = words->is_unsure || words->unclosed != NULL || is_early_end};
    s->next_value = stpcpy(s->next_value, word.text) + 1;

    /* The text of a here-document is no part of the newline before it. */
    if (word.kind == WORD_THEN && *word.begin == '\n')
        ret->end = word.begin + 1;
    copy_name(ret->begin, ret->end, ret->text);
}

/* False: out of memory. */
static bool add_tokens(struct splitting *s, struct command_words *words)
{
    /* No value is longer than its token, and only the last token is empty. */
    struct script *script = s->script;
    script->values = s->next_value = malloc(2 * (size_t)(words->end - words->at) + 1);
    if (script->values == NULL)
        return false;

    do {
        if (!ARRAY_RESERVE(&script->tokens, &s->token_capacity, script->token_count + 1))
            return false;
        if (script->token_count == SCRIPT_TOKENS_MAX - 1) {
            script->is_cut |= words->at < words->end;
            words->end = words->at;
        }
        read_token(s, words, &script->tokens[script->token_count++]);
    } while (script->tokens[script->token_count - 1].kind != WORD_END);
    return !s->no_memory;
}

/* --- programs --- */

static void copy_program_name(const struct script_token *token, char out[SCRIPT_NAME_SIZE])
{
    const char *slash = memrchr(token->begin, '/', (size_t)(token->end - token->begin) - 1);
    copy_name(slash != NULL ? slash + 1 : token->begin, token->end, out);
}

static void find_program(struct script_command *command)
{
    command->program = command->end;
    SCRIPT_EACH_CALL(call, command) {
        command->program = call.program;
        if ((call.wrapping.traits & (WRAPPER_UNKNOWN | WRAPPER_REPEATS)) != 0)
            break; /* The wrapper stays the program. */
    }
    if (command->program != command->end)
        copy_program_name(command->program, command->name);
}

/* --- the whole --- */

static const char *closing_of(const char *opening)
{
    switch (opening[*opening == '$']) {
    case '(':
        return ")";
    case '{':
        return "}";
    case '`':
        return "`";
    case '"':
        return "\"";
    default:
        return "'";
    }
}

/* Bash ends $'it\'s' at another quote than sh, and the shell executor removes a CR at the end of a line. */
static bool has_unclear_escape(const char *text, size_t size)
{
    if (memchr(text, '\\', size) == NULL)
        return false;
    const bool may_escape_quote = memmem(text, size, "$'", 2) != NULL && memmem(text, size, "\\'", 2) != NULL;
    return may_escape_quote || memmem(text, size, "\\\r", 2) != NULL;
}

static void read_at_most(const char *begin, const char *end, size_t limit, struct script *ret)
{
    *ret = (struct script){.state = SCRIPT_UNREAD, .text = begin, .is_cut = (size_t)(end - begin) > limit};
    const size_t size = ret->is_cut ? limit : (size_t)(end - begin);
    struct splitting s = {.script = ret};
    struct command_words words = {.at = begin,
                                  .end = begin + size,
                                  .expansion = add_expansion,
                                  .dollar = add_dollar,
                                  .arg = &s,
                                  .is_unsure = has_unclear_escape(begin, size)};
    if (!add_tokens(&s, &words)) {
        script_deinit(ret);
        *ret = (struct script){.state = SCRIPT_UNREAD, .text = begin, .is_cut = true};
        return;
    }

    script_parse_tokens(ret);
    for (uint32_t i = 0; i < ret->command_count; i++) {
        struct script_command *command = &ret->commands[i];
        ret->tokens[command->first - ret->tokens].command = command;
        find_program(command);
    }

    if (words.is_unsure || ret->is_cut) {
        ret->state = SCRIPT_UNREAD;
    } else if (words.unclosed != NULL) {
        ret->state = SCRIPT_INVALID;
        ret->error.at = words.unclosed;
        ret->error.missing = closing_of(words.unclosed);
        ret->error.unexpected = NULL;
    }
}

void script_read_range(const char *begin, const char *end, struct script *ret)
{
    read_at_most(begin, end, SCRIPT_BYTES_MAX, ret);
}

void script_read_long(const char *begin, const char *end, struct script *ret)
{
    read_at_most(begin, end, JOB_DOCUMENT_MAX, ret);
}

void script_read(const char *text, struct script *ret)
{
    script_read_range(text, text + strlen(text), ret);
}

void script_read_word(const struct script_token *word, struct script *ret)
{
    const char *opening = word->begin, *closing = NULL;
    while (opening < word->end && strchr("'\"$`", *opening) == NULL)
        opening++;
    if (opening < word->end && strchr("'\"", *opening) != NULL)
        closing = memrchr(opening + 1, *opening, (size_t)(word->end - opening) - 1);

    if (word->is_cut && closing != NULL)
        script_read_range(opening + 1, closing, ret);
    else
        script_read(word->value, ret);
}

void script_deinit(struct script *script)
{
    free(script->tokens);
    free(script->commands);
    free(script->dollars);
    free(script->expansions);
    free(script->values);
    *script = (struct script){.state = SCRIPT_UNREAD};
}
