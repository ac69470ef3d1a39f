#include "lib/base/value_reference.h"

#include "lib/base/limits.h"

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_word_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || is_digit(c);
}

bool value_reference_is_name(struct bytes name)
{
    const char *text = name.data;
    for (size_t i = 0; i < name.size; i++)
        if (!is_word_char(text[i]))
            return false;
    return name.size > 0 && name.size <= VALUE_REFERENCE_NAME_MAX && !is_digit(text[0]);
}

/* The position after the prefix; NULL: the text does not begin with it. */
static const char *skip(const char *at, const char *end, const char *prefix)
{
    const size_t size = strlen(prefix);
    return (size_t)(end - at) > size && memcmp(at, prefix, size) == 0 ? at + size : NULL;
}

static bool is_default_char(char c)
{
    return (unsigned char)c >= ' ' && c != 0x7f && strchr("}$\"\\", c) == NULL;
}

/* Returns the position after it. */
static const char *read_default(const char *at, const char *end, struct bytes *ret)
{
    const char *text = skip(at, end, ":-");
    if (text == NULL)
        return at;
    for (at = text; at < end && at - text < VALUE_REFERENCE_DEFAULT_MAX && is_default_char(*at);)
        at++;
    *ret = (struct bytes){text, (size_t)(at - text)};
    return at;
}

static bool read_reference(const char *begin, const char *end, struct value_reference *ret)
{
    const char *output = skip(begin, end, "${output:"), *key = output != NULL ? output : skip(begin, end, "${param:");
    const char *at = key, *name = key;
    if (key == NULL)
        return false;
    for (; at < end && (is_word_char(*at) || *at == '.' || *at == '-'); at++)
        name = *at == '.' && output != NULL ? at + 1 : name;
    *ret = (struct value_reference){.key = {key, (size_t)(at - key)},
                                    .job = {key, name > key ? (size_t)(name - key) - 1 : 0},
                                    .name = {name, (size_t)(at - name)}};
    if (output != NULL)
        at = read_default(at, end, &ret->fallback);
    ret->whole = (struct bytes){begin, (size_t)(at - begin) + 1};
    return at < end && *at == '}' && value_reference_is_name(ret->name) && ret->job.size <= JOB_NAME_MAX &&
           (output == NULL || (ret->job.size > 0 && key[0] != '-'));
}

bool value_reference_next(struct bytes *rest, struct value_reference *ret)
{
    if (rest->size == 0)
        return false;
    const char *begin = rest->data, *end = begin + rest->size;
    for (const char *at = begin; (at = memchr(at, '$', (size_t)(end - at))) != NULL; at++) {
        if ((at > begin && at[-1] == '$') || !read_reference(at, end, ret))
            continue;
        at += ret->whole.size;
        *rest = (struct bytes){at, (size_t)(end - at)};
        return true;
    }
    return false;
}

bool value_reference_is_in(struct bytes text)
{
    struct value_reference ignored;
    return value_reference_next(&text, &ignored);
}
