#include "state/new_items/new_items.h"

#include "state/state_internal.h"

enum status state_memory_is_busy(struct state_view *view, uint64_t serial, const struct memory_head *head, bool *ret,
                                 struct error *err)
{
    struct fan_out_row list;
    TRY(row_get_or_zeros(view, KEY(&fan_outs_table, &head->round, serial), &list, err));
    *ret = list.rest.list_size > 0;
    return STATUS_OK;
}

/* --- the review --- */

void list_review_encode(const struct list_review *review, struct buffer *out)
{
    put_u64(out, review->source);
    put_u64(out, review->values);
    put_i64(out, review->version);
    put_id(out, &review->digest);
    put_i64(out, review->listed_ms);
    if (!review->has_memory)
        return;

    const struct memory_row *memory = &review->memory;
    put_blob(out, memory->items.started.data, memory->items.started.size);
    put_blob(out, memory->items.waiting.data, memory->items.waiting.size);
    put_blob(out, memory->shown.data, memory->shown.size);
}

bool list_review_decode(struct bytes field, struct list_review *ret)
{
    struct reader r = reader_of(field.data, field.size);
    *ret = (struct list_review){.source = take_u64(&r)};
    ret->values = take_u64(&r);
    ret->version = take_i64(&r);
    ret->digest = take_id(&r);
    ret->listed_ms = take_i64(&r);
    ret->has_memory = !reader_done(&r);
    if (!ret->has_memory)
        return true;

    struct memory_row *memory = &ret->memory;
    memory->items.started = take_blob(&r);
    memory->items.waiting = take_blob(&r);
    memory->shown = take_blob(&r);
    const uint32_t count = memory_started_count(&memory->items) + memory_waiting_count(&memory->items);
    return reader_done(&r) && count <= ITEMS_MAX && memory->shown.size <= SHOWN_BYTES_MAX;
}

/* --- tables. Tags are on disk: append only --- */

static const struct member_field head_fields[] = {INT(1, memory_head, version), ID(2, memory_head, digest),
                                                  INT(3, memory_head, job_version), INT(4, memory_head, listed_ms),
                                                  ID(5, memory_head, round)};
static const struct member_field memory_fields[] = {BYTES(1, memory_row, items.started),
                                                    BYTES(2, memory_row, items.waiting), BYTES(3, memory_row, shown)};

const struct row_table memory_heads_table = {
    .name = "memory_heads",
    .store = STATE_COPIES,
    .key = {KEY_KIND(165), KEY_U64, KEY_U64},
    ROW_FIELDS(memory_head, head_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "MEMORIES_MAX for its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

const struct row_table memories_table = {
    .name = "memories",
    .store = STATE_COPIES,
    .key = {KEY_KIND(166), KEY_U64, KEY_U64},
    ROW_FIELDS(memory_row, memory_fields),
    .limit = {LIMIT_OWNER, "its head", &memory_heads_table},
    .needs = {&memory_heads_table, {0, 1}, NULL},
};

const struct row_table open_items_table = {
    .name = "open_items",
    .store = STATE_COPIES,
    .key = {KEY_KIND(167), KEY_U64, KEY_U64, KEY_U64, KEY_ID},
    ROW_EMPTY,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its open round", &rounds_table},
    .needs = {&rounds_table, {3}, NULL},
};
