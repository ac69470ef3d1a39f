/* FOLLOW at feature level 3: the result of a step starts, skips or advances the steps below it in its round. */
#include <stdio.h>

#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/problems/counting.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/conditions.h"
#include "state/rows/members.h"
#include "state/sets/apply/items_internal.h"

/* --- decisions --- */

void parent_runs_add(struct parent_runs *runs, const struct id *execution)
{
    bool is_left_out = id_is_zero(execution) || runs->count == EVENTS_LISTED_MAX;
    for (uint32_t i = 0; i < runs->count && !is_left_out; i++)
        is_left_out = id_compare(&runs->ids[i], execution) == 0;
    if (!is_left_out)
        runs->ids[runs->count++] = *execution;
}

struct bytes parent_runs_bytes(const struct parent_runs *runs)
{
    return (struct bytes){runs->ids, runs->count * sizeof runs->ids[0]};
}

static enum status ask_leader(struct apply *a, struct step *step, struct event_row *start)
{
    start->kind = EVENT_START;
    start->serial = (int64_t)step->serial;
    start->at_ms = a->wall_ms;
    start->scheduled_ms = step->row.scheduled_ms;
    start->round = step->round;
    step->row.open++;
    enum status status = add_event(a, start);
    return status ? status : round_count(a, &step->round, 1);
}

enum status step_start(struct apply *a, struct step *step, struct bytes parents)
{
    return ask_leader(a, step, &(struct event_row){.executions = parents});
}

static enum status describe_parent(struct apply *a, uint64_t parent, const struct step_end *end,
                                   char out[ERROR_TEXT_SIZE])
{
    struct job_spec spec;
    enum status status = load_spec(a, parent, &spec);
    if (status == STATUS_NOT_FOUND)
        (void)snprintf(out, ERROR_TEXT_SIZE, "a job that it waited for was deleted or unlinked in this round");
    else if (!status)
        (void)snprintf(out, ERROR_TEXT_SIZE, "its parent %s %s", spec.name, step_end_words(end));
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* A parent that has failed blocks its steps, also if its retry was not wanted any more. */
static int64_t cause_below(const struct apply *a, const struct step_end *end)
{
    if (summary_is_blocked(end))
        return REASON_NONE;

    const bool has_failed = has_rule(a, RULE_PROBLEMS) && run_status_is_failure((enum run_status)end->status);
    return has_failed && reason_class((enum reason)end->cause) == CLASS_NOT_WANTED ? REASON_NONE : end->cause;
}

enum status step_skip(struct apply *a, struct step *step, enum step_verdict verdict, uint64_t parent,
                      const struct step_end *end, const struct id *execution)
{
    char why[ERROR_TEXT_SIZE];
    if (verdict == VERDICT_NOT_PLANNED) {
        step->row.end = (struct step_end){.status = RUN_SKIPPED, .reason = REASON_PARENT, .is_planned = 1};
        bool is_needless = end->status == RUN_SUCCESS && (step->row.flags & ROUND_IS_OLD) == 0; /* by `on: failed` */
        if (has_rule(a, RULE_ONLY_WORK_CLOSES) && (!is_needless || end->reason == REASON_SKIPS_REST))
            return problems_release_step(a, step);
        return is_needless ? health_unblock(a, step->serial, step->row.scheduled_ms) : STATUS_OK;
    }
    enum status status = describe_parent(a, parent, end, why);
    if (status)
        return status;
    step->row.end.culprit = end->culprit;
    step->row.end.cause = cause_below(a, end);
    struct event_row start = {.reason = REASON_PARENT, .error = texts_one(why), .executions = run_id_bytes(execution)};
    return ask_leader(a, step, &start);
}

enum status step_skip_for(struct apply *a, struct step *step, enum reason reason, const char *why)
{
    return ask_leader(a, step, &(struct event_row){.reason = reason, .error = texts_one(why)});
}

/* --- the parents of a step --- */

/* A parent counts once its result has arrived at the step: each result decides once. */
struct parent {
    struct step step;
    bool has_arrived;
    enum step_verdict verdict; /* if it has */
};

static enum status look_at_parent(struct apply *a, const struct step *arrived, uint64_t serial, uint64_t of,
                                  struct parent *ret)
{
    struct link_row link;
    enum status status = load_step(a, &arrived->round, serial, &ret->step);
    const struct step_row *row = &ret->step.row;
    ret->has_arrived = !status && step_has_result(row) && (serial == arrived->serial || (uint64_t)row->followed >= of);
    if (!ret->has_arrived)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    status = need_parent_link(a, of, serial, &link);
    if (!status)
        ret->verdict = step_verdict((enum link_on)link.on, &row->end);
    return status;
}

static enum status skip_for(struct apply *a, struct step *step, const struct parent *parent)
{
    const struct step *above = &parent->step;
    return step_skip(a, step, parent->verdict, above->serial, &above->row.end, &above->row.execution);
}

/* The step was skipped for a cancel or pause above it. A repair has asked for it again, and has failed. */
static bool is_blocked_anew(const struct apply *a, const struct step *step, const struct parent *parent)
{
    const struct step_end *end = &step->row.end;
    const struct step_end next = {
        .status = RUN_SKIPPED, .reason = REASON_PARENT, .cause = cause_below(a, &parent->step.row.end)};
    return has_rule(a, RULE_PROBLEMS) && parent->has_arrived && parent->verdict == VERDICT_BLOCKED &&
           (parent->step.row.flags & ROUND_IS_REPAIR) != 0 && step_has_result(&step->row) &&
           end->reason == REASON_PARENT && work_end_of(end, false) == WORK_NOT_WANTED &&
           work_end_of(&next, false) == WORK_BLOCKED;
}

/* --- `depends_match: all`, and jobs with one parent --- */

/* Moves the cursor to the first parent that has not ended as asked, *ret. NOT_FOUND: all have. `runs` gets their runs.
 */
static enum status find_obstacle(struct apply *a, const struct step *arrived, struct step *step, struct parent *ret,
                                 struct parent_runs *runs)
{
    uint64_t serial;
    enum status status;
    while (!(status = next_link(a, &parents_table, step->serial, (uint64_t)step->row.cursor, &serial))) {
        status = look_at_parent(a, arrived, serial, step->serial, ret);
        if (status || !ret->has_arrived || ret->verdict != VERDICT_RUNS)
            return status;
        step->row.cursor = (int64_t)serial;
        parent_runs_add(runs, &ret->step.row.execution);
    }
    return status;
}

/* The cursor keeps the work linear in the number of parents. Edits and repairs may have changed those before it. */
static enum status survey(struct apply *a, const struct step *arrived, struct step *step, struct parent *ret,
                          struct parent_runs *runs)
{
    bool is_whole = step->row.cursor == 0;
    enum status status = find_obstacle(a, arrived, step, ret, runs);
    if (status != STATUS_NOT_FOUND || is_whole)
        return status;
    step->row.cursor = 0;
    return find_obstacle(a, arrived, step, ret, runs);
}

static enum status start_join(struct apply *a, struct step *step, const struct parent_runs *runs, uint32_t parent_count)
{
    step_reopen(&step->row);
    enum status status = step_set_waiting(a, step, false);
    if (!status && parent_count > 1 && (step->row.flags & ROUND_IS_OLD) == 0)
        status = forget_collected(a, step->serial); /* what it has from other rounds is older */
    if (!status)
        status = step_start(a, step, parent_runs_bytes(runs));
    return status ? status : save_step(a, step);
}

static enum status arrive_at_all(struct apply *a, const struct step *arrived, struct step *step, bool is_new,
                                 uint32_t parent_count)
{
    struct parent_runs runs = {.count = 0};
    struct parent parent;
    bool is_decided = !is_new && !step->row.is_waiting;
    if (is_decided && (arrived->row.flags & ROUND_IS_REPAIR) == 0 && (step->row.flags & STEP_OWES_REPAIR) == 0)
        return STATUS_OK;
    step->row.flags &= ~(int64_t)STEP_OWES_REPAIR;
    parent_runs_add(&runs, &arrived->row.execution);
    enum status status = look_at_parent(a, arrived, arrived->serial, step->serial, &parent);
    if (!status && parent.verdict == VERDICT_RUNS)
        status = survey(a, arrived, step, &parent, &runs);
    if (status)
        return status == STATUS_NOT_FOUND ? start_join(a, step, &runs, parent_count) : status;

    const bool still_runs = has_rule(a, RULE_RERUN_KEEPS_REPAIR) && step->row.open > 0;
    const bool is_skipped = step->row.end.status == RUN_SKIPPED && !still_runs;
    if (is_decided && (parent.has_arrived || !is_skipped) && !is_blocked_anew(a, step, &parent)) {
        if (!parent.has_arrived && has_rule(a, RULE_JOIN_KEEPS_REPAIR))
            step->row.flags |= STEP_OWES_REPAIR;
        return save_step(a, step); /* the repair changes nothing yet */
    }
    step_reopen(&step->row);
    status = step_set_waiting(a, step, !parent.has_arrived);
    if (!status && parent.has_arrived)
        status = skip_for(a, step, &parent);
    return status ? status : step_settle_stored(a, step);
}

/* --- `depends_match: any` --- */

/* Whether a parent can still start the step in this round. */
static enum status has_more_parents(struct apply *a, const struct step *arrived, struct step *step, bool *ret)
{
    struct parent parent;
    uint64_t serial;
    enum status status = STATUS_OK;
    *ret = false;
    while (!status && !(status = next_link(a, &parents_table, step->serial, (uint64_t)step->row.cursor, &serial))) {
        status = look_at_parent(a, arrived, serial, step->serial, &parent);
        if (!status && !parent.has_arrived)
            status = round_reaches(a, arrived, serial, ret);
        if (*ret)
            break;
        step->row.cursor = (int64_t)serial;
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* No parent has started it: one that blocks it says more than one that was not planned. */
static enum status skip_any(struct apply *a, const struct step *arrived, struct step *step)
{
    struct parent parent = {.has_arrived = false};
    uint64_t serial = 0;
    enum status status = STATUS_OK;
    while (!status && !(parent.has_arrived && parent.verdict == VERDICT_BLOCKED) &&
           !(status = next_link(a, &parents_table, step->serial, serial, &serial)))
        status = look_at_parent(a, arrived, serial, step->serial, &parent);
    if (status == STATUS_NOT_FOUND)
        parent.verdict = VERDICT_NOT_PLANNED;
    return status && status != STATUS_NOT_FOUND ? status : skip_for(a, step, &parent);
}

static enum status arrive_at_any(struct apply *a, const struct step *arrived, struct step *step, bool is_new)
{
    struct parent parent;
    bool has_more = false;
    enum status status = look_at_parent(a, arrived, arrived->serial, step->serial, &parent);
    if (status ||
        (parent.verdict != VERDICT_RUNS && !is_new && !step->row.is_waiting && !is_blocked_anew(a, step, &parent)))
        return status;
    step_reopen(&step->row);
    if (parent.verdict == VERDICT_RUNS)
        status = step_start(a, step, ID_BYTES(arrived->row.execution));
    if (!status)
        status = has_more_parents(a, arrived, step, &has_more);
    if (!status)
        status = step_set_waiting(a, step, has_more);
    if (!status && step_has_result(&step->row) && step->row.end.status == RUN_PENDING)
        status = skip_any(a, arrived, step);
    return status ? status : step_settle_stored(a, step);
}

/* --- a result arrives --- */

/* The result came too late for this dependent: it has missed that time, unless a run for a later one covers it. */
static enum status pass_by(struct apply *a, const struct step *arrived, const struct job_spec *spec)
{
    const int64_t due_ms = arrived->row.scheduled_ms;
    struct job_marks marks;
    struct link_row link;
    enum status status = need_marks(a, spec->serial, &marks);
    if (!status)
        status = need_parent_link(a, spec->serial, arrived->serial, &link);
    if (!status)
        status = health_unblock(a, spec->serial, due_ms);
    if (status || !spec->enabled || step_verdict((enum link_on)link.on, &arrived->row.end) != VERDICT_RUNS)
        return status;

    bool has_run = marks.last_run_ms >= due_ms;
    if (spec->rules.every_run_counts && has_rule(a, RULE_ONLY_WORK_CLOSES)) {
        struct step step;
        TRY(or_absent(load_step(a, &arrived->round, spec->serial, &step)));
        has_run = step.row.open > 0 || step_has_started(&step.row);
    }
    if (has_run)
        return STATUS_OK;
    return health_miss(a, spec->serial, &(struct decided_range){due_ms, due_ms, 1, false, REASON_CATCHUP_WINDOW, false},
                       false);
}

enum lateness {
    LATE_NO_MATTER, /* the result has its usual effect */
    LATE_PASSES_BY, /* the round gets no such step */
    LATE_SKIPS,     /* the step gets a skipped run, which blocks the steps below it */
};

/* `catchup_window` prevents a late start. But a job whose work counts must still learn that it lacks this due time. */
static enum status judge_lateness(struct apply *a, const struct step *arrived, const struct job_spec *spec,
                                  enum lateness *ret)
{
    const bool is_late = spec->catchup_window_ms > 0 && arrived->row.delay_ms > spec->catchup_window_ms;
    *ret = is_late ? LATE_PASSES_BY : LATE_NO_MATTER;
    if (!is_late || !has_rule(a, RULE_LATE_BLOCKS))
        return STATUS_OK;

    struct link_row link;
    TRY(need_parent_link(a, spec->serial, arrived->serial, &link));
    const enum step_verdict verdict = step_verdict((enum link_on)link.on, &arrived->row.end);

    bool counts = false, counts_below = false, has_step = false;
    TRY(job_work_counts(&a->view, spec->serial, false, &counts, a->err));
    TRY(job_has_counting_below(&a->view, spec->serial, &counts_below, a->err));
    TRY(apply_exists(a, KEY(&steps_table, &arrived->round, spec->serial), &has_step));

    const bool is_blocked = verdict == VERDICT_BLOCKED && (counts || counts_below);
    const bool would_start = verdict == VERDICT_RUNS && spec->enabled && spec->rules.depends_count == 1 && !has_step;
    if (is_blocked)
        *ret = LATE_NO_MATTER;
    else if (would_start && counts_below)
        *ret = LATE_SKIPS;
    return STATUS_OK;
}

static enum status skip_late(struct apply *a, struct step *step)
{
    TRY(step_skip_for(a, step, REASON_CATCHUP_WINDOW, "the result of its parent arrived after its catchup_window"));
    return save_step(a, step);
}

/* The result of a repair may start a decided step again. A resume that was planned before would start it twice. */
static enum status outdate_plans(struct apply *a, const struct step *arrived, const struct step *step)
{
    const bool is_repair = (arrived->row.flags & ROUND_IS_REPAIR) != 0;
    if (!is_repair || !step_has_result(&step->row) || !has_rule(a, RULE_REPAIR_OUTDATES_PLANS))
        return STATUS_OK;

    struct round_row round;
    TRY(need_round(a, &step->round, &round));
    round.restarts++;
    return save_round(a, &step->round, &round);
}

/* BUSY: nothing has changed, because the job needs the times of the source. */
static enum status arrive(struct apply *a, const struct arrival *arrival, uint64_t serial)
{
    const struct step *arrived = &arrival->step;
    struct job_spec spec;
    struct step step;
    bool is_apart = false, is_resumed = false;
    bool is_passed = true;
    TRY(need_spec(a, serial, &spec));
    TRY(items_pass_result(a, arrived, &spec, &is_passed));
    if (!is_passed)
        return STATUS_OK;

    enum status status = resume_arrive(a, arrived, serial, &is_resumed);
    if (status || is_resumed || (arrived->row.flags & STEP_IS_COMPLETING) != 0)
        return status;
    if (!run_status_is_failure((enum run_status)arrived->row.end.status))
        status = is_fallback(a, &spec, &is_apart);
    if (status || is_apart)
        return status;
    enum lateness lateness;
    TRY(judge_lateness(a, arrived, &spec, &lateness));
    if (lateness == LATE_PASSES_BY)
        return pass_by(a, arrived, &spec);
    status = load_step(a, &arrived->round, serial, &step);
    bool is_new = status == STATUS_NOT_FOUND;
    if (status && !is_new)
        return status;
    const uint32_t parent_count = (uint32_t)spec.rules.depends_count;
    bool is_join = parent_count > 1 && !spec.rules.depends_any, is_reached = (step.row.flags & STEP_IS_COLLECTED) == 0;
    status = is_join && is_new ? round_reaches(a, arrived, serial, &is_reached) : STATUS_OK;
    if (status || (is_join && !is_reached && !spec.enabled))
        return status;
    if (is_join && !is_reached)
        return arrival->times.next_ms == SOURCE_TIMES_UNKNOWN.next_ms ? STATUS_BUSY
                                                                      : collect_end(a, arrival, serial, parent_count);
    if (!is_new)
        TRY(outdate_plans(a, arrived, &step));
    if (is_new || (arrived->row.flags & ROUND_IS_REPAIR) != 0) {
        step.row.scheduled_ms = arrived->row.scheduled_ms;
        step.row.origin = arrived->row.origin;
        step.row.source = arrived->row.source;
        step.row.flags = arrived->row.flags & ROUND_INHERITED;
    }
    step.row.flags |= arrived->row.flags & ROUND_WAITS; /* only one branch may have had an approval */
    if (lateness == LATE_SKIPS)
        return skip_late(a, &step);
    return parent_count > 1 && spec.rules.depends_any ? arrive_at_any(a, arrived, &step, is_new)
                                                      : arrive_at_all(a, arrived, &step, is_new, parent_count);
}

/* *ret_is_done false: the budget is used up, or the next dependent needs the times of the source. */
static enum status visit_dependents(struct apply *a, struct arrival *arrival, uint32_t *budget, bool *ret_is_done)
{
    struct step *step = &arrival->step;
    uint64_t dependent = (uint64_t)step->row.followed;
    enum status status = STATUS_OK;
    for (; !status && *budget > 0; --*budget) {
        uint64_t next = 0;
        status = next_link(a, &children_table, step->serial, dependent, &next);
        if (!status)
            status = arrive(a, arrival, next);
        dependent = status ? dependent : next;
    }
    if (status == STATUS_BUSY && arrival->times.next_ms == SOURCE_TIMES_UNKNOWN.next_ms)
        status = STATUS_OK;
    *ret_is_done = status == STATUS_NOT_FOUND;
    step->row.followed = *ret_is_done ? INT64_MAX : (int64_t)dependent;
    return status && !*ret_is_done ? status : save_step(a, step);
}

/* --- steps that wait in vain --- */

/* One that has had runs comes first, because its result may be what another one waits for. NOT_FOUND: none waits. */
static enum status find_waiting(struct apply *a, const struct id *round, struct step *ret)
{
    struct rows rows = apply_rows(a, KEY(&steps_table, round));
    struct step step = {.round = *round};
    bool is_found = false;
    while (rows_next(&rows, &step.row)) {
        if (!step.row.is_waiting || (is_found && step.row.end.status == RUN_PENDING))
            continue;
        step.serial = key_number(&rows.key, 1);
        *ret = step;
        is_found = true;
    }
    return rows_end(&rows, is_found ? STATUS_OK : rows.status);
}

/* The parent that never came counts as skipped. */
static enum status end_waiting(struct apply *a, const struct id *round)
{
    struct step step, missing;
    struct round_row row;
    uint64_t parent = 0;
    enum status status = load_round(a, round, &row);
    if (!status) /* a repair may have begun since */
        status = row.active > 1 ? STATUS_NOT_FOUND : find_waiting(a, round, &step);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    bool is_started;
    if ((status = cleanup_end_wait(a, &step, &is_started)) || is_started)
        return status;
    status = next_link(a, &parents_table, step.serial, (uint64_t)step.row.cursor, &parent);
    if (!status)
        status = load_step(a, round, parent, &missing);
    if (!status && step_has_result(&missing.row))
        parent = 0; /* the job itself has lost the link */
    if (!status || status == STATUS_NOT_FOUND)
        status = step_set_waiting(a, &step, false);
    if (!status && step.row.end.status == RUN_PENDING)
        status = step_skip(a, &step, VERDICT_BLOCKED, parent, &(struct step_end){.culprit = (int64_t)parent},
                           &(struct id){{0}});
    return status ? status : step_settle_stored(a, &step);
}

static enum status follow_result(struct apply *a, const struct event_row *event, struct source_times times,
                                 uint32_t *budget, bool *ret_is_done)
{
    struct arrival arrival = {.times = times, .budget = budget};
    struct step *step = &arrival.step;
    enum status status = need_step(a, &event->round, (uint64_t)event->serial, step);
    if (!status && event->count == STEP_ENDS) {
        step->row.open--;
        return step_settle_stored(a, step);
    }
    if (!status && event->count == STEP_SUMS_UP)
        return summaries_settle(a, step, budget, ret_is_done);
    if (status || !step_has_result(&step->row) || step->row.results != event->count)
        return status; /* a repair has begun since, whose result has an event of its own */
    TRY(fan_out_follow_result(a, step));
    status = visit_dependents(a, &arrival, budget, ret_is_done);
    return status || !*ret_is_done || !step->row.is_awaited ? status : cleanups_wake(a, step);
}

enum status follow_step(struct apply *a, const struct event_key *key, const struct event_row *event,
                        struct source_times times, uint32_t *budget)
{
    const struct id round = event->round;
    bool is_done = true;
    enum status status = event->serial != 0              ? follow_result(a, event, times, budget, &is_done)
                         : event->count == ROUND_GOES_ON ? round_go_on(a, &round, budget, &is_done)
                                                         : end_waiting(a, &round);
    if (status || !is_done)
        return status;
    status = remove_event(a, key);
    return status ? status : round_count(a, &round, -1);
}
