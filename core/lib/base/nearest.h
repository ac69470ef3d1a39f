/* Edit distance of two short words, for "did you mean". */
#ifndef CHRONOS_LIB_BASE_NEAREST_H
#define CHRONOS_LIB_BASE_NEAREST_H

#include <stddef.h>

/* Number of characters to insert, delete or replace; ignores ASCII case. Uses the first NEAREST_WORD_MAX bytes of
 * longer words. */
enum { NEAREST_WORD_MAX = 64 };
size_t edit_distance(const char *a, size_t a_size, const char *b, size_t b_size);

#endif
