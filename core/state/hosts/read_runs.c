/* Reads rollouts, host runs and output groups (read.h). */
#include <string.h>

#include "state/hosts/keys_internal.h"

static struct id id_at_end(const struct fleet_key *key)
{
    struct id id = {{0}};
    if (key->size >= ID_SIZE)
        memcpy(id.bytes, key->bytes + key->size - ID_SIZE, ID_SIZE);
    return id;
}

enum status state_get_rollout(struct state_view *view, const struct id *execution, struct rollout_row *ret,
                              struct error *err)
{
    const struct fleet_key key = part_key(execution, PART_HEAD, 0);
    struct bytes row;
    enum status status = fleet_get(view, STATE_ROLLOUTS, &key, &row, err);
    return !status && rollout_row_decode(row, ret, err) ? state_wrap_row(err, STATE_ROLLOUTS, FLEET_BYTES(key))
                                                        : status;
}

enum status state_next_due_rollout(struct state_view *view, struct id *execution, struct rollout_row *ret,
                                   struct error *err)
{
    struct fleet_key from = fleet_key_of(FLEET_DUE, 0, 0, execution);
    struct found_row found;
    key_add_number(&from, 0, 1);
    enum status status = fleet_seek(view, STATE_FLEET, &from, 1, false, &found, err);
    if (status)
        return status;
    *execution = id_at_end(&found.key);
    return state_get_rollout(view, execution, ret, err);
}

enum status state_get_output_group(struct state_view *view, const struct id *execution, uint32_t number,
                                   struct output_group *ret, struct error *err)
{
    const struct fleet_key counted = part_key(execution, PART_COUNT, number),
                           key = part_key(execution, PART_GROUP, number);
    struct bytes row;
    uint32_t count = 0;
    enum status status = fleet_get_number(view, STATE_ROLLOUTS, &counted, &count, err);
    if (!status)
        status = fleet_get(view, STATE_ROLLOUTS, &key, &row, err);
    if (status)
        return status;
    if (output_group_decode(row, ret, err))
        return state_wrap_row(err, STATE_ROLLOUTS, FLEET_BYTES(key));
    ret->count = count;
    return STATUS_OK;
}

/* --- the host runs of a run: rows and packed ranges, merged by host --- */

struct merging {
    const struct id *execution;
    uint32_t after; /* the newest host that was given */
    uint32_t last;  /* no later one is wanted */
    struct buffer packed;
    struct reader ranges;
    struct packed_range range; /* the rest of the current one */
    host_run_walk walk;
    void *arg;
    bool is_stopped;
    enum status status;
    struct error *err;
};

static bool collect_packed(void *arg, struct bytes key, struct bytes row)
{
    struct merging *m = arg;
    const uint8_t *at = key.data;
    if (key.size != ID_SIZE + 5 || memcmp(at, m->execution->bytes, ID_SIZE) != 0 || at[ID_SIZE] != PART_PACKED)
        return false;
    m->status = hosts_check_row(STATE_ROLLOUTS, key, row, m->err);
    if (!m->status)
        buffer_append(&m->packed, (const char *)row.data + 1, row.size - 1);
    return !m->status && key_number(at + ID_SIZE + 1, 4) < m->last;
}

/* Gives the packed host runs up to the host `until`. False: the walk ends. */
static bool give_packed(struct merging *m, uint32_t until)
{
    while (!m->is_stopped && (m->range.count > 0 || m->ranges.at != m->ranges.end)) {
        if (m->range.count == 0) {
            m->range = take_packed_range(&m->ranges);
            continue;
        }
        if (m->range.first > until)
            break;
        if (m->range.first > m->after)
            m->is_stopped = !m->walk(m->arg, &(struct host_run){.execution = *m->execution,
                                                                .host = m->range.first,
                                                                .phase = HOST_ENDED,
                                                                .outcome = (enum run_status)m->range.outcome,
                                                                .reason = (enum reason)m->range.reason,
                                                                .group = m->range.group,
                                                                .duration_ms = -1,
                                                                .exit_code = -1,
                                                                .status_code = -1,
                                                                .is_packed = true});
        m->range.first++;
        m->range.count--;
    }
    return !m->is_stopped;
}

static bool give_row(void *arg, struct bytes key, struct bytes row)
{
    struct merging *m = arg;
    struct host_run run;
    if (key.size != ID_SIZE + 4 || memcmp(key.data, m->execution->bytes, ID_SIZE) != 0)
        return false;
    const uint32_t host = (uint32_t)key_number((const uint8_t *)key.data + ID_SIZE, 4);
    if (host > m->last || !give_packed(m, host))
        return false;
    if (host_run_decode(m->execution, host, row, &run, m->err))
        m->status = state_wrap_row(m->err, STATE_HOST_RUNS, key);
    m->is_stopped = m->status || !m->walk(m->arg, &run);
    return !m->is_stopped;
}

static enum status merge(struct state_view *view, struct merging *m)
{
    const struct fleet_key packed = part_key(m->execution, PART_PACKED, m->after + 1),
                           rows = host_run_key(m->execution, m->after + 1);
    if (m->after == UINT32_MAX)
        return STATUS_OK;
    buffer_init(&m->packed, ENTRY_SIZE_MAX);
    enum status status = state_walk_table(view, STATE_ROLLOUTS, FLEET_BYTES(packed), false, collect_packed, m, m->err);
    if (!status && m->packed.failed)
        status = error_set(m->err, m->packed.failed, "no memory for the hosts of a run");
    m->ranges = reader_of(m->packed.data, m->packed.size);
    if (!status && !m->status)
        status = state_walk_table(view, STATE_HOST_RUNS, FLEET_BYTES(rows), false, give_row, m, m->err);
    if (!status && !m->status)
        (void)give_packed(m, m->last); /* nothing follows */
    buffer_deinit(&m->packed);
    return status ? status : m->status;
}

enum status state_walk_host_runs(struct state_view *view, const struct id *execution, uint32_t after,
                                 host_run_walk walk, void *arg, struct error *err)
{
    return merge(view,
                 &(struct merging){
                     .execution = execution, .after = after, .last = UINT32_MAX, .walk = walk, .arg = arg, .err = err});
}

static bool keep_run(void *arg, const struct host_run *run)
{
    *(struct host_run *)arg = *run;
    return false;
}

enum status state_get_host_run(struct state_view *view, const struct id *execution, uint32_t host, struct host_run *ret,
                               struct error *err)
{
    const struct fleet_key key = host_run_key(execution, host);
    struct bytes row;
    enum status status = fleet_get(view, STATE_HOST_RUNS, &key, &row, err);
    if (!status && host_run_decode(execution, host, row, ret, err))
        return state_wrap_row(err, STATE_HOST_RUNS, FLEET_BYTES(key));
    if (status != STATUS_NOT_FOUND)
        return status;
    struct merging m = {
        .execution = execution, .after = host - 1, .last = host, .walk = keep_run, .arg = ret, .err = err};
    status = merge(view, &m);
    return status || m.is_stopped ? status : STATUS_NOT_FOUND;
}

/* --- the host runs of a host --- */

enum status state_next_open_host_run(struct state_view *view, uint32_t host, struct open_host_cursor *cursor,
                                     struct host_run *ret, struct error *err)
{
    struct fleet_key from = fleet_key(FLEET_LANE, NULL, 0);
    struct found_row found;
    key_add_number(&from, host, 4);
    const size_t front = from.size;
    key_add_number(&from, cursor->job, SERIAL_KEY_SIZE);
    key_add_bytes(&from, cursor->execution.bytes, ID_SIZE);
    key_add_number(&from, 0, 1);
    enum status status = fleet_seek(view, STATE_FLEET, &from, front, false, &found, err);
    if (status)
        return status;
    *cursor = (struct open_host_cursor){load_be64(found.key.bytes + front), id_at_end(&found.key)};
    return state_get_host_run(view, &cursor->execution, host, ret, err);
}

/* The newest run of an index that is below `before`; zero: none. */
static enum status find_before(struct state_view *view, enum fleet_kind kind, uint32_t host, struct id before,
                               struct id *ret, struct error *err)
{
    struct found_row found;
    for (int i = ID_SIZE - 1; i >= 0 && before.bytes[i]-- == 0; i--)
        continue;
    const struct fleet_key from = fleet_key_of(kind, host, 0, &before);
    enum status status = fleet_seek(view, STATE_FLEET, &from, from.size - ID_SIZE, true, &found, err);
    *ret = status ? (struct id){{0}} : id_at_end(&found.key);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Rounds have no index by host, which would cost a page of the store for each host and round. */
enum status state_previous_host_run(struct state_view *view, uint32_t host, const struct id *before,
                                    struct host_run *ret, struct error *err)
{
    struct id round = before != NULL ? *before : (struct id){{0}}, single; /* one below zero is the highest id */
    enum status status = host != 0 ? find_before(view, FLEET_SINGLE, host, round, &single, err) : STATUS_NOT_FOUND;
    if (status)
        return status;
    for (uint32_t i = 0; i < SCAN_ROWS_MAX; i++) {
        status = find_before(view, FLEET_ROUND, 0, round, &round, err);
        if (status)
            return status;
        if (id_compare(&round, &single) <= 0)
            break;
        status = state_get_host_run(view, &round, host, ret, err);
        if (status != STATUS_NOT_FOUND)
            return status;
    }
    return id_is_zero(&single) ? STATUS_NOT_FOUND : state_get_host_run(view, &single, host, ret, err);
}
