#include "ctl/terminal/people.h"

#include <stdlib.h>
#include <unistd.h>

#include "ctl/terminal/screen.h"
#include "ctl/terminal/show.h"
#include "lib/base/clock.h"
#include "lib/base/id.h"

enum { DAY_S = 86400, WEEK_DAYS = 7, WIDTH_MIN = 40 };

enum status people_choose(struct people_streams *ret, struct error *err)
{
    const char *layout = getenv("CHRONOSCTL_LAYOUT");
    if (layout == NULL || *layout == '\0') {
        ret->output = isatty(STDOUT_FILENO) == 1;
        ret->errors = ret->output && isatty(STDERR_FILENO) == 1;
        return STATUS_OK;
    }

    ret->output = ret->errors = strcmp(layout, "people") == 0;
    if (!ret->output && strcmp(layout, "plain") != 0)
        return error_set(err, STATUS_INVALID, "CHRONOSCTL_LAYOUT is \"%.40s\"; use people or plain", layout);
    return STATUS_OK;
}

size_t people_width(void)
{
    unsigned rows, columns;
    screen_measure(&rows, &columns);
    return columns > WIDTH_MIN ? columns : WIDTH_MIN;
}

/* --- times --- */

static int64_t local_seconds(int64_t unix_ms, const struct zone *zone)
{
    return unix_ms / 1000 + (zone != NULL ? zone_offset(zone, unix_ms / 1000) : 0);
}

static void append_clock(struct buffer *out, int64_t local_s, int64_t now_s, const char *for_today, bool has_seconds)
{
    static const char *const weekdays[WEEK_DAYS] = {"Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"}; /* from 1970 */
    const int64_t day = local_s / DAY_S, today = now_s / DAY_S;
    char text[TIME_TEXT_SIZE];
    time_format(local_s * 1000, text);

    if (day == today)
        buffer_append_string(out, for_today);
    else if (day >= 0 && llabs(day - today) < WEEK_DAYS)
        buffer_appendf(out, "%s ", weekdays[day % WEEK_DAYS]);
    else
        buffer_appendf(out, "%.*s ", (int)strlen("2027-03-01"), text);
    buffer_append(out, text + strlen("2027-03-01T"), strlen(has_seconds ? "04:00:30" : "04:00"));
}

void people_append_clock(struct buffer *out, int64_t at_ms, int64_t now_ms, const struct zone *zone)
{
    /* A schedule or a user has chosen a time without milliseconds, so its seconds matter. */
    const int64_t local_s = local_seconds(at_ms, zone);
    const bool has_chosen_seconds = at_ms % 1000 == 0 && local_s % 60 != 0;
    append_clock(out, local_s, local_seconds(now_ms, zone), "today ", has_chosen_seconds);
}

void people_append_seconds(struct buffer *out, int64_t at_ms, int64_t now_ms, const struct zone *zone)
{
    append_clock(out, local_seconds(at_ms, zone), local_seconds(now_ms, zone), "", true);
}

void people_append_distance(struct buffer *out, int64_t at_ms, int64_t now_ms)
{
    char text[RELATIVE_TEXT_SIZE];
    show_distance(at_ms, now_ms, text);
    buffer_append_string(out, text);
}

/* --- ids --- */

/* Runs that were due together differ only in the last characters, so a prefix would not do. Problems keep
 * their whole ids: those of jobs that fail together have the same end. */
const char *people_short_id(const char *text)
{
    static const char *const prefixes[] = {"exec_", "pause_"};
    struct id id;
    for (size_t i = 0; text != NULL && i < sizeof prefixes / sizeof *prefixes; i++)
        if (id_parse(prefixes[i], text, strlen(text), &id))
            return text + strlen(text) - SHORT_ID_SIZE;
    return text;
}

bool people_may_be_short_id(const char *text)
{
    return strlen(text) == SHORT_ID_SIZE && strspn(text, "0123456789abcdefghjkmnpqrstvwxyz") == SHORT_ID_SIZE;
}
