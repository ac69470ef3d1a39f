/* Draws a round for people. Pure. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_DRAW_H
#define CHRONOS_CTL_COMMANDS_ROUND_DRAW_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"

struct round_drawing {
    int64_t now_ms;
    size_t columns;  /* of the terminal; 0: there is none */
    const char *due; /* the due time in the layout for people; NULL: the plain form */
    bool colour, for_people;
    bool is_whole; /* folds no steps */
};

/* Appends heading, graph and advice for `round`, an answer of the API; the text is safe for a terminal. Out of memory
 * sets out->failed. */
void round_draw(const cJSON *round, const struct round_drawing *how, struct buffer *out);

#endif
