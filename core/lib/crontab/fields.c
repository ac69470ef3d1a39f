/* Follows entry.c of cron 3.0pl1-162, including its peculiarities: the first invalid character ends the list of a
 * field, and the rest of the word is ignored; a range that runs backwards has no values; a step may be larger than the
 * field. */
#include "lib/crontab/fields.h"

#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/limits.h"

enum { NUMBER_SIZE_MAX = 100, LATE_HOUR = 4 };

struct field_rule {
    const char *name;
    int low, high, count; /* day-of-week has 7 as a second number for Sunday */
    const char *names;    /* names of three letters in upper case; or NULL */
};

enum { MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELD_COUNT };

static const struct field_rule rules[FIELD_COUNT] = {
    {"minute", 0, 59, 60, NULL},
    {"hour", 0, 23, 24, NULL},
    {"day-of-month", 1, 31, 31, NULL},
    {"month", 1, 12, 12, "JANFEBMARAPRMAYJUNJULAUGSEPOCTNOVDEC"},
    {"day-of-week", 0, 7, 7, "SUNMONTUEWEDTHUFRISAT"},
};

struct field {
    const struct field_rule *rule;
    const struct cron_choices *choices; /* or NULL */
    uint64_t bits;
    bool star_first;    /* begins with "*", which decides for cron */
    bool star_alone;    /* is only "*", and means every value */
    bool steps;         /* contains a star or a step, which decides for a job */
    struct buffer text; /* without empty ranges */
    struct buffer all;  /* with empty ranges */
};

struct range {
    const char *begin;
    size_t size; /* without the step */
    int first, last, step;
    bool star, stepped, is_random;
};

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static int name_value(const struct field_rule *rule, const char *word, size_t size)
{
    for (int i = 0; rule->names != NULL && size == 3 && rule->names[i * 3] != '\0'; i++) {
        const char *name = rule->names + i * 3;
        if ((word[0] & ~0x20) == name[0] && (word[1] & ~0x20) == name[1] && (word[2] & ~0x20) == name[2] &&
            is_letter(word[0]))
            return rule->low + i;
    }
    return -1;
}

/* Reads a number, or a name if the rule has names. */
static bool take_value(const struct field_rule *rule, const char **at, int *ret)
{
    const char *word = *at;
    size_t size = 0;
    bool digits = true;
    int value = 0;
    for (; is_digit(word[size]) || is_letter(word[size]); size++) {
        digits = digits && is_digit(word[size]);
        value = digits && value < 100000 ? value * 10 + (word[size] - '0') : value;
    }
    int named = rule != NULL ? name_value(rule, word, size) : -1;
    if (size == 0 || size >= NUMBER_SIZE_MAX || (named < 0 && !digits))
        return false;
    *at += size;
    *ret = named >= 0 ? named : value;
    return true;
}

static bool take_range(const struct field_rule *rule, const char **at, struct range *ret)
{
    struct range range = {.begin = *at, .first = rule->low, .last = rule->high, .step = 1, .star = **at == '*'};
    bool single = false;
    if (range.star) {
        (*at)++;
    } else {
        if (!take_value(rule, at, &range.first))
            return false;
        range.last = range.first;
        single = **at != '-';
        if (!single) {
            (*at)++;
            if (!take_value(rule, at, &range.last))
                return false;
        }
    }
    range.size = (size_t)(*at - range.begin);
    if (**at == '/') {
        (*at)++;
        range.stepped = true;
        if (single || !take_value(NULL, at, &range.step) || range.step <= 0)
            return false;
    }
    *ret = range;
    return range.first >= rule->low && range.first <= rule->high && range.last >= rule->low && range.last <= rule->high;
}

/* Reads cronie's "A~B", where both ends are optional, as a single value. */
static bool take_random(const struct field *field, const char **at, struct range *ret)
{
    const struct field_rule *rule = field->rule;
    int first = rule->low, last = rule->high;
    (void)take_value(rule, at, &first);
    if (**at != '~')
        return false;
    (*at)++;
    (void)take_value(rule, at, &last);

    const bool is_in_field = first >= rule->low && last <= rule->high;
    if (!is_in_field || first > last)
        return false;

    const uint64_t random = hash64(field->choices->seed, *at, strlen(*at)); /* differs for each range of the line */
    const int value = first + (int)(random % (uint64_t)(last - first + 1));
    *ret = (struct range){.first = value, .last = value, .step = 1, .is_random = true};
    return true;
}

static bool take_item(const struct field *field, const char **at, struct range *ret)
{
    if (field->choices != NULL && (*at)[strcspn(*at, "~, \t")] == '~')
        return take_random(field, at, ret);
    return take_range(field->rule, at, ret);
}

static void append_range(struct buffer *out, const struct field_rule *rule, const struct range *range)
{
    if (out->size > 0)
        buffer_append_char(out, ',');
    if (range->is_random)
        buffer_appendf(out, "%d", range->first);
    else
        buffer_append(out, range->begin, range->size);
    if (range->stepped)
        buffer_appendf(out, "/%d", range->step < rule->count ? range->step : rule->count);
}

static void add_range(struct field *field, const struct range *range, struct cron_fields *all)
{
    struct buffer *remarks = &all->remarks;
    const struct field_rule *rule = field->rule;
    for (int value = range->first; value <= range->last; value += range->step)
        field->bits |= UINT64_C(1) << value;
    field->steps = field->steps || range->star || range->stepped;
    append_range(&field->all, rule, range);
    all->has_ignored_part |= range->first > range->last;
    all->has_range_to_zero |= range->first > 0 && range->first <= rules[WEEKDAY].high && range->last == 0;
    if (range->first <= range->last)
        append_range(&field->text, rule, range);
    else
        buffer_appendf(remarks, "\n%s: \"%.*s\" begins after its end and has no values in cron", rule->name,
                       (int)range->size, range->begin);
    if (range->step > range->last - range->first && range->step > 1 && range->first < range->last)
        buffer_appendf(remarks,
                       "\n%s: the step of \"%.*s/%d\" is larger than its range, so only the first value counts",
                       rule->name, (int)range->size, range->begin, range->step);
}

/* Reads one field and the blanks after it. */
static bool take_field(struct field *field, const char **at, struct cron_fields *all)
{
    const char *begin = *at;
    struct range range;
    field->star_first = *begin == '*';
    do {
        *at += *at != begin; /* skips the comma */
        if (!take_item(field, at, &range))
            return false;
        add_range(field, &range, all);
    } while (**at == ',');
    field->star_alone = range.star && range.begin == begin && range.step == 1;
    const char *end = *at;
    while (**at != '\0' && !is_blank(**at))
        (*at)++;
    all->has_ignored_part |= *at > end;
    all->has_trailing_text |= *at > end;
    if (*at > end)
        buffer_appendf(&all->remarks, "\n%s: cron ignores \"%.*s\" in \"%.*s\"", field->rule->name, (int)(*at - end),
                       end, (int)(*at - begin), begin);
    while (is_blank(**at))
        (*at)++;
    return true;
}

/* --- the schedule of a job --- */

/* Writes the values one by one: then a job treats the field as a fixed time, as cron does if it does not begin with
 * "*". */
static void list_values(struct field *field)
{
    buffer_clear(&field->text);
    for (int value = field->rule->low; value <= field->rule->high; value++)
        if ((field->bits >> value & 1) != 0)
            buffer_appendf(&field->text, "%s%d", field->text.size > 0 ? "," : "", value);
}

/* The clock changes in the first hours of a day. For those hours a job treats "8-18/2" as an interval, and cron as
 * fixed times. */
static void keep_fixed_times(struct field *minute, struct field *hour)
{
    bool early = (hour->bits & ((UINT64_C(1) << LATE_HOUR) - 1)) != 0;
    if (minute->star_first || hour->star_first || !early)
        return;
    if (minute->steps)
        list_values(minute);
    if (hour->steps)
        list_values(hour);
}

static void set_text(struct field *field, const char *text)
{
    buffer_clear(&field->text);
    buffer_append_string(&field->text, text);
}

static bool has_late_star(const struct field *field)
{
    return !field->star_first && field->text.size > 0 && field->text.data[0] == '*';
}

/* One matching day field is enough: if the other is empty, it has no effect. A field with a star after an empty range
 * means every day to cron. In a job it would begin with the star, and then both fields would have to match. */
static void settle_either_day(struct field *day, struct field *weekday, bool either)
{
    if (either && (has_late_star(day) || has_late_star(weekday))) {
        list_values(day);
        list_values(weekday);
    }
    if (either && day->bits == 0 && weekday->bits != 0)
        set_text(day, "*");
    else if (either && weekday->bits == 0 && day->bits != 0)
        set_text(weekday, "*");
}

static bool is_never(const struct field *fields, bool either)
{
    bool days =
        either ? (fields[DAY].bits | fields[WEEKDAY].bits) != 0 : fields[DAY].bits != 0 && fields[WEEKDAY].bits != 0;
    return fields[MINUTE].bits == 0 || fields[HOUR].bits == 0 || fields[MONTH].bits == 0 || !days;
}

static uint64_t all_values(const struct field *field)
{
    return ((UINT64_C(1) << field->rule->count) - 1) << field->rule->low;
}

static bool has_all_values(const struct field *field)
{
    return (field->bits & all_values(field)) == all_values(field);
}

static int first_value(const struct field *field)
{
    return __builtin_ctzll(field->bits);
}

static int last_value(const struct field *field)
{
    return 63 - __builtin_clzll(field->bits);
}

/* For the minute or the hour. A field with a star keeps a step, so that a job also treats it as an interval. */
static void rotate_values(struct field *field, int by)
{
    const uint64_t before = field->bits;
    by %= field->rule->count;
    field->bits = (before << by | before >> (field->rule->count - by)) & all_values(field);
    if (field->bits == before)
        return;

    list_values(field);
    const int first = first_value(field), last = last_value(field);
    if (!field->star_first || first == last)
        return;

    const int step = __builtin_ctzll(field->bits >> (first + 1)) + 1;
    const bool is_evenly_spaced = (field->bits ^ UINT64_C(1) << first) >> step == (field->bits ^ UINT64_C(1) << last);
    if (!is_evenly_spaced)
        return;
    buffer_clear(&field->text);
    buffer_appendf(&field->text, "%d-%d/%d", first, last, step);
}

static void delay_times(struct field *fields, int delay_minutes)
{
    struct field *minute = &fields[MINUTE], *hour = &fields[HOUR];
    if (minute->bits == 0 || hour->bits == 0)
        return;

    const bool is_daily =
        has_all_values(&fields[DAY]) && has_all_values(&fields[MONTH]) && has_all_values(&fields[WEEKDAY]);
    const bool is_hourly = is_daily && has_all_values(hour);
    for (; delay_minutes > 0; delay_minutes--) {
        const int hours = (last_value(minute) + delay_minutes) / 60;
        const bool fits_hours = is_hourly || (first_value(minute) + delay_minutes) / 60 == hours;
        const bool fits_days = is_daily || last_value(hour) + hours <= hour->rule->high;
        if (fits_hours && fits_days) {
            rotate_values(minute, delay_minutes);
            rotate_values(hour, hours);
            return;
        }
    }
}

static void finish(struct cron_fields *ret, struct field *fields)
{
    struct field *day = &fields[DAY], *weekday = &fields[WEEKDAY];
    bool either = !day->star_first && !weekday->star_first;
    weekday->bits = (weekday->bits | weekday->bits >> 7) & 0x7f;
    ret->reading = (struct cron_reading){.rules = READING_CRON,
                                         .minutes = fields[MINUTE].bits,
                                         .hours = (uint32_t)fields[HOUR].bits,
                                         .days = (uint32_t)day->bits,
                                         .months = (uint16_t)fields[MONTH].bits,
                                         .weekdays = (uint8_t)weekday->bits,
                                         .either_day = either,
                                         .by_interval = fields[MINUTE].star_first || fields[HOUR].star_first};
    ret->never = is_never(fields, either);
    keep_fixed_times(&fields[MINUTE], &fields[HOUR]);
    settle_either_day(day, weekday, either);
    if (day->star_alone)
        set_text(day, "*");
    if (weekday->star_alone)
        set_text(weekday, "*");
    ret->vixie = !either && !day->star_alone && !weekday->star_alone;
    for (int i = 0; i < FIELD_COUNT; i++) {
        const struct buffer *text = fields[i].text.size > 0 ? &fields[i].text : &fields[i].all;
        buffer_appendf(&ret->schedule, "%s%s", i > 0 ? " " : "", text->data != NULL ? text->data : "");
    }
}

static const char *read_fields(const char *line, const struct cron_choices *choices, struct cron_fields *ret)
{
    struct field fields[FIELD_COUNT];
    const char *at = line;
    for (int i = 0; i < FIELD_COUNT; i++) {
        fields[i] = (struct field){.rule = &rules[i], .choices = choices};
        buffer_init(&fields[i].text, 2 * JOB_SCHEDULE_TEXT_MAX);
        buffer_init(&fields[i].all, 2 * JOB_SCHEDULE_TEXT_MAX);
    }
    for (int i = 0; i < FIELD_COUNT && ret->refused == NULL; i++)
        if (!take_field(&fields[i], &at, ret))
            ret->refused = rules[i].name;
    if (ret->refused == NULL && choices != NULL)
        delay_times(fields, choices->delay_minutes);
    if (ret->refused == NULL)
        finish(ret, fields);
    for (int i = 0; i < FIELD_COUNT; i++) {
        buffer_deinit(&fields[i].text);
        buffer_deinit(&fields[i].all);
    }
    return ret->refused == NULL ? at : NULL;
}

/* --- @daily and similar --- */

static const char *read_macro(const char *line, const struct cron_choices *choices, struct cron_fields *ret)
{
    static const struct {
        const char *name, *fields;
    } macros[] = {{"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"},
                  {"@weekly", "0 0 * * 0"}, {"@daily", "0 0 * * *"},    {"@midnight", "0 0 * * *"},
                  {"@hourly", "0 * * * *"}, {"@reboot", NULL}};
    size_t size = strcspn(line, " \t");
    for (size_t i = 0; i < sizeof macros / sizeof *macros; i++) {
        if (strlen(macros[i].name) != size || strncmp(macros[i].name, line, size) != 0)
            continue;
        ret->at_boot = macros[i].fields == NULL;
        if (!ret->at_boot)
            (void)read_fields(macros[i].fields, choices, ret);
        const bool is_delayed = choices != NULL && choices->delay_minutes > 0;
        if (ret->at_boot || !is_delayed) {
            buffer_clear(&ret->schedule);
            buffer_append_string(&ret->schedule, ret->at_boot ? "@manually" : macros[i].name);
        }
        return line + size + strspn(line + size, " \t");
    }
    ret->refused = "time specifier";
    return NULL;
}

const char *cron_fields_read(const char *line, struct cron_fields *ret)
{
    return cron_fields_choose(line, NULL, ret);
}

const char *cron_fields_choose(const char *line, const struct cron_choices *choices, struct cron_fields *ret)
{
    *ret = (struct cron_fields){.refused = NULL};
    buffer_init(&ret->schedule, 16 * JOB_SCHEDULE_TEXT_MAX);
    buffer_init(&ret->remarks, 64 * JOB_SCHEDULE_TEXT_MAX);
    return *line == '@' ? read_macro(line, choices, ret) : read_fields(line, choices, ret);
}

void cron_fields_deinit(struct cron_fields *fields)
{
    buffer_deinit(&fields->schedule);
    buffer_deinit(&fields->remarks);
}
