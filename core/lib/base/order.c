/* A list of blocks, each of which is sorted. A full block is split, and a nearly empty one joins its neighbour. */
#include "lib/base/order.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"

enum { BLOCK_ITEMS = 256, JOINED_MAX = BLOCK_ITEMS / 2 };

struct order_block {
    uint32_t count; /* never 0 */
    struct order_item items[BLOCK_ITEMS];
};

void order_init(struct order *order)
{
    *order = (struct order){.blocks = NULL};
}

void order_deinit(struct order *order)
{
    for (uint32_t i = 0; i < order->block_count; i++)
        free(order->blocks[i]);
    free(order->blocks);
    order_init(order);
}

int order_compare(struct order_item a, struct order_item b)
{
    if (a.key != b.key)
        return a.key < b.key ? -1 : 1;
    return a.number == b.number ? 0 : a.number < b.number ? -1 : 1;
}

/* The last block that begins at or before the pair; the first one if none does. */
static uint32_t block_of(const struct order *order, struct order_item item)
{
    uint32_t after;
    BINARY_SEARCH(after, 1, order->block_count, order_compare(order->blocks[after]->items[0], item) > 0);
    return after - 1;
}

/* The first place in the block whose pair is not less. */
static uint32_t place_in(const struct order_block *block, struct order_item item)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, block->count, order_compare(block->items[at], item) >= 0);
    return at;
}

/* --- changes --- */

/* An empty block at this place of the list. NULL: out of memory. */
static struct order_block *insert_block(struct order *order, uint32_t at)
{
    if (!ARRAY_RESERVE(&order->blocks, &order->block_capacity, order->block_count + 1))
        return NULL;
    struct order_block *block = malloc(sizeof *block);
    if (block == NULL)
        return NULL;
    block->count = 0;
    memmove(&order->blocks[at + 1], &order->blocks[at], (order->block_count - at) * sizeof(struct order_block *));
    order->blocks[at] = block;
    order->block_count++;
    return block;
}

static void remove_block(struct order *order, uint32_t at)
{
    free(order->blocks[at]);
    order->block_count--;
    memmove(&order->blocks[at], &order->blocks[at + 1], (order->block_count - at) * sizeof(struct order_block *));
}

/* Moves the second half of a full block into a new one. */
static bool split(struct order *order, uint32_t at)
{
    struct order_block *next = insert_block(order, at + 1);
    if (next == NULL)
        return false;
    struct order_block *block = order->blocks[at];
    next->count = block->count / 2;
    block->count -= next->count;
    memcpy(next->items, &block->items[block->count], next->count * sizeof next->items[0]);
    return true;
}

enum status order_add(struct order *order, struct order_item item)
{
    if (order->block_count == 0 && insert_block(order, 0) == NULL)
        return STATUS_NO_MEMORY;
    uint32_t at = block_of(order, item);
    if (order->blocks[at]->count == BLOCK_ITEMS) {
        if (!split(order, at))
            return STATUS_NO_MEMORY;
        at = block_of(order, item);
    }
    struct order_block *block = order->blocks[at];
    uint32_t place = place_in(block, item);
    if (place < block->count && order_compare(block->items[place], item) == 0)
        return STATUS_OK;
    memmove(&block->items[place + 1], &block->items[place], (block->count - place) * sizeof item);
    block->items[place] = item;
    block->count++;
    order->count++;
    return STATUS_OK;
}

/* Joins a block with the next one if both fit well into one. */
static void join(struct order *order, uint32_t at)
{
    if (at + 1 >= order->block_count)
        return;
    struct order_block *block = order->blocks[at], *next = order->blocks[at + 1];
    if (block->count + next->count > JOINED_MAX)
        return;
    memcpy(&block->items[block->count], next->items, next->count * sizeof next->items[0]);
    block->count += next->count;
    remove_block(order, at + 1);
}

void order_remove(struct order *order, struct order_item item)
{
    if (order->block_count == 0)
        return;
    uint32_t at = block_of(order, item);
    struct order_block *block = order->blocks[at];
    uint32_t place = place_in(block, item);
    if (place == block->count || order_compare(block->items[place], item) != 0)
        return;
    block->count--;
    order->count--;
    memmove(&block->items[place], &block->items[place + 1], (block->count - place) * sizeof item);
    if (block->count == 0) {
        remove_block(order, at);
        return;
    }
    join(order, at);
    if (at > 0)
        join(order, at - 1);
}

/* --- reading --- */

struct order_place order_find(const struct order *order, struct order_item from)
{
    struct order_place place = {0, 0};
    if (order->block_count == 0)
        return place;
    place.block = block_of(order, from);
    place.item = place_in(order->blocks[place.block], from);
    if (place.item == order->blocks[place.block]->count)
        place = (struct order_place){place.block + 1, 0};
    return place;
}

const struct order_item *order_at(const struct order *order, struct order_place place)
{
    return place.block < order->block_count ? &order->blocks[place.block]->items[place.item] : NULL;
}

void order_step(const struct order *order, struct order_place *place)
{
    if (++place->item >= order->blocks[place->block]->count)
        *place = (struct order_place){place->block + 1, 0};
}
