#include "exec/trace/otlp_answer.h"

#include <stdbool.h>

enum wire { VARINT = 0, FIXED64 = 1, BYTES = 2, FIXED32 = 5 };

struct field {
    uint64_t number;    /* of a VARINT */
    struct bytes bytes; /* of the other types */
};

static bool take_bytes(struct bytes *in, uint64_t size, struct bytes *ret)
{
    if (size > in->size)
        return false;
    *ret = (struct bytes){in->data, (size_t)size};
    *in = (struct bytes){(const char *)in->data + size, in->size - (size_t)size};
    return true;
}

static bool take_varint(struct bytes *in, uint64_t *ret)
{
    struct bytes next;
    *ret = 0;
    for (unsigned shift = 0; shift < 64 && take_bytes(in, 1, &next); shift += 7) {
        const uint8_t byte = *(const uint8_t *)next.data;
        *ret |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return true;
    }
    return false;
}

static bool take_field(struct bytes *in, uint64_t wire, struct field *ret)
{
    uint64_t size = wire == FIXED64 ? 8 : 4;
    if (wire == VARINT)
        return take_varint(in, &ret->number);
    bool has_size = wire == BYTES ? take_varint(in, &size) : wire == FIXED64 || wire == FIXED32;
    return has_size && take_bytes(in, size, &ret->bytes);
}

/* The last field with this number and type; zeroed if there is none. */
static struct field find_field(struct bytes message, uint64_t number, enum wire wire)
{
    struct field found = {.number = 0}, field = found;
    for (uint64_t tag; take_varint(&message, &tag) && take_field(&message, tag & 7, &field);)
        if (tag == (number << 3 | wire))
            found = field;
    return found;
}

struct otlp_answer otlp_success_read(struct bytes body)
{
    enum { PARTIAL_SUCCESS = 1, REJECTED_SPANS = 1, ERROR_MESSAGE = 2 };
    struct bytes partial = find_field(body, PARTIAL_SUCCESS, BYTES).bytes;
    uint64_t rejected = find_field(partial, REJECTED_SPANS, VARINT).number;
    return (struct otlp_answer){rejected <= INT64_MAX ? rejected : 0, find_field(partial, ERROR_MESSAGE, BYTES).bytes};
}

struct otlp_answer otlp_failure_read(struct bytes body)
{
    enum { MESSAGE = 2 };
    return (struct otlp_answer){0, find_field(body, MESSAGE, BYTES).bytes};
}
