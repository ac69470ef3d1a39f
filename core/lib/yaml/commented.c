#include "lib/yaml/commented.h"

#include <stdio.h>
#include <string.h>

enum { KEY_MAX = 64 };

struct line {
    size_t indent;
    bool is_content;
    struct bytes key; /* of a comment that is a key with a group or no value; otherwise empty */
};

static const char *skip(const char *at, const char *end, const char *characters)
{
    while (at < end && *at != '\0' && strchr(characters, *at) != NULL)
        at++;
    return at;
}

/* Editors put the # before the key, or into the first column. */
static struct line line_of(const char *begin, const char *end)
{
    const char *first = skip(begin, end, " \r");
    struct line line = {.indent = (size_t)(first - begin), .is_content = first < end && *first != '#'};
    if (first == end || line.is_content)
        return line;
    const char *key = skip(first + 1, end, " "), *colon = skip(key, end, "abcdefghijklmnopqrstuvwxyz0123456789_");
    if (colon - key <= KEY_MAX && colon < end && *colon == ':' && skip(colon + 1, end, " {}\r") == end)
        line.key = (struct bytes){key, (size_t)(colon - key)};
    if (first == begin)
        line.indent = (size_t)(key - begin) - 1;
    return line;
}

static const char *end_of_line(const char *at, const char *end)
{
    const char *newline = memchr(at, '\n', (size_t)(end - at));
    return newline != NULL ? newline : end;
}

bool yaml_explain_commented_parent(struct bytes text, uint32_t line, char out[COMMENTED_ADVICE_SIZE])
{
    if (line == 0 || text.size == 0)
        return false;
    const char *begin = text.data, *end = begin + text.size, *at = begin;
    for (uint32_t i = 1; i < line; i++) {
        at = end_of_line(at, end);
        if (at++ == end)
            return false;
    }
    const size_t indent = line_of(at, end_of_line(at, end)).indent;
    while (at > begin) {
        const char *above_end = --at;
        while (at > begin && at[-1] != '\n')
            at--;
        line--;
        const struct line above = line_of(at, above_end);
        if (above.indent >= indent || (!above.is_content && above.key.size == 0))
            continue;
        if (!above.is_content)
            (void)snprintf(out, COMMENTED_ADVICE_SIZE,
                           "it belongs below \"%.*s:\" in line %u, which is still a comment; remove the # there",
                           (int)above.key.size, (const char *)above.key.data, line);
        return !above.is_content;
    }
    return false;
}
