/* Walks backwards through the lines, so the cost does not depend on the size of the output. */
#include "exec/attempt/output_end.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/escape.h"
#include "lib/base/text/safe.h"

enum { INSPECTED_BYTES_MAX = 64 * 1024, ESCAPED_BYTE_MAX = 8 };

static const char separator[] = " | ", ellipsis[] = "...";
static const char stderr_label[] = "stderr: "; /* of the shell executor, if it keeps the streams apart */

/* A carriage return ends a line too, because progress bars use it. */
static bool is_line_end(char c)
{
    return c == '\n' || c == '\r';
}

static bool is_blank(char c)
{
    return is_line_end(c) || c == ' ' || c == '\t';
}

/* Removes the last line that is not blank from `text`, and returns it without indentation. Empty: there is none. */
static struct bytes take_last_line(struct bytes *text)
{
    const char *first = text->data, *end = first + text->size;
    while (end > first && is_blank(end[-1]))
        end--;

    const char *begin = end;
    while (begin > first && !is_line_end(begin[-1]))
        begin--;
    text->size = (size_t)(begin - first);

    const size_t label_size = strlen(stderr_label);
    if ((size_t)(end - begin) > label_size && memcmp(begin, stderr_label, label_size) == 0)
        begin += label_size;
    while (begin < end && is_blank(*begin))
        begin++;
    return (struct bytes){begin, (size_t)(end - begin)};
}

/* Replaces `out` by the escaped line, of at most OUTPUT_END_MAX bytes. */
static void escape(struct bytes line, struct buffer *out)
{
    const size_t taken = utf8_cut(line.data, line.size, OUTPUT_END_MAX);
    buffer_clear(out);
    text_append_safe(out, line.data, taken, TEXT_ONE_LINE);
    if (taken == line.size && out->size <= OUTPUT_END_MAX)
        return;

    out->size = utf8_cut(out->data, out->size, OUTPUT_END_MAX - strlen(ellipsis));
    buffer_append_string(out, ellipsis);
}

void output_end_write(const struct capture *output, uint32_t count, char out[ERROR_TEXT_SIZE])
{
    if (output == NULL || capture_kept(output).size == 0)
        return;

    const struct bytes inspected = utf8_last(capture_kept(output), INSPECTED_BYTES_MAX);
    auto_buffer struct buffer plain = {.limit = INSPECTED_BYTES_MAX + 1};
    buffer_append(&plain, inspected.data, inspected.size);
    if (plain.failed != STATUS_OK)
        return;

    enum escape_state state = ESCAPE_NONE; /* Drops colours. The masker has found the secrets that this joins. */
    struct bytes rest = {plain.data, escape_strip(&state, plain.data, plain.size, plain.data)};
    auto_buffer struct buffer escaped = {.limit = (size_t)ESCAPED_BYTE_MAX * OUTPUT_END_MAX};
    char text[OUTPUT_END_MAX];
    size_t at = sizeof text; /* It is filled from the end. */
    for (uint32_t i = 0; i < count; i++) {
        const struct bytes line = take_last_line(&rest);
        if (line.size == 0)
            break;

        escape(line, &escaped);
        if (i > 0)
            buffer_append_string(&escaped, separator);
        if (escaped.failed != STATUS_OK || escaped.size > at)
            break;
        at -= escaped.size;
        memcpy(text + at, escaped.data, escaped.size);
    }

    if (at < sizeof text)
        *(char *)mempcpy(out, text + at, sizeof text - at) = '\0';
}
