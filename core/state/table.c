#include "state/table.h"

#include <stdlib.h>
#include <string.h>

#include "lib/plugin/borrow.h"
#include "state/draft.h"
#include "state/state_internal.h"

/* --- codecs --- */

void empty_row_write(const void *row, struct buffer *out)
{
    (void)row;
    put_u8(out, ROW_FORMAT);
}

enum status empty_row_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size);
    (void)ret;
    if (row_open(&r, key->table->name, err))
        return err->code;
    return row_close(&r, key->table->name, err);
}

void number_row_write(const void *row, struct buffer *out)
{
    uint8_t bytes[5] = {ROW_FORMAT};
    store_le32(bytes + 1, *(const uint32_t *)row);
    buffer_append(out, bytes, sizeof bytes);
}

enum status number_row_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size);
    if (row_open(&r, key->table->name, err))
        return err->code;
    *(uint32_t *)ret = take_u32(&r);
    return row_close(&r, key->table->name, err);
}

void text_row_write(const void *row, struct buffer *out)
{
    const struct bytes *text = row;
    put_u8(out, ROW_FORMAT);
    buffer_append(out, text->data, text->size);
}

enum status text_row_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct reader r = reader_of(bytes.data, bytes.size);
    if (row_open(&r, key->table->name, err))
        return err->code;
    *(struct bytes *)ret = (struct bytes){r.at, bytes.size - 1};
    r.failed = r.at == r.end;
    r.at = r.end;
    return row_close(&r, key->table->name, err);
}

static enum status decode_fields(const struct row_table *table, const struct row_key *key, struct bytes bytes,
                                 void *ret, struct error *err)
{
    memset(ret, 0, table->row_size);
    enum status status = take_fields_row(bytes, table->name, ret, table->fields, table->field_count, err);
    if (status)
        return status;
    if (table->is_possible != NULL && !table->is_possible(ret))
        return error_set(err, STATUS_CORRUPT, "a row of %s holds an impossible value", table->name);
    if (table->take_key != NULL && key != NULL)
        table->take_key(key, ret);
    return STATUS_OK;
}

static inline enum status decode(const struct row_table *table, const struct row_key *key, struct bytes bytes,
                                 void *ret, struct error *err)
{
    if (table->fields != NULL)
        return decode_fields(table, key, bytes, ret, err);
    return table->decode(key, bytes, ret, err);
}

enum status row_decode_sized(const struct row_table *table, const struct row_key *key, struct bytes bytes, void *ret,
                             size_t size, struct error *err)
{
    if (key != NULL)
        table = key->table;
    assert(size == table->row_size && (key != NULL || table->fields != NULL));
    return decode(table, key, bytes, ret, err);
}

void row_encode_sized(const struct row_table *table, const void *row, size_t size, struct buffer *out)
{
    assert(size == table->row_size);
    if (table->fields != NULL)
        put_fields_row(out, row, table->fields, table->field_count);
    else
        table->encode(row, out);
}

/* --- rows that own their bytes --- */

enum { COPY_BYTES_MIN = 512, COPY_KEPT_BYTES_MAX = 16384 };

/* The bytes of the row in one variable. In the list of a view, the unused copies come last. */
struct row_copy {
    struct row_copy *next;
    const void *variable;    /* only compared, because its scope may have ended; NULL: the copy is unused */
    struct buffer completed; /* struct partial_rows */
    size_t capacity;
    char bytes[];
};

/* Returns the copy of the variable, with space for `size` bytes. NULL: out of memory. */
static struct row_copy *reserve_copy(struct state_view *view, const void *variable, size_t size)
{
    struct row_copy **link = &view->copies;
    while (*link != NULL && (*link)->variable != NULL && (*link)->variable != variable)
        link = &(*link)->next;

    if (*link == NULL || (*link)->capacity < size) {
        const size_t capacity = size > COPY_BYTES_MIN ? size : COPY_BYTES_MIN;
        struct row_copy *copy = realloc(*link, sizeof *copy + capacity);
        if (copy == NULL)
            return NULL;
        if (*link == NULL)
            *copy = (struct row_copy){.next = NULL};
        copy->capacity = capacity;
        *link = copy;
    }
    (*link)->variable = variable;
    return *link;
}

static enum status take_own_row(struct state_view *view, const struct row_key *key, struct bytes bytes, void *ret,
                                struct error *err)
{
    struct row_copy *copy = reserve_copy(view, ret, bytes.size);
    if (copy == NULL)
        return error_set(err, STATUS_NO_MEMORY, "no memory for a row of %s", key->table->name);
    if (bytes.size > 0)
        bytes.data = memcpy(copy->bytes, bytes.data, bytes.size);
    borrow_end(ret);
    borrow_begin(ret, view, &bytes);
    if (decode(key->table, key, bytes, ret, err))
        return key_wrap_error(key, err);

    const struct partial_rows *partial = key->table->partial;
    if (partial == NULL || !partial->is_partial(ret))
        return STATUS_OK;
    copy->completed.limit = partial->size_max + COPY_BYTES_MIN;
    buffer_clear(&copy->completed);
    if (buffer_reserve(&copy->completed, partial->size_max) == NULL)
        return error_set(err, STATUS_NO_MEMORY, "no memory for a row of %s", key->table->name);
    return partial->complete(view, key, ret, &copy->completed, err) ? key_wrap_error(key, err) : STATUS_OK;
}

static void free_first_copy(struct row_copy **link)
{
    struct row_copy *copy = *link;
    *link = copy->next;
    buffer_deinit(&copy->completed);
    free(copy);
}

void row_copies_clear(struct state_view *view)
{
    borrow_end_group(view);
    struct row_copy **link = &view->copies;
    while (*link != NULL && (*link)->variable != NULL) {
        (*link)->variable = NULL;
        if ((*link)->capacity + (*link)->completed.capacity > COPY_KEPT_BYTES_MAX)
            free_first_copy(link);
        else
            link = &(*link)->next;
    }
}

void row_copies_free(struct row_copy **copies)
{
    while (*copies != NULL)
        free_first_copy(copies);
}

/* --- single rows --- */

static enum status keep_and_decode(const struct row_key *key, struct bytes bytes, struct buffer *kept, size_t spare,
                                   void *ret, struct error *err)
{
    buffer_clear(kept);
    buffer_append(kept, bytes.data, bytes.size);
    if (kept->failed || (spare > 0 && buffer_reserve(kept, spare) == NULL))
        return error_set(err, kept->failed, "no memory for a row of %s", key->table->name);
    return decode(key->table, key, buffer_bytes(kept), ret, err) ? key_wrap_error(key, err) : STATUS_OK;
}

/* A partial row needs a copy, because its completion reads the store. The copy goes to `completed`. */
static inline enum status take_row(struct state_view *view, const struct row_key *key, struct bytes bytes,
                                   struct buffer *completed, void *ret, struct error *err)
{
    const struct partial_rows *partial = key->table->partial;
    if (decode(key->table, key, bytes, ret, err))
        return key_wrap_error(key, err);
    if (partial == NULL || !partial->is_partial(ret))
        return STATUS_OK;

    if (completed->limit == 0)
        buffer_init(completed, STORE_VALUE_MIN + partial->size_max);
    TRY(keep_and_decode(key, bytes, completed, partial->size_max, ret, err));
    return partial->complete(view, key, ret, completed, err) ? key_wrap_error(key, err) : STATUS_OK;
}

static inline bool has_only_draft(const struct state_view *view)
{
    return view->state->draft != NULL && view->state->store == NULL;
}

static inline enum status get(struct state_view *view, const struct row_key *key, struct bytes *ret, struct error *err)
{
    struct draft_row drafted;
    if (view->state->draft != NULL && draft_seek(view->state->draft, key->table->store, key_bytes(key), &drafted) &&
        draft_compare_keys(drafted.key, key_bytes(key)) == 0) {
        if (drafted.value.data == NULL)
            return STATUS_NOT_FOUND;
        *ret = drafted.value;
        return STATUS_OK;
    }
    if (has_only_draft(view))
        return STATUS_NOT_FOUND;

    enum status status = store_get(&view->txn, view->state->tables[key->table->store], key_bytes(key), ret, err);
    if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        return status;
    return key_wrap_error(key, err);
}

enum status row_get_bytes(struct state_view *view, const struct row_key *key, struct bytes *ret, struct error *err)
{
    return get(view, key, ret, err);
}

enum status row_get_sized(struct state_view *view, const struct row_key *key, void *ret, size_t size, struct error *err)
{
    struct bytes bytes;
    assert(size == key->table->row_size);
    TRY(get(view, key, &bytes, err));
    if (key->table->owns_bytes)
        return take_own_row(view, key, bytes, ret, err);
    return take_row(view, key, bytes, &view->completed, ret, err);
}

enum status row_load_sized(struct state_view *view, const struct row_key *key, struct buffer *kept, void *ret,
                           size_t size, struct error *err)
{
    struct bytes bytes;
    assert(size == key->table->row_size && key->table->partial == NULL);
    TRY(get(view, key, &bytes, err));
    return keep_and_decode(key, bytes, kept, 0, ret, err);
}

enum status row_get_or_zeros_sized(struct state_view *view, const struct row_key *key, void *ret, size_t size,
                                   struct error *err)
{
    enum status status = row_get_sized(view, key, ret, size, err);
    if (status)
        memset(ret, 0, size);
    return or_absent(status);
}

enum status row_find(struct state_view *view, const struct row_key *key, struct error *err)
{
    struct bytes ignored;
    return get(view, key, &ignored, err);
}

enum status row_exists(struct state_view *view, const struct row_key *key, bool *ret, struct error *err)
{
    enum status status = row_find(view, key, err);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

/* --- the rows with a prefix. Until the first row, `key` is where the cursor starts --- */

struct rows rows_from(struct state_view *view, const struct row_key *prefix, const struct row_key *from,
                      struct error *err)
{
    assert(from->table == prefix->table && from->size >= prefix->size);
    assert(memcmp(from->bytes, prefix->bytes, prefix->size) == 0);
    struct rows rows = {.table = prefix->table, .view = view, .prefix_size = prefix->size, .err = err};
    rows.move = from->size > 0 ? CHRONOS_CURSOR_SEEK_GE : CHRONOS_CURSOR_FIRST;
    rows.key = *from;
    return rows;
}

struct rows rows_of(struct state_view *view, const struct row_key *prefix, struct error *err)
{
    return rows_from(view, prefix, prefix, err);
}

struct rows rows_after(struct state_view *view, const struct row_key *prefix, const struct row_key *after,
                       struct error *err)
{
    struct rows rows = rows_from(view, prefix, after, err);
    rows.key.bytes[rows.key.size++] = 0; /* the lowest key above it */
    rows.move = CHRONOS_CURSOR_SEEK_GE;
    return rows;
}

struct rows rows_backward(struct state_view *view, const struct row_key *prefix, const struct row_key *from,
                          struct error *err)
{
    struct rows rows = rows_from(view, prefix, from != NULL ? from : prefix, err);
    rows.move = rows.key.size > 0 ? CHRONOS_CURSOR_SEEK_LE : CHRONOS_CURSOR_LAST;
    if (from == NULL) {
        memset(rows.key.bytes + prefix->size, 0xff, ROW_KEY_MAX - prefix->size);
        rows.key.size = ROW_KEY_MAX;
    }
    return rows;
}

/* The next row of store and draft together. It seeks each time, because the cursor may be ahead of the draft. */
static enum status move_in_draft(struct rows *rows, bool is_after, struct bytes *ret_key)
{
    struct row_key from = rows->key;
    struct draft_row drafted;
    for (;; is_after = true) {
        if (is_after)
            from.bytes[from.size++] = 0; /* the lowest key above it */
        enum status status = STATUS_NOT_FOUND;
        if (!has_only_draft(rows->view))
            status = store_cursor_move(&rows->cursor, from.size > 0 ? CHRONOS_CURSOR_SEEK_GE : CHRONOS_CURSOR_FIRST,
                                       key_bytes(&from), ret_key, &rows->bytes, rows->err);
        if (or_absent(status) ||
            !draft_seek(rows->view->state->draft, rows->table->store, key_bytes(&from), &drafted) ||
            (status == STATUS_OK && draft_compare_keys(*ret_key, drafted.key) < 0))
            return status;
        *ret_key = drafted.key;
        rows->bytes = drafted.value;
        if (drafted.value.data != NULL)
            return STATUS_OK;
        if (drafted.key.size < rows->prefix_size || memcmp(drafted.key.data, from.bytes, rows->prefix_size) != 0)
            return STATUS_NOT_FOUND;
        memcpy(from.bytes, drafted.key.data, drafted.key.size);
        from.size = (uint16_t)drafted.key.size;
    }
}

static enum status move_cursor(struct rows *rows, struct bytes *ret_key)
{
    const int32_t move = rows->move;
    const bool descends = move == CHRONOS_CURSOR_LAST || move == CHRONOS_CURSOR_SEEK_LE || move == CHRONOS_CURSOR_PREV;
    assert(!descends || !has_only_draft(rows->view));
    if (rows->cursor.handle == NULL && !has_only_draft(rows->view)) {
        struct state_view *view = rows->view;
        enum status status =
            store_cursor_open(&view->txn, view->state->tables[rows->table->store], &rows->cursor, rows->err);
        if (status)
            return status;
    }
    rows->move = descends ? CHRONOS_CURSOR_PREV : CHRONOS_CURSOR_NEXT;
    if (rows->view->state->draft != NULL && !descends)
        return move_in_draft(rows, move == CHRONOS_CURSOR_NEXT, ret_key);
    return store_cursor_move(&rows->cursor, move, key_bytes(&rows->key), ret_key, &rows->bytes, rows->err);
}

/* Moves to the next row with the prefix, of whichever table. */
static enum status step(struct rows *rows)
{
    struct bytes key;
    enum status status = move_cursor(rows, &key);
    if (status == STATUS_NOT_FOUND)
        return status;
    if (status)
        return state_wrap_row(rows->err, rows->table->store, (struct bytes){NULL, 0});
    if (key.size < rows->prefix_size || memcmp(key.data, rows->key.bytes, rows->prefix_size) != 0)
        return STATUS_NOT_FOUND;
    if (key_parse(rows->table, key, &rows->key))
        return STATUS_OK;
    if (state_parse_key(rows->table->store, key, &rows->key, rows->err))
        return state_wrap_row(rows->err, rows->table->store, key);
    return STATUS_OK;
}

bool rows_next_key(struct rows *rows)
{
    while (rows->status == STATUS_OK) {
        rows->status = step(rows);
        if (rows->status == STATUS_OK && (rows->key.table == rows->table || rows->has_all_tables))
            return true;
    }
    return false;
}

bool rows_decode_sized(struct rows *rows, bool borrows, void *ret, size_t size)
{
    assert(size == rows->key.table->row_size);
    if (rows->key.table->owns_bytes && !borrows)
        rows->status = take_own_row(rows->view, &rows->key, rows->bytes, ret, rows->err);
    else
        rows->status = take_row(rows->view, &rows->key, rows->bytes, &rows->completed, ret, rows->err);
    return rows->status == STATUS_OK;
}

enum status rows_end(struct rows *rows, enum status status)
{
    store_cursor_close(&rows->cursor);
    buffer_deinit(&rows->completed);
    if (status)
        return status;
    return or_absent(rows->status);
}

enum status rows_first_key(struct rows *rows)
{
    (void)rows_next_key(rows); /* `status` has the result */
    return rows_end(rows, rows->status);
}

enum status rows_count(struct state_view *view, const struct row_key *prefix, uint32_t max, uint32_t *ret,
                       struct error *err)
{
    struct rows rows = rows_of(view, prefix, err);
    *ret = 0;
    while (*ret < max && rows_next_key(&rows))
        ++*ret;
    return rows_end(&rows, STATUS_OK);
}

enum status rows_exist(struct state_view *view, const struct row_key *prefix, bool *ret, struct error *err)
{
    uint32_t count;
    enum status status = rows_count(view, prefix, 1, &count, err);
    *ret = count > 0;
    return status;
}
