/* All times are those of the source's runs. A list that waits for a leader therefore makes no item look settled. */
#include "state/scheduler/items/filter.h"

#include "lib/base/cleanup.h"
#include "state/values/identity.h"

static_assert((int)IDENTITY_SIZE == (int)sizeof(struct id), "the digest of a list is stored as an id");

void list_filter_deinit(struct list_filter *filter)
{
    buffer_deinit(&filter->identities);
    buffer_deinit(&filter->field);
}

enum status list_filter_init(struct list_filter *filter, struct state_view *view, const struct id *round,
                             uint64_t source, const char *text, struct error *err)
{
    struct list_review *review = &filter->review;
    buffer_init(&filter->identities, (size_t)ITEMS_MAX * IDENTITY_SIZE);
    buffer_init(&filter->field, ENTRY_SIZE_MAX);
    TRY(text_identify((struct bytes){text, strlen(text)}, review->digest.bytes, err));

    struct round whole = {.id = *round};
    struct bytes params;
    TRY(state_get_round(view, round, &whole.row, err));
    TRY(state_get_work_params(view, &whole, source, &params, err));
    review->source = source;
    review->values = values_key(params);

    /* A join or a replay may have the list from another round. It is then taken to be as old as the due time. */
    struct step_row step;
    TRY(row_get_or_zeros(view, KEY(&steps_table, round, source), &step, err));
    filter->begun_ms = step.started_ms != 0 ? step.started_ms : whole.row.scheduled_ms;
    review->listed_ms = step.completed_ms > filter->begun_ms ? step.completed_ms : filter->begun_ms;

    struct step_row first;
    TRY(row_get_or_zeros(view, KEY(&steps_table, round, whole.row.first), &first, err));
    filter->is_old = (first.flags & ROUND_IS_OLD) != 0 && whole.row.trigger != TRIGGER_CALL;
    return STATUS_OK;
}

static bool has_settled(const struct list_filter *filter, const struct job_spec *spec, const struct waiting_item *item)
{
    return spec->rules.settle_ms == 0 || filter->begun_ms - item->since_ms >= spec->rules.settle_ms;
}

static enum status write_field(struct list_filter *filter, struct error *err)
{
    buffer_clear(&filter->field);
    list_review_encode(&filter->review, &filter->field);
    return filter->field.failed ? error_no_memory(err) : STATUS_OK;
}

enum status list_filter_judge(struct list_filter *filter, struct state_view *view, const struct job_spec *spec,
                              int64_t wall_ms, enum filter_verdict *ret, struct error *err)
{
    struct list_review *review = &filter->review;
    struct memory_head head;
    TRY(row_get_or_zeros(view, KEY(&memory_heads_table, spec->serial, review->values), &head, err));

    /* A run that began before the last one ended may have seen an earlier state, and would make items new again. */
    const bool was_clock_ahead = head.listed_ms > wall_ms;
    *ret = FILTER_IS_DONE;
    if (filter->is_old || (filter->begun_ms < head.listed_ms && !was_clock_ahead))
        return STATUS_OK;

    bool is_busy = false;
    TRY(state_memory_is_busy(view, spec->serial, &head, &is_busy, err));
    *ret = is_busy ? FILTER_MUST_WAIT : FILTER_NEEDS_ITEMS;
    const bool is_same_list = id_compare(&head.digest, &review->digest) == 0 && head.job_version == spec->version;
    review->version = head.version;
    review->has_memory = !is_same_list || review->listed_ms < head.listed_ms;
    if (is_busy || review->has_memory)
        return STATUS_OK;

    struct memory_row row;
    TRY(row_get_or_zeros(view, KEY(&memories_table, spec->serial, review->values), &row, err));
    for (uint32_t i = 0; i < memory_waiting_count(&row.items); i++) {
        const struct waiting_item item = memory_waiting_at(&row.items, i);
        if (has_settled(filter, spec, &item))
            return STATUS_OK;
    }
    *ret = FILTER_IS_DONE;
    return write_field(filter, err);
}

/* --- the items --- */

/* A waiting item that does not start. */
struct held_item {
    int64_t since_ms;
    struct bytes values;
};

struct choice {
    uint32_t count;
    struct listed_item *items;
    struct memory_buffers memory;
    struct held_item *held;
    uint32_t held_count;
    struct buffer chosen, shown;
};

static void choice_deinit(struct choice *choice)
{
    free(choice->items);
    free(choice->held);
    memory_buffers_deinit(&choice->memory);
    buffer_deinit(&choice->chosen);
    buffer_deinit(&choice->shown);
}

static enum status take_list(struct choice *choice, const struct list_filter *filter, struct state_view *view,
                             uint64_t serial, struct bytes sets, struct error *err)
{
    choice->count = (uint32_t)(filter->identities.size / IDENTITY_SIZE);
    choice->items = calloc(choice->count + 1, sizeof *choice->items);
    choice->held = calloc(choice->count + 1, sizeof *choice->held);
    if (choice->items == NULL || choice->held == NULL)
        return error_no_memory(err);

    struct value_set set = {.key = 0};
    for (uint32_t i = 0; i < choice->count && sets_next(sets, &set); i++) {
        memcpy(choice->items[i].identity, filter->identities.data + (size_t)i * IDENTITY_SIZE, IDENTITY_SIZE);
        choice->items[i].key = set.key;
    }

    struct memory_row row;
    TRY(row_get_or_zeros(view, KEY(&memories_table, serial, filter->review.values), &row, err));
    const enum status status =
        memory_take_list(&row.items, choice->items, choice->count, filter->review.listed_ms, &choice->memory);
    return status ? error_no_memory(err) : STATUS_OK;
}

/* Divides the waiting items into those that start and those that are held. */
static enum status divide(struct choice *choice, const struct list_filter *filter, struct state_view *view,
                          const struct job_spec *spec, struct bytes sets, struct error *err)
{
    const struct item_memory memory = memory_of_buffers(&choice->memory);
    struct value_set set = {.key = 0};
    for (uint32_t i = 0; i < choice->count && sets_next(sets, &set); i++) {
        struct waiting_item item;
        if (!memory_find_waiting(&memory, choice->items[i].identity, &item))
            continue;

        bool is_held = !has_settled(filter, spec, &item);
        if (!is_held)
            TRY(rows_exist(view, KEY(&open_items_table, spec->serial, filter->review.values, set.key), &is_held, err));
        if (is_held)
            choice->held[choice->held_count++] = (struct held_item){item.since_ms, set.values};
        else
            sets_add(&choice->chosen, set.values);
    }
    return STATUS_OK;
}

/* The newest first, and then in the order of the list. */
static int compare_held(const void *left, const void *right)
{
    const struct held_item *a = left, *b = right;
    if (a->since_ms != b->since_ms)
        return a->since_ms > b->since_ms ? -1 : 1;
    return (a->values.data > b->values.data) - (a->values.data < b->values.data);
}

/* Those that have changed last will wait longest. */
static void write_shown(struct choice *choice)
{
    enum { SET_HEAD_MAX = 16 };
    qsort(choice->held, choice->held_count, sizeof *choice->held, compare_held);
    for (uint32_t i = 0; i < choice->held_count && i < SHOWN_ITEMS_MAX; i++)
        if (choice->shown.size + SET_HEAD_MAX + choice->held[i].values.size <= SHOWN_BYTES_MAX)
            sets_add(&choice->shown, choice->held[i].values);
}

enum status list_filter_choose(struct list_filter *filter, struct state_view *view, const struct job_spec *spec,
                               struct buffer *sets, struct error *err)
{
    __attribute__((cleanup(choice_deinit))) struct choice choice = {
        .memory = MEMORY_BUFFERS, .chosen = {.limit = sets->limit}, .shown = {.limit = SHOWN_BYTES_MAX}};
    TRY(take_list(&choice, filter, view, spec->serial, buffer_bytes(sets), err));
    TRY(divide(&choice, filter, view, spec, buffer_bytes(sets), err));
    write_shown(&choice);
    if (choice.chosen.failed || choice.shown.failed)
        return error_no_memory(err);

    filter->review.memory = (struct memory_row){memory_of_buffers(&choice.memory), buffer_bytes(&choice.shown)};
    const enum status status = write_field(filter, err);
    filter->review.memory = (struct memory_row){.shown = {NULL, 0}};

    const struct buffer all = *sets;
    *sets = choice.chosen;
    choice.chosen = all;
    return status;
}
