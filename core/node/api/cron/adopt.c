/* POST /cron/adopt: the plan. Its digest also covers the lines that are adopted already, and the digest of a file does
 * not change with its markers. So a request that has failed halfway can be repeated as it is. */
#include "node/api/cron/cron_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/agent_protocol/keys.h"
#include "lib/base/encoding.h"
#include "lib/crontab/job.h"
#include "state/hosts/read.h"
#include "state/rows/members.h"

struct plan {
    uint8_t digest[CRON_PLAN_DIGEST_SIZE];
    size_t lines, new_jobs;
    bool has_more;
};

static bool orders_now(const struct cron_request *r)
{
    return !r->is_dry && !r->has_ordered;
}

/* Counts the copy that the line would be. */
static enum status check_room(struct cron_request *r, struct line *line)
{
    struct cron_host *host = line->host;
    uint32_t copies = 0;
    const enum status status =
        host->copies < 0 ? state_count_host_copies(r->view, host->serial, &copies, r->err) : STATUS_OK;
    if (host->copies < 0)
        host->copies = (int32_t)copies;
    if (host->copies < HOST_COPIES_MAX)
        host->copies++;
    else
        cron_block_line(line, "too_many", "the host has as many autonomous jobs as it can have", NULL);
    return status;
}

static bool is_guarded(const struct cron_request *r)
{
    return cron_command_is_guarded(r->entry.command);
}

static void refuse_watched(struct line *line)
{
    line->result = NULL;
    line->has_run = line->is_failing = false;
    line->due_ms = 0;
    cron_block_line(line, "watched", "the agent replaces cron, so the cluster only watches the line",
                    "run chronos agent replace-cron --undo on the host first");
}

/* *ret_has_work: a host is to adopt the entry. */
static enum status judge_lines(struct cron_request *r, struct plan *plan, bool *ret_has_work)
{
    enum status status = STATUS_OK;
    struct buffer covered;
    buffer_init(&covered, CRON_WORK_BYTES_MAX);
    buffer_append(&covered, plan->digest, sizeof plan->digest);
    buffer_append(&covered, &r->entry_id, sizeof r->entry_id);
    if (r->is_once)
        put_u8(&covered, 1);
    const size_t front = covered.size;
    for (size_t i = 0; i < ITEM_COUNT(r->lines, struct line) && status == STATUS_OK; i++) {
        struct line *line = &ITEMS(r->lines, struct line)[i];
        const bool has_room = line->reason != NULL && strcmp(line->reason, "unknown") == 0;
        if (line->status == LINE_WATCHED)
            refuse_watched(line);
        if (line->status == LINE_ADOPTABLE && !has_room)
            status = check_room(r, line);
        *ret_has_work = *ret_has_work || line->status <= LINE_STOOD_DOWN;
        if (line->status > LINE_ADOPTED)
            continue;
        put_u32(&covered, line->host->serial);
        put_string(&covered, cron_text_at(&r->line_texts, line->path));
        buffer_append(&covered, line->digest, sizeof line->digest);
    }
    if (covered.failed != STATUS_OK)
        r->out.failed = covered.failed;
    else if (covered.size > front)
        protocol_digest(covered.data, covered.size, plan->digest);
    buffer_deinit(&covered);
    return status;
}

/* If another job has the usual name, the entry's id makes one. */
static enum status choose_name(struct cron_request *r, char out[JOB_NAME_TEXT_SIZE])
{
    struct id other;
    cron_job_name(&r->entry, &r->entry_id, out);
    const enum status status = state_find_job(r->view, out, strlen(out), &other, r->err);
    if (status == STATUS_OK)
        id_format("cron-", &r->entry_id, out);
    return or_none(status);
}

static uint32_t keep_document(struct cron_request *r, const char *name)
{
    cJSON *document = cron_job_document(&r->entry, &r->entry_id, name);
    const uint32_t offset = (uint32_t)r->order_texts.size;
    if (document != NULL && (!is_guarded(r) || cJSON_AddTrueToObject(document, "observe_guards") != NULL) &&
        (!r->is_once || cron_job_make_once(document)))
        json_print(&r->order_texts, document);
    else
        r->order_texts.failed = STATUS_NO_MEMORY;
    buffer_append_char(&r->order_texts, '\0');
    cJSON_Delete(document);
    return offset;
}

static void write_new_job(struct cron_request *r, const char *name)
{
    json_key(&r->w, "job");
    json_object_begin(&r->w);
    json_member_null(&r->w, "id");
    json_member_string(&r->w, "name", name);
    if (is_guarded(r))
        json_member_bool(&r->w, "observe_guards", true);
    if (cron_command_hides_errors(r->entry.command))
        json_member_bool(&r->w, "hides_errors", true);
    if (r->is_once)
        json_member_bool(&r->w, "once", true);
    for (size_t i = 0; i < ITEM_COUNT(r->refused_jobs, struct refused_job); i++)
        if (id_compare(&ITEMS(r->refused_jobs, struct refused_job)[i].entry, &r->entry_id) == 0)
            json_member_string(&r->w, "error", ITEMS(r->refused_jobs, struct refused_job)[i].text);
    json_object_end(&r->w);
}

static enum status plan_job(struct cron_request *r)
{
    const bool is_new = id_is_zero(&r->job);
    char name[JOB_NAME_TEXT_SIZE];
    const enum status status = is_new ? choose_name(r, name) : cron_job_name_of(r, &r->job, name);
    if (status != STATUS_OK)
        return status;
    if (orders_now(r)) {
        struct cron_order order = {.job = r->job, .entry = r->entry_id, .name = cron_keep_text(&r->order_texts, name)};
        order.document = is_new ? keep_document(r, name) : 0;
        if (cron_runs_once(r))
            cron_add_orders_once(r, order);
        else
            cron_add_orders(r, order, LINE_STOOD_DOWN);
    }
    if (is_new)
        write_new_job(r, name);
    return is_new ? STATUS_OK : cron_write_job(r);
}

static enum status plan_entry(struct cron_request *r, const struct id *id, struct plan *plan)
{
    bool has_work = false;
    enum status status = cron_load_entry(r, id);
    if (status == STATUS_OK)
        status = cron_lines_of_entry(r);
    if (status == STATUS_OK)
        status = cron_check_once(r);
    if (status != STATUS_OK || (r->lines.size == 0 && r->names.size == 0))
        return status;
    status = judge_lines(r, plan, &has_work);
    plan->lines += has_work ? ITEM_COUNT(r->lines, struct line) : 0;
    plan->new_jobs += has_work && id_is_zero(&r->job);
    json_object_begin(&r->w);
    cron_write_entry(r, has_work || r->names.size > 0 || !id_is_zero(&r->marked_job) ? SIZE_MAX : CRON_NAMES_SHOWN);
    if (status == STATUS_OK)
        status = has_work ? plan_job(r) : cron_write_job(r);
    if (status == STATUS_OK)
        json_object_end(&r->w);
    return status;
}

static int by_id(const void *a, const void *b)
{
    return id_compare(&((const struct listed_entry *)a)->id, &((const struct listed_entry *)b)->id);
}

static enum status list_named(struct cron_request *r)
{
    for (const char *at = NULL; (at = texts_next(texts_of(&r->names), at)) != NULL;) {
        struct listed_entry listed = {.hosts = 0};
        const enum status status = cron_find_entry(r, at, &listed.id);
        if (status == STATUS_NOT_FOUND && r->has_ordered)
            continue;
        if (status != STATUS_OK)
            return status;
        listed.is_wanted = cron_entry_is_wanted(r);
        buffer_append(&r->listed, &listed, sizeof listed);
    }
    if (r->listed.size > 0)
        qsort(r->listed.data, ITEM_COUNT(r->listed, struct listed_entry), sizeof(struct listed_entry), by_id);
    return STATUS_OK;
}

static enum status read_plan(struct cron_request *r)
{
    struct plan plan = {.lines = 0};
    char digest[2 * CRON_PLAN_DIGEST_SIZE + 1];
    enum status status = r->names.size > 0 ? list_named(r) : cron_list_entries(r);
    json_key(&r->w, "entries");
    json_array_begin(&r->w);
    for (size_t i = 0; i < ITEM_COUNT(r->listed, struct listed_entry) && status == STATUS_OK && !plan.has_more; i++) {
        const struct listed_entry *listed = &ITEMS(r->listed, struct listed_entry)[i];
        if (!listed->is_wanted || (i > 0 && by_id(listed - 1, listed) == 0))
            continue;
        plan.has_more = plan.lines >= CRON_LINES_MAX || plan.new_jobs >= CRON_NEW_JOBS_MAX;
        if (!plan.has_more)
            status = plan_entry(r, &listed->id, &plan);
    }
    if (status != STATUS_OK)
        return status;
    hex_format(plan.digest, sizeof plan.digest, digest);
    json_array_end(&r->w);
    json_member_bool(&r->w, "more", plan.has_more);
    json_member_string(&r->w, "digest", digest);
    if (orders_now(r) && strcmp(digest, r->digest) != 0)
        return error_set(r->err, STATUS_CONFLICT,
                         "crontabs or hosts have changed since the preview; look at a new one");
    return STATUS_OK;
}

static void encode(const struct cron_request *r, const struct cron_order *order, struct buffer *out)
{
    struct copy_adoption *items = calloc(order->count, sizeof *items);
    for (uint32_t i = 0; items != NULL && i < order->count; i++) {
        const struct ordered_line *line = &ITEMS(r->order_lines, struct ordered_line)[order->first + i];
        struct copy_source *source = &items[i].source;
        items[i].job = order->job;
        items[i].host = line->host;
        items[i].is_last = order->has_last_host && i + 1 == order->count;
        source->line = line->number;
        memcpy(source->digest, line->digest, sizeof line->digest);
        (void)snprintf(source->path, sizeof source->path, "%s", cron_text_at(&r->order_texts, line->path)); /* fits */
    }
    if (items != NULL)
        copy_adopt_encode(items, order->count, out);
    else
        out->failed = STATUS_NO_MEMORY;
    free(items);
}

const struct cron_route cron_adopt = {
    .list = "entries", .read = read_plan, .adopts = true, .encode = encode, .reads_again = true};
