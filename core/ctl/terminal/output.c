#include "ctl/terminal/output.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/escape.h"

enum { ATTRIBUTE_LAST = 4, STYLE_SIZE_MAX = 16 + 2 * OUTPUT_COLOUR_SIZE };

/* --- styles --- */

/* Reads one parameter of SGR, and moves behind its separator. */
static unsigned next_number(const char **at)
{
    char *end;
    const unsigned long number = strtoul(*at, &end, 10);
    *at = end + (*end != '\0');
    return number < 256 ? (unsigned)number : 255;
}

/* Behind 38 or 48: "5;N" or "2;R;G;B", also with colons, where "2::R:G:B" has an empty colour space. */
static void take_extended(const char **at, unsigned code, char out[OUTPUT_COLOUR_SIZE])
{
    const unsigned kind = next_number(at);
    *at += kind == 2 && **at == ':';
    size_t size = (size_t)snprintf(out, OUTPUT_COLOUR_SIZE, ";%u;%u", code == 38 ? 38U : 48U, kind == 2 ? 2U : 5U);
    for (int left = kind == 2 ? 3 : 1; left > 0; left--)
        size += (size_t)snprintf(out + size, OUTPUT_COLOUR_SIZE - size, ";%u", next_number(at)); /* fits */
}

static void take_code(struct output_filter *filter, const char **at)
{
    const unsigned code = next_number(at), tens = code / 10, ones = code % 10;
    char *colour = tens == 3 || tens == 9 ? filter->foreground : tens == 4 || tens == 10 ? filter->background : NULL;
    if (code == 0) {
        filter->attributes = 0;
        filter->foreground[0] = filter->background[0] = '\0';
    } else if (code <= ATTRIBUTE_LAST) {
        filter->attributes |= 1U << code;
    } else if (code >= 22 && code <= 24) {
        filter->attributes &= ~(code == 22 ? 1U << 1 | 1U << 2 : 1U << ones);
    } else if (code == 38 || code == 48 || code == 58) {
        take_extended(at, code, colour != NULL ? colour : (char[OUTPUT_COLOUR_SIZE]){0});
    } else if (colour != NULL && ones < 8) {
        (void)snprintf(colour, OUTPUT_COLOUR_SIZE, ";%u", code);
    } else if (colour != NULL) {
        colour[0] = '\0';
    }
}

static void end_style(struct output_filter *filter, struct buffer *out)
{
    if (filter->is_styled)
        buffer_append_string(out, "\x1b[0m");
    filter->is_styled = false;
}

static void begin_style(struct output_filter *filter, struct buffer *out)
{
    if (filter->is_styled ||
        (filter->attributes == 0 && filter->foreground[0] == '\0' && filter->background[0] == '\0'))
        return;
    buffer_append_string(out, "\x1b[0");
    for (unsigned code = 1; code <= ATTRIBUTE_LAST; code++)
        if ((filter->attributes >> code & 1) != 0)
            buffer_appendf(out, ";%u", code);
    buffer_appendf(out, "%s%sm", filter->foreground, filter->background);
    filter->is_styled = true;
}

static void take_style(struct output_filter *filter, struct buffer *out)
{
    const char *at = filter->sequence;
    filter->sequence[filter->size] = '\0';
    if (!filter->colour || strspn(at, "0123456789;:") != filter->size)
        return;
    end_style(filter, out);
    do
        take_code(filter, &at);
    while (*at != '\0');
}

size_t output_style_size(const char *at, size_t size)
{
    size_t end = 4;
    if (size <= end || memcmp(at, "\x1b[0;", end) != 0)
        return 0;
    while (end < size && end < STYLE_SIZE_MAX && at[end] >= '0' && at[end] <= ';')
        end++;
    return end < size && at[end] == 'm' ? end + 1 : 0;
}

/* --- sequences --- */

/* False: the byte ends the sequence, and is no part of it. */
static bool take_byte(struct output_filter *filter, struct buffer *out, uint8_t byte)
{
    const enum escape_state before = filter->state;
    if (byte == ESCAPE || filter->size == OUTPUT_SEQUENCE_MAX || !escape_take(&filter->state, byte)) {
        filter->state = ESCAPE_NONE;
        return false;
    }
    if (before == ESCAPE_CONTROL && byte == 'm')
        take_style(filter, out);
    else if (filter->state == before || filter->state == ESCAPE_SHORT) /* neither opens nor ends the sequence */
        filter->sequence[filter->size++] = (char)byte;
    return true;
}

/* Returns the bytes that it has used. */
static size_t take_text(struct output_filter *filter, struct buffer *out, const char *data, size_t size)
{
    size_t plain = 0;
    while (plain < size && data[plain] != ESCAPE && data[plain] != '\n' && data[plain] != '\r')
        plain++;
    if (plain > 0) {
        begin_style(filter, out);
        buffer_append_string(out, filter->has_return ? "\\r" : "");
        filter->has_return = false;
        text_filter_feed(&filter->text, out, data, plain, TEXT_KEEP_LINES);
        return plain;
    }
    text_filter_end(&filter->text, out);
    if (*data == ESCAPE) {
        filter->state = ESCAPE_BEGUN;
        filter->size = 0;
        return 1;
    }
    filter->has_return = *data == '\r';
    if (*data == '\n') {
        end_style(filter, out);
        buffer_append_char(out, '\n');
    }
    return 1;
}

void output_filter_feed(struct output_filter *filter, struct buffer *out, const char *data, size_t size)
{
    for (size_t at = 0; at < size;)
        at += filter->state == ESCAPE_NONE ? take_text(filter, out, data + at, size - at)
                                           : take_byte(filter, out, (uint8_t)data[at]);
    end_style(filter, out);
}

void output_filter_end(struct output_filter *filter, struct buffer *out)
{
    text_filter_end(&filter->text, out);
    *filter = (struct output_filter){.colour = filter->colour};
}

void output_append(struct buffer *out, const char *data, size_t size, bool colour)
{
    struct output_filter filter = {.colour = colour};
    output_filter_feed(&filter, out, data, size);
    output_filter_end(&filter, out);
}
