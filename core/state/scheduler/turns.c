/* The order of the runs that wait for a node. They form a tree of heaps: teams, the demands of a team, and for each
 * demand a queue for each job. The team that got a place longest ago is first, and of its queues the one that has
 * waited longest. A demand that finds no node is passed over with all its queues at once. Catch-up has its own tree. */
#include <stddef.h>
#include <stdlib.h>

#include "state/scheduler/scheduler_internal.h"

static struct turn *first_of(const struct heap *waiting)
{
    static_assert(offsetof(struct turn, node) == 0 && offsetof(struct run_queue, turn) == 0, "for the casts");
    return (struct turn *)heap_peek(waiting);
}

static void put(struct heap *waiting, struct turn *turn, bool has_runs, int64_t key)
{
    if (has_runs && !turn->is_passed)
        must_be(heap_set(waiting, &turn->node, key));
    else
        heap_remove(waiting, &turn->node);
}

static void settle_team(struct scheduler *s, struct team_share *team, bool catchup)
{
    put(&s->waiting[catchup], &team->turns[catchup], team->turns[catchup].waiting.count > 0, team->served);
}

/* Puts the queue, its demand and its team where their keys say. */
static void settle(struct scheduler *s, struct run_queue *queue)
{
    struct team_share *team = queue->demand->team;
    struct turn *demand = &queue->demand->turns[queue->is_catchup];
    put(&demand->waiting, &queue->turn, queue->runs.count > 0, queue->ticket);
    const struct turn *first = first_of(&demand->waiting);
    put(&team->turns[queue->is_catchup].waiting, demand, first != NULL, first != NULL ? first->node.key : 0);
    settle_team(s, team, queue->is_catchup);
}

/* --- joining and leaving --- */

/* The link to the run's queue, or the end of its job's queues. */
static struct run_queue **find_queue(const struct run *run)
{
    struct run_queue **at = &run->share->queues;
    while (*at != NULL && ((*at)->demand != run->demand || (*at)->is_catchup != (run->trigger == TRIGGER_CATCHUP)))
        at = &(*at)->next;
    return at;
}

void turn_join(struct scheduler *s, struct run *run)
{
    struct run_queue **at = find_queue(run);
    if (*at == NULL) {
        *at = must_have(malloc(sizeof **at));
        **at = (struct run_queue){
            .demand = run->demand, .is_catchup = run->trigger == TRIGGER_CATCHUP, .ticket = ++s->tickets};
    }
    run_list_insert(&(*at)->runs, run);
    run->is_in_turn = true;
    s->waiting_runs++;
    settle(s, *at);
}

void turn_leave(struct scheduler *s, struct run *run)
{
    struct run_queue **at = find_queue(run), *queue = *at;
    assert(queue != NULL);
    run_list_remove(run);
    run->is_in_turn = false;
    s->waiting_runs--;
    if (queue->runs.count > 0)
        return;
    settle(s, queue);
    *at = queue->next;
    free(queue);
}

void turn_served(struct scheduler *s, const struct run *run)
{
    struct run_queue *queue = *find_queue(run);
    if (queue == NULL)
        return;
    queue->ticket = ++s->tickets;
    settle(s, queue);
}

void team_served(struct scheduler *s, struct team_share *team)
{
    team->served = ++s->tickets;
    settle_team(s, team, false);
    settle_team(s, team, true);
}

/* --- one pass --- */

struct run_queue *turns_first(const struct scheduler *s, bool catchup)
{
    const struct turn *team = first_of(&s->waiting[catchup]);
    return team != NULL ? (struct run_queue *)first_of(&first_of(&team->waiting)->waiting) : NULL;
}

void turns_pass(struct scheduler *s, struct run_queue *queue, bool with_demand, struct run_queue **passed)
{
    (with_demand ? &queue->demand->turns[queue->is_catchup] : &queue->turn)->is_passed = true;
    queue->passed = *passed;
    *passed = queue;
    settle(s, queue);
}

void turns_restore(struct scheduler *s, struct run_queue *passed)
{
    for (struct run_queue *queue = passed; queue != NULL; queue = queue->passed) {
        queue->turn.is_passed = queue->demand->turns[queue->is_catchup].is_passed = false;
        settle(s, queue);
    }
}
