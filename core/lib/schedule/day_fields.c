/* Compares the days of day_match "any" with those of cron(8). */
#include "lib/schedule/schedule_internal.h"

#include <string.h>

#include "lib/base/limits.h"

enum { NTH_MAX = 8, NTH_TEXT_SIZE = NTH_MAX * sizeof "SUN#1", EXPRESSION_MAX = JOB_SCHEDULE_TEXT_MAX + NTH_TEXT_SIZE };

/* Whether both have the same days in every possible month. */
static bool has_same_days(const struct cron *a, const struct cron *b)
{
    for (int month = 1; month <= 12; month++) {
        if ((a->months >> month & 1) == 0)
            continue;
        int longest = month_length(2000, month);
        for (int length = month == 2 ? 28 : longest; length <= longest; length++) {
            for (int weekday = 0; weekday < 7; weekday++)
                if (cron_month_days(a, length, weekday) != cron_month_days(b, length, weekday))
                    return false;
        }
    }
    return true;
}

/* "SUN#1,SUN#2": the weekdays of `cron`, in the weeks of the month whose first day it has. False: too many. */
static bool write_nth(const struct cron *cron, char out[NTH_TEXT_SIZE])
{
    static const char names[7][4] = {"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"};
    size_t size = 0;
    out[0] = '\0';
    for (int bit = 0; bit < 5 * 7; bit++) {
        int week = bit / 7, weekday = bit % 7;
        if ((cron->days >> (1 + 7 * week) & 1) == 0 || (cron->weekdays >> weekday & 1) == 0)
            continue;
        if (size + sizeof "SUN#1" > NTH_TEXT_SIZE)
            return false;
        if (size > 0)
            out[size++] = ',';
        memcpy(out + size, names[weekday], 3);
        out[size + 3] = '#';
        out[size + 4] = (char)('1' + week);
        size += 5;
        out[size] = '\0';
    }
    return size > 0;
}

/* Writes `text` with other day fields; NULL keeps a field. */
static void write_expression(const char *text, const char *day, const char *weekday, struct buffer *out)
{
    const char *words[FIELD_COUNT];
    size_t sizes[FIELD_COUNT], count = 0;
    for (text += strspn(text, " \t"); *text != '\0' && count < FIELD_COUNT; text += strspn(text, " \t")) {
        words[count] = text;
        sizes[count++] = strcspn(text, " \t");
        text += sizes[count - 1];
    }
    buffer_clear(out);
    for (size_t i = 0; i < count; i++) {
        const char *other = i == count - 3 ? day : i == count - 1 ? weekday : NULL;
        buffer_append_string(out, i > 0 ? " " : "");
        buffer_append(out, other != NULL ? other : words[i], other != NULL ? strlen(other) : sizes[i]);
    }
}

/* Finds an expression that has the days of `cron` with every day_match. */
static bool find_expression(const char *text, const struct cron *cron, struct buffer *out)
{
    char nth[NTH_TEXT_SIZE];
    const char *const tries[][2] = {{NULL, "*"}, {"*", NULL}, {"*", write_nth(cron, nth) ? nth : NULL}};
    for (size_t i = 0; i < sizeof tries / sizeof tries[0]; i++) {
        struct cron found;
        struct error err;
        write_expression(text, tries[i][0], tries[i][1], out);
        if (out->failed == STATUS_OK &&
            cron_parse(out->data, out->size, DAY_MATCH_ANY, NULL, &found, &err) == STATUS_OK &&
            has_same_days(&found, cron))
            return true;
    }
    return false;
}

/* Only a day field such as "*,5", a star with something behind it, has other days with day_match "any" than with
 * "vixie". */
static bool has_restricted_star(const char *text)
{
    for (; *text != '\0'; text++)
        if ((*text == '*' || *text == '?') && text[1] != '\0' && text[1] != ' ' && text[1] != '\t')
            return true;
    return false;
}

void schedule_compare_days(const char *text, struct buffer *out)
{
    struct cron any, vixie, none;
    struct buffer expression;
    struct error err;
    size_t size = strlen(text);
    if (!has_restricted_star(text) || cron_parse(text, size, DAY_MATCH_ANY, NULL, &any, &err) != STATUS_OK ||
        cron_parse(text, size, DAY_MATCH_VIXIE, NULL, &vixie, &err) != STATUS_OK || has_same_days(&any, &vixie))
        return;
    none = vixie;
    none.days = none.weekdays = 0;
    none.days_from_last = none.nearest_weekdays = 0;
    none.nth_weekdays = 0;
    buffer_init(&expression, EXPRESSION_MAX);
    buffer_appendf(out,
                   "\"%s\" runs on days that match one of the day fields; cron asks for both, since one begins with "
                   "\"*\"",
                   text);
    if (has_same_days(&vixie, &none))
        buffer_append_string(out, ", and so never runs it. Set day_match to \"any\" to keep these days");
    else if (find_expression(text, &vixie, &expression))
        buffer_appendf(out,
                       ". For cron's days write \"%s\" or set day_match to \"vixie\"; to keep these days set it to "
                       "\"any\"",
                       expression.data);
    else
        buffer_append_string(out, ". For cron's days set day_match to \"vixie\"; to keep these days set it to \"any\"");
    buffer_deinit(&expression);
}
