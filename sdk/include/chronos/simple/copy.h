/* A private part of simple_executor.h: copies a run, which the host only lends, into one block of memory. */
#ifndef CHRONOS_SIMPLE_COPY_H
#define CHRONOS_SIMPLE_COPY_H

#include <string.h>

#include "../executor.h"

/* The copy takes two passes. The first one has no memory, and only adds up the size. */
struct chronos_simple_block {
    char *memory;
    size_t size;
};

/* Appends `size` bytes and a NUL, and keeps the block aligned. Returns the copy; NULL in the first pass. */
static inline void *chronos_simple_append(struct chronos_simple_block *block, const void *data, size_t size)
{
    const size_t offset = block->size;
    block->size += (size / sizeof(uint64_t) + 1) * sizeof(uint64_t);
    if (block->memory == NULL) {
        return NULL;
    }

    char *copy = block->memory + offset;
    if (size > 0) {
        memcpy(copy, data, size);
    }
    copy[size] = '\0';
    return copy;
}

static inline const char *chronos_simple_copy_text(struct chronos_simple_block *block, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    return (const char *)chronos_simple_append(block, text, strlen(text));
}

static inline const struct chronos_kv *chronos_simple_copy_pairs(struct chronos_simple_block *block,
                                                                 const struct chronos_kv *from, uint64_t count)
{
    if (count == 0) {
        return NULL;
    }

    struct chronos_kv *pairs = (struct chronos_kv *)chronos_simple_append(block, from, (size_t)count * sizeof(*from));
    for (uint64_t i = 0; i < count; i++) {
        const void *key = chronos_simple_append(block, from[i].key.data, (size_t)from[i].key.size);
        const void *value = chronos_simple_append(block, from[i].value.data, (size_t)from[i].value.size);
        if (pairs != NULL) {
            pairs[i].key.data = key;
            pairs[i].value.data = value;
        }
    }
    return pairs;
}

static inline const struct chronos_param *chronos_simple_copy_params(struct chronos_simple_block *block,
                                                                     const struct chronos_param *from, uint32_t count)
{
    struct chronos_param *params = (struct chronos_param *)chronos_simple_append(block, from, count * sizeof(*from));
    for (uint32_t i = 0; i < count; i++) {
        const char *name = chronos_simple_copy_text(block, from[i].name);
        const char *key = chronos_simple_copy_text(block, from[i].key);
        const void *value = chronos_simple_append(block, from[i].value.data, (size_t)from[i].value.size);
        if (params != NULL) {
            params[i].name = name;
            params[i].key = key;
            params[i].value.data = value;
        }
    }
    return params;
}

/* Copies all that `from` points to, and sets the pointers of `to`. Both have the size that this header knows. */
static inline void chronos_simple_copy_run(struct chronos_simple_block *block, const struct chronos_run *from,
                                           struct chronos_run *to)
{
    to->job_id = chronos_simple_copy_text(block, from->job_id);
    to->job_name = chronos_simple_copy_text(block, from->job_name);
    to->execution_id = chronos_simple_copy_text(block, from->execution_id);
    to->node_id = chronos_simple_copy_text(block, from->node_id);
    to->trigger = chronos_simple_copy_text(block, from->trigger);
    to->traceparent = chronos_simple_copy_text(block, from->traceparent);
    to->idempotency_key = chronos_simple_copy_text(block, from->idempotency_key);
    to->team = chronos_simple_copy_text(block, from->team);
    to->group = chronos_simple_copy_text(block, from->group);
    to->cluster_id = chronos_simple_copy_text(block, from->cluster_id);

    to->params = chronos_simple_copy_params(block, from->params, from->n_params);
    to->context = chronos_simple_copy_pairs(block, from->context, from->n_context);
    to->parameters = chronos_simple_copy_pairs(block, from->parameters, from->n_parameters);
    to->outputs = chronos_simple_copy_pairs(block, from->outputs, from->n_outputs);

    const size_t inserted_size = (size_t)from->n_inserted * sizeof(*from->inserted);
    to->inserted = (const struct chronos_span *)chronos_simple_append(block, from->inserted, inserted_size);
    if (from->holds_secret != NULL) {
        to->holds_secret = (const uint8_t *)chronos_simple_append(block, from->holds_secret, from->n_params);
    }
}

#endif
