#include "node/daemon/job_review.h"

#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "state/tables.h"

enum {
    JOBS_AT_ONCE = 256,
    BYTES_AT_ONCE = 1 << 20, /* and one document */
    WAIT_MS = 100            /* until the next question: for a leader, or to a plugin that is busy */
};

/* --- checking, on the pool --- */

/* False: ask again later. */
static bool check(const struct job_review *review, struct bytes document)
{
    struct error err;
    cJSON *job = NULL;
    if (json_parse(document.data, document.size, &job, &err) != STATUS_OK)
        return true; /* its run says what is wrong */
    const cJSON *name = json_get(job, "name");
    const cJSON *executor = json_get(job, "executor");
    enum status status = STATUS_OK;
    bool is_for_hosts = cJSON_HasObjectItem(json_get(job, "placement"), "hosts");
    if (cJSON_IsString(name) && cJSON_IsString(executor) && !is_for_hosts)
        status = runner_review(review->runner, executor->valuestring, json_get(job, "config"), name->valuestring, &err);
    if (status == STATUS_INVALID)
        LOG_WARN("job cannot run on this node", LOG_STRING("job", name->valuestring), LOG_ERROR_FIELD(&err));
    cJSON_Delete(job);
    return status != STATUS_BUSY;
}

static void check_some(uv_work_t *work)
{
    struct job_review *review = work->data;
    struct reader r = reader_of(review->documents.data, review->documents.size);
    r.at += review->checked;
    while (r.at < r.end && check(review, take_blob(&r)))
        review->checked = (size_t)(r.at - (const uint8_t *)review->documents.data);
}

/* --- reading, on the loop --- */

static enum status read_jobs(struct job_review *review, struct state_view *view, struct error *err)
{
    struct rows rows = rows_after(view, KEY(&jobs_table), KEY(&jobs_table, &review->last), err);
    struct job_row job;
    struct error ignored; /* apply and the API report damaged rows */
    for (; review->read < JOBS_AT_ONCE && review->documents.size < BYTES_AT_ONCE && rows_next_key(&rows);
         review->read++) {
        review->last = key_id(&rows.key, 0);
        if (job_row_decode(rows.bytes, &job, &ignored) == STATUS_OK)
            put_blob(&review->documents, job.document.data, job.document.size);
    }
    return rows_end(&rows, STATUS_OK);
}

static void read_some(struct job_review *review)
{
    struct state_view view;
    struct error err;
    review->read = review->checked = 0;
    buffer_clear(&review->documents);
    if (state_view_begin(cluster_state(review->cluster), &view, &err) != STATUS_OK)
        return; /* all views are in use: the next turn finds one */
    enum status status = read_jobs(review, &view, &err);
    state_view_end(&view);
    review->has_read_all = review->read == 0;
    if (status != STATUS_OK) {
        LOG_WARN("the stored jobs cannot be compared with the rules of this node", LOG_ERROR_FIELD(&err));
        review->has_read_all = true;
    }
}

static void on_timer(uv_timer_t *timer);

static void go_on(struct job_review *review, uint64_t wait_ms)
{
    timer_start(&review->timer, on_timer, wait_ms, 0);
}

static void on_checked(uv_work_t *work, int cancelled)
{
    struct job_review *review = work->data;
    (void)cancelled; /* nothing cancels it */
    review->is_working = false;
    if (review->is_closed) {
        buffer_deinit(&review->documents);
        return;
    }
    go_on(review, review->checked < review->documents.size || review->read == 0 ? WAIT_MS : 0);
}

static void on_timer(uv_timer_t *timer)
{
    struct job_review *review = timer->data;
    struct cluster_status status;
    cluster_status_get(review->cluster, &status);
    if (!status.is_ready) {
        go_on(review, WAIT_MS);
        return;
    }
    if (review->checked == review->documents.size)
        read_some(review);
    if (review->has_read_all) {
        job_review_close(review);
        return;
    }
    review->is_working = true;
    (void)uv_queue_work(timer->loop, &review->work, check_some, on_checked); /* fails only without a callback */
}

bool job_review_start(struct job_review *review, uv_loop_t *loop, struct cluster *cluster, const struct runner *runner)
{
    review->cluster = cluster;
    review->runner = runner;
    buffer_init(&review->documents, BYTES_AT_ONCE + JOB_DOCUMENT_MAX + 16);
    if (uv_timer_init(loop, &review->timer) != 0)
        return false;
    review->timer.data = review->work.data = review;
    go_on(review, 0);
    return true;
}

void job_review_close(struct job_review *review)
{
    if (review->timer.data == NULL || review->is_closed)
        return;
    review->is_closed = true;
    uv_close((uv_handle_t *)&review->timer, NULL);
    if (!review->is_working)
        buffer_deinit(&review->documents);
}
