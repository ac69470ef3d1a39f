/* Time zones that a file defines itself (VTIMEZONE, RFC 5545, 3.6.5), as Outlook does. Their changes are written as
 * TZif (RFC 8536), which lib/schedule/zone.h reads. */
#include "model/holidays/icalendar_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/limits.h"

enum { FIRST_YEAR = 1969, DAYS_AHEAD = 100 * 366 }; /* of rules; Outlook's begin in 1601 */

struct change {
    int64_t at_s;
    int32_t from, to;
};

static enum status fail_at_line(struct ics_import *import, uint32_t line, const char *problem)
{
    import->line = line;
    return error_set(import->err, STATUS_MALFORMED, "this part of a VTIMEZONE %s", problem);
}

/* +0100 or -034530 */
static bool read_offset(const struct ics_property *property, int32_t *ret)
{
    const char *text = property != NULL ? property->value : "";
    const size_t digits = *text == '+' || *text == '-' ? strspn(text + 1, "0123456789") : 0;
    if ((digits != 4 && digits != 6) || text[digits + 1] != '\0')
        return false;
    const int32_t number = (int32_t)strtol(text + 1, NULL, 10) * (digits == 4 ? 100 : 1);
    *ret = (*text == '-' ? -1 : 1) * (number / 10000 * 3600 + number / 100 % 100 * 60 + number % 100);
    return true;
}

static void add_change(struct buffer *changes, struct change change, struct ics_time time)
{
    change.at_s = time.day * ICS_DAY_SECONDS + time.second - (time.is_utc ? 0 : change.from);
    buffer_append(changes, &change, sizeof change);
}

static enum status add_rule(struct ics_import *import, const struct ics_property *property, struct change change,
                            struct ics_time start, struct buffer *changes)
{
    const char *end = strcasestr(property->value, "UNTIL=");
    struct ics_time until = {.day = import->last_day + DAYS_AHEAD};
    struct buffer days;
    int64_t year;
    int month, day;
    if (strcasestr(property->value, "FREQ=YEARLY") == NULL || strcasestr(property->value, "COUNT=") != NULL ||
        (end != NULL && !ics_time_parse(end + strlen("UNTIL="), strcspn(end, ";") - strlen("UNTIL="), &until)))
        return fail_at_line(import, property->line, "needs FREQ=YEARLY, no COUNT, and a time if it has UNTIL");
    civil_from_days(start.day, &year, &month, &day);
    const int64_t last_day = import->last_day + DAYS_AHEAD, until_day = until.day + until.is_utc; /* east of UTC */
    const struct ics_rule rule = {property->value, import->options->label, property->line,
                                  year < FIRST_YEAR ? days_from_civil(FIRST_YEAR, month, day) : start.day,
                                  until_day < last_day ? until_day : last_day};
    import->line = property->line;
    buffer_init(&days, SIZE_MAX); /* one for each day at most */
    const enum status status = import->options->expand(&rule, &days, import->err);
    for (size_t at = 0; status == STATUS_OK && at < days.size; at += sizeof start.day) {
        memcpy(&start.day, days.data + at, sizeof start.day);
        add_change(changes, change, start);
    }
    buffer_deinit(&days);
    return status;
}

static enum status add_observance(struct ics_import *import, const struct ics_event *part, struct buffer *changes)
{
    const struct ics_file *file = &import->file;
    const struct ics_property *property = ics_find(file, part, "DTSTART", NULL);
    struct change change = {0, 0, 0};
    struct ics_time start, time;
    if (property == NULL || !ics_time_parse(property->value, strlen(property->value), &start) ||
        !read_offset(ics_find(file, part, "TZOFFSETFROM", NULL), &change.from) ||
        !read_offset(ics_find(file, part, "TZOFFSETTO", NULL), &change.to))
        return fail_at_line(import, part->line, "needs a valid DTSTART, TZOFFSETFROM and TZOFFSETTO");
    add_change(changes, change, start);
    for (property = NULL; (property = ics_find(file, part, "RDATE", property)) != NULL;)
        for (const char *at = property->value; *at != '\0'; at += *at == ',') {
            if (!ics_time_parse(at, strcspn(at, ","), &time))
                return fail_at_line(import, property->line, "is not a time such as 20270328T020000");
            add_change(changes, change, time);
            at += strcspn(at, ",");
        }
    property = ics_find(file, part, "RRULE", NULL);
    return property != NULL ? add_rule(import, property, change, start, changes) : STATUS_OK;
}

/* --- TZif --- */

static void append_number(struct buffer *out, int64_t number, int size)
{
    while (size-- > 0)
        buffer_append_char(out, (char)((uint64_t)number >> 8 * size));
}

static void append_block(struct buffer *out, const struct change *changes, size_t count, int32_t first_offset)
{
    static const char header[32] = "TZif2"; /* with three counts of 0 */
    int32_t offsets[UINT8_MAX + 1] = {first_offset};
    size_t types = 1;
    buffer_append(out, header, sizeof header);
    append_number(out, (int64_t)count, 4);
    append_number(out, UINT8_MAX + 1, 4);
    append_number(out, 1, 4);
    for (size_t i = 0; i < count; i++)
        append_number(out, changes[i].at_s, 8);
    for (size_t i = 0, type; i < count; i++) {
        for (type = 0; type < types && type < UINT8_MAX && offsets[type] != changes[i].to;)
            type++;
        offsets[type] = changes[i].to;
        types += type == types;
        append_number(out, (int64_t)type, 1);
    }
    for (size_t i = 0; i <= UINT8_MAX; i++) {
        append_number(out, offsets[i], 4);
        append_number(out, 0, 2);
    }
    buffer_append_char(out, '\0'); /* the name of all types */
}

static int compare_changes(const void *a, const void *b)
{
    const struct change *x = a, *y = b;
    return (x->at_s > y->at_s) - (x->at_s < y->at_s);
}

/* Changes before 1970 only give the first offset. */
static enum status make_zone(struct change *changes, size_t count, struct zone **ret, struct error *err)
{
    struct buffer tzif;
    size_t kept = 0;
    qsort(changes, count, sizeof *changes, compare_changes);
    int32_t first_offset = changes[0].from;
    for (size_t i = 0; i < count; i++)
        if (changes[i].at_s < 0)
            first_offset = changes[i].to;
        else if (kept == 0 || changes[kept - 1].at_s != changes[i].at_s)
            changes[kept++] = changes[i];
    buffer_init(&tzif, SIZE_MAX); /* the changes bound it */
    append_block(&tzif, changes, 0, first_offset);
    append_block(&tzif, changes, kept, first_offset);
    buffer_append_string(&tzif, "\n\n");
    const enum status status = tzif.failed == STATUS_OK
                                   ? zone_parse("of this VTIMEZONE", tzif.data, tzif.size, ret, err)
                                   : error_set(err, tzif.failed, "out of memory");
    buffer_deinit(&tzif);
    return status;
}

/* --- the zones of a file --- */

static enum status read_zone(struct ics_import *import, const char *tzid, struct zone **ret)
{
    const struct ics_event *parts = (const void *)import->file.observances.data;
    const uint32_t line = import->line;
    struct buffer changes;
    enum status status = STATUS_OK;
    buffer_init(&changes, ICALENDAR_OCCURRENCES_MAX * sizeof(struct change) + 1);
    for (size_t i = 0; i < import->file.observances.size / sizeof *parts && status == STATUS_OK; i++)
        if (strcmp(parts[i].uid, tzid) == 0) {
            import->line = parts[i].line;
            status = add_observance(import, &parts[i], &changes);
        }
    if (status == STATUS_OK && changes.failed != STATUS_OK)
        status = fail_at_line(import, import->line, "has too many changes");
    if (status == STATUS_OK && changes.size > 0)
        status = make_zone((void *)changes.data, changes.size / sizeof(struct change), ret, import->err);
    if (status == STATUS_OK)
        import->line = line;
    buffer_deinit(&changes);
    return status;
}

enum status ics_zone_get(struct ics_import *import, const char *tzid, const struct zone **ret)
{
    struct zone *zone = map_get(&import->own_zones, tzid, strlen(tzid));
    const bool is_new = zone == NULL;
    const enum status status = is_new && *tzid != '\0' ? read_zone(import, tzid, &zone) : STATUS_OK;
    if (is_new && zone != NULL && map_put(&import->own_zones, tzid, strlen(tzid), zone, NULL) != STATUS_OK) {
        zone_free(zone);
        return error_no_memory(import->err);
    }
    *ret = zone;
    return status;
}

void ics_zones_deinit(struct ics_import *import)
{
    uint32_t cursor = 0;
    for (struct zone *zone; (zone = map_next(&import->own_zones, &cursor)) != NULL;)
        zone_free(zone);
    map_deinit(&import->own_zones);
}
