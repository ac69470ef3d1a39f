/* What the life of an ordinary run does to its rollout. */
#include <stdio.h>

#include "lib/base/clock.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/jobs/selection.h"
#include "state/results/report.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"

/* A replay may run an older version, and the agent gets the timeout of that. */
static enum status take_timeout(struct apply *a, uint32_t version, struct job_spec *plan)
{
    struct job_row job;
    struct error ignored; /* a version without a timeout keeps the present one */
    int64_t timeout_ms;
    enum status status = state_get_version(&a->view, plan->serial, version, &job, a->err);
    const struct bytes text = status ? (struct bytes){NULL, 0} : document_member_text(job.document, "timeout");
    if (text.size > 0 && duration_parse(text.data, text.size, &timeout_ms, &ignored) == STATUS_OK)
        plan->timeout_ms = timeout_ms;
    else if (texts_equal(text, (struct bytes){"never", strlen("never")}))
        plan->timeout_ms = 0;
    return or_absent(status);
}

/* A resume has noted the run in its step; a replay names it. */
static enum status take_repeated(struct apply *a, const struct open_run *run, struct id *ret)
{
    const struct bytes named = a->own.values[COMMAND_FIELD_FAILED_HOSTS - COMMAND_FIELD_OWN];
    struct step step;
    if (named.size == ID_SIZE || named.size == ID_SIZE + 1) {
        memcpy(ret->bytes, named.data, ID_SIZE);
        return STATUS_OK;
    }
    if ((run->extras.round_flags & STEP_ONLY_MISSING) == 0)
        return STATUS_OK;
    const enum status status = need_step(a, run_round(run), run->serial, &step);
    *ret = step.row.repeats;
    return status;
}

enum status rollout_put_plan(struct apply *a, const struct job_spec *spec, const struct open_run *run)
{
    struct job_spec plan = *spec;
    plan.rules.sets = plan.rules.set_names = plan.rules.list = NO_BYTES;
    const enum status status = run->job_version != spec->version ? take_timeout(a, run->job_version, &plan) : STATUS_OK;
    return status ? status : apply_put(a, KEY(&rollout_plans_table, &run->execution), &plan);
}

/* Returns the job's `jitter`, shortened so that it delays no host until `end_at`. */
static int64_t jitter_before_end_ms(struct apply *a, const struct job_rules *rules, int64_t due_ms)
{
    const bool reaches_end = rules->end_ms > 0 && rules->end_ms - due_ms < rules->jitter_ms;
    if (!reaches_end || !has_rule(a, RULE_BUSINESS_CALENDAR))
        return rules->jitter_ms;
    return rules->end_ms > due_ms ? rules->end_ms - due_ms : 0;
}

/* The hosts are those of this moment, so that no later host widens the run. */
enum status rollout_create_again(struct apply *a, const struct job_spec *spec, struct open_run *run,
                                 const struct rollout_row *before)
{
    static const struct rollout_row none;
    const bool is_all = spec->rules.on_all_hosts != 0;
    const struct id shared = due_run_id(&spec->id, run->scheduled_ms);
    struct host_census census;
    enum status status = load_census(a, &census);
    struct rollout_row row = {
        .serial = (int64_t)spec->serial,
        .is_all = is_all,
        .is_movable = !is_all && job_named_host(&spec->rules) == NULL,
        .last_host = census.newest,
        .is_forced = before->is_forced,
        .attempt = before->attempt,
        .failed_of = before->failed_of,
        .skips_caught_up = before->skips_caught_up,
        .may_repeat = (run->extras.call_losses > 0 || run_is_retry(run)) && has_rule(a, RULE_LATE_SUCCESS),
        .tracks_hosts = job_tracks_hosts(&spec->rules),
        .has_copies = id_compare(&run->execution, &shared) == 0,
        .skips_done = run->trigger == TRIGGER_BACKFILL && (run->extras.round_flags & STEP_REPEATS_DONE) == 0,
        .keeps_turn = level_keeps_turn_on_hosts(a->level, spec->concurrency, run->trigger) ||
                      (spec->rules.set_count > 0 ? run_delays_due_times(run) : run_keeps_turn(run))};
    if (!status && has_rule(a, RULE_PROBLEMS)) {
        uint64_t values;
        status = run_work_values(a, run, &values);
        row.values = (int64_t)values;
        row.has_overrides = run_has_own_work(run);
        row.step_key = run->extras.step_key;
    }
    row.skips_done |= (run->extras.round_flags & RUN_TAKES_REPORTS) != 0;
    row.has_only_hosts = run->extras.only_hosts.size > 0;
    if (is_all && run->trigger == TRIGGER_SCHEDULE && !spec->rules.is_autonomous && has_rule(a, RULE_JITTER_OF_HOSTS))
        row.jitter_ms = jitter_before_end_ms(a, &spec->rules, run->scheduled_ms);
    row.is_autonomous = row.has_copies && spec->rules.is_autonomous;
    row.is_forced &= !row.has_copies; /* a host run that a handover gives to the cluster obeys the policy */
    run->extras.on_hosts = is_all ? ON_ALL_HOSTS : ON_ONE_HOST;
    if (!status)
        status = catch_up_decide_skip(a, spec, run, &row);
    if (!status)
        status = rollout_put_plan(a, spec, run);
    return status ? status : write_head(a, &run->execution, &none, &row);
}

enum status rollout_create(struct apply *a, const struct job_spec *spec, struct open_run *run, bool force)
{
    struct rollout_row first = {.is_forced = force};
    const enum status status = take_repeated(a, run, &first.failed_of);
    return status ? status : rollout_create_again(a, spec, run, &first);
}

/* A named host that can start the run gets it in this entry. All else needs a step, which may end the run. */
static enum status start_at_once(struct rollout *r)
{
    const char *name =
        r->row.is_all || r->row.has_copies || r->row.has_only_hosts ? NULL : job_named_host(&r->plan.rules);
    struct host_row host;
    enum status status = name != NULL ? state_find_host(&r->a->view, name, &host, r->a->err) : STATUS_NOT_FOUND;
    if (status || !host_matches(&host, &r->plan) || host_obstacle(&host) != REASON_NONE)
        return or_absent(status);
    status = rollout_select(r);
    if (r->row.counts[RUN_PENDING] == 0)
        r->row.sweep = 1; /* its host run was skipped, and a step ends the run */
    return status;
}

enum status rollout_begin(struct apply *a, struct open_run *run, bool is_new)
{
    const int64_t wait_max_ms = INT64_MAX / 2;
    struct shown_texts texts;
    struct rollout r;
    enum status status = rollout_open(a, &run->execution, &r);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_missing(a, KEY(&rollouts_table, &run->execution)) : status;
    const int64_t wait_ms = r.row.is_autonomous ? REPORT_WAIT_MS : r.plan.rules.wait_for_absent_ms;
    rollout_move(&r.row, ROLLOUT_SELECTING);
    if (r.plan.rules.watched) /* its last host may have left since the decision */
        r.row.skipped_for = REASON_NO_LINE;
    r.row.begun_ms = a->now_ms;
    r.row.scheduled_ms = run->scheduled_ms;
    r.row.round_flags = run->extras.round_flags | (run_is_old(run) ? ROUND_IS_OLD : 0);
    r.row.absent_until_ms = a->now_ms + (wait_ms < 0 ? 0 : wait_ms < wait_max_ms ? wait_ms : wait_max_ms);
    r.row.absent_until_ms += wait_ms > 0 ? r.row.jitter_ms : 0;
    rollout_catch_up(&r, run);
    if (r.row.is_all)
        r.row.suspects_of = r.job.stopped;
    run->attempt = 1;
    run->next_attempt_ms = 0;
    status = start_at_once(&r);
    if (!status)
        status = rollout_flush(&r);
    if (!status)
        status = rollout_show(&r, run, &texts);
    if (!status)
        status = is_new ? insert_open(a, run) : save_open(a, run);
    run->extras.host = run->extras.host_counts = (struct bytes){NULL, 0}; /* they borrowed from `texts` */
    return status;
}

static enum status halt(struct apply *a, const struct id *execution, const struct rollout_row *stored,
                        struct rollout_row *row)
{
    if (memcmp(stored, row, sizeof *row) == 0)
        return STATUS_OK;
    row->sweep = 1;
    if (row->stage != ROLLOUT_PENDING || !has_rule(a, RULE_WORK_FOLLOWS_JOB)) /* a pending one has no steps yet */
        row->due_ms = a->now_ms;
    return write_head(a, execution, stored, row);
}

enum status rollout_halt(struct apply *a, const struct id *execution, enum reason reason, bool cancels)
{
    struct rollout_row stored;
    enum status status = state_get_rollout(&a->view, execution, &stored, a->err);
    if (status)
        return or_absent(status);
    if (stored.is_autonomous && !cancels && reason != REASON_JOB_DELETED)
        return STATUS_OK; /* its hosts have decided it already */
    struct rollout_row row = stored;
    int64_t *halted = cancels ? &row.cancel : &row.stop;
    if (*halted == REASON_NONE || (!cancels && reason == REASON_JOB_DELETED && *halted != REASON_ROLLOUT_STOPPED))
        *halted = reason;
    return halt(a, execution, &stored, &row);
}

static enum status follow_concurrency(struct apply *a, const struct id *execution, const struct job_spec *spec)
{
    struct rollout r;
    enum status status = rollout_open(a, execution, &r);
    if (status)
        return or_absent(status); /* a run on a node */
    if (r.plan.serial == 0)
        return STATUS_OK; /* it starts nothing more */
    const bool is_new_policy = r.plan.concurrency != spec->concurrency;
    r.plan.concurrency = spec->concurrency;
    r.plan.max_concurrent = spec->max_concurrent;
    status = apply_put(a, KEY(&rollout_plans_table, execution), &r.plan);
    if (status || r.row.stage == ROLLOUT_PENDING)
        return status;
    r.row.is_requeued |= is_new_policy;
    r.row.sweep = 1;
    return rollout_flush(&r);
}

enum status rollouts_follow_concurrency(struct apply *a, const struct job_spec *spec)
{
    uint32_t count = 0;
    enum status status = list_open_runs(a, spec->serial, &count);
    for (uint32_t i = 0; i < count && !status; i++)
        status = follow_concurrency(a, &a->state->open_runs[i].execution, spec);
    return status;
}

enum status rollout_cancel_unknown(struct apply *a, const struct id *execution)
{
    struct rollout_row row;
    enum status status = state_get_rollout(&a->view, execution, &row, a->err);
    if (status || rollout_open_count(&row) == 0)
        return status ? status : STATUS_NOT_FOUND;
    return rollout_halt(a, execution, REASON_USER, true);
}

enum status rollout_follow_end(struct apply *a, const struct id *execution, enum reason reason)
{
    struct rollout_row stored;
    enum status status = state_get_rollout(&a->view, execution, &stored, a->err);
    if (status || stored.has_ended)
        return or_absent(status);
    if (stored.stage == ROLLOUT_PENDING) {
        status = apply_drop(a, KEY(&rollout_plans_table, execution));
        return status ? status : write_head(a, execution, &stored, NULL);
    }
    struct rollout_row row = stored;
    row.has_ended = row.has_failed = 1;
    row.cancel = reason != REASON_NONE ? reason : REASON_USER;
    row.packing = row.is_all ? PACKING_HOSTS : PACKING_NONE;
    return halt(a, execution, &stored, &row);
}

/* --- for health and messages --- */

enum status rollout_name_host(struct apply *a, struct bytes execution, char ret[NODE_LIST_SIZE])
{
    struct rollout_row row;
    struct host_run run;
    struct id id;
    if (execution.size != ID_SIZE)
        return STATUS_OK;
    memcpy(id.bytes, execution.data, ID_SIZE);
    enum status status = state_get_rollout(&a->view, &id, &row, a->err);
    if (!status)
        status = row.host != 0 ? state_get_host_run(&a->view, &id, (uint32_t)row.host, &run, a->err) : STATUS_NOT_FOUND;
    if (!status)
        (void)snprintf(ret, NODE_LIST_SIZE, "%s ", run.name);
    return or_absent(status);
}

enum status rollouts_done_until(struct apply *a, uint64_t job, int64_t *ret_ms)
{
    struct row_key oldest;
    struct rollout_row row;
    *ret_ms = a->now_ms;
    enum status status = apply_first_key(a, KEY(&open_by_job_table, job), &oldest);
    if (status)
        return or_absent(status);
    const struct id id = key_id(&oldest, 1);
    status = state_get_rollout(&a->view, &id, &row, a->err);
    if (!status && row.begun_ms != 0 && (row.round_flags & ROUND_IS_OLD) == 0)
        *ret_ms = row.begun_ms;
    return or_absent(status);
}

/* --- a restore --- */

/* The head counts it as lost, because it has ended. Users see it as unknown. */
static bool show_restored(void *arg, const struct host_run *run)
{
    struct shown_texts *texts = arg;
    uint8_t *lost = texts->counts + 4 * RUN_LOST, *unknown = texts->counts + 4 * HOST_STATUS_UNKNOWN;
    if (run->reason == REASON_RESTORED) {
        store_le32(lost, load_le32(lost) - 1);
        store_le32(unknown, load_le32(unknown) + 1);
    }
    return true;
}

/* The old cluster may have started each host of the run, so the run waits for their reports. */
static bool outlives_restore(const struct rollout *r)
{
    return has_rule(r->a, RULE_RESTORE_KEEPS_HOST_RUNS) && !r->row.has_ended &&
           (r->row.is_all || r->row.stage == ROLLOUT_SELECTED || !r->row.has_copies);
}

/* The old cluster may have made further attempts, so this one makes none. A step shows the new counts. */
static enum status keep_running(struct rollout *r)
{
    r->row.is_restored = r->row.sweep = 1;
    r->plan.retry.max_attempts = 1;
    r->plan.on_node_loss = NODE_LOSS_FAIL;
    const enum status status = apply_put(r->a, KEY(&rollout_plans_table, &r->id), &r->plan);
    return status ? status : rollout_flush(r);
}

/* No node may send the attempt again, because the old cluster may have moved or cancelled it. */
static enum status keep_host_run(struct rollout *r, const struct host_run *before)
{
    struct host_run run = *before;
    if (run.latest_start_ms > r->a->now_ms)
        run.latest_start_ms = r->a->now_ms;
    const enum status status = write_host_run(r, before, &run);
    return status ? status : keep_running(r);
}

enum status rollout_outlive_restore(struct apply *a, const struct id *execution, bool *ret)
{
    struct rollout r;
    const enum status status = rollout_open(a, execution, &r);
    *ret = !status && r.row.is_restored;
    if (status || !outlives_restore(&r) || r.row.has_copies)
        return or_absent(status);
    *ret = true;
    if (!r.row.is_all) /* its search for a host ends */
        r.row.cursor = r.row.retry_ms = 0;
    return keep_running(&r);
}

static enum status restore_host_run(struct apply *a, const struct row_key *lane)
{
    const struct id execution = key_id(lane, 2);
    struct host_run before;
    struct open_run open;
    struct shown_texts texts;
    struct rollout r;
    enum status status = rollout_open(a, &execution, &r);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_missing(a, KEY(&rollouts_table, &execution)) : status;
    status = need_host_run(&r, (uint32_t)key_number(lane, 0), &before);
    if (status || (outlives_restore(&r) && (host_run_is_sent(&before) || !r.row.has_copies)))
        return status ? status : keep_host_run(&r, &before);
    struct host_run run = before;
    const int64_t stop = r.row.stop;
    r.row.stop = REASON_ROLLOUT_STOPPED; /* the hosts are not to blame, so the next round has no suspects */
    const bool takes_reports = has_rule(a, RULE_REPORT_AFTER_RESTORE);
    run.is_unanswered |= takes_reports && (run.is_autonomous || host_run_is_sent(&run));
    host_run_end(&r, &run, RUN_LOST, REASON_RESTORED);
    status = write_host_run(&r, &before, &run);
    r.row.stop = stop;
    if (!status)
        status = rollout_flush(&r);
    if (status || rollout_open_count(&r.row) > 0 || r.row.has_ended)
        return status;
    status = need_open(a, &execution, &open);
    if (!status && takes_reports)
        status = rollout_keep_run(&r, &open);
    if (!status)
        status = rollout_show(&r, &open, &texts);
    if (!status && r.row.is_all)
        status = state_walk_host_runs(&r.a->view, &execution, 0, show_restored, &texts, a->err);
    return status ? status : save_open(a, &open);
}

enum status hosts_restore(struct apply *a)
{
    const enum status status = apply_delete_all(a, KEY(&node_addresses_table));
    return status ? status : apply_each_key(a, &lanes_table, restore_host_run);
}
