/* Reads the schedule of a line in both dialects, and compares the two readings. */
#include "lib/crontab/reader/timing.h"

#include <ctype.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/lines.h"
#include "lib/schedule/schedule.h"

#define BLANKS " \t"
#define DIGITS "0123456789"

enum { WORDS_MAX = 8, SHORT_NAME_SIZE = 3 };

/* --- supercronic: 7 fields are second to year, and 6 are minute to year --- */

static bool take_year(const char **at, long *ret)
{
    if (strspn(*at, DIGITS) != strlen("2000"))
        return false;
    *ret = strtol(*at, NULL, 10);
    *at += strlen("2000");
    return *ret >= CRON_YEAR_FIRST && *ret <= CRON_YEAR_LAST;
}

static bool take_year_range(const char **at, long *first, long *last)
{
    if (**at == '*' || **at == '?') {
        ++*at;
        return true;
    }
    if (!take_year(at, first))
        return false;
    if (**at == '-') {
        ++*at;
        return take_year(at, last);
    }
    if (**at != '/')
        *last = *first;
    return true;
}

static bool read_years(const char *at, bool years[CRON_YEAR_COUNT])
{
    for (;; at++) {
        long first = CRON_YEAR_FIRST, last = CRON_YEAR_LAST, step = 1;
        if (!take_year_range(&at, &first, &last))
            return false;
        if (*at == '/' && isdigit((unsigned char)at[1])) {
            step = strtol(at + 1, NULL, 10);
            at += 1 + strspn(at + 1, DIGITS);
        }
        const bool is_step = step >= 1 && step <= CRON_YEAR_LAST;
        if (!is_step || last < first)
            return false;

        for (long year = first; year <= last; year += step)
            years[year - CRON_YEAR_FIRST] = true;
        if (*at != ',')
            return strcspn(at, BLANKS) == 0;
    }
}

/* 0: the text does not begin with the long name of a month or weekday. */
static size_t size_of_long_name(const char *text)
{
    static const char *const names[] = {"january", "february",  "march",     "april",    "june",     "july",
                                        "august",  "september", "october",   "november", "december", "sunday",
                                        "monday",  "tuesday",   "wednesday", "thursday", "friday",   "saturday"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strncasecmp(text, names[i], strlen(names[i])) == 0)
            return strlen(names[i]);
    return 0;
}

/* A job's schedule takes only short names, and "?" only for days. */
static void append_field(const char *at, struct buffer *out)
{
    for (const char *end = at + strcspn(at, BLANKS); at < end && !out->failed;) {
        const size_t name_size = size_of_long_name(at);
        if (name_size > 0) {
            buffer_append(out, at, SHORT_NAME_SIZE);
            at += name_size;
        } else {
            buffer_append(out, *at == '?' ? "*" : at, 1);
            at++;
        }
    }
}

static enum status check_schedule(const char *text, bool *ret_is_never, struct error *err)
{
    struct zone_table *zones = NULL;
    TRY(zone_table_new((struct zone_loader){.load = NULL}, &zones, err));

    struct schedule *schedule = NULL;
    const struct zone *utc;
    enum status status = zone_table_get(zones, "UTC", &utc, err);
    if (status == STATUS_OK)
        status = schedule_parse(&text, 1, utc, (struct schedule_options){.allows_reboot = true}, 0, &schedule, err);
    int64_t next_ms;
    if (status == STATUS_OK && strchr(text, '#') == NULL) /* a fifth Monday in February is only rare */
        *ret_is_never = !schedule_next(schedule, 0, &next_ms);
    schedule_free(schedule);
    zone_table_free(zones);
    return status;
}

static enum status read_fields(const char *const *words, uint32_t count, struct cron_timing *ret, struct error *err)
{
    struct cron_timing timing = {.field_count = count, .command = words[count]};
    if (count > 5) {
        if (!read_years(words[--count], timing.years))
            return error_set(err, STATUS_INVALID, "the last field is not a year");
        timing.has_years = memchr(timing.years, false, sizeof timing.years) != NULL;
    }

    auto_buffer struct buffer text = {.limit = JOB_SCHEDULE_TEXT_MAX};
    for (uint32_t i = 0; i < count; i++) {
        buffer_append(&text, " ", i > 0);
        append_field(words[i], &text);
    }
    if (text.failed)
        return error_set(err, STATUS_INVALID, "the schedule has more than %d bytes", JOB_SCHEDULE_TEXT_MAX);
    TRY(check_schedule(cron_text_of(&text), &timing.is_never, err));

    memcpy(timing.schedule, cron_text_of(&text), text.size);
    *ret = timing;
    return STATUS_OK;
}

/* The longest valid schedule wins. */
static enum status read_as_supercronic(const char *line, struct cron_timing *ret, struct error *err)
{
    const char *words[WORDS_MAX];
    uint32_t count = 0;
    for (const char *at = line; *at != '\0' && count < WORDS_MAX; at += strspn(at, BLANKS)) {
        words[count++] = at;
        at += strcspn(at, BLANKS);
    }
    if (count <= 5)
        return error_set(err, STATUS_INVALID,
                         "expected five fields and a command, or NAME=value; the name of a YAML file ends with .yaml");

    enum status status = STATUS_INVALID;
    while (status != STATUS_OK && --count >= 5)
        status = read_fields(words, count, ret, err);
    return status;
}

/* --- cron --- */

static enum status set_schedule(struct bytes text, struct cron_timing *timing, struct error *err)
{
    if (text.size > JOB_SCHEDULE_TEXT_MAX)
        return error_set(err, STATUS_INVALID, "the schedule has more than %d bytes", JOB_SCHEDULE_TEXT_MAX);
    memcpy(timing->schedule, text.data, text.size);
    return STATUS_OK;
}

/* The parser of jobs says why a field is wrong. It also accepts more than cron, such as "0 9 * * 5L" and @Daily. */
static enum status take_refused(const char *line, enum cron_dialect dialect, struct cron_timing *ret, struct error *err)
{
    const char *end = line;
    for (int words = *line == '@' ? 1 : 5; words > 0; words--) {
        end += strspn(end, BLANKS);
        end += strcspn(end, BLANKS);
    }
    ret->command = end + strspn(end, BLANKS);
    TRY(set_schedule((struct bytes){line, (size_t)(end - line)}, ret, err));
    if (strstr(ret->schedule, NO_BREAK_SPACE) != NULL)
        return error_set(err, STATUS_INVALID, "the schedule has a no-break space (U+00A0); replace it with a blank");

    const enum status status = check_schedule(ret->schedule, &ret->is_never, err);
    if (dialect == CRON_DIALECT_LENIENT)
        return status;

    /* The parser quotes the wrong word, which may be a secret if the line has too few fields. */
    const bool has_only_fields = strchr(DIGITS "*", *line) != NULL && strpbrk(ret->schedule, "=:@$\"'") == NULL;
    if (status != STATUS_OK && has_only_fields)
        return status;
    return error_set(err, STATUS_INVALID, "the schedule is not valid for cron (%s)", ret->refused);
}

static enum status take_cron(const struct cron_fields *fields, const char *rest, enum cron_dialect dialect,
                             struct cron_timing *ret, struct error *err)
{
    if (fields->never && dialect != CRON_DIALECT_LENIENT)
        return error_set(err, STATUS_INVALID, "cron never runs this line, because a range runs backwards");
    if (fields->schedule.failed)
        return error_set(err, STATUS_INVALID, "the schedule has more than %d bytes", JOB_SCHEDULE_TEXT_MAX);

    *ret = (struct cron_timing){.field_count = 5,
                                .needs_both_days = fields->vixie,
                                .is_never = !fields->at_boot && !cron_reading_ever_starts(&fields->reading),
                                .command = rest + strspn(rest, BLANKS),
                                .reading = fields->reading,
                                .at_boot = fields->at_boot,
                                .is_backwards = fields->never,
                                .has_remarks = fields->remarks.size > 0};
    return set_schedule((struct bytes){cron_text_of(&fields->schedule), fields->schedule.size}, ret, err);
}

/* --- both --- */

static enum status compare(const struct cron_fields *cron, const struct cron_timing *other, struct error *err)
{
    if (cron->never)
        return error_set(err, STATUS_INVALID, "a range runs backwards; write two ranges, such as 22-23,0-6");
    if (cron->has_ignored_part)
        return error_set(err, STATUS_INVALID,
                         "cron ignores a part of the schedule and reads \"%.100s\", but supercronic reads "
                         "\"%.100s\"" CRON_DIALECT_ADVICE,
                         cron_text_of(&cron->schedule), other->schedule);
    if (cron->vixie)
        return error_set(err, STATUS_INVALID,
                         "cron runs this line if both day fields match, but supercronic if either "
                         "matches" CRON_DIALECT_ADVICE);
    return STATUS_OK;
}

enum status cron_timing_read(const char *line, enum cron_dialect dialect, struct cron_timing *ret, struct error *err)
{
    __attribute__((cleanup(cron_fields_deinit))) struct cron_fields fields = {.refused = NULL};
    const char *rest = cron_fields_read(line, &fields);
    const bool is_of_cron = dialect == CRON_DIALECT_CRON || dialect == CRON_DIALECT_LENIENT || *line == '@';
    *ret = (struct cron_timing){.field_count = 5, .command = "", .refused = fields.refused};
    if (is_of_cron && rest == NULL)
        return take_refused(line, dialect, ret, err);
    if (is_of_cron)
        return take_cron(&fields, rest, dialect, ret, err);

    const enum status status = read_as_supercronic(line, ret, err);
    if (cron_dialect_has_supercronic_lines(dialect) || rest == NULL)
        return status;
    if (status != STATUS_OK && !fields.has_ignored_part)
        return take_cron(&fields, rest, dialect, ret, err);
    TRY(status);

    /* For cron, a further field would be the name of a program. Nobody means that. */
    if (ret->field_count > 5)
        return STATUS_OK;
    return compare(&fields, ret, err);
}
