/* The next action for each open run, and the commands for it. */
#include <stddef.h>

#include "state/runs/claims.h"
#include "state/runs/recall.h"
#include "state/scheduler/nodes/late_order.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/sets/items.h"

/* --- lists --- */

void run_list_push(struct run_list *list, struct run *run)
{
    run->list = list;
    run->next = NULL;
    run->previous = list->tail;
    if (list->tail != NULL)
        list->tail->next = run;
    else
        list->head = run;
    list->tail = run;
    list->count++;
}

static bool is_newer(const struct run *run, const struct run *other)
{
    return id_compare(&run->execution, &other->execution) > 0;
}

/* Returns the newest run of the list that is older than `run`, or NULL. Most runs are newer than all others, or return
 * to the place that they have just left. */
static struct run *find_predecessor(const struct run_list *list, const struct run *run)
{
    struct run *behind_hint = list->hint != NULL ? list->hint->next : list->head;
    struct run *after = behind_hint != NULL && is_newer(behind_hint, run) ? list->hint : list->tail;
    while (after != NULL && is_newer(after, run))
        after = after->previous;
    return after;
}

void run_list_insert(struct run_list *list, struct run *run)
{
    struct run *after = find_predecessor(list, run);
    list->hint = run;
    if (after == list->tail) {
        run_list_push(list, run);
        return;
    }
    run->list = list;
    run->previous = after;
    run->next = after != NULL ? after->next : list->head;
    run->next->previous = run;
    *(after != NULL ? &after->next : &list->head) = run;
    list->count++;
}

void run_list_remove(struct run *run)
{
    struct run_list *list = run->list;
    if (list == NULL)
        return;
    *(run->previous != NULL ? &run->previous->next : &list->head) = run->next;
    *(run->next != NULL ? &run->next->previous : &list->tail) = run->previous;
    list->hint = run->previous;
    list->count--;
    run->list = NULL;
    run->next = run->previous = NULL;
}

bool run_is_under_way(const struct run *run)
{
    return run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING;
}

bool run_is_asked_for(const struct run *run)
{
    return run->trigger == TRIGGER_MANUAL || run->trigger == TRIGGER_REPLAY;
}

bool run_is_unclaimed(const struct run *run)
{
    return run->phase == PHASE_ASSIGNED && run->claim == CLAIM_NEEDED;
}

bool run_is_deferred(const struct run *run)
{
    return run->phase == PHASE_ASSIGNED && reason_is_deferred((enum reason)run->reason);
}

struct run *job_oldest_run(const struct job *job)
{
    return job->runs != NULL ? job->runs->share->oldest : NULL;
}

bool run_shares_turn(const struct run *run, int node)
{
    return node < 0 || !run->pinned || run->node < 0 || run->node == node;
}

/* The run happens elsewhere, and no node gets it. */
static bool run_is_reported(const struct run *run)
{
    return run->job != NULL && run->job->rules != NULL && run->job->rules->given.ping_grace_ms > 0;
}

static bool approval_can_time_out(const struct run *run)
{
    return run->phase == PHASE_APPROVAL && run->retry.key != 0;
}

/* It has started elsewhere, and its timeout is on. */
static bool awaits_report(const struct run *run)
{
    return run->phase == PHASE_RUNNING && run->node < 0 && run->retry.key != 0;
}

enum { START_EXPECTED_MS = 1500, START_LOOK_MS = 250 };

bool job_awaits_start(const struct scheduler *s, const struct job *job)
{
    if (job == NULL || job->runs == NULL)
        return false;

    /* Thousands of ready runs can follow the assigned ones. */
    uint32_t left = job->runs->share->assigned;
    for (const struct run *run = job->runs->share->turns; run != NULL && left > 0; run = run->turn_next) {
        if (run->phase != PHASE_ASSIGNED)
            continue;
        left--;

        const bool should_start =
            !run->pinned && !run->is_detached && !run_is_deferred(run) && !run->demand->head.is_on_hosts;
        if (should_start && s->wall_ms - run->assigned_ms > START_EXPECTED_MS)
            return true;
    }
    return false;
}

/* False: the run can get a node now. */
static bool waits_for_start(struct scheduler *s, struct run *run)
{
    bool is_awaited = run->job != NULL && (run->job->start_is_awaited || job_awaits_start(s, run->job));
    if (run->pinned || !is_awaited ||
        heap_set(&s->retries, &run->retry, s->wall_ms + s->now.stamp_ahead_ms + START_LOOK_MS) != STATUS_OK)
        return false;
    run->job->start_is_awaited = true;
    return true;
}

void runs_follow_start(struct scheduler *s, struct job *job)
{
    if (job == NULL || !job->start_is_awaited || job_awaits_start(s, job))
        return;
    job->start_is_awaited = false;
    for (struct run *run = job_oldest_run(job); run != NULL; run = run->job_previous) /* they wait in this order */
        if (run->phase == PHASE_READY && run->retry.position != 0)
            run_classify(s, run);
}

/* `queue`, `queue_all`: a run that waits for others of its job does so for no longer than the catch-up window.
 * A run of a set may wait for a thousand others. */
bool run_is_queued(const struct run *run)
{
    return run->phase == PHASE_WAITING && run->job != NULL && run->job->concurrency > CONCURRENCY_REPLACE &&
           !run->is_of_set;
}

/* `jitter`: a run that does not start with its due time. Retries are due by stamps, so this one is, too. */
bool run_is_delayed(struct scheduler *s, struct run *run)
{
    int64_t start_ms = run_start_ms(s, run);
    return start_ms > s->wall_ms + s->now.stamp_ahead_ms && heap_set(&s->retries, &run->retry, start_ms) == STATUS_OK;
}

/* The entry that deletes or disables a job ends only so many runs of its sets or items. The leader ends the others. */
static bool is_left_over(const struct run *run)
{
    return run->is_of_set && run->phase == PHASE_WAITING && (run->job == NULL || run->cancel != REASON_NONE);
}

/* Puts the run into the list for its phase; depends only on its current state. */
void run_classify(struct scheduler *s, struct run *run)
{
    enum reason reason;
    run_unlist(s, run);
    heap_remove(&s->retries, &run->retry);
    rollout_follow_pause(s, run);
    wait_watch(s, run);
    const bool is_idle = run->phase == PHASE_WAITING || run->phase == PHASE_APPROVAL || run_rests(s, run);
    if (run->phase == PHASE_ASSIGNED)
        sets_note_turn(run, false); /* so it moves to the front, for job_awaits_start */
    sets_note_turn(run, !is_idle || run->in_flight);
    if (run->in_flight)
        return;
    if (run->is_detached)
        detached_watch(s, run, false);
    else if (attempt_is_over(s, run, &reason) || run_is_stranded(s, run) || is_left_over(run))
        run_list_push(&s->orphans, run);
    else if (pause_recalls(s, run))
        run_list_push(&s->recalls, run);
    else if (run->phase == PHASE_READY && !run_is_delayed(s, run))
        run_enqueue(s, run);
    else if ((run->phase == PHASE_BACKOFF || awaits_report(run) || approval_can_time_out(run)) &&
             heap_set(&s->retries, &run->retry, run->retry.key) != STATUS_OK)
        s->again = true; /* no memory: the next change of the run tries again */
    if (run_is_queued(run))
        expiry_watch(s, run);
    if (run->phase == PHASE_WAITING && run->job != NULL)
        scheduler_attend(s, run->job);
}

void run_unlink(struct scheduler *s, struct run *run)
{
    run_unlist(s, run);
    heap_remove(&s->retries, &run->retry);
    node_vacate(s, run);
    if (run->on_full_disk)
        exempt_run_remove(s, run);
    sets_note_turn(run, false);
    if (run->job != NULL) {
        *(run->job_previous != NULL ? &run->job_previous->job_next : &run->job->runs) = run->job_next;
        *(run->job_next != NULL ? &run->job_next->job_previous : &run->share->oldest) = run->job_previous;
    }
}

/* --- closing attempts of ended sessions, and runs without their node --- */

static bool is_closing(const struct scheduler *s)
{
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++)
        if (s->flights[i].used && s->flights[i].type == COMMAND_CLOSE)
            return true;
    return false;
}

static void propose_closes(struct scheduler *s)
{
    while (s->orphans.head != NULL) {
        /* Thousands of runs can be left over. With one entry at a time, other jobs do not wait behind all of them. */
        const bool is_paced = is_left_over(s->orphans.head);
        if (is_paced && is_closing(s))
            return;

        const uint32_t most = is_paced ? ITEMS_PER_ENTRY : DECISIONS_PER_ENTRY_MAX;
        struct close_attempt items[DECISIONS_PER_ENTRY_MAX];
        uint32_t count = 0;
        struct flight *flight = flight_begin(s, COMMAND_CLOSE);
        if (flight == NULL)
            return;
        while (s->orphans.head != NULL && count < most) {
            struct run *run = s->orphans.head;
            enum reason reason = REASON_NODE_LOSS;
            if (!flight_add(flight, (union flight_item){.execution = run->execution}))
                break;
            if (run_is_reported(run))
                reason = REASON_NO_PING;
            if (run->phase == PHASE_APPROVAL)
                reason = REASON_APPROVAL_TIMEOUT;
            if (run->is_detached)
                reason = REASON_NOT_ATTACHED;
            if (is_left_over(run))
                reason = run->job == NULL ? REASON_JOB_DELETED : (enum reason)run->cancel;
            /* Sets the reason if the attempt is over; otherwise the run waits in vain. */
            (void)attempt_is_over(s, run, &reason);
            items[count++] = (struct close_attempt){.execution = run->execution,
                                                    .attempt = run->attempt,
                                                    .session = run_is_under_way(run) ? run->session : 0,
                                                    .reason = reason};
            run_list_remove(run);
            run->in_flight = true;
        }
        close_encode(items, count, &s->arena);
        flight_end(s, flight);
    }
}

/* --- assignments --- */

struct assigning {
    struct flight *flight;
    struct assignment items[DECISIONS_PER_ENTRY_MAX];
    uint32_t count;
    bool is_exempt; /* its only item may start on a full disk */
};

static void flush_assignments(struct scheduler *s, struct assigning *assigning)
{
    struct placement_node nodes[COMMAND_NODES_MAX];
    if (assigning->flight == NULL)
        return;
    nodes_encode(s, nodes);
    if (assigning->is_exempt) /* a full node has no session for other runs */
        nodes[assigning->items[0].node].session = s->nodes[assigning->items[0].node].session;
    assign_encode(nodes, s->node_count, assigning->items, assigning->count, &s->arena);
    flight_end(s, assigning->flight);
    s->commands[s->command_count - 1].ignores_full_disk = assigning->is_exempt;
    assigning->flight = NULL;
    assigning->count = 0;
}

/* False: no more commands can be started, or the run waits for a roll call. No other run may overtake it then. */
static bool assign(struct scheduler *s, struct assigning *assigning, struct run *run, int node)
{
    if (!run->is_detached && !roll_call_admits_run(s, run))
        return false;
    if (assigning->flight == NULL)
        assigning->flight = flight_begin(s, COMMAND_ASSIGN);
    if (assigning->flight == NULL || (!run->is_detached && locks_take(s, run) != STATUS_OK) ||
        !flight_add(assigning->flight, (union flight_item){.execution = run->execution}))
        return false;
    assigning->items[assigning->count++] =
        (struct assignment){.execution = run->execution, .attempt = run->attempt, .node = (uint8_t)node};
    flight_place(
        s, assigning->flight,
        &(struct place_request){
            .demand = run->demand, .serial = run->serial, .node = node, .is_catchup = run->trigger == TRIGGER_CATCHUP});
    if (!run->is_detached)
        turn_served(s, run);
    run_unlist(s, run);
    heap_remove(&s->retries, &run->retry);
    run->in_flight = true;
    if (assigning->count == DECISIONS_PER_ENTRY_MAX)
        flush_assignments(s, assigning);
    return true;
}

/* The run gets a command of its own, because a full disk refuses the assignments of all other runs. */
static void assign_exempt(struct scheduler *s, struct assigning *assigning)
{
    int node = -1;
    struct run *run = exempt_run_choose(s, &node);
    if (run == NULL)
        return;

    assigning->is_exempt = assign(s, assigning, run, node);
    if (assigning->is_exempt)
        assigning->flight->needs_claims = false; /* a full disk may refuse the claim */
    flush_assignments(s, assigning);
    assigning->is_exempt = false;
}

/* Until run_pass_turn. */
static void set_aside(struct scheduler *s, struct run *run)
{
    run_unlist(s, run);
    wait_watch(s, run);
}

/* False: it has left its queue. */
static bool is_ready(struct scheduler *s, struct run *run)
{
    if (run->phase == PHASE_WAITING && run_is_blocked(run))
        run_classify(s, run); /* its job has another active run again */
    else if (run->phase == PHASE_READY && waits_for_start(s, run))
        run_unlist(s, run);
    else if (run_awaits_turn(s, run))
        set_aside(s, run);
    else
        (void)pause_pass_holds(s, run); /* then it has left its queue */
    return run->is_in_turn;
}

/* Gives places in turn, to the teams that were served before the ticket `until`. If a run finds no node, those of
 * other jobs may go ahead. */
static bool assign_waiting(struct scheduler *s, struct assigning *assigning, bool catchup, int64_t until)
{
    struct run_queue *queue, *passed = NULL;
    enum reason reason;
    bool room = true;
    while (room && !pause_pass_ends_turn(s) && (queue = turns_first(s, catchup)) != NULL &&
           queue->demand->team->served < until) {
        struct run *run = queue->runs.head;
        if (!is_ready(s, run))
            continue;
        int node = node_choose_for(s, run, &reason);
        if (node < 0) /* they wait until a report or a node brings free capacity */
            turns_pass(s, queue, demand_waits_for(s, run->demand, catchup) != REASON_NONE, &passed);
        else if (!late_order_holds(s, run))
            room = assign(s, assigning, run, node);
    }
    turns_restore(s, passed);
    return room;
}

/* Runs that need locks, oldest first. They come before the other runs of their team, but not before other teams. */
static bool assign_gated(struct scheduler *s, struct assigning *assigning)
{
    int node = -1;
    s->gate_passes++;
    for (struct run *run = gate_next(s, s->gated.head, &node), *next; run != NULL; run = gate_next(s, next, &node)) {
        const uint64_t placements = s->placements;
        if (!assign_waiting(s, assigning, false, run->demand->team->served))
            return false;
        next = s->placements == placements ? run->next : run; /* otherwise its node may be full */
        if (next != run && !late_order_holds(s, run) && !assign(s, assigning, run, node))
            return false;
    }
    return true;
}

static void attend_detached(struct scheduler *s, struct assigning *assigning, struct run *run)
{
    heap_remove(&s->retries, &run->retry);
    if (detached_is_given_up(s, run)) {
        run_list_push(&s->orphans, run);
        s->again = true;
        return;
    }
    const int node = detached_choose_node(s, run);
    if (node < 0 || !assign(s, assigning, run, node))
        detached_watch(s, run, true);
}

/* Retries that are due by the stamp, which apply uses too, join the ready runs. Detached runs get a node. */
static void enqueue_retries(struct scheduler *s, struct assigning *assigning, int64_t now_ms)
{
    struct heap_node *top;
    while ((top = heap_peek(&s->retries)) != NULL && top->key - s->now.stamp_ahead_ms <= now_ms) {
        struct run *run = (struct run *)((char *)top - offsetof(struct run, retry));
        if (run->is_detached) {
            attend_detached(s, assigning, run);
            continue;
        }
        if (run_is_reported(run) || run->phase == PHASE_APPROVAL) {
            heap_remove(&s->retries, &run->retry);
            if (s->now.refuses_pings && run->phase != PHASE_APPROVAL)
                continue;                    /* scheduler_outage looks at it again */
            run_list_push(&s->orphans, run); /* nobody has reported or approved it in time */
            s->again = true;
            continue;
        }
        if (run->attempt == 0 && run_is_delayed(s, run))
            continue;                      /* a follower knew the stamps only roughly */
        if (run->phase == PHASE_WAITING) { /* attend_jobs looks at it */
            heap_remove(&s->retries, &run->retry);
            scheduler_attend(s, run->job);
            continue;
        }
        if (run->phase == PHASE_READY && waits_for_start(s, run))
            continue;
        heap_remove(&s->retries, &run->retry);
        if (run_rests(s, run)) {
            run_list_push(&run->share->due_retries, run);
            scheduler_attend(s, run->job);
            s->again = true;
        } else {
            run_enqueue(s, run);
        }
    }
}

/* --- runs that wait for other runs of their job --- */

/* Whether the run is pinned to the node; -1: whether it is not pinned. */
static bool is_of(const struct run *run, int node)
{
    return run->phase == PHASE_WAITING && (run->pinned ? run->node : -1) == node;
}

/* NULL also while an assignment of such a run is in flight, because the next run must not overtake it. */
static struct run *oldest_waiting(const struct job *job, int node, bool only_asked_for)
{
    struct run *oldest = NULL;
    for (struct run *run = job->runs; run != NULL; run = run->job_next) {
        if (!is_of(run, node) || run->is_held_by_round)
            continue;
        if (run->in_flight)
            return NULL;
        if (only_asked_for && !run_is_asked_for(run))
            continue;
        if (oldest == NULL || id_compare(&run->execution, &oldest->execution) < 0)
            oldest = run;
    }
    return oldest;
}

/* Policy `replace`: cancels active runs if another one waits. False: no more commands can be started. */
static bool cancel_replaced(struct scheduler *s, struct job *job, int node)
{
    struct cancel_run items[DECISIONS_PER_ENTRY_MAX];
    uint32_t count = 0;
    struct flight *flight = NULL;
    for (struct run *run = job->runs; run != NULL && count < DECISIONS_PER_ENTRY_MAX; run = run->job_next) {
        if (run->phase == PHASE_WAITING || run->in_flight || run->cancel != REASON_NONE ||
            !run_shares_turn(run, node) || run->keeps_turn) /* due times wait for it */
            continue;
        if (flight == NULL)
            flight = flight_begin(s, COMMAND_CANCEL);
        if (flight == NULL)
            return false;
        if (!flight_add(flight, (union flight_item){.execution = run->execution}))
            break;
        items[count++] = (struct cancel_run){.execution = run->execution, .reason = REASON_REPLACED};
        run->in_flight = true;
        run_unlist(s, run);
        heap_remove(&s->retries, &run->retry);
    }
    if (flight == NULL)
        return true;
    cancel_encode(items, count, &s->arena);
    flight_end(s, flight);
    return true;
}

/* A newer run of this job may wait for locks or a node already, from a leader whose clock was ahead. */
static void enqueue_waiting(struct scheduler *s, struct run *run, int at)
{
    for (struct run *other = run->job->runs; other != NULL; other = other->job_next)
        if (other->list != NULL && is_of(other, at))
            run_classify(s, other);
    run_enqueue(s, run);
}

static void advance_waiting(struct scheduler *s, struct job *job, int at)
{
    struct run *run = oldest_waiting(job, at, false), *asked_for;
    if (run != NULL && run_is_paused(s, run) && (asked_for = oldest_waiting(job, at, true)) != NULL)
        run = asked_for;
    if (run == NULL || run->list != NULL) /* it waits for locks or a node */
        return;
    if (!run_is_paused(s, run) && !run_is_delayed(s, run)) {
        enqueue_waiting(s, run, at);
        return;
    }
    if (run->expiry.position == 0)
        expiry_watch(s, run);
    scheduler_attend(s, job); /* the next change checks the job again */
}

/* Whether the runs that have their turn take all places of the lane. */
static bool is_busy(const struct job *job, int node)
{
    const uint32_t places = job->deleted ? 1 : job->places;
    if (node < 0)
        return job->active - job->waiting >= places;
    uint32_t taken = 0;
    for (const struct run *run = job->runs; run != NULL && taken < places; run = run->job_next)
        taken += run->phase != PHASE_WAITING && run->phase != PHASE_APPROVAL && run_shares_turn(run, node);
    return taken >= places;
}

/* As is_busy, but runs that excluded hours hold take no place. */
static bool is_busy_without_held(const struct job *job, int node)
{
    uint32_t taken = 0;
    for (const struct run *run = job->runs; run != NULL && taken < job->places; run = run->job_next) {
        const bool has_turn = run->phase != PHASE_WAITING && run->phase != PHASE_APPROVAL;
        taken += has_turn && run_shares_turn(run, node) && !run_is_held_by_hours(run);
    }
    return taken >= job->places;
}

bool run_is_blocked(const struct run *run)
{
    const struct job *job = run->job;
    const int node = run->pinned ? run->node : -1;
    if (run->is_held_by_round)
        return true;
    if (job == NULL || !is_busy(job, node))
        return false;
    if (run->share->resting > 0 && sets_decide_turns(job))
        return false; /* sets_attend has counted the places without these runs */

    const bool has_sets = job->rules != NULL && !job->deleted && job_runs_sets(&job->rules->given);
    const bool may_pass_held = has_sets && run_is_asked_for(run) && job_rules_have_calendars(&job->rules->given);
    return !may_pass_held || is_busy_without_held(job, node);
}

static bool has_replacement(const struct job *job, int node)
{
    for (const struct run *run = job->runs; run != NULL; run = run->job_next)
        if (is_of(run, node) && !run->keeps_turn)
            return true;
    return false;
}

/* False: no more commands can be started. */
static bool attend(struct scheduler *s, struct job *job, int node)
{
    if (is_busy(job, node))
        return job->concurrency != CONCURRENCY_REPLACE || !has_replacement(job, node) || cancel_replaced(s, job, node);
    advance_waiting(s, job, node);
    return true;
}

/* Runs that are pinned to a node only wait for those on that node. */
static void attend_each_node(struct scheduler *s, struct job *job)
{
    uint32_t nodes = 0; /* nodes with waiting runs */
    bool done = true, elsewhere = false;
    for (const struct run *run = job->runs; run != NULL; run = run->job_next) {
        bool waits = run->phase == PHASE_WAITING;
        if (waits && run->pinned && run->node >= 0)
            nodes |= 1U << run->node;
        else
            elsewhere |= waits;
    }
    if (elsewhere)
        done = attend(s, job, -1);
    for (int i = 0; i < (int)s->node_count && done; i++)
        if ((nodes & 1U << i) != 0)
            done = attend(s, job, i);
    if (!done)
        scheduler_attend(s, job);
}

static void attend_jobs(struct scheduler *s)
{
    struct job *job = s->attention;
    s->attention = NULL;
    for (struct job *next; job != NULL; job = next) {
        next = job->attention_next;
        job->in_attention = false;
        job->attention_next = NULL;
        sets_attend_retries(s, job);
        if (job->waiting == 0 || job->in_flight)
            continue;
        if (sets_decide_turns(job))
            sets_attend(s, job);
        else
            attend_each_node(s, job);
    }
}

void runs_propose(struct scheduler *s, int64_t now_ms)
{
    struct assigning assigning; /* most turns use none of its items, so they are not cleared */
    assigning.flight = NULL;
    assigning.count = 0;
    assigning.is_exempt = false;
    pause_pass_continue(s);
    propose_closes(s);
    pause_propose_recalls(s);
    if (!runs_follow_teams(s))
        return;

    /* A node that returns must not get a run that has waited for it beyond its window. */
    const bool has_unreviewed_nodes = s->waits.nodes_hash == 0 && s->node_count > 1;
    if (s->waits.has_absent_node || has_unreviewed_nodes)
        expiries_propose(s, now_ms);

    enqueue_retries(s, &assigning, now_ms);
    flush_assignments(s, &assigning); /* attend_jobs begins other commands */
    const bool has_reviewed_late_runs = late_order_review(s);
    attend_jobs(s);
    if (s->exempt_runs != NULL)
        assign_exempt(s, &assigning);
    if (assign_gated(s, &assigning) && assign_waiting(s, &assigning, false, INT64_MAX))
        (void)assign_waiting(s, &assigning, true, INT64_MAX); /* nothing follows, so the result does not matter */
    flush_assignments(s, &assigning);
    if (has_reviewed_late_runs)
        late_order_propose_reasons(s);
    team_waits_propose(s);
    waits_propose(s);
    expiries_propose(s, now_ms);
}
