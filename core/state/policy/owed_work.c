#include "state/policy/owed_work.h"

#include "state/problems/classes.h"

enum past_result_kind policy_classify_past_time(const struct past_time *time)
{
    if (time->has_own_problem)
        return PAST_UNDONE;
    if (time->was_repeated)
        return PAST_DONE;

    const bool may_have_succeeded = time->was_scheduled && !time->is_within_problem;
    if (may_have_succeeded && time->knows_failures)
        return PAST_DONE;
    return may_have_succeeded || time->may_be_repeated ? PAST_UNKNOWN : PAST_UNDONE;
}

int64_t policy_backfill_owns_from(const struct backfill_row *active, int64_t asked_ms, bool repeats_work)
{
    if (active->stopped_ms != 0)
        return active->total;
    if (active->created_ms >= asked_ms - BACKFILL_SAME_MOMENT_MS)
        return 0;
    return repeats_work ? active->total : active->position;
}

bool policy_gather_stays_owed(enum reason cause, bool is_round_cancelled)
{
    if (cause == REASON_USER || cause == REASON_ROUND_CANCELLED || cause == REASON_REFUSED)
        return !is_round_cancelled;
    return reason_class(cause) != CLASS_NOT_WANTED;
}

bool policy_restore_holds_call(int64_t at_ms, int64_t dropped_ms)
{
    return at_ms < dropped_ms;
}

bool policy_keeps_failed_call(bool is_dismissed, uint32_t runs_kept)
{
    return !is_dismissed && runs_kept > 0;
}
