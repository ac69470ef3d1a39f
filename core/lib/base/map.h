/* Hash map from a byte key to a pointer. Keys are borrowed: they must live in the value or outlive it. Each map has a
 * random seed against chosen collisions. One thread. */
#ifndef CHRONOS_LIB_BASE_MAP_H
#define CHRONOS_LIB_BASE_MAP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/status.h"

struct map_entry {
    const void *key;
    uint32_t key_size;
    uint32_t hash;
    void *value;
};
struct map {
    struct map_entry *slots; /* open addressing, power of two */
    uint32_t count, capacity, tombstones;
    uint64_t seed;
};
void map_init(struct map *m);
void map_deinit(struct map *m);                                       /* values are the caller's */
void *map_get(const struct map *m, const void *key, size_t key_size); /* NULL if absent */
/* Inserts or replaces, and keeps the new key pointer. The value must not be NULL. *ret_old (may be NULL) gets the
 * replaced value. */
must_use enum status map_put(struct map *m, const void *key, size_t key_size, void *value, void **ret_old);
void *map_remove(struct map *m, const void *key, size_t key_size); /* the removed value or NULL */
/* Iterates: `*cursor` starts at 0; returns NULL at the end. The caller may remove the entry that was just returned. */
void *map_next(const struct map *m, uint32_t *cursor);

#endif
