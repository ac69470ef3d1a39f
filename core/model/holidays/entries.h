/* Entries of a calendar as words of the command line:
 *
 *   12-25  12-24/01-02  2027-12-24/2028-01-02     days
 *   "MON-FRI 22:00-06:00"  SAT,SUN  12:00-13:00   weekly, the first one also as two words
 *   "2027-01-10 22:00/04:00"                      one period */
#ifndef CHRONOS_MODEL_HOLIDAYS_ENTRIES_H
#define CHRONOS_MODEL_HOLIDAYS_ENTRIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cjson/cJSON.h>

#include "lib/base/error.h"
#include "lib/schedule/zone.h"

struct calendar_words {
    const char *const *list;
    size_t count;
    const struct zone *zone; /* of the times of periods; NULL: they need an offset */
    int64_t now_ms;
};

/* Replaces all entries of the calendar, or adds to them. The server checks days and hours. INVALID: a period with an
 * unreadable time; NO_MEMORY. */
must_use enum status calendar_put_entries(cJSON *calendar, const struct calendar_words *words, bool add,
                                          struct error *err);
/* The same for a list of words, such as calendar_file_read gives. */
must_use enum status calendar_put_list(cJSON *calendar, const cJSON *words, const struct zone *zone, int64_t now_ms,
                                       bool add, struct error *err);
/* "3 days, 1 weekly window, 2 periods" */
void calendar_describe(const cJSON *calendar, char *out, size_t out_size);
/* Writes the last date of `days` and `periods`: "2027-12-26", "2027-01-06 (in 11 days)", "2026-12-24 (past)", or "" if
 * there is none. True: it is past or near, so a list of holidays needs its next year. */
enum { CALENDAR_LAST_DATE_SIZE = 48 };
bool calendar_last_date(const cJSON *calendar, int64_t now_ms, char out[CALENDAR_LAST_DATE_SIZE]);

#endif
