#include "replication/log/salvage.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "replication/log/format.h"
#include "replication/log/store_internal.h"

struct scanning {
    struct log_salvage *log;
    uint64_t node;         /* of the records that count */
    struct record newest;  /* number 0: none yet */
    uint32_t newest_file;  /* its file, */
    size_t newest_end;     /* and where it ends there */
    uint64_t last;         /* the newest entry that the records name */
    uint64_t unread;       /* records since then that could have been entries */
    bool has_lost_a_begin; /* it may have replaced the entries that were not committed by then */
    struct error *err;
};

static struct bytes rest_of(struct bytes data, size_t at)
{
    return (struct bytes){(const char *)data.data + at, data.size - at};
}

/* --- one record --- */

static void end_at(struct scanning *s, uint64_t index)
{
    s->log->count = log_salvage_after(s->log, index);
    s->last = index;
    s->unread = 0;
}

static enum status add_entry(struct log_salvage *log, const struct log_entry *entry, struct error *err)
{
    if (!ARRAY_RESERVE(&log->entries, &log->capacity, log->count + 1))
        return error_no_memory(err);
    log->entries[log->count++] = *entry;
    return STATUS_OK;
}

static enum status take_entry(struct scanning *s, struct bytes body)
{
    struct log_entry entry;
    struct log_position at;
    struct raft_conf conf;
    const uint64_t index = body.size >= ENTRY_BODY_HEAD ? load_le64(body.data) : 0;
    enum status status =
        index > 0 ? log_entry_decode(index, rest_of(body, ENTRY_BODY_HEAD), &entry, &at, s->err) : STATUS_CORRUPT;
    if (status != STATUS_OK)
        return status;
    end_at(s, index - 1);
    s->last = index;
    if (entry.type == LOG_ENTRY_CONF && raft_conf_decode(entry.data, &conf) == STATUS_OK)
        s->log->hard.conf = conf;
    return add_entry(s->log, &entry, s->err);
}

static enum status take_hard(struct scanning *s, const struct record *record)
{
    struct log_hard_state hard;
    bool removed;
    enum status status = hard_body_decode(record->body, &hard, &removed, s->err);
    if (status != STATUS_OK)
        return status;
    if (record->type != RECORD_HARD)
        end_at(s, hard.base.index);
    else if (s->log->hard.conf.count > 0)
        hard.conf = s->log->hard.conf; /* the record has that of the log's base */
    s->log->hard = hard;
    return STATUS_OK;
}

static void note_unread(struct scanning *s, uint64_t count)
{
    s->unread += count;
    s->log->damaged += count;
}

static enum status take_record(struct scanning *s, const struct record *record)
{
    if (s->newest.number > 0)
        note_unread(s, record->number - s->newest.number - 1);
    else if (record->type != RECORD_BEGIN && record->type != RECORD_RESET)
        note_unread(s, record->number - 1);
    if (!s->has_lost_a_begin && record->committed > s->log->committed)
        s->log->committed = record->committed;
    s->newest = *record;
    enum status status = record->type == RECORD_ENTRY  ? take_entry(s, record->body)
                         : record->type == RECORD_SEAL ? STATUS_OK
                                                       : take_hard(s, record);
    if (status != STATUS_CORRUPT)
        return status;
    note_unread(s, 1);
    return STATUS_OK;
}

/* --- the files --- */

/* A file that is used again has old records behind the new ones. A write on a full disk can leave records that do not
 * follow. */
static bool is_newer(const struct scanning *s, const struct record *record)
{
    return (s->node == 0 || record->node == s->node) && record->number > s->newest.number &&
           (s->newest.number == 0 || record->number > s->newest.number + 1 || record->previous == s->newest.checksum);
}

static enum status scan_file(struct scanning *s, uint32_t file)
{
    const struct bytes data = s->log->files[file];
    struct record record;
    enum status status = STATUS_OK;
    for (size_t at = 0; at < data.size && status == STATUS_OK;) {
        if (!record_read(rest_of(data, at), &record) || !is_newer(s, &record)) {
            at += RECORD_ALIGNMENT;
            continue;
        }
        s->has_lost_a_begin |= s->newest.number > 0 && file != s->newest_file && record.number > s->newest.number + 1;
        at += record_size(record.body.size);
        s->node = record.node;
        s->newest_file = file;
        s->newest_end = at;
        status = take_record(s, &record);
    }
    return status;
}

/* A start without the right disk makes an empty log, whose file has the lowest number. */
static uint64_t node_of_newest_file(const struct log_salvage *log)
{
    struct record record;
    for (uint32_t i = log->file_count; i-- > 0;)
        if (record_read(log->files[i], &record))
            return record.node;
    return 0;
}

static bool is_blank(struct bytes data)
{
    static const char zeros[RECORD_HEADER_SIZE];
    return data.size >= sizeof zeros && memcmp(data.data, zeros, sizeof zeros) == 0;
}

/* No record was written behind the newest intact one. */
static bool is_end_intact(const struct scanning *s)
{
    struct record old;
    if (s->newest.number == 0)
        return false;
    for (uint32_t i = s->newest_file + 1; i < s->log->file_count; i++)
        if (!is_blank(s->log->files[i]) && !record_read(s->log->files[i], &old))
            return false;
    const struct bytes file = s->log->files[s->newest_file], rest = rest_of(file, s->newest_end);
    const bool may_be_used_again = file.size >= SEGMENT_BYTES_MIN;
    return is_blank(rest) ||
           (may_be_used_again && s->newest.type == RECORD_SEAL && !record_may_follow(rest, &s->newest));
}

static enum status map_files(const char *directory, struct log_salvage *log, struct error *err)
{
    uint64_t *numbers = NULL;
    uint32_t count = 0;
    enum status status = segment_list(directory, &numbers, &count, err);
    if (status == STATUS_OK && (log->files = calloc(count + 1, sizeof *log->files)) == NULL)
        status = error_no_memory(err);
    for (uint32_t i = 0; i < count && status == STATUS_OK; i++) {
        struct segment segment = {.fd = -1};
        status = segment_open(directory, numbers[i], true, &segment, err);
        if (status == STATUS_OK)
            status = segment_map(&segment, &log->files[log->file_count++], err);
        segment_close(&segment);
    }
    free(numbers);
    return status;
}

enum status log_salvage_read(const char *directory, struct log_salvage *ret, struct error *err)
{
    struct scanning s = {.log = ret, .err = err};
    *ret = (struct log_salvage){.end_most = LOG_END_UNKNOWN};
    enum status status = access(directory, F_OK) == 0 ? map_files(directory, ret, err) : STATUS_OK;
    s.node = node_of_newest_file(ret);
    for (uint32_t i = 0; i < ret->file_count && status == STATUS_OK; i++)
        status = scan_file(&s, i);
    ret->hard.node = s.node;
    ret->end_least = s.last;
    if (is_end_intact(&s))
        ret->end_most = s.last + s.unread;
    return status;
}

void log_salvage_deinit(struct log_salvage *log)
{
    for (uint32_t i = 0; i < log->file_count; i++)
        segment_unmap(log->files[i]);
    free(log->files);
    free(log->entries);
    *log = (struct log_salvage){.end_most = LOG_END_UNKNOWN};
}

/* --- the entries --- */

size_t log_salvage_after(const struct log_salvage *log, uint64_t index)
{
    size_t at;
    BINARY_SEARCH(at, 0, log->count, log->entries[at].index > index);
    return at;
}

const struct log_entry *log_salvage_entry(const struct log_salvage *log, uint64_t index)
{
    const size_t after = log_salvage_after(log, index);
    return after > 0 && log->entries[after - 1].index == index ? &log->entries[after - 1] : NULL;
}

struct log_position log_salvage_reach(const struct log_salvage *log, struct log_position from, uint64_t until)
{
    for (size_t i = log_salvage_after(log, from.index); i < log->count && from.index < until; i++) {
        const struct log_entry *entry = &log->entries[i];
        if (entry->index != from.index + 1 || entry->term < from.term ||
            (from.hash != 0 && log_position_after(&from, entry).hash != entry->hash))
            break;
        from = (struct log_position){.index = entry->index, .term = entry->term, .hash = entry->hash};
    }
    return from;
}
