#include "model/holidays/icalendar_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/zoneinfo.h"

#define DAY_MS (INT64_C(1000) * ICS_DAY_SECONDS)

enum { WORD_SIZE = 2 * TIME_TEXT_SIZE, CATEGORIES_SIZE = 1024 };

/* --- events --- */

/* The overrides of a UID come first. */
static int compare_events(const void *a, const void *b)
{
    const struct ics_event *x = a, *y = b;
    const int order = strcmp(x->uid, y->uid);
    if (order != 0 || x->is_override != y->is_override)
        return order != 0 ? order : y->is_override - x->is_override;
    return (x->line > y->line) - (x->line < y->line);
}

static void format_entry(const struct ics_entry *entry, char word[WORD_SIZE])
{
    char from[TIME_TEXT_SIZE], to[TIME_TEXT_SIZE];
    const int64_t unit_ms = entry->kind == ENTRY_PERIOD ? 1000 : DAY_MS;
    const int skipped = entry->kind == ENTRY_YEARLY ? (int)strlen("2027-") : 0;
    const int size = entry->kind == ENTRY_PERIOD ? TIME_TEXT_SIZE - 1 : (int)strlen("2027-12-25") - skipped;
    time_format(entry->from * unit_ms, from);
    time_format(entry->to * unit_ms, to);
    (void)snprintf(word, WORD_SIZE, "%.*s/%.*s", size, from + skipped, size, to + skipped);
    if (entry->from == entry->to)
        word[size] = '\0';
}

/* Google's calendars have no CATEGORIES, and say "Public holiday" or "Observance" in the description. */
static bool is_selected(struct ics_import *import, const struct ics_event *event)
{
    char categories[CATEGORIES_SIZE] = "";
    for (const struct ics_property *at = NULL; (at = ics_find(&import->file, event, "CATEGORIES", at)) != NULL;) {
        const size_t size = strlen(categories);
        (void)snprintf(categories + size, sizeof categories - size, "%s%s", size > 0 ? ", " : "", at->value);
    }
    return holiday_select(import->options->selection, event->name,
                          categories[0] != '\0' ? categories : event->description);
}

/* Reads a selected event, and notes its days for the list of names. */
static enum status read_event(struct ics_import *import, const struct ics_event *event,
                              const struct ics_event *overrides, size_t override_count)
{
    const size_t first = import->entries.size / sizeof(struct ics_entry);
    TRY(ics_event_read(import, event, overrides, override_count));

    const struct ics_entry *entries = (void *)import->entries.data;
    for (size_t i = first; i < import->entries.size / sizeof *entries; i++) {
        char word[WORD_SIZE];
        format_entry(&entries[i], word);
        word[strcspn(word, "T")] = '\0'; /* of a period, its first day */
        holiday_note_day(import->options->selection, word, import->options->now_ms);
    }
    return STATUS_OK;
}

/* Events with one UID. Some publishers give all their events the same one, or none. */
static enum status read_series(struct ics_import *import, const struct ics_event *events, size_t count)
{
    size_t override_count = 0;
    while (override_count < count && events[override_count].is_override)
        override_count++;

    const bool is_cancelled = override_count == count - 1 && events[override_count].is_cancelled;
    for (size_t i = 0; i < count; i++) {
        const bool takes_name_of_series = i < override_count && override_count < count && events[i].name[0] == '\0';
        if (is_cancelled || events[i].is_cancelled)
            ics_tally_add(&import->notes[NOTE_CANCELLED], events[i].line);
        else if (is_selected(import, &events[takes_name_of_series ? override_count : i]))
            TRY(read_event(import, &events[i], events, i < override_count ? 0 : override_count));
    }
    return STATUS_OK;
}

static enum status read_events(struct ics_import *import)
{
    struct ics_event *events = (void *)import->file.events.data;
    const size_t count = import->file.events.size / sizeof *events;
    enum status status = STATUS_OK;
    if (count > 0)
        qsort(events, count, sizeof *events, compare_events);
    for (size_t first = 0, end = 0; first < count && status == STATUS_OK; first = end) {
        end = first + 1;
        while (end < count && *events[first].uid != '\0' && strcmp(events[end].uid, events[first].uid) == 0)
            end++;
        status = read_series(import, events + first, end - first);
    }
    return status;
}

/* --- entries --- */

static int compare_entries(const void *a, const void *b)
{
    const struct ics_entry *x = a, *y = b;
    if (x->kind != y->kind)
        return (int)x->kind - (int)y->kind;
    return x->from != y->from ? (x->from > y->from) - (x->from < y->from) : (x->to > y->to) - (x->to < y->to);
}

static bool add_word(const struct ics_entry *entry, cJSON *words)
{
    char word[WORD_SIZE];
    format_entry(entry, word);
    return cJSON_AddItemToArray(words, cJSON_CreateString(word));
}

static enum status write_entries(struct ics_import *import, cJSON *words)
{
    struct ics_entry *entries = (void *)import->entries.data;
    const size_t count = import->entries.size / sizeof *entries;
    size_t days = 0, periods = 0;
    if (count > 0)
        qsort(entries, count, sizeof *entries, compare_entries);
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && compare_entries(&entries[i - 1], &entries[i]) == 0)
            continue;
        if (entries[i].kind == ENTRY_PERIOD ? ++periods > CALENDAR_PERIODS_MAX : ++days > CALENDAR_DAYS_MAX)
            return error_set(import->err, STATUS_TOO_LARGE,
                             "%s: a calendar has at most %d days and %d periods; export fewer events, and add weekly "
                             "ones as \"SAT,SUN\" or \"MON 22:00-23:00\"",
                             import->options->label, CALENDAR_DAYS_MAX, CALENDAR_PERIODS_MAX);
        if (!add_word(&entries[i], words))
            return error_no_memory(import->err);
    }
    return STATUS_OK;
}

/* --- notes --- */

static void write_notes(struct ics_import *import, struct buffer *out)
{
    char expanded[128], first[TIME_TEXT_SIZE], last[TIME_TEXT_SIZE];
    time_format(import->first_day * DAY_MS, first);
    time_format(import->last_day * DAY_MS, last);
    (void)snprintf(expanded, sizeof expanded,
                   "a rule is expanded only from %.10s to %.10s; import the file again before then", first, last);
    const char *const texts[NOTE_COUNT] = {
        [NOTE_EXPANDED] = expanded,
        [NOTE_OTHER_SCALE] = "the days of a rule with RSCALE are computed, and can differ from the official ones",
        [NOTE_TIMED] = "an event with a time of day covers those hours, not the whole day",
        [NOTE_OTHER_ZONE] = "a time without a known time zone counts in that of the calendar",
        [NOTE_SAME_END] = "an all-day event that ends on its first day counts as that day",
        [NOTE_NO_LENGTH] = "an event with a time of day and no length is left out",
        [NOTE_CANCELLED] = "a cancelled event is left out",
        [NOTE_OTHER_COMPONENT] = "a component that is not an event (VEVENT) is left out",
        [NOTE_OTHER_LINE] = "a line that is not a property is left out",
    };
    import->notes[NOTE_OTHER_COMPONENT] = import->file.other_components;
    import->notes[NOTE_OTHER_LINE] = import->file.other_lines;
    for (int i = 0; i < NOTE_COUNT; i++) {
        const struct ics_tally *note = &import->notes[i];
        if (note->count == 0)
            continue;
        buffer_appendf(out, "%s:%u: %s", import->options->label, note->line, texts[i]);
        if (note->count > 1)
            buffer_appendf(out, " (and %u more)", note->count - 1);
        buffer_append_char(out, '\n');
    }
}

/* --- the file --- */

/* Puts the file's name, and the line unless it is 0, before the message. */
static enum status locate(const char *label, uint32_t line, struct error *err)
{
    const struct error plain = *err;
    return line > 0 ? error_wrap(err, "%s:%u", label, line) : error_set(err, plain.code, "%s:%s", label, plain.message);
}

enum status icalendar_read(struct bytes text, const struct icalendar_options *options, cJSON *words,
                           struct buffer *out_notes, struct error *err)
{
    struct ics_import import = {.options = options, .today = options->now_ms / DAY_MS, .err = err};
    int64_t year;
    int month, day;
    civil_from_days(import.today, &year, &month, &day);
    import.first_day = days_from_civil(year - 1, 1, 1);
    import.last_day = days_from_civil(year + ICALENDAR_YEARS, 12, 31);
    if (ics_file_parse(text, &import.file, err) != STATUS_OK)
        return locate(options->label, 0, err);
    buffer_init(&import.entries, ICALENDAR_OCCURRENCES_MAX * sizeof(struct ics_entry) + 1);
    map_init(&import.own_zones);
    enum status status = zone_table_new((struct zone_loader){.load = zoneinfo_load}, &import.zones, err);
    if (status == STATUS_OK && read_events(&import) != STATUS_OK)
        status = locate(options->label, import.line, err);
    if (status == STATUS_OK)
        status = write_entries(&import, words);
    if (status == STATUS_OK)
        write_notes(&import, out_notes);
    zone_table_free(import.zones);
    ics_zones_deinit(&import);
    buffer_deinit(&import.entries);
    ics_file_deinit(&import.file);
    return status;
}
