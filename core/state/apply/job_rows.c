/* The rows of a job that most commands need: its spec, its marks and its open runs. */
#include "lib/base/array.h"
#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/tracking_jobs.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/values.h"
#include "state/sets/apply/sets_internal.h"

/* --- load --- */

enum status load_spec(struct apply *a, uint64_t serial, struct job_spec *ret)
{
    return apply_get(a, KEY(&sched_table, serial), ret);
}

enum status load_marks(struct apply *a, uint64_t serial, struct job_marks *ret)
{
    return apply_get(a, KEY(&marks_table, serial), ret);
}

enum status load_open(struct apply *a, const struct id *execution, struct open_run *ret)
{
    return apply_get(a, KEY(&open_table, execution), ret);
}

enum status need_spec(struct apply *a, uint64_t serial, struct job_spec *ret)
{
    return apply_need(a, KEY(&sched_table, serial), ret);
}

enum status need_marks(struct apply *a, uint64_t serial, struct job_marks *ret)
{
    return apply_need(a, KEY(&marks_table, serial), ret);
}

enum status need_open(struct apply *a, const struct id *execution, struct open_run *ret)
{
    return apply_need(a, KEY(&open_table, execution), ret);
}

/* --- save --- */

enum status save_spec(struct apply *a, const struct job_spec *spec)
{
    TRY(subscription_follow(a, spec));
    TRY(tracking_jobs_follow_spec(a, spec));
    return apply_put(a, KEY(&sched_table, spec->serial), spec);
}

static enum status publish(struct apply *a, const struct job_spec *spec, const struct job_marks *marks, bool is_new)
{
    struct buffer *row = apply_new_row(a);
    job_spec_encode(spec, row);
    if (row->failed)
        return apply_buffer_failed(a, row, "a row of sched");
    struct state_change *change = apply_add_change(a, CHANGE_JOB, spec->serial, buffer_bytes(row));
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->marks = *marks;
    change->is_new = is_new;
    return STATUS_OK;
}

enum status publish_job(struct apply *a, const struct job_spec *spec, const struct job_marks *marks)
{
    return publish(a, spec, marks, false);
}

enum status publish_new_job(struct apply *a, const struct job_spec *spec, const struct job_marks *marks)
{
    return publish(a, spec, marks, true);
}

static enum status forget_job(struct apply *a, uint64_t serial, uint32_t executions)
{
    enum status status = apply_delete(a, KEY(&marks_table, serial));
    if (status)
        return status;
    status = deleted_job_count_runs(a, serial, executions);
    if (status)
        return status;
    return apply_delete_all(a, KEY(&versions_table, serial));
}

enum status save_marks(struct apply *a, uint64_t serial, const struct job_marks *marks)
{
    struct state_change *change = apply_add_change(a, CHANGE_MARKS, serial, NO_BYTES);
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->marks = *marks;
    return store_marks(a, serial, marks);
}

enum status store_marks(struct apply *a, uint64_t serial, const struct job_marks *marks)
{
    if (marks->deleted && marks->active == 0)
        return forget_job(a, serial, marks->executions);
    return apply_put(a, KEY(&marks_table, serial), marks);
}

static enum run_status shown_status(enum run_phase phase)
{
    return phase == PHASE_RUNNING ? RUN_RUNNING : RUN_PENDING;
}

/* Call it after the put. `before`: the phase of the stored run; 0: it is new. */
static enum status publish_open(struct apply *a, const struct open_run *run, enum run_phase before)
{
    struct state_change *change = apply_add_change(a, CHANGE_OPEN, run->serial, apply_written(a));
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->execution = run->execution;
    change->trigger = run->trigger;
    change->status = shown_status(run->phase);
    change->is_new_status = before == 0 || before == PHASE_APPROVAL || shown_status(before) != change->status;
    return STATUS_OK;
}

enum status save_open(struct apply *a, const struct open_run *run)
{
    const struct row_key *key = KEY(&open_table, &run->execution);
    struct bytes stored;
    open_run_encode(run, apply_new_row(a));
    enum status status = row_get_bytes(&a->view, key, &stored, a->err);
    if (or_absent(status))
        return status;
    const enum run_phase before = status == STATUS_OK ? open_row_phase(stored) : (enum run_phase)0;
    status = apply_put_row(a, key);
    if (status)
        return status;
    return publish_open(a, run, before);
}

/* --- the open runs of one job --- */

static enum status index_in_set(struct apply *a, const struct open_run *run, bool adds)
{
    const struct row_key *key = KEY(&set_runs_table, run->serial, values_key(run->extras.params), &run->execution);
    return adds ? apply_put_key(a, key) : apply_delete(a, key);
}

enum status insert_open(struct apply *a, const struct open_run *run)
{
    enum status status = run_is_of_set(run) ? index_in_set(a, run, true) : STATUS_OK;
    if (status || (status = apply_insert(a, KEY(&open_table, &run->execution), run)))
        return status;
    status = publish_open(a, run, (enum run_phase)0);
    if (status)
        return status;
    return apply_insert(a, KEY(&open_by_job_table, run->serial, &run->execution), &run->job_version);
}

enum status delete_open(struct apply *a, const struct open_run *run)
{
    enum status status = run_is_of_set(run) ? index_in_set(a, run, false) : STATUS_OK;
    if (status || (status = apply_delete(a, KEY(&open_table, &run->execution))))
        return status;
    return apply_delete(a, KEY(&open_by_job_table, run->serial, &run->execution));
}

enum status find_neighbour(struct apply *a, const struct open_run *run, bool newer, struct id *ret)
{
    const struct row_key *job = KEY(&open_by_job_table, run->serial);
    const struct row_key *at = KEY(&open_by_job_table, run->serial, &run->execution);
    struct rows rows = newer ? rows_from(&a->view, job, at, a->err) : rows_backward(&a->view, job, at, a->err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    *ret = key_id(&rows.key, 1);
    return STATUS_OK;
}

enum status list_open_runs(struct apply *a, uint64_t serial, uint32_t *ret_count)
{
    struct state *state = a->state;
    struct rows rows = apply_rows(a, KEY(&open_by_job_table, serial));
    uint32_t version;
    *ret_count = 0;
    while (rows_next(&rows, &version)) {
        if (!ARRAY_RESERVE(&state->open_runs, &state->open_run_capacity, *ret_count + 1))
            return rows_end(&rows, error_set(a->err, STATUS_NO_MEMORY, "out of memory for the open runs of a job"));
        state->open_runs[(*ret_count)++] = (struct job_open_run){key_id(&rows.key, 1), version};
    }
    return rows_end(&rows, STATUS_OK);
}
