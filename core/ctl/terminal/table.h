/* Tables for people: columns are aligned by their width on a terminal, and each row is one line, whatever a cell
 * contains. */
#ifndef CHRONOS_CTL_TERMINAL_TABLE_H
#define CHRONOS_CTL_TERMINAL_TABLE_H

#include <stdbool.h>
#include <stddef.h>

#include "ctl/terminal/spool.h"
#include "lib/base/buffer.h"

enum { TABLE_COLUMNS_MAX = 16, CELL_TEXT_MAX = 1 << 20, TABLE_BYTES_MAX = 256 << 20 };

enum cell_style { CELL_PLAIN, CELL_GOOD, CELL_BAD, CELL_BUSY, CELL_FAINT, CELL_WARNING };

struct table_cell {
    struct bytes text;
    size_t width;
    enum cell_style style;
};

struct table {
    const char *const *headers;
    size_t column_count;
    size_t widths[TABLE_COLUMNS_MAX];
    const char *usual[TABLE_COLUMNS_MAX]; /* table_print_fitted drops a column that has only this text; may be NULL */
    struct buffer text;                   /* the cells of the row that is not complete yet */
    struct spool rows;                    /* a record for each complete row */
    uint64_t cell_count;
    size_t cell_width_max;        /* longer cells are cut; 0: no limit */
    void (*after_row)(void *arg); /* NULL: not used. Called after a row is printed; it may take the text out of `out` */
    void *after_row_arg;
};

/* `headers` is NULL-terminated and borrowed. */
void table_init(struct table *table, const char *const *headers);
void table_deinit(struct table *table);
/* Add cells row by row. NULL or "" shows as "-". Out of memory sets text.failed. */
void table_cell(struct table *table, enum cell_style style, const char *text);
void table_cellf(struct table *table, enum cell_style style, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void table_print(const struct table *table, bool colour, struct buffer *out);
/* For people: within `width` columns, so a row may take several lines. fit.c has the rules. */
void table_print_fitted(const struct table *table, size_t width, bool colour, struct buffer *out);
/* Likewise a table of labels and values, without its headers. `width` 0: no value is wrapped. */
void table_print_card(const struct table *table, size_t width, bool colour, struct buffer *out);

/* Reads the rows of a table. Start with `{.table = table}`. */
struct table_row {
    const struct table *table;
    struct table_cell cells[TABLE_COLUMNS_MAX]; /* valid until the next row */
    struct spool_reader reader;
};
void table_row_deinit(struct table_row *row);
#define auto_table_row __attribute__((cleanup(table_row_deinit)))
bool table_row_next(struct table_row *row); /* false: the table has ended, or the reader has failed */
/* The same for a printer: it calls `after_row`, and passes each failure on to `out`. */
bool table_row_next_to_print(struct table_row *row, struct buffer *out);

/* Appends text in the colour of a cell, for output without a table. */
void style_append(struct buffer *out, enum cell_style style, bool colour, const char *text, size_t size);
/* The last step before a terminal: escapes whatever a command has left unsafe, as text_append_escaped does. `colour`:
 * keeps the colours of style_append and of ctl/terminal/output.h. */
void style_make_safe(struct buffer *text, bool colour);

#endif
