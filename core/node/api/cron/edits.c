/* A marked line is only a comment: an edit of it does not reach the job, and an edit of the job does not reach it. */
#include "node/api/cron/cron_internal.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "lib/crontab/job.h"

enum { COMMAND_SHOWN_MAX = 200 };

/* A stored job has the options of its executor in `config`. */
static const cJSON *member_of(const cJSON *job, const char *name)
{
    const cJSON *member = json_get(job, name);
    return member != NULL ? member : json_get(json_get(job, "config"), name);
}

static const char *text_of(const cJSON *value)
{
    if (cJSON_IsArray(value))
        value = cJSON_GetArrayItem(value, cJSON_GetArraySize(value) - 1); /* of argv, the script */
    return cJSON_IsString(value) ? value->valuestring : "";
}

/* The first member that differs; NULL: none. */
static const char *find_difference(const cJSON *job, const cJSON *line)
{
    static const char *const names[] = {"schedule", "user", "command", "argv", "stdin", "env", "cwd", "timezone"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const cJSON *a = member_of(job, names[i]), *b = member_of(line, names[i]);
        if (a != b && !cJSON_Compare(a, b, true))
            return names[i];
    }
    return NULL;
}

static uint32_t describe(struct cron_request *r, const cJSON *job, const char *difference)
{
    const char *command = text_of(member_of(job, member_of(job, "argv") != NULL ? "argv" : "command"));
    const size_t size = utf8_cut(command, strlen(command), COMMAND_SHOWN_MAX);
    struct buffer text;
    buffer_init(&text, CRON_ENTRY_SIZE_MAX);
    buffer_appendf(&text, "the job differs from the line in \"%s\", and runs: %s %.64s %.*s%s", difference,
                   text_of(member_of(job, "schedule")), text_of(member_of(job, "user")), (int)size, command,
                   command[size] != '\0' ? "..." : "");
    const uint32_t offset = cron_keep_text(&r->line_texts, text.size > 0 ? text.data : "");
    buffer_deinit(&text);
    return offset;
}

static enum status compare(struct cron_request *r, const struct id *id)
{
    struct job_row row;
    cJSON *job = NULL;
    r->compared_job = *id;
    r->job_line = 0;
    enum status status = state_get_job(r->view, id, &row, r->err);
    if (status == STATUS_OK)
        status = json_parse(row.document.data, row.document.size, &job, r->err);
    if (status != STATUS_OK)
        return or_none(status);
    cJSON *line = cron_job_document(&r->entry, &r->entry_id, ""); /* NULL: no job can have that schedule */
    const char *difference = find_difference(job, line);
    if (difference != NULL)
        r->job_line = describe(r, job, difference);
    cJSON_Delete(line);
    cJSON_Delete(job);
    return STATUS_OK;
}

enum status cron_judge_edits(struct cron_request *r, const struct id *job, struct line *line)
{
    const enum status status = id_compare(job, &r->compared_job) != 0 ? compare(r, job) : STATUS_OK;
    if (status != STATUS_OK || r->job_line == 0)
        return status;
    const bool is_original = id_compare(job, &r->job) == 0;
    line->text = r->job_line;
    line->reason = is_original ? "job_edited" : "edited";
    line->remedy = is_original ? "none is needed; after chronosctl cron release, cron runs the line as it is written"
                               : "undo the edit, or make it with chronosctl job update; or release the line on this "
                                 "host and adopt it again";
    return STATUS_OK;
}
