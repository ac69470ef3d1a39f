/* A job that has left the file of --jobs keeps its history for a while, because a line is often commented out and comes
 * back. So the plan replaces its deletion by a disabled job that refers to nothing. */
#include "lib/base/cleanup.h"
#include "node/api/plans/plan.h"
#include "state/jobs/selection.h"
#include "state/sources/jobs_file.h"

#define KEPT_MS (INT64_C(30) * 24 * 3600 * 1000)
enum { RETIRED_MAX = 1000 };

/* Scopes rely on the tags, and waiting calls and the jobs below it on the rest. */
static void append_kept(struct buffer *out, struct bytes stored)
{
    static const char *const fields[] = {"tags", "params", "outputs"};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        const struct bytes value = document_member(stored, fields[i]);
        if (value.size > 0)
            buffer_appendf(out, ",\"%s\":%.*s", fields[i], (int)value.size, (const char *)value.data);
    }
}

static enum status retire(struct plan_item *item, struct bytes stored, struct error *err)
{
    static const char fields[] =
        "\"description\":\"" JOBS_FILE_RETIRED "\",\"enabled\":false,\"schedule\":\"@manually\","
        "\"command\":\"echo 'The file no longer has this job; dismiss its problem, or delete it.'; exit 1\","
        "\"placement\":{\"tags\":{\"" JOBS_FILE_TAG_KEY "\":\"" JOBS_FILE_TAG_VALUE "\"}}";
    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    buffer_appendf(&text, "{\"name\":\"%s\",%s", item->name, fields);
    append_kept(&text, stored);
    buffer_append_char(&text, '}');
    if (text.failed)
        return error_no_memory(err);

    item->own_text = buffer_steal(&text, &item->text.size);
    item->text.data = item->own_text;
    item->index = PLAN_DOCUMENTS_MAX; /* of no document in the request */
    item->has_enabled = item->disables = true;
    return STATUS_OK;
}

/* Its deletion is refused, which shows the mistake. A retired parent would silently never start the job below it. */
static bool is_needed(const struct plan *plan, const struct plan_item *removed)
{
    for (const struct job_node *node = plan->graph.first; node != NULL; node = node->next)
        for (uint32_t i = 0; i < node->parent_count; i++)
            if (node->parents[i] == removed->node)
                return true;
    return false;
}

enum status plan_retire_pruned(struct plan *plan, struct state_view *view, struct error *err)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->count && count < RETIRED_MAX; i++) {
        struct plan_item *item = plan->items[i];
        if (item->kind != PLAN_JOB || item->text.size > 0)
            continue;

        struct id id;
        struct job_row row;
        TRY(state_find_job(view, item->name, strlen(item->name), &id, err));
        TRY(state_get_job(view, &id, &row, err));
        const bool has_expired = jobs_file_has_retired(row.document) && plan->now_ms - row.updated_ms > KEPT_MS;
        if (has_expired || is_needed(plan, item))
            continue;
        TRY(retire(item, row.document, err));
        count++;
    }
    return STATUS_OK;
}
