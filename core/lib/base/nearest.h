/* Edit distance of two short words, for "did you mean". */
#ifndef CHRONOS_LIB_BASE_NEAREST_H
#define CHRONOS_LIB_BASE_NEAREST_H

#include <stdbool.h>
#include <stddef.h>

/* Number of characters to insert, delete or replace; ignores ASCII case. Uses the first NEAREST_WORD_MAX bytes of
 * longer words. */
enum { NEAREST_WORD_MAX = 64 };
size_t edit_distance(const char *a, size_t a_size, const char *b, size_t b_size);

/* Whether one character is missing, added or replaced, or two neighbours are swapped. Digits make no typo: db1, db2. */
bool is_typo_of(const char *word, const char *right);

#endif
