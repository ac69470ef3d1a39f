/* Reads the files of a log at the start of a node.
 *
 * Each record names the one before it and the newest one that was durable. So the log ends at the first record that
 * does not follow. If a later record says that the missing one was durable, the log is damaged; otherwise a power
 * failure came before the sync, and no client got an answer for the rest. */
#include <stdlib.h>

#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "replication/log/format.h"
#include "replication/log/store_internal.h"

struct loading {
    struct log_store *log;
    bool is_read_only;
    const uint64_t *numbers; /* of the files */
    uint32_t count, at;
    bool has_ended; /* the log ends before the next file */
    struct error *err;
};

/* --- one record --- */

static enum status take_entry(struct log_store *log, const struct log_file *file, const struct record *record,
                              uint64_t offset, struct error *err)
{
    struct log_entry entry;
    struct log_position at;
    struct reader r = reader_of(record->body.data, record->body.size);
    uint64_t index = take_u64(&r);
    if (r.failed || index != log->last.index + 1)
        return error_set(err, STATUS_CORRUPT, "log entry %llu is missing (found %llu); " LOG_MEND,
                         (unsigned long long)(log->last.index + 1), (unsigned long long)index);
    enum status status = log_entry_decode(index, (struct bytes){r.at, (size_t)(r.end - r.at)}, &entry, &at, err);
    if (status != STATUS_OK)
        return status;
    struct log_position expected = log_position_after(&log->last, &entry);
    if (entry.term < log->last.term || expected.hash != at.hash || expected.offset != at.offset)
        return error_set(err, STATUS_CORRUPT,
                         "log entry %llu does not continue the log (term, running hash or offset); " LOG_MEND,
                         (unsigned long long)index);
    status = places_reserve(log, index - log->hard.base.index, err);
    if (status != STATUS_OK)
        return status;
    log->places[index - log->hard.base.index - 1] = place_of(file->segment.number, offset);
    log->last = at;
    return terms_note(&log->terms, &entry, err);
}

/* Keeps what only the first file of the log says. */
static enum status take_hard(struct log_store *log, struct bytes body, struct error *err)
{
    struct log_hard_state hard;
    enum status status = hard_body_decode(body, &hard, &log->removed, err);
    if (status != STATUS_OK)
        return status;
    hard.base = log->hard.base;
    hard.conf_index = log->hard.conf_index;
    hard.conf = log->hard.conf;
    log->hard = hard;
    return STATUS_OK;
}

static void begin_log(struct log_store *log, const struct log_file *file)
{
    log->hard.base = log->last = file->start;
    log->hard.conf_index = file->conf_index;
    log->hard.conf = file->conf;
    terms_drop_from(&log->terms, 0);
}

/* The file continues the log, perhaps before its end: a new leader has replaced the entries after that. */
static enum status continue_log(struct log_store *log, const struct log_file *file, struct error *err)
{
    struct log_position at = {0};
    enum status status = STATUS_NOT_FOUND;
    if (file->start.index >= log->hard.base.index && file->start.index <= log->last.index)
        status = log_store_position(log, file->start.index, &at, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    if (status == STATUS_NOT_FOUND || at.hash != file->start.hash || at.term != file->start.term)
        return error_set(err, STATUS_CORRUPT, "the log does not continue after entry %llu; " LOG_MEND,
                         (unsigned long long)file->start.index);
    log->last = at;
    terms_drop_from(&log->terms, at.index + 1);
    return STATUS_OK;
}

static enum status take_begin(struct log_store *log, struct log_file *file, const struct record *record,
                              struct error *err)
{
    struct log_hard_state hard;
    bool removed;
    enum status status = hard_body_decode(record->body, &hard, &removed, err);
    if (status != STATUS_OK)
        return status;
    file->start = hard.base;
    file->conf_index = hard.conf_index;
    file->conf = hard.conf;
    /* Before the base: a cut was interrupted, and the files with entries that this one has replaced are still there. */
    if (log->file_count == 1 || record->type == RECORD_RESET || file->start.index < log->hard.base.index)
        begin_log(log, file);
    else
        status = continue_log(log, file, err);
    return status == STATUS_OK ? take_hard(log, record->body, err) : status;
}

static enum status take_record(struct log_store *log, struct log_file *file, const struct record *record,
                               uint64_t offset, struct error *err)
{
    switch (record->type) {
    case RECORD_BEGIN:
    case RECORD_RESET:
        return take_begin(log, file, record, err);
    case RECORD_HARD:
        return take_hard(log, record->body, err);
    case RECORD_ENTRY:
        return take_entry(log, file, record, offset, err);
    case RECORD_SEAL:
        return STATUS_OK;
    }
    return error_set(err, STATUS_CORRUPT, "a record of the log has an unknown type");
}

/* --- one file --- */

static bool follows(const struct log_store *log, const struct record *record, bool is_first)
{
    bool begins = record->type == RECORD_BEGIN || record->type == RECORD_RESET;
    if (begins != is_first)
        return false;
    if (is_first && log->file_count == 1)
        return true; /* the files before it were deleted */
    return record->number == log->number + 1 && record->previous == log->checksum;
}

/* Takes the records that follow; *ret_end is where they end. */
static enum status read_records(struct log_store *log, struct bytes data, uint64_t *ret_end, struct error *err)
{
    struct log_file *file = &log->files[log->file_count - 1];
    struct record record;
    uint64_t at = 0;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && record_read((struct bytes){(const char *)data.data + at, data.size - at}, &record) &&
           follows(log, &record, at == 0)) {
        status = take_record(log, file, &record, at, err);
        log->number = record.number;
        log->checksum = record.checksum;
        log->has_seal = record.type == RECORD_SEAL;
        if (record.committed > log->committed)
            log->committed = record.committed;
        at += record_size(record.body.size);
    }
    *ret_end = at;
    return status;
}

static enum status fail_damaged_record(const struct loading *loading, const struct log_file *file, uint64_t at)
{
    char path[DATA_DIR_PATH_SIZE];
    const struct log_store *log = loading->log;
    segment_path(log->directory, file->segment.number, path);
    return error_set(loading->err, STATUS_CORRUPT,
                     "log entry %llu or a record before it is damaged (%s, byte %llu); " LOG_MEND,
                     (unsigned long long)(log->last.index + 1), path, (unsigned long long)at);
}

/* Looks in a file that was not read to its end, or not at all. */
static enum status look_for_synced(const struct loading *loading, const struct log_file *file, struct bytes data,
                                   uint64_t at)
{
    const struct log_store *log = loading->log;
    struct bytes rest = {(const char *)data.data + at, data.size - at};
    return record_find_synced(rest, log->hard.node, log->number + 1) < rest.size
               ? fail_damaged_record(loading, file, at)
               : STATUS_OK;
}

/* The file begins with the hard state of another node. A record whose number is below that of its file is left over in
 * a reused file. It may name another node: an upgrade from 0.1 changes the node after the first file. segment_retire
 * never reuses that file, but a spare file that exists already may be one. */
static bool is_of_another_log(const struct log_store *log, struct bytes data)
{
    struct record record;
    struct log_hard_state hard;
    struct error ignored;
    bool removed;
    return record_read(data, &record) && (record.type == RECORD_BEGIN || record.type == RECORD_RESET) &&
           record.number >= log->files[log->file_count - 1].segment.number && !follows(log, &record, true) &&
           hard_body_decode(record.body, &hard, &removed, &ignored) == STATUS_OK && hard.node != log->hard.node;
}

/* A start without the right disk makes an empty log. If the right files are put back beside it, they count. */
static enum status choose_log(struct loading *loading)
{
    struct log_store *log = loading->log;
    char path[DATA_DIR_PATH_SIZE];
    if (log->file_count > 2 || log->last.index > 0 || !id_is_zero(&log->hard.cluster_id)) {
        segment_path(log->directory, log->files[log->file_count - 1].segment.number, path);
        return error_set(loading->err, STATUS_CORRUPT,
                         "%s belongs to another node than the files before it: move the files of the other node away",
                         path);
    }
    if (!loading->is_read_only) {
        files_retire(log, 0, 1);
        return STATUS_OK;
    }
    segment_close(&log->files[0].segment);
    log->files[0] = log->files[--log->file_count];
    return STATUS_OK;
}

/* A file without a first record that follows: a power failure came before it was synced. */
static enum status drop_file(struct loading *loading, struct bytes data)
{
    struct log_store *log = loading->log;
    enum status status = look_for_synced(loading, &log->files[log->file_count - 1], data, 0);
    if (status == STATUS_OK && !loading->is_read_only)
        files_retire(log, log->file_count - 1, log->file_count);
    else if (status == STATUS_OK)
        segment_close(&log->files[--log->file_count].segment);
    loading->has_ended = log->file_count > 0;
    return status;
}

static enum status read_file(struct loading *loading)
{
    struct log_store *log = loading->log;
    struct bytes data;
    uint64_t end = 0;
    enum status status = files_reserve(log, loading->err);
    if (status != STATUS_OK)
        return status;
    struct log_file *file = &log->files[log->file_count];
    *file = (struct log_file){.segment = {.fd = -1}};
    status = segment_open(log->directory, loading->numbers[loading->at], loading->is_read_only, &file->segment,
                          loading->err);
    if (status != STATUS_OK)
        return status;
    log->file_count++;
    status = segment_map(&file->segment, &data, loading->err);
    if (status != STATUS_OK)
        return status;
    if (is_of_another_log(log, data)) {
        status = choose_log(loading);
        file = &log->files[log->file_count - 1];
    }
    if (status == STATUS_OK && !loading->has_ended)
        status = read_records(log, data, &end, loading->err);
    file->segment.end = end;
    if (status == STATUS_OK && end == 0)
        status = drop_file(loading, data);
    else if (status == STATUS_OK)
        status = look_for_synced(loading, file, data, end);
    segment_unmap(data);
    return status;
}

enum status log_load(struct log_store *log, bool is_read_only, bool *ret_found, struct error *err)
{
    struct loading loading = {.log = log, .is_read_only = is_read_only, .err = err};
    uint64_t *numbers = NULL;
    enum status status = segment_list(log->directory, &numbers, &loading.count, err);
    loading.numbers = numbers;
    for (; status == STATUS_OK && loading.at < loading.count; loading.at++)
        status = read_file(&loading);
    free(numbers);
    if (status == STATUS_OK && !is_read_only && log->file_count > 0)
        files_retire_void(log);
    log->synced = log->number - log->has_seal; /* log_open has synced the files, or the last process all but its seal */
    if (log->committed > log->last.index)
        log->committed = log->last.index;
    *ret_found = log->file_count > 0;
    return status;
}
