/* The head of a rollout: which hosts may start, and when the next step has work. */
#include "state/hosts/apply/hosts_internal.h"
#include "state/results/apply/results_internal.h"

int64_t rollout_open_count(const struct rollout_row *row)
{
    return row->counts[RUN_PENDING] + row->counts[RUN_RUNNING] + row->counts[HOST_STATUS_UNKNOWN];
}

int64_t rollout_due_stamp(const struct rollout *r)
{
    const int64_t due_ms = r->row.scheduled_ms + (r->a->now_ms - r->a->wall_ms);
    return due_ms < r->row.begun_ms ? due_ms : r->row.begun_ms;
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

/* A host that needed no reboot proves nothing about the reboot, so it is none of the `first` ones. */
static int64_t first_hosts(const struct rollout *r)
{
    const int64_t first = r->plan.rules.first;
    return first > 0 && r->plan.rules.reboots ? first + r->row.skips_rest : first;
}

static bool are_too_many(const struct rollout *r, int64_t failed)
{
    const int64_t limit = share_of(r, r->plan.rules.stop_after, r->plan.rules.stop_after_percent);
    return (failed > 0 && r->row.counts[RUN_SUCCESS] < first_hosts(r)) || (limit > 0 && failed >= limit);
}

/* Hosts whose result is unknown may have failed, so the others wait for their reports. */
static bool awaits_unknown(const struct rollout *r)
{
    return has_rule(r->a, RULE_UNKNOWN_HOLDS_ROLLOUT) && r->row.counts[HOST_STATUS_UNKNOWN] > 0 &&
           are_too_many(r, rollout_failed(&r->row));
}

static bool has_turn(const struct rollout *r, enum ready_class class)
{
    const struct rollout_row *row = &r->row;
    if (row->is_paused || row->is_held || row->sweep != 0)
        return false;
    if (!rollout_is_gated(r) || class <= READY_BEGUN)
        return true;
    if (row->stage != ROLLOUT_SELECTED || (class == READY_OTHER && row->suspects > 0) || awaits_unknown(r))
        return false;
    return row->counts[RUN_SUCCESS] >= first_hosts(r) || row->begun < first_hosts(r);
}

static bool is_resting(const struct rollout *r)
{
    return r->plan.rules.wait_between_ms > 0 && r->a->now_ms < r->job.rest_until_ms;
}

static bool finds_place(const struct rollout *r, enum ready_class class)
{
    const int64_t limit = r->row.is_all ? share_of(r, r->plan.rules.at_once, r->plan.rules.at_once_percent) : 0;
    return class == READY_WITH_PLACE || (!is_resting(r) && (limit <= 0 || r->job.places < limit));
}

bool rollout_may_start(const struct rollout *r, enum ready_class class)
{
    return has_turn(r, class) && finds_place(r, class);
}

void rollout_stop(struct rollout *r)
{
    struct rollout_row *row = &r->row;
    if (!row->is_all || row->has_ended || row->assigns_none || row->is_restored || row->stop == REASON_ROLLOUT_STOPPED)
        return;
    row->stop = REASON_ROLLOUT_STOPPED;
    row->sweep = 1;
    r->job.stopped = r->id;
}

bool rollout_outlasts_down_host(const struct rollout *r)
{
    const struct job_rules *rules = &r->plan.rules;
    const int64_t places = share_of(r, rules->at_once, rules->at_once_percent);
    return rules->stop_after + rules->stop_after_percent > 0 &&
           (places <= 0 || r->row.counts[HOST_STATUS_UNKNOWN] + 1 < places);
}

void rollout_judge_failures(struct rollout *r)
{
    struct rollout_row *row = &r->row;
    if (row->catches_up && row->is_all && row->absent_until_ms > row->begun_ms + r->plan.rules.wait_for_absent_ms) {
        row->absent_until_ms = row->begun_ms + r->plan.rules.wait_for_absent_ms; /* only its end reports the failure */
        row->sweep = 1;
    }
    const bool have_timed_out = r->plan.rules.reboots && row->cancel == REASON_NONE;
    const int64_t undecided =
        has_rule(r->a, RULE_UNKNOWN_HOLDS_ROLLOUT) && !have_timed_out ? r->row.counts[HOST_STATUS_UNKNOWN] : 0;
    if (are_too_many(r, rollout_failed(&r->row) - undecided))
        rollout_stop(r);
}

/* The rounds of a job get their hosts one after the other, so that each host sees them in order. */
enum status rollout_may_select(struct rollout *r, bool *ret)
{
    struct row_key first;
    *ret = r->row.stage == ROLLOUT_SELECTING && (r->row.is_all || !r->row.is_held || r->row.is_restored);
    if (!*ret || !r->row.is_all || r->row.cursor != 0 || r->row.cancel != REASON_NONE)
        return STATUS_OK;
    enum status status = apply_first_key(r->a, KEY(&selecting_rollouts_table, (uint64_t)r->row.serial), &first);
    const struct id id = status ? r->id : key_id(&first, 1);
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
    struct row_key first;
    r->row.wants_place = *ret_can_start = false;
    enum status status = r->row.counts[RUN_PENDING] > 0 ? apply_first_key(r->a, KEY(&ready_hosts_table, &r->id), &first)
                                                        : STATUS_NOT_FOUND;
    if (status)
        return or_absent(status);
    const enum ready_class class = (enum ready_class)key_number(&first, 1);
    *ret_can_start = rollout_may_start(r, class);
    r->row.wants_place = !*ret_can_start && has_turn(r, class);
    return STATUS_OK;
}

static enum status set_due(struct rollout *r)
{
    struct rollout_row *row = &r->row;
    struct row_key timer;
    bool can_start, can_select = false;
    const bool is_quiet = rollout_open_count(row) == 0;
    const bool tidies =
        is_quiet && (row->is_deleted || row->packing == PACKING_HOSTS || row->packing == PACKING_GROUPS);
    enum status status = look_at_queue(r, &can_start);
    if (!status)
        status = rollout_may_select(r, &can_select);
    const bool rests = row->is_held && !(row->is_restored && row->retry_ms != 0);
    row->due_ms = rests ? INT64_MAX / 2 : row->retry_ms; /* a new leader finds a held one among those due */
    if (row->correct_ms != 0)
        row->due_ms = row->correct_ms;
    if (can_start || (can_select && row->retry_ms == 0) || row->sweep != 0 || tidies)
        row->due_ms = r->a->now_ms;
    if (status || is_quiet || row->due_ms == r->a->now_ms)
        return status;
    status = apply_first_key(r->a, KEY(&host_timers_table, &r->id), &timer);
    if (!status)
        row->due_ms = (int64_t)key_number(&timer, 1);
    if (row->wants_place && is_resting(r) && (status || r->job.rest_until_ms < row->due_ms))
        row->due_ms = r->job.rest_until_ms;
    const bool awaits_listing = !row->has_ended && row->correct_ms != 0 && has_rule(r->a, RULE_DUE_ORDER);
    if (awaits_listing && row->correct_ms < row->due_ms)
        row->due_ms = row->correct_ms;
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
    enum status status = follow_index(a, KEY(&due_rollouts_table, execution), stored->due_ms != 0, after->due_ms != 0);
    if (!status)
        status = follow_index(a, KEY(&all_rollouts_table, execution), stored->is_all, after->is_all);
    if (!status)
        status =
            follow_index(a, KEY(&selecting_rollouts_table, job, execution), is_selecting(stored), is_selecting(after));
    if (!status)
        status = follow_index(a, KEY(&queued_rollouts_table, job, execution), stored->wants_place, after->wants_place);
    if (!status)
        status = follow_index(a, KEY(&reported_rollouts_table, job, execution), stored->has_copies, after->has_copies);
    if (!status)
        status = follow_index(a, KEY(&late_rollouts_table, job, execution), stored->is_late && !stored->has_ended,
                              after->is_late && !after->has_ended);
    if (status)
        return status;
    a->state->work.executions_bytes += rollout_history_bytes(after);
    a->state->work.executions_bytes -= rollout_history_bytes(stored);
    status = row != NULL ? apply_put(a, KEY(&rollouts_table, execution), row)
                         : apply_drop(a, KEY(&rollouts_table, execution));
    if (status)
        return status;
    struct state_change *change = apply_add_change(a, CHANGE_ROLLOUT, job, row != NULL ? apply_written(a) : NO_BYTES);
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->execution = *execution;
    return STATUS_OK;
}

enum status rollout_open(struct apply *a, const struct id *execution, struct rollout *r)
{
    *r = (struct rollout){.a = a, .id = *execution};
    enum status status = apply_get(a, KEY(&rollouts_table, execution), &r->row);
    if (status)
        return status;
    status = apply_get_or_zeros(a, KEY(&fleet_jobs_table, r->row.serial), &r->job);
    if (status)
        return status;
    r->stored = r->row;
    r->stored_job = r->job;
    status = apply_get(a, KEY(&rollout_plans_table, execution), &r->plan);
    if (status)
        return or_absent(status); /* a rollout that can start nothing more has no plan */
    r->plan.serial = (uint64_t)r->row.serial;
    return STATUS_OK;
}

/* The oldest rollout of the job in this index gets a step. */
static enum status wake_first(struct rollout *r, const struct row_table *index)
{
    struct row_key first;
    struct rollout_row stored;
    enum status status = apply_first_key(r->a, KEY(index, r->row.serial), &first);
    if (status)
        return or_absent(status);
    const struct id id = key_id(&first, 1);
    status = id_compare(&id, &r->id) != 0 ? state_get_rollout(&r->a->view, &id, &stored, r->a->err) : STATUS_NOT_FOUND;
    if (status || (stored.due_ms != 0 && stored.due_ms <= r->a->now_ms))
        return or_absent(status);
    struct rollout_row row = stored;
    row.due_ms = r->a->now_ms;
    return write_head(r->a, &id, &stored, &row);
}

enum status save_fleet_job(struct apply *a, uint64_t serial, const struct fleet_job *job)
{
    static const struct fleet_job none;
    if (memcmp(job, &none, sizeof none) == 0)
        return apply_drop(a, KEY(&fleet_jobs_table, serial));
    return apply_put(a, KEY(&fleet_jobs_table, serial), job);
}

static enum status write_job(struct rollout *r)
{
    struct host_census census;
    if (memcmp(&r->job, &r->stored_job, sizeof r->job) == 0)
        return STATUS_OK;
    enum status status = save_fleet_job(r->a, (uint64_t)r->row.serial, &r->job);
    if (status || r->job.open_runs == r->stored_job.open_runs)
        return status;
    status = load_census(r->a, &census);
    census.open_runs += r->job.open_runs - r->stored_job.open_runs;
    return status ? status : save_census(r->a, &census);
}

/* The job's other runs, such as those of its other sets, would reboot further hosts. */
static enum status stop_other_reboots(struct rollout *r)
{
    struct rows rows = apply_rows(r->a, KEY(&open_by_job_table, r->row.serial));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        if (id_compare(&execution, &r->id) != 0)
            status = rollout_halt(r->a, &execution, REASON_ROLLOUT_STOPPED, false);
    }
    return rows_end(&rows, status);
}

enum status rollout_flush(struct rollout *r)
{
    if (r->job.open_runs == 0)
        r->job.rest_until_ms = 0;
    enum status status = set_due(r);
    if (!status && memcmp(&r->row, &r->stored, sizeof r->row) != 0)
        status = write_head(r->a, &r->id, &r->stored, &r->row);
    if (!status)
        status = write_job(r);
    if (!status && (r->job.places < r->stored_job.places || (r->stored.wants_place && !r->row.wants_place)))
        status = wake_first(r, &queued_rollouts_table);
    if (!status && ((is_selecting(&r->stored) && !is_selecting(&r->row)) ||
                    (r->stored_job.open_runs >= JOB_HOST_RUNS_MAX && r->job.open_runs < JOB_HOST_RUNS_MAX)))
        status = wake_first(r, &selecting_rollouts_table);
    if (!status && r->plan.rules.reboots && r->row.stop == REASON_ROLLOUT_STOPPED && r->stored.stop != r->row.stop)
        status = stop_other_reboots(r);
    r->stored = r->row;
    r->stored_job = r->job;
    return status;
}
