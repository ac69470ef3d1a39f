/* Commands that scheduler_run has returned and that have no result yet. Meanwhile nothing else is decided about
 * their jobs and runs: a job has at most one decision in flight, a run at most one assignment, close or cancel. */
#include <assert.h>
#include <stdlib.h>

#include "lib/base/array.h"
#include "state/scheduler/deadlines.h"
#include "state/scheduler/nodes/claims.h"
#include "state/scheduler/scheduler_internal.h"

bool flight_can_begin(const struct scheduler *s)
{
    return s->command_count < SCHEDULER_COMMANDS_MAX && s->flight_count < FLIGHTS_MAX;
}

struct flight *flight_begin(struct scheduler *s, enum command_type type)
{
    if (s->command_count == SCHEDULER_COMMANDS_MAX) {
        s->again = true;
        return NULL;
    }
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++) {
        struct flight *flight = &s->flights[i];
        if (flight->used)
            continue;
        flight->used = true;
        s->flight_count++;
        flight->type = type;
        flight->count = 0;
        flight->needs_claims = false;
        return flight;
    }
    return NULL; /* a result frees an element, and scheduler_run is called after each result */
}

bool flight_add(struct flight *flight, union flight_item item)
{
    if (!ARRAY_RESERVE(&flight->items, &flight->capacity, flight->count + 1))
        return false;
    flight->items[flight->count++] = item;
    return true;
}

void flight_place(struct scheduler *s, struct flight *flight, const struct place_request *request)
{
    const bool has_memory = ARRAY_RESERVE(&flight->places, &flight->place_capacity, flight->place_count + 1);
    assert(has_memory); /* as must_have */
    flight->places[flight->place_count] = place_take(s, request);
    flight->needs_claims |= claims_are_needed(s, &flight->places[flight->place_count++]);
    s->nodes[request->node].placed = ++s->placements;
    if (!request->demand->head.is_internal)
        team_served(s, request->demand->team);
}

void flight_place_due_time(struct scheduler *s, struct flight *flight, struct job *job, int node, bool catchup)
{
    flight_place(
        s, flight,
        &(struct place_request){.demand = job->demand, .serial = job->serial, .node = node, .is_catchup = catchup});
}

void flight_end(struct scheduler *s, struct flight *flight)
{
    uint64_t index = (uint64_t)(flight - s->flights);
    assert(s->arena.failed == STATUS_OK);
    if (flight->needs_claims)
        command_set_needs_claims(s->arena.data + s->offsets[s->command_count]);
    s->commands[s->command_count].token = ((uint64_t)flight->generation << 32) | index;
    s->commands[s->command_count].ignores_full_disk = false;
    s->command_count++;
    s->offsets[s->command_count] = s->arena.size;
}

static void job_clear_in_flight(struct scheduler *s, uint64_t serial)
{
    struct job *job = scheduler_job(s, serial);
    if (job == NULL)
        return;
    job->in_flight = false;
    scheduler_queue_job(s, job);
    scheduler_attend(s, job);
}

static void run_clear_in_flight(struct scheduler *s, const struct id *execution)
{
    struct run *run = scheduler_find_run(s, execution);
    if (run == NULL)
        return;
    run->in_flight = false;
    s->late.is_stale |= run->late_position != 0 && run->phase == PHASE_APPROVAL; /* see awaits_other_work */
    if (!run_is_under_way(run))
        locks_free(s, run); /* apply refused the assignment */
    run_classify(s, run);
    if (run->job != NULL)
        scheduler_attend(s, run->job);
}

static void item_clear_in_flight(struct scheduler *s, enum command_type type, const union flight_item *item)
{
    switch (type) {
    case COMMAND_DECIDE:
    case COMMAND_REWIND:
        job_clear_in_flight(s, item->serial);
        break;
    case COMMAND_TRIGGER:
    case COMMAND_FOLLOW:
    case COMMAND_LONG_VALUE:
    case COMMAND_JOB_DELETE:
        event_clear_in_flight(s, &item->execution);
        break;
    case COMMAND_OWE:
    case COMMAND_HOLD:
        watched_clear_in_flight(s, item->serial);
        break;
    case COMMAND_HOST_STEP:
        rollout_clear_in_flight(s, &item->execution);
        break;
    case COMMAND_NOTE:
        note_clear_in_flight(s, &item->execution);
        break;
    case COMMAND_RESOURCE_DELETE:
        pause_clear_in_flight(s, &item->execution);
        break;
    case COMMAND_CALLS_TAKE:
        calls_clear_in_flight(s, item->serial);
        break;
    case COMMAND_BACKFILL:
        backfill_clear_in_flight(s, &item->execution);
        break;
    case COMMAND_EXCLUDED_HOURS:
        hours_clear_in_flight(s, &item->execution);
        break;
    case COMMAND_AWAIT_NODE:
        wait_clear_in_flight(s, &item->execution);
        break;
    default:
        run_clear_in_flight(s, &item->execution);
        break;
    }
}

void flight_free(struct scheduler *s, struct flight *flight)
{
    s->rewinds -= flight->type == COMMAND_REWIND;
    s->waits.absences_in_flight -= flight->type == COMMAND_NODE_ABSENCE;
    s->deciding -= flight->type == COMMAND_DECIDE ? flight->count : 0;
    if (flight->type == COMMAND_HOST_PRESENCE)
        losses_clear_in_flight(s);
    else if (flight->type == COMMAND_DEADLINE)
        deadlines_clear_in_flight(s);
    while (flight->place_count > 0)
        place_free(s, &flight->places[--flight->place_count]);
    flight->used = false;
    s->flight_count--;
    flight->generation++;
    for (uint32_t i = 0; i < flight->count; i++)
        item_clear_in_flight(s, flight->type, &flight->items[i]);
    if (flight->capacity > 4096) { /* frees the memory of a burst */
        free(flight->items);
        flight->items = NULL;
        flight->capacity = 0;
    }
}
