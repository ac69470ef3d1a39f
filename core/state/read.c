/* Single reads and walks over a view. */
#include <string.h>

#include "state/state_internal.h"

static enum status get(struct state_view *view, enum state_table table, struct bytes key, struct bytes *ret,
                       struct error *err)
{
    enum status status = store_get(&view->txn, view->state->tables[table], key, ret, err);
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? status : state_wrap_row(err, table, key);
}

enum status state_find_job(struct state_view *view, const char *name, size_t size, struct id *ret, struct error *err)
{
    struct bytes row, key = {name, size};
    if (size == 0 || size > JOB_NAME_MAX)
        return STATUS_NOT_FOUND; /* too long for a job's name */
    enum status status = get(view, STATE_NAMES, key, &row, err);
    if (status)
        return status;
    struct reader r = reader_of(row.data, row.size);
    status = row_open(&r, "names", err);
    struct id id = take_id(&r);
    if (!status)
        status = row_close(&r, "names", err);
    if (status)
        return state_wrap_row(err, STATE_NAMES, key);
    *ret = id;
    return STATUS_OK;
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
struct ping_search {
    const struct link_key *wanted;
    size_t lead_size;
    enum status status; /* OK: `link` is the row */
    struct link_row link;
    struct error *err;
};

static bool look_at_ping(void *arg, struct bytes key, struct bytes row)
{
    struct ping_search *search = arg;
    const uint8_t *wanted = search->wanted->bytes;
    if (key.size < search->lead_size || memcmp(key.data, wanted, search->lead_size) != 0)
        return false;
    if (key.size != search->wanted->size || !is_equal(key.data, wanted, key.size))
        return true;
    search->status = link_row_decode(row, &search->link, search->err);
    return false;
}

enum status state_find_ping(struct state_view *view, struct bytes key, uint64_t *ret_serial, struct error *err)
{
    char text[PING_KEY_MAX + 1] = "";
    if (key.size == 0 || key.size > PING_KEY_MAX || memchr(key.data, '\0', key.size) != NULL)
        return STATUS_NOT_FOUND;
    memcpy(text, key.data, key.size);
    struct link_key wanted = link_ping(text);
    struct ping_search search = {
        .wanted = &wanted, .lead_size = 1 + key.size / 2, .status = STATUS_NOT_FOUND, .err = err};
    enum status status = state_walk_table(view, STATE_LINKS, (struct bytes){wanted.bytes, search.lead_size}, false,
                                          look_at_ping, &search, err);
    if (!status)
        status = search.status;
    if (!status)
        *ret_serial = (uint64_t)search.link.on;
    return status;
}

enum status state_get_job(struct state_view *view, const struct id *id, struct job_row *ret, struct error *err)
{
    struct bytes row;
    enum status status = get(view, STATE_JOBS, KEY_BYTES(*id), &row, err);
    if (status)
        return status;
    status = job_row_decode(row, ret, err);
    return status ? state_wrap_row(err, STATE_JOBS, KEY_BYTES(*id)) : STATUS_OK;
}

enum status state_get_marks(struct state_view *view, uint64_t serial, struct job_marks *ret, struct error *err)
{
    struct serial_key key = serial_key(serial);
    struct bytes row;
    enum status status = get(view, STATE_MARKS, KEY_BYTES(key), &row, err);
    if (status)
        return status;
    status = job_marks_decode(row, ret, err);
    return status ? state_wrap_row(err, STATE_MARKS, KEY_BYTES(key)) : STATUS_OK;
}

enum status state_get_health(struct state_view *view, uint64_t serial, struct health_row *ret, struct error *err)
{
    struct serial_key key = serial_key(serial);
    struct bytes row;
    *ret = (struct health_row){.troubles = 0};
    enum status status = get(view, STATE_HEALTH, KEY_BYTES(key), &row, err);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return health_row_decode(row, ret, err) ? state_wrap_row(err, STATE_HEALTH, KEY_BYTES(key)) : STATUS_OK;
}

enum status state_get_tally(struct state_view *view, uint64_t serial, struct job_tally *ret, struct error *err)
{
    struct serial_key key = serial_key(serial);
    struct bytes row;
    *ret = (struct job_tally){.runs = 0};
    enum status status = get(view, STATE_TALLIES, KEY_BYTES(key), &row, err);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return job_tally_decode(row, ret, err) ? state_wrap_row(err, STATE_TALLIES, KEY_BYTES(key)) : STATUS_OK;
}

enum status state_get_step(struct state_view *view, const struct id *round, uint64_t serial, struct step_row *ret,
                           struct error *err)
{
    struct round_key key = round_key_step(round, serial);
    struct bytes row;
    enum status status = get(view, STATE_ROUNDS, KEY_BYTES(key), &row, err);
    if (status)
        return status;
    return step_row_decode(row, ret, err) ? state_wrap_row(err, STATE_ROUNDS, KEY_BYTES(key)) : STATUS_OK;
}

enum status state_get_spec(struct state_view *view, uint64_t serial, struct job_spec *ret, struct error *err)
{
    struct serial_key key = serial_key(serial);
    struct bytes row;
    enum status status = get(view, STATE_SCHED, KEY_BYTES(key), &row, err);
    if (status)
        return status;
    status = job_spec_decode(serial, row, ret, err);
    return status ? state_wrap_row(err, STATE_SCHED, KEY_BYTES(key)) : STATUS_OK;
}

enum status state_get_version_row(struct state_view *view, uint64_t serial, uint32_t version, struct job_row *ret,
                                  struct error *err)
{
    struct version_key key = version_key(serial, version);
    struct bytes row;
    enum status status = get(view, STATE_VERSIONS, KEY_BYTES(key), &row, err);
    if (status)
        return status;
    status = job_row_decode(row, ret, err);
    return status ? state_wrap_row(err, STATE_VERSIONS, KEY_BYTES(key)) : STATUS_OK;
}

static enum status get_old_version(struct state_view *view, uint64_t serial, uint32_t version,
                                   struct bytes *ret_document, struct error *err)
{
    struct job_row job;
    enum status status = state_get_version_row(view, serial, version, &job, err);
    if (!status)
        *ret_document = job.document;
    return status;
}

/* The current version, which is asked for most, is in `jobs`. */
enum status state_get_version(struct state_view *view, uint64_t serial, uint32_t version, struct bytes *ret_document,
                              struct error *err)
{
    struct job_spec spec;
    struct job_row job;
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    if (status == STATUS_NOT_FOUND || spec.version != version)
        return get_old_version(view, serial, version, ret_document, err);
    status = state_get_job(view, &spec.id, &job, err);
    if (status)
        return status;
    *ret_document = job.document;
    return STATUS_OK;
}

enum status state_get_open(struct state_view *view, const struct id *execution, struct open_run *ret, struct error *err)
{
    struct bytes row;
    enum status status = get(view, STATE_OPEN, KEY_BYTES(*execution), &row, err);
    if (status)
        return status;
    status = open_run_decode(execution, row, ret, err);
    return status ? state_wrap_row(err, STATE_OPEN, KEY_BYTES(*execution)) : STATUS_OK;
}

enum status state_get_execution(struct state_view *view, const struct id *execution, struct execution_row *ret,
                                struct error *err)
{
    struct bytes row;
    enum status status = get(view, STATE_EXECUTIONS, KEY_BYTES(*execution), &row, err);
    if (status)
        return status;
    status = execution_row_decode(row, ret, err);
    return status ? state_wrap_row(err, STATE_EXECUTIONS, KEY_BYTES(*execution)) : STATUS_OK;
}

enum status state_get_idempotency(struct state_view *view, const uint8_t key[IDEMPOTENCY_DIGEST_SIZE],
                                  struct idempotency_row *ret, struct error *err)
{
    struct bytes bytes, name = {key, IDEMPOTENCY_DIGEST_SIZE};
    struct idempotency_row row;
    enum status status = get(view, STATE_IDEMPOTENCY, name, &bytes, err);
    if (status)
        return status;
    if (idempotency_row_decode(bytes, &row, err))
        return state_wrap_row(err, STATE_IDEMPOTENCY, name);
    if (idempotency_is_over(row.created_ms, view->stamp_ms))
        return STATUS_NOT_FOUND;
    *ret = row;
    return STATUS_OK;
}

enum status state_get_node(struct state_view *view, const char *name, struct node_row *ret, struct error *err)
{
    struct bytes row, key = {name, strlen(name)};
    if (key.size == 0 || key.size > NODE_NAME_MAX)
        return STATUS_NOT_FOUND; /* too long for a node's name */
    enum status status = get(view, STATE_NODES, key, &row, err);
    if (status)
        return status;
    status = node_row_decode(row, ret, err);
    return status ? state_wrap_row(err, STATE_NODES, key) : STATUS_OK;
}

enum status state_get_resource(struct state_view *view, enum resource_kind kind, const char *name,
                               struct resource_row *ret, struct error *err)
{
    struct bytes row;
    if (strlen(name) > JOB_NAME_MAX)
        return STATUS_NOT_FOUND; /* too long for a name */
    struct resource_key key = resource_key(kind, name);
    enum status status = get(view, STATE_RESOURCES, (struct bytes){key.bytes, key.size}, &row, err);
    if (status)
        return status;
    status = resource_row_decode(row, ret, err);
    return status ? state_wrap_row(err, STATE_RESOURCES, (struct bytes){key.bytes, key.size}) : STATUS_OK;
}

enum status state_get_strikes(struct state_view *view, const struct strike_key *key, struct strike_row *ret,
                              struct error *err)
{
    struct bytes row, name = {key->bytes, key->size};
    enum status status = get(view, STATE_STRIKES, name, &row, err);
    if (status)
        return status;
    status = strike_row_decode(row, ret, err);
    return status ? state_wrap_row(err, STATE_STRIKES, name) : STATUS_OK;
}

struct quarantine_search {
    const char *executor;
    char version[STRIKE_VERSION_SIZE];
    int64_t since_ms; /* 0: none */
    enum status status;
    struct error *err;
};

static bool look_at_plugin(void *arg, struct bytes key, struct bytes bytes)
{
    struct quarantine_search *search = arg;
    char executor[STRIKE_EXECUTOR_SIZE];
    struct strike_row row;
    if (!strike_key_read(key, executor, search->version) || strcmp(executor, search->executor) != 0)
        return false;
    search->status = strike_row_decode(bytes, &row, search->err);
    if (search->status == STATUS_OK && strike_row_quarantines(&row))
        search->since_ms = row.at_ms;
    return search->status == STATUS_OK && search->since_ms == 0;
}

enum status state_find_quarantine(struct state_view *view, const char *executor, char ret_version[STRIKE_VERSION_SIZE],
                                  int64_t *ret_since_ms, struct error *err)
{
    struct quarantine_search search = {.executor = executor, .err = err};
    if (strlen(executor) >= STRIKE_EXECUTOR_SIZE)
        return STATUS_NOT_FOUND; /* too long for an executor's name */
    struct strike_key from = strike_key_plugin(executor, "");
    enum status status = state_walk_table(view, STATE_STRIKES, (struct bytes){from.bytes, from.size}, false,
                                          look_at_plugin, &search, err);
    if (!status)
        status = search.status;
    if (status || search.since_ms == 0)
        return status ? status : STATUS_NOT_FOUND;
    memcpy(ret_version, search.version, sizeof search.version);
    *ret_since_ms = search.since_ms;
    return STATUS_OK;
}

enum status state_get_restored(struct state_view *view, struct id *ret_cluster, uint8_t ret_digest[RESTORE_DIGEST_SIZE],
                               struct error *err)
{
    struct bytes row;
    enum status status = get(view, STATE_META, (struct bytes){meta_restored, strlen(meta_restored)}, &row, err);
    if (status)
        return status;
    if (row.size != META_RESTORED_SIZE)
        return error_set(err, STATUS_CORRUPT, "table meta: the row \"%s\" has %zu bytes instead of %d", meta_restored,
                         row.size, META_RESTORED_SIZE);
    memcpy(ret_cluster->bytes, row.data, ID_SIZE);
    memcpy(ret_digest, (const uint8_t *)row.data + ID_SIZE, RESTORE_DIGEST_SIZE);
    return STATUS_OK;
}

enum status state_get_restores(struct state_view *view, struct restores *ret, struct error *err)
{
    struct bytes row = {NULL, 0};
    enum status status = get(view, STATE_META, (struct bytes){meta_restores, strlen(meta_restores)}, &row, err);
    return status && status != STATUS_NOT_FOUND ? status : restores_decode(row, ret, err);
}

enum status state_get_draining(struct state_view *view, uint64_t ret[COMMAND_NODES_MAX], uint32_t *ret_count,
                               struct error *err)
{
    struct bytes row;
    uint32_t count = 0;
    enum status status = get(view, STATE_META, (struct bytes){meta_draining, strlen(meta_draining)}, &row, err);
    if (status == STATUS_OK && row.size != META_DRAINING_SIZE)
        return error_set(err, STATUS_CORRUPT, "table meta: the row \"%s\" has %zu bytes instead of %d", meta_draining,
                         row.size, META_DRAINING_SIZE);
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
    struct removed_key key = removed_key(node);
    struct bytes row;
    enum status status = get(view, STATE_META, (struct bytes){key.text, key.size}, &row, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    *ret = status == STATUS_OK;
    return STATUS_OK;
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
