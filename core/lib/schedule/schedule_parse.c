/* Parses schedule texts: the macros here, the cron fields in cron_parse.c. */
#include "lib/schedule/schedule_internal.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/json.h"
#include "lib/base/nearest.h"
#include "lib/schedule/moves.h"

static const struct {
    const char *name; /* in upper case */
    const char *cron; /* NULL: the macro is not short for a cron expression */
} macros[] = {
    {"@YEARLY", "0 0 1 1 *"}, {"@ANNUALLY", "0 0 1 1 *"}, {"@MONTHLY", "0 0 1 * *"},
    {"@WEEKLY", "0 0 * * 0"}, {"@DAILY", "0 0 * * *"},    {"@MIDNIGHT", "0 0 * * *"},
    {"@HOURLY", "0 * * * *"}, {"@EVERY", NULL},           {"@AT", NULL},
    {"@MANUALLY", NULL},      {"@REBOOT", NULL},          {"@AFTER", NULL},
};
enum { MACRO_COUNT = sizeof macros / sizeof macros[0] };

bool text_is(const char *text, size_t size, const char *upper_case)
{
    size_t i = 0;
    while (i < size && upper_case[i] != '\0' && ascii_upper(text[i]) == upper_case[i])
        i++;
    return i == size && upper_case[i] == '\0';
}

static bool text_begins(const char *text, size_t size, const char *upper_case)
{
    size_t length = strlen(upper_case);
    return size >= length && text_is(text, length, upper_case);
}

const char *quoted(const char *text, size_t size, char out[QUOTED_SIZE])
{
    size_t length = size > 32 ? 29 : size;
    for (size_t i = 0; i < length; i++)
        out[i] = text[i] >= ' ' && text[i] <= '~' ? text[i] : '?';
    memcpy(out + length, size > 32 ? "..." : "", size > 32 ? 4 : 1);
    return out;
}

/* The macro that the first word resembles, with or without its "@". NULL: there is none. */
static const char *nearest_macro(const char *text, size_t size)
{
    static const char *const names[] = {"yearly", "annually", "monthly", "weekly",   "daily",  "midnight", "hourly",
                                        "every",  "after",    "at",      "manually", "reboot", NULL};
    static_assert(sizeof names / sizeof *names == MACRO_COUNT + 1, "each macro can be suggested");
    char word[NEAREST_WORD_MAX + 1];
    size_t length = 0;
    for (size_t at = text[0] == '@'; at < size && length < NEAREST_WORD_MAX && text[at] != ' ' && text[at] != '\t';
         at++)
        word[length++] = text[at];
    word[length] = '\0';

    /* These only look like a macro. */
    if (text_begins(word, length, "WEEKDAY") || text_begins(word, length, "WEEKEND") || text_begins(word, length, "BI"))
        return NULL;
    return strcmp(word, "nightly") == 0 ? "daily" : nearest_word(word, names);
}

static enum status unknown_macro(const char *text, size_t size, struct error *err)
{
    char shown[QUOTED_SIZE];
    const char *nearest = nearest_macro(text, size);
    quoted(text, size, shown);
    if (nearest == NULL)
        return error_set(err, STATUS_INVALID,
                         "\"%s\" is not a known macro; there are @yearly @annually @monthly "
                         "@weekly @daily @midnight @hourly @every @after @at @manually",
                         shown);
    return error_set(err, STATUS_INVALID, "\"%s\" is not a known macro; did you mean \"@%s\"?", shown, nearest);
}

static enum status parse_interval(enum member_kind kind, const char *text, size_t size, int64_t anchor_ms,
                                  bool from_anchor, union member *ret, struct error *err)
{
    const char *name = kind == MEMBER_EVERY ? "@every" : kind == MEMBER_AFTER ? "@after" : "@reboot";
    int64_t interval_ms;
    enum status s;
    if (size == 0)
        return error_set(err, STATUS_INVALID, "%s: a duration is missing, as in \"%s 1h30m\"", name, name);
    s = duration_parse(text, size, &interval_ms, err);
    if (s != STATUS_OK)
        return error_wrap(err, "%s", name);
    if (interval_ms < SCHEDULE_EVERY_MS_MIN)
        return error_set(err, STATUS_INVALID, "%s: the shortest interval is 1s", name);
    if (interval_ms > (int64_t)SCHEDULE_EVERY_DAYS_MAX * 86400000)
        return error_set(err, STATUS_INVALID, "%s: the longest interval is 10 years (%dd)", name,
                         SCHEDULE_EVERY_DAYS_MAX);
    if (kind == MEMBER_MANUAL)
        ret->manual = (struct manual){MEMBER_MANUAL, true, interval_ms};
    else
        ret->every = (struct every){(uint8_t)kind, interval_ms, from_anchor ? anchor_ms - interval_ms : anchor_ms};
    return STATUS_OK;
}

static enum status parse_at(const char *text, size_t size, union member *ret, struct error *err)
{
    int64_t at_ms;
    enum status s;
    if (size == 0)
        return error_set(err, STATUS_INVALID, "@at: an instant is missing, as in \"@at 2027-01-01T00:00:00Z\"");
    s = time_parse(text, size, &at_ms, err);
    if (s != STATUS_OK)
        return error_wrap(err, "@at");
    if (at_ms < INSTANT_MS_MIN || at_ms > INSTANT_MS_MAX)
        return error_set(err, STATUS_INVALID, "@at: the instant is outside the years 1 to 9999");
    ret->at = (struct at){MEMBER_AT, at_ms};
    return STATUS_OK;
}

static enum status parse_macro(const char *text, size_t size, int64_t anchor_ms, struct schedule_options options,
                               union member *ret, struct error *err)
{
    size_t word = 0, rest;
    char shown[QUOTED_SIZE];
    while (word < size && text[word] != ' ' && text[word] != '\t')
        word++;
    for (rest = word; rest < size && (text[rest] == ' ' || text[rest] == '\t');)
        rest++;
    if (text_is(text, word, "@REBOOT") && !options.allows_reboot)
        return error_set(err, STATUS_INVALID, "@reboot needs a job on hosts with autonomous: true");
    if (text_is(text, word, "@REBOOT") && rest < size)
        return parse_interval(MEMBER_MANUAL, text + rest, size - rest, 0, false, ret, err);
    if (text_is(text, word, "@EVERY"))
        return parse_interval(MEMBER_EVERY, text + rest, size - rest, anchor_ms, options.from_anchor, ret, err);
    if (text_is(text, word, "@AFTER"))
        return parse_interval(MEMBER_AFTER, text + rest, size - rest, anchor_ms, options.from_anchor, ret, err);
    if (text_is(text, word, "@AT"))
        return parse_at(text + rest, size - rest, ret, err);
    for (size_t i = 0; i < MACRO_COUNT; i++) {
        if (!text_is(text, word, macros[i].name))
            continue;
        if (rest < size)
            return error_set(err, STATUS_INVALID, "%s: nothing is allowed after it", quoted(text, word, shown));
        if (macros[i].cron != NULL)
            return cron_parse(macros[i].cron, strlen(macros[i].cron), options.day_match, options.job, &ret->cron, err);
        ret->manual = (struct manual){MEMBER_MANUAL, text_is(text, word, "@REBOOT"), 0};
        return STATUS_OK;
    }
    return unknown_macro(text, word, err);
}

static bool is_iso_interval(const char *text, size_t size)
{
    size_t at = 1;
    if (size < 2 || ascii_upper(text[0]) != 'R')
        return false;
    while (at < size && text[at] >= '0' && text[at] <= '9')
        at++;
    return at < size && text[at] == '/';
}

static enum status refuse_weeks(const char *text, size_t size, struct error *err)
{
    char shown[QUOTED_SIZE];
    return error_set(err, STATUS_INVALID,
                     "\"%s\" is not a schedule; for every second week, write the first run and the period, as in "
                     "\"R/2027-03-15T18:00/P2W\"",
                     quoted(text, size, shown));
}

/* Returns what follows the macro in a suggestion, or NULL if the macro does not fit the rest of the text. */
static const char *value_of_macro(const char *macro, const char *text, size_t size)
{
    const char *blank = memchr(text, ' ', size);
    const bool has_number = blank == NULL || (blank[1] >= '0' && blank[1] <= '9');
    if (strcmp(macro, "every") == 0 || strcmp(macro, "after") == 0)
        return has_number ? " DURATION" : NULL;
    if (strcmp(macro, "at") == 0)
        return ascii_upper(text[0]) == 'A' ? " TIME" : NULL; /* "last" is near to "at" */
    return blank == NULL ? "" : NULL;                        /* "daily at 3am" is not midnight */
}

/* For a text in words, such as "daily" or "every 5m". Otherwise it keeps the error of the cron expression. */
static enum status suggest_macro(const char *text, size_t size, enum status status, struct error *err)
{
    char shown[QUOTED_SIZE];
    const char first = ascii_upper(text[0]);
    const bool is_word = first >= 'A' && first <= 'Z' && size > 1 && ascii_upper(text[1]) >= 'A';
    if (!is_word || memchr(text, '*', size) != NULL)
        return status;

    const char *macro = nearest_macro(text, size);
    const char *value = macro != NULL ? value_of_macro(macro, text, size) : NULL;
    if (value == NULL && memchr(text, ' ', size) == NULL)
        return status;
    if (value == NULL)
        return error_set(
            err, STATUS_INVALID,
            "\"%s\" is not a schedule; write a cron expression, such as \"0 9 * * MON-FRI\" for weekdays at 09:00",
            quoted(text, size, shown));
    return error_set(err, STATUS_INVALID, "\"%s\" is not a schedule; did you mean \"@%s%s\"?",
                     quoted(text, size, shown), macro, value);
}

/* Some schedulers take a zone as the last word. No cron field is "UTC", or has a capital letter after a slash. */
static bool ends_with_zone(const char *text, size_t size)
{
    char word[64];
    size_t begin = size;
    while (begin > 0 && text[begin - 1] != ' ')
        begin--;
    if (begin == 0 || size - begin >= sizeof word)
        return false;

    memcpy(word, text + begin, size - begin);
    word[size - begin] = '\0';
    return strcmp(word, "UTC") == 0 || fnmatch("[[:upper:]]*/[[:upper:]][[:lower:]]*", word, 0) == 0;
}

enum status schedule_parse_member(const char *written, const struct zone *zone, int64_t anchor_ms,
                                  struct schedule_options options, union member *ret, struct error *err)
{
    char canonical[JOB_SCHEDULE_TEXT_MAX + 1];
    const char *text = canonical;
    if (!schedule_text_canonical(written, canonical))
        return error_set(err, STATUS_INVALID, "a schedule has at most %d bytes", JOB_SCHEDULE_TEXT_MAX);
    size_t size = strlen(text);
    if (characters_check(text, size, err) != STATUS_OK)
        return STATUS_INVALID;
    while (size > 0 && (*text == ' ' || *text == '\t')) {
        text++;
        size--;
    }
    while (size > 0 && (text[size - 1] == ' ' || text[size - 1] == '\t'))
        size--;
    if (size == 0)
        return error_set(err, STATUS_INVALID, "the schedule is empty; \"@manually\" is one that never runs by itself");
    if (text_begins(text, size, "TZ=") || text_begins(text, size, "CRON_TZ="))
        return error_set(err, STATUS_INVALID, "a TZ= prefix is not supported; use the job's timezone field");
    if (text[0] != '@' && ends_with_zone(text, size))
        return error_set(err, STATUS_INVALID, "a time zone is not part of the schedule; use the job's timezone field");
    if (is_iso_interval(text, size))
        return repeat_parse(text, size, zone, &ret->repeat, err);

    const bool is_macro = text[0] == '@';
    const enum status status = is_macro ? parse_macro(text, size, anchor_ms, options, ret, err)
                                        : cron_parse(text, size, options.day_match, options.job, &ret->cron, err);
    if (status == STATUS_OK)
        return STATUS_OK;

    if (business_suggest(text, size, err))
        return STATUS_INVALID;
    if (text_means_weeks(text, size))
        return refuse_weeks(text, size, err);
    return is_macro ? status : suggest_macro(text, size, status, err);
}

/* Business days count from Monday to Friday until the schedule gets its calendars. */
static enum status prepare_business_days(struct schedule **schedule, struct error *err)
{
    if (!schedule_has_business_days(*schedule))
        return STATUS_OK;
    if (!schedule_can_move(*schedule))
        return error_set(err, STATUS_INVALID, "a job with business days has at most %d due times in a day",
                         MOVED_TIMES_PER_DAY_MAX);
    if (!schedule_set_moves(schedule, ON_EXCLUDED_SKIP, &(struct calendar_rules){.exclude_count = 0}))
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a schedule");
    return STATUS_OK;
}

enum status schedule_parse(const char *const *texts, size_t text_count, const struct zone *zone,
                           struct schedule_options options, int64_t anchor_ms, struct schedule **ret, struct error *err)
{
    struct schedule *schedule;
    assert(zone != NULL && ret != NULL && err != NULL && (texts != NULL || text_count == 0));
    if (text_count == 0)
        return error_set(err, STATUS_INVALID, "a schedule is missing; \"@manually\" is one that never runs by itself");
    if (text_count > JOB_SCHEDULES_MAX)
        return error_set(err, STATUS_INVALID, "%zu schedules; at most %d are allowed", text_count, JOB_SCHEDULES_MAX);
    if (anchor_ms < INSTANT_MS_MIN || anchor_ms > INSTANT_MS_MAX)
        return error_set(err, STATUS_INVALID, "the anchor is outside the years 1 to 9999");
    schedule = calloc(1, sizeof *schedule + text_count * sizeof(union member));
    if (schedule == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a schedule");
    schedule->zone = zone;
    schedule->count = (uint8_t)text_count;
    schedule->dst_gap = (uint8_t)options.dst_gap;
    schedule->dst_overlap = (uint8_t)options.dst_overlap;
    for (size_t i = 0; i < text_count; i++) {
        enum status s = schedule_parse_member(texts[i], zone, anchor_ms, options, &schedule->members[i], err);
        if (s == STATUS_OK && text_count > 1 && schedule->members[i].kind == MEMBER_AFTER)
            s = error_set(err, STATUS_INVALID, "@after must be the only schedule of a job");
        if (s != STATUS_OK) {
            schedule_free(schedule);
            return text_count > 1 ? error_wrap(err, "schedule %zu", i + 1) : s;
        }
    }
    const enum status status = prepare_business_days(&schedule, err);
    if (status != STATUS_OK) {
        schedule_free(schedule);
        return status;
    }
    *ret = schedule;
    return STATUS_OK;
}

void schedule_free(struct schedule *schedule)
{
    free(schedule);
}
