#include "node/index/indexes.h"

#include "lib/base/logging.h"
#include "node/index/job_order.h"

typedef enum status (*index_load)(struct indexes *indexes, struct state_view *view, struct error *err);

static void load(struct indexes *indexes, index_load read, void (*report)(const struct error *err))
{
    struct state_view view;
    struct error err;
    enum status status = state_view_begin(cluster_state(indexes->cluster), &view, &err);
    if (status == STATUS_OK) {
        status = read(indexes, &view, &err);
        state_view_end(&view);
    }
    if (status != STATUS_OK)
        report(&err);
}

/* --- last runs, with the metrics and tags of jobs --- */

static void report_jobs(const struct error *err)
{
    LOG_ERROR("the overview and some filters of lists miss jobs until the next start", LOG_ERROR_FIELD(err));
}

static enum status read_jobs(struct indexes *indexes, struct state_view *view, struct error *err)
{
    enum status status = last_runs_load(&indexes->jobs, view, err);
    if (status == STATUS_OK)
        status = job_metrics_load(indexes->job_metrics, view, err);
    /* A request for metrics then has little left to read. */
    return status == STATUS_OK ? job_metrics_select(indexes->job_metrics, view, err) : status;
}

static bool jobs_open(struct indexes *indexes)
{
    last_runs_init(&indexes->jobs);
    indexes->job_metrics = job_metrics_new(indexes->metrics_jobs_max);
    if (indexes->job_metrics != NULL)
        load(indexes, read_jobs, report_jobs);
    return indexes->job_metrics != NULL;
}

static void jobs_reload(struct indexes *indexes)
{
    job_order_forget(indexes->job_order);
    load(indexes, read_jobs, report_jobs);
}

static void jobs_change(struct indexes *indexes, const struct state_change *change, struct turn_slice slice)
{
    (void)slice;
    job_metrics_change(indexes->job_metrics, change);
    if (!last_runs_change(&indexes->jobs, change))
        jobs_reload(indexes);
}

static void jobs_free(struct indexes *indexes)
{
    last_runs_deinit(&indexes->jobs);
    job_metrics_free(indexes->job_metrics);
    buffer_deinit(&indexes->tags.text);
}

static const struct index_ops jobs_ops = {jobs_open, jobs_change, jobs_reload, NULL, jobs_free};

/* --- tokens and sessions --- */

static void report_token(const struct error *err)
{
    LOG_ERROR("a token of the API is not valid on this node", LOG_ERROR_FIELD(err));
}

static enum status read_tokens(struct indexes *indexes, struct state_view *view, struct error *err)
{
    enum status status = token_table_load(&indexes->issued, view, err);
    return status == STATUS_OK ? session_table_load(&indexes->sessions, view, err) : status;
}

static void credentials_reload(struct indexes *indexes)
{
    load(indexes, read_tokens, report_token);
}

static bool credentials_open(struct indexes *indexes)
{
    token_table_init(&indexes->issued);
    session_table_init(&indexes->sessions);
    credentials_reload(indexes);
    return true;
}

static void credentials_change(struct indexes *indexes, const struct state_change *change, struct turn_slice slice)
{
    struct error err;
    (void)slice;
    if (change->kind != CHANGE_RESOURCE)
        return;
    if (token_table_change(&indexes->issued, change->row, &err) != STATUS_OK)
        report_token(&err);
    if (session_table_change(&indexes->sessions, change->row, &err) != STATUS_OK)
        report_token(&err);
}

static void credentials_free(struct indexes *indexes)
{
    token_table_deinit(&indexes->issued);
    session_table_deinit(&indexes->sessions);
}

static const struct index_ops credentials_ops = {credentials_open, credentials_change, credentials_reload, NULL,
                                                 credentials_free};

/* --- the list --- */

/* An index may read those before it. */
static const struct index_ops *const list[] = {&jobs_ops,        &job_order_ops,  &job_catalog_ops,
                                               &team_census_ops, &timeline_ops,   &credentials_ops,
                                               &copy_table_ops,  &host_table_ops, &recipient_cache_ops};
enum { INDEX_COUNT = sizeof list / sizeof list[0] };

bool indexes_open(struct indexes *indexes)
{
    for (int i = 0; i < INDEX_COUNT; i++)
        if (list[i]->open != NULL && !list[i]->open(indexes))
            return false;
    return true;
}

void indexes_changes(struct indexes *indexes, const struct state_changes *changes)
{
    const struct turn_slice slice = turn_slice_begin();
    for (uint32_t at = 0; at < changes->count; at++)
        for (int i = 0; i < INDEX_COUNT; i++)
            if (list[i]->change != NULL)
                list[i]->change(indexes, &changes->items[at], slice);
}

void indexes_reload(struct indexes *indexes)
{
    for (int i = 0; i < INDEX_COUNT; i++)
        if (list[i]->reload != NULL)
            list[i]->reload(indexes);
}

void indexes_close(struct indexes *indexes)
{
    for (int i = 0; i < INDEX_COUNT; i++)
        if (list[i]->close != NULL)
            list[i]->close(indexes);
}

void indexes_free(struct indexes *indexes)
{
    for (int i = INDEX_COUNT - 1; i >= 0; i--)
        if (list[i]->free != NULL)
            list[i]->free(indexes);
}
