/* Applies logs that a release has recorded, and compares each result and the tables with those of the release.
 *
 *   chronos-replay FILE.zst           exits with 1 at the first difference of each log
 *   chronos-replay --record LOG...    built with a release: prints the content of such a file, from files of tap.c
 *
 * Each log is its name (string) and the number of its entries (u32). Each entry is its term (u64), its command (blob)
 * and the checksum of its result (u32). After each STRIDE entries and after the last, each table has its checksum. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/file.h"
#include "lib/plugin/registry.h"
#include "state/level.h"
#include "state/tables.h"

enum { STRIDE = 128, FILE_SIZE_MAX = 1 << 30 };

struct replay {
    struct store *store;
    struct state *state;
    uint32_t tables[STATE_TABLE_COUNT];
    struct state_changes changes;
    uint32_t index;
};

static struct error err;

static void must(enum status status)
{
    if (status == STATUS_OK)
        return;
    (void)fprintf(stderr, "%s\n", err.message);
    exit(2);
}

static void replay_init(struct replay *r)
{
    static struct plugin_registry *registry;
    const struct store_options options = {.role = CHRONOS_STORAGE_STATE, .directory = "/", .max_readers = 8};
    if (registry == NULL) {
        must(plugin_registry_new(&registry, &err));
        must(plugin_load(registry, ABI_FIXTURE_DIR, "storage_memory.so", NULL, &err));
    }
    *r = (struct replay){.index = 0};
    must(store_open(plugin_find(registry, CHRONOS_KIND_STORAGE, "memory"), "state", NULL, &clock_system, &options,
                    &r->store, &err));
    must(state_new(r->store, &r->state, &err));
    must(state_open_tables(r->store, r->tables, &err));
    state_changes_init(&r->changes);
}

static void replay_deinit(struct replay *r)
{
    state_changes_deinit(&r->changes);
    state_free(r->state);
    store_close(r->store);
}

/* Applies the next entry of `log`. False: a node would stop here, and `err` says why. */
static bool apply_next(struct replay *r, struct reader *log, uint32_t *ret_checksum)
{
    struct state_entry entry = {.index = ++r->index, .term = take_u64(log)};
    struct apply_result result;
    uint8_t numbers[16];
    entry.command = take_blob(log);
    state_changes_clear(&r->changes);
    if (state_apply(r->state, &entry, 1, &result, &r->changes, &err) != STATUS_OK)
        return false;
    store_le32(numbers, (uint32_t)status_http(result.status));
    store_le32(numbers + 4, result.version);
    store_le32(numbers + 8, result.replayed_status);
    store_le32(numbers + 12, result.stale_count);
    *ret_checksum = crc32c(crc32c(0, numbers, sizeof numbers), result.id.bytes, sizeof result.id.bytes);
    return true;
}

static uint32_t checksum_of_table(const struct replay *r, enum state_table table)
{
    struct store_txn txn;
    struct store_cursor cursor;
    struct bytes key, row;
    uint32_t checksum = 0;
    enum status status;
    must(store_begin(r->store, 0, &txn, &err));
    must(store_cursor_open(&txn, r->tables[table], &cursor, &err));
    for (int32_t move = CHRONOS_CURSOR_FIRST;; move = CHRONOS_CURSOR_NEXT) {
        status = store_cursor_move(&cursor, move, (struct bytes){NULL, 0}, &key, &row, &err);
        if (status)
            break;
        checksum = crc32c(crc32c(checksum + (uint32_t)key.size, key.data, key.size), row.data, row.size);
    }
    must(status == STATUS_NOT_FOUND ? STATUS_OK : status);
    store_cursor_close(&cursor);
    store_abort(&txn);
    return checksum;
}

static bool has_table_checksums(uint32_t index, uint32_t count)
{
    return index % STRIDE == 0 || index == count;
}

/* --- recording --- */

static uint32_t count_entries(struct reader log)
{
    uint32_t count = 0;
    for (; log.at < log.end && !log.failed; count += !log.failed) {
        (void)take_u64(&log);
        (void)take_blob(&log);
    }
    return count;
}

/* False: the log needs rows that its test wrote past apply. */
static bool record_log(const char *name, struct reader log, struct buffer *out)
{
    const uint32_t count = count_entries(log);
    struct replay r;
    bool is_whole = true;
    replay_init(&r);
    put_string(out, name);
    put_u32(out, count);
    while (is_whole && r.index < count) {
        const uint8_t *entry = log.at;
        uint32_t checksum = 0;
        is_whole = apply_next(&r, &log, &checksum) && state_feature_level(r.state) <= FEATURE_LEVEL;
        buffer_append(out, entry, (size_t)(log.at - entry));
        put_u32(out, checksum);
        for (int table = 0; table < STATE_TABLE_COUNT && has_table_checksums(r.index, count); table++)
            put_u32(out, checksum_of_table(&r, (enum state_table)table));
    }
    replay_deinit(&r);
    return is_whole;
}

static int record(char **paths)
{
    for (; *paths != NULL; paths++) {
        struct buffer log, out;
        buffer_init(&log, FILE_SIZE_MAX);
        buffer_init(&out, FILE_SIZE_MAX);
        must(file_read(*paths, &log, &err));
        if (record_log(*paths, reader_of(log.data, log.size), &out) && fwrite(out.data, out.size, 1, stdout) != 1)
            return 2;
        buffer_deinit(&log);
        buffer_deinit(&out);
    }
    return 0;
}

/* --- comparing --- */

/* Reads the whole log, and reports its first difference. */
static bool check_log(struct reader *file, uint64_t *entry_count)
{
    char name[256];
    struct replay r;
    bool is_same = true;
    take_string(file, name, sizeof name);
    const uint32_t count = take_u32(file);
    replay_init(&r);
    for (uint32_t index = 1; index <= count && !file->failed; index++) {
        struct reader entry = *file;
        uint32_t checksum = 0;
        (void)take_u64(file);
        const struct bytes command = take_blob(file);
        const uint32_t expected = take_u32(file);
        if (is_same && (!apply_next(&r, &entry, &checksum) || checksum != expected)) {
            printf("%s: entry %u (command %d) has another result; last error: %s\n", name, index,
                   command.size > 0 ? (int)command_type_of(command) : 0, err.message);
            is_same = false;
        }
        for (int table = 0; table < STATE_TABLE_COUNT && has_table_checksums(index, count); table++) {
            const uint32_t recorded = take_u32(file);
            if (!is_same || checksum_of_table(&r, (enum state_table)table) == recorded)
                continue;
            printf("%s: table %s differs after entry %u; it was the same after entry %u\n", name,
                   state_table_name((enum state_table)table), index, (index - 1) / STRIDE * STRIDE);
            is_same = false;
        }
    }
    replay_deinit(&r);
    *entry_count += count;
    return is_same;
}

static int check(const char *path)
{
    struct buffer packed;
    uint64_t entry_count = 0;
    unsigned log_count = 0, failed = 0;
    buffer_init(&packed, FILE_SIZE_MAX);
    must(file_read(path, &packed, &err));
    const unsigned long long size = ZSTD_getFrameContentSize(packed.data, packed.size);
    uint8_t *data = size <= FILE_SIZE_MAX ? malloc(size) : NULL;
    if (data == NULL || ZSTD_decompress(data, size, packed.data, packed.size) != size)
        must(error_set(&err, STATUS_CORRUPT, "%s cannot be decompressed", path));
    struct reader file = reader_of(data, size);
    for (; file.at < file.end && !file.failed; log_count++)
        failed += !check_log(&file, &entry_count);
    printf("%u logs with %llu entries; %u differ\n", log_count, (unsigned long long)entry_count, failed);
    free(data);
    buffer_deinit(&packed);
    return failed > 0 || log_count == 0 || file.failed;
}

int main(int argc, char **argv)
{
    if (argc > 2 && strcmp(argv[1], "--record") == 0)
        return record(argv + 2);
    if (argc == 2)
        return check(argv[1]);
    (void)fputs("usage: chronos-replay FILE.zst | --record LOG...\n", stderr);
    return 2;
}
