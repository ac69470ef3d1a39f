/* Text on a terminal: safe JSON and YAML, and widths. */
#ifndef CHRONOS_CTL_TERMINAL_TEXT_H
#define CHRONOS_CTL_TERMINAL_TEXT_H

#include "lib/base/text/safe.h"

/* Appends JSON or YAML, with \u202e and the like for unsafe characters, which mean the same between double quotes.
 * Keeps "\n", "\r\n" and "\t". */
void text_append_escaped(struct buffer *out, const void *data, size_t size);

/* Columns on a terminal: East Asian wide characters take two, combining marks none. */
size_t text_width(const char *text, size_t size);

#endif
