/* The leader's turn: scheduler_run asks each feature for the commands that are due.
 *
 * A plain job needs only these files:
 *
 *   index/jobs.c   keeps the job in a heap, by its next due time
 *   decide.c       proposes DECIDE at that time, with a node from placement.c
 *   index/runs.c   learns of the run that apply has created (state/runs/apply/overlap.c)
 *   runs.c         proposes ASSIGN if the run had to wait, or needs another attempt
 *   sweep.c        proposes SWEEP, which deletes old runs */
#include "state/scheduler/scheduler.h"

#include <stdio.h>
#include <stdlib.h>

#include "state/scheduler/deadlines.h"
#include "state/scheduler/index/index_internal.h"
#include "state/scheduler/nodes/claims.h"
#include "state/scheduler/nodes/late_order.h"
#include "state/scheduler/offers_internal.h"
#include "state/scheduler/parents/waits.h"

int64_t scheduler_wait_ms(const struct scheduler *s, int64_t ms)
{
    return s->config.wait_divisor > 0 ? ms / s->config.wait_divisor : ms;
}

/* --- creation --- */

enum status scheduler_new(const struct scheduler_config *config, struct scheduler **ret, struct error *err)
{
    struct scheduler *s = calloc(1, sizeof *s);
    if (s == NULL)
        return error_no_memory(err);
    s->config = *config;
    s->config.node_id = NULL; /* it was borrowed for this call */
    if (config->node_id != NULL)
        (void)snprintf(s->node_id, sizeof s->node_id, "%s", config->node_id); /* a name that is cut matches no node */
    s->nodes_version = 1;
    index_init(s);
    id_source_init(&s->ids, config->seed);
    buffer_init(&s->arena, (size_t)SCHEDULER_COMMANDS_MAX * ENTRY_SIZE_MAX);
    enum status status = zone_table_new(config->zones, &s->zones, err);
    if (status != STATUS_OK) {
        scheduler_free(s);
        return status;
    }
    *ret = s;
    return STATUS_OK;
}

void scheduler_free(struct scheduler *s)
{
    if (s == NULL)
        return;
    index_deinit(s);
    parent_waits_free(s);
    excess_search_free(s->excess_search);
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++) {
        free(s->flights[i].items);
        free(s->flights[i].places);
    }
    buffer_deinit(&s->arena);
    if (s->zones != NULL)
        zone_table_free(s->zones);
    due_time_walk_deinit(&s->walk.due_times);
    free(s->waits.to_review);
    free(s->due_times);
    free(s);
}

/* --- leadership --- */

void scheduler_lead(struct scheduler *s, bool leading)
{
    s->leading = leading;
    s->led_since_ms = 0;
    s->nodes_version++; /* placement `leader` has another node */
    s->walk.job = NULL;
    s->sweep_in_flight = false;
    for (uint32_t i = 0; i < FLIGHTS_MAX; i++)
        if (s->flights[i].used)
            flight_free(s, &s->flights[i]);
    team_waits_retry(s);
    offers_forget(s);
    leases_begin(s);
    roll_call_reset(s);
    absences_reset(s);
    passes_forget(s);
}

uint32_t scheduler_run(struct scheduler *s, int64_t now_ms, bool decide_due_times,
                       const struct scheduler_command **ret_commands)
{
    s->command_count = 0;
    s->again = false;
    buffer_clear(&s->arena);
    *ret_commands = s->commands;
    if (now_ms < s->wall_ms) {
        timers_follow_clock(s, s->wall_ms - now_ms);
        hours_watch_all(s);
    }
    const int64_t passed_ms = now_ms - s->wall_ms;
    s->wall_ms = now_ms;
    if (!s->leading)
        return 0;
    roll_call_follow(s, passed_ms);
    absences_follow(s);
    claims_follow_nodes(s);
    delays_follow_clock(s);
    pauses_follow(s, now_ms);
    if (s->must_extend)
        extensions_propose(s);
    restore_hold_locks(s, now_ms);
    if (s->hour_reviews.count > 0)
        hours_propose(s);
    if (s->parent_waits != NULL)
        parent_waits_propose(s);
    runs_propose(s, now_ms);
    fleet_propose(s, now_ms);
    events_propose(s, now_ms);
    notes_propose(s, now_ms);
    if (s->deadlines != NULL)
        deadlines_propose(s, now_ms);
    watched_propose(s, now_ms);
    backfills_propose(s, now_ms);
    if (decide_due_times) {
        rewinds_propose(s, now_ms);
        due_times_propose(s, now_ms);
        calls_propose(s, now_ms);
    }
    offers_propose(s, now_ms);
    sweep_propose(s, now_ms);
    for (uint32_t i = 0; i < s->command_count; i++)
        s->commands[i].command = (struct bytes){s->arena.data + s->offsets[i], s->offsets[i + 1] - s->offsets[i]};
    return s->command_count;
}

void scheduler_result(struct scheduler *s, uint64_t token, enum status status, const struct apply_result *result,
                      int64_t now_ms)
{
    uint32_t index = (uint32_t)token;
    struct flight *flight = index < FLIGHTS_MAX ? &s->flights[index] : NULL;
    if (flight == NULL || !flight->used || flight->generation != (uint32_t)(token >> 32))
        return; /* from an earlier leadership: its jobs and runs were released */
    if (status == STATUS_OK && result != NULL)
        s->stats.stale_decisions += result->stale_count;
    if (status != STATUS_OK)
        s->again = true; /* the command is due again, and no change will trigger that */
    if (flight->type == COMMAND_REPORT && status != STATUS_OK)
        team_waits_retry(s);
    if (flight->type == COMMAND_SWEEP)
        sweep_result(s, status, result, now_ms);
    if (flight->type == COMMAND_REWIND && status == STATUS_OK)
        rewind_result(s, flight);
    if (flight->type == COMMAND_JOB_DELETE && status == STATUS_OK && result->status == STATUS_CONFLICT)
        event_refuse(s, &flight->items[0].execution); /* others depend on the job */
    flight_free(s, flight);
}

static int64_t next_of_rules(const struct scheduler *s)
{
    const struct heap_node *warning = heap_peek(&s->warnings), *silence = heap_peek(&s->silences);
    int64_t next = s->events_ms < s->pauses_ms ? s->events_ms : s->pauses_ms;
    if (watched_next_ms(s) < next)
        next = watched_next_ms(s);
    if (fleet_next_ms(s) < next)
        next = fleet_next_ms(s);
    if (s->deadlines != NULL && deadlines_next_ms(s) < next)
        next = deadlines_next_ms(s);
    if (s->parent_waits != NULL && parent_waits_next_ms(s) < next)
        next = parent_waits_next_ms(s);
    if (!s->roll.is_awaited && s->call_turns.count > 0 && heap_peek(&s->call_turns)->key < next)
        next = heap_peek(&s->call_turns)->key;
    if (s->hour_reviews.count > 0 && heap_peek(&s->hour_reviews)->key < next)
        next = heap_peek(&s->hour_reviews)->key;
    if (warning != NULL && warning->key < next)
        next = warning->key;
    return silence != NULL && silence->key - s->now.stamp_ahead_ms < next ? silence->key - s->now.stamp_ahead_ms : next;
}

int64_t scheduler_next_ms(const struct scheduler *s)
{
    int64_t next = INT64_MAX;
    const struct heap_node *retry = heap_peek(&s->retries), *expiry = heap_peek(&s->expiries);
    if (!s->leading || s->flight_count == FLIGHTS_MAX) /* no command can be started until a result frees an element */
        return next;
    if (s->again || s->walk.job != NULL)
        return INT64_MIN;
    next = roll_call_next_ms(s);
    if (absences_next_ms(s) < next)
        next = absences_next_ms(s);
    if (late_order_next_ms(s) < next)
        next = late_order_next_ms(s);
    if (!s->roll.is_awaited && due_times_next_ms(s) < next)
        next = due_times_next_ms(s);
    if (retry != NULL && retry->key - s->now.stamp_ahead_ms < next)
        next = retry->key - s->now.stamp_ahead_ms;
    if (expiry != NULL && expiry->key < next)
        next = expiry->key;
    if (next_of_rules(s) < next)
        next = next_of_rules(s);
    if (!s->sweep_in_flight && (s->sweeping || s->ended_since_sweep > s->executions / 8) && s->next_sweep_ms < next)
        next = s->next_sweep_ms;
    else if (!s->sweep_in_flight && s->executions > 0 && s->next_sweep_ms != 0 && s->next_sweep_ms + 3600000 < next)
        next = s->next_sweep_ms + 3600000; /* only retention by age is left */
    return next;
}
