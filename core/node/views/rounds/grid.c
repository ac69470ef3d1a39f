/* Chooses the columns of a grid, and reads their sets or items; see grid.h. */
#include "node/views/rounds/grid.h"

#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "model/scope.h"
#include "node/views/private_params.h"
#include "node/views/rounds/grid_rows.h"
#include "state/retention/history.h"
#include "state/sets/items.h"

/* The grid drops its oldest columns beyond these numbers. An item takes one read, and the round of a set several. */
enum { GRID_ROUNDS_MAX = 5000, GRID_ITEMS_MAX = 30000 };
enum { FIRST_JOBS_MAX = 8 }; /* whose missed times get columns */

enum grid_kind { GRID_OF_ROUNDS, GRID_OF_SETS, GRID_OF_ITEMS };

struct column {
    const struct due_time *time;
    const struct due_round *rounds; /* more than one only in a grid of sets */
    uint32_t round_count;
    bool lacks_rounds; /* retention has deleted some */
    /* In a grid of items: */
    uint64_t fan_out; /* the job with `each`; 0: the round has no list */
    int64_t list_length;
    bool is_list_growing, is_only_new;
};

struct grid {
    struct round_reader *r;
    uint64_t serial;
    enum grid_kind kind;
    int64_t complete_since_ms;
    struct due_rounds due;
    struct column columns[GRID_COLUMNS_MAX]; /* the latest first */
    uint32_t column_count;
    bool has_older;

    struct buffer set_names; /* texts: the parameters that the sets of the job have */
    uint64_t set_keys[JOB_SETS_MAX];
    uint32_t set_count;
    struct buffer chosen, visible; /* scratch */
};

static void grid_deinit(struct grid *grid)
{
    due_rounds_deinit(&grid->due);
    buffer_deinit(&grid->set_names);
    buffer_deinit(&grid->chosen);
    buffer_deinit(&grid->visible);
}

/* --- the job --- */

static int by_key(const void *left, const void *right)
{
    const uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

static enum status read_sets(struct grid *grid)
{
    struct job_spec spec;
    TRY(state_get_spec(grid->r->view, grid->serial, &spec, grid->r->err));

    for (struct value_set set = {.key = 0}; grid->set_count < JOB_SETS_MAX && sets_next(spec.rules.sets, &set);) {
        grid->set_keys[grid->set_count++] = set.key;
        for (struct value value = {.name = NULL}; values_next(set.values, &value);)
            if (!value_names_have(texts_of(&grid->set_names), value.name))
                texts_add(&grid->set_names, value.name);
    }
    qsort(grid->set_keys, grid->set_count, sizeof *grid->set_keys, by_key);
    return grid->set_names.failed ? error_no_memory(grid->r->err) : STATUS_OK;
}

static enum status find_kind(struct grid *grid)
{
    uint64_t fan_out = 0;
    TRY(state_find_fan_out(grid->r->view, grid->serial, &fan_out, grid->r->err));
    if (fan_out != 0) {
        grid->kind = GRID_OF_ITEMS;
        return STATUS_OK;
    }

    TRY(read_sets(grid));
    grid->kind = grid->set_count > 0 ? GRID_OF_SETS : GRID_OF_ROUNDS;
    return STATUS_OK;
}

/* --- columns --- */

/* Adds the missed times of the job, and of the visible jobs with which its rounds have begun. */
static enum status add_missed(struct grid *grid, struct zone_loader zones)
{
    uint64_t jobs[FIRST_JOBS_MAX] = {grid->serial};
    uint32_t count = 1;
    for (uint32_t i = 0; i < grid->due.count && count < FIRST_JOBS_MAX; i++) {
        const uint64_t first = grid->due.rounds[i].first;
        bool is_known = false;
        for (uint32_t k = 0; k < count; k++)
            is_known |= jobs[k] == first;
        if (!is_known)
            jobs[count++] = first;
    }

    for (uint32_t i = 0; i < count; i++)
        if (scope_has_job(grid->r->view, jobs[i], grid->r->scope))
            TRY(due_rounds_add_missed(&grid->due, grid->r, jobs[i], zones));
    return STATUS_OK;
}

static void add_column(struct grid *grid, struct column column)
{
    if (grid->column_count < grid->due.times_max)
        grid->columns[grid->column_count++] = column;
    else
        grid->has_older = true;
}

static void make_columns(struct grid *grid)
{
    const struct due_rounds *due = &grid->due;
    grid->has_older = due->has_older;
    for (uint32_t i = 0, first = 0; i < due->time_count; first += due->times[i++].round_count) {
        const struct due_time *time = &due->times[i];
        if (time->round_count == 0) {
            add_column(grid, (struct column){.time = time});
        } else if (grid->kind == GRID_OF_SETS) {
            add_column(grid, (struct column){.time = time,
                                             .rounds = &due->rounds[first],
                                             .round_count = time->round_count,
                                             .lacks_rounds = time->at_ms < grid->complete_since_ms});
        } else {
            for (uint32_t k = 0; k < time->round_count; k++)
                add_column(grid, (struct column){.time = time, .rounds = &due->rounds[first + k], .round_count = 1});
        }
    }
}

/* NOT_FOUND: the round of the column has no list for the job. */
static enum status read_list(const struct grid *grid, struct column *column)
{
    struct round_reader *r = grid->r;
    struct step_row step;
    struct fan_out_row list;
    TRY(state_get_step(r->view, &column->rounds->id, grid->serial, &step, r->err));
    TRY(row_get(r->view, KEY(&fan_outs_table, &column->rounds->id, (uint64_t)step.fan_out), &list, r->err));

    column->fan_out = (uint64_t)step.fan_out;
    column->list_length = list.total;
    column->is_list_growing = list.rest.list_size > 0;
    column->is_only_new = list.is_filtered != 0;
    return STATUS_OK;
}

/* Reads the list of each column, and drops the columns beyond GRID_ITEMS_MAX. */
static enum status read_lists(struct grid *grid)
{
    int64_t items = 0;
    for (uint32_t i = 0; i < grid->column_count; i++) {
        if (grid->columns[i].round_count > 0)
            TRY(or_absent(read_list(grid, &grid->columns[i])));

        items += grid->columns[i].list_length;
        if (items > GRID_ITEMS_MAX) {
            grid->column_count = i;
            grid->has_older = true;
        }
    }
    return STATUS_OK;
}

static enum status write_column(const struct grid *grid, const struct column *column, bool with_steps,
                                struct json_writer *w)
{
    struct round_reader *r = grid->r;
    json_object_begin(w);
    json_member_time(w, "scheduled_time", column->time->at_ms);
    json_member_bool(w, "is_complete", !column->lacks_rounds);

    /* A backfill of some sets leaves the time missed for the others. */
    const bool has_own_round = column->round_count > 0 && grid->kind != GRID_OF_SETS;
    if (column->time->missed != REASON_NONE && !has_own_round)
        json_member_string(w, "missed", reason_name(column->time->missed));

    if (has_own_round) {
        TRY(state_find_round(r->view, &column->rounds->id, &r->round, r->err));
        TRY(round_survey(r, NULL));
        json_key(w, "round");
        TRY(round_write_brief(r, with_steps, w));
    }
    json_object_end(w);
    return STATUS_OK;
}

/* --- rows --- */

/* Adds the entry with those of its values that the caller may see. */
static enum status add_entry(struct grid *grid, struct grid_rows *rows, struct grid_entry entry)
{
    struct round_reader *r = grid->r;
    if (!scope_is_all(r->scope)) {
        buffer_clear(&grid->visible);
        visible_params_append((struct param_reader){r->view, r->scope, grid->serial}, entry.values, &grid->visible);
        if (grid->visible.failed)
            return error_no_memory(r->err);
        entry.values = buffer_bytes(&grid->visible);
    }

    /* The mark of distinct values is no part of a row's identity. */
    buffer_clear(&grid->chosen);
    for (struct value value = {.name = NULL}; values_next(entry.values, &value);)
        values_append(&grid->chosen, value.name, value.kind, value.text);
    if (grid->chosen.failed)
        return error_no_memory(r->err);

    entry.values = buffer_bytes(&grid->chosen);
    return grid_rows_add(rows, &entry, r->err);
}

/* Appends the parameters that name the row of a round: those of the sets, or else those that differ from defaults. */
static void choose_values(const struct grid *grid, struct bytes params, struct buffer *out)
{
    for (struct value value = {.name = NULL}; values_next(params, &value);)
        if (value_names_have(texts_of(&grid->set_names), value.name))
            values_append(out, value.name, value.kind, value.text);
    if (out->size > 0)
        return;

    for (struct value value = {.name = NULL}; values_next(params, &value);)
        if (value.is_distinct)
            values_append(out, value.name, value.kind, value.text);
}

/* Adds the round of a set, or a round that a person has started for one item. */
static enum status add_round(struct grid *grid, struct grid_rows *rows, uint32_t column, const struct due_round *round)
{
    struct round_reader *r = grid->r;
    struct bytes params = {NULL, 0};
    r->round = (struct round){.id = round->id, .is_single = round->is_lone_run}; /* enough to find its parameters */
    TRY(state_get_step_params(r->view, &r->round, grid->serial, &params, r->err));

    auto_buffer struct buffer values = {.limit = ENTRY_SIZE_MAX};
    choose_values(grid, params, &values);
    if (values.failed)
        return error_no_memory(r->err);
    if (values.size == 0)
        return STATUS_OK; /* The round is from before the job had `each`. */

    const bool is_set =
        bsearch(&round->values, grid->set_keys, grid->set_count, sizeof *grid->set_keys, by_key) != NULL;
    return add_entry(grid, rows,
                     (struct grid_entry){.cell = {.round = round->id, .status = (uint8_t)round->status},
                                         .column = column,
                                         .values = buffer_bytes(&values),
                                         .is_current = is_set || column == 0});
}

static enum status add_items(struct grid *grid, struct grid_rows *rows, uint32_t at, bool is_current)
{
    struct round_reader *r = grid->r;
    struct column *column = &grid->columns[at];
    enum status status = STATUS_OK;
    int64_t count = 0;
    struct item_row item;
    struct rows items = rows_of(r->view, KEY(&items_table, &column->rounds->id, column->fan_out), r->err);
    for (; status == STATUS_OK && rows_next(&items, &item); count++) {
        const struct grid_entry entry = {
            .cell = {.round = item.round, .status = (uint8_t)item.status, .is_skipped = item.is_left_out != 0},
            .column = at,
            .values = item.values,
            .index = key_number(&items.key, 2),
            .is_current = is_current,
        };
        status = add_entry(grid, rows, entry);
    }

    column->lacks_rounds = count < column->list_length && !column->is_list_growing;
    return rows_end(&items, status);
}

static enum status write_rows(struct grid *grid, const struct grid_query *query, struct json_writer *w)
{
    __attribute__((cleanup(grid_rows_deinit))) struct grid_rows rows;
    grid_rows_init(&rows, grid->column_count);

    const struct column *latest_list = NULL;
    for (uint32_t i = 0; i < grid->column_count && grid->kind != GRID_OF_ROUNDS; i++) {
        const struct column *column = &grid->columns[i];
        if (column->fan_out != 0) {
            latest_list = latest_list != NULL ? latest_list : column;
            rows.is_only_new |= column->is_only_new;

            /* Rounds with other parameters can share the latest due time. */
            TRY(add_items(grid, &rows, i, column->time == latest_list->time));
            continue;
        }

        for (uint32_t k = 0; k < column->round_count; k++)
            if (column->rounds[k].first == grid->serial)
                TRY(add_round(grid, &rows, i, &column->rounds[k]));
    }
    return grid_rows_write(&rows, grid->r, query, latest_list != NULL ? latest_list->list_length : 0, w);
}

/* --- the response --- */

static enum status read_columns(struct grid *grid, struct zone_loader zones)
{
    struct round_reader *r = grid->r;
    TRY(history_complete_since(r->view, grid->serial, false, &grid->complete_since_ms, r->err));

    /* The runs of a step with items are those of the items, whose parent rounds are all in the index. */
    TRY(due_rounds_add_job(&grid->due, r, grid->serial, grid->kind != GRID_OF_ITEMS));
    TRY(add_missed(grid, zones));
    due_rounds_sort(&grid->due);

    make_columns(grid);
    return grid->kind == GRID_OF_ITEMS ? read_lists(grid) : STATUS_OK;
}

enum status grid_write(struct round_reader *r, uint64_t serial, const struct grid_query *query,
                       struct zone_loader zones, struct json_writer *w)
{
    __attribute__((cleanup(grid_deinit))) struct grid grid = {
        .r = r,
        .serial = serial,
        .kind = GRID_OF_ROUNDS,
        .due = {.times_max = query->columns, .rounds_max = GRID_ROUNDS_MAX},
        .set_names = {.limit = ENTRY_SIZE_MAX},
        .chosen = {.limit = ENTRY_SIZE_MAX},
        .visible = {.limit = ENTRY_SIZE_MAX},
    };
    if (!query->with_steps)
        TRY(find_kind(&grid));
    TRY(read_columns(&grid, zones));

    /* The rows come first, because they find out which columns lack items. */
    json_object_begin(w);
    TRY(write_rows(&grid, query, w));

    json_key(w, "columns");
    json_array_begin(w);
    for (uint32_t i = 0; i < grid.column_count; i++)
        TRY(write_column(&grid, &grid.columns[i], query->with_steps, w));
    json_array_end(w);

    json_member_bool(w, "has_older", grid.has_older);
    if (grid.complete_since_ms != 0)
        json_member_time(w, "complete_since", grid.complete_since_ms);
    json_object_end(w);
    return STATUS_OK;
}
