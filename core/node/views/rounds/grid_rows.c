/* The rows of a grid; see grid_rows.h. */
#include "node/views/rounds/grid_rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "state/sets/items.h"

/* One allocation has the row, its cells and the bytes of its values. */
struct grid_row {
    struct bytes values;
    uint64_t index;
    bool is_current;
    uint32_t rank; /* the smallest comes first */
    struct grid_cell cells[];
};

void grid_rows_init(struct grid_rows *ret, uint32_t column_count)
{
    *ret = (struct grid_rows){.column_count = column_count};
    map_init(&ret->by_key);
}

void grid_rows_deinit(struct grid_rows *rows)
{
    for (uint32_t i = 0; i < rows->count; i++)
        free(rows->rows[i]);
    free((void *)rows->rows);
    map_deinit(&rows->by_key);
}

/* --- collecting --- */

static struct bytes key_of(struct bytes values, const uint64_t *index)
{
    return values.size > 0 ? values : (struct bytes){index, sizeof *index};
}

/* NULL: memory is short. */
static struct grid_row *add_row(struct grid_rows *rows, const struct grid_entry *entry)
{
    if (!ARRAY_RESERVE(&rows->rows, &rows->capacity, rows->count + 1))
        return NULL;

    struct grid_row *row = calloc(1, sizeof *row + rows->column_count * sizeof *row->cells + entry->values.size);
    if (row == NULL)
        return NULL;
    rows->rows[rows->count++] = row;

    void *values = &row->cells[rows->column_count];
    if (entry->values.size > 0)
        memcpy(values, entry->values.data, entry->values.size);
    row->values = (struct bytes){values, entry->values.size};
    row->index = entry->index;

    const struct bytes key = key_of(row->values, &row->index);
    const enum status status = map_put(&rows->by_key, key.data, key.size, row, NULL);
    return status == STATUS_OK ? row : NULL;
}

enum status grid_rows_add(struct grid_rows *rows, const struct grid_entry *entry, struct error *err)
{
    const struct bytes key = key_of(entry->values, &entry->index);
    struct grid_row *row = map_get(&rows->by_key, key.data, key.size);
    if (row == NULL)
        row = add_row(rows, entry);
    if (row == NULL)
        return error_no_memory(err);

    row->is_current |= entry->is_current;
    if (id_is_zero(&row->cells[entry->column].round))
        row->cells[entry->column] = entry->cell;
    return STATUS_OK;
}

/* --- the order --- */

/* Each row has at least one round. */
static uint32_t latest_column(const struct grid_row *row)
{
    uint32_t column = 0;
    while (id_is_zero(&row->cells[column].round))
        column++;
    return column;
}

/* Ranks a row by its latest round, and then by an earlier failure. Rows that are not current come last. */
static uint32_t rank_of(const struct grid_rows *rows, const struct grid_row *row)
{
    bool has_failed = false;
    for (uint32_t i = 0; i < rows->column_count; i++)
        has_failed |= row->cells[i].status == RUN_FAILED;

    const uint32_t latest = latest_column(row);
    const uint32_t by_status = row->is_current ? round_rank(row->cells[latest].status) : ROUND_RANK_COUNT;
    const uint32_t by_results = 2 * by_status + !has_failed;
    return by_results * GRID_COLUMNS_MAX + (rows->is_only_new ? latest : 0);
}

/* Compares numbers within the texts by their value, so that shop-9 comes before shop-10. */
static int compare_values(struct bytes left, struct bytes right)
{
    struct value a = {.name = NULL}, b = {.name = NULL};
    for (;;) {
        const bool has_a = values_next(left, &a), has_b = values_next(right, &b);
        if (!has_a || !has_b)
            return (int)has_a - (int)has_b;

        const int order = strverscmp(a.text, b.text);
        if (order != 0)
            return order;
    }
}

static int by_rank(const void *left, const void *right)
{
    const struct grid_row *a = *(struct grid_row *const *)left, *b = *(struct grid_row *const *)right;
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;

    const int order = compare_values(a->values, b->values);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

static void sort_rows(struct grid_rows *rows)
{
    for (uint32_t i = 0; i < rows->count; i++) {
        rows->rows[i]->is_current |= rows->is_only_new;
        rows->rows[i]->rank = rank_of(rows, rows->rows[i]);
    }
    if (rows->count > 0)
        qsort((void *)rows->rows, rows->count, sizeof *rows->rows, by_rank);
}

/* --- writing --- */

static void name_row(const struct grid_row *row, char ret[ITEM_NAME_SIZE])
{
    if (row->values.size > 0)
        values_describe(row->values, false, ret, ITEM_NAME_SIZE);
    else
        (void)snprintf(ret, ITEM_NAME_SIZE, "item %" PRIu64, row->index + 1);
}

/* Whether a value has the words. Words with a "=", or for a row without values, are looked up in its name. */
static bool has_words(const struct grid_row *row, const char *words)
{
    if (words[0] == '\0')
        return true;
    for (struct value value = {.name = NULL}; values_next(row->values, &value);)
        if (strcasestr(value.text, words) != NULL)
            return true;
    if (row->values.size > 0 && strchr(words, '=') == NULL)
        return false;

    char name[ITEM_NAME_SIZE];
    name_row(row, name);
    return strcasestr(name, words) != NULL;
}

static bool has_round(const struct grid_rows *rows, const struct grid_row *row, const struct id *round)
{
    for (uint32_t i = 0; i < rows->column_count && !id_is_zero(round); i++)
        if (id_compare(&row->cells[i].round, round) == 0)
            return true;
    return false;
}

static enum status write_cell(struct round_reader *r, const struct grid_cell *cell, uint32_t column,
                              struct json_writer *w)
{
    /* Only the steps of an open round tell whether it runs or waits. */
    const bool is_open = cell->status == RUN_RUNNING;
    if (is_open) {
        TRY(state_find_round(r->view, &cell->round, &r->round, r->err));
        TRY(round_survey(r, NULL));
    }

    json_object_begin(w);
    json_member_int(w, "column", column);
    round_write_id(w, "id", EXECUTION_ID_PREFIX, &cell->round);
    json_member_string(w, "status", run_status_name(is_open ? r->status : (enum run_status)cell->status));
    if (is_open && r->awaits_approval)
        json_member_string(w, "reason", reason_name(REASON_APPROVAL));
    if (cell->is_skipped)
        json_member_bool(w, "skipped", true);
    json_object_end(w);
    return STATUS_OK;
}

static enum status write_row(const struct grid_rows *rows, struct round_reader *r, const struct grid_row *row,
                             struct json_writer *w)
{
    char name[ITEM_NAME_SIZE];
    name_row(row, name);
    json_object_begin(w);
    json_member_string(w, "name", name);
    values_write(w, "params", row->values);
    json_member_bool(w, "is_current", row->is_current);

    json_key(w, "cells");
    json_array_begin(w);
    for (uint32_t i = 0; i < rows->column_count; i++)
        if (!id_is_zero(&row->cells[i].round))
            TRY(write_cell(r, &row->cells[i], i, w));
    json_array_end(w);
    json_object_end(w);
    return STATUS_OK;
}

/* Returns the name of the parameter if all rows have only this one, and otherwise NULL. */
static const char *sole_parameter(const struct grid_rows *rows)
{
    const char *name = NULL;
    for (uint32_t i = 0; i < rows->count; i++) {
        for (struct value value = {.name = NULL}; values_next(rows->rows[i]->values, &value);) {
            if (name != NULL && strcmp(name, value.name) != 0)
                return NULL;
            name = value.name;
        }
    }
    return name;
}

static void write_counts(const struct grid_rows *rows, int64_t listed, struct json_writer *w)
{
    int64_t current = 0, failed = 0;
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct grid_row *row = rows->rows[i];
        current += row->is_current;
        failed += row->is_current && row->cells[latest_column(row)].status == RUN_FAILED;
    }

    json_member_int(w, "total", rows->count);
    json_member_int(w, "current", listed > current ? listed : current);
    json_member_int(w, "failed", failed);
}

enum status grid_rows_write(struct grid_rows *rows, struct round_reader *r, const struct grid_query *query,
                            int64_t listed, struct json_writer *w)
{
    sort_rows(rows);
    write_counts(rows, listed, w);
    json_member_string(w, "parameter", sole_parameter(rows));
    if (rows->is_only_new)
        json_member_bool(w, "only_new", true);

    uint32_t matches = 0;
    json_key(w, "rows");
    json_array_begin(w);
    for (uint32_t i = 0; i < rows->count; i++) {
        const struct grid_row *row = rows->rows[i];
        if (!has_words(row, query->words))
            continue;

        const bool has_space = matches++ < query->rows && w->out->size < ROUND_OUTPUTS_SHOWN;
        if (has_space || has_round(rows, row, &query->round))
            TRY(write_row(rows, r, row, w));
    }
    json_array_end(w);
    json_member_int(w, "matches", matches);
    return STATUS_OK;
}
