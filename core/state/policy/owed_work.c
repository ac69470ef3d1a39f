#include "state/policy/owed_work.h"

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

bool policy_gather_stays_owed(enum reason cause, bool is_problem, bool is_round_cancelled)
{
    if (cause == REASON_USER || cause == REASON_ROUND_CANCELLED || cause == REASON_REFUSED)
        return !is_round_cancelled;
    return is_problem;
}

bool policy_restore_holds_call(int64_t at_ms, int64_t dropped_ms)
{
    return at_ms < dropped_ms;
}

bool policy_keeps_failed_call(bool is_dismissed, uint32_t runs_kept)
{
    return !is_dismissed && runs_kept > 0;
}

bool policy_pause_owes_time(bool is_by_name, int64_t gap_ms)
{
    return !is_by_name && gap_ms > RARE_GAP_MS;
}

bool policy_moves_keep_mark(enum on_excluded before, enum on_excluded after)
{
    /* Under `skip`, a job has given up its excluded times, and `next` would bring them back. */
    if (before == ON_EXCLUDED_SKIP)
        return after == ON_EXCLUDED_PREVIOUS;

    /* `skip` has no move marks, so it would repeat a time that has run early. */
    return before == ON_EXCLUDED_NEXT || after != ON_EXCLUDED_SKIP;
}

bool policy_apply_keeps_disabled(const struct job_row *job, bool is_disabled_by_file)
{
    const bool is_of_person = job->disabled_reason == DISABLED_USER || job->disabled_reason == DISABLED_NONE;
    return !job->enabled && is_of_person && !is_disabled_by_file;
}
