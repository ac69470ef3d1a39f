#include "ctl/terminal/table.h"

#include <assert.h>
#include <string.h>

#include "ctl/terminal/text.h"
#include "ctl/terminal/output.h"

enum { COLUMN_GAP = 2 };

static const char ellipsis[] = "\xe2\x80\xa6";

/* In a row, this stands before the text of each cell. */
struct cell_head {
    uint32_t size, width;
    enum cell_style style;
};

void table_init(struct table *table, const char *const *headers)
{
    *table = (struct table){.headers = headers};
    buffer_init(&table->text, TABLE_BYTES_MAX);
    for (; headers[table->column_count] != NULL; table->column_count++) {
        assert(table->column_count < TABLE_COLUMNS_MAX);
        table->widths[table->column_count] =
            text_width(headers[table->column_count], strlen(headers[table->column_count]));
    }
}

void table_deinit(struct table *table)
{
    buffer_deinit(&table->text);
    spool_deinit(&table->rows);
    *table = (struct table){.headers = NULL};
}

/* Cuts the last cell to `width` columns, including an ellipsis at the end. */
static void cut_cell(struct table *table, size_t offset, size_t width)
{
    size_t at = offset, shown = 0;
    while (at < table->text.size) {
        size_t sequence = utf8_sequence_size(table->text.data + at, table->text.size - at);
        sequence = sequence > 0 ? sequence : 1;
        shown += text_width(table->text.data + at, sequence);
        if (shown > width - 1)
            break;
        at += sequence;
    }
    table->text.size = at;
    buffer_append_string(&table->text, ellipsis);
}

void table_cell(struct table *table, enum cell_style style, const char *text)
{
    struct cell_head head = {.style = style};
    buffer_append(&table->text, &head, sizeof head);
    const size_t offset = table->text.size;
    if (text == NULL || *text == '\0')
        text = "-";
    text_append_safe(&table->text, text, strlen(text), TEXT_ONE_LINE);
    if (table->text.failed != STATUS_OK)
        return;
    size_t width = text_width(table->text.data + offset, table->text.size - offset);
    if (table->cell_width_max > 0 && width > table->cell_width_max) {
        cut_cell(table, offset, table->cell_width_max);
        width = text_width(table->text.data + offset, table->text.size - offset);
    }
    size_t *widest = &table->widths[table->cell_count % table->column_count];
    *widest = width > *widest ? width : *widest;

    head.size = (uint32_t)(table->text.size - offset);
    head.width = (uint32_t)width;
    memcpy(table->text.data + offset - sizeof head, &head, sizeof head);
    if (++table->cell_count % table->column_count == 0) {
        spool_add(&table->rows, buffer_bytes(&table->text));
        table->text.size = 0;
    }
}

void table_row_deinit(struct table_row *row)
{
    spool_reader_deinit(&row->reader);
}

bool table_row_next(struct table_row *row)
{
    struct bytes record;
    row->reader.spool = &row->table->rows;
    if (!spool_read(&row->reader, &record))
        return false;

    const char *at = record.data;
    for (size_t column = 0; column < row->table->column_count; column++) {
        struct cell_head head;
        memcpy(&head, at, sizeof head);
        row->cells[column] = (struct table_cell){{at + sizeof head, head.size}, head.width, head.style};
        at += sizeof head + head.size;
    }
    return true;
}

bool table_row_next_to_print(struct table_row *row, struct buffer *out)
{
    const struct table *table = row->table;
    if (out->failed == STATUS_OK)
        out->failed = table->text.failed;
    if (out->failed != STATUS_OK)
        return false;

    if (table->after_row != NULL)
        table->after_row(table->after_row_arg);
    if (table_row_next(row))
        return true;
    out->failed = row->reader.failed;
    return false;
}

void table_cellf(struct table *table, enum cell_style style, const char *format, ...)
{
    struct buffer text;
    va_list args;
    buffer_init(&text, TABLE_BYTES_MAX);
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);
    if (text.failed != STATUS_OK)
        table->text.failed = text.failed;
    table_cell(table, style, text.data);
    buffer_deinit(&text);
}

static const char *const colours[] = {[CELL_PLAIN] = "\x1b[0m", [CELL_GOOD] = "\x1b[32m", [CELL_BAD] = "\x1b[31m",
                                      [CELL_BUSY] = "\x1b[36m", [CELL_FAINT] = "\x1b[2m", [CELL_WARNING] = "\x1b[33m"};

void style_append(struct buffer *out, enum cell_style style, bool colour, const char *text, size_t size)
{
    colour = colour && style != CELL_PLAIN;
    buffer_append_string(out, colour ? colours[style] : "");
    buffer_append(out, text, size);
    buffer_append_string(out, colour ? colours[CELL_PLAIN] : "");
}

/* The size of the colour that style_append or an output filter has written at `at`; 0: there is none. */
static size_t colour_size(const char *at, size_t size)
{
    for (size_t i = 0; i < sizeof colours / sizeof *colours; i++)
        if (strlen(colours[i]) <= size && memcmp(at, colours[i], strlen(colours[i])) == 0)
            return strlen(colours[i]);
    return output_style_size(at, size);
}

void style_make_safe(struct buffer *text, bool colour)
{
    struct buffer safe;
    size_t done = 0;
    if (text->failed != STATUS_OK || text->size == 0)
        return;
    buffer_init(&safe, text->limit);
    for (size_t at = 0; at < text->size && colour; at++) {
        const size_t size = text->data[at] == '\x1b' ? colour_size(text->data + at, text->size - at) : 0;
        if (size == 0)
            continue;
        text_append_escaped(&safe, text->data + done, at - done);
        buffer_append(&safe, text->data + at, size);
        done = at + size;
    }
    text_append_escaped(&safe, text->data + done, text->size - done);
    buffer_deinit(text);
    *text = safe;
}

static void append_gap(struct buffer *out, size_t count)
{
    for (; count > 0; count--)
        buffer_append_char(out, ' ');
}

void table_print(const struct table *table, bool colour, struct buffer *out)
{
    for (size_t column = 0; column < table->column_count; column++) {
        bool last = column + 1 == table->column_count;
        size_t width = text_width(table->headers[column], strlen(table->headers[column]));
        buffer_append_string(out, table->headers[column]);
        append_gap(out, last ? 0 : table->widths[column] - width + COLUMN_GAP);
    }
    buffer_append_char(out, '\n');

    auto_table_row struct table_row row = {.table = table};
    while (table_row_next_to_print(&row, out)) {
        for (size_t column = 0; column < table->column_count; column++) {
            const struct table_cell *cell = &row.cells[column];
            const bool last = column + 1 == table->column_count;
            style_append(out, cell->style, colour, cell->text.data, cell->text.size);
            append_gap(out, last ? 0 : table->widths[column] - cell->width + COLUMN_GAP);
        }
        buffer_append_char(out, '\n');
    }
}
