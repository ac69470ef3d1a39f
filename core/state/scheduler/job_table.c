/* The jobs by serial, in blocks of neighbours: with 1,000,000 jobs, a hash map and an allocation for each would take a
 * third of the scheduler's memory, and most of the time of a start. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "state/scheduler/scheduler_internal.h"

struct job_block {
    uint64_t number; /* of its jobs: serial / BLOCK_JOBS */
    uint64_t used;   /* bits of the elements that are jobs */
    struct job jobs[BLOCK_JOBS];
};

/* The place of the first block with this number or a higher one. Serials are consecutive, so that it is mostly known
 * without a search. */
static uint32_t place_of(const struct job_table *table, uint64_t number)
{
    const uint32_t count = table->block_count;
    if (count == 0 || table->blocks[count - 1]->number < number)
        return count;
    uint64_t guess = number - table->blocks[0]->number;
    if (guess < count && table->blocks[guess]->number == number)
        return (uint32_t)guess;
    uint32_t at;
    BINARY_SEARCH(at, 0, count, table->blocks[at]->number >= number);
    return at;
}

static struct job_block *block_at(const struct job_table *table, uint32_t place, uint64_t number)
{
    bool is_there = place < table->block_count && table->blocks[place]->number == number;
    return is_there ? table->blocks[place] : NULL;
}

struct job *job_table_find(const struct job_table *table, uint64_t serial)
{
    const uint64_t number = serial / BLOCK_JOBS, bit = UINT64_C(1) << serial % BLOCK_JOBS;
    struct job_block *block = block_at(table, place_of(table, number), number);
    return block != NULL && (block->used & bit) != 0 ? &block->jobs[serial % BLOCK_JOBS] : NULL;
}

static struct job_block *add_block(struct job_table *table, uint32_t place, uint64_t number)
{
    if (!ARRAY_RESERVE(&table->blocks, &table->block_capacity, table->block_count + 1))
        return NULL;
    struct job_block *block = malloc(sizeof *block);
    if (block == NULL)
        return NULL;
    block->number = number;
    block->used = 0;
    memmove(&table->blocks[place + 1], &table->blocks[place],
            (table->block_count - place) * sizeof(struct job_block *));
    table->blocks[place] = block;
    table->block_count++;
    return block;
}

struct job *job_table_add(struct job_table *table, uint64_t serial)
{
    const uint64_t number = serial / BLOCK_JOBS;
    const uint32_t place = place_of(table, number);
    struct job_block *block = block_at(table, place, number);
    if (block == NULL)
        block = add_block(table, place, number);
    if (block == NULL)
        return NULL;
    struct job *job = &block->jobs[serial % BLOCK_JOBS];
    *job = (struct job){.serial = serial};
    block->used |= UINT64_C(1) << serial % BLOCK_JOBS;
    table->count++;
    return job;
}

void job_table_remove(struct job_table *table, const struct job *job)
{
    const uint64_t number = job->serial / BLOCK_JOBS;
    const uint32_t place = place_of(table, number);
    struct job_block *block = table->blocks[place];
    block->used &= ~(UINT64_C(1) << job->serial % BLOCK_JOBS);
    table->count--;
    if (block->used != 0)
        return;
    free(block);
    table->block_count--;
    memmove(&table->blocks[place], &table->blocks[place + 1],
            (table->block_count - place) * sizeof(struct job_block *));
}

uint32_t job_table_cursor(const struct job_table *table, uint64_t serial)
{
    const uint64_t number = serial / BLOCK_JOBS;
    const uint32_t place = place_of(table, number);
    return place * BLOCK_JOBS + (block_at(table, place, number) != NULL ? (uint32_t)(serial % BLOCK_JOBS) : 0);
}

struct job *job_table_next(const struct job_table *table, uint32_t *cursor)
{
    for (; *cursor / BLOCK_JOBS < table->block_count; ++*cursor) {
        struct job_block *block = table->blocks[*cursor / BLOCK_JOBS];
        if ((block->used >> *cursor % BLOCK_JOBS & 1) != 0)
            return &block->jobs[(*cursor)++ % BLOCK_JOBS];
    }
    return NULL;
}

void job_table_deinit(struct job_table *table)
{
    for (uint32_t i = 0; i < table->block_count; i++)
        free(table->blocks[i]);
    free(table->blocks);
    *table = (struct job_table){.count = 0};
}
