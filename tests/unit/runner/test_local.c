/* The local store and its writer. */
#include "fixture.h"

#include <pthread.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "node/runner/output/journal.h"
#include "node/runner/output_files.h"

struct fixture {
    char directory[256];
    struct local_store *local;
    struct local_writer *writer;
    struct capture_budget budget;
    struct id_source ids;
    atomic_bool stopped;
    struct clock clock; /* of the writer */
};

static void open_store(struct fixture *f, const char *options_text)
{
    cJSON *options = NULL;
    if (options_text != NULL)
        OK(json_parse(options_text, strlen(options_text), &options, &failure));
    OK(local_store_open(backend(), options, &clock_system, f->directory, &f->local, &failure));
    cJSON_Delete(options);
}

static void on_stopped(void *arg)
{
    atomic_store(&((struct fixture *)arg)->stopped, true);
}

static void start_writer(struct fixture *f, int64_t retention_ms)
{
    struct local_writer_config config = {.local = f->local,
                                         .clock = &f->clock,
                                         .output_retention_ms = retention_ms,
                                         .stopped = on_stopped,
                                         .stopped_arg = f};
    OK(local_writer_start(&config, &f->writer, &failure));
}

/* When the writer has ended, everything that it got is written. */
static void stop_writer(struct fixture *f)
{
    local_writer_free(f->writer);
    f->writer = NULL;
    assert_true(atomic_load(&f->stopped));
}

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);
    assert_non_null(f);
    temporary_directory(f->directory);
    f->budget.limit_bytes = 64 << 20;
    id_source_init(&f->ids, 5);
    f->clock = clock_system;
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    local_writer_free(f->writer);
    local_store_close(f->local);
    assert_int_equal(atomic_load(&f->budget.kept_bytes), 0); /* no capture has a reference left */
    remove_directory(f->directory);
    free(f);
    return 0;
}

static void put_output(struct fixture *f, const struct local_key *key, size_t size, char fill)
{
    struct capture *capture;
    char *data = malloc(size);
    assert_non_null(data);
    memset(data, fill, size);
    OK(capture_new(&f->budget, size, 16, &capture, &failure));
    OK(capture_append(capture, 0, 0, data, size));
    capture_close(capture);
    local_writer_put_output(f->writer, key, capture);
    capture_unref(capture);
    free(data);
}

static enum status stored_size(struct fixture *f, const struct local_key *key, uint64_t *ret)
{
    struct buffer out;
    buffer_init(&out, 64 << 20);
    enum status status = local_read_output(f->local, key, 0, 64 << 20, &out, ret, &failure);
    if (status == STATUS_OK)
        assert_int_equal(out.size, *ret);
    buffer_deinit(&out);
    return status;
}

struct collected {
    uint32_t count, damaged;
    struct local_key last;
    uint32_t stop_at;
};

static bool collect(void *arg, const struct local_key *key, struct bytes command)
{
    struct collected *collected = arg;
    collected->count++;
    collected->damaged += command.size == 0;
    collected->last = *key;
    return collected->count != collected->stop_at;
}

static void put_outbox(struct fixture *f, const struct local_key *key, const char *command)
{
    struct buffer row, rows;
    buffer_init(&row, 1000);
    buffer_init(&rows, 1000);
    local_outbox_row((struct bytes){command, strlen(command)}, &row);
    buffer_append(&rows, key->bytes, sizeof key->bytes);
    put_blob(&rows, row.data, row.size);
    local_writer_put_outbox(f->writer, &rows);
    assert_int_equal(rows.size, 0);
    buffer_deinit(&row);
    buffer_deinit(&rows);
}

static struct local_key new_key(struct fixture *f, int64_t at_ms)
{
    struct id id = id_next(&f->ids, at_ms);
    return local_key(&id, 1);
}

static void test_outbox(void **state)
{
    struct fixture *f = *state;
    const struct local_key none = {{0}};
    struct local_key keys[5];
    struct buffer gone;
    struct collected collected = {0};
    open_store(f, NULL);
    start_writer(f, 0);
    for (int i = 0; i < 5; i++) {
        keys[i] = new_key(f, 1000 + i);
        put_outbox(f, &keys[i], "a command");
    }
    buffer_init(&gone, 1000);
    buffer_append(&gone, keys[1].bytes, sizeof keys[1].bytes);
    buffer_append(&gone, keys[4].bytes, sizeof keys[4].bytes);
    local_writer_delete_outbox(f->writer, &gone);
    buffer_append(&gone, keys[1].bytes, sizeof keys[1].bytes);
    local_writer_delete_outbox(f->writer, &gone); /* deleting twice is harmless */
    stop_writer(f);
    OK(local_read_outbox(f->local, &none, collect, &collected, &failure));
    assert_int_equal(collected.count, 3);
    assert_int_equal(collected.damaged, 0);
    assert_memory_equal(&collected.last, &keys[3], sizeof keys[3]);
    collected = (struct collected){.stop_at = 1};
    OK(local_read_outbox(f->local, &keys[0], collect, &collected, &failure)); /* continues after that key */
    assert_int_equal(collected.count, 1);
    assert_memory_equal(&collected.last, &keys[2], sizeof keys[2]);
    buffer_deinit(&gone);
}

static void test_damaged_rows_have_no_command(void **state)
{
    struct fixture *f = *state;
    const struct local_key none = {{0}};
    struct collected collected = {0};
    struct store_txn txn;
    struct buffer row;
    open_store(f, NULL);
    buffer_init(&row, 1000);
    local_outbox_row((struct bytes){"a command", 9}, &row);
    OK(local_begin(f->local, false, &txn, &failure));
    for (size_t i = 0; i < row.size; i++) { /* each byte once */
        struct local_key key = new_key(f, 1000);
        row.data[i] ^= 0x40;
        OK(local_put_outbox(f->local, &txn, (struct bytes){key.bytes, sizeof key.bytes}, buffer_bytes(&row), &failure));
        row.data[i] ^= 0x40;
    }
    for (size_t size = 0; size < row.size; size++) { /* cut at every position */
        struct local_key key = new_key(f, 1000);
        OK(local_put_outbox(f->local, &txn, (struct bytes){key.bytes, sizeof key.bytes}, (struct bytes){row.data, size},
                            &failure));
    }
    OK(store_commit(&txn, &failure));
    OK(local_read_outbox(f->local, &none, collect, &collected, &failure));
    assert_int_equal(collected.count, 2 * row.size);
    assert_int_equal(collected.damaged, 2 * row.size);
    buffer_deinit(&row);
}

static void test_output_and_retention(void **state)
{
    enum { OLD = 300 };
    struct fixture *f = *state;
    int64_t now_ms = clock_system.wall_ms(NULL), hour_ms = 3600 * 1000;
    struct local_key old[OLD], fresh;
    uint64_t size = 0;
    open_store(f, NULL);
    start_writer(f, 0);
    for (int i = 0; i < OLD; i++) {
        old[i] = new_key(f, now_ms - 2 * hour_ms);
        put_output(f, &old[i], 100, 'o');
    }
    fresh = new_key(f, now_ms);
    put_output(f, &fresh, LOCAL_CHUNK_SIZE * 2 + 1, 'f');
    stop_writer(f);
    OK(stored_size(f, &fresh, &size));
    assert_int_equal(size, LOCAL_CHUNK_SIZE * 2 + 1);
    OK(stored_size(f, &old[0], &size));
    OK(stored_size(f, &old[OLD - 1], &size));

    start_writer(f, hour_ms); /* deletes old output at the start, in several transactions */
    uint64_t until = uv_hrtime() + UINT64_C(20000000000);
    while (stored_size(f, &old[OLD - 1], &size) != STATUS_NOT_FOUND)
        assert_true(uv_hrtime() < until);
    for (int i = 0; i < OLD; i++)
        assert_int_equal(stored_size(f, &old[i], &size), STATUS_NOT_FOUND);
    OK(stored_size(f, &fresh, &size));
    stop_writer(f);
}

static void test_damaged_output(void **state)
{
    struct fixture *f = *state;
    struct local_key key = new_key(f, 1000);
    struct store_txn txn;
    struct bytes kept = {"0123456789", 10};
    struct buffer out;
    uint64_t size;
    open_store(f, NULL);
    buffer_init(&out, 1000);
    OK(local_begin(f->local, false, &txn, &failure));
    OK(local_put_output(f->local, &txn, &key, kept, 5, &failure)); /* more bytes kept than there were in all */
    OK(store_commit(&txn, &failure));
    assert_int_equal(local_read_output(f->local, &key, 0, 10, &out, &size, &failure), STATUS_CORRUPT);
    OK(local_begin(f->local, false, &txn, &failure));
    OK(local_put_output(f->local, &txn, &key, (struct bytes){kept.data, 4}, 4, &failure));
    OK(store_commit(&txn, &failure));
    OK(local_read_output(f->local, &key, 0, 10, &out, &size, &failure));
    assert_int_equal(size, 4);
    buffer_deinit(&out);
}

static void test_full_disk(void **state)
{
    struct fixture *f = *state;
    enum { OUTPUTS = 200 };
    struct local_key big[OUTPUTS], small = new_key(f, 2001);
    const struct local_key none = {{0}};
    struct collected collected = {0};
    uint64_t size;
    open_store(f, "{\"map_size\":\"1MiB\"}");
    start_writer(f, 0);
    put_outbox(f, &small, "a command");
    for (int i = 0; i < OUTPUTS; i++) { /* too much for the store, and each too small for a file; the outbox row fits */
        big[i] = new_key(f, 2000);
        put_output(f, &big[i], OUTPUT_FILE_BYTES_MIN - 1, 'b');
    }
    uint64_t until = uv_hrtime() + UINT64_C(20000000000);
    while (local_writer_takes_output(f->writer, 0))
        assert_true(uv_hrtime() < until);
    stop_writer(f);
    /* The thread decides which outputs share a transaction, and a small one can fit after a large one has failed. */
    int dropped = 0;
    for (int i = 0; i < OUTPUTS; i++) {
        const enum status status = stored_size(f, &big[i], &size);
        if (status == STATUS_NOT_FOUND) {
            dropped++;
            continue;
        }
        OK(status);
        assert_int_equal(size, OUTPUT_FILE_BYTES_MIN - 1);
    }
    assert_true(dropped > 0);
    OK(local_read_outbox(f->local, &none, collect, &collected, &failure));
    assert_int_equal(collected.count, 1);
}

static void test_output_on_its_way(void **state)
{
    struct fixture *f = *state;
    struct local_key key = new_key(f, 1000), other = new_key(f, 1001);
    uint64_t size = 0;
    open_store(f, NULL);
    start_writer(f, 0);
    for (int i = 0; i < 200; i++) {
        put_output(f, &key, 100000, 'w');
        struct capture *capture = local_writer_find_output(f->writer, &key, false);
        if (capture == NULL) /* written already, and found in the store */
            OK(stored_size(f, &key, &size));
        capture_unref(capture);
        assert_null(local_writer_find_output(f->writer, &other, true));
    }
    stop_writer(f);
    OK(stored_size(f, &key, &size));
    assert_int_equal(size, 100000);
}

/* How often the other threads have begun to wait. -1: one of them is not waiting. */
static long count_waits(void)
{
    glob_t threads;
    long count = 0;
    assert_int_equal(glob("/proc/self/task/*/status", 0, NULL, &threads), 0);
    for (size_t i = 0; i < threads.gl_pathc && count >= 0; i++) {
        static const char waits[] = "\nvoluntary_ctxt_switches:";
        struct buffer status;
        if (atoi(threads.gl_pathv[i] + strlen("/proc/self/task/")) == getpid())
            continue;
        buffer_init(&status, 1 << 16);
        OK(file_read(threads.gl_pathv[i], &status, &failure));
        const char *number = strstr(status.data, waits);
        assert_non_null(number);
        count = strstr(status.data, "State:\tS") != NULL ? count + atol(number + strlen(waits)) : -1;
        buffer_deinit(&status);
    }
    globfree(&threads);
    return count;
}

/* A thread that spins or polls is never in the same wait at two looks. */
static void assert_sleeps(void)
{
    const struct timespec between_looks = {.tv_nsec = 50000000};
    const uint64_t until = uv_hrtime() + UINT64_C(20000000000);
    for (long before = -1, count; (count = count_waits()) < 0 || count != before; before = count) {
        assert_true(uv_hrtime() < until);
        assert_int_equal(nanosleep(&between_looks, NULL), 0);
    }
}

static void test_sleeps_without_retention(void **state)
{
    struct fixture *f = *state;
    open_store(f, NULL);
    start_writer(f, 0);
    assert_sleeps();
    stop_writer(f);
}

static void test_sleeps_when_the_store_broke(void **state)
{
    enum { OLD = 3000 }; /* a sweep of many transactions, which is still running when the store fails */
    struct fixture *f = *state;
    int64_t now_ms = clock_system.wall_ms(NULL), hour_ms = 3600 * 1000;
    struct store_txn txn;
    struct buffer cut_short;
    open_store(f, NULL);
    OK(local_begin(f->local, false, &txn, &failure));
    for (int i = 0; i < OLD; i++) {
        struct local_key old = new_key(f, now_ms - 2 * hour_ms);
        OK(local_put_output(f->local, &txn, &old, (struct bytes){"o", 1}, 1, &failure));
    }
    OK(store_commit(&txn, &failure));
    start_writer(f, hour_ms);
    buffer_init(&cut_short, 1000);
    buffer_append(&cut_short, "no row", 6);
    local_writer_put_outbox(f->writer, &cut_short);
    uint64_t until = uv_hrtime() + UINT64_C(20000000000);
    while (local_writer_takes_output(f->writer, 0))
        assert_true(uv_hrtime() < until);
    assert_sleeps();
    stop_writer(f);
    buffer_deinit(&cut_short);
}

/* --- marks without text --- */

static _Atomic uint64_t still_ns;

static uint64_t read_still_ns(void *arg)
{
    (void)arg;
    return atomic_load(&still_ns);
}

/* Starts a writer whose monotonic clock moves only in pass_seconds. */
static void start_still_writer(struct fixture *f)
{
    atomic_store(&still_ns, 1);
    f->clock.monotonic_ns = read_still_ns;
    open_store(f, NULL);
    start_writer(f, 0);
}

static void pass_seconds(struct fixture *f, uint64_t seconds)
{
    atomic_fetch_add(&still_ns, seconds * UINT64_C(1000000000));
    local_writer_sweep(f->writer, NULL); /* only wakes the thread */
}

static struct local_key put_marks(struct fixture *f)
{
    const struct local_key key = new_key(f, 1000);
    struct capture *capture;
    OK(capture_new(&f->budget, 100, 16, &capture, &failure));
    OK(capture_append(capture, 1000, 1, "done\n", 5));
    capture_close(capture);
    local_writer_put_marks(f->writer, &key, capture);
    capture_unref(capture);
    return key;
}

static bool has_stored_marks(struct fixture *f, const struct local_key *key)
{
    struct buffer marks;
    buffer_init(&marks, 1000);
    const enum status status = local_read_marks(f->local, key, &marks, &failure);
    buffer_deinit(&marks);
    return status == STATUS_OK;
}

static void await_commits(struct fixture *f, uint64_t count)
{
    const uint64_t until = uv_hrtime() + UINT64_C(20000000000);
    while (local_writer_commits(f->writer) < count)
        assert_true(uv_hrtime() < until);
    assert_sleeps();
    assert_int_equal(local_writer_commits(f->writer), count);
}

static void test_marks_wait_for_the_sync(void **state)
{
    struct fixture *f = *state;
    start_still_writer(f);
    const struct local_key first = put_marks(f);
    pass_seconds(f, 29);
    const struct local_key second = put_marks(f);
    await_commits(f, 0);
    struct capture *waiting = local_writer_find_output(f->writer, &first, true);
    assert_non_null(waiting);
    capture_unref(waiting);

    pass_seconds(f, 1);
    await_commits(f, 1);
    assert_true(has_stored_marks(f, &first));
    assert_true(has_stored_marks(f, &second));

    /* The marks of a rare run do not wait, because a sync is overdue. */
    pass_seconds(f, 60);
    const struct local_key rare = put_marks(f);
    await_commits(f, 2);
    assert_true(has_stored_marks(f, &rare));
}

static void test_marks_join_other_writes(void **state)
{
    struct fixture *f = *state;
    start_still_writer(f);
    const struct local_key before_report = put_marks(f);
    put_outbox(f, &before_report, "report");
    await_commits(f, 1);
    assert_true(has_stored_marks(f, &before_report));

    const struct local_key before_stop = put_marks(f);
    stop_writer(f);
    assert_true(has_stored_marks(f, &before_stop));
}

static void test_many_marks_do_not_wait(void **state)
{
    enum { HELD_MAX = 64 };
    struct fixture *f = *state;
    start_still_writer(f);
    for (int i = 0; i < HELD_MAX - 1; i++)
        (void)put_marks(f);
    await_commits(f, 0);

    const struct local_key last = put_marks(f);
    await_commits(f, 1);
    assert_true(has_stored_marks(f, &last));
}

/* --- the journal --- */

enum { SHORT_SIZE = 9000 };

struct journal_path {
    char text[300];
};

static struct journal_path journal_of(const struct fixture *f)
{
    struct journal_path path;
    (void)snprintf(path.text, sizeof path.text, "%s/" OUTPUT_FILES_FOLDER "/" OUTPUT_JOURNAL_FILE, f->directory);
    return path;
}

static off_t journal_size(const struct fixture *f)
{
    struct stat facts;
    return stat(journal_of(f).text, &facts) == 0 ? facts.st_size : -1;
}

/* Returns the key of a new output when the journal has it. */
static struct local_key put_journaled(struct fixture *f, char fill)
{
    const struct local_key key = new_key(f, 1000);
    const off_t before = journal_size(f);
    put_output(f, &key, SHORT_SIZE, fill);

    const uint64_t until = uv_hrtime() + UINT64_C(20000000000);
    while (journal_size(f) < before + SHORT_SIZE)
        assert_true(uv_hrtime() < until);
    return key;
}

static void expect_stored(struct fixture *f, const struct local_key *key, char fill)
{
    char expected[SHORT_SIZE];
    auto_buffer struct buffer text = {.limit = 2 * sizeof expected};
    struct stored_sizes sizes;
    OK(local_read_kept_part(f->local, key, 0, text.limit, &text, &sizes, &failure));
    assert_int_equal(sizes.written, SHORT_SIZE);
    assert_int_equal(text.size, SHORT_SIZE);
    memset(expected, fill, sizeof expected);
    assert_memory_equal(text.data, expected, sizeof expected);
    assert_true(has_stored_marks(f, key));
}

static void test_short_output_waits_for_the_sync(void **state)
{
    struct fixture *f = *state;
    start_still_writer(f);
    const struct local_key first = put_journaled(f, 'a'), second = put_journaled(f, 'b');
    await_commits(f, 0);
    assert_in_range(journal_size(f), 2 * SHORT_SIZE, 3 * SHORT_SIZE - 1);

    pass_seconds(f, 30);
    await_commits(f, 1);
    expect_stored(f, &first, 'a');
    expect_stored(f, &second, 'b');
    assert_int_equal(journal_size(f), -1);
}

static void test_a_start_stores_the_journal(void **state)
{
    struct fixture *f = *state;
    start_still_writer(f);
    const struct local_key first = put_journaled(f, 'a');
    (void)put_marks(f);
    const struct local_key second = put_journaled(f, 'b'), torn = put_journaled(f, 'c');
    await_commits(f, 0);

    /* A crash leaves an empty store, and the journal with an incomplete record. */
    struct fixture crashed = *f;
    temporary_directory(crashed.directory);
    open_store(&crashed, NULL);
    local_store_close(crashed.local);
    assert_int_equal(truncate(journal_of(f).text, journal_size(f) - 1), 0);
    assert_int_equal(rename(journal_of(f).text, journal_of(&crashed).text), 0);

    uint64_t size;
    open_store(&crashed, NULL);
    expect_stored(&crashed, &first, 'a');
    expect_stored(&crashed, &second, 'b');
    assert_int_equal(stored_size(&crashed, &torn, &size), STATUS_NOT_FOUND);
    assert_int_equal(journal_size(&crashed), -1);
    local_store_close(crashed.local);
    remove_directory(crashed.directory);
}

static void test_output_is_committed_if_the_journal_fails(void **state)
{
    struct fixture *f = *state;
    start_still_writer(f);
    assert_int_equal(mkdir(journal_of(f).text, 0700), 0);

    const struct local_key key = new_key(f, 1000);
    put_output(f, &key, SHORT_SIZE, 'a');
    await_commits(f, 1);
    expect_stored(f, &key, 'a');
}

static bool has_record(const void *journal, size_t size)
{
    struct reader reader = reader_of(journal, size);
    struct journal_record record;
    return output_journal_take(&reader, &record);
}

static void test_damaged_records_end_the_journal(void **state)
{
    const struct journal_record record = {.key = new_key(*state, 1000), .total = 4, .text = {"text", 4}};
    auto_buffer struct buffer journal = {.limit = 1000};
    output_journal_encode(&record, &journal);
    assert_true(has_record(journal.data, journal.size));

    for (size_t i = 0; i < journal.size; i++) {
        assert_false(has_record(journal.data, i));
        journal.data[i] ^= 0x40;
        assert_false(has_record(journal.data, journal.size));
        journal.data[i] ^= 0x40;
    }
    memset(journal.data, 0, journal.size); /* as after a power cut */
    assert_false(has_record(journal.data, journal.size));
}

static void test_no_more_than_a_part_of_the_disk(void **state)
{
    struct fixture *f = *state;
    open_store(f, NULL);
    start_writer(f, 0);
    int64_t free_bytes = local_free_bytes(f->local);
    assert_true(free_bytes > 0);
    assert_true(local_writer_takes_output(f->writer, 0));
    assert_true(local_writer_takes_output(f->writer, (size_t)free_bytes / 64));
    /* written twice, it would need all the space */
    assert_false(local_writer_takes_output(f->writer, (size_t)free_bytes / 2));
    assert_false(local_writer_takes_output(f->writer, (size_t)free_bytes));
    assert_true(local_writer_takes_output(f->writer, 0)); /* the size was the reason, not the store */
    stop_writer(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_outbox, setup, teardown),
        cmocka_unit_test_setup_teardown(test_damaged_rows_have_no_command, setup, teardown),
        cmocka_unit_test_setup_teardown(test_output_and_retention, setup, teardown),
        cmocka_unit_test_setup_teardown(test_damaged_output, setup, teardown),
        cmocka_unit_test_setup_teardown(test_full_disk, setup, teardown),
        cmocka_unit_test_setup_teardown(test_output_on_its_way, setup, teardown),
        cmocka_unit_test_setup_teardown(test_sleeps_without_retention, setup, teardown),
        cmocka_unit_test_setup_teardown(test_sleeps_when_the_store_broke, setup, teardown),
        cmocka_unit_test_setup_teardown(test_marks_wait_for_the_sync, setup, teardown),
        cmocka_unit_test_setup_teardown(test_marks_join_other_writes, setup, teardown),
        cmocka_unit_test_setup_teardown(test_many_marks_do_not_wait, setup, teardown),
        cmocka_unit_test_setup_teardown(test_short_output_waits_for_the_sync, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_start_stores_the_journal, setup, teardown),
        cmocka_unit_test_setup_teardown(test_output_is_committed_if_the_journal_fails, setup, teardown),
        cmocka_unit_test_setup_teardown(test_damaged_records_end_the_journal, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_more_than_a_part_of_the_disk, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
