/* Breaks text into lines. The text must be escaped already, and may have colours.
 *
 * A line never ends within a word, or within a command that the reader may want to copy. */
#ifndef CHRONOS_CTL_TERMINAL_WRAP_H
#define CHRONOS_CTL_TERMINAL_WRAP_H

#include "lib/base/buffer.h"

enum { WRAP_INDENT = 2 };

size_t wrap_width(struct bytes text);       /* in columns; colours take none */
size_t wrap_least_width(struct bytes text); /* of the widest part that cannot be broken */
bool wrap_begins_command(const char *at, const char *end);
bool wrap_has_command(struct bytes text);

/* Removes the first line from a text without newlines. It exceeds `room` columns only if it cannot be broken. */
struct bytes wrap_take_line(struct bytes *text, size_t room);
/* Appends a text without newlines to a line that stands at `column`, and ends the line. Further lines begin at
 * `indent`. */
void wrap_append(struct buffer *out, struct bytes text, size_t column, size_t indent, size_t width);
/* Wraps each line that `out` has after the offset `begin`, and indents its continuation. */
void wrap_lines(struct buffer *out, size_t begin, size_t width);

#endif
