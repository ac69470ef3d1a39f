#include "ctl/migrate/dkron_text.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"

/* --- durations --- */

static bool unit_of(const char **at, double *ret_ms)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"ns", 1e-6}, {"us", 1e-3},  {"\xc2\xb5s", 1e-3}, {"\xce\xbcs", 1e-3},
                 {"ms", 1},    {"s", 1000.0}, {"m", 60000.0},      {"h", 3600000.0}};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        size_t size = strlen(units[i].name);
        if (strncmp(*at, units[i].name, size) == 0) {
            *at += size;
            *ret_ms = units[i].ms;
            return true;
        }
    }
    return false;
}

static bool take_number(const char **at, double *ret)
{
    double value = 0, place = 1;
    bool has_digit = false, has_point = false;
    for (; (**at >= '0' && **at <= '9') || (**at == '.' && !has_point); ++*at) {
        if (**at == '.') {
            has_point = true;
            continue;
        }
        has_digit = true;
        value = value * 10 + (**at - '0');
        place *= has_point ? 10 : 1;
    }
    *ret = value / place;
    return has_digit;
}

bool go_duration_read(const char *text, int64_t *ret_ms)
{
    static const double most_ms = 3650.0 * 86400000;
    double sum = 0, number, unit;
    text += *text == '+';
    if (strcmp(text, "0") == 0) {
        *ret_ms = 0;
        return true;
    }
    if (*text == '\0')
        return false;
    while (*text != '\0') {
        if (!take_number(&text, &number) || !unit_of(&text, &unit))
            return false;
        sum += number * unit;
        if (!(sum <= most_ms))
            return false;
    }
    *ret_ms = sum > 0 && sum < 1 ? 1 : (int64_t)(sum + 1e-6); /* 1.001s is 1000.9999... */
    return true;
}

/* --- other values --- */

bool go_bool_read(const char *text, bool *ret)
{
    static const char *const words[] = {"0",     "1",    "f",     "t",    "F",     "T",
                                        "false", "true", "False", "True", "FALSE", "TRUE"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcmp(text, words[i]) == 0) {
            *ret = i % 2 == 1;
            return true;
        }
    return false;
}

bool go_int_read(const char *text, int64_t *ret)
{
    const char *digits = text + (*text == '+' || *text == '-');
    const size_t size = strspn(digits, "0123456789");
    if (size == 0 || size > 18 || digits[size] != '\0')
        return false;
    *ret = strtoll(text, NULL, 10);
    return true;
}

static bool is_space(const char *text, size_t size)
{
    uint32_t c = (uint8_t)text[0] & (size == 1 ? 0x7fU : 0x7fU >> size);
    for (size_t i = 1; i < size; i++)
        c = c << 6 | ((uint8_t)text[i] & 0x3fU);
    return c == ' ' || (c >= '\t' && c <= '\r') || c == 0x85 || c == 0xa0 || c == 0x1680 ||
           (c >= 0x2000 && c <= 0x200a) || c == 0x2028 || c == 0x2029 || c == 0x202f || c == 0x205f || c == 0x3000;
}

struct bytes go_trim_space(const char *text, size_t size)
{
    const char *first = NULL, *last = NULL;
    for (size_t at = 0, one; at < size; at += one) {
        one = utf8_sequence_size(text + at, size - at);
        one += one == 0;
        if (!is_space(text + at, one)) {
            first = first != NULL ? first : text + at;
            last = text + at + one;
        }
    }
    return first != NULL ? (struct bytes){first, (size_t)(last - first)} : (struct bytes){"", 0};
}

bool go_base64_read(const char *text, struct buffer *out)
{
    auto_buffer struct buffer digits = {.limit = strlen(text) + 1};
    for (; *text != '\0'; text++)
        if (*text != '\r' && *text != '\n') /* Go ignores line breaks */
            buffer_append_char(&digits, *text);

    if (digits.failed != STATUS_OK || !base64_read(BASE64_STANDARD, buffer_bytes(&digits), out))
        return false;
    return out->size == 0 || (memchr(out->data, '\0', out->size) == NULL && utf8_valid(out->data, out->size, NULL));
}

/* --- command lines --- */

struct splitting {
    cJSON *words;
    struct buffer word;
    const char *begin; /* of the word in the text; NULL: there is none, not even "" */
    char quote;        /* ' or ", or 0 */
    char group;        /* ` or (, or 0: both keep blanks, and stay in the word */
    bool is_bad;
};

static void end_word(struct splitting *s)
{
    if (s->begin != NULL && (s->word.failed != STATUS_OK ||
                             !cJSON_AddItemToArray(s->words, cJSON_CreateString(s->word.size > 0 ? s->word.data : ""))))
        s->is_bad = true;
    buffer_clear(&s->word);
    s->begin = NULL;
}

/* Only "$(" may have an opening parenthesis. A closing one without it opens a group. */
static void follow_group(struct splitting *s, char c)
{
    const bool after_dollar = s->word.size > 0 && s->word.data[s->word.size - 1] == '$';
    if (c == '`' && s->group != '(')
        s->group = s->group == '\0' ? '`' : '\0';
    else if (c == ')' && s->group != '`')
        s->group = s->group == '\0' ? '(' : '\0';
    else if (c == '(' && s->group == '\0' && after_dollar)
        s->group = '(';
    else if (c == '(' && s->group != '`')
        s->is_bad = true;
}

/* Takes one character, or a backslash with the next one. Returns the last that it took. */
static const char *take_character(struct splitting *s, const char *at)
{
    s->begin = s->begin != NULL ? s->begin : at;
    if (*at == '\\' && s->quote != '\'') {
        s->is_bad = at[1] == '\0';
        at += !s->is_bad;
    } else if (*at == s->quote || (s->quote == '\0' && s->group != '(' && (*at == '"' || *at == '\''))) {
        s->quote = s->quote == '\0' ? *at : '\0';
        return at;
    } else if (s->quote == '\0') {
        follow_group(s, *at);
    }
    buffer_append_char(&s->word, *at);
    return at;
}

/* Returns the rest. */
static const char *split(struct splitting *s, const char *at)
{
    for (; *at != '\0' && !s->is_bad; at++) {
        const bool is_bare = s->quote == '\0' && s->group == '\0';
        if (is_bare && strchr(";&|<>", *at) != NULL)
            break;
        if (is_bare && strchr(" \t\r\n", *at) != NULL)
            end_word(s);
        else
            at = take_character(s, at);
    }
    if (*at == '>' && s->word.size > 0 && s->word.data[0] >= '0' && s->word.data[0] <= '9') {
        at = s->begin;
        s->begin = NULL;
    }
    end_word(s);
    return at;
}

cJSON *go_words_read(const char *text, const char **ret_rest)
{
    struct splitting s = {.words = cJSON_CreateArray()};
    if (s.words == NULL)
        return NULL;
    buffer_init(&s.word, strlen(text) + 1);
    const char *rest = split(&s, text);
    buffer_deinit(&s.word);
    if (s.is_bad || s.quote != '\0' || s.group != '\0' || s.words->child == NULL) {
        cJSON_Delete(s.words);
        return NULL;
    }
    *ret_rest = rest;
    return s.words;
}
