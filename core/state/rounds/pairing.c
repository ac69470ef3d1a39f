/* The pairing of joined.h: a depth-first search without recursion, because a join can have thousands of parents. */
#include <stdlib.h>

#include "lib/base/array.h"
#include "state/rounds/joined.h"

enum { TRIES_MAX = 200000 };

bool values_find_conflict(struct bytes a, struct bytes b, struct value *ret_a, struct value *ret_b)
{
    *ret_a = *ret_b = (struct value){.name = NULL};
    bool has_both = values_next(a, ret_a) && values_next(b, ret_b);
    while (has_both) {
        const int order = value_names_compare(ret_a->name, ret_b->name);
        if (order == 0 && strcmp(ret_a->text, ret_b->text) != 0)
            return true;
        has_both = (order > 0 || values_next(a, ret_a)) && (order < 0 || values_next(b, ret_b));
    }
    return false;
}

bool values_agree(struct bytes a, struct bytes b)
{
    struct value x, y;
    return !values_find_conflict(a, b, &x, &y);
}

static void unite(struct bytes a, struct bytes b, struct buffer *out)
{
    struct value same;
    buffer_clear(out);
    values_merge(a, b, out);
    for (struct value at = {.name = NULL}; !out->failed && values_next(b, &at);)
        if (at.is_distinct && values_find(buffer_bytes(out), at.name, &same))
            values_set_distinct(out, &same, true);
}

/* One parent. */
struct level {
    const struct pair_item *first, *end, *next;
    struct buffer params; /* of the chosen items of this parent and those before it */
};

/* False: a parent has no item. */
static bool fill_levels(struct level *levels, uint32_t parent_count, const struct pair_item *items, uint32_t count)
{
    const struct pair_item *at = items, *const end = items + count;
    for (struct level *level = levels; level < levels + parent_count; level++) {
        if (at == end)
            return false;
        level->first = level->next = at;
        while (at < end && at->parent == level->first->parent)
            at++;
        level->end = at;
        buffer_init(&level->params, ENTRY_SIZE_MAX);
    }
    return true;
}

static enum status add_pair(struct pair_list *list, const struct level *levels, uint32_t parent_count,
                            struct error *err)
{
    const struct bytes params = buffer_bytes(&levels[parent_count - 1].params);
    if (list->count == PAIRS_MAX)
        return STATUS_TOO_MANY;
    if (!ARRAY_RESERVE(&list->pairs, &list->capacity, list->count + 1))
        return error_no_memory(err);
    struct pair *pair = &list->pairs[list->count++];
    *pair = (struct pair){.items = calloc(parent_count, sizeof(struct pair_item *)), .values = values_key(params)};
    buffer_init(&pair->params, ENTRY_SIZE_MAX);
    buffer_append(&pair->params, params.data, params.size);
    if (pair->items == NULL || pair->params.failed)
        return error_no_memory(err);
    for (uint32_t i = 0; i < parent_count; i++)
        pair->items[i] = levels[i].next - 1;
    return STATUS_OK;
}

static enum status search(struct pair_list *list, struct level *levels, uint32_t parent_count, struct error *err)
{
    enum status status = STATUS_OK;
    struct level *level = levels;
    for (uint32_t tries = 0; !status && (level > levels || level->next < level->end); tries++) {
        if (tries >= TRIES_MAX)
            return STATUS_TOO_MANY;
        if (level->next == level->end) {
            level->next = level->first;
            level--;
            continue;
        }
        const struct bytes before = level > levels ? buffer_bytes(&level[-1].params) : (struct bytes){NULL, 0};
        const struct pair_item *item = level->next++;
        if (!values_agree(before, item->params))
            continue;
        unite(before, item->params, &level->params);
        if (level->params.failed)
            return level->params.failed == STATUS_NO_MEMORY ? error_no_memory(err) : STATUS_TOO_MANY;
        if (level + 1 < levels + parent_count)
            level++;
        else
            status = add_pair(list, levels, parent_count, err);
    }
    return status;
}

enum status pair_list_init(struct pair_list *ret, const struct pair_item *items, uint32_t count, uint32_t parent_count,
                           struct error *err)
{
    *ret = (struct pair_list){.count = 0};
    if (count < parent_count || parent_count == 0)
        return STATUS_OK;
    struct level *levels = calloc(parent_count, sizeof *levels);
    if (levels == NULL)
        return error_no_memory(err);
    const enum status status =
        fill_levels(levels, parent_count, items, count) ? search(ret, levels, parent_count, err) : STATUS_OK;
    for (uint32_t i = 0; i < parent_count; i++)
        buffer_deinit(&levels[i].params);
    free(levels);
    return status;
}

void pair_list_deinit(struct pair_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        free(list->pairs[i].items);
        buffer_deinit(&list->pairs[i].params);
    }
    free(list->pairs);
    *list = (struct pair_list){.count = 0};
}
