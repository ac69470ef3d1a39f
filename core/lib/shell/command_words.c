#include "lib/shell/command_words.h"

#include <stdint.h>
#include <string.h>

enum { SUBSTITUTION_DEPTH_MAX = 16 };

static inline bool is_at(const struct command_words *words, const char *set)
{
    for (; words->at < words->end && *set != '\0'; set++)
        if (*set == *words->at)
            return true;
    return false;
}

static inline bool take(struct command_words *words, const char *text)
{
    size_t size = strlen(text);
    bool is_there = (size_t)(words->end - words->at) >= size && memcmp(words->at, text, size) == 0;
    words->at += is_there ? size : 0;
    return is_there;
}

static void skip_to(struct command_words *words, char c)
{
    const char *found = memchr(words->at, c, (size_t)(words->end - words->at));
    words->at = found != NULL ? found : words->end;
}

static void skip_blanks(struct command_words *words)
{
    while (take(words, " ") || take(words, "\t") || take(words, "\r") || take(words, "\\\n"))
        continue;
}

static void report(const struct command_words *words, enum expansion_kind kind, const char *begin, const char *end)
{
    if (words->expansion != NULL)
        words->expansion(words->arg, (struct expansion){kind, begin, end});
}

/* --- one word --- */

static void clear_text(struct command_word *word)
{
    word->text[0] = '\0';
    word->is_cut = false;
    word->is_pattern = false;
    word->has_tilde = false;
}

static void add(struct command_word *word, char c)
{
    size_t size = word->is_cut ? 0 : strlen(word->text);
    word->is_cut = word->is_cut || size + 1 == sizeof word->text;
    if (!word->is_cut) {
        word->text[size] = c;
        word->text[size + 1] = '\0';
    }
}

/* In these, a parenthesis needs no partner. */
static bool has_free_text(const char *begin, const char *end)
{
    static const char *const free_texts[] = {"case ", "<<", "# "};
    for (size_t i = 0; i < sizeof free_texts / sizeof *free_texts; i++)
        if (memmem(begin, (size_t)(end - begin), free_texts[i], strlen(free_texts[i])) != NULL)
            return true;
    return false;
}

/* The quote that is open after the character; NUL: none. */
static char quote_after(char quote, char c)
{
    if (c == quote)
        return '\0';
    const bool opens = quote == '\0' && (c == '"' || c == '\'');
    return opens ? c : quote;
}

static char pop_quote(uint64_t *in_quotes)
{
    const bool was_quoted = (*in_quotes & 1) != 0;
    *in_quotes >>= 1;
    return was_quoted ? '"' : '\0';
}

/* Whether some brackets of the text may be no syntax, so that counting them finds the wrong end. */
static bool has_stray_bracket(const char *begin, const char *end, char open, char close)
{
    char quote = '\0';
    int balance = 0;        /* of the brackets that are quoted or escaped */
    uint64_t in_quotes = 0; /* a stack with a bit for each open parenthesis: it began within double quotes */
    for (const char *at = begin; at < end; at++) {
        const bool is_escaped = *at == '\\' && quote != '\'' && at + 1 < end;
        at += is_escaped;

        /* Quotes begin anew in a substitution, as in "$(dirname "$0")". */
        const bool is_syntax = open == '(' && !is_escaped && balance == 0;
        const bool is_quoted_substitution = quote == '"' && at + 1 < end && memcmp(at, "$(", 2) == 0;
        if (is_syntax && (is_quoted_substitution || (quote == '\0' && *at == '('))) {
            if (in_quotes > UINT64_MAX / 2)
                return true;
            in_quotes = in_quotes << 1 | is_quoted_substitution;
            at += is_quoted_substitution;
            quote = '\0';
            continue;
        }
        if (is_syntax && quote == '\0' && *at == ')') {
            quote = pop_quote(&in_quotes);
            continue;
        }

        if (is_escaped || quote != '\0')
            balance += (*at == open) - (*at == close);
        if (is_escaped)
            continue;

        if (*at == quote && balance != 0)
            return true;
        quote = quote_after(quote, *at);
    }
    return balance != 0 || (open == '(' && has_free_text(begin, end));
}

static void skip_nested(struct command_words *words, char open, char close)
{
    const char *begin = words->at;
    int depth = 1;
    for (; depth > 0 && words->at < words->end; words->at++)
        depth += (*words->at == open) - (*words->at == close);

    words->is_unsure |= has_stray_bracket(begin, words->at, open, close);
    if (depth > 0)
        words->unclosed = begin - 2;
}

/* Moves behind the ")" that ends a command substitution. Quotes, comments and here-documents can hold further ones. */
static void skip_substitution(struct command_words *words)
{
    const char *opening = words->at - strlen("$(");
    struct command_words inner = {.at = words->at, .end = words->end, .depth = words->depth + 1};
    inner.is_unsure = inner.depth > SUBSTITUTION_DEPTH_MAX;

    int open_count = 1;
    bool has_here_document = false;
    while (open_count > 0 && inner.at < inner.end && !inner.is_unsure) {
        struct command_word word;
        command_words_next(&inner, &word);
        if (word.kind == WORD_GROUP)
            open_count += *word.begin == '(' ? 1 : -1;
        has_here_document |= inner.here_end[0] != '\0';

        /* The ")" after a pattern has no partner. */
        inner.is_unsure |= word.kind == WORD_PLAIN && !word.is_cut && strcmp(word.text, "case") == 0;
    }
    if (inner.is_unsure) {
        skip_nested(words, '(', ')');
        words->is_unsure = true;
        return;
    }

    /* Shells disagree on a here-document that does not end with a line of its own within the parentheses. */
    words->is_unsure |= has_here_document && (open_count > 0 || inner.here_end[0] != '\0');
    words->at = inner.at;
    if (open_count > 0)
        words->unclosed = inner.unclosed != NULL ? inner.unclosed : opening;
}

static bool take_home(struct command_words *words)
{
    struct command_words after = {.at = words->at, .end = words->end};
    if (!take(&after, "${HOME}") && !(take(&after, "$HOME") && (after.at == after.end || is_at(&after, "/\" \t\n;&|"))))
        return false;
    words->at = after.at;
    return true;
}

/* False: no variable or command begins here. */
static bool read_expansion(struct command_words *words, struct command_word *word)
{
    const char *begin = words->at;
    if (*begin != '$' && *begin != '`')
        return false;
    if (word->text[0] == '\0' && !word->is_cut && take_home(words)) {
        report(words, EXPANSION_VARIABLES, begin, words->at);
        add(word, '~');
        word->has_tilde = true;
        return true;
    }
    if (words->dollar != NULL && is_at(words, "$"))
        words->dollar(words->arg, begin);
    if (take(words, "$(")) {
        const bool is_arithmetic = is_at(words, "(");
        if (is_arithmetic)
            skip_nested(words, '(', ')');
        else
            skip_substitution(words);
        report(words, is_arithmetic ? EXPANSION_VARIABLES : EXPANSION_COMMAND, begin + 2,
               words->at - (words->at[-1] == ')'));
    } else if (take(words, "${")) {
        skip_nested(words, '{', '}');
        report(words, EXPANSION_VARIABLES, begin, words->at);
    } else if (take(words, "`")) {
        skip_to(words, '`');
        report(words, EXPANSION_COMMAND, begin + 1, words->at);
        words->is_unsure |= words->at[-1] == '\\';
        if (!take(words, "`"))
            words->unclosed = begin;
    } else {
        words->at++;
        report(words, EXPANSION_VARIABLES, begin, words->at);
    }
    word->is_cut = true;
    return true;
}

void command_words_skip_expansion(struct command_words *words)
{
    struct command_word word;
    clear_text(&word);
    (void)read_expansion(words, &word);
}

static bool is_ordinary(char c)
{
    const bool is_letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
    return is_letter || (c >= '+' && c <= ':') || c == '_' || c == '=';
}

/* Most words have no special character, and each saved job is read. */
static void copy_ordinary(struct command_words *words, struct command_word *word)
{
    const char *at = words->at;
    const size_t left = (size_t)(words->end - at), most = left < sizeof word->text ? left : sizeof word->text - 1;
    size_t size = 0;
    while (size < most && is_ordinary(at[size]))
        size++;

    memcpy(word->text, at, size);
    word->text[size] = '\0';
    words->at += size;
}

static void read_word(struct command_words *words, struct command_word *word)
{
    char quote = '\0';
    const char *opening = NULL;
    clear_text(word);
    word->has_tilde = is_at(words, "~");
    copy_ordinary(words, word);
    while (words->at < words->end && (quote != '\0' || !is_at(words, " \t\r\n;&|()<>"))) {
        if (quote != '\'' && (take(words, "\\\n") || read_expansion(words, word)))
            continue;
        if (quote == '\0')
            opening = words->at;
        char c = *words->at++;
        const char next_quote = quote_after(quote, c);
        if (next_quote != quote)
            quote = next_quote;
        else if (c == '\\' && quote != '\'' && words->at < words->end && (quote == '\0' || is_at(words, "\"\\$`")))
            add(word, *words->at++);
        else if (quote == '\0' && !word->is_cut &&
                 strchr(word->text[0] != '\0' && strcmp(word->text, "[") != 0 ? "*?[{" : "*?", c) != NULL)
            word->is_cut = word->is_pattern = true;
        else
            add(word, c);
    }
    if (quote != '\0' && words->unclosed == NULL)
        words->unclosed = opening;
}

/* --- operators --- */

static void skip_here_document(struct command_words *words)
{
    const char *begin = words->at;
    while (words->here_end[0] != '\0' && words->at < words->end) {
        skip_blanks(words);
        if (take(words, words->here_end) && (words->at == words->end || is_at(words, "\r\n")))
            words->here_end[0] = '\0';
        skip_to(words, '\n');
        (void)take(words, "\n");
    }
    if (words->at > begin)
        report(words, words->here_kind, begin, words->at);
}

/* False: it names no file. */
static bool read_redirection(struct command_words *words, struct command_word *word)
{
    bool is_text = take(words, "<<<"), is_here = !is_text && (take(words, "<<-") || take(words, "<<"));
    bool is_copy = !is_text && !is_here && (take(words, ">&") || take(words, "<&"));
    word->kind = is_at(words, "<") ? WORD_INPUT : WORD_OUTPUT;
    if (!is_text && !is_here && !is_copy && !take(words, ">>") && !take(words, ">|"))
        words->at++;
    skip_blanks(words);
    if (is_here)
        words->here_kind = is_at(words, "'\"\\") ? EXPANSION_NONE : EXPANSION_VARIABLES;
    read_word(words, word);
    words->is_unsure |= is_here && (words->here_end[0] != '\0' || word->is_cut || word->text[0] == '\0');
    if (is_here)
        memcpy(words->here_end, word->text, strlen(word->text) + 1);
    return !is_text && !is_here && !is_copy;
}

static bool take_descriptor(struct command_words *words)
{
    if (words->end - words->at > 1 && (words->at[1] == '>' || words->at[1] == '<') && is_at(words, "0123456789&"))
        words->at++;
    return is_at(words, "<>");
}

static enum word_kind take_operator(struct command_words *words)
{
    if (words->at == words->end)
        return WORD_END;
    if (take(words, "\n")) {
        skip_here_document(words);
        return WORD_THEN;
    }
    if (take(words, "||"))
        return WORD_ELSE;
    if (take(words, "|&") || take(words, "|"))
        return WORD_PIPE;
    if (take(words, ";")) { /* an item of `case` ends with ;; or ;& or ;;& */
        (void)take(words, ";");
        (void)take(words, "&");
        return WORD_THEN;
    }
    if (take(words, "&&") || take(words, "&"))
        return WORD_THEN;
    return take(words, "(") || take(words, ")") ? WORD_GROUP : WORD_PLAIN;
}

void command_words_next(struct command_words *words, struct command_word *ret)
{
    skip_blanks(words);
    if (is_at(words, "#"))
        skip_to(words, '\n');
    ret->begin = words->at;
    const bool is_word = words->at < words->end && is_ordinary(*words->at); /* or the number of a descriptor */
    if (take_descriptor(words)) {
        if (!read_redirection(words, ret))
            ret->kind = WORD_STREAM;
        return;
    }

    ret->kind = is_word ? WORD_PLAIN : take_operator(words);
    if (ret->kind == WORD_PLAIN)
        read_word(words, ret);
    else
        clear_text(ret);
}
