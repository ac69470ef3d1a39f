/* Which round a run belongs to, and how its end becomes the result of its step. */
#include <stdio.h>
#include <string.h>

#include "lib/base/codec.h"
#include "state/deadlines/apply_internal.h"
#include "state/health/apply/health_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/jobs/selection.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/problems/counting.h"
#include "state/problems/identity.h"
#include "state/rounds/apply/owing_nodes.h"
#include "state/rounds/apply/pairs.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/apply/items_internal.h"
#include "state/sets/apply/sets_internal.h"

/* --- the first runs of a round --- */

static bool starts_dependents(const struct job_marks *marks, const struct open_run *run)
{
    return (marks->flags & MARKS_HAS_DEPENDENTS) != 0 && !run->extras.no_dependents;
}

static int64_t flags_of(const struct open_run *run)
{
    static const int64_t by_trigger[RUN_TRIGGER_COUNT] = {[TRIGGER_MANUAL] = ROUND_IS_MANUAL | STEP_IS_TRIGGERED,
                                                          [TRIGGER_CATCHUP] = ROUND_WAITS,
                                                          [TRIGGER_BACKFILL] = ROUND_IS_OLD | ROUND_WAITS,
                                                          [TRIGGER_REPLAY] = ROUND_IS_MANUAL | ROUND_WAITS,
                                                          [TRIGGER_CALL] = ROUND_IS_OLD | ROUND_WAITS | STEP_IS_CALL};
    const int64_t of_run = run->extras.round_flags & ~(int64_t)(STEP_ONLY_MISSING | STEP_WITH_LOST);
    return of_run | by_trigger[run->trigger] | (run->extras.no_dependents ? STEP_IS_ALONE : 0);
}

static enum status create_round(struct apply *a, const struct id *round, const struct open_run *run, uint64_t serial)
{
    const char *by = texts_next(run->extras.triggered_by, NULL);
    struct round_row row = {.first = (int64_t)serial, .trigger = run->trigger, .scheduled_ms = run->scheduled_ms};
    (void)snprintf(row.triggered_by, sizeof row.triggered_by, "%s", by != NULL ? by : "");
    if (run->trigger == TRIGGER_REPLAY && has_rule(a, RULE_STEPS_WAIT))
        row.repeated_ms = a->wall_ms; /* it may have the id of an old run */
    if ((run->extras.round_flags & RUN_CANCELS_ROUND) != 0) {
        row.is_cancelled = CANCEL_STEPS;
        row.cancel_cursor = INT64_MAX;
    }
    if (run->extras.link.size == sizeof row.link)
        memcpy(row.link, run->extras.link.data, sizeof row.link);
    enum status status = save_round(a, round, &row);
    return status ? status : round_add_people(a, round, run->extras.triggered_by);
}

/* A replay keeps the id of a round without rows. Another replay may have begun with that id meanwhile. */
static enum status begin_step(struct apply *a, const struct open_run *run, uint64_t serial, uint32_t count,
                              struct step *ret)
{
    struct round_row round;
    uint64_t source = 0;
    *ret = (struct step){.round = *run_round(run), .serial = serial};
    enum status status = load_round(a, &ret->round, &round);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    if (!status)
        ret->round = run->execution;
    status = find_source(a, serial, &source);
    ret->row = (struct step_row){.scheduled_ms = run->scheduled_ms,
                                 .origin = (int64_t)serial,
                                 .source = (int64_t)source,
                                 .flags = flags_of(run),
                                 .open = count};
    if (!status)
        status = create_round(a, &ret->round, run, serial);
    return status ? status : round_count(a, &ret->round, count);
}

/* The caller saves the step. */
static enum status begin_with_step(struct apply *a, struct open_run *first, uint64_t serial, uint32_t count,
                                   struct step *ret)
{
    enum status status = begin_step(a, first, serial, count, ret);
    first->extras.round = ret->round;
    first->extras.round_flags |= STEP_HAS_ROW;
    return status;
}

/* A replay under `placement: all` repeats the run of one node; the failures of the others stay. */
static enum status repair(struct apply *a, struct step *step, struct open_run *first, uint32_t count,
                          const struct trigger_cause *cause)
{
    struct step_row *row = &step->row;
    const bool only_missing = (first->extras.round_flags & STEP_ONLY_MISSING) != 0;
    const int64_t completing =
        only_missing && (row->flags & (STEP_IS_PARTIAL | STEP_IS_COMPLETING)) != 0 ? STEP_IS_COMPLETING : 0;
    const int64_t owed = has_rule(a, RULE_RERUN_KEEPS_REPAIR) ? row->flags & STEP_OWES_REPAIR : 0;
    bool is_partial = first->trigger == TRIGGER_REPLAY && first->pinned;
    row->flags &= ~(int64_t)STEP_ONLY_MISSING;
    row->repeats = only_missing ? cause->failed_hosts_of : (struct id){{0}};
    if (is_partial)
        node_list_remove(row->nodes, first->node);
    if (!is_partial || row->nodes[0] == '\0')
        step_reopen(row);
    if (first->trigger == TRIGGER_MANUAL && row->origin == (int64_t)step->serial)
        row->scheduled_ms = first->scheduled_ms; /* no other step keeps the old time alive */
    first->extras.round = step->round;
    first->extras.round_flags |= STEP_HAS_ROW;
    row->flags = (row->flags & (STEP_IS_COLLECTED | STEP_IS_OBSTRUCTED)) | flags_of(first) | completing | owed |
                 ROUND_IS_REPAIR | ROUND_WAITS;
    row->open = count;
    row->delay_ms = 0;
    struct round_row round;
    enum status status = cleanups_reopen(a, step);
    if (status || (status = need_round(a, &step->round, &round)))
        return status;
    round.restarts++;
    round.repeated_ms = has_rule(a, RULE_STEPS_WAIT) ? a->wall_ms : 0;
    if ((status = save_round(a, &step->round, &round)) || (status = save_step(a, step)) ||
        (status = round_add_people(a, &step->round, first->extras.triggered_by)))
        return status;
    return round_count(a, &step->round, count);
}

/* A replay on hosts uses the present placement, so that is no difference. */
static bool does_the_same(const struct job_spec *spec, struct bytes old, struct bytes present)
{
    const struct bytes from = document_member(old, "placement"), to = document_member(present, "placement");
    if (spec->rules.hosts.size == 0 || from.size == 0 || to.size == 0)
        return texts_equal(old, present);
    const size_t front = (size_t)((const char *)from.data - (const char *)old.data);
    return (const char *)to.data == (const char *)present.data + front &&
           old.size - from.size == present.size - to.size && memcmp(old.data, present.data, front) == 0 &&
           memcmp((const char *)from.data + from.size, (const char *)to.data + to.size, old.size - front - from.size) ==
               0;
}

/* A rename, and disabling and enabling, make versions that do the same. */
static enum status flag_old_version(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    if (run->job_version == 0 || run->job_version == spec->version)
        return STATUS_OK;

    struct job_row old, present;
    TRY(apply_need(a, KEY(&versions_table, spec->serial, run->job_version), &old));
    TRY(apply_need(a, KEY(&jobs_table, &spec->id), &present));
    if (!does_the_same(spec, document_behind_name(old.document), document_behind_name(present.document)))
        run->extras.round_flags |= STEP_IS_OLD_VERSION;
    return STATUS_OK;
}

/* Flags a replay by its age. */
static enum status flag_replay(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                               struct open_run *run, const struct id *replayed)
{
    struct job_tally tally = {.runs = 0};
    enum status status = (marks->flags & MARKS_HAS_DEPENDENTS) != 0 ? load_tally(a, spec->serial, &tally) : STATUS_OK;
    bool is_newest_round = replayed != NULL && id_compare(replayed, &tally.broken_round) == 0;
    if (run->scheduled_ms < marks->last_run_ms && !is_newest_round)
        run->extras.round_flags |= ROUND_IS_OLD;
    return status ? status : flag_old_version(a, spec, run);
}

/* The step that a replay repeats, and whether it may repair it. NOT_FOUND: the round has no rows. */
static enum status find_replayed(struct apply *a, uint64_t serial, const struct id *replayed, bool only_missing,
                                 struct step *ret, bool *ret_repairs)
{
    struct round_row round;
    enum status status = replayed != NULL ? state_get_round(&a->view, replayed, &round, a->err) : STATUS_NOT_FOUND;
    if (!status)
        status = load_step(a, replayed, serial, ret);
    *ret_repairs = !status && step_has_result(&ret->row) && !round.is_cancelled &&
                   (ret->row.end.status != RUN_SUCCESS || (only_missing && (ret->row.flags & STEP_IS_PARTIAL) != 0));
    if (!*ret_repairs)
        return status;

    bool is_busy = false;
    uint64_t gather;
    TRY(state_parent_is_busy(&a->view, &(struct round){.id = *replayed, .row = round}, &is_busy, &gather, a->err));
    *ret_repairs = !is_busy && ret->row.fan_out == 0; /* one run cannot stand for all items */
    return STATUS_OK;
}

/* The step that a trigger repairs. */
static enum status find_broken(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                               const struct trigger_cause *cause, struct step *ret, bool *ret_repairs)
{
    struct id round;
    if (run->extras.no_dependents || run->overrides.size > 0)
        return STATUS_OK;
    enum status status = state_find_broken_round(&a->view, spec->serial, &round, a->err);
    if (status == STATUS_NOT_FOUND && spec->rules.depends_count > 0)
        status = state_find_broken_item(&a->view, spec->serial, cause->params, &round, a->err);
    struct counting_jobs jobs = {.has_counting = false};
    if (!status && has_rule(a, RULE_WORK_IDENTITY)) /* see state_find_round_to_repair */
        TRY(state_find_counting_jobs(&a->view, spec->serial, &jobs, a->err));
    if (jobs.has_counting)
        return STATUS_OK;

    if (!status)
        status = need_step(a, &round, spec->serial, ret);
    if (!status)
        status = step_fits_trigger(a, spec, ret, cause, ret_repairs);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* A run that repairs an item does the work of that item, so it takes the values of its step. */
static enum status join_item(struct apply *a, const struct step *repaired, struct open_run *first)
{
    struct round_row round;
    TRY(need_round(a, &repaired->round, &round));
    if (!round_is_item(&round))
        return STATUS_OK;

    first->extras.round_flags |= ROUND_OF_SET;
    if (first->trigger == TRIGGER_MANUAL)
        first->extras.params = NO_BYTES;
    return STATUS_OK;
}

/* The outputs before the list of an item are in its parent. */
static enum status take_replayed_values(struct apply *a, const struct step *step, const struct id *replayed)
{
    struct round_row round;
    TRY(need_round(a, replayed, &round));
    const struct source sources[] = {{0, *replayed}, {0, round.parent}};
    return step_take_values(a, step, (struct bytes){sources, round_is_item(&round) ? sizeof sources : sizeof *sources});
}

/* A trigger or a replay. It gets rows at once if it has values that no run carries. A replay that repairs nothing takes
 * the outputs of the round that it repeats. */
static enum status begin_asked(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                               struct open_run *first, uint32_t count, const struct id *replayed)
{
    struct trigger_cause cause;
    struct step step;
    bool repairs = false, takes_values = false;
    (void)take_trigger_cause(&a->own, &cause); /* the caller has checked it */
    const bool is_set = spec->rules.set_count > 0 && first->trigger == TRIGGER_MANUAL;
    if (is_set)
        cause.params = first->extras.params;
    const int64_t repeat = has_rule(a, RULE_RETRY) ? step_flags_of_repeat(cause.repeat) : 0;
    const bool is_retry = first->trigger == TRIGGER_REPLAY && (cause.job_version == 0 || repeat != 0);
    first->extras.round_flags |= repeat | (is_retry && has_rule(a, RULE_RETRY) ? STEP_IS_RESUMED : 0);
    first->extras.params = cause.params;
    first->extras.triggered_by = texts_one(a->origin.principal);
    if (starts_dependents(marks, first) && !is_set && !values_include(spec->rules.params, cause.params))
        first->extras.round_flags |= ROUND_WAITS; /* no other round does its work */
    enum status status = first->trigger == TRIGGER_REPLAY ? flag_replay(a, spec, marks, first, replayed)
                                                          : find_broken(a, spec, first, &cause, &step, &repairs);
    if (!status && first->trigger == TRIGGER_REPLAY && replayed != NULL) {
        status = find_replayed(a, spec->serial, replayed, repeat != 0, &step, &repairs);
        takes_values = !status && !repairs;
        if (status == STATUS_NOT_FOUND) {
            first->extras.round = *replayed;
            status = STATUS_OK;
        }
    }
    if (status || !(repairs || takes_values || first->pinned || cause.outputs.size > 0))
        return status;
    if (repairs)
        TRY(join_item(a, &step, first));
    status = repairs ? repair(a, &step, first, count, &cause) : begin_with_step(a, first, spec->serial, count, &step);
    if (!status && takes_values && !(status = round_copy_people(a, &step.round, replayed)))
        status = take_replayed_values(a, &step, replayed);
    if (!status && takes_values)
        status = correction_pass_on(a, &step.round, replayed, cause.params);
    if (!status && !id_is_zero(&cause.given_in))
        status = round_copy_people(a, &step.round, &cause.given_in);
    if (!status && !repairs && !id_is_zero(&cause.given_in))
        status = correction_pass_on(a, &step.round, &cause.given_in, cause.params);
    if (!status)
        status = round_give_outputs(a, &step.round, cause.outputs, a->origin.principal);
    return status ? status : save_step(a, &step);
}

enum status round_begin(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                        struct open_run *first, uint32_t count, const struct id *replayed)
{
    struct step step;
    if (first->trigger == TRIGGER_MANUAL || first->trigger == TRIGGER_REPLAY)
        return begin_asked(a, spec, marks, first, count, replayed);
    if (!first->pinned)
        return STATUS_OK;
    enum status status = begin_with_step(a, first, spec->serial, count, &step);
    return status ? status : save_step(a, &step);
}

enum status round_join(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                       struct open_run *run, struct siblings *siblings, uint32_t following)
{
    if (siblings->left > 0) {
        siblings->left--;
        run->extras.round = siblings->round;
        run->extras.round_flags = STEP_HAS_ROW;
        return STATUS_OK;
    }
    enum status status = round_begin(a, spec, marks, run, 1 + following, NULL);
    *siblings = (struct siblings){.left = following, .round = run->extras.round};
    return status;
}

static enum status take_joined_values(struct apply *a, const struct step *step, const struct joined_run *joined)
{
    struct reader r = reader_of(joined->sources.data, joined->sources.size);
    struct buffer sources;
    buffer_init(&sources, DEPENDS_ON_MAX * sizeof(struct source));
    while (r.at < r.end && !r.failed) {
        struct source source = {.parent = take_u64(&r)};
        take_raw(&r, source.round.bytes, ID_SIZE);
        buffer_append(&sources, &source, sizeof source);
    }
    const enum status status = sources.failed ? apply_buffer_failed(a, &sources, "a list of rounds")
                                              : step_take_values(a, step, buffer_bytes(&sources));
    buffer_deinit(&sources);
    return status ? status : round_give_outputs(a, &step->round, joined->outputs, "");
}

enum status round_begin_joined(struct apply *a, uint64_t serial, const struct joined_run *joined,
                               struct open_run *first)
{
    struct step step;
    enum status status =
        first->pinned ? need_step(a, run_round(first), serial, &step) : begin_with_step(a, first, serial, 1, &step);
    step.row.flags |= STEP_IS_COLLECTED;
    if (!status)
        status = save_step(a, &step);
    return status ? status : take_joined_values(a, &step, joined);
}

/* --- each new run --- */

/* The caller saves the step. */
static enum status note_run(struct apply *a, struct step *step, const struct open_run *run)
{
    step->row.newest_run = run->execution;
    step->row.frequency = run->extras.wait.frequency;
    step->row.flags |= run->extras.round_flags & (ROUND_WAITS | ROUND_OF_SET | STEP_IS_OWED);
    step->row.job_version = run_has_own_work(run) ? 0 : run->job_version;
    return run->extras.params.size == 0 ? STATUS_OK
                                        : round_put_values(a, &round_params_table, &step->round, step->serial,
                                                           &(struct values_row){.list = run->extras.params});
}

enum status round_follow_run(struct apply *a, const struct open_run *run)
{
    struct step step;
    if ((run->extras.round_flags & STEP_HAS_ROW) == 0)
        return STATUS_OK;
    enum status status = need_step(a, run_round(run), run->serial, &step);
    if (status || id_compare(&step.row.newest_run, &run->execution) != 0 || (status = note_run(a, &step, run)))
        return status;
    return save_step(a, &step);
}

/* Pings and the reports of agents change a run while it is open, so these get their step when they end. */
enum status round_admit(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                        struct open_run *run)
{
    const bool starts = starts_dependents(marks, run), had_step = (run->extras.round_flags & STEP_HAS_ROW) != 0;
    const bool may_be_reported =
        spec->rules.ping_grace_ms > 0 ||
        (run->trigger != TRIGGER_REPLAY && (spec->rules.is_autonomous || (marks->flags & MARKS_HAS_COPIES) != 0));
    const bool has_step = had_step || (starts && !may_be_reported);
    struct step step;
    if (!has_rule(a, RULE_ROUNDS))
        return STATUS_OK;
    if (spec->rules.approval_role != 0)
        run->extras.round_flags |= ROUND_WAITS; /* a person may approve several rounds at once */
    enum status status = had_step   ? need_step(a, run_round(run), spec->serial, &step)
                         : has_step ? begin_with_step(a, run, spec->serial, 1, &step)
                                    : STATUS_OK;
    if (!status)
        status = run_take_inputs(a, spec, has_step ? &step : NULL, run);
    const bool is_for_whole_list = !status && has_step && step.row.fan_out != 0;
    if (job_runs_sets(&spec->rules) && !is_for_whole_list)
        set_flag_run(spec, run);
    if (!status && (spec->rules.deadline != 0 || (starts && run->trigger != TRIGGER_DEPENDENCY)))
        status = deadlines_begin(a, spec, run, starts && run->trigger != TRIGGER_DEPENDENCY);
    if (status || !has_step || (status = note_run(a, &step, run)) || (status = save_step(a, &step)))
        return status;
    return starts && step.row.origin == (int64_t)step.serial ? round_list(a, &step.round) : STATUS_OK;
}

/* --- the runs of later steps --- */

enum status round_continue(struct apply *a, const struct event_row *start, uint32_t count, struct run_extras *extras)
{
    struct step step;
    enum status status = need_step(a, &start->round, (uint64_t)start->serial, &step);
    if (status)
        return status;
    extras->round = step.round;
    const int64_t narrowed = extras->round_flags & STEP_IS_NARROWED;
    extras->round_flags = (step.row.flags & ROUND_INHERITED) | STEP_HAS_ROW | narrowed |
                          ((step.row.flags & STEP_IS_FORCED) != 0 ? STEP_IS_RESUMED : 0);
    extras->no_dependents = (step.row.flags & STEP_IS_ALONE) != 0 || narrowed != 0;
    const int64_t repeat = step.row.flags & (STEP_ONLY_MISSING | STEP_WITH_LOST);
    if (count == 1 && (repeat | narrowed) == 0 && id_is_zero(&step.row.repeats))
        return STATUS_OK;
    extras->round_flags |= repeat;
    step.row.flags = (step.row.flags & ~repeat) | (narrowed != 0 ? STEP_IS_NARROWED | STEP_IS_ALONE : 0);
    if (repeat == 0)
        step.row.repeats = (struct id){{0}};
    step.row.open += count - 1; /* the start counts as the first */
    status = save_step(a, &step);
    return status || count == 1 ? status : round_count(a, &step.round, count - 1);
}

/* A node that is down gets no run, and still owes the work. If all are, the first one gets a run, which says so. */
enum status round_choose_homes(struct apply *a, const struct event_row *start, struct trigger_run *command)
{
    struct step step;
    char *nodes = step.row.nodes;
    uint32_t count = 0;
    const enum status status = need_step(a, &start->round, (uint64_t)start->serial, &step);
    if (status || (step.row.flags & STEP_ONLY_MISSING) == 0 || nodes[0] == '\0')
        return status;
    for (uint32_t i = 0; i < command->home_count; i++)
        if (node_list_remove(nodes, command->homes[i].node))
            command->homes[count++] = command->homes[i];
    if (count == 0)
        (void)snprintf(command->homes[count++].node, NODE_TEXT_SIZE, "%.*s", (int)strcspn(nodes, " "), nodes);
    command->home_count = count;
    if (has_rule(a, RULE_ONLY_WORK_CLOSES))
        memcpy(step.row.owing_nodes, nodes, NODE_LIST_SIZE);
    nodes[0] = '\0';
    return save_step(a, &step);
}

enum status round_pass_over(struct apply *a, const struct event_row *start, enum reason reason)
{
    struct step step;
    enum status status = need_step(a, &start->round, (uint64_t)start->serial, &step);
    if (status)
        return status;
    if (step.row.end.status == RUN_PENDING)
        step.row.end = step_end_of(step.serial, RUN_SKIPPED, reason);
    step.row.open--;
    status = step_settle_stored(a, &step);
    return status ? status : round_count(a, &step.round, -1);
}

/* --- ends --- */

static bool is_missed(const struct step_end *end)
{
    return end->status != RUN_PENDING && work_end_of(end, false) == WORK_MISSED;
}

/* Any other end of a superseded step, on one of its nodes or hosts, is its own result. */
static bool is_done_or_superseded(const struct step_end *end)
{
    return end->reason == REASON_SUPERSEDED || work_end_of(end, false) == WORK_DONE;
}

/* A success keeps the reason for which a node or host has missed the work. `before`: the result of the other runs. */
static void note_missed_part(struct step_row *step, const struct open_run *run, const struct step_end *before,
                             const struct step_end *end)
{
    if (run->pinned && run->node[0] != '\0' && is_missed(end))
        node_list_add(step->nodes, run->node);
    if (step->end.status == RUN_SUCCESS && (is_missed(end) || is_missed(before)))
        step->end.reason = is_missed(end) ? end->reason : before->reason;
    else if (step->end.status == RUN_SKIPPED && is_missed(end))
        step->end = *end;
    step->flags &= ~(int64_t)STEP_IS_PARTIAL;
    if (step->end.status == RUN_SUCCESS && is_missed(&step->end))
        step->flags |= STEP_IS_PARTIAL;
}

static void take_end(struct step_row *step, const struct open_run *run, const struct job_result *result)
{
    enum run_status so_far = (enum run_status)step->end.status, status = (enum run_status)result->end.status;
    if (run->pinned && run->node[0] != '\0' && run_status_is_failure(status))
        node_list_add(step->nodes, run->node);
    if (run->started_ms != 0 && (step->started_ms == 0 || run->started_ms < step->started_ms))
        step->started_ms = run->started_ms;
    if (result->completed_ms > step->completed_ms)
        step->completed_ms = result->completed_ms;
    const bool has_more =
        status == RUN_SUCCESS && step->end.reason == REASON_SKIPS_REST; /* only all runs skip the rest */
    if (so_far != RUN_PENDING && run_status_combine(so_far, status) == so_far && !has_more)
        return;
    struct step_end blocked_by = step->end;
    step->end = result->end;
    step->flags &= ~(int64_t)STEP_HAS_NEWER_RESULT;
    if (result->end.reason == REASON_PARENT) {
        step->end.culprit = blocked_by.culprit;
        step->end.cause = blocked_by.cause;
    }
    step->run_ms = result->scheduled_ms;
    step->attempts = result->attempts;
    step->execution = result->execution;
    (void)snprintf(step->error, sizeof step->error, "%s", result->error);
}

/* The round keeps its place in a backfill if steps follow. The outputs of an earlier result of the step are void. */
static enum status note_in_round(struct apply *a, const struct step *step, const struct open_run *run,
                                 const struct job_marks *marks, const struct run_end *end)
{
    struct round_row round;
    bool holds_backfill = run->trigger == TRIGGER_BACKFILL && run->phase != 0 && run->extras.backfill.size == ID_SIZE &&
                          (marks->flags & MARKS_HAS_DEPENDENTS) != 0;
    enum status status = need_round(a, &step->round, &round);
    round.runs++;
    round.is_kept |= end->status != RUN_SUCCESS ||
                     (has_rule(a, RULE_PROBLEMS) && is_missed(&(struct step_end){end->status, end->reason, 0, 0, 0}));
    if (run->started_ms != 0 && (round.started_ms == 0 || run->started_ms < round.started_ms))
        round.started_ms = run->started_ms;
    if (!status && holds_backfill && id_is_zero(&round.backfill)) {
        memcpy(round.backfill.bytes, run->extras.backfill.data, ID_SIZE);
        round.backfill_serial = (int64_t)run->serial;
        status = hold_backfill(a, run->serial, &round.backfill, true);
    }
    if (!status)
        status = save_round(a, &step->round, &round);
    const bool is_failure = end->status != RUN_SUCCESS;
    const bool keeps_outputs =
        step->row.end.status != RUN_PENDING || (is_failure && (step->row.flags & STEP_KEEPS_OUTPUTS) != 0);
    if (status || (end->outputs.size == 0 && (round.value_bytes == 0 || keeps_outputs)))
        return status;
    return round_put_values(
        a, &round_outputs_table, &step->round, step->serial,
        &(struct values_row){.list = end->outputs, .is_of_failure = is_failure && end->outputs.size > 0});
}

static enum status release_run(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    enum status status = release_holdings(a, run, end);
    if (!status && run->extras.is_warned == WARNED_AS_SLOW)
        status = health_end_slow(a, run, end);
    return status || run->trigger != TRIGGER_NOTIFICATION ? status : alerts_end_message(a, run, end);
}

static enum status end_in_step(struct apply *a, const struct open_run *run, struct job_marks *marks,
                               const struct run_end *end, const struct job_result *result)
{
    struct step step;
    enum status status = (result->flags & STEP_HAS_ROW) != 0 ? need_step(a, run_round(run), run->serial, &step)
                                                             : begin_step(a, run, run->serial, 1, &step);
    if (!status && (result->flags & STEP_HAS_ROW) == 0)
        status = note_run(a, &step, run);
    if (!status)
        status = note_in_round(a, &step, run, marks, end);
    if (!status && run->pinned)
        status = owing_nodes_take_end(a, &step, run, end);
    if (!status)
        status = release_run(a, run, end);
    if (status)
        return status;
    const struct step_end before = step.row.end;
    step.row.flags &= ~(int64_t)STEP_KEEPS_OUTPUTS;
    take_end(&step.row, run, result);
    if (has_rule(a, RULE_PROBLEMS))
        note_missed_part(&step.row, run, &before, &result->end);
    if (step.row.open == 1)
        TRY(owing_nodes_settle(a, &step));
    if (!id_is_zero(&step.row.group) && !is_done_or_superseded(&result->end) && (status = step_leave_group(a, &step)))
        return status;
    bool may_disable =
        run_status_is_failure((enum run_status)step.row.end.status) && (marks->flags & MARKS_HAS_RULES) != 0;
    if (may_disable && (end->status == RUN_SKIPPED || end->status == RUN_CANCELLED))
        return step_end_later(a, &step); /* the caller may be in the middle of the job's runs, or of an edit */
    step.row.open--;
    status = step_settle(a, &step, marks);
    return status ? status : round_count(a, &step.round, -1);
}

/* The end of its last run deletes the backfill, so this comes first. */
static enum status name_backfill(struct apply *a, const struct open_run *run, struct job_result *result)
{
    struct backfill_row backfill;
    memcpy(result->backfill.bytes, run->extras.backfill.data, ID_SIZE);
    const enum status status = apply_get(a, KEY(&backfills_table, run->serial, &result->backfill), &backfill);
    result->backfill_total = status ? 0 : backfill.total;
    return or_absent(status);
}

enum status round_end_run(struct apply *a, const struct open_run *run, struct job_marks *marks,
                          const struct run_end *end)
{
    enum run_status ended = end->status;
    bool has_step = (run->extras.round_flags & STEP_HAS_ROW) != 0, is_last = true;
    enum status status = run->pinned && !has_step ? end_of_due_time(a, run, &ended, &is_last) : STATUS_OK;
    if (status || !is_last)
        return status ? status : release_run(a, run, end);
    struct job_result result = {.end = step_end_of(run->serial, ended, end->reason),
                                .flags = flags_of(run),
                                .scheduled_ms = run->scheduled_ms,
                                .completed_ms = end->completed_ms,
                                .attempts = run->attempt,
                                .execution = run->execution,
                                .error = run_error(run, end),
                                .nodes = "",
                                .has_own_work = run_has_own_work(run),
                                .is_message = run->trigger == TRIGGER_NOTIFICATION};
    if (has_step || starts_dependents(marks, run))
        return end_in_step(a, run, marks, end, &result);
    if (has_rule(a, RULE_PROBLEMS) && run->extras.backfill.size == ID_SIZE)
        status = name_backfill(a, run, &result);
    if (!status)
        status = release_run(a, run, end);
    return status ? status : count_job_result(a, run->serial, marks, &result);
}

/* No run gives the round its id: the entry and the number of its next event make it unique. */
static struct id id_of_entry(const struct apply *a)
{
    struct id id;
    struct event_key key = event_key(a->result->index, a->event_count);
    store_be64(id.bytes, (uint64_t)a->wall_ms << 16);
    memcpy(id.bytes + 6, key.bytes + 2, sizeof key.bytes - 2);
    return id;
}

enum status round_begin_empty(struct apply *a, uint64_t serial, int64_t scheduled_ms, struct id *ret)
{
    *ret = id_of_entry(a);
    return create_round(a, ret, &(struct open_run){.trigger = TRIGGER_DEPENDENCY, .scheduled_ms = scheduled_ms},
                        serial);
}

/* `set` NULL: the round has no values. */
static enum status drop_round(struct apply *a, uint64_t serial, struct job_marks *marks,
                              const struct decided_range *range, const struct value_set *set)
{
    struct step step = {.round = id_of_entry(a),
                        .serial = serial,
                        .row = {.scheduled_ms = range->last_ms,
                                .origin = (int64_t)serial,
                                .source = (int64_t)serial,
                                .end = step_end_of(serial, RUN_SKIPPED, range->reason)}};
    struct open_run due = {
        .execution = step.round, .serial = serial, .trigger = TRIGGER_SCHEDULE, .scheduled_ms = range->last_ms};
    enum status status = create_round(a, &step.round, &due, serial);
    if (!status && set != NULL) {
        step.row.flags = ROUND_OF_SET;
        due.extras = (struct run_extras){.round_flags = RUN_IS_SET, .params = set->values};
        status =
            round_put_values(a, &round_params_table, &step.round, serial, &(struct values_row){.list = set->values});
    }
    if (!status)
        status = deadlines_miss_below(a, &due, range);
    return status ? status : step_settle(a, &step, marks);
}

/* A pause settles neither the work of a step that counts, nor its deadline. */
static enum status is_wanted_below(struct apply *a, uint64_t serial, const struct decided_range *range, bool *ret)
{
    *ret = reason_class(range->reason) == CLASS_PROBLEM || range->is_owed;
    if (*ret || range->reason != REASON_PAUSED || !has_rule(a, RULE_PLANNED_STOPS))
        return STATUS_OK;

    TRY(job_work_counts(&a->view, serial, true, ret, a->err));
    if (*ret)
        return STATUS_OK;
    return job_has_deadline_below(&a->view, serial, ret, a->err);
}

/* Work that nobody wanted has one round for all sets. */
enum status round_drop(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                       const struct decided_range *range)
{
    enum status status = STATUS_OK;
    bool needs_sets = false;
    if (spec->rules.set_count > 0)
        TRY(is_wanted_below(a, spec->serial, range, &needs_sets));
    if (!needs_sets)
        return drop_round(a, spec->serial, marks, range, NULL);
    for (struct value_set set = {.key = 0}; !status && sets_next(spec->rules.sets, &set);)
        status = drop_round(a, spec->serial, marks, range, &set);
    return status;
}
