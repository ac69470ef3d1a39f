#include "lib/crontab/systemd/calendar.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/buffer.h"
#include "lib/base/clock.h"

enum { YEAR_FIRST = 1970, YEAR_LAST = 2199, TEXT_SIZE = 1024, FROM_END_MAX = 28, MICROS = 1000000 };

enum part { SECOND, MINUTE, HOUR, DAY, MONTH, WEEKDAY, YEAR, PART_COUNT };
static const struct {
    const char *name;
    int low, high;
} parts[PART_COUNT] = {{"second", 0, 59},
                       {"minute", 0, 59},
                       {"hour", 0, 23},
                       {"day", 1, 31},
                       {"month", 1, 12},
                       {"weekday", 1, 7},
                       {"year", YEAR_FIRST, YEAR_LAST}};

static const char *const weekdays[] = {"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"};

struct reading {
    bool has[PART_COUNT][YEAR_LAST - YEAR_FIRST + 1]; /* from `low` on */
    bool counts_from_end;                             /* day 1 is the last of the month */
    bool has_fraction;
    enum part wrong;
};

/* --- reading --- */

static bool take(const char **at, const char *text)
{
    const bool is_there = strncmp(*at, text, strlen(text)) == 0;
    *at += is_there ? strlen(text) : 0;
    return is_there;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* In millionths, because seconds may have a fraction. */
static bool take_number(const char **at, enum part part, int64_t *ret)
{
    const char *begin = *at;
    for (*ret = 0; is_digit(**at) && *ret < INT32_MAX; ++*at)
        *ret = *ret * 10 + (**at - '0');
    *ret *= MICROS;
    if (part == SECOND && *at > begin && **at == '.' && is_digit((*at)[1]))
        for (int64_t unit = MICROS / 10; is_digit(*++*at); unit /= 10)
            *ret += unit * (**at - '0');
    return *at > begin && !is_digit(**at);
}

static bool take_value(const char **at, enum part part, int64_t *ret)
{
    if (!take_number(at, part, ret))
        return false;
    if (part == YEAR && *ret < INT64_C(100) * MICROS)
        *ret += (int64_t)(*ret < INT64_C(70) * MICROS ? 2000 : 1900) * MICROS;
    return true;
}

/* `last` -1: up to the end of the field, which for days from the end is day 1. */
static bool set_values(struct reading *r, enum part part, int64_t first, int64_t last, int64_t step)
{
    const bool is_from_end = part == DAY && r->counts_from_end;
    const int64_t low = (int64_t)parts[part].low * MICROS;
    const int64_t high =
        (int64_t)(is_from_end ? FROM_END_MAX : parts[part].high) * MICROS + (part == SECOND) * (MICROS - 1);
    if (last > first)
        last -= (last - first) % step;
    if (last < 0 && is_from_end) {
        last = first;
        first = first - step < low ? -1 : low + (first - low) % step;
    } else if (last < 0) {
        last = first + step > high ? -1 : high;
    }
    if (first < low || last < first || last > high)
        return false;
    r->has_fraction |= first % MICROS != 0 || (last > first && step % MICROS != 0);
    for (int64_t value = first; value <= last; value += step < MICROS ? MICROS : step)
        r->has[part][value / MICROS - parts[part].low] = true;
    return true;
}

/* 5, 5..10, 5/2 or 5..10/2 */
static bool take_item(struct reading *r, const char **at, enum part part)
{
    int64_t first, last = -1, step = MICROS;
    if (!take_value(at, part, &first) || (take(at, "..") && !take_value(at, part, &last)))
        return false;
    if (!take(at, "/"))
        return set_values(r, part, first, last < 0 ? first : last, step);
    return take_number(at, part, &step) && step > 0 && set_values(r, part, first, last, step);
}

static void set_all(struct reading *r, enum part part)
{
    memset(r->has[part], true, (size_t)(parts[part].high - parts[part].low + 1));
}

static bool take_part(struct reading *r, const char **at, enum part part)
{
    r->wrong = part;
    if (take(at, "*")) {
        r->counts_from_end &= part != DAY;
        set_all(r, part);
        return true;
    }
    while (take_item(r, at, part))
        if (!take(at, ","))
            return true;
    return false;
}

/* From 0 for Monday; -1: none. */
static int take_weekday(const char **at)
{
    const size_t size = strcspn(*at, " ,.-");
    for (int day = 0; day < 7; day++) {
        if ((size == 3 || size == strlen(weekdays[day])) && strncasecmp(*at, weekdays[day], size) == 0) {
            *at += size;
            return day;
        }
    }
    return -1;
}

static bool take_weekdays(struct reading *r, const char **at)
{
    r->wrong = WEEKDAY;
    if (is_digit(**at) || **at == '*') {
        set_all(r, WEEKDAY);
        return true;
    }
    do {
        const int first = take_weekday(at), last = take(at, "..") || take(at, "-") ? take_weekday(at) : first;
        if (first < 0 || last < first)
            return false;
        for (int day = first; day <= last; day++)
            r->has[WEEKDAY][day] = true;
    } while (take(at, ",") && **at != ' ' && **at != '\0');
    return **at == ' ' || **at == '\0';
}

static bool take_date(struct reading *r, const char **at)
{
    const size_t size = strcspn(*at, " "), first = strcspn(*at, "-~ ");
    const bool has_year = first < size && first + 1 + strcspn(*at + first + 1, "-~ ") < size;
    if (!has_year)
        set_all(r, YEAR);
    if (first == size) {
        set_all(r, MONTH);
        set_all(r, DAY);
        return true;
    }
    if ((has_year && !(take_part(r, at, YEAR) && take(at, "-"))) || !take_part(r, at, MONTH))
        return false;
    r->counts_from_end = take(at, "~");
    return (r->counts_from_end || take(at, "-")) && take_part(r, at, DAY) && (**at == ' ' || **at == '\0');
}

static bool take_time(struct reading *r, const char *at)
{
    at = *at != '\0' ? at : "0:0";
    if (!take_part(r, &at, HOUR) || !take(&at, ":") || !take_part(r, &at, MINUTE))
        return false;
    at = *at != '\0' ? at : ":0";
    return take(&at, ":") && take_part(r, &at, SECOND) && *at == '\0';
}

static bool take_all(struct reading *r, const char *at)
{
    if (!take_weekdays(r, &at))
        return false;
    at += strspn(at, " ");
    return take_date(r, &at) && take_time(r, at + strspn(at, " "));
}

static const char *without_shorthand(const char *text)
{
    static const struct {
        const char *names, *meaning;
    } words[] = {
        {" minutely ", "*:*"},
        {" hourly ", "*:0"},
        {" daily ", "0:0"},
        {" weekly ", "Mon"},
        {" monthly ", "*-1"},
        {" quarterly ", "1,4,7,10-1"},
        {" semiannually semi-annually biannually bi-annually ", "1,7-1"},
        {" yearly annually ", "1-1"},
    };
    const size_t size = strcspn(text, " ");
    for (size_t i = 0; i < sizeof words / sizeof *words && text[size] == '\0'; i++)
        for (const char *at = words[i].names; at[1] != '\0'; at = strchr(at + 1, ' '))
            if (strncasecmp(at + 1, text, size) == 0 && at[1 + size] == ' ')
                return words[i].meaning;
    return text;
}

/* A last word that begins with a letter. */
static void cut_zone(char *text, char zone[ON_CALENDAR_ZONE_SIZE])
{
    char *blank = strrchr(text, ' ');
    if (blank == NULL || (blank[1] | 0x20) < 'a' || (blank[1] | 0x20) > 'z' || strlen(blank) > ON_CALENDAR_ZONE_SIZE)
        return;
    strcpy(zone, strcasecmp(blank, " utc") == 0 ? "UTC" : blank + 1);
    while (blank > text && blank[-1] == ' ')
        blank--;
    *blank = '\0';
}

/* --- writing --- */

static int size_of(enum part part)
{
    return parts[part].high - parts[part].low + 1;
}

static int count_of(const struct reading *r, enum part part)
{
    int count = 0;
    for (int i = 0; i < size_of(part); i++)
        count += r->has[part][i];
    return count;
}

/* n if the field has each n-th value from its first on, and n divides it; otherwise 0. */
static int step_of(const struct reading *r, enum part part)
{
    const int count = count_of(r, part), step = size_of(part) / count;
    if (step * count != size_of(part) || (step > 1 && (count < 4 || part > MINUTE)))
        return 0;
    for (int i = 0; i < size_of(part); i += step)
        if (!r->has[part][i])
            return 0;
    return step;
}

static void write_value(enum part part, int index, struct buffer *out)
{
    if (part != WEEKDAY)
        return buffer_append_int(out, parts[part].low + index);
    for (int i = 0; i < 3; i++)
        buffer_append_char(out, (char)(weekdays[index][i] & ~0x20));
}

static void write_list(const struct reading *r, enum part part, struct buffer *out)
{
    const char *comma = "";
    for (int first = 0, last; first < size_of(part); first = last + 1) {
        last = first;
        if (!r->has[part][first])
            continue;
        buffer_append_string(out, comma);
        comma = ",";
        if (part == DAY && r->counts_from_end) {
            buffer_appendf(out, first > 0 ? "L-%d" : "L", first);
            continue;
        }
        while (last + 1 < size_of(part) && r->has[part][last + 1])
            last++;
        write_value(part, first, out);
        if (last > first) {
            buffer_append_char(out, last > first + 1 ? '-' : ',');
            write_value(part, last, out);
        }
    }
}

/* A star or a step in minute or hour makes a schedule run in both passes of a repeated hour, so only a timer that is
 * due in each hour gets one. */
static void write_schedule(const struct reading *r, bool is_hourly, struct buffer *out)
{
    const bool has_seconds = !r->has[SECOND][0] || count_of(r, SECOND) > 1;
    for (enum part part = has_seconds ? SECOND : MINUTE; part <= WEEKDAY; part++) {
        const int step = part == MINUTE && !is_hourly ? 0 : step_of(r, part);
        if (step > 0)
            buffer_appendf(out, step > 1 ? "*/%d" : "*", step);
        else
            write_list(r, part, out);
        buffer_append_string(out, part < WEEKDAY ? " " : "");
    }
}

static void find_years(const struct reading *r, struct on_calendar *calendar)
{
    int first = 0, last = size_of(YEAR) - 1;
    while (!r->has[YEAR][first])
        first++;
    while (!r->has[YEAR][last])
        last--;
    calendar->first_year = first > 0 ? YEAR_FIRST + first : 0;
    calendar->last_year = last < size_of(YEAR) - 1 ? YEAR_FIRST + last : 0;
    calendar->skips_years = count_of(r, YEAR) <= last - first;
}

/* "@" and the seconds since 1970 */
static enum status read_instant(const char *at, struct on_calendar *ret, struct error *err)
{
    int64_t seconds = 0;
    const size_t size = strspn(at, "0123456789");
    char time[TIME_TEXT_SIZE];
    if (size == 0 || size > 10 || at[size] != '\0')
        return error_set(err, STATUS_INVALID, "the time after \"@\" is not valid");
    for (; *at != '\0'; at++)
        seconds = seconds * 10 + (*at - '0');
    time_format(seconds * 1000, time);
    (void)snprintf(ret->schedule, sizeof ret->schedule, "@at %s", time);
    return STATUS_OK;
}

enum status on_calendar_read(const char *text, struct on_calendar *ret, struct error *err)
{
    char copy[TEXT_SIZE];
    struct reading r = {.wrong = WEEKDAY};
    struct buffer schedule;
    *ret = (struct on_calendar){.first_year = 0};
    if (strlen(text) >= sizeof copy)
        return error_set(err, STATUS_INVALID, "it has more than %d bytes", TEXT_SIZE - 1);
    strcpy(copy, text);
    cut_zone(copy, ret->zone);
    if (*copy == '@')
        return read_instant(copy + 1, ret, err);
    if (!take_all(&r, without_shorthand(copy)))
        return error_set(err, STATUS_INVALID, "the %s is not valid", parts[r.wrong].name);
    ret->is_hourly = count_of(&r, HOUR) == size_of(HOUR);
    ret->has_both_days = count_of(&r, DAY) < size_of(DAY) && count_of(&r, WEEKDAY) < size_of(WEEKDAY);
    ret->has_fraction = r.has_fraction;
    find_years(&r, ret);
    buffer_init(&schedule, sizeof ret->schedule - 1);
    write_schedule(&r, ret->is_hourly, &schedule);
    const enum status status = schedule.failed;
    if (status == STATUS_OK)
        memcpy(ret->schedule, schedule.data, schedule.size);
    buffer_deinit(&schedule);
    return status != STATUS_OK ? error_set(err, status, "out of memory") : STATUS_OK;
}
