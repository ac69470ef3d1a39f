/* Reads the entries of a calendar from files. */
#ifndef CHRONOS_MODEL_HOLIDAYS_CALENDAR_H
#define CHRONOS_MODEL_HOLIDAYS_CALENDAR_H

#include <cjson/cJSON.h>

#include "model/holidays/icalendar_rule.h"
#include "model/holidays/selection.h"

enum { CALENDAR_FILE_SIZE_MAX = 16 << 20 };

/* --- icalendar.c --- */

/* Turns the events of an iCalendar file into entries of a calendar. docs/guides/calendars.md, "Holidays from a
 * file".
 */

struct icalendar_options {
    const char *label;    /* of the file, for messages */
    const char *timezone; /* for times whose zone is missing or unknown; NULL: none */
    int64_t now_ms;
    enum status (*expand)(const struct ics_rule *rule, struct buffer *out_days, struct error *err);
    struct holiday_selection *selection; /* NULL: all days */
};

/* Adds words of entries.h to the list `words`, and a line to `out_notes` for each kind of thing that was left
 * out or interpreted. `text` has no byte order mark. After an error, discard both; its message begins with
 * "<label>:<line>: ". */
must_use enum status icalendar_read(struct bytes text, const struct icalendar_options *options, cJSON *words,
                                    struct buffer *out_notes, struct error *err);

/* --- file.c --- */

/* Files that hold only the entries of a calendar: iCalendar, a list in YAML or JSON, or one entry a line. */

/* `text` is a whole file. False: it may be a calendar as a document, which model/files/items.h reads. */
bool calendar_file_detect(struct bytes text);
/* Adds its entries to the list `words`, as icalendar_read does. MALFORMED also if the file has none. */
must_use enum status calendar_file_read(struct bytes text, const struct icalendar_options *options, cJSON *words,
                                        struct buffer *out_notes, struct error *err);

#endif
