/* The head of a rollout: which hosts may start, and when the next step has work. */
#include "state/results/apply/results_internal.h"

int64_t rollout_open_count(const struct rollout_row *row)
{
    return row->counts[RUN_PENDING] + row->counts[RUN_RUNNING] + row->counts[HOST_STATUS_UNKNOWN];
}

/* --- who may start --- */

/* 0: no limit. */
static int64_t share_of(const struct rollout *r, int64_t number, int64_t percent)
{
    return percent > 0 && percent <= 100 ? (rollout_total(&r->row) * percent + 99) / 100 : number;
}

bool rollout_is_gated(const struct rollout *r)
{
    const struct job_rules *rules = &r->plan.rules;
    return r->row.is_all && ((rules->at_once | rules->at_once_percent | rules->stop_after | rules->stop_after_percent |
                              rules->first) != 0 ||
                             !id_is_zero(&r->row.suspects_of));
}

static bool has_turn(const struct rollout *r, enum ready_class class)
{
    const struct rollout_row *row = &r->row;
    if (row->is_paused || row->is_held || row->sweep != 0)
        return false;
    if (!rollout_is_gated(r) || class <= READY_BEGUN)
        return true;
    if (row->stage != ROLLOUT_SELECTED || (class == READY_OTHER && row->suspects > 0))
        return false;
    return row->counts[RUN_SUCCESS] >= r->plan.rules.first || row->begun < r->plan.rules.first;
}

static bool finds_place(const struct rollout *r, enum ready_class class)
{
    const int64_t limit = r->row.is_all ? share_of(r, r->plan.rules.at_once, r->plan.rules.at_once_percent) : 0;
    return class == READY_WITH_PLACE || limit <= 0 || r->job.places < limit;
}

bool rollout_may_start(const struct rollout *r, enum ready_class class)
{
    return has_turn(r, class) && finds_place(r, class);
}

void rollout_judge_failures(struct rollout *r)
{
    struct rollout_row *row = &r->row;
    const int64_t failed = rollout_failed(row),
                  limit = share_of(r, r->plan.rules.stop_after, r->plan.rules.stop_after_percent);
    const bool first_failed = failed > 0 && row->counts[RUN_SUCCESS] < r->plan.rules.first;
    if (!row->is_all || row->has_ended || row->assigns_none || row->stop == REASON_ROLLOUT_STOPPED ||
        !(first_failed || (limit > 0 && failed >= limit)))
        return;
    row->stop = REASON_ROLLOUT_STOPPED;
    row->sweep = 1;
    r->job.stopped = r->id;
}

/* The rounds of a job get their hosts one after the other, so that each host sees them in order. */
enum status rollout_may_select(struct rollout *r, bool *ret)
{
    struct found_row first;
    *ret = r->row.stage == ROLLOUT_SELECTING && (r->row.is_all || !r->row.is_held);
    if (!*ret || !r->row.is_all || r->row.cursor != 0 || r->row.cancel != REASON_NONE)
        return STATUS_OK;
    enum status status =
        first_row(r->a, STATE_FLEET, fleet_key_of(FLEET_SELECTING, 0, (uint64_t)r->row.serial, NULL), &first);
    const struct id id = status ? r->id : found_id(&first);
    *ret = id_compare(&id, &r->id) >= 0 && r->job.open_runs < JOB_HOST_RUNS_MAX;
    return or_absent(status);
}

void rollout_note_report(struct rollout *r, bool is_late, int64_t completed_ms)
{
    const int64_t delay_ms = r->a->wall_ms - completed_ms;
    r->row.is_late |= is_late && r->row.tracks_hosts;
    if (completed_ms > r->row.completed_ms && delay_ms >= 0)
        r->row.completed_ms = completed_ms;
    if (delay_ms > LATE_MS && delay_ms > r->row.delay_ms)
        r->row.delay_ms = delay_ms;
}

/* --- when it is due --- */

static enum status look_at_queue(struct rollout *r, bool *ret_can_start)
{
    struct found_row first;
    r->row.wants_place = *ret_can_start = false;
    enum status status = r->row.counts[RUN_PENDING] > 0
                             ? first_row(r->a, STATE_ROLLOUTS, part_key(&r->id, PART_READY, 0), &first)
                             : STATUS_NOT_FOUND;
    if (status)
        return or_absent(status);
    const enum ready_class class = (enum ready_class)key_number(first.key.bytes + ID_SIZE + 1, 8);
    *ret_can_start = rollout_may_start(r, class);
    r->row.wants_place = !*ret_can_start && has_turn(r, class);
    return STATUS_OK;
}

static enum status set_due(struct rollout *r)
{
    struct rollout_row *row = &r->row;
    struct found_row timer;
    bool can_start, can_select = false;
    const bool is_quiet = rollout_open_count(row) == 0;
    const bool tidies =
        is_quiet && (row->is_deleted || row->packing == PACKING_HOSTS || row->packing == PACKING_GROUPS);
    enum status status = look_at_queue(r, &can_start);
    if (!status)
        status = rollout_may_select(r, &can_select);
    row->due_ms = row->is_held ? INT64_MAX / 2 : row->retry_ms; /* a new leader finds a held one among those due */
    if (row->correct_ms != 0)
        row->due_ms = row->correct_ms;
    if (can_start || (can_select && row->retry_ms == 0) || row->sweep != 0 || tidies)
        row->due_ms = r->a->now_ms;
    if (status || is_quiet || row->due_ms == r->a->now_ms)
        return status;
    status = first_row(r->a, STATE_ROLLOUTS, part_key(&r->id, PART_TIMER, 0), &timer);
    if (!status)
        row->due_ms = (int64_t)key_number(timer.key.bytes + ID_SIZE + 1, 8);
    return or_absent(status);
}

/* --- rows --- */

static bool is_selecting(const struct rollout_row *row)
{
    return row->is_all && row->stage == ROLLOUT_SELECTING;
}

enum status write_head(struct apply *a, const struct id *execution, const struct rollout_row *stored,
                       const struct rollout_row *row)
{
    static const struct rollout_row none;
    const struct rollout_row *after = row != NULL ? row : &none;
    const uint64_t job = (uint64_t)(row != NULL ? row->serial : stored->serial);
    enum status status =
        follow_index(a, fleet_key_of(FLEET_DUE, 0, 0, execution), stored->due_ms != 0, after->due_ms != 0);
    if (!status)
        status = follow_index(a, fleet_key_of(FLEET_ROUND, 0, 0, execution), stored->is_all, after->is_all);
    if (!status)
        status = follow_index(a, fleet_key_of(FLEET_SELECTING, 0, job, execution), is_selecting(stored),
                              is_selecting(after));
    if (!status)
        status = follow_index(a, fleet_key_of(FLEET_WANTS_PLACE, 0, job, execution), stored->wants_place,
                              after->wants_place);
    if (!status)
        status = follow_index(a, fleet_key_of(FLEET_DUE_RUN, 0, job, execution), stored->has_copies, after->has_copies);
    if (!status)
        status = follow_index(a, fleet_key_of(FLEET_LATE, 0, job, execution), stored->is_late && !stored->has_ended,
                              after->is_late && !after->has_ended);
    if (status)
        return status;
    a->state->work.executions_bytes += rollout_history_bytes(after);
    a->state->work.executions_bytes -= rollout_history_bytes(stored);
    struct buffer *out = apply_new_row(a);
    if (row != NULL)
        rollout_row_encode(row, out);
    struct state_change *change = publish_row(a, CHANGE_ROLLOUT, job);
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->execution = *execution;
    const struct fleet_key key = part_key(execution, PART_HEAD, 0);
    return row != NULL ? put_new_row(a, STATE_ROLLOUTS, key) : drop_row(a, STATE_ROLLOUTS, key);
}

enum status rollout_open(struct apply *a, const struct id *execution, struct rollout *r)
{
    struct bytes row;
    *r = (struct rollout){.a = a, .view = apply_view(a), .id = *execution};
    enum status status = state_get_rollout(&r->view, execution, &r->row, a->err);
    if (status)
        return status;
    const struct fleet_key job = fleet_key_of(FLEET_JOB, 0, (uint64_t)r->row.serial, NULL),
                           plan = part_key(execution, PART_PLAN, 0);
    status = apply_get(a, STATE_FLEET, FLEET_BYTES(job), &row);
    status = status ? or_absent(status) : fleet_job_decode(row, &r->job, a->err);
    r->stored = r->row;
    r->stored_job = r->job;
    if (!status)
        status = apply_get(a, STATE_ROLLOUTS, FLEET_BYTES(plan), &row);
    if (!status)
        status = apply_keep(a, &a->state->plan_row, row);
    if (status)
        return or_absent(status); /* a rollout that can start nothing more has no plan */
    return job_spec_decode((uint64_t)r->row.serial, buffer_bytes(&a->state->plan_row), &r->plan, a->err);
}

/* The oldest rollout of the job in this index gets a step. */
static enum status wake_first(struct rollout *r, enum fleet_kind index)
{
    struct found_row first;
    struct rollout_row stored;
    enum status status = first_row(r->a, STATE_FLEET, fleet_key_of(index, 0, (uint64_t)r->row.serial, NULL), &first);
    const struct id id = found_id(&first);
    if (!status)
        status = id_compare(&id, &r->id) != 0 ? state_get_rollout(&r->view, &id, &stored, r->a->err) : STATUS_NOT_FOUND;
    if (status || (stored.due_ms != 0 && stored.due_ms <= r->a->now_ms))
        return or_absent(status);
    struct rollout_row row = stored;
    row.due_ms = r->a->now_ms;
    return write_head(r->a, &id, &stored, &row);
}

static enum status write_job(struct rollout *r)
{
    static const struct fleet_job none;
    const struct fleet_key key = fleet_key_of(FLEET_JOB, 0, (uint64_t)r->row.serial, NULL);
    struct host_census census;
    if (memcmp(&r->job, &r->stored_job, sizeof r->job) == 0)
        return STATUS_OK;
    fleet_job_encode(&r->job, apply_new_row(r->a));
    enum status status = memcmp(&r->job, &none, sizeof none) != 0 ? put_new_row(r->a, STATE_FLEET, key)
                                                                  : drop_row(r->a, STATE_FLEET, key);
    if (status || r->job.open_runs == r->stored_job.open_runs)
        return status;
    status = load_census(r->a, &census);
    census.open_runs += r->job.open_runs - r->stored_job.open_runs;
    return status ? status : save_census(r->a, &census);
}

enum status rollout_flush(struct rollout *r)
{
    enum status status = set_due(r);
    if (!status && memcmp(&r->row, &r->stored, sizeof r->row) != 0)
        status = write_head(r->a, &r->id, &r->stored, &r->row);
    if (!status)
        status = write_job(r);
    if (!status && (r->job.places < r->stored_job.places || (r->stored.wants_place && !r->row.wants_place)))
        status = wake_first(r, FLEET_WANTS_PLACE);
    if (!status && ((is_selecting(&r->stored) && !is_selecting(&r->row)) ||
                    (r->stored_job.open_runs >= JOB_HOST_RUNS_MAX && r->job.open_runs < JOB_HOST_RUNS_MAX)))
        status = wake_first(r, FLEET_SELECTING);
    r->stored = r->row;
    r->stored_job = r->job;
    return status;
}
