/* Allocates all memory of a core. */
#ifndef CHRONOS_REPLICATION_RAFT_MEMORY_H
#define CHRONOS_REPLICATION_RAFT_MEMORY_H

#include "replication/raft/raft.h"

struct raft_memory {
    struct raft_alloc alloc;
};

void raft_memory_init(struct raft_memory *memory, const struct raft_alloc *alloc); /* NULL: malloc */
void *raft_memory_get(const struct raft_memory *memory, size_t size);              /* zeroed; NULL: no memory */
void raft_memory_free(const struct raft_memory *memory, void *pointer);            /* accepts NULL */
/* Grows `array` to at least `count` elements of `element` bytes, keeps its content and updates *capacity. False: no
 * memory, nothing changed. */
bool raft_memory_reserve(const struct raft_memory *memory, void **array, uint32_t *capacity, uint32_t count,
                         size_t element);

#endif
