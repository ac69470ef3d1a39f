#include "ctl/terminal/sentence.h"

#include <ctype.h>
#include <stdio.h>

#include "ctl/client/details.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/released.h"

struct sentence_zone sentence_zone_of(const cJSON *object)
{
    return (struct sentence_zone){.job = json_get_string(object, "job_name")};
}

/* NULL: unknown, which is harmless because a time names its zone. */
static const char *find_zone(const struct invocation *invocation, struct sentence_zone zone)
{
    const bool needs_request = zone.name == NULL && zone.job != NULL && invocation->card == NULL;
    if (!needs_request)
        return zone.name;

    return job_file_zone(details_get(invocation, "jobs", zone.job, NULL));
}

/* In `form`, 0 stands for any digit. */
static bool begins_with(const char *text, const char *form)
{
    for (; *form != '\0'; text++, form++)
        if (*form == '0' ? !isdigit((unsigned char)*text) : *text != *form)
            return false;
    return true;
}

/* Returns the size of the time at the start of `text`; 0: there is none. */
static size_t read_time(const char *text, struct sentence_zone zone, int64_t *ret_ms)
{
    static const struct {
        const char *form, *suffix;
    } forms[] = {{"0000-00-00T00:00:00.000", "Z"},
                 {"0000-00-00 00:00:00", " UTC"},
                 {"0000-00-00 00:00", " UTC"},
                 {"0000-00-00 00:00:00", ""},
                 {"0000-00-00 00:00", ""}};
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const size_t digits = strlen(forms[i].form), size = digits + strlen(forms[i].suffix);
        if (!begins_with(text, forms[i].form) || !begins_with(text + digits, forms[i].suffix))
            continue;
        const bool is_local = size == digits, ends_word = strchr(" ,;:.)", text[size]) != NULL;
        if (!ends_word || (is_local && !zone.has_local_times))
            return 0;

        char copy[WHEN_LOCAL_SIZE];
        (void)snprintf(copy, sizeof copy, "%.*s%s", (int)digits, text, is_local ? "" : "Z");
        struct when_zone clock;
        when_zone_open(is_local ? zone.name : "UTC", &clock);
        struct when when;
        struct error ignored; /* The text stays as it is. */
        const enum status status = when_parse(copy, clock.zone, 0, WHEN_PAST, &when, &ignored);
        when_zone_close(&clock);
        if (status != STATUS_OK)
            return 0;

        *ret_ms = when.at_ms;
        return size;
    }
    return 0;
}

/* An apostrophe, as in "the job's", begins no quotation. */
static bool ends_own_words(const char *word, size_t size, const char *end)
{
    if (begins_with(word, "--") || released_introduces_error(word))
        return true;
    for (const char *at = word; at < word + size; at++) {
        const bool follows_letter = at > word && isalnum((unsigned char)at[-1]);
        if (!follows_letter && (strchr("\"'`", *at) != NULL || wrap_begins_command(at, end)))
            return true;
    }
    return false;
}

const char *sentence_reword(const struct invocation *invocation, const char *text, struct sentence_zone zone,
                            struct buffer *room)
{
    if (!invocation->for_people || text == NULL)
        return text;

    buffer_clear(room);
    const char *at = text, *end = text + strlen(text);
    while (at < end) {
        int64_t at_ms = 0;
        const char *time = released_after_preposition(at);
        if (time != NULL && read_time(time, zone, &at_ms) > 0)
            at = time; /* not "created at today" */
        const size_t time_size = read_time(at, zone, &at_ms);
        if (time_size > 0) {
            say_time(invocation, at_ms, find_zone(invocation, zone), room);
            at += time_size;
            if (at[0] == ' ' && at[1] != '(')
                buffer_append_char(room, ','); /* "until today 04:05 UTC, in 5m, for db-1" */
        }

        size_t size = strcspn(at, " ");
        if (ends_own_words(at, size, end))
            break;
        size += strspn(at + size, " ");
        buffer_append(room, at, size);
        at += size;
    }
    buffer_append_string(room, at);
    return room->failed == STATUS_OK && room->size > 0 ? room->data : text;
}
