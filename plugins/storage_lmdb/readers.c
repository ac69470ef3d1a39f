/* Keeps the READ transactions of a store, each with the newest snapshot.
 *
 * Taking or releasing a snapshot writes to the mapping of lock.mdb. After the kernel has saved that page, the next
 * write waits for the journal of the file system, and so for a disk that hangs. Therefore an idle reader keeps its
 * snapshot, and the writer renews it after each commit. The newest snapshot holds no page that LMDB could reuse. */
#include "store.h"

static bool has_newest_snapshot(const struct store *store, const struct chronos_txn *txn)
{
    const MDB_dbi free_list = 0;
    MDB_stat ignored;
    MDB_envinfo info;

    /* mdb_stat refuses a transaction that was reset, or that has met a damaged page. */
    if (txn->handle == NULL || mdb_stat(txn->handle, free_list, &ignored) != 0) {
        return false;
    }
    return mdb_env_info(store->env, &info) == 0 && info.me_last_txnid == mdb_txn_id(txn->handle);
}

static int take_snapshot(struct store *store, struct chronos_txn *txn)
{
    if (txn->handle != NULL) {
        mdb_txn_reset(txn->handle);
        return mdb_txn_renew(txn->handle);
    }

    const int rc = mdb_txn_begin(store->env, NULL, MDB_RDONLY, &txn->handle);
    if (rc != 0) {
        txn->handle = NULL;
    }
    return rc;
}

/* LMDB chooses one of its two header pages, and then copies it without a lock. Each second commit overwrites that page,
 * so a reader that was delayed in between gets a commit that has not ended, or parts of two. The page is safe if no
 * commit has begun meanwhile. */
static int take_whole_snapshot(struct store *store, struct chronos_txn *txn)
{
    for (;;) {
        const uint64_t commits = atomic_load(&store->commits_begun);
        const int rc = take_snapshot(store, txn);
        const uint64_t commits_now = atomic_fetch_add(&store->commits_begun, 0); /* a load could pass the copy */

        if (rc != 0 || commits_now == commits) {
            return rc;
        }
    }
}

static int update_snapshot(struct store *store, struct chronos_txn *txn)
{
    return has_newest_snapshot(store, txn) ? 0 : take_whole_snapshot(store, txn);
}

static struct chronos_txn *take_reader(struct store *store)
{
    struct chronos_txn *txn = NULL;

    (void)pthread_mutex_lock(&store->reader_lock); /* a default mutex fails only when misused */
    if (store->idle != NULL) {
        txn = store->idle;
        store->idle = txn->next;
    } else if (store->reader_made < store->reader_max) {
        txn = &store->readers[store->reader_made++];
    }
    (void)pthread_mutex_unlock(&store->reader_lock);
    return txn;
}

static void return_reader(struct chronos_txn *txn)
{
    struct store *store = txn->store;

    (void)pthread_mutex_lock(&store->reader_lock);
    txn->next = store->idle;
    store->idle = txn;
    (void)pthread_mutex_unlock(&store->reader_lock);
}

int32_t readers_begin(struct store *store, struct chronos_txn **out, struct chronos_error *err)
{
    struct chronos_txn *txn = take_reader(store);

    if (txn == NULL) {
        return storage_fault(err, CHRONOS_BUSY, 0, "all %u READ transactions are in use", store->reader_max);
    }
    txn->store = store;
    txn->flags = CHRONOS_TXN_READ;

    const int rc = update_snapshot(store, txn);
    if (rc != 0) {
        return_reader(txn);
        return fault_lmdb(err, rc, "begin a READ transaction");
    }
    txn->failed = 0;
    *out = txn;
    return CHRONOS_OK;
}

void readers_end(struct chronos_txn *txn)
{
    (void)update_snapshot(txn->store, txn); /* the next begin reports a failure */
    return_reader(txn);
}

void readers_follow_commit(struct store *store)
{
    (void)pthread_mutex_lock(&store->reader_lock);
    for (struct chronos_txn *txn = store->idle; txn != NULL; txn = txn->next) {
        if (txn->handle != NULL) {
            (void)take_snapshot(store, txn); /* the next begin reports a failure */
        }
    }
    (void)pthread_mutex_unlock(&store->reader_lock);
}
