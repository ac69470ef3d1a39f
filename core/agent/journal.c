#include "agent/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/codec.h"
#include "lib/base/file.h"

enum {
    JOURNAL_MAGIC = 0x4c4e4a43, /* "CJNL" */
    JOURNAL_VERSION = 1,
    JOURNAL_SIZE = (1 + JOURNAL_RECORDS) * JOURNAL_BLOCK_SIZE,
    CONTENT_SIZE = JOURNAL_BLOCK_SIZE - 4,
    MARK_SIZE = 24,
    HEADER = -1, /* as an index */
};
enum { FLAG_OPEN = 1, FLAG_LEASE = 2 };
enum block { BLOCK_EMPTY, BLOCK_VALID, BLOCK_DAMAGED };

static const uint8_t zeros[JOURNAL_BLOCK_SIZE];

static off_t offset_of(int index)
{
    return (off_t)(index + 1) * JOURNAL_BLOCK_SIZE;
}

static enum status write_failure(struct error *err)
{
    return error_set_errno(err, errno == ENOSPC || errno == EDQUOT ? STATUS_NO_SPACE : STATUS_IO, errno,
                           "write the journal");
}

static bool write_at(int fd, const void *data, size_t size, off_t offset)
{
    errno = ENOSPC; /* of a short write */
    return pwrite(fd, data, size, offset) == (ssize_t)size;
}

/* --- the mark: no program can set a change time, so an older copy of the journal never matches --- */

static bool mark_make(const struct journal *journal, uint8_t out[MARK_SIZE])
{
    struct stat file;
    if (fstat(journal->fd, &file) != 0)
        return false;
    store_le64(out, file.st_ino);
    store_le64(out + 8, (uint64_t)file.st_ctim.tv_sec);
    store_le64(out + 16, (uint64_t)file.st_ctim.tv_nsec);
    return true;
}

static bool mark_matches(const struct journal *journal)
{
    uint8_t stored[MARK_SIZE], present[MARK_SIZE];
    return mark_make(journal, present) && pread(journal->mark_fd, stored, MARK_SIZE, 0) == MARK_SIZE &&
           memcmp(stored, present, MARK_SIZE) == 0;
}

/* Neither the mark nor the change time is synced, so they can differ after a power cut. A restored file has another
 * inode, or a modification time that a program has set. */
static bool was_only_written(const struct journal *journal)
{
    uint8_t stored[MARK_SIZE];
    struct stat file;
    if (fstat(journal->fd, &file) != 0)
        return false;
    if (pread(journal->mark_fd, stored, MARK_SIZE, 0) != MARK_SIZE)
        return false;

    const bool has_one_time =
        file.st_mtim.tv_sec == file.st_ctim.tv_sec && file.st_mtim.tv_nsec == file.st_ctim.tv_nsec;
    return has_one_time && load_le64(stored) == file.st_ino;
}

/* A stale mark only costs a new id at the next start. */
static void mark_write(const struct journal *journal)
{
    uint8_t mark[MARK_SIZE];
    if (mark_make(journal, mark))
        (void)write_at(journal->mark_fd, mark, MARK_SIZE, 0);
}

/* --- blocks --- */

static enum block block_read(const struct journal *journal, int index, uint8_t block[JOURNAL_BLOCK_SIZE])
{
    if (pread(journal->fd, block, JOURNAL_BLOCK_SIZE, offset_of(index)) != JOURNAL_BLOCK_SIZE)
        return BLOCK_DAMAGED;
    if (memcmp(block, zeros, JOURNAL_BLOCK_SIZE) == 0)
        return BLOCK_EMPTY;
    return load_le32(block + CONTENT_SIZE) == crc32c(0, block, CONTENT_SIZE) ? BLOCK_VALID : BLOCK_DAMAGED;
}

/* Deinits `content`. */
static enum status block_write(const struct journal *journal, int index, struct buffer *content, struct error *err)
{
    uint8_t block[JOURNAL_BLOCK_SIZE] = {0};
    enum status status = content->failed;
    if (status == STATUS_OK)
        memcpy(block, content->data, content->size);
    buffer_deinit(content);
    if (status != STATUS_OK)
        return error_set(err, status, "write the journal: out of memory");
    store_le32(block + CONTENT_SIZE, crc32c(0, block, CONTENT_SIZE));
    if (!write_at(journal->fd, block, sizeof block, offset_of(index)))
        return write_failure(err);
    mark_write(journal);
    return STATUS_OK;
}

static enum status header_write(const struct journal *journal, bool is_paused, struct error *err)
{
    struct buffer content;
    buffer_init(&content, CONTENT_SIZE);
    put_u32(&content, JOURNAL_MAGIC);
    put_u32(&content, JOURNAL_VERSION);
    buffer_append(&content, &journal->id, sizeof journal->id);
    put_u8(&content, is_paused);
    if (block_write(journal, HEADER, &content, err) != STATUS_OK)
        return err->code;
    return fdatasync(journal->fd) == 0 ? STATUS_OK : write_failure(err);
}

static enum status record_write(struct journal *journal, int index, uint64_t sequence,
                                const struct journal_record *record, struct error *err)
{
    struct buffer content;
    buffer_init(&content, CONTENT_SIZE);
    put_u64(&content, sequence);
    buffer_append(&content, &record->execution, sizeof record->execution);
    put_u32(&content, record->attempt);
    put_u8(&content, (record->is_open ? FLAG_OPEN : 0) | (record->has_lease ? FLAG_LEASE : 0));
    put_u32(&content, record->slot);
    put_i64(&content, record->taken_ms);
    put_u8(&content, record->outcome);
    put_u8(&content, record->reason);
    put_u32(&content, (uint32_t)record->exit_code);
    put_string(&content, record->job);
    put_string(&content, record->refusal);
    put_u64(&content, record->work);
    put_i64(&content, record->due_ms);
    put_i64(&content, record->closed_ms);
    put_i64(&content, record->duration_ms);
    buffer_append(&content, &record->counts_for, sizeof record->counts_for);
    if (block_write(journal, index, &content, err) != STATUS_OK)
        return err->code;
    journal->entries[index] = (struct journal_entry){sequence, record->execution, record->attempt, record->is_open};
    return STATUS_OK;
}

static enum block record_read(const struct journal *journal, int index, uint64_t *ret_sequence,
                              struct journal_record *ret)
{
    uint8_t block[JOURNAL_BLOCK_SIZE];
    enum block found = block_read(journal, index, block);
    if (found != BLOCK_VALID)
        return found;
    struct reader reader = reader_of(block, CONTENT_SIZE);
    *ret_sequence = take_u64(&reader);
    take_raw(&reader, &ret->execution, sizeof ret->execution);
    ret->attempt = take_u32(&reader);
    uint8_t flags = take_u8(&reader);
    ret->is_open = flags & FLAG_OPEN;
    ret->has_lease = flags & FLAG_LEASE;
    ret->slot = take_u32(&reader);
    ret->taken_ms = take_i64(&reader);
    ret->outcome = take_u8(&reader);
    ret->reason = take_u8(&reader);
    ret->exit_code = (int32_t)take_u32(&reader);
    take_string(&reader, ret->job, sizeof ret->job);
    take_string(&reader, ret->refusal, sizeof ret->refusal);
    ret->work = take_u64(&reader);
    ret->due_ms = take_i64(&reader);
    ret->closed_ms = take_i64(&reader);
    ret->duration_ms = take_i64(&reader);
    take_raw(&reader, &ret->counts_for, sizeof ret->counts_for);
    return reader.failed ? BLOCK_DAMAGED : BLOCK_VALID;
}

/* --- opening --- */

static enum status header_load(struct journal *journal, struct error *err)
{
    uint8_t block[JOURNAL_BLOCK_SIZE];
    if (block_read(journal, HEADER, block) != BLOCK_VALID || load_le32(block) != JOURNAL_MAGIC) {
        journal->renewal = "its header is damaged";
        return STATUS_OK;
    }
    if (load_le32(block + 4) > JOURNAL_VERSION)
        return error_set(err, STATUS_CORRUPT, "a newer version of Chronos wrote it; install that version again");
    memcpy(&journal->id, block + 8, sizeof journal->id);
    journal->is_paused = block[8 + sizeof journal->id];
    return STATUS_OK;
}

/* Keeps the valid records. */
static void records_load(struct journal *journal)
{
    for (int index = 0; index < JOURNAL_RECORDS; index++) {
        struct journal_record record;
        uint64_t sequence = 0;
        enum block found = record_read(journal, index, &sequence, &record);
        if (found == BLOCK_DAMAGED)
            journal->renewal = "a record is damaged";
        if (found != BLOCK_VALID)
            continue;
        journal->entries[index] = (struct journal_entry){sequence, record.execution, record.attempt, record.is_open};
        if (sequence > journal->last_sequence)
            journal->last_sequence = sequence;
    }
}

/* The new id comes first, because the zeros hide the damage. They also allocate the blocks. */
static enum status renew(struct journal *journal, struct error *err)
{
    random_bytes_secure(&journal->id, sizeof journal->id);
    if (header_write(journal, journal->is_paused, err) != STATUS_OK)
        return err->code;
    for (int index = 0; index < JOURNAL_RECORDS; index++)
        if (journal->entries[index].sequence == 0 && !write_at(journal->fd, zeros, sizeof zeros, offset_of(index)))
            return write_failure(err);
    if (fdatasync(journal->fd) != 0)
        return write_failure(err);
    mark_write(journal);
    return STATUS_OK;
}

static enum status load(const char *path, struct journal *journal, struct error *err)
{
    char mark_path[FILE_PATH_SIZE + sizeof ".mark"];
    (void)snprintf(mark_path, sizeof mark_path, "%s.mark", path);
    if ((journal->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600)) < 0 ||
        (journal->mark_fd = open(mark_path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600)) < 0)
        return error_set_errno(err, STATUS_IO, errno, "open");
    if (lseek(journal->fd, 0, SEEK_END) == 0)
        return renew(journal, err);
    if (header_load(journal, err) != STATUS_OK)
        return err->code;
    records_load(journal);

    const bool is_marked = mark_matches(journal);
    if (journal->renewal == NULL && (is_marked || was_only_written(journal)))
        journal->whole_id = journal->id;
    if (journal->renewal == NULL && !is_marked)
        journal->renewal = "it was copied or restored, or a write was interrupted";
    return journal->renewal != NULL ? renew(journal, err) : STATUS_OK;
}

enum status journal_open(const char *path, struct journal *journal, struct error *err)
{
    memset(journal, 0, sizeof *journal);
    journal->fd = journal->mark_fd = -1;
    if (load(path, journal, err) == STATUS_OK)
        return STATUS_OK;
    journal_close(journal);
    return error_wrap(err, "%s", path);
}

void journal_close(struct journal *journal)
{
    if (journal->fd >= 0)
        (void)close(journal->fd);
    if (journal->mark_fd >= 0)
        (void)close(journal->mark_fd);
    journal->fd = journal->mark_fd = -1;
}

/* --- use --- */

int journal_find(const struct journal *journal, const struct id *execution, uint32_t attempt)
{
    for (int index = 0; index < JOURNAL_RECORDS; index++) {
        const struct journal_entry *entry = &journal->entries[index];
        if (entry->sequence != 0 && entry->attempt == attempt && id_compare(&entry->execution, execution) == 0)
            return index;
    }
    return -1;
}

bool journal_read(const struct journal *journal, int index, struct journal_record *ret)
{
    uint64_t sequence;
    return record_read(journal, index, &sequence, ret) == BLOCK_VALID;
}

enum status journal_add(struct journal *journal, const struct journal_record *record, int *ret_index, struct error *err)
{
    const struct journal_entry *entries = journal->entries;
    int oldest = -1;
    for (int index = 0; index < JOURNAL_RECORDS; index++)
        if (!entries[index].is_open && (oldest < 0 || entries[index].sequence < entries[oldest].sequence))
            oldest = index;
    if (oldest < 0)
        return error_set(err, STATUS_TOO_MANY, "the journal has %d results that no node has stored", JOURNAL_RECORDS);
    if (record_write(journal, oldest, ++journal->last_sequence, record, err) != STATUS_OK)
        return err->code;
    *ret_index = oldest;
    return STATUS_OK;
}

enum status journal_update(struct journal *journal, int index, const struct journal_record *record, struct error *err)
{
    return record_write(journal, index, journal->entries[index].sequence, record, err);
}

int journal_older(const struct journal *journal, int index)
{
    uint64_t limit = index < 0 ? UINT64_MAX : journal->entries[index].sequence, newest = 0;
    int found = -1;
    for (int i = 0; i < JOURNAL_RECORDS; i++) {
        if (journal->entries[i].sequence < limit && journal->entries[i].sequence > newest) {
            newest = journal->entries[i].sequence;
            found = i;
        }
    }
    return found;
}

enum status journal_set_paused(struct journal *journal, bool is_paused, struct error *err)
{
    if (header_write(journal, is_paused, err) != STATUS_OK)
        return err->code;
    journal->is_paused = is_paused;
    return STATUS_OK;
}

enum status journal_sync(const struct journal *journal, struct error *err)
{
    return fdatasync(journal->fd) == 0 ? STATUS_OK : write_failure(err);
}

void journal_flush(const struct journal *journal)
{
    (void)sync_file_range(journal->fd, 0, JOURNAL_SIZE, SYNC_FILE_RANGE_WRITE);
}
