#include "replication/log/store.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "lib/base/limits.h"
#include "replication/log/format.h"
#include "replication/log/store_internal.h"

enum {
    FILE_ENTRIES_MAX = 64 << 10, /* so that a log of small entries can be cut, too */
    OUT_MAX = 64 << 20,
    BUSY_BYTES = 4 << 20,  /* a log with a file of this size is written much: the next file is made ahead */
    GROW_BYTES = 1 << 20,  /* a busy log does not grow a file that has less left, if the next one is ready */
    TIGHT_BYTES = 1 << 20, /* of a file on a low disk */
    OUT_KEPT = 1 << 20,    /* memory that stays between writes */
};

/* --- hard state --- */

void hard_body_encode(const struct log_hard_state *hard, bool removed, struct buffer *out)
{
    buffer_clear(out);
    log_hard_encode(hard, out);
    put_u8(out, removed);
}

enum status hard_body_decode(struct bytes body, struct log_hard_state *ret, bool *ret_removed, struct error *err)
{
    const uint8_t *data = body.data;
    if (body.size == 0 || data[body.size - 1] > 1)
        return error_set(err, STATUS_CORRUPT, "the hard state of the log is damaged; " LOG_MEND);
    *ret_removed = data[body.size - 1] == 1;
    return log_hard_decode((struct bytes){data, body.size - 1}, ret, err);
}

/* --- files and places --- */

enum status files_reserve(struct log_store *log, struct error *err)
{
    if (!ARRAY_RESERVE(&log->files, &log->file_capacity, log->file_count + 1))
        return error_no_memory(err);
    return STATUS_OK;
}

void files_retire(struct log_store *log, uint32_t from, uint32_t to)
{
    for (uint32_t i = from; i < to; i++)
        segment_retire(log->directory, &log->files[i].segment);
    memmove(&log->files[from], &log->files[to], (log->file_count - to) * sizeof log->files[0]);
    log->file_count -= to - from;
}

/* The newest file that begins at or before `index`: later entries need no earlier file. */
static uint32_t file_before(const struct log_store *log, uint64_t index)
{
    uint32_t i = log->file_count - 1;
    while (i > 0 && log->files[i].start.index > index)
        i--;
    return i;
}

void files_retire_void(struct log_store *log)
{
    files_retire(log, 0, file_before(log, log->hard.base.index));
}

enum status places_reserve(struct log_store *log, uint64_t count, struct error *err)
{
    if (!ARRAY_RESERVE(&log->places, &log->place_capacity, count))
        return error_no_memory(err);
    return STATUS_OK;
}

static struct log_file *newest_file(struct log_store *log)
{
    return &log->files[log->file_count - 1];
}

/* --- open and close --- */

static enum status make_hard_state(struct log_store *log, struct error *err)
{
    struct log_hard_state hard = {.live = 1};
    do
        random_bytes_secure(&hard.node, sizeof hard.node);
    while (hard.node == 0);
    log->hard = hard;
    return log_store_append(log, NULL, 0, &hard, err);
}

static enum status open_log(const char *directory, bool is_read_only, struct log_store **ret, struct error *err)
{
    struct log_store *log = calloc(1, sizeof *log);
    bool found = false;
    if (log == NULL)
        return error_no_memory(err);
    (void)snprintf(log->directory, sizeof log->directory, "%s", directory);
    buffer_init(&log->out, OUT_MAX);
    buffer_init(&log->scratch, ENTRY_SIZE_MAX + LOG_ENTRY_HEADER_SIZE + ENTRY_BODY_HEAD);
    buffer_init(&log->boot_bytes, SIZE_MAX); /* the number of configurations limits it */
    enum status status = strlen(directory) + 32 < sizeof log->directory
                             ? log_load(log, is_read_only, &found, err)
                             : error_set(err, STATUS_TOO_LARGE, "the path of the log's directory is too long");
    if (status == STATUS_OK && !found)
        status =
            is_read_only ? error_set(err, STATUS_NOT_FOUND, "the directory holds no log") : make_hard_state(log, err);
    if (status != STATUS_OK) {
        log_store_free(log);
        return status;
    }
    *ret = log;
    return STATUS_OK;
}

enum status log_store_new(const char *directory, struct log_store **ret, struct error *err)
{
    return open_log(directory, false, ret, err);
}

enum status log_store_open(const char *directory, struct log_store **ret, struct error *err)
{
    return open_log(directory, true, ret, err);
}

void log_store_free(struct log_store *log)
{
    if (log == NULL)
        return;
    next_file_cancel(log->next);
    for (uint32_t i = 0; i < log->file_count; i++)
        segment_close(&log->files[i].segment);
    buffer_deinit(&log->out);
    buffer_deinit(&log->scratch);
    buffer_deinit(&log->boot_bytes);
    terms_deinit(&log->terms);
    free(log->boot_entries);
    free(log->places);
    free(log->files);
    free(log);
}

const struct log_hard_state *log_store_hard(const struct log_store *log)
{
    return &log->hard;
}

const struct log_position *log_store_last(const struct log_store *log)
{
    return &log->last;
}

uint64_t log_store_committed(const struct log_store *log)
{
    return log->committed;
}

uint64_t log_store_bytes(const struct log_store *log)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < log->file_count; i++)
        bytes += log->files[i].segment.filled;
    return bytes;
}

/* --- reading --- */

static const struct log_file *file_of(const struct log_store *log, uint64_t number)
{
    uint32_t i = log->file_count;
    while (i-- > 0)
        if (log->files[i].segment.number == number)
            return &log->files[i];
    return NULL;
}

/* Reads an entry into `scratch`. */
static enum status read_entry(struct log_store *log, uint64_t index, struct log_entry *ret, struct log_position *ret_at,
                              struct error *err)
{
    uint8_t header[RECORD_HEADER_SIZE];
    const uint64_t place = log->places[index - log->hard.base.index - 1];
    const struct log_file *file = file_of(log, place >> PLACE_BITS);
    const uint64_t at = (place & ((UINT64_C(1) << PLACE_BITS) - 1)) * RECORD_ALIGNMENT;
    assert(file != NULL);
    enum status status = segment_read(&file->segment, at, header, sizeof header, err);
    if (status != STATUS_OK)
        return status;
    const uint32_t size = load_le32(header + 4);
    buffer_clear(&log->scratch);
    char *body = size > ENTRY_BODY_HEAD ? buffer_reserve(&log->scratch, size) : NULL;
    if (body == NULL)
        return error_set(err, STATUS_CORRUPT, "log entry %llu is damaged (size); " LOG_MEND, (unsigned long long)index);
    status = segment_read(&file->segment, at + RECORD_HEADER_SIZE, body, size, err);
    if (status != STATUS_OK)
        return status;
    if (load_le64(body) != index)
        return error_set(err, STATUS_CORRUPT, "log entry %llu is damaged (index); " LOG_MEND,
                         (unsigned long long)index);
    return log_entry_decode(index, (struct bytes){body + ENTRY_BODY_HEAD, size - ENTRY_BODY_HEAD}, ret, ret_at, err);
}

enum status log_store_position(struct log_store *log, uint64_t index, struct log_position *ret, struct error *err)
{
    struct log_entry entry;
    if (index == log->last.index) {
        *ret = log->last;
        return STATUS_OK;
    }
    if (index == log->hard.base.index) {
        *ret = log->hard.base;
        return STATUS_OK;
    }
    if (index < log->hard.base.index || index > log->last.index)
        return STATUS_NOT_FOUND;
    return read_entry(log, index, &entry, ret, err);
}

enum status log_store_read(struct log_store *log, uint64_t from, log_walk walk, void *arg, struct error *err)
{
    struct log_entry entry;
    struct log_position at;
    enum status status = STATUS_OK;
    uint64_t index = from > log->hard.base.index ? from : log->hard.base.index + 1;
    for (; index <= log->last.index && status == STATUS_OK; index++) {
        status = read_entry(log, index, &entry, &at, err);
        if (status == STATUS_OK && !walk(arg, &entry))
            break;
    }
    return status;
}

/* --- writing --- */

/* The additions of a write that is not durable yet. */
struct writing {
    struct log_store *log;
    struct segment segment; /* where it goes */
    bool is_new_file;
    struct log_file file; /* of the new file */
    struct log_position last;
    uint64_t number;
    uint32_t checksum;
};

static void add_record(struct writing *w, enum record_type type, struct bytes body)
{
    const struct record record = {.number = ++w->number,
                                  .synced = w->log->synced,
                                  .committed = w->log->committed,
                                  .node = w->log->hard.node,
                                  .previous = w->checksum,
                                  .type = type,
                                  .body = body};
    w->checksum = record_append(&w->log->out, &record);
}

static void add_hard(struct writing *w, enum record_type type, const struct log_hard_state *hard, bool removed)
{
    hard_body_encode(hard, removed, &w->log->scratch);
    add_record(w, type, buffer_bytes(&w->log->scratch));
}

/* A quarter of the entries that the log keeps, so that the zeros ahead of them take less space than they do. */
static uint64_t next_file_size(const struct log_store *log)
{
    const uint64_t size = (log->last.offset - log->hard.base.offset) / 4;
    return size < SEGMENT_BYTES_MIN ? SEGMENT_BYTES_MIN : size > SEGMENT_BYTES ? SEGMENT_BYTES : size;
}

static bool is_file_full(struct log_store *log)
{
    if (log->file_count == 0)
        return true;
    const struct log_file *file = newest_file(log);
    const struct segment *segment = &file->segment;
    if (log->next == NULL && segment->end >= BUSY_BYTES)
        log->next = next_file_begin(log->directory, segment->number + 1, next_file_size(log));
    return segment->end >= SEGMENT_BYTES || log->last.index - file->start.index >= FILE_ENTRIES_MAX ||
           (segment->end + GROW_BYTES > segment->filled && segment->filled < SEGMENT_BYTES &&
            next_file_is_ready(log->next));
}

static enum status make_file(struct log_store *log, struct segment *ret, struct error *err)
{
    struct next_file *next = log->next;
    log->next = NULL;
    if (!next_file_is_ready(next))
        next_file_cancel(next);
    else if (next_file_take(next, ret))
        return STATUS_OK;
    return segment_create(log->directory, log->file_count > 0 ? newest_file(log)->segment.number + 1 : 1, ret, err);
}

/* A file begins with the hard state, and the configuration that is in force there. */
static enum status begin_file(struct writing *w, const struct log_hard_state *hard, enum record_type type,
                              struct error *err)
{
    struct log_store *log = w->log;
    struct log_hard_state begin = *hard;
    uint32_t known = terms_confs_until(&log->terms, w->last.index);
    enum status status = files_reserve(log, err);
    if (status == STATUS_OK && log->synced != log->number) /* the new file says so */
        status = segment_sync(&newest_file(log)->segment, err);
    if (status == STATUS_OK)
        log->synced = log->number;
    if (status == STATUS_OK)
        status = make_file(log, &w->segment, err);
    if (status != STATUS_OK)
        return status;
    if (type == RECORD_BEGIN) {
        begin.base = w->last;
        begin.conf_index = known > 0 ? log->terms.confs[known - 1].index : log->hard.conf_index;
        begin.conf = known > 0 ? log->terms.confs[known - 1].conf : log->hard.conf;
    }
    w->is_new_file = true;
    w->file = (struct log_file){.start = begin.base, .conf_index = begin.conf_index, .conf = begin.conf};
    add_hard(w, type, &begin, log->removed);
    return STATUS_OK;
}

static enum status add_entry(struct writing *w, const struct log_entry *entry, struct error *err)
{
    struct log_store *log = w->log;
    assert(entry->index == w->last.index + 1);
    assert(entry->term >= w->last.term);
    const struct log_position at = log_position_after(&w->last, entry);
    if (entry->hash != 0 && entry->hash != at.hash)
        return error_set(err, STATUS_CORRUPT,
                         "log entry %llu was corrupted in memory; check the memory of this machine",
                         (unsigned long long)entry->index);
    buffer_clear(&log->scratch);
    put_u64(&log->scratch, entry->index);
    log_entry_encode(entry, &at, &log->scratch);
    if (log->scratch.failed != STATUS_OK)
        return error_set(err, log->scratch.failed, "log entry %llu of %zu bytes does not fit",
                         (unsigned long long)entry->index, entry->data.size);
    add_record(w, RECORD_ENTRY, buffer_bytes(&log->scratch));
    w->last = at;
    return STATUS_OK;
}

/* Ends the write in every case. */
static enum status write_out(struct writing *w, bool is_synced, struct error *err)
{
    struct log_store *log = w->log;
    enum status status = log->out.failed != STATUS_OK
                             ? error_set(err, log->out.failed, "a write of the log does not fit into memory")
                             : segment_append(&w->segment, buffer_bytes(&log->out), is_synced, err);
    if (status != STATUS_OK) {
        if (w->is_new_file)
            segment_close(&w->segment); /* the next write opens it again */
        return error_wrap(err, "write the log");
    }
    if (w->is_new_file) {
        w->file.segment = w->segment;
        log->files[log->file_count++] = w->file;
    } else {
        newest_file(log)->segment = w->segment;
    }
    log->number = w->number;
    log->checksum = w->checksum;
    log->synced = is_synced ? w->number : log->synced;
    log->has_seal = !is_synced;
    if (log->out.capacity > OUT_KEPT)
        buffer_deinit(&log->out);
    return STATUS_OK;
}

static struct writing begin_write(struct log_store *log)
{
    struct writing w = {.log = log, .last = log->last, .number = log->number, .checksum = log->checksum};
    if (log->file_count > 0)
        w.segment = newest_file(log)->segment;
    buffer_clear(&log->out);
    return w;
}

/* The entries are the last records of the file. */
static void note_places(struct log_store *log, const struct log_entry *entries, uint32_t count)
{
    const struct segment *segment = &newest_file(log)->segment;
    uint64_t at = segment->end;
    while (count-- > 0) {
        at -= record_size(ENTRY_BODY_HEAD + LOG_ENTRY_HEADER_SIZE + entries[count].data.size);
        log->places[entries[count].index - log->hard.base.index - 1] = place_of(segment->number, at);
    }
}

enum status log_store_append(struct log_store *log, const struct log_entry *entries, uint32_t count,
                             const struct log_hard_state *hard, struct error *err)
{
    return log_store_replace(log, 0, entries, count, hard, err);
}

/* Entries are dropped by a new file that begins before them. */
enum status log_store_replace(struct log_store *log, uint64_t from, const struct log_entry *entries, uint32_t count,
                              const struct log_hard_state *hard, struct error *err)
{
    struct writing w = begin_write(log);
    enum status status = STATUS_OK;
    assert(from == 0 || (from > log->hard.base.index && from <= log->last.index));
    if (from != 0)
        status = log_store_position(log, from - 1, &w.last, err);
    if (status == STATUS_OK)
        status = places_reserve(log, w.last.index + count - log->hard.base.index, err);
    if (status == STATUS_OK && (from != 0 || is_file_full(log)))
        status = begin_file(&w, hard != NULL ? hard : &log->hard, RECORD_BEGIN, err);
    else if (status == STATUS_OK && hard != NULL)
        add_hard(&w, RECORD_HARD, hard, log->removed);
    for (uint32_t i = 0; i < count && status == STATUS_OK; i++)
        status = add_entry(&w, &entries[i], err);
    if (status != STATUS_OK) {
        if (w.is_new_file)
            segment_close(&w.segment);
        return error_wrap(err, "write the log");
    }
    status = write_out(&w, true, err);
    if (status != STATUS_OK)
        return status;
    log->last = w.last;
    if (hard != NULL) {
        const struct log_position base = log->hard.base;
        log->hard = *hard;
        log->hard.base = base;
    }
    if (from != 0) {
        terms_drop_from(&log->terms, from);
        files_retire_void(log);
    }
    note_places(log, entries, count);
    for (uint32_t i = 0; i < count && status == STATUS_OK; i++)
        status = terms_note(&log->terms, &entries[i], err);
    return status;
}

void log_store_commit(struct log_store *log, uint64_t index)
{
    if (index > log->committed)
        log->committed = index;
}

enum status log_store_seal(struct log_store *log, struct error *err)
{
    if (log->has_seal)
        return STATUS_OK;
    struct writing w = begin_write(log);
    add_record(&w, RECORD_SEAL, (struct bytes){NULL, 0});
    return write_out(&w, false, err);
}

enum status log_store_set_removed(struct log_store *log, bool removed, struct error *err)
{
    if (removed == log->removed)
        return STATUS_OK;
    struct writing w = begin_write(log);
    add_hard(&w, RECORD_HARD, &log->hard, removed);
    enum status status = write_out(&w, true, err);
    if (status == STATUS_OK)
        log->removed = removed;
    return status;
}

enum status log_store_install(struct log_store *log, const struct log_hard_state *hard, struct error *err)
{
    struct log_hard_state made = *hard;
    struct writing w = begin_write(log);
    made.base.offset = log->last.offset; /* the offset keeps counting */
    enum status status = begin_file(&w, &made, RECORD_RESET, err);
    if (status == STATUS_OK)
        status = write_out(&w, true, err);
    if (status != STATUS_OK)
        return error_wrap(err, "replace the log by a snapshot");
    log->hard = made;
    log->last = made.base;
    log->committed = made.base.index;
    terms_drop_from(&log->terms, 0);
    files_retire_void(log);
    return STATUS_OK;
}

/* --- for the raft core --- */

static enum status list_confs(struct log_store *log, uint32_t first, struct error *err)
{
    uint32_t count = log->terms.conf_count - first;
    free(log->boot_entries);
    log->boot_entries = calloc(count + 1, sizeof *log->boot_entries);
    buffer_clear(&log->boot_bytes);
    for (uint32_t i = 0; i < count && log->boot_entries != NULL; i++) {
        const struct log_conf *conf = &log->terms.confs[first + i];
        size_t before = log->boot_bytes.size;
        raft_conf_encode(&conf->conf, &log->boot_bytes);
        log->boot_entries[i] = (struct raft_entry){.id = {conf->index, conf->term},
                                                   .type = RAFT_ENTRY_CONF,
                                                   .size = (uint32_t)(log->boot_bytes.size - before)};
    }
    if (log->boot_entries == NULL || log->boot_bytes.failed != STATUS_OK)
        return error_no_memory(err);
    const char *data = log->boot_bytes.data; /* the buffer is complete, so its data stays in place */
    for (uint32_t i = 0; i < count; data += log->boot_entries[i].size, i++)
        log->boot_entries[i].data = data;
    return STATUS_OK;
}

enum status log_store_boot(struct log_store *log, uint64_t applied, struct raft_boot *ret, struct error *err)
{
    const struct log_terms *terms = &log->terms;
    uint32_t known = terms_confs_until(terms, applied);
    enum status status = list_confs(log, known, err);
    if (status != STATUS_OK)
        return status;
    *ret = (struct raft_boot){
        .hard = {log->hard.term, log->hard.vote, log->hard.suspect_until},
        .base = {log->hard.base.index, log->hard.base.term},
        .last = {log->last.index, log->last.term},
        .last_hash = log->last.hash,
        .runs = terms->runs,
        .run_count = terms->run_count,
        .applied = applied,
        .conf = known > 0 ? terms->confs[known - 1].conf : log->hard.conf,
        .conf_index = known > 0 ? terms->confs[known - 1].index : log->hard.conf_index,
        .conf_entries = log->boot_entries,
        .conf_entry_count = terms->conf_count - known,
        .removed = log->removed,
    };
    return STATUS_OK;
}

/* --- cutting --- */

/* The lowest index with at most TRAILING_BYTES after it, by binary search: offsets grow with the index. */
static enum status bytes_target(struct log_store *log, uint64_t *ret, struct error *err)
{
    uint64_t low = log->hard.base.index, high = log->last.index;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        struct log_position at;
        enum status status = log_store_position(log, middle, &at, err);
        if (status != STATUS_OK)
            return status;
        if (log->last.offset - at.offset <= TRAILING_BYTES)
            high = middle;
        else
            low = middle + 1;
    }
    *ret = low;
    return STATUS_OK;
}

enum status log_store_cut_target(struct log_store *log, uint64_t kept, uint64_t *ret, struct error *err)
{
    uint64_t target = log->last.index > TRAILING_ENTRIES ? log->last.index - TRAILING_ENTRIES : 0;
    if (log->last.offset - log->hard.base.offset > TRAILING_BYTES) {
        uint64_t by_bytes;
        enum status status = bytes_target(log, &by_bytes, err);
        if (status != STATUS_OK)
            return status;
        if (by_bytes > target)
            target = by_bytes;
    }
    if (target > kept)
        target = kept;
    *ret = target > log->hard.base.index ? target : log->hard.base.index;
    return STATUS_OK;
}

void log_store_cut(struct log_store *log, uint64_t upto)
{
    assert(upto <= log->last.index);
    const uint32_t gone = file_before(log, upto);
    if (gone == 0)
        return;
    const struct log_file *first = &log->files[gone];
    const uint64_t before = log->hard.base.index, after = first->start.index;
    log->hard.base = first->start;
    log->hard.conf_index = first->conf_index;
    log->hard.conf = first->conf;
    terms_drop_until(&log->terms, after, log->last.index);
    memmove(log->places, log->places + (after - before), (log->last.index - after) * sizeof *log->places);
    files_retire(log, 0, gone);
}

static enum status roll(struct log_store *log, struct error *err)
{
    struct writing w = begin_write(log);
    enum status status = begin_file(&w, &log->hard, RECORD_BEGIN, err);
    return status == STATUS_OK ? write_out(&w, true, err) : status;
}

enum status log_store_tighten(struct log_store *log, uint64_t *ret_index, uint64_t *ret_bytes, struct error *err)
{
    next_file_cancel(log->next);
    log->next = NULL;
    segment_remove_unused(log->directory, newest_file(log)->segment.number + 1);
    const struct log_file *file = newest_file(log);
    const bool is_large = file->segment.filled > TIGHT_BYTES && log->last.index > file->start.index;
    enum status status = is_large ? roll(log, err) : STATUS_OK;
    file = newest_file(log);
    *ret_index = file->start.index > log->hard.base.index ? file->start.index : 0;
    *ret_bytes = log_store_bytes(log) - file->segment.filled;
    return status;
}
