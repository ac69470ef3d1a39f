/* Makes the output of a run fit for a terminal. Colours, bold, faint, italic and underline stay if they are wanted; all
 * other escape sequences are dropped, and other control characters are escaped as in lib/base/text/safe.h. Each line
 * and each piece ends in the default colours. */
#ifndef CHRONOS_CTL_TERMINAL_OUTPUT_H
#define CHRONOS_CTL_TERMINAL_OUTPUT_H

#include "ctl/terminal/text.h"
#include "lib/base/escape.h"

enum {
    OUTPUT_SEQUENCE_MAX = 2048, /* bytes of an escape sequence; it also ends with its line */
    OUTPUT_COLOUR_SIZE = 20,    /* ";38;2;255;255;255" */
};

/* Start with a zeroed one, and set `colour`. */
struct output_filter {
    bool colour;
    enum escape_state state;
    bool has_return; /* "\r" came last; it is dropped at the end of a line */
    bool is_styled;  /* the style was written */
    char sequence[OUTPUT_SEQUENCE_MAX + 1];
    size_t size;
    unsigned attributes; /* bits 1 to 4, by their numbers in SGR */
    char foreground[OUTPUT_COLOUR_SIZE], background[OUTPUT_COLOUR_SIZE];
    struct text_filter text;
};

/* Pieces may split a sequence or a character. */
void output_filter_feed(struct output_filter *filter, struct buffer *out, const char *data, size_t size);
void output_filter_end(struct output_filter *filter, struct buffer *out);           /* then another output can follow */
void output_append(struct buffer *out, const char *data, size_t size, bool colour); /* a complete text */

/* The size of the style that the filter has written at `at`; 0: there is none. */
size_t output_style_size(const char *at, size_t size);

#endif
