/* The journal keeps its id only while it has every record. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/journal.h"
#include "base/file.h"

static char folder[64], path[128], copy[128];
static struct journal journal;
static struct error err;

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

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(records_and_the_pause_survive_a_restart),
        TEST(only_closed_records_are_overwritten),
        TEST(a_torn_write_gives_a_new_id_and_keeps_other_records),
        TEST(a_cut_or_deleted_journal_gets_a_new_id),
        TEST(a_restored_copy_gets_a_new_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
