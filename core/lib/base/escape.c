#include "lib/base/escape.h"

#include <string.h>

/* `byte` is printable ASCII. */
static enum escape_state after_printable(enum escape_state state, uint8_t byte)
{
    if (state == ESCAPE_CONTROL)
        return byte < '@' ? ESCAPE_CONTROL : ESCAPE_NONE;
    if (state == ESCAPE_BEGUN && byte == '[')
        return ESCAPE_CONTROL;
    if (state == ESCAPE_BEGUN && strchr("]PX^_", byte) != NULL)
        return ESCAPE_STRING;
    return byte < '0' ? ESCAPE_SHORT : ESCAPE_NONE;
}

bool escape_take(enum escape_state *state, uint8_t byte)
{
    if (byte == ESCAPE) {
        *state = ESCAPE_BEGUN;
        return true;
    }
    if (*state == ESCAPE_STRING) {
        if (byte == '\a' || byte == '\n')
            *state = ESCAPE_NONE;
        return byte != '\n';
    }
    if (*state == ESCAPE_NONE || byte < ' ' || byte > '~') {
        *state = ESCAPE_NONE;
        return false;
    }
    *state = after_printable(*state, byte);
    return true;
}

size_t escape_strip(enum escape_state *state, const void *data, size_t size, void *out)
{
    const uint8_t *from = data;
    uint8_t *to = out;
    size_t at = 0, kept = 0;
    while (at < size) {
        if (escape_take(state, from[at])) {
            at++;
            continue;
        }
        const uint8_t *next = memchr(from + at, ESCAPE, size - at);
        const size_t text_size = next != NULL ? (size_t)(next - from) - at : size - at;
        if (to + kept != from + at)
            memmove(to + kept, from + at, text_size);
        kept += text_size;
        at += text_size;
    }
    return kept;
}
