/* Cases for the extension CHRONOS_CHECKPOINT: copies of an open store. */
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "driver.h"

enum { COPY_ROWS = 2000, COPY_ROW_SIZE = 4000 };

struct copying {
    const struct chronos_checkpoint *checkpoint;
    void *self;
    const char *dir;
    struct chronos_error error;
    int32_t status;
    atomic_bool done;
};

static const struct chronos_checkpoint *checkpoint_of(const struct driver *driver)
{
    const struct chronos_component *component = driver->kit->component;

    return component->get_extension != NULL ? component->get_extension(driver->self, CHRONOS_CHECKPOINT) : NULL;
}

static void put_row(struct driver *driver, struct chronos_txn *txn, uint32_t table, uint64_t number)
{
    unsigned char row[COPY_ROW_SIZE], key[8];

    memset(row, (int)(number % 251), sizeof(row));
    number_key(number, key);
    driver_put(driver, txn, table, BYTES(key, 8), BYTES(row, sizeof(row)));
}

/* Adds the rows up to `last` in one transaction, and stores `last` as the head. */
static void add_rows(struct driver *driver, const uint32_t tables[2], uint64_t first, uint64_t last)
{
    struct chronos_txn *txn = driver_begin(driver, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY);

    driver_put(driver, txn, tables[0], TEXT("head"), BYTES(&last, sizeof(last)));
    for (uint64_t number = first; number <= last; number++) {
        put_row(driver, txn, tables[1], number);
    }
    driver_commit(driver, txn);
}

static void add_row(struct driver *driver, const uint32_t tables[2], uint64_t number)
{
    add_rows(driver, tables, number, number);
}

static void open_tables(struct driver *driver, struct kit *kit, int32_t role, const char *dir, uint32_t tables[2])
{
    driver_open(driver, kit, role, dir, 2);
    tables[0] = driver_table(driver, "head", CHRONOS_TABLE_SMALL_ROWS);
    tables[1] = driver_table(driver, "rows", CHRONOS_TABLE_SEQUENTIAL);
}

/* Returns the head, after checking that exactly its rows are there. */
static uint64_t verify(struct driver *driver, const uint32_t tables[2])
{
    struct chronos_txn *txn = driver_begin(driver, CHRONOS_TXN_READ);
    struct chronos_bytes key, value;
    unsigned char wanted[8];
    uint64_t head = 0, number = 0;

    KIT_EXPECT(driver->kit, driver_get(driver, txn, tables[0], TEXT("head"), &value) && value.size == sizeof(head),
               "the copy has no head row");
    memcpy(&head, value.data, sizeof(head));
    struct chronos_cursor *cursor = driver_cursor(driver, txn, tables[1]);
    while (driver_move(driver, cursor, CHRONOS_CURSOR_NEXT, NULL, &key, &value)) {
        const unsigned char *row = value.data;
        number_key(++number, wanted);
        KIT_EXPECT(driver->kit,
                   bytes_equal(&key, BYTES(wanted, 8)) && value.size == COPY_ROW_SIZE && row[0] == number % 251 &&
                       row[COPY_ROW_SIZE - 1] == number % 251,
                   "row %llu of the copy is wrong", (unsigned long long)number);
    }
    driver->ops->cursor_close(cursor);
    driver->ops->abort(txn);
    KIT_EXPECT(driver->kit, number == head, "the copy mixes commits: head %llu, but %llu rows",
               (unsigned long long)head, (unsigned long long)number);
    return head;
}

static void *copy(void *arg)
{
    struct copying *copying = arg;

    copying->status = copying->checkpoint->copy(copying->self, copying->dir, &copying->error);
    atomic_store(&copying->done, true);
    return NULL;
}

/* Adds rows until the copy is complete. Returns the number of the last one. */
static uint64_t write_during(struct driver *driver, const uint32_t tables[2], struct copying *copying)
{
    uint64_t number = COPY_ROWS;
    pthread_t thread;

    KIT_EXPECT(driver->kit, pthread_create(&thread, NULL, copy, copying) == 0, "cannot start a thread");
    while (!atomic_load(&copying->done)) {
        add_row(driver, tables, ++number);
    }
    (void)pthread_join(thread, NULL); /* cannot fail: the thread is joined only here */
    driver->error = copying->error;
    driver_must(driver, copying->status, "copy");
    return number;
}

static void check_state(struct kit *kit)
{
    struct driver driver, copied;
    struct copying copying = {.error = {.struct_size = sizeof(struct chronos_error)}};
    uint32_t tables[2], copied_tables[2];

    open_tables(&driver, kit, CHRONOS_STORAGE_STATE, kit_directory(kit, "store"), tables);
    copying.checkpoint = checkpoint_of(&driver);
    if (copying.checkpoint == NULL) {
        kit_omit(kit); /* the plugin makes no copies */
    }
    add_rows(&driver, tables, 1, COPY_ROWS);
    copying.self = driver.self;
    copying.dir = kit_directory(kit, "copy");
    uint64_t last = write_during(&driver, tables, &copying);

    open_tables(&copied, kit, CHRONOS_STORAGE_STATE, copying.dir, copied_tables);
    uint64_t head = verify(&copied, copied_tables);
    KIT_EXPECT(kit, head >= COPY_ROWS && head <= last, "the copy ends at commit %llu; it was made from %d to %llu",
               (unsigned long long)head, COPY_ROWS, (unsigned long long)last);
    add_row(&copied, copied_tables, head + 1); /* both stores continue independently */
    add_row(&driver, tables, last + 1);
    (void)verify(&copied, copied_tables);
    KIT_EXPECT(kit, verify(&driver, tables) == last + 1, "the copied store has changed");
    driver_close(&copied);
    driver_close(&driver);
    kit_note(kit, "%llu commits during the copy", (unsigned long long)(last - COPY_ROWS));
}

static void check_log(struct kit *kit)
{
    struct driver driver, copied;
    uint32_t tables[2];

    open_tables(&driver, kit, CHRONOS_STORAGE_LOG, kit_directory(kit, "store"), tables);
    const struct chronos_checkpoint *checkpoint = checkpoint_of(&driver);
    if (checkpoint == NULL) {
        kit_omit(kit);
    }
    add_row(&driver, tables, 1);
    const char *dir = kit_directory(kit, "copy");
    driver_must(&driver, checkpoint->copy(driver.self, dir, &driver.error), "copy");
    KIT_EXPECT(kit, checkpoint->copy(driver.self, "/nowhere/at/all", &driver.error) < 0,
               "a copy to a directory that does not exist succeeds");
    add_row(&driver, tables, 2);
    driver_close(&driver);
    open_tables(&copied, kit, CHRONOS_STORAGE_LOG, dir, tables);
    KIT_EXPECT(kit, verify(&copied, tables) == 1, "the copy has a later commit");
    driver_close(&copied);
}

const struct kit_case CASES_STORAGE_CHECKPOINT[] = {
    {"storage.checkpoint", "a copy made while commits go on has all of the earlier ones, and opens",
     CHRONOS_KIND_STORAGE, 60, check_state},
    {"storage.checkpoint-log", "a copy of a log opens", CHRONOS_KIND_STORAGE, 30, check_log},
    {.name = NULL},
};
