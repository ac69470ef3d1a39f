/* Finds the day in a row of a table (CSV) with a header, as spreadsheets write it. Pure. */
#ifndef CHRONOS_CTL_CALENDAR_TABLE_ROW_H
#define CHRONOS_CTL_CALENDAR_TABLE_ROW_H

#include <stdbool.h>

enum { TABLE_ROW_SIZE = 512 };

/* The order in a date such as 03/04/2027. */
enum slash_order { SLASH_UNKNOWN = 0, SLASH_DAY_FIRST = 1, SLASH_MONTH_FIRST = 2 };

/* Replaces the row with its day, as in 2027-12-24. False: the row has no day, or has a number outside the columns of
 * names, which could be a last day or a time. The row then stays. */
bool table_row_reduce(const char *header, enum slash_order order, char row[TABLE_ROW_SIZE]);

/* The order that this row proves, as 26/03/2027 does. */
enum slash_order table_row_find_order(const char *header, const char *row);

#endif
