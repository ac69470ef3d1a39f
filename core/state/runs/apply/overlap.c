/* Decides whether a new run starts at once, waits for other runs of its job, or is skipped (ADR 0001, 0018).
 *
 * Apply decides this and not the leader, because only apply knows exactly which runs are active. It counts the other
 * runs of the lane, and asks state/policy/policy.h. Each open run counts once in `active` of its job's marks, and in
 * `waiting` too while it has the phase WAITING or APPROVAL. */
#include <stdio.h>
#include <string.h>

#include "lib/base/time_order.h"
#include "state/homes/apply/homes_internal.h"
#include "state/homes/programs.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/notices/notices.h"
#include "state/ping/apply/ping_internal.h"
#include "state/rounds/apply/holds.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/apply/turn.h"
#include "state/rounds/shared.h"
#include "state/rounds/values.h"
#include "state/runs/apply/due_order.h"
#include "state/runs/apply/parent_waits.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/binding.h"
#include "state/runs/leases.h"
#include "state/runs/recall.h"
#include "state/sets/apply/sets_internal.h"

/* --- the other runs to consider --- */

static bool keeps_turn(const struct apply *a, const struct job_spec *spec, const struct open_run *run)
{
    return run_keeps_turn(run) || level_keeps_turn_on_nodes(a->level, spec->concurrency, run->trigger);
}

/* Of a new run. */
static bool waits_for_pause(const struct open_run *run)
{
    return run->trigger == TRIGGER_DEPENDENCY && run->reason == REASON_PAUSED;
}

enum reason run_held_by(const struct open_run *run)
{
    bool has_no_node = run->reason == REASON_CAPACITY || run->reason == REASON_NO_NODE ||
                       run->reason == REASON_EXECUTOR_FAILED || reason_is_team(run->reason);
    if (open_run_is_deferred(run))
        return REASON_OVERLAP; /* its node has it */
    if (rollout_has_begun(run) && run->reason == REASON_WAITING)
        return REASON_OVERLAP; /* for an unknown run on its host */
    return run->phase == PHASE_READY && run->started_ms == 0 && has_no_node ? run->reason : REASON_NONE;
}

static void look_in_front(struct run_in_front *front, const struct open_run *run)
{
    if (run->phase == PHASE_WAITING)
        return;
    bool has_begun = run->started_ms != 0, had_begun = front->started_ms != 0;
    if (front->is_there && (had_begun != has_begun ? had_begun : front->created_ms <= run->created_ms))
        return;
    *front = (struct run_in_front){.is_known = true,
                                   .is_there = true,
                                   .created_ms = run->created_ms,
                                   .started_ms = run->started_ms,
                                   .is_backfill = run->trigger == TRIGGER_BACKFILL || run_delays_due_times(run),
                                   .has_waited = run->phase == PHASE_ASSIGNED && run->reason == REASON_WAITING,
                                   .held_by = run_held_by(run)};
}

static enum status count_lane(struct apply *a, uint64_t serial, struct lane *lane)
{
    uint32_t count = 0;
    lane->front = (struct run_in_front){.is_known = true};
    enum status status = list_open_runs(a, serial, &count);
    for (uint32_t i = 0; i < count && !status; i++) {
        const struct id *execution = &a->state->open_runs[i].execution;
        struct open_run run;
        status = need_open(a, execution, &run);
        if (status)
            return status;
        bool is_elsewhere =
            lane->node[0] != '\0' && run.pinned && run.node[0] != '\0' && strcmp(run.node, lane->node) != 0;
        if (is_elsewhere || run.phase == PHASE_APPROVAL)
            continue;
        lane->active++;
        lane->waiting += run.phase == PHASE_WAITING;
        look_in_front(&lane->front, &run);
        const bool is_kept =
            run_keeps_turn(&run) || level_keeps_turn_on_nodes(a->level, CONCURRENCY_REPLACE, run.trigger);
        if (run.phase == PHASE_WAITING && strcmp(run.node, lane->node) == 0 && !is_kept)
            lane->waiting_run = *execution;
    }
    return status;
}

/* Counted once per command; later changes update the count. */
static enum status pinned_lane(struct apply *a, uint64_t serial, const char *node, struct lane **ret)
{
    uint32_t i = 0;
    while (i < a->lane_count && strcmp(a->lanes[i].node, node) != 0)
        i++;
    *ret = &a->lanes[i]; /* a command names at most as many nodes as there are lanes */
    if (i < a->lane_count)
        return STATUS_OK;
    **ret = (struct lane){.active = 0};
    (void)snprintf((*ret)->node, sizeof(*ret)->node, "%s", node);
    a->lane_count++;
    return count_lane(a, serial, *ret);
}

static struct lane whole_job(const struct job_marks *marks)
{
    return (struct lane){.active = marks->active - marks->asking,
                         .waiting = marks->waiting - marks->asking,
                         .waiting_run = marks->waiting_run};
}

static enum status count_lane_of(struct apply *a, const struct open_run *run, const struct job_marks *marks,
                                 struct lane *ret)
{
    *ret = whole_job(marks);
    if (!run->pinned || run->node[0] == '\0')
        return STATUS_OK;
    *ret = (struct lane){.active = 0};
    memcpy(ret->node, run->node, sizeof ret->node);
    return count_lane(a, run->serial, ret);
}

static uint32_t places_of(const struct job_spec *spec)
{
    return policy_places(spec->concurrency, spec->max_concurrent);
}

static bool may_pass_held_runs(const struct job_spec *spec, const struct open_run *run)
{
    const bool is_by_hand = run->trigger == TRIGGER_MANUAL || run->trigger == TRIGGER_REPLAY;
    return is_by_hand && job_rules_have_calendars(&spec->rules);
}

enum status lane_is_free(struct apply *a, const struct open_run *run, const struct job_marks *marks, bool *ret)
{
    struct job_spec spec;
    struct lane lane;
    *ret = run->pinned && run_is_of_set(run); /* the leader has counted; no new run of a set passes one that waits */
    if (*ret)
        return STATUS_OK;
    enum status status = count_lane_of(a, run, marks, &lane);
    *ret = lane.active == lane.waiting;
    if (status || *ret || marks->deleted || !has_rule(a, RULE_CATCHUP_WAITS))
        return status;
    TRY(load_spec(a, run->serial, &spec));

    const bool has_sets = job_runs_sets(&spec.rules);
    const bool is_counted_by_leader = has_sets && may_pass_held_runs(&spec, run) && has_rule(a, RULE_BUSINESS_CALENDAR);
    *ret = is_counted_by_leader || lane.active - lane.waiting < (has_sets ? spec.max_concurrent : places_of(&spec));
    return STATUS_OK;
}

void begin_runs_of_job(struct apply *a)
{
    a->lane_count = 0;
    a->front = (struct run_in_front){.is_known = false};
}

enum { TURN_MS = 2000 };

/* A run that has waited counts as started as soon as its turn comes; otherwise due times of a frequent job would queue
 * up faster than runs end. This holds only for a short time: if the run still has not started, there is a fault, and
 * new due times wait. */
static bool counts_as_begun(const struct apply *a, const struct run_in_front *front)
{
    return front->has_waited && a->now_ms - front->created_ms <= TURN_MS;
}

/* The reason for skipping a due time because of the run in front of it; NONE: the due time waits. A run overlaps a due
 * time only if it had started when the due time was due. A run that started late itself does not count, nor one that
 * its node never started. */
static enum reason skipped_for(const struct apply *a, const struct open_run *due_time, const struct run_in_front *front)
{
    int64_t late_ms = a->wall_ms > due_time->scheduled_ms ? a->wall_ms - due_time->scheduled_ms : 0;
    if (!front->is_there || front->is_backfill || a->now_ms - front->created_ms <= late_ms)
        return REASON_NONE;
    if (front->started_ms == 0)
        return counts_as_begun(a, front) ? REASON_OVERLAP : front->held_by;
    bool began_since = front->started_ms > due_time->scheduled_ms && front->started_ms <= a->wall_ms;
    return began_since ? REASON_NONE : REASON_OVERLAP;
}

static enum status find_front(struct apply *a, uint64_t serial, const struct lane *lane,
                              const struct run_in_front **ret)
{
    struct lane whole = {.active = 0};
    *ret = lane->front.is_known ? &lane->front : &a->front;
    if ((*ret)->is_known)
        return STATUS_OK;
    enum status status = count_lane(a, serial, &whole);
    a->front = whole.front;
    return status;
}

/* Whether an unstarted run of the job waits for a lock or for another round, and did so at this due time. For a late
 * time only a holder proves that, because the run may have waited for a leader. */
static enum status find_run_at_gate(struct apply *a, const struct job_spec *spec, const struct open_run *due_time,
                                    enum gate_state *ret)
{
    *ret = GATE_OPEN;
    const bool applies = due_time->trigger == TRIGGER_SCHEDULE && spec->concurrency == CONCURRENCY_FORBID &&
                         job_rules_have_gate(&spec->rules) && !run_keeps_turn(due_time) &&
                         has_rule(a, RULE_FORBID_BEHIND_LOCK);
    if (!applies)
        return STATUS_OK;

    struct gate gate;
    const int64_t late_ms = later(a->wall_ms - due_time->scheduled_ms, 0);
    TRY(gate_look(a, spec, &gate));
    if (gate.state == GATE_OPEN || (gate.state == GATE_MAYBE_CLAIMED && late_ms > TURN_MS))
        return STATUS_OK;

    uint32_t count = 0;
    TRY(list_open_runs(a, spec->serial, &count));
    bool is_found = false;
    for (uint32_t i = 0; i < count; i++) {
        struct open_run other;
        TRY(need_open(a, &a->state->open_runs[i].execution, &other));
        const bool is_elsewhere = due_time->pinned && other.pinned && strcmp(due_time->node, other.node) != 0;
        if (is_elsewhere || other.phase == PHASE_APPROVAL)
            continue;
        if (other.phase != PHASE_READY && other.phase != PHASE_WAITING)
            return STATUS_OK; /* This run is past the gate, so the usual rules apply. */

        const bool does_its_work = other.trigger != TRIGGER_BACKFILL && !run_delays_due_times(&other);
        is_found |= does_its_work && a->now_ms - other.created_ms > late_ms;
    }

    if (is_found)
        *ret = gate.state;
    return STATUS_OK;
}

/* --- the policy --- */

struct admission {
    bool waits;
    enum reason skipped_as; /* NONE: it starts or waits */
    const char *why;        /* the error of a skipped run; NULL: its reason says enough */
};

/* Each due time of a job that runs elsewhere waits for its own ping, also while others do. With `ping.every`, one ping
 * ends the silence, so one run waits for it. */
static struct admission admit_ping(const struct job_spec *spec, const struct job_marks *marks, const struct lane *lane,
                                   const struct open_run *run)
{
    const bool has_period = spec->rules.ping_every_ms > 0;
    const uint32_t places = policy_places(CONCURRENCY_ALLOW, spec->max_concurrent);
    if (has_period ? marks->active == 0 : lane->active < places && marks->active < JOB_CONCURRENT_MAX)
        return (struct admission){.waits = false};
    if (run_keeps_turn(run) && lane->waiting < JOB_WAITING_MAX)
        return (struct admission){.waits = true};
    return (struct admission){.skipped_as = has_period ? REASON_OVERLAP : REASON_MAX_CONCURRENT};
}

/* `overlap`: as in struct crowd. */
static struct admission admit(const struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                              const struct lane *lane, const struct open_run *run, enum reason overlap)
{
    if (spec->rules.ping_every_ms > 0 || spec->rules.ping_grace_ms > 0)
        return admit_ping(spec, marks, lane, run);
    const bool is_job_full = spec->concurrency == CONCURRENCY_ALLOW && marks->active >= JOB_CONCURRENT_MAX;
    if (lane->active < places_of(spec) && !is_job_full)
        return (struct admission){.waits = false};
    const struct crowd crowd = {.waiting = lane->waiting, .overlap = overlap};
    const struct node_newcomer newcomer = {run->trigger, run_keeps_turn(run), marks->waiting};
    const enum reason reason = level_skip_reason_on_nodes(a->level, spec->concurrency, &crowd, &newcomer);
    return (struct admission){.waits = reason == REASON_NONE, .skipped_as = reason};
}

/* --- creating a run --- */

/* Policy `replace`: one run waits, and a newer one replaces it. */
static enum status supersede(struct apply *a, struct job_marks *marks, struct lane *lane)
{
    if (id_is_zero(&lane->waiting_run))
        return STATUS_OK;
    struct open_run waiting;
    enum status status = need_open(a, &lane->waiting_run, &waiting);
    if (status)
        return status;
    struct run_end end = plain_end(a, RUN_SKIPPED, REASON_SUPERSEDED);
    lane->active--;
    lane->waiting--;
    return finish_run(a, &waiting, true, marks, &end);
}

static enum status begin_waiting(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                 struct lane *lane, struct open_run *run)
{
    if (policy_replaces(spec->concurrency, keeps_turn(a, spec, run))) {
        enum status status = supersede(a, marks, lane);
        if (status)
            return status;
        lane->waiting_run = run->execution;
        if (lane->node[0] == '\0')
            marks->waiting_run = run->execution;
    }
    run_move(run, PHASE_WAITING, waits_for_pause(run) ? REASON_PAUSED : REASON_WAITING);
    marks->waiting++;
    lane->waiting++;
    return insert_open(a, run);
}

static enum status begin_started(struct apply *a, const struct job_spec *spec, struct open_run *run,
                                 const struct placement_node *node)
{
    if (node && run->extras.on_hosts)
        return rollout_begin(a, run, true);

    bool is_away = false;
    if (node != NULL && node->session != 0)
        TRY(home_note_assignment(a, run, node->name, &is_away));

    /* The leader chooses the node of a new step before it knows the parent's node. */
    if (is_away && job_follows_parent(spec)) {
        run->extras.absent_nodes = NO_BYTES;
        node = NULL;
    }

    if (node == NULL) {
        run_move(run, PHASE_READY, run->reason); /* the caller has said why it has no node */
    } else if (node->session == 0) {
        run_move(run, PHASE_READY, REASON_NO_NODE); /* its node's session is over */
    } else {
        run_move(run, PHASE_ASSIGNED, REASON_NONE);
        run->attempt = 1;
        memcpy(run->node, node->name, sizeof run->node);
        run->session = node->session;
        run->extras.claim = a->claim;
        if (run->pinned || spec->node_tag_count > 0) /* spares most runs the reads */
            TRY(run_bind(a, run));
        TRY(run_grant_lease(a, run, is_away));
        TRY(notice_assignment(a, run));
    }
    return insert_open(a, run);
}

static enum status begin_skipped(struct apply *a, struct job_marks *marks, const struct open_run *run,
                                 enum reason reason, const char *error)
{
    struct run_end end = plain_end(a, RUN_SKIPPED, reason);
    end.error = error;
    marks->newest = run->execution;
    return finish_run(a, run, false, marks, &end);
}

/* Policy `forbid`: due times that no run overlaps run one after the other. *ret: as `overlap` of struct crowd. */
static enum status judge_overlap(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                                 const struct lane *lane, enum reason *ret)
{
    const struct run_in_front *front;
    const bool waits_for_backfill = (has_rule(a, RULE_ROUNDS) && run->trigger == TRIGGER_DEPENDENCY) ||
                                    (has_rule(a, RULE_SAME_OVERLAP) && run->trigger == TRIGGER_MANUAL);
    const bool is_due_time = has_rule(a, RULE_LATE_TIMES_WAIT) && run->trigger == TRIGGER_SCHEDULE;
    *ret = REASON_OVERLAP;
    if (spec->concurrency != CONCURRENCY_FORBID || lane->active == 0 || !(waits_for_backfill || is_due_time))
        return STATUS_OK;
    enum status status = find_front(a, run->serial, lane, &front);
    if (status)
        return status;
    if (is_due_time)
        *ret = skipped_for(a, run, front);
    else if (!front->is_there || front->is_backfill)
        *ret = REASON_NONE;
    return STATUS_OK;
}

/* Sets the run's executor and version of the job. A replay brings both with it. */
static void describe_run(const struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                         struct open_run *run)
{
    run->serial = spec->serial;
    run->job = spec->id;
    if (run->job_version == 0) {
        run->job_version = spec->version;
        memcpy(run->executor, spec->executor, sizeof run->executor);
    }
    run_note_program(spec, run);
    memcpy(run->job_name, spec->name, sizeof run->job_name);
    run->created_ms = a->now_ms;
    run->previous = marks->newest;
}

enum status skip_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks, struct open_run *run,
                     enum reason reason, const char *error)
{
    describe_run(a, spec, marks, run);
    enum status status = round_admit(a, spec, marks, run);
    return status ? status : begin_skipped(a, marks, run, reason, error);
}

enum status fail_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks, struct open_run *run,
                     const char *error)
{
    describe_run(a, spec, marks, run);
    TRY(round_admit(a, spec, marks, run));

    struct run_end end = plain_end(a, RUN_FAILED, REASON_NONE);
    end.error = error;
    marks->newest = run->execution;
    return finish_run(a, run, false, marks, &end);
}

static enum reason reason_at_gate(const struct job_spec *spec)
{
    if (spec->rules.locks.size > 0)
        return REASON_LOCK;
    return spec->rules.one_round_at_a_time ? REASON_WAITING : REASON_NONE;
}

/* Nothing stands in its way. */
static enum status begin_at_once(struct apply *a, const struct job_spec *spec, struct open_run *run,
                                 const struct placement_node *node)
{
    if (spec->rules.ping_grace_ms > 0)
        return await_ping(a, spec, run);
    if (!job_rules_have_gate(&spec->rules))
        return begin_started(a, spec, run, node);
    if (run->reason != REASON_JITTER && !waits_for_pause(run))
        run->reason = reason_at_gate(spec); /* the leader gives locks out, to the oldest run first */
    return begin_started(a, spec, run, NULL);
}

static bool round_keeps_turn(const struct apply *a, enum concurrency concurrency, const struct open_run *run)
{
    return run_keeps_turn(run) || level_keeps_turn_on_hosts(a->level, concurrency, run->trigger);
}

/* Policy `replace`: a round that waits for the locks of an older one reaches no host, so it replaces that as a whole.
 */
static enum status replace_rounds(struct apply *a, uint64_t serial, struct job_marks *marks)
{
    struct lane lane = whole_job(marks);
    uint32_t count = 0;
    enum status status = list_open_runs(a, serial, &count);
    lane.waiting_run = (struct id){{0}};
    for (uint32_t i = 0; i < count && !status; i++) {
        struct open_run other;
        status = need_open(a, &a->state->open_runs[i].execution, &other);
        if (status || !other.extras.on_hosts || other.cancel != REASON_NONE ||
            round_keeps_turn(a, CONCURRENCY_REPLACE, &other))
            continue;
        if (!rollout_has_begun(&other)) {
            lane.waiting_run = other.execution;
            continue;
        }
        other.cancel = REASON_REPLACED;
        status = save_open(a, &other);
        if (!status)
            status = rollout_halt(a, &other.execution, REASON_REPLACED, true);
    }
    return status ? status : supersede(a, marks, &lane);
}

/* A round on all hosts is never skipped for a round that runs, because the policy counts for each host. So it does
 * for an autonomous job, whose open runs may only wait for reports. But a round that waits for locks has no hosts yet,
 * so behind it the policy counts for the job. *ret NONE: it is not skipped. */
static enum status judge_round(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                               const struct open_run *run, bool force, enum reason *ret)
{
    uint32_t count = 0, locked_out = 0;
    *ret = marks->active >= JOB_CONCURRENT_MAX + JOB_WAITING_MAX ? REASON_QUEUE_FULL : REASON_NONE;
    if (force || !job_rules_have_gate(&spec->rules) || round_keeps_turn(a, spec->concurrency, run))
        return STATUS_OK;
    if (spec->concurrency != CONCURRENCY_FORBID && spec->concurrency != CONCURRENCY_QUEUE)
        return spec->concurrency == CONCURRENCY_REPLACE ? replace_rounds(a, spec->serial, marks) : STATUS_OK;
    enum status status = list_open_runs(a, spec->serial, &count);
    bool has_holder = false;
    for (uint32_t i = 0; i < count && !status; i++) {
        struct open_run other;
        status = need_open(a, &a->state->open_runs[i].execution, &other);
        if (status || other.trigger == TRIGGER_BACKFILL || run_delays_due_times(&other))
            continue;
        has_holder |= rollout_has_begun(&other);
        locked_out += other.phase == PHASE_READY;
    }
    const bool is_queue_full =
        spec->concurrency == CONCURRENCY_QUEUE && locked_out > 1 && has_rule(a, RULE_QUEUE_BEHIND_LOCK);
    if ((has_holder && locked_out > 0) || is_queue_full)
        *ret = REASON_OVERLAP;
    return status;
}

struct new_run {
    const struct job_spec *spec;
    struct job_marks *marks;
    struct open_run *run;
    bool is_forced;       /* `concurrency` does not apply */
    bool passes_held_set; /* `concurrency` does not apply on its hosts, but max_concurrent does */
    bool is_on_hosts;
    struct lane *lane; /* the whole job, until judge_run finds the lane of a pinned run */
    struct admission admission;
};

static enum status create_rollout(struct apply *a, const struct new_run *n)
{
    return rollout_create(a, n->spec, n->run, n->is_forced || n->passes_held_set);
}

/* --- runs with approval --- */

static enum status begin_asking(struct apply *a, const struct new_run *n)
{
    struct job_marks *marks = n->marks;
    struct open_run *run = n->run;
    bool is_sibling = false;
    enum status status = approval_is_asked(a, run, &is_sibling);
    if (status || (!is_sibling && marks->waiting >= (run_is_of_set(run) ? SET_RUNS_MAX : JOB_WAITING_MAX)))
        return status ? status : begin_skipped(a, marks, run, REASON_QUEUE_FULL, NULL);
    run->extras.approval.state = APPROVAL_WAITING;
    run->extras.approval.is_forced = n->is_forced;
    if (n->is_on_hosts)
        TRY(create_rollout(a, n));
    marks->active++;
    marks->waiting++;
    marks->asking++;
    marks->newest = run->execution;
    return approval_ask(a, n->spec, run, !is_sibling);
}

enum status admit_approved(struct apply *a, const struct job_spec *spec, struct job_marks *marks, struct open_run *run)
{
    struct lane lane = whole_job(marks);
    const enum status status = run_is_of_set(run) ? STATUS_OK : count_lane_of(a, run, marks, &lane);
    if (status)
        return status;
    const bool has_turn = run->extras.on_hosts == ON_ALL_HOSTS || lane.active < places_of(spec);
    if (run->extras.approval.is_forced || (has_turn && !job_runs_sets(&spec->rules))) {
        run_move(run, PHASE_READY, reason_at_gate(spec));
        marks->waiting--;
    } else {
        run_move(run, PHASE_WAITING, REASON_WAITING);
    }
    run->created_ms = a->now_ms;
    run->next_attempt_ms = 0;
    return STATUS_OK;
}

/* A due time is forced only if its host has decided it, under a version of the job that was autonomous. */
static bool needs_approval(const struct job_spec *spec, const struct open_run *run, bool force)
{
    return spec->rules.approval_role != 0 &&
           !(force && (run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP));
}

/* *lane is the whole job at first, and then the lane of the run. */
static enum status judge_run(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                             const struct open_run *run, struct lane **lane, struct admission *ret)
{
    enum reason overlap;
    enum status status = STATUS_OK;
    /* If the whole job has a free place, so has each node. */
    if (run->pinned && run->node[0] != '\0' && marks->active >= places_of(spec))
        status = pinned_lane(a, spec->serial, run->node, lane);
    if (status)
        return status;
    status = judge_overlap(a, spec, run, *lane, &overlap);
    if (status)
        return status;
    *ret = admit(a, spec, marks, *lane, run, overlap);
    ret->waits |= waits_for_pause(run); /* without a turn, so that a trigger can start in the pause */
    return STATUS_OK;
}

/* --- other work --- */

struct neighbours {
    bool has_any, has_same, has_other;
    bool has_cancelled; /* the new run restarts it */
};

/* A cancelled run only cleans up, so it will not do the work that a person asks for. */
static bool is_restart_of(const struct apply *a, const struct open_run *run, const struct open_run *other)
{
    const bool is_by_hand = run->trigger == TRIGGER_MANUAL || run->trigger == TRIGGER_REPLAY;
    return is_by_hand && other->cancel != REASON_NONE && has_rule(a, RULE_TRIGGER_AFTER_CANCEL);
}

/* Whether `run` may be dropped beside this equal one. A run that only waits will do the work of a due time, or of a
 * trigger that was sent twice. It may be cancelled or stay in a pause, so nothing else relies on it. */
bool run_stands_in(const struct apply *a, const struct job_spec *spec, const struct open_run *run,
                   const struct open_run *other)
{
    if (is_restart_of(a, run, other))
        return false;
    if (spec->rules.every_run_counts) /* not between its attempts */
        return other->phase == PHASE_RUNNING;
    if (other->started_ms != 0)
        return true;
    if (other->phase == PHASE_ASSIGNED && (other->reason == REASON_NONE || other->reason == REASON_WAITING))
        return true; /* it is about to start */
    if (other->phase == PHASE_ASSIGNED && other->reason == REASON_NOT_REPORTED && !spec->rules.is_autonomous)
        return false; /* after a restore, it starts nothing */
    return run->trigger != TRIGGER_DEPENDENCY && (run->trigger != TRIGGER_MANUAL || other->trigger == TRIGGER_MANUAL);
}

/* A run replaces one with the same distinct values. It is dropped only beside one with equal parameters, config and
 * `only_hosts`. */
static enum status compare_work(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                                struct neighbours *ret)
{
    const bool replaces = spec->concurrency == CONCURRENCY_REPLACE;
    const uint64_t values = values_key(run->extras.params);
    struct rows rows = apply_rows(a, KEY(&open_by_job_table, spec->serial));
    enum status status = STATUS_OK;
    while (!status && !(ret->has_same && (ret->has_other || !replaces)) && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run other;
        status = need_open(a, &execution, &other);
        if (status || other.phase == PHASE_APPROVAL || other.trigger == TRIGGER_CALL)
            continue;
        const bool is_triggered = run->trigger == TRIGGER_MANUAL;
        const bool is_same = values_key(other.extras.params) == values &&
                             texts_equal(run->overrides, other.overrides) && !other.extras.lacks_values &&
                             texts_equal(run->extras.only_hosts, other.extras.only_hosts) &&
                             (replaces || !is_triggered || values_include(other.extras.params, run->extras.params));
        ret->has_same |= is_same && (replaces || run_stands_in(a, spec, run, &other));
        ret->has_other |= !is_same;
        ret->has_cancelled |= is_same && !replaces && is_restart_of(a, run, &other);
        ret->has_any = true;
    }
    return rows_end(&rows, status);
}

/* `concurrency` drops or replaces only work that another run does. A trigger on all hosts waits on each of them, or it
 * would reach only those that are idle. *ret: OVERLAP for a due time that could replace nothing, and need not wait. */
static enum status judge_work(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                              struct open_run *run, enum reason *ret)
{
    const bool replaces = spec->concurrency == CONCURRENCY_REPLACE;
    struct neighbours open = {.has_same = false};
    if (marks->active < places_of(spec) || keeps_turn(a, spec, run) || spec->concurrency == CONCURRENCY_QUEUE_ALL ||
        spec->rules.ping_grace_ms > 0)
        return STATUS_OK;
    const enum status status = compare_work(a, spec, run, &open);
    if (replaces && open.has_same && open.has_other && run->trigger == TRIGGER_SCHEDULE &&
        !job_tracks_hosts(&spec->rules))
        *ret = REASON_OVERLAP;
    const bool is_rollout = spec->rules.on_all_hosts && run->trigger == TRIGGER_MANUAL;
    /* A restart does the usual work, so due times must not pile up behind it as they do behind other work. */
    const bool is_restart = open.has_cancelled && !open.has_same && !open.has_other;
    if (is_restart && !is_rollout) {
        run->extras.round_flags |= RUN_QUEUES;
        return status;
    }
    if (replaces ? open.has_other : ((open.has_any || spec->rules.every_run_counts) && !open.has_same) || is_rollout)
        run->extras.round_flags |= RUN_HAS_OTHER_WORK;
    return status;
}

/* --- steps --- */

/* A step waits for its turn under `forbid`, and in a pause. A run on all hosts can meet a newer
 * one on a host that was absent, so it needs the flag in any case. */
static enum status queue_step(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                              struct open_run *run)
{
    const bool forbids = policy_queues_steps(spec->concurrency);
    const bool is_held = waits_for_pause(run) && spec->concurrency != CONCURRENCY_REPLACE;
    const bool may_wait = is_held || (forbids && marks->active > 0);
    if (!may_wait && !(forbids && spec->rules.on_all_hosts))
        return STATUS_OK;
    run->extras.round_flags |= RUN_QUEUES;
    return forbids && may_wait ? step_find_key(a, spec, run) : STATUS_OK;
}

/* A run on all hosts waits as a whole only for locks or a pause; hosts/apply/lane.c judges each host later. */
static bool waits_beside(const struct open_run *run, const struct open_run *other)
{
    const bool waits =
        other->phase == PHASE_WAITING || (other->phase == PHASE_READY && other->extras.on_hosts == ON_ALL_HOSTS);
    return waits && other->pinned == run->pinned && strcmp(other->node, run->node) == 0;
}

/* `run` is new, and will wait. Each earlier one has done the same, so at most one can be superseded. */
static enum status supersede_step(struct apply *a, struct job_marks *marks, struct lane *lane,
                                  const struct open_run *run)
{
    struct open_run older;
    uint32_t count = 0;
    bool is_superseded = false;
    enum status status = run_is_of_set(run) ? list_runs_of_set(a, run, &count) : list_open_runs(a, run->serial, &count);
    while (!status && !is_superseded && count > 0) {
        status = need_open(a, &a->state->open_runs[--count].execution, &older);
        if (!status && waits_beside(run, &older))
            status = step_supersede(a, &older, run, &is_superseded);
    }
    if (status || !is_superseded)
        return status;
    char error[ERROR_TEXT_SIZE], id[ID_TEXT_SIZE];
    struct run_end end = plain_end(a, RUN_SKIPPED, REASON_SUPERSEDED);
    id_format(EXECUTION_ID_PREFIX, &run->execution, id);
    (void)snprintf(error, sizeof error, "the newer run %s does the same work, and this round takes its result", id);
    end.error = error;
    lane->active--;
    lane->waiting -= older.phase == PHASE_WAITING;
    return finish_run(a, &older, true, marks, &end);
}

/* --- the steps of begin_run --- */

static bool needs_hosts(const struct apply *a, const struct job_spec *spec, const struct open_run *run)
{
    return spec->rules.hosts.size > 0 && has_rule(a, RULE_HOSTS) && !run->pinned && spec->rules.ping_grace_ms == 0;
}

/* Gives the run its job's version, its round and its parameters. */
static enum status prepare(struct apply *a, struct new_run *n)
{
    const struct job_rules *rules = &n->spec->rules;
    describe_run(a, n->spec, n->marks, n->run);
    n->is_on_hosts = needs_hosts(a, n->spec, n->run);

    if (n->marks->active > 0 && rules->hosts.size > 0)
        TRY(due_time_follow_absence(a, n->spec, n->run));
    TRY(step_find_parent_node(a, n->spec, n->run));
    TRY(step_note_frequency(a, n->spec, n->run));
    TRY(round_admit(a, n->spec, n->marks, n->run));

    /* The job's other runs wait for the round that has the turn, so a repair of that round must not wait for them. */
    enum round_turn turn;
    TRY(round_turn_find(a, n->spec, run_round(n->run), &turn));
    n->is_forced |= turn == TURN_OWN;
    return STATUS_OK;
}

/* Flags a run that must wait for an earlier round. */
static enum status mark_if_held(struct apply *a, struct new_run *n)
{
    n->run->extras.round_flags &= ~RUN_IS_HELD_BY_ROUND; /* It may be the copy of a sibling. */
    const bool may_be_first = (n->marks->flags & MARKS_HAS_DEPENDENTS) != 0 && n->spec->rules.depends_count == 0;
    if (!may_be_first || n->is_forced)
        return STATUS_OK;
    return round_hold_mark_run(a, n->run);
}

/* Flags a run whose work no other run does, so that `concurrency` makes it wait and does not skip it. */
static enum status protect_own_work(struct apply *a, struct new_run *n)
{
    if (n->run->trigger == TRIGGER_DEPENDENCY && has_rule(a, RULE_STEPS_WAIT))
        TRY(queue_step(a, n->spec, n->marks, n->run));

    const bool is_compared = !n->is_forced && !run_is_of_set(n->run) && has_rule(a, RULE_OTHER_WORK_WAITS);
    if (!is_compared)
        return STATUS_OK;
    return judge_work(a, n->spec, n->marks, n->run, &n->admission.skipped_as);
}

/* `concurrency` compares the runs of one set, of each host, or of one lane. A plain job has one lane. */
static enum status judge_concurrency(struct apply *a, struct new_run *n)
{
    const struct job_rules *rules = &n->spec->rules;
    struct admission *admission = &n->admission;
    const bool is_of_set = run_is_of_set(n->run) && rules->ping_grace_ms == 0;
    const bool is_judged_by_hosts = !is_of_set && n->is_on_hosts && (rules->on_all_hosts || rules->is_autonomous);

    if (is_judged_by_hosts)
        return judge_round(a, n->spec, n->marks, n->run, n->is_forced, &admission->skipped_as);
    if (n->is_forced)
        return STATUS_OK;
    if (is_of_set)
        return set_admit(a, n->spec, n->marks, n->run, &admission->waits, &admission->skipped_as);
    return judge_run(a, n->spec, n->marks, n->run, &n->lane, admission);
}

/* Under `forbid`, due times do not pile up behind a run that waits at the gate. */
static enum status judge_gate(struct apply *a, struct new_run *n)
{
    if (n->marks->active == 0 || n->is_forced)
        return STATUS_OK;

    enum gate_state gate;
    TRY(find_run_at_gate(a, n->spec, n->run, &gate));
    if (gate == GATE_OPEN)
        return STATUS_OK;

    n->admission.skipped_as = REASON_OVERLAP;
    n->admission.why = gate == GATE_ROUND_OPEN ? "an earlier run was still waiting for the end of a round"
                                               : "an earlier run was still waiting for a lock";
    return STATUS_OK;
}

/* Whether `other` waits for the same round as the new run, and will do its work. */
static bool stands_in_behind_round(const struct apply *a, const struct new_run *n, const struct open_run *other)
{
    const struct open_run *run = n->run;
    const bool is_elsewhere = run->pinned && other->pinned && strcmp(run->node, other->node) != 0;
    if (!run_is_held_by_round(other) || is_elsewhere || run_values_key(other) != run_values_key(run))
        return false;

    const bool is_narrowed = other->extras.no_dependents || other->extras.only_hosts.size > 0;
    const bool has_own_purpose = other->trigger == TRIGGER_BACKFILL || run_delays_due_times(other);
    if (is_narrowed || has_own_purpose || other->overrides.size > 0)
        return false;

    /* A newer run replaces the waiting one, unless that carries the problem of the round, or has no place to lose. */
    const bool is_replaced = n->spec->concurrency == CONCURRENCY_REPLACE && !n->spec->rules.on_all_hosts;
    if (is_replaced && !other->extras.is_warned)
        return false;

    const int64_t late_ms = later(a->wall_ms - run->scheduled_ms, 0);
    return run->trigger == TRIGGER_MANUAL || a->now_ms - other->created_ms > late_ms;
}

/* One run waits for the round in front. Further due times and triggers with the same work are skipped. */
static enum status judge_held_run(struct apply *a, struct new_run *n)
{
    const struct open_run *run = n->run;
    const bool is_plain_trigger = run->trigger == TRIGGER_MANUAL && !run_is_of_set(run);
    const bool keeps_each_run = n->spec->concurrency == CONCURRENCY_QUEUE_ALL || n->spec->rules.every_run_counts;
    if (!run_is_held_by_round(run) || keeps_each_run || run_delays_due_times(run))
        return STATUS_OK;
    if (run->trigger != TRIGGER_SCHEDULE && !is_plain_trigger)
        return STATUS_OK;

    const bool has_one_lane = !run->pinned && !run_is_of_set(run) && !n->spec->rules.on_all_hosts;
    if (has_one_lane && n->marks->active > n->marks->waiting)
        return STATUS_OK; /* A run of the job itself is in front, so the usual rules apply. */

    uint32_t count = 0;
    TRY(run_is_of_set(run) ? list_runs_of_set(a, run, &count) : list_open_runs(a, run->serial, &count));
    for (uint32_t i = 0; i < count; i++) {
        struct open_run other;
        TRY(need_open(a, &a->state->open_runs[i].execution, &other));
        if (!stands_in_behind_round(a, n, &other))
            continue;

        n->admission.skipped_as = REASON_OVERLAP;
        n->admission.why = "an earlier run was still waiting for the end of a round";
        break;
    }
    return STATUS_OK;
}

static bool is_skipped(const struct new_run *n)
{
    return n->admission.skipped_as != REASON_NONE;
}

/* Decides whether the run starts, waits or is skipped. */
static enum status judge(struct apply *a, struct new_run *n)
{
    if (!n->is_forced)
        TRY(due_order_judge(a, n->spec, n->run, &n->admission.skipped_as));
    TRY(protect_own_work(a, n));
    TRY(mark_if_held(a, n));
    if (!is_skipped(n))
        TRY(judge_held_run(a, n));
    if (!is_skipped(n))
        TRY(judge_concurrency(a, n));
    if (!is_skipped(n))
        TRY(judge_gate(a, n));
    return STATUS_OK;
}

/* The run becomes one of the open runs of its job. */
static enum status enter_lane(struct apply *a, struct new_run *n)
{
    if (n->run->extras.step_key != 0)
        TRY(supersede_step(a, n->marks, n->lane, n->run));
    if (n->is_on_hosts)
        TRY(create_rollout(a, n));

    n->marks->active++;
    n->marks->newest = n->run->execution;
    n->lane->active++;
    return STATUS_OK;
}

/* A person's run does not wait behind runs that excluded hours hold. The leader starts those after its end. */
static enum status pass_held_runs(struct apply *a, struct new_run *n)
{
    const bool may_be_behind = n->marks->active > 0 && !n->is_forced;
    if (!may_be_behind || !may_pass_held_runs(n->spec, n->run))
        return STATUS_OK;

    /* Forced runs of all sets would start at once. So set_admit and the leader leave the held runs out instead. */
    if (job_runs_sets(&n->spec->rules) && run_is_of_set(n->run))
        return run_waits_only_for_held(a, n->run, true, &n->passes_held_set);
    return run_waits_only_for_held(a, n->run, false, &n->is_forced);
}

/* The run is prepared, and needs no parents. */
static enum status admit_run(struct apply *a, struct new_run *n, const struct placement_node *node)
{
    const struct job_spec *spec = n->spec;
    struct job_marks *marks = n->marks;
    struct open_run *run = n->run;
    struct lane *whole = n->lane;
    if (node == NULL && !n->is_forced) {
        TRY(backlog_admit(a, spec, marks, run));
        *whole = whole_job(marks);
    }

    TRY(judge(a, n));
    if (is_skipped(n))
        return begin_skipped(a, marks, run, n->admission.skipped_as, n->admission.why);

    if (n->admission.waits && n->is_on_hosts) {
        TRY(backlog_supersede_behind_host(a, spec, marks, run));
        *whole = whole_job(marks);
    }

    TRY(enter_lane(a, n));
    const bool is_held = run_is_held_by_round(run);
    if (n->admission.waits || (is_held && run->extras.on_hosts != ON_ALL_HOSTS))
        return begin_waiting(a, spec, marks, n->lane, run);
    if (is_held) {
        run->reason = REASON_WAITING;
        return begin_started(a, spec, run, NULL);
    }

    TRY(begin_at_once(a, spec, run, node));
    return round_hold_take(a, run);
}

enum status admit_after_parents(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                struct open_run *run)
{
    struct lane whole = whole_job(marks);
    struct new_run n = {.spec = spec, .marks = marks, .run = run, .lane = &whole};
    n.is_on_hosts = needs_hosts(a, spec, run);
    return needs_approval(spec, run, false) ? begin_asking(a, &n) : admit_run(a, &n, NULL);
}

enum status begin_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks, struct open_run *run,
                      bool force, const struct placement_node *node)
{
    struct lane whole = whole_job(marks);
    struct new_run n = {.spec = spec, .marks = marks, .run = run, .is_forced = force, .lane = &whole};

    TRY(prepare(a, &n));
    if (run_needs_parents(spec, run) && !force) {
        const bool is_full = marks->waiting >= JOB_WAITING_MAX;
        return is_full ? begin_skipped(a, marks, run, REASON_QUEUE_FULL, NULL) : parent_wait_begin(a, marks, run);
    }

    TRY(pass_held_runs(a, &n));
    return needs_approval(spec, run, force) ? begin_asking(a, &n) : admit_run(a, &n, node);
}
