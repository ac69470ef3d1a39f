#include "node/runner/local_store.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "node/runner/output/journal.h"
#include "node/runner/output_files.h"

enum { ROW_FORMAT = 1, HEADER_SIZE = 1 + 8 + 8 + 4, CHUNK_KEY_SIZE = LOCAL_KEY_SIZE + 4, OUTBOX_HEAD_SIZE = 1 + 4 };
#define MARKS_CHUNK UINT32_MAX /* of the key that marks have */

struct local_store {
    struct store *store;
    uint32_t output, outbox, kept, stored;
    int files;            /* the folder of output_files.h; -1: not open */
    atomic_bool has_kept; /* `kept` may have rows */
    char path[PATH_MAX];
};

static void store_be32(uint8_t *at, uint32_t value)
{
    for (int i = 0; i < 4; i++)
        at[i] = (uint8_t)(value >> (24 - 8 * i));
}

struct local_key local_key(const struct id *execution, uint32_t attempt)
{
    struct local_key key;
    memcpy(key.bytes, execution->bytes, sizeof execution->bytes);
    store_be32(key.bytes + sizeof execution->bytes, attempt);
    return key;
}

static struct bytes key_bytes(const struct local_key *key)
{
    return (struct bytes){key->bytes, sizeof key->bytes};
}

struct chunk_key {
    uint8_t bytes[CHUNK_KEY_SIZE];
};

static struct chunk_key chunk_key(const struct local_key *key, uint32_t chunk)
{
    struct chunk_key made;
    memcpy(made.bytes, key->bytes, LOCAL_KEY_SIZE);
    store_be32(made.bytes + LOCAL_KEY_SIZE, chunk);
    return made;
}

/* --- open and close --- */

enum status local_open_tables(struct store *store, uint32_t ret[], uint32_t *ret_count, struct error *err)
{
    *ret_count = LOCAL_TABLES;
    enum status status = store_table(store, "output", 0, &ret[0], err);
    if (status == STATUS_OK)
        status = store_table(store, "outbox", 0, &ret[1], err);
    if (status == STATUS_OK)
        status = store_table(store, "kept", 0, &ret[2], err);
    return status == STATUS_OK ? store_table(store, "stored", 0, &ret[3], err) : status;
}

static enum status open_files(struct local_store *local, const char *data_dir, struct error *err)
{
    char path[PATH_MAX];
    TRY(path_join(path, sizeof path, data_dir, OUTPUT_FILES_FOLDER, err));
    TRY(directory_make(path, 0700, err));
    local->files = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return local->files >= 0 ? STATUS_OK : error_set_errno(err, STATUS_IO, errno, "open %.200s", path);
}

static enum status put_journal_records(struct local_store *local, struct store_txn *txn, struct bytes records,
                                       struct error *err)
{
    struct reader journal = reader_of(records.data, records.size);
    struct journal_record record;
    while (output_journal_take(&journal, &record)) {
        struct stored_output stored = {.total = record.total, .stored_ms = record.stored_ms};
        memcpy(stored.run.bytes, record.key.bytes, sizeof stored.run.bytes);
        TRY(local_put_stored(local, txn, &record.key, stored, record.text, true, err));
        if (record.marks.size > 0)
            TRY(local_put_marks(local, txn, &record.key, record.marks, err));
    }
    return STATUS_OK;
}

/* Moves the output of the journal into the store. A failure only loses that output, so the node still starts. */
static void replay_journal(struct local_store *local)
{
    auto_buffer struct buffer records = {.limit = OUTPUT_JOURNAL_BYTES_MAX};
    if (!output_journal_read(local->files, &records))
        return;

    struct store_txn txn = {0};
    struct error err;
    enum status status = local_begin(local, true, &txn, &err);
    if (status == STATUS_OK)
        status = put_journal_records(local, &txn, buffer_bytes(&records), &err);
    if (status == STATUS_OK)
        status = store_commit(&txn, &err);
    store_abort(&txn);
    if (status != STATUS_OK)
        LOG_WARN("the output of the last runs before the restart cannot be stored", LOG_ERROR_FIELD(&err));

    output_journal_remove(local->files);
}

enum status local_store_open(const struct plugin_component *backend, const cJSON *options, const struct clock *clock,
                             const char *data_dir, struct local_store **ret, struct error *err)
{
    char path[PATH_MAX];
    enum status status = path_join(path, sizeof path, data_dir, "local", err);
    if (status == STATUS_OK)
        status = directory_make(path, 0700, err);
    if (status != STATUS_OK)
        return error_wrap(err, "make the folder for output");
    struct local_store *local = calloc(1, sizeof *local);
    if (local == NULL)
        return error_no_memory(err);
    memcpy(local->path, path, strlen(path) + 1);
    local->files = -1;
    struct store_options opened = {.role = CHRONOS_STORAGE_STATE, .directory = path, .max_readers = LOCAL_READERS};
    uint32_t tables[LOCAL_TABLES] = {0}, count;
    status = store_open(backend, "local", options, clock, &opened, &local->store, err);
    if (status == STATUS_OK)
        status = local_open_tables(local->store, tables, &count, err);
    if (status == STATUS_OK)
        status = open_files(local, data_dir, err);
    if (status != STATUS_OK) {
        local_store_close(local);
        return status == STATUS_CORRUPT
                   ? error_wrap(err, "the output of runs is damaged; to start without it, move %.200s away", path)
                   : error_wrap(err, "open the output in %.200s", path);
    }
    local->output = tables[0];
    local->outbox = tables[1];
    local->kept = tables[2];
    local->stored = tables[3];
    replay_journal(local);
    *ret = local;
    return STATUS_OK;
}

void local_store_close(struct local_store *local)
{
    if (local == NULL)
        return;
    store_close(local->store);
    if (local->files >= 0)
        (void)close(local->files);
    free(local);
}

int64_t local_free_bytes(const struct local_store *local)
{
    return disk_free_bytes(local->path);
}

/* --- writing --- */

enum status local_begin(struct local_store *local, bool is_durable, struct store_txn *ret, struct error *err)
{
    return store_begin(local->store, CHRONOS_TXN_WRITE | (is_durable ? 0 : CHRONOS_TXN_LAZY), ret, err);
}

enum status local_put_output(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                             struct bytes kept, uint64_t total, struct error *err)
{
    uint8_t header[HEADER_SIZE] = {ROW_FORMAT};
    store_le64(header + 1, kept.size);
    store_le64(header + 9, total);
    store_le32(header + 17, LOCAL_CHUNK_SIZE);
    enum status status = store_put(txn, local->output, key_bytes(key), (struct bytes){header, sizeof header}, 0, err);
    uint32_t chunk = 0;
    for (size_t at = 0; at < kept.size && status == STATUS_OK; at += LOCAL_CHUNK_SIZE, chunk++) {
        struct chunk_key name = chunk_key(key, chunk);
        size_t size = kept.size - at < LOCAL_CHUNK_SIZE ? kept.size - at : LOCAL_CHUNK_SIZE;
        status = store_put(txn, local->output, (struct bytes){name.bytes, sizeof name.bytes},
                           (struct bytes){(const char *)kept.data + at, size}, 0, err);
    }
    return status;
}

enum status local_put_stored(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                             struct stored_output stored, struct bytes text, bool is_durable, struct error *err)
{
    const bool is_file = text.size >= OUTPUT_FILE_BYTES_MIN;
    if (is_file)
        TRY(output_file_write(local->files, key, text, is_durable, err));
    else
        TRY(local_put_output(local, txn, key, text, stored.total, err));

    auto_buffer struct buffer row = {.limit = 2 * sizeof stored};
    put_u8(&row, ROW_FORMAT);
    buffer_append(&row, stored.run.bytes, sizeof stored.run.bytes);
    put_u64(&row, text.size);
    put_u64(&row, stored.total);
    put_i64(&row, stored.stored_ms);
    put_u8(&row, is_file);
    if (row.failed != STATUS_OK)
        return error_no_memory(err);
    return store_put(txn, local->stored, key_bytes(key), buffer_bytes(&row), 0, err);
}

/* False: the row is damaged, or of a newer version. */
static bool take_stored(struct bytes row, struct stored_output *ret)
{
    struct reader r = reader_of(row.data, row.size);
    const bool is_known = take_u8(&r) == ROW_FORMAT;
    take_raw(&r, ret->run.bytes, sizeof ret->run.bytes);
    ret->kept = take_u64(&r);
    ret->total = take_u64(&r);
    ret->stored_ms = take_i64(&r);
    ret->is_file = take_u8(&r) != 0;
    return is_known && !r.failed;
}

enum status local_delete_stored(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                                struct error *err)
{
    output_file_remove(local->files, key);

    /* Short output has one chunk. */
    const struct chunk_key text = chunk_key(key, 0), marks = chunk_key(key, MARKS_CHUNK);
    const struct bytes keys[] = {key_bytes(key), {text.bytes, sizeof text.bytes}, {marks.bytes, sizeof marks.bytes}};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const enum status status = store_delete(txn, local->output, keys[i], err);
        if (status != STATUS_NOT_FOUND)
            TRY(status);
    }
    const enum status status = store_delete(txn, local->stored, key_bytes(key), err);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static bool has_row(void *arg, const struct local_key *key)
{
    struct local_store *local = arg;
    struct store_txn txn = {0};
    struct bytes row;
    struct error ignored; /* the file then stays */
    enum status status = store_begin(local->store, CHRONOS_TXN_READ, &txn, &ignored);
    if (status == STATUS_OK)
        status = store_get(&txn, local->stored, key_bytes(key), &row, &ignored);
    store_abort(&txn);
    return status != STATUS_NOT_FOUND;
}

bool local_append_journal(struct local_store *local, struct bytes records)
{
    return output_journal_append(local->files, records);
}

void local_remove_journal(struct local_store *local)
{
    output_journal_remove(local->files);
}

void local_tidy_files(struct local_store *local)
{
    output_files_tidy(local->files, has_row, local);
}

enum status local_put_marks(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                            struct bytes marks, struct error *err)
{
    struct chunk_key name = chunk_key(key, MARKS_CHUNK);
    return store_put(txn, local->output, (struct bytes){name.bytes, sizeof name.bytes}, marks, 0, err);
}

enum status local_put_outbox(struct local_store *local, struct store_txn *txn, struct bytes key, struct bytes row,
                             struct error *err)
{
    return store_put(txn, local->outbox, key, row, 0, err);
}

enum status local_put_kept(struct local_store *local, struct store_txn *txn, struct bytes key, struct bytes row,
                           struct error *err)
{
    atomic_store(&local->has_kept, true);
    return store_put(txn, local->kept, key, row, 0, err);
}

enum status local_delete_outbox(struct local_store *local, struct store_txn *txn, struct bytes key, struct error *err)
{
    enum status status = store_delete(txn, local->outbox, key, err);
    if ((status == STATUS_OK || status == STATUS_NOT_FOUND) && atomic_load(&local->has_kept))
        status = store_delete(txn, local->kept, key, err);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* a full disk may have prevented the put */
}

/* The lowest id of that time: ids begin with 48 bits of milliseconds. */
static struct id first_id_at(int64_t ms)
{
    struct id id = {{0}};
    store_be64(id.bytes, (uint64_t)(ms > 0 ? ms : 0) << 16);
    return id;
}

static struct id id_after(struct id id)
{
    for (size_t i = sizeof id.bytes; i > 0 && ++id.bytes[i - 1] == 0; i--)
        continue;
    return id;
}

/* Lowers *end to the first execution that stays, or that is one too many for this step. */
static enum status find_kept(struct local_store *local, struct store_txn *txn, const struct local_sweep *sweep,
                             uint64_t *budget, struct id *end, bool *ret_is_kept, struct error *err)
{
    struct store_cursor cursor = {0};
    struct bytes key, row;
    enum status status = store_cursor_open(txn, local->output, &cursor, err);
    for (struct id at = sweep->from; status == STATUS_OK; at = id_after(at), (*budget)--) {
        status = store_cursor_move(&cursor, CHRONOS_CURSOR_SEEK_GE, (struct bytes){at.bytes, sizeof at.bytes}, &key,
                                   &row, err);
        if (status != STATUS_OK || key.size < sizeof at.bytes || memcmp(key.data, end->bytes, sizeof end->bytes) >= 0)
            break;
        memcpy(at.bytes, key.data, sizeof at.bytes);
        *ret_is_kept = *budget > 0 && sweep->keeps(sweep->arg, &at);
        if (*ret_is_kept || *budget == 0) {
            *end = at;
            *budget -= *ret_is_kept;
            break;
        }
    }
    store_cursor_close(&cursor);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status local_sweep_output(struct local_store *local, struct store_txn *txn, struct local_sweep *sweep,
                               uint64_t max, uint64_t *ret_count, bool *ret_more, struct error *err)
{
    const struct id last = first_id_at(sweep->before_ms);
    enum status status = STATUS_OK;
    *ret_count = 0;
    for (uint64_t budget = max; budget > 0 && *ret_count < max && id_compare(&sweep->from, &last) < 0;) {
        struct id end = last;
        uint64_t count = 0;
        bool is_kept = false;
        if (sweep->keeps != NULL)
            status = find_kept(local, txn, sweep, &budget, &end, &is_kept, err);
        if (status == STATUS_OK && id_compare(&sweep->from, &end) < 0)
            status = store_delete_range(txn, local->output, (struct bytes){sweep->from.bytes, sizeof sweep->from.bytes},
                                        (struct bytes){end.bytes, sizeof end.bytes}, max - *ret_count, &count, err);
        if (status != STATUS_OK)
            return status;
        *ret_count += count;
        if (*ret_count < max) /* otherwise rows before `end` may be left */
            sweep->from = is_kept ? id_after(end) : end;
    }
    *ret_more = id_compare(&sweep->from, &last) < 0;
    return STATUS_OK;
}

enum status local_sync(struct local_store *local, struct error *err)
{
    return store_sync(local->store, err);
}

/* --- output --- */

struct output_header {
    uint64_t kept, total;
    uint32_t chunk_size;
};

static enum status read_header(struct bytes row, struct output_header *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    uint8_t format = take_u8(&r);
    if (!r.failed && format != ROW_FORMAT)
        return error_set(err, STATUS_CORRUPT, "output was stored by a newer version of Chronos (format %u)", format);
    struct output_header header = {.kept = take_u64(&r)};
    header.total = take_u64(&r);
    header.chunk_size = take_u32(&r);
    if (!reader_done(&r) || header.chunk_size == 0 || header.kept > header.total)
        return error_set(err, STATUS_CORRUPT, "the header of a stored output is damaged");
    *ret = header;
    return STATUS_OK;
}

static enum status read_chunks(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                               const struct output_header *header, uint64_t offset, size_t max, struct buffer *out,
                               struct error *err)
{
    while (max > 0 && offset < header->kept) {
        struct chunk_key name = chunk_key(key, (uint32_t)(offset / header->chunk_size));
        struct bytes chunk;
        size_t skip = (size_t)(offset % header->chunk_size);
        enum status status = store_get(txn, local->output, (struct bytes){name.bytes, sizeof name.bytes}, &chunk, err);
        if (status == STATUS_NOT_FOUND || (status == STATUS_OK && chunk.size <= skip))
            return error_set(err, STATUS_CORRUPT, "a part of a stored output is missing");
        if (status != STATUS_OK)
            return status;
        size_t size = chunk.size - skip < max ? chunk.size - skip : max;
        buffer_append(out, (const char *)chunk.data + skip, size);
        offset += size;
        max -= size;
    }
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "cannot buffer %zu bytes of output", max);
}

static enum status read_file(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                             uint64_t offset, size_t max, struct buffer *out, struct output_header *ret,
                             struct error *err)
{
    struct bytes row;
    struct stored_output stored;
    TRY(store_get(txn, local->stored, key_bytes(key), &row, err));
    if (!take_stored(row, &stored) || !stored.is_file)
        return STATUS_NOT_FOUND;

    *ret = (struct output_header){.kept = stored.kept, .total = stored.total};
    return output_file_read(local->files, key, stored.kept, offset, max, out, err);
}

enum status local_read_output(struct local_store *local, const struct local_key *key, uint64_t offset, size_t max,
                              struct buffer *out, uint64_t *ret_kept, struct error *err)
{
    struct stored_sizes sizes;
    const enum status status = local_read_kept_part(local, key, offset, max, out, &sizes, err);
    if (status == STATUS_OK)
        *ret_kept = sizes.kept;
    return status;
}

enum status local_read_kept_part(struct local_store *local, const struct local_key *key, uint64_t offset, size_t max,
                                 struct buffer *out, struct stored_sizes *ret, struct error *err)
{
    struct store_txn txn = {0};
    struct output_header header = {0};
    struct bytes row;
    enum status status = store_begin(local->store, CHRONOS_TXN_READ, &txn, err);
    if (status != STATUS_OK)
        return status;
    status = store_get(&txn, local->output, key_bytes(key), &row, err);
    if (status == STATUS_OK)
        status = read_header(row, &header, err);
    if (status == STATUS_OK)
        status = read_chunks(local, &txn, key, &header, offset, max, out, err);
    else if (status == STATUS_NOT_FOUND)
        status = read_file(local, &txn, key, offset, max, out, &header, err);
    store_abort(&txn);
    if (status == STATUS_OK)
        *ret = (struct stored_sizes){.kept = header.kept, .written = header.total};
    return status;
}

enum status local_read_marks(struct local_store *local, const struct local_key *key, struct buffer *out,
                             struct error *err)
{
    struct store_txn txn = {0};
    struct chunk_key name = chunk_key(key, MARKS_CHUNK);
    struct bytes row;
    enum status status = store_begin(local->store, CHRONOS_TXN_READ, &txn, err);
    if (status != STATUS_OK)
        return status;
    status = store_get(&txn, local->output, (struct bytes){name.bytes, sizeof name.bytes}, &row, err);
    if (status == STATUS_OK)
        buffer_append(out, row.data, row.size);
    store_abort(&txn);
    return status;
}

/* --- outbox --- */

void local_outbox_row(struct bytes command, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    put_u32(out, crc32c(0, command.data, command.size));
    buffer_append(out, command.data, command.size);
}

/* A damaged command must not get into the log, because it would stop all nodes. */
static struct bytes read_outbox_row(struct bytes row)
{
    const uint8_t *at = row.data;
    if (row.size <= OUTBOX_HEAD_SIZE || at[0] != ROW_FORMAT)
        return (struct bytes){NULL, 0};
    struct bytes command = {at + OUTBOX_HEAD_SIZE, row.size - OUTBOX_HEAD_SIZE};
    return load_le32(at + 1) == crc32c(0, command.data, command.size) ? command : (struct bytes){NULL, 0};
}

enum status local_read_kept(struct local_store *local, local_outbox_walk walk, void *arg, struct error *err)
{
    struct store_txn txn = {0};
    struct store_cursor cursor = {0};
    struct bytes key, row;
    enum status status = store_begin(local->store, CHRONOS_TXN_READ, &txn, err);
    if (status == STATUS_OK)
        status = store_cursor_open(&txn, local->kept, &cursor, err);
    while (status == STATUS_OK) {
        status = store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, (struct bytes){NULL, 0}, &key, &row, err);
        struct local_key found = {{0}};
        if (status == STATUS_OK)
            atomic_store(&local->has_kept, true);
        if (status == STATUS_OK && key.size == LOCAL_KEY_SIZE) {
            memcpy(found.bytes, key.data, LOCAL_KEY_SIZE);
            if (!walk(arg, &found, row))
                break;
        }
    }
    store_cursor_close(&cursor);
    store_abort(&txn);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status walk_after(struct local_store *local, uint32_t table, const struct local_key *after,
                              local_outbox_walk walk, void *arg, struct error *err)
{
    struct store_txn txn = {0};
    struct store_cursor cursor = {0};
    struct bytes key, row;
    enum status status = store_begin(local->store, CHRONOS_TXN_READ, &txn, err);
    if (status == STATUS_OK)
        status = store_cursor_open(&txn, table, &cursor, err);
    int32_t op = CHRONOS_CURSOR_SEEK_GE;
    while (status == STATUS_OK) {
        status = store_cursor_move(&cursor, op, key_bytes(after), &key, &row, err);
        op = CHRONOS_CURSOR_NEXT;
        if (status != STATUS_OK)
            break;
        struct local_key found = {{0}};
        if (key.size == LOCAL_KEY_SIZE)
            memcpy(found.bytes, key.data, LOCAL_KEY_SIZE);
        if (key.size != LOCAL_KEY_SIZE || memcmp(found.bytes, after->bytes, LOCAL_KEY_SIZE) == 0)
            continue; /* not a valid key, or already seen */
        if (!walk(arg, &found, table == local->outbox ? read_outbox_row(row) : row))
            break;
    }
    store_cursor_close(&cursor);
    store_abort(&txn);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status local_read_outbox(struct local_store *local, const struct local_key *after, local_outbox_walk walk,
                              void *arg, struct error *err)
{
    return walk_after(local, local->outbox, after, walk, arg, err);
}

struct stored_walk {
    local_stored_walk walk;
    void *arg;
};

static bool visit_stored(void *arg, const struct local_key *key, struct bytes row)
{
    const struct stored_walk *given = arg;
    struct stored_output stored;
    return !take_stored(row, &stored) || given->walk(given->arg, key, &stored);
}

enum status local_read_stored(struct local_store *local, const struct local_key *after, local_stored_walk walk,
                              void *arg, struct error *err)
{
    return walk_after(local, local->stored, after, visit_stored, &(struct stored_walk){walk, arg}, err);
}

/* `first` is the attempt's first key in the table `output`, where a header sorts before the marks. */
static enum status has_only_marks(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                                  struct bytes first, bool *ret, struct error *err)
{
    const struct chunk_key marks = chunk_key(key, MARKS_CHUNK);
    *ret = false;
    if (first.size != sizeof marks.bytes || memcmp(first.data, marks.bytes, first.size) != 0)
        return STATUS_OK;

    struct bytes row;
    const enum status status = store_get(txn, local->stored, key_bytes(key), &row, err);
    *ret = status == STATUS_NOT_FOUND; /* otherwise a file has the text */
    return *ret ? STATUS_OK : status;
}

/* NOT_FOUND: it has reached the end of the table. */
static enum status walk_attempts(struct local_store *local, struct store_txn *txn, struct store_cursor *cursor,
                                 struct local_key key, const struct stored_walk *given, struct error *err)
{
    for (;;) {
        uint8_t beyond[CHUNK_KEY_SIZE + 1] = {0}; /* the lowest key after all rows of the attempt */
        memcpy(beyond, chunk_key(&key, MARKS_CHUNK).bytes, CHUNK_KEY_SIZE);
        struct bytes first, row;
        TRY(store_cursor_move(cursor, CHRONOS_CURSOR_SEEK_GE, (struct bytes){beyond, sizeof beyond}, &first, &row,
                              err));
        if (first.size != LOCAL_KEY_SIZE && first.size != CHUNK_KEY_SIZE)
            return STATUS_NOT_FOUND; /* a damaged key, which retention by age deletes */
        memcpy(key.bytes, first.data, sizeof key.bytes);

        bool is_lone = false;
        TRY(has_only_marks(local, txn, &key, first, &is_lone, err));
        struct stored_output stored = {.kept = 0};
        memcpy(stored.run.bytes, key.bytes, sizeof stored.run.bytes);
        if (!given->walk(given->arg, &key, is_lone ? &stored : NULL))
            return STATUS_OK;
    }
}

enum status local_read_lone_marks(struct local_store *local, const struct local_key *after, local_stored_walk walk,
                                  void *arg, struct error *err)
{
    struct store_txn txn = {0};
    struct store_cursor cursor = {0};
    enum status status = store_begin(local->store, CHRONOS_TXN_READ, &txn, err);
    if (status == STATUS_OK)
        status = store_cursor_open(&txn, local->output, &cursor, err);
    if (status == STATUS_OK)
        status = walk_attempts(local, &txn, &cursor, *after, &(struct stored_walk){walk, arg}, err);
    store_cursor_close(&cursor);
    store_abort(&txn);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
