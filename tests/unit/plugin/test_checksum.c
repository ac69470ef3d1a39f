/* Checksums of rows, on both real backends. */
#include "fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/id.h"
#include "lib/base/limits.h"
#include "lib/plugin/store.h"

enum { ROWS = 400, TABLES = 2, CHECKSUM_SIZE = 4, SEED = 20261224 };

static const char *backend_name;
static const char *const table_names[TABLES] = {"jobs", "marks"};

struct place {
    struct loaded loaded;
    char *folder;
    struct store *store;
    uint32_t tables[TABLES];
    struct error err;
};

#define OK(place, expression)                                                                                          \
    do {                                                                                                               \
        if ((expression) != STATUS_OK)                                                                                 \
            fail_msg("%s: %s", #expression, (place)->err.message);                                                     \
    } while (0)

static void open_store(struct place *place, bool has_checksums)
{
    const struct plugin_component *backend = plugin_find(place->loaded.registry, CHRONOS_KIND_STORAGE, backend_name);
    const struct store_options options = {.role = CHRONOS_STORAGE_STATE,
                                          .directory = place->folder,
                                          .max_readers = 2,
                                          .is_cache = true,
                                          .has_checksums = has_checksums};
    store_close(place->store);
    OK(place, store_open(backend, "state", NULL, &clock_system, &options, &place->store, &place->err));
    for (int i = 0; i < TABLES; i++)
        OK(place, store_table(place->store, table_names[i], 0, &place->tables[i], &place->err));
}

static int setup(void **state)
{
    char fixture[32];
    struct place *place = calloc(1, sizeof *place);
    assert_non_null(place);
    snprintf(fixture, sizeof fixture, "storage_%s", backend_name);
    place->loaded = loaded_new(fixture);
    place->folder = folder_new();
    open_store(place, true);
    *state = place;
    return 0;
}

static int teardown(void **state)
{
    struct place *place = *state;
    store_close(place->store);
    loaded_free(&place->loaded);
    folder_free(place->folder);
    free(place);
    return 0;
}

/* --- rows that follow from their number --- */

struct row {
    uint32_t table;
    char key[16];
    size_t key_size, size;
    uint8_t *value;
};

static struct row row_of(uint32_t number)
{
    static uint8_t value[100000];
    static const size_t limits[] = {1, 9, 60, 600, 600, 600, 600, 5000, 5000, sizeof value};
    struct random random;
    random_seed(&random, SEED + number);
    struct row row = {.table = number % TABLES, .value = value};
    row.key_size = (size_t)snprintf(row.key, sizeof row.key, "row-%05u", number);
    row.size = random_below(&random, limits[random_below(&random, 10)]);
    for (size_t i = 0; i < row.size; i++)
        value[i] = (uint8_t)random_below(&random, 256);
    return row;
}

static void fill(struct place *place)
{
    struct store_txn txn;
    OK(place, store_begin(place->store, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &txn, &place->err));
    for (uint32_t i = 0; i < ROWS; i++) {
        struct row row = row_of(i);
        OK(place, store_put(&txn, place->tables[row.table], (struct bytes){row.key, row.key_size},
                            (struct bytes){row.value, row.size}, 0, &place->err));
    }
    OK(place, store_commit(&txn, &place->err));
}

/* `extra`: bytes that follow each value. */
static void expect_rows(struct place *place, size_t extra)
{
    struct store_txn txn;
    OK(place, store_begin(place->store, CHRONOS_TXN_READ, &txn, &place->err));
    for (uint32_t table = 0; table < TABLES; table++) {
        struct store_cursor cursor;
        struct bytes key, value;
        OK(place, store_cursor_open(&txn, place->tables[table], &cursor, &place->err));
        for (uint32_t i = table; i < ROWS; i += TABLES) {
            struct row row = row_of(i);
            OK(place, store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, (struct bytes){0}, &key, &value, &place->err));
            assert_int_equal(key.size, row.key_size);
            assert_memory_equal(key.data, row.key, row.key_size);
            assert_int_equal(value.size, row.size + extra);
            assert_memory_equal(value.data, row.value, row.size);
            OK(place,
               store_get(&txn, place->tables[table], (struct bytes){row.key, row.key_size}, &value, &place->err));
            assert_int_equal(value.size, row.size + extra);
            assert_memory_equal(value.data, row.value, row.size);
        }
        assert_int_equal(store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, (struct bytes){0}, &key, &value, &place->err),
                         STATUS_NOT_FOUND);
        store_cursor_close(&cursor);
    }
    store_abort(&txn);
}

static void test_values_come_back(void **state)
{
    struct place *place = *state;
    fill(place);
    expect_rows(place, 0);
    OK(place, store_sync(place->store, &place->err));
    open_store(place, true);
    expect_rows(place, 0);
    open_store(place, false);
    expect_rows(place, CHECKSUM_SIZE);
}

/* --- damage --- */

/* Changes one bit of the stored value or of its checksum, moves the row to a similar key or to the other table, or cuts
 * it. Returns the table that it is in, and changes the key. */
static uint32_t damage(struct place *place, struct store_txn *txn, struct random *random, struct row *row)
{
    static uint8_t stored[100000 + CHECKSUM_SIZE];
    struct bytes key = {row->key, row->key_size}, value;
    uint32_t table = row->table, way = (uint32_t)random_below(random, 5);
    OK(place, store_get(txn, place->tables[table], key, &value, &place->err));
    size_t size = value.size;
    memcpy(stored, value.data, size);
    OK(place, store_delete(txn, place->tables[table], key, &place->err));
    if (way == 0)
        stored[size - 1 - random_below(random, CHECKSUM_SIZE)] ^= (uint8_t)(1 << random_below(random, 8));
    else if (way == 1)
        row->key[0] ^= (char)(1 << random_below(random, 7));
    else if (way == 2)
        table = 1 - table;
    else if (way == 3)
        size = random_below(random, size);
    else
        stored[random_below(random, size)] ^= (uint8_t)(1 << random_below(random, 8));
    OK(place, store_put(txn, place->tables[table], key, (struct bytes){stored, size}, 0, &place->err));
    return table;
}

static void expect_damage(struct place *place, struct store_txn *txn, uint32_t table, const struct row *row)
{
    char named[128], hex[2 * sizeof row->key + 1] = "";
    struct bytes value = {NULL, 77};
    for (size_t i = 0; i < row->key_size; i++)
        snprintf(hex + 2 * i, 3, "%02x", (uint8_t)row->key[i]);
    snprintf(named, sizeof named, "table %s, key %s: the row does not match its checksum", table_names[table], hex);
    assert_int_equal(store_get(txn, place->tables[table], (struct bytes){row->key, row->key_size}, &value, &place->err),
                     STATUS_CORRUPT);
    assert_string_equal(place->err.message, named);
    assert_int_equal(value.size, 77);
}

/* A cursor names each damaged row and continues behind it. */
static uint32_t count_damaged(struct place *place, struct store_txn *txn, uint32_t table)
{
    struct store_cursor cursor;
    uint32_t count = 0;
    OK(place, store_cursor_open(txn, place->tables[table], &cursor, &place->err));
    for (;;) {
        struct bytes key = {0}, value;
        enum status status =
            store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, (struct bytes){0}, &key, &value, &place->err);
        if (status == STATUS_NOT_FOUND)
            break;
        assert_int_equal(status, STATUS_CORRUPT);
        assert_int_equal(key.size, 9);
        count++;
    }
    store_cursor_close(&cursor);
    return count;
}

static void test_damage_is_found(void **state)
{
    struct place *place = *state;
    struct random random;
    struct store_txn txn;
    struct row rows[ROWS];
    uint32_t tables[ROWS];
    random_seed(&random, SEED);
    fill(place);
    open_store(place, false);
    OK(place, store_begin(place->store, CHRONOS_TXN_WRITE, &txn, &place->err));
    for (uint32_t i = 0; i < ROWS; i++) {
        rows[i] = row_of(i);
        tables[i] = damage(place, &txn, &random, &rows[i]);
    }
    OK(place, store_commit(&txn, &place->err));
    open_store(place, true);
    OK(place, store_begin(place->store, CHRONOS_TXN_READ, &txn, &place->err));
    for (uint32_t i = 0; i < ROWS; i++)
        expect_damage(place, &txn, tables[i], &rows[i]);
    assert_int_equal(count_damaged(place, &txn, 0) + count_damaged(place, &txn, 1), ROWS);
    store_abort(&txn);
}

/* --- limits --- */

static void test_the_largest_value(void **state)
{
    struct place *place = *state;
    struct store_txn txn;
    uint8_t *big = calloc(1, STORE_VALUE_MIN);
    assert_non_null(big);
    struct bytes key = {big, STORE_KEY_MIN}, value = {big, STORE_VALUE_MIN};
    OK(place, store_begin(place->store, CHRONOS_TXN_WRITE, &txn, &place->err));
    OK(place, store_put(&txn, place->tables[0], key, value, 0, &place->err));
    OK(place, store_get(&txn, place->tables[0], key, &value, &place->err));
    assert_int_equal(value.size, STORE_VALUE_MIN);
    assert_int_equal(
        store_put(&txn, place->tables[0], key, (struct bytes){big, 1}, CHRONOS_PUT_NOOVERWRITE, &place->err),
        STATUS_EXISTS);
    assert_int_equal(store_put(&txn, 99, key, value, 0, &place->err), STATUS_MISUSE);
    store_abort(&txn);
    free(big);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_values_come_back),
        CASE(test_damage_is_found),
        CASE(test_the_largest_value),
    };
    backend_name = "lmdb";
    int failed = cmocka_run_group_tests_name("checksums on lmdb", tests, NULL, NULL);
    backend_name = "sqlite";
    return failed + cmocka_run_group_tests_name("checksums on sqlite", tests, NULL, NULL);
}
