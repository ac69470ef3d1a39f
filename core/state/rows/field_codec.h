/* The encoding of one tagged field (fields.h). It is inline, because apply spends much of its time on fields. */
#ifndef CHRONOS_STATE_ROWS_FIELD_CODEC_H
#define CHRONOS_STATE_ROWS_FIELD_CODEC_H

#include <endian.h>
#include <string.h>

#include "lib/base/codec.h"

struct __attribute__((packed)) field_head {
    uint16_t tag;
    uint32_t size;
};

struct __attribute__((packed)) number_field {
    struct field_head head;
    uint64_t value;
};

static inline void field_put_number(struct buffer *out, uint16_t tag, int64_t number)
{
    const struct number_field field = {{htole16(tag), htole32(sizeof number)}, htole64((uint64_t)number)};
    buffer_append(out, &field, sizeof field);
}

static inline int64_t field_load_number(const void *value)
{
    uint64_t number;
    memcpy(&number, value, sizeof number);
    return (int64_t)le64toh(number);
}

/* See next_field. */
static inline bool field_take(struct reader *fields, uint16_t *tag, struct bytes *ret_value)
{
    if (fields->failed || fields->at == fields->end)
        return false;

    struct field_head head;
    const size_t left = (size_t)(fields->end - fields->at);
    fields->failed = left < sizeof head;
    if (fields->failed)
        return false;

    memcpy(&head, fields->at, sizeof head);
    const uint16_t next = le16toh(head.tag);
    const uint32_t size = le32toh(head.size);
    fields->failed = size > left - sizeof head || next <= *tag;
    if (fields->failed)
        return false;

    *tag = next;
    *ret_value = (struct bytes){fields->at + sizeof head, size};
    fields->at += sizeof head + size;
    return true;
}

#endif
