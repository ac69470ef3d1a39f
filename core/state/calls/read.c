/* Finds and lists calls. */
#include "state/calls/rows_internal.h"

enum status state_find_failed_call(struct state_view *view, uint64_t serial, const struct call *call, struct error *err)
{
    return row_find(view, KEY(&failed_calls_table, serial, call->key, &call->id), err);
}

/* --- lists --- */

struct listing {
    struct state_view *view;
    const struct call_query *query;
    struct open_run run;
    struct error *err;
};

static struct row_key prefix_of(const struct call_query *query)
{
    if (query->status == CALL_RUNNING)
        return *KEY(&open_by_job_table, query->serial);
    const struct row_table *table = query->key != NULL ? &calls_by_key_table : &waiting_calls_table;
    if (query->status == CALL_FAILED)
        table = &failed_calls_table;
    struct row_key *prefix = KEY(table, query->serial);
    const char *text = table == &waiting_calls_table ? query->group : query->key;
    if (text != NULL)
        key_add(prefix, text);
    return *prefix;
}

/* The cursor of a query is the rest of a key. */
static struct rows list_begin(struct listing *l)
{
    const struct call_query *query = l->query;
    const struct row_key prefix = prefix_of(query);
    const struct row_key from = key_extended(&prefix, (struct bytes){query->cursor, query->cursor_size});
    struct rows rows = rows_from(l->view, &prefix, &from, l->err);
    rows.has_all_tables = true; /* the rows of groups count as examined */
    return rows;
}

static enum status forget_deleted_run(struct listing *l, struct call *call)
{
    if (id_is_zero(&call->execution))
        return STATUS_OK;
    enum status status = row_find(l->view, KEY(&executions_table, &call->execution), l->err);
    if (status == STATUS_NOT_FOUND)
        call->execution = (struct id){{0}};
    return or_absent(status);
}

static enum status read_running(struct listing *l, struct id execution, struct call *ret)
{
    enum status status = state_get_open(l->view, &execution, &l->run, l->err);
    if (status)
        return status;
    call_of_run(&l->run, ret);
    return STATUS_OK;
}

static enum status read_stored(struct listing *l, struct rows *rows, struct call *ret)
{
    struct call_place place;
    if (rows->table != &calls_by_key_table)
        return rows_decode(rows, ret) ? STATUS_OK : rows->status;
    if (!rows_decode(rows, &place))
        return rows->status;
    const struct row_key *key = KEY(&waiting_calls_table, l->query->serial, place.group, place.at_ms, &place.id);
    return row_get(l->view, key, ret, l->err);
}

/* *ret has no key if the row is no call. */
static enum status read_call(struct listing *l, struct rows *rows, struct call *ret)
{
    ret->key[0] = '\0';
    if (rows->key.table != rows->table)
        return STATUS_OK;
    if (rows->table == &open_by_job_table)
        return read_running(l, key_id(&rows->key, 1), ret);
    enum status status = read_stored(l, rows, ret);
    if (status)
        return status;
    return forget_deleted_run(l, ret);
}

static bool is_wanted(const struct call_query *query, const struct call *call)
{
    return call->key[0] != '\0' && (query->key == NULL || strcmp(query->key, call->key) == 0) &&
           (query->group == NULL || strcmp(query->group, call->group) == 0);
}

enum status state_list_calls(struct state_view *view, struct call_query *query, call_visit visit, void *arg,
                             struct error *err)
{
    struct listing l = {.view = view, .query = query, .err = err};
    struct call call;
    enum status status = STATUS_OK;
    struct rows rows = list_begin(&l);
    for (uint32_t examined = 0; rows_next_key(&rows) && examined < CALLS_EXAMINED_MAX; examined++) {
        status = read_call(&l, &rows, &call);
        if (status || (is_wanted(query, &call) && !visit(arg, &call)))
            break;
    }
    query->cursor_size = status || rows.status ? 0 : rows.key.size - rows.prefix_size;
    memcpy(query->cursor, rows.key.bytes + rows.prefix_size, query->cursor_size);
    return or_absent(rows_end(&rows, status));
}
