/* Counts the places that nodes, teams and jobs use, and says who may take one more (docs/guides/placement.md, "Fair
 * turns").
 */
#include "state/runs/claims.h"
#include "state/scheduler/scheduler_internal.h"

/* --- counting --- */

/* `step`: 1, or -1 as an unsigned number. */
static void count(struct scheduler *s, const struct place *place, uint32_t step)
{
    place->team->running += place->is_internal ? 0 : step;
    if (place->node < 0)
        return;
    struct node *node = &s->nodes[place->node];
    node->active += step;
    if (place->is_unstarted)
        *(place->is_command ? &node->unstarted_commands : &node->unstarted_requests) += step;
    if (place->is_deferred) {
        node->deferred += step;
        return;
    }
    place->job->places[place->node] += step;
    if (place->is_internal)
        return;
    place->team->places[place->node] += step;
    node->places += step;
    node->active_catchup += place->is_catchup ? step : 0;
}

/* Commands count with any claim, so that no assignment with an included claim overtakes those that wait for theirs. */
static bool counts_as_unstarted(const struct run *run, bool is_command)
{
    if (run == NULL)
        return true;
    if (run->phase != PHASE_ASSIGNED || run_is_deferred(run))
        return false;
    return is_command || run->claim == CLAIM_INCLUDED;
}

struct place place_take(struct scheduler *s, const struct place_request *request)
{
    const bool is_command = request->demand->is_command;
    const struct place place = {.team = request->demand->team,
                                .job = job_share_ref(s, request->serial),
                                .node = (int8_t)(request->demand->head.is_on_hosts ? -1 : request->node),
                                .is_catchup = request->is_catchup,
                                .is_internal = request->demand->head.is_internal,
                                .is_command = is_command,
                                .is_unstarted = counts_as_unstarted(request->run, is_command),
                                .is_deferred = request->is_deferred && request->node >= 0 &&
                                               s->nodes[request->node].deferred < RUN_DEFERRED_MAX};
    place.team->references++;
    count(s, &place, 1);
    return place;
}

void place_free(struct scheduler *s, struct place *place)
{
    if (place->team == NULL)
        return;
    count(s, place, UINT32_MAX);
    team_share_unref(s, place->team);
    job_share_unref(s, place->job);
    *place = (struct place){.team = NULL};
}

/* A crash of the node loses each claimed attempt. So one that waits keeps its place unless its job repeats lost
 * attempts, and further runs stay with the leader. */
static bool needs_no_place(const struct run *run)
{
    const bool is_safe = run_is_unclaimed(run) || run->job == NULL || run->job->repeats_lost;
    return run_is_deferred(run) && is_safe;
}

void node_occupy(struct scheduler *s, struct run *run)
{
    if ((run->node < 0 && !run->demand->head.is_on_hosts && !run->is_detached) || !run_is_under_way(run))
        return;
    run->place = place_take(
        s,
        &(struct place_request){.demand = run->demand,
                                .serial = run->serial,
                                .node = run->node >= 0 && s->nodes[run->node].session == run->session ? run->node : -1,
                                .is_catchup = run->trigger == TRIGGER_CATCHUP,
                                .is_deferred = needs_no_place(run),
                                .run = run});
}

void node_vacate(struct scheduler *s, struct run *run)
{
    place_free(s, &run->place);
}

/* --- limits --- */

/* How many of the `vacant` places one can take who has `held`. Of the last `reserve` places he gets one only while he
 * has fewer than are vacant. */
static uint32_t places_left(uint32_t vacant, uint32_t reserve, uint32_t held)
{
    const uint32_t open = vacant > reserve ? vacant - reserve : 0, last = vacant - open;
    return open + (last > held + open ? (last - held - open + 1) / 2 : 0);
}

static bool has_share(const struct scheduler *s, int at, const struct team_share *team, uint32_t of_job)
{
    const struct node *node = &s->nodes[at];
    uint32_t size = node->capacity, vacant = size > node->places ? size - node->places : 0;
    if (s->teams.count > 0) { /* the job's share is a part of what its team can have */
        vacant = places_left(vacant, places_kept_from_team(size), team->places[at]);
        size = team->places[at] + vacant;
    }
    return places_left(vacant, size >= PLACES_SHARED_MIN ? size / 4 : 0, of_job) > 0;
}

/* Catch-up runs use at most half of a node's capacity, but at least one run. */
bool node_has_room(const struct scheduler *s, int at, const struct demand *demand, const struct job_share *job,
                   bool catchup)
{
    const struct node *node = &s->nodes[at];
    const uint32_t half = node->capacity > 1 ? node->capacity / 2 : 1, of_job = job != NULL ? job->places[at] : 0;
    if (demand->head.is_internal)
        return node->capacity > 0 && of_job < INTERNAL_RUNS_MAX;
    return (!catchup || node->active_catchup < half) && has_share(s, at, demand->team, of_job);
}

bool team_is_full(const struct demand *demand)
{
    const struct team *team = demand->team->team;
    return !demand->head.is_internal && team != NULL && team->max_running > 0 &&
           demand->team->running >= team->max_running;
}
