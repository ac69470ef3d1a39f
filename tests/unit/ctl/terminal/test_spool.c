#include "ctl/terminal/spool.h"

#include <sys/resource.h>
#include <unistd.h>

#include "../check.h"
#include "lib/base/id.h"

enum { RECORDS = 3000, RECORD_BYTES_MAX = 3 << 19, MIB = 1 << 20 };

static char source[RECORD_BYTES_MAX + RECORDS];

/* Some records are empty, some are larger than a reader's window, and one is larger than the memory of a spool. */
static struct bytes record_at(size_t index)
{
    size_t size = index * 37 % 1000;
    if (index % 100 == 1)
        size = 50000;
    if (index == RECORDS / 2)
        size = RECORD_BYTES_MAX;
    return (struct bytes){source + index, size};
}

static void assert_next(struct spool_reader *reader, size_t index)
{
    struct bytes record;
    assert_true(spool_read(reader, &record));
    assert_int_equal(record.size, record_at(index).size);
    assert_int_equal(memcmp(record.data, record_at(index).data, record.size), 0);
}

/* Fills the spool, and reads it forwards and backwards. */
static void fill_and_check(struct spool *spool)
{
    struct random random;
    random_seed(&random, 1);
    for (size_t i = 0; i < sizeof source; i++)
        source[i] = (char)random_below(&random, 256);
    for (size_t i = 0; i < RECORDS; i++)
        spool_add(spool, record_at(i));

    static uint64_t positions[RECORDS];
    auto_spool_reader struct spool_reader reader = {.spool = spool};
    for (size_t i = 0; i < RECORDS; i++) {
        positions[i] = reader.position;
        assert_next(&reader, i);
    }
    assert_false(spool_read(&reader, &(struct bytes){NULL, 0}));
    assert_int_equal(reader.failed, STATUS_OK);

    for (size_t i = RECORDS; i > 0; i--) {
        reader.position = positions[i - 1];
        assert_next(&reader, i - 1);
    }
}

static void test_records_leave_the_memory_and_no_file(void **state)
{
    (void)state;
    char directory[] = "/tmp/chronos-spool-XXXXXX";
    assert_non_null(mkdtemp(directory));
    assert_int_equal(setenv("TMPDIR", directory, 1), 0);

    auto_spool struct spool spool = {.file_size = 0};
    fill_and_check(&spool);
    assert_true(spool.record_bytes > 4 * (uint64_t)MIB);
    assert_true(spool.tail.size <= MIB);
    assert_int_equal(rmdir(directory), 0);
}

static void test_without_a_directory(void **state)
{
    (void)state;
    assert_int_equal(setenv("TMPDIR", "/dev/null/none", 1), 0);
    auto_spool struct spool spool = {.file_size = 0};
    fill_and_check(&spool);
    assert_int_equal(spool.file_size, 0);
}

static void test_a_file_that_cannot_grow(void **state)
{
    (void)state;
    struct rlimit before;
    assert_int_equal(setenv("TMPDIR", "/tmp", 1), 0);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){2 * (rlim_t)MIB, before.rlim_max}), 0);

    auto_spool struct spool spool = {.file_size = 0};
    fill_and_check(&spool);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_true(spool.file_size > 0);
    assert_true(spool.tail.size > 2 * (size_t)MIB);
}

static void test_a_file_that_has_lost_records_is_an_error(void **state)
{
    (void)state;
    assert_int_equal(setenv("TMPDIR", "/tmp", 1), 0);
    auto_spool struct spool spool = {.file_size = 0};
    fill_and_check(&spool);
    assert_int_equal(ftruncate(spool.fd, MIB), 0);

    auto_spool_reader struct spool_reader reader = {.spool = &spool};
    size_t count = 0;
    for (struct bytes record; spool_read(&reader, &record);)
        count++;
    assert_true(count < RECORDS);
    assert_int_equal(reader.failed, STATUS_IO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_records_leave_the_memory_and_no_file),
        cmocka_unit_test(test_without_a_directory),
        cmocka_unit_test(test_a_file_that_cannot_grow),
        cmocka_unit_test(test_a_file_that_has_lost_records_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
