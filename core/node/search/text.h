/* Finds the lines of an output that contain a text. Escape sequences of terminals neither hide a text nor match one.
 * No I/O; any thread. */
#ifndef CHRONOS_NODE_SEARCH_TEXT_H
#define CHRONOS_NODE_SEARCH_TEXT_H

#include "lib/base/buffer.h"
#include "lib/base/limits.h"

struct search_text {
    char bytes[SEARCH_TEXT_MAX + 1];
    uint32_t size;       /* from 1 */
    bool ignores_case;   /* of Latin, Greek and Cyrillic letters */
    uint32_t per_output; /* matches of one output; 0: no limit */
};

/* How far the search of one output is; zeroes: at its start. */
struct search_position {
    uint64_t offset;     /* of the next window */
    uint32_t newlines;   /* before `offset` */
    uint32_t found;      /* matches so far */
    uint32_t found_line; /* of the last match */
};

struct search_match {
    uint32_t line;          /* from 1 */
    struct bytes text;      /* the line around the match, without control characters; a cut end has an ellipsis */
    uint16_t start, length; /* of the match in `text`, in code points; an invalid byte counts as one */
};

/* False: there is no space for the match, so the search stops before it. `match` is borrowed. */
typedef bool (*search_found)(void *arg, const struct search_match *match);

enum search_window_end {
    WINDOW_DONE,     /* position->offset is that of the next window */
    WINDOW_FULL,     /* `found` has refused a match; search the same window again */
    WINDOW_TOO_MANY, /* the output has more than per_output matches */
};

/* Of a line that is longer than this, two windows share so many bytes. */
enum { SEARCH_OVERLAP = 4096 };

/* Searches the `size` bytes of an output at position->offset, and may overwrite them. Unless the output ends with them
 * (`is_last`), `size` is above SEARCH_OVERLAP. */
enum search_window_end search_window(const struct search_text *text, char *window, size_t size, bool is_last,
                                     struct search_position *position, search_found found, void *arg);

#endif
