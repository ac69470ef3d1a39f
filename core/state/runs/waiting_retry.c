#include "state/runs/waiting_retry.h"

#include <string.h>

#include "state/hosts/keys_internal.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/problems/identity.h"
#include "state/rounds/rows.h"
#include "state/rows/members.h"
#include "state/state_internal.h"

bool run_has_own_version(const struct open_run *run)
{
    const bool is_plain_replay = run->trigger == TRIGGER_REPLAY && (run->extras.round_flags & STEP_IS_RESUMED) == 0;
    return run->overrides.size > 0 || is_plain_replay;
}

bool specs_have_same_place(const struct job_spec *x, const struct job_spec *y)
{
    if (!texts_equal(x->rules.hosts, y->rules.hosts) || !texts_equal(x->rules.hosts_for, y->rules.hosts_for) ||
        x->rules.on_all_hosts != y->rules.on_all_hosts || x->rules.is_autonomous != y->rules.is_autonomous ||
        !texts_equal(x->rules.locks, y->rules.locks) || x->node_tag_count != y->node_tag_count)
        return false;
    for (uint32_t i = 0; i < x->node_tag_count; i++)
        if (strcmp(x->node_tags[i], y->node_tags[i]) != 0)
            return false;
    return true;
}

static bool find_waiting_host(void *arg, const struct host_run *run)
{
    enum waiting_retry *found = arg;
    if (run->reason == REASON_RETRY)
        *found = run->phase == HOST_DELAYED ? WAITING_RETRY_STARTS : WAITING_RETRY_OF_AGENT;
    return *found != WAITING_RETRY_STARTS;
}

/* In excluded hours, a host keeps waiting after its retry delay. */
static bool find_held_host(void *arg, const struct host_run *run)
{
    const bool is_due = run->phase == HOST_READY || (run->phase == HOST_ABSENT && run->is_movable);
    if (!is_due || !run_status_is_failure(run->outcome))
        return find_waiting_host(arg, run);

    *(enum waiting_retry *)arg = WAITING_RETRY_STARTS;
    return false;
}

/* A run on nodes gets a node for each attempt. A run on hosts keeps the placement with which it began. */
static enum status is_in_place(struct state_view *view, const struct open_run *run, const struct job_spec *spec,
                               bool *ret, struct error *err)
{
    if (!run->extras.on_hosts) {
        const bool runs_on_nodes = !job_runs_on_hosts(&spec->rules) && spec->rules.ping_grace_ms == 0;
        *ret = runs_on_nodes && run->pinned == (spec->placement == PLACEMENT_ALL);
        return STATUS_OK;
    }

    struct job_spec plan;
    TRY(row_get(view, KEY(&rollout_plans_table, &run->execution), &plan, err));
    *ret = specs_have_same_place(&plan, spec);
    return STATUS_OK;
}

/* For an attempt that could start if its job had not changed. */
static enum status judge_version(struct state_view *view, const struct open_run *run, enum waiting_retry *ret,
                                 struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, run->serial, &spec, err));
    if (run->job_version == spec.version)
        return STATUS_OK;

    bool fits = false;
    TRY(is_in_place(view, run, &spec, &fits, err));
    const bool has_approval = run->extras.approval.state != APPROVAL_NONE || spec.rules.approval_role != 0;
    if (!fits)
        *ret = WAITING_RETRY_MISPLACED;
    else if (has_approval || run_has_own_version(run))
        *ret = WAITING_RETRY_STARTS_OLD;
    return STATUS_OK;
}

enum status waiting_retry_judge(struct state_view *view, const struct id *execution, enum waiting_retry *ret,
                                struct error *err)
{
    struct open_run run;
    *ret = WAITING_RETRY_NONE;
    TRY(state_get_open(view, execution, &run, err));
    if (run.cancel != REASON_NONE)
        return STATUS_OK;

    const bool is_held = run.extras.hours.waits > 0;
    if (run.extras.on_hosts)
        TRY(state_walk_host_runs(view, execution, 0, is_held ? find_held_host : find_waiting_host, ret, err));
    else if (run.phase == PHASE_BACKOFF && run.failures > 0)
        *ret = WAITING_RETRY_STARTS;
    if (*ret != WAITING_RETRY_STARTS)
        return STATUS_OK;
    return judge_version(view, &run, ret, err);
}

enum status waiting_retry_judge_failed(struct state_view *view, const struct id *execution, enum waiting_retry *ret,
                                       struct error *err)
{
    struct open_run run;
    struct rollout_row rollout;
    *ret = WAITING_RETRY_NONE;
    TRY(state_get_open(view, execution, &run, err));
    TRY(state_get_rollout(view, execution, &rollout, err));

    const bool is_stopped =
        rollout.stop != REASON_NONE && rollout.stop != REASON_DISABLED && rollout.stop != REASON_FAILURES;
    const bool starts_hosts = !is_stopped && rollout.cancel == REASON_NONE && !rollout.is_restored;
    const bool has_failed = rollout.is_all && rollout.counts[RUN_FAILED] + rollout.counts[RUN_TIMEOUT] > 0;
    if (!starts_hosts || !has_failed)
        return STATUS_OK;

    struct job_spec spec;
    TRY(state_get_spec(view, run.serial, &spec, err));
    if (spec.rules.approval_role != 0 || run.extras.approval.state != APPROVAL_NONE)
        return STATUS_OK; /* A retry needs a new approval, and so a new run. */

    *ret = WAITING_RETRY_STARTS;
    return judge_version(view, &run, ret, err);
}

static enum status find_newer_run(struct state_view *view, const struct host_run *run, bool *ret, struct error *err)
{
    struct rollout_row rollout;
    TRY(state_get_rollout(view, &run->execution, &rollout, err));

    struct row_key key;
    struct problem_time time;
    const struct work_key work = {(uint64_t)rollout.serial, (uint64_t)rollout.values, rollout.scheduled_ms};
    const enum status status = state_find_problem_time(view, &work, &key, &time, err);
    if (status != STATUS_NOT_FOUND)
        return status; /* The due time needs a success of its own. */

    struct host_health health;
    key = work.values == 0 ? *KEY(&host_health_table, work.serial, run->host)
                           : *KEY(&owing_hosts_table, work.serial, work.values, run->host);
    TRY(row_get_or_zeros(view, &key, &health, err));
    *ret = health.ran_ms > work.due_ms;
    return STATUS_OK;
}

enum status host_run_may_restart(struct state_view *view, const struct host_run *run, bool *ret, struct error *err)
{
    const bool has_failed = run->phase == HOST_ENDED && (run->outcome == RUN_FAILED || run->outcome == RUN_TIMEOUT);
    *ret = false;
    if (!has_failed || run->attempt >= 2 * ATTEMPTS_MAX)
        return STATUS_OK;

    struct host_row host;
    const enum status status = state_get_host(view, run->host, &host, err);
    if (status || host_obstacle(&host) != REASON_NONE)
        return or_absent(status);

    bool has_newer_run = false;
    TRY(find_newer_run(view, run, &has_newer_run, err));
    *ret = !has_newer_run;
    return STATUS_OK;
}

void retry_now_encode(const struct id *execution, uint32_t job_version, bool with_failed_hosts, struct buffer *out)
{
    put_tagged_header(out, COMMAND_RETRY_NOW);
    put_id(out, execution);
    put_u32(out, job_version);
    put_u8(out, with_failed_hosts);
    fields_end(out, fields_begin(out));
}
