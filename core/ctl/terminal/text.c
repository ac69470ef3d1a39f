#include "ctl/terminal/text.h"

#include <locale.h>
#include <string.h>
#include <wchar.h>

static bool is_layout(const uint8_t *at, const uint8_t *end)
{
    return *at == '\n' || *at == '\t' || (*at == '\r' && end - at > 1 && at[1] == '\n');
}

void text_append_escaped(struct buffer *out, const void *data, size_t size)
{
    for (const uint8_t *at = data; size > 0;) {
        size_t step = plain_text_size((const char *)at, size);
        bool is_safe = step > 0;
        if (!is_safe && (step = utf8_sequence_size(at, size)) > 0)
            is_safe = !text_is_unsafe(text_code(at, step)) || is_layout(at, at + size);
        if (is_safe)
            buffer_append(out, at, step);
        else if (step > 0)
            buffer_appendf(out, "\\u%04x", (unsigned)text_code(at, step));
        else
            buffer_appendf(out, "\\x%02x", at[step++]);
        at += step;
        size -= step;
    }
}

/* wcwidth needs a UTF-8 locale, and the user's may be another one. Never freed. */
static locale_t width_locale(void)
{
    static locale_t locale;
    static bool tried;
    if (!tried)
        locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    tried = true;
    return locale;
}

static size_t width_of(uint32_t code)
{
    int width = wcwidth((wchar_t)code);
    /* The character is newer than the C library's tables, or there is no such locale. */
    return width < 0 ? 1 : (size_t)width;
}

size_t text_width(const char *text, size_t size)
{
    size_t width = 0;
    locale_t locale = width_locale();
    locale_t before = locale != (locale_t)0 ? uselocale(locale) : (locale_t)0;
    for (size_t at = 0; at < size;) {
        size_t sequence = utf8_sequence_size(text + at, size - at);
        width += sequence > 1 ? width_of(text_code(text + at, sequence)) : 1;
        at += sequence > 0 ? sequence : 1;
    }
    if (before != (locale_t)0)
        (void)uselocale(before);
    return width;
}
