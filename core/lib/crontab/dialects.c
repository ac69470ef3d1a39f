/* The schedule of a line for readers other than a machine's cron. Cron's rules have read it before. */
#include <ctype.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/lines.h"
#include "lib/schedule/schedule.h"

#define BLANKS " \t"
#define DIGITS "0123456789"

enum { WORDS_MAX = 8, SHORT_NAME_SIZE = 3 };

static enum status refuse_size(struct cron_syntax *syntax)
{
    return error_set(&syntax->error, STATUS_INVALID, "the schedule has more than %d bytes", JOB_SCHEDULE_TEXT_MAX);
}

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

/* Asks the parser of jobs, and sets `lacks_due_time`. */
static enum status check_schedule(const char *text, enum day_match day_match, struct cron_syntax *syntax)
{
    const struct schedule_options options = {.day_match = day_match, .allows_reboot = true};
    struct error *err = &syntax->error;
    struct zone_table *zones = NULL;
    TRY(zone_table_new((struct zone_loader){.load = NULL}, &zones, err));

    struct schedule *schedule = NULL;
    const struct zone *utc;
    enum status status = zone_table_get(zones, "UTC", &utc, err);
    if (status == STATUS_OK)
        status = schedule_parse(&text, 1, utc, options, 0, &schedule, err);
    int64_t next_ms;
    if (status == STATUS_OK && strchr(text, '#') == NULL) /* a fifth Monday in February is only rare */
        syntax->lacks_due_time = !schedule_next(schedule, 0, &next_ms);
    schedule_free(schedule);
    zone_table_free(zones);
    return status;
}

static enum status read_fields(const char *const *words, uint32_t count, struct buffer *schedule,
                               struct cron_syntax *syntax)
{
    const bool names_years = count > 5;
    memset(syntax->years, false, sizeof syntax->years);
    if (names_years && !read_years(words[count - 1], syntax->years))
        return error_set(&syntax->error, STATUS_INVALID, "the last field is not a year");

    buffer_clear(schedule);
    for (uint32_t i = 0; i < count - names_years; i++) {
        buffer_append(schedule, " ", i > 0);
        append_field(words[i], schedule);
    }
    if (schedule->failed)
        return refuse_size(syntax);
    TRY(check_schedule(cron_text_of(schedule), DAY_MATCH_ANY, syntax));

    syntax->has_years = names_years && memchr(syntax->years, false, sizeof syntax->years) != NULL;
    syntax->field_count = count;
    syntax->command = words[count];
    return STATUS_OK;
}

/* The longest valid schedule wins. */
static enum status read_as_supercronic(const char *line, struct buffer *schedule, struct cron_syntax *syntax)
{
    const char *words[WORDS_MAX];
    uint32_t count = 0;
    for (const char *at = line; *at != '\0' && count < WORDS_MAX; at += strspn(at, BLANKS)) {
        words[count++] = at;
        at += strcspn(at, BLANKS);
    }
    if (count <= 5)
        return error_set(&syntax->error, STATUS_INVALID,
                         "expected five fields and a command, or NAME=value; the name of a YAML file ends with .yaml");

    enum status status = STATUS_INVALID;
    while (status != STATUS_OK && --count >= 5)
        status = read_fields(words, count, schedule, syntax);
    return status;
}

/* --- cron --- */

/* Forgets cron's reading, apart from the field that it refuses. */
static enum status replace_schedule(const struct buffer *schedule, struct cron_syntax *syntax)
{
    const char *refused = syntax->fields.refused;
    cron_fields_deinit(&syntax->fields);
    syntax->fields = (struct cron_fields){.schedule.limit = JOB_SCHEDULE_TEXT_MAX, .refused = refused};
    buffer_append_string(&syntax->fields.schedule, cron_text_of(schedule));
    return syntax->fields.schedule.failed ? refuse_size(syntax) : STATUS_OK;
}

/* The parser of jobs says why a field is wrong. It also accepts more than cron, such as "0 9 * * 5L" and @Daily. */
static enum status take_refused(struct cron_syntax *syntax)
{
    const char *written = cron_text_of(&syntax->written);
    TRY(replace_schedule(&syntax->written, syntax));
    if (strstr(written, NO_BREAK_SPACE) != NULL)
        return error_set(&syntax->error, STATUS_INVALID,
                         "the schedule has a no-break space (U+00A0); replace it with a blank");

    const enum status status = check_schedule(written, DAY_MATCH_ANY, syntax);
    if (syntax->dialect == CRON_DIALECT_LENIENT)
        return status;

    /* The parser quotes the wrong word, which may be a secret if the line has too few fields. */
    const bool has_only_fields = strchr(DIGITS "*", *written) != NULL && strpbrk(written, "=:@$\"'") == NULL;
    if (status != STATUS_OK && has_only_fields)
        return status;
    return error_set(&syntax->error, STATUS_INVALID, "the schedule is not valid for cron (%s)", syntax->fields.refused);
}

static enum status take_cron(struct cron_syntax *syntax)
{
    const struct cron_fields *fields = &syntax->fields;
    if (fields->refused != NULL)
        return take_refused(syntax);
    if (fields->never && syntax->dialect != CRON_DIALECT_LENIENT)
        return error_set(&syntax->error, STATUS_INVALID, "cron never runs this line, because a range runs backwards");
    if (fields->schedule.failed || fields->schedule.size > JOB_SCHEDULE_TEXT_MAX)
        return refuse_size(syntax);

    syntax->lacks_due_time = cron_syntax_judge_fields(fields) == CRON_OBSTACLE_NEVER;
    if (fields->never) /* A job wraps such a range around. If it cannot, it has no due time. */
        (void)check_schedule(fields->schedule.data, fields->vixie ? DAY_MATCH_VIXIE : DAY_MATCH_ANY, syntax);
    return STATUS_OK;
}

/* --- both --- */

static enum status compare(const struct cron_fields *cron, const char *of_supercronic, struct error *err)
{
    if (cron->never)
        return error_set(err, STATUS_INVALID, "a range runs backwards; write two ranges, such as 22-23,0-6");
    if (cron->has_ignored_part)
        return error_set(err, STATUS_INVALID,
                         "cron ignores a part of the schedule and reads \"%.100s\", but supercronic reads "
                         "\"%.100s\"" CRON_DIALECT_ADVICE,
                         cron_text_of(&cron->schedule), of_supercronic);
    if (cron->vixie)
        return error_set(err, STATUS_INVALID,
                         "cron runs this line if both day fields match, but supercronic if either "
                         "matches" CRON_DIALECT_ADVICE);
    return STATUS_OK;
}

enum status cron_dialect_read_schedule(const char *line, struct cron_syntax *syntax)
{
    if (syntax->dialect == CRON_DIALECT_CRON || syntax->dialect == CRON_DIALECT_LENIENT || *line == '@')
        return take_cron(syntax);

    auto_buffer struct buffer schedule = {.limit = JOB_SCHEDULE_TEXT_MAX};
    const enum status status = read_as_supercronic(line, &schedule, syntax);
    const bool may_be_of_cron = syntax->dialect == CRON_DIALECT_UNNAMED && syntax->fields.refused == NULL;
    if (status != STATUS_OK && may_be_of_cron && !syntax->fields.has_ignored_part)
        return take_cron(syntax);
    TRY(status);

    /* For cron, a further field would be the name of a program. Nobody means that. */
    if (may_be_of_cron && syntax->field_count == 5)
        TRY(compare(&syntax->fields, schedule.data, &syntax->error));
    return replace_schedule(&schedule, syntax);
}
