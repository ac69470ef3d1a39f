/* The notation of types: reads parts of texts in openapi.yaml. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/openapi/type.h"

void openapi_wrong(const struct openapi *o, const char *format, ...)
{
    char text[256];
    va_list args;
    if (o->report == NULL)
        return;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args); /* a long name is cut */
    va_end(args);
    o->report(o->arg, text);
}

const char *type_text(const struct openapi *o, const struct tree *value)
{
    if (value->text == NULL)
        openapi_wrong(o, "line %u: the type of %s is a text", value->line, value->key);
    return value->text != NULL ? value->text : "any";
}

static struct bytes behind(struct bytes text, size_t size)
{
    return (struct bytes){(const char *)text.data + size, text.size - size};
}

struct bytes type_split(const char *text, const char **ret_about)
{
    static const char mark[] = " - ";
    const char *at = strstr(text, mark);
    *ret_about = at != NULL ? at + sizeof mark - 1 : "";
    return (struct bytes){text, at != NULL ? (size_t)(at - text) : strlen(text)};
}

bool type_take(struct bytes *text, const char *word)
{
    size_t size = strlen(word);
    const char *at = text->data;
    if (text->size < size || memcmp(at, word, size) != 0 || (text->size > size && at[size] != ' '))
        return false;
    *text = behind(*text, text->size > size ? size + 1 : size);
    return true;
}

bool type_take_part(struct bytes *text, struct bytes *ret)
{
    static const char between[] = " or ";
    if (text->size == 0)
        return false;
    const char *at = memmem(text->data, text->size, between, sizeof between - 1);
    size_t size = at != NULL ? (size_t)(at - (const char *)text->data) : text->size;
    *ret = (struct bytes){text->data, size};
    *text = behind(*text, at != NULL ? size + sizeof between - 1 : size);
    return true;
}

void type_name(const char *key, char out[OPENAPI_NAME_SIZE], char *ret_mark)
{
    size_t size = strlen(key);
    bool has_mark = size > 0 && (key[size - 1] == '?' || key[size - 1] == '!');
    *ret_mark = has_mark ? key[size - 1] : '\0';
    (void)snprintf(out, OPENAPI_NAME_SIZE, "%.*s", (int)(size - has_mark), key); /* the test finds cut names */
}

const struct tree *openapi_find(const struct openapi *o, const char *section, struct bytes name)
{
    char key[OPENAPI_NAME_SIZE + 1];
    const struct tree *in = tree_find(o->source, section);
    if (in == NULL || name.size >= OPENAPI_NAME_SIZE)
        return NULL;
    int size = snprintf(key, sizeof key, "%.*s", (int)name.size, (const char *)name.data);
    const struct tree *found = tree_member(in, key);
    memcpy(key + size, "?", 2);
    return found != NULL ? found : tree_member(in, key);
}

/* --- limits --- */

static bool read_limit(const struct openapi *o, struct bytes text, int64_t *ret)
{
    char digits[DECIMAL_TEXT_SIZE], *end;
    if (text.size == 0)
        return false;
    if (openapi_limit(text, ret))
        return true;
    (void)snprintf(digits, sizeof digits, "%.*s", (int)text.size, (const char *)text.data);
    *ret = strtoll(digits, &end, 10);
    if (*end != '\0')
        openapi_wrong(o, "core/node/api/openapi/words.c has no limit %s", digits);
    return *end == '\0';
}

struct type_range type_take_range(const struct openapi *o, struct bytes *text)
{
    struct type_range range = {.has_least = false};
    const char *space = memchr(text->data, ' ', text->size);
    size_t size = space != NULL ? (size_t)(space - (const char *)text->data) : text->size;
    const char *dots = memmem(text->data, size, "..", 2);
    if (dots == NULL)
        return range;
    size_t front = (size_t)(dots - (const char *)text->data);
    range.has_least = read_limit(o, (struct bytes){text->data, front}, &range.least);
    range.has_most = read_limit(o, (struct bytes){dots + 2, size - front - 2}, &range.most);
    *text = behind(*text, space != NULL ? size + 1 : size);
    return range;
}
