#include "node/api/jobs/backfill_sets.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"

static int by_key(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static int by_time_and_key(const void *a, const void *b)
{
    const struct done_set *x = a, *y = b;
    return x->due_ms != y->due_ms ? (x->due_ms > y->due_ms) - (x->due_ms < y->due_ms) : by_key(&x->key, &y->key);
}

enum status backfill_sets_pick(const struct job_rules *rules, struct bytes given, struct backfill_sets *ret,
                               struct error *err)
{
    struct buffer params;
    if (rules->set_count == 0)
        return STATUS_OK;
    if ((ret->keys = calloc(JOB_SETS_MAX, sizeof *ret->keys)) == NULL)
        return error_no_memory(err);
    buffer_init(&ret->partial, SETS_DONE_BYTES_MAX);
    buffer_init(&params, 2 * RUN_PARAMS_BYTES_MAX);
    for (struct value_set set = {.key = 0};
         !params.failed && ret->count < JOB_SETS_MAX && sets_next(rules->sets, &set);)
        if (set_is_picked(rules, &set, given, &params))
            ret->keys[ret->count++] = values_key(buffer_bytes(&params));
    const bool has_failed = params.failed != STATUS_OK;
    buffer_deinit(&params);
    qsort(ret->keys, ret->count, sizeof *ret->keys, by_key);
    return has_failed ? error_no_memory(err) : STATUS_OK;
}

void backfill_sets_deinit(struct backfill_sets *sets)
{
    free(sets->keys);
    free(sets->done);
    buffer_deinit(&sets->partial);
}

bool backfill_sets_have(const struct backfill_sets *sets, uint64_t key)
{
    return bsearch(&key, sets->keys, sets->count, sizeof key, by_key) != NULL;
}

enum status backfill_sets_add_done(struct backfill_sets *sets, struct done_set done, struct error *err)
{
    if (!ARRAY_RESERVE(&sets->done, &sets->done_capacity, sets->done_count + 1))
        return error_no_memory(err);
    sets->done[sets->done_count++] = done;
    return STATUS_OK;
}

/* Moves on to the first item that is not before this one. */
static bool skip_to(struct backfill_sets *sets, struct done_set wanted)
{
    while (sets->done_taken < sets->done_count && by_time_and_key(&sets->done[sets->done_taken], &wanted) < 0)
        sets->done_taken++;
    return sets->done_taken < sets->done_count;
}

void backfill_sets_find_done(struct backfill_sets *sets, int64_t due_ms, bool is_done[JOB_SETS_MAX])
{
    if (sets->done_count > 0 && !sets->is_sorted)
        qsort(sets->done, sets->done_count, sizeof *sets->done, by_time_and_key);
    sets->is_sorted = true;

    memset(is_done, 0, sets->count * sizeof *is_done);
    if (!skip_to(sets, (struct done_set){due_ms, 0}) || sets->done[sets->done_taken].due_ms != due_ms)
        return;
    for (uint32_t i = 0; i < sets->count; i++) {
        const struct done_set wanted = {due_ms, sets->keys[i]};
        is_done[i] = skip_to(sets, wanted) && by_time_and_key(&sets->done[sets->done_taken], &wanted) == 0;
    }
}

/* The row lists the sets that are done or those that are missing, whichever are fewer. */
bool backfill_sets_take_time(struct backfill_sets *sets, int64_t due_ms, const bool is_done[JOB_SETS_MAX])
{
    uint64_t done[JOB_SETS_MAX], missing[JOB_SETS_MAX];
    uint32_t done_count = 0, missing_count = 0;
    for (uint32_t i = 0; i < sets->count; i++) {
        if (is_done[i])
            done[done_count++] = sets->keys[i];
        else
            missing[missing_count++] = sets->keys[i];
    }

    const bool lists_missing = missing_count < done_count;
    if (done_count > 0 && missing_count > 0)
        sets_done_add(&sets->partial, due_ms, lists_missing, lists_missing ? missing : done,
                      lists_missing ? missing_count : done_count);
    sets->runs += missing_count;
    return missing_count > 0;
}
