/* Texts in arrays of a fixed size. */
#ifndef CHRONOS_AGENT_TEXT_H
#define CHRONOS_AGENT_TEXT_H

#include <stddef.h>

/* Copies as much as fits, and does not split a character. */
void text_copy(char *out, size_t out_size, const char *text);
#define TEXT_COPY(array, text) text_copy(array, sizeof(array), text)
/* Replaces control characters, so that a text from the network is safe on a terminal. */
void text_make_printable(char *text);

#endif
