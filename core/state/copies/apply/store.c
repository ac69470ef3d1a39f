/* Reads and writes the rows of copies, with their indexes and counts. */
#include "state/copies/apply/copies_internal.h"
#include "state/results/rows_internal.h"

static enum status load_job(struct job_of_copies *j)
{
    struct apply *a = j->a;
    struct job_row job;
    struct bytes row;
    enum status status = state_get_job(&j->view, &j->id, &job, a->err);
    if (status)
        return or_absent(status);
    const struct serial_key key = serial_key(job.serial);
    j->exists = true;
    j->created_ms = job.created_ms;
    j->updated_ms = job.updated_ms;
    j->all.serial = (int64_t)job.serial;
    status = apply_get(a, STATE_SCHED, KEY_BYTES(key), &row);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_missing(a, STATE_SCHED, KEY_BYTES(key)) : status;
    status = apply_keep(a, &a->state->copied_row, row);
    return status ? status : job_spec_decode(job.serial, buffer_bytes(&a->state->copied_row), &j->spec, a->err);
}

enum status copies_open(struct apply *a, const struct id *job, struct job_of_copies *ret)
{
    *ret = (struct job_of_copies){.a = a, .view = apply_view(a), .id = *job};
    enum status status = state_get_job_copies(&ret->view, job, &ret->all, a->err);
    if (!status)
        status = state_get_copy_census(&ret->view, &ret->census, a->err);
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
    copy_census_encode(census, apply_new_row(a));
    return put_new_row(a, STATE_COPIES, copies_key(COPIES_CENSUS, NULL, 0));
}

enum status copies_close(struct job_of_copies *j)
{
    const struct fleet_key key = copies_key(COPIES_JOB, &j->id, 0);
    enum status status = STATUS_OK;
    j->census.handovers += (j->all.handover_ms != 0) - (j->stored.handover_ms != 0);
    if (!j->spec.rules.is_autonomous && sum_of(j->all.counts) == 0 && j->all.handover_ms == 0) {
        status = drop_row(j->a, STATE_COPIES, key);
    } else if (memcmp(&j->all, &j->stored, sizeof j->all) != 0) {
        job_copies_encode(&j->all, apply_new_row(j->a));
        status = put_new_row(j->a, STATE_COPIES, key);
    }
    const bool is_same = memcmp(&j->census, &j->stored_census, sizeof j->census) == 0;
    return status || is_same ? status : save_copy_census(j->a, &j->census);
}

enum status load_copy(struct job_of_copies *j, uint32_t host, struct copy_row *buffer,
                      const struct copy_row **ret_before)
{
    enum status status = state_get_copy(&j->view, &j->id, host, buffer, j->a->err);
    *ret_before = status ? NULL : buffer;
    return or_absent(status);
}

enum status count_in_row(struct apply *a, struct fleet_key key, int step, uint32_t *ret)
{
    struct state_view view = apply_view(a);
    *ret = 0;
    enum status status = or_absent(fleet_get_number(&view, STATE_COPIES, &key, ret, a->err));
    if (status || step == 0)
        return status;
    *ret += (uint32_t)step;
    return *ret != 0 ? put_number(a, STATE_COPIES, key, *ret) : drop_row(a, STATE_COPIES, key);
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
    j->census.counts[copy->stage] += step;
    j->all.awaited += copy_is_awaited(copy) ? step : 0;
    j->all.live += copy_is_live(copy) ? step : 0;
    return copy_is_live(copy) ? step : 0;
}

static enum status keep_indexes(struct job_of_copies *j, uint32_t host, const struct copy_row *before,
                                const struct copy_row *after)
{
    struct apply *a = j->a;
    const struct fleet_key by_host = copies_host_key(COPIES_BY_HOST, host, &j->id);
    const int step = count_copy(j, before, -1) + count_copy(j, after, 1);
    uint32_t live = 0;
    enum status status = step != 0 ? count_in_row(a, copies_host_key(COPIES_HOST, host, NULL), step, &live) : STATUS_OK;
    if (!status && step < 0 && live == HOST_COPIES_MAX - 1)
        status = walk_host_later(a, host); /* a refused copy gets the place */
    if (!status && (before == NULL || after == NULL))
        status = after != NULL ? put_number(a, STATE_COPIES, by_host, 0) : drop_row(a, STATE_COPIES, by_host);
    if (!status && is_foreign(before) && (!is_foreign(after) || before->held.updated_ms != after->held.updated_ms))
        status = drop_row(a, STATE_COPIES, copies_key(COPIES_DOCUMENT, &j->id, host));
    return status;
}

enum status write_copy(struct job_of_copies *j, const struct copy_row *before, const struct copy_row *after)
{
    struct apply *a = j->a;
    const uint32_t host = after != NULL ? after->host : before->host;
    const struct fleet_key key = copies_key(COPIES_COPY, &j->id, host);
    struct buffer *row = apply_new_row(a);
    if (after != NULL)
        copy_row_encode(after, row);
    struct state_change *change = publish_row(a, CHANGE_COPY, (uint64_t)j->all.serial);
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->host = host;
    change->execution = j->id;
    j->changes++;
    enum status status = after != NULL ? put_new_row(a, STATE_COPIES, key) : drop_row(a, STATE_COPIES, key);
    if (!status)
        status = keep_indexes(j, host, before, after);
    if (!status && after == NULL && j->exists)
        status = drop_row(a, STATE_FLEET, job_host_key(FLEET_LEDGER, j->spec.serial, host));
    const bool is_same = before == NULL || (after != NULL && before->stage == after->stage &&
                                            before->epoch == after->epoch && before->is_forced == after->is_forced);
    return status || is_same || !j->exists ? status : ask_for_visit(a, host, j->spec.serial);
}
