/* GET /cron/jobs, and the plan of POST /cron/release. */
#include "node/api/cron/cron_internal.h"

#include <stdlib.h>
#include <string.h>

#include "model/dependencies.h"
#include "model/lookup.h"
#include "state/rows/members.h"

/* With those that are deleted or unknown, and that hosts still have. */
static enum status list_all(struct cron_request *r)
{
    struct copy_row copy;
    struct id job;
    enum status status = state_list_adopted_jobs(r->view, &r->listed, r->err);
    for (const struct id *after = NULL; status == STATUS_OK; after = &job) {
        status = state_next_copy(r->view, after, after != NULL ? UINT32_MAX : 0, ~0U, &copy, r->err);
        if (status != STATUS_OK)
            break;
        job = copy.job;
        if (copy.is_adopted)
            buffer_append(&r->listed, &job, sizeof job);
    }
    return or_none(status);
}

static enum status add_named(struct cron_request *r, const char *name)
{
    struct id job;
    struct job_spec spec;
    TRY(job_lookup(r->view, (struct bytes){name, strlen(name)}, &job, r->err));
    TRY(state_get_spec_by_id(r->view, &job, &spec, r->err));
    if (spec.rules.cron_entry.size == 0 || spec.rules.watched)
        return error_set(r->err, STATUS_CONFLICT, "the job \"%s\" was not adopted from cron", spec.name);
    buffer_append(&r->listed, &job, sizeof job);
    return STATUS_OK;
}

/* `is_all`: the job loses its last host. Then it stays only for the jobs that depend on it. */
static enum status write_afterwards(struct cron_request *r, const struct id *job, bool is_all)
{
    struct job_row row = {.enabled = true};
    struct job_spec spec;
    struct buffer names;
    buffer_init(&names, CRON_ENTRY_SIZE_MAX);
    enum status status = state_get_job(r->view, job, &row, r->err);
    if (status == STATUS_OK && (status = state_get_spec(r->view, row.serial, &spec, r->err)) == STATUS_OK &&
        job_runs_once(&spec.rules))
        json_member_bool(&r->w, "once", true);
    if (status == STATUS_OK && is_all)
        status = depends_name_children(r->view, row.serial, &names, r->err);
    json_member_bool(&r->w, "deleted", status != STATUS_OK || (is_all && names.size == 0));
    json_member_bool(&r->w, "enabled", row.enabled);
    if (names.size > 0)
        json_member_string(&r->w, "dependents", names.data);
    buffer_deinit(&names);
    return or_none(status);
}

static enum status plan_job(struct cron_request *r, const struct id *job)
{
    char id[ID_TEXT_SIZE], name[JOB_NAME_TEXT_SIZE] = "";
    bool is_all = false;
    enum status status = cron_job_name_of(r, job, name);
    const bool exists = status == STATUS_OK, is_whole = exists && r->patterns.size == 0;
    if (or_none(status) == STATUS_OK)
        status = cron_lines_of_job(r, job, name, &is_all);
    if (status != STATUS_OK || (r->lines.size == 0 && !is_whole))
        return status;
    if (r->route == &cron_release && !r->is_dry) {
        const struct cron_order order = {.job = *job, .name = cron_keep_text(&r->order_texts, name)};
        if (is_whole)
            buffer_append(&r->orders, &order, sizeof order);
        else
            cron_add_orders(r, order, LINE_ADOPTED);
    }
    id_format(JOB_ID_PREFIX, job, id);
    json_object_begin(&r->w);
    json_member_string(&r->w, "id", id);
    json_member_string(&r->w, "name", name);
    if (r->route == &cron_release)
        status = write_afterwards(r, job, is_all);
    cron_write_groups(r, SIZE_MAX);
    json_object_end(&r->w);
    return status;
}

static int by_id(const void *a, const void *b)
{
    return id_compare(a, b);
}

static enum status read_jobs(struct cron_request *r)
{
    enum status status = r->names.size == 0 ? list_all(r) : STATUS_OK;
    for (const char *at = NULL; status == STATUS_OK && (at = texts_next(texts_of(&r->names), at)) != NULL;)
        status = add_named(r, at);
    const size_t count = ITEM_COUNT(r->listed, struct id);
    struct id *jobs = ITEMS(r->listed, struct id);
    if (count > 0)
        qsort(jobs, count, sizeof *jobs, by_id);
    json_key(&r->w, "jobs");
    json_array_begin(&r->w);
    for (size_t i = 0; i < count && status == STATUS_OK; i++)
        if (i == 0 || id_compare(&jobs[i - 1], &jobs[i]) != 0)
            status = plan_job(r, &jobs[i]);
    json_array_end(&r->w);
    return status;
}

static void encode(const struct cron_request *r, const struct cron_order *order, struct buffer *out)
{
    struct copy_drop items[HOST_BATCH_MAX] = {{.job = order->job}};
    for (uint32_t i = 0; i < order->count; i++)
        items[i] = (struct copy_drop){.job = order->job,
                                      .host = ITEMS(r->order_lines, struct ordered_line)[order->first + i].host};
    copy_drop_encode(items, order->count > 0 ? order->count : 1, out);
}

const struct cron_route cron_jobs = {.query = (const char *const[]){"host", NULL}, .read = read_jobs};
const struct cron_route cron_release = {.list = "jobs", .read = read_jobs, .encode = encode};
