#include "statement.h"

#include <string.h>
#include <strings.h>

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (unsigned char)c >= 0x80;
}

static const char *skip_word(const char *at, bool takes_dollars)
{
    while (is_letter(*at) || (*at >= '0' && *at <= '9') || (takes_dollars && *at == '$')) {
        at++;
    }
    return at;
}

/* Comments nest. */
static const char *skip_comment(const char *at)
{
    size_t depth = 0;

    do {
        bool opens = at[0] == '/' && at[1] == '*', closes = at[0] == '*' && at[1] == '/';
        depth = depth + opens - closes;
        at += opens || closes ? 2 : 1;
    } while (depth > 0 && *at != '\0');
    return at;
}

static const char *skip_space(const char *at)
{
    for (;;) {
        at += strspn(at, " \t\r\n\f\v");
        if (at[0] == '-' && at[1] == '-') {
            at += strcspn(at, "\r\n");
        } else if (at[0] == '/' && at[1] == '*') {
            at = skip_comment(at);
        } else {
            return at;
        }
    }
}

/* A quote after the closing one continues the text: at once for a quote in it, or in the next line. */
static const char *skip_quoted(const char *at, bool has_escapes)
{
    const char quote = *at;

    while (*at == quote) {
        for (at++; *at != '\0' && *at != quote; at++) {
            at += has_escapes && at[0] == '\\' && at[1] != '\0';
        }
        at = *at == '\0' ? at : skip_space(at + 1);
    }
    return at;
}

/* $$ or $tag$ begins a text that ends with the same mark. $1 is a parameter. */
static const char *skip_dollars(const char *at)
{
    const char *last = is_letter(at[1]) ? skip_word(at + 1, false) : at + 1;
    const size_t size = (size_t)(last - at) + 1;

    if (*last != '$') {
        return last;
    }
    const char *end = strchr(last + 1, '$');
    while (end != NULL && strncmp(end, at, size) != 0) {
        end = strchr(end + 1, '$');
    }
    return end != NULL ? end + size : at + strlen(at);
}

static const char *skip_token(const char *at, bool has_escapes)
{
    if ((at[0] == 'e' || at[0] == 'E') && at[1] == '\'') {
        return skip_quoted(at + 1, true);
    }
    if (*at == '\'' || *at == '"') {
        return skip_quoted(at, has_escapes && *at == '\'');
    }
    return *at == '$' ? skip_dollars(at) : is_letter(*at) ? skip_word(at, true) : at + 1;
}

static bool is_word(const char *at, const char *word)
{
    return (size_t)(skip_word(at, true) - at) == strlen(word) && strncasecmp(at, word, strlen(word)) == 0;
}

static bool controls_transactions(const char *at)
{
    static const char *const words[] = {"begin", "start", "commit", "end", "rollback", "abort", "prepare"};

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (is_word(at, words[i])) {
            return true;
        }
    }
    return false;
}

static bool sets_session(const char *at)
{
    const char *next = skip_space(skip_word(at, true));

    return is_word(at, "set") && !is_word(next, "local") && !is_word(next, "transaction") &&
           !is_word(next, "constraints");
}

struct statement statement_read(const char *text, bool has_escapes)
{
    struct statement read = {.kind = STATEMENT_SINGLE};
    bool is_first_word = true, is_first_statement = true;

    for (const char *at = skip_space(text); *at != '\0'; at = skip_space(skip_token(at, has_escapes))) {
        if (is_first_word && *at != ';') {
            if (controls_transactions(at)) {
                read.kind = STATEMENT_OWN_TRANSACTIONS;
            } else if (read.kind == STATEMENT_SINGLE && (!is_first_statement || is_word(at, "copy"))) {
                read.kind = STATEMENT_ONE_TRANSACTION;
            }
            read.is_routine = is_first_statement && (is_word(at, "call") || is_word(at, "do"));
            read.sets_session = read.sets_session || sets_session(at);
            is_first_statement = false;
        }
        is_first_word = *at == ';';
    }
    return read;
}
