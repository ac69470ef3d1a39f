#include "node/index/job_catalog.h"

#include <stdlib.h>
#include <string.h>

#include "node/index/indexes.h"
#include "state/rows/members.h"
#include "state/tables.h"

enum {
    STEP_JOBS = 2000,          /* some milliseconds on the pool, and one on the loop */
    CHANGED_MAX = 1024 * 1024, /* bytes of names that change during a step */
};

struct job_catalog {
    struct indexes *indexes;
    struct search_blocks names;
    bool is_wanted, is_ready, is_closed;
    struct step *step; /* NULL: none is under way */
    /* The jobs with names before this one are there. */
    char at[JOB_NAME_TEXT_SIZE];
    struct buffer changed; /* texts: names that have changed since the step began, which may not have seen it */
};

static void leave_step(struct job_catalog *catalog);

static void drop_all(struct job_catalog *catalog)
{
    leave_step(catalog);
    search_blocks_deinit(&catalog->names);
    buffer_clear(&catalog->changed);
    catalog->is_wanted = catalog->is_ready = false;
    catalog->at[0] = '\0';
}

/* --- reading all jobs, on the thread pool --- */

struct step {
    uv_work_t work;
    struct job_catalog *catalog; /* NULL: its result is not wanted any more */
    uv_loop_t *loop;
    struct cluster *cluster;
    const struct state *state; /* holds a reference */
    char at[JOB_NAME_TEXT_SIZE];
    struct id jobs[STEP_JOBS];
    uint32_t count;
    bool is_last, has_failed;
    struct buffer records;
};

static enum status read_names(struct step *step, struct state_view *view, struct error *err)
{
    struct rows rows = rows_from(view, KEY(&names_table), KEY(&names_table, step->at), err);
    while (step->count < STEP_JOBS && rows_next(&rows, &step->jobs[step->count]))
        step->count++;
    step->is_last = !rows_next_key(&rows);
    if (!step->is_last)
        memcpy(step->at, rows.key.bytes, rows.key.size + 1u);
    return rows_end(&rows, STATUS_OK);
}

static enum status read_jobs(struct step *step, struct state_view *view, struct error *err)
{
    uint8_t record[RECORD_MAX];
    enum status status = read_names(step, view, err);
    for (uint32_t i = 0; i < step->count && status == STATUS_OK; i++) {
        struct job_row row;
        status = state_get_job(view, &step->jobs[i], &row, err);
        if (status == STATUS_OK && !job_is_hidden(row.document))
            buffer_append(&step->records, record, search_key_make(&row, record));
    }
    return status == STATUS_OK ? step->records.failed : status;
}

static void run_step(uv_work_t *work)
{
    struct step *step = work->data;
    struct state_view view;
    struct error ignored; /* lists that read the jobs report a damaged row */
    step->has_failed = state_view_begin(step->state, &view, &ignored) != STATUS_OK;
    if (step->has_failed)
        return;
    step->has_failed = read_jobs(step, &view, &ignored) != STATUS_OK;
    state_view_end(&view);
}

static void on_step(uv_work_t *work, int cancelled);

static bool begin_step(struct job_catalog *catalog)
{
    struct step *step = calloc(1, sizeof *step);
    if (step == NULL)
        return false;
    *step = (struct step){.catalog = catalog, .loop = catalog->indexes->loop, .cluster = catalog->indexes->cluster};
    step->work.data = step;
    memcpy(step->at, catalog->at, sizeof step->at);
    buffer_init(&step->records, (size_t)STEP_JOBS * RECORD_MAX);
    step->state = cluster_state_ref(step->cluster);
    catalog->step = step;
    (void)uv_queue_work(step->loop, &step->work, run_step, on_step); /* fails only without a callback */
    return true;
}

/* --- changes --- */

/* Looks at the job of this name as it is now. The state may be newer than the change; then more changes follow. */
static bool follow(struct job_catalog *catalog, struct state_view *view, const char *name)
{
    uint8_t record[RECORD_MAX];
    struct job_row row;
    struct error ignored; /* lists that read the job report a damaged row */
    struct id id;
    const struct bytes text = {name, strlen(name)};
    enum status status = state_find_job(view, name, text.size, &id, &ignored);
    if (status == STATUS_OK)
        status = state_get_job(view, &id, &row, &ignored);
    if (status == STATUS_OK && !job_is_hidden(row.document)) {
        (void)search_key_make(&row, record); /* its size is in it */
        return search_blocks_put(&catalog->names, record) == STATUS_OK;
    }
    if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        search_blocks_remove(&catalog->names, text);
    return status == STATUS_OK || status == STATUS_NOT_FOUND;
}

/* False: the names lack a change. */
static bool follow_all(struct job_catalog *catalog, struct bytes names)
{
    struct state_view view;
    struct error ignored; /* the next request tries again */
    bool is_good = true;
    if (names.size == 0)
        return true;
    if (state_view_begin(cluster_state(catalog->indexes->cluster), &view, &ignored) != STATUS_OK)
        return false;
    for (const char *name = NULL; is_good && (name = texts_next(names, name)) != NULL;)
        if (catalog->is_ready || strcmp(name, catalog->at) < 0)
            is_good = follow(catalog, &view, name);
    state_view_end(&view);
    return is_good;
}

static void changed(struct job_catalog *catalog, struct bytes name)
{
    char text[JOB_NAME_TEXT_SIZE] = "";
    if (name.size == 0 || name.size > JOB_NAME_MAX)
        return;
    memcpy(text, name.data, name.size);
    if (catalog->step != NULL)
        texts_add(&catalog->changed, text);
    if (!follow_all(catalog, (struct bytes){text, name.size + 1}))
        drop_all(catalog);
}

/* A job that has got another name keeps its old one here. Lists skip it, because no job has it. */
static void index_change(struct indexes *indexes, const struct state_change *change, struct turn_slice slice)
{
    struct job_catalog *catalog = indexes->job_catalog;
    (void)slice;
    struct job_brief brief;
    struct job_row row;
    struct error ignored; /* the writer of the row has just encoded it */
    struct reader r = reader_of(change->row.data, change->row.size);
    if (!catalog->is_wanted)
        return;
    if (change->kind == CHANGE_JOB && job_spec_decode_brief(change->row, &brief, &ignored) == STATUS_OK)
        changed(catalog, (struct bytes){brief.name, strlen(brief.name)});
    if (change->kind != CHANGE_JOB_DELETED)
        return;
    (void)take_blob(&r); /* the id */
    if (job_row_decode((struct bytes){r.at, (size_t)(r.end - r.at)}, &row, &ignored) == STATUS_OK)
        changed(catalog, document_name(row.document));
}

/* --- steps --- */

static bool adopt(struct job_catalog *catalog, const struct step *step)
{
    const uint8_t *at = (const uint8_t *)step->records.data, *end = at + step->records.size;
    for (; at < end; at += search_key_size(at))
        if (search_blocks_put(&catalog->names, at) != STATUS_OK)
            return false;
    memcpy(catalog->at, step->at, sizeof catalog->at);
    catalog->is_ready = step->is_last;
    return catalog->changed.failed == STATUS_OK && follow_all(catalog, buffer_bytes(&catalog->changed));
}

static void on_step(uv_work_t *work, int cancelled)
{
    struct step *step = work->data;
    struct job_catalog *catalog = step->catalog;
    (void)cancelled; /* nothing cancels it */
    cluster_state_unref(step->cluster, step->state);
    if (catalog != NULL) {
        catalog->step = NULL;
        bool is_good = !step->has_failed && adopt(catalog, step);
        buffer_clear(&catalog->changed);
        if (!is_good || (!catalog->is_ready && !begin_step(catalog)))
            drop_all(catalog); /* the next request tries again */
    }
    buffer_deinit(&step->records);
    free(step);
}

static void leave_step(struct job_catalog *catalog)
{
    if (catalog->step != NULL)
        catalog->step->catalog = NULL;
    catalog->step = NULL;
}

/* --- life --- */

static bool index_open(struct indexes *indexes)
{
    struct job_catalog *catalog = calloc(1, sizeof *catalog);
    if (catalog == NULL)
        return false;
    catalog->indexes = indexes;
    indexes->job_catalog = catalog;
    buffer_init(&catalog->changed, CHANGED_MAX);
    return true;
}

static void index_reload(struct indexes *indexes)
{
    struct job_catalog *catalog = indexes->job_catalog;
    drop_all(catalog);
}

static void index_close(struct indexes *indexes)
{
    struct job_catalog *catalog = indexes->job_catalog;
    drop_all(catalog);
    catalog->is_closed = true;
}

static void index_free(struct indexes *indexes)
{
    struct job_catalog *catalog = indexes->job_catalog;
    drop_all(catalog);
    buffer_deinit(&catalog->changed);
    free(catalog);
}

const struct search_blocks *job_catalog_names(struct job_catalog *catalog)
{
    enum { OLD_NAMES_MAX = 1000 };
    const uint32_t jobs = catalog->indexes->jobs.count;
    if (catalog->is_ready && catalog->names.count > jobs + jobs / 4 + OLD_NAMES_MAX)
        drop_all(catalog); /* most are those of renamed jobs */
    if (!catalog->is_wanted && !catalog->is_closed)
        catalog->is_wanted = begin_step(catalog);
    return catalog->is_ready ? &catalog->names : NULL;
}

const struct index_ops job_catalog_ops = {index_open, index_change, index_reload, index_close, index_free};
