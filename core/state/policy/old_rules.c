#include "state/policy/old_rules.h"

bool level_keeps_turn_on_nodes(uint32_t level, enum concurrency concurrency, enum run_trigger trigger)
{
    const bool is_forgotten = concurrency == CONCURRENCY_ALLOW || concurrency == CONCURRENCY_REPLACE;
    if (is_forgotten && !level_has_rule(level, RULE_CATCHUP_WAITS))
        return false;
    return policy_keeps_turn(concurrency, trigger);
}

bool level_keeps_turn_on_hosts(uint32_t level, enum concurrency concurrency, enum run_trigger trigger)
{
    if (trigger == TRIGGER_CATCHUP && !level_has_rule(level, RULE_CATCHUP_IS_REPLACED))
        return true;
    return policy_keeps_turn(concurrency, trigger);
}

enum reason level_skip_reason_on_nodes(uint32_t level, enum concurrency concurrency, const struct crowd *crowd,
                                       const struct node_newcomer *run)
{
    const bool keeps_turn = level_keeps_turn_on_nodes(level, concurrency, run->trigger);
    if (level_has_rule(level, RULE_ONE_QUEUE_LIMIT))
        return policy_skip_reason(concurrency, crowd, keeps_turn || run->keeps_turn);
    if (run->keeps_turn && crowd->waiting < JOB_WAITING_MAX)
        return REASON_NONE;
    const struct crowd without_limit = {.waiting = crowd->waiting > 0, .overlap = crowd->overlap};
    const enum reason reason = policy_skip_reason(concurrency, &without_limit, keeps_turn);
    if (reason != REASON_NONE)
        return reason;
    if (concurrency == CONCURRENCY_FORBID && run->waiting_in_job >= JOB_WAITING_MAX)
        return REASON_QUEUE_FULL;
    if (concurrency == CONCURRENCY_QUEUE_ALL && crowd->waiting >= JOB_WAITING_MAX)
        return REASON_QUEUE_FULL;
    return REASON_NONE;
}

struct run_result level_cancel(uint32_t level, enum run_status last, enum reason reason)
{
    if (!level_has_rule(level, RULE_REPLACED_KEEPS_RESULT))
        return (struct run_result){RUN_CANCELLED, reason};
    return policy_cancel(last, reason);
}

struct run_result level_interrupt(uint32_t level, enum run_status before, enum reason reason)
{
    return policy_interrupt(level_has_rule(level, RULE_REPLACED_KEEPS_RESULT) ? before : RUN_PENDING, reason);
}

struct run_result level_give_up_on_host(uint32_t level, enum run_status last, enum reason reason)
{
    if (level_has_rule(level, RULE_REPLACED_KEEPS_RESULT))
        return reason == REASON_SUPERSEDED ? policy_cancel(last, REASON_REPLACED) : policy_give_up(last, reason);
    return policy_give_up(last, last == RUN_TIMEOUT ? REASON_TIMEOUT : reason);
}
