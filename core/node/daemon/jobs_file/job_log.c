/* The lines share the queue of the jobs' output. So a result follows its output, and a long list waits for the reader
 * of the log. The node that had a run logs its result, and each node with --jobs logs the skips. */
#include "node/daemon/jobs_file/job_log.h"

#include "exec/attempt/jobs_file/echo.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/time_order.h"
#include "node/daemon/jobs_file/line_names.h"
#include "node/daemon/node_internal.h"
#include "state/jobs/selection.h"
#include "state/sources/jobs_file.h"
#include "state/words/result.h"

/* --- the list --- */

static enum status list_job(const struct jobs_watch *watch, const struct manifest_item *item, struct error *err)
{
    const char *name = line_names_get(watch->renames, item);
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct id id;
    struct job_row row;
    struct job_spec spec;
    TRY(state_view_begin(cluster_state(watch->node->cluster), &view, err));
    TRY(state_find_job(&view, name, strlen(name), &id, err));
    TRY(state_get_job(&view, &id, &row, err));
    TRY(state_get_spec(&view, row.serial, &spec, err));

    auto_buffer struct buffer schedule = {.limit = JOB_DOCUMENT_MAX};
    for (uint32_t i = 0; i < spec.schedule_count; i++)
        buffer_appendf(&schedule, "%s%s", i > 0 ? "; " : "", spec.schedules[i]);
    state_view_end(&view);
    const bool is_at_start = jobs_item_is_line(item) && crontab_job_is_at_start(item->json);

    char next[TIME_TEXT_SIZE] = "none";
    int64_t next_ms;
    if (scheduler_job_next(watch->node->scheduler, row.serial, &next_ms))
        time_format(next_ms, next);

    auto_buffer struct buffer place = {.limit = JOB_DOCUMENT_MAX};
    if (item->file == watch->settings.labels_file)
        buffer_append_string(&place, JOBS_LABELS_PREFIX);
    else
        buffer_appendf(&place, "%s:%u", item->file, manifest_line_of(item, NULL, ""));
    ECHO_INFO("job loaded", LOG_STRING("name", name), LOG_STRING("schedule", is_at_start ? "@reboot" : schedule.data),
              LOG_STRING("timezone", spec.timezone), LOG_STRING("next_run", row.enabled ? next : "disabled"),
              LOG_STRING("user", jobs_item_is_line(item) ? json_get_string(item->json, "user") : NULL),
              LOG_STRING("file", place.data));
    return STATUS_OK;
}

void job_log_list(const struct jobs_watch *watch)
{
    const struct manifest *manifest = &watch->content.manifest;
    for (size_t i = 0; i < manifest->count; i++) {
        struct error err = {.code = STATUS_OK};
        if (manifest->items[i].kind != KIND_JOB)
            continue;
        if (list_job(watch, &manifest->items[i], &err) != STATUS_OK)
            LOG_WARN("a loaded job cannot be read", LOG_STRING("job", manifest->items[i].label), LOG_ERROR_FIELD(&err));
    }
}

/* --- results --- */

static void explain_overlap(struct jobs_watch *watch, const struct job_spec *spec)
{
    const struct manifest *manifest = &watch->content.manifest;
    for (size_t i = 0; i < manifest->count && !watch->has_explained_overlap; i++) {
        const struct manifest_item *item = &manifest->items[i];
        if (!jobs_item_is_line(item) || strcmp(line_names_get(watch->renames, item), spec->name) != 0)
            continue;

        watch->has_explained_overlap = true;
        LOG_WARN("a run is skipped because the previous run is still running; cron would have started it",
                 LOG_STRING("job", spec->name), LOG_HINT("to let runs overlap, add --dialect cron"));
    }
}

static void log_dropped(const struct job_spec *spec, const struct state_change *change)
{
    char count[DECIMAL_TEXT_SIZE], first[TIME_TEXT_SIZE], last[TIME_TEXT_SIZE];
    (void)decimal_format(change->count, count);
    time_format(change->scheduled_ms, first);
    time_format(change->completed_ms, last);
    ECHO_INFO("due times skipped", LOG_STRING("job", spec->name), LOG_STRING("reason", reason_name(change->reason)),
              LOG_STRING("count", count), LOG_STRING("first", first), LOG_STRING("last", last));
}

static bool is_strict(const struct job_row *job)
{
    static const char *const fields[] = {"config", NULL};
    auto_json cJSON *document = NULL;
    struct error ignored;
    return document_parse_members(job->document, fields, &document, &ignored) == STATUS_OK &&
           json_has_true(json_get(document, "config"), "strict");
}

static enum status log_closed(struct state_view *view, const struct job_spec *spec, const struct job_row *job,
                              const struct state_change *change, struct error *err)
{
    struct execution_row row;
    auto_json cJSON *run = NULL;
    const enum status status = state_get_execution(view, &change->execution, &row, err);
    TRY(or_absent(status)); /* retention may have deleted the run already */
    if (status == STATUS_OK)
        TRY(document_parse_members(row.json, result_fields, &run, err));

    /* A webhook's messages have only the scheme, host and port of its URL. They get fields of their own, because the
     * reason omits them after a timeout or a response. It also omits where a strict command has stopped. */
    static const char *const message_fields[] = {"error", "warning", NULL};
    auto_json cJSON *messages = NULL;
    const bool has_stopped = change->status == RUN_FAILED && strcmp(spec->executor, "shell") == 0 && is_strict(job);
    if (status == STATUS_OK && (has_stopped || strcmp(spec->executor, "http") == 0))
        TRY(document_parse_members(row.json, message_fields, &messages, err));

    /* The error of another executor can quote its options. */
    if (strcmp(spec->executor, "shell") != 0)
        cJSON_DeleteItemFromObjectCaseSensitive(run, "error");
    struct result_words words = {.detail = ""};
    if (run != NULL)
        result_describe(run, &words);

    char id[ID_TEXT_SIZE], took[DURATION_TEXT_SIZE] = "";
    id_format(EXECUTION_ID_PREFIX, &change->execution, id);
    if (change->started_ms > 0)
        duration_format(later(change->completed_ms - change->started_ms, 0), took);
    ECHO_INFO(change->status == RUN_SKIPPED ? "run skipped" : "run ended", LOG_STRING("job", spec->name),
              LOG_STRING("status", run_status_name(change->status)), LOG_STRING("reason", words.detail),
              LOG_STRING("took", took), LOG_STRING("run", id), LOG_STRING("error", json_get_text(messages, "error")),
              LOG_STRING("warning", json_get_text(messages, "warning")));
    return STATUS_OK;
}

static enum status log_end(struct jobs_watch *watch, const struct state_change *change, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_spec spec;
    struct job_row job;
    TRY(state_view_begin(cluster_state(watch->node->cluster), &view, err));
    TRY(state_get_spec(&view, change->serial, &spec, err));
    TRY(state_get_job(&view, &spec.id, &job, err));
    if (!jobs_file_has_placed(job.document))
        return STATUS_OK;

    if (change->reason == REASON_OVERLAP && spec.concurrency == CONCURRENCY_FORBID)
        explain_overlap(watch, &spec);
    if (change->kind == CHANGE_CLOSED)
        return log_closed(&view, &spec, &job, change, err);
    log_dropped(&spec, change);
    return STATUS_OK;
}

void job_log_end(struct jobs_watch *watch, const struct state_change *change)
{
    const char *node = cluster_node_id(watch->node->cluster);
    const bool was_here = change->row.size == strlen(node) && memcmp(change->row.data, node, strlen(node)) == 0;
    const bool was_elsewhere = change->row.size > 0 && !was_here;
    if (was_elsewhere || change->is_trial)
        return;

    /* Before it is ready for the first time, a node applies entries that it may have logged before its restart. */
    struct cluster_status cluster;
    cluster_status_get(watch->node->cluster, &cluster);
    if (watch->is_loading && !cluster.is_ready)
        return;

    struct error err;
    if (or_absent(log_end(watch, change, &err)) != STATUS_OK) /* absent: the job is deleted */
        LOG_WARN("the result of a run cannot be read", LOG_ERROR_FIELD(&err));
}
