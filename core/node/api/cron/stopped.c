/* Lines on hosts whose cron is not running, such as a standby machine. */
#include "node/api/cron/cron_internal.h"

static enum status read_notes(struct cron_request *r, struct cron_host *host)
{
    struct bytes notes;
    if (host->has_read_notes)
        return STATUS_OK;
    const enum status status = state_get_inventory_notes(r->view, host->serial, &notes, r->err);
    host->has_read_notes = true;
    host->is_cron_stopped = status == STATUS_OK && cron_notes_say_stopped(notes);
    return or_none(status);
}

/* Lists go on showing why an earlier adoption has failed. */
enum status cron_judge_stopped(struct cron_request *r, struct line *line)
{
    const bool is_retry = line->status <= LINE_STOOD_DOWN && r->route->adopts;
    if (line->reason != NULL || (line->status != LINE_ADOPTABLE && !is_retry))
        return STATUS_OK;
    const enum status status = read_notes(r, line->host);
    if (status != STATUS_OK || !line->host->is_cron_stopped)
        return status;
    line->reason = cron_note_word(CRON_NOTE_STOPPED);
    line->detail = "cron is not running on the host, so an adoption starts a line that does not run today";
    if (!r->is_forced)
        cron_block_line(line, line->reason, line->detail, "start cron; or add --force if the line should run there");
    return STATUS_OK;
}

enum status cron_warn_of_stopped(struct cron_request *r, struct line *line)
{
    const enum status status = line->status == LINE_ADOPTED ? read_notes(r, line->host) : STATUS_OK;
    if (status != STATUS_OK || line->status != LINE_ADOPTED || !line->host->is_cron_stopped)
        return status;
    line->reason = cron_note_word(CRON_NOTE_STOPPED);
    line->detail = "cron is not running on the host, so nothing runs the line after a release";
    line->remedy = "install or start cron there";
    return STATUS_OK;
}
