#define _XOPEN_SOURCE 700
#include "stores.h"

#include <ftw.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <errno.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "lib/base/logging.h"

struct error failure;

/* --- a backend whose writes can fail --- */

enum { BACKENDS = 3 };
static struct plugin_component real[BACKENDS], faulty[BACKENDS];
static atomic_int faults[8]; /* by role */
static atomic_ullong faults_met;
static _Thread_local const struct chronos_storage_ops *writing; /* of this thread's write transaction */
static _Thread_local int32_t writing_role;

enum { INSTANCES = 64 };
static struct {
    _Atomic(void *) self;
    atomic_int role;
} instances[INSTANCES];

void fault_set(int32_t role, enum fault fault)
{
    atomic_store(&faults[role], fault);
}

uint64_t fault_count(void)
{
    return atomic_load(&faults_met);
}

static int32_t crashing_role = -1;
static uint32_t writes_left;

void crash_at(int32_t role, uint32_t writes)
{
    crashing_role = role;
    writes_left = writes;
}

/* In _exit, ThreadSanitizer reports the threads that a crash leaves unjoined, and changes the exit code. */
static void crash(void)
{
    (void)syscall(SYS_exit_group, CRASHED);
}

static void crash_if_due(void)
{
    if (writing != NULL && writing_role == crashing_role && writes_left-- == 0)
        crash();
}

static int32_t meet(struct chronos_error *err)
{
    int fault = atomic_load(&faults[writing_role]);
    crash_if_due();
    if (writing == NULL || fault == FAULT_NONE)
        return CHRONOS_OK;
    atomic_fetch_add(&faults_met, 1);
    memset(err->msg, 0, sizeof err->msg);
    err->code = fault == FAULT_IO ? CHRONOS_IO : CHRONOS_NOSPACE;
    (void)snprintf(err->msg, sizeof err->msg, "injected");
    return err->code;
}

static int32_t role_of(const void *self)
{
    for (int i = 0; i < INSTANCES; i++)
        if (atomic_load(&instances[i].self) == self)
            return atomic_load(&instances[i].role);
    return 0;
}

static void remember(void *self, int32_t role)
{
    for (int i = 0; i < INSTANCES; i++) {
        void *at = atomic_load(&instances[i].self);
        if (at != NULL && at != self)
            continue;
        atomic_store(&instances[i].role, role);
        atomic_store(&instances[i].self, self);
        return;
    }
    fail_msg("more than %d instances are open", INSTANCES);
}

static void forget(const void *self)
{
    for (int i = 0; i < INSTANCES; i++)
        if (atomic_load(&instances[i].self) == self)
            atomic_store(&instances[i].self, NULL);
}

static int32_t faulty_put(struct chronos_txn *txn, uint32_t table, const struct chronos_bytes *key,
                          const struct chronos_bytes *value, uint32_t flags, struct chronos_error *err)
{
    int32_t code = meet(err);
    return code != CHRONOS_OK ? code : writing->put(txn, table, key, value, flags, err);
}

static int32_t faulty_del_range(struct chronos_txn *txn, uint32_t table, const struct chronos_bytes *from,
                                const struct chronos_bytes *to, uint64_t max, uint64_t *out_n,
                                struct chronos_error *err)
{
    crash_if_due();
    return writing->del_range(txn, table, from, to, max, out_n, err);
}

static int32_t faulty_commit(struct chronos_txn *txn, struct chronos_error *err)
{
    crash_if_due();
    return writing->commit(txn, err);
}

/* The log writes its own files; in these programs nothing else calls pwritev. */
ssize_t __real_pwritev(int fd, const struct iovec *parts, int count, off_t at);
ssize_t __wrap_pwritev(int fd, const struct iovec *parts, int count, off_t at);
ssize_t __wrap_pwritev(int fd, const struct iovec *parts, int count, off_t at)
{
    int fault = atomic_load(&faults[CHRONOS_STORAGE_LOG]);
    if (crashing_role == CHRONOS_STORAGE_LOG && writes_left-- == 0)
        crash();
    if (fault == FAULT_NONE)
        return __real_pwritev(fd, parts, count, at);
    atomic_fetch_add(&faults_met, 1);
    errno = fault == FAULT_IO ? EIO : ENOSPC;
    return -1;
}

#define WRAP(n)                                                                                                        \
    static int32_t open_##n(void *self, const struct chronos_storage_open *open, struct chronos_error *err)            \
    {                                                                                                                  \
        remember(self, open->role);                                                                                    \
        return real[n].ops.storage.open(self, open, err);                                                              \
    }                                                                                                                  \
    static int32_t begin_##n(void *self, uint32_t flags, struct chronos_txn **out, struct chronos_error *err)          \
    {                                                                                                                  \
        if (flags & CHRONOS_TXN_WRITE) {                                                                               \
            writing = &real[n].ops.storage;                                                                            \
            writing_role = role_of(self);                                                                              \
        }                                                                                                              \
        return real[n].ops.storage.begin(self, flags, out, err);                                                       \
    }                                                                                                                  \
    static void close_##n(void *self)                                                                                  \
    {                                                                                                                  \
        real[n].ops.storage.close(self);                                                                               \
        forget(self);                                                                                                  \
    }
WRAP(0)
WRAP(1)
WRAP(2)

static void wrap(const struct plugin_registry *registry, int n, const char *id)
{
    static int32_t (*const opens[])(void *, const struct chronos_storage_open *, struct chronos_error *) = {
        open_0, open_1, open_2};
    static int32_t (*const begins[])(void *, uint32_t, struct chronos_txn **, struct chronos_error *) = {
        begin_0, begin_1, begin_2};
    static void (*const closes[])(void *) = {close_0, close_1, close_2};
    const struct plugin_component *found = plugin_find(registry, CHRONOS_KIND_STORAGE, id);
    assert_non_null(found);
    real[n] = faulty[n] = *found;
    faulty[n].ops.storage.open = opens[n];
    faulty[n].ops.storage.begin = begins[n];
    faulty[n].ops.storage.put = faulty_put;
    faulty[n].ops.storage.commit = faulty_commit;
    if (found->ops.storage.del_range != NULL)
        faulty[n].ops.storage.del_range = faulty_del_range;
    faulty[n].ops.storage.close = closes[n];
}

const struct plugin_component *backend_of(const char *name)
{
    static struct plugin_registry *registry;
    if (registry == NULL) {
        OK(plugin_registry_new(&registry, &failure));
        OK(plugin_load(registry, PLUGIN_DIRECTORY, "storage_lmdb.so", NULL, &failure));
        OK(plugin_load(registry, PLUGIN_DIRECTORY, "storage_sqlite.so", NULL, &failure));
        OK(plugin_load(registry, ABI_FIXTURE_DIR, "storage_memory.so", NULL, &failure));
        wrap(registry, 0, "lmdb");
        wrap(registry, 1, "sqlite");
        wrap(registry, 2, "memory");
        log_setup(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, STDERR_FILENO);
    }
    for (int n = 0; n < BACKENDS; n++)
        if (strcmp(faulty[n].id, name) == 0)
            return &faulty[n];
    fail_msg("no backend %s", name);
    return NULL;
}

/* --- folders --- */

static int remove_entry(const char *path, const struct stat *info, int type, struct FTW *walk)
{
    (void)info;
    (void)type;
    (void)walk;
    return remove(path);
}

char *folder_new(void)
{
    char path[256];
    const char *base = getenv("TMPDIR");
    (void)snprintf(path, sizeof path, "%s/chronos-cluster-XXXXXX", base ? base : "/tmp");
    assert_non_null(mkdtemp(path));
    return strdup(path);
}

void folder_free(char *folder)
{
    (void)nftw(folder, remove_entry, 8, FTW_DEPTH | FTW_PHYS); /* leftovers are in a temporary folder */
    free(folder);
}

struct store *store_of(const char *backend, const char *directory, int32_t role)
{
    bool is_state = role == CHRONOS_STORAGE_STATE;
    struct store_options options = {
        .role = role, .directory = directory, .max_readers = 4, .is_cache = is_state, .has_checksums = is_state};
    struct store *store = NULL;
    OK(store_open(backend_of(backend), "test", NULL, &clock_system, &options, &store, &failure));
    return store;
}
