#include "log_cursor.h"

#include <string.h>

enum { SECOND_NS = 1000000000, TIME_SIZE_MAX = 35 };

/* Reads `count` digits, and then the character `after` unless that is 0. */
static bool take_number(const char **text, int count, char after, int64_t *ret)
{
    *ret = 0;
    for (int i = 0; i < count; i++, (*text)++) {
        if (**text < '0' || **text > '9') {
            return false;
        }
        *ret = *ret * 10 + (**text - '0');
    }
    return after == '\0' || *(*text)++ == after;
}

static int64_t days_since_1970(int64_t year, int64_t month, int64_t day)
{
    year -= month <= 2; /* the year begins in March, so the leap day is its last */
    month += month <= 2 ? 9 : -3;
    return year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 719469;
}

/* RFC 3339, in the time zone of the kubelet. */
static bool parse_time(const char *text, int64_t *ret_ns)
{
    int64_t year, month, day, hour, minute, second, ns = 0, zone_hours = 0, zone_minutes = 0;

    if (!take_number(&text, 4, '-', &year) || !take_number(&text, 2, '-', &month) ||
        !take_number(&text, 2, 'T', &day) || !take_number(&text, 2, ':', &hour) ||
        !take_number(&text, 2, ':', &minute) || !take_number(&text, 2, '\0', &second) || year < 1900 || year > 2200) {
        return false;
    }
    if (*text == '.') {
        text++;
        for (int64_t unit = SECOND_NS / 10; *text >= '0' && *text <= '9'; unit /= 10) {
            ns += unit * (*text++ - '0');
        }
    }
    char zone = *text++;
    if (zone != 'Z' && ((zone != '+' && zone != '-') || !take_number(&text, 2, ':', &zone_hours) ||
                        !take_number(&text, 2, '\0', &zone_minutes))) {
        return false;
    }
    minute += (zone == '-' ? 1 : -1) * (zone_hours * 60 + zone_minutes);
    *ret_ns = (((days_since_1970(year, month, day) * 24 + hour) * 60 + minute) * 60 + second) * SECOND_NS + ns;
    return *text == '\0';
}

int64_t log_cursor_begin(struct log_cursor *cursor)
{
    int64_t since = cursor->oldest_ns / SECOND_NS - LOG_OVERLAP_S;

    cursor->is_seeking = cursor->has_anchor;
    cursor->is_in_line = cursor->is_head_over = false;
    cursor->skip_size = cursor->head_size = 0;
    return cursor->has_anchor && since > 0 ? since : 0;
}

static void begin_line(struct log_cursor *cursor, int64_t time_ns, bool *has_gap)
{
    cursor->is_in_line = true;
    cursor->head_size = 0;
    if (!cursor->has_anchor || time_ns > cursor->anchor_ns) {
        *has_gap |= cursor->is_seeking;
        cursor->has_anchor = true;
        cursor->is_seeking = false;
        cursor->anchor_ns = cursor->oldest_ns = time_ns;
        cursor->passed_size = cursor->skip_size = 0;
    } else if (cursor->is_seeking && time_ns == cursor->anchor_ns) {
        cursor->is_seeking = false;
        cursor->skip_size = cursor->passed_size;
    } else if (!cursor->is_seeking && time_ns < cursor->oldest_ns) {
        cursor->oldest_ns = time_ns;
    }
}

static void take_head(struct log_cursor *cursor, char c, bool *has_gap)
{
    int64_t time_ns;

    if (cursor->is_head_over) { /* before the anchor it is the rest of a long line that began before sinceTime */
        *has_gap |= !cursor->is_seeking && cursor->skip_size == 0;
        cursor->is_head_over = false;
        cursor->head_size = 0;
    }
    cursor->head[cursor->head_size] = '\0';
    if (c == ' ' && cursor->head_size <= TIME_SIZE_MAX && parse_time(cursor->head, &time_ns)) {
        begin_line(cursor, time_ns, has_gap);
    } else if (c == '\n') {
        cursor->is_head_over = true;
    } else if (cursor->head_size < sizeof(cursor->head) - 1) {
        cursor->head[cursor->head_size++] = c >= ' ' && c < 0x7f ? c : '?';
        cursor->head[cursor->head_size] = '\0';
    }
}

size_t log_cursor_read(struct log_cursor *cursor, char *data, size_t size, bool *has_gap)
{
    size_t new_size = 0;

    for (size_t at = 0; at < size;) {
        if (!cursor->is_in_line) {
            take_head(cursor, data[at++], has_gap);
            continue;
        }
        const char *newline = memchr(data + at, '\n', size - at);
        size_t part = newline != NULL ? (size_t)(newline - data) + 1 - at : size - at;
        if (!cursor->is_seeking) {
            size_t skipped = cursor->skip_size < part ? (size_t)cursor->skip_size : part;

            memmove(data + new_size, data + at + skipped, part - skipped);
            new_size += part - skipped;
            cursor->passed_size += part - skipped;
            cursor->skip_size -= skipped;
        }
        cursor->is_in_line = newline == NULL;
        at += part;
    }
    return new_size;
}

const char *log_cursor_complaint(const struct log_cursor *cursor)
{
    return cursor->head_size > 0 ? cursor->head : NULL;
}
