#include "node/runner/claims.h"

#include "node/runner/runner_internal.h"

enum {
    /* Claims go out in batches, because a log entry costs more than the reports in it. */
    REFILL_AT = CLAIM_WINDOW / 2,
    /* Attempts that do not begin, as on a hung mount, leave the window after this time without any progress. */
    STUCK_MS = 250,
};

bool claims_are_in_force(const struct runner *runner)
{
    return cluster_feature_level(runner->cluster) >= LEVEL_CLAIMS;
}

static struct claim_window *window_of(const struct runner *runner, const struct attempt *attempt)
{
    struct instance *instance = runner->instances;
    while (instance->dispatcher != attempt->dispatcher)
        instance++;
    return &instance->claims;
}

bool claims_dispatch(struct runner *runner, struct attempt *attempt)
{
    if (!attempt->needs_claim || dispatcher_claims(attempt->dispatcher))
        return dispatcher_start(attempt->dispatcher, attempt);

    attempt->reports_spawn = executor_runs_commands(dispatcher_component(attempt->dispatcher));
    if (!dispatcher_hold(attempt->dispatcher, attempt))
        return false;

    window_of(runner, attempt)->has_held = true;
    attempts_wake(&runner->attempts); /* the loop fills the window */
    return true;
}

void claims_request(struct runner *runner, struct attempt *attempt)
{
    if (attempt->is_claim_requested)
        return;

    attempt->is_claim_requested = true;
    attempt_base_report(runner, attempt, REPORT_CLAIM);
    runner->reports.has_claims = true;
    report_queue(runner, attempt);
}

void claims_follow(struct runner *runner, struct attempt *attempt, const struct open_run *run)
{
    const bool awaits_claim = attempt->is_claim_requested && attempt->needs_claim && attempt->phase <= ATTEMPT_RUNNING;
    if (!awaits_claim || run->extras.claim != CLAIM_GRANTED)
        return;
    if (!lease_is_held(runner))
        return; /* lease.c gives the attempt back, or a new lease leads here again. */

    attempts_grant_claim(&runner->attempts, attempt);
    window_of(runner, attempt)->progress_ms = runner_now_ms(runner);
    if (dispatcher_claims(attempt->dispatcher))
        dispatcher_notify_granted(attempt->dispatcher, attempt->token);
    else
        dispatcher_start_held(attempt->dispatcher, attempt);
    instances_watch(runner);
}

/* --- the window --- */

static bool has_yet_to_begin(struct runner *runner, const struct attempt *attempt)
{
    if (attempt->phase == ATTEMPT_RUNNING && attempt->reports_spawn)
        return !attempts_times(&runner->attempts, attempt).is_spawned;
    return attempt->phase == ATTEMPT_QUEUED;
}

/* Removes the attempts that have begun, have ended or are stuck. */
static void prune_window(struct runner *runner, struct claim_window *window)
{
    const int64_t now_ms = runner_now_ms(runner);
    const bool is_stuck = now_ms - window->progress_ms >= STUCK_MS;

    uint32_t kept = 0;
    for (uint32_t i = 0; i < window->count; i++) {
        const struct attempt *attempt = attempts_by_token(&runner->attempts, window->tokens[i]);
        if (attempt == NULL || !has_yet_to_begin(runner, attempt))
            continue;
        if (attempt->needs_claim || !is_stuck)
            window->tokens[kept++] = window->tokens[i];
    }

    if (kept < window->count)
        window->progress_ms = now_ms;
    window->count = kept;
}

static void fill_window(struct runner *runner, struct instance *instance)
{
    struct claim_window *window = &instance->claims;
    prune_window(runner, window);
    const uint32_t limit = window->count <= REFILL_AT ? CLAIM_WINDOW : 0;

    struct attempt *attempt = dispatcher_next_held(instance->dispatcher, NULL);
    for (; attempt != NULL; attempt = dispatcher_next_held(instance->dispatcher, attempt)) {
        if (attempt->is_claim_requested)
            continue;
        if (window->count >= limit)
            break;

        window->tokens[window->count++] = attempt->token;
        claims_request(runner, attempt);
    }

    window->has_held = attempt != NULL;
    if (window->has_held)
        retry_later(runner); /* No event says that attempts are stuck. */
}

void claims_fill_windows(struct runner *runner)
{
    for (uint32_t i = 0; i < runner->instance_count; i++)
        if (runner->instances[i].claims.has_held)
            fill_window(runner, &runner->instances[i]);
}
