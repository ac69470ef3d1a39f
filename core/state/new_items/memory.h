/* What a step with `only_new` remembers of its last list (state/new_items/new_items.h). Pure.
 *
 * Each item of that list is either started or waiting. Both parts are arrays in the order of the identities, and all
 * functions ignore an incomplete last element. */
#ifndef CHRONOS_STATE_NEW_ITEMS_MEMORY_H
#define CHRONOS_STATE_NEW_ITEMS_MEMORY_H

#include "lib/base/buffer.h"

enum {
    IDENTITY_SIZE = 16,
    WAITING_ITEM_SIZE = IDENTITY_SIZE + 3 * 8,
    UNSETTLED_AFTER_MS = 3600 * 1000,
};

/* An item of a list. No two items of one list have the same identity, or the same key. */
struct listed_item {
    uint8_t identity[IDENTITY_SIZE]; /* a digest of the whole item */
    uint64_t key;                    /* values_key of its parameters */
};

struct waiting_item {
    struct listed_item item;
    int64_t since_ms; /* it has been listed unchanged since then */
    int64_t first_ms; /* it, or earlier versions with its key, have waited since then */
};

struct item_memory {
    struct bytes started; /* identities */
    struct bytes waiting; /* identity, u64 key, i64 since_ms, i64 first_ms */
};
uint32_t memory_started_count(const struct item_memory *memory);
uint32_t memory_waiting_count(const struct item_memory *memory);
struct waiting_item memory_waiting_at(const struct item_memory *memory, uint32_t index);
bool memory_find_waiting(const struct item_memory *memory, const uint8_t *identity, struct waiting_item *ret);

/* Whether the item has still changed an hour after it began to wait. */
static inline bool item_is_unsettled(const struct waiting_item *item)
{
    return item->since_ms - item->first_ms >= UNSETTLED_AFTER_MS;
}
/* An item that has been unchanged since `settled_ms` does not count. */
bool memory_has_unsettled(const struct item_memory *memory, int64_t settled_ms);

/* A new memory. Start with MEMORY_BUFFERS, and free it with memory_buffers_deinit. */
struct memory_buffers {
    struct buffer started, waiting;
};
#define MEMORY_BUFFERS                                                                                                 \
    {                                                                                                                  \
        .started = {.limit = SIZE_MAX / 2}, .waiting = {.limit = SIZE_MAX / 2 }                                        \
    }
void memory_buffers_deinit(struct memory_buffers *buffers);
struct item_memory memory_of_buffers(const struct memory_buffers *buffers);

/* Writes the memory after a list that was complete at `listed_ms`. It has the items of this list and no others, and
 * those that `before` lacks begin to wait. NO_MEMORY. */
must_use enum status memory_take_list(const struct item_memory *before, const struct listed_item *items, uint32_t count,
                                      int64_t listed_ms, struct memory_buffers *out);
/* Writes the memory in which the waiting items with these keys have started. Sorts `keys`. NO_MEMORY. */
must_use enum status memory_start_items(const struct item_memory *before, uint64_t *keys, uint32_t count,
                                        struct memory_buffers *out);

#endif
