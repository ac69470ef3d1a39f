/* The LMDB backend: damaged pages, readers of other processes that were killed, and a reader that commits overtake. */
#include "fixture.h"

#include <fcntl.h>
#include <lmdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "lib/plugin/store.h"

enum { ROWS = 400, ROW_SIZE = 200, PAGE_SIZE = 4096, EXIT_DATA = 65 };

struct place {
    struct loaded loaded;
    struct fake_clock fake;
    struct clock clock;
    char *folder, *file;
    struct store *store;
    uint32_t table;
    bool is_cache;
    struct error err;
};

static enum status try_open(struct place *place)
{
    const struct plugin_component *backend = plugin_find(place->loaded.registry, CHRONOS_KIND_STORAGE, "lmdb");
    const struct store_options options = {.role = CHRONOS_STORAGE_STATE,
                                          .directory = place->folder,
                                          .max_readers = 2,
                                          .max_map_bytes = 64 << 20,
                                          .is_cache = place->is_cache};
    enum status status = store_open(backend, "state", NULL, &place->clock, &options, &place->store, &place->err);
    return status == STATUS_OK ? store_table(place->store, "rows", 0, &place->table, &place->err) : status;
}

static void open_store(struct place *place)
{
    if (try_open(place) != STATUS_OK)
        fail_msg("%s", place->err.message);
}

static struct bytes key_of(uint32_t row, char out[16])
{
    return (struct bytes){out, (size_t)snprintf(out, 16, "row-%05u", row)};
}

static enum status write_rows(struct place *place, uint32_t first, uint32_t count, char fill)
{
    struct store_txn txn;
    char key[16], value[ROW_SIZE];
    memset(value, fill, sizeof value);
    enum status status = store_begin(place->store, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &txn, &place->err);
    if (status != STATUS_OK)
        return status;
    for (uint32_t i = first; i < first + count && status == STATUS_OK; i++)
        status = store_put(&txn, place->table, key_of(i, key), (struct bytes){value, sizeof value}, 0, &place->err);
    if (status == STATUS_OK)
        return store_commit(&txn, &place->err);
    store_abort(&txn);
    return status;
}

static int setup(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    place->loaded = loaded_new("storage_lmdb");
    place->clock = fake_clock_of(&place->fake);
    place->folder = folder_new();
    place->file = folder_path(place->folder, "data.mdb");
    open_store(place);
    assert_int_equal(write_rows(place, 0, ROWS, 'a'), STATUS_OK);
    *state = place;
    return 0;
}

static int teardown(void **state)
{
    struct place *place = *state;
    store_close(place->store);
    loaded_free(&place->loaded);
    folder_free(place->folder);
    free(place->file);
    free(place);
    return 0;
}

/* --- damage --- */

/* Returns OK, or the error that ended the cursor; *ret_rows is the number of rows read before. */
static enum status read_rows(struct place *place, uint32_t *ret_rows)
{
    struct store_txn txn;
    struct store_cursor cursor;
    struct bytes key, value;
    *ret_rows = 0;
    enum status status = store_begin(place->store, CHRONOS_TXN_READ, &txn, &place->err);
    if (status != STATUS_OK)
        return status;
    status = store_cursor_open(&txn, place->table, &cursor, &place->err);
    while (status == STATUS_OK) {
        status = store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, (struct bytes){0}, &key, &value, &place->err);
        *ret_rows += status == STATUS_OK;
    }
    store_cursor_close(&cursor);
    store_abort(&txn);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status read_row(struct place *place, uint32_t row)
{
    struct store_txn txn;
    struct bytes value;
    char key[16];
    assert_int_equal(store_begin(place->store, CHRONOS_TXN_READ, &txn, &place->err), STATUS_OK);
    enum status status = store_get(&txn, place->table, key_of(row, key), &value, &place->err);
    store_abort(&txn);
    return status;
}

static void zero_page(const struct place *place, off_t page)
{
    static const char zeros[PAGE_SIZE];
    int fd = open(place->file, O_WRONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, zeros, sizeof zeros, page * PAGE_SIZE), sizeof zeros);
    assert_int_equal(close(fd), 0);
}

/* The page that contains the row. */
static off_t page_of(const struct place *place, uint32_t row)
{
    struct buffer file;
    char key[16];
    buffer_init(&file, 64 << 20);
    struct error err;
    assert_int_equal(file_read(place->file, &file, &err), STATUS_OK);
    struct bytes wanted = key_of(row, key);
    const char *found = memmem(file.data, file.size, wanted.data, wanted.size);
    assert_non_null(found);
    off_t page = (found - (const char *)file.data) / PAGE_SIZE;
    buffer_deinit(&file);
    return page;
}

static void test_a_read_says_corrupt(void **state)
{
    struct place *place = *state;
    static struct caught_log caught;
    uint32_t rows;
    zero_page(place, page_of(place, ROWS / 2)); /* while the store is open, which reads through a mapping */
    log_catch(&caught);
    assert_int_equal(read_rows(place, &rows), STATUS_CORRUPT);
    assert_in_range(rows, 1, ROWS / 2);
    assert_non_null(
        strstr(place->err.message, "data.mdb is damaged: see docs/operation/troubleshooting.md#damaged-data"));
    assert_int_equal(read_rows(place, &rows), STATUS_CORRUPT);
    assert_int_equal(read_row(place, ROWS / 2), STATUS_CORRUPT);
    assert_int_equal(read_row(place, 1), STATUS_OK);
    assert_int_equal(read_row(place, ROWS - 1), STATUS_OK);
    const char *said = strstr(log_caught(&caught), place->file);
    assert_non_null(said);
    assert_null(strstr(said + 1, place->file)); /* logged only once */
    log_release(&caught);
}

/* Whichever page is zeroed, opening and reading return an error or data, and never crash. */
static void test_every_page(void **state)
{
    struct place *place = *state;
    struct buffer sound;
    struct error err;
    unsigned corrupt = 0;
    store_close(place->store);
    buffer_init(&sound, 64 << 20);
    assert_int_equal(file_read(place->file, &sound, &err), STATUS_OK);
    for (size_t page = 2; page < sound.size / PAGE_SIZE; page++) {
        int status;
        zero_page(place, (off_t)page);
        pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0) {
            uint32_t rows;
            log_setup(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, open("/dev/null", O_WRONLY | O_CLOEXEC));
            if (try_open(place) != STATUS_OK)
                _exit(place->err.code == STATUS_CORRUPT ? 1 : 2);
            enum status read = read_rows(place, &rows);
            _exit(read == STATUS_OK && rows == ROWS ? 0 : read == STATUS_CORRUPT ? 1 : 2);
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        if (!WIFEXITED(status) || WEXITSTATUS(status) == 2)
            fail_msg("page %zu of zeros: the process ended with %#x", page, (unsigned)status);
        corrupt += WEXITSTATUS(status) == 1;
        assert_int_equal(file_write_atomic(place->file, sound.data, sound.size, 0600, &err), STATUS_OK);
    }
    buffer_deinit(&sound);
    assert_true(corrupt > ROWS * ROW_SIZE / PAGE_SIZE); /* every used page was damaged once */
    open_store(place);
}

/* Deletes rows around a damaged page, in another process; returns its exit code. */
static int write_on_damage(struct place *place)
{
    uint32_t row = ROWS / 2;
    int status;
    off_t page = page_of(place, row);
    while (page_of(place, row - 1) == page)
        row--;
    zero_page(place, page);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        struct store_txn txn;
        uint64_t count;
        char key[16];
        enum status answered = store_begin(place->store, CHRONOS_TXN_WRITE, &txn, &place->err);
        if (answered == STATUS_OK)
            answered =
                store_delete_range(&txn, place->table, key_of(row - 2, key), (struct bytes){0}, 4, &count, &place->err);
        _exit(answered == STATUS_OK ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* liblmdb holds the writer's lock and an incomplete change, so the process must end. */
static void test_a_write_ends_the_process(void **state)
{
    struct place *place = *state;
    static struct caught_log caught;
    log_catch(&caught);
    assert_int_equal(write_on_damage(place), EXIT_DATA);
    assert_non_null(strstr(log_caught(&caught), place->file));
    assert_non_null(
        strstr(log_caught(&caught), "the process ends; see docs/operation/troubleshooting.md#damaged-data"));
    log_release(&caught);
}

enum { TOLD = 42 };

static void on_damage(void *arg, const struct error *err)
{
    (void)arg;
    _exit(err->code == STATUS_CORRUPT && strstr(err->message, "data.mdb is damaged") != NULL ? TOLD : 1);
}

/* The host makes a cache anew, if it learns of the damage. */
static void test_a_write_to_a_cache(void **state)
{
    struct place *place = *state;
    static struct caught_log caught;
    store_close(place->store);
    place->is_cache = true;
    open_store(place);
    store_on_damage(place->store, on_damage, NULL);
    log_catch(&caught);
    assert_int_equal(write_on_damage(place), TOLD);
    log_release(&caught);
}

/* --- readers --- */

/* Another process reads the store, like mdb_copy, and is killed. */
static void leave_reader(const struct place *place)
{
    int ready[2], status;
    char byte;
    assert_int_equal(pipe(ready), 0);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        MDB_env *env;
        MDB_txn *txn;
        bool reads = mdb_env_create(&env) == 0 && mdb_env_open(env, place->folder, MDB_RDONLY, 0) == 0 &&
                     mdb_txn_begin(env, NULL, MDB_RDONLY, &txn) == 0;
        if (!reads || write(ready[1], "r", 1) != 1)
            _exit(1);
        for (;;)
            pause();
    }
    close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(waitpid(child, &status, 0), child);
}

/* The growth of the file while the same rows are written again and again. */
static off_t growth(struct place *place)
{
    struct stat before, after;
    assert_int_equal(stat(place->file, &before), 0);
    for (int i = 0; i < 50; i++)
        assert_int_equal(write_rows(place, 0, ROWS, (char)('a' + i % 26)), STATUS_OK);
    assert_int_equal(stat(place->file, &after), 0);
    return after.st_size - before.st_size;
}

static void test_a_killed_reader(void **state)
{
    struct place *place = *state;
    static struct caught_log caught;
    (void)growth(place);
    assert_int_equal(growth(place), 0);
    leave_reader(place);
    assert_true(growth(place) > 50 * ROWS * ROW_SIZE);
    log_catch(&caught);
    place->fake.monotonic_ns += UINT64_C(10000000000);
    assert_int_equal(growth(place), 0);
    assert_non_null(strstr(log_caught(&caught), "reader slots freed that killed processes held: 1"));
    log_release(&caught);
}

/* --- a reader that commits overtake --- */

/* A protected page stops a thread inside liblmdb: the reader when it copies the header, and the writer when it
 * publishes its commit in lock.mdb. Each continues when the other one sends it a byte. */
static struct {
    char *header, *locks;
    int to_reader[2], to_writer[2];
    char seen[2]; /* by two READ transactions, one after the other */
} race;

static void hand_over(int to, int from)
{
    char byte = 0;
    if (write(to, &byte, 1) != 1 || read(from, &byte, 1) != 1)
        abort();
}

static void on_protected_page(int number, siginfo_t *info, void *context)
{
    (void)number;
    (void)context;
    const uintptr_t offset = (uintptr_t)info->si_addr - (uintptr_t)race.locks;
    if (offset < PAGE_SIZE) {
        (void)mprotect(race.locks, PAGE_SIZE, PROT_READ | PROT_WRITE);
        hand_over(race.to_reader[1], race.to_writer[0]);
    } else {
        (void)mprotect(race.header, (size_t)2 * PAGE_SIZE, PROT_READ);
        hand_over(race.to_writer[1], race.to_reader[0]);
    }
}

static char *mapping_of(const char *name)
{
    FILE *maps = fopen("/proc/self/maps", "re");
    char line[4096];
    void *start = NULL;
    assert_non_null(maps);
    while (start == NULL && fgets(line, sizeof line, maps) != NULL) {
        if (strstr(line, name) != NULL)
            assert_int_equal(sscanf(line, "%p", &start), 1);
    }
    (void)fclose(maps);
    assert_non_null(start);
    return start;
}

/* Returns the letter of the first row, or 0. */
static char read_letter(const struct place *place)
{
    struct store_txn txn;
    struct error err = {0};
    struct bytes value;
    char key[16];
    char letter = 0;
    if (store_begin(place->store, CHRONOS_TXN_READ, &txn, &err) != STATUS_OK)
        return 0;
    if (store_get(&txn, place->table, key_of(0, key), &value, &err) == STATUS_OK)
        memcpy(&letter, value.data, 1);
    store_abort(&txn);
    return letter;
}

static void *read_twice(void *place)
{
    race.seen[0] = read_letter(place);
    race.seen[1] = read_letter(place);
    if (write(race.to_writer[1], "", 1) != 1)
        abort();
    return NULL;
}

static void test_a_reader_that_commits_overtake(void **state)
{
    struct place *place = *state;
    const struct sigaction action = {.sa_sigaction = on_protected_page, .sa_flags = SA_SIGINFO};
    struct sigaction before;
    struct store_txn txn;
    pthread_t reader;
    char key[16];
    char byte;
    race.header = mapping_of("/data.mdb");
    race.locks = mapping_of("/lock.mdb");
    assert_int_equal(pipe(race.to_reader), 0);
    assert_int_equal(pipe(race.to_writer), 0);
    assert_int_equal(sigaction(SIGSEGV, &action, &before), 0);

    assert_int_equal(mprotect(race.header, (size_t)2 * PAGE_SIZE, PROT_NONE), 0);
    assert_int_equal(pthread_create(&reader, NULL, read_twice, place), 0);
    assert_int_equal(read(race.to_writer[0], &byte, 1), 1);
    assert_int_equal(write_rows(place, 0, 1, 'b'), STATUS_OK);

    assert_int_equal(store_begin(place->store, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &txn, &place->err), STATUS_OK);
    assert_int_equal(store_put(&txn, place->table, key_of(0, key), (struct bytes){"c", 1}, 0, &place->err), STATUS_OK);
    assert_int_equal(mprotect(race.locks, PAGE_SIZE, PROT_READ), 0);
    assert_int_equal(store_commit(&txn, &place->err), STATUS_OK);

    assert_int_equal(pthread_join(reader, NULL), 0);
    assert_int_equal(sigaction(SIGSEGV, &before, NULL), 0);
    assert_int_equal(race.seen[0], 'b');
    assert_int_equal(race.seen[1], 'b');
    for (int end = 0; end < 2; end++) {
        (void)close(race.to_reader[end]);
        (void)close(race.to_writer[end]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_read_says_corrupt, setup, teardown),
        cmocka_unit_test_setup_teardown(test_every_page, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_write_ends_the_process, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_write_to_a_cache, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_killed_reader, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_reader_that_commits_overtake, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
