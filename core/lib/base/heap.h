/* Intrusive binary min-heap over int64 keys: O(log n) insert, update and remove. Only the pointer array allocates;
 * heap_reserve grows it in advance. One thread. */
#ifndef CHRONOS_LIB_BASE_HEAP_H
#define CHRONOS_LIB_BASE_HEAP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/status.h"

struct heap_node {
    int64_t key;
    uint32_t position; /* place in the heap from 1; 0: not in a heap */
};
struct heap {
    struct heap_node **nodes;
    uint32_t count, capacity;
};
void heap_init(struct heap *h);
void heap_deinit(struct heap *h);
must_use enum status heap_reserve(struct heap *h, uint32_t capacity);
/* Inserts the node, or moves an inserted one to its new key. Nodes with equal keys come in any order. */
must_use enum status heap_set(struct heap *h, struct heap_node *node, int64_t key);
void heap_remove(struct heap *h, struct heap_node *node); /* does nothing for a node that is in no heap */
struct heap_node *heap_peek(const struct heap *h);        /* NULL when empty */

#endif
