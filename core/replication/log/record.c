#include "replication/log/record.h"

#include <endian.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/limits.h"

enum { AT_SIZE = 4, AT_NUMBER = 8, AT_SYNCED = 16, AT_COMMITTED = 24, AT_NODE = 32, AT_PREVIOUS = 40, AT_TYPE = 44 };
enum { BODY_MAX = ENTRY_SIZE_MAX + 4096 }; /* an entry with its headers; a configuration is smaller */

size_t record_size(size_t body_size)
{
    return (RECORD_HEADER_SIZE + body_size + RECORD_ALIGNMENT - 1) / RECORD_ALIGNMENT * RECORD_ALIGNMENT;
}

uint32_t record_append(struct buffer *out, const struct record *record)
{
    static const char padding[RECORD_ALIGNMENT];
    uint8_t header[RECORD_HEADER_SIZE] = {0};
    store_le32(header + AT_SIZE, (uint32_t)record->body.size);
    store_le64(header + AT_NUMBER, record->number);
    store_le64(header + AT_SYNCED, record->synced);
    store_le64(header + AT_COMMITTED, record->committed);
    store_le64(header + AT_NODE, record->node);
    store_le32(header + AT_PREVIOUS, record->previous);
    header[AT_TYPE] = (uint8_t)record->type;
    uint32_t checksum = crc32c(0, header + AT_SIZE, sizeof header - AT_SIZE);
    checksum = crc32c(checksum, record->body.data, record->body.size);
    store_le32(header, checksum);
    buffer_append(out, header, sizeof header);
    buffer_append(out, record->body.data, record->body.size);
    buffer_append(out, padding, record_size(record->body.size) - sizeof header - record->body.size);
    return checksum;
}

bool record_read(struct bytes data, struct record *ret)
{
    const uint8_t *at = data.data;
    if (data.size < RECORD_HEADER_SIZE)
        return false;
    uint32_t size = load_le32(at + AT_SIZE);
    if (size > BODY_MAX || record_size(size) > data.size || at[AT_TYPE] < RECORD_BEGIN || at[AT_TYPE] > RECORD_SEAL ||
        load_le32(at) != crc32c(0, at + AT_SIZE, RECORD_HEADER_SIZE - AT_SIZE + size))
        return false;
    *ret = (struct record){.number = load_le64(at + AT_NUMBER),
                           .synced = load_le64(at + AT_SYNCED),
                           .committed = load_le64(at + AT_COMMITTED),
                           .node = load_le64(at + AT_NODE),
                           .previous = load_le32(at + AT_PREVIOUS),
                           .checksum = load_le32(at),
                           .type = at[AT_TYPE],
                           .body = {at + RECORD_HEADER_SIZE, size}};
    return true;
}

static inline uint64_t number_at(const uint8_t *at)
{
    uint64_t value;
    memcpy(&value, at, sizeof value);
    return le64toh(value);
}

/* Compares the numbers first: a file has millions of places where a record could begin. */
size_t record_find_synced(struct bytes data, uint64_t node, uint64_t number)
{
    const uint8_t *bytes = data.data;
    struct record record;
    for (size_t at = 0; at + RECORD_HEADER_SIZE <= data.size; at += RECORD_ALIGNMENT) {
        const uint64_t synced = number_at(bytes + at + AT_SYNCED), own = number_at(bytes + at + AT_NUMBER);
        if (synced >= number && own > synced && record_read((struct bytes){bytes + at, data.size - at}, &record) &&
            (node == 0 || record.node == node))
            return at;
    }
    return data.size;
}

bool record_may_follow(struct bytes data, const struct record *before)
{
    const uint8_t *at = data.data;
    return data.size < RECORD_HEADER_SIZE || load_le64(at + AT_NUMBER) == before->number + 1 ||
           load_le32(at + AT_PREVIOUS) == before->checksum;
}
