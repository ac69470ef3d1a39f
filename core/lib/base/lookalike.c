#include "lib/base/lookalike.h"

#include <stdio.h>
#include <string.h>

#define SPACE(text, name)                                                                                              \
    {                                                                                                                  \
        text, ' ', name, "write a plain space", false                                                                  \
    }
#define NO_BREAK(text, name)                                                                                           \
    {                                                                                                                  \
        text, ' ', name, "write a plain space", true                                                                   \
    }
#define INVISIBLE(text, name)                                                                                          \
    {                                                                                                                  \
        text, '\0', name, "remove it", false                                                                           \
    }
#define DASH(text, name)                                                                                               \
    {                                                                                                                  \
        text, '-', name, "write -", false                                                                              \
    }
#define SINGLE(text, code)                                                                                             \
    {                                                                                                                  \
        text, '\'', "a curly quote (U+" code ")", "write '", false                                                     \
    }
#define DOUBLE(text, code)                                                                                             \
    {                                                                                                                  \
        text, '"', "a curly quote (U+" code ")", "write \"", false                                                     \
    }

static const struct lookalike lookalikes[] = {
    NO_BREAK("\u00a0", "a no-break space (U+00A0)"),
    SPACE("\u2002", "an en space (U+2002)"),
    SPACE("\u2003", "an em space (U+2003)"),
    NO_BREAK("\u2007", "a figure space (U+2007)"),
    SPACE("\u2009", "a thin space (U+2009)"),
    NO_BREAK("\u202f", "a narrow no-break space (U+202F)"),
    SPACE("\u3000", "an ideographic space (U+3000)"),
    INVISIBLE("\u00ad", "a soft hyphen (U+00AD)"),
    INVISIBLE("\u200b", "a zero-width space (U+200B)"),
    INVISIBLE("\u2060", "a word joiner (U+2060)"),
    INVISIBLE("\ufeff", "a byte order mark (U+FEFF)"),
    DASH("\u2010", "a typographic hyphen (U+2010)"),
    DASH("\u2011", "a no-break hyphen (U+2011)"),
    DASH("\u2012", "a figure dash (U+2012)"),
    DASH("\u2013", "an en dash (U+2013)"),
    DASH("\u2014", "an em dash (U+2014)"),
    DASH("\u2212", "a minus sign (U+2212)"),
    SINGLE("\u2018", "2018"),
    SINGLE("\u2019", "2019"),
    SINGLE("\u201a", "201A"),
    DOUBLE("\u201c", "201C"),
    DOUBLE("\u201d", "201D"),
    DOUBLE("\u201e", "201E"),
};

const struct lookalike *lookalike_at(const char *text, size_t size)
{
    if (size < 2 || (unsigned char)text[0] < 0xC2)
        return NULL;
    for (size_t i = 0; i < sizeof lookalikes / sizeof *lookalikes; i++) {
        const char *known = lookalikes[i].text;
        if (known[0] == text[0] && known[1] == text[1] && (known[2] == '\0' || (size > 2 && known[2] == text[2])))
            return &lookalikes[i];
    }
    return NULL;
}

const struct lookalike *lookalike_find(const char *text, size_t size)
{
    const struct lookalike *found = NULL;
    for (size_t at = 0; at < size && found == NULL; at++)
        found = lookalike_at(text + at, size - at);
    return found;
}

void lookalike_explain(char *message, size_t message_size, const char *text, size_t size)
{
    const struct lookalike *found = lookalike_find(text, size);
    const size_t used = strlen(message);
    if (found == NULL)
        return;
    const int added = snprintf(message + used, message_size - used, "%s the text has %s; %s",
                               used > 0 && message[used - 1] == '?' ? "" : ";", found->name, found->advice);
    if (added < 0 || (size_t)added >= message_size - used)
        message[used] = '\0';
}
