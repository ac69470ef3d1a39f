/* Labels choose parts of each text, so the texts are made safe to show. The limits keep the file small enough for the
 * node, whatever the labels are. */
#include "report.h"

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/text/safe.h"
#include "model/jobs_file/labels.h"

enum { MESSAGES_MAX = 2000 }; /* problems, and likewise notes */

struct report report_new(void)
{
    struct report report = {.file = cJSON_CreateObject()};
    report.jobs = cJSON_AddArrayToObject(report.file, "jobs");
    report.problems = cJSON_AddArrayToObject(report.file, "problems");
    report.commands = cJSON_AddObjectToObject(report.file, "commands");
    report.notes = cJSON_AddArrayToObject(report.file, "notes");
    return report;
}

static enum status check_job(const struct report *report, const cJSON *job, size_t *ret_size, struct error *err)
{
    const char *name = json_get_text(job, "name");
    const cJSON *other;
    cJSON_ArrayForEach(other, report->jobs)
        if (json_has_string(other, "name", name))
            return error_set(err, STATUS_CONFLICT, "other labels define a job of this name, which runs instead");

    auto_buffer struct buffer text = {.limit = LABELS_JOBS_BYTES_MAX};
    json_print(&text, job);
    *ret_size = text.size;
    const bool is_full = report->job_count == LABELS_JOBS_MAX || report->job_bytes + text.size > LABELS_JOBS_BYTES_MAX;
    if (text.failed || is_full)
        return error_set(err, STATUS_TOO_LARGE, "labels define at most %d jobs with %d MiB", LABELS_JOBS_MAX,
                         LABELS_JOBS_BYTES_MAX >> 20);
    return STATUS_OK;
}

enum status report_job(struct report *report, cJSON *job, struct error *err)
{
    size_t size = 0;
    if (check_job(report, job, &size, err) != STATUS_OK) {
        cJSON_Delete(job);
        return err->code;
    }

    report->job_count++;
    report->job_bytes += size;
    (void)cJSON_AddItemToArray(report->jobs, job);
    return STATUS_OK;
}

static cJSON *safe_text(const char *text, size_t size_max)
{
    auto_buffer struct buffer safe = {.limit = JOB_DOCUMENT_MAX};
    text_append_safe(&safe, text, utf8_cut(text, strlen(text), size_max), TEXT_ONE_LINE);
    if (safe.size == 0)
        return cJSON_CreateString("?");

    safe.data[utf8_cut(safe.data, safe.size, size_max)] = '\0';
    return cJSON_CreateString(safe.data);
}

__attribute__((format(printf, 1, 0))) static cJSON *format_text(const char *format, va_list arguments)
{
    auto_buffer struct buffer text = {.limit = LABELS_FILE_BYTES_MAX};
    buffer_vappendf(&text, format, arguments);
    return safe_text(text.size > 0 ? text.data : "", ERROR_MESSAGE_SIZE - 1);
}

cJSON *report_problem(struct report *report, const char *subject, const char *format, ...)
{
    if (report->problem_count++ >= MESSAGES_MAX)
        return NULL;

    cJSON *problem = cJSON_CreateObject();
    (void)cJSON_AddItemToArray(report->problems, problem);
    (void)cJSON_AddItemToObject(problem, "subject", safe_text(subject, LABELS_SUBJECT_MAX));

    va_list arguments;
    va_start(arguments, format);
    (void)cJSON_AddItemToObject(problem, "cause", format_text(format, arguments));
    va_end(arguments);
    return problem;
}

void report_command(struct report *report, const char *subject, const char *command)
{
    auto_json cJSON *key = safe_text(subject, LABELS_SUBJECT_MAX);
    if (report->command_count == LABELS_JOBS_MAX + MESSAGES_MAX || json_get(report->commands, key->valuestring) != NULL)
        return;

    report->command_count++;
    (void)cJSON_AddStringToObject(report->commands, key->valuestring, command);
}

void report_note(struct report *report, const char *format, ...)
{
    if (report->note_count++ >= MESSAGES_MAX)
        return;

    va_list arguments;
    va_start(arguments, format);
    (void)cJSON_AddItemToArray(report->notes, format_text(format, arguments));
    va_end(arguments);
}
