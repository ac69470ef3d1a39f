/* Attempts that wait in their executor (CHRONOS_DEFER). For the runner such an attempt is RUNNING, but it has no
 * timeout, and in place of its start the cluster learns that it waits. */
#include <chronos/ext/defer.h>

#include "node/runner/runner_internal.h"

void attempt_set_places(const struct runner *runner, struct attempt *attempt)
{
    const uint32_t places = runner->config.max_concurrent;
    attempt->has_teams = runner->teams.count > 0 || attempt->team[0] != '\0';
    attempt->places = places - (attempt->has_teams ? places_kept_from_team(places) : 0);
}

static bool report_is_of_wait(const struct attempt *attempt)
{
    const enum report_kind kind = attempt->report.kind;
    return kind == REPORT_WAITS || kind == REPORT_YIELD || kind == REPORT_CLAIM;
}

static void defer(struct runner *runner, struct attempt *attempt)
{
    if (attempt->cancel == REASON_NONE)
        deadline_clear(runner, attempt);
    attempt->report.kind = REPORT_WAITS;
    attempt->report.reason = REASON_CONNECTION;
    if (!runner->has_lease || attempt->given_up) /* that happened during start() */
        deferred_recall(runner, attempt, REASON_NODE_LOSS);
}

static void begin(struct runner *runner, struct attempt *attempt, const struct attempt_times *times)
{
    const bool was_reported = report_is_of_wait(attempt) && !attempt->start_waits;
    attempt->report.kind = REPORT_STARTED;
    attempt->report.reason = REASON_NONE;
    attempt->report.started_ms = times->started_ms;
    if (was_reported)
        report_queue(runner, attempt); /* at once, because it takes a place again */
    if (attempt->cancel == REASON_NONE && attempt->timeout_ms > 0)
        deadline_set(runner, attempt, (int64_t)(times->started_ns / NS_PER_MS) + 1 + attempt->timeout_ms, false);
}

void deferred_follow(struct runner *runner, struct attempt *attempt, const struct attempt_times *times)
{
    if (attempt->phase != ATTEMPT_RUNNING || attempt->detaching != NULL || times->completed)
        return;

    const bool was_deferred = attempt->is_deferred;
    attempt->is_deferred = times->waits;
    if (times->waits && !was_deferred)
        defer(runner, attempt);
    else if (!times->waits && was_deferred)
        begin(runner, attempt, times);

    if (times->wants_claim && attempt->recall == REASON_NONE)
        claims_request(runner, attempt);
}

void deferred_yield(struct runner *runner, struct attempt *attempt)
{
    const bool can_claim_later = dispatcher_claims(attempt->dispatcher) && claims_are_in_force(runner);
    if (attempt->report.kind == REPORT_WAITS && can_claim_later && attempts_yield_claim(&runner->attempts, attempt))
        attempt->report.kind = REPORT_YIELD;
}

static bool waits_in_state(const struct attempt *attempt)
{
    return attempt->phase == ATTEMPT_RUNNING && report_is_of_wait(attempt) && attempt->tried == NULL;
}

enum reason deferred_given_back_for(const struct attempt *attempt, const struct attempt_times *times)
{
    if (!times->waits || !waits_in_state(attempt) || attempt->result.outcome != CHRONOS_OUTCOME_CANCELLED)
        return REASON_NONE;
    const bool is_of_node = attempt->cancel == REASON_SHUTDOWN || attempt->cancel == REASON_NODE_LOSS;
    return is_of_node ? attempt->cancel : attempt->recall; /* a cancel during start() has no recall before it */
}

uint32_t deferred_count(const struct runner *runner)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        const struct attempt *attempt = runner->attempts.slots[i];
        count += attempt != NULL && attempt->phase == ATTEMPT_RUNNING && attempt->is_deferred;
    }
    return count;
}

void deferred_recall(struct runner *runner, struct attempt *attempt, enum reason reason)
{
    if (attempt->phase == ATTEMPT_QUEUED && attempt->needs_claim && dispatcher_take_back(attempt->dispatcher, attempt))
        attempt_give_back(runner, attempt, reason);
    if (!waits_in_state(attempt) || attempt->recall != REASON_NONE)
        return;
    attempt->recall = reason;
    dispatcher_cancel(attempt->dispatcher, attempt->token, (enum chronos_cancel_reason)CHRONOS_CANCEL_RECALL, 0);
    instances_watch(runner);
}

void deferred_recall_all(struct runner *runner, enum reason reason)
{
    for (uint32_t i = 0; i < runner->attempts.capacity; i++)
        if (runner->attempts.slots[i] != NULL)
            deferred_recall(runner, runner->attempts.slots[i], reason);
}

/* One that was deferred a moment ago probably gets its connection at once, and may end as the others do. */
void deferred_recall_reported(struct runner *runner)
{
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        struct attempt *attempt = runner->attempts.slots[i];
        if (attempt != NULL && !attempt->start_waits)
            deferred_recall(runner, attempt, REASON_SHUTDOWN);
    }
}
