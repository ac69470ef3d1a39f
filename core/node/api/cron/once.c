/* An adoption with "once": one job that runs on any host that has its line. */
#include "node/api/cron/cron_internal.h"

#include <string.h>

static bool has_mask(const struct cron_request *r)
{
    static const char mask[] = "${cron:";
    return memmem(r->entry_bytes.data, r->entry_bytes.size, mask, strlen(mask)) != NULL;
}

/* NULL: no reason against it. */
static const char *refusal(const struct cron_request *r)
{
    if (!id_is_zero(&r->job))
        return r->is_job_once ? NULL : "its job runs on each of its hosts; release that job first";
    if (has_mask(r))
        return "it has masked secrets, which may differ from host to host; move them into a file that the command reads";
    if (r->entry.schedule_count > 0 && strcmp(r->entry.schedules[0], "@reboot") == 0)
        return "@reboot belongs to each host";
    return NULL;
}

enum status cron_check_once(struct cron_request *r)
{
    char id[ID_TEXT_SIZE];
    const char *reason = r->is_once ? refusal(r) : NULL;
    if (reason == NULL)
        return STATUS_OK;
    id_format("", &r->entry_id, id);
    return error_set(r->err, STATUS_CONFLICT, "the entry %.8s cannot run once: %s", id, reason);
}

/* Meanwhile its cron alone runs the line. */
static int fitness_as_last(const struct line *line)
{
    if (line->status > LINE_STOOD_DOWN)
        return 0;
    return 1 + (line->status == LINE_ADOPTABLE) + 2 * !line->host->is_away + 4 * !line->host->is_cron_stopped;
}

void cron_add_orders_once(struct cron_request *r, struct cron_order order)
{
    const size_t before = r->orders.size;
    struct line *lines = ITEMS(r->lines, struct line), *last = lines + ITEM_COUNT(r->lines, struct line) - 1;
    for (struct line *line = lines; line < last; line++) {
        if (fitness_as_last(line) <= fitness_as_last(last))
            continue;
        const struct line better = *line;
        *line = *last;
        *last = better;
    }
    cron_add_orders(r, order, LINE_STOOD_DOWN);
    if (r->orders.size > before)
        ITEMS(r->orders, struct cron_order)[ITEM_COUNT(r->orders, struct cron_order) - 1].has_last_host = true;
}
