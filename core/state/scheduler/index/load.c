/* Builds the index from a state, at the start and after a snapshot, and frees it. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "state/restore/rows.h"
#include "state/scheduler/deadlines.h"
#include "state/scheduler/index/index_internal.h"
#include "state/scheduler/messages/warnings.h"
#include "state/scheduler/messages/withhold.h"
#include "state/scheduler/offers_internal.h"
#include "state/tables.h"

static enum status load_node(struct scheduler *s, struct rows *rows)
{
    struct node_row node;
    if (!rows_decode(rows, &node))
        return rows->status;
    node_changed(s, &node);
    return STATUS_OK;
}

static enum status load_job(struct scheduler *s, struct rows *rows)
{
    /* The mark is not known yet. INT64_MAX avoids a search for the next due time, which the marks will trigger. */
    const struct job_marks none = {.mark_ms = INT64_MAX};
    return index_put_job(s, key_number(&rows->key, 0), rows->bytes, &none, rows->err);
}

static enum status load_marks(struct scheduler *s, struct rows *rows)
{
    struct job *job = scheduler_job(s, key_number(&rows->key, 0));
    struct job_marks marks;
    if (!rows_decode(rows, &marks))
        return rows->status;
    if (job != NULL)
        index_set_marks(s, job, &marks);
    return STATUS_OK;
}

static enum status load_run(struct scheduler *s, struct rows *rows)
{
    const struct id execution = key_id(&rows->key, 0);
    return index_put_run(s, &execution, rows->bytes, rows->err);
}

/* Everything that was read from a state. */
void index_deinit(struct scheduler *s)
{
    uint32_t cursor = 0;
    struct run *run;
    struct job *job;
    struct held *held;
    while ((run = map_next(&s->runs, &cursor)) != NULL)
        run_unlist(s, run); /* frees the queues */
    heap_deinit(&s->due);   /* before the nodes in it are freed, because it marks them as removed */
    heap_deinit(&s->line);
    heap_deinit(&s->retries);
    heap_deinit(&s->expiries);
    heap_deinit(&s->warnings);
    heap_deinit(&s->silences);
    heap_deinit(&s->hour_reviews);
    free(s->late.runs);
    ruled_clear(s);
    watched_clear(s);
    for (cursor = 0; (run = map_next(&s->runs, &cursor)) != NULL;)
        free(run);
    for (cursor = 0; (held = map_next(&s->held, &cursor)) != NULL;)
        free(held);
    passes_forget(s);
    for (cursor = 0; (job = job_table_next(&s->jobs, &cursor)) != NULL;) {
        rules_free(s, job);
        schedule_pool_unref(&s->schedules, job->schedule);
    }
    job_table_deinit(&s->jobs);
    schedule_pool_deinit(&s->schedules);
    map_deinit(&s->runs);
    map_deinit(&s->held);
    holds_deinit(s);
    demands_deinit(s);
    shares_deinit(s);
    events_clear(s);
    offers_forget(s);
    backfills_clear(s);
    resources_deinit(s);
    fleet_deinit(s);
    calls_deinit(s);
    deadlines_free(s);
}

void index_init(struct scheduler *s)
{
    schedule_pool_init(&s->schedules);
    map_init(&s->passes);
    map_init(&s->runs);
    s->counts = (struct run_counts){.running = 0};
    s->pause_pass = (struct pause_pass){.next = NULL};
    map_init(&s->held);
    map_init(&s->stuck);
    map_init(&s->ruled);
    heap_init(&s->due);
    heap_init(&s->line);
    heap_init(&s->retries);
    heap_init(&s->expiries);
    heap_init(&s->warnings);
    heap_init(&s->silences);
    heap_init(&s->hour_reviews);
    heap_init(&s->looks);
    map_init(&s->watched);
    s->holds = (struct holds){.next_ms = INT64_MAX};
    demands_init(s);
    shares_init(s);
    map_init(&s->events);
    map_init(&s->backfills);
    resources_init(s);
    fleet_init(s);
    calls_init(s);
    s->events_ms = INT64_MAX;
    s->orphans = s->recalls = s->gated = s->paused = (struct run_list){.count = 0};
    s->exempt_runs = NULL;
    s->late = (struct late_order){.runs = NULL};
}

static void clear(struct scheduler *s)
{
    assert(!s->leading);
    index_deinit(s);
    index_init(s);
    s->attention = NULL;
    s->walk.job = NULL;
    s->stats.jobs_enabled = s->stats.jobs_held = s->stats.trials = 0;
    memset(s->nodes, 0, sizeof s->nodes);
    s->node_count = 0;
}

/* How the rows of a table are loaded: by one of the functions. The last two also take the changes of such rows. */
struct table_loader {
    const struct row_table *table;
    enum status (*load)(struct scheduler *s, struct rows *rows);
    enum status (*take_of_job)(struct scheduler *s, uint64_t serial, struct bytes row);
    enum status (*take_keyed)(struct scheduler *s, struct bytes change);
};

static enum status load_as_change(struct scheduler *s, const struct table_loader *loader, const struct rows *rows)
{
    struct buffer change;
    if (loader->take_of_job != NULL)
        return loader->take_of_job(s, key_number(&rows->key, 0), rows->bytes);
    buffer_init(&change, rows->key.size + rows->bytes.size + 64);
    put_blob(&change, rows->key.bytes, rows->key.size);
    buffer_append(&change, rows->bytes.data, rows->bytes.size);
    const enum status status = change.failed ? change.failed : loader->take_keyed(s, buffer_bytes(&change));
    buffer_deinit(&change);
    return status;
}

static enum status load_table(struct scheduler *s, struct state_view *view, const struct table_loader *loader,
                              struct error *err)
{
    struct rows rows = rows_of(view, KEY(loader->table), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        status = loader->load != NULL ? loader->load(s, &rows) : load_as_change(s, loader, &rows);
        if (status != STATUS_OK && loader->load == NULL)
            status = error_set(err, status, "a row cannot be read, or there is no memory for it");
    }
    return rows_end(&rows, status);
}

static enum status load_times(struct scheduler *s, struct state_view *view, struct error *err)
{
    struct restores restores;
    enum status status = state_get_restores(view, &restores, err);
    if (status != STATUS_OK)
        return status;
    s->restored_ms = restores_dropped_ms(&restores);
    return state_get_clock_behind(view, &s->clock_behind_ms, err);
}

enum status scheduler_load(struct scheduler *s, struct state_view *view, struct error *err)
{
    static const struct table_loader loaders[] = {
        {&nodes_table, .load = load_node},
        {&resources_table, .take_keyed = resource_changed},
        {&resources_table, .take_keyed = team_changed},
        {&sched_table, .load = load_job},
        {&marks_table, .load = load_marks},
        {&tallies_table, .take_of_job = tally_changed},
        {&homes_table, .take_of_job = home_changed},
        {&unfit_nodes_table, .take_of_job = unfit_nodes_changed},
        {&open_table, .load = load_run},
        {&events_table, .take_keyed = event_changed},
        {&backfills_table, .take_keyed = backfill_changed},
        {&health_table, .take_of_job = health_changed},
        {&alerts_table, .take_keyed = alert_changed},
        {&early_warnings_table, .take_of_job = early_warning_changed},
        {&run_warnings_table, .take_of_job = run_warning_changed},
    };
    clear(s);
    s->is_loading = true;
    for (size_t i = 0; i < sizeof loaders / sizeof loaders[0]; i++)
        if (load_table(s, view, &loaders[i], err) != STATUS_OK)
            return error_wrap(err, "load the schedule of all jobs");
    s->is_loading = false;
    s->executions = state_count_executions(view);
    enum status status = fleet_load(s, view, err);
    if (status == STATUS_OK)
        status = calls_load(s, view, err);
    if (status == STATUS_OK)
        status = deadlines_load(s, view, err);
    return status != STATUS_OK ? status : load_times(s, view, err);
}
