#include "lib/base/array.h"

#include <stdlib.h>
#include <string.h>

enum { FIRST_CAPACITY = 4 };

bool array_resize(void *items, size_t item_size, size_t count)
{
    if (count == 0) /* realloc() would free the memory */
        return true;
    if (count > SIZE_MAX / item_size)
        return false;
    void *memory;
    memcpy(&memory, items, sizeof memory); /* the pointer has another type than void * */
    memory = realloc(memory, count * item_size);
    if (memory == NULL)
        return false;
    memcpy(items, &memory, sizeof memory);
    return true;
}

bool array_grow(void *items, size_t item_size, uint32_t *capacity, uint64_t wanted)
{
    uint64_t grown = *capacity == 0 ? FIRST_CAPACITY : 2 * (uint64_t)*capacity;
    if (grown < wanted)
        grown = wanted;
    if (grown > UINT32_MAX || !array_resize(items, item_size, (size_t)grown))
        return false;
    *capacity = (uint32_t)grown;
    return true;
}
