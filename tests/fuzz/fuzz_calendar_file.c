/* Any file as the entries of a calendar: nothing crashes, a refusal names the file, and the server accepts what an
 * iCalendar file gives. Rules give each 400th day, because libical is not instrumented and can search without end. */
#include <string.h>

#include "check.h"
#include "model/holidays/calendar.h"
#include "model/holidays/entries.h"
#include "model/holidays/icalendar_file.h"
#include "lib/base/encoding.h"
#include "lib/schedule/calendar.h"

static enum status expand(const struct ics_rule *rule, struct buffer *out_days, struct error *err)
{
    (void)err;
    for (int64_t day = rule->first_day; day <= rule->last_day; day += 400)
        buffer_append(out_days, &day, sizeof day);
    return STATUS_OK;
}

static void check_word(const char *word)
{
    const struct calendar_words words = {.list = &word, .count = 1};
    cJSON *document = cJSON_CreateObject();
    struct calendar *calendar = NULL;
    struct error err;
    CHECK(calendar_put_entries(document, &words, false, &err) == STATUS_OK);
    CHECK(calendar_parse(document, NULL, &calendar, &err) == STATUS_OK);
    calendar_free(calendar);
    cJSON_Delete(document);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct holiday_selection selection = {.names.limit = HOLIDAY_NAMES_BYTES_MAX,
                                          .omit = {{"x"}, .count = size % 3 == 0}};
    const struct icalendar_options options = {"file", size % 2 ? "Europe/Berlin" : NULL, INT64_C(1781049600000), expand,
                                              &selection};
    const struct bytes text = {data, size};
    if (!calendar_file_detect(text))
        return 0;
    cJSON *words = cJSON_CreateArray();
    const cJSON *word;
    struct buffer notes;
    struct error err;
    buffer_init(&notes, 4096);
    if (calendar_file_read(text, &options, words, &notes, &err) != STATUS_OK)
        CHECK(strncmp(err.message, "file:", 5) == 0);
    else if (ics_file_detect(text_without_mark(data, size)))
        cJSON_ArrayForEach(word, words)
            check_word(word->valuestring);
    buffer_deinit(&notes);
    buffer_deinit(&selection.names);
    cJSON_Delete(words);
    return 0;
}
