#include "lib/base/text/json_slice.h"

#include <string.h>

#include "lib/base/text/json_scan.h"

/* --- items --- */

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && (unsigned char)*at <= ' ')
        at++;
    return at;
}

static bool ends_items(const char *at, const char *end)
{
    return at == end || *at == ']' || *at == '}';
}

bool json_items_begin(struct bytes text, char bracket, struct json_items *ret)
{
    if (text.size == 0)
        return false;

    ret->end = (const char *)text.data + text.size;
    ret->at = skip_blanks(text.data, ret->end);
    return ret->at < ret->end && *ret->at == bracket;
}

/* Returns the first byte of the next item, or NULL. The caller then moves `at` behind the item. */
static const char *peek_item(const struct json_items *items)
{
    if (ends_items(items->at, items->end))
        return NULL;

    const char *first = skip_blanks(items->at + 1, items->end);
    return ends_items(first, items->end) ? NULL : first;
}

bool json_items_next(struct json_items *items, struct bytes *ret)
{
    const char *first = peek_item(items);
    if (first == NULL)
        return false;

    items->at = json_scan_item(first, items->end);
    *ret = (struct bytes){first, (size_t)(items->at - first)};
    return true;
}

/* --- members --- */

/* Whether the text begins with this name in quotes. */
static inline bool has_key(struct bytes text, const char *name)
{
    const char *key = text.data;
    if (text.size < 2 || key[1] != name[0])
        return false; /* Most keys end here, before the cost of strlen. */

    const size_t size = strlen(name);
    if (text.size <= size + 2 || key[0] != '"')
        return false;
    return key[size + 1] == '"' && memcmp(key + 1, name, size) == 0;
}

/* Returns the text from the value of this member to the end of `object`; data NULL: there is no such member. It does
 * not search the end of the value, which may be long. */
static struct bytes find_value(struct bytes object, const char *name)
{
    struct json_items members;
    if (!json_items_begin(object, '{', &members))
        return (struct bytes){NULL, 0};

    const char *end = members.end;
    const char *key = peek_item(&members);
    while (key != NULL && !has_key((struct bytes){key, (size_t)(end - key)}, name)) {
        members.at = json_scan_item(key, end);
        key = peek_item(&members);
    }
    if (key == NULL)
        return (struct bytes){NULL, 0};

    const char *colon = skip_blanks(key + strlen(name) + 2, end);
    if (colon == end)
        return (struct bytes){NULL, 0};
    const char *value = skip_blanks(colon + 1, end);
    return (struct bytes){value, (size_t)(end - value)};
}

bool json_items_of_member(struct bytes object, const char *name, struct json_items *ret)
{
    return json_items_begin(find_value(object, name), '[', ret);
}

struct bytes json_member_text(struct bytes object, const char *name)
{
    const struct bytes rest = find_value(object, name);
    if (rest.data == NULL)
        return rest;

    const char *value = rest.data;
    return (struct bytes){value, (size_t)(json_scan_item(value, value + rest.size) - value)};
}

static bool is_among(struct bytes member, const char *const *names)
{
    while (*names != NULL && !has_key(member, *names))
        names++;
    return *names != NULL;
}

/* Appends at most `count` members. */
static void append_those(struct bytes object, const char *const *names, bool are_wanted, size_t count,
                         struct buffer *out)
{
    struct json_items members;
    if (!json_items_begin(object, '{', &members))
        return;

    const size_t before = out->size;
    for (struct bytes member; count > 0 && json_items_next(&members, &member);) {
        if (is_among(member, names) != are_wanted)
            continue;

        if (out->size > before)
            buffer_append_char(out, ',');
        buffer_append(out, member.data, member.size);
        count--;
    }
}

void json_append_members(struct bytes object, const char *const *left_out, struct buffer *out)
{
    append_those(object, left_out, false, SIZE_MAX, out);
}

void json_append_chosen(struct bytes object, const char *const *chosen, struct buffer *out)
{
    size_t count = 0;
    while (chosen[count] != NULL)
        count++;
    append_those(object, chosen, true, count, out);
}

int64_t json_member_number(struct bytes object, const char *name)
{
    struct bytes text = json_member_text(object, name);
    const char *at = text.data, *end = text.size > 0 ? at + text.size : at;
    int64_t value = 0;
    for (; at < end && *at >= '0' && *at <= '9' && value < INT64_MAX / 100; at++)
        value = value * 10 + (*at - '0');
    return text.size > 0 && at == end ? value : -1;
}
