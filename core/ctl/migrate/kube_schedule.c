/* Differences from cron: a number with a step is a range to the end of the field ("5/15"), "?" means "*", Sunday is
 * only 0, and a star with a step above 1 does not count as a star for the rule of the two day fields. */
#include "ctl/migrate/schedules.h"

#include <string.h>

#include "lib/base/limits.h"

struct field_rule {
    const char *name;
    int low, high;
    const char *names; /* names of three letters in lower case; or NULL */
};

enum { MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELD_COUNT };

static const struct field_rule rules[FIELD_COUNT] = {
    {"minute", 0, 59, NULL},
    {"hour", 0, 23, NULL},
    {"day-of-month", 1, 31, NULL},
    {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
    {"day-of-week", 0, 6, "sunmontuewedthufrisat"},
};

struct field {
    uint64_t bits;
    bool star;
    const char *text; /* as written */
    size_t size;
    bool rewritten; /* a job would read the text differently */
};

static bool read_value(const struct field_rule *rule, const char *text, size_t size, int *ret)
{
    int value = 0;
    for (int i = 0; rule->names != NULL && size == 3 && rule->names[i * 3] != '\0'; i++)
        if ((text[0] | 0x20) == rule->names[i * 3] && (text[1] | 0x20) == rule->names[i * 3 + 1] &&
            (text[2] | 0x20) == rule->names[i * 3 + 2]) {
            *ret = rule->low + i;
            return true;
        }
    for (size_t i = 0; i < size; i++) {
        if (text[i] < '0' || text[i] > '9')
            return false;
        value = value < 100000 ? value * 10 + (text[i] - '0') : value;
    }
    *ret = value;
    return size > 0;
}

/* Reads "*", "a" or "a-b", each with or without "/n". */
static bool read_range(const struct field_rule *rule, const char *text, size_t size, struct field *field)
{
    const char *slash = memchr(text, '/', size);
    size_t range = slash != NULL ? (size_t)(slash - text) : size;
    const char *dash = memchr(text, '-', range);
    int first = rule->low, last = rule->high, step = 1;
    bool star = range == 1 && (*text == '*' || *text == '?');
    if (slash != NULL && (!read_value(&rules[MINUTE], slash + 1, size - range - 1, &step) || step == 0))
        return false;
    if (!star && !read_value(rule, text, dash != NULL ? (size_t)(dash - text) : range, &first))
        return false;
    if (dash != NULL && !read_value(rule, dash + 1, range - (size_t)(dash - text) - 1, &last))
        return false;
    if (!star && dash == NULL && slash == NULL)
        last = first;
    if (first < rule->low || last > rule->high || first > last)
        return false;
    for (int value = first; value <= last; value += step)
        field->bits |= UINT64_C(1) << value;
    field->star = field->star || (star && step == 1);
    field->rewritten = field->rewritten || step > rule->high - rule->low + 1 || *text == '?';
    return true;
}

static bool read_field(const struct field_rule *rule, const char **at, struct field *ret)
{
    struct field field = {.text = *at, .size = strcspn(*at, " \t")};
    for (const char *item = field.text, *end = field.text + field.size; item <= end;) {
        const char *comma = memchr(item, ',', (size_t)(end - item));
        size_t size = (size_t)((comma != NULL ? comma : end) - item);
        if (size > 0 && !read_range(rule, item, size, &field))
            return false;
        field.rewritten = field.rewritten || size == 0;
        item += size + 1;
    }
    *at += field.size;
    *at += strspn(*at, " \t");
    *ret = field;
    return field.bits != 0;
}

/* Writes the values one by one. */
static void append_values(struct buffer *out, const struct field_rule *rule, uint64_t bits)
{
    bool any = false;
    for (int value = rule->low; value <= rule->high; value++)
        if ((bits >> value & 1) != 0) {
            buffer_appendf(out, "%s%d", any ? "," : "", value);
            any = true;
        }
}

static void append_field(struct buffer *out, const struct field_rule *rule, const struct field *field)
{
    if (field->star)
        buffer_append_char(out, '*');
    else if (field->rewritten)
        append_values(out, rule, field->bits);
    else
        buffer_append(out, field->text, field->size);
}

static bool read_fields(const char *text, struct kube_schedule *ret)
{
    struct field fields[FIELD_COUNT];
    for (int i = 0; i < FIELD_COUNT; i++)
        if (!read_field(&rules[i], &text, &fields[i])) {
            ret->refused = rules[i].name;
            return false;
        }
    ret->refused = *text != '\0' ? "sixth field" : NULL;
    ret->reading = (struct cron_reading){.rules = READING_KUBERNETES,
                                         .minutes = fields[MINUTE].bits,
                                         .hours = (uint32_t)fields[HOUR].bits,
                                         .days = (uint32_t)fields[DAY].bits,
                                         .months = (uint16_t)fields[MONTH].bits,
                                         .weekdays = (uint8_t)fields[WEEKDAY].bits,
                                         .either_day = !fields[DAY].star && !fields[WEEKDAY].star};
    ret->has_reading = true;
    for (int i = 0; i < FIELD_COUNT; i++) {
        buffer_append_string(&ret->schedule, i > 0 ? " " : "");
        append_field(&ret->schedule, &rules[i], &fields[i]);
    }
    return ret->refused == NULL;
}

static bool read_macro(const char *text, struct kube_schedule *ret)
{
    static const struct {
        const char *name, *fields;
    } macros[] = {{"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"},
                  {"@weekly", "0 0 * * 0"}, {"@daily", "0 0 * * *"},    {"@midnight", "0 0 * * *"},
                  {"@hourly", "0 * * * *"}};
    bool known = strncmp(text, "@every ", 7) == 0 && text[7 + strspn(text + 7, "0123456789.hms")] == '\0'; /* no days */
    for (size_t i = 0; i < sizeof macros / sizeof *macros && !known; i++)
        if (strcmp(macros[i].name, text) == 0)
            known = read_fields(macros[i].fields, ret);
    buffer_clear(&ret->schedule);
    buffer_append_string(&ret->schedule, text);
    ret->refused = known ? NULL : "descriptor";
    return known;
}

static const char *take_zone(const char *text, struct buffer *zone)
{
    size_t prefix = strncmp(text, "TZ=", 3) == 0 ? 3 : strncmp(text, "CRON_TZ=", 8) == 0 ? 8 : 0;
    if (prefix == 0)
        return text;
    size_t size = strcspn(text + prefix, " ");
    buffer_append(zone, text + prefix, size);
    return text + prefix + size;
}

bool kube_schedule_read(const char *text, struct kube_schedule *ret)
{
    *ret = (struct kube_schedule){.has_reading = false};
    buffer_init(&ret->schedule, 16 * JOB_SCHEDULE_TEXT_MAX);
    buffer_init(&ret->timezone, JOB_SCHEDULE_TEXT_MAX);
    text = take_zone(text, &ret->timezone);
    text += strspn(text, " \t");
    return *text == '@' ? read_macro(text, ret) : read_fields(text, ret);
}

void kube_schedule_deinit(struct kube_schedule *schedule)
{
    buffer_deinit(&schedule->schedule);
    buffer_deinit(&schedule->timezone);
}
