/* Prints a table within the width of a terminal. Each step is taken only if the table is still too wide:
 *
 * 1. Empty columns are dropped.
 * 2. DETAILS or a long text in the last column moves to a line below its row. Other texts wrap within their columns.
 * 3. A long name pushes the rest of its row to the next line, as in df.
 * 4. Further columns move below the row, from the right.
 *
 * No step cuts a text. */
#include "ctl/terminal/table.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/cleanup.h"

enum { GAP = 2, TEXT_WIDTH_MIN = 20, NAME_WIDTH_MIN = 16, LABEL_WIDTH_MAX = 20 };

static const char details_header[] = "DETAILS"; /* Below its row, such a cell needs no label. */

struct fitting {
    const struct table *table;
    size_t width;                     /* of the terminal */
    size_t widths[TABLE_COLUMNS_MAX]; /* 0: the column is dropped */
    size_t count;                     /* the further columns stand below each row */
    bool colour;
};

static size_t larger(size_t a, size_t b)
{
    return a > b ? a : b;
}

static bool cell_is(const struct table_cell *cell, const char *text)
{
    return cell->text.size == strlen(text) && memcmp(cell->text.data, text, cell->text.size) == 0;
}

/* --- widths --- */

static bool holds_only(const struct table *table, size_t column, const char *text)
{
    auto_table_row struct table_row row = {.table = table};
    while (table_row_next(&row))
        if (!cell_is(&row.cells[column], text))
            return false;
    return true;
}

static bool is_too_wide(const struct fitting *f)
{
    size_t sum = 0;
    for (size_t column = 0; column < f->count; column++)
        if (f->widths[column] > 0)
            sum += f->widths[column] + GAP;
    return sum > f->width + GAP;
}

/* The narrowest column in which each part of each cell fits. */
static size_t measure_parts(const struct table *table, size_t column)
{
    size_t least = TEXT_WIDTH_MIN;
    auto_table_row struct table_row row = {.table = table};
    while (table_row_next(&row))
        if (row.cells[column].width > least)
            least = larger(least, wrap_least_width(row.cells[column].text));
    return least;
}

/* Takes from the widest columns first. */
static void shrink(struct fitting *f, const size_t least[TABLE_COLUMNS_MAX])
{
    while (is_too_wide(f)) {
        size_t *widest = NULL;
        for (size_t column = 0; column < f->count; column++) {
            const bool can_shrink = f->widths[column] > larger(least[column], strlen(f->table->headers[column]));
            if (can_shrink && (widest == NULL || f->widths[column] > *widest))
                widest = &f->widths[column];
        }
        if (widest == NULL)
            return;
        --*widest;
    }
}

/* A name that gets a line of its own needs no room in the first column. */
static size_t measure_short_names(const struct table *table, size_t room)
{
    size_t widest = larger(1, strlen(table->headers[0]));
    auto_table_row struct table_row row = {.table = table};
    while (table_row_next(&row)) {
        const size_t width = row.cells[0].width;
        if (width <= room || wrap_least_width(row.cells[0].text) < width)
            widest = larger(widest, width);
    }
    return widest;
}

static void fit(struct fitting *f)
{
    const struct table *table = f->table;
    size_t for_parts[TABLE_COLUMNS_MAX] = {0}, for_names[TABLE_COLUMNS_MAX] = {0};
    for (size_t column = 0; column < f->count; column++) {
        const bool says_nothing = table->usual[column] != NULL && holds_only(table, column, table->usual[column]);
        f->widths[column] = says_nothing ? 0 : table->widths[column];
        for_parts[column] = measure_parts(table, column);
        for_names[column] = NAME_WIDTH_MIN;
    }

    for (size_t column = f->count; column > 1 && is_too_wide(f); column--)
        if (holds_only(table, column - 1, "-"))
            f->widths[column - 1] = 0;

    const bool ends_in_long_text = f->count > 2 && f->widths[f->count - 1] > f->width / 2;
    const bool ends_in_details = f->count > 2 && strcmp(table->headers[f->count - 1], details_header) == 0;
    const bool may_move_last = ends_in_long_text || ends_in_details;
    if (may_move_last && is_too_wide(f))
        f->count--;

    struct fitting wrapped = *f;
    shrink(&wrapped, for_parts);
    if (!is_too_wide(&wrapped)) {
        *f = wrapped;
        return;
    }

    struct fitting named = *f;
    shrink(&named, for_names);
    if (named.widths[0] < f->widths[0])
        f->widths[0] = measure_short_names(table, named.widths[0]);
    shrink(f, for_names);
    while (f->count > 1 && is_too_wide(f))
        f->count--;
}

/* --- rows --- */

struct row {
    struct bytes rest[TABLE_COLUMNS_MAX];
    enum cell_style styles[TABLE_COLUMNS_MAX];
};

/* Prints the next line of each cell. True: some text remains. */
static bool print_line(const struct fitting *f, struct row *row, struct buffer *out)
{
    size_t cursor = 0, next_start = 0;
    bool has_more = false;
    for (size_t column = 0; column < f->count; column++) {
        if (f->widths[column] == 0)
            continue;
        size_t start = next_start;
        next_start += f->widths[column] + GAP;
        if (row->rest[column].size == 0)
            continue;

        const struct bytes line = wrap_take_line(&row->rest[column], f->widths[column]);
        if (start > 0 && start + wrap_width(line) > f->width)
            start = WRAP_INDENT;
        if (cursor > 0 && cursor + GAP > start) {
            buffer_append_char(out, '\n');
            cursor = 0;
        }

        buffer_appendf(out, "%*s", (int)(start - cursor), "");
        style_append(out, row->styles[column], f->colour, line.data, line.size);
        cursor = start + wrap_width(line);
        has_more |= row->rest[column].size > 0;
    }
    buffer_append_char(out, '\n');
    return has_more;
}

static void print_moved_cells(const struct fitting *f, const struct table_cell *cells, struct buffer *out)
{
    const struct table *table = f->table;
    const size_t begin = out->size;
    for (size_t column = f->count; column < table->column_count; column++) {
        if (f->widths[column] == 0 || cell_is(&cells[column], "-"))
            continue;
        const struct bytes text = cells[column].text;
        buffer_append_string(out, out->size > begin ? "; " : "  ");
        if (strcmp(table->headers[column], details_header) != 0)
            buffer_appendf(out, "%s: ", table->headers[column]);
        style_append(out, cells[column].style, f->colour, text.data, text.size);
    }
    wrap_lines(out, begin, f->width);
}

void table_print_fitted(const struct table *table, size_t width, bool colour, struct buffer *out)
{
    struct fitting f = {.table = table, .width = width, .count = table->column_count, .colour = colour};
    fit(&f);

    struct row row = {.styles = {CELL_PLAIN}};
    for (size_t column = 0; column < f.count; column++)
        row.rest[column] = (struct bytes){table->headers[column], strlen(table->headers[column])};
    (void)print_line(&f, &row, out); /* No column is narrower than its header. */

    auto_table_row struct table_row stored = {.table = table};
    const struct table_cell *cells = stored.cells;
    while (table_row_next_to_print(&stored, out)) {
        for (size_t column = 0; column < f.count; column++) {
            row.rest[column] = cells[column].text;
            row.styles[column] = cells[column].style;
        }
        for (bool has_more = true; has_more;)
            has_more = print_line(&f, &row, out);
        print_moved_cells(&f, cells, out);
    }
}

void table_print_card(const struct table *table, size_t width, bool colour, struct buffer *out)
{
    const size_t indent = WRAP_INDENT + (table->widths[0] < LABEL_WIDTH_MAX ? table->widths[0] : LABEL_WIDTH_MAX) + GAP;
    auto_table_row struct table_row row = {.table = table};
    while (table_row_next_to_print(&row, out)) {
        const struct bytes label = row.cells[0].text, value = row.cells[1].text;
        const size_t label_end = WRAP_INDENT + row.cells[0].width, column = larger(indent, label_end + GAP);
        buffer_appendf(out, "%*s%.*s%*s", WRAP_INDENT, "", (int)label.size, (const char *)label.data,
                       (int)(column - label_end), "");

        auto_buffer struct buffer styled = {.limit = out->limit};
        style_append(&styled, row.cells[1].style, colour, value.data, value.size);
        if (width > 0) {
            wrap_append(out, buffer_bytes(&styled), column, indent, width);
        } else {
            buffer_append(out, styled.data, styled.size);
            buffer_append_char(out, '\n');
        }
    }
}
