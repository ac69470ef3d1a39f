/* A text is a row of parts that cannot be broken: words, quotations, commands, and single wide characters. Wrapping
 * changes only the spaces between parts. */
#include "ctl/terminal/wrap.h"

#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"

enum { SHORT_QUOTATION_MAX = 48 };

static struct bytes between(const char *begin, const char *end)
{
    return (struct bytes){begin, (size_t)(end - begin)};
}

static const char *skip_spaces(const char *at, const char *end)
{
    while (at < end && *at == ' ')
        at++;
    return at;
}

size_t wrap_width(struct bytes text)
{
    const char *at = text.data, *end = at + text.size;
    size_t width = 0;
    while (at < end) {
        const char *colour = memchr(at, '\x1b', (size_t)(end - at));
        const char *last = colour != NULL ? memchr(colour, 'm', (size_t)(end - colour)) : NULL;
        if (last == NULL)
            return width + text_width(at, (size_t)(end - at));

        width += text_width(at, (size_t)(colour - at));
        at = last + 1;
    }
    return width;
}

/* --- parts --- */

bool wrap_begins_command(const char *at, const char *end)
{
    static const char *const programs[] = {"chronosctl ", "chronos-setup ", "chronos agent ", "sudo ",
                                           "systemctl ",  "chmod ",         "chown "};
    for (size_t i = 0; i < sizeof programs / sizeof *programs; i++)
        if ((size_t)(end - at) > strlen(programs[i]) && memcmp(at, programs[i], strlen(programs[i])) == 0)
            return true;
    return false;
}

/* Returns the closing mark, or NULL. Long texts in double quotes are prose, and the other marks enclose shell code. */
static const char *find_closing_quote(const char *begin, const char *at, const char *end)
{
    const bool is_mark = *at == '\'' || *at == '"' || *at == '`';
    const bool may_open = at == begin || strchr(" (=", at[-1]) != NULL;
    if (!is_mark || !may_open)
        return NULL;

    const char *closing = memchr(at + 1, *at, (size_t)(end - at - 1));
    const bool is_long = closing != NULL && closing - at > SHORT_QUOTATION_MAX;
    const bool is_prose = is_long && *at == '"' && !wrap_begins_command(begin, end);
    return is_prose ? NULL : closing;
}

static const char *skip_colour(const char *at, const char *end)
{
    const char *last = at < end && *at == '\x1b' ? memchr(at, 'm', (size_t)(end - at)) : NULL;
    return last != NULL ? last + 1 : at;
}

/* `begin` is no space. A command ends with its clause. */
static const char *find_part_end(const char *begin, const char *end)
{
    begin = skip_colour(begin, end);
    const bool is_command = wrap_begins_command(begin, end);
    const char *at = begin;
    while (at < end) {
        if (*at == ' ' && (!is_command || strchr(";,", at[-1]) != NULL))
            break;

        /* East Asian text has no spaces, and may break before each character. */
        const size_t size = utf8_sequence_size(at, (size_t)(end - at));
        const bool is_wide = size > 1 && text_width(at, size) > 1;
        if (is_wide && at > begin && !is_command)
            break;

        const char *closing = find_closing_quote(begin, at, end);
        if (closing != NULL)
            at = closing + 1;
        else
            at += size > 0 ? size : 1;
    }
    return at;
}

size_t wrap_least_width(struct bytes text)
{
    const char *end = (const char *)text.data + text.size;
    size_t widest = 0;
    for (const char *at = skip_spaces(text.data, end); at < end;) {
        const char *next = find_part_end(at, end);
        const size_t width = wrap_width(between(at, next));
        if (width > widest)
            widest = width;
        at = skip_spaces(next, end);
    }
    return widest;
}

bool wrap_has_command(struct bytes text)
{
    const char *end = (const char *)text.data + text.size;
    for (const char *at = text.data; at < end; at++)
        if (wrap_begins_command(at, end))
            return true;
    return false;
}

/* --- lines --- */

struct bytes wrap_take_line(struct bytes *text, size_t room)
{
    const char *begin = text->data, *end = begin + text->size;
    const char *at = begin, *clause_end = NULL;
    size_t width = 0;
    while (at < end) {
        const char *next = find_part_end(skip_spaces(at, end), end);
        width += wrap_width(between(at, next));
        if (width > room && at > begin)
            break;

        at = next;
        const bool ends_clause = strchr(";?.", at[-1]) != NULL || (at[-1] == ':' && clause_end == NULL);
        if (width >= room / 2 && ends_clause)
            clause_end = at;
    }

    /* Advice is easier to find at the start of a line. */
    if (at < end && clause_end != NULL)
        at = clause_end;
    *text = between(skip_spaces(at, end), end);
    return between(begin, at);
}

void wrap_append(struct buffer *out, struct bytes text, size_t column, size_t indent, size_t width)
{
    if (text.size == 0)
        buffer_append_char(out, '\n');

    for (bool is_first = true; text.size > 0; is_first = false, column = indent) {
        const struct bytes line = wrap_take_line(&text, width > column ? width - column : 1);
        const bool needs_whole_line = column > WRAP_INDENT && column + wrap_width(line) > width;
        if (needs_whole_line)
            buffer_appendf(out, "%s%*s", is_first ? "\n" : "", WRAP_INDENT, "");
        else if (!is_first)
            buffer_appendf(out, "%*s", (int)indent, "");

        buffer_append(out, line.data, line.size);
        buffer_append_char(out, '\n');
    }
}

void wrap_lines(struct buffer *out, size_t begin, size_t width)
{
    if (out->size <= begin)
        return;

    auto_buffer struct buffer lines = {.limit = out->limit};
    buffer_append(&lines, out->data + begin, out->size - begin);
    if (lines.failed != STATUS_OK)
        return; /* The terminal wraps them. */

    out->size = begin;
    for (const char *at = lines.data; at < lines.data + lines.size;) {
        const char *end = strchrnul(at, '\n');
        wrap_append(out, between(at, end), 0, strspn(at, " ") + WRAP_INDENT, width);
        at = end + 1;
    }
}
