/* The results of a copy that no node has acknowledged. Each due time is in one of them. At the limit the oldest become
 * ranges, first of equal outcomes and then of mixed ones. */
#include <stdlib.h>

#include "agent/autonomous/copies_internal.h"
#include "lib/base/array.h"

enum { MERGED_MAX = BACKLOG_RESULTS_MAX - BACKLOG_RESULTS_WHOLE };

void backlog_remove(struct copies *copies, struct copy *copy, uint32_t index)
{
    reports_settle(copies, copy, &copy->results[index]);
    details_drop(copies, copy, &copy->results[index]);
    memmove(copy->results + index, copy->results + index + 1, (--copy->result_count - index) * sizeof *copy->results);
    if (copy->result_count == 0) {
        free(copy->results);
        copy->results = NULL;
    }
}

static bool are_alike(const struct due_result *a, const struct due_result *b)
{
    return a->outcome == b->outcome && a->reason == b->reason;
}

static uint32_t sum(uint32_t a, uint32_t b)
{
    return a + b >= a ? a + b : UINT32_MAX;
}

static struct due_result range_of(const struct due_result *a, const struct due_result *b)
{
    return (struct due_result){.first_ms = a->first_ms,
                               .last_ms = time_max(a->last_ms, b->last_ms),
                               .after_ms = a->after_ms,
                               .count = sum(a->count, b->count),
                               .failed = sum(a->failed, b->failed),
                               .skipped = sum(a->skipped, b->skipped),
                               .version = b->version,
                               .outcome = are_alike(a, b) ? a->outcome : RUN_PENDING,
                               .reason = are_alike(a, b) ? a->reason : REASON_NONE,
                               .is_live = a->is_live && b->is_live};
}

static void merge_with_next(struct copies *copies, struct copy *copy, uint32_t index)
{
    const struct due_result range = range_of(&copy->results[index], &copy->results[index + 1]);
    backlog_remove(copies, copy, index + 1);
    reports_settle(copies, copy, &copy->results[index]);
    details_drop(copies, copy, &copy->results[index]);
    copy->results[index] = range;
}

static bool is_single_failure(const struct due_result *result)
{
    return result->attempt > 0 && result->failed > 0;
}

/* Single failures from this index on stay whole. */
static uint32_t first_whole_failure(const struct copy *copy)
{
    uint32_t index = copy->result_count;
    for (uint32_t found = 0; index > 0 && found < BACKLOG_FAILURES_WHOLE;)
        found += is_single_failure(&copy->results[--index]);
    return index;
}

static bool can_merge(const struct copy *copy, uint32_t index, uint32_t whole_from)
{
    const struct due_result *a = &copy->results[index], *b = a + 1;
    return a->last_ms == b->after_ms && !a->is_sent && !b->is_sent && !(index >= whole_from && is_single_failure(a)) &&
           !(index + 1 >= whole_from && is_single_failure(b));
}

static void make_room(struct copies *copies, struct copy *copy)
{
    const uint32_t whole_from = first_whole_failure(copy);
    uint32_t mixed = UINT32_MAX;
    for (uint32_t i = 0; i < copy->result_count; i++) {
        if (copy->results[i].count == 0 && !copy->results[i].is_sent) {
            backlog_remove(copies, copy, i);
            return;
        }
    }
    for (uint32_t i = 0; i + 1 < copy->result_count && (i < MERGED_MAX || mixed == UINT32_MAX); i++) {
        if (!can_merge(copy, i, whole_from))
            continue;
        if (are_alike(&copy->results[i], &copy->results[i + 1])) {
            merge_with_next(copies, copy, i);
            return;
        }
        mixed = mixed < i ? mixed : i;
    }
    if (mixed == UINT32_MAX && copy->results[0].count == 0)
        backlog_remove(copies, copy, 0);
    else
        merge_with_next(copies, copy, mixed != UINT32_MAX ? mixed : 0);
}

static bool is_behind(const struct copy *copy)
{
    for (uint32_t i = 0; i < copy->result_count; i++)
        if (!copy->results[i].is_live)
            return true;
    return false;
}

static uint32_t position_of(const struct copy *copy, const struct due_result *result)
{
    uint32_t at = copy->result_count;
    while (at > 0 && copy->results[at - 1].first_ms > result->first_ms)
        at--;
    return at;
}

/* False: the range before it is of another kind. */
static bool extend_range(struct copy *copy, const struct due_result *result)
{
    const uint32_t at = position_of(copy, result);
    struct due_result *before = at > 0 ? &copy->results[at - 1] : NULL;
    if (before == NULL || before->attempt > 0 || result->attempt > 0 || before->is_sent ||
        before->last_ms != result->after_ms || !are_alike(before, result))
        return false;
    *before = range_of(before, result);
    return true;
}

void backlog_add(struct copies *copies, struct copy *copy, struct due_result result)
{
    result.failed = run_status_is_failure(result.outcome) ? result.count : 0;
    result.skipped = result.outcome == RUN_SKIPPED ? result.count : 0;
    result.is_live = copies->is_listed && !copy->is_withheld && !is_behind(copy);
    copy->has_unsent = true;
    copy_changed(copies, copy);
    if (extend_range(copy, &result))
        return;
    if (copy->result_count == BACKLOG_RESULTS_MAX)
        make_room(copies, copy);
    if (!ARRAY_RESIZE(&copy->results, copy->result_count + 1)) { /* the cluster shows the due time as not reported */
        details_drop(copies, copy, &result);
        return;
    }
    struct due_result *results = copy->results;
    const uint32_t at = position_of(copy, &result);
    memmove(results + at + 1, results + at, (copy->result_count++ - at) * sizeof *results);
    results[at] = result;
}
