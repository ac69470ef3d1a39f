/* Checks for cron expressions that are due more often than their author has meant. They read the text and not the
 * compiled schedule, because the spelling shows the intent: "0-59 2 * * *" is no mistake. */
#include <stdio.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "lib/schedule/schedule.h"
#include "model/mistakes/checks.h"

enum { SECOND, MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELDS };

struct expression {
    char text[JOB_SCHEDULE_TEXT_MAX + 1];
    const char *fields[FIELDS]; /* the second may be NULL */
};

/* False: it is no cron expression. */
static bool split(const char *text, struct expression *ret)
{
    if (text == NULL || text[0] == '@')
        return false;
    const size_t size = strnlen(text, JOB_SCHEDULE_TEXT_MAX);
    memcpy(ret->text, text, size);
    ret->text[size] = '\0';

    const char *words[FIELDS + 1];
    size_t count = 0;
    for (char *at = ret->text; *at != '\0' && count <= FIELDS; at++) {
        if (*at == ' ' || *at == '\t')
            *at = '\0';
        else if (at == ret->text || at[-1] == '\0')
            words[count++] = at;
    }
    if (count != FIELDS && count != FIELDS - 1)
        return false;

    ret->fields[SECOND] = NULL;
    memcpy(ret->fields + FIELDS - count, words, count * sizeof *words);
    return true;
}

static void write_fix(const struct expression *expression, struct mistake *out)
{
    for (int i = 0; i < FIELDS; i++)
        if (expression->fields[i] != NULL)
            buffer_appendf(&out->fix, "%s%s", expression->fields[i], i < WEEKDAY ? " " : "");
}

static bool check_each(const struct review *review, bool (*check)(struct expression *, struct mistake *),
                       struct mistake *out)
{
    const cJSON *schedule = json_get(review->job->input, "schedule"), *text;
    JOB_FILE_EACH_REFERENCE(text, schedule) {
        struct expression expression;
        if (split(cJSON_GetStringValue(text), &expression) && check(&expression, out))
            return true;
    }
    return false;
}

static bool is_any(const char *field)
{
    return strcmp(field, "*") == 0 || strcmp(field, "?") == 0;
}

/* A range such as 9-17 is a window, in which a job may well run each minute. */
static bool has_single_values(const char *field)
{
    return !is_any(field) && (strchr(field, '-') == NULL || strchr(field, '/') != NULL);
}

static bool has_single_days(const struct expression *expression)
{
    return has_single_values(expression->fields[DAY]) && strcmp(expression->fields[DAY], "*/1") != 0;
}

static bool check_minute(struct expression *expression, struct mistake *out)
{
    const char **fields = expression->fields;
    const bool has_seconds = fields[SECOND] != NULL && strcmp(fields[SECOND], "0") != 0;
    if (!is_any(fields[MINUTE]) || has_seconds)
        return false;

    const bool has_one_weekday = has_single_values(fields[WEEKDAY]) && strpbrk(fields[WEEKDAY], ",/") == NULL;
    if (is_any(fields[HOUR]) && (has_single_days(expression) || has_one_weekday))
        fields[HOUR] = "0";
    if (!has_single_values(fields[HOUR]))
        return false;

    fields[MINUTE] = "0";
    write_fix(expression, out);
    return true;
}

static bool check_hour(struct expression *expression, struct mistake *out)
{
    const char **fields = expression->fields;
    const bool has_one_minute = strpbrk(fields[MINUTE], "*?,-/") == NULL;
    if (!has_one_minute || !is_any(fields[HOUR]) || !has_single_days(expression))
        return false;

    fields[HOUR] = "0";
    write_fix(expression, out);
    return true;
}

static bool check_days(struct expression *expression, struct mistake *out)
{
    static const char *const weeks[] = {"1-7", "8-14", "15-21", "22-28"};
    const char **fields = expression->fields;

    /* schedule_compare_days covers a star with a step. */
    if (strchr("*?", fields[DAY][0]) != NULL || strchr("*?", fields[WEEKDAY][0]) != NULL)
        return false;
    if (strcmp(fields[DAY], "1-31") == 0 && command_is_among(fields[WEEKDAY], " 0-6 0-7 1-7 "))
        return false;

    const bool has_one_weekday = strpbrk(fields[WEEKDAY], ",-/#Ll") == NULL && fields[WEEKDAY][0] != 'H';
    for (size_t i = 0; i < sizeof weeks / sizeof *weeks && has_one_weekday; i++) {
        if (strcmp(fields[DAY], weeks[i]) != 0)
            continue;
        fields[DAY] = "*";
        write_fix(expression, out);
        buffer_appendf(&out->fix, "#%zu", i + 1);
    }
    return true;
}

bool mistake_is_due_each_minute(const struct review *review)
{
    const cJSON *schedule = json_get(review->job->input, "schedule"), *item;
    JOB_FILE_EACH_REFERENCE(item, schedule) {
        const char *text = cJSON_IsString(item) ? item->valuestring : "";
        if (strcmp(text, "@every 1m") == 0 || strcmp(text, "@every 60s") == 0)
            return true;

        struct expression expression;
        if (split(text, &expression) && command_is_among(expression.fields[MINUTE], " * */1 0/1 0-59 "))
            return true;
    }
    return false;
}

bool finds_every_minute(const struct review *review, struct mistake *out)
{
    return check_each(review, check_minute, out);
}

bool finds_every_hour(const struct review *review, struct mistake *out)
{
    return check_each(review, check_hour, out);
}

bool finds_either_day(const struct review *review, struct mistake *out)
{
    const struct mistakes_job *job = review->job;
    if (job->spec->day_match == DAY_MATCH_ALL)
        return false;

    /* Each stored job has day_match, so in an edit of the schedule, the value shows no intent. */
    const cJSON *before = json_get(job->stored, "schedule");
    const bool is_edited = before != NULL && !cJSON_Compare(before, json_get(job->input, "schedule"), true);
    if (json_has_string(job->input, "day_match", "any") && !is_edited)
        return false;
    const bool is_found = check_each(review, check_days, out);
    if (review->shell.is_line)
        mistake_only_explain("to require both, move the job to a YAML file and set day_match there", out);
    return is_found;
}

/* Whether the field is one day with a step that passes the end of the week, as "FRI/2" does. "MON/2" is three days. */
static bool steps_beyond_week(const char *field)
{
    static const char *const names[] = {"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"};
    enum { WEEK_DAYS = sizeof names / sizeof *names };
    const char *slash = strchr(field, '/');
    if (slash == NULL || strpbrk(field, ",-*?") != NULL)
        return false;

    const long step = strtol(slash + 1, NULL, 10);
    for (long day = 0; day < WEEK_DAYS; day++) {
        const bool is_number = slash == field + 1 && (field[0] - '0') % WEEK_DAYS == day && field[0] <= '7';
        if (is_number || strncasecmp(field, names[day], strlen(names[day])) == 0)
            return step > 1 && day + step >= WEEK_DAYS;
    }
    return false;
}

/* The advice of lib/schedule has the interval, because it knows the next due time. */
static void copy_interval(const struct warnings *warnings, struct mistake *out)
{
    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    buffer_append_string(&text, "{}");
    warnings_append(warnings, &text);
    auto_json cJSON *all = cJSON_ParseWithLength(text.data, text.size);

    for (struct warning_reader reader = warnings_of(all); warnings_next(&reader);)
        if (strcmp(reader.warning.code, "use_repeating_interval") == 0 && reader.warning.fix != NULL)
            buffer_append_string(&out->fix, reader.warning.fix);
}

bool finds_use_repeating_interval(const struct review *review, struct mistake *out)
{
    const cJSON *schedule = json_get(review->job->input, "schedule"), *item;
    JOB_FILE_EACH_REFERENCE(item, schedule) {
        struct expression expression;
        if (!split(cJSON_GetStringValue(item), &expression) || !steps_beyond_week(expression.fields[WEEKDAY]))
            continue;
        if (mistake_is_stored_text(review, "schedule", item->valuestring))
            continue;

        copy_interval(review->warnings, out);
        if (!is_any(expression.fields[MONTH]) || !is_any(expression.fields[DAY]))
            mistake_only_explain(
                "to count weeks, use a repeating interval, and put the months or days into a calendar for `only`", out);
        else if (out->fix.size == 0)
            mistake_only_explain("to count weeks, use a repeating interval such as R/2027-03-19T09:00/P2W", out);
        return true;
    }
    return false;
}
