#include "node/runner/output/journal.h"

#include <fcntl.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/fd.h"

enum { RECORD_FORMAT = 1 };

void output_journal_encode(const struct journal_record *record, struct buffer *out)
{
    auto_buffer struct buffer fields = {.limit = OUTPUT_JOURNAL_BYTES_MAX};
    put_u8(&fields, RECORD_FORMAT);
    buffer_append(&fields, record->key.bytes, sizeof record->key.bytes);
    put_u64(&fields, record->total);
    put_i64(&fields, record->stored_ms);
    put_blob(&fields, record->text.data, record->text.size);
    put_blob(&fields, record->marks.data, record->marks.size);
    if (fields.failed != STATUS_OK) {
        out->failed = fields.failed;
        return;
    }

    put_u32(out, crc32c(0, fields.data, fields.size));
    put_blob(out, fields.data, fields.size);
}

bool output_journal_take(struct reader *journal, struct journal_record *ret)
{
    const uint32_t checksum = take_u32(journal);
    const struct bytes encoded = take_blob(journal);
    if (encoded.size == 0 || checksum != crc32c(0, encoded.data, encoded.size))
        return false;

    struct reader fields = reader_of(encoded.data, encoded.size);
    const bool is_known = take_u8(&fields) == RECORD_FORMAT;
    take_raw(&fields, ret->key.bytes, sizeof ret->key.bytes);
    ret->total = take_u64(&fields);
    ret->stored_ms = take_i64(&fields);
    ret->text = take_blob(&fields);
    ret->marks = take_blob(&fields);
    return is_known && !fields.failed;
}

bool output_journal_append(int folder, struct bytes records)
{
    const int fd = openat(folder, OUTPUT_JOURNAL_FILE, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;

    const bool is_written = fd_write_all(fd, records);
    (void)close(fd);
    return is_written;
}

bool output_journal_read(int folder, struct buffer *out)
{
    const int fd = openat(folder, OUTPUT_JOURNAL_FILE, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;

    (void)!fd_read_to_end(fd, out); /* the records before an error still count */
    (void)close(fd);
    return true;
}

void output_journal_remove(int folder)
{
    (void)unlinkat(folder, OUTPUT_JOURNAL_FILE, 0); /* otherwise the next start stores the same output again */
}
