/* Carries out the applied state: starts, cancels and gives up attempts. */
#include <stdio.h>
#include <string.h>

#include "lib/base/encoding.h"
#include "lib/base/logging.h"
#include "lib/base/turn.h"
#include "node/runner/boot/hold.h"
#include "node/runner/consent/consent.h"
#include "node/runner/facts.h"
#include "node/runner/jobs_file/held.h"
#include "node/runner/mail/fetch.h"
#include "node/runner/runner_internal.h"
#include "node/runner/starts.h"
#include "node/runner/values.h"
#include "node/runner/variables.h"
#include "state/homes/homes.h"
#include "state/runs/recall.h"
#include "state/tables.h"
#include "node/runner/messages.h"

static bool is_ours(const struct runner *runner, const struct open_run *run)
{
    return run->session == runner->session && strcmp(run->node, runner->node_id) == 0 &&
           (run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING);
}

/* --- starts --- */

static void cannot_start(struct runner *runner, struct attempt *attempt, const char *why)
{
    LOG_WARN("run cannot be started", LOG_STRING("job", attempt->job_name), LOG_STRING("reason", why));
    attempt_never_ran(runner, attempt, RUN_FAILED, REASON_NONE, why);
}

/* Dispatchers read it, so it is written once. */
static const char *cluster_id_of(struct runner *runner)
{
    struct cluster_status cluster;
    if (runner->cluster_id[0] == '\0') {
        cluster_status_get(runner->cluster, &cluster);
        hex_format(cluster.id.bytes, sizeof cluster.id.bytes, runner->cluster_id);
    }
    return runner->cluster_id;
}

void starts_dispatch(struct runner *runner, struct attempt *attempt)
{
    attempt_set_places(runner, attempt);
    attempt->in_dispatcher = true;
    if (!claims_dispatch(runner, attempt))
        attempt_give_back(runner, attempt, REASON_CAPACITY);
    else
        instances_watch(runner);
}

void starts_launch(struct runner *runner, struct attempt *attempt, bool leaves_sandbox_first)
{
    if (leaves_sandbox_first)
        first_start_hold(runner, attempt);
    else
        starts_dispatch(runner, attempt);
}

bool starts_check_held(struct runner *runner, struct attempt *attempt, bool is_ready)
{
    if (attempt->phase != ATTEMPT_QUEUED) {
        attempt_started(runner, attempt); /* it only leaves the dispatcher */
        attempts_reap(&runner->attempts, attempt);
        return false;
    }

    const bool is_still_ours = !attempt->given_up && lease_is_held(runner);
    if (runner->stage != RUNNER_OPEN)
        attempt_give_back(runner, attempt, REASON_SHUTDOWN);
    else if (attempt->cancel != REASON_NONE && attempt->cancel != REASON_NODE_LOSS)
        attempt_never_ran(runner, attempt, RUN_CANCELLED, attempt->cancel, "");
    else if (!is_ready || !is_still_ours)
        attempt_give_back(runner, attempt, REASON_NO_NODE);
    else if (attempt->cancel == REASON_NODE_LOSS)
        attempt_give_back(runner, attempt, REASON_NODE_LOSS);
    else
        return true;
    return false;
}

static void start(struct runner *runner, struct attempt *attempt, const struct open_run *run)
{
    struct error err;
    if (job_cache_get(&runner->jobs, cluster_state(runner->cluster), run->serial, attempt->job_version, &attempt->job,
                      &err) != STATUS_OK ||
        values_take(runner, attempt->job, run, &attempt->values, &attempt->inputs, &err) != STATUS_OK) {
        cannot_start(runner, attempt, err.message);
        return;
    }
    if (facts_collect(runner, attempt->job, run, &attempt->facts, &err) != STATUS_OK) {
        cannot_start(runner, attempt, err.message);
        return;
    }
    if (message_source_attach(runner, run, attempt, &err) != STATUS_OK) {
        cannot_start(runner, attempt, err.message);
        return;
    }
    if (variables_take(cluster_state(runner->cluster), buffer_bytes(&attempt->job->variables),
                       (struct bytes){attempt->overrides, attempt->overrides_size}, run->extras.approval.inputs, false,
                       &attempt->variables, &err) != STATUS_OK) {
        cannot_start(runner, attempt, err.message);
        return;
    }
    variables_withhold(&attempt->variables,
                       &(struct variables_user){.state = cluster_state(runner->cluster), .job = attempt->job});
    struct instance *instance = instance_find(runner, attempt->job->executor);
    if (instance == NULL) {
        (void)error_set(&err, STATUS_EXECUTOR_UNKNOWN, "this node has no executor \"%s\"", attempt->job->executor);
        cannot_start(runner, attempt, err.message);
        return;
    }
    attempt->dispatcher = instance->dispatcher;
    bool leaves_sandbox_first = false;
    if (attempt_find_user(runner, attempt, &leaves_sandbox_first, &err) != STATUS_OK) {
        cannot_start(runner, attempt, err.message);
        return;
    }
    attempt->timeout_ms = attempt->job->timeout_ms;
    attempt->logs_output = attempt->job->is_of_jobs_file;
    attempt->outlives_lease = attempt->job->outlives_lease;
    attempt->is_bound = run->extras.is_bound != 0;
    attempt->lease_extra_ms = run->extras.lease.extra_ms;
    attempt->is_supervised = supervisors_take(runner, instance->dispatcher);
    if (!instance_takes_runs(instance)) {
        attempt_give_back(runner, attempt, REASON_EXECUTOR_FAILED);
        return;
    }
    if (dispatcher_detaches(instance->dispatcher) && !detach_prepare(runner, attempt, run)) {
        attempt_give_back(runner, attempt, REASON_CAPACITY);
        return;
    }
    attempt->runs_alone = dispatcher_can_abandon(attempt) && strikes_suspect(runner, run);
    attempt->cluster_id = cluster_id_of(runner);
    if (attempt->context != NULL)
        mail_fetch_and_launch(runner, attempt, leaves_sandbox_first);
    else
        starts_launch(runner, attempt, leaves_sandbox_first);
}

static bool is_internal(const struct open_run *run)
{
    return strncmp(run->job_name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0 ||
           strcmp(run->job_name, BACKUP_JOB) == 0;
}

static bool is_recalled(const struct open_run *run)
{
    return run->phase == PHASE_ASSIGNED && reason_is_recall(run->reason);
}

static void begin(struct runner *runner, const struct open_run *run)
{
    struct error err;
    struct attempt *attempt;
    if (attempts_add(&runner->attempts, run, &attempt, &err) != STATUS_OK) {
        LOG_ERROR("run given back", LOG_STRING("job", run->job_name), LOG_ERROR_FIELD(&err));
        report_give_back_unknown(runner, run);
        return;
    }
    runner->active++;
    if (detach_is_takeover(run) && !detach_prepare(runner, attempt, run)) {
        attempt_drop(runner, attempt);
        report_give_back_unknown(runner, run);
        return;
    }
    attempt->needs_claim = open_run_is_unclaimed(run) || (runner->unsure_yields > 0 && !detach_is_takeover(run));
    const bool ignores_drain = is_internal(run) || run_continues_pipeline(run);
    attempt->cancel = detach_is_takeover(run) ? run->cancel : REASON_NONE;
    if (run->cancel != REASON_NONE && !detach_is_takeover(run))
        attempt_never_ran(runner, attempt, RUN_CANCELLED, run->cancel, "");
    else if (is_recalled(run))
        attempt_give_back(runner, attempt, run->reason);
    else if (held_has_lost_line(runner, run))
        attempt_never_ran(runner, attempt, RUN_CANCELLED, REASON_DISABLED, "");
    else if (boot_outlasted_window(runner, run))
        attempt_give_back(runner, attempt, REASON_CATCHUP_WINDOW);
    else if (runner->stage != RUNNER_OPEN)
        attempt_give_back(runner, attempt, REASON_SHUTDOWN);
    else if (runner->is_drained && !ignores_drain) /* the leader placed it just before the drain */
        attempt_give_back(runner, attempt, REASON_NO_NODE);
    else
        start(runner, attempt, run);
}

/* --- changes of the state --- */

/* Gives up every attempt of the execution on this node except `keep` (NULL: none). */
static void disown_others(struct runner *runner, const struct id *execution, const struct attempt *keep)
{
    struct attempt *next, *attempt = attempts_newest(&runner->attempts, execution);
    for (; attempt != NULL; attempt = next) {
        next = attempt->same_run;
        if (attempt != keep)
            attempt_disown(runner, attempt);
    }
}

/* The same session can get an attempt again that it has detached. */
static bool is_outdated(const struct attempt *attempt, const struct open_run *run)
{
    return attempt != NULL && attempt->detaching != NULL &&
           (attempt->detaching->number != run->extras.attachment.number || attempt->detaching->session != run->session);
}

static bool is_to_begin(const struct open_run *run)
{
    return (run->phase == PHASE_ASSIGNED && !open_run_is_deferred(run)) ||
           (detach_is_takeover(run) && run->extras.attachment.handle.size > 0);
}

static bool may_begin(struct runner *runner, const struct open_run *run)
{
    const bool is_given_back = runner->stage != RUNNER_OPEN; /* that needs no lease */
    if (!is_to_begin(run) && !held_is_waiting(runner, run))
        return false;
    if (run->extras.claim == CLAIM_GRANTED)
        return false; /* The attempt that asked for it has ended since. */
    if (!lease_is_held(runner) && !is_given_back)
        return false;
    if (is_recalled(run) || held_has_lost_line(runner, run))
        return true; /* it only ends */
    if (boot_holds(runner, run))
        return false;
    return !given_up_holds(runner, run) && !hooks_hold(runner, run);
}

void starts_follow(struct runner *runner, const struct open_run *run)
{
    const bool ours = is_ours(runner, run);
    struct attempt *attempt =
        ours ? attempts_find(&runner->attempts, &run->execution, run->attempt) : reattach_find(runner, run);
    if (is_outdated(attempt, run) && attempt->phase <= ATTEMPT_RUNNING)
        attempt = NULL;
    postponed_forget(runner, &run->execution);
    disown_others(runner, &run->execution, attempt);
    if (attempt != NULL && run->cancel != REASON_NONE)
        attempt_cancel(runner, attempt, run->cancel);
    else if (attempt != NULL && is_recalled(run))
        deferred_recall(runner, attempt, run->reason);
    else if (ours && attempt == NULL && may_begin(runner, run))
        begin(runner, run);
    else if (ours && attempt != NULL)
        claims_follow(runner, attempt, run);
    if (attempt != NULL && attempt->detaching != NULL)
        detach_row_changed(runner, attempt, run);
}

/* Nothing but its start would follow from the row. */
static bool may_wait(struct runner *runner, const struct open_run *run)
{
    return runner->stage == RUNNER_OPEN && is_ours(runner, run) && run->phase == PHASE_ASSIGNED && is_to_begin(run) &&
           attempts_newest(&runner->attempts, &run->execution) == NULL;
}

static void open_changed(struct runner *runner, const struct state_change *change, struct turn_slice slice)
{
    struct open_run run;
    struct error err;
    if (open_run_decode(&change->execution, change->row, &run, &err) != STATUS_OK) {
        LOG_ERROR("a changed run cannot be read", LOG_ERROR_FIELD(&err));
        return;
    }
    if (!may_wait(runner, &run) || !turn_slice_is_over(slice) || !postponed_add(runner, &run.execution, change->row))
        starts_follow(runner, &run);
}

static void open_ended(struct runner *runner, const struct id *execution)
{
    postponed_forget(runner, execution);
    disown_others(runner, execution, NULL);
}

/* --- the whole state --- */

static enum status start_open_runs(struct runner *runner, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&open_table), err);
    const struct turn_slice slice = turn_slice_begin();
    while (rows_next_key(&rows))
        open_changed(runner,
                     &(struct state_change){.kind = CHANGE_OPEN, .execution = key_id(&rows.key, 0), .row = rows.bytes},
                     slice);
    return rows_end(&rows, STATUS_OK);
}

/* Starts what was assigned while this node had no lease. */
void starts_walk(struct runner *runner)
{
    struct state_view view;
    struct error err;
    enum status status = state_view_begin(cluster_state(runner->cluster), &view, &err);
    if (status == STATUS_OK) {
        status = start_open_runs(runner, &view, &err);
        state_view_end(&view);
    }
    if (status != STATUS_OK)
        LOG_ERROR("the waiting runs of this node cannot be read; runs that change are started", LOG_ERROR_FIELD(&err));
}

static bool is_still_ours(struct runner *runner, struct state_view *view, const struct attempt *attempt)
{
    struct open_run run;
    struct error err;
    return state_get_open(view, &attempt->execution, &run, &err) == STATUS_OK && is_ours(runner, &run) &&
           run.attempt == attempt->number;
}

/* There is no list of changes, so this checks every attempt on this node, and then every run that the state assigns
 * to it. */
void starts_reload(void *arg)
{
    struct runner *runner = arg;
    struct state_view view;
    struct node_row node;
    struct error err;
    runner->has_teams = false;
    runner_pauses_forget(runner);
    postponed_clear(runner);
    if (runner->stage >= RUNNER_FLUSHING)
        return;
    if (state_view_begin(cluster_state(runner->cluster), &view, &err) != STATUS_OK) {
        LOG_ERROR("the runs of this node cannot be read", LOG_ERROR_FIELD(&err));
        return;
    }
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        struct attempt *attempt = runner->attempts.slots[i];
        bool is_named = attempt != NULL && !(attempt->is_found && runner->reattaching.is_pending);
        if (is_named && attempt->phase <= ATTEMPT_RUNNING && attempt->tried == NULL &&
            !is_still_ours(runner, &view, attempt))
            attempt_disown(runner, attempt);
    }
    strikes_load(runner, &view);
    if (state_get_node(&view, runner->node_id, &node, &err) == STATUS_OK) {
        runner->is_drained = node.drained_ms != 0;
        reattach_node(runner, &node);
    }
    state_view_end(&view);
    starts_walk(runner);
    detach_follow_state(runner, NULL);
}

static void node_changed(struct runner *runner, struct bytes row)
{
    struct node_row node;
    struct error ignored; /* the state has decoded the row */
    if (node_row_decode(row, &node, &ignored) != STATUS_OK)
        return;
    if (strcmp(node.name, runner->node_id) == 0)
        runner->is_drained = node.drained_ms != 0;
    if (runner->reattaching.is_pending)
        reattach_node(runner, &node);
}

void starts_apply(struct runner *runner, const struct state_changes *changes)
{
    const struct turn_slice slice = turn_slice_begin();
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        if (change->kind == CHANGE_OPEN)
            open_changed(runner, change, slice);
        else if (change->kind == CHANGE_CLOSED && change->was_open)
            open_ended(runner, &change->execution);
        else if (change->kind == CHANGE_NODE)
            node_changed(runner, change->row);
        else if (change->kind == CHANGE_PLUGIN)
            strikes_apply(runner, change->row);
        else if (change->kind == CHANGE_RESOURCE)
            runner_teams_change(runner, change->row);
        if (change->kind == CHANGE_RESOURCE || change->kind == CHANGE_PAUSED_NAME)
            runner_pauses_change(runner, change);
        if (change->kind == CHANGE_CLOSED)
            failure_log_note(runner, change);
        if (change->kind == CHANGE_CLOSED || change->kind == CHANGE_DROPPED)
            hooks_note_end(runner, change);
    }
}
