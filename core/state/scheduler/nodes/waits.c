/* Runs that wait for a node that is down or drained. placement.c keeps them waiting. This file writes the wait into
 * their rows, wakes the leader at its end, and finds the waits that have no end.
 *
 * A run is reviewed when it changes, and all runs when a node changes or a wait ends. While all nodes take runs,
 * nothing is reviewed. */
#include <stdio.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "lib/base/time_order.h"
#include "state/homes/failover.h"
#include "state/homes/staying.h"
#include "state/scheduler/scheduler_internal.h"

enum { REVIEWS_PER_TURN = 4096 };

/* --- the wait of one run --- */

static bool has_present_node(const struct scheduler *s, struct demand *demand, bool may_be_drained)
{
    const uint32_t nodes = demand_nodes(s, demand);
    for (uint32_t i = 0; i < s->node_count; i++) {
        const bool is_present = !node_is_absent(&s->nodes[i]) && (may_be_drained || !s->nodes[i].is_drained);
        if ((nodes & 1U << i) != 0 && is_present)
            return true;
    }
    return false;
}

/* When a run of `placement: all` stops waiting for its absent or drained node; INT64_MAX: never. */
static int64_t left_out_ms(const struct scheduler *s, const struct run *run)
{
    const struct node *node = &s->nodes[run->node];
    const int64_t end_ms = run->job != NULL ? absence_wait_end_ms(s, node, &run->demand->head) : 0;
    if (end_ms != 0 && !has_present_node(s, run->job->demand, false))
        return INT64_MAX; /* otherwise no node would do the work */
    if (node_is_absent(node))
        return end_ms;

    /* A drain drops no work that the node had before. */
    const bool is_new_work = run->attempt == 0 && trigger_is_automatic((enum run_trigger)run->trigger);
    const bool came_in_drain = node->is_drained && id_time_ms(&run->execution) > node->absence.drained_ms;
    if (!run->demand->head.needs_fit_node)
        return INT64_MAX;
    return is_new_work && came_in_drain ? end_ms : INT64_MAX;
}

bool run_is_left_out(const struct scheduler *s, const struct run *run)
{
    const struct node *node = &s->nodes[run->node];
    const bool is_only_drained = node->is_drained && !node_is_absent(node) && s->leading;
    if (node->health != NODE_LOST && !is_only_drained)
        return false;
    return left_out_ms(s, run) <= s->wall_ms;
}

static int64_t wait_end_ms(const struct scheduler *s, const struct run *run, const struct node *node, bool can_move)
{
    const bool has_own_node = run->pinned && run->node >= 0;
    if (!has_own_node && !can_move)
        return 0;

    const int64_t end_ms = has_own_node ? left_out_ms(s, run) : absence_wait_end_ms(s, node, &run->demand->head);
    if (end_ms == INT64_MAX)
        return 0;

    /* Even without a wait, a stopped node has its lease to return. */
    const bool awaits_lease = has_own_node ? node_is_absent(node) : node->capacity == 0 && !node->is_drained;
    return awaits_lease ? later(end_ms, node->absence.since_ms + node->lease_ms + node->lease_ms / 10) : end_ms;
}

struct node_wait run_find_wait(const struct scheduler *s, const struct run *run)
{
    const struct node_wait none = {.name = "", .node = -1, .why = ""};
    const struct demand_head *head = &run->demand->head;
    const bool needs_node = !run_is_under_way(run) && run->phase != PHASE_APPROVAL && !head->is_on_hosts;
    if (!needs_node || !head->may_await_node)
        return none;

    const char *why_lost = NULL;
    const char *lost_home = demand_find_lost_home(s, run->demand, &why_lost);
    if (lost_home != NULL)
        return (struct node_wait){.name = lost_home, .node = -1, .why = why_lost};

    bool can_move = false;
    struct node_wait wait = {.node = node_find_awaited(s, run, &can_move), .why = ABSENT_DOWN};
    if (wait.node < 0)
        return none;

    const struct node *node = &s->nodes[wait.node];
    wait.name = node->name;
    if (node->is_drained && head->home_source != HOME_OF_PIPELINE)
        wait.why = ABSENT_DRAINED;
    else if (node_is_unready(node))
        wait.why = ABSENT_UNREADY;
    wait.until_ms = wait_end_ms(s, run, node, can_move);
    return wait;
}

/* --- waits without an end --- */

/* Returns the time at which the wait is reported, or INT64_MAX for never. If all nodes of a job are down, holds.c
 * reports that also without a run. */
static int64_t problem_ms(const struct scheduler *s, const struct run *run, struct node_wait wait)
{
    const bool is_endless = wait.name[0] != '\0' && wait.until_ms == 0 && run->job != NULL;
    if (!is_endless)
        return INT64_MAX;
    if (wait.node < 0)
        return s->wall_ms; /* its home is lost, so waiting changes nothing */

    /* The person sees that it waits. But the run of a job that stays may wait for days, and keep due times away. */
    if (run->trigger == TRIGGER_MANUAL && !run->demand->stays)
        return INT64_MAX;
    if (run->job->enabled && !has_present_node(s, run->job->demand, true))
        return INT64_MAX;
    return absence_begin_ms(s, &s->nodes[wait.node], &run->demand->head) + scheduler_wait_ms(s, HOLD_AFTER_MS);
}

/* The leader does not know the names of jobs, so the commands for a job come from node/views/home_advice.c. */
static void describe_wait_at_home(struct node_wait wait, char why[ERROR_TEXT_SIZE])
{
    const char *state = "is unavailable; bring that machine back";
    if (strcmp(wait.why, ABSENT_DRAINED) == 0)
        state = "is drained; end the drain";
    else if (strcmp(wait.why, ABSENT_REMOVED) == 0)
        state = "is not in the cluster; unless its replacement is about to join, give the job a new home";
    else if (strcmp(wait.why, ABSENT_NO_EXECUTOR) == 0)
        state = "lacks its executor or the node_tags of its team; add them there, or give the job a new home";
    (void)snprintf(why, ERROR_TEXT_SIZE, "it stays on %s, which %s", wait.name, state);
}

static void describe_wait(const struct run *run, struct node_wait wait, char why[ERROR_TEXT_SIZE])
{
    if (run->demand->stays)
        describe_wait_at_home(wait, why);
    else if (strcmp(wait.why, ABSENT_DRAINED) == 0)
        (void)snprintf(why, ERROR_TEXT_SIZE,
                       "no other node can start it, and %s is drained; run: chronosctl node drain %s --undo", wait.name,
                       wait.name);
    else
        (void)snprintf(why, ERROR_TEXT_SIZE,
                       "no other node can start it, and %s is unavailable; see: chronosctl cluster status", wait.name);
}

/* Reports a lost home before the next due time. Steps and calls do not need the job's own home. */
static bool has_lost_home(const struct scheduler *s, const struct job *job, char why[ERROR_TEXT_SIZE])
{
    const bool has_hook = job->rules != NULL && job->rules->given.has_hook != 0;
    const bool needs_home = job->enabled && !job->demand->head.follows_parent && !has_hook;
    struct node_wait wait = {.node = -1};
    if (needs_home)
        wait.name = demand_find_lost_home(s, job->demand, &wait.why);
    if (wait.name == NULL)
        return false;

    describe_wait_at_home(wait, why);
    return true;
}

/* A lost home is no absent node, because the cluster may have forgotten it. */
static bool may_wait_for_node(const struct scheduler *s, const struct run *run)
{
    const char *ignored;
    return s->waits.has_absent_node || demand_find_lost_home(s, run->demand, &ignored) != NULL;
}

bool job_waits_in_vain(const struct scheduler *s, const struct job *job, bool is_held, char why[ERROR_TEXT_SIZE])
{
    const bool may_wait = s->waits.has_absent_node || job->demand->head.stay_rule != STAYS_NOT;
    if (!may_wait)
        return false;
    if (has_lost_home(s, job, why))
        return true;

    for (const struct run *run = job->runs; run != NULL; run = run->job_next) {
        if (run->list == &s->paused || !may_wait_for_node(s, run))
            continue;

        const struct node_wait wait = run_find_wait(s, run);
        const int64_t at_ms = problem_ms(s, run, wait);
        /* A new leader may count the absence anew, which is no recovery. */
        if (at_ms <= s->wall_ms || (is_held && at_ms != INT64_MAX)) {
            describe_wait(run, wait, why);
            return true;
        }
    }
    return false;
}

/* --- reviews --- */

static uint64_t hash_wait(const char *node, const char *why, int64_t until_ms)
{
    if (node[0] == '\0')
        return 0;
    return hash64(hash64((uint64_t)until_ms, node, strlen(node)), why, strlen(why)) | 1;
}

void wait_follow_row(struct run *run, const struct open_run *row)
{
    struct node_pair absent = {NULL, NULL};
    const bool waits = node_pairs_next(row->extras.wait.node, &absent);
    run->told_wait = waits ? hash_wait(absent.node, absent.text, row->extras.wait.until_ms) : 0;
    run->takes_turns = row->extras.wait.takes_turns != 0;
}

void wait_watch(struct scheduler *s, struct run *run)
{
    struct waits *waits = &s->waits;
    if (!s->leading || run_is_under_way(run) || run->is_to_review)
        return;
    if (run->told_wait == 0 && !may_wait_for_node(s, run))
        return;

    const bool has_memory = ARRAY_RESERVE(&waits->to_review, &waits->review_capacity, waits->review_count + 1);
    assert(has_memory); /* as must_have */
    waits->to_review[waits->review_count++] = run->execution;
    run->is_to_review = true;
}

void wait_clear_in_flight(struct scheduler *s, const struct id *execution)
{
    struct run *run = scheduler_find_run(s, execution);
    if (run == NULL)
        return;
    run->is_being_told = false;
    wait_watch(s, run); /* the command may have been lost */
}

static void follow_nodes(struct scheduler *s)
{
    uint64_t hash = s->nodes_version;
    s->waits.has_absent_node = false;
    for (uint32_t i = 0; i < s->node_count; i++) {
        const struct node *node = &s->nodes[i];
        const bool is_present = node->absence.since_ms == 0 && !node->is_drained && !node_is_leaving(node);
        if (node->health == NODE_FREE || is_present)
            continue;

        const int64_t facts[] = {i,
                                 node->absence.since_ms,
                                 node->absence.drained_ms,
                                 node->health,
                                 node_is_down(node),
                                 node_is_leaving(node)};
        hash = hash64(hash, facts, sizeof facts);
        s->waits.has_absent_node |= node->is_drained || node_is_absent(node);
    }
    if (hash == s->waits.nodes_hash && s->wall_ms < s->waits.review_ms)
        return;

    s->waits.nodes_hash = hash;
    s->waits.review_ms = INT64_MAX;
    uint32_t cursor = 0;
    for (struct run *run = map_next(&s->runs, &cursor); run != NULL; run = map_next(&s->runs, &cursor))
        wait_watch(s, run);
}

static void review_at(struct scheduler *s, int64_t at_ms)
{
    if (at_ms > s->wall_ms)
        s->waits.review_ms = earlier(s->waits.review_ms, at_ms);
}

/* NONE: not worth an entry, because the run starts soon, or because a new leader has not heard from the node yet. */
static enum reason reason_after_wait(const struct scheduler *s, const struct run *run)
{
    enum reason obstacle = REASON_NONE;
    (void)node_choose_for(s, run, &obstacle);
    const bool is_in_doubt =
        obstacle == REASON_NODE_ABSENT || (obstacle == REASON_NO_NODE && demand_has_node(s, run->demand));
    if (is_in_doubt)
        return REASON_NONE;
    if (run->is_in_turn)
        return obstacle;
    if (run->list == &s->paused)
        return REASON_PAUSED;
    if (run->list == &s->late.held)
        return REASON_LATE_ORDER;
    return job_needs_locks(run->job) ? REASON_LOCK : REASON_WAITING;
}

/* True: the run's row needs *ret. */
static bool review(struct scheduler *s, struct run *run, struct awaited_node *ret)
{
    if (run->in_flight || run->list == &s->orphans)
        return false;
    if (run_is_stranded(s, run)) {
        run_classify(s, run);
        s->again = true;
        return false;
    }

    const struct node_wait wait = run_find_wait(s, run);
    const int64_t problem_at_ms = problem_ms(s, run, wait);
    review_at(s, wait.until_ms);
    review_at(s, problem_at_ms);
    if (problem_at_ms <= s->wall_ms)
        watched_look_at(s, must_have(watched_need(s, run->serial)), INT64_MIN);

    *ret = (struct awaited_node){run->execution, wait.name, wait.why, wait.until_ms};
    const bool is_at_front = run->is_in_turn || run->list == &s->gated || run->told_wait != 0;
    const bool is_outdated = is_at_front && hash_wait(ret->node, ret->why, ret->until_ms) != run->told_wait;
    if (!is_outdated || run->is_being_told)
        return false;
    if (wait.name[0] == '\0')
        ret->why = reason_name(reason_after_wait(s, run));
    return ret->why[0] != '\0';
}

/* The runs are not marked as in flight: the command changes only their words, and they keep their turn. */
static void tell(struct scheduler *s, const struct awaited_node *items, uint32_t count)
{
    struct flight *flight = flight_begin(s, COMMAND_AWAIT_NODE);
    for (uint32_t i = 0; i < count; i++)
        scheduler_find_run(s, &items[i].execution)->is_being_told =
            flight_add(flight, (union flight_item){.execution = items[i].execution});
    await_node_encode(items, count, &s->arena);
    flight_end(s, flight);
}

void waits_propose(struct scheduler *s)
{
    follow_nodes(s);

    struct awaited_node items[DECISIONS_PER_ENTRY_MAX];
    uint32_t count = 0;
    const int most = flight_can_begin(s) ? REVIEWS_PER_TURN : 0;
    for (int i = 0; i < most && s->waits.review_count > 0 && count < DECISIONS_PER_ENTRY_MAX; i++) {
        struct run *run = scheduler_find_run(s, &s->waits.to_review[--s->waits.review_count]);
        if (run == NULL)
            continue;
        count += review(s, run, &items[count]);
        run->is_to_review = false;
    }

    if (count > 0)
        tell(s, items, count);
    s->again |= s->waits.review_count > 0;
}

/* --- due times that have waited start in turn, also under `concurrency: allow` --- */

static bool takes_turns_with(const struct run *run, const struct run *other)
{
    const bool is_rival = other != run && other->takes_turns;
    return is_rival && run_shares_turn(other, run->pinned ? run->node : -1);
}

bool run_awaits_turn(const struct scheduler *s, const struct run *run)
{
    if (!run->takes_turns || run->job == NULL || run->phase == PHASE_BACKOFF)
        return false;
    for (const struct run *other = run->job->runs; other != NULL; other = other->job_next) {
        const bool has_turn = other->in_flight || run_is_under_way(other);
        const bool is_backlog = s->wall_ms - earlier(run->scheduled_ms, other->scheduled_ms) > BACKLOG_LATE_MS;
        const bool is_in_the_way = has_turn && is_backlog;
        if (is_in_the_way && takes_turns_with(run, other))
            return true;
    }
    return false;
}

void run_pass_turn(struct scheduler *s, const struct run *run)
{
    if (!run->takes_turns || run->job == NULL)
        return;
    for (struct run *other = job_oldest_run(run->job); other != NULL; other = other->job_previous) {
        const bool is_set_aside = other->phase == PHASE_READY && other->list == NULL && !other->in_flight;
        if (is_set_aside && takes_turns_with(run, other)) {
            run_classify(s, other);
            return;
        }
    }
}
