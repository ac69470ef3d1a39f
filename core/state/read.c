/* Single reads and walks over a view. */
#include <string.h>

#include "state/state_internal.h"

enum status state_find_job(struct state_view *view, const char *name, size_t size, struct id *ret, struct error *err)
{
    if (size == 0 || size > JOB_NAME_MAX)
        return STATUS_NOT_FOUND; /* too long for a job's name */
    return row_get(view, KEY(&names_table, ((struct bytes){name, size})), ret, err);
}

static bool is_equal(const uint8_t *a, const uint8_t *b, size_t size)
{
    uint8_t difference = 0;
    for (size_t i = 0; i < size; i++)
        difference |= a[i] ^ b[i];
    return difference == 0;
}

/* The first half of a key leads to its row, whose place a caller may learn from the time of an answer. The rest is
 * compared in constant time. */
enum status state_find_ping(struct state_view *view, struct bytes key, uint64_t *ret_serial, struct error *err)
{
    if (key.size == 0 || key.size > PING_KEY_MAX)
        return STATUS_NOT_FOUND;
    const struct bytes lead = {key.data, key.size / 2};
    struct rows rows = rows_of(view, KEY(&ping_keys_table, lead), err);
    struct link_row link;
    while (rows_next_key(&rows)) {
        const struct bytes stored = key_value(&rows.key, 0);
        if (stored.size == key.size && is_equal(stored.data, key.data, key.size) && rows_decode(&rows, &link)) {
            *ret_serial = (uint64_t)link.on;
            break;
        }
    }
    return rows_end(&rows, rows.status);
}

enum status state_get_job(struct state_view *view, const struct id *id, struct job_row *ret, struct error *err)
{
    return row_get(view, KEY(&jobs_table, id), ret, err);
}

enum status state_get_marks(struct state_view *view, uint64_t serial, struct job_marks *ret, struct error *err)
{
    return row_get(view, KEY(&marks_table, serial), ret, err);
}

enum status state_get_health(struct state_view *view, uint64_t serial, struct health_row *ret, struct error *err)
{
    return row_get_or_zeros(view, KEY(&health_table, serial), ret, err);
}

enum status state_get_tally(struct state_view *view, uint64_t serial, struct job_tally *ret, struct error *err)
{
    return row_get_or_zeros(view, KEY(&tallies_table, serial), ret, err);
}

enum status state_get_step(struct state_view *view, const struct id *round, uint64_t serial, struct step_row *ret,
                           struct error *err)
{
    return row_get(view, KEY(&steps_table, round, serial), ret, err);
}

enum status state_get_spec(struct state_view *view, uint64_t serial, struct job_spec *ret, struct error *err)
{
    return row_get(view, KEY(&sched_table, serial), ret, err);
}

enum status state_get_spec_by_id(struct state_view *view, const struct id *id, struct job_spec *ret, struct error *err)
{
    struct job_row job;
    TRY(state_get_job(view, id, &job, err));
    return state_get_spec(view, job.serial, ret, err);
}

enum status state_get_job_by_serial(struct state_view *view, uint64_t serial, struct job_row *ret, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));
    return state_get_job(view, &spec.id, ret, err);
}

enum status state_get_version_row(struct state_view *view, uint64_t serial, uint32_t version, struct job_row *ret,
                                  struct error *err)
{
    return row_get(view, KEY(&versions_table, serial, version), ret, err);
}

/* The current version, which is asked for most, is in `jobs`. */
enum status state_get_version(struct state_view *view, uint64_t serial, uint32_t version, struct job_row *ret,
                              struct error *err)
{
    struct job_spec spec;
    const enum status status = state_get_spec(view, serial, &spec, err);
    TRY(or_absent(status));

    if (status == STATUS_NOT_FOUND || spec.version != version)
        return state_get_version_row(view, serial, version, ret, err);
    return state_get_job(view, &spec.id, ret, err);
}

enum status state_get_open(struct state_view *view, const struct id *execution, struct open_run *ret, struct error *err)
{
    return row_get(view, KEY(&open_table, execution), ret, err);
}

enum status state_get_execution(struct state_view *view, const struct id *execution, struct execution_row *ret,
                                struct error *err)
{
    return row_get(view, KEY(&executions_table, execution), ret, err);
}

enum status state_get_idempotency(struct state_view *view, const uint8_t key[IDEMPOTENCY_DIGEST_SIZE],
                                  struct idempotency_row *ret, struct error *err)
{
    struct idempotency_row row;
    enum status status = row_get(view, KEY(&idempotency_table, key), &row, err);
    if (status)
        return status;
    if (idempotency_is_over(row.created_ms, view->stamp_ms))
        return STATUS_NOT_FOUND;
    *ret = row;
    return STATUS_OK;
}

enum status state_get_node(struct state_view *view, const char *name, struct node_row *ret, struct error *err)
{
    if (name[0] == '\0' || strlen(name) > NODE_NAME_MAX)
        return STATUS_NOT_FOUND; /* too long for a node's name */
    return row_get(view, KEY(&nodes_table, name), ret, err);
}

enum status state_get_resource(struct state_view *view, enum resource_kind kind, const char *name,
                               struct resource_row *ret, struct error *err)
{
    if (strlen(name) > JOB_NAME_MAX)
        return STATUS_NOT_FOUND; /* too long for a name */
    return row_get(view, KEY(&resources_table, kind, name), ret, err);
}

enum status state_get_strikes(struct state_view *view, const struct row_key *key, struct strike_row *ret,
                              struct error *err)
{
    return row_get(view, key, ret, err);
}

enum status state_find_quarantine(struct state_view *view, const char *executor, char ret_version[STRIKE_VERSION_SIZE],
                                  int64_t *ret_since_ms, struct error *err)
{
    struct strike_row plugin;
    if (strlen(executor) >= STRIKE_EXECUTOR_SIZE)
        return STATUS_NOT_FOUND; /* too long for an executor's name */
    struct rows rows = rows_of(view, KEY(&plugin_strikes_table, executor), err);
    while (rows_next(&rows, &plugin)) {
        if (!strike_row_quarantines(&plugin))
            continue;
        const char *version = key_text(&rows.key, 1);
        memcpy(ret_version, version, strlen(version) + 1);
        *ret_since_ms = plugin.at_ms;
        break;
    }
    return rows_end(&rows, rows.status);
}

enum status state_get_restored(struct state_view *view, struct id *ret_cluster, uint8_t ret_digest[RESTORE_DIGEST_SIZE],
                               struct error *err)
{
    struct bytes row;
    enum status status = row_get(view, META_KEY(META_RESTORED), &row, err);
    if (status)
        return status;
    memcpy(ret_cluster->bytes, row.data, ID_SIZE);
    memcpy(ret_digest, (const uint8_t *)row.data + ID_SIZE, RESTORE_DIGEST_SIZE);
    return STATUS_OK;
}

enum status state_get_restores(struct state_view *view, struct restores *ret, struct error *err)
{
    struct bytes row = {NULL, 0};
    enum status status = or_absent(row_get(view, META_KEY(META_RESTORES), &row, err));
    if (status)
        return status;
    return restores_decode(row, ret, err);
}

enum status state_get_draining(struct state_view *view, uint64_t ret[COMMAND_NODES_MAX], uint32_t *ret_count,
                               struct error *err)
{
    struct bytes row;
    uint32_t count = 0;
    enum status status = row_get(view, META_KEY(META_DRAINING), &row, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    for (int i = 0; status == STATUS_OK && i < COMMAND_NODES_MAX; i++) {
        uint64_t node = load_le64((const uint8_t *)row.data + 8 * i);
        if (node != 0)
            ret[count++] = node;
    }
    *ret_count = count;
    return STATUS_OK;
}

enum status state_was_removed(struct state_view *view, const char *node, bool *ret, struct error *err)
{
    const struct row_key key = removed_key(node);
    return row_exists(view, &key, ret, err);
}

/* Counters for display. Errors are ignored: every other read of the view would report them. */
static struct state_meta counters(struct state_view *view)
{
    struct state_meta meta;
    struct error ignored;
    if (state_read_meta(view->state, &view->txn, &meta, &ignored))
        return (struct state_meta){.jobs_count = 0};
    return meta;
}

uint64_t state_count_jobs(struct state_view *view)
{
    return counters(view).jobs_count;
}

uint64_t state_count_executions(struct state_view *view)
{
    return counters(view).executions_count;
}

uint64_t state_executions_bytes(struct state_view *view)
{
    return counters(view).executions_bytes;
}

enum status state_walk_table(struct state_view *view, enum state_table table, struct bytes from, bool descending,
                             state_walk walk, void *arg, struct error *err)
{
    struct store_cursor cursor;
    enum status status = store_cursor_open(&view->txn, view->state->tables[table], &cursor, err);
    if (status)
        return error_wrap(err, "table %s", state_table_name(table));
    int32_t seek = descending ? CHRONOS_CURSOR_SEEK_LE : CHRONOS_CURSOR_SEEK_GE;
    int32_t end = descending ? CHRONOS_CURSOR_LAST : CHRONOS_CURSOR_FIRST;
    int32_t op = from.size > 0 ? seek : end;
    for (;;) {
        struct bytes key, row;
        status = store_cursor_move(&cursor, op, from, &key, &row, err);
        if (status || !walk(arg, key, row))
            break;
        op = descending ? CHRONOS_CURSOR_PREV : CHRONOS_CURSOR_NEXT;
    }
    store_cursor_close(&cursor);
    if (status && status != STATUS_NOT_FOUND)
        return state_wrap_row(err, table, (struct bytes){NULL, 0});
    return STATUS_OK;
}
