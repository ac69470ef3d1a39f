/* A match that is long enough is masked at once, and then consumes the rest of the token. So no match is undone after
 * more than TOKEN_PREFIX_MIN characters, and the buffer needs no room for a whole token. */
#include "token_mask.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

enum {
    BACKSLASHES_MAX = 7, /* of JSON in a string of JSON in a string of JSON */
    ESCAPE_MAX = BACKSLASHES_MAX + sizeof "u002B",
    LOOKAHEAD = TOKEN_PREFIX_MIN * ESCAPE_MAX,
};

/* Returns the size of `form` if the text begins with it in any case, and otherwise 0. */
static size_t size_if_first(const char *form, const char *text, size_t size)
{
    const size_t form_size = strlen(form);
    return form_size <= size && strncasecmp(text, form, form_size) == 0 ? form_size : 0;
}

/* As escape_size, for a text that begins with a backslash. */
static size_t json_escape_size(char c, const char *text, size_t size)
{
    if (c == '\\' && size_if_first("\\\\", text, size) > 0)
        return 2;

    size_t backslashes = 1;
    while (backslashes < size && backslashes < BACKSLASHES_MAX && text[backslashes] == '\\')
        backslashes++;

    char form[ESCAPE_MAX];
    (void)snprintf(form, sizeof form, "u%04x", (unsigned char)c);
    size_t rest = size_if_first(form, text + backslashes, size - backslashes);
    if (rest == 0 && backslashes < size && text[backslashes] == c)
        rest = 1;
    return rest > 0 ? backslashes + rest : 0;
}

/* Returns the size of the escape of `c` at the beginning of the text, or 0. */
static size_t escape_size(char c, const char *text, size_t size)
{
    if (text[0] == '\\')
        return json_escape_size(c, text, size);

    char form[ESCAPE_MAX];
    if (text[0] == '%')
        (void)snprintf(form, sizeof form, "%%%02x", (unsigned char)c);
    else if (size_if_first("&#x", text, size) > 0)
        (void)snprintf(form, sizeof form, "&#x%02x;", (unsigned char)c);
    else if (size_if_first("&#", text, size) > 0)
        (void)snprintf(form, sizeof form, "&#%u;", (unsigned char)c);
    else
        return 0;
    return size_if_first(form, text, size);
}

/* Returns the number of bytes at the beginning of the text that stand for the first character of `token`, or 0. */
static size_t character_size(const char *token, const char *text, size_t size)
{
    if (size == 0)
        return 0;

    const bool may_be_escape = text[0] == '\\' || text[0] == '%' || text[0] == '&';
    const size_t escaped = may_be_escape ? escape_size(token[0], text, size) : 0;

    /* A token may itself contain something like "%25". */
    if (escaped > 0 && strncmp(token, text, strnlen(token, escaped)) != 0)
        return escaped;
    return text[0] == token[0] ? 1 : 0;
}

static bool begins_with_token(const char *token, const char *text, size_t size)
{
    size_t at = 0;
    for (size_t i = 0; i < TOKEN_PREFIX_MIN && token[i] != '\0'; i++) {
        const size_t step = character_size(token + i, text + at, size - at);
        if (step == 0)
            return false;
        at += step;
    }
    return true;
}

static void emit(const struct token_mask *mask, const char *data, size_t size)
{
    if (size > 0 && mask->sink != NULL)
        mask->sink(mask->arg, data, size);
}

/* Consumes the next character of a token that is being masked. Returns its size; 0: the token was cut here. */
static size_t consume_character(struct token_mask *mask, size_t at)
{
    const size_t step = character_size(mask->token + mask->matched, mask->buffer + at, mask->held - at);
    mask->matched = step > 0 ? mask->matched + 1 : 0;
    if (mask->token[mask->matched] == '\0') {
        mask->has_whole_token = true;
        mask->matched = 0;
    }
    return step;
}

/* Writes the buffer up to `end`, or a little further if an escape crosses that place. Keeps the rest. */
static void drain(struct token_mask *mask, size_t end)
{
    size_t at = 0, written = 0;
    while (at < end) {
        if (mask->matched == 0) {
            if (!begins_with_token(mask->token, mask->buffer + at, mask->held - at)) {
                at++;
                continue;
            }
            emit(mask, mask->buffer + written, at - written);
            emit(mask, TOKEN_MASK, strlen(TOKEN_MASK));
        }
        at += consume_character(mask, at);
        written = at;
    }
    emit(mask, mask->buffer + written, at - written);

    mask->held -= at;
    memmove(mask->buffer, mask->buffer + at, mask->held);
    explicit_bzero(mask->buffer + mask->held, at);
}

void token_mask_write(struct token_mask *mask, const char *data, size_t size)
{
    while (size > 0) {
        const size_t room = sizeof mask->buffer - mask->held;
        const size_t taken = size < room ? size : room;
        memcpy(mask->buffer + mask->held, data, taken);
        mask->held += taken;
        data += taken;
        size -= taken;

        /* No token has a line break, so later bytes cannot change a complete line. */
        size_t end = mask->held > LOOKAHEAD ? mask->held - LOOKAHEAD : 0;
        const char *line_end = memrchr(mask->buffer + end, '\n', mask->held - end);
        if (line_end != NULL)
            end = (size_t)(line_end + 1 - mask->buffer);
        drain(mask, end);
    }
}

void token_mask_end(struct token_mask *mask)
{
    drain(mask, mask->held);
    mask->matched = 0;
}

bool token_is_in(const char *token, const char *data, size_t size)
{
    struct token_mask mask = {.token = token};
    token_mask_write(&mask, data, size);
    token_mask_end(&mask);
    return mask.has_whole_token;
}

struct text_room {
    char *end;
    size_t left; /* without the NUL */
};

static void append_text(void *arg, const char *data, size_t size)
{
    struct text_room *room = arg;
    const size_t taken = size < room->left ? size : room->left;
    memcpy(room->end, data, taken);
    room->end += taken;
    room->left -= taken;
}

void token_mask_text(const char *token, const char *text, char *out, size_t out_size)
{
    struct text_room room = {out, out_size - 1};
    struct token_mask mask = {.token = token, .sink = append_text, .arg = &room};
    token_mask_write(&mask, text, strlen(text));
    token_mask_end(&mask);
    out[room.end - out] = '\0';
}
