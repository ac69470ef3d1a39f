/* Arrays that grow, and the binary search. The owner of an array keeps its pointer, count and capacity, starts with all
 * of them zero, and calls free() at the end. */
#ifndef CHRONOS_LIB_BASE_ARRAY_H
#define CHRONOS_LIB_BASE_ARRAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/status.h"

/* Makes space for `wanted` items in all. The capacity, a uint32_t, at least doubles; new items are not initialised.
 * False: out of memory, and nothing has changed.
 *
 *   if (!ARRAY_RESERVE(&list->items, &list->capacity, list->count + 1))
 *       return error_no_memory(err);
 *   list->items[list->count++] = item; */
#define ARRAY_RESERVE(items, capacity, wanted) array_reserve(items, sizeof **(items), capacity, wanted)

/* The same for an array without a capacity, which seldom changes: it gets space for exactly `count` items. */
#define ARRAY_RESIZE(items, count) array_resize(items, sizeof **(items), count)

/* Sets the variable `at` to the first index in [low, high) for which `condition` holds, or to `high` if there is none
 * (to `low` if that is larger).
 * `condition` is an expression of `at`. Once it holds for an index, it must hold for all higher ones.
 *
 *   uint32_t at;
 *   BINARY_SEARCH(at, 0, list->count, list->items[at].serial >= serial); */
#define BINARY_SEARCH(at, low, high, condition)                                                                        \
    do {                                                                                                               \
        __typeof__(at) search_low = (low), search_high = (high);                                                       \
        while (search_low < search_high) {                                                                             \
            (at) = search_low + (search_high - search_low) / 2;                                                        \
            if (condition)                                                                                             \
                search_high = (at);                                                                                    \
            else                                                                                                       \
                search_low = (at) + 1;                                                                                 \
        }                                                                                                              \
        (at) = search_low;                                                                                             \
    } while (0)

/* --- for the macros; `items` is the address of the array's pointer --- */

must_use bool array_resize(void *items, size_t item_size, size_t count);
must_use bool array_grow(void *items, size_t item_size, uint32_t *capacity, uint64_t wanted);

must_use static inline bool array_reserve(void *items, size_t item_size, uint32_t *capacity, uint64_t wanted)
{
    return wanted <= *capacity || array_grow(items, item_size, capacity, wanted);
}

#endif
