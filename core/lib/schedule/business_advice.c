/* Suggests the cron expression for a text such as "4th business day of the month at 18:00". */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/schedule/schedule_internal.h"

struct wish {
    int number; /* 0: the text has none */
    int hour, minute;
};

static int number_of_word(const char *word, size_t size)
{
    static const char *const words[][2] = {
        {"first", "one"}, {"second", "two"},    {"third", "three"},  {"fourth", "four"}, {"fifth", "five"},
        {"sixth", "six"}, {"seventh", "seven"}, {"eighth", "eight"}, {"ninth", "nine"},  {"tenth", "ten"}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        for (size_t form = 0; form < 2; form++)
            if (strlen(words[i][form]) == size && strncasecmp(word, words[i][form], size) == 0)
                return (int)i + 1;
    return 0;
}

/* Reads a number as a time of day, such as 18:30, 6pm or "at 6", or else as the count. Returns its end. */
static const char *take_digits(const char *at, bool follows_at, struct wish *wish)
{
    char *end = NULL;
    const long number = strtol(at, &end, 10);
    const bool has_minute = *end == ':' && isdigit((unsigned char)end[1]);
    const long minute = has_minute ? strtol(end + 1, &end, 10) : 0;

    const char *suffix = end + strspn(end, " ");
    const bool is_pm = strncasecmp(suffix, "pm", 2) == 0;
    const bool has_suffix = is_pm || strncasecmp(suffix, "am", 2) == 0;
    const bool is_time = has_minute || has_suffix || follows_at;
    if (!is_time && number <= BUSINESS_DAYS_MAX)
        wish->number = (int)number;
    if (is_time && number < 24 && minute < 60) {
        wish->hour = (int)(has_suffix ? number % 12 + (is_pm ? 12 : 0) : number);
        wish->minute = (int)minute;
    }
    return end;
}

static struct wish read_wish(const char *text)
{
    struct wish wish = {.hour = 7};
    bool follows_at = false;
    for (const char *at = text; *(at += strspn(at, " \t,-")) != '\0';) {
        const size_t size = strcspn(at, " \t,-");
        const int number = number_of_word(at, size);
        if (number != 0)
            wish.number = number;

        const char *end = isdigit((unsigned char)*at) ? take_digits(at, follows_at, &wish) : at + size;
        follows_at = text_is(at, size, "AT");
        at = end;
    }
    return wish;
}

bool business_suggest(const char *text, size_t size, struct error *err)
{
    const bool names_days = strcasestr(text, "business") != NULL || strcasestr(text, "work") != NULL;
    const bool names_last = strcasestr(text, "last") != NULL;
    const struct wish wish = read_wish(text);
    if (!names_days || (wish.number == 0 && !names_last))
        return false;

    char day[sizeof "LB-2147483647"] = "LB";
    const bool counts_back = strcasestr(text, "before") != NULL;
    const int before_last = counts_back ? wish.number : wish.number - 1; /* "second last" is one before the last */
    if (!counts_back && !names_last)
        (void)snprintf(day, sizeof day, "%dB", wish.number);
    else if (before_last > 0)
        (void)snprintf(day, sizeof day, "LB-%d", before_last);

    char shown[QUOTED_SIZE];
    (void)error_set(err, STATUS_INVALID,
                    "\"%s\" is not a schedule; for %02d:%02d on that day, write \"%d %d %s * *\", and exclude a "
                    "calendar with your holidays",
                    quoted(text, size, shown), wish.hour, wish.minute, wish.minute, wish.hour, day);
    return true;
}
