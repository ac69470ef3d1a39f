/* RESTORE: ends what was running in the old cluster, so that the new one does not continue it. Only runs on hosts
 * stay open, for the reports of these. */
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "state/calls/apply_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/idempotency/apply_internal.h"
#include "state/level.h"
#include "state/problems/system.h"
#include "state/restore/apply_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/trials/names.h"

static enum status end_run(struct apply *a, const struct row_key *key)
{
    const struct id execution = key_id(key, 0);
    struct open_run run;
    struct job_marks marks;
    enum status status = load_open(a, &execution, &run);
    if (status == STATUS_NOT_FOUND)
        return STATUS_OK; /* the failure of an earlier run has disabled its job */
    bool is_kept = false;
    if (!status && run.extras.on_hosts)
        status = rollout_outlive_restore(a, &execution, &is_kept);
    if (status || (status = need_marks(a, run.serial, &marks)))
        return status;
    if (is_kept)
        return rollout_has_begun(&run) ? STATUS_OK : run_stop_waiting(a, &run, &marks);
    struct run_end end = plain_end(a, RUN_LOST, REASON_RESTORED);
    status = rollout_await_move(a, &run);
    if (!status)
        status = finish_run(a, &run, true, &marks, &end);
    return status ? status : store_marks(a, run.serial, &marks);
}

static enum status set_mark(struct apply *a, const struct row_key *key)
{
    struct job_marks marks;
    const uint64_t serial = key_number(key, 0);
    enum status status = need_marks(a, serial, &marks);
    if (status || marks.mark_ms >= a->now_ms)
        return status;
    marks.mark_ms = a->now_ms;
    return store_marks(a, serial, &marks);
}

static enum status note_origin(struct apply *a, const struct restore *restore)
{
    uint8_t row[META_RESTORED_SIZE];
    memcpy(row, restore->cluster.bytes, ID_SIZE);
    memcpy(row + ID_SIZE, restore->digest, RESTORE_DIGEST_SIZE);
    return apply_put(a, META_KEY(META_RESTORED), &(struct bytes){row, sizeof row});
}

/* The steps of a round end one by one, so their events stay. Messages are owed again. One about a
 * deadline names a round, too, but the old cluster may have sent it. */
static enum status forget_event(struct apply *a, const struct row_key *key)
{
    struct event_row event;
    enum status status = apply_get(a, key, &event);
    if (status)
        return status;
    if (event.kind == EVENT_LAST) { /* nothing else deletes the job of a trial */
        struct job_spec spec = {.serial = 0};
        TRY(or_absent(load_spec(a, (uint64_t)event.serial, &spec)));
        if (job_name_is_trial(spec.name))
            return STATUS_OK;
    }
    const bool is_of_deadline = event.kind == EVENT_DEADLINE_AT_RISK || event.kind == EVENT_DEADLINE_MISSED;
    return !id_is_zero(&event.round) && !is_of_deadline ? STATUS_OK : apply_delete(a, key);
}

/* Deletes the state that belonged to the runs that have just ended. */
static enum status forget_open_work(struct apply *a)
{
    enum status status =
        has_rule(a, RULE_RESTORE_KEEPS_HOST_RUNS) ? STATUS_OK : apply_delete_all(a, KEY(&holders_table));
    if (!status && !has_rule(a, RULE_RESTORE_REASON))
        status = apply_delete_all(a, KEY(&backfills_table));
    if (!status)
        status = apply_each_key(a, &events_table, forget_event);
    return status ? status : rounds_restore(a);
}

/* --- due times --- */

static enum status load_restores(struct apply *a, struct restores *ret)
{
    struct bytes row = {NULL, 0};
    enum status status = apply_get(a, META_KEY(META_RESTORES), &row);
    return status && status != STATUS_NOT_FOUND ? status : restores_decode(row, ret, a->err);
}

static enum status save_restores(struct apply *a, const struct restores *restores)
{
    uint8_t row[RESTORES_SIZE];
    restores_encode(restores, row);
    return apply_put(a, META_KEY(META_RESTORES), &(struct bytes){row, sizeof row});
}

enum status rewind_restores(struct apply *a, int64_t *ret_ms)
{
    struct restores restores;
    enum status status = load_restores(a, &restores);
    *ret_ms = status ? 0 : restores_dropped_ms(&restores);
    if (status || *ret_ms <= a->wall_ms)
        return status;
    for (uint32_t i = 0; i < restores.count; i++)
        if (restores.items[i].dropped_ms > a->wall_ms)
            restores.items[i].dropped_ms = a->wall_ms;
    *ret_ms = a->wall_ms;
    return save_restores(a, &restores);
}

/* The marks stay. The leader knows the schedules, and drops the times in entries of the usual size. */
static enum status note_restore(struct apply *a, const struct restore *restore)
{
    struct restores restores;
    enum status status = load_restores(a, &restores);
    if (status)
        return status;
    restores_add(&restores, (struct past_restore){.snapshot_ms = restore->snapshot_ms,
                                                  .restored_ms = restore->restored_ms,
                                                  .dropped_ms = restore->keep_marks ? 0 : restore->restored_ms});
    status = save_restores(a, &restores);
    return status ? status : skip_fencing_numbers(a, restore->restored_ms - restore->snapshot_ms);
}

/* Up to feature level 2. */
static enum status move_marks(struct apply *a)
{
    enum status status = apply_each_key(a, &marks_table, set_mark);
    return status ? status : forget_clock(a);
}

/* --- the command --- */

static enum status enter_level_3(struct apply *a, const struct restore *restore)
{
    enum status status = has_rule(a, RULE_ROUNDS) ? STATUS_OK : raise_feature_level(a, LEVEL_ROUNDS);
    a->level = a->state->work.feature_level;
    a->wall_ms = restore->restored_ms;
    return status ? status : note_restore(a, restore);
}

enum status restore_announce(struct apply *a)
{
    struct restores restores;
    TRY(load_restores(a, &restores));
    if (!restore_is_recent(restores_newest_ms(&restores), a->wall_ms))
        return STATUS_OK;

    const struct past_restore *restore = &restores.items[restores.count - 1];
    char time[TIME_TEXT_SIZE], subject[PROBLEM_VALUES_SIZE], cause[ERROR_TEXT_SIZE];
    time_format(restore->restored_ms, time);
    (void)snprintf(subject, sizeof subject, "the restore of %.10s %.8s UTC", time, time + 11);
    time_format(restore->snapshot_ms, time);
    (void)snprintf(
        cause, sizeof cause,
        "the snapshot is from %.10s %.8s UTC; `chronosctl problem list` shows the work that may be missing since", time,
        time + 11);
    return system_problem_set(a, &(struct system_problem){SYSTEM_RESTORE, subject, cause, NULL});
}

enum status apply_restore(struct apply *a)
{
    struct restore restore = take_restore(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    const bool has_times = restore.restored_ms != 0;
    enum status status = has_times ? enter_level_3(a, &restore) : STATUS_OK;
    if (!status && has_rule(a, RULE_RESTORE_REASON))
        status = stop_backfills(a);
    if (!status)
        status = hosts_restore(a);
    if (!status)
        status = apply_each_key(a, &open_table, end_run);
    if (!status && restore.holds_calls)
        status = calls_restore(a);
    if (!status && !has_times && !restore.keep_marks)
        status = move_marks(a);
    if (!status)
        status = apply_delete_all(a, KEY(&nodes_table));
    if (!status)
        status = forget_open_work(a);
    if (!status)
        status = idempotency_forget(a); /* a request to the old cluster may be repeated to the new one */
    if (!status && has_times)
        status = restore_announce(a);
    return status ? status : note_origin(a, &restore);
}
