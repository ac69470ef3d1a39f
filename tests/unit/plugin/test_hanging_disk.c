/* Between commits, a reader of either backend writes to no mapped file, because such a write waits for a disk that
 * hangs. The test protects the mapping, so a write ends it with SIGSEGV. */
#include "fixture.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "lib/plugin/store.h"

struct backend {
    const char *name, *plugin, *shared_file;
};

struct place {
    const struct backend *backend;
    struct store *store;
    uint32_t table;
    struct error err;
};

static const struct bytes key = {"key", 3};

static void protect(const struct place *place, int protection)
{
    FILE *maps = fopen("/proc/self/maps", "re");
    char line[4096];
    int found = 0;
    assert_non_null(maps);
    while (fgets(line, sizeof line, maps) != NULL) {
        void *start = NULL;
        void *end = NULL;
        if (strstr(line, place->backend->shared_file) == NULL)
            continue;
        assert_int_equal(sscanf(line, "%p-%p", &start, &end), 2);
        assert_int_equal(mprotect(start, (uintptr_t)end - (uintptr_t)start, protection), 0);
        found++;
    }
    (void)fclose(maps);
    assert_true(found > 0);
}

static void write_letter(struct place *place, char letter)
{
    struct store_txn txn;
    assert_int_equal(store_begin(place->store, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &txn, &place->err), STATUS_OK);
    assert_int_equal(store_put(&txn, place->table, key, (struct bytes){&letter, 1}, 0, &place->err), STATUS_OK);
    assert_int_equal(store_commit(&txn, &place->err), STATUS_OK);
}

/* Uses both readers of the store at once. */
static void read_letter(struct place *place, char letter)
{
    struct store_txn txns[2];
    for (int i = 0; i < 2; i++) {
        struct bytes value;
        assert_int_equal(store_begin(place->store, CHRONOS_TXN_READ, &txns[i], &place->err), STATUS_OK);
        assert_int_equal(store_get(&txns[i], place->table, key, &value, &place->err), STATUS_OK);
        assert_memory_equal(value.data, &letter, 1);
    }
    store_abort(&txns[0]);
    store_abort(&txns[1]);
}

static void read_without_a_write(struct place *place, char letter)
{
    protect(place, PROT_READ);
    read_letter(place, letter);
    read_letter(place, letter);
    protect(place, PROT_READ | PROT_WRITE);
}

static void read_after_commits(struct place *place)
{
    write_letter(place, 'a');
    read_letter(place, 'a');

    write_letter(place, 'b');
    read_without_a_write(place, 'b');

    struct store_txn overtaken;
    assert_int_equal(store_begin(place->store, CHRONOS_TXN_READ, &overtaken, &place->err), STATUS_OK);
    write_letter(place, 'c');
    store_abort(&overtaken);
    read_without_a_write(place, 'c');

    write_letter(place, 'd');
    assert_int_equal(store_sync(place->store, &place->err), STATUS_OK);
    read_without_a_write(place, 'd');
}

static void try_backend(const struct backend *backend)
{
    struct loaded loaded = loaded_new(backend->plugin);
    char *folder = folder_new();
    const struct plugin_component *component = plugin_find(loaded.registry, CHRONOS_KIND_STORAGE, backend->name);
    const struct store_options options = {
        .role = CHRONOS_STORAGE_STATE, .directory = folder, .max_readers = 2, .is_cache = true};
    struct place place = {.backend = backend};
    assert_int_equal(store_open(component, "state", NULL, &clock_system, &options, &place.store, &place.err),
                     STATUS_OK);
    assert_int_equal(store_table(place.store, "rows", 0, &place.table, &place.err), STATUS_OK);

    read_after_commits(&place);

    store_close(place.store);
    loaded_free(&loaded);
    folder_free(folder);
}

static void test_lmdb(void **state)
{
    (void)state;
    try_backend(&(struct backend){"lmdb", "storage_lmdb", "/lock.mdb"});
}

static void test_sqlite(void **state)
{
    (void)state;
    try_backend(&(struct backend){"sqlite", "storage_sqlite", "/store.db-shm"});
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_lmdb), cmocka_unit_test(test_sqlite)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
