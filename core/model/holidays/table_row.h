/* Finds the day and its name in a row of a table (CSV) with a header, as spreadsheets write it. Pure. */
#ifndef CHRONOS_MODEL_HOLIDAYS_TABLE_ROW_H
#define CHRONOS_MODEL_HOLIDAYS_TABLE_ROW_H

#include <stdbool.h>

enum { TABLE_ROW_SIZE = 512 };

/* The order in a date such as 03/04/2027. */
enum slash_order { SLASH_UNKNOWN = 0, SLASH_DAY_FIRST = 1, SLASH_MONTH_FIRST = 2 };

struct table_row {
    char entry[TABLE_ROW_SIZE]; /* 2027-12-24 */
    char name[TABLE_ROW_SIZE];
    char category[TABLE_ROW_SIZE]; /* the other columns with text */
};

/* False: the row has no day, or has a further date, time or length whose meaning is unknown. */
bool table_row_read(const char *header, enum slash_order order, const char *row, struct table_row *ret);

/* The order that this row proves, as 26/03/2027 does. */
enum slash_order table_row_find_order(const char *header, const char *row);

#endif
