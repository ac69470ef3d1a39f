/* DECIDE and TRIGGER: create runs for due times (overlap.c), or record dropped due times. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/calls/calls.h"
#include "state/copies/apply/copies.h"
#include "state/deadlines/apply_internal.h"
#include "state/health/apply/health_internal.h"
#include "state/homes/apply/homes_internal.h"
#include "state/hosts/match.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/new_items/apply_internal.h"
#include "state/ping/apply/ping_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/problems/counting.h"
#include "state/restore/strays.h"
#include "state/results/apply/results_internal.h"
#include "state/rounds/apply/owing_nodes.h"
#include "state/rounds/apply/holds.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/conditions.h"
#include "state/rounds/correction.h"
#include "state/rounds/resume.h"
#include "state/rounds/values.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/apply/items_internal.h"
#include "state/sets/apply/sets_internal.h"

bool decision_fits(const struct decision *decision, const struct job_spec *spec, const struct job_marks *marks)
{
    if ((marks->flags & MARKS_COUNTS_FROM_END) != 0 && marks->active > 0)
        return false; /* another run has begun since the leader decided */
    return decision->serial == spec->serial && decision->job_version == spec->version && spec->enabled &&
           (marks->flags & MARKS_AWAITS_HANDOVER) == 0 && decision->from_mark_ms == marks->mark_ms &&
           decision->to_mark_ms >= decision->from_mark_ms;
}

/* The due times of a decision, while they get their runs. */
struct beginning {
    struct reader due_times; /* those that follow the current one */
    uint32_t left;
    const struct placement_node *nodes;
    uint32_t node_count;
    struct siblings siblings;
    struct stray_search strays;
    struct bytes done_sets; /* by strays, for the current due time */
    struct bytes left_out;  /* `absent_nodes` of the runs */
};

/* How many of the due times that follow have this time: the runs on the other nodes. */
static uint32_t count_siblings(const struct beginning *b, int64_t scheduled_ms)
{
    struct reader due_times = b->due_times;
    uint32_t count = 0;
    while (count < b->left && take_due_time(&due_times, b->node_count).scheduled_ms == scheduled_ms &&
           !due_times.failed)
        count++;
    return count;
}

/* *ret_begun false: the run is skipped at once. */
static enum status begin_due_time(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                  const struct decided_due_time *due_time, struct beginning *b, bool *ret_begun)
{
    const struct placement_node *nodes = b->nodes;
    struct open_run run = {
        .execution = due_time->execution,
        .trigger = due_time->trigger,
        .reason = due_time->reason,
        .scheduled_ms = due_time->scheduled_ms,
        .pinned = spec->placement == PLACEMENT_ALL,
        .extras.absent_nodes = b->left_out,
        .extras.moved_from_ms = due_time->moved_from_ms,
    };
    bool is_done = false;
    enum status status = is_reported_early(a, spec, due_time->scheduled_ms, &is_done);
    *ret_begun = is_done;
    if (status || is_done)
        return status;
    enum due_run earlier = DUE_RUN_NONE;
    if ((marks->flags & MARKS_HAS_COPIES) != 0 && !run.pinned && !job_tracks_hosts(&spec->rules) &&
        has_rule(a, RULE_LEFT_TIMES))
        status = due_run_find(a, spec, due_time->scheduled_ms, &earlier);
    *ret_begun = earlier == DUE_RUN_STANDS;
    if (status || *ret_begun)
        return status;
    if (has_rule(a, RULE_HOSTS) && !run.pinned && earlier == DUE_RUN_NONE && job_shares_run_ids(spec, marks) &&
        spec->rules.set_count == 0)
        return due_run_begin(a, spec, marks, &run, due_time->node == NODE_NONE ? NULL : &nodes[due_time->node],
                             ret_begun);
    if (run.pinned && due_time->home != 0)
        memcpy(run.node, nodes[due_time->home - 1].name, sizeof run.node);
    if (spec->rules.set_count > 0) {
        struct set_time time = {.model = &run,
                                .done_sets = b->done_sets,
                                .siblings = &b->siblings,
                                .following = count_siblings(b, due_time->scheduled_ms)};
        status = sets_begin_runs(a, spec, marks, &time);
        *ret_begun = time.begun > 0;
        return status;
    }
    if (run.pinned && has_rule(a, RULE_ROUNDS))
        status = round_join(a, spec, marks, &run, &b->siblings, count_siblings(b, due_time->scheduled_ms));
    if (!status)
        status = begin_run(a, spec, marks, &run, false, due_time->node == NODE_NONE ? NULL : &nodes[due_time->node]);
    *ret_begun = run.phase != 0;
    return status;
}

/* The catch-up after a restore leaves out what hosts have run for the old cluster. */
static enum status begin_unless_done(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                     const struct decided_due_time *due_time, struct beginning *b, bool *ret_begun)
{
    if (id_time_ms(&marks->newest) < due_time->scheduled_ms || !has_rule(a, RULE_RESTORE_KEEPS_HOST_RUNS))
        return begin_due_time(a, spec, marks, due_time, b, ret_begun);
    struct buffer done;
    buffer_init(&done, ENTRY_SIZE_MAX);
    enum status status = strays_find_done(a, &spec->id, &marks->newest, &b->strays, due_time->scheduled_ms, &done);
    b->done_sets = buffer_bytes(&done);
    if (!status && (done.size == 0 || spec->rules.set_count > 0))
        status = begin_due_time(a, spec, marks, due_time, b, ret_begun);
    *ret_begun |= done.size > 0;
    b->done_sets = NO_BYTES;
    buffer_deinit(&done);
    return status;
}

/* Due times that a rule of level 2 drops one by one share a row while nothing else is decided between them. */
static bool is_continued(enum reason reason)
{
    return reason == REASON_PAUSED || reason == REASON_CALENDAR || reason == REASON_MAX_RUNS;
}

static enum status put_range(struct apply *a, const struct dropped_range *range)
{
    return apply_put(a, KEY(&ranges_table, range->serial, range->first_ms), range);
}

/* Joins the job's newest range if that ended where this decision begins. *ret false: it has to stand alone. */
static enum status continue_range(struct apply *a, uint64_t serial, const struct decision *decision,
                                  const struct decided_range *dropped, bool *ret)
{
    struct rows rows =
        rows_backward(&a->view, KEY(&ranges_table, serial), KEY(&ranges_table, serial, dropped->first_ms), a->err);
    struct dropped_range range;
    *ret = false;
    enum status status = rows_first(&rows, &range);
    if (status || range.reason != dropped->reason || range.through_ms != decision->from_mark_ms)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;

    /* A step that counts owes each time of the row, so a longer row would reopen what is repaired or dismissed. */
    bool is_owed_below = false;
    if (dropped->reason == REASON_PAUSED && has_rule(a, RULE_PLANNED_STOPS))
        TRY(job_has_counting_below(&a->view, serial, &is_owed_below, a->err));
    if (is_owed_below)
        return STATUS_OK;

    range.last_ms = dropped->last_ms;
    range.count += dropped->count;
    range.at_least |= dropped->at_least;
    range.decided_ms = a->wall_ms;
    range.through_ms = decision->to_mark_ms;
    *ret = true;
    return put_range(a, &range);
}

static enum status publish_dropped(struct apply *a, uint64_t serial, const struct decided_range *dropped)
{
    struct state_change *change = state_changes_add(a->changes, CHANGE_DROPPED, serial);
    if (!change)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
    change->reason = dropped->reason;
    change->count = dropped->count;
    change->scheduled_ms = dropped->first_ms;
    change->completed_ms = dropped->last_ms;
    return STATUS_OK;
}

/* Level 3: due times without a run count for health, and are ends for the jobs below. */
static enum status follow_dropped(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                  const struct decision *decision, const struct decided_range *dropped)
{
    enum status status = spec->rules.set_count > 0
                             ? problems_miss_sets(a, spec, dropped)
                             : health_miss(a, spec->serial, dropped, decision->due_time_count > 0);
    if (!status && spec->rules.every_run_counts)
        status = problems_take_recalled(a, spec->serial, &marks->newest, dropped);
    if (!status)
        status = deadlines_miss(a, spec, dropped);
    return status || (marks->flags & MARKS_HAS_DEPENDENTS) == 0 ? status : round_drop(a, spec, marks, dropped);
}

static enum status store_range(struct apply *a, uint64_t serial, const struct decision *decision,
                               const struct decided_range *dropped)
{
    bool is_alone = decision->range_count == 1 && decision->due_time_count == 0, joined = false;
    enum status status = STATUS_OK;
    if (is_alone && is_continued(dropped->reason))
        status = continue_range(a, serial, decision, dropped, &joined);
    if (status || joined)
        return status ? status : publish_dropped(a, serial, dropped);
    struct dropped_range range = {
        .serial = serial,
        .first_ms = dropped->first_ms,
        .last_ms = dropped->last_ms,
        .count = dropped->count,
        .at_least = dropped->at_least,
        .reason = dropped->reason,
        .decided_ms = a->wall_ms,
        .through_ms = is_alone && is_continued(dropped->reason) ? decision->to_mark_ms : 0,
    };
    status = put_range(a, &range);
    return status ? status : publish_dropped(a, serial, dropped);
}

static enum status drop_range(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                              const struct decision *decision, const struct decided_range *dropped)
{
    const bool is_reported_by_hosts = spec->rules.is_autonomous && dropped->reason != REASON_NO_BUSINESS_DAY;
    if (is_reported_by_hosts && reason_class(dropped->reason) == CLASS_PROBLEM && has_rule(a, RULE_PROBLEMS))
        return problems_miss_below(a, spec->serial, dropped);
    enum status status = note_missed(a, spec, dropped);
    if (!status && has_rule(a, RULE_ROUNDS))
        status = follow_dropped(a, spec, marks, decision, dropped);
    return status ? status : store_range(a, spec->serial, decision, dropped);
}

/* A catch-up has not missed the times that the old cluster has decided. The later run covers them, as usual. */
static enum status drop_unless_done(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                    const struct decision *decision, struct decided_range range)
{
    bool is_decided = false;
    if (!spec->rules.is_autonomous && id_time_ms(&marks->newest) >= range.last_ms &&
        reason_class(range.reason) == CLASS_PROBLEM && has_rule(a, RULE_RESTORE_KEEPS_HOST_RUNS)) {
        const enum status status = strays_find_later(a, &spec->id, &marks->newest, range.last_ms, &is_decided);
        if (status)
            return status;
    }
    if (is_decided)
        range.reason = REASON_RESTORED;
    if (!is_decided || spec->rules.every_run_counts)
        return drop_range(a, spec, marks, decision, &range);
    return store_range(a, spec->serial, decision, &range);
}

/* Due times that max_runs leaves out of a decision; consecutive ones share a range. */
struct left_out {
    struct apply *a;
    const struct job_spec *spec;
    struct job_marks *marks;
    const struct decision *decision;
    struct reader ranges; /* of the decision: where one lies between two due times, they do not share a range */
    struct decided_range range;
};

static enum status end_range(struct left_out *left)
{
    enum status status = STATUS_OK;
    if (left->range.count > 0)
        status = drop_range(left->a, left->spec, left->marks, left->decision, &left->range);
    left->range = (struct decided_range){.count = 0};
    return status;
}

static bool is_next(const struct left_out *left, int64_t due_time_ms)
{
    struct reader ranges = left->ranges;
    bool is_next = left->range.count > 0 && due_time_ms > left->range.last_ms;
    for (uint32_t i = 0; i < left->decision->range_count && is_next; i++) {
        struct decided_range range = take_range(&ranges);
        is_next = range.last_ms < left->range.last_ms || range.first_ms > due_time_ms;
    }
    return is_next;
}

static enum status leave_out(struct left_out *left, int64_t due_time_ms)
{
    if (left->range.count > 0 && due_time_ms == left->range.last_ms)
        return STATUS_OK; /* the same due time on another node */
    enum status status = is_next(left, due_time_ms) ? STATUS_OK : end_range(left);
    if (left->range.count == 0)
        left->range = (struct decided_range){.first_ms = due_time_ms, .reason = REASON_MAX_RUNS};
    left->range.last_ms = due_time_ms;
    left->range.count++;
    return status;
}

static enum status begin_or_leave_out(struct left_out *left, const struct decided_due_time *due_time,
                                      struct beginning *b)
{
    bool takes, begun = true;
    enum status status = may_begin(left->a, left->spec, due_time, &takes);
    if (status || !takes)
        return status ? status : leave_out(left, due_time->scheduled_ms);
    TRY(begin_unless_done(left->a, left->spec, left->marks, due_time, b, &begun));

    /* A due time that waits for its parents can still be skipped, so it counts at the end of that wait. */
    const bool counts_now = begun && left->spec->rules.awaited_count == 0;
    return counts_now ? count_due_time(left->a, left->spec, due_time) : STATUS_OK;
}

static enum status find_left_out_nodes(struct apply *a, const struct job_spec *spec, struct beginning *b)
{
    char nodes[NODE_LIST_SIZE] = "";
    struct reader due_times = b->due_times;
    for (uint32_t i = 0; i < b->left; i++) {
        const struct decided_due_time due_time = take_due_time(&due_times, b->node_count);
        if (due_time.home != 0 && !due_times.failed)
            node_list_add(nodes, b->nodes[due_time.home - 1].name);
    }
    return left_out_find(a, spec, nodes, &b->left_out);
}

static enum status save_move_marks(struct apply *a, uint64_t serial, const struct move_marks *moves)
{
    if (!has_rule(a, RULE_BUSINESS_CALENDAR))
        return apply_malformed(a);

    struct job_tally tally;
    TRY(load_tally(a, serial, &tally));
    tally.moves = *moves;
    return save_tally(a, serial, &tally);
}

/* Each original time that has moved onto another due time lacks its own run. It is in no stored range, because it is no
 * due time, and may lie in the future. */
static enum status miss_merged_times(struct apply *a, const struct job_spec *spec, struct decision_reader *decision)
{
    for (uint32_t i = 0; i < decision->decision.merged_count; i++) {
        const int64_t original_ms = take_i64(&decision->merged);
        if (original_ms <= 0)
            return apply_malformed(a);

        const struct decided_range time = {
            .first_ms = original_ms, .last_ms = original_ms, .count = 1, .reason = REASON_MERGED};
        if (spec->rules.set_count > 0)
            TRY(problems_miss_sets(a, spec, &time));
        else
            TRY(health_miss(a, spec->serial, &time, true));
    }
    return STATUS_OK;
}

enum status run_decision(struct apply *a, struct decision_reader *decision, const struct job_spec *spec,
                         struct job_marks *marks, const struct placement_node *nodes, uint32_t node_count)
{
    enum status status = STATUS_OK;
    struct left_out left = {
        .a = a, .spec = spec, .marks = marks, .decision = &decision->decision, .ranges = decision->ranges};
    struct beginning b = {.due_times = decision->due_times,
                          .left = decision->decision.due_time_count,
                          .nodes = nodes,
                          .node_count = node_count};
    if (spec->placement == PLACEMENT_ALL && b.left > 0)
        TRY(find_left_out_nodes(a, spec, &b));
    begin_runs_of_job(a);
    for (uint32_t i = 0; !status && i < decision->decision.range_count; i++) {
        struct decided_range range = take_range(&decision->ranges);
        status =
            decision->ranges.failed ? apply_malformed(a) : drop_unless_done(a, spec, marks, &decision->decision, range);
    }
    while (!status && b.left > 0) {
        struct decided_due_time due_time = take_due_time(&b.due_times, node_count);
        b.left--;
        if (decision->decision.has_moves)
            due_time.moved_from_ms = take_i64(&decision->moved_from);
        status = b.due_times.failed ? apply_malformed(a) : begin_or_leave_out(&left, &due_time, &b);
    }
    if (!status)
        status = end_range(&left);
    if (!status)
        status = miss_merged_times(a, spec, decision);
    if (!status && decision->decision.has_moves)
        status = save_move_marks(a, spec->serial, &decision->decision.moves);
    marks->mark_ms = decision->decision.to_mark_ms;
    return status;
}

/* After an outage, an open run may have ended long ago, and its report is still on the way. */
static bool is_punctual(const struct apply *a, const struct decision *decision)
{
    enum { PUNCTUAL_MS = 5000 };
    return decision->due_time_count > 0 && decision->range_count == 0 &&
           a->wall_ms - decision->to_mark_ms < PUNCTUAL_MS;
}

static enum status decide_one(struct apply *a, struct decision_reader *decision, const struct placement_node *nodes,
                              uint32_t node_count)
{
    uint64_t serial = decision->decision.serial;
    struct job_spec spec;
    struct job_marks marks;
    enum status status = load_spec(a, serial, &spec);
    if (status == STATUS_NOT_FOUND) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (!status)
        status = need_marks(a, serial, &marks);
    if (status)
        return status;
    if (!decision_fits(&decision->decision, &spec, &marks)) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    bool has_hold = false;
    if ((marks.flags & MARKS_HAS_DEPENDENTS) != 0)
        TRY(rows_exist(&a->view, KEY(&round_holds_table, serial), &has_hold, a->err));
    const bool meets_open_run = (marks.active > 0 || has_hold) && is_punctual(a, &decision->decision);
    status = run_decision(a, decision, &spec, &marks, nodes, node_count);
    if (!status)
        status = save_marks(a, serial, &marks);
    if (!status && meets_open_run)
        status = blocking_review(a, &spec, &marks);
    if (!status && meets_open_run && has_hold)
        status = round_holds_follow_due_time(a, serial);
    bool is_over = false;
    if (!status)
        status = has_had_all_runs(a, &spec, &is_over);
    if (!status && (is_over || decision->decision.disable_after))
        status = disable_job(a, &spec, &marks, is_over ? DISABLED_MAX_RUNS : DISABLED_ENDED);
    return status;
}

enum status apply_decide(struct apply *a)
{
    struct placement_node nodes[COMMAND_NODES_MAX];
    uint32_t node_count;
    enum status status = take_current_nodes(a, nodes, &node_count);
    if (!status)
        status = note_clock(a);
    if (status)
        return status;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct decision_reader decision;
        take_decision(&a->body, &decision);
        if (a->body.failed)
            break;
        status = decide_one(a, &decision, nodes, node_count);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

/* --- TRIGGER --- */

/* The log may have the same command twice, if the proposer did not learn that the first one was appended. */
static enum status execution_is_known(struct apply *a, const struct id *execution, bool *ret)
{
    enum status status = apply_exists(a, KEY(&open_table, execution), ret);
    if (status || *ret)
        return status;
    return apply_exists(a, KEY(&executions_table, execution), ret);
}

/* *ret_found false: the job does not exist. */
static enum status load_job_by_id(struct apply *a, const struct id *id, struct job_spec *ret,
                                  struct job_marks *ret_marks, bool *ret_found)
{
    struct job_row job;
    enum status status = apply_get(a, KEY(&jobs_table, id), &job);
    *ret_found = status == STATUS_OK;
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    status = need_spec(a, job.serial, ret);
    return status ? status : need_marks(a, job.serial, ret_marks);
}

/* The data that all runs of one TRIGGER share. */
struct triggering {
    const struct trigger_run *command;
    const struct job_spec *spec;
    struct job_marks *marks;
    struct trigger_cause cause;
    struct run_extras extras;
    uint32_t count; /* of the runs; 0 once the first one has begun their round */
    /* Level 3: the step that an event START names. */
    struct event_row start; /* without its texts */
    enum reason skipped_as; /* NONE: it runs */
    int64_t asked_ms;       /* round_asked_ms */
    int64_t round_trigger;
    bool waits_for_pause; /* that has begun since; any pause, if no later run covers the step */
    bool is_owed;         /* COMMAND_FIELD_OWED of an earlier entry */
    bool has_bad_list;    /* level 9: the run fails at once, with `error` */
    char error[ERROR_TEXT_SIZE];
};

static enum status begin_round(struct apply *a, struct triggering *t, struct open_run *run)
{
    const struct id *replayed = id_is_zero(&t->cause.replayed) ? NULL : &t->cause.replayed;
    enum status status = !id_is_zero(&t->start.round) ? round_continue(a, &t->start, t->count, &run->extras)
                                                      : round_begin(a, t->spec, t->marks, run, t->count, replayed);
    t->extras = run->extras;
    t->count = 0;
    return status;
}

/* In a corrected round, a resume, a replay and a trigger that repairs a step all need its approval. */
static enum status begin_triggered_run(struct apply *a, const struct triggering *t, struct open_run *run,
                                       const struct placement_node *node)
{
    if ((run->trigger != TRIGGER_MANUAL && run->trigger != TRIGGER_REPLAY) || !has_rule(a, RULE_RETRY))
        return begin_run(a, t->spec, t->marks, run, t->command->force, node);
    struct job_spec spec = *t->spec;
    const enum status status = correction_add_approval(&a->view, run_round(run), &spec.rules, a->err);
    return status ? status : begin_run(a, &spec, t->marks, run, t->command->force, node);
}

static bool is_owed_in_pause(const struct apply *a, const struct triggering *t)
{
    return t->is_owed || a->own.values[COMMAND_FIELD_OWED - COMMAND_FIELD_OWN].data != NULL;
}

/* `node` NULL: no node yet. */
static enum status trigger_one(struct apply *a, struct triggering *t, struct open_run *run,
                               const struct placement_node *node)
{
    run->trigger = t->cause.trigger;
    run->scheduled_ms = t->cause.scheduled_ms != 0 ? t->cause.scheduled_ms : a->wall_ms;
    run->overrides = t->command->overrides;
    run->job_version = t->cause.job_version;
    memcpy(run->executor, t->cause.executor, sizeof run->executor);
    run->extras = t->extras;
    enum status status = has_rule(a, RULE_ROUNDS) && t->count > 0 ? begin_round(a, t, run) : STATUS_OK;
    if (status)
        return status;

    /* A step that its parents do not let run loses nothing to the pause. */
    const bool is_rare = is_owed_in_pause(a, t);
    const bool is_taken_by_pause = !t->waits_for_pause && t->skipped_as == REASON_NONE;
    if (is_rare && is_taken_by_pause && t->round_trigger != TRIGGER_MANUAL)
        run->extras.round_flags |= STEP_IS_OWED;
    if (t->waits_for_pause)
        run->reason = REASON_PAUSED;
    else if (t->cause.trigger == TRIGGER_DEPENDENCY && t->command->reason == REASON_PAUSED)
        return skip_run(a, t->spec, t->marks, run, REASON_PAUSED, NULL);
    if (t->skipped_as != REASON_NONE)
        return skip_run(a, t->spec, t->marks, run, t->skipped_as, t->error);
    if (t->has_bad_list)
        return fail_run(a, t->spec, t->marks, run, t->error);
    if ((t->marks->flags & MARKS_IS_QUARANTINED) != 0)
        return skip_run(a, t->spec, t->marks, run, REASON_QUARANTINED, NULL);
    return begin_triggered_run(a, t, run, node);
}

static enum status trigger_on_any(struct apply *a, struct triggering *t)
{
    struct open_run run = {.execution = t->command->execution, .reason = t->command->reason};
    struct placement_node node = t->command->node;
    bool current;
    t->count = 1;
    begin_runs_of_job(a);
    enum status status = node_is_current(a, &node, &current);
    if (!current)
        node.session = 0;
    return status ? status : trigger_one(a, t, &run, node.name[0] == '\0' ? NULL : &node);
}

static enum status trigger_on_all(struct apply *a, struct triggering *t)
{
    struct trigger_run chosen = *t->command;
    enum status status = t->cause.trigger == TRIGGER_REPLAY && !id_is_zero(&t->start.round)
                             ? round_choose_homes(a, &t->start, &chosen)
                             : STATUS_OK;
    t->count = chosen.home_count;
    /* A retry leaves out the nodes that have done the work, and a notifier needs only one node. */
    const bool needs_each_node = t->cause.trigger != TRIGGER_REPLAY && t->cause.trigger != TRIGGER_NOTIFICATION;
    if (!status && needs_each_node) {
        char nodes[NODE_LIST_SIZE] = "";
        for (uint32_t i = 0; i < chosen.home_count; i++)
            node_list_add(nodes, chosen.homes[i].node);
        status = left_out_find(a, t->spec, nodes, &t->extras.absent_nodes);
    }
    begin_runs_of_job(a);
    for (uint32_t i = 0; i < chosen.home_count && !status; i++) {
        const struct trigger_home *home = &chosen.homes[i];
        struct open_run run = {.execution = home->execution,
                               .pinned = true,
                               .reason = home->node[0] == '\0' ? REASON_NO_NODE : REASON_NONE};
        memcpy(run.node, home->node, sizeof run.node);
        status = trigger_one(a, t, &run, NULL);
    }
    return status;
}

/* A replay runs the document of its version, which retention may have removed. */
static enum status version_is_kept(struct apply *a, const struct job_spec *spec, uint32_t version, bool *ret)
{
    *ret = version == 0 || version == spec->version;
    if (*ret)
        return STATUS_OK;
    return apply_exists(a, KEY(&versions_table, spec->serial, version), ret);
}

/* A step that was active in a restored snapshot may have run since, so it does not start. */
static enum status take_step(struct apply *a, struct triggering *t, const struct event_row *start)
{
    struct round_row round;
    t->start = (struct event_row){.serial = start->serial, .round = start->round};
    t->skipped_as = (enum reason)start->reason;
    (void)snprintf(t->error, sizeof t->error, "%s", start->error.size > 0 ? (const char *)start->error.data : "");
    enum status status = load_round(a, &start->round, &round);
    t->asked_ms = round_asked_ms(&start->round, &round);
    t->round_trigger = round.trigger;
    const bool needs_own_run = step_needs_own_run(round.trigger, &t->spec->rules);
    t->waits_for_pause = has_rule(a, RULE_STEPS_WAIT) && t->cause.paused_ms > (needs_own_run ? 0 : t->asked_ms);
    if (round.is_restored && t->skipped_as == REASON_NONE)
        t->skipped_as = REASON_RESTORED;
    if (round.is_cancelled >= (t->spec->rules.is_cleanup ? CANCEL_CLEANUPS : CANCEL_STEPS) &&
        t->skipped_as == REASON_NONE)
        t->skipped_as = REASON_ROUND_CANCELLED;
    return status == STATUS_NOT_FOUND ? apply_missing(a, KEY(&rounds_table, &start->round)) : status;
}

/* Adds the parents that the event names to state->context. */
static enum status take_start(struct apply *a, struct triggering *t, const struct event_key *key)
{
    struct buffer *parents = &a->state->context;
    struct event_row event;
    enum status status = load_event(a, key, &event);
    if (status)
        return status;
    buffer_append(parents, event.executions.data, event.executions.size);
    if (parents->failed)
        return apply_buffer_failed(a, parents, "a list of runs");
    t->extras.parents = buffer_bytes(parents);
    if (!id_is_zero(&event.round))
        status = take_step(a, t, &event);
    return status ? status : remove_event(a, key);
}

/* The events START that the run answers name its parents. */
static enum status take_starts(struct apply *a, struct triggering *t)
{
    enum status status = STATUS_OK;
    buffer_clear(&a->state->context);
    for (uint32_t i = 0; i < t->cause.event_count && !status; i++) {
        struct event_key key = caused_event_at(&a->own, i).key;
        status = take_start(a, t, &key);
    }
    return status;
}

/* The jobs below would take the work of some hosts for that of all, so they do not start. */
static enum status take_only_hosts(struct apply *a, struct triggering *t)
{
    if (!has_rule(a, RULE_ONLY_HOSTS))
        return apply_malformed(a);
    if (t->spec->rules.hosts.size == 0)
        return apply_refuse(a, STATUS_STALE);
    t->extras.only_hosts = t->cause.only_hosts;
    if (t->spec->rules.on_all_hosts) {
        t->extras.round_flags |= STEP_IS_NARROWED;
        t->cause.no_dependents = true;
    }
    return STATUS_OK;
}

/* Refuses the entry where what it answers is gone. */
static enum status take_cause(struct apply *a, struct triggering *t)
{
    bool is_kept = true, are_there = true;
    t->cause = (struct trigger_cause){.trigger = TRIGGER_MANUAL};
    if (!has_rule(a, RULE_JOB_RULES))
        return STATUS_OK;
    if (!take_trigger_cause(&a->own, &t->cause))
        return apply_malformed(a);
    enum status status = t->cause.only_hosts.size > 0 ? take_only_hosts(a, t) : STATUS_OK;
    if (status || a->result->status)
        return status;
    status = version_is_kept(a, t->spec, t->cause.job_version, &is_kept);
    if (!status && !is_kept)
        return apply_refuse(a, STATUS_CONFLICT);
    if (!status)
        status = events_are_there(a, &t->cause, &are_there);
    if (!status && !are_there)
        return apply_refuse(a, STATUS_STALE);
    if (!status)
        status = t->cause.trigger == TRIGGER_NOTIFICATION ? take_message(a, &t->cause, t->spec, &t->extras)
                                                          : take_starts(a, t);
    t->extras.no_dependents = t->cause.no_dependents;
    t->extras.on_full_disk = t->command->on_full_disk;
    t->extras.link = t->cause.link;
    const struct bytes call = a->own.values[COMMAND_FIELD_CALL - COMMAND_FIELD_OWN];
    if (has_rule(a, RULE_CALLS) && t->cause.trigger == TRIGGER_REPLAY && call.size == ID_SIZE)
        memcpy(t->extras.call_id.bytes, call.data, ID_SIZE);
    return status;
}

/* A person who disables a step gives up its scheduled times. No later run makes up for a call. */
static bool is_owed_while_disabled(const struct apply *a, const struct triggering *t, enum disabled_reason reason)
{
    if (!has_rule(a, RULE_DROPPED_WORK))
        return false;
    if (reason == DISABLED_FAILURES || reason == DISABLED_QUARANTINED)
        return step_needs_own_run(t->round_trigger, &t->spec->rules);
    return t->round_trigger == TRIGGER_CALL ||
           (t->round_trigger == TRIGGER_BACKFILL && t->spec->rules.every_run_counts);
}

/* If a person has disabled the job since its round began, a skipped run stands for the work that the round lacks. */
static enum status answer_for_disabled(struct apply *a, struct triggering *t)
{
    struct job_row job;
    enum status status = apply_need(a, KEY(&jobs_table, &t->spec->id), &job);
    if (status)
        return status;

    const bool is_by_person = job.disabled_reason == DISABLED_USER;
    const bool is_paused = t->command->reason == REASON_PAUSED && !t->waits_for_pause;
    const bool was_wanted = is_by_person && job.disabled_ms > t->asked_ms && !is_paused && has_rule(a, RULE_STEPS_WAIT);
    if (t->skipped_as != REASON_NONE || !(was_wanted || is_owed_while_disabled(a, t, job.disabled_reason)))
        return round_pass_over(a, &t->start, REASON_DISABLED);
    t->skipped_as = REASON_DISABLED;
    status = trigger_on_any(a, t);
    return status ? status : save_marks(a, t->spec->serial, t->marks);
}

static bool tests_each_node(const struct apply *a, const struct triggering *t)
{
    return t->spec->rules.tells != 0 && t->command->home_count > 0 && has_rule(a, RULE_WATCHED_NOTIFIERS);
}

/* Creates the runs of the set or item with this index. */
static enum status trigger_set(struct apply *a, struct triggering of_set, uint32_t index)
{
    struct trigger_run command = *of_set.command;
    command.execution = set_run_id(&command.execution, index);
    for (uint32_t i = 0; i < command.home_count; i++)
        command.homes[i].execution = set_run_id(&command.homes[i].execution, index);

    of_set.command = &command;
    return command.home_count > 0 ? trigger_on_all(a, &of_set) : trigger_on_any(a, &of_set);
}

/* Gives each item a round, whose first step starts as the step with the list would have. */
static enum status add_items(struct apply *a, const struct triggering *t, const struct fan_out *fan_out)
{
    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    struct triggering of_item = *t;
    of_item.cause.trigger = TRIGGER_DEPENDENCY;
    if (fan_out->list.size > 0)
        TRY(new_items_start(a, fan_out, &t->command->execution));

    struct value_set item = {.key = 0};
    for (uint32_t index = fan_out->first_index; sets_next(fan_out->list, &item); index++) {
        of_item.start.round = set_run_id(&t->command->execution, index);
        TRY(fan_out_add_item(a, fan_out, &(struct new_item){of_item.start.round, index, item.values}, &params));
        of_item.extras.params = buffer_bytes(&params);
        TRY(trigger_set(a, of_item, index));
    }
    return STATUS_OK;
}

/* Begins the list, and creates its first items. An invalid list gets one failed run. */
static enum status trigger_items(struct apply *a, struct triggering *t)
{
    auto_buffer struct buffer inherited = {.limit = ENTRY_SIZE_MAX}, room = {.limit = LONG_VALUE_MAX};
    struct fan_out fan_out = {.spec = t->spec,
                              .inherited = &inherited,
                              .room = &room,
                              .start = {.first_round = t->command->execution,
                                        .parents = t->extras.parents,
                                        .reason = t->command->reason,
                                        .waits_for_pause = t->waits_for_pause,
                                        .is_owed = is_owed_in_pause(a, t)}};
    TRY(fan_out_begin(a, &t->start.round, &fan_out, t->error));
    t->has_bad_list = t->error[0] != '\0';
    return t->has_bad_list ? trigger_on_any(a, t) : add_items(a, t, &fan_out);
}

enum status trigger_further_items(struct apply *a, const struct id *round, uint64_t serial)
{
    struct job_spec spec;
    const enum status status = load_spec(a, serial, &spec);
    if (status == STATUS_NOT_FOUND)
        return fan_out_drop_rest(a, round, serial);
    TRY(status);

    auto_buffer struct buffer inherited = {.limit = ENTRY_SIZE_MAX}, room = {.limit = LONG_VALUE_MAX};
    struct fan_out fan_out = {.spec = &spec, .inherited = &inherited, .room = &room};
    struct fan_out_row row;
    struct job_marks marks;
    TRY(apply_need(a, KEY(&fan_outs_table, round, serial), &row));
    TRY(fan_out_continue(a, round, &row, &fan_out));
    TRY(need_marks(a, serial, &marks));

    const struct trigger_run command = {.execution = row.rest.first_round, .reason = (enum reason)row.rest.reason};
    struct triggering t = {.command = &command,
                           .spec = &spec,
                           .marks = &marks,
                           .cause = {.scheduled_ms = fan_out.step.row.scheduled_ms},
                           .extras = {.parents = row.rest.parents},
                           .start = {.serial = (int64_t)serial},
                           .skipped_as = fan_out.stopped_as,
                           .round_trigger = fan_out.parent.trigger,
                           .waits_for_pause = row.rest.waits_for_pause != 0,
                           .is_owed = row.rest.is_owed != 0};
    if (!spec.rules.fans_out && t.skipped_as == REASON_NONE) {
        t.skipped_as = REASON_PARENT;
        (void)snprintf(t.error, sizeof t.error, "%s", moved_step_error);
    }
    TRY(add_items(a, &t, &fan_out));
    return save_marks(a, serial, &marks);
}

/* Finds out whether the step expands a list. One that an edit has moved into or out of the items is skipped. */
static enum status admit_step(struct apply *a, struct triggering *t, bool *ret_fans_out)
{
    bool is_moved = false;
    TRY(items_admit_step(a, t->spec, &t->start.round, ret_fans_out, &is_moved));
    if (is_moved && t->skipped_as == REASON_NONE) {
        t->skipped_as = REASON_PARENT;
        (void)snprintf(t->error, sizeof t->error, "%s", moved_step_error);
    }
    *ret_fans_out &= t->skipped_as == REASON_NONE;
    return STATUS_OK;
}

/* Returns why a step with `only_new` leaves this list alone, or NONE. It loses no work, because its items stay new. */
static enum reason find_reason_to_keep_items(const struct triggering *t)
{
    if ((t->marks->flags & MARKS_IS_QUARANTINED) != 0)
        return REASON_QUARANTINED;
    if (t->cause.trigger == TRIGGER_REPLAY)
        return REASON_NONE;
    if (!t->spec->enabled)
        return REASON_DISABLED;
    return t->command->reason == REASON_PAUSED || t->waits_for_pause ? REASON_PAUSED : REASON_NONE;
}

static enum status create_runs(struct apply *a, struct triggering *t)
{
    const struct job_rules *rules = &t->spec->rules;
    bool fans_out = false;
    if (!id_is_zero(&t->start.round) && has_rule(a, RULE_ITEMS))
        TRY(admit_step(a, t, &fans_out));
    if ((rules->is_cleanup || rules->has_not_failed) && !id_is_zero(&t->start.round) && t->skipped_as == REASON_NONE) {
        bool runs;
        const enum status status = cleanup_admit(a, t->spec, &t->start, &runs);
        if (status || !runs)
            return status;
    }
    const bool is_step = !id_is_zero(&t->start.round) && t->cause.trigger != TRIGGER_REPLAY;
    if (is_step && t->command->reason == REASON_CALENDAR)
        return round_pass_over(a, &t->start, REASON_CALENDAR);
    if (fans_out && rules->only_new && find_reason_to_keep_items(t) != REASON_NONE)
        return round_pass_over(a, &t->start, find_reason_to_keep_items(t));
    if (is_step && !t->spec->enabled)
        return answer_for_disabled(a, t);
    const bool on_all = t->spec->placement == PLACEMENT_ALL && t->skipped_as == REASON_NONE; /* one run says why */
    const bool meets_open_run = is_step && t->marks->active > 0 && t->command->reason != REASON_PAUSED;
    enum status status;
    if (fans_out)
        status = trigger_items(a, t);
    else
        status = on_all || tests_each_node(a, t) ? trigger_on_all(a, t) : trigger_on_any(a, t);
    if (!status && meets_open_run)
        status = blocking_review(a, t->spec, t->marks);
    return status ? status : save_marks(a, t->spec->serial, t->marks);
}

enum status trigger_by_offer(struct apply *a, const struct event_key *start, const struct offer *offer)
{
    const struct trigger_run command = {.execution = offer->execution, .node = offer->node, .reason = offer->reason};
    struct job_spec spec;
    struct job_marks marks;
    struct triggering t = {.command = &command,
                           .spec = &spec,
                           .marks = &marks,
                           .cause = {.trigger = TRIGGER_DEPENDENCY, .scheduled_ms = offer->scheduled_ms}};
    bool is_known = false;
    enum status status = execution_is_known(a, &offer->execution, &is_known);
    if (!status)
        status = load_spec(a, offer->serial, &spec);
    if (status || is_known || spec.version != offer->job_version || spec.placement == PLACEMENT_ALL ||
        spec.rules.fans_out)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    buffer_clear(&a->state->context);
    status = need_marks(a, spec.serial, &marks);
    if (!status)
        status = take_start(a, &t, start);
    return status ? status : create_runs(a, &t);
}

/* Of two retries that were planned at once, only the first takes effect. Other replays name a version or an event. */
static enum status refuse_second_retry(struct apply *a, const struct triggering *t)
{
    const struct trigger_cause *cause = &t->cause;
    if (!has_rule(a, RULE_RETRY) || cause->trigger != TRIGGER_REPLAY || cause->job_version != 0 ||
        cause->event_count > 0 || t->command->expected_version == 0)
        return STATUS_OK;
    struct rows rows = apply_rows(a, KEY(&open_by_job_table, t->spec->serial));
    enum status status = STATUS_OK;
    while (!status && !a->result->status && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run other;
        status = need_open(a, &execution, &other);
        if (!status && other.scheduled_ms == cause->scheduled_ms &&
            values_key(other.extras.params) == values_key(cause->params) &&
            texts_equal(other.overrides, t->command->overrides))
            status = apply_refuse(a, STATUS_STALE);
    }
    return rows_end(&rows, status);
}

/* A resumed step goes to no other hosts than its trigger chose. */
static enum status create_repeated_runs(struct apply *a, struct triggering *t)
{
    const bool may_be_narrowed =
        !id_is_zero(&t->start.round) && job_runs_on_hosts(&t->spec->rules) && has_rule(a, RULE_ONLY_HOSTS);
    struct buffer only_hosts;
    buffer_init(&only_hosts, ENTRY_SIZE_MAX);
    enum status status = may_be_narrowed
                             ? state_keep_only_hosts(&a->view, &t->start.round, t->spec->serial, &only_hosts, a->err)
                             : STATUS_OK;
    if (!status && only_hosts.size > 0) {
        t->cause.only_hosts = buffer_bytes(&only_hosts);
        status = take_only_hosts(a, t);
    }
    if (!status)
        status = create_runs(a, t);
    buffer_deinit(&only_hosts);
    return status;
}

/* Each set gets the runs of a trigger with its values. */
static enum status trigger_sets(struct apply *a, const struct triggering *t)
{
    struct set_walk walk = {.spec = t->spec, .given = t->cause.params};
    enum status status = STATUS_OK;
    for (uint32_t index = 0; !status && set_walk_next(&walk); index++) {
        struct triggering of_set = *t;
        of_set.extras.params = buffer_bytes(&walk.params);
        status = trigger_set(a, of_set, index);
    }
    status = set_walk_end(a, &walk, status);
    return status ? status : save_marks(a, t->spec->serial, t->marks);
}

static bool answers_event(const struct apply *a)
{
    return a->own.values[COMMAND_FIELD_EVENTS - COMMAND_FIELD_OWN].size > 0;
}

static enum status trigger(struct apply *a, struct triggering *t)
{
    const struct trigger_run *command = t->command;
    a->result->version = t->spec->version;
    if (command->expected_version != 0 && command->expected_version != t->spec->version)
        return apply_refuse(a, STATUS_VERSION_MISMATCH);
    bool on_all = t->spec->placement == PLACEMENT_ALL || tests_each_node(a, t);
    if (on_all != (command->home_count > 0))
        return apply_refuse(a, STATUS_STALE);
    const bool has_list = a->own.values[COMMAND_FIELD_LIST - COMMAND_FIELD_OWN].data != NULL;
    if (has_list && !has_rule(a, RULE_ITEMS))
        return apply_malformed(a);
    if (t->spec->rules.list_output.size > 0 && !has_list && answers_event(a))
        return apply_refuse(a, STATUS_STALE); /* The leader did not know yet that the job has `each`. */

    enum status status = new_items_check_review(a, t->spec);
    if (!status && !a->result->status)
        status = take_cause(a, t);
    if (!status && !a->result->status)
        status = refuse_second_retry(a, t);
    if (status || a->result->status)
        return status;
    if (t->spec->rules.set_count > 0 && t->cause.trigger == TRIGGER_MANUAL)
        return trigger_sets(a, t);
    return t->cause.trigger == TRIGGER_REPLAY ? create_repeated_runs(a, t) : create_runs(a, t);
}

enum status trigger_job(struct apply *a, const struct trigger_run *command)
{
    struct job_spec spec;
    struct job_marks marks;
    bool found, known;
    a->result->id = command->execution;
    if (command->overrides.size > JOB_DOCUMENT_MAX)
        return apply_refuse(a, STATUS_TOO_LARGE);
    enum status status = load_job_by_id(a, &command->job, &spec, &marks, &found);
    if (status)
        return status;
    if (!found)
        return apply_refuse(a, STATUS_NOT_FOUND);
    status = execution_is_known(a, &command->execution, &known);
    if (status)
        return status;
    if (known)
        return apply_refuse(a, STATUS_EXISTS);
    struct triggering t = {.command = command, .spec = &spec, .marks = &marks};
    return trigger(a, &t);
}

enum status apply_trigger(struct apply *a)
{
    struct trigger_run command;
    take_trigger_run(&a->body, &command);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    if (command.on_full_disk && !has_rule(a, RULE_ON_FULL_DISK))
        return apply_malformed(a);
    return trigger_job(a, &command);
}
