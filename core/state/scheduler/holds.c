/* Jobs that the leader can't schedule or place, whose executor cannot go on, or whose steps queue up. It writes the
 * reason to the state, so that all nodes show the same health and notifiers report it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/ext/detach.h>

#include "lib/base/codec.h"
#include "lib/base/messages/released.h"
#include "state/homes/failover.h"
#include "state/problems/problems.h"
#include "state/scheduler/hosts_internal.h"
#include "state/scheduler/nodes/connection_waits.h"

enum { JOBS_PER_TURN = 4096 };
enum { WORK_PER_TURN = 512 * 1024 }; /* about the bytes of patterns and tags that are compared */

bool holds_have_budget(const struct scheduler *s)
{
    return s->holds.work < WORK_PER_TURN;
}

uint64_t hold_hash(const char *why)
{
    return why[0] == '\0' ? 0 : hash64(0, why, strlen(why)) | 1;
}

/* --- runs whose executor cannot go on, or that a parent blocks --- */

struct stuck_run {
    struct id execution;
    char why[ERROR_TEXT_SIZE];
};

void hold_follow_run(struct scheduler *s, const struct run *run, const struct open_run *open)
{
    const char *why = open != NULL ? texts_next(open->extras.attachment.waiting_for, NULL) : NULL;
    const bool is_blocked = why != NULL && open->extras.parent_wait == PARENT_WAIT_BLOCKED;
    const bool is_stuck =
        is_blocked || (why != NULL && strncmp(why, CHRONOS_WAITS_STUCK, strlen(CHRONOS_WAITS_STUCK)) == 0);
    struct stuck_run *stuck = map_remove(&s->stuck, &run->execution, sizeof run->execution);
    if (run->job != NULL && (is_stuck || stuck != NULL))
        watched_look_at(s, must_have(watched_need(s, run->serial)), INT64_MIN);
    free(stuck);
    if (!is_stuck)
        return;
    stuck = must_have(malloc(sizeof *stuck));
    stuck->execution = run->execution;
    (void)snprintf(stuck->why, sizeof stuck->why, "%s", why);
    must_be(map_put(&s->stuck, &stuck->execution, sizeof stuck->execution, stuck, NULL));
}

void holds_deinit(struct scheduler *s)
{
    struct stuck_run *stuck;
    for (uint32_t cursor = 0; (stuck = map_next(&s->stuck, &cursor)) != NULL;)
        free(stuck);
    map_deinit(&s->stuck);
}

static bool has_stuck_run(const struct scheduler *s, const struct job *job, char why[ERROR_TEXT_SIZE])
{
    const struct stuck_run *stuck = NULL;
    for (const struct run *run = job->runs; s->stuck.count > 0 && run != NULL && stuck == NULL; run = run->job_next)
        stuck = map_get(&s->stuck, &run->execution, sizeof run->execution);
    if (stuck != NULL)
        memcpy(why, stuck->why, ERROR_TEXT_SIZE);
    return stuck != NULL;
}

static bool is_blocked_by_parent(const struct job *job)
{
    for (const struct run *run = job->runs; run != NULL; run = run->job_next)
        if (run->is_blocked_by_parent)
            return true;
    return false;
}

/* --- steps that queue up --- */

/* Whether so many steps wait for the job, or for one of its nodes. Only apply knows where runs on all hosts wait, so
 * each of those counts but one. Apply counts the steps of a set, because those of other sets are no problem. */
static bool has_queue(const struct job *job, int length)
{
    int waiting[COMMAND_NODES_MAX + 1] = {0}, on_hosts = 0;
    const bool is_on_all_hosts = job->rules != NULL && job->rules->given.on_all_hosts;
    for (const struct run *run = job->runs; run != NULL; run = run->job_next) {
        if (run->is_queued_step && run->is_of_set && run->phase == PHASE_WAITING)
            return true;
        int *count = &waiting[run->pinned ? run->node + 1 : 0];
        *count += run->is_queued_step && run->phase == PHASE_WAITING;
        on_hosts += is_on_all_hosts && run->is_queued_step;
        if (*count >= length || on_hosts > length)
            return true;
    }
    return false;
}

/* The condition ends at half of the limit, so that a queue near the limit sends one message. */
static bool has_long_queue(const struct scheduler *s, const struct job *job)
{
    const struct watched *watched = watched_find(s, job->serial);
    const bool had_one = watched != NULL && watched->hold == hold_hash(STEPS_QUEUE_UP);
    return job->runs != NULL && has_queue(job, had_one ? STEPS_WAITING_MAX / 2 : STEPS_WAITING_MAX);
}

void hold_follow_step(struct scheduler *s, const struct run *run)
{
    struct watched *watched = watched_find(s, run->serial);
    if (watched == NULL && run->job != NULL && has_queue(run->job, STEPS_WAITING_MAX))
        watched = must_have(watched_need(s, run->serial));
    watched_look_at(s, watched, INT64_MIN);
}

/* --- one job --- */

/* A new leader does not know for how long a node was lost, so a held job stays held until one of its nodes answers. */
static uint32_t usable_nodes(const struct scheduler *s, bool is_held)
{
    return is_held ? s->holds.answering : s->holds.known & ~s->holds.long_lost;
}

/* The leader awaits the result of a bound attempt until its timeout, which may be a year away. */
static bool has_cut_off_attempt(const struct scheduler *s, const struct job *job, bool is_held,
                                char why[ERROR_TEXT_SIZE])
{
    const uint32_t absent = s->holds.known & ~usable_nodes(s, is_held);
    for (const struct run *run = job->runs; run != NULL && absent != 0; run = run->job_next) {
        const bool has_short_wait = run->pinned && run->demand->head.patience != PATIENCE_ENDLESS;
        const bool is_awaited = run->is_bound && run_is_under_way(run) && !has_short_wait;
        if (!is_awaited || run->node < 0 || (absent & 1U << run->node) == 0)
            continue;

        (void)snprintf(why, ERROR_TEXT_SIZE,
                       "its run on %s has no result, because that node is unavailable, and the command may still be "
                       "running; bring that machine back, or cancel the run",
                       s->nodes[run->node].name);
        return true;
    }
    return false;
}

static bool lacks_node(const struct scheduler *s, const struct job *job, uint32_t with_keys, bool is_held,
                       char why[ERROR_TEXT_SIZE])
{
    const uint32_t fitting = with_keys != 0 ? with_keys : demand_nodes(s, job->demand);
    if ((fitting & usable_nodes(s, is_held)) != 0 || (s->holds.known == 0 && !is_held))
        return false;

    const bool named_node_is_unfit = fitting == 0 && demand_names_node(job->demand);
    const struct node *node = named_node_is_unfit ? demand_find_node_without_executor(s, job->demand) : NULL;
    if (node != NULL) {
        (void)snprintf(why, ERROR_TEXT_SIZE,
                       "its node %s lacks the executor \"%s\"; enable or repair that executor there", node->name,
                       demand_executor(job->demand));
        return true;
    }

    int size = snprintf(why, ERROR_TEXT_SIZE, "%s has %s", fitting != 0 ? "no running node" : "no node",
                        fitting != demand_nodes(s, job->demand) ? "the keys of its secrets and " : "");
    demand_describe(job->demand, why + size, ERROR_TEXT_SIZE - (size_t)size);
    return true;
}

static void find_left_out_node(const struct scheduler *s, const struct job *job, char why[ERROR_TEXT_SIZE])
{
    const bool needs_each_node = demand_is_for_all(job->demand) && !job->is_trial;
    if (!needs_each_node)
        return;

    const struct node *node = demand_find_node_without_executor(s, job->demand);
    if (node != NULL)
        (void)snprintf(
            why, ERROR_TEXT_SIZE,
            "it never runs on node %s, which lacks the executor \"%s\"; enable that executor there, or select the other nodes by a tag",
            node->name, demand_executor(job->demand));
}

/* "": the job can run. False: that is not known yet. */
static bool find_obstacle(struct scheduler *s, struct job *job, bool is_held, char why[ERROR_TEXT_SIZE])
{
    const struct job_rules *rules = job->rules != NULL ? &job->rules->given : NULL;
    why[0] = '\0';
    if (job->schedule == NULL) {
        (void)snprintf(why, ERROR_TEXT_SIZE, "%s", scheduler_job_held(s, job->serial));
        return true;
    }
    const bool is_adopted = rules != NULL && rules->cron_entry.size > 0;
    if (job->awaits_handover && (is_held || handover_is_late(s, is_adopted))) {
        (void)snprintf(why, ERROR_TEXT_SIZE, "handover: %s",
                       is_adopted
                           ? "not all hosts have marked the line; repeat chronosctl cron adopt, or release those hosts"
                           : "the hosts that had the job still run it, or have not answered");
        return true;
    }
    if (has_stuck_run(s, job, why))
        return true;
    if (rules != NULL && (rules->ping_grace_ms > 0 || rules->watched))
        return true;                /* it runs elsewhere */
    (void)job_follow_teams(s, job); /* the demand is current either way */
    const uint32_t with_keys = nodes_with_keys(s, job, job->demand);
    if (rules != NULL && rules->variables.size > 0 && s->config.lacks_key != NULL && with_keys == 0 &&
        s->config.lacks_key(s->config.key_arg, NULL, rules->variables, why))
        return true;
    if (rules != NULL && rules->hosts.size > 0)
        return hosts_find_hold(s, job->rules, is_held, why);
    if (has_cut_off_attempt(s, job, is_held, why) || job_waits_in_vain(s, job, is_held, why))
        return true;
    if (!lacks_node(s, job, with_keys, is_held, why))
        find_left_out_node(s, job, why);
    return true;
}

static bool find_hold(struct scheduler *s, struct job *job, bool is_held, char why[ERROR_TEXT_SIZE])
{
    if (!find_obstacle(s, job, is_held, why))
        return false;
    if (why[0] == '\0' && has_long_queue(s, job))
        (void)snprintf(why, ERROR_TEXT_SIZE, "%s", STEPS_QUEUE_UP);
    if (why[0] == '\0')
        (void)connection_wait_find_hold(s, job, why); /* `why` has the result */
    return true;
}

void hold_watch(struct scheduler *s, struct job *job)
{
    char why[ERROR_TEXT_SIZE];
    struct watched *watched = watched_find(s, job->serial);
    if (watched == NULL && s->leading && job->enabled && (!find_hold(s, job, false, why) || why[0] != '\0'))
        watched = watched_need(s, job->serial);
    watched_look_at(s, watched, INT64_MIN);
}

bool hold_look(struct scheduler *s, struct watched *watched, struct holding *holding)
{
    struct job *job = scheduler_job(s, watched->serial);
    struct hold *hold = &holding->items[holding->count];
    watched->is_undecided = false;
    if (job == NULL)
        return false;
    const bool awaits_last_run =
        job->disabled_itself && (is_blocked_by_parent(job) || job_waits_in_vain(s, job, false, hold->why) ||
                                 connection_wait_find_hold(s, job, hold->why));
    const bool may_be_held = job->enabled || watched->hold != 0 || awaits_last_run;
    if (!may_be_held)
        return false;
    hold->why[0] = '\0';
    if (job->enabled || job->disabled_itself)
        watched->is_undecided = !find_hold(s, job, watched->hold != 0, hold->why);
    if (watched->is_undecided || hold_hash(hold->why) == watched->hold)
        return false;
    hold->serial = job->serial;
    holding->jobs[holding->count++] = watched;
    return true;
}

void holds_propose(struct scheduler *s, const struct holding *holding)
{
    struct flight *flight = watched_flight(s, COMMAND_HOLD, holding->jobs, holding->count);
    if (flight == NULL)
        return;
    hold_encode(holding->items, holding->count, &s->arena);
    flight_end(s, flight);
}

/* --- changes that concern all jobs --- */

static struct holds survey_nodes(struct scheduler *s, int64_t now_ms)
{
    struct holds holds = {.nodes_version = s->nodes_version, .next_ms = INT64_MAX};
    for (uint32_t i = 0; i < s->node_count; i++) {
        struct node *node = &s->nodes[i];
        holds.known |= (uint32_t)(node->health != NODE_FREE) << i;
        holds.answering |= (uint32_t)(node->health == NODE_PLACEABLE) << i;
        if (node->health != NODE_LOST) {
            node->lost_ms = 0;
            continue;
        }
        if (node->lost_ms == 0 || node->lost_ms > now_ms)
            node->lost_ms = now_ms;
        int64_t due_ms = node->lost_ms + scheduler_wait_ms(s, HOLD_AFTER_MS);
        holds.long_lost |= (uint32_t)(due_ms <= now_ms) << i;
        holds.next_ms = due_ms > now_ms && due_ms < holds.next_ms ? due_ms : holds.next_ms;
    }
    return holds;
}

/* Whether a change of a host can hold or release the job, or change which of its messages are muted. */
static bool depends_on_hosts(const struct job *job)
{
    if (job->awaits_handover)
        return true;
    return job->rules != NULL && (job->rules->given.hosts.size > 0 || job->rules->given.watched);
}

/* Looks again at the problems that belong to no job, such as that of lost hosts. */
static void review_problems_without_job(struct scheduler *s)
{
    struct watched *watched;
    for (uint32_t cursor = 0; (watched = map_next(&s->watched, &cursor)) != NULL;)
        if (!problem_serial_is_job(watched->serial))
            watched_look_at(s, watched, INT64_MIN);
}

static void scan_jobs(struct scheduler *s)
{
    struct job *job = NULL;
    int left = s->teams.count > 0 ? TEAM_LOOKUPS_PER_TURN : JOBS_PER_TURN;
    for (int i = 0; i < JOBS_PER_TURN && left > 0 && holds_have_budget(s); i++) {
        job = job_table_next(&s->jobs, &s->holds.cursor);
        if (job == NULL)
            break;
        if (s->fleet->owns_scan && !depends_on_hosts(job))
            continue;

        hold_watch(s, job);
        left--;
    }
    s->holds.is_scanning = job != NULL;
    s->again |= s->holds.is_scanning;
}

void holds_follow_nodes(struct scheduler *s, int64_t now_ms)
{
    const struct holds before = s->holds;
    s->holds = survey_nodes(s, now_ms);
    bool is_new = s->holds.nodes_version != before.nodes_version || s->holds.long_lost != before.long_lost;
    const bool begins_scan = is_new || s->fleet->needs_scan;
    s->holds.cursor = begins_scan ? 0 : before.cursor;
    if (begins_scan)
        s->fleet->owns_scan = !is_new; /* The hosts wait for the end of any scan; see compare_at. */
    if (s->fleet->needs_scan)
        review_problems_without_job(s);
    s->fleet->needs_scan = false;

    if (is_new || (s->holds.answering & ~before.answering) != 0)
        watched_all_changed(s);
    if (begins_scan || before.is_scanning)
        scan_jobs(s);
    s->holds.work = 0; /* so that a long scan does not starve the looks at single jobs */
}

void scheduler_keys_changed(struct scheduler *s)
{
    s->holds.nodes_version = 0; /* as if the nodes had changed */
    s->again = true;
}
