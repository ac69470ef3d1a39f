/* A list of blocks with sorted records. Each block has a Bloom filter, so a search skips blocks that cannot match. */
#include "node/index/search_blocks.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"

enum {
    BLOCK_BYTES = 4000,
    LOOK_MAX = 100000, /* a millisecond */
    HAS_ENABLED = 1,
    HAS_DISABLED = 2,
    HAS_UNKNOWN = 4,
};
static_assert(BLOCK_BYTES >= 4 * RECORD_MAX, "half a block has room for a record");

struct names_block {
    uint32_t size, last; /* bytes; where the last record begins */
    uint32_t kinds;
    uint64_t tags[4]; /* two bits for each tag */
    uint8_t records[BLOCK_BYTES];
};

void search_blocks_deinit(struct search_blocks *names)
{
    for (uint32_t i = 0; i < names->block_count; i++)
        free(names->blocks[i]);
    free(names->blocks);
    *names = (struct search_blocks){.count = 0};
}

/* As the table of names sorts. */
static int compare(struct bytes a, struct bytes b)
{
    int order = memcmp(a.data, b.data, a.size < b.size ? a.size : b.size);
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

/* --- what a block has --- */

static void note(struct names_block *block, const uint8_t *record)
{
    block->kinds |= (record[0] & RECORD_IS_ENABLED) != 0 ? HAS_ENABLED : HAS_DISABLED;
    block->kinds |= (record[0] & RECORD_IS_UNKNOWN) != 0 ? HAS_UNKNOWN : 0;
    for (uint32_t i = 0; i < record[1]; i++) {
        uint32_t tag = search_key_tag(record, i);
        block->tags[tag >> 6 & 3] |= UINT64_C(1) << (tag & 63);
        block->tags[tag >> 14 & 3] |= UINT64_C(1) << (tag >> 8 & 63);
    }
}

static void note_all(struct names_block *block)
{
    block->kinds = 0;
    memset(block->tags, 0, sizeof block->tags);
    for (uint32_t at = 0; at < block->size; at += (uint32_t)search_key_size(block->records + at)) {
        note(block, block->records + at);
        block->last = at;
    }
}

static bool may_match(const struct names_block *block, const struct job_search *search)
{
    const struct job_filter *filter = search->filter;
    if (filter->has_enabled && (block->kinds & (filter->enabled ? HAS_ENABLED : HAS_DISABLED)) == 0)
        return false;
    for (uint32_t i = 0; i < search->tag_count && (block->kinds & HAS_UNKNOWN) == 0; i++) {
        uint32_t tag = search->tags[i];
        if ((block->tags[tag >> 6 & 3] >> (tag & 63) & 1) == 0 ||
            (block->tags[tag >> 14 & 3] >> (tag >> 8 & 63) & 1) == 0)
            return false;
    }
    return true;
}

/* --- places --- */

/* The last block that begins at or before the name; the first one if none does. */
static uint32_t block_of(const struct search_blocks *names, struct bytes name)
{
    const uint32_t count = names->block_count;
    if (count > 0 && compare(search_key_name(names->blocks[count - 1]->records), name) <= 0)
        return count - 1;
    uint32_t after;
    BINARY_SEARCH(after, 1, count, compare(search_key_name(names->blocks[after]->records), name) > 0);
    return after - 1;
}

/* The first record with this name or a later one. */
static uint32_t place_in(const struct names_block *block, struct bytes name)
{
    uint32_t at = 0;
    if (block->size > 0 && compare(search_key_name(block->records + block->last), name) < 0)
        return block->size;
    while (at < block->size && compare(search_key_name(block->records + at), name) < 0)
        at += (uint32_t)search_key_size(block->records + at);
    return at;
}

static bool is_at(const struct names_block *block, uint32_t at, struct bytes name)
{
    return at < block->size && compare(search_key_name(block->records + at), name) == 0;
}

/* --- changes --- */

static struct names_block *add_block(struct search_blocks *names, uint32_t at)
{
    if (!ARRAY_RESERVE(&names->blocks, &names->block_capacity, names->block_count + 1))
        return NULL;
    struct names_block *block = malloc(sizeof *block);
    if (block == NULL)
        return NULL;
    block->size = block->last = block->kinds = 0;
    memset(block->tags, 0, sizeof block->tags);
    memmove(&names->blocks[at + 1], &names->blocks[at], (names->block_count - at) * sizeof(struct names_block *));
    names->blocks[at] = block;
    names->block_count++;
    return block;
}

static void cut(struct names_block *block, uint32_t at)
{
    const uint32_t size = (uint32_t)search_key_size(block->records + at);
    block->size -= size;
    memmove(block->records + at, block->records + at + size, block->size - at);
    note_all(block);
}

/* Moves the second half into a new block. */
static bool split(struct search_blocks *names, uint32_t place)
{
    struct names_block *next = add_block(names, place + 1);
    if (next == NULL)
        return false;
    struct names_block *block = names->blocks[place];
    uint32_t at = 0;
    while (at < block->size / 2)
        at += (uint32_t)search_key_size(block->records + at);
    next->size = block->size - at;
    memcpy(next->records, block->records + at, next->size);
    block->size = at;
    note_all(block);
    note_all(next);
    return true;
}

static void insert(struct names_block *block, uint32_t at, const uint8_t *record)
{
    const uint32_t size = (uint32_t)search_key_size(record);
    memmove(block->records + at + size, block->records + at, block->size - at);
    memcpy(block->records + at, record, size);
    block->last = at == block->size ? at : block->last + size;
    block->size += size;
    note(block, record);
}

enum status search_blocks_put(struct search_blocks *names, const uint8_t *record)
{
    const struct bytes name = search_key_name(record);
    if (names->block_count == 0 && add_block(names, 0) == NULL)
        return STATUS_NO_MEMORY;
    uint32_t place = block_of(names, name);
    struct names_block *block = names->blocks[place];
    uint32_t at = place_in(block, name);
    if (is_at(block, at, name)) {
        cut(block, at);
        names->count--;
    }
    if (block->size + search_key_size(record) > BLOCK_BYTES) {
        bool is_behind_all = place == names->block_count - 1 && at == block->size;
        if (is_behind_all ? add_block(names, place + 1) == NULL : !split(names, place))
            return STATUS_NO_MEMORY;
        place = is_behind_all ? place + 1 : block_of(names, name);
        block = names->blocks[place];
        at = place_in(block, name);
    }
    insert(block, at, record);
    names->count++;
    return STATUS_OK;
}

void search_blocks_remove(struct search_blocks *names, struct bytes name)
{
    const uint32_t place = block_of(names, name);
    struct names_block *block = place < names->block_count ? names->blocks[place] : NULL;
    const uint32_t at = block != NULL ? place_in(block, name) : 0;
    if (block == NULL || !is_at(block, at, name))
        return;
    cut(block, at);
    names->count--;
    if (block->size > 0)
        return;
    free(block);
    names->block_count--;
    memmove(&names->blocks[place], &names->blocks[place + 1],
            (names->block_count - place) * sizeof(struct names_block *));
}

/* --- reading --- */

static bool has_prefix(struct bytes name, const char *prefix, size_t size)
{
    return name.size >= size && memcmp(name.data, prefix, size) == 0;
}

void search_blocks_take(const struct search_blocks *names, const struct job_search *search, struct bytes from,
                        uint32_t most, struct buffer *out, char ret_next[JOB_NAME_TEXT_SIZE])
{
    const struct bytes first = {search->prefix, strlen(search->prefix)};
    const struct bytes begin = compare(from, first) < 0 ? first : from;
    uint32_t place = block_of(names, begin), found = 0;
    uint32_t at = place < names->block_count ? place_in(names->blocks[place], begin) : 0;
    ret_next[0] = '\0';
    for (uint32_t looked = 0; place < names->block_count; place++, at = 0) {
        const struct names_block *block = names->blocks[place];
        bool is_skipped = !may_match(block, search);
        for (; at < block->size; at += (uint32_t)search_key_size(block->records + at)) {
            const uint8_t *record = block->records + at;
            const struct bytes name = search_key_name(record);
            if (!has_prefix(name, first.data, first.size))
                return;
            if (found == most || ++looked > LOOK_MAX) {
                memcpy(ret_next, name.data, name.size);
                ret_next[name.size] = '\0';
                return;
            }
            if (is_skipped)
                break;
            if (!search_key_matches(record, search))
                continue;
            buffer_append(out, name.data, name.size);
            buffer_append_char(out, '\0');
            found++;
        }
    }
}
