/* Most cron expressions, and names such as @daily, mean the same in both programs. The prefix for a time zone, the
 * durations of @every, which are those of Go, and a few forms that Chronos would refuse need a conversion. */
#include "model/ofelia/schedule.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/schedule/schedule.h"
#include "lib/shell/command_uses.h"

#define SPACES " \t\r\n"
#define EVERY "@every "
#define NEVER "@manually"

enum { CRON_FIELDS = 5, MS_PER_S = 1000 };
static const double seconds_max = 1e10, rounding_s = 1e-6;

/* --- intervals --- */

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

/* --- cron expressions --- */

/* Rewrites the fields of the time that only ofelia accepts: "?", and a step that exceeds the range and so gives 0. */
static void rewrite_time_fields(char *text, bool has_seconds)
{
    static const long highest[] = {59, 59, 23};
    char *field = text;
    for (size_t i = has_seconds ? 0 : 1; i < sizeof highest / sizeof *highest; i++) {
        if (field[0] == '?')
            field[0] = '*';

        char *end = NULL;
        const long step = strncmp(field, "*/", strlen("*/")) == 0 ? strtol(field + strlen("*/"), &end, 10) : 0;
        if (step > highest[i] && end == strchr(field, ' ')) {
            field[0] = '0';
            memmove(field + 1, end, strlen(end) + 1);
        }
        field = strchr(field, ' ') + 1; /* The fields of the day follow. */
    }
}

/* Compiles an expression. Appends it in words, if `out` is not NULL. NOT_FOUND: it has no time, like 31 February. */
static enum status examine(const char *text, struct buffer *out, struct error *err)
{
    const struct schedule_options options = {.day_match = DAY_MATCH_VIXIE};
    struct zone_table *zones = NULL;
    const struct zone *zone = NULL;
    struct schedule *schedule = NULL;
    TRY(zone_table_new((struct zone_loader){.load = NULL}, &zones, err));

    enum status status = zone_table_get(zones, "UTC", &zone, err);
    if (status == STATUS_OK)
        status = schedule_parse(&text, 1, zone, options, 0, &schedule, err);
    if (status == STATUS_OK && schedule_check_reachable(schedule, 0, err) != STATUS_OK)
        status = STATUS_NOT_FOUND;
    if (status == STATUS_OK && out != NULL)
        schedule_describe(schedule, out);

    schedule_free(schedule);
    zone_table_free(zones);
    return status;
}

/* In ofelia, both day fields must match if one is a star with a step. That matters only if both are restricted. */
static bool has_day_with_step(const char *text, size_t field_count)
{
    const char *day = text, *weekday = strrchr(text, ' ') + 1;
    for (size_t i = 0; i + 3 < field_count; i++)
        day = strchr(day, ' ') + 1;

    const bool has_step = strncmp(day, "*/", strlen("*/")) == 0 || strncmp(weekday, "*/", strlen("*/")) == 0;
    const bool has_any_day = strchr("*?", day[0]) != NULL && day[1] == ' ';
    return has_step && !has_any_day && !command_is_among(weekday, " * ? ");
}

static void find_other_reading(struct ofelia_schedule *schedule)
{
    const size_t size = strlen(schedule->text);
    if (schedule->zone[0] != '\0' || size + sizeof " *" > sizeof schedule->other_reading)
        return; /* ofelia 0.3 knows no prefix. */

    struct error ignored; /* Then there is no other reading. */
    memcpy(schedule->other_reading, schedule->text, size);
    memcpy(schedule->other_reading + size, " *", sizeof " *");
    rewrite_time_fields(schedule->other_reading, true);
    if (examine(schedule->other_reading, NULL, &ignored) != STATUS_OK)
        schedule->other_reading[0] = '\0';
}

static enum status convert_expression(struct ofelia_schedule *schedule, size_t field_count, struct error *err)
{
    if (field_count == CRON_FIELDS)
        find_other_reading(schedule);
    rewrite_time_fields(schedule->text, field_count > CRON_FIELDS);

    const enum status status = examine(schedule->text, NULL, err);
    if (status == STATUS_INVALID && schedule->other_reading[0] != '\0')
        return error_wrap(err, "for the times of ofelia 0.3, write \"%s\"; five fields begin with the minute",
                          schedule->other_reading);

    if (status == STATUS_NOT_FOUND)
        memcpy(schedule->text, NEVER, sizeof NEVER);
    else
        schedule->needs_both_days = has_day_with_step(schedule->text, field_count);
    return STATUS_OK;
}

void ofelia_describe_readings(const struct ofelia_schedule *schedule, struct buffer *out)
{
    struct error ignored; /* The conversion has compiled both. */
    buffer_append_string(out, "runs as in cron, ");
    if (strcmp(schedule->text, NEVER) == 0)
        buffer_append_string(out, "never");
    else if (examine(schedule->text, out, &ignored) == STATUS_OK)
        buffer_appendf(out, " (\"0 %s\")", schedule->text);

    buffer_append_string(out, ", but in ofelia 0.3 ");
    if (examine(schedule->other_reading, out, &ignored) == STATUS_OK)
        buffer_appendf(out, " (\"%s\")", schedule->other_reading);
}

/* --- the schedule --- */

enum status ofelia_convert_schedule(const char *text, struct ofelia_schedule *ret, struct error *err)
{
    *ret = (struct ofelia_schedule){.needs_both_days = false};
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

    if (field_count == 1 && command_is_among(ret->text, " @triggered @manual @none ")) /* of the fork */
        memcpy(ret->text, NEVER, sizeof NEVER);
    if (strncmp(ret->text, EVERY, strlen(EVERY)) == 0)
        return convert_interval(ret, err);
    if (field_count == CRON_FIELDS || field_count == CRON_FIELDS + 1)
        return convert_expression(ret, field_count, err);
    return STATUS_OK;
}
