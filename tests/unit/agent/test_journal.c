/* The journal keeps its id only while it has every record. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/journal.h"
#include "lib/base/codec.h"
#include "lib/base/file.h"

static char folder[64], path[128], copy[128];
static struct journal journal;
static struct error err;

/* The linker sends writes, syncs and allocations through here (--wrap). */
static uint32_t fail_in; /* this one from now fails; 0: none */

static bool fails(int error)
{
    if (fail_in == 0 || --fail_in > 0)
        return false;
    errno = error;
    return true;
}

__typeof__(pwrite) __real_pwrite, __wrap_pwrite;
ssize_t __wrap_pwrite(int fd, const void *data, size_t size, off_t at)
{
    return fails(ENOSPC) ? -1 : __real_pwrite(fd, data, size, at);
}

__typeof__(fdatasync) __wrap_fdatasync;
int __wrap_fdatasync(int fd)
{
    return fd < 0 || fails(EIO) ? -1 : 0;
}

__typeof__(realloc) __real_realloc, __wrap_realloc;
void *__wrap_realloc(void *old, size_t size)
{
    return fails(ENOMEM) ? NULL : __real_realloc(old, size);
}

static int set_up(void **state)
{
    (void)state;
    strcpy(folder, "/tmp/chronos-journal-XXXXXX");
    assert_non_null(mkdtemp(folder));
    (void)snprintf(path, sizeof path, "%s/journal", folder);
    (void)snprintf(copy, sizeof copy, "%s/copy", folder);
    return journal_open(path, &journal, &err);
}

static int tear_down(void **state)
{
    (void)state;
    journal_close(&journal);
    return directory_remove(folder, &err);
}

static struct journal_record record_of(uint32_t attempt, bool is_open)
{
    struct journal_record record = {.execution = {{7}}, .attempt = attempt, .is_open = is_open, .exit_code = -1};
    memset(record.job, 'j', sizeof record.job - 1);
    memset(record.refusal, 'r', sizeof record.refusal - 1);
    return record;
}

static int add(uint32_t attempt, bool is_open)
{
    struct journal_record record = record_of(attempt, is_open);
    int index = -1;
    assert_int_equal(journal_add(&journal, &record, &index, &err), STATUS_OK);
    return index;
}

static int find(uint32_t attempt)
{
    return journal_find(&journal, &(struct id){{7}}, attempt);
}

/* Whether the id has stayed. */
static bool reopen(void)
{
    struct id before = journal.id;
    journal_close(&journal);
    assert_int_equal(journal_open(path, &journal, &err), STATUS_OK);
    return id_compare(&before, &journal.id) == 0;
}

static void records_and_the_pause_survive_a_restart(void **state)
{
    (void)state;
    struct journal_record record;
    struct stat before, after;
    assert_int_equal(stat(path, &before), 0);
    int first = add(1, true), second = add(2, false);
    assert_int_equal(journal_set_paused(&journal, true, &err), STATUS_OK);
    assert_true(reopen());
    assert_true(journal.is_paused);
    assert_int_equal(find(3), -1);
    assert_true(journal_read(&journal, find(1), &record));
    assert_true(record.is_open);
    assert_int_equal(record.exit_code, -1);
    assert_int_equal(strlen(record.refusal), JOURNAL_REFUSAL_SIZE - 1);
    assert_int_equal(journal_older(&journal, -1), second);
    assert_int_equal(journal_older(&journal, second), first);
    assert_int_equal(journal_older(&journal, first), -1);
    assert_int_equal(stat(path, &after), 0);
    assert_int_equal(after.st_size, before.st_size);
}

static void only_closed_records_are_overwritten(void **state)
{
    (void)state;
    struct journal_record record = record_of(5, false);
    int index;
    for (uint32_t attempt = 1; attempt <= JOURNAL_RECORDS; attempt++)
        (void)add(attempt, true);
    assert_int_equal(journal_add(&journal, &record, &index, &err), STATUS_TOO_MANY);
    assert_int_equal(journal_update(&journal, index = find(5), &record, &err), STATUS_OK);
    assert_int_equal(add(5000, true), index);
    assert_true(reopen());
    assert_int_equal(find(5), -1);
    assert_int_equal(journal_older(&journal, -1), index);
}

/* Through the journal's own descriptor and mark, so that only the checksum can tell. */
static void tear(off_t from, off_t to)
{
    static const char zeros[JOURNAL_BLOCK_SIZE];
    assert_int_equal(pwrite(journal.fd, zeros, (size_t)(to - from), from), to - from);
    if (from >= JOURNAL_BLOCK_SIZE)
        assert_int_equal(journal_set_paused(&journal, false, &err), STATUS_OK);
    else
        (void)add(9999, false);
}

static void a_torn_write_gives_a_new_id_and_keeps_other_records(void **state)
{
    (void)state;
    static const off_t written[] = {1, 8, 30, 300, 508};
    (void)add(1, true);
    for (size_t i = 0; i < sizeof written / sizeof *written; i++) {
        off_t block = (add(2, true) + 1) * JOURNAL_BLOCK_SIZE;
        tear(block + written[i], block + JOURNAL_BLOCK_SIZE);
        assert_false(reopen());
        assert_string_equal(journal.renewal, "a record is damaged");
        assert_int_equal(find(2), -1);
        assert_int_equal(find(1), 0);
        assert_true(reopen());
    }
    tear(12, JOURNAL_BLOCK_SIZE);
    assert_false(reopen());
    assert_int_equal(find(1), 0);
}

static void a_cut_or_deleted_journal_gets_a_new_id(void **state)
{
    (void)state;
    (void)add(1, true);
    assert_int_equal(truncate(path, 2 * JOURNAL_BLOCK_SIZE + 100), 0);
    assert_false(reopen());
    assert_int_equal(find(1), 0);
    assert_int_equal(unlink(path), 0);
    assert_false(reopen());
    assert_int_equal(find(1), -1);
}

static void a_restored_copy_gets_a_new_id(void **state)
{
    (void)state;
    char mark[24];
    assert_int_equal(file_copy(path, copy, &err), STATUS_OK);
    assert_int_equal(pread(journal.mark_fd, mark, sizeof mark, 0), sizeof mark);
    (void)add(1, true);
    assert_int_equal(rename(copy, path), 0);
    assert_int_equal(pwrite(journal.mark_fd, mark, sizeof mark, 0), sizeof mark);
    assert_false(reopen());
    assert_int_equal(find(1), -1);
}

static void after_any_one_failure_it_has_what_it_confirmed(void **state)
{
    (void)state;
    bool has_failed = true;
    for (uint32_t attempt = 1; has_failed; attempt++) {
        const struct journal_record record = record_of(attempt, true);
        const bool pauses = !journal.is_paused;
        int index;
        fail_in = attempt;
        const bool is_added = journal_add(&journal, &record, &index, &err) == STATUS_OK;
        const bool is_set = journal_set_paused(&journal, pauses, &err) == STATUS_OK;
        has_failed = fail_in == 0;
        fail_in = 0;
        assert_true(has_failed || (is_added && is_set));
        assert_true((find(attempt) >= 0) == is_added && (journal.is_paused == pauses) == is_set);
        (void)reopen();
        assert_true((find(attempt) >= 0) == is_added && (!is_set || journal.is_paused == pauses));
    }
}

/* Otherwise the cluster would take the journal for complete, and start a lost attempt again. */
static void a_renewal_that_fails_never_leaves_the_old_id(void **state)
{
    (void)state;
    static const uint32_t failures[] = {1, 2, 4, 5, JOURNAL_RECORDS + 4}; /* the header, its sync, a block, the sync */
    (void)add(1, true);
    for (size_t i = 0; i < sizeof failures / sizeof *failures; i++) {
        const struct id before = journal.id;
        const off_t block = (add(2, true) + 1) * JOURNAL_BLOCK_SIZE;
        tear(block + 8, block + JOURNAL_BLOCK_SIZE);
        journal_close(&journal);
        fail_in = failures[i];
        assert_int_not_equal(journal_open(path, &journal, &err), STATUS_OK);
        assert_int_equal(journal_open(path, &journal, &err), STATUS_OK);
        assert_true(id_compare(&before, &journal.id) != 0 && find(1) == 0);
    }
}

static void a_newer_journal_and_a_symbolic_link_are_refused(void **state)
{
    (void)state;
    uint8_t header[JOURNAL_BLOCK_SIZE];
    assert_int_equal(pread(journal.fd, header, sizeof header, 0), sizeof header);
    store_le32(header + 4, 2);
    store_le32(header + sizeof header - 4, crc32c(0, header, sizeof header - 4));
    assert_int_equal(pwrite(journal.fd, header, sizeof header, 0), sizeof header);
    journal_close(&journal);
    assert_int_equal(journal_open(path, &journal, &err), STATUS_CORRUPT);
    assert_non_null(strstr(err.message, "a newer version"));
    assert_int_equal(symlink(path, copy), 0);
    assert_int_equal(journal_open(copy, &journal, &err), STATUS_IO);
    assert_int_equal(unlink(copy), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(records_and_the_pause_survive_a_restart),
        TEST(only_closed_records_are_overwritten),
        TEST(a_torn_write_gives_a_new_id_and_keeps_other_records),
        TEST(a_cut_or_deleted_journal_gets_a_new_id),
        TEST(a_restored_copy_gets_a_new_id),
        TEST(after_any_one_failure_it_has_what_it_confirmed),
        TEST(a_renewal_that_fails_never_leaves_the_old_id),
        TEST(a_newer_journal_and_a_symbolic_link_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
