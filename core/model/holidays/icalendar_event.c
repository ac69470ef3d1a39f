/* The occurrences of one event: DTSTART, RRULE and RDATE, without EXDATE and those that other events override. */
#include "model/holidays/icalendar_internal.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/schedule/local_time.h"

struct moment {
    struct ics_time time;
    const struct zone *zone; /* NULL for a date, and in an all-day event */
};

struct reading {
    struct ics_import *import;
    const struct ics_event *event;
    bool is_all_day;
    bool uses_other_zone;
    struct moment start;
    struct ics_duration length;
    struct buffer exceptions; /* int64_t of day_key and instant_key, sorted */
};

static enum status fail_at_property(struct reading *r, const struct ics_property *property, const char *problem)
{
    r->import->line = property->line;
    return error_set(r->import->err, STATUS_MALFORMED, "%s %s", property->name, problem);
}

static const struct ics_property *find(const struct reading *r, const char *name, const struct ics_property *after)
{
    return ics_find(&r->import->file, r->event, name, after);
}

static void note(struct reading *r, enum ics_note kind)
{
    ics_tally_add(&r->import->notes[kind], r->event->line);
}

/* --- times --- */

static bool get_zone(struct reading *r, const char *name, const struct zone **ret)
{
    struct error ignored;
    return name != NULL && zone_table_get(r->import->zones, name, ret, &ignored) == STATUS_OK;
}

/* Old versions of Thunderbird write /mozilla.org/20070129_1/Europe/Berlin. */
static bool get_zone_of_tzid(struct reading *r, const char *tzid, const struct zone **ret)
{
    if (*tzid != '/')
        return get_zone(r, tzid, ret);
    for (const char *slash = tzid; slash != NULL; slash = strchr(slash + 1, '/'))
        if (get_zone(r, slash + 1, ret))
            return true;
    return false;
}

static enum status find_zone(struct reading *r, const struct ics_property *property, struct moment *moment)
{
    const char *tzid = moment->time.is_utc ? "UTC" : property->tzid, *given = r->import->options->timezone;
    if (tzid != NULL ? get_zone_of_tzid(r, tzid, &moment->zone) : r->start.zone != NULL) {
        moment->zone = tzid != NULL ? moment->zone : r->start.zone;
        return STATUS_OK;
    }
    if (tzid != NULL) {
        const enum status status = ics_zone_get(r->import, tzid, &moment->zone);
        if (status != STATUS_OK || moment->zone != NULL)
            return status;
    }
    if (tzid == NULL && given == NULL && get_zone(r, r->import->file.timezone, &moment->zone))
        return STATUS_OK;
    r->uses_other_zone = true;
    r->import->line = property->line;
    if (given != NULL)
        return zone_table_get(r->import->zones, given, &moment->zone, r->import->err);
    return error_set(r->import->err, STATUS_MALFORMED,
                     "%s has %s%.64s%s; add --timezone with a name like Europe/Berlin", property->name,
                     tzid != NULL ? "the unknown time zone \"" : "no time zone", tzid != NULL ? tzid : "",
                     tzid != NULL ? "\"" : "");
}

static enum status parse_time(struct reading *r, const struct ics_property *property, struct bytes text,
                              struct ics_time *ret)
{
    if (ics_time_parse(text.data, text.size, ret))
        return STATUS_OK;
    return fail_at_property(r, property, "is not a day such as 20271225 or a time such as 20271225T090000Z");
}

static struct bytes value_of(const struct ics_property *property)
{
    return (struct bytes){property->value, strlen(property->value)};
}

/* In an all-day event, each time becomes a date. */
static enum status read_moment(struct reading *r, const struct ics_property *property, struct bytes text,
                               struct moment *ret)
{
    struct moment moment = {.zone = NULL};
    enum status status = parse_time(r, property, text, &moment.time);
    if (status == STATUS_OK && r->is_all_day)
        moment.time = (struct ics_time){.day = ics_time_day(moment.time), .is_date = true};
    if (status == STATUS_OK && !moment.time.is_date)
        status = find_zone(r, property, &moment);
    if (status == STATUS_OK)
        *ret = moment;
    return status;
}

/* RFC 5545, 3.3.5: the first of two times; a skipped time has the offset from before the gap. */
static int64_t instant_of(struct moment moment)
{
    const int64_t local_s = moment.time.day * ICS_DAY_SECONDS + moment.time.second;
    int64_t found[2], gap_end;
    if (local_time_find(moment.zone, local_s, found, &gap_end) > 0)
        return found[0];
    return local_s - zone_offset(moment.zone, gap_end - 1);
}

static struct moment start_on(const struct reading *r, int64_t day)
{
    struct moment moment = r->start;
    moment.time.day = day;
    return moment;
}

/* --- start and length --- */

static bool ends_a_day(struct ics_time time)
{
    return time.second >= ICS_DAY_SECONDS - 60; /* 23:59 or 23:59:59 */
}

/* Besides dates: Outlook's flag, and midnight to midnight without a time zone. */
static bool is_all_day(const struct reading *r, const struct ics_property *start, struct ics_time time)
{
    const struct ics_property *flag = find(r, "X-MICROSOFT-CDO-ALLDAYEVENT", NULL), *end = find(r, "DTEND", NULL);
    const struct ics_property *duration = find(r, "DURATION", NULL);
    struct ics_time last;
    struct ics_duration length;
    if (time.is_date || (flag != NULL && strcasecmp(flag->value, "TRUE") == 0))
        return true;
    if (time.is_utc || start->tzid != NULL || time.second != 0)
        return false;
    if (end != NULL)
        return ics_time_parse(end->value, strlen(end->value), &last) && (last.second == 0 || ends_a_day(last));
    return duration == NULL || (ics_duration_parse(duration->value, &length) && length.seconds % ICS_DAY_SECONDS == 0);
}

static enum status read_end(struct reading *r, const struct ics_property *property)
{
    struct moment end = {.zone = r->start.zone};
    enum status status = parse_time(r, property, value_of(property), &end.time);
    if (status == STATUS_OK && !r->is_all_day && !end.time.is_date)
        status = find_zone(r, property, &end);
    if (status != STATUS_OK)
        return status;
    if (r->is_all_day)
        r->length.days = ics_time_day(end.time) + (!end.time.is_utc && end.time.second > 0) - r->start.time.day;
    else
        r->length.seconds = instant_of(end) - instant_of(r->start);
    return r->length.days >= 0 && r->length.seconds >= 0 ? STATUS_OK
                                                         : fail_at_property(r, property, "is before DTSTART");
}

static int64_t seconds_of(struct ics_duration duration)
{
    return duration.days * ICS_DAY_SECONDS + duration.seconds;
}

static enum status read_length(struct reading *r)
{
    const struct ics_property *end = find(r, "DTEND", NULL), *duration = find(r, "DURATION", NULL);
    struct ics_duration given = {0, 0};
    if (duration != NULL && !ics_duration_parse(duration->value, &given))
        return fail_at_property(r, duration, "is not a duration such as P1D or PT2H");
    if (end == NULL)
        r->length = given;
    const enum status status = end != NULL ? read_end(r, end) : STATUS_OK;
    /* Thunderbird writes DURATION:PT0S beside DTEND. */
    if (status == STATUS_OK && seconds_of(given) != 0 && seconds_of(given) != seconds_of(r->length))
        return fail_at_property(r, duration, "and DTEND differ; delete one of them");
    if (status != STATUS_OK || !r->is_all_day)
        return status;
    r->length.days += (r->length.seconds + ICS_DAY_SECONDS - 1) / ICS_DAY_SECONDS;
    if (r->length.days == 0 && (end != NULL || duration != NULL))
        note(r, NOTE_SAME_END);
    r->length.days += r->length.days == 0;
    return STATUS_OK;
}

static enum status check_properties(struct reading *r)
{
    static const char *const single[] = {"DTSTART", "DTEND", "DURATION", "RECURRENCE-ID"};
    const struct ics_property *found;
    for (size_t i = 0; i < sizeof single / sizeof *single; i++)
        if ((found = find(r, single[i], NULL)) != NULL && (found = find(r, single[i], found)) != NULL)
            return fail_at_property(r, found, "occurs twice in one event");
    if ((found = find(r, "EXRULE", NULL)) != NULL)
        return fail_at_property(r, found, "is not supported; list the days in EXDATE");
    if (r->event->is_override && (found = find(r, "RRULE", NULL)) != NULL)
        return fail_at_property(r, found, "with RECURRENCE-ID is not supported; split the series into two events");
    return STATUS_OK;
}

static enum status read_start(struct reading *r)
{
    const struct ics_property *start = find(r, "DTSTART", NULL);
    struct ics_time time;
    if (start == NULL)
        return error_set(r->import->err, STATUS_MALFORMED, "the event has no DTSTART");
    const enum status status = parse_time(r, start, value_of(start), &time);
    if (status != STATUS_OK)
        return status;
    r->is_all_day = is_all_day(r, start, time);
    return read_moment(r, start, value_of(start), &r->start);
}

/* --- occurrences and exceptions --- */

static int64_t day_key(int64_t day)
{
    return 2 * day;
}

static int64_t key_of(struct moment moment)
{
    return moment.time.is_date ? day_key(moment.time.day) : 2 * instant_of(moment) + 1;
}

static int compare_keys(const void *a, const void *b)
{
    const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static bool is_exception(const struct reading *r, int64_t key)
{
    return r->exceptions.size > 0 &&
           bsearch(&key, r->exceptions.data, r->exceptions.size / sizeof key, sizeof key, compare_keys) != NULL;
}

static enum status add_exception(struct reading *r, struct moment moment)
{
    const int64_t key = key_of(moment);
    buffer_append(&r->exceptions, &key, sizeof key);
    return r->exceptions.failed ? error_no_memory(r->import->err) : STATUS_OK;
}

static enum status add_entry(struct reading *r, struct ics_entry entry)
{
    buffer_append(&r->import->entries, &entry, sizeof entry);
    if (r->import->entries.failed == STATUS_OK)
        return STATUS_OK;
    return error_set(r->import->err, r->import->entries.failed, "the events up to here occur more than %d times",
                     ICALENDAR_OCCURRENCES_MAX);
}

static enum status add_occurrence(struct reading *r, struct moment start)
{
    if (start.time.is_date)
        start = start_on(r, start.time.day);
    if (is_exception(r, day_key(start.time.day)) || is_exception(r, key_of(start)))
        return STATUS_OK;
    struct moment end = start;
    end.time.day += r->length.days;
    const struct ics_entry entry =
        r->is_all_day ? (struct ics_entry){ENTRY_DAYS, start.time.day, end.time.day - 1}
                      : (struct ics_entry){ENTRY_PERIOD, instant_of(start), instant_of(end) + r->length.seconds};
    const int64_t per_day = r->is_all_day ? 1 : ICS_DAY_SECONDS;
    if (entry.from < days_from_civil(1, 1, 1) * per_day || entry.to >= days_from_civil(10000, 1, 1) * per_day)
        return error_set(r->import->err, STATUS_MALFORMED, "the event is before the year 1 or after the year 9999");
    return add_entry(r, entry);
}

typedef enum status (*moment_visit)(struct reading *r, struct moment moment);

static enum status each_value(struct reading *r, const struct ics_property *property, moment_visit visit)
{
    enum status status = STATUS_OK;
    if (property->has_range)
        return fail_at_property(r, property, "with RANGE is not supported; split the series into two events");
    if (strchr(property->value, '/') != NULL)
        return fail_at_property(r, property, "with periods is not supported; write an event for each");
    for (const char *at = property->value; *at != '\0' && status == STATUS_OK;) {
        const size_t size = strcspn(at, ",");
        struct moment moment;
        status = read_moment(r, property, (struct bytes){at, size}, &moment);
        if (status == STATUS_OK)
            status = visit(r, moment);
        at += size + (at[size] == ',');
    }
    return status;
}

static enum status each_date(struct reading *r, const char *name, moment_visit visit)
{
    enum status status = STATUS_OK;
    for (const struct ics_property *property = NULL;
         status == STATUS_OK && (property = find(r, name, property)) != NULL;)
        status = each_value(r, property, visit);
    return status;
}

static enum status read_exceptions(struct reading *r, const struct ics_event *overrides, size_t override_count)
{
    enum status status = each_date(r, "EXDATE", add_exception);
    for (size_t i = 0; i < override_count && status == STATUS_OK; i++) {
        const struct ics_property *id = ics_find(&r->import->file, &overrides[i], "RECURRENCE-ID", NULL);
        status = strchr(id->value, ',') != NULL ? fail_at_property(r, id, "is a list; write an event for each day")
                                                : each_value(r, id, add_exception);
    }
    if (r->exceptions.size > 0)
        qsort(r->exceptions.data, r->exceptions.size / sizeof(int64_t), sizeof(int64_t), compare_keys);
    return status;
}

/* --- rules --- */

/* The value of "NAME=" in a rule; `data` is NULL if it has none. */
static struct bytes rule_part(const char *rule, const char *name)
{
    const size_t name_size = strlen(name);
    for (size_t size; *rule != '\0'; rule += size + (rule[size] == ';')) {
        size = strcspn(rule, ";");
        if (strncasecmp(rule, name, name_size) == 0)
            return (struct bytes){rule + name_size, size - name_size};
    }
    return (struct bytes){NULL, 0};
}

static bool part_is(struct bytes part, const char *word)
{
    return part.size == strlen(word) && strncasecmp(part.data, word, part.size) == 0;
}

static bool part_is_number(struct bytes part, int number)
{
    char *end;
    return part.size > 0 && strtol(part.data, &end, 10) == number && end == (const char *)part.data + part.size;
}

/* FREQ=YEARLY, and other parts only if they repeat DTSTART. */
static bool is_plain_yearly(const char *rule, int month, int day)
{
    int parts = 0;
    for (const char *at = rule; (at = strchr(at, '=')) != NULL; at++)
        parts++;
    return part_is(rule_part(rule, "FREQ="), "YEARLY") &&
           (rule_part(rule, "BYMONTHDAY=").data == NULL || rule_part(rule, "BYMONTH=").data != NULL) &&
           parts == 1 + part_is_number(rule_part(rule, "INTERVAL="), 1) + (rule_part(rule, "WKST=").data != NULL) +
                        part_is_number(rule_part(rule, "BYMONTH="), month) +
                        part_is_number(rule_part(rule, "BYMONTHDAY="), day);
}

/* False: a yearly entry would have other days than the rule, from today on. */
static bool make_yearly(const struct reading *r, const char *rule, struct ics_entry *ret)
{
    enum { LEAP_YEAR = 2000 };
    int64_t year;
    int month, day;
    civil_from_days(r->start.time.day, &year, &month, &day);
    const int64_t first = days_from_civil(LEAP_YEAR, month, day), last = first + r->length.days - 1;
    const int64_t leap_day = days_from_civil(LEAP_YEAR, 2, 29);
    const bool depends_on_leap_day = first < last && ((first <= leap_day && last >= leap_day) || last > leap_day + 364);
    const bool begins_later = days_from_civil(year - 1, month, 1) + day - 1 + r->length.days > r->import->today;
    *ret = (struct ics_entry){ENTRY_YEARLY, first, last};
    return r->is_all_day && r->exceptions.size == 0 && !depends_on_leap_day && !begins_later &&
           is_plain_yearly(rule, month, day);
}

/* The last day on which the event can start; INT64_MAX without UNTIL. */
static enum status read_until(struct reading *r, const struct ics_property *rule, int64_t *ret_day)
{
    const struct bytes text = rule_part(rule->value, "UNTIL=");
    struct ics_time until = {.day = INT64_MAX, .is_date = true};
    if (text.data != NULL && !ics_time_parse(text.data, text.size, &until))
        return fail_at_property(r, rule,
                                "has an UNTIL that is not a day such as 20271225 or a time such as 20271225T090000Z");
    if (until.is_utc && !r->is_all_day) {
        const int64_t until_s = until.day * ICS_DAY_SECONDS + until.second;
        for (until.day++; instant_of(start_on(r, until.day)) > until_s;)
            until.day--;
    } else if (until.is_utc) { /* the local midnight at the start of the last day, or the last second of that day */
        const bool is_end = until.second % 60 == 59;
        until.second += is_end;
        until.day = ics_time_day(until) - is_end;
    } else if (!until.is_date) {
        until.day -= until.second < r->start.time.second;
    }
    *ret_day = until.day;
    return STATUS_OK;
}

/* DTSTART is the first occurrence, whether the rule has it or not. */
static enum status add_rule_days(struct reading *r, const struct ics_property *rule, struct bytes days, bool is_cut)
{
    const struct bytes count = rule_part(rule->value, "COUNT=");
    const int64_t *all = days.data;
    long left = count.data != NULL ? strtol(count.data, NULL, 10) : INT32_MAX;
    bool has_older = false;
    enum status status = STATUS_OK;
    for (size_t i = 0; i < days.size / sizeof *all && left > 1 && status == STATUS_OK; i++) {
        if (all[i] <= r->start.time.day)
            continue;
        left--;
        if (all[i] + r->length.days + r->length.seconds / ICS_DAY_SECONDS < r->import->first_day)
            has_older = true;
        else
            status = add_occurrence(r, start_on(r, all[i]));
    }
    if (has_older || (is_cut && left > 1))
        note(r, NOTE_EXPANDED);
    return status;
}

static bool has_times_of_day(const char *rule)
{
    const struct bytes frequency = rule_part(rule, "FREQ=");
    return part_is(frequency, "HOURLY") || part_is(frequency, "MINUTELY") || part_is(frequency, "SECONDLY") ||
           rule_part(rule, "BYHOUR=").data != NULL || rule_part(rule, "BYMINUTE=").data != NULL ||
           rule_part(rule, "BYSECOND=").data != NULL;
}

/* libical 3.0 gives wrong days for these, without an error. NULL: the rule has none of them. */
static const char *find_unsupported(const char *rule)
{
    const struct bytes frequency = rule_part(rule, "FREQ="), days = rule_part(rule, "BYMONTHDAY=");
    const bool is_daily = part_is(frequency, "DAILY");
    if (rule_part(rule, "BYWEEKNO=").data != NULL)
        return "with BYWEEKNO is not supported; list the days in RDATE";
    if (rule_part(rule, "BYSETPOS=").data != NULL && (is_daily || part_is(frequency, "WEEKLY")))
        return "with BYSETPOS needs FREQ=MONTHLY or FREQ=YEARLY";
    if (is_daily && days.size > 0 && memchr(days.data, '-', days.size) != NULL)
        return "with a negative BYMONTHDAY needs FREQ=MONTHLY or FREQ=YEARLY";
    if (part_is(frequency, "YEARLY") && days.size > 0 && rule_part(rule, "BYMONTH=").data == NULL)
        return "with FREQ=YEARLY and BYMONTHDAY needs BYMONTH";
    return NULL;
}

static enum status expand_rule(struct reading *r, const struct ics_property *property)
{
    const struct icalendar_options *options = r->import->options;
    struct buffer days;
    int64_t until_day = 0;
    if (has_times_of_day(property->value))
        return fail_at_property(r, property,
                                "with hours, minutes or seconds is not supported; write an event for each time of day");
    const char *problem = find_unsupported(property->value);
    if (problem != NULL)
        return fail_at_property(r, property, problem);
    const struct bytes scale = rule_part(property->value, "RSCALE=");
    if (scale.data != NULL && !part_is(scale, "GREGORIAN"))
        note(r, NOTE_OTHER_SCALE);
    enum status status = read_until(r, property, &until_day);
    if (status != STATUS_OK)
        return status;
    const bool is_cut = until_day > r->import->last_day;
    const struct ics_rule rule = {property->value, options->label, property->line, r->start.time.day,
                                  is_cut ? r->import->last_day : until_day};
    r->import->line = property->line;
    buffer_init(&days, SIZE_MAX); /* one for each day since the year 1 at most */
    status = options->expand(&rule, &days, r->import->err);
    if (status == STATUS_OK && days.size == 0 && is_cut && rule.first_day <= rule.last_day)
        status =
            error_set(r->import->err, STATUS_MALFORMED, "RRULE has no day until %d years from now", ICALENDAR_YEARS);
    if (status == STATUS_OK)
        status = add_rule_days(r, property, buffer_bytes(&days), is_cut);
    buffer_deinit(&days);
    return status;
}

/* --- the event --- */

static enum status add_occurrences(struct reading *r)
{
    struct ics_entry yearly;
    bool has_start = false;
    enum status status = each_date(r, "RDATE", add_occurrence);
    for (const struct ics_property *rule = NULL; status == STATUS_OK && (rule = find(r, "RRULE", rule)) != NULL;) {
        const bool is_yearly = make_yearly(r, rule->value, &yearly);
        has_start |= is_yearly;
        status = is_yearly ? add_entry(r, yearly) : expand_rule(r, rule);
    }
    return status != STATUS_OK || has_start ? status : add_occurrence(r, r->start);
}

enum status ics_event_read(struct ics_import *import, const struct ics_event *event, const struct ics_event *overrides,
                           size_t override_count)
{
    struct reading r = {.import = import, .event = event};
    import->line = event->line;
    enum status status = check_properties(&r);
    if (status == STATUS_OK)
        status = read_start(&r);
    if (status == STATUS_OK)
        status = read_length(&r);
    if (status != STATUS_OK)
        return status;
    if (r.length.days == 0 && r.length.seconds == 0) {
        note(&r, NOTE_NO_LENGTH);
        return STATUS_OK;
    }
    buffer_init(&r.exceptions, SIZE_MAX); /* the size of the file bounds it */
    status = read_exceptions(&r, overrides, override_count);
    if (status == STATUS_OK)
        status = add_occurrences(&r);
    buffer_deinit(&r.exceptions);
    if (!r.is_all_day)
        note(&r, NOTE_TIMED);
    if (r.uses_other_zone)
        note(&r, NOTE_OTHER_ZONE);
    return status;
}
