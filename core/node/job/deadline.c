#include "node/job/deadline.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "state/deadlines/deadlines.h"

static const int64_t duration_min_ms = 1000, duration_max_ms = INT64_C(365) * 24 * 3600 * 1000;

/* "6:00" or "06:00" as the minute of the day; -1: it is neither. */
static int read_minute(const char *text)
{
    static const char digits[] = "0123456789";
    const size_t size = strspn(text, digits);
    const char *rest = text + size;
    if (size < 1 || size > 2 || rest[0] != ':' || strspn(rest + 1, digits) != 2 || rest[3] != '\0')
        return -1;
    const int hour = (size == 2 ? (text[0] - '0') * 10 : 0) + (rest[-1] - '0');
    const int minute = (rest[1] - '0') * 10 + (rest[2] - '0');
    return hour < 24 && minute < 60 ? hour * 60 + minute : -1;
}

void deadline_read(const struct fields *document, struct job_rules *rules, struct json_writer *out)
{
    const cJSON *value = field_get(document, "deadline");
    if (value == NULL)
        return;
    const char *text = cJSON_IsString(value) ? value->valuestring : "";
    const int minute = read_minute(text);
    char normal[DURATION_TEXT_SIZE];
    struct error ignored;
    int64_t ms;
    if (minute >= 0) {
        rules->deadline = deadline_of_minute(minute);
        (void)snprintf(normal, sizeof normal, "%02d:%02d", minute / 60, minute % 60);
        json_member_string(out, "deadline", normal);
    } else if (duration_parse(text, strlen(text), &ms, &ignored) == STATUS_OK && ms >= duration_min_ms &&
               ms <= duration_max_ms) {
        rules->deadline = ms;
        json_member_duration(out, "deadline", ms);
    } else {
        field_refuse(
            document, "deadline",
            "must be a time of day from \"00:00\" to \"23:59\", or a duration from 1s to 365d, such as \"2h\"");
    }
}
