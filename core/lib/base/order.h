/* A sorted set of pairs in memory, about 24 bytes for each. Finding, adding and removing take logarithmic time; the
 * steps from one to the next are fast. One thread. */
#ifndef CHRONOS_LIB_BASE_ORDER_H
#define CHRONOS_LIB_BASE_ORDER_H

#include <stdint.h>

#include "lib/base/status.h"

struct order_item {
    int64_t key;
    uint64_t number; /* decides between equal keys */
};
struct order_block;
struct order {
    struct order_block **blocks;
    uint32_t block_count, block_capacity;
    uint64_t count;
};
void order_init(struct order *order);
void order_deinit(struct order *order);
/* Does nothing for a pair that is there. NO_MEMORY: nothing has changed. */
must_use enum status order_add(struct order *order, struct order_item item);
void order_remove(struct order *order, struct order_item item); /* does nothing for a pair that is not there */
int order_compare(struct order_item a, struct order_item b);

/* A position, valid until the next change. */
struct order_place {
    uint32_t block, item;
};
struct order_place order_find(const struct order *order, struct order_item from); /* the first pair from `from` on */
const struct order_item *order_at(const struct order *order, struct order_place place); /* NULL: past the last one */
void order_step(const struct order *order, struct order_place *place);

#endif
