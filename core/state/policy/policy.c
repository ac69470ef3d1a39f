#include "state/policy/policy.h"

#include <string.h>

#include <chronos/executor.h>

enum { RETRY_AFTER_MAX_MS = 24 * 3600 * 1000 };

uint32_t policy_places(enum concurrency concurrency, uint32_t max_concurrent)
{
    if (concurrency != CONCURRENCY_ALLOW)
        return 1;
    if (max_concurrent == 0 || max_concurrent > JOB_CONCURRENT_MAX)
        return JOB_CONCURRENT_MAX;
    return max_concurrent;
}

enum reason policy_skip_reason(enum concurrency concurrency, const struct crowd *crowd, bool keeps_turn)
{
    if (crowd->waiting >= JOB_WAITING_MAX)
        return REASON_QUEUE_FULL;
    if (keeps_turn)
        return REASON_NONE;
    switch (concurrency) {
    case CONCURRENCY_ALLOW:
        return REASON_MAX_CONCURRENT;
    case CONCURRENCY_FORBID:
        return crowd->overlap;
    case CONCURRENCY_QUEUE:
        return crowd->waiting > 0 ? REASON_OVERLAP : REASON_NONE;
    case CONCURRENCY_REPLACE:
    case CONCURRENCY_QUEUE_ALL:
    case CONCURRENCY_COUNT:
        break;
    }
    return REASON_NONE;
}

enum reason policy_skip_reason_in_set(enum concurrency concurrency, const struct set_crowd *set, bool keeps_turn)
{
    const enum reason reason = policy_skip_reason(concurrency, &set->crowd, keeps_turn);
    if (keeps_turn || reason == REASON_QUEUE_FULL)
        return reason;

    /* The oldest run of the set does not use the place in the queue, even if it waits for other sets. */
    if (concurrency == CONCURRENCY_QUEUE && reason != REASON_NONE)
        return set->open > 1 ? set->crowd.overlap : REASON_NONE;
    if (concurrency == CONCURRENCY_ALLOW && !set->is_queued_already)
        return REASON_NONE;

    /* A run that waits keeps its place. If each due time replaced it, the last sets might never run. */
    if (concurrency == CONCURRENCY_REPLACE && set->is_queued_already)
        return REASON_OVERLAP;
    return reason;
}

bool policy_queues_steps(enum concurrency concurrency)
{
    return concurrency == CONCURRENCY_FORBID;
}

bool policy_keeps_turn(enum concurrency concurrency, enum run_trigger trigger)
{
    if (trigger == TRIGGER_CATCHUP)
        return concurrency != CONCURRENCY_REPLACE;
    return trigger == TRIGGER_BACKFILL;
}

bool policy_grants_lock(int64_t holders, int64_t capacity, bool has_older_waiter)
{
    return holders < capacity && !has_older_waiter;
}

bool policy_is_blocking(int64_t elapsed_ms, uint32_t due_times, int64_t usual_ms)
{
    if (elapsed_ms < BLOCKING_MIN_MS || elapsed_ms / BLOCKING_USUAL_FACTOR <= usual_ms)
        return false;
    return due_times >= BLOCKING_DUE_TIMES || elapsed_ms >= BLOCKING_LONG_MS;
}

/* With the same lag, two commands start as far apart as their due times are. */
int64_t policy_late_start_ms(int64_t due_ms, int64_t lag_ms, int64_t held_ms)
{
    const int64_t latest_ms = held_ms + LATE_WAIT_MAX_MS;
    return lag_ms < latest_ms - due_ms ? due_ms + lag_ms : latest_ms;
}

bool policy_replaces(enum concurrency concurrency, bool keeps_turn)
{
    return concurrency == CONCURRENCY_REPLACE && !keeps_turn;
}

bool policy_retries(const struct job_retry *retry, uint32_t failures, enum reason cancel,
                    const struct run_report *report)
{
    if (report->outcome != RUN_FAILED && report->outcome != RUN_TIMEOUT)
        return false;
    if (report->retry == CHRONOS_RETRY_NO || cancel != REASON_NONE)
        return false;
    return failures < retry->max_attempts && failures < ATTEMPTS_MAX;
}

int64_t policy_retry_delay_ms(const struct job_retry *retry, uint32_t failures, const struct id *seed,
                              const struct run_report *report)
{
    const int64_t delay_ms = job_retry_delay_ms(retry, failures, seed);
    const int64_t asked_ms = report->retry_after_ms < RETRY_AFTER_MAX_MS ? report->retry_after_ms : RETRY_AFTER_MAX_MS;
    return asked_ms > delay_ms ? asked_ms : delay_ms;
}

bool policy_repeats_lost(enum node_loss_policy on_node_loss, int64_t left)
{
    return on_node_loss == NODE_LOSS_RETRY && left > 0;
}

bool policy_retries_lost(const struct job_spec *spec, uint32_t failures)
{
    const bool has_retry_left = failures < spec->retry.max_attempts && failures < ATTEMPTS_MAX;
    return spec->on_node_loss == NODE_LOSS_RETRY_POLICY && has_retry_left;
}

/* The causes are those of plugins/run_params.h. */
bool policy_loss_is_final(const char *cause)
{
    return strcmp(cause, "still_running") == 0 || strcmp(cause, "partly_committed") == 0;
}

struct run_result policy_give_up(enum run_status last, enum reason reason)
{
    return (struct run_result){run_status_is_failure(last) ? last : RUN_SKIPPED, reason};
}

struct run_result policy_cancel(enum run_status last, enum reason reason)
{
    if (reason != REASON_REPLACED)
        return (struct run_result){RUN_CANCELLED, reason};
    return policy_give_up(last, run_status_is_failure(last) ? REASON_REPLACED : REASON_SUPERSEDED);
}

struct run_result policy_interrupt(enum run_status before, enum reason reason)
{
    const bool has_failed = before == RUN_FAILED || before == RUN_TIMEOUT;
    return (struct run_result){has_failed && reason == REASON_REPLACED ? before : RUN_CANCELLED, reason};
}
