#include "state/new_items/memory.h"

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"

/* --- reading --- */

uint32_t memory_started_count(const struct item_memory *memory)
{
    return (uint32_t)(memory->started.size / IDENTITY_SIZE);
}

uint32_t memory_waiting_count(const struct item_memory *memory)
{
    return (uint32_t)(memory->waiting.size / WAITING_ITEM_SIZE);
}

static struct waiting_item decode_waiting(const uint8_t *at)
{
    struct waiting_item item = {.item.key = load_le64(at + IDENTITY_SIZE),
                                .since_ms = (int64_t)load_le64(at + IDENTITY_SIZE + 8),
                                .first_ms = (int64_t)load_le64(at + IDENTITY_SIZE + 16)};
    memcpy(item.item.identity, at, IDENTITY_SIZE);
    return item;
}

struct waiting_item memory_waiting_at(const struct item_memory *memory, uint32_t index)
{
    return decode_waiting((const uint8_t *)memory->waiting.data + (size_t)index * WAITING_ITEM_SIZE);
}

/* For anything that begins with an identity. */
static int compare_identities(const void *a, const void *b)
{
    return memcmp(a, b, IDENTITY_SIZE);
}

static const uint8_t *find_element(struct bytes array, size_t element_size, const uint8_t *identity)
{
    if (array.size < element_size)
        return NULL;
    return bsearch(identity, array.data, array.size / element_size, element_size, compare_identities);
}

bool memory_find_waiting(const struct item_memory *memory, const uint8_t *identity, struct waiting_item *ret)
{
    const uint8_t *found = find_element(memory->waiting, WAITING_ITEM_SIZE, identity);
    if (found != NULL)
        *ret = decode_waiting(found);
    return found != NULL;
}

bool memory_has_unsettled(const struct item_memory *memory, int64_t settled_ms)
{
    for (uint32_t i = 0; i < memory_waiting_count(memory); i++) {
        const struct waiting_item item = memory_waiting_at(memory, i);
        if (item_is_unsettled(&item) && item.since_ms > settled_ms)
            return true;
    }
    return false;
}

/* --- writing --- */

void memory_buffers_deinit(struct memory_buffers *buffers)
{
    buffer_deinit(&buffers->started);
    buffer_deinit(&buffers->waiting);
}

struct item_memory memory_of_buffers(const struct memory_buffers *buffers)
{
    return (struct item_memory){buffer_bytes(&buffers->started), buffer_bytes(&buffers->waiting)};
}

static void add_waiting(struct memory_buffers *out, const struct waiting_item *item)
{
    buffer_append(&out->waiting, item->item.identity, IDENTITY_SIZE);
    put_u64(&out->waiting, item->item.key);
    put_i64(&out->waiting, item->since_ms);
    put_i64(&out->waiting, item->first_ms);
}

static enum status finish(struct memory_buffers *out)
{
    if (out->started.failed || out->waiting.failed)
        return STATUS_NO_MEMORY;

    if (out->started.size > 0)
        qsort(out->started.data, out->started.size / IDENTITY_SIZE, IDENTITY_SIZE, compare_identities);
    if (out->waiting.size > 0)
        qsort(out->waiting.data, out->waiting.size / WAITING_ITEM_SIZE, WAITING_ITEM_SIZE, compare_identities);
    return STATUS_OK;
}

static int compare_keys(const void *left, const void *right)
{
    const uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

struct first_time {
    uint64_t key; /* first, for compare_keys */
    int64_t first_ms;
};

/* Returns the `first_ms` of the waiting items in the order of their keys. NULL: out of memory. */
static struct first_time *list_first_times(const struct item_memory *memory)
{
    const uint32_t count = memory_waiting_count(memory);
    struct first_time *times = calloc(count + 1, sizeof *times);
    if (times == NULL)
        return NULL;

    for (uint32_t i = 0; i < count; i++) {
        const struct waiting_item item = memory_waiting_at(memory, i);
        times[i] = (struct first_time){item.item.key, item.first_ms};
    }
    qsort(times, count, sizeof *times, compare_keys);
    return times;
}

enum status memory_take_list(const struct item_memory *before, const struct listed_item *items, uint32_t count,
                             int64_t listed_ms, struct memory_buffers *out)
{
    auto_free struct first_time *times = list_first_times(before);
    if (times == NULL)
        return STATUS_NO_MEMORY;

    for (const struct listed_item *listed = items; listed < items + count; listed++) {
        if (find_element(before->started, IDENTITY_SIZE, listed->identity) != NULL) {
            buffer_append(&out->started, listed->identity, IDENTITY_SIZE);
            continue;
        }

        struct waiting_item item = {.since_ms = listed_ms, .first_ms = listed_ms};
        if (!memory_find_waiting(before, listed->identity, &item)) {
            const struct first_time *earlier =
                bsearch(&listed->key, times, memory_waiting_count(before), sizeof *times, compare_keys);
            if (earlier != NULL)
                item.first_ms = earlier->first_ms;
        }
        if (item.since_ms > listed_ms) /* The clock was set back. */
            item.since_ms = item.first_ms = listed_ms;

        item.item = *listed; /* An edit of the parameters may have changed its key. */
        add_waiting(out, &item);
    }
    return finish(out);
}

enum status memory_start_items(const struct item_memory *before, uint64_t *keys, uint32_t count,
                               struct memory_buffers *out)
{
    qsort(keys, count, sizeof *keys, compare_keys);
    buffer_append(&out->started, before->started.data, (size_t)memory_started_count(before) * IDENTITY_SIZE);
    for (uint32_t i = 0; i < memory_waiting_count(before); i++) {
        const struct waiting_item item = memory_waiting_at(before, i);
        if (bsearch(&item.item.key, keys, count, sizeof *keys, compare_keys) != NULL)
            buffer_append(&out->started, item.item.identity, IDENTITY_SIZE);
        else
            add_waiting(out, &item);
    }
    return finish(out);
}
