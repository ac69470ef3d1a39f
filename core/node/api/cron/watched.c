/* The lines of hosts whose agent replaces cron, with their newest results. */
#include "node/api/cron/cron_internal.h"

#include "state/hosts/rollout.h"
#include "state/jobs/selection.h"
#include "state/results/report.h"
#include "state/tables.h"
#include "state/watched/watched.h"

enum status cron_load_watched_job(struct cron_request *r)
{
    struct job_row job;
    const enum status status = state_get_job(r->view, &r->entry_id, &job, r->err);
    r->watched_job = status == STATUS_OK && document_is_watched(job.document) ? job.serial : 0;
    return or_none(status);
}

/* Exit code 0 of such a line says nothing about the work that it stands for. */
static void qualify_success(const char *command, bool is_declined, struct line *line)
{
    const bool names_anacron = strstr(command, "anacron") != NULL;
    if (is_declined && strstr(command, "/run/systemd/system") != NULL) {
        line->result = "left_to_timer";
        line->detail = "the line leaves its work to a timer of systemd, which has no result here";
    } else if (is_declined && names_anacron) {
        line->result = "left_to_anacron";
        line->detail = "the line leaves its work to anacron, which has no result here";
    } else if (is_declined) {
        line->result = "declined";
        line->detail = "a guard of the line kept its command from starting";
    }
}

enum status cron_take_watched(struct cron_request *r, struct line *line)
{
    const uint32_t host = line->host->serial;
    struct line_result result;
    struct copy_row copy;
    enum status status =
        r->watched_job != 0 ? state_get_copy(r->view, &r->entry_id, host, &copy, r->err) : STATUS_NOT_FOUND;
    if (status || !copy.is_line || !copy_is_live(&copy))
        return status ? status : STATUS_NOT_FOUND;
    line->status = LINE_WATCHED;
    status = state_get_line_result(r->view, r->watched_job, host, &result, r->err);
    if (status)
        return or_none(status);
    line->has_run = result.status != RUN_SKIPPED;
    line->is_failing = result.status != RUN_SUCCESS;
    line->result = line->has_run ? host_status_name(result.status) : "missed";
    line->due_ms = result.due_ms;
    if (result.status == RUN_SUCCESS)
        qualify_success(r->entry.command, result.is_declined, line);
    return STATUS_OK;
}

/* A result that an agent has reported in a range has no run. */
void cron_write_result(struct cron_request *r, const struct line *line)
{
    const struct id run = due_run_id(&r->entry_id, line->due_ms);
    char id[ID_TEXT_SIZE];
    struct error ignored; /* the run is left out */
    const bool has_run = line->has_run && row_find(r->view, KEY(&rollouts_table, &run), &ignored) == STATUS_OK;
    id_format(EXECUTION_ID_PREFIX, &run, id);
    json_key(&r->w, "last_result");
    json_object_begin(&r->w);
    json_member_string(&r->w, "status", line->result);
    json_member_time(&r->w, "scheduled_time", line->due_ms);
    json_member_string(&r->w, "execution", has_run ? id : NULL);
    json_object_end(&r->w);
}

enum status cron_write_watched_job(struct cron_request *r)
{
    struct job_spec spec;
    const enum status status =
        r->watched_job != 0 ? state_get_spec(r->view, r->watched_job, &spec, r->err) : STATUS_NOT_FOUND;
    if (status == STATUS_OK)
        json_member_string(&r->w, "watched_job", spec.name);
    return or_none(status);
}
