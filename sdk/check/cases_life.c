/* Cases for the life of an instance of any kind: host tables of other sizes, failing memory, extensions, and what
 * remains after destroy. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "driver.h"
#include "executor.h"
#include "surroundings.h"

static void live_as_storage(struct kit *kit, const struct chronos_host *host, const char *dir)
{
    struct chronos_bytes value;
    struct chronos_txn *txn;
    struct driver driver;
    uint32_t table;

    driver_create(&driver, kit, host);
    driver_must(&driver, driver_try_open(&driver, CHRONOS_STORAGE_STATE, dir, 2), "open");
    table = driver_table(&driver, "life", 0);
    txn = driver_begin(&driver, CHRONOS_TXN_WRITE);
    driver_put(&driver, txn, table, TEXT("key"), TEXT("value"));
    driver_commit(&driver, txn);
    txn = driver_begin(&driver, CHRONOS_TXN_READ);
    KIT_EXPECT(kit, driver_get(&driver, txn, table, TEXT("key"), &value) && bytes_equal(&value, TEXT("value")),
               "the row just committed is not there");
    driver.ops->abort(txn);
    driver_must(&driver, driver.ops->sync(driver.self, &driver.error), "sync");
    driver_close(&driver);
}

static void live_as_executor(struct kit *kit, const struct chronos_host *host)
{
    struct executor executor;

    executor_create(&executor, kit, host);
    if (executor.has_job[KIT_JOB_SUCCEEDS]) {
        (void)executor_succeed(&executor, executor_start(&executor, KIT_JOB_SUCCEEDS, OUTPUT_LIMIT));
    } else {
        kit_note(kit, "without a run: no --job");
    }
    executor_destroy(&executor);
}

/* Uses an instance for a short time: a store gets a row, an executor runs the first config of --job. */
static void live_with(struct kit *kit, const struct chronos_host *host, const char *name)
{
    if (kit->component->kind == CHRONOS_KIND_STORAGE) {
        live_as_storage(kit, host, kit_directory(kit, name));
    } else {
        live_as_executor(kit, host);
    }
}

/* A writable page followed by an inaccessible one. */
static unsigned char *guarded_page(struct kit *kit)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    unsigned char *memory = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    KIT_EXPECT(kit, memory != MAP_FAILED, "cannot map memory: %s", strerror(errno));
    KIT_EXPECT(kit, mprotect(memory + page, page, PROT_NONE) == 0, "cannot protect memory: %s", strerror(errno));
    return memory + page;
}

/* Opens a store with the arguments of the first headers, which end directly before the inaccessible page. */
static void open_as_before(struct kit *kit, unsigned char *end)
{
    enum { FIRST_SIZE = offsetof(struct chronos_storage_open, is_cache) };
    struct chronos_storage_open open = {.struct_size = FIRST_SIZE, .role = CHRONOS_STORAGE_STATE, .max_readers = 1};
    struct driver driver;

    open.dir = kit_directory(kit, "old-open");
    driver_create(&driver, kit, &kit->host.table);
    memcpy(end - FIRST_SIZE, &open, FIRST_SIZE);
    driver_must(&driver, driver.ops->open(driver.self, (void *)(end - FIRST_SIZE), &driver.error),
                "open with the arguments of an older host");
    driver_close(&driver);
}

/* Puts the host table of ABI 1.0 directly before the inaccessible page: a plugin that reads a later member without
 * CHRONOS_HAS crashes. */
static void check_old_host(struct kit *kit)
{
    enum { SIZE_1_0 = offsetof(struct chronos_host_ops, get_extension) + sizeof(void *) };
    unsigned char *end = guarded_page(kit);
    struct chronos_host_ops *ops = (void *)(end - SIZE_1_0);
    struct kit_host *host = &kit->host;

    memcpy(ops, &host->ops, SIZE_1_0);
    ops->struct_size = SIZE_1_0;
    ops->abi_minor = 0;
    host->table.ops = ops;
    kit->old_run_end = guarded_page(kit);
    live_with(kit, &host->table, "old-host");
    if (kit->component->kind == CHRONOS_KIND_STORAGE) {
        open_as_before(kit, guarded_page(kit));
    }
}

/* The table of a later host: longer, with unknown members. */
static void check_new_host(struct kit *kit)
{
    struct {
        struct chronos_host_ops ops;
        unsigned char poison[512];
    } later;

    later.ops = kit->host.ops;
    later.ops.struct_size = sizeof(later);
    later.ops.abi_minor = CHRONOS_ABI_MINOR + 7;
    memset(later.poison, 0xA5, sizeof(later.poison));
    kit->host.table.ops = &later.ops;
    live_with(kit, &kit->host.table, "new-host");
}

static void check_unknown_extension(struct kit *kit)
{
    const struct chronos_component *component = kit->component;
    struct chronos_error error = {.struct_size = sizeof(error)};
    void *self = NULL;

    if (component->get_extension == NULL) {
        kit_note(kit, "no get_extension: no extensions");
        return;
    }
    KIT_EXPECT(kit, component->create(&kit->host.table, &self, &error) == CHRONOS_OK, "create: %s", error.msg);
    KIT_EXPECT(kit, component->get_extension(self, "org.example.never-heard-of/1") == NULL,
               "an unknown extension id gets a table");
    KIT_EXPECT(kit, component->get_extension(self, "") == NULL, "an empty extension id gets a table");
    component->destroy(self);
    plugin_extensions_deinit(&kit->host.extensions);
}

/* The host's allocator fails at its 1st, 2nd, 3rd call and so on. The plugin may return an error, but must not crash or
 * leak. */
static void check_failing_alloc(struct kit *kit)
{
    enum { MOST = 200 };
    uint64_t fail_at = 1;
    uint64_t calls;

    do {
        struct kit_host host;
        struct chronos_error error = {.struct_size = sizeof(error)};
        void *self = NULL;

        kit_host_init(kit, &host);
        host.alloc_fail_at = fail_at;
        if (kit->component->create(&host.table, &self, &error) == CHRONOS_OK) {
            kit->component->destroy(self);
        }
        plugin_extensions_deinit(&host.extensions);
        KIT_EXPECT(kit, host.alloc_balance == 0, "%lld allocations of the host were not released",
                   (long long)host.alloc_balance);
        calls = host.alloc_calls;
        fail_at++;
    } while (calls + 1 >= fail_at && fail_at < MOST);
    kit_note(kit, calls == 0 ? "the plugin does not use the host's allocator" : "failed each call once");
}

static void check_leaks(struct kit *kit)
{
    enum { ROUNDS = 8, HEAP_TOLERANCE = 16 * 1024 };
    struct surroundings before;
    struct surroundings after;

    /* The first life may allocate permanent data, such as a library's tables. And glibc keeps up to seven freed blocks
     * of each size for the thread, which its statistics count as used. */
    for (int i = 0; i < ROUNDS; i++) {
        live_with(kit, &kit->host.table, "leaks");
    }
    surroundings_read(kit, &before);
    for (int i = 0; i < ROUNDS; i++) {
        live_with(kit, &kit->host.table, "leaks");
    }
    surroundings_read(kit, &after);
    surroundings_compare(kit, &before, &after);
    KIT_EXPECT(kit, after.heap <= before.heap + HEAP_TOLERANCE, "%zu bytes of heap were lost in %d rounds",
               after.heap - before.heap, ROUNDS);
}

enum { DESCRIPTORS = 1024 };

static void find_descriptors(bool is_open[DESCRIPTORS])
{
    for (int fd = 0; fd < DESCRIPTORS; fd++) {
        is_open[fd] = fcntl(fd, F_GETFD) >= 0;
    }
}

static void check_flags(struct kit *kit, const bool was_open[DESCRIPTORS])
{
    for (int fd = 0; fd < DESCRIPTORS; fd++) {
        int flags = fcntl(fd, F_GETFD);

        KIT_EXPECT(kit, flags < 0 || was_open[fd] || (flags & FD_CLOEXEC) != 0,
                   "file descriptor %d would be inherited by every command that is run", fd);
    }
}

static void check_flags_of_executor(struct kit *kit, const bool was_open[DESCRIPTORS])
{
    struct executor executor;

    executor_create(&executor, kit, &kit->host.table);
    if (executor.has_job[KIT_JOB_STAYS]) {
        uint64_t token = executor_start(&executor, KIT_JOB_STAYS, OUTPUT_LIMIT);

        executor_must_run_on(&executor, token, 100);
        check_flags(kit, was_open);
        executor_cancel(&executor, token, 0);
        (void)executor_wait(&executor, token, FORCE_MS);
    }
    check_flags(kit, was_open);
    executor_destroy(&executor);
}

/* A program that is executed must not inherit the plugin's descriptors. */
static void check_descriptors_close_on_exec(struct kit *kit)
{
    struct driver driver;
    bool was_open[DESCRIPTORS];

    find_descriptors(was_open);
    if (kit->component->kind == CHRONOS_KIND_EXECUTOR) {
        check_flags_of_executor(kit, was_open);
        return;
    }
    driver_open(&driver, kit, CHRONOS_STORAGE_STATE, kit_directory(kit, "exec"), 2);
    check_flags(kit, was_open);
    driver_close(&driver);
}

const struct kit_case CASES_LIFE[] = {
    {"extension.unknown", "unknown extension ids get NULL", 0, 20, check_unknown_extension},
    {"host.old", "works with a host table cut to ABI 1.0, its end unreadable", 0, 20, check_old_host},
    {"host.new", "works with a longer host table, its tail poisoned", 0, 20, check_new_host},
    {"host.failing-alloc", "survives a host allocator that fails at the Nth call", 0, 60, check_failing_alloc},
    {"destroy.leaks", "no thread, descriptor, child, handler, heap left; mask, directory, locale as before", 0, 60,
     check_leaks},
    {"files.close-on-exec", "no descriptor is inherited by executed programs", 0, 20, check_descriptors_close_on_exec},
    {NULL, NULL, 0, 0, NULL},
};
