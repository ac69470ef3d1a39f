/* Reads and writes the rows of copies, with their indexes and counts. */
#include "state/copies/apply/copies_internal.h"
#include "state/copies/read.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/results/apply/results_internal.h"

static enum status load_job(struct job_of_copies *j)
{
    struct apply *a = j->a;
    struct job_row job;
    enum status status = state_get_job(&j->a->view, &j->id, &job, a->err);
    if (status)
        return or_absent(status);
    j->exists = true;
    j->created_ms = job.created_ms;
    j->updated_ms = job.updated_ms;
    j->all.serial = (int64_t)job.serial;
    return need_spec(a, job.serial, &j->spec);
}

enum status copies_open(struct apply *a, const struct id *job, struct job_of_copies *ret)
{
    *ret = (struct job_of_copies){.a = a, .id = *job};
    enum status status = state_get_job_copies(&a->view, job, &ret->all, a->err);
    if (!status)
        status = state_get_copy_census(&a->view, &ret->census, a->err);
    ret->stored = ret->all;
    ret->stored_census = ret->census;
    return status ? status : load_job(ret);
}

static int64_t sum_of(const int64_t counts[COPY_STAGE_COUNT])
{
    int64_t sum = 0;
    for (int stage = 0; stage < COPY_STAGE_COUNT; stage++)
        sum += counts[stage];
    return sum;
}

bool copies_have_room(const struct job_of_copies *j)
{
    return sum_of(j->census.counts) < COPIES_MAX;
}

enum status save_copy_census(struct apply *a, const struct copy_census *census)
{
    return apply_put(a, KEY(&copy_census_table), census);
}

enum status copies_close(struct job_of_copies *j)
{
    const struct row_key *key = KEY(&job_copies_table, &j->id);
    enum status status = STATUS_OK;
    j->census.handovers += (j->all.handover_ms != 0) - (j->stored.handover_ms != 0);
    if (!j->spec.rules.is_autonomous && sum_of(j->all.counts) == 0 && j->all.handover_ms == 0) {
        status = apply_drop(j->a, key);
    } else if (memcmp(&j->all, &j->stored, sizeof j->all) != 0) {
        status = apply_put(j->a, key, &j->all);
    }
    const bool is_same = memcmp(&j->census, &j->stored_census, sizeof j->census) == 0;
    return status || is_same ? status : save_copy_census(j->a, &j->census);
}

enum status load_copy(struct job_of_copies *j, uint32_t host, struct copy_row *buffer,
                      const struct copy_row **ret_before)
{
    enum status status = state_get_copy(&j->a->view, &j->id, host, buffer, j->a->err);
    *ret_before = status ? NULL : buffer;
    return or_absent(status);
}

enum status count_in_row(struct apply *a, const struct row_key *key, int step, uint32_t *ret)
{
    enum status status = apply_get_or_zeros(a, key, ret);
    if (status || step == 0)
        return status;
    *ret += (uint32_t)step;
    return *ret != 0 ? apply_put_number(a, key, *ret) : apply_drop(a, key);
}

static bool is_foreign(const struct copy_row *copy)
{
    return copy != NULL && (copy->stage == COPY_UNKNOWN || copy->stage == COPY_NEWER);
}

bool copy_is_awaited(const struct copy_row *copy)
{
    return copy_is_live(copy) && !copy->is_forced && !is_foreign(copy);
}

/* Returns what it adds to the live copies of the host. */
static int count_copy(struct job_of_copies *j, const struct copy_row *copy, int step)
{
    if (copy == NULL)
        return 0;
    j->all.counts[copy->stage] += step;
    j->all.live += copy_is_live(copy) ? step : 0;
    if (copy->is_line) {
        j->all.deleted_lines += copy->has_left ? step : 0;
        j->census.lines += step;
        return 0;
    }
    j->census.counts[copy->stage] += step;
    j->all.in_own_zone += copy->zone[0] != '\0' ? step : 0;
    const int left = copy->stage == COPY_STOOD_DOWN && copy->has_left ? step : 0;
    j->all.left += left;
    j->census.left += left;
    j->all.awaited += copy_is_awaited(copy) ? step : 0;
    return copy_is_live(copy) ? step : 0;
}

static enum status keep_indexes(struct job_of_copies *j, uint32_t host, const struct copy_row *before,
                                const struct copy_row *after)
{
    struct apply *a = j->a;
    const struct row_key *by_host = KEY(&copies_by_host_table, host, &j->id);
    const int step = count_copy(j, before, -1) + count_copy(j, after, 1);
    uint32_t live = 0;
    enum status status = step != 0 ? count_in_row(a, KEY(&live_copies_table, host), step, &live) : STATUS_OK;
    if (!status && step < 0 && live == HOST_COPIES_MAX - 1)
        status = walk_host_later(a, host); /* a refused copy gets the place */
    if (!status && (before == NULL || after == NULL))
        status = after != NULL ? apply_put_key(a, by_host) : apply_drop(a, by_host);
    const int lines = (after != NULL && after->is_line) - (before != NULL && before->is_line);
    if (!status && lines != 0)
        status = count_in_row(a, KEY(&host_lines_table, host), lines, &live);
    if (!status && is_foreign(before) && (!is_foreign(after) || before->held.updated_ms != after->held.updated_ms))
        status = apply_drop(a, KEY(&copy_documents_table, &j->id, host));
    return status;
}

static enum status publish(struct job_of_copies *j, uint32_t host, struct bytes row)
{
    struct state_change *change = apply_add_change(j->a, CHANGE_COPY, (uint64_t)j->all.serial, row);
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->host = host;
    change->execution = j->id;
    return STATUS_OK;
}

enum status write_copy(struct job_of_copies *j, const struct copy_row *before, const struct copy_row *after)
{
    struct apply *a = j->a;
    const uint32_t host = after != NULL ? after->host : before->host;
    const struct row_key *key = KEY(&copies_table, &j->id, host);
    enum status status = after != NULL ? apply_put(a, key, after) : apply_drop(a, key);
    if (!status && !(after != NULL ? after : before)->is_line) /* no node has an order for a line */
        status = publish(j, host, after != NULL ? apply_written(a) : NO_BYTES);
    if (status)
        return status;
    j->changes++;
    status = keep_indexes(j, host, before, after);
    if (!status && after == NULL && j->exists)
        status = apply_drop(a, KEY(&ledgers_table, j->spec.serial, host));
    const bool has_ended = before != NULL && copy_is_live(before) && after != NULL && after->stage == COPY_DROPPED;
    if (!status && has_ended && j->exists && !after->is_adopted && !after->is_line)
        status = rounds_follow_end_of_copy(a, j->spec.serial, host, after->last_due_ms);
    const bool is_same =
        before == NULL || (after != NULL && before->stage == after->stage && before->epoch == after->epoch &&
                           strcmp(before->zone, after->zone) == 0 && before->is_forced == after->is_forced);
    return status || is_same || !j->exists ? status : ask_for_visit(a, host, j->spec.serial);
}
