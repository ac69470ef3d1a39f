#include "ctl/client/listing.h"

#include <assert.h>
#include <string.h>

#include "ctl/terminal/people.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"

enum { FREE_TEXT_WIDTH_MAX = 200 }; /* for people; no name is as long */

static bool is_shown(const struct listing *listing, const struct column *column)
{
    if (column->shown == SHOWN_IF_WIDE)
        return listing->is_wide;
    return column->shown == SHOWN_ALWAYS || listing->layout.wants_optional;
}

void listing_init(struct listing *listing, const struct invocation *invocation, struct layout layout)
{
    *listing = (struct listing){.invocation = invocation, .layout = layout};
    listing->is_wide = arguments_has(&invocation->arguments, "wide");
    const char *usual[TABLE_COLUMNS_MAX] = {NULL};
    size_t count = 0;
    for (const struct column *column = layout.columns; column->header != NULL; column++) {
        if (!is_shown(listing, column))
            continue;
        assert(count < TABLE_COLUMNS_MAX);
        usual[count] = column->usual;
        const bool is_renamed = invocation->for_people && column->header_for_people != NULL;
        listing->headers[count++] = is_renamed ? column->header_for_people : column->header;
    }
    table_init(&listing->table, listing->headers);
    memcpy(listing->table.usual, usual, sizeof usual);
    listing->table.cell_width_max = listing->is_wide ? 0 : layout.cell_width_max;
}

static void add_cell(struct listing *listing, const struct column *column, const cJSON *row, struct buffer *text)
{
    struct cell cell = {.invocation = listing->invocation,
                        .object = column->within != NULL ? json_get(row, column->within) : row,
                        .member = column->member,
                        .arg = listing->layout.arg,
                        .is_wide = listing->is_wide,
                        .text = text,
                        .style = CELL_PLAIN};
    buffer_clear(text);
    if (column->write != NULL)
        column->write(&cell);
    else
        cell_string(&cell);
    if (text->failed != STATUS_OK)
        listing->table.text.failed = text->failed;

    const char *shown = text->size > 0 ? text->data : column->if_empty;
    if (listing->invocation->for_people && text->size > 0) {
        shown = people_short_id(shown);
        const bool may_be_cut = listing->layout.cell_width_max > 0 && !wrap_has_command(buffer_bytes(text));
        listing->table.cell_width_max = may_be_cut ? FREE_TEXT_WIDTH_MAX : 0;
    }
    table_cell(&listing->table, cell.style, shown);
}

void listing_add(struct listing *listing, const cJSON *row)
{
    struct buffer text;
    buffer_init(&text, TABLE_BYTES_MAX);
    for (const struct column *column = listing->layout.columns; column->header != NULL; column++)
        if (is_shown(listing, column))
            add_cell(listing, column, row, &text);
    buffer_deinit(&text);
}

int listing_show(struct invocation *invocation, struct layout layout, const cJSON *rows)
{
    struct listing listing;
    const cJSON *row;
    listing_init(&listing, invocation, layout);
    cJSON_ArrayForEach(row, rows)
        listing_add(&listing, row);
    return invocation_table(invocation, &listing.table);
}

int listing_show_list(struct invocation *invocation, struct layout layout, struct row_list *rows)
{
    struct listing listing;
    const cJSON *row;
    listing_init(&listing, invocation, layout);
    ROW_LIST_EACH(row, rows)
        listing_add(&listing, row);
    if (rows->code == EXIT_CODE_OK)
        return invocation_table(invocation, &listing.table);

    table_deinit(&listing.table);
    return invocation_discard_if_failed(invocation, rows->code);
}

/* --- writers --- */

void cell_put(struct cell *cell, enum cell_style style, const char *text)
{
    cell->style = style;
    if (text != NULL)
        buffer_append_string(cell->text, text);
}

const cJSON *cell_value(const struct cell *cell)
{
    return json_get(cell->object, cell->member);
}

void cell_string(struct cell *cell)
{
    cell_put(cell, CELL_PLAIN, json_get_string(cell->object, cell->member));
}

void cell_status(struct cell *cell)
{
    const char *status = json_get_string(cell->object, cell->member);
    /* For the API, a run that its guard has declined is a success. */
    const bool is_declined = json_has_string(cell->object, "reason", "declined") ||
                             json_has_true(json_get(cell->object, "health"), "declined");
    if (is_declined && json_has_string(cell->object, cell->member, "success"))
        status = "declined";
    cell_put(cell, show_status_style(status), status);
}

void cell_validity(struct cell *cell)
{
    const bool is_valid = json_has_string(cell->object, cell->member, "valid");
    cell_put(cell, is_valid ? CELL_GOOD : CELL_FAINT, json_get_string(cell->object, cell->member));
}

void cell_put_time(struct cell *cell, const char *time)
{
    char exact[TIME_TEXT_SIZE], relative[RELATIVE_TEXT_SIZE];
    struct error ignored;
    int64_t at_ms;
    if (time == NULL || time_parse(time, strlen(time), &at_ms, &ignored) != STATUS_OK)
        return;
    time_format(at_ms, exact);
    show_relative(at_ms, cell->invocation->now_ms, relative);
    buffer_append_string(cell->text, cell->is_wide ? exact : relative);
}

void cell_time(struct cell *cell)
{
    cell_put_time(cell, json_get_string(cell->object, cell->member));
}

void cell_duration(struct cell *cell)
{
    char text[RELATIVE_TEXT_SIZE];
    const int64_t ms = json_get_int(cell->object, cell->member, -1);
    if (ms < 0)
        return;
    show_elapsed(ms, text);
    buffer_append_string(cell->text, text);
}

void cell_size(struct cell *cell)
{
    char text[RELATIVE_TEXT_SIZE];
    const int64_t bytes = json_get_int(cell->object, cell->member, -1);
    if (bytes < 0)
        return;
    show_bytes(bytes, text);
    buffer_append_string(cell->text, text);
}

void cell_number(struct cell *cell)
{
    if (json_get_int(cell->object, cell->member, -1) >= 0)
        cell_count(cell);
}

void cell_positive(struct cell *cell)
{
    if (json_get_int(cell->object, cell->member, 0) > 0)
        cell_count(cell);
}

void cell_count(struct cell *cell)
{
    buffer_append_int(cell->text, json_get_int(cell->object, cell->member, 0));
}

void cell_length(struct cell *cell)
{
    buffer_append_int(cell->text, cJSON_GetArraySize(cell_value(cell)));
}

void cell_yes_no(struct cell *cell)
{
    buffer_append_string(cell->text, json_has_true(cell->object, cell->member) ? "yes" : "no");
}
