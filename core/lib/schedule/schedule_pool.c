/* Equal cron schedules, kept once: many jobs run at the same times. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/id.h"
#include "lib/schedule/schedule_internal.h"

enum { FIRST_CAPACITY = 64 };

void schedule_pool_init(struct schedule_pool *pool)
{
    *pool = (struct schedule_pool){.slots = NULL};
    random_bytes_secure(&pool->seed, sizeof pool->seed);
}

void schedule_pool_deinit(struct schedule_pool *pool)
{
    for (uint32_t i = 0; i < pool->capacity; i++)
        schedule_free(pool->slots[i]);
    free(pool->slots);
    free(pool->hashes);
    *pool = (struct schedule_pool){.seed = pool->seed};
}

static size_t members_size(const struct schedule *schedule)
{
    return schedule->count * sizeof schedule->members[0];
}

/* Without the zone: schedule_set_zone changes it. */
static uint32_t hash_of(const struct schedule_pool *pool, const struct schedule *schedule)
{
    uint32_t hash = (uint32_t)hash64(pool->seed, schedule->members, members_size(schedule));
    return hash != 0 ? hash : 1;
}

static bool is_equal(const struct schedule *a, const struct schedule *b)
{
    return a->zone == b->zone && a->count == b->count && a->dst_gap == b->dst_gap && a->dst_overlap == b->dst_overlap &&
           memcmp(a->members, b->members, members_size(a)) == 0;
}

/* Of the equal schedule, or the empty one where it belongs. Some slots are always empty. */
static uint32_t slot_of(const struct schedule_pool *pool, const struct schedule *schedule, uint32_t hash)
{
    uint32_t mask = pool->capacity - 1, at = hash & mask;
    while (pool->hashes[at] != 0 && (pool->hashes[at] != hash || !is_equal(pool->slots[at], schedule)))
        at = (at + 1) & mask;
    return at;
}

static bool grow(struct schedule_pool *pool)
{
    const uint32_t capacity = pool->capacity > 0 ? 2 * pool->capacity : FIRST_CAPACITY, mask = capacity - 1;
    struct schedule **slots = calloc(capacity, sizeof(struct schedule *));
    uint32_t *hashes = calloc(capacity, sizeof *hashes);
    if (slots == NULL || hashes == NULL) {
        free(slots);
        free(hashes);
        return false;
    }
    for (uint32_t i = 0; i < pool->capacity; i++) {
        uint32_t at = pool->hashes[i] & mask;
        if (pool->hashes[i] == 0)
            continue;
        while (hashes[at] != 0)
            at = (at + 1) & mask;
        hashes[at] = pool->hashes[i];
        slots[at] = pool->slots[i];
    }
    free(pool->slots);
    free(pool->hashes);
    pool->slots = slots;
    pool->hashes = hashes;
    pool->capacity = capacity;
    return true;
}

/* Only @every and the like have times of their own job. */
static bool is_shareable(const struct schedule *schedule)
{
    for (uint8_t i = 0; i < schedule->count; i++)
        if (schedule->members[i].kind != MEMBER_CRON && schedule->members[i].kind != MEMBER_MANUAL)
            return false;
    return true;
}

/* A single @every needs half of a member's memory. */
static struct schedule *without_slack(struct schedule *schedule)
{
    const size_t size = sizeof *schedule + sizeof schedule->members[0].every;
    if (schedule->count != 1 || schedule->members[0].kind != MEMBER_EVERY)
        return schedule;
    struct schedule *smaller = malloc(size);
    if (smaller == NULL)
        return schedule;
    memcpy(smaller, schedule, size);
    schedule_free(schedule);
    return smaller;
}

struct schedule *schedule_pool_keep(struct schedule_pool *pool, struct schedule *schedule)
{
    if (schedule->has_moves)
        return schedule;
    if (!is_shareable(schedule))
        return without_slack(schedule);
    if (pool->count + 1 > pool->capacity / 8 * 7 && !grow(pool))
        return schedule;
    const uint32_t hash = hash_of(pool, schedule), at = slot_of(pool, schedule, hash);
    if (pool->hashes[at] == 0) {
        pool->hashes[at] = hash;
        pool->slots[at] = schedule;
        pool->count++;
    } else {
        schedule_free(schedule);
    }
    pool->slots[at]->references++;
    return pool->slots[at];
}

/* Moves those behind the empty slot that a search would no longer find. */
static void close_gap(struct schedule_pool *pool, uint32_t gap)
{
    const uint32_t mask = pool->capacity - 1;
    for (uint32_t at = (gap + 1) & mask; pool->hashes[at] != 0; at = (at + 1) & mask) {
        if (((at - pool->hashes[at]) & mask) < ((at - gap) & mask))
            continue;
        pool->slots[gap] = pool->slots[at];
        pool->hashes[gap] = pool->hashes[at];
        gap = at;
    }
    pool->slots[gap] = NULL;
    pool->hashes[gap] = 0;
}

void schedule_pool_unref(struct schedule_pool *pool, struct schedule *schedule)
{
    if (schedule == NULL || (schedule->references > 0 && --schedule->references > 0))
        return;
    bool may_be_there = pool->capacity > 0 && is_shareable(schedule);
    uint32_t at = may_be_there ? slot_of(pool, schedule, hash_of(pool, schedule)) : 0;
    if (may_be_there && pool->slots[at] == schedule) {
        pool->count--;
        close_gap(pool, at);
    }
    schedule_free(schedule);
}
