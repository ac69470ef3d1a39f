/* The rules for work that has no success: when Chronos may do it again, and when it must stay visible as a problem.
 * The callers only find the facts. No I/O; any thread. */
#ifndef CHRONOS_STATE_POLICY_OWED_WORK_H
#define CHRONOS_STATE_POLICY_OWED_WORK_H

#include "state/rows/record.h"

/* --- backfills --- */

/* What remains known about a due time for which the history has no success. */
struct past_time {
    bool has_own_problem;   /* an open problem names this very time */
    bool is_within_problem; /* it lies among the times of an open problem, which a backfill of it would not close */
    bool was_repeated;      /* retention has noted the success of a backfill or retry */
    bool may_be_repeated;   /* it may have deleted such a success without a note */
    bool was_scheduled;     /* the schedule may have run it, and no failure of that run is known */
    bool knows_failures;    /* such a failure would be known */
};
enum past_result_kind { PAST_UNDONE, PAST_DONE, PAST_UNKNOWN };
/* Classifies the time. A backfill runs it only if it is UNDONE. */
enum past_result_kind policy_classify_past_time(const struct past_time *time);

enum { BACKFILL_SAME_MOMENT_MS = 2000 };
/* Returns the position from which on a new backfill leaves out the runs of this active one; its `total`: none. Those
 * that have not begun are left out, unless the new one repeats work. If both were asked for at the same moment, as by a
 * double click, all are left out. */
int64_t policy_backfill_owns_from(const struct backfill_row *active, int64_t asked_ms, bool repeats_work);

/* --- steps that gather --- */

/* Whether a step that gathers still owes its work after the items have blocked it for this reason. A decision about
 * single items is none about that step, unlike a cancel of the whole round or a setting of a job.
 * `is_problem`: the class of `cause` is not NOT_WANTED. */
bool policy_gather_stays_owed(enum reason cause, bool is_problem, bool is_round_cancelled);

/* --- calls --- */

/* Whether a call with this time waits for a retry. `dropped_ms`: of the newest restore without a catch-up; 0: none. */
bool policy_restore_holds_call(int64_t at_ms, int64_t dropped_ms);
/* Whether a failed call stays at any age. With `storage.executions_kept: 0`, a person has asked to delete all old work.
 */
bool policy_keeps_failed_call(bool is_dismissed, uint32_t runs_kept);

/* --- pauses --- */

#define RARE_GAP_MS (INT64_C(4) * 24 * 3600 * 1000)
/* Whether a due time that a pause has taken becomes a problem. `gap_ms`: until the job's next due time. A pause that
 * names the job is meant for that job, unlike a pause of all jobs or by tag. */
bool policy_pause_owes_time(bool is_by_name, int64_t gap_ms);

/* --- edits --- */

/* Whether the job's mark stays at an edit that changes only its calendars or `on_excluded`. It does so at the edit of a
 * calendar, and a time that moves into the past is then missed instead of dropped. */
bool policy_moves_keep_mark(enum on_excluded before, enum on_excluded after);
/* Whether an apply leaves the job disabled because a person has disabled it. */
bool policy_apply_keeps_disabled(const struct job_row *job, bool is_disabled_by_file);

#endif
