#include "state/rounds/values.h"

#include <stdio.h>

#include "lib/base/codec.h"
#include "state/rows/members.h"

static size_t size_of(const struct value *value)
{
    return (size_t)(value->text - value->name) + strlen(value->text) + 1;
}

static int fold(char c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : (uint8_t)c;
}

/* Not strcasecmp: the order is stored, so it must not depend on the locale. */
int value_names_compare(const char *a, const char *b)
{
    for (; *a != '\0' && (*a == *b || fold(*a) == fold(*b)); a++)
        b++;
    return fold(*a) - fold(*b);
}

bool value_names_have(struct bytes names, const char *name)
{
    for (const char *at = NULL; (at = texts_next(names, at)) != NULL;)
        if (value_names_compare(at, name) == 0)
            return true;
    return false;
}

/* A damaged list ends early. */
bool values_next(struct bytes list, struct value *value)
{
    if (list.size == 0)
        return false;
    const char *end = (const char *)list.data + list.size;
    const char *at = value->name == NULL ? list.data : value->name + size_of(value);
    const char *name_end = memchr(at, '\0', (size_t)(end - at));
    if (name_end == NULL || end - name_end < 3 || end[-1] != '\0')
        return false;
    *value = (struct value){.name = at,
                            .kind = (enum value_kind)fold(name_end[1]),
                            .is_distinct = name_end[1] == 'T' || name_end[1] == 'J',
                            .text = name_end + 2};
    return true;
}

bool values_find(struct bytes list, const char *name, struct value *ret)
{
    for (struct value value = {.name = NULL}; values_next(list, &value);) {
        if (value_names_compare(value.name, name) == 0) {
            *ret = value;
            return true;
        }
    }
    return false;
}

void values_add(struct buffer *list, const char *name, enum value_kind kind, const char *text)
{
    const size_t name_size = strlen(name) + 1, size = name_size + 1 + strlen(text) + 1;
    size_t at = 0, replaced = 0;
    if (list->failed)
        return;
    for (struct value value = {.name = NULL}; values_next(buffer_bytes(list), &value); at += size_of(&value)) {
        const int order = value_names_compare(value.name, name);
        replaced = order == 0 ? size_of(&value) : 0;
        if (order >= 0)
            break;
    }
    const size_t rest = list->size - at - replaced;
    if (size > replaced && buffer_reserve(list, size - replaced) == NULL)
        return;
    memmove(list->data + at + size, list->data + at + replaced, rest);
    memcpy(list->data + at, name, name_size);
    list->data[at + name_size] = (char)kind;
    memcpy(list->data + at + name_size + 1, text, size - name_size - 1);
    list->size = at + size + rest;
    list->data[list->size] = '\0';
}

void values_append(struct buffer *list, const char *name, enum value_kind kind, const char *text)
{
    buffer_append(list, name, strlen(name) + 1);
    buffer_append_char(list, (char)kind);
    buffer_append(list, text, strlen(text) + 1);
}

void values_merge(struct bytes first, struct bytes second, struct buffer *out)
{
    struct value a = {.name = NULL}, b = {.name = NULL};
    bool has_a = values_next(first, &a), has_b = values_next(second, &b);
    while (has_a || has_b) {
        const int order = !has_a ? 1 : !has_b ? -1 : value_names_compare(a.name, b.name);
        const struct value *next = order <= 0 ? &a : &b;
        buffer_append(out, next->name, size_of(next));
        if (order <= 0)
            has_a = values_next(first, &a);
        if (order >= 0)
            has_b = values_next(second, &b);
    }
}

struct bytes value_as_list(const struct value *value)
{
    return (struct bytes){value->name, size_of(value)};
}

bool values_subtract(struct bytes list, struct bytes base, struct buffer *out)
{
    struct value other = {.name = NULL};
    bool has_other = values_next(base, &other);
    for (struct value value = {.name = NULL}; values_next(list, &value);) {
        const bool is_in_base = has_other && value_names_compare(value.name, other.name) == 0;
        if (!is_in_base || !texts_equal(value_as_list(&value), value_as_list(&other)))
            buffer_append(out, value.name, size_of(&value));
        if (is_in_base)
            has_other = values_next(base, &other);
    }
    return !has_other;
}

bool values_include(struct bytes all, struct bytes part)
{
    for (struct value value = {.name = NULL}, other; values_next(part, &value);)
        if (!values_find(all, value.name, &other) || strcmp(value.text, other.text) != 0)
            return false;
    return true;
}

/* The parser skips a byte order mark, but an answer cannot hold one. */
static bool is_json(const char *text)
{
    struct error ignored;
    cJSON *tree = NULL;
    const bool is_valid = (uint8_t)text[0] < 0x80 && json_parse(text, strlen(text), &tree, &ignored) == STATUS_OK;
    cJSON_Delete(tree);
    return is_valid;
}

bool values_are_valid_params(struct bytes list)
{
    const char *previous = "";
    size_t size = 0;
    for (struct value value = {.name = NULL}; values_next(list, &value); previous = value.name) {
        if (value_names_compare(previous, value.name) >= 0 || !utf8_valid(value.name, strlen(value.name), NULL) ||
            !(value.kind == VALUE_JSON ? is_json(value.text)
                                       : value.kind == VALUE_TEXT && utf8_valid(value.text, strlen(value.text), NULL)))
            return false;
        size += size_of(&value);
    }
    return size == list.size;
}

bool values_are_valid(struct bytes list)
{
    return values_are_valid_params(list) && values_key(list) == 0;
}

void values_set_distinct(struct buffer *list, const struct value *value, bool is_distinct)
{
    list->data[value->text - 1 - list->data] = (char)(is_distinct ? value->kind - 'a' + 'A' : value->kind);
}

uint64_t values_key(struct bytes list)
{
    uint64_t key = 0;
    for (struct value value = {.name = NULL}; values_next(list, &value);) {
        if (!value.is_distinct)
            continue;
        for (const char *at = value.name; *at != '\0'; at++)
            key = hash64(key, &(char){(char)fold(*at)}, 1);
        key = hash64(key, value.text, strlen(value.text) + 1) | 1;
    }
    return key;
}

void values_describe(struct bytes list, bool only_distinct, char *ret, size_t size)
{
    enum { TEXT_SHOWN_MAX = 80 };
    size_t at = 0;
    ret[0] = '\0';
    for (struct value value = {.name = NULL}; values_next(list, &value);) {
        if (only_distinct && !value.is_distinct)
            continue;
        const size_t shown = utf8_cut(value.text, strlen(value.text), TEXT_SHOWN_MAX);
        const char *comma = at > 0 ? ", " : "";
        if (at + strlen(value.name) + shown + sizeof ", =..., ..." > size) {
            (void)snprintf(ret + at, size - at, "%s...", comma);
            break;
        }
        at += (size_t)snprintf(ret + at, size - at, "%s%s=%.*s%s", comma, value.name, (int)shown, value.text,
                               value.text[shown] != '\0' ? "..." : "");
    }
    for (char *c = ret; *c != '\0'; c++)
        if ((uint8_t)*c < ' ' || *c == 0x7f)
            *c = ' ';
}

void values_write(struct json_writer *w, const char *key, struct bytes list)
{
    if (list.size == 0)
        return;
    json_key(w, key);
    values_write_object(w, list);
}

void values_write_object(struct json_writer *w, struct bytes list)
{
    json_object_begin(w);
    for (struct value value = {.name = NULL}; values_next(list, &value);) {
        json_key(w, value.name);
        if (value.kind == VALUE_JSON)
            json_raw(w, value.text, strlen(value.text));
        else
            json_string(w, value.text);
    }
    json_object_end(w);
}
