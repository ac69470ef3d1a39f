#include "state/rows/fields.h"

#include <endian.h>

#include "state/rows/field_codec.h"

enum { TAIL_SIZE = 4 };

size_t fields_begin(const struct buffer *out)
{
    return out->size;
}

void put_field(struct buffer *out, uint16_t tag, struct bytes value)
{
    if (value.size > UINT32_MAX && !out->failed)
        out->failed = STATUS_TOO_LARGE;

    const struct field_head head = {htole16(tag), htole32((uint32_t)value.size)};
    buffer_append(out, &head, sizeof head);
    buffer_append(out, value.data, value.size);
}

void fields_end(struct buffer *out, size_t begin)
{
    put_u32(out, (uint32_t)(out->size - begin));
}

struct reader take_fields(struct reader *r)
{
    size_t left = (size_t)(r->end - r->at);
    size_t size = r->failed || left < TAIL_SIZE ? SIZE_MAX : load_le32(r->end - TAIL_SIZE);
    if (size > left - TAIL_SIZE || left < TAIL_SIZE) {
        r->failed = true;
        return (struct reader){.at = r->end, .end = r->end, .failed = true};
    }
    r->end -= TAIL_SIZE + size;
    return reader_of(r->end, size);
}

bool next_field(struct reader *fields, uint16_t *tag, struct bytes *ret_value)
{
    return field_take(fields, tag, ret_value);
}
