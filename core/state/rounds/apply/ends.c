/* The rows of joined_ends_table in memory, and their limits. */
#include <stdlib.h>

#include "lib/base/array.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/collect.h"
#include "state/rounds/apply/pairs.h"
#include "state/sets/sets.h"

enum { ENDS_OF_PARENT_MAX = 2000, ENDS_BYTES_MAX = 8 << 20, END_BYTES = 256 /* without its parameters */ };

enum status ends_load(struct pairing *p)
{
    struct rows rows = apply_rows(p->a, KEY(&joined_ends_table, p->serial));
    struct joined_end end;
    enum status status = STATUS_OK;
    p->count = 0;
    buffer_deinit(&p->texts);
    buffer_init(&p->texts, SIZE_MAX / 2);          /* ends_make_space limits it */
    if (!ARRAY_RESERVE(&p->ends, &p->capacity, 1)) /* loops compute the end of the array, also of an empty one */
        status = error_no_memory(p->a->err);
    while (!status && rows_next(&rows, &end)) {
        buffer_append(&p->texts, end.params.data, end.params.size);
        if (!p->texts.failed && ARRAY_RESERVE(&p->ends, &p->capacity, p->count + 1))
            p->ends[p->count++] = end;
        else
            status = error_no_memory(p->a->err);
    }
    size_t at = 0;
    for (uint32_t i = 0; i < p->count; at += p->ends[i++].params.size)
        p->ends[i].params.data = p->ends[i].params.size > 0 ? p->texts.data + at : NULL;
    return rows_end(&rows, status);
}

void ends_deinit(struct pairing *p)
{
    free(p->ends);
    buffer_deinit(&p->texts);
}

enum status ends_save(struct pairing *p, const struct joined_end *end)
{
    return apply_put(p->a, KEY(&joined_ends_table, p->serial, end->parent, end->values), end);
}

/* `parent` 0: any. NULL: there is none. */
static struct joined_end *find_oldest_idle(const struct pairing *p, uint64_t parent)
{
    struct joined_end *oldest = NULL;
    for (struct joined_end *end = p->ends; end < p->ends + p->count; end++) {
        const bool is_idle = !joined_end_is_fresh(end) || (end->flags & END_IS_REPORTED) != 0;
        if (is_idle && end->parent != 0 && (parent == 0 || end->parent == parent) &&
            (oldest == NULL || end->number < oldest->number))
            oldest = end;
    }
    return oldest;
}

enum status ends_make_space(struct pairing *p, uint64_t parent, size_t params_size, bool *ret)
{
    size_t bytes = p->texts.size + params_size + (size_t)(p->count + 1) * END_BYTES;
    uint32_t count = 0;
    for (uint32_t i = 0; i < p->count; i++)
        count += p->ends[i].parent == parent;
    while (!(*ret = count < ENDS_OF_PARENT_MAX && bytes <= ENDS_BYTES_MAX)) {
        struct joined_end *oldest = find_oldest_idle(p, count < ENDS_OF_PARENT_MAX ? 0 : parent);
        if (oldest == NULL)
            return STATUS_OK;
        const enum status status =
            apply_delete(p->a, KEY(&joined_ends_table, p->serial, oldest->parent, oldest->values));
        if (status)
            return status;
        count -= oldest->parent == parent;
        bytes -= END_BYTES + oldest->params.size;
        oldest->parent = 0;
    }
    return STATUS_OK;
}

/* An end with which the join was skipped stays for its repair. Level 2 has collected only ends that were as asked. */
static enum status take_link(struct apply *a, uint64_t serial, uint64_t parent, const struct job_tally *tally)
{
    struct buffer *params = &a->state->params;
    struct joined_end end = {.parent = parent, .number = 1};
    struct round round;
    enum status status = need_parent_link(a, serial, parent, &end.link);
    if (status || end.link.round == 0 || (end.link.round != tally->round && end.link.round != tally->blocked_round))
        return status;
    if (end.link.execution.size == ID_SIZE)
        memcpy(end.execution.bytes, end.link.execution.data, ID_SIZE);
    end.pair_ms = end.link.scheduled_ms;
    if (end.link.round == tally->blocked_round) {
        end.decided = 1;
        end.used_ms = tally->blocked_ms;
        end.used_sum = USED_BY_COLLECTION;
    }
    buffer_clear(params);
    round.id = end.link.of_round;
    round.is_single = false;
    status = state_get_round(&a->view, &round.id, &round.row, a->err);
    if (!status)
        status = state_get_paired_params(&a->view, &round, parent, params, a->err);
    if (or_absent(status))
        return status;
    end.params = buffer_bytes(params);
    return apply_put(a, KEY(&joined_ends_table, serial, parent, values_key(end.params)), &end);
}

enum status ends_take_collection(struct apply *a, uint64_t serial)
{
    struct job_tally tally;
    uint64_t parent = 0;
    enum status status = load_tally(a, serial, &tally);
    if (status || (tally.collected == 0 && tally.blocked_round == 0))
        return status;
    while (!status && !(status = next_link(a, &parents_table, serial, parent, &parent)))
        status = take_link(a, serial, parent, &tally);
    tally_empty_collection(&tally);
    return status == STATUS_NOT_FOUND ? save_tally(a, serial, &tally) : status;
}

static enum status has_running_parent(struct apply *a, uint64_t serial, uint64_t values, bool *ret)
{
    enum status status = STATUS_OK;
    for (uint64_t parent = 0; !status && !*ret && !(status = next_link(a, &parents_table, serial, parent, &parent));)
        status = rows_exist(&a->view, KEY(&set_runs_table, parent, values), ret, a->err);
    return or_absent(status);
}

enum status ends_follow_sets(struct apply *a, uint64_t serial, uint64_t parent, struct bytes before, struct bytes after)
{
    struct rows rows = apply_rows(a, KEY(&joined_ends_table, serial, parent));
    struct joined_end end;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &end)) {
        bool is_awaited = false;
        if (!joined_end_is_fresh(&end) || !sets_find(before, end.values, NULL) || sets_find(after, end.values, NULL))
            continue;
        if (!(status = has_running_parent(a, serial, end.values, &is_awaited)) && !is_awaited)
            status = apply_delete(a, &rows.key);
    }
    return rows_end(&rows, status);
}
