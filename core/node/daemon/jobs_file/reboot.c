/* Only the first file that this process applies fills the list, so a reload starts nothing. */
#include "node/daemon/jobs_file/reboot.h"

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/api/plans/of_file.h"
#include "node/daemon/jobs_file/line_names.h"
#include "node/daemon/node_internal.h"

enum { RETRY_MS = 1000, HTTP_BAD_REQUEST = 400, HTTP_TOO_MANY_REQUESTS = 429, HTTP_SERVER_ERROR = 500 };

static void log_skipped(const char *job, const char *reason)
{
    LOG_WARN("a line with @reboot is skipped", LOG_STRING("job", job), LOG_STRING("reason", reason));
}

static void add_waiting(struct reboot_lines *lines, const char *job)
{
    cJSON *name = cJSON_CreateString(job);
    if (cJSON_AddItemToArray(lines->waiting, name))
        return;
    cJSON_Delete(name);
    log_skipped(job, "out of memory");
}

void reboot_take_file(struct jobs_watch *watch, bool is_alone)
{
    static const char in_cluster[] = "a cluster skips @reboot, and runs the other lines; "
                                     "move that command to the container's entrypoint";
    struct reboot_lines *lines = &watch->reboot;
    const bool is_first = lines->waiting == NULL;
    if (is_first)
        lines->waiting = cJSON_CreateArray();

    lines->skipped = (struct error){.code = STATUS_OK};
    for (size_t i = 0; i < watch->content.manifest.count; i++) {
        const struct manifest_item *item = &watch->content.manifest.items[i];
        if (!jobs_item_is_line(item) || !crontab_job_is_at_start(item->json))
            continue;

        if (lines->skipped.code == STATUS_OK)
            (void)error_set(&lines->skipped, STATUS_INVALID, "%s:%u: %s", item->file, manifest_line_of(item, NULL, ""),
                            in_cluster);
        if (!is_alone)
            log_skipped(line_names_get(watch->renames, item), in_cluster);
        else if (is_first)
            add_waiting(lines, line_names_get(watch->renames, item));
    }
}

static void drop_first(struct reboot_lines *lines)
{
    cJSON_DeleteItemFromArray(lines->waiting, 0);
    lines->key = (struct id){.bytes = {0}};
    lines->has_warned = false;
}

static void on_triggered(void *arg, const struct http_response *response)
{
    struct jobs_watch *watch = arg;
    struct reboot_lines *lines = &watch->reboot;
    auto_json cJSON *body = cJSON_ParseWithLength(response->body.data, response->body.size);
    const char *job = lines->waiting->child->valuestring, *reason = json_get_text(body, "detail");
    lines->is_asking = false;

    if (response->status >= HTTP_SERVER_ERROR || response->status == HTTP_TOO_MANY_REQUESTS) {
        if (!lines->has_warned)
            LOG_WARN("a line with @reboot waits", LOG_STRING("job", job), LOG_STRING("reason", reason));
        lines->has_warned = true;
        lines->retry_ms = timer_now_ms(&watch->node->loop) + RETRY_MS;
        return;
    }

    if (response->status >= HTTP_BAD_REQUEST)
        log_skipped(job, reason);
    drop_first(lines);
}

/* A trigger would ignore what an operator has decided. */
static enum status check_active(const struct node *node, const char *job, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct id id;
    struct job_row row;
    TRY(state_view_begin(cluster_state(node->cluster), &view, err));
    TRY(state_find_job(&view, job, strlen(job), &id, err));
    TRY(state_get_job(&view, &id, &row, err));

    int64_t until_ms;
    if (!row.enabled)
        return error_set(err, STATUS_CONFLICT, "the job is disabled");
    if (scheduler_job_is_paused(node->scheduler, row.serial, cluster_wall_ms(node->cluster), &until_ms))
        return error_set(err, STATUS_CONFLICT, "the job is paused");
    return STATUS_OK;
}

void reboot_step(struct jobs_watch *watch)
{
    struct reboot_lines *lines = &watch->reboot;
    const char *job = cJSON_GetStringValue(cJSON_GetArrayItem(lines->waiting, 0));
    const bool must_wait = lines->is_asking || timer_now_ms(&watch->node->loop) < lines->retry_ms;
    if (job == NULL || must_wait)
        return;

    struct error why = {.code = STATUS_OK};
    if (check_active(watch->node, job, &why) != STATUS_OK) {
        log_skipped(job, why.message);
        drop_first(lines);
        return;
    }

    char key[ID_TEXT_SIZE];
    if (id_is_zero(&lines->key))
        random_bytes_secure(&lines->key, sizeof lines->key);
    id_format("boot_", &lines->key, key);
    lines->is_asking = true;
    if (!api_trigger_job_of_file(watch->node->api, job, key, on_triggered, watch))
        lines->is_asking = false;
}
