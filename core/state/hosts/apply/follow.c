/* What becomes of a host run, by the present state of its host, its rollout and its timer. */
#include <stdio.h>

#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/jobs/selection.h"
#include "state/problems/counting.h"
#include "state/restore/rows.h"
#include "state/results/apply/results_internal.h"
#include "state/rounds/apply/rounds_internal.h"

static void set_phase(struct host_run *run, enum host_phase phase, enum reason reason, int64_t timer_ms)
{
    host_run_move(run, phase, reason);
    run->timer_ms = timer_ms;
}

bool rollout_frees_locks_early(const struct rollout *r)
{
    return r->plan.rules.locks.size > 0 && r->plan.timeout_ms > 0 && r->plan.timeout_ms < INT64_MAX / 2 &&
           has_rule(r->a, RULE_LOCKS_FOLLOW_TIMEOUT);
}

/* The supervisor ends the command without a link, too. A command that is reported as running has started by now. */
static int64_t killed_by(const struct rollout *r, const struct host_run *run, const struct host_row *host)
{
    enum { KILL_TAKES_MS = 5000 };
    const int64_t grace_ms = host->grace_ms > 0 && host->grace_ms < INT32_MAX ? host->grace_ms : HOST_GRACE_MS;
    const int64_t start_ms = run->phase == HOST_RUNNING ? r->a->now_ms : run->latest_start_ms;
    const int64_t end_ms = start_ms + r->plan.timeout_ms + grace_ms + KILL_TAKES_MS;
    if (run->is_overdue)
        return host->is_up ? run->timer_ms : r->a->now_ms;
    return run->timer_ms != 0 && run->timer_ms < end_ms ? run->timer_ms : end_ms;
}

int64_t host_run_deadline(const struct rollout *r, const struct host_run *run, const struct host_row *host)
{
    if (rollout_frees_locks_early(r))
        return killed_by(r, run, host);
    const int64_t grace_ms =
        host->grace_ms > HOST_GRACE_MS && host->grace_ms < INT32_MAX ? host->grace_ms : HOST_GRACE_MS;
    if (r->plan.timeout_ms > 0 && r->plan.timeout_ms < INT64_MAX / 2) {
        const int64_t deadline_ms = run->latest_start_ms + r->plan.timeout_ms + grace_ms;
        return deadline_ms > run->timer_ms ? deadline_ms : run->timer_ms;
    }
    return run->phase != HOST_RUNNING ? r->a->now_ms + INT64_C(3600000) * HOST_UNKNOWN_HOURS : 0;
}

void host_run_assign(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    run->attempt++;
    run->latest_start_ms = r->a->now_ms + HOST_START_WITHIN_MS;
    run->incarnation = host->incarnation;
    run->has_begun = run->is_admitted = true;
    run->has_place = r->row.is_all;
    run->is_overdue = false;
    run->is_unanswered &= !has_rule(r->a, RULE_LATE_SUCCESS);
    run->started_ms = run->completed_ms = 0;
    run->duration_ms = run->exit_code = run->status_code = -1;
    run->group = 0;
    run->facts = (struct reported_facts){.cause = ""};
    run->error[0] = run->node[0] = '\0';
    set_phase(run, HOST_ASSIGNED, REASON_NONE, 0);
    run->timer_ms = host_run_deadline(r, run, host);
}

void host_run_give_up(const struct rollout *r, struct host_run *run, enum reason reason)
{
    const struct run_result result = level_give_up_on_host(r->a->level, run->outcome, reason);
    host_run_end(r, run, result.status, result.reason);
}

void host_run_cancel(const struct rollout *r, struct host_run *run, enum reason reason)
{
    const struct run_result result = level_cancel(r->a->level, run->outcome, reason);
    host_run_end(r, run, result.status, result.reason);
}

static void name_silent_host(struct host_run *run)
{
    (void)snprintf(run->error, sizeof run->error, "the host %s did not report the end of the run", run->name);
}

void host_run_write_off(const struct rollout *r, struct host_run *run, enum reason reason)
{
    name_silent_host(run);
    run->is_unanswered = !r->plan.rules.reboots; /* an ended host run has no boot id to compare */
    host_run_end(r, run, RUN_LOST, reason);
}

/* --- an attempt that the agent may have --- */

enum status host_run_lose(struct rollout *r, struct host_run *run, enum reason reason, bool may_repeat)
{
    const bool is_wanted = may_repeat && run->cancel == REASON_NONE && r->row.cancel == REASON_NONE;
    if (is_wanted && policy_retries_lost(&r->plan, run->failures + 1)) {
        run->failures++;
        r->row.takeovers += run->is_movable; /* a late success then ends the repetition */
        run->outcome = RUN_LOST;
        host_run_back_off(r, run, &(struct run_report){.retry_after_ms = 0});
        return rollout_keep_attempt(r, run);
    }

    const bool moves =
        is_wanted && run->is_movable && policy_repeats_lost(r->plan.on_node_loss, TAKEOVERS_MAX - r->row.takeovers);
    const bool is_cancelled = run->cancel != REASON_NONE;
    host_run_end(r, run, is_cancelled ? RUN_CANCELLED : RUN_LOST, is_cancelled ? run->cancel : reason);
    if (!moves)
        return STATUS_OK;
    r->row.takeovers++;
    set_phase(run, HOST_DELAYED, reason, r->a->now_ms);
    return rollout_keep_attempt(r, run);
}

/* A host that is up gets one more grace period from now, because the cluster itself may have been away. */
static void follow_timer(const struct rollout *r, struct host_run *run, const struct host_row *host)
{
    if (run->timer_ms == 0 || run->timer_ms > r->a->now_ms)
        return;
    if (host->is_up && !run->is_overdue) {
        run->is_overdue = true;
        run->timer_ms = r->a->now_ms + HOST_GRACE_MS;
    } else {
        host_run_write_off(r, run, REASON_HOST_LOST);
    }
}

/* The lease of a lost host has ended. A removed host may still have one, so its run waits for one lease. */
static enum status follow_movable(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    if (host == NULL && run->phase != HOST_UNKNOWN)
        set_phase(run, HOST_UNKNOWN, REASON_HOST_REMOVED, r->a->now_ms + HOST_LEASE_MAX_MS + HOST_LEASE_MAX_MS / 10);
    if (host == NULL && run->timer_ms > r->a->now_ms)
        return STATUS_OK;
    name_silent_host(run);
    run->is_unanswered |= has_rule(r->a, RULE_LATE_SUCCESS);
    return host_run_lose(r, run, host == NULL ? REASON_HOST_REMOVED : REASON_HOST_LOST, true);
}

static bool has_missed_link(const struct host_run *run, const struct host_row *host)
{
    return host != NULL && host->is_away && run->phase == HOST_ASSIGNED &&
           run->latest_start_ms - HOST_START_WITHIN_MS > host->sent_until_ms;
}

static enum status follow_sent(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    if (has_missed_link(run, host)) {
        host_run_release(r, run);
        return STATUS_OK;
    }
    if (run->is_movable && (host == NULL || !host->is_up))
        return follow_movable(r, run, host);
    if (host == NULL) {
        host_run_write_off(r, run, REASON_HOST_REMOVED);
        return STATUS_OK;
    }
    if (reboot_may_have_begun(r, run, host))
        return reboot_await(r, run, host);
    TRY(host_run_follow_journal(r, run, host));
    if (host_run_awaits_journal(run))
        return STATUS_OK;
    if (!host->is_up && run->phase != HOST_UNKNOWN) {
        host_run_move(run, HOST_UNKNOWN, REASON_HOST_LOST);
        run->timer_ms = host_run_deadline(r, run, host);
        name_silent_host(run);
    }
    if (r->plan.rules.reboots && run->phase == HOST_UNKNOWN)
        reboot_keep_place(r, run);
    else
        follow_timer(r, run, host);
    return STATUS_OK;
}

/* --- a host run without an attempt --- */

static enum status is_of_backfill(const struct rollout *r, bool *ret)
{
    struct open_run run;
    TRY(load_open(r->a, &r->id, &run));
    return run_is_of_backfill(&r->a->view, &run, ret, r->a->err);
}

static bool is_one_off(const struct rollout *r, const struct job_spec *spec)
{
    return has_rule(r->a, RULE_PLANNED_STOPS) ? spec_is_one_off(spec) : spec_has_only_instants(spec);
}

/* A drain excuses a host only if a later run makes up for this one. Calls and repetitions keep the excuse, and the
 * agent keeps the due times of an autonomous job for the end of the drain. A trigger can miss a drained host, too. */
static enum status find_if_drain_loses_work(const struct rollout *r, const struct host_row *host, bool *ret)
{
    *ret = false;
    if (!host->is_draining || !has_rule(r->a, RULE_DROPPED_WORK))
        return STATUS_OK;
    if (host->is_ephemeral || r->row.is_autonomous)
        return STATUS_OK;

    const bool is_first_of_old_time =
        (r->row.round_flags & (ROUND_IS_OLD | STEP_ONLY_MISSING)) == ROUND_IS_OLD && id_is_zero(&r->row.failed_of);
    if (is_first_of_old_time && has_rule(r->a, RULE_PLANNED_STOPS))
        return or_absent(is_of_backfill(r, ret));

    const int64_t of_person = ROUND_IS_MANUAL | ROUND_IS_OLD | ROUND_IS_REPAIR | STEP_ONLY_MISSING;
    if ((r->row.round_flags & of_person) != 0 || !id_is_zero(&r->row.failed_of))
        return STATUS_OK;
    *ret = r->plan.rules.every_run_counts || is_one_off(r, &r->plan);
    if (*ret || r->plan.rules.depends_count == 0)
        return STATUS_OK;

    /* A step runs as often as the schedule above it is due. */
    uint64_t source = 0;
    struct job_spec spec = {.schedule_count = 0};
    TRY(find_source(r->a, (uint64_t)r->row.serial, &source));
    if (source != 0)
        TRY(load_spec(r->a, source, &spec));
    *ret = is_one_off(r, &spec);
    return STATUS_OK;
}

static void leave_out_host(struct rollout *r, struct host_run *run, enum reason obstacle, bool drain_loses_work)
{
    const bool has_no_attempt = run->outcome == RUN_PENDING;
    if (obstacle == REASON_HOST_DRAINING && has_no_attempt && drain_loses_work) {
        (void)snprintf(run->error, sizeof run->error, "the host was drained");
        obstacle = REASON_MISSED;
    }
    host_run_give_up(r, run, obstacle);
}

/* True: it has ended or waits. Only the steps of the rollout know the job's next due time, so a step comes first. */
static bool is_held_by_host(struct rollout *r, struct host_run *run, const struct host_row *host, bool drain_loses_work)
{
    const enum reason obstacle = host_obstacle(host);
    const bool owes_nothing = r->row.catches_up && r->row.is_all && host->is_ephemeral && !host->is_up;
    const bool is_over = owes_nothing || r->a->now_ms >= r->row.absent_until_ms;
    if (obstacle == REASON_NONE && !(run->phase == HOST_ABSENT && is_over))
        return false;
    if (is_over || (r->row.is_all && obstacle != REASON_HOST_ABSENT)) {
        leave_out_host(r, run, obstacle != REASON_NONE ? obstacle : run->reason, drain_loses_work);
        return true;
    }
    set_phase(run, HOST_ABSENT, obstacle, r->row.knows_next_time ? r->row.absent_until_ms : r->a->now_ms);
    run->has_place = false;
    run->is_admitted = run->has_begun;
    return true;
}

static void follow_lane(struct rollout *r, struct host_run *run, const struct lane_verdict *lane)
{
    const bool keeps_turn = r->row.catches_up && run->phase == HOST_ABSENT && lane->skipped_as != REASON_QUEUE_FULL;
    if (!lane->waits) {
        run->is_admitted = true;
    } else if (lane->skipped_as != REASON_NONE && !keeps_turn && (run->phase != HOST_WAITING || r->row.is_requeued)) {
        host_run_give_up(r, run, lane->skipped_as);
    } else {
        set_phase(run, HOST_WAITING, REASON_WAITING, 0);
        run->is_suspect &= !lane->waits_for_newer; /* or two rounds could wait for each other */
    }
}

static bool is_stopped(const struct rollout *r, const struct host_run *run)
{
    const bool allows_retries = r->row.stop == REASON_DISABLED || r->row.stop == REASON_FAILURES;
    return r->row.stop != REASON_NONE && !(allows_retries && run_status_is_failure(run->outcome));
}

static enum status leave_if_former(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    struct job_spec spec;
    const enum status status = load_spec(r->a, (uint64_t)r->row.serial, &spec);
    if (status || host_matches(host, &spec))
        return or_absent(status);
    (void)snprintf(run->error, sizeof run->error, "an edit has removed the host from the job");
    host_run_end(r, run, RUN_SKIPPED, REASON_HOST_REMOVED);
    return STATUS_OK;
}

/* The old cluster may have started the host. Its result is unknown unless it reports an attempt. */
static enum status await_stray(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    struct restores restores;
    const enum status status = state_get_restores(&r->a->view, &restores, r->a->err);
    if (status)
        return status;
    const int64_t restored_ms = restores_newest_ms(&restores);
    const int64_t until_ms = r->a->now_ms + (restored_ms + RESTORE_AWAIT_MAX_MS - r->a->wall_ms);
    if (host->is_draining || (host->is_ephemeral && !host->is_up))
        host_run_give_up(r, run, host_obstacle(host));
    else if (restore_is_recent(restored_ms, r->a->wall_ms) && restore_lacks_report(restored_ms, host))
        set_phase(run, HOST_DELAYED, REASON_NOT_REPORTED, until_ms);
    else
        host_run_end(r, run, RUN_LOST, REASON_RESTORED);
    return STATUS_OK;
}

static enum status follow_unsent(struct rollout *r, struct host_run *run, const struct host_row *host, bool is_its_turn)
{
    struct lane_verdict lane;
    if (r->row.is_restored && host != NULL)
        return await_stray(r, run, host);
    const bool may_leave = r->row.has_former_hosts && host != NULL && run->outcome == RUN_PENDING;
    enum status status = may_leave ? leave_if_former(r, run, host) : STATUS_OK;
    const bool awaits_timer =
        run->phase == HOST_DELAYED && run->timer_ms > r->a->now_ms && run->reason != REASON_BOOTING;
    if (status || run->phase == HOST_ENDED || awaits_timer)
        return status;
    TRY(catch_up_end_repeat(r, run));
    if (run->phase == HOST_ENDED)
        return STATUS_OK;
    if (run->is_movable) { /* each attempt goes to the host that is best then */
        set_phase(run, HOST_ABSENT, REASON_HOST_ABSENT, 0);
        rollout_move(&r->row, ROLLOUT_SELECTING);
        return STATUS_OK;
    }
    if (r->row.is_outdated && run->outcome == RUN_PENDING) { /* rollout_close or the end of the handover moves it */
        set_phase(run, HOST_WAITING, REASON_HANDOVER, 0);
        return STATUS_OK;
    }
    if (host == NULL || !host_matches(host, &r->plan)) {
        host_run_give_up(r, run, host == NULL ? REASON_HOST_REMOVED : REASON_NO_HOST);
        return STATUS_OK;
    }
    bool drain_loses_work = false;
    TRY(find_if_drain_loses_work(r, host, &drain_loses_work));
    if (is_held_by_host(r, run, host, drain_loses_work))
        return STATUS_OK;
    if (rollout_awaits_reports_until(r, host) != 0) {
        set_phase(run, HOST_DELAYED, REASON_WAITING, rollout_awaits_reports_until(r, host));
        return STATUS_OK;
    }
    status = run->is_admitted ? STATUS_OK : lane_judge(r, run->host, &lane);
    if (!status && !run->is_admitted)
        follow_lane(r, run, &lane);
    if (status || !run->is_admitted)
        return status;
    if (rollout_awaits_boot_until(r, host) != 0)
        set_phase(run, HOST_DELAYED, REASON_BOOTING, rollout_awaits_boot_until(r, host));
    else if ((is_its_turn || !rollout_is_gated(r)) && rollout_may_start(r, ready_class_of(run)))
        host_run_assign(r, run, host);
    else
        set_phase(run, HOST_READY, REASON_ROLLOUT, 0);
    return STATUS_OK;
}

enum status host_run_follow(struct rollout *r, struct host_run *run, const struct host_row *host, bool is_its_turn)
{
    struct lane_verdict lane = {.is_replaced = false};
    enum status status = r->plan.concurrency == CONCURRENCY_REPLACE ? lane_judge(r, run->host, &lane) : STATUS_OK;
    const enum reason cancel = (enum reason)r->row.cancel;
    if (status || run->phase == HOST_ENDED)
        return status;
    if (run->phase == HOST_REBOOTING)
        return reboot_follow(r, run, host);
    if (host_run_is_sent(run)) {
        if (run->cancel == REASON_NONE)
            run->cancel = cancel == REASON_NONE && lane.is_replaced ? REASON_REPLACED : cancel;
        return follow_sent(r, run, host);
    }
    const bool is_waiting_step = r->row.step_key != 0 && run->phase == HOST_WAITING && run->attempt == 0;
    if (is_waiting_step && r->plan.concurrency == CONCURRENCY_FORBID && cancel == REASON_NONE && !is_stopped(r, run) &&
        (status = lane_supersede(r, run->host, &lane.is_replaced)))
        return status;
    if (cancel != REASON_NONE)
        host_run_cancel(r, run, cancel);
    else if (lane.is_replaced || is_stopped(r, run))
        host_run_give_up(r, run, lane.is_replaced ? REASON_SUPERSEDED : (enum reason)r->row.stop);
    else
        return follow_unsent(r, run, host, is_its_turn);
    return STATUS_OK;
}

enum status host_run_revisit(struct rollout *r, uint32_t serial, bool is_its_turn, struct host_run *ret)
{
    struct host_run before;
    struct host_row host;
    r->budget -= 4;
    enum status status = need_host_run(r, serial, &before);
    if (status)
        return status;
    *ret = before;
    if (before.phase == HOST_ENDED)
        return STATUS_OK;
    status = load_host(r->a, serial, &host);
    const struct host_row *found = status ? NULL : &host;
    enum awaiting awaiting = AWAITING_NOT;
    status = or_absent(status);
    if (!status && r->row.has_copies)
        status = host_run_await(r, ret, found, &awaiting);
    if (!status && awaiting == AWAITING_NOT)
        status = host_run_follow(r, ret, found, is_its_turn);
    const bool is_same = ret->phase == before.phase && ret->reason == before.reason && ret->cancel == before.cancel &&
                         ret->timer_ms == before.timer_ms && ret->is_suspect == before.is_suspect &&
                         ret->is_overdue == before.is_overdue;
    return status || is_same ? status : write_host_run(r, &before, ret);
}
