/* Translates the calls of the storage ABI (lib/plugin/store.h). */
#include "lib/plugin/store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "lib/base/fatal.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/text/phrases.h"
#include "lib/plugin/borrow.h"
#include "lib/plugin/plugin_internal.h"

enum { CHECKSUM_SIZE = 4 };

struct table {
    uint32_t id;
    uint32_t seed; /* checksum of the name */
    char *name;
    bool packs; /* [writer] */
};

struct store {
    struct plugin_instance *instance;
    const struct chronos_storage_ops *ops;
    void *self;
    enum chronos_thread reading_thread;
    struct buffer *sealed; /* [writer] a value with its checksum; NULL: the rows have none */
    struct table *tables;  /* only with checksums */
    size_t table_count;
    bool is_never_packed;
    void (*damaged)(void *arg, const struct error *err); /* may be NULL */
    void *damaged_arg;
};

static struct chronos_bytes to_abi(struct bytes from)
{
    return (struct chronos_bytes){.data = from.data, .size = from.size};
}

static enum status broke_contract(const struct store *store, const char *what, struct error *err)
{
    return error_set(err, STATUS_INTERNAL, "storage \"%s\" misbehaves: %s", store->instance->component->id, what);
}

/* Checks a byte range that the plugin returned. */
static enum status from_abi(const struct store *store, const struct chronos_bytes *from, struct bytes *ret,
                            struct error *err)
{
    if (!from->data && from->size != 0)
        return broke_contract(store, "it returned a length without data", err);
    *ret = (struct bytes){.data = from->data, .size = from->size};
    return STATUS_OK;
}

/* For calls whose NOTFOUND is a normal result: err stays untouched. */
static enum status answer(int32_t code, const struct chronos_error *from, struct error *err)
{
    if (code == CHRONOS_OK)
        return STATUS_OK;
    return code == CHRONOS_NOTFOUND ? STATUS_NOT_FOUND : plugin_status(code, from, err);
}

/* -- checksums ----------------------------------------------------------------------------------------------------- */

enum status store_wrap_row(struct error *err, const char *table, struct bytes key)
{
    enum { SHOWN_MAX = 24 };
    char hex[2 * SHOWN_MAX + 1] = "";
    const uint8_t *bytes = key.data;
    if (err->names_row)
        return err->code;
    err->names_row = true;
    for (size_t i = 0; i < key.size && i < SHOWN_MAX; i++)
        (void)snprintf(hex + 2 * i, 3, "%02x", bytes[i]); /* two digits and a NUL always fit */
    return error_wrap(err, "table %s%s%s%s", table, key.size ? ", key " : "", hex, key.size > SHOWN_MAX ? "..." : "");
}

static enum status set_up_checksums(struct store *store, uint64_t max_value, struct error *err)
{
    if (max_value < STORE_VALUE_MIN + CHECKSUM_SIZE) {
        LOG_WARN("rows are stored without checksums", LOG_STRING("storage", store->instance->component->id),
                 LOG_U64("max_value", max_value), LOG_INT("needed", STORE_VALUE_MIN + CHECKSUM_SIZE));
        return STATUS_OK;
    }
    store->sealed = malloc(sizeof *store->sealed);
    if (!store->sealed)
        return error_no_memory(err);
    buffer_init(store->sealed, (size_t)max_value);
    return STATUS_OK;
}

/* NULL: the rows have no checksums, or the backend will refuse this id. */
static struct table *find_table(const struct store *store, uint32_t id)
{
    if (id < store->table_count && store->tables[id].id == id) /* most backends count from 0 */
        return &store->tables[id];
    for (size_t i = 0; i < store->table_count; i++)
        if (store->tables[i].id == id)
            return &store->tables[i];
    return NULL;
}

static enum status add_table(struct store *store, uint32_t id, const char *name, struct error *err)
{
    if (!store->sealed || find_table(store, id))
        return STATUS_OK;
    if (!ARRAY_RESIZE(&store->tables, store->table_count + 1))
        return error_no_memory(err);
    char *copy = strdup(name);
    if (!copy)
        return error_no_memory(err);
    store->tables[store->table_count++] =
        (struct table){.id = id, .seed = crc32c(0, name, strlen(name) + 1), .name = copy};
    return STATUS_OK;
}

static uint32_t checksum(const struct table *table, struct bytes key, const void *value, size_t size)
{
    return crc32c(crc32c(table->seed, key.data, key.size), value, size);
}

void store_pack_table(struct store *store, uint32_t id)
{
    struct table *table = find_table(store, id);
    if (table != NULL)
        table->packs = !store->is_never_packed;
}

/* False: the packed form is not smaller, and `out` is empty. */
static bool pack(struct bytes value, struct buffer *out)
{
    if (value.size <= STORE_VALUE_MIN)
        phrases_pack(value, out);
    if (!out->failed && out->size > 0 && out->size < value.size)
        return true;
    buffer_clear(out);
    return false;
}

/* Replaces the value by a copy that ends in its checksum, which is inverted if the copy is packed. The copy is valid
 * until the next call. */
static enum status seal(const struct store *store, uint32_t id, struct bytes key, struct bytes *value,
                        struct error *err)
{
    const struct table *table = find_table(store, id);
    if (!table)
        return STATUS_OK;
    struct buffer *sealed = store->sealed;
    buffer_clear(sealed);
    if (table->packs && pack(*value, sealed)) {
        put_u32(sealed, ~checksum(table, key, sealed->data, sealed->size));
    } else {
        buffer_append(sealed, value->data, value->size);
        put_u32(sealed, checksum(table, key, value->data, value->size));
    }
    if (sealed->failed)
        return error_set(err, sealed->failed, "a value of %zu bytes is too large, or memory is short", value->size);
    *value = buffer_bytes(sealed);
    return STATUS_OK;
}

static enum status unpack(struct bytes packed, struct buffer *out, struct bytes *ret, struct error *err)
{
    if (out->limit == 0)
        buffer_init(out, STORE_VALUE_MIN);
    enum status status = phrases_unpack(packed, out);
    if (status == STATUS_CORRUPT)
        return error_set(err, status, "the packed row is damaged");
    if (status != STATUS_OK)
        return error_no_memory(err);
    *ret = buffer_bytes(out);
    return STATUS_OK;
}

/* Checks the checksum of a stored value, and removes it. A packed value goes to `unpacked`. */
static enum status unseal(const struct store *store, uint32_t id, struct bytes key, struct bytes *value,
                          struct buffer *unpacked, struct error *err)
{
    const struct table *table = find_table(store, id);
    if (!table)
        return STATUS_OK;
    if (value->size >= CHECKSUM_SIZE) {
        const size_t size = value->size - CHECKSUM_SIZE;
        const uint32_t stored = load_le32((const uint8_t *)value->data + size);
        const uint32_t computed = checksum(table, key, value->data, size);
        if (stored == computed) {
            value->size = size;
            return STATUS_OK;
        }
        if (stored == ~computed)
            return unpack((struct bytes){value->data, size}, unpacked, value, err) == STATUS_OK
                       ? STATUS_OK
                       : store_wrap_row(err, table->name, key);
    }
    (void)error_set(err, STATUS_CORRUPT, "the row does not match its checksum"); /* returned below */
    return store_wrap_row(err, table->name, key);
}

void store_on_damage(struct store *store, void (*damaged)(void *arg, const struct error *err), void *arg)
{
    store->damaged = damaged;
    store->damaged_arg = arg;
}

static enum status tell_damage(const struct store *store, enum status status, const struct error *err)
{
    if (status == STATUS_CORRUPT && store->damaged != NULL)
        store->damaged(store->damaged_arg, err);
    return status;
}

/* For writes: a disk that fails can also have lost pages that were not synced. */
static enum status tell_loss(const struct store *store, enum status status, const struct error *err)
{
    if ((status == STATUS_CORRUPT || status == STATUS_IO) && store->damaged != NULL)
        store->damaged(store->damaged_arg, err);
    return status;
}

/* The backend cannot return from a damaged page. */
static void on_failed(void *arg, const struct chronos_error *from)
{
    struct error err;
    enum status status = plugin_status(from->code, from, &err);
    (void)tell_loss(arg, status, &err);
    fatal("a storage instance failed", NULL); /* nothing can be synced after this */
}

/* -- the functions of the backend, after noting the thread for CHRONOS_THREAD_CHECK -------------------------------- */

static const struct chronos_storage_ops *writer_ops(const struct store *store)
{
    plugin_thread = CHRONOS_THREAD_WRITER;
    return store->ops;
}

static const struct chronos_storage_ops *txn_ops(const struct store_txn *txn)
{
    plugin_thread = txn->thread;
    return txn->store->ops;
}

static const struct chronos_storage_ops *cursor_ops(const struct store_cursor *cursor)
{
    plugin_thread = cursor->thread;
    return cursor->store->ops;
}

/* -- open and close ------------------------------------------------------------------------------------------------ */

static enum status check_limits(const struct store *store, uint64_t *ret_max_value, struct error *err)
{
    struct chronos_storage_limits limits = {.struct_size = sizeof limits};
    writer_ops(store)->limits(store->self, &limits);
    const char *id = store->instance->component->id;
    if (limits.max_key < STORE_KEY_MIN)
        return error_set(err, STATUS_INVALID, "storage \"%s\" takes keys of at most %lu bytes; at least %d are needed",
                         id, (unsigned long)limits.max_key, STORE_KEY_MIN);
    if (limits.max_value < STORE_VALUE_MIN)
        return error_set(err, STATUS_INVALID,
                         "storage \"%s\" takes values of at most %llu bytes; at least %d are needed", id,
                         (unsigned long long)limits.max_value, STORE_VALUE_MIN);
    if (limits.max_tables < STORE_TABLES_MIN)
        return error_set(err, STATUS_INVALID, "storage \"%s\" takes at most %lu tables; at least %d are needed", id,
                         (unsigned long)limits.max_tables, STORE_TABLES_MIN);
    *ret_max_value = limits.max_value;
    return STATUS_OK;
}

static enum status open_backend(struct store *store, const struct store_options *options, struct error *err)
{
    struct chronos_storage_open open = {.struct_size = sizeof open,
                                        .role = options->role,
                                        .dir = options->directory,
                                        .max_readers = options->max_readers,
                                        .max_map_bytes = options->max_map_bytes,
                                        .is_cache = options->is_cache};
    struct chronos_error from = plugin_error_ready();
    enum status status = plugin_status(writer_ops(store)->open(store->self, &open, &from), &from, err);
    if (status != STATUS_OK)
        return error_wrap(err, "open storage \"%s\" in %.*s", store->instance->component->id, PLUGIN_QUOTE_MAX,
                          options->directory);
    uint64_t max_value = 0;
    status = check_limits(store, &max_value, err);
    if (status == STATUS_OK && options->has_checksums)
        status = set_up_checksums(store, max_value, err);
    if (status != STATUS_OK)
        writer_ops(store)->close(store->self);
    return status;
}

static void free_store(struct store *store)
{
    for (size_t i = 0; i < store->table_count; i++)
        free(store->tables[i].name);
    free(store->tables);
    if (store->sealed)
        buffer_deinit(store->sealed);
    free(store->sealed);
    plugin_instance_free(store->instance);
    free(store);
}

enum status store_open(const struct plugin_component *backend, const char *label, const cJSON *config,
                       const struct clock *clock, const struct store_options *options, struct store **ret,
                       struct error *err)
{
    if (backend->kind != CHRONOS_KIND_STORAGE)
        return error_set(err, STATUS_MISUSE, "component \"%s\" is not a storage", backend->id);
    struct store *store = calloc(1, sizeof *store);
    if (!store)
        return error_no_memory(err);
    const struct plugin_sink sink = {.failed = on_failed, .arg = store};
    enum status status = plugin_instance_new(backend, label, config, clock, &sink, &store->instance, err);
    if (status == STATUS_OK) {
        store->ops = &backend->ops.storage;
        store->self = store->instance->self;
        store->is_never_packed = options->is_never_packed;
        store->reading_thread = options->role == CHRONOS_STORAGE_LOG ? CHRONOS_THREAD_WRITER : CHRONOS_THREAD_READERS;
        status = open_backend(store, options, err);
    }
    if (status != STATUS_OK) {
        free_store(store);
        return status;
    }
    *ret = store;
    return STATUS_OK;
}

void store_close(struct store *store)
{
    if (!store)
        return;
    writer_ops(store)->close(store->self);
    free_store(store);
}

bool store_is_volatile(const struct store *store)
{
    const struct plugin_component *component = store->instance->component;
    return component->get_extension && component->get_extension(store->self, CHRONOS_VOLATILE) != NULL;
}

enum status store_table(struct store *store, const char *name, uint32_t flags, uint32_t *ret, struct error *err)
{
    struct chronos_error from = plugin_error_ready();
    uint32_t id = 0;
    enum status status = plugin_status(writer_ops(store)->table(store->self, name, flags, &id, &from), &from, err);
    if (status == STATUS_OK)
        status = add_table(store, id, name, err);
    if (status != STATUS_OK)
        return error_wrap(err, "table \"%s\"", name);
    *ret = id;
    return STATUS_OK;
}

enum status store_sync(struct store *store, struct error *err)
{
    struct chronos_error from = plugin_error_ready();
    return tell_loss(store, plugin_status(writer_ops(store)->sync(store->self, &from), &from, err), err);
}

/* -- transactions -------------------------------------------------------------------------------------------------- */

enum status store_begin(const struct store *store, uint32_t flags, struct store_txn *ret, struct error *err)
{
    struct chronos_error from = plugin_error_ready();
    struct chronos_txn *handle = NULL;
    plugin_thread = flags & CHRONOS_TXN_WRITE ? CHRONOS_THREAD_WRITER : store->reading_thread;
    const enum chronos_thread thread = plugin_thread;
    enum status status = plugin_status(store->ops->begin(store->self, flags, &handle, &from), &from, err);
    if (status != STATUS_OK)
        return (flags & CHRONOS_TXN_WRITE) != 0 ? tell_loss(store, status, err) : tell_damage(store, status, err);
    if (!handle)
        return broke_contract(store, "begin returned no transaction", err);
    *ret = (struct store_txn){.store = store, .handle = handle, .thread = thread};
    return STATUS_OK;
}

enum status store_commit(struct store_txn *txn, struct error *err)
{
    struct chronos_error from = plugin_error_ready();
    struct chronos_txn *handle = txn->handle;
    if (!handle)
        return error_set(err, STATUS_MISUSE, "commit without an open transaction");
    txn->handle = NULL;
    borrow_end_group(handle);
    buffer_deinit(&txn->unpacked);
    return tell_loss(txn->store, plugin_status(txn_ops(txn)->commit(handle, &from), &from, err), err);
}

void store_abort(struct store_txn *txn)
{
    if (!txn->handle)
        return;
    borrow_end_group(txn->handle);
    txn_ops(txn)->abort(txn->handle);
    txn->handle = NULL;
    buffer_deinit(&txn->unpacked);
}

/* -- rows ---------------------------------------------------------------------------------------------------------- */

enum status store_get(struct store_txn *txn, uint32_t table, struct bytes key, struct bytes *ret, struct error *err)
{
    struct chronos_error from;
    plugin_error_prepare(&from);
    struct chronos_bytes abi_key = to_abi(key), abi_value = {0};
    struct bytes value;
    enum status status = answer(txn_ops(txn)->get(txn->handle, table, &abi_key, &abi_value, &from), &from, err);
    if (status == STATUS_OK)
        status = from_abi(txn->store, &abi_value, &value, err);
    if (status == STATUS_OK)
        status = unseal(txn->store, table, key, &value, &txn->unpacked, err);
    borrow_end(txn->handle);
    if (status == STATUS_OK) {
        borrow_begin(txn->handle, txn->handle, &value);
        *ret = value;
    }
    return tell_damage(txn->store, status, err);
}

enum status store_put(struct store_txn *txn, uint32_t table, struct bytes key, struct bytes value, uint32_t flags,
                      struct error *err)
{
    struct chronos_error from;
    plugin_error_prepare(&from);
    enum status status = seal(txn->store, table, key, &value, err);
    if (status != STATUS_OK)
        return status;
    struct chronos_bytes abi_key = to_abi(key), abi_value = to_abi(value);
    status = plugin_status(txn_ops(txn)->put(txn->handle, table, &abi_key, &abi_value, flags, &from), &from, err);
    borrow_end_group(txn->handle);
    return tell_loss(txn->store, status, err);
}

enum status store_delete(struct store_txn *txn, uint32_t table, struct bytes key, struct error *err)
{
    struct chronos_error from;
    plugin_error_prepare(&from);
    struct chronos_bytes abi_key = to_abi(key);
    const enum status status = answer(txn_ops(txn)->del(txn->handle, table, &abi_key, &from), &from, err);
    borrow_end_group(txn->handle);
    return tell_loss(txn->store, status, err);
}

enum status store_stat(struct store_txn *txn, uint32_t table, uint64_t *ret_entries, uint64_t *ret_bytes,
                       struct error *err)
{
    struct chronos_error from = plugin_error_ready();
    struct chronos_storage_stat stat = {.struct_size = sizeof stat};
    enum status status = plugin_status(txn_ops(txn)->stat(txn->handle, table, &stat, &from), &from, err);
    if (status != STATUS_OK)
        return tell_damage(txn->store, status, err);
    *ret_entries = stat.entries;
    *ret_bytes = stat.bytes;
    return STATUS_OK;
}

/* -- cursors ------------------------------------------------------------------------------------------------------- */

enum status store_cursor_open(struct store_txn *txn, uint32_t table, struct store_cursor *ret, struct error *err)
{
    struct chronos_error from;
    plugin_error_prepare(&from);
    struct chronos_cursor *handle = NULL;
    enum status status = plugin_status(txn_ops(txn)->cursor_open(txn->handle, table, &handle, &from), &from, err);
    if (status != STATUS_OK)
        return tell_damage(txn->store, status, err);
    if (!handle)
        return broke_contract(txn->store, "cursor_open returned no cursor", err);
    *ret = (struct store_cursor){
        .store = txn->store, .handle = handle, .txn = txn->handle, .table = table, .thread = txn->thread};
    return STATUS_OK;
}

void store_cursor_close(struct store_cursor *cursor)
{
    if (!cursor->handle)
        return;
    borrow_end(cursor->handle);
    cursor_ops(cursor)->cursor_close(cursor->handle);
    cursor->handle = NULL;
    buffer_deinit(&cursor->unpacked);
}

enum status store_cursor_move(struct store_cursor *cursor, int32_t op, struct bytes seek, struct bytes *ret_key,
                              struct bytes *ret_value, struct error *err)
{
    struct chronos_error from;
    struct chronos_bytes abi_seek = to_abi(seek), abi_key = {0}, abi_value = {0};
    struct bytes key = {0}, value;
    plugin_error_prepare(&from);
    enum status status =
        answer(cursor_ops(cursor)->cursor_move(cursor->handle, op, &abi_seek, &abi_key, &abi_value, &from), &from, err);
    borrow_end(cursor->handle);
    if (status == STATUS_OK)
        status = from_abi(cursor->store, &abi_key, &key, err);
    if (status == STATUS_OK)
        status = from_abi(cursor->store, &abi_value, &value, err);
    if (status != STATUS_OK)
        return tell_damage(cursor->store, status, err);
    borrow_begin(cursor->handle, cursor->txn, &key);
    *ret_key = key;
    status = unseal(cursor->store, cursor->table, key, &value, &cursor->unpacked, err);
    if (status == STATUS_OK) {
        borrow_begin(cursor->handle, cursor->txn, &value);
        *ret_value = value;
    }
    return tell_damage(cursor->store, status, err);
}

/* -- ranges -------------------------------------------------------------------------------------------------------- */

/* Compares unsigned bytes; a key is smaller than a longer one that begins with it. */
static int compare_keys(struct bytes a, struct bytes b)
{
    size_t shorter = a.size < b.size ? a.size : b.size;
    int order = shorter ? memcmp(a.data, b.data, shorter) : 0;
    return order ? order : (a.size > b.size) - (a.size < b.size);
}

/* Copies the key before deleting it, because it is borrowed only until the next write. */
static enum status delete_at(struct store_txn *txn, uint32_t table, struct bytes key, struct buffer *copy,
                             struct error *err)
{
    buffer_clear(copy);
    buffer_append(copy, key.data, key.size);
    if (copy->failed)
        return error_set(err, copy->failed, "a key of %zu bytes cannot be copied", key.size);
    enum status status = store_delete(txn, table, buffer_bytes(copy), err);
    if (status == STATUS_NOT_FOUND)
        return broke_contract(txn->store, "a cursor returned a key that is not there", err);
    return status;
}

enum { KEY_COPY_MAX = 64 * 1024 };

static enum status delete_by_cursor(struct store_txn *txn, uint32_t table, struct bytes from, struct bytes to,
                                    uint64_t max, uint64_t *ret_count, struct error *err)
{
    struct store_cursor cursor = {0};
    enum status status = store_cursor_open(txn, table, &cursor, err);
    if (status != STATUS_OK)
        return status;
    struct buffer copy;
    buffer_init(&copy, KEY_COPY_MAX);
    uint64_t count = 0;
    int32_t op = from.size ? CHRONOS_CURSOR_SEEK_GE : CHRONOS_CURSOR_FIRST;
    while (count < max) {
        struct bytes key, value;
        status = store_cursor_move(&cursor, op, from, &key, &value, err);
        if (status != STATUS_OK || (to.size && compare_keys(key, to) >= 0))
            break;
        status = delete_at(txn, table, key, &copy, err);
        if (status != STATUS_OK)
            break;
        count++;
        op = CHRONOS_CURSOR_NEXT;
    }
    buffer_deinit(&copy);
    store_cursor_close(&cursor);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    *ret_count = count;
    return STATUS_OK;
}

enum status store_delete_range(struct store_txn *txn, uint32_t table, struct bytes from, struct bytes to, uint64_t max,
                               uint64_t *ret_count, struct error *err)
{
    const struct chronos_storage_ops *ops = txn_ops(txn);
    if (!ops->del_range)
        return delete_by_cursor(txn, table, from, to, max, ret_count, err);
    struct chronos_error abi_error = plugin_error_ready();
    struct chronos_bytes abi_from = to_abi(from), abi_to = to_abi(to);
    uint64_t count = 0;
    enum status status =
        plugin_status(ops->del_range(txn->handle, table, &abi_from, &abi_to, max, &count, &abi_error), &abi_error, err);
    borrow_end_group(txn->handle);
    if (status != STATUS_OK)
        return tell_loss(txn->store, status, err);
    if (count > max)
        return broke_contract(txn->store, "del_range deleted more than it was asked for", err);
    *ret_count = count;
    return STATUS_OK;
}
