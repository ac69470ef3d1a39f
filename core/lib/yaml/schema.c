#include "lib/yaml/schema.h"

#include <string.h>
#include <strings.h>

static bool is_one_of(const char *text, const char *const *words)
{
    for (; *words != NULL; words++)
        if (text[0] == (*words)[0] && strcmp(text, *words) == 0)
            return true;
    return false;
}

static const char *skip_digits(const char *at)
{
    return at + strspn(at, "0123456789");
}

/* [-+]? ( \. [0-9]+ | [0-9]+ ( \. [0-9]* )? ) ( [eE] [-+]? [0-9]+ )? */
static bool is_decimal(const char *text)
{
    const char *begin = text + (*text == '-' || *text == '+');
    const char *at = skip_digits(begin);
    bool has_digits = at > begin;
    if (*at == '.') {
        const char *fraction = at + 1;
        at = skip_digits(fraction);
        has_digits = has_digits || at > fraction;
    }
    if (has_digits && (*at == 'e' || *at == 'E')) {
        const char *exponent = at + 1 + (at[1] == '-' || at[1] == '+');
        at = skip_digits(exponent);
        has_digits = at > exponent;
    }
    return has_digits && *at == '\0';
}

static bool has_leading_zero(const char *text)
{
    text += *text == '-' || *text == '+';
    return text[0] == '0' && text[1] >= '0' && text[1] <= '9';
}

static bool is_based(const char *text, const char *prefix, const char *digits)
{
    size_t size = strlen(prefix);
    return strncmp(text, prefix, size) == 0 && text[size] != '\0' && text[size + strspn(text + size, digits)] == '\0';
}

static bool is_not_finite(const char *text)
{
    static const char *const infinities[] = {".inf", ".Inf", ".INF", NULL};
    static const char *const nans[] = {".nan", ".NaN", ".NAN", NULL};
    return is_one_of(text + (*text == '-' || *text == '+'), infinities) || is_one_of(text, nans);
}

enum yaml_meaning yaml_plain_meaning(const char *text)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", NULL};
    static const char *const trues[] = {"true", "True", "TRUE", NULL};
    static const char *const falses[] = {"false", "False", "FALSE", NULL};
    if (is_one_of(text, nulls))
        return YAML_NULL;
    if (is_one_of(text, trues))
        return YAML_TRUE;
    if (is_one_of(text, falses))
        return YAML_FALSE;
    if (is_decimal(text))
        return has_leading_zero(text) ? YAML_OTHER_NUMBER : YAML_NUMBER;
    bool is_other =
        is_based(text, "0o", "01234567") || is_based(text, "0x", "0123456789abcdefABCDEF") || is_not_finite(text);
    return is_other ? YAML_OTHER_NUMBER : YAML_TEXT;
}

static int lower_case(char c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

/* Whether YAML 1.1 or 1.2 has a meaning for this word, in any mix of upper and lower case. */
static bool is_keyword(const char *text)
{
    static const char *const words[] = {"yes", "no", "on", "off", "y", "n", "true", "false", "null", NULL};
    for (size_t i = 0; words[i] != NULL; i++)
        if (lower_case(text[0]) == words[i][0] && strcasecmp(text, words[i]) == 0)
            return true;
    return false;
}

bool yaml_text_is_ambiguous(const char *text)
{
    /* No number begins with a letter. */
    if (lower_case(text[0]) >= 'a' && lower_case(text[0]) <= 'z')
        return is_keyword(text);
    if (yaml_plain_meaning(text) != YAML_TEXT)
        return true;
    if (strcmp(text, "<<") == 0 || strcmp(text, "=") == 0)
        return true;
    /* YAML 1.1 also has base 60, dates, times, 0b1 and 1_000. */
    return (*text >= '0' && *text <= '9' && text[strspn(text, "0123456789:.-_+TtZz bxoABCDEFabcdef")] == '\0') ||
           (strchr("+-.", *text) != NULL && text[strspn(text, "+-.0123456789:_eE")] == '\0');
}

bool text_is_number(const char *text)
{
    const char *at = text + (*text == '-');
    const char *integer = at;
    at = skip_digits(at);
    if (at == integer || (*integer == '0' && at > integer + 1))
        return false;
    if (*at == '.') {
        const char *fraction = at + 1;
        at = skip_digits(fraction);
        if (at == fraction)
            return false;
    }
    if (*at == 'e' || *at == 'E') {
        const char *exponent = at + 1 + (at[1] == '-' || at[1] == '+');
        at = skip_digits(exponent);
        if (at == exponent)
            return false;
    }
    return *at == '\0';
}
