#include "model/holidays/table_row.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum { TM_YEAR_OF_1970 = 70, DAY_SIZE = sizeof "2027-12-24" };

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

/* Whether one of the title's words is in the list, in which a blank surrounds each word. */
static bool title_has(const char *title, const char *words)
{
    static const char separators[] = " _-.()";
    for (const char *at = title; *(at += strspn(at, separators)) != '\0'; at += strcspn(at, separators)) {
        char word[TABLE_ROW_SIZE + 2];
        (void)snprintf(word, sizeof word, " %.*s ", (int)strcspn(at, separators), at);
        if (strcasestr(words, word) != NULL)
            return true;
    }
    return false;
}

/* How sure the title is to be that of the names: 2, 1 or 0. "holiday" may also be a part of "holiday_type". */
static int rank_as_name(const char *title)
{
    if (title_has(title, " name localname nom nombre nome naam bezeichnung title subject summary "))
        return title_has(title, " country region state day weekday ") ? 0 : 2;
    return title_has(title, " holiday feiertag description ") && !title_has(title, " type ");
}

static bool is_column_of_ends(const char *title)
{
    return title_has(title, " end enddate to until last bis ende enddatum fin ");
}

/* Whether a further cell may say when the holiday is, as 12:00, 31.12. or a number of days do. A year does not. */
static bool may_be_timing(const char *title, const char *cell)
{
    const char *digit = strpbrk(cell, "0123456789");
    if (digit == NULL)
        return false;
    if (title[0] == '\0' || is_column_of_ends(title) ||
        title_has(title, " days duration length hours tage dauer jours "))
        return true;

    const char *after = digit + strspn(digit, "0123456789");
    const bool has_two_numbers = *after != '\0' && strchr(":-./", *after) != NULL && isdigit((unsigned char)after[1]);
    const bool is_decimal = *after == '.' && after - digit > 2; /* 2027.0 */
    return has_two_numbers && !is_decimal && (digit == cell || *after == ':');
}

static void add_category(struct table_row *row, const char *text)
{
    const size_t size = strlen(row->category);
    if (text[0] != '\0')
        (void)snprintf(row->category + size, sizeof row->category - size, "%s%s", size > 0 ? ", " : "", text);
}

/* The first of the best columns is the name. */
static void take_text(struct table_row *row, const char *cell, int rank, int *name_rank)
{
    const bool is_number = cell[strspn(cell, "0123456789")] == '\0';
    if (is_number && rank == 0)
        return;
    if (rank <= *name_rank) {
        add_category(row, cell);
        return;
    }

    add_category(row, row->name);
    memcpy(row->name, cell, strlen(cell) + 1);
    *name_rank = rank;
}

bool table_row_read(const char *header, enum slash_order order, const char *row, struct table_row *ret)
{
    const char separator = header[strcspn(header, ",;\t|")];
    char day[DAY_SIZE] = "";
    int name_rank = -1;
    *ret = (struct table_row){.entry = ""};
    while (*row != '\0') {
        char title[TABLE_ROW_SIZE], cell[TABLE_ROW_SIZE];
        take_cell(&header, separator, title);
        take_cell(&row, separator, cell);

        struct tm date;
        const int rank = rank_as_name(title);
        if (!read_day(cell, order, &date)) {
            if (rank == 0 && may_be_timing(title, cell))
                return false;
            take_text(ret, cell, rank, &name_rank);
            continue;
        }

        /* A second date must repeat the first: exports disagree on whether an end is the last day or the one after. */
        (void)strftime(day, sizeof day, "%Y-%m-%d", &date); /* it fits */
        if (ret->entry[0] != '\0' && strcmp(ret->entry, day) != 0)
            return false;
        memcpy(ret->entry, day, sizeof day);
    }
    return ret->entry[0] != '\0';
}

enum slash_order table_row_find_order(const char *header, const char *row)
{
    struct table_row ignored;
    const bool has_day_first = table_row_read(header, SLASH_DAY_FIRST, row, &ignored);
    const bool has_month_first = table_row_read(header, SLASH_MONTH_FIRST, row, &ignored);
    if (has_day_first == has_month_first)
        return SLASH_UNKNOWN;
    return has_day_first ? SLASH_DAY_FIRST : SLASH_MONTH_FIRST;
}
