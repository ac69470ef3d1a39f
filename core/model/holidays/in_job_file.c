#include "model/holidays/in_job_file.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "lib/base/zoneinfo.h"
#include "lib/schedule/calendar.h"
#include "model/holidays/calendar.h"
#include "model/holidays/entries.h"

enum { FILES_MAX = 64, NOTES_BYTES_MAX = 4096 };

/* --- weekly entries in `days` --- */

static bool is_weekly_entry(const cJSON *entry)
{
    if (!cJSON_IsString(entry))
        return false;

    const char *word = entry->valuestring;
    auto_json cJSON *trial = cJSON_CreateObject();
    struct error ignored; /* the entry stays in `days`, whose check reports it */
    if (calendar_put_entries(trial, &(struct calendar_words){.list = &word, .count = 1}, true, &ignored) != STATUS_OK)
        return false;

    struct calendar *calendar = NULL;
    if (json_get(trial, "weekly") == NULL || calendar_parse(trial, NULL, &calendar, &ignored) != STATUS_OK)
        return false;
    calendar_free(calendar);
    return true;
}

static enum status move_weekly_entries(cJSON *calendar, struct error *err)
{
    cJSON *days = json_get(calendar, "days");
    for (cJSON *entry = cJSON_IsArray(days) ? days->child : NULL, *next = NULL; entry != NULL; entry = next) {
        next = entry->next;
        if (!is_weekly_entry(entry))
            continue;

        const char *word = entry->valuestring;
        TRY(calendar_put_entries(calendar, &(struct calendar_words){.list = &word, .count = 1}, true, err));
        cJSON_Delete(cJSON_DetachItemViaPointer(days, entry));
    }
    return STATUS_OK;
}

/* --- files --- */

const char *calendar_text_at(const cJSON *calendar, const char *key, int index)
{
    const cJSON *value = json_get(calendar, key);
    if (cJSON_IsArray(value))
        return cJSON_GetStringValue(cJSON_GetArrayItem(value, index));
    return index == 0 ? cJSON_GetStringValue(value) : NULL;
}

/* Counts the texts of a key that has one text or a list of them. */
static enum status count_texts(const cJSON *calendar, const char *key, int *ret, struct error *err)
{
    const cJSON *value = json_get(calendar, key);
    *ret = cJSON_IsArray(value) ? cJSON_GetArraySize(value) : value != NULL;
    if (*ret > FILES_MAX)
        return error_set(err, STATUS_INVALID, "%s: takes at most %d texts", key, FILES_MAX);

    for (int i = 0; i < *ret; i++)
        if (calendar_text_at(calendar, key, i) == NULL)
            return error_set(err, STATUS_INVALID, "%s: must be a text, or a list of texts", key);
    return STATUS_OK;
}

static enum status read_patterns(const cJSON *calendar, const char *key, struct holiday_patterns *ret,
                                 struct error *err)
{
    int count = 0;
    TRY(count_texts(calendar, key, &count, err));
    for (int i = 0; i < count; i++)
        if (holiday_patterns_add(ret, calendar_text_at(calendar, key, i), err) != STATUS_OK)
            return error_wrap(err, "%s", key);
    return STATUS_OK;
}

static enum status expand_gregorian(const struct ics_rule *rule, struct buffer *out_days, struct error *err)
{
    if (strcasestr(rule->text, "RSCALE=") != NULL && strcasestr(rule->text, "RSCALE=GREGORIAN") == NULL)
        return error_set(err, STATUS_INVALID, "--jobs cannot expand a rule with RSCALE; list its days in RDATE");
    return ics_rule_expand(rule, out_days, err);
}

static enum status read_file(struct command_files *files, enum holiday_reader reader, struct icalendar_options options,
                             cJSON *words, struct error *err)
{
    auto_buffer struct buffer text = {.limit = CALENDAR_FILE_SIZE_MAX + 1};
    TRY(command_files_read(files, options.label, &text, err));
    if (!calendar_file_detect(buffer_bytes(&text)))
        return error_set(err, STATUS_INVALID,
                         "%s is neither iCalendar, a table with a column \"date\", nor a list of days", options.label);

    auto_buffer struct buffer notes = {.limit = NOTES_BYTES_MAX}; /* a few lines, which only `calendar set` shows */
    options.expand = reader == HOLIDAYS_IN_COMMAND ? ics_rule_expand : expand_gregorian;
    if (reader == HOLIDAYS_IN_DAEMON)
        return calendar_file_read(buffer_bytes(&text), &options, words, &notes, err);

    ics_rule_start_timer(options.label);
    const enum status status = calendar_file_read(buffer_bytes(&text), &options, words, &notes, err);
    ics_rule_stop_timer();
    return status;
}

/* Without a zone of the calendar, a period needs an offset. The zone of this machine would differ from that in CI. */
static enum status add_words(cJSON *calendar, const cJSON *words, int64_t now_ms, struct error *err)
{
    const char *name = json_get_string(calendar, "timezone");
    struct zone_table *zones = NULL;
    const struct zone *zone = NULL;
    struct error ignored; /* the check of the calendar reports an unknown zone */
    TRY(zone_table_new((struct zone_loader){.load = zoneinfo_load}, &zones, err));
    if (name == NULL || zone_table_get(zones, name, &zone, &ignored) != STATUS_OK)
        zone = NULL;

    const enum status status = calendar_put_list(calendar, words, zone, now_ms, true, err);
    zone_table_free(zones);
    return status;
}

static enum status read_files(struct command_files *files, enum holiday_reader reader, cJSON *calendar,
                              struct holiday_selection *selection, struct error *err)
{
    int count = 0;
    TRY(count_texts(calendar, "file", &count, err));
    TRY(read_patterns(calendar, "pick", &selection->pick, err));
    TRY(read_patterns(calendar, "omit", &selection->omit, err));
    if (count == 0 && selection->pick.count + selection->omit.count > 0)
        return error_set(err, STATUS_INVALID, "pick and omit choose among the days of `file`, which is missing");
    if (count == 0)
        return STATUS_OK;

    auto_json cJSON *words = cJSON_CreateArray();
    if (words == NULL)
        return error_no_memory(err);
    struct icalendar_options options = {
        .timezone = json_get_string(calendar, "timezone"), .now_ms = clock_wall_ms(), .selection = selection};
    for (int i = 0; i < count; i++) {
        options.label = calendar_text_at(calendar, "file", i);
        if (read_file(files, reader, options, words, err) != STATUS_OK)
            return error_wrap(err, "file");
    }

    TRY(holiday_selection_check(selection, words->child != NULL, err));
    return add_words(calendar, words, options.now_ms, err) == STATUS_OK ? STATUS_OK : error_wrap(err, "file");
}

/* An entry that is added to such a key would replace its value, and hide the mistake. */
static enum status check_lists(const cJSON *calendar, struct error *err)
{
    static const char *const lists[] = {"days", "weekly", "periods"};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        const cJSON *list = json_get(calendar, lists[i]);
        if (list != NULL && !cJSON_IsNull(list) && !cJSON_IsArray(list))
            return error_set(err, STATUS_INVALID, "%s: must be a list", lists[i]);
    }
    return STATUS_OK;
}

enum status calendar_inline_files(struct command_files *files, enum holiday_reader reader, cJSON *calendar,
                                  struct error *err)
{
    const enum status shape = check_lists(calendar, err);
    if (shape != STATUS_OK)
        return json_get(calendar, "file") != NULL ? shape : STATUS_OK; /* then the check of the calendar reports it */
    TRY(move_weekly_entries(calendar, err));

    struct holiday_selection selection = {.names.limit = HOLIDAY_NAMES_BYTES_MAX};
    const enum status status = read_files(files, reader, calendar, &selection, err);
    buffer_deinit(&selection.names);
    TRY(status);

    cJSON_DeleteItemFromObjectCaseSensitive(calendar, "file");
    cJSON_DeleteItemFromObjectCaseSensitive(calendar, "pick");
    cJSON_DeleteItemFromObjectCaseSensitive(calendar, "omit");
    return STATUS_OK;
}
