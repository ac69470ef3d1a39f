/* Any bytes as the journal of output, and as the fields of one record with the right checksum. An accepted record is
 * the same after it has been written and read again. */
#include <string.h>

#include "check.h"
#include "lib/base/cleanup.h"
#include "node/runner/output/journal.h"

static bool is_same(struct bytes a, struct bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

static void check_records(struct bytes input)
{
    struct reader journal = reader_of(input.data, input.size);
    struct journal_record record, again;
    while (output_journal_take(&journal, &record)) {
        auto_buffer struct buffer written = {.limit = OUTPUT_JOURNAL_BYTES_MAX};
        output_journal_encode(&record, &written);
        struct reader copy = reader_of(written.data, written.size);
        CHECK(output_journal_take(&copy, &again));

        CHECK(memcmp(again.key.bytes, record.key.bytes, sizeof record.key.bytes) == 0);
        CHECK(again.total == record.total && again.stored_ms == record.stored_ms);
        CHECK(is_same(again.text, record.text) && is_same(again.marks, record.marks));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_records((struct bytes){data, size});

    auto_buffer struct buffer framed = {.limit = OUTPUT_JOURNAL_BYTES_MAX};
    put_u32(&framed, crc32c(0, data, size));
    put_blob(&framed, data, size);
    check_records(buffer_bytes(&framed));
    return 0;
}
