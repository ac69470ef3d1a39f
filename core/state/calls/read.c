/* Finds and lists calls. */
#include "state/calls/rows_internal.h"

static enum status seek_in(const struct state *state, struct store_txn *txn, enum state_table table,
                           struct calls_key *at, size_t front, struct buffer *row, struct error *err)
{
    struct store_cursor cursor;
    struct bytes key, value;
    enum status status = store_cursor_open(txn, state->tables[table], &cursor, err);
    if (status)
        return state_wrap_row(err, table, CALLS_BYTES(*at));
    status = store_cursor_move(&cursor, CHRONOS_CURSOR_SEEK_GE, CALLS_BYTES(*at), &key, &value, err);
    if (!status && (key.size < front || key.size >= sizeof at->bytes || memcmp(key.data, at->bytes, front) != 0))
        status = STATUS_NOT_FOUND;
    if (!status) {
        memmove(at->bytes, key.data, key.size);
        at->size = key.size;
    }
    if (!status && row != NULL) {
        buffer_clear(row);
        buffer_append(row, value.data, value.size);
        status = row->failed ? error_set(err, row->failed, "out of memory for a call") : STATUS_OK;
    }
    store_cursor_close(&cursor);
    return status && status != STATUS_NOT_FOUND ? state_wrap_row(err, table, CALLS_BYTES(*at)) : status;
}

enum status calls_seek(const struct state *state, struct store_txn *txn, struct calls_key *at, size_t front,
                       struct buffer *row, struct error *err)
{
    return seek_in(state, txn, STATE_CALLS, at, front, row, err);
}

enum status state_next_call_counts(struct state_view *view, uint64_t *serial, struct buffer *ret_row, struct error *err)
{
    struct calls_key at = calls_key(CALLS_COUNTS, *serial + 1, NULL);
    enum status status = calls_seek(view->state, &view->txn, &at, 1, ret_row, err);
    if (!status)
        *serial = load_be64(at.bytes + 1);
    return status;
}

enum status state_find_failed_call(struct state_view *view, uint64_t serial, const struct call *call, struct error *err)
{
    struct calls_key at = calls_key_by_key(CALLS_FAILED, serial, call);
    return calls_seek(view->state, &view->txn, &at, at.size, NULL, err);
}

/* --- lists --- */

struct listing {
    struct state_view *view;
    const struct call_query *query;
    struct calls_key at;
    size_t front; /* bytes of `at` that all its rows share */
    struct buffer row;
    struct open_run run;
    struct error *err;
};

static void list_begin(struct listing *l)
{
    const struct call_query *query = l->query;
    if (query->status == CALL_RUNNING) {
        store_be64(l->at.bytes, query->serial);
        l->at.size = SERIAL_KEY_SIZE;
    } else if (query->status == CALL_FAILED || query->key != NULL) {
        l->at = calls_key(query->status == CALL_FAILED ? CALLS_FAILED : CALLS_BY_KEY, query->serial, query->key);
    } else {
        l->at = calls_key(CALLS_QUEUE, query->serial, query->group);
    }
    l->front = l->at.size;
    if (query->cursor_size < sizeof l->at.bytes - l->front) /* any other is not from this list */
        calls_key_add(&l->at, query->cursor, query->cursor_size);
}

static enum status forget_deleted_run(struct listing *l, struct call *call)
{
    struct calls_key at = {.size = ID_SIZE};
    if (id_is_zero(&call->execution))
        return STATUS_OK;
    memcpy(at.bytes, call->execution.bytes, ID_SIZE);
    enum status status = seek_in(l->view->state, &l->view->txn, STATE_EXECUTIONS, &at, ID_SIZE, NULL, l->err);
    if (status == STATUS_NOT_FOUND)
        call->execution = (struct id){{0}};
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* *ret has no key if the row is no call. */
static enum status read_call(struct listing *l, struct call *ret)
{
    struct calls_key key = l->at;
    enum status status = STATUS_OK;
    ret->key[0] = '\0';
    if (l->query->status == CALL_RUNNING) {
        struct id execution;
        memcpy(execution.bytes, key.bytes + SERIAL_KEY_SIZE, ID_SIZE);
        status = state_get_open(l->view, &execution, &l->run, l->err);
        if (!status)
            call_of_run(&l->run, ret);
        return status;
    }
    if (key.bytes[0] == CALLS_QUEUE &&
        key.size ==
            CALLS_FRONT_SIZE + 1 + strnlen((const char *)key.bytes + CALLS_FRONT_SIZE, key.size - CALLS_FRONT_SIZE))
        return STATUS_OK;
    if (key.bytes[0] == CALLS_BY_KEY &&
        !(status = call_place_decode(CALLS_BYTES(l->at), buffer_bytes(&l->row), &key, l->err)))
        status = calls_seek(l->view->state, &l->view->txn, &key, key.size, &l->row, l->err);
    if (!status)
        status = call_decode(CALLS_BYTES(key), buffer_bytes(&l->row), ret, l->err);
    return status ? status : forget_deleted_run(l, ret);
}

static bool is_wanted(const struct call_query *query, const struct call *call)
{
    return call->key[0] != '\0' && (query->key == NULL || strcmp(query->key, call->key) == 0) &&
           (query->group == NULL || strcmp(query->group, call->group) == 0);
}

enum status state_list_calls(struct state_view *view, struct call_query *query, call_visit visit, void *arg,
                             struct error *err)
{
    const enum state_table table = query->status == CALL_RUNNING ? STATE_OPEN_BY_JOB : STATE_CALLS;
    struct listing l = {.view = view, .query = query, .err = err};
    struct call call;
    enum status status;
    buffer_init(&l.row, ENTRY_SIZE_MAX);
    list_begin(&l);
    for (uint32_t examined = 0; !(status = seek_in(view->state, &view->txn, table, &l.at, l.front, &l.row, err));
         examined++) {
        if (examined == CALLS_EXAMINED_MAX || (status = read_call(&l, &call)) != STATUS_OK ||
            (is_wanted(query, &call) && !visit(arg, &call)))
            break;
        calls_key_add(&l.at, "", 1);
    }
    buffer_deinit(&l.row);
    query->cursor_size = status ? 0 : l.at.size - l.front;
    memcpy(query->cursor, l.at.bytes + l.front, query->cursor_size);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
