#include "ctl/calendar/table_row.h"

#include <string.h>
#include <strings.h>
#include <time.h>

enum { TM_YEAR_OF_1970 = 70 };

/* Copies the cell at *at without its quotes and outer blanks, and moves *at to the next cell. */
static void take_cell(const char **at, char separator, char out[TABLE_ROW_SIZE])
{
    size_t size = 0;
    for (bool is_quoted = false; **at != '\0' && (is_quoted || **at != separator); ++*at) {
        if (**at == '"')
            is_quoted = !is_quoted;
        else if (size > 0 || **at != ' ')
            out[size++] = **at;
    }
    *at += **at != '\0';

    while (size > 0 && out[size - 1] == ' ')
        size--;
    out[size] = '\0';
}

static bool read_as(const char *cell, const char *format, struct tm *ret)
{
    *ret = (struct tm){.tm_year = 0};
    const char *end = strptime(cell, format, ret);
    return end != NULL && *end == '\0' && ret->tm_year >= TM_YEAR_OF_1970;
}

static bool read_day(const char *cell, enum slash_order order, struct tm *ret)
{
    static const char *const formats[] = {"%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y", "%d %b %Y", "%d-%b-%Y", "%b %d, %Y"};
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if (read_as(cell, formats[i], ret))
            return true;
    if (order == SLASH_UNKNOWN)
        return false;
    return read_as(cell, order == SLASH_DAY_FIRST ? "%d/%m/%Y" : "%m/%d/%Y", ret);
}

static bool is_column_of_names(const char *title)
{
    static const char *const titles[] = {"name", "holiday", "holiday name", "title", "description", "summary"};
    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++)
        if (strcasecmp(title, titles[i]) == 0)
            return true;
    return false;
}

static bool find_day(const char *header, enum slash_order order, const char *row, struct tm *ret)
{
    const char separator = header[strcspn(header, ",;\t|")];
    int count = 0;
    while (*row != '\0') {
        char title[TABLE_ROW_SIZE], cell[TABLE_ROW_SIZE];
        take_cell(&header, separator, title);
        take_cell(&row, separator, cell);

        struct tm day;
        if (read_day(cell, order, &day)) {
            *ret = day;
            count++;
        } else if (strpbrk(cell, "0123456789") != NULL && !is_column_of_names(title)) {
            return false;
        }
    }
    return count == 1;
}

bool table_row_reduce(const char *header, enum slash_order order, char row[TABLE_ROW_SIZE])
{
    struct tm day;
    if (!find_day(header, order, row, &day))
        return false;
    (void)strftime(row, TABLE_ROW_SIZE, "%Y-%m-%d", &day); /* it fits */
    return true;
}

enum slash_order table_row_find_order(const char *header, const char *row)
{
    struct tm ignored;
    const bool has_day_first = find_day(header, SLASH_DAY_FIRST, row, &ignored);
    const bool has_month_first = find_day(header, SLASH_MONTH_FIRST, row, &ignored);
    if (has_day_first == has_month_first)
        return SLASH_UNKNOWN;
    return has_day_first ? SLASH_DAY_FIRST : SLASH_MONTH_FIRST;
}
