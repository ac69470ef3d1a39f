/* ROUND_RESUME. A first pass voids the results of all steps of the plan, and makes them wait. Only then a second pass
 * decides those whose parents all have results; the others are decided when their last parent's result arrives. So no
 * step sees an old result of a parent that is repeated, and each is decided once. The items of a parent round come
 * before both passes, so that its summaries wait for them. */
#include "lib/base/cleanup.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/pairs.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/correction.h"
#include "state/rounds/resume.h"
#include "state/sets/apply/items_internal.h"

/* --- the first pass --- */

/* A job that the round has not reached gets a step like the first one. */
static enum status load_or_make(struct apply *a, const struct id *round, uint64_t serial, struct step *ret)
{
    struct round_row head;
    struct step first;
    enum status status = load_step(a, round, serial, ret);
    if (status != STATUS_NOT_FOUND || (status = need_round(a, round, &head)) ||
        (status = need_step(a, round, (uint64_t)head.first, &first)))
        return status;
    ret->row = (struct step_row){.scheduled_ms = first.row.scheduled_ms,
                                 .origin = first.row.origin,
                                 .source = first.row.source,
                                 .flags = first.row.flags & ROUND_IS_OLD};
    return STATUS_OK;
}

/* As for a replay: if the job has run for a later time, the step does not change its health. */
static enum status flag_age(struct apply *a, struct step *step)
{
    struct job_marks marks;
    struct job_tally tally;
    enum status status = load_marks(a, step->serial, &marks);
    if (status || marks.last_run_ms <= step->row.run_ms || marks.last_run_ms <= step->row.scheduled_ms)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    status = load_tally(a, step->serial, &tally);
    if (!status && id_compare(&tally.broken_round, &step->round) != 0)
        step->row.flags |= ROUND_IS_OLD;
    return status;
}

int64_t step_flags_of_repeat(enum repeat repeat)
{
    if (repeat == REPEAT_UNREPORTED)
        return RUN_TAKES_REPORTS | ROUND_WAITS;
    return repeat == REPEAT_EVERYWHERE ? 0 : STEP_ONLY_MISSING | (repeat == REPEAT_MISSING ? 0 : STEP_WITH_LOST);
}

/* A trigger that has repaired the first step has given the round its own time. */
static enum status take_time_of_origin(struct apply *a, struct step *step)
{
    struct step origin;
    if (!has_rule(a, RULE_WORK_IDENTITY) || step->row.origin == 0)
        return STATUS_OK;

    const enum status status = load_step(a, &step->round, (uint64_t)step->row.origin, &origin);
    if (!status)
        step->row.scheduled_ms = origin.row.scheduled_ms;
    return or_absent(status);
}

/* `is_alone`: the plan has only this step. */
static enum status void_step(struct apply *a, const struct id *round, const struct resume_step *planned, bool is_alone)
{
    const uint64_t serial = planned->serial;
    const enum resume_action action = planned->action;
    struct id repeats = {{0}};
    struct step step;
    struct step_row *row = &step.row;
    enum status status = load_or_make(a, round, serial, &step);
    if (!status && action == RESUME_FOLLOW)
        status = take_time_of_origin(a, &step);
    if (!status && planned->repeat != REPEAT_EVERYWHERE)
        status = state_find_run_with_hosts(&a->view, row, &repeats, a->err);
    if (!status && action != RESUME_MARK_DONE)
        status = correction_give_values(a, &step);
    if (status || (status = flag_age(a, &step)))
        return status;
    row->repeats = repeats;
    row->flags &= ROUND_IS_OLD | STEP_IS_COLLECTED | STEP_IS_OBSTRUCTED | (is_alone ? STEP_IS_ALONE : 0);
    row->flags |= step_flags_of_repeat(planned->repeat) | (planned->is_completing ? STEP_IS_COMPLETING : 0);
    row->flags |= STEP_IS_RESUMED | ROUND_IS_REPAIR | ROUND_WAITS | ROUND_IS_MANUAL |
                  (action == RESUME_RUN         ? STEP_IS_FORCED
                   : action == RESUME_MARK_DONE ? STEP_IS_TO_MARK
                                                : 0);
    row->cursor = row->delay_ms = 0;
    struct round_row head;
    TRY(need_round(a, round, &head));
    if (round_is_item(&head))
        row->flags |= ROUND_OF_SET;
    if (action != RESUME_MARK_DONE) {
        if (row->started_ms == 0 && !(row->end.is_planned && id_is_zero(&row->execution)))
            row->newest_run = (struct id){{0}}; /* a run that did work stays known, in case none follows */
        step_reopen(row);
        status = round_put_values(a, &round_outputs_table, round, serial, &(struct values_row){.list = {NULL, 0}});
    }
    if (!status)
        status = step_set_waiting(a, &step, true);
    return status ? status : save_step(a, &step);
}

/* --- the parents of a step --- */

struct survey {
    struct step *step;
    uint64_t arrived; /* the parent whose result is arriving; 0: none */
    bool is_any, is_complete;
    uint32_t reads;
    /* The verdict so far, and the parent that it comes from: */
    enum step_verdict verdict;
    uint64_t parent;
    struct step_end end;
    struct id execution;
    struct parent_runs runs;
    struct buffer sources; /* struct source: parents in other rounds that have been repaired since */
};

static void take_end(struct survey *s, uint64_t parent, enum link_on on, const struct step_end *end,
                     const struct id *execution)
{
    static const int weights[2][3] = {{[VERDICT_BLOCKED] = 1, [VERDICT_NOT_PLANNED] = 2},
                                      {[VERDICT_BLOCKED] = 1, [VERDICT_RUNS] = 2}};
    const enum step_verdict verdict = step_verdict(on, end);
    if (verdict == VERDICT_RUNS)
        parent_runs_add(&s->runs, execution);
    if (weights[s->is_any][verdict] <= weights[s->is_any][s->verdict])
        return;
    s->verdict = verdict;
    s->parent = parent;
    s->end = *end;
    s->execution = *execution;
}

/* A parent without a step. A collected join has its values already, unless such a parent has blocked it: then the end
 * counts that a repair has put into that collection. */
static enum status look_elsewhere(struct apply *a, struct survey *s, uint64_t parent, const struct link_row *link)
{
    const int64_t flags = s->step->row.flags & (STEP_IS_COLLECTED | STEP_IS_OBSTRUCTED);
    const struct step_end missing = {.culprit = (int64_t)parent};
    struct job_tally tally;
    struct id execution = {{0}};
    bool is_coming = false;
    if (link->execution.size == ID_SIZE)
        memcpy(execution.bytes, link->execution.data, ID_SIZE);
    enum status status = flags == 0 ? round_reaches(a, s->step, parent, &is_coming) : STATUS_OK;
    s->is_complete = !is_coming;
    if (status || is_coming || s->is_any || flags == STEP_IS_COLLECTED ||
        (status = load_tally(a, s->step->serial, &tally)))
        return status;
    struct joined_end paired;
    status = flags != 0 ? pairs_find_used(a, s->step, parent, &paired) : STATUS_NOT_FOUND;
    if (!status) {
        take_end(s, parent, (enum link_on)link->on, &paired.link.end, &paired.execution);
        buffer_append(&s->sources, &(struct source){parent, paired.link.of_round}, sizeof(struct source));
    }
    if (status != STATUS_NOT_FOUND)
        return status;
    const bool counts = flags != 0 && ((link->round != 0 && link->round == tally.blocked_round) ||
                                       step_verdict((enum link_on)link->on, &link->end) != VERDICT_RUNS);
    take_end(s, parent, (enum link_on)link->on, counts ? &link->end : &missing,
             counts ? &execution : &(struct id){{0}});
    buffer_append(&s->sources, &(struct source){parent, link->of_round}, counts ? sizeof(struct source) : 0);
    return STATUS_OK;
}

static enum status look_at_parent(struct apply *a, struct survey *s, uint64_t serial)
{
    struct link_row link;
    struct step parent;
    s->reads++;
    enum status status = load_step(a, &s->step->round, serial, &parent);
    const bool has_step = status == STATUS_OK;
    if ((status && status != STATUS_NOT_FOUND) || (status = need_parent_link(a, s->step->serial, serial, &link)))
        return status;
    if (!has_step)
        return look_elsewhere(a, s, serial, &link);
    s->is_complete =
        step_has_result(&parent.row) && (serial == s->arrived || (uint64_t)parent.row.followed >= s->step->serial);
    take_end(s, serial, (enum link_on)link.on, &parent.row.end, &parent.row.execution);
    return STATUS_OK;
}

/* Moves the cursor to the first parent whose result is still to come. */
static enum status look_from_cursor(struct apply *a, struct survey *s)
{
    struct step_row *row = &s->step->row;
    enum status status;
    uint64_t parent;
    s->is_complete = true;
    s->verdict = s->is_any ? VERDICT_NOT_PLANNED : VERDICT_RUNS;
    s->runs.count = 0;
    buffer_clear(&s->sources);
    while (!(status = next_link(a, &parents_table, s->step->serial, (uint64_t)row->cursor, &parent)) &&
           !(status = look_at_parent(a, s, parent)) && s->is_complete)
        row->cursor = (int64_t)parent;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* The cursor keeps the work linear in the number of parents; the verdict needs them all. */
static enum status survey_parents(struct apply *a, struct survey *s)
{
    const bool is_whole = s->step->row.cursor == 0;
    enum status status = look_from_cursor(a, s);
    if (!status && s->is_complete && !is_whole) {
        s->step->row.cursor = 0;
        status = look_from_cursor(a, s);
    }
    return status || !s->sources.failed ? status : apply_buffer_failed(a, &s->sources, "a list of rounds");
}

/* --- the decision --- */

/* The leader knows the ids only of jobs with rules, so the event has it. */
enum status step_force_start(struct apply *a, struct step *step, const struct id *job, struct bytes parents)
{
    const struct event_row start = {.kind = EVENT_START,
                                    .serial = (int64_t)step->serial,
                                    .at_ms = a->wall_ms,
                                    .scheduled_ms = step->row.scheduled_ms,
                                    .executions = parents,
                                    .round = step->round,
                                    .job = *job};
    step->row.open++;
    enum status status = add_event(a, &start);
    return status ? status : round_count(a, &step->round, 1);
}

/* A collected join runs now, so a later repair in one of the other rounds must not start it again. */
static enum status close_collection(struct apply *a, const struct survey *s)
{
    struct job_tally tally;
    enum status status = step_take_values(a, s->step, buffer_bytes(&s->sources));
    s->step->row.flags &= s->verdict == VERDICT_RUNS ? ~(int64_t)STEP_IS_OBSTRUCTED : ~(int64_t)0;
    if (status || (status = load_tally(a, s->step->serial, &tally)) || tally.blocked_round == 0 ||
        tally.blocked_ms != s->step->row.scheduled_ms)
        return status;
    tally.blocked_round = tally.blocked_ms = 0;
    return save_tally(a, s->step->serial, &tally);
}

/* `job` zero: it is deleted. */
static enum status decide(struct apply *a, const struct survey *s, const struct id *job)
{
    struct step *step = s->step;
    const int64_t flags = step->row.flags;
    const bool goes_on = s->verdict == VERDICT_RUNS || (flags & (STEP_IS_FORCED | STEP_IS_TO_MARK)) != 0;
    step->row.flags &= ~(int64_t)(STEP_IS_RESUMED | STEP_IS_TO_MARK);
    enum status status = step_set_waiting(a, step, false);
    if (!status && goes_on && (flags & STEP_IS_COLLECTED) != 0)
        status = close_collection(a, s);
    if (status)
        return status;
    if ((flags & STEP_IS_TO_MARK) != 0) {
        step->row.end = step_end_of(step->serial, RUN_SUCCESS, REASON_MARKED_DONE);
        step->row.error[0] = step->row.nodes[0] = '\0';
        step->row.completed_ms = a->wall_ms;
        return health_unblock(a, step->serial, step->row.scheduled_ms);
    }
    step_reopen(&step->row);
    if (id_is_zero(job) && (flags & STEP_IS_FORCED) == 0)
        return step_skip(a, step, VERDICT_NOT_PLANNED, 0, &(struct step_end){.status = RUN_SKIPPED}, job);
    if (!goes_on)
        return step_skip(a, step, s->verdict, s->parent, &s->end, &s->execution);
    return (flags & STEP_IS_FORCED) != 0 ? step_force_start(a, step, job, parent_runs_bytes(&s->runs))
                                         : step_start(a, step, parent_runs_bytes(&s->runs));
}

static enum status try_step(struct apply *a, struct step *step, uint64_t arrived, uint32_t *ret_reads)
{
    struct survey s = {.step = step, .arrived = arrived};
    struct job_spec spec = {.serial = 0};
    enum status status = load_spec(a, step->serial, &spec);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    s.is_any = spec.rules.depends_any && spec.rules.depends_count > 1;
    buffer_init(&s.sources, DEPENDS_ON_MAX * sizeof(struct source));
    status = survey_parents(a, &s);
    if (!status && s.is_complete)
        status = decide(a, &s, &spec.id);
    buffer_deinit(&s.sources);
    *ret_reads = s.reads;
    return status ? status : step_settle_stored(a, step);
}

/* NOT_FOUND: the step does not wait in a resume. */
static enum status load_resumed(struct apply *a, const struct id *round, uint64_t serial, struct step *ret)
{
    enum status status = load_step(a, round, serial, ret);
    return status || (ret->row.is_waiting && (ret->row.flags & STEP_IS_RESUMED) != 0) ? status : STATUS_NOT_FOUND;
}

enum status resume_arrive(struct apply *a, const struct step *arrived, uint64_t serial, bool *ret_is_taken)
{
    struct round_row round;
    struct step step;
    uint32_t reads;
    enum status status = load_resumed(a, &arrived->round, serial, &step);
    *ret_is_taken = status == STATUS_OK;
    if (!status && (step.row.flags & STEP_IS_COLLECTED) != 0)
        status = collect_again(a, arrived, serial);
    if (!status)
        status = need_round(a, &arrived->round, &round);
    if (!status && round.work != ROUND_WORK_VOID) /* otherwise the second pass finds this result */
        status = try_step(a, &step, arrived->serial, &reads);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- the passes --- */

static enum status pass_item(struct apply *a, const struct id *round, int64_t work, struct bytes items, size_t index,
                             uint32_t *budget)
{
    const struct resume_step planned = resume_item_at(items, index);
    const uint64_t serial = planned.serial;
    struct step step;
    uint32_t reads = 0;
    --*budget;
    if (serial == 0)
        return STATUS_OK;
    if (planned.action == RESUME_ITEMS)
        return work == ROUND_WORK_VOID ? summary_resume(a, round, serial) : STATUS_OK;
    if (work == ROUND_WORK_VOID)
        return void_step(a, round, &planned, items.size == RESUME_ITEM_SIZE);
    enum status status = load_resumed(a, round, serial, &step);
    if (!status)
        status = try_step(a, &step, 0, &reads);
    *budget -= reads / 2 < *budget ? reads / 2 : *budget;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status pass_items(struct apply *a, const struct id *round, struct bytes items, uint32_t *budget)
{
    const size_t count = items.size / RESUME_ITEM_SIZE;
    struct round_row row = {.work = 0};
    enum status status = need_round(a, round, &row);
    size_t at = (size_t)row.work_cursor;
    while (!status && at<count && * budget> 0)
        status = pass_item(a, round, row.work, items, at++, budget);
    if (status || (status = need_round(a, round, &row)))
        return status;
    row.work_cursor = at < count ? (int64_t)at : 0;
    if (at >= count)
        row.work = row.work == ROUND_WORK_VOID ? ROUND_WORK_DECIDE : ROUND_WORK_NONE;
    status = save_round(a, round, &row);
    return status || row.work != ROUND_WORK_NONE
               ? status
               : round_put_values(a, &round_outputs_table, round, 0, &(struct values_row){.list = {NULL, 0}});
}

static enum status resume_further_items(struct apply *a, const struct id *round, const struct round_row *parent);

enum status resume_go_on(struct apply *a, const struct id *round, uint32_t *budget)
{
    struct round_row row;
    TRY(need_round(a, round, &row));
    if (row.work == ROUND_WORK_ITEMS) {
        *budget = 0;
        return resume_further_items(a, round, &row);
    }

    struct values_row items;
    TRY(apply_get_or_zeros(a, KEY(&round_outputs_table, round, 0), &items));
    return pass_items(a, round, items.list, budget);
}

/* --- the command --- */

/* A single run gets the rows that it would have had. If its job has dependents, it was asked to start none. */
static enum status give_rows(struct apply *a, struct round *round)
{
    struct step step = {.round = round->id, .serial = (uint64_t)round->row.first, .row = round->single};
    struct buffer *params = &a->state->params;
    struct execution_row run;
    uint64_t source = 0;
    bool is_alone = false;
    enum status status = state_get_execution(&a->view, &round->id, &run, a->err);
    if (status || (status = apply_keep(a, params, run.params)) ||
        (status = has_dependents(a, step.serial, &is_alone)) || (status = find_source(a, step.serial, &source)))
        return status;
    step.row.source = (int64_t)source;
    step.row.flags = (is_alone ? STEP_IS_ALONE : 0) | (run.trigger == TRIGGER_BACKFILL ? ROUND_IS_OLD : 0);
    round->row.runs = id_is_zero(&run.round) || id_compare(&run.round, &round->id) == 0; /* as retention counts */
    memset(round->row.counts, 0, sizeof round->row.counts);
    if ((status = save_round(a, &round->id, &round->row)) || (status = save_step(a, &step)) ||
        (status = round_copy_people(a, &round->id, &round->id)))
        return status;
    return round_put_values(a, &round_params_table, &round->id, step.serial,
                            &(struct values_row){.list = buffer_bytes(params)});
}

/* The outputs of a step that keeps its result include those that it had. Nobody has given these. */
static enum status put_mark(struct apply *a, const struct id *round, uint64_t serial, struct bytes outputs)
{
    struct buffer *given = &a->state->scratch;
    struct bytes had;
    enum status status = state_get_outputs(&a->view, round, serial, &had, a->err);
    buffer_clear(given);
    for (struct value value = {.name = NULL}; !status && values_next(outputs, &value);)
        if (!values_include(had, value_as_list(&value)))
            buffer_append(given, value.name, value_as_list(&value).size);
    if (!status && given->failed)
        status = apply_buffer_failed(a, given, "the outputs of a step");
    if (!status)
        status = round_add_givers(a, round, serial, buffer_bytes(given), a->origin.principal);
    return status ? status
                  : round_put_values(a, &round_outputs_table, round, serial, &(struct values_row){.list = outputs});
}

/* `round` NULL: only checks them. */
static enum status take_marks(struct apply *a, struct reader *marks, const struct id *round)
{
    enum status status = STATUS_OK;
    for (uint32_t count = take_u32(marks); count > 0 && !status && !marks->failed; count--) {
        const uint64_t serial = take_u64(marks);
        const struct bytes outputs = take_blob(marks);
        marks->failed |= serial == 0;
        if (round != NULL)
            status = put_mark(a, round, serial, outputs);
    }
    return status;
}

/* What the command says about one round. */
struct resumed {
    struct id round;
    int64_t restarts;
    struct bytes items;
};

static struct resumed take_resumed(struct reader *body)
{
    struct resumed resumed = {.round = take_id(body)};
    resumed.restarts = take_i64(body);
    resumed.items = take_blob(body);
    return resumed;
}

/* Whether the round is still as its plan has found it, and takes a resume now. */
static bool fits_plan(const struct round *round, const struct resumed *resumed)
{
    const bool is_unchanged = round->row.restarts == resumed->restarts && !round->row.lost_parts;
    return is_unchanged && !round_is_busy(round) && id_compare(&round->id, &resumed->round) == 0;
}

/* Whether a step that the plan repeats has started since the plan was made. A new list would replace its open items. */
static enum status repeats_open_step(struct apply *a, const struct round *round, struct bytes items, bool *ret)
{
    *ret = false;
    if (!has_rule(a, RULE_REPAIR_OUTDATES_PLANS) || round->row.counts[RUN_PENDING] == 0)
        return STATUS_OK;

    for (size_t i = 0; i < items.size / RESUME_ITEM_SIZE && !*ret; i++) {
        const struct resume_step planned = resume_item_at(items, i);
        struct step step;
        TRY(or_absent(load_step(a, &round->id, planned.serial, &step)));
        *ret = step.row.open > 0 && planned.action != RESUME_ITEMS;
    }
    return STATUS_OK;
}

/* The plans of the items, which end the command. */
struct item_plans_reader {
    struct reader body;
    struct bytes steps; /* of the plan before */
    uint32_t count;     /* of the plans so far */
};

static bool next_item_plan(const struct apply *a, struct item_plans_reader *plans, struct resumed *ret)
{
    if (!has_rule(a, RULE_ITEMS) || plans->body.at == plans->body.end || plans->body.failed)
        return false;

    *ret = take_resumed(&plans->body);
    if (ret->items.size == 0 && has_rule(a, RULE_LONG_LISTS))
        ret->items = plans->steps;
    plans->steps = ret->items;
    plans->count++;
    return true;
}

static enum status item_fits_plan(struct apply *a, const struct resumed *resumed, bool *ret)
{
    struct round item = {.id = resumed->round};
    const enum status status = state_get_round(&a->view, &item.id, &item.row, a->err);
    *ret = status == STATUS_OK && round_is_item(&item.row) && fits_plan(&item, resumed);
    return or_absent(status);
}

/* *ret_fit: the plans that this entry carries out fit their rounds. *ret_has_more: further ones are left. */
static enum status check_plans_of_items(struct apply *a, struct reader body, bool *ret_fit, bool *ret_has_more)
{
    struct item_plans_reader plans = {.body = body};
    *ret_fit = true;
    for (struct resumed resumed; next_item_plan(a, &plans, &resumed);) {
        *ret_has_more = plans.count > ITEMS_PER_ENTRY && has_rule(a, RULE_LONG_LISTS);
        if (*ret_fit && !*ret_has_more)
            TRY(item_fits_plan(a, &resumed, ret_fit));
    }
    return reader_done(&plans.body) ? STATUS_OK : apply_malformed(a);
}

/* Stores the outputs of the steps that the command marks in items, or without `stores` only checks them. */
static enum status take_item_outputs(struct apply *a, bool stores)
{
    const struct bytes field = a->own.values[COMMAND_FIELD_ITEM_OUTPUTS - COMMAND_FIELD_OWN];
    if (field.size == 0)
        return STATUS_OK;

    for (struct reader list = reader_of(field.data, field.size); list.at < list.end;) {
        const struct id round = take_id(&list);
        const uint64_t serial = take_u64(&list);
        const struct bytes outputs = take_blob(&list);
        if (list.failed || serial == 0 || !values_are_valid(outputs))
            return apply_malformed(a);

        bool has_step = false;
        TRY(apply_exists(a, KEY(&steps_table, &round, serial), &has_step));
        if (stores && has_step)
            TRY(put_mark(a, &round, serial, outputs));
    }
    return STATUS_OK;
}

/* `marks` NULL: the round has none. `plans` NULL: no plans of its items are left. */
static enum status begin_resume(struct apply *a, const struct resumed *resumed, struct reader *marks,
                                const struct long_value *plans, uint32_t *budget)
{
    const struct id *round = &resumed->round;
    TRY(round_list(a, round));
    TRY(round_add_people(a, round, texts_one(a->origin.principal)));
    TRY(round_put_values(a, &round_outputs_table, round, 0, &(struct values_row){.list = resumed->items}));
    if (marks != NULL)
        TRY(take_marks(a, marks, round));
    TRY(correction_begin(a, round));

    struct round_row row;
    TRY(need_round(a, round, &row));
    row.resumes++;
    row.restarts++;
    row.repeated_ms = has_rule(a, RULE_STEPS_WAIT) ? a->wall_ms : 0;
    row.work = plans != NULL ? ROUND_WORK_ITEMS : ROUND_WORK_VOID;
    if (plans != NULL) {
        row.plans = plans->id;
        row.plans_size = plans->size;
    }
    TRY(save_round(a, round, &row));
    return round_begin_work(a, round, budget);
}

/* --- more items than one entry takes --- */

/* Stores the plans of the items, behind what else they need of the command: the person and the correction. */
static enum status store_item_plans(struct apply *a, uint64_t serial, struct reader plans, struct long_value *ret)
{
    const struct bytes correction = a->own.values[COMMAND_FIELD_CORRECTION - COMMAND_FIELD_OWN];
    auto_buffer struct buffer text = {.limit = LONG_VALUE_MAX};
    put_string(&text, a->origin.principal);
    put_blob(&text, correction.data, correction.size);
    buffer_append(&text, plans.at, (size_t)(plans.end - plans.at));
    if (text.failed)
        return apply_buffer_failed(a, &text, "the plans of the items");

    TRY(long_value_store(a, serial, buffer_bytes(&text), ret));
    return long_value_count(a, ret, 1);
}

/* Resumes the next items after the first `done` ones. An item that somebody has changed since keeps that change. */
static enum status resume_items(struct apply *a, struct item_plans_reader *plans, int64_t done)
{
    uint32_t budget = 8 * ITEMS_PER_ENTRY; /* beyond it, an item continues with an event of its own */
    for (struct resumed item; plans->count < done + ITEMS_PER_ENTRY && next_item_plan(a, plans, &item);) {
        bool fits = false;
        if (plans->count > done)
            TRY(item_fits_plan(a, &item, &fits));
        if (fits)
            TRY(begin_resume(a, &item, NULL, NULL, &budget));
    }
    return STATUS_OK;
}

/* The same for stored plans, with the person and the correction of their command. */
static enum status resume_stored_items(struct apply *a, struct item_plans_reader *plans, int64_t done)
{
    struct bytes *correction = &a->own.values[COMMAND_FIELD_CORRECTION - COMMAND_FIELD_OWN];
    const struct bytes own_field = *correction;
    char own_principal[sizeof a->origin.principal];
    memcpy(own_principal, a->origin.principal, sizeof own_principal);

    take_string(&plans->body, a->origin.principal, sizeof a->origin.principal);
    *correction = take_blob(&plans->body);
    if (correction->size == 0)
        *correction = NO_BYTES;
    const enum status status = resume_items(a, plans, done);

    *correction = own_field;
    memcpy(a->origin.principal, own_principal, sizeof own_principal);
    return status;
}

/* Does a part of ROUND_WORK_ITEMS. A cancel or a restore drops the plans that are left. */
static enum status resume_further_items(struct apply *a, const struct id *round, const struct round_row *parent)
{
    const struct long_value stored = {
        .serial = (uint64_t)parent->first, .id = parent->plans, .size = (uint32_t)parent->plans_size};
    auto_buffer struct buffer text = {.limit = LONG_VALUE_MAX};
    struct item_plans_reader plans = {.count = 0};
    if (!parent->is_cancelled && !parent->is_restored) {
        TRY(state_read_long_value(&a->view, &stored, 0, stored.size, &text, a->err));
        plans.body = reader_of(text.data, text.size);
        TRY(resume_stored_items(a, &plans, parent->work_cursor));
    }

    struct round_row row;
    TRY(need_round(a, round, &row));
    row.work_cursor = plans.count;
    if (plans.body.at == plans.body.end || plans.body.failed) {
        row.work = ROUND_WORK_VOID;
        row.work_cursor = row.plans_size = 0;
        row.plans = (struct id){{0}};
        TRY(long_value_count(a, &stored, -1));
    }
    return save_round(a, round, &row);
}

/* --- ROUND_RESUME --- */

/* Whether the turn of another round, or the parent of an item, stands in the way. */
static enum status is_held_back(struct apply *a, const struct round *round, bool *ret)
{
    struct id in_front;
    uint64_t gather;
    TRY(state_find_round_in_front(&a->view, round, &in_front, a->err));
    TRY(state_parent_is_busy(&a->view, round, ret, &gather, a->err));

    bool is_replaced = false;
    TRY(state_item_is_replaced(&a->view, round, &is_replaced, a->err));
    *ret |= is_replaced || !id_is_zero(&in_front);
    return STATUS_OK;
}

enum status apply_round_resume(struct apply *a)
{
    const struct resumed resumed = take_resumed(&a->body);
    a->result->id = resumed.round;
    struct reader marks = a->body, plans = a->body;
    bool items_fit = false, has_many_items = false;
    TRY(take_marks(a, &plans, NULL));
    TRY(check_plans_of_items(a, plans, &items_fit, &has_many_items));
    TRY(take_item_outputs(a, false));

    struct round round;
    const enum status status = state_find_round(&a->view, &resumed.round, &round, a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;

    bool is_held = false;
    TRY(is_held_back(a, &round, &is_held));
    if (!fits_plan(&round, &resumed) || !items_fit || is_held)
        return apply_refuse(a, STATUS_STALE);

    bool is_outdated = false;
    TRY(repeats_open_step(a, &round, resumed.items, &is_outdated));
    if (is_outdated)
        return apply_refuse(a, STATUS_STALE);

    TRY(take_item_outputs(a, true));
    uint32_t budget = FOLLOW_LINKS_MAX;
    if (has_many_items) {
        struct long_value stored;
        TRY(store_item_plans(a, (uint64_t)round.row.first, plans, &stored));
        return begin_resume(a, &resumed, &marks, &stored, &budget);
    }

    struct item_plans_reader items = {.body = plans};
    for (struct resumed item; next_item_plan(a, &items, &item);)
        TRY(begin_resume(a, &item, NULL, NULL, &budget));

    budget = FOLLOW_LINKS_MAX;
    if (round.is_single)
        TRY(give_rows(a, &round));
    return begin_resume(a, &resumed, &marks, NULL, &budget);
}
