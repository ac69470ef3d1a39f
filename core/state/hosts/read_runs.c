/* Reads rollouts, host runs and output groups (read.h). */
#include <string.h>

#include "state/hosts/keys_internal.h"

enum status state_get_rollout(struct state_view *view, const struct id *execution, struct rollout_row *ret,
                              struct error *err)
{
    return row_get(view, KEY(&rollouts_table, execution), ret, err);
}

enum status state_next_due_rollout(struct state_view *view, struct id *execution, struct rollout_row *ret,
                                   struct error *err)
{
    struct rows rows = rows_after(view, KEY(&due_rollouts_table), KEY(&due_rollouts_table, execution), err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    *execution = key_id(&rows.key, 0);
    return state_get_rollout(view, execution, ret, err);
}

enum status state_get_output_group(struct state_view *view, const struct id *execution, uint32_t number,
                                   struct output_group *ret, struct error *err)
{
    uint32_t count;
    enum status status = row_get(view, KEY(&output_counts_table, execution, number), &count, err);
    if (status)
        return status;
    status = row_get(view, KEY(&output_groups_table, execution, number), ret, err);
    if (status)
        return status;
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
    struct error *err;
};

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

static enum status collect_packed(struct state_view *view, struct merging *m)
{
    struct rows rows = rows_after(view, KEY(&packed_host_runs_table, m->execution),
                                  KEY(&packed_host_runs_table, m->execution, m->after), m->err);
    struct bytes ranges;
    while (rows_next(&rows, &ranges)) {
        buffer_append(&m->packed, ranges.data, ranges.size);
        if (key_number(&rows.key, 1) >= m->last)
            break;
    }
    m->ranges = reader_of(m->packed.data, m->packed.size);
    return rows_end(
        &rows, m->packed.failed ? error_set(m->err, m->packed.failed, "no memory for the hosts of a run") : STATUS_OK);
}

static enum status give_all(struct state_view *view, struct merging *m)
{
    struct rows rows =
        rows_after(view, KEY(&host_runs_table, m->execution), KEY(&host_runs_table, m->execution, m->after), m->err);
    struct host_run run;
    while (!m->is_stopped && rows_next_key(&rows)) {
        const uint32_t host = (uint32_t)key_number(&rows.key, 1);
        if (host > m->last || !give_packed(m, host) || !rows_decode(&rows, &run))
            break;
        m->is_stopped = !m->walk(m->arg, &run);
    }
    enum status status = rows_end(&rows, STATUS_OK);
    if (status)
        return status;
    (void)give_packed(m, m->last); /* nothing follows */
    return STATUS_OK;
}

static enum status merge(struct state_view *view, struct merging *m, bool may_have_rows)
{
    buffer_init(&m->packed, ENTRY_SIZE_MAX);
    enum status status = collect_packed(view, m);
    if (!status && may_have_rows)
        status = give_all(view, m);
    else if (!status)
        (void)give_packed(m, m->last); /* nothing follows */
    buffer_deinit(&m->packed);
    return status;
}

enum status state_walk_host_runs(struct state_view *view, const struct id *execution, uint32_t after,
                                 host_run_walk walk, void *arg, struct error *err)
{
    struct merging m = {
        .execution = execution, .after = after, .last = UINT32_MAX, .walk = walk, .arg = arg, .err = err};
    return merge(view, &m, true);
}

static bool keep_run(void *arg, const struct host_run *run)
{
    *(struct host_run *)arg = *run;
    return false;
}

enum status state_get_host_run(struct state_view *view, const struct id *execution, uint32_t host, struct host_run *ret,
                               struct error *err)
{
    enum status status = row_get(view, KEY(&host_runs_table, execution, host), ret, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    struct merging m = {
        .execution = execution, .after = host - 1, .last = host, .walk = keep_run, .arg = ret, .err = err};
    status = merge(view, &m, false);
    return status || m.is_stopped ? status : STATUS_NOT_FOUND;
}

/* --- the host runs of a host --- */

enum status state_next_open_host_run(struct state_view *view, uint32_t host, struct open_host_cursor *cursor,
                                     struct host_run *ret, struct error *err)
{
    struct rows rows =
        rows_after(view, KEY(&lanes_table, host), KEY(&lanes_table, host, cursor->job, &cursor->execution), err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    *cursor = (struct open_host_cursor){key_number(&rows.key, 1), key_id(&rows.key, 2)};
    return state_get_host_run(view, &cursor->execution, host, ret, err);
}

/* The newest run that is below `before`, in an index whose keys end with the run; zero: none. */
static enum status find_before(struct state_view *view, const struct row_key *prefix, struct id before, struct id *ret,
                               struct error *err)
{
    struct row_key from = *prefix;
    for (int i = ID_SIZE - 1; i >= 0 && before.bytes[i]-- == 0; i--)
        continue;
    struct rows rows = rows_backward(view, prefix, key_add(&from, &before), err);
    enum status status = rows_first_key(&rows);
    *ret = (struct id){{0}};
    if (status)
        return or_absent(status);
    memcpy(ret->bytes, rows.key.bytes + prefix->size, ID_SIZE);
    return STATUS_OK;
}

/* Rounds have no index by host, which would cost a page of the store for each host and round. */
enum status state_previous_host_run(struct state_view *view, uint32_t host, const struct id *before,
                                    struct host_run *ret, struct error *err)
{
    struct id round = before != NULL ? *before : (struct id){{0}}, single; /* one below zero is the highest id */
    enum status status =
        host != 0 ? find_before(view, KEY(&single_rollouts_table, host), round, &single, err) : STATUS_NOT_FOUND;
    if (status)
        return status;
    for (uint32_t i = 0; i < SCAN_ROWS_MAX; i++) {
        status = find_before(view, KEY(&all_rollouts_table), round, &round, err);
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
