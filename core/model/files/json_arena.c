#include "model/files/json.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

#include <cjson/cJSON.h>

/* Values grow from the beginning and texts from the end, so that neither needs padding. */
struct json_arena {
    struct json_arena *next; /* among all arenas */
    struct json_arena *older;
    size_t size, low, high; /* the bytes from `low` to `high` are free */
    cJSON memory[];
};

static struct json_arena *arenas, *current;

static void *take(size_t size)
{
    if (current == NULL || size > current->high - current->low)
        return malloc(size);
    if (size != sizeof(cJSON))
        return (char *)current->memory + (current->high -= size);
    current->low += size;
    return (char *)current->memory + current->low - size;
}

static void give(void *memory)
{
    for (const struct json_arena *arena = arenas; arena != NULL; arena = arena->next)
        if ((uintptr_t)memory - (uintptr_t)arena->memory < arena->size)
            return;
    free(memory);
}

/* Page faults take much of the time to read a large file. */
static void prefer_huge_pages(char *memory, size_t size)
{
    enum { HUGE_PAGE_SIZE = 2 << 20 };
    const size_t skipped = -(uintptr_t)memory % HUGE_PAGE_SIZE;
    if (size > skipped + HUGE_PAGE_SIZE)
        (void)madvise(memory + skipped, size - skipped, MADV_HUGEPAGE); /* without them, it is only slower */
}

struct json_arena *json_arena_begin(struct json_arena *older, size_t values, size_t size)
{
    size += values * sizeof(cJSON);
    if ((current = malloc(sizeof *current + size)) == NULL)
        return NULL;
    prefer_huge_pages((char *)current, size);
    *current = (struct json_arena){.next = arenas, .older = older, .size = size, .high = size};
    cJSON_InitHooks(&(cJSON_Hooks){.malloc_fn = take, .free_fn = give});
    return arenas = current;
}

void json_arena_end(void)
{
    current = NULL;
}

struct json_arena *json_arena_free(struct json_arena *arena)
{
    struct json_arena **at = &arenas, *older = arena->older;
    while (*at != arena)
        at = &(*at)->next;
    *at = arena->next;
    free(arena);
    return older;
}
