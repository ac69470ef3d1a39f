/* The line is valid for Chronos, so these rules only look for the forms that BusyBox reads in another way. */
#include "lib/crontab/standalone/busybox.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/crontab/fields.h"
#include "lib/shell/script.h"

#define BLANKS " \t"
#define UNREADABLE "BusyBox's crond does not understand this schedule, so it runs the line at other times or never"

enum field { MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELD_COUNT };
enum { NAME_SIZE = 3, SECOND_SUNDAY = 7, ALL_WEEKDAYS = 0x7f };

/* An element of a list. A name has the value -1. */
struct range {
    long first, last, step;
    bool is_star, is_single;
};

static long take_value(const char **at)
{
    if (strspn(*at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") >= NAME_SIZE) {
        *at += NAME_SIZE;
        return -1;
    }

    const long value = strtol(*at, NULL, 10);
    *at += strspn(*at, "0123456789");
    return value;
}

static struct range take_range(const char **at)
{
    struct range range = {.is_star = **at == '*'};
    if (range.is_star)
        ++*at;
    else
        range.first = range.last = take_value(at);

    range.is_single = !range.is_star && **at != '-';
    if (**at == '-') {
        ++*at;
        range.last = take_value(at);
    }
    if (**at == '/') {
        ++*at;
        range.step = take_value(at);
    }
    return range;
}

static const char *compare_range(enum field field, struct range range)
{
    if (range.is_single && range.step > 0)
        return "BusyBox's crond ignores a step after a single value, but Chronos repeats the line; remove the step to keep the times";

    const bool skips_days = field == DAY && range.step > 1;
    if (skips_days && range.is_star)
        return "BusyBox's crond counts a step of days from 0, but Chronos from 1; to keep the days, write */2 as 2-31/2, */3 as 3-31/3, and so on";
    if (skips_days && range.last < range.first)
        return "BusyBox's crond counts a day 0 in this range; list the days";

    const bool is_whole_week = (range.first == 0 || range.first == 1) && range.step <= 1;
    const bool ends_with_seven = field == WEEKDAY && range.last == SECOND_SUNDAY;
    if (ends_with_seven && !is_whole_week)
        return "BusyBox's crond reads the weekday 7 as every day, but Chronos as Sunday; write 0 or *";
    return NULL;
}

/* BusyBox ignores a day field that has all values, however it is written. */
static bool has_full_day_field(const char *line, const char *const fields[FIELD_COUNT])
{
    for (enum field field = DAY; field <= WEEKDAY; field += WEEKDAY - DAY)
        if (fields[field][0] == '*' && isblank((unsigned char)fields[field][1]))
            return false;

    __attribute__((cleanup(cron_fields_deinit))) struct cron_fields cron = {.refused = NULL};
    if (cron_fields_read(line, &cron) == NULL)
        return false;

    const bool has_all_days = fields[DAY][0] == '*'; /* a larger step than 1 has its own warning */
    const bool has_all_weekdays = (cron.reading.weekdays & ALL_WEEKDAYS) == ALL_WEEKDAYS;
    return has_all_days != has_all_weekdays;
}

const char *busybox_compare_schedule(const struct cron_syntax *syntax)
{
    const char *line = syntax->text.data;
    if (*line == '@')
        return NULL;
    if (syntax->field_count > FIELD_COUNT)
        return UNREADABLE;

    const char *fields[FIELD_COUNT], *at = line;
    for (enum field field = MINUTE; field < FIELD_COUNT; field++) {
        fields[field] = at;
        for (bool has_more = true; has_more; at += has_more) {
            const char *difference = compare_range(field, take_range(&at));
            if (difference != NULL)
                return difference;
            has_more = *at == ',';
        }
        if (!isblank((unsigned char)*at))
            return UNREADABLE;
        at += strspn(at, BLANKS);
    }

    if (!syntax->fields.vixie && has_full_day_field(line, fields))
        return "BusyBox's crond ignores the day field that has all values, but Chronos runs the line every day; write * in that field";
    return NULL;
}

const char *busybox_compare_command(const struct cron_syntax *syntax)
{
    const char *line = syntax->text.data, *command = syntax->command, *mark = strchr(command, '#');
    if (line[strlen(line) - 1] == '\\')
        return "unlike cron and Chronos, BusyBox's crond continues a line after a backslash; join the lines";
    if (mark == NULL || *line == '@')
        return NULL;

    auto_script struct script before;
    script_read_range(command, mark, &before);
    const bool is_comment = isblank((unsigned char)mark[-1]) && before.state == SCRIPT_VALID;
    return is_comment ? NULL : "BusyBox's crond ends the command at #, but Chronos runs all of it";
}
