#include "state/rows/members.h"

#include <string.h>

#include "lib/base/id.h"
#include "state/rows/field_codec.h"

static const void *place(const void *from, const struct member_field *field)
{
    return (const char *)from + field->offset;
}

static inline bool is_used(const void *from, const struct member_field *field)
{
    if (field->type == MEMBER_INT64)
        return *(const int64_t *)place(from, field) != 0;
    if (field->type == MEMBER_ID)
        return !id_is_zero(place(from, field));
    if (field->type == MEMBER_STRING)
        return *(const char *)place(from, field) != '\0';
    return ((const struct bytes *)place(from, field))->size != 0;
}

static struct bytes value_of(const void *from, const struct member_field *field)
{
    const void *at = place(from, field);
    if (field->type == MEMBER_ID)
        return (struct bytes){at, field->size};
    return field->type == MEMBER_STRING ? (struct bytes){at, strlen(at)} : *(const struct bytes *)at;
}

bool members_are_used(const void *from, const struct member_field *table, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (is_used(from, &table[i]))
            return true;
    return false;
}

void put_members(struct buffer *out, const void *from, const struct member_field *table, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!is_used(from, &table[i]))
            continue;
        if (table[i].type == MEMBER_INT64)
            field_put_number(out, table[i].tag, *(const int64_t *)place(from, &table[i]));
        else
            put_field(out, table[i].tag, value_of(from, &table[i]));
    }
}

static void take_member(struct reader *fields, struct bytes value, const struct member_field *field, void *ret)
{
    char *to = (char *)ret + field->offset;
    if (field->type == MEMBER_INT64 && value.size == 8)
        *(int64_t *)(void *)to = field_load_number(value.data);
    else if (field->type == MEMBER_BYTES ||
             (field->type == MEMBER_TEXTS && value.size > 0 && ((const char *)value.data)[value.size - 1] == '\0'))
        *(struct bytes *)(void *)to = value;
    else if (field->type == MEMBER_ID && value.size == field->size)
        memcpy(to, value.data, value.size);
    else if (field->type == MEMBER_STRING && value.size > 0 && value.size < field->size &&
             memchr(value.data, '\0', value.size) == NULL)
        *(char *)mempcpy(to, value.data, value.size) = '\0';
    else
        fields->failed = true;
}

void take_members(struct reader *fields, void *ret, const struct member_field *table, size_t count)
{
    enum { STRIDE = 8 }; /* most rows have few of their members, with long gaps between them */
    struct bytes value;
    const struct member_field *field = table, *const end = table + count;
    for (uint16_t tag = 0; field_take(fields, &tag, &value);) {
        while (end - field > STRIDE && field[STRIDE].tag <= tag)
            field += STRIDE;
        while (field < end && field->tag < tag)
            field++;
        if (field < end && field->tag == tag) {
            take_member(fields, value, field, ret);
            field++; /* tags do not repeat */
        }
    }
}

/* --- texts --- */

struct bytes texts_of(const struct buffer *texts)
{
    return buffer_bytes(texts);
}

void texts_add(struct buffer *texts, const char *text)
{
    buffer_append(texts, text, strlen(text) + 1);
}

const char *texts_next(struct bytes texts, const char *at)
{
    if (texts.size == 0)
        return NULL;
    const char *end = (const char *)texts.data + texts.size;
    const char *next = at == NULL ? texts.data : at + strlen(at) + 1;
    return next < end ? next : NULL;
}

struct bytes texts_one(const char *text)
{
    return (struct bytes){text, text[0] != '\0' ? strlen(text) + 1 : 0};
}

uint32_t texts_count(struct bytes texts)
{
    uint32_t count = 0;
    for (const char *at = NULL; (at = texts_next(texts, at)) != NULL;)
        count++;
    return count;
}

bool texts_have(struct bytes texts, const char *text)
{
    for (const char *at = NULL; (at = texts_next(texts, at)) != NULL;)
        if (strcmp(at, text) == 0)
            return true;
    return false;
}

bool texts_equal(struct bytes a, struct bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}
