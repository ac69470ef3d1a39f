/* Durations, numbers, times and names in the sentences of a forecast. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "node/forecast/forecast_internal.h"

enum { DAY_S = 24 * 3600, NAMES_SHOWN = 3 };

__attribute__((format(printf, 2, 3))) static const char *say(struct forecast_words *out, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(out->text, sizeof out->text, format, arguments);
    va_end(arguments);
    return out->text;
}

const char *words_duration(struct forecast_words *out, int64_t ms)
{
    const int64_t seconds = later(1, (ms + 500) / 1000), minutes = (ms + MINUTE_MS / 2) / MINUTE_MS;
    if (seconds < 90)
        return seconds == 60 ? "1 min" : say(out, "%" PRId64 " s", seconds);
    if (minutes < 60)
        return say(out, "%" PRId64 " min", minutes);
    if (ms >= 2 * DAY_MS)
        return say(out, "%" PRId64 " days", (ms + DAY_MS / 2) / DAY_MS);
    if (minutes % 60 == 0 || minutes > 10 * 60)
        return say(out, "%" PRId64 " h", (minutes + 30) / 60);
    return say(out, "%" PRId64 " h %" PRId64 " min", minutes / 60, minutes % 60);
}

const char *words_number(struct forecast_words *out, uint64_t number)
{
    if (number < 1000)
        return say(out, "%" PRIu64, number);
    return say(out, "%s,%03" PRIu64, WORDS(words_number, number / 1000), number % 1000);
}

const char *words_count(struct forecast_words *out, uint64_t count, const char *noun)
{
    return say(out, "%s %s%s", WORDS(words_number, count), noun, count == 1 ? "" : "s");
}

const char *words_clock(struct forecast_words *out, int64_t local_s)
{
    const int second = (int)(local_s % DAY_S);
    return second % 60 == 0 ? say(out, "%02d:%02d", second / 3600, second / 60 % 60)
                            : say(out, "%02d:%02d:%02d", second / 3600, second / 60 % 60, second % 60);
}

const char *words_day(struct forecast_words *out, int64_t local_s, int64_t local_now_s)
{
    static const char weekdays[] = "ThuFriSatSunMonTueWed", months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    enum { DAYS_WITHOUT_YEAR = 300 };
    const int64_t day = local_s / DAY_S, ahead = day - local_now_s / DAY_S;
    int64_t year;
    int month, day_of_month;
    if (ahead == 0 || ahead == 1)
        return ahead == 0 ? "today" : "tomorrow";
    civil_from_days(day, &year, &month, &day_of_month);
    return say(out, "on %.3s %d %.3s%s%.0d", weekdays + day % 7 * 3, day_of_month, months + (month - 1) * 3,
               ahead > DAYS_WITHOUT_YEAR ? " " : "", ahead > DAYS_WITHOUT_YEAR ? (int)year : 0);
}

const char *words_time(struct forecast_words *out, int64_t at_ms, const struct zone *zone, int64_t now_ms)
{
    const int64_t local_s = at_ms / 1000 + (zone != NULL ? zone_offset(zone, at_ms / 1000) : 0);
    const int64_t local_now_s = now_ms / 1000 + (zone != NULL ? zone_offset(zone, now_ms / 1000) : 0);
    const bool is_utc = zone == NULL || strcmp(zone_name(zone), "UTC") == 0;
    return say(out, "%s at %s %s%s%s", WORDS(words_day, local_s, local_now_s), WORDS(words_clock, local_s),
               is_utc ? "" : "(", is_utc ? "UTC" : zone_name(zone), is_utc ? "" : ")");
}

const char *words_name(const struct forecast_job *job)
{
    return job->is_visible ? job->name : "another job";
}

static uint32_t count_names(const char *names)
{
    uint32_t count = names[0] != '\0';
    for (const char *at = names; (at = strstr(at, ", ")) != NULL; at++)
        count++;
    return count;
}

void words_add_name(char names[PLACE_SIZE], uint32_t count, const char *name)
{
    const size_t size = strlen(names);
    if (count == 0 || (count < NAMES_SHOWN && count == count_names(names) && size + strlen(name) + 2 < PLACE_SIZE))
        (void)snprintf(names + size, PLACE_SIZE - size, "%s%s", size > 0 ? ", " : "", name);
}

const char *words_names(struct forecast_words *out, const char *names, uint32_t count)
{
    const uint32_t shown = count_names(names);
    return count > shown ? say(out, "%s and %s more", names, WORDS(words_number, count - shown)) : names;
}
