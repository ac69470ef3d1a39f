#include "state/homes/programs.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/restricted.h"
#include "state/runs/waiting_retry.h"

enum { MOVED_HOST_RUNS_MAX = 8 * HOST_BATCH_MAX }; /* of one entry; further runs on all hosts count as begun */

struct following {
    struct apply *a;
    struct job_spec spec;
    struct open_run run;
    bool keeps_version;
    bool is_edit;            /* the entry is a JOB_PUT */
    struct bytes restricted; /* state/runs/restricted.h; empty: the entry has no list */
    int64_t *host_runs_left;
};

bool run_is_retry(const struct open_run *run)
{
    return run->trigger == TRIGGER_REPLAY && (run->extras.round_flags & STEP_IS_RESUMED) != 0;
}

/* --- which runs follow --- */

/* Without a list of restricted options, each option counts as one. */
static uint64_t hash_rights(const struct following *f, struct bytes config)
{
    if (f->restricted.size > 0 || config.size == 0)
        return restricted_hash(f->restricted, config);
    return hash64(0, config.data, config.size);
}

/* Hashes what only an administrator may choose in one version of the job. For a run with overrides that includes the
 * scope of the hosts, because an editor of that scope may have given the overrides. */
static enum status hash_rights_of(const struct following *f, const struct row_key *key, uint64_t *ret)
{
    struct job_row job;
    TRY(apply_need(f->a, key, &job));
    *ret = hash_rights(f, document_member(job.document, "config"));

    const struct bytes scope = document_member(document_member(job.document, "placement"), "for");
    if (f->run.overrides.size > 0 && scope.size > 0 && has_rule(f->a, RULE_OVERRIDES_KEEP_SCOPE))
        *ret = hash64(*ret, scope.data, scope.size);
    return STATUS_OK;
}

/* Only an administrator chooses where a restricted option takes effect, and an editor can move a job that has none. */
static enum status has_rights_of_job(struct following *f, bool *ret)
{
    if (!has_rule(f->a, RULE_DECLARED_RIGHTS))
        f->restricted = (struct bytes){OLD_RESTRICTED_OPTIONS, sizeof OLD_RESTRICTED_OPTIONS};

    uint64_t kept = 0, present = 0;
    TRY(hash_rights_of(f, KEY(&versions_table, f->run.serial, f->run.job_version), &kept));
    TRY(hash_rights_of(f, KEY(&jobs_table, &f->spec.id), &present));
    *ret = kept == present && hash_rights(f, f->run.overrides) == 0;
    if (*ret || f->is_edit || f->restricted.size > 0)
        return STATUS_OK;

    /* The newest edit has checked the rights of a run that it could not move yet. */
    struct rollout_row rollout;
    TRY(apply_get_or_zeros(f->a, KEY(&rollouts_table, &f->run.execution), &rollout));
    *ret = rollout.is_outdated != 0;
    return STATUS_OK;
}

/* A run that waits for approval keeps the version that its approvers may have read, and an approved one also its hosts.
 * An edit that adds `approval` has none. */
static enum status may_follow(struct following *f, bool *ret)
{
    const struct open_run *run = &f->run;
    const struct job_rules *rules = &f->spec.rules;
    const bool asks = run->phase == PHASE_APPROVAL;
    f->keeps_version = asks || run_has_own_version(run);
    *ret = run->job_version != f->spec.version && run->trigger != TRIGGER_NOTIFICATION && run->started_ms == 0 &&
           run->history_count == 0 && run->cancel == REASON_NONE &&
           (asks || (run->extras.approval.state == APPROVAL_NONE && rules->approval_role == 0)) &&
           rules->ping_grace_ms == 0;
    if (!*ret || !f->keeps_version)
        return STATUS_OK;
    *ret = run->extras.on_hosts && job_runs_on_hosts(rules);
    return *ret ? has_rights_of_job(f, ret) : STATUS_OK;
}

/* --- the change --- */

enum status run_take_version(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    run->extras.round_flags |= RUN_FOLLOWED_EDIT;
    run->job_version = spec->version;
    memcpy(run->executor, spec->executor, sizeof run->executor);
    run_note_program(spec, run);
    memcpy(run->job_name, spec->name, sizeof run->job_name);
    if (has_rule(a, RULE_INDEX_FOLLOWS_EDIT))
        TRY(apply_put(a, KEY(&open_by_job_table, run->serial, &run->execution), &run->job_version));

    TRY(run_fill_params(a, spec, NULL, run));
    return round_follow_run(a, run);
}

static enum status take_version(struct following *f)
{
    if (!f->keeps_version)
        return run_take_version(f->a, &f->spec, &f->run);
    f->run.extras.round_flags |= RUN_FOLLOWED_EDIT;
    return STATUS_OK;
}

static void forget_place(struct open_run *run)
{
    if (run->extras.on_hosts != ON_ALL_HOSTS)
        run->extras.round_flags &= ~(int64_t)(STEP_ONLY_MISSING | STEP_WITH_LOST);
    run->extras.on_hosts = 0;
    run->extras.host = run->extras.host_counts = NO_BYTES;
    if (run->phase != PHASE_APPROVAL)
        run->next_attempt_ms = 0;
}

static enum status follow_on_nodes(struct following *f)
{
    struct open_run *run = &f->run;
    if ((run->phase != PHASE_WAITING && run->phase != PHASE_READY) ||
        run->pinned != (f->spec.placement == PLACEMENT_ALL))
        return STATUS_OK;
    enum status status = take_version(f);
    if (!status && job_runs_on_hosts(&f->spec.rules)) {
        forget_place(run);
        run->node[0] = '\0';
        run->session = 0;
        status = rollout_create_again(
            f->a, &f->spec, run,
            &(struct rollout_row){.attempt = run->attempt, .is_forced = run->trigger == TRIGGER_CALL});
    }
    return status ? status : save_open(f->a, run);
}

/* `concurrency` has not judged the run yet, because its hosts were to. */
static enum status join_queue(struct apply *a, struct open_run *run)
{
    struct job_marks marks;
    const enum status status = need_marks(a, run->serial, &marks);
    run_move(run, PHASE_WAITING, REASON_WAITING);
    marks.waiting++;
    return status ? status : save_marks(a, run->serial, &marks);
}

/* An agent starts its due times without an assignment, and a pending rollout would refuse its reports. */
static enum status save_moved(struct following *f)
{
    struct open_run *run = &f->run;
    const bool may_have_agent = f->spec.rules.is_autonomous && run->phase == PHASE_READY;
    if (!may_have_agent || !has_rule(f->a, RULE_RUN_STAYS_WITH_COPY))
        return save_open(f->a, run);

    struct rollout moved;
    bool is_unstarted = true;
    TRY(rollout_open(f->a, &run->execution, &moved));
    TRY(rollout_is_unstarted(&moved, &is_unstarted));
    if (is_unstarted)
        return save_open(f->a, run);

    run_move(run, PHASE_ASSIGNED, REASON_NONE);
    return rollout_begin(f->a, run, false);
}

/* The leader assigns the run anew, unless an agent decides it. */
static enum status move(struct following *f, struct rollout *r)
{
    struct open_run *run = &f->run;
    const bool needs_turn = (r->row.tracks_hosts || r->row.has_copies) && !r->row.is_forced &&
                            !job_tracks_hosts(&f->spec.rules) && run->phase != PHASE_WAITING &&
                            run->phase != PHASE_APPROVAL;
    enum status status = rollout_discard(r);
    if (status || (status = free_locks(f->a, run)) || (status = take_version(f)))
        return status;
    if (rollout_has_begun(run))
        run_move(run, PHASE_READY, REASON_NONE);
    run->attempt = (uint32_t)r->row.attempt;
    forget_place(run);
    if (job_runs_on_hosts(&f->spec.rules))
        status = rollout_create_again(f->a, &f->spec, run, &r->row);
    if (!status)
        status = approval_follow_move(f->a, &f->spec, run);
    if (!status && needs_turn)
        status = join_queue(f->a, run);
    return status ? status : save_moved(f);
}

/* A step looks at the host runs that `is_outdated` has held. */
static enum status set_outdated(struct rollout *r, bool is_outdated)
{
    if (r->row.is_outdated && !is_outdated && r->row.stage != ROLLOUT_PENDING)
        r->row.sweep = 1;
    r->row.is_outdated = is_outdated;
    return rollout_flush(r);
}

static enum status stay(struct following *f, struct rollout *r)
{
    enum status status = take_version(f);
    if (!status && !f->keeps_version)
        status = rollout_put_plan(f->a, &f->spec, &f->run);
    if (!status)
        status = set_outdated(r, false);
    return status ? status : save_open(f->a, &f->run);
}

/* One run cannot become several; a retry goes to all nodes. A person has chosen `only_hosts` among hosts, and without
 * `all` as the whole work, which must not turn into a part. */
static bool can_move(const struct following *f)
{
    const struct run_extras *extras = &f->run.extras;
    if (extras->only_hosts.size == 0)
        return f->spec.placement != PLACEMENT_ALL;
    return job_runs_on_hosts(&f->spec.rules) &&
           (!f->spec.rules.on_all_hosts || (extras->round_flags & STEP_IS_NARROWED) != 0);
}

/* The run stays as it is, but a step takes out the hosts that the job has lost. */
static enum status keep_run(const struct following *f, struct rollout *r)
{
    if (!r->row.is_all || specs_have_same_place(&r->plan, &f->spec))
        return r->row.is_outdated ? set_outdated(r, false) : STATUS_OK;
    r->row.has_former_hosts = 1;
    r->row.sweep = r->row.stage != ROLLOUT_PENDING ? 1 : r->row.sweep;
    return rollout_flush(r);
}

/* rollout_halt ignores autonomous runs. This one belongs to the cluster, because its agent has given it back. */
static enum status halt_unmovable(struct rollout *r)
{
    if (rollout_stays_with_copy(r)) {
        r->row.is_autonomous = 0;
        TRY(rollout_flush(r));
    }
    return rollout_halt(r->a, &r->id, REASON_NO_HOST, false);
}

static enum status follow_on_hosts(struct following *f, bool follows)
{
    struct job_marks marks;
    struct rollout r;
    bool is_unstarted = false;
    enum status status = rollout_open(f->a, &f->run.execution, &r);
    if (status || !follows)
        return status ? or_absent(status) : keep_run(f, &r);
    if ((status = rollout_is_unstarted(&r, &is_unstarted)) || (status = need_marks(f->a, f->run.serial, &marks)))
        return status;
    const bool is_on_one = !r.row.is_all && r.row.stage != ROLLOUT_PENDING;
    const bool awaits_journal = f->is_edit && is_on_one && !is_unstarted && f->run.reason == REASON_HOST_ABSENT;
    if (awaits_journal && has_rule(f->a, RULE_FAILOVER))
        r.row.sweep = 1; /* that wait ends if the job has left the host */
    if (!is_unstarted || (is_on_one && (marks.flags & MARKS_AWAITS_HANDOVER) != 0))
        return is_on_one || rollout_stays_with_copy(&r) ? set_outdated(&r, true) : keep_run(f, &r);
    if (specs_have_same_place(&r.plan, &f->spec))
        return stay(f, &r);
    if (!can_move(f))
        return halt_unmovable(&r);
    *f->host_runs_left -= rollout_total(&r.row);
    return r.row.is_all && *f->host_runs_left < 0 ? keep_run(f, &r) : move(f, &r);
}

static struct bytes restricted_of_edit(const struct apply *a)
{
    const struct bytes list = a->own.values[COMMAND_FIELD_RESTRICTED - COMMAND_FIELD_OWN];
    const bool has_texts = list.size > 0 && ((const char *)list.data)[list.size - 1] == '\0';
    return has_texts ? list : NO_BYTES;
}

static enum status follow(struct apply *a, const struct id *execution, bool is_edit, int64_t *host_runs_left)
{
    struct following f = {.a = a, .is_edit = is_edit, .host_runs_left = host_runs_left};
    if (is_edit)
        f.restricted = restricted_of_edit(a);
    bool follows = false;
    enum status status = need_open(a, execution, &f.run);
    if (status || (status = load_spec(a, f.run.serial, &f.spec)) || (status = may_follow(&f, &follows)))
        return or_absent(status);
    if (f.run.extras.on_hosts)
        return follow_on_hosts(&f, follows);
    return follows ? follow_on_nodes(&f) : STATUS_OK;
}

enum status run_follow_job(struct apply *a, const struct id *execution)
{
    return follow(a, execution, false, &(int64_t){MOVED_HOST_RUNS_MAX});
}

static enum status follow_all(struct apply *a, uint64_t serial, bool is_edit)
{
    int64_t host_runs_left = MOVED_HOST_RUNS_MAX;
    uint32_t count = 0;
    enum status status = has_rule(a, RULE_WORK_FOLLOWS_JOB) ? list_open_runs(a, serial, &count) : STATUS_OK;
    for (uint32_t i = 0; i < count && !status; i++) {
        const struct id execution = a->state->open_runs[i].execution;
        status = follow(a, &execution, is_edit, &host_runs_left);
    }
    return status;
}

enum status runs_follow_job(struct apply *a, uint64_t serial)
{
    return follow_all(a, serial, false);
}

enum status runs_follow_edit(struct apply *a, uint64_t serial)
{
    return follow_all(a, serial, true);
}

/* --- an assignment that the leader has made before the edit --- */

enum status run_fits_node(struct apply *a, const struct open_run *run, const char *name, bool *ret)
{
    struct node_row node;
    struct job_spec spec;
    enum status status = apply_get(a, KEY(&nodes_table, name), &node);
    *ret = !status && node_has_executor(&node, run->executor);
    if (run->extras.approval.inputs.size > 0) /* it keeps its placement, so no edit concerns it */
        return or_absent(status);
    if (!*ret || run->pinned || (status = load_spec(a, run->serial, &spec)) || job_runs_on_hosts(&spec.rules))
        return or_absent(status);
    *ret = node_is_selected(&node, &spec, NULL);
    return STATUS_OK;
}
