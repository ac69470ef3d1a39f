/* The plan decides which warnings are new. It sees only jobs, so the checks run again for the wording for a crontab. */
#include "node/daemon/jobs_file/advice.h"

#include "exec/attempt/jobs_file/inherited.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/secret_reference.h"
#include "lib/crontab/masks.h"
#include "model/files/folder.h"
#include "model/jobs_file/review.h"
#include "model/mistakes/mistakes.h"

void jobs_advice_tell(enum jobs_note note, const char *path, uint32_t line, const char *message)
{
    if (note == JOBS_NOTE_SKIPPED)
        LOG_INFO("file skipped", LOG_STRING("file", path), LOG_STRING("reason", message));
    else if (strncmp(path, JOBS_LABELS_PREFIX, strlen(JOBS_LABELS_PREFIX)) == 0)
        LOG_WARN("check the labels", LOG_STRING("reason", message));
    else if (line == 0)
        LOG_WARN("check the jobs file", LOG_STRING("file", path), LOG_STRING("reason", message));
    else
        LOG_WARN("check the jobs file", LOG_STRING("file", path), LOG_U64("line", line), LOG_STRING("reason", message));
}

/* Otherwise, nobody would notice before the first alert fails. */
static void warn_of_unset(const struct manifest_item *notifier)
{
    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    json_print(&text, notifier->json);
    if (text.failed)
        return;

    const char *at = text.data;
    for (struct secret_piece piece = secret_next(&at); piece.kind != SECRET_END; piece = secret_next(&at)) {
        if (piece.kind != SECRET_REFERENCE || strcmp(piece.reference, "env") != 0)
            continue;
        auto_free char *name = strndup(piece.text, piece.size);
        if (name == NULL)
            return;

        const char *value = getenv(name);
        if (value == NULL || value[0] == '\0')
            LOG_WARN("a notifier refers to an environment variable that has no value",
                     LOG_STRING("notifier", json_get_text(notifier->json, "name")), LOG_STRING("variable", name));
    }
}

void jobs_advice_check_notifiers(const struct jobs_content *content)
{
    for (size_t i = 0; i < content->manifest.count; i++)
        if (content->manifest.items[i].kind == KIND_NOTIFIER)
            warn_of_unset(&content->manifest.items[i]);
}

/* Returns an object with `warning_details`; NULL without memory. */
static cJSON *review_line(const cJSON *job, enum cron_dialect dialect)
{
    __attribute__((cleanup(warnings_deinit))) struct warnings warnings = {.count = 0};
    jobs_review_line(job, dialect, inherited_from_node, &warnings);

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    buffer_append_string(&text, "{}");
    warnings_append(&warnings, &text);
    return cJSON_ParseWithLength(text.data, text.size);
}

/* NULL: the review has no such warning. */
static const char *find_message(const cJSON *review, const char *code)
{
    for (struct warning_reader reader = warnings_of(review); warnings_next(&reader);)
        if (strcmp(reader.warning.code, code) == 0)
            return reader.message;
    return NULL;
}

/* A correction that the log would escape does not work when it is pasted, so the message says where to get it. */
static void write_message(const cJSON *warning, struct buffer *out)
{
    const char *message = json_get_text(warning, "message"), *fix = json_get_text(warning, "fix");
    auto_buffer struct buffer quoted = {.limit = JOB_DOCUMENT_MAX};
    buffer_appendf(&quoted, "`%s`", fix);
    const char *place = quoted.failed || mistakes_fits_log(fix) ? NULL : strstr(message, quoted.data);
    if (place == NULL)
        buffer_append_string(out, message);
    else
        buffer_appendf(out, "%.*sthe text that chronosctl validate shows for this file%s", (int)(place - message),
                       message, place + quoted.size);
}

/* Advice may quote a command. */
static void log_masked(const struct manifest_item *item, const char *name, const char *field, const char *message)
{
    auto_buffer struct buffer masked = {.limit = JOB_DOCUMENT_MAX};
    struct cron_masks masks;
    cron_masks_init(&masks);
    cron_mask_text(&masks, message, &masked);
    cron_masks_deinit(&masks);

    const char *file = item != NULL ? item->file : "";
    const uint32_t line = item != NULL ? manifest_line_of(item, NULL, field) : 0;
    LOG_WARN("check the jobs file", LOG_STRING("name", name), LOG_STRING("field", field),
             LOG_STRING("reason", masked.data), LOG_STRING("file", file), LOG_U64("line", line));
}

void jobs_advice_log(const struct jobs_content *content, enum cron_dialect dialect, const cJSON *change)
{
    const cJSON *warnings = json_get(change, "warning_details"), *warning;
    if (cJSON_GetArraySize(warnings) == 0)
        return;

    const struct manifest_item *item = jobs_content_find(&content->manifest, change);
    auto_json cJSON *review = NULL;
    if (item != NULL && !folder_is_file_of_jobs(item->file))
        review = review_line(item->json, dialect);

    const char *name = json_get_text(change, "name");
    cJSON_ArrayForEach(warning, warnings) {
        /* At the first start, the plan can come before this node has announced its tag. A file has no revisions for
         * its user, who often undoes an edit. */
        if (json_has_string(warning, "code", "no_node_matches") || json_has_string(warning, "code", "older_revision"))
            continue;

        auto_buffer struct buffer of_plan = {.limit = JOB_DOCUMENT_MAX};
        write_message(warning, &of_plan);
        const char *message = find_message(review, json_get_text(warning, "code"));
        if (message == NULL)
            message = of_plan.size > 0 ? of_plan.data : "";
        log_masked(item, name, json_get_text(warning, "field"), message);
    }
}
