/* Parses cron text into bits. Every error names the field and says what is allowed. */
#include "lib/schedule/schedule_internal.h"

#include <string.h>

#include "lib/base/codec.h"

struct field_spec {
    const char *name;
    uint8_t low, high;   /* valid numbers; for day-of-week 7 is Sunday, like 0 */
    uint8_t count;       /* number of distinct values */
    const char *allowed; /* for messages */
    /* Upper case, each after a space; the short name is the first three letters. NULL: no names. */
    const char *full_names;
};

static const struct field_spec field_specs[FIELD_COUNT] = {
    {"second", 0, 59, 60, "a number 0-59", NULL},
    {"minute", 0, 59, 60, "a number 0-59", NULL},
    {"hour", 0, 23, 24, "a number 0-23", NULL},
    {"day-of-month", 1, 31, 31, "a number 1-31, L, L-n, nW, LW, nB, LB or LB-n", NULL},
    {"month", 1, 12, 12, "a number 1-12 or a name JAN-DEC",
     " JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER"},
    {"day-of-week", 0, 7, 7, "a number 0-7, a name SUN-SAT, nL or n#k",
     " SUNDAY MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY"},
};

/* The field that is being parsed. */
struct field {
    const struct field_spec *spec;
    const struct id *job; /* for which H picks its values */
    uint64_t bits;
    uint32_t days_from_last, nearest_weekdays; /* for day-of-month */
    uint64_t nth_weekdays;                     /* for day-of-week */
    int stepped_value, step;                   /* of a form "a/n" with n above 1; otherwise 0 */
    int item_count, business_count;            /* of the list, and those that count business days */
    bool interval, restricted, star_first, uneven, picked;
};

struct text {
    const char *at;
    size_t size;
};

static enum status refuse_text(const struct field_spec *spec, struct text text, struct error *err)
{
    char shown[QUOTED_SIZE];
    return error_set(err, STATUS_INVALID, "%s: \"%s\" is not %s", spec->name, quoted(text.at, text.size, shown),
                     spec->allowed);
}

static bool is_day_field(const struct field_spec *spec)
{
    return spec == &field_specs[FIELD_DAY] || spec == &field_specs[FIELD_WEEKDAY];
}

static bool is_digits(struct text text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.at[i] < '0' || text.at[i] > '9')
            return false;
    }
    return text.size > 0;
}

/* Converts digits to a number; too many digits give a number that is out of range. */
static int digits_value(struct text text)
{
    int value = 0;
    for (size_t i = 0; i < text.size && value < 100000; i++)
        value = value * 10 + (text.at[i] - '0');
    return value;
}

static enum status parse_number(const struct field_spec *spec, struct text text, int low, int high, int *ret,
                                struct error *err)
{
    char shown[QUOTED_SIZE];
    int value;
    if (!is_digits(text))
        return refuse_text(spec, text, err);
    value = digits_value(text);
    if (value < low || value > high)
        return error_set(err, STATUS_INVALID, "%s: %s is out of range %d-%d", spec->name,
                         quoted(text.at, text.size, shown), low, high);
    *ret = value;
    return STATUS_OK;
}

/* Converts "MON" or "mon" to its number; a longer spelling gets a hint. */
static enum status parse_name(const struct field_spec *spec, struct text text, int *ret, struct error *err)
{
    int value = spec->low;
    if (spec->full_names == NULL || text.size < 3)
        return refuse_text(spec, text, err);
    for (const char *name = spec->full_names; name != NULL; name = strchr(name, ' '), value++) {
        size_t length = strcspn(++name, " "), same = 0;
        while (same < text.size && same < length && ascii_upper(text.at[same]) == name[same])
            same++;
        if (same < text.size)
            continue;
        if (same == 3) {
            *ret = value;
            return STATUS_OK;
        }
        return error_set(err, STATUS_INVALID, "%s: \"%.*s\" is not a short name; use \"%.3s\"", spec->name,
                         (int)text.size, text.at, name);
    }
    return refuse_text(spec, text, err);
}

static enum status parse_value(const struct field_spec *spec, struct text text, int *ret, struct error *err)
{
    if (text.size > 0 && ((text.at[0] >= 'A' && text.at[0] <= 'Z') || (text.at[0] >= 'a' && text.at[0] <= 'z')))
        return parse_name(spec, text, ret, err);
    return parse_number(spec, text, spec->low, spec->high, ret, err);
}

static enum status parse_step(const struct field_spec *spec, struct text text, int *ret, struct error *err)
{
    char shown[QUOTED_SIZE];
    int step;
    quoted(text.at, text.size, shown);
    if (!is_digits(text))
        return error_set(err, STATUS_INVALID, "%s: step \"%s\" is not a number 1-%d", spec->name, shown, spec->count);
    step = digits_value(text);
    if (step == 0)
        return error_set(err, STATUS_INVALID, "%s: step 0 never advances; 1-%d is allowed", spec->name, spec->count);
    const ptrdiff_t field = spec - field_specs;
    if (step > spec->count && field <= FIELD_DAY && text.size <= 4)
        return error_set(
            err, STATUS_INVALID,
            "%s: step %s is larger than the field's range; 1-%d is allowed; for that interval, write @every %d%c",
            spec->name, shown, spec->count, step, "smhd"[field]);
    if (step > spec->count)
        return error_set(err, STATUS_INVALID, "%s: step %s is larger than the field's range; 1-%d is allowed",
                         spec->name, shown, spec->count);
    *ret = step;
    return STATUS_OK;
}

/* Whether the last interval of the range is shorter than half of the step: in "0/45", minute 45 is followed by
 * minute 0. Months have 28 to 31 days. */
static bool is_uneven(const struct field_spec *spec, int first, int distance, int step)
{
    bool is_day = spec == &field_specs[FIELD_DAY];
    for (int count = is_day ? 28 : spec->count; count <= spec->count; count++) {
        int rest = is_day ? spec->low + count - 1 - first : count - 1, reach = rest < distance ? rest : distance;
        if (reach >= 0 && 2 * (count - reach / step * step) < step)
            return true;
    }
    return false;
}

/* Sets first, first + step, ... up to last, wrapping around if last is before first. */
static void set_range(struct field *field, int first, int last, int step)
{
    const struct field_spec *spec = field->spec;
    int distance;
    if (spec->high - spec->low == spec->count && first == spec->high) { /* 7 at the start of a range is 0 */
        last = last == first ? spec->low : last;
        first = spec->low;
    }
    distance = last >= first ? last - first : last - first + spec->count;
    field->uneven = field->uneven || is_uneven(spec, first, distance, step);
    if (step == 1 && first + distance < spec->low + spec->count) { /* such as "*" */
        field->bits |= ((UINT64_C(2) << distance) - 1) << first;
        return;
    }
    for (int i = 0; i <= distance; i += step)
        field->bits |= UINT64_C(1) << (spec->low + (first - spec->low + i) % spec->count);
}

/* Parses "*", "a" and "a-b", each with or without "/n". */
static enum status parse_range(struct field *field, struct text item, struct error *err)
{
    const struct field_spec *spec = field->spec;
    const char *slash = memchr(item.at, '/', item.size);
    struct text range = {item.at, slash == NULL ? item.size : (size_t)(slash - item.at)};
    const char *dash = memchr(range.at, '-', range.size);
    int first = spec->low, last = spec->low + spec->count - 1, step = 1;
    bool star = range.size == 1 && range.at[0] == '*';
    enum status s = STATUS_OK;
    if (dash == range.at || (dash != NULL && dash == range.at + range.size - 1))
        return refuse_text(spec, range, err); /* "-5", "5-" */
    if (dash != NULL) {
        s = parse_value(spec, (struct text){range.at, (size_t)(dash - range.at)}, &first, err);
        if (s == STATUS_OK)
            s = parse_value(spec, (struct text){dash + 1, (size_t)(range.at + range.size - dash - 1)}, &last, err);
    } else if (!star) {
        s = parse_value(spec, range, &first, err);
        if (slash == NULL)
            last = first;
    }
    if (s == STATUS_OK && slash != NULL)
        s = parse_step(spec, (struct text){slash + 1, (size_t)(item.at + item.size - slash - 1)}, &step, err);
    if (s != STATUS_OK)
        return s;
    field->interval = field->interval || star || slash != NULL;
    if (step > 1 && !star && dash == NULL) {
        field->stepped_value = first;
        field->step = step;
    }
    set_range(field, first, last, step);
    return STATUS_OK;
}

/* --- H: values picked for the job, the same ones as long as it exists --- */

enum { DAY_PICKED_MAX = 28 }; /* every month has it */

static enum status refuse_picked(const struct field_spec *spec, struct text item, struct error *err)
{
    char shown[QUOTED_SIZE];
    return error_set(err, STATUS_INVALID, "%s: \"%s\" is not a form of H; use H, H(a-b), H/n or H(a-b)/n", spec->name,
                     quoted(item.at, item.size, shown));
}

/* "(a-b)" at the front of `text`, which is moved behind it. */
static enum status parse_picked_range(const struct field_spec *spec, struct text *text, int *ret_first, int *ret_last,
                                      struct error *err)
{
    const char *close = memchr(text->at, ')', text->size), *dash = memchr(text->at, '-', text->size);
    if (close == NULL || dash == NULL || dash > close)
        return refuse_picked(spec, (struct text){text->at - 1, text->size + 1}, err);
    enum status s = parse_value(spec, (struct text){text->at + 1, (size_t)(dash - text->at - 1)}, ret_first, err);
    if (s == STATUS_OK)
        s = parse_value(spec, (struct text){dash + 1, (size_t)(close - dash - 1)}, ret_last, err);
    if (s == STATUS_OK && *ret_last < *ret_first)
        return error_set(err, STATUS_INVALID, "%s: H(%d-%d) begins after its end", spec->name, *ret_first, *ret_last);
    text->size = (size_t)(text->at + text->size - close - 1);
    text->at = close + 1;
    return s;
}

/* The value is the range's first one plus a hash of (field, job), modulo the size of the range. With a step, every n-th
 * value from an offset that is the same hash modulo n. */
static enum status parse_picked(struct field *field, struct text item, struct error *err)
{
    static const struct id nobody;
    const struct field_spec *spec = field->spec;
    struct text rest = {item.at + 1, item.size - 1};
    int first = spec->low, last = spec == &field_specs[FIELD_DAY] ? DAY_PICKED_MAX : spec->low + spec->count - 1;
    int step = 0;
    enum status s = STATUS_OK;
    if (rest.size > 0 && rest.at[0] == '(')
        s = parse_picked_range(spec, &rest, &first, &last, err);
    if (s == STATUS_OK && rest.size > 0 && rest.at[0] != '/')
        return refuse_picked(spec, item, err);
    if (s == STATUS_OK && rest.size > 0)
        s = parse_step(spec, (struct text){rest.at + 1, rest.size - 1}, &step, err);
    if (s == STATUS_OK && step > last - first + 1)
        return error_set(err, STATUS_INVALID, "%s: step %d is larger than the range %d-%d", spec->name, step, first,
                         last);
    if (s != STATUS_OK)
        return s;
    const struct id *job = field->job != NULL ? field->job : &nobody;
    uint64_t hash = hash64((uint64_t)(spec - field_specs), job->bytes, sizeof job->bytes);
    first += (int)(hash % (uint64_t)(step > 0 ? step : last - first + 1));
    set_range(field, first, step > 0 ? last : first, step > 0 ? step : 1);
    field->interval = field->interval || step > 0;
    field->picked = true;
    return STATUS_OK;
}

static bool is_business_day(struct text item)
{
    const bool is_from_end = item.size >= 2 && text_is(item.at, 2, "LB");
    return is_from_end || (ascii_upper(item.at[item.size - 1]) == 'B' && !text_is(item.at, item.size, "FEB"));
}

/* Parses nB, LB and LB-n. */
static enum status parse_business_day(struct field *field, struct text item, struct error *err)
{
    const bool is_from_end = ascii_upper(item.at[0]) == 'L';
    struct text digits = {item.at, item.size - 1};
    if (text_is(item.at, item.size, "LB"))
        digits = (struct text){"0", 1};
    else if (item.size > 3 && text_is(item.at, 3, "LB-"))
        digits = (struct text){item.at + 3, item.size - 3};

    char shown[QUOTED_SIZE];
    const int n = is_digits(digits) ? digits_value(digits) : -1;
    const int position = is_from_end ? n + 1 : n;
    if (position < 1 || position > BUSINESS_DAYS_MAX)
        return error_set(err, STATUS_INVALID,
                         "day-of-month: \"%s\" is no business day; use 1B to %dB, LB (the last one), or LB-1 to LB-%d",
                         quoted(item.at, item.size, shown), BUSINESS_DAYS_MAX, BUSINESS_DAYS_MAX - 1);

    if (is_from_end)
        field->days_from_last |= UINT32_C(1) << n;
    else
        field->bits |= UINT64_C(1) << n;
    field->business_count++;
    return STATUS_OK;
}

/* Parses L, L-n, LW and nW. *ret_taken false: none of these. */
static enum status parse_special_day(struct field *field, struct text item, bool *ret_taken, struct error *err)
{
    char last = ascii_upper(item.at[item.size - 1]);
    int n;
    enum status s;
    *ret_taken = true;
    if (text_is(item.at, item.size, "L")) {
        field->days_from_last |= 1;
    } else if (text_is(item.at, item.size, "LW")) {
        field->nearest_weekdays |= 1;
    } else if (item.size == 1 && last == 'W') {
        return error_set(
            err, STATUS_INVALID,
            "day-of-month: W alone names no day; use 15W (the weekday nearest to the 15th) or LW (the last weekday)");
    } else if (item.size > 2 && ascii_upper(item.at[0]) == 'L' && item.at[1] == '-') {
        s = parse_number(field->spec, (struct text){item.at + 2, item.size - 2}, 1, 30, &n, err);
        if (s != STATUS_OK)
            return s;
        field->days_from_last |= UINT32_C(1) << n;
    } else if (last == 'W') {
        s = parse_number(field->spec, (struct text){item.at, item.size - 1}, 1, 31, &n, err);
        if (s != STATUS_OK)
            return s;
        field->nearest_weekdays |= UINT32_C(1) << n;
    } else {
        *ret_taken = false;
    }
    return STATUS_OK;
}

/* Parses nL and n#k; n may be a name. */
static enum status parse_special_weekday(struct field *field, struct text item, bool *ret_taken, struct error *err)
{
    const char *hash = memchr(item.at, '#', item.size);
    char shown[QUOTED_SIZE];
    int weekday, k = 6;
    enum status s;
    *ret_taken = hash != NULL || ascii_upper(item.at[item.size - 1]) == 'L';
    if (!*ret_taken)
        return STATUS_OK;
    if (item.size == 1)
        return error_set(err, STATUS_INVALID,
                         "day-of-week: \"%s\" alone names no day; use 5L (the last Friday) or 5#2 (the second)",
                         quoted(item.at, item.size, shown));
    if (hash == item.at)
        return refuse_text(field->spec, item, err);
    s = parse_value(field->spec, (struct text){item.at, hash == NULL ? item.size - 1 : (size_t)(hash - item.at)},
                    &weekday, err);
    if (s == STATUS_OK && hash != NULL) {
        struct text which = {hash + 1, (size_t)(item.at + item.size - hash - 1)};
        if (!is_digits(which) || digits_value(which) < 1 || digits_value(which) > 5)
            return error_set(err, STATUS_INVALID, "day-of-week: \"%s\": after # a number 1-5 is allowed",
                             quoted(item.at, item.size, shown));
        k = digits_value(which);
    }
    if (s != STATUS_OK)
        return s;
    field->nth_weekdays |= UINT64_C(1) << ((k - 1) * 7 + weekday % 7);
    return STATUS_OK;
}

static enum status parse_item(struct field *field, struct text item, struct error *err)
{
    const struct field_spec *spec = field->spec;
    bool taken = false;
    enum status s = STATUS_OK;
    if (item.size == 0)
        return error_set(err, STATUS_INVALID, "%s: an item of the list is empty", spec->name);
    if (item.at[0] == '?')
        return error_set(
            err, STATUS_INVALID,
            is_day_field(spec) ? "%s: \"?\" must stand alone" : "%s: \"?\" is allowed only in the two day fields",
            spec->name);
    if (ascii_upper(item.at[0]) == 'H' && (item.size == 1 || strchr("(/-", item.at[1]) != NULL))
        return parse_picked(field, item, err);
    if (item.at[0] == '~' || memchr(item.at, '~', item.size) != NULL)
        return error_set(err, STATUS_INVALID,
                         "%s: \"~\" is not supported; write H for a value picked for the job, or "
                         "H(a-b) for one from a range",
                         spec->name);
    field->item_count++;
    if (spec == &field_specs[FIELD_DAY] && is_business_day(item))
        return parse_business_day(field, item, err);
    if (spec == &field_specs[FIELD_DAY])
        s = parse_special_day(field, item, &taken, err);
    else if (spec == &field_specs[FIELD_WEEKDAY])
        s = parse_special_weekday(field, item, &taken, err);
    if (s != STATUS_OK || taken)
        return s;
    return parse_range(field, item, err);
}

static enum status parse_field(enum field_index index, struct text text, const struct id *job, struct field *ret,
                               struct error *err)
{
    struct field field = {.spec = &field_specs[index], .job = job};
    const char *end = text.at + text.size, *at = text.at;
    field.star_first = text.at[0] == '*' || text.at[0] == '?';
    field.restricted = !(text.size == 1 && field.star_first);
    if (!field.restricted && (text.at[0] == '*' || is_day_field(field.spec))) {
        field.interval = true;
        set_range(&field, field.spec->low, field.spec->low + field.spec->count - 1, 1);
    } else {
        for (;;) {
            const char *comma = memchr(at, ',', (size_t)(end - at));
            enum status s = parse_item(&field, (struct text){at, (size_t)((comma == NULL ? end : comma) - at)}, err);
            if (s != STATUS_OK)
                return s;
            if (comma == NULL)
                break;
            at = comma + 1;
        }
    }
    *ret = field;
    return STATUS_OK;
}

/* Splits text at blanks into at most `max` words; returns the number of all words. */
static size_t split_fields(const char *text, size_t size, struct text *out, size_t max)
{
    size_t count = 0, at = 0;
    while (at < size) {
        size_t start;
        if (text[at] == ' ' || text[at] == '\t') {
            at++;
            continue;
        }
        start = at;
        while (at < size && text[at] != ' ' && text[at] != '\t')
            at++;
        if (count < max)
            out[count] = (struct text){text + start, at - start};
        count++;
    }
    return count;
}

static bool days_either(const struct field *day, const struct field *weekday, enum day_match day_match)
{
    switch (day_match) {
    case DAY_MATCH_ALL:
        return false;
    case DAY_MATCH_VIXIE:
        return !day->star_first && !weekday->star_first;
    case DAY_MATCH_ANY:
        break;
    }
    return day->restricted && weekday->restricted;
}

static bool is_year(struct text word)
{
    return word.size == strlen("2027") && word.at[0] == '2' && word.at[1] == '0';
}

enum status cron_parse(const char *text, size_t size, enum day_match day_match, const struct id *job, struct cron *ret,
                       struct error *err)
{
    struct text words[FIELD_COUNT];
    struct field fields[FIELD_COUNT] = {{.bits = 1}}; /* without a field for seconds, second 0 */
    size_t count = split_fields(text, size, words, FIELD_COUNT);
    uint8_t uneven = 0;
    bool picked = false;
    const struct field *day = &fields[FIELD_DAY], *weekday = &fields[FIELD_WEEKDAY];
    if (count == 7 || (count == 6 && is_year(words[5])))
        return error_set(err, STATUS_INVALID,
                         "%zu fields: the last one, a year, is not supported; leave it out, or use "
                         "@at for a single instant",
                         count);
    if (count != 5 && count != 6)
        return error_set(err, STATUS_INVALID,
                         "%zu field%s where 5 (minute hour day-of-month month day-of-week) or 6 "
                         "(second first) are expected",
                         count, count == 1 ? "" : "s");
    for (size_t i = FIELD_COUNT - count; i < FIELD_COUNT; i++) {
        enum status s = parse_field((enum field_index)i, words[i - (FIELD_COUNT - count)], job, &fields[i], err);
        if (s != STATUS_OK)
            return s;
        uneven |= (uint8_t)(fields[i].uneven << i);
        picked = picked || fields[i].picked;
    }
    const bool has_business_days = day->business_count > 0;
    if (has_business_days && (day->business_count < day->item_count || day->picked))
        return error_set(err, STATUS_INVALID,
                         "day-of-month: business days cannot be listed with other days; give the job two schedules");
    if (has_business_days && weekday->restricted)
        return error_set(err, STATUS_INVALID,
                         "day-of-week: must be * with business days; they are Monday to Friday, unless a calendar of "
                         "the job excludes other weekdays");
    *ret = (struct cron){
        .kind = MEMBER_CRON,
        .flags = (uint8_t)((count == 6 ? CRON_SECONDS_GIVEN : 0) | (picked ? CRON_PICKED : 0) |
                           (has_business_days ? CRON_BUSINESS_DAYS : 0) |
                           (fields[FIELD_MINUTE].interval ? CRON_MINUTE_INTERVAL : 0) |
                           (fields[FIELD_HOUR].interval ? CRON_HOUR_INTERVAL : 0) |
                           (days_either(day, weekday, day_match) ? CRON_DAYS_EITHER : 0)),
        .weekdays = (uint8_t)weekday->bits,
        .uneven = uneven,
        .stepped_weekday = (uint8_t)(weekday->stepped_value % 7),
        .week_step = (uint8_t)weekday->step,
        .months = (uint16_t)fields[FIELD_MONTH].bits,
        .hours = (uint32_t)fields[FIELD_HOUR].bits,
        .seconds = fields[FIELD_SECOND].bits,
        .minutes = fields[FIELD_MINUTE].bits,
        .days = (uint32_t)day->bits,
        .days_from_last = day->days_from_last,
        .nearest_weekdays = day->nearest_weekdays,
        .nth_weekdays = weekday->nth_weekdays,
    };
    return STATUS_OK;
}

enum status weekdays_parse(const char *text, size_t size, uint8_t *ret, struct error *err)
{
    struct text words[2];
    struct field field;
    if (characters_check(text, size, err) != STATUS_OK)
        return error_wrap(err, "day-of-week");
    if (split_fields(text, size, words, 2) != 1)
        return error_set(err, STATUS_INVALID, "day-of-week: one word such as \"MON-FRI\" is allowed");
    enum status s = parse_field(FIELD_WEEKDAY, words[0], NULL, &field, err);
    if (s != STATUS_OK)
        return s;
    if (field.nth_weekdays != 0 || field.picked)
        return error_set(err, STATUS_INVALID, "day-of-week: nL, n#k and H have no meaning here");
    *ret = (uint8_t)field.bits;
    return STATUS_OK;
}
