/* Shared by icalendar.c, which reads the file, and icalendar_event.c, which reads one event. */
#ifndef CHRONOS_MODEL_HOLIDAYS_ICALENDAR_INTERNAL_H
#define CHRONOS_MODEL_HOLIDAYS_ICALENDAR_INTERNAL_H

#include "model/holidays/calendar.h"
#include "model/holidays/icalendar_file.h"
#include "model/holidays/icalendar_time.h"
#include "lib/base/map.h"
#include "lib/schedule/zone.h"

enum ics_note {
    NOTE_EXPANDED,
    NOTE_OTHER_SCALE,
    NOTE_TIMED,
    NOTE_OTHER_ZONE,
    NOTE_SAME_END,
    NOTE_NO_LENGTH,
    NOTE_CANCELLED,
    NOTE_OTHER_COMPONENT,
    NOTE_OTHER_LINE,
    NOTE_COUNT
};

struct ics_import {
    const struct icalendar_options *options;
    struct ics_file file;
    struct zone_table *zones;
    struct map own_zones;               /* struct zone by TZID */
    int64_t today, first_day, last_day; /* since 1970-01-01; rules are expanded from first_day to last_day */
    uint32_t line;                      /* of what is being read, for errors */
    struct ics_tally notes[NOTE_COUNT];
    struct buffer entries; /* struct ics_entry, in any order and with duplicates */
    struct error *err;
};

struct ics_entry {
    enum { ENTRY_YEARLY, ENTRY_DAYS, ENTRY_PERIOD } kind;
    int64_t from, to; /* days, both inclusive; for a period seconds since 1970 UTC */
};

/* Adds the entries of an event. `overrides` are the events with its UID and a RECURRENCE-ID. */
must_use enum status ics_event_read(struct ics_import *import, const struct ics_event *event,
                                    const struct ics_event *overrides, size_t override_count);

/* The zone of the file's VTIMEZONE with this TZID; *ret is NULL if there is none. */
must_use enum status ics_zone_get(struct ics_import *import, const char *tzid, const struct zone **ret);
void ics_zones_deinit(struct ics_import *import);

#endif
