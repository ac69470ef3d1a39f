#include "model/typed/lines.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/schedule/calendar.h"
#include "model/holidays/entries.h"
#include "model/typed/pairs.h"

enum { LINES_MAX = CALENDAR_DAYS_MAX + CALENDAR_WEEKLY_MAX + CALENDAR_PERIODS_MAX, QUOTED_MAX = 60 };

const char *const lines_kind_names[LINES_KIND_COUNT] = {"tags", "sets", "calendar"};

static const char blanks[] = " \t\r\n";

static void trim_end(char *text)
{
    size_t size = strlen(text);
    while (size > 0 && strchr(blanks, text[size - 1]) != NULL)
        text[--size] = '\0';
}

static enum status read_tag(const char *line, cJSON *document, struct error *err)
{
    struct pair pair = {.value = NULL};
    TRY(pair_split(line, '=', &pair, err));
    trim_end(pair.key);
    pair.value += strspn(pair.value, blanks);

    auto_json cJSON *unquoted = NULL;
    struct error ignored; /* the quote is then a part of the value */
    if (pair.value[0] == '"' && json_parse(pair.value, strlen(pair.value), &unquoted, &ignored) == STATUS_OK)
        pair.value = unquoted->valuestring;

    cJSON *tags = json_get(document, "tags");
    if (tags == NULL)
        tags = cJSON_AddObjectToObject(document, "tags");
    return pair_add(tags, &pair, err);
}

static enum status read_set(const char *line, cJSON *document, struct error *err)
{
    cJSON *each = json_get(document, "each");
    const bool is_output = set_text_is_output(line);
    if (each != NULL && (is_output || cJSON_IsString(each)))
        return error_set(err, STATUS_INVALID, "a line with an output excludes other lines");
    if (is_output)
        return cJSON_AddStringToObject(document, "each", line) != NULL ? STATUS_OK : error_no_memory(err);

    cJSON *set = NULL;
    TRY(set_text_read(line, &set, err));

    if (each == NULL)
        each = cJSON_AddArrayToObject(document, "each");
    if (cJSON_AddItemToArray(each, set))
        return STATUS_OK;
    cJSON_Delete(set);
    return error_no_memory(err);
}

/* Checks a calendar that has only this entry, so that an error belongs to its line. */
static enum status check_entry(const struct calendar_words *entry, struct error *err)
{
    auto_json cJSON *alone = cJSON_CreateObject();
    if (alone == NULL)
        return error_no_memory(err);
    TRY(calendar_put_entries(alone, entry, true, err));

    struct calendar *calendar = NULL;
    TRY(calendar_parse(alone, entry->zone, &calendar, err));
    calendar_free(calendar);
    return STATUS_OK;
}

static enum status read_calendar_entry(const struct typed_lines *lines, const char *line, cJSON *document,
                                       struct error *err)
{
    const struct calendar_words entry = {.list = &line, .count = 1, .zone = lines->zone, .now_ms = lines->now_ms};
    if (check_entry(&entry, err) != STATUS_OK)
        return error_wrap(err, "\"%.*s\"", (int)utf8_cut(line, strlen(line), QUOTED_MAX), line);
    return calendar_put_entries(document, &entry, true, err);
}

static enum status read_line(const struct typed_lines *lines, const cJSON *item, cJSON *document, struct error *err)
{
    if (!cJSON_IsString(item))
        return error_set(err, STATUS_INVALID, "must be a string");

    auto_free char *line = strdup(item->valuestring + strspn(item->valuestring, blanks));
    if (line == NULL)
        return error_no_memory(err);
    trim_end(line);

    if (line[0] == '\0')
        return STATUS_OK;
    if (lines->kind == LINES_TAGS)
        return read_tag(line, document, err);
    if (lines->kind == LINES_SETS)
        return read_set(line, document, err);
    return read_calendar_entry(lines, line, document, err);
}

enum status typed_lines_read(const struct typed_lines *lines, cJSON *document, struct error *err)
{
    if (!cJSON_IsArray(lines->list) || cJSON_GetArraySize(lines->list) > LINES_MAX)
        return error_set_field(err, STATUS_INVALID, "/lines", "must be a list of at most %d texts", LINES_MAX);

    int index = 0;
    for (const cJSON *item = lines->list->child; item != NULL; item = item->next, index++) {
        struct error refusal;
        const enum status status = read_line(lines, item, document, &refusal);
        if (status == STATUS_OK)
            continue;
        if (status == STATUS_NO_MEMORY)
            return error_no_memory(err);

        char field[ERROR_FIELD_SIZE];
        (void)snprintf(field, sizeof field, "/lines/%d", index);
        return error_set_field(err, STATUS_INVALID, field, "%s", refusal.message);
    }
    return STATUS_OK;
}
