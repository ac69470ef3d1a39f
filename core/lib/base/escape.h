/* Finds the escape sequences of terminals in the output of a run (ECMA-48). No sequence goes beyond its line, so a
 * broken one hides little. Pure. */
#ifndef CHRONOS_LIB_BASE_ESCAPE_H
#define CHRONOS_LIB_BASE_ESCAPE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ESCAPE = 0x1b };

enum escape_state {
    ESCAPE_NONE,    /* in text; the state at the start */
    ESCAPE_BEGUN,   /* after ESC */
    ESCAPE_SHORT,   /* after ESC and intermediate bytes, as in ESC ( B */
    ESCAPE_CONTROL, /* after ESC [ */
    ESCAPE_STRING,  /* after ESC ] and the other strings, which BEL or ESC ends */
};

/* Moves the state by one byte. True: the byte belongs to a sequence. */
bool escape_take(enum escape_state *state, uint8_t byte);
/* Copies the bytes that belong to no sequence, and returns their number. `out` may be `data`. A sequence may span
 * calls.
 */
size_t escape_strip(enum escape_state *state, const void *data, size_t size, void *out);

#endif
