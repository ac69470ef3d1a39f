#include "ctl/commands/calendar/names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"

enum { CELL_WIDTH_MAX = 48 };

/* The names that are taken come first, in the order of their days. */
static int compare_names(const void *a, const void *b)
{
    const struct holiday_name *x = a;
    const struct holiday_name *y = b;
    if (x->is_taken != y->is_taken)
        return x->is_taken ? -1 : 1;

    const int order = strcmp(x->day, y->day);
    return order != 0 ? order : strcmp(x->name, y->name);
}

static void add_row(struct table *table, const struct holiday_name *listed)
{
    if (!listed->is_taken)
        table_cell(table, CELL_FAINT, "left out");
    else if (listed->day_count > 1)
        table_cellf(table, CELL_PLAIN, "%s and %u more", listed->day, listed->day_count - 1);
    else
        table_cell(table, CELL_PLAIN, listed->day);
    table_cell(table, CELL_PLAIN, listed->name);
    table_cell(table, CELL_PLAIN, listed->category);
}

int holiday_names_show(struct invocation *invocation, struct holiday_selection *selection)
{
    static const char *const headers[] = {"DAY", "NAME", "CATEGORY", NULL};
    struct holiday_name *names = (void *)selection->names.data;
    const size_t count = selection->names.size / sizeof *names;
    if (count == 0)
        return EXIT_CODE_OK;
    qsort(names, count, sizeof *names, compare_names);

    struct table table;
    table_init(&table, headers);
    table.cell_width_max = CELL_WIDTH_MAX;
    for (size_t i = 0; i < count; i++)
        add_row(&table, &names[i]);
    if (selection->has_more_names)
        warn_user(NULL, "the list has only the first %d names", HOLIDAY_NAMES_LISTED_MAX);
    if (invocation->format == FORMAT_TABLE)
        return invocation_table(invocation, &table);

    auto_buffer struct buffer text = {.limit = TABLE_BYTES_MAX};
    table_print(&table, false, &text);
    table_deinit(&table);
    style_make_safe(&text, false);
    (void)fwrite(text.data, 1, text.size, stderr); /* a failure there cannot be reported */
    return EXIT_CODE_OK;
}
