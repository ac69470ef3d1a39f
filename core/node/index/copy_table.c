#include "node/index/copy_table.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/logging.h"
#include "node/index/indexes.h"
#include "state/tables.h"

struct copy_entry copy_entry_of(const struct copy_row *copy)
{
    const bool has_left = copy->stage == COPY_STOOD_DOWN && copy->has_left;
    return (struct copy_entry){copy->host, (uint8_t)copy->stage, has_left, copy->epoch, (uint64_t)copy->held.stamp};
}

uint32_t copy_table_seek(const struct copy_table *table, const struct id *job)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, table->count, id_compare(&table->jobs[at]->id, job) >= 0);
    return at;
}

struct copied_job *copy_table_find(const struct copy_table *table, const struct id *job)
{
    const uint32_t at = copy_table_seek(table, job);
    return at < table->count && id_compare(&table->jobs[at]->id, job) == 0 ? table->jobs[at] : NULL;
}

uint32_t copied_job_seek(const struct copied_job *job, uint32_t host)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, job->count, job->items[at].host >= host);
    return at;
}

/* --- following the state --- */

static struct copied_job *add_job(struct copy_table *table, const struct id *id)
{
    if (!ARRAY_RESERVE(&table->jobs, &table->capacity, table->count + 1))
        return NULL;
    struct copied_job *job = calloc(1, sizeof *job);
    if (job == NULL)
        return NULL;
    job->id = *id;
    const uint32_t at = copy_table_seek(table, id);
    memmove(table->jobs + at + 1, table->jobs + at, (table->count++ - at) * sizeof(struct copied_job *));
    table->jobs[at] = job;
    return job;
}

static void remove_copy(struct copy_table *table, const struct id *id, uint32_t host)
{
    struct copied_job *job = copy_table_find(table, id);
    if (job == NULL)
        return;
    uint32_t at = copied_job_seek(job, host);
    if (at < job->count && job->items[at].host == host)
        memmove(&job->items[at], &job->items[at + 1], (--job->count - at) * sizeof *job->items);
    job->counted_in = 0;
    if (job->count > 0)
        return;
    at = copy_table_seek(table, id);
    memmove(&table->jobs[at], &table->jobs[at + 1], (--table->count - at) * sizeof *table->jobs);
    free(job->items);
    free(job);
}

static bool put_entry(struct copied_job *job, const struct copy_row *copy)
{
    const uint32_t at = copied_job_seek(job, copy->host);
    if (at == job->count || job->items[at].host != copy->host) {
        if (!ARRAY_RESERVE(&job->items, &job->capacity, job->count + 1))
            return false;
        memmove(job->items + at + 1, job->items + at, (job->count++ - at) * sizeof *job->items);
    }
    job->items[at] = copy_entry_of(copy);
    job->counted_in = 0;
    return true;
}

static void put_copy(struct copy_table *table, const struct copy_row *copy)
{
    struct copied_job *job = copy_table_find(table, &copy->job);
    if (copy->stage != COPY_DROPPED) {
        if ((job != NULL || (job = add_job(table, &copy->job)) != NULL) && put_entry(job, copy))
            return;
        LOG_ERROR("out of memory; lists of autonomous jobs miss a copy", LOG_STRING("job", copy->name));
    }
    remove_copy(table, &copy->job, copy->host);
}

static bool copies_open(struct indexes *indexes)
{
    struct state_view view = {.state = NULL};
    struct copy_row copy = {.host = 0};
    struct error err;
    indexes->copies.generation++;
    indexes->copies.changes++;
    enum status status = state_view_begin(cluster_state(indexes->cluster), &view, &err);
    for (bool is_first = true; status == STATUS_OK; is_first = false) {
        const struct id last = copy.job;
        status = state_next_copy(&view, is_first ? NULL : &last, copy.host, ~0U, &copy, &err);
        if (status == STATUS_OK)
            put_copy(&indexes->copies, &copy);
    }
    if (status != STATUS_NOT_FOUND)
        LOG_ERROR("lists of autonomous jobs miss copies until the next start", LOG_ERROR_FIELD(&err));
    state_view_end(&view);
    return true;
}

static void copies_free(struct indexes *indexes)
{
    struct copy_table *table = &indexes->copies;
    for (uint32_t i = 0; i < table->count; i++) {
        free(table->jobs[i]->items);
        free(table->jobs[i]);
    }
    free(table->jobs);
    *table = (struct copy_table){.generation = table->generation, .changes = table->changes};
}

static void copies_reload(struct indexes *indexes)
{
    copies_free(indexes);
    (void)copies_open(indexes); /* always true */
}

static void change_job(struct copy_table *table, const struct state_change *change)
{
    struct job_brief spec;
    struct error ignored; /* apply has just encoded the row */
    struct copied_job *job;
    if (job_spec_decode_brief(change->row, &spec, &ignored) == STATUS_OK &&
        (job = copy_table_find(table, &spec.id)) != NULL) {
        job->counted_in = 0;
        table->changes++;
    }
}

static bool changes_stamps(const struct indexes *indexes, const struct state_change *change)
{
    struct host_row row;
    struct error ignored; /* likewise */
    if (change->kind != CHANGE_HOST)
        return change->kind == CHANGE_RESOURCE || change->kind == CHANGE_PAUSED_NAME;
    const struct host_entry *before = map_get(&indexes->hosts.entries, &change->host, sizeof change->host);
    return before != NULL && change->row.size > 0 &&
           row_decode_at(KEY(&hosts_table, change->host), change->row, &row, &ignored) == STATUS_OK &&
           before->is_draining != (row.is_draining != 0);
}

/* Runs before the table of hosts follows the change. */
static void copies_change(struct indexes *indexes, const struct state_change *change, struct turn_slice slice)
{
    struct copy_table *table = &indexes->copies;
    struct copy_row copy;
    struct error ignored; /* likewise */
    (void)slice;
    if (change->kind == CHANGE_COPY) {
        table->changes++;
        if (change->row.size > 0 && row_decode_at(KEY(&copies_table, &change->execution, change->host), change->row,
                                                  &copy, &ignored) == STATUS_OK)
            put_copy(table, &copy);
        else
            remove_copy(table, &change->execution, change->host);
    } else if (table->count > 0 && change->kind == CHANGE_JOB) {
        change_job(table, change);
    } else if (table->count > 0 && changes_stamps(indexes, change)) {
        table->generation++;
        table->changes++;
    }
}

const struct index_ops copy_table_ops = {copies_open, copies_change, copies_reload, NULL, copies_free};
