#include "replication/log/format.h"

#include <assert.h>

#include "lib/base/codec.h"

/* Only a node that is being repaired writes the newer format, so that older versions can read all other logs. */
enum { HARD_FORMAT = 2, HARD_FORMAT_SUSPECT = 3, ENTRY_FORMAT = 1 };

static_assert((int)LOG_ENTRY_CONF == 3, "types are on disk");

void log_hard_encode(const struct log_hard_state *hard, struct buffer *out)
{
    put_u8(out, hard->suspect_until != 0 ? HARD_FORMAT_SUSPECT : HARD_FORMAT);
    buffer_append(out, hard->cluster_id.bytes, sizeof hard->cluster_id.bytes);
    put_u64(out, hard->node);
    put_u64(out, hard->term);
    put_u64(out, hard->vote);
    put_u64(out, hard->base.index);
    put_u64(out, hard->base.term);
    put_u64(out, hard->base.hash);
    put_u64(out, hard->base.offset);
    put_u64(out, hard->live);
    put_u64(out, hard->conf_index);
    if (hard->suspect_until != 0)
        put_u64(out, hard->suspect_until);
    raft_conf_encode(&hard->conf, out);
    put_u32(out, crc32c(0, out->data, out->size));
}

enum status log_hard_decode(struct bytes row, struct log_hard_state *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    struct log_hard_state hard = {0};
    uint8_t format = take_u8(&r);
    if (!r.failed && format > HARD_FORMAT_SUSPECT)
        return error_set(
            err, STATUS_NOT_IMPLEMENTED,
            "the log was written by a newer version of Chronos (format %u, this one knows %u): install that "
            "version again",
            format, HARD_FORMAT_SUSPECT);
    if (!r.failed && format == 1)
        return error_set(err, STATUS_NOT_IMPLEMENTED,
                         "the log was written by a development version of Chronos before the "
                         "first release (format 1); start with an empty data directory");
    take_raw(&r, hard.cluster_id.bytes, sizeof hard.cluster_id.bytes);
    hard.node = take_u64(&r);
    hard.term = take_u64(&r);
    hard.vote = take_u64(&r);
    hard.base.index = take_u64(&r);
    hard.base.term = take_u64(&r);
    hard.base.hash = take_u64(&r);
    hard.base.offset = take_u64(&r);
    hard.live = take_u64(&r);
    hard.conf_index = take_u64(&r);
    hard.suspect_until = format == HARD_FORMAT_SUSPECT ? take_u64(&r) : 0;
    struct bytes conf = {r.at, r.failed || r.end - r.at < 4 ? 0 : (size_t)(r.end - r.at) - 4};
    struct reader sum = reader_of(r.at + conf.size, (size_t)(r.end - r.at) - conf.size);
    if (r.failed || format < HARD_FORMAT || take_u32(&sum) != crc32c(0, row.data, row.size - 4) || !reader_done(&sum) ||
        raft_conf_decode(conf, &hard.conf) != STATUS_OK)
        return error_set(err, STATUS_CORRUPT, "the hard state of the log is damaged");
    *ret = hard;
    return STATUS_OK;
}

static struct raft_entry entry_of(const struct log_entry *entry)
{
    return (struct raft_entry){.id = {entry->index, entry->term},
                               .type = (uint8_t)entry->type,
                               .data = entry->data.data,
                               .size = (uint32_t)entry->data.size};
}

static uint32_t entry_crc(const struct log_entry *entry)
{
    struct raft_entry raft = entry_of(entry);
    return raft_entry_crc(&raft);
}

static uint64_t entry_hash(uint64_t previous, const struct log_entry *entry)
{
    struct raft_entry raft = entry_of(entry);
    return raft_entry_hash(previous, &raft);
}

void log_entry_encode(const struct log_entry *entry, const struct log_position *at, struct buffer *out)
{
    put_u8(out, ENTRY_FORMAT);
    put_u8(out, (uint8_t)entry->type);
    put_u16(out, 0);
    put_u32(out, entry_crc(entry));
    put_u64(out, entry->term);
    put_u64(out, at->hash);
    put_u64(out, at->offset);
    put_u32(out, (uint32_t)entry->data.size);
    put_u32(out, 0);
    buffer_append(out, entry->data.data, entry->data.size);
}

enum status log_entry_decode(uint64_t index, struct bytes row, struct log_entry *ret, struct log_position *ret_at,
                             struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    uint8_t format = take_u8(&r);
    if (!r.failed && format > ENTRY_FORMAT)
        return error_set(err, STATUS_NOT_IMPLEMENTED,
                         "entry %llu was written by a newer version of Chronos (format %u): install "
                         "that version on this node",
                         (unsigned long long)index, format);
    struct log_entry entry = {.index = index, .type = take_u8(&r)};
    uint16_t flags = take_u16(&r);
    uint32_t crc = take_u32(&r);
    entry.term = take_u64(&r);
    struct log_position at = {.index = index, .term = entry.term};
    at.hash = take_u64(&r);
    at.offset = take_u64(&r);
    uint32_t size = take_u32(&r);
    uint32_t reserved = take_u32(&r);
    entry.data = (struct bytes){r.at, (size_t)(r.end - r.at)};
    if (r.failed || format != ENTRY_FORMAT || flags != 0 || reserved != 0 || entry.data.size != size ||
        crc != entry_crc(&entry) || entry.type < LOG_ENTRY_NORMAL)
        return error_set(err, STATUS_CORRUPT, "log entry %llu is damaged (checksum); " LOG_MEND,
                         (unsigned long long)index);
    if (entry.type > LOG_ENTRY_CONF)
        return error_set(err, STATUS_NOT_IMPLEMENTED,
                         "entry %llu was written by a newer version of Chronos (type %u): install that "
                         "version on this node",
                         (unsigned long long)index, (unsigned)entry.type);
    entry.hash = at.hash;
    *ret = entry;
    *ret_at = at;
    return STATUS_OK;
}

struct log_position log_position_after(const struct log_position *last, const struct log_entry *entry)
{
    return (struct log_position){
        .index = entry->index,
        .term = entry->term,
        .hash = entry_hash(last->hash, entry),
        .offset = last->offset + LOG_ENTRY_HEADER_SIZE + entry->data.size,
    };
}

struct bytes log_entry_command(enum log_entry_type type, struct bytes data)
{
    return type == LOG_ENTRY_CONF ? (struct bytes){NULL, 0} : data;
}
