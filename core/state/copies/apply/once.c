/* How a job of `cron adopt --once` takes its line from cron, and gives it back. Cron runs the line on one host until
 * the job begins, so no due time is lost. */
#include "state/copies/apply/copies_internal.h"

/* The new row makes the host's node send the order. */
static enum status order_last_host(struct job_of_copies *j, const struct copy_row *before)
{
    struct copy_row copy = *before;
    copy.since_ms = j->a->wall_ms;
    j->all.is_last_ordered = 1;
    return write_copy(j, before, &copy);
}

enum status once_follow_marks(struct job_of_copies *j, bool *ret_begins)
{
    struct copy_row stored;
    const struct copy_row *last = NULL;
    const int64_t marked = j->all.counts[COPY_ACTIVE];
    const enum status status =
        j->all.last_host != 0 ? load_copy(j, (uint32_t)j->all.last_host, &stored, &last) : STATUS_OK;
    const bool has_left = j->all.last_host != 0 && (last == NULL || !copy_is_live(last));
    const bool has_marked = last != NULL && last->stage == COPY_ACTIVE;
    *ret_begins = !status && (has_marked || j->all.is_forcing || (has_left && marked > 0));
    if (*ret_begins)
        j->all.last_due_ms = has_marked ? last->start_after_ms : j->a->wall_ms;
    if (*ret_begins || has_left)
        j->all.last_host = j->all.is_last_ordered = 0;
    if (status || j->all.last_host == 0 || j->all.is_last_ordered || marked < j->all.live - 1)
        return status;
    return order_last_host(j, last);
}

bool once_has_ended(const struct job_of_copies *j)
{
    return job_runs_once(&j->spec.rules) && j->has_restored_line && j->all.counts[COPY_DROPPING] == j->all.live;
}
