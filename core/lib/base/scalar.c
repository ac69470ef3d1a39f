#include "lib/base/scalar.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/json.h"

enum { EXACT_DIGITS = 15, NUMBER_SIZE_MAX = 64 };

bool scalar_read_bool(const char *text, bool *ret)
{
    static const char *const words[] = {"false", "true", "no", "yes", "off", "on"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (strcasecmp(text, words[i]) != 0)
            continue;
        *ret = i % 2 == 1;
        return true;
    }
    return false;
}

/* cJSON reads `valuestring` only for strings, but copies and frees it for every type. */
static bool become_text(cJSON *value, const char *text, size_t size)
{
    char *copy = cJSON_malloc(size + 1);
    if (copy == NULL)
        return false;
    memcpy(copy, text, size);
    copy[size] = '\0';
    cJSON_free(value->valuestring);
    value->valuestring = copy;
    value->type = cJSON_String | (value->type & ~0xff);
    return true;
}

bool scalar_make_text(cJSON *value)
{
    if (cJSON_IsBool(value))
        return cJSON_IsTrue(value) ? become_text(value, "true", 4) : become_text(value, "false", 5);
    if (!cJSON_IsNumber(value))
        return true;
    struct buffer text;
    buffer_init(&text, NUMBER_SIZE_MAX);
    json_print(&text, value);
    bool done = text.failed == STATUS_OK && become_text(value, text.data, text.size);
    buffer_deinit(&text);
    return done;
}

void scalar_make_bool(cJSON *value)
{
    bool is_true;
    if (!cJSON_IsString(value) || !scalar_read_bool(value->valuestring, &is_true))
        return;
    cJSON_free(value->valuestring);
    value->valuestring = NULL;
    value->type = (is_true ? cJSON_True : cJSON_False) | (value->type & ~0xff);
}

/* --- numbers --- */

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Checks quickly: no exponent, few digits, and no zeros that printing would drop. */
bool scalar_number_is_plain(const char *text, size_t size)
{
    const char *point = memchr(text, '.', size);
    bool is_small = size >= 6 && memchr(text, '.', 3) != NULL && memmem(text, size, "0.0000", 6) != NULL;
    return size <= EXACT_DIGITS && memchr(text, 'e', size) == NULL && memchr(text, 'E', size) == NULL && !is_small &&
           (point == NULL || text[size - 1] != '0') && !(size == 2 && memcmp(text, "-0", 2) == 0);
}

/* "+5", ".5", "5." */
static bool is_decimal_of_yaml(const char *text)
{
    const char *digits = text + (*text == '+' || *text == '-'), *point = strchr(digits, '.');
    const bool is_other = *text == '+' || *digits == '.' || (point != NULL && !is_digit(point[1]));
    return is_other && is_digit(digits[*digits == '.']) && digits[strspn(digits, "0123456789.eE+-")] == '\0' &&
           !(*digits == '0' && is_digit(digits[1]));
}

/* "3" and "1.5" in quotes. A double would round more digits. */
static bool is_short_decimal(const char *text)
{
    const char *digits = text + (*text == '-');
    const size_t size = strspn(digits, "0123456789.");
    return is_digit(*digits) && digits[size] == '\0' && size <= EXACT_DIGITS &&
           !(*digits == '0' && is_digit(digits[1]));
}

bool scalar_read_number(const char *text, double *ret)
{
    const int base = strncmp(text, "0x", 2) == 0 ? 16 : strncmp(text, "0o", 2) == 0 ? 8 : 10;
    const char *digits = text + 2;
    char *end = NULL;
    double value;
    if (base != 10 && *digits != '\0' &&
        digits[strspn(digits, base == 8 ? "01234567" : "0123456789abcdefABCDEF")] == '\0')
        value = (double)strtoull(digits, &end, base); /* too large for uint64, and so for every option */
    else if (base == 10 && (is_short_decimal(text) || is_decimal_of_yaml(text)))
        value = strtod(text, &end);
    if (end == NULL || *end != '\0')
        return false;
    *ret = value;
    return true;
}

void scalar_make_number(cJSON *value)
{
    double number;
    if (!cJSON_IsString(value) || !scalar_read_number(value->valuestring, &number))
        return;
    cJSON_free(value->valuestring);
    value->valuestring = NULL;
    value->type = cJSON_Number | (value->type & ~0xff);
    (void)cJSON_SetNumberValue(value, number); /* returns the number */
}

static bool is_json(const char *text, size_t size)
{
    size_t first = size > 0 && text[0] == '-';
    const char *point = memchr(text, '.', size);
    return size < NUMBER_SIZE_MAX && first < size && is_digit(text[first]) &&
           !(text[first] == '0' && first + 1 < size && is_digit(text[first + 1])) &&
           (point == NULL || (point + 1 < text + size && is_digit(point[1])));
}

bool scalar_keep_number(cJSON *number, const char *text, size_t size)
{
    if (scalar_number_is_plain(text, size) || !is_json(text, size))
        return true;
    const int type = number->type;
    bool kept = become_text(number, text, size);
    number->type = type;
    return kept;
}

void scalar_normalise_number(cJSON *number)
{
    if (!cJSON_IsNumber(number))
        return;
    cJSON_free(number->valuestring);
    number->valuestring = NULL;
}

struct numbers {
    const char *at, *end;
};

/* The position after the string that begins here. */
static const char *string_end(const char *at)
{
    for (at++; *at != '"'; at++)
        at += *at == '\\';
    return at + 1;
}

/* Outside of strings, digits and "-" occur only in numbers. */
static struct bytes next_number(struct numbers *numbers)
{
    const char *at = numbers->at;
    while (*at != '-' && !is_digit(*at))
        at = *at == '"' ? string_end(at) : at + 1;
    const char *begin = at;
    while (at < numbers->end && (is_digit(*at) || strchr("+-.eE", *at) != NULL))
        at++;
    numbers->at = at;
    return (struct bytes){begin, (size_t)(at - begin)};
}

/* The values of the tree have the order of the text. The parser has limited the depth. */
static bool keep_numbers(cJSON *value, struct numbers *numbers)
{
    if (cJSON_IsNumber(value)) {
        struct bytes text = next_number(numbers);
        return scalar_keep_number(value, text.data, text.size);
    }
    for (cJSON *member = value->child; member != NULL; member = member->next)
        if (!keep_numbers(member, numbers))
            return false;
    return true;
}

bool scalar_keep_numbers(cJSON *tree, const char *text, size_t size)
{
    struct numbers numbers = {text, text + size};
    return keep_numbers(tree, &numbers);
}
