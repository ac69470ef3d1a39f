#include "lib/crontab/systemd/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "lib/base/encoding.h"

enum { SECTION_SIZE = 32 };

void unit_init(struct unit *unit, const char *name)
{
    (void)snprintf(unit->name, sizeof unit->name, "%s", name);
    unit->path[0] = '\0';
    buffer_init(&unit->settings, UNIT_BYTES_MAX);
    buffer_init(&unit->files, UNIT_BYTES_MAX);
}

void unit_deinit(struct unit *unit)
{
    buffer_deinit(&unit->settings);
    buffer_deinit(&unit->files);
}

/* --- lines --- */

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\0';
}

static struct bytes trimmed(const char *text, size_t size)
{
    for (; size > 0 && is_space(*text); size--)
        text++;
    while (size > 0 && is_space(text[size - 1]))
        size--;
    return (struct bytes){text, size};
}

static void take_line(struct unit *unit, const char *line, char section[SECTION_SIZE])
{
    line += strspn(line, " \t\r");
    const char *equals = strchr(line, '=');
    if (*line == '[')
        (void)snprintf(section, SECTION_SIZE, "%.*s", (int)strcspn(line + 1, "]"), line + 1);
    if (*line == '[' || equals == NULL)
        return;
    const struct bytes key = trimmed(line, (size_t)(equals - line)), value = trimmed(equals + 1, strlen(equals + 1));
    buffer_appendf(&unit->settings, "%s.%.*s", section, (int)key.size, (const char *)key.data);
    buffer_append_char(&unit->settings, '\0');
    buffer_append(&unit->settings, value.data, value.size);
    buffer_append_char(&unit->settings, '\0');
}

/* A backslash at the end continues a line, unless another one escapes it. */
static bool is_continued(const struct buffer *line)
{
    size_t count = 0;
    while (count < line->size && line->data[line->size - 1 - count] == '\\')
        count++;
    return count % 2 == 1;
}

enum status unit_parse(struct unit *unit, struct bytes text, struct error *err)
{
    char section[SECTION_SIZE] = "";
    struct buffer line;
    buffer_init(&line, UNIT_BYTES_MAX);
    text = text_without_mark(text.data, text.size);
    size_t at = 0;
    while (at < text.size && line.failed == STATUS_OK) {
        const char *begin = (const char *)text.data + at, *end = memchr(begin, '\n', text.size - at);
        const size_t size = end != NULL ? (size_t)(end - begin) : text.size - at;
        const struct bytes piece = trimmed(begin, size);
        at += size + 1;
        if (piece.size > 0 && (*(const char *)piece.data == '#' || *(const char *)piece.data == ';'))
            continue;
        const size_t kept = size - (size > 0 && begin[size - 1] == '\r');
        buffer_append(&line, begin, kept); /* with its blanks, which may be within quotes */
        if (is_continued(&line)) {
            line.data[line.size - 1] = ' ';
        } else if (line.size > 0 && line.failed == STATUS_OK) {
            take_line(unit, line.data, section);
            buffer_clear(&line);
        }
    }
    const enum status status = line.failed;
    if (status == STATUS_OK && line.size > 0)
        take_line(unit, line.data, section);
    buffer_deinit(&line);
    if (status == STATUS_OK && unit->settings.failed == STATUS_OK)
        return STATUS_OK;
    buffer_clear(&unit->settings);
    return error_set(err, STATUS_TOO_LARGE, "%s has more than %d KiB", unit->name, UNIT_BYTES_MAX >> 10);
}

/* --- settings --- */

bool unit_next(const struct unit *unit, struct unit_setting *setting)
{
    const char *key = setting->value != NULL ? setting->value + strlen(setting->value) + 1 : unit->settings.data;
    if (unit->settings.size == 0 || key >= unit->settings.data + unit->settings.size)
        return false;
    *setting = (struct unit_setting){key, key + strlen(key) + 1};
    return true;
}

const char *unit_value(const struct unit *unit, const char *key)
{
    const char *value = "";
    for (struct unit_setting one = {NULL, NULL}; unit_next(unit, &one);)
        value = strcmp(one.key, key) == 0 ? one.value : value;
    return *value != '\0' ? value : NULL;
}

bool unit_text_is_true(const char *value)
{
    return value != NULL && *value != '\0' && (strchr("1yYtT", *value) != NULL || strcasecmp(value, "on") == 0);
}

bool unit_is_true(const struct unit *unit, const char *key)
{
    return unit_text_is_true(unit_value(unit, key));
}

/* All times of a timer are one list. */
static bool is_time(const char *key)
{
    static const char front[] = "Timer.On";
    return strncmp(key, front, sizeof front - 1) == 0;
}

const char *unit_next_value(const struct unit *unit, const char *key, const char *previous)
{
    struct unit_setting from = {NULL, previous};
    for (struct unit_setting one = from; previous == NULL && unit_next(unit, &one);)
        if (*one.value == '\0' && (strcmp(one.key, key) == 0 || (is_time(one.key) && is_time(key))))
            from = one;
    while (unit_next(unit, &from))
        if (strcmp(from.key, key) == 0)
            return from.value;
    return NULL;
}

/* --- values --- */

/* The value of exactly `count` digits; -1: there are fewer, or it is no byte that a text can have. */
static int take_byte(const char **at, int count, int base)
{
    char digits[4] = "", *end;
    (void)snprintf(digits, sizeof digits, "%.*s", count, *at);
    const long value = strtol(digits, &end, base);
    if (end != digits + count || value <= 0 || value > 0xff)
        return -1;
    *at += count;
    return (int)value;
}

/* *at is behind the backslash. An unknown escape stays as it is. */
static void take_escape(const char **at, struct buffer *out)
{
    static const char names[] = "abfnrtvs\\\"';", values[] = "\a\b\f\n\r\t\v \\\"';";
    const char *name = **at != '\0' ? strchr(names, **at) : NULL, *digits = *at + (**at == 'x');
    const int byte = name != NULL  ? values[name - names]
                     : **at == 'x' ? take_byte(&digits, 2, 16)
                                   : take_byte(&digits, 3, 8);
    buffer_append_char(out, byte < 0 ? '\\' : (char)byte);
    if (byte >= 0)
        *at = name != NULL ? *at + 1 : digits;
}

bool unit_take_word(const char **at, struct buffer *out)
{
    char quote = '\0';
    *at += strspn(*at, " \t\r");
    if (**at == '\0')
        return false;
    while (**at != '\0' && (quote != '\0' || !is_space(**at))) {
        const char c = *(*at)++;
        if (c == '\\')
            take_escape(at, out);
        else if (quote == '\0' ? c == '"' || c == '\'' : c == quote)
            quote = quote == '\0' ? c : '\0';
        else
            buffer_append_char(out, c);
    }
    return true;
}

/* As systemd-escape --unescape. */
static void append_unescaped(const char *at, const char *end, struct buffer *out)
{
    while (at < end) {
        const char c = *at++;
        if (c == '\\' && end - at >= 3)
            take_escape(&at, out);
        else
            buffer_append_char(out, c == '-' ? '/' : c);
    }
}

bool unit_expand(const struct unit *unit, const char *text, struct buffer *out)
{
    const char *name = unit->name, *dot = strrchr(name, '.'), *suffix = dot != NULL ? dot : name + strlen(name);
    const char *sign = memchr(name, '@', (size_t)(suffix - name)), *instance = sign != NULL ? sign + 1 : suffix;
    bool is_known = true;
    for (const char *at = text; *at != '\0'; at++) {
        const char letter = *at == '%' && at[1] != '\0' ? *++at : '\0';
        if (letter == 'i' || letter == 'n' || letter == 'N' || letter == 'p') {
            const char *begin = letter == 'i' ? instance : name;
            const char *end = letter == 'n' ? name + strlen(name) : letter == 'p' && sign != NULL ? sign : suffix;
            buffer_append(out, begin, (size_t)(end - begin));
        } else if (letter == 'I') {
            append_unescaped(instance, suffix, out);
        } else {
            const bool is_other = letter != '\0' && letter != '%';
            buffer_append(out, at - is_other, 1 + (size_t)is_other);
            is_known &= !is_other;
        }
    }
    return is_known;
}

void unit_resolve_name(const struct unit *unit, const char *text, char out[UNIT_NAME_SIZE])
{
    char pattern[UNIT_NAME_SIZE + 2];
    const char *sign = strchr(text, '@');
    const bool is_template = sign != NULL && sign + 1 == strrchr(text, '.');
    const int front = (int)(is_template ? (size_t)(sign + 1 - text) : strlen(text));
    const char *instance = !is_template ? "" : strchr(unit->name, '@') != NULL ? "%i" : "%p";
    struct buffer name;
    (void)snprintf(pattern, sizeof pattern, "%.*s%s%s", front, text, instance, text + front);
    buffer_init(&name, UNIT_NAME_SIZE - 1);
    (void)unit_expand(unit, pattern, &name);
    (void)snprintf(out, UNIT_NAME_SIZE, "%s", name.size > 0 ? name.data : "");
    buffer_deinit(&name);
}

/* 0: it is no unit. */
static double unit_ms_of(const char *word, size_t size)
{
    static const struct {
        const char *names;
        double ms;
    } units[] = {
        {" us usec ", 0.001},
        {" ms msec ", 1},
        {" s sec second seconds ", 1e3},
        {" m min minute minutes ", 6e4},
        {" h hr hour hours ", 36e5},
        {" d day days ", 864e5},
        {" w week weeks ", 7 * 864e5},
        {" M month months ", 30.4375 * 864e5},
        {" y year years ", 365.25 * 864e5},
    };
    char wanted[16];
    (void)snprintf(wanted, sizeof wanted, " %.*s ", size < sizeof wanted - 3 ? (int)size : 0, word);
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (strstr(units[i].names, wanted) != NULL)
            return units[i].ms;
    return size == 0 ? 1e3 : 0;
}

bool unit_read_span(const char *text, int64_t *ret_ms)
{
    double sum = 0;
    if (strcmp(text, "infinity") == 0) {
        *ret_ms = INT64_MAX;
        return true;
    }
    do {
        char *end;
        const double number = strtod(text, &end);
        if (end == text || (size_t)(end - text) != strspn(text, "0123456789."))
            return false;
        text = end + strspn(end, " ");
        const size_t size = strcspn(text, " 0123456789");
        const double unit_ms = unit_ms_of(text, size);
        sum += number * unit_ms;
        if (unit_ms == 0 || sum > 1e15)
            return false;
        text += size + strspn(text + size, " ");
    } while (*text != '\0');
    *ret_ms = (int64_t)sum;
    return true;
}
