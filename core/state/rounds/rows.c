/* The rows of feature level 3: rounds.h, health.h and alerts.h. */
#include "state/rounds/rows.h"

#include "state/health/alerts.h"
#include "state/rounds/shared.h"
#include "state/rows/members.h"
#include "state/rows/record_internal.h"
#include "state/sets/items.h"
#include "state/tables.h"

/* Tags are on disk: append only. */
static const struct member_field round_fields[] = {
    INT(1, round_row, active),           INT(2, round_row, waiting),
    INT(3, round_row, is_kept),          INT(4, round_row, is_restored),
    ID(5, round_row, backfill),          INT(6, round_row, backfill_serial),
    INT(7, round_row, is_listed),        INT(8, round_row, first),
    INT(9, round_row, trigger),          INT(10, round_row, scheduled_ms),
    STRING(11, round_row, triggered_by), ID(12, round_row, link),
    INT(13, round_row, started_ms),      INT(14, round_row, completed_ms),
    INT(15, round_row, resumes),         INT(16, round_row, restarts),
    INT(17, round_row, is_cancelled),    INT(18, round_row, runs),
    INT(19, round_row, lost_parts),      INT(20, round_row, failures),
    INT(21, round_row, is_deleted),      INT(22, round_row, has_params),
    INT(23, round_row, has_people),      INT(24, round_row, value_bytes),
    INT(25, round_row, charged_bytes),   INT(26, round_row, work),
    INT(27, round_row, work_cursor),     INT(28, round_row, cancel_cursor),
    INT(40, round_row, counts[0]),       INT(42, round_row, counts[2]),
    INT(43, round_row, counts[3]),       INT(44, round_row, counts[4]),
    INT(45, round_row, counts[5]),       INT(46, round_row, counts[6]),
    INT(47, round_row, counts[7]),       INT(48, round_row, counts[8]),
    INT(49, round_row, counts[9]),       INT(80, round_row, is_corrected),
    INT(81, round_row, repeated_ms),     INT(82, round_row, has_closed_problem),
    INT(90, round_row, sharing_runs),    INT(100, round_row, has_turn),
    ID(110, round_row, parent),          INT(111, round_row, item_index),
    INT(112, round_row, has_ended_once), INT(113, round_row, has_summaries),
    INT(120, round_row, hold),           INT(121, round_row, hold_values),
    INT(130, round_row, is_left_out),    ID(131, round_row, plans),
    INT(132, round_row, plans_size),
};
static const struct member_field step_fields[] = {
    INT(1, step_row, scheduled_ms), INT(2, step_row, origin),        INT(3, step_row, source),
    INT(4, step_row, flags),        INT(5, step_row, open),          INT(6, step_row, is_waiting),
    INT(7, step_row, cursor),       INT(8, step_row, results),       INT(9, step_row, followed),
    INT(10, step_row, end.status),  INT(11, step_row, end.reason),   INT(12, step_row, end.is_planned),
    INT(13, step_row, end.culprit), INT(14, step_row, end.cause),    INT(15, step_row, run_ms),
    INT(16, step_row, attempts),    ID(17, step_row, execution),     STRING(18, step_row, error),
    STRING(19, step_row, nodes),    INT(20, step_row, delay_ms),     ID(21, step_row, newest_run),
    INT(22, step_row, job_version), INT(23, step_row, started_ms),   INT(24, step_row, completed_ms),
    INT(25, step_row, counted),     ID(26, step_row, repeats),       INT(35, step_row, is_awaited),
    ID(40, step_row, group),        ID(41, step_row, superseded_by), INT(42, step_row, superseded),
    INT(80, step_row, correction),  INT(81, step_row, first_values), STRING(90, step_row, owing_nodes),
    INT(112, step_row, frequency),  INT(120, step_row, fan_out),     INT(121, step_row, summary),
};
static_assert(STEP_STATUS_COUNT == 10, "each count has a tag");
static const struct member_field values_fields[] = {BYTES(1, values_row, list), ID(2, values_row, from),
                                                    INT(3, values_row, is_of_failure),
                                                    INT(4, values_row, shared.number)};
static const struct member_field health_fields[] = {
    INT(1, health_row, troubles),
    INT(2, health_row, failed.since_ms),
    INT(3, health_row, failed.scheduled_ms),
    INT(4, health_row, failed.status),
    INT(5, health_row, failed.reason),
    INT(6, health_row, failed.attempts),
    ID(7, health_row, failed.execution),
    STRING(8, health_row, failed.error),
    STRING(9, health_row, failed.nodes),
    INT(10, health_row, missed.since_ms),
    INT(11, health_row, missed.scheduled_ms),
    INT(12, health_row, missed.reason),
    INT(13, health_row, missed.count),
    INT(14, health_row, missed.is_followed),
    ID(15, health_row, missed.execution),
    INT(16, health_row, blocked.since_ms),
    INT(17, health_row, blocked.scheduled_ms),
    INT(18, health_row, blocked.culprit),
    INT(19, health_row, blocked.cause),
    ID(20, health_row, blocked.execution),
    STRING(21, health_row, blocked.error),
    INT(22, health_row, slow.count),
    ID(23, health_row, slow.execution),
    INT(24, health_row, silent.since_ms),
    INT(25, health_row, held.since_ms),
    STRING(26, health_row, held.why),
    INT(27, health_row, failed_calls),
    INT(28, health_row, summary.problems),
    INT(29, health_row, summary.open),
    INT(30, health_row, summary.untold),
    INT(31, health_row, summary.has_succeeded),
    INT(32, health_row, summary.grown_ms),
    INT(33, health_row, summary.owes_reminder),
    INT(40, health_row, summary.news_ms),
    INT(41, health_row, summary.has_unnamed),
    INT(42, health_row, summary.told_count),
    INT(43, health_row, summary.owed_count),
    INT(44, health_row, summary.owed_total),
    INT(45, health_row, summary.held_recovery),
};
static const struct member_field alert_fields[] = {
    INT(1, alert_row, delivered.troubles),
    INT(2, alert_row, delivered.event),
    STRING(3, alert_row, key),
    STRING(4, alert_row, job_name),
    ID(5, alert_row, message),
    INT(6, alert_row, sending.troubles),
    INT(7, alert_row, sending.event),
    INT(8, alert_row, given_up.event),
    INT(9, alert_row, given_up.stamp_ms),
    INT(10, alert_row, given_up.index),
    INT(11, alert_row, given_up.version),
    INT(12, alert_row, given_up.is_alone),
    INT(13, alert_row, told_ms),
    INT(14, alert_row, given_up.is_early),
    INT(15, alert_row, given_up.dropped),
    INT(16, alert_row, given_up.dropped_problem),
    INT(17, alert_row, told_warning),
    INT(18, alert_row, was_told_twice),
    INT(19, alert_row, told_problem),
};

static bool is_below(int64_t value, int64_t count)
{
    return value >= 0 && value < count;
}

/* --- rounds --- */

enum run_status round_status(const struct round_row *row)
{
    const int64_t *counts = row->counts;
    if (row->active > 0)
        return RUN_RUNNING;
    if (row->is_left_out)
        return RUN_SKIPPED;
    if (counts[RUN_FAILED] + counts[RUN_TIMEOUT] + counts[RUN_LOST] > 0)
        return RUN_FAILED;
    if (counts[RUN_CANCELLED] > 0)
        return RUN_CANCELLED;
    return counts[RUN_SKIPPED] > 0 || counts[RUN_SUCCESS] == 0 ? RUN_SKIPPED : RUN_SUCCESS;
}

int64_t round_step_count(const struct round_row *row)
{
    int64_t count = 0;
    for (int i = 0; i < STEP_STATUS_COUNT; i++)
        count += row->counts[i];
    return count;
}

static bool round_is_possible(const void *row)
{
    const struct round_row *round = row;
    return round->active >= 0 && round->waiting >= 0 && is_below(round->trigger, RUN_TRIGGER_COUNT) &&
           round->work_cursor >= 0;
}

bool step_end_is_possible(const struct step_end *end)
{
    return is_below(end->status, RUN_STATUS_COUNT) && is_below(end->reason, REASON_COUNT) &&
           is_below(end->cause, REASON_COUNT);
}

static bool step_is_possible(const void *row)
{
    const struct step_row *step = row;
    return step->open >= 0 && is_below(step->counted, STEP_STATUS_COUNT + 1) && step_end_is_possible(&step->end);
}

bool step_has_result(const struct step_row *step)
{
    return step->open == 0 && !step->is_waiting;
}

int step_status(const struct step_row *step)
{
    if (!step_has_result(step))
        return step->open > 0 ? RUN_PENDING : STEP_WAITING;
    if (step->end.status == RUN_SUCCESS && (step->flags & STEP_IS_PARTIAL) != 0)
        return RUN_SKIPPED;
    if (summary_is_blocked(&step->end))
        return RUN_SKIPPED;
    if (step->end.status != RUN_SKIPPED)
        return (int)step->end.status;
    return step->end.is_planned                         ? STEP_NOT_PLANNED
           : step->end.reason == REASON_ROUND_CANCELLED ? RUN_CANCELLED
                                                        : RUN_SKIPPED;
}

enum step_verdict step_verdict(enum link_on on, const struct step_end *parent)
{
    bool has_failed = run_status_is_failure((enum run_status)parent->status);
    if (on == LINK_ON_ALWAYS || (on == LINK_ON_NOT_FAILED && (parent->status == RUN_SUCCESS || parent->is_planned)))
        return VERDICT_RUNS;
    if (parent->reason == REASON_SKIPS_REST)
        return VERDICT_NOT_PLANNED;
    if (on == LINK_ON_FAILED)
        return has_failed ? VERDICT_RUNS : VERDICT_NOT_PLANNED;
    /* A failure with REASON_PARENT is a summary that has cancelled or skipped items besides. */
    const bool has_only_failed = has_failed && parent->reason != REASON_PARENT;
    if (parent->status == RUN_SUCCESS || (on == LINK_ON_ANY && has_only_failed))
        return VERDICT_RUNS;
    return parent->is_planned ? VERDICT_NOT_PLANNED : VERDICT_BLOCKED;
}

const char *step_end_words(const struct step_end *end)
{
    static const char *const ends[RUN_STATUS_COUNT] = {[RUN_PENDING] = "did not run in this round",
                                                       [RUN_RUNNING] = "is running",
                                                       [RUN_SUCCESS] = "succeeded",
                                                       [RUN_FAILED] = "failed",
                                                       [RUN_TIMEOUT] = "timed out",
                                                       [RUN_CANCELLED] = "was cancelled",
                                                       [RUN_LOST] = "was lost",
                                                       [RUN_SKIPPED] = "was skipped"};
    if (end->reason == REASON_SKIPS_REST)
        return "had nothing to do (skip_exit_codes, guarded)";
    if (summary_is_blocked(end))
        return "was skipped in some items";
    if (end->reason == REASON_ROUND_CANCELLED)
        return ends[RUN_CANCELLED];
    if (end->status == RUN_SKIPPED && end->reason == REASON_DISABLED)
        return "was disabled";
    if (end->status == RUN_SKIPPED && end->reason == REASON_PAUSED)
        return "was paused";
    if (end->reason == REASON_REFUSED || end->reason == REASON_APPROVAL_TIMEOUT)
        return end->reason == REASON_REFUSED ? "was refused" : "was not approved in time";
    if (end->status == RUN_SKIPPED && reason_loses_time((enum reason)end->reason))
        return "missed its due time";
    return ends[end->status];
}

/* --- health --- */

static bool health_is_possible(const void *row)
{
    const struct health_row *health = row;
    return (health->troubles > 0 || (health->troubles == 0 && health->summary.problems > 0)) &&
           is_below(health->failed.status, RUN_STATUS_COUNT) && is_below(health->failed.reason, REASON_COUNT) &&
           is_below(health->missed.reason, REASON_COUNT) && is_below(health->blocked.cause, REASON_COUNT);
}

/* --- alerts --- */

static bool alert_is_possible(const void *row)
{
    const struct alert_row *alert = row;
    return is_below(alert->delivered.event, EVENT_COUNT) && is_below(alert->sending.event, EVENT_COUNT) &&
           is_below(alert->given_up.event, EVENT_COUNT);
}

/* --- tables --- */

/* Key: id of a round. */
const struct row_table rounds_table = {
    .name = "rounds",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(1), KEY_ID, KEY_CONSTANT(8, 0)},
    ROW_FIELDS(round_row, round_fields),
    .limit = {LIMIT_OWNER, "its last run", &executions_table},
    .is_possible = round_is_possible,
};

/* Key: id of a round, serial of a job. */
const struct row_table steps_table = {
    .name = "steps",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(1), KEY_ID, KEY_RANGE(8, 1, 0)},
    ROW_FIELDS(step_row, step_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job of its round", &rounds_table},
    .is_possible = step_is_possible,
    .needs = {&rounds_table, {0}, "its round is not there"},
};

/* Key: serial of a job, id of a round in which it waits for parents. */
const struct row_table waiting_steps_table = {
    .name = "waiting_steps",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(2), KEY_U64, KEY_ID},
    ROW_EMPTY,
    .limit = {LIMIT_OWNER, "its step, while it waits", &steps_table},
    .needs = {&rounds_table, {1}, "its round is not there"},
};

static const struct member_field hold_fields[] = {ID(1, round_hold_row, round), INT(2, round_hold_row, since_ms)};

/* Key: serial of a first job, values_key. */
const struct row_table round_holds_table = {
    .name = "round_holds",
    .store = STATE_COPIES,
    .key = {KEY_KIND(161), KEY_U64, KEY_U64},
    ROW_FIELDS(round_hold_row, hold_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each open round of its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

/* Key: serial of a job, `group` of its step, id of a round in which that step waits for the result of the group. */
const struct row_table superseded_steps_table = {
    .name = "superseded_steps",
    .store = STATE_COPIES,
    .key = {KEY_KIND(160), KEY_U64, KEY_ID, KEY_ID},
    ROW_EMPTY,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its step, while it waits", &steps_table},
    .needs = {&rounds_table, {2}, "its round is not there"},
};

/* Key: serial of a job (0: any), id of a listed round that has a step of it. */
const struct row_table listed_rounds_table = {
    .name = "listed_rounds",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(3), KEY_U64, KEY_ID},
    ROW_EMPTY,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job of its round", &rounds_table},
    .needs = {&rounds_table, {1}, "its round is not there"},
};

/* Key: id of a round, serial of a job. Serial 0: texts: who triggered, replayed or resumed the round. */
const struct row_table round_params_table = {
    .name = "round_params",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(4), KEY_ID, KEY_U64},
    ROW_FIELDS(values_row, values_fields),
    .partial = &partial_values,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job of its round", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};

/* Key: likewise. Serial 0: the items of a resume that has not reached all its steps. */
const struct row_table round_outputs_table = {
    .name = "round_outputs",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(5), KEY_ID, KEY_U64},
    ROW_FIELDS(values_row, values_fields),
    .owns_bytes = true,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job of its round", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};

/* Key: as in round_params_table. The parameters that the step passes on, and does not get itself. */
const struct row_table withheld_params_table = {
    .name = "withheld_params",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(8), KEY_ID, KEY_U64},
    ROW_FIELDS(values_row, values_fields),
    .partial = &partial_values,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job of its round", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};

/* Key: id of a round, shared_params.number. A row never changes. */
const struct row_table shared_params_table = {
    .name = "shared_params",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(9), KEY_ID, KEY_U64},
    ROW_FIELDS(values_row, values_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "SHARED_LISTS_MAX for each round", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};

/* Key: id of a round, 0. The names of the list are hashes of given values; its texts say who gave them. */
const struct row_table round_givers_table = {
    .name = "round_givers",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(10), KEY_ID, KEY_U64},
    ROW_FIELDS(values_row, values_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each round", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};

/* Key: serial of a job; `from` is the round of its newest failure. */
const struct row_table newest_failures_table = {
    .name = "newest_failures",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(6), KEY_CONSTANT(8, 0), KEY_CONSTANT(8, 0), KEY_U64},
    ROW_FIELDS(values_row, values_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
};

/* Key: id of a round that retention is deleting; the row is empty. */
const struct row_table deleted_rounds_table = {
    .name = "deleted_rounds",
    .store = STATE_ROUNDS,
    .key = {KEY_KIND(7), KEY_ID, KEY_CONSTANT(8, 0)},
    ROW_FIELDS(values_row, values_fields),
    .limit = {LIMIT_OWNER, "its round, until SWEEP has deleted it", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};

/* Key: serial of a job. */
const struct row_table health_table = {
    .name = "health",
    .store = STATE_HEALTH,
    .key = {KEY_U64},
    ROW_FIELDS(health_row, health_fields),
    .limit = {LIMIT_OWNER, "its job, while it has a trouble", &sched_table},
    .is_possible = health_is_possible,
};

/* Key: serial of a notifier, serial of a job. */
const struct row_table alerts_table = {
    .name = "alerts",
    .store = STATE_ALERTS,
    .key = {KEY_U64, KEY_U64},
    ROW_FIELDS(alert_row, alert_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each job and notifier, until the message that closes it",
              &sched_table},
    .is_possible = alert_is_possible,
    .needs = {&sched_table, {0}, "its job is not there"},
};
