#include "node/views/new_items.h"

#include "lib/base/cleanup.h"
#include "node/views/private_params.h"
#include "state/new_items/new_items.h"

struct totals {
    int64_t started, waiting, listed_ms;
    uint32_t shown;
};

static bool find_by_key(const struct item_memory *memory, uint64_t key, struct waiting_item *ret)
{
    for (uint32_t i = 0; i < memory_waiting_count(memory); i++) {
        *ret = memory_waiting_at(memory, i);
        if (ret->item.key == key)
            return true;
    }
    return false;
}

static void write_item(struct param_reader reader, struct bytes values, const struct waiting_item *item,
                       struct json_writer *w)
{
    char name[ITEM_NAME_SIZE] = "";
    visible_params_describe(reader, values, name, sizeof name);
    json_object_begin(w);
    json_member_string(w, "name", name);
    json_member_time(w, "since", item->since_ms);
    if (item->first_ms < item->since_ms)
        json_member_time(w, "changing_since", item->first_ms);
    json_object_end(w);
}

static enum status add_memory(struct param_reader reader, uint64_t values, struct totals *totals, struct json_writer *w,
                              struct error *err)
{
    auto_buffer struct buffer kept = {.limit = ENTRY_SIZE_MAX};
    struct memory_row row;
    TRY(row_load(reader.view, KEY(&memories_table, reader.serial, values), &kept, &row, err));
    totals->started += memory_started_count(&row.items);
    totals->waiting += memory_waiting_count(&row.items);

    for (struct value_set set = {.key = 0}; totals->shown < SHOWN_ITEMS_MAX && sets_next(row.shown, &set);) {
        struct waiting_item item;
        if (!find_by_key(&row.items, set.key, &item))
            continue; /* It has started since. */
        write_item(reader, set.values, &item, w);
        totals->shown++;
    }
    return STATUS_OK;
}

enum status new_items_append(struct state_view *view, const struct scope *scope, const struct job_spec *spec,
                             struct buffer *out, struct error *err)
{
    if (!spec->rules.only_new)
        return STATUS_OK;

    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"new_items\":");
    json_object_begin(&w);
    json_key(&w, "items");
    json_array_begin(&w);

    struct totals totals = {.started = 0};
    struct memory_head head;
    enum status status = STATUS_OK;
    struct rows rows = rows_of(view, KEY(&memory_heads_table, spec->serial), err);
    while (!status && rows_next(&rows, &head)) {
        if (head.listed_ms > totals.listed_ms)
            totals.listed_ms = head.listed_ms;
        const struct param_reader reader = {view, scope, spec->serial};
        status = or_absent(add_memory(reader, key_number(&rows.key, 1), &totals, &w, err));
    }
    TRY(rows_end(&rows, status));

    json_array_end(&w);
    json_member_int(&w, "started", totals.started);
    json_member_int(&w, "waiting", totals.waiting);
    json_member_time(&w, "listed_at", totals.listed_ms);
    json_object_end(&w);
    return STATUS_OK;
}
