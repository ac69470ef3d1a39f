/* Simpler words for some phrases of the node, which pipes get unchanged. An unknown phrase stays as it is. */
#ifndef CHRONOS_CTL_TERMINAL_PHRASES_H
#define CHRONOS_CTL_TERMINAL_PHRASES_H

#include "lib/base/buffer.h"

/* If `text` begins with such a phrase, appends the simpler words and returns the size of the phrase; otherwise 0. */
size_t phrase_simplify(const char *text, struct buffer *out);

#endif
