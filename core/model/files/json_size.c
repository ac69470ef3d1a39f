#include "model/files/json.h"

#include <string.h>

#include "lib/base/buffer.h"
#include "lib/base/limits.h"

/* The position of the closing quote; `size` or more if there is none. */
static size_t string_end(const char *text, size_t size, size_t at)
{
    at += 1 + plain_text_size(text + at + 1, size - at - 1);
    while (at < size && text[at] != '"')
        at += text[at] == '\\' ? 2 : 1;
    return at;
}

struct json_size json_size_of_text(const char *text, size_t size)
{
    struct json_size found = {.values = 0};
    size_t members[JSON_DEPTH_MAX + 1] = {0}, depth = 0, at = 0;
    bool is_in_word = false, may_be_key = false;
    for (; at < size; at++) {
        const char c = text[at];
        const bool is_blank = c == ' ' || c == '\t' || c == '\r' || c == '\n', was_in_word = is_in_word;
        is_in_word = false;
        if (c == '"') {
            at = string_end(text, size, at);
            found.values++;
        } else if (c == '[' || c == '{') {
            found.values++;
            if (++depth <= JSON_DEPTH_MAX)
                members[depth] = 0;
        } else if (c == ']' || c == '}') {
            depth -= depth > 0;
        } else if (c == ':' && may_be_key && depth > 0 && depth <= JSON_DEPTH_MAX) {
            found.values--;
            found.members = ++members[depth] > found.members ? members[depth] : found.members;
        } else if (c != ',' && !is_blank) {
            found.values += !was_in_word;
            is_in_word = true;
        }
        may_be_key = c == '"' || (may_be_key && is_blank);
    }
    found.is_closed = depth == 0 && at == size;
    return found;
}

static void add_weight(struct json_weight *weight, const cJSON *value, size_t depth)
{
    weight->values++;
    weight->keys += value->string != NULL;
    weight->bytes += value->string != NULL ? strlen(value->string) : 0;
    weight->bytes += value->valuestring != NULL ? strlen(value->valuestring) : 0;
    if ((value->type & (cJSON_Array | cJSON_Object)) != 0 && depth >= weight->depth)
        weight->depth = depth + 1;

    size_t members = 0;
    for (const cJSON *child = value->child; child != NULL; child = child->next) {
        members += child->string != NULL;
        add_weight(weight, child, depth + 1); /* each parser limits the depth */
    }
    if (members > weight->members)
        weight->members = members;
}

struct json_weight json_weight_of(const cJSON *value)
{
    struct json_weight weight = {.values = 0};
    if (value != NULL)
        add_weight(&weight, value, 0);
    return weight;
}
