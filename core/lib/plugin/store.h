/* A storage instance for the core: the ABI of storage.h with the core's status codes. It has the same rules for threads
 * and lifetimes, and caches nothing. */
#ifndef CHRONOS_LIB_PLUGIN_STORE_H
#define CHRONOS_LIB_PLUGIN_STORE_H

#include "lib/base/buffer.h"
#include "lib/plugin/instance.h"

struct store;
struct store_txn {
    const struct store *store;
    struct chronos_txn *handle; /* NULL: not open */
    enum chronos_thread thread;
    struct buffer unpacked; /* the value of the newest get, if it was packed */
};
struct store_cursor {
    const struct store *store;
    struct chronos_cursor *handle;
    const struct chronos_txn *txn;
    uint32_t table;
    enum chronos_thread thread;
    struct buffer unpacked; /* likewise, of the newest move */
};

struct store_options {
    int32_t role;          /* enum chronos_storage_role */
    const char *directory; /* the caller must create it */
    uint32_t max_readers;
    uint64_t max_map_bytes;
    /* After a power failure the caller deletes this store instead of opening it. Then LAZY commits cost less. */
    bool is_cache;
    /* Each value ends in a checksum over table, key and value, which the caller never sees. store_get and
     * store_cursor_move return CORRUPT with table and key if it does not match. Always set it for the same directory. A
     * backend whose values have exactly the smallest permitted limit has no space for it: it stores plain values. */
    bool has_checksums;
    bool is_never_packed; /* other programs read the values: store_pack_table has no effect */
};

/* Creates and opens the instance, and checks that its limits reach the minimum. */
must_use enum status store_open(const struct plugin_component *backend, const char *label, const cJSON *config,
                                const struct clock *clock, const struct store_options *options, struct store **ret,
                                struct error *err);
/* Calls `damaged` on the thread that meets damage in a row or page, or whose write or sync fails on the disk, before
 * the error is returned. */
void store_on_damage(struct store *store, void (*damaged)(void *arg, const struct error *err), void *arg);
void store_close(struct store *store); /* [setup] No transaction may be open; accepts NULL */
/* The backend keeps nothing on disk (CHRONOS_VOLATILE): the next open finds an empty store. */
bool store_is_volatile(const struct store *store);
must_use enum status store_table(struct store *store, const char *name, uint32_t flags, uint32_t *ret,
                                 struct error *err);
/* [writer] From here until the store is closed, store_put packs the table's values (lib/base/text/phrases.h). Reads
 * always unpack, so the caller sees no difference. It has no effect without checksums, which tell the two forms apart.
 */
void store_pack_table(struct store *store, uint32_t table);

must_use enum status store_begin(const struct store *store, uint32_t flags, struct store_txn *ret, struct error *err);
/* Ends the transaction in every case. NO_SPACE: the store stays usable. After any other error the caller must end the
 * process. */
must_use enum status store_commit(struct store_txn *txn, struct error *err);
void store_abort(struct store_txn *txn); /* accepts a closed transaction */

/* Puts "table jobs, key 0190...: " before the message, unless err->names_row is set. An empty key is left out.
 * Returns err->code. */
enum status store_wrap_row(struct error *err, const char *table, struct bytes key);

/* STATUS_NOT_FOUND leaves err untouched. */
must_use enum status store_get(struct store_txn *txn, uint32_t table, struct bytes key, struct bytes *ret,
                               struct error *err);
must_use enum status store_put(struct store_txn *txn, uint32_t table, struct bytes key, struct bytes value,
                               uint32_t flags, struct error *err);
must_use enum status store_delete(struct store_txn *txn, uint32_t table, struct bytes key, struct error *err);
/* Uses the backend's del_range, or a cursor if the backend has none. */
must_use enum status store_delete_range(struct store_txn *txn, uint32_t table, struct bytes from, struct bytes to,
                                        uint64_t max, uint64_t *ret_count, struct error *err);
must_use enum status store_cursor_open(struct store_txn *txn, uint32_t table, struct store_cursor *ret,
                                       struct error *err);
void store_cursor_close(struct store_cursor *cursor); /* accepts a closed cursor */
/* If a row does not match its checksum, *ret_key is set too, and the cursor can move on. After another CORRUPT it
 * cannot. */
must_use enum status store_cursor_move(struct store_cursor *cursor, int32_t op, struct bytes seek,
                                       struct bytes *ret_key, struct bytes *ret_value, struct error *err);
must_use enum status store_stat(struct store_txn *txn, uint32_t table, uint64_t *ret_entries, uint64_t *ret_bytes,
                                struct error *err);
must_use enum status store_sync(struct store *store, struct error *err);

#endif
