/* The events of an iCalendar file (RFC 5545), with their values as text. Pure.
 *
 * libical's parser is not used, because it has no line numbers and drops data silently: a file that is cut off, a
 * property that it cannot read, and all values of a line after the 500th. */
#ifndef CHRONOS_MODEL_HOLIDAYS_ICALENDAR_FILE_H
#define CHRONOS_MODEL_HOLIDAYS_ICALENDAR_FILE_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct ics_property {
    const char *name, *value;
    const char *tzid; /* NULL: none */
    bool has_range;   /* RANGE=THISANDFUTURE */
    uint32_t line;
};

struct ics_event {
    const char *uid;                /* "": none */
    const char *name, *description; /* "": none; only the first line of each */
    bool is_override;               /* it has a RECURRENCE-ID */
    bool is_cancelled;
    uint32_t line;
    uint32_t first, count; /* of the file's properties */
};

/* How often something occurs, and the first line. */
struct ics_tally {
    uint32_t count, line;
};
void ics_tally_add(struct ics_tally *tally, uint32_t line);

struct ics_file {
    char *text;                /* unfolded; the properties point into it */
    struct buffer events;      /* struct ics_event */
    struct buffer observances; /* struct ics_event: the parts of each VTIMEZONE, with its TZID as `uid` */
    struct buffer properties;  /* struct ics_property; only CATEGORIES, and those that decide about times */
    const char *timezone;      /* X-WR-TIMEZONE; NULL: none */
    struct ics_tally other_components, other_lines; /* to-dos and the like; lines that are no property */
};

/* Whether the text begins as an iCalendar file does. Both take text without a byte order mark. */
bool ics_file_detect(struct bytes text);
/* MALFORMED and TOO_LARGE begin with "<line>: ". NO_MEMORY. */
must_use enum status ics_file_parse(struct bytes text, struct ics_file *ret, struct error *err);
void ics_file_deinit(struct ics_file *file);

/* The event's next property of this name after `after`, which is NULL for the first one. NULL: there is none. */
const struct ics_property *ics_find(const struct ics_file *file, const struct ics_event *event, const char *name,
                                    const struct ics_property *after);

#endif
