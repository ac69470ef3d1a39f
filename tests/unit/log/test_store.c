/* The log on disk: it returns what was appended, names damaged entries, and cuts what it may. */
#include "replication/log/store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/codec.h"
#include "lib/base/limits.h"
#include "replication/log/format.h"
#include "replication/log/released.h"
#include "replication/log/store_internal.h"
#include "stores.h"

struct log_fixture {
    char *folder;
    struct log_store *log;
};

static int setup(void **state)
{
    struct log_fixture *f = calloc(1, sizeof *f);
    f->folder = folder_new();
    OK(log_store_new(f->folder, &f->log, &failure));
    *state = f;
    return 0;
}

static void close_log(struct log_fixture *f)
{
    log_store_free(f->log);
    f->log = NULL;
}

static int teardown(void **state)
{
    struct log_fixture *f = *state;
    close_log(f);
    folder_free(f->folder);
    free(f);
    return 0;
}

static enum status reopen(struct log_fixture *f, struct error *err)
{
    close_log(f);
    return log_store_new(f->folder, &f->log, err);
}

static void text_of(uint64_t index, char out[32])
{
    (void)snprintf(out, 32, "entry number %llu", (unsigned long long)index);
}

static void append(struct log_fixture *f, uint32_t count, uint64_t term)
{
    struct log_entry *entries = calloc(count, sizeof *entries);
    char(*texts)[32] = calloc(count, sizeof *texts);
    uint64_t last = log_store_last(f->log)->index;
    for (uint32_t i = 0; i < count; i++) {
        text_of(last + 1 + i, texts[i]);
        entries[i] = (struct log_entry){
            .index = last + 1 + i, .term = term, .type = LOG_ENTRY_NORMAL, .data = {texts[i], strlen(texts[i])}};
    }
    OK(log_store_append(f->log, entries, count, NULL, &failure));
    free(texts);
    free(entries);
}

/* An entry that changed between the core and the disk is not written. */
static void test_an_entry_that_changed_on_its_way(void **state)
{
    struct log_fixture *f = *state;
    struct error err;
    append(f, 3, 1);
    struct log_position last = *log_store_last(f->log);
    struct raft_entry made = {.id = {4, 1}, .type = RAFT_ENTRY_NORMAL, .data = "made so", .size = 7};
    struct log_entry entry = {.index = 4,
                              .term = 1,
                              .type = LOG_ENTRY_NORMAL,
                              .hash = raft_entry_hash(last.hash, &made),
                              .data = {"made s0", 7}};
    assert_int_equal(log_store_append(f->log, &entry, 1, NULL, &err), STATUS_CORRUPT);
    assert_non_null(strstr(err.message, "log entry 4 was corrupted in memory"));
    assert_int_equal(log_store_last(f->log)->index, 3);
    entry.data.data = made.data;
    OK(log_store_append(f->log, &entry, 1, NULL, &failure));
    assert_int_equal(log_store_last(f->log)->hash, entry.hash);
}

struct reading {
    uint64_t next, count, stop_after;
    uint64_t term;
};

static bool read_one(void *arg, const struct log_entry *entry)
{
    struct reading *reading = arg;
    char text[32];
    text_of(entry->index, text);
    assert_true(entry->index == reading->next);
    assert_int_equal(entry->data.size, strlen(text));
    assert_memory_equal(entry->data.data, text, entry->data.size);
    assert_true(entry->term >= reading->term);
    reading->term = entry->term;
    reading->next++;
    return ++reading->count != reading->stop_after;
}

static uint64_t read_from(struct log_fixture *f, uint64_t from, uint64_t stop_after)
{
    struct reading reading = {.next = from, .stop_after = stop_after};
    OK(log_store_read(f->log, from, read_one, &reading, &failure));
    return reading.count;
}

static enum status term_of(struct log_fixture *f, uint64_t index, uint64_t *ret)
{
    struct log_position at;
    enum status status = log_store_position(f->log, index, &at, &failure);
    if (status == STATUS_OK)
        *ret = at.term;
    return status;
}

static void test_append_read_reopen(void **state)
{
    struct log_fixture *f = *state;
    struct log_hard_state before = *log_store_hard(f->log);
    assert_true(id_is_zero(&before.cluster_id)); /* until the node founds or joins a cluster */
    assert_true(before.node != 0);
    append(f, 10, 1);
    append(f, 300, 3);
    assert_int_equal(read_from(f, 1, 0), 310);
    assert_int_equal(read_from(f, 200, 5), 5);
    assert_int_equal(read_from(f, 311, 0), 0);
    struct log_position last = *log_store_last(f->log);
    uint64_t term = 0;
    OK(term_of(f, 10, &term));
    assert_int_equal(term, 1);
    OK(term_of(f, 11, &term));
    assert_int_equal(term, 3);
    OK(term_of(f, 0, &term));
    assert_int_equal(term, 0);
    assert_int_equal(term_of(f, 311, &term), STATUS_NOT_FOUND);
    OK(reopen(f, &failure));
    assert_memory_equal(&last, log_store_last(f->log), sizeof last);
    assert_memory_equal(&before, log_store_hard(f->log), sizeof before);
    assert_int_equal(read_from(f, 1, 0), 310);
    append(f, 5, 3);
    OK(reopen(f, &failure));
    assert_int_equal(log_store_last(f->log)->index, 315);
}

static void test_hard_state_with_entries(void **state)
{
    struct log_fixture *f = *state;
    struct log_hard_state hard = *log_store_hard(f->log);
    struct log_entry entry = {.index = 1, .term = 7, .type = LOG_ENTRY_NOOP, .data = {NULL, 0}};
    hard.term = 7;
    hard.vote = hard.node;
    hard.live = 3;
    OK(log_store_append(f->log, &entry, 1, &hard, &failure));
    OK(reopen(f, &failure));
    assert_memory_equal(&hard, log_store_hard(f->log), sizeof hard);
    assert_int_equal(log_store_last(f->log)->term, 7);
}

static void test_the_running_hash_depends_on_everything(void **state)
{
    struct log_fixture *f = *state;
    struct log_entry entry = {.index = 1, .term = 1, .type = LOG_ENTRY_NORMAL, .data = {"a", 1}};
    uint64_t hashes[4];
    for (int variant = 0; variant < 4; variant++) {
        struct log_entry other = entry;
        char *folder = folder_new();
        struct log_store *log = NULL;
        OK(log_store_new(folder, &log, &failure));
        if (variant == 1)
            other.term = 2;
        if (variant == 2)
            other.type = LOG_ENTRY_NOOP;
        if (variant == 3)
            other.data = (struct bytes){"b", 1};
        OK(log_store_append(log, &other, 1, NULL, &failure));
        hashes[variant] = log_store_last(log)->hash;
        for (int i = 0; i < variant; i++)
            assert_true(hashes[i] != hashes[variant]);
        log_store_free(log);
        folder_free(folder);
    }
    (void)f;
}

/* --- damage --- */

/* Flips bits of the newest file of the log. */
static void change_byte(struct log_fixture *f, uint64_t at, uint8_t bits)
{
    uint64_t *numbers = NULL;
    uint32_t count = 0;
    char path[DATA_DIR_PATH_SIZE];
    uint8_t byte = 0;
    OK(segment_list(f->folder, &numbers, &count, &failure));
    segment_path(f->folder, numbers[count - 1], path);
    free(numbers);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pread(fd, &byte, 1, (off_t)at), 1);
    byte ^= bits;
    assert_int_equal(pwrite(fd, &byte, 1, (off_t)at), 1);
    assert_int_equal(close(fd), 0);
}

/* Where the records of the newest file end. */
static uint64_t end_of(const struct log_fixture *f)
{
    return f->log->files[f->log->file_count - 1].segment.end;
}

static void expect_refusal(struct log_fixture *f, enum status status, const char *part)
{
    struct error err;
    assert_int_equal(reopen(f, &err), status);
    assert_null(f->log);
    assert_int_equal(err.code, status);
    if (strstr(err.message, part) == NULL)
        fail_msg("\"%s\" does not say \"%s\"", err.message, part);
}

/* Any flipped bit is detected, but for the padding, and the error names the entry. */
static void test_every_flipped_bit_is_seen(void **state)
{
    struct log_fixture *f = *state;
    append(f, 2, 1);
    const uint64_t begin = end_of(f);
    append(f, 1, 1);
    const uint64_t end = begin + RECORD_HEADER_SIZE + 8 + LOG_ENTRY_HEADER_SIZE + strlen("entry number 3");
    append(f, 2, 1);
    OK(log_store_seal(f->log, &failure));
    for (uint64_t at = begin; at < end; at++)
        for (int bit = 0; bit < 8; bit += 7) {
            change_byte(f, at, (uint8_t)(1U << bit));
            expect_refusal(f, STATUS_CORRUPT, "entry 3");
            change_byte(f, at, (uint8_t)(1U << bit));
        }
    OK(reopen(f, &failure));
    assert_int_equal(read_from(f, 1, 0), 5);
}

static void test_every_flipped_bit_of_the_hard_state_is_seen(void **state)
{
    struct log_fixture *f = *state;
    const uint64_t end = end_of(f);
    append(f, 1, 1);
    for (uint64_t at = 0; at < end - RECORD_ALIGNMENT; at++) {
        change_byte(f, at, 0x10);
        expect_refusal(f, STATUS_CORRUPT, "entry 1");
        change_byte(f, at, 0x10);
    }
    OK(reopen(f, &failure));
}

static void test_a_damaged_entry_is_never_read(void **state)
{
    struct log_fixture *f = *state;
    struct error err;
    struct reading reading = {.next = 1};
    append(f, 3, 1);
    const uint64_t fourth = end_of(f);
    append(f, 2, 1);
    change_byte(f, fourth + RECORD_HEADER_SIZE + 8 + LOG_ENTRY_HEADER_SIZE, 1);
    assert_int_equal(log_store_read(f->log, 1, read_one, &reading, &err), STATUS_CORRUPT);
    assert_int_equal(reading.count, 3);
    assert_non_null(strstr(err.message, "entry 4"));
}

/* A power failure came before the sync: some of the last pages are on the disk, some are not. */
static void test_an_end_that_was_never_synced(void **state)
{
    struct log_fixture *f = *state;
    append(f, 3, 1);
    const uint64_t end = end_of(f);
    const struct log_position last = *log_store_last(f->log);
    append(f, 50, 1);
    change_byte(f, end + 5, 1);
    OK(reopen(f, &failure));
    assert_memory_equal(&last, log_store_last(f->log), sizeof last);
    append(f, 2, 2); /* leftovers of the old end follow */
    OK(reopen(f, &failure));
    assert_int_equal(read_from(f, 1, 0), 5);
    assert_int_equal(log_store_last(f->log)->term, 2);
}

/* What a job prints or a webhook answers stands in entries. It must not pass for a record that says what was synced. */
static void test_an_entry_with_a_record_in_it(void **state)
{
    struct log_fixture *f = *state;
    struct buffer forged;
    append(f, 3, 1);
    const uint64_t end = end_of(f);
    buffer_init(&forged, 4096);
    for (size_t shift = 0; shift < RECORD_ALIGNMENT; shift++) {
        buffer_append(&forged, " ", 1);
        (void)record_append(&forged, &(struct record){.number = 1 << 30, .synced = 1 << 29, .type = RECORD_SEAL});
    }
    const struct log_entry entries[] = {
        {.index = 4, .term = 1, .type = LOG_ENTRY_NORMAL, .data = {"lost", 4}},
        {.index = 5, .term = 1, .type = LOG_ENTRY_NORMAL, .data = buffer_bytes(&forged)}};
    OK(log_store_append(f->log, entries, 2, NULL, &failure));
    buffer_deinit(&forged);
    change_byte(f, end + 5, 1); /* a power failure came before the sync */
    OK(reopen(f, &failure));
    assert_int_equal(log_store_last(f->log)->index, 3);
}

/* The same with a synced write behind it: the disk has lost data. */
static void test_a_synced_write_after_a_missing_one(void **state)
{
    struct log_fixture *f = *state;
    append(f, 3, 1);
    const uint64_t end = end_of(f);
    append(f, 1, 1);
    append(f, 1, 1);
    change_byte(f, end + 5, 1);
    expect_refusal(f, STATUS_CORRUPT, "log entry 4 or a record before it is damaged");
}

static void test_a_newer_type(void **state)
{
    struct log_fixture *f = *state;
    struct log_entry entry = {
        .index = 3, .term = 1, .type = (enum log_entry_type)(LOG_ENTRY_CONF + 1), .data = {"?", 1}};
    append(f, 2, 1);
    OK(log_store_append(f->log, &entry, 1, NULL, &failure));
    expect_refusal(f, STATUS_NOT_IMPLEMENTED, "entry 3 was written by a newer version of Chronos (type 4)");
}

static void test_no_space_changes_nothing(void **state)
{
    struct log_fixture *f = *state;
    struct error err;
    struct log_entry entry = {.index = 4, .term = 1, .type = LOG_ENTRY_NORMAL, .data = {"entry number 4", 14}};
    append(f, 3, 1);
    fault_set(CHRONOS_STORAGE_LOG, FAULT_NO_SPACE);
    assert_int_equal(log_store_append(f->log, &entry, 1, NULL, &err), STATUS_NO_SPACE);
    fault_set(CHRONOS_STORAGE_LOG, FAULT_NONE);
    assert_int_equal(log_store_last(f->log)->index, 3);
    OK(log_store_append(f->log, &entry, 1, NULL, &failure));
    OK(reopen(f, &failure));
    assert_int_equal(read_from(f, 1, 0), 4);
}

static bool syncs_fail;
int __real_fdatasync(int fd);
int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
    if (!syncs_fail)
        return __real_fdatasync(fd);
    errno = ENOSPC; /* of a network file system, or a volume that has less space than it promised */
    return -1;
}

/* A repeated sync could report success for lost data, so the caller must not try again. */
static void test_a_failed_sync_is_final(void **state)
{
    struct log_fixture *f = *state;
    struct error err;
    struct log_entry entry = {.index = 1, .term = 1, .type = LOG_ENTRY_NORMAL, .data = {"entry number 1", 14}};
    syncs_fail = true;
    assert_int_equal(log_store_append(f->log, &entry, 1, NULL, &err), STATUS_IO);
    syncs_fail = false;
}

/* --- cutting --- */

enum { FILE_ENTRIES = 64 << 10 }; /* of a full file */

static void test_cut(void **state)
{
    struct log_fixture *f = *state;
    uint64_t term = 0;
    append(f, FILE_ENTRIES, 1);
    append(f, 100, 2); /* begins the second file */
    log_store_cut(f->log, FILE_ENTRIES - 1);
    assert_int_equal(log_store_hard(f->log)->base.index, 0); /* the first file has an entry after that */
    const struct log_position last = *log_store_last(f->log);
    log_store_cut(f->log, FILE_ENTRIES + 50);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(log_store_hard(f->log)->base.index, FILE_ENTRIES);
        assert_int_equal(log_store_hard(f->log)->base.term, 1);
        OK(term_of(f, FILE_ENTRIES, &term)); /* the base keeps its term */
        assert_int_equal(term, 1);
        assert_int_equal(term_of(f, FILE_ENTRIES - 1, &term), STATUS_NOT_FOUND);
        assert_memory_equal(&last, log_store_last(f->log), sizeof last);
        assert_int_equal(read_from(f, FILE_ENTRIES + 1, 0), 100);
        OK(reopen(f, &failure));
    }
    append(f, 3, 2);
    OK(reopen(f, &failure));
    assert_int_equal(read_from(f, FILE_ENTRIES + 101, 0), 3);
}

static void test_cut_target_by_entries(void **state)
{
    struct log_fixture *f = *state;
    uint64_t target = 99;
    append(f, 1000, 1);
    OK(log_store_cut_target(f->log, 1000, &target, &failure));
    assert_int_equal(target, 0); /* nothing to cut */
    for (int i = 0; i < 20; i++)
        append(f, 5000, 1);
    OK(log_store_cut_target(f->log, 101000, &target, &failure));
    assert_int_equal(target, 101000 - TRAILING_ENTRIES);
    OK(log_store_cut_target(f->log, 300, &target, &failure));
    assert_int_equal(target, 300); /* nothing after what the state has synced */
    log_store_cut(f->log, 101000);
    uint64_t base = log_store_hard(f->log)->base.index;
    assert_true(base > 0 && base < 101000);
    OK(log_store_cut_target(f->log, 300, &target, &failure));
    assert_int_equal(target, base);
}

static void test_cut_target_by_bytes(void **state)
{
    struct log_fixture *f = *state;
    enum { SIZE = 1000 * 1000, COUNT = 300 };
    char *data = calloc(1, SIZE);
    uint64_t target = 0;
    for (uint64_t i = 1; i <= COUNT; i++) {
        struct log_entry entry = {.index = i, .term = 1, .type = LOG_ENTRY_NORMAL, .data = {data, SIZE}};
        OK(log_store_append(f->log, &entry, 1, NULL, &failure));
    }
    OK(log_store_cut_target(f->log, COUNT, &target, &failure));
    uint64_t fit = TRAILING_BYTES / (SIZE + LOG_ENTRY_HEADER_SIZE);
    assert_int_equal(target, COUNT - fit);
    OK(log_store_cut_target(f->log, 7, &target, &failure));
    assert_int_equal(target, 7);
    free(data);
}

/* --- changes by the raft core --- */

static void test_entries_are_replaced(void **state)
{
    struct log_fixture *f = *state;
    struct log_entry entry = {.index = 6, .term = 2, .type = LOG_ENTRY_NORMAL, .data = {"entry number 6", 14}};
    struct error err;
    append(f, 5, 1);
    struct log_position before = *log_store_last(f->log);
    append(f, 300, 1);
    uint64_t replaced = log_store_last(f->log)->hash;
    fault_set(CHRONOS_STORAGE_LOG, FAULT_NO_SPACE);
    assert_int_equal(log_store_replace(f->log, 6, &entry, 1, NULL, &err), STATUS_NO_SPACE);
    fault_set(CHRONOS_STORAGE_LOG, FAULT_NONE);
    assert_int_equal(log_store_last(f->log)->index, 305);
    OK(log_store_replace(f->log, 6, &entry, 1, NULL, &failure));
    assert_int_equal(log_store_last(f->log)->index, 6);
    assert_int_equal(log_store_last(f->log)->offset, before.offset + LOG_ENTRY_HEADER_SIZE + 14);
    append(f, 3, 4);
    struct log_position last = *log_store_last(f->log);
    OK(reopen(f, &failure)); /* fails if running hashes or offsets do not continue */
    assert_memory_equal(&last, log_store_last(f->log), sizeof last);
    assert_true(last.hash != replaced);
    assert_int_equal(read_from(f, 1, 0), 9);
    struct raft_boot boot;
    OK(log_store_boot(f->log, 4, &boot, &failure));
    assert_int_equal(boot.run_count, 3);
    assert_int_equal(boot.runs[0].first, 1);
    assert_int_equal(boot.runs[1].term, 2);
    assert_int_equal(boot.runs[2].first, 7);
    assert_true(boot.last_hash == last.hash && boot.last.index == 9 && boot.last.term == 4 && boot.applied == 4);
    OK(log_store_replace(f->log, 1, NULL, 0, NULL, &failure)); /* drops all entries */
    assert_int_equal(log_store_last(f->log)->index, 0);
}

/* Each new leader replaces the end of the log once more, in different files. */
static void test_entries_are_replaced_again(void **state)
{
    struct log_fixture *f = *state;
    static const uint64_t drops[] = {FILE_ENTRIES + 40, FILE_ENTRIES + 40, FILE_ENTRIES - 5, FILE_ENTRIES - 9, 20, 20};
    append(f, FILE_ENTRIES, 1);
    append(f, 100, 1); /* begins the second file */
    for (uint64_t i = 0; i < sizeof drops / sizeof drops[0]; i++) {
        OK(log_store_replace(f->log, drops[i], NULL, 0, NULL, &failure));
        append(f, 30, 2 + i);
        const struct log_position last = *log_store_last(f->log);
        OK(reopen(f, &failure));
        assert_memory_equal(&last, log_store_last(f->log), sizeof last);
        assert_int_equal(read_from(f, 1, 0), drops[i] + 29);
    }
    log_store_cut(f->log, 25); /* the files before the last replacement */
    for (int round = 0; round < 2; round++) {
        assert_int_equal(log_store_hard(f->log)->base.index, 19);
        assert_int_equal(f->log->file_count, 1);
        assert_int_equal(read_from(f, 20, 0), 30);
        OK(reopen(f, &failure));
    }
}

/* The process ends after the first of the files that a cut deletes. The second one begins after entries that a later
 * one has replaced. */
static void test_a_cut_that_is_interrupted(void **state)
{
    struct log_fixture *f = *state;
    char path[DATA_DIR_PATH_SIZE];
    append(f, FILE_ENTRIES, 1);
    append(f, 100, 1);
    OK(log_store_replace(f->log, FILE_ENTRIES - 5, NULL, 0, NULL, &failure));
    append(f, 30, 2);
    const struct log_position last = *log_store_last(f->log);
    segment_path(f->folder, 1, path);
    assert_int_equal(unlink(path), 0);
    for (int round = 0; round < 2; round++) {
        OK(reopen(f, &failure));
        assert_int_equal(log_store_hard(f->log)->base.index, FILE_ENTRIES - 6);
        assert_memory_equal(&last, log_store_last(f->log), sizeof last);
        assert_int_equal(read_from(f, FILE_ENTRIES - 5, 0), 30);
    }
}

/* Moves the first file of a log with `count` entries into the folder. */
static void add_other_log(struct log_fixture *f, uint32_t count, uint64_t number)
{
    struct log_fixture other = {.folder = folder_new()};
    char from[DATA_DIR_PATH_SIZE], to[DATA_DIR_PATH_SIZE];
    OK(log_store_new(other.folder, &other.log, &failure));
    if (count > 0)
        append(&other, count, 1);
    close_log(&other);
    segment_path(other.folder, 1, from);
    segment_path(f->folder, number, to);
    assert_int_equal(rename(from, to), 0);
    folder_free(other.folder);
}

static void test_two_logs_in_a_folder(void **state)
{
    struct log_fixture *f = *state;
    char path[DATA_DIR_PATH_SIZE];
    struct log_hard_state hard = *log_store_hard(f->log);
    append(f, 10, 1);
    hard.base = *log_store_last(f->log);
    OK(log_store_install(f->log, &hard, &failure)); /* its only file is the second one */
    append(f, 20, 1);
    const struct log_position last = *log_store_last(f->log);
    for (int round = 0; round < 2; round++) { /* a start without this log has made an empty one */
        close_log(f);
        if (round == 0)
            add_other_log(f, 0, 1);
        OK(log_store_open(f->folder, &f->log, &failure));
        assert_memory_equal(&last, log_store_last(f->log), sizeof last);
        OK(reopen(f, &failure));
        assert_memory_equal(&last, log_store_last(f->log), sizeof last);
        assert_int_equal(read_from(f, 11, 0), 20);
    }
    close_log(f);
    add_other_log(f, 3, 1);
    for (int round = 0; round < 2; round++)
        expect_refusal(f, STATUS_CORRUPT, "segment-0000000000000002 belongs to another node");
    segment_path(f->folder, 1, path);
    assert_int_equal(unlink(path), 0);
    OK(reopen(f, &failure));
    assert_memory_equal(&last, log_store_last(f->log), sizeof last);
}

/* The spare is the first file of a log that was upgraded from 0.1, and so names another node. The power fails after the
 * spare got its new name, and before its first write. */
static void test_a_reused_file_of_the_node_before_an_upgrade(void **state)
{
    struct log_fixture *f = *state;
    append(f, 10, 1);
    const struct log_position last = *log_store_last(f->log);
    close_log(f);
    add_other_log(f, 0, 2);
    OK(log_store_new(f->folder, &f->log, &failure));
    assert_memory_equal(&last, log_store_last(f->log), sizeof last);
}

static void test_a_busy_log_makes_small_files_first(void **state)
{
    static const char data[1 << 19];
    struct log_fixture *f = *state;
    struct segment next = {.fd = -1};
    for (uint64_t index = 1; f->log->next == NULL; index++) {
        const struct log_entry entry = {
            .index = index, .term = 1, .data = {data, sizeof data}, .type = LOG_ENTRY_NORMAL};
        OK(log_store_append(f->log, &entry, 1, NULL, &failure));
    }
    assert_true(next_file_take(f->log->next, &next));
    f->log->next = NULL;
    assert_int_equal(next.filled, SEGMENT_BYTES_MIN);
    segment_retire(f->folder, &next);
    OK(segment_create(f->folder, 3, &next, &failure));
    assert_int_equal(next.filled, SEGMENT_BYTES_MIN); /* it is used again */
    segment_close(&next);
}

static uint64_t next_random(uint64_t *seed, uint64_t below)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (*seed >> 33) % below;
}

/* Any order of changes and starts gives the terms that were written. Some cuts are interrupted. */
static void test_random_changes(void **state)
{
    struct log_fixture *f = *state;
    enum { ROUNDS = 1500, ENTRIES = 4000 };
    static uint64_t terms[ENTRIES];
    uint64_t seed = 2121, term = 1, cut = 0;
    for (int round = 0; round < ROUNDS; round++) {
        const uint64_t last = log_store_last(f->log)->index, base = log_store_hard(f->log)->base.index;
        const uint64_t kind = next_random(&seed, 8), count = next_random(&seed, 20);
        if (kind < 3 && last + count < ENTRIES) {
            append(f, (uint32_t)count, term);
            for (uint64_t i = 1; i <= count; i++)
                terms[last + i] = term;
        } else if (kind == 3 && last > cut) {
            OK(log_store_replace(f->log, last - next_random(&seed, last - cut) / 2, NULL, 0, NULL, &failure));
            term++;
        } else if (kind == 4) {
            cut += next_random(&seed, last - cut + 1) / 4;
            char path[DATA_DIR_PATH_SIZE];
            bool is_one_gone = false;
            for (uint32_t i = 1; i < f->log->file_count; i++)
                is_one_gone |= f->log->files[i].start.index <= cut;
            segment_path(f->folder, f->log->files[0].segment.number, path);
            if (is_one_gone && next_random(&seed, 2) == 0)
                assert_int_equal(unlink(path), 0); /* the process ends after the first file */
            else
                log_store_cut(f->log, cut);
        } else if (kind == 5) {
            OK(log_store_seal(f->log, &failure));
        }
        if (kind >= 4)
            OK(reopen(f, &failure));
        assert_true(log_store_hard(f->log)->base.index <= cut && log_store_hard(f->log)->base.index >= base);
        for (uint64_t i = log_store_hard(f->log)->base.index + 1; i <= log_store_last(f->log)->index; i++) {
            uint64_t found = 0;
            OK(term_of(f, i, &found));
            assert_int_equal(found, terms[i]);
        }
    }
    assert_true(cut > 100);
}

static struct raft_conf conf_of(uint32_t voters)
{
    struct raft_conf conf = {.count = (uint8_t)voters};
    for (uint32_t i = 0; i < voters; i++) {
        conf.members[i] = (struct raft_member){.id = 100 + i, .role = RAFT_VOTER};
        (void)snprintf(conf.members[i].name, sizeof conf.members[i].name, "node-%u", i);
    }
    return conf;
}

static void append_conf(struct log_fixture *f, uint32_t voters)
{
    struct raft_conf conf = conf_of(voters);
    struct buffer encoded;
    buffer_init(&encoded, 4096);
    raft_conf_encode(&conf, &encoded);
    struct log_entry entry = {
        .index = log_store_last(f->log)->index + 1, .term = 1, .type = LOG_ENTRY_CONF, .data = buffer_bytes(&encoded)};
    OK(log_store_append(f->log, &entry, 1, NULL, &failure));
    buffer_deinit(&encoded);
}

/* Expects `voters` in force at `applied`, from entry `at`, and `above` newer configurations. */
static void expect_boot(struct log_fixture *f, uint64_t applied, uint32_t voters, uint64_t at, uint32_t above)
{
    struct raft_boot boot;
    OK(log_store_boot(f->log, applied, &boot, &failure));
    assert_int_equal(boot.conf.count, voters);
    assert_int_equal(boot.conf_index, at);
    assert_int_equal(boot.conf_entry_count, above);
    for (uint32_t i = 0; i < above; i++) {
        struct raft_conf conf;
        assert_int_equal(raft_conf_decode((struct bytes){boot.conf_entries[i].data, boot.conf_entries[i].size}, &conf),
                         STATUS_OK);
        assert_int_equal(conf.count, voters + 1 + i);
    }
}

static void test_configurations(void **state)
{
    struct log_fixture *f = *state;
    struct log_hard_state hard = *log_store_hard(f->log);
    expect_boot(f, 0, 0, 0, 0);
    hard.conf = conf_of(1);
    OK(log_store_install(f->log, &hard, &failure));
    append(f, 4, 1);
    append_conf(f, 2); /* entry 5 */
    append(f, 4, 1);
    append_conf(f, 3); /* entry 10 */
    for (int round = 0; round < 2; round++) {
        expect_boot(f, 0, 1, 0, 2);
        expect_boot(f, 4, 1, 0, 2);
        expect_boot(f, 5, 2, 5, 1);
        expect_boot(f, 10, 3, 10, 0);
        OK(reopen(f, &failure));
    }
    OK(log_store_replace(f->log, 10, NULL, 0, NULL, &failure)); /* a dropped configuration is not in force */
    expect_boot(f, 9, 2, 5, 0);
    append(f, FILE_ENTRIES, 1);
    append_conf(f, 3);                       /* begins another file */
    log_store_cut(f->log, 9 + FILE_ENTRIES); /* the configuration in force there moves into the hard state */
    for (int round = 0; round < 2; round++) {
        assert_int_equal(log_store_hard(f->log)->base.index, 9 + FILE_ENTRIES);
        assert_int_equal(log_store_hard(f->log)->conf.count, 2);
        expect_boot(f, 9 + FILE_ENTRIES, 2, 5, 1);
        OK(reopen(f, &failure));
    }
}

/* What the leader has committed is known at the next start, as soon as something is written after it. */
static void test_committed(void **state)
{
    struct log_fixture *f = *state;
    append(f, 5, 1);
    log_store_commit(f->log, 4);
    append(f, 1, 1);
    OK(reopen(f, &failure));
    assert_int_equal(log_store_committed(f->log), 4);
}

/* A log of 0.1.0 */
static void test_a_released_log_is_copied(void **state)
{
    static const char *const backends[] = {"lmdb", "sqlite"};
    struct log_fixture *f = *state;
    struct error err;
    for (size_t i = 0; i < 2; i++) {
        char *folder = folder_new();
        struct store *store = store_of(backends[i], folder, CHRONOS_STORAGE_LOG);
        assert_int_equal(released_log_copy(store, f->log, &err), STATUS_NOT_FOUND);
        store_close(store);
        folder_free(folder);
    }
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_append_read_reopen),
        TEST(test_hard_state_with_entries),
        TEST(test_the_running_hash_depends_on_everything),
        TEST(test_every_flipped_bit_is_seen),
        TEST(test_every_flipped_bit_of_the_hard_state_is_seen),
        TEST(test_an_entry_that_changed_on_its_way),
        TEST(test_a_damaged_entry_is_never_read),
        TEST(test_an_end_that_was_never_synced),
        TEST(test_an_entry_with_a_record_in_it),
        TEST(test_a_synced_write_after_a_missing_one),
        TEST(test_a_newer_type),
        TEST(test_no_space_changes_nothing),
        TEST(test_a_failed_sync_is_final),
        TEST(test_cut),
        TEST(test_cut_target_by_entries),
        TEST(test_cut_target_by_bytes),
        TEST(test_entries_are_replaced),
        TEST(test_entries_are_replaced_again),
        TEST(test_a_cut_that_is_interrupted),
        TEST(test_two_logs_in_a_folder),
        TEST(test_a_reused_file_of_the_node_before_an_upgrade),
        TEST(test_a_busy_log_makes_small_files_first),
        TEST(test_random_changes),
        TEST(test_configurations),
        TEST(test_committed),
        TEST(test_a_released_log_is_copied),
    };
    return cmocka_run_group_tests_name("log store", tests, NULL, NULL);
}
