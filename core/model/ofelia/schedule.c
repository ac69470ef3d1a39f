/* Cron expressions and names such as @daily mean the same in both programs. Only the prefix for a time zone and the
 * durations of @every, which are those of Go, need a conversion. */
#include "model/ofelia/schedule.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"

#define SPACES " \t\r\n"
#define EVERY "@every "

enum { CRON_FIELDS = 5, MS_PER_S = 1000 };
static const double seconds_max = 1e10, rounding_s = 1e-6;

/* Reads a number such as 1.5, and moves *at past it. Returns a negative number if it has no digit. */
static double take_decimal(const char **at)
{
    double value = 0, divisor = 1;
    bool has_digit = false, has_point = false;
    for (; isdigit((unsigned char)**at) || (**at == '.' && !has_point); (*at)++) {
        if (**at == '.') {
            has_point = true;
            continue;
        }
        has_digit = true;
        value = value * 10 + (**at - '0');
        divisor *= has_point ? 10 : 1;
    }
    return has_digit ? value / divisor : -1;
}

/* Reads a unit, and moves *at past it. Returns its seconds, or 0 for an unknown unit. */
static double take_unit(const char **at)
{
    static const struct {
        const char *name;
        double seconds;
    } units[] = {{"ns", 1e-9}, {"us", 1e-6}, {"\xc2\xb5s", 1e-6}, {"ms", 1e-3}, {"s", 1}, {"m", 60}, {"h", 3600}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strncmp(*at, units[i].name, strlen(units[i].name)) == 0) {
            *at += strlen(units[i].name);
            return units[i].seconds;
        }
    }
    return 0;
}

/* Returns the seconds of a duration of Go, such as 1.5h or 30s1m, or a negative number for any other text. */
static double read_duration(const char *text)
{
    double seconds = 0;
    while (*text != '\0') {
        const double count = take_decimal(&text);
        const double unit = take_unit(&text);
        if (count < 0 || unit <= 0)
            return -1;
        seconds += count * unit;
    }
    return seconds;
}

/* As ofelia does, this drops the fraction of a second, and waits at least one second. */
static enum status convert_interval(struct ofelia_schedule *schedule, struct error *err)
{
    const double seconds = read_duration(schedule->text + strlen(EVERY));
    if (seconds < 0)
        return STATUS_OK; /* Chronos knows more units. */
    if (!(seconds < seconds_max))
        return error_set(err, STATUS_INVALID, "the interval is too long");

    char duration[DURATION_TEXT_SIZE];
    duration_format(seconds < 1 ? MS_PER_S : (int64_t)(seconds + rounding_s) * MS_PER_S, duration);
    (void)snprintf(schedule->text, sizeof schedule->text, EVERY "%s", duration);
    return STATUS_OK;
}

enum status ofelia_convert_schedule(const char *text, struct ofelia_schedule *ret, struct error *err)
{
    *ret = (struct ofelia_schedule){.has_five_fields = false};
    if (strlen(text) > JOB_SCHEDULE_TEXT_MAX)
        return error_set(err, STATUS_INVALID, "it has more than %d bytes", JOB_SCHEDULE_TEXT_MAX);

    text += strspn(text, SPACES);
    if (strncmp(text, "CRON_TZ=", strlen("CRON_TZ=")) == 0 || strncmp(text, "TZ=", strlen("TZ=")) == 0) {
        const char *zone = strchr(text, '=') + 1;
        text = zone + strcspn(zone, SPACES);
        memcpy(ret->zone, zone, (size_t)(text - zone));
    }

    size_t size = 0, field_count = 0;
    for (text += strspn(text, SPACES); *text != '\0'; text += strspn(text, SPACES)) {
        const size_t field_size = strcspn(text, SPACES);
        if (field_count++ > 0)
            ret->text[size++] = ' ';
        memcpy(ret->text + size, text, field_size);
        size += field_size;
        text += field_size;
    }

    ret->has_five_fields = field_count == CRON_FIELDS;
    if (strncmp(ret->text, EVERY, strlen(EVERY)) == 0)
        return convert_interval(ret, err);
    return STATUS_OK;
}
