/* Joins whose parents end in different rounds. The join collects the newest end of each parent in its rows of `links`:
 * those with the number `round` of its tally. Once a parent has had parameters, pairs.c keeps the ends instead. */
#include "state/rounds/apply/collect.h"

#include <stdlib.h>
#include <string.h>

#include "state/jobs/apply/jobs_internal.h"
#include "state/jobs/selection.h"
#include "state/retention/history.h"
#include "state/rounds/apply/pairs.h"
#include "state/rounds/triggered.h"
#include "state/runs/ended.h"
#include "state/sets/sets.h"

enum { PAIRING_READS_MAX = 2000 }; /* runs that one end may look at in the history of the other parents */

enum status collect_note_trigger(struct apply *a, const struct step *arrived, const struct link_row *earlier_end,
                                 struct link_row *end)
{
    if ((arrived->row.flags & ROUND_IS_MANUAL) == 0 || !has_rule(a, RULE_JOIN_AWAITS_SCHEDULE))
        return STATUS_OK;

    /* A retry keeps the due time of its round. A trigger begins a round, or repairs one with a time of its own. */
    struct round_row round;
    TRY(need_round(a, &arrived->round, &round));
    if (round.trigger == TRIGGER_MANUAL || round.scheduled_ms != arrived->row.scheduled_ms)
        end->stands_for_ms = triggered_end_due_time(end, earlier_end);
    return STATUS_OK;
}

/* Replaces `earlier_end` by the arrival, as a part of the collection with this number. */
static enum status put_end(struct collection *c, const struct link_row *earlier_end, int64_t number)
{
    const struct step *step = &c->arrival->step;
    const struct row_key *key = KEY(&parents_table, c->serial, step->serial);
    struct link_row link = {.on = earlier_end->on,
                            .round = number,
                            .execution = run_id_bytes(&step->row.execution),
                            .end = step->row.end,
                            .of_round = step->round,
                            .scheduled_ms = step->row.scheduled_ms,
                            .source = step->row.source,
                            .times = c->arrival->times};
    TRY(collect_note_trigger(c->a, step, earlier_end, &link));
    return apply_put(c->a, key, &link);
}

/* --- a run that fits better than the collected one --- */

static bool is_nearer(const struct collection *c, int64_t other_ms, const struct link_row *link)
{
    const int64_t at_ms = c->arrival->step.row.scheduled_ms;
    return llabs(other_ms - at_ms) < llabs(link->scheduled_ms - at_ms);
}

static bool has_values_of_other(const struct collection *c, struct bytes params)
{
    return c->other == NULL || values_key(params) == c->other->values;
}

/* Each due time gives an end, so one that is not collected is still to come. A person who triggers a job does not wait
 * for the night. */
static enum status has_coming_run(struct collection *c, const struct link_row *link, bool *ret)
{
    struct job_spec source;
    const bool is_unique = c->other != NULL && c->other->values != 0 && (c->other->flags & END_IS_MANUAL) != 0;
    if (link->times.next_ms == 0 || is_unique || (c->arrival->step.row.flags & ROUND_IS_MANUAL) != 0 ||
        !is_nearer(c, link->times.next_ms, link))
        return STATUS_OK;
    enum status status = load_spec(c->a, (uint64_t)link->source, &source);
    *ret = !status && source.enabled && spec_has_schedule(&source);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status has_open_run(struct collection *c, uint64_t parent, const struct link_row *link, bool *ret)
{
    uint32_t count = 0;
    enum status status = list_open_runs(c->a, parent, &count);
    for (uint32_t i = 0; i < count && !status && !*ret; i++) {
        struct open_run run;
        status = need_open(c->a, &c->a->state->open_runs[i].execution, &run);
        *ret = !status && !run_is_old(&run) && !run.extras.no_dependents && run.scheduled_ms > link->scheduled_ms &&
               is_nearer(c, run.scheduled_ms, link) && has_values_of_other(c, run.extras.params);
    }
    return status;
}

enum status collect_is_worth_waiting(struct collection *c, uint64_t parent, const struct link_row *link, bool *ret)
{
    const struct step *arrived = &c->arrival->step;
    *ret = false;
    if (id_compare(&link->of_round, &arrived->round) == 0)
        return STATUS_OK;
    bool is_repair = (arrived->row.flags & ROUND_IS_REPAIR) != 0; /* the rest of its round does not run again */
    enum status status = is_repair ? STATUS_OK : round_reaches(c->a, arrived, parent, ret);
    if (status || *ret || period_is_shorter(link->times.period_ms, c->arrival->times.period_ms))
        return status;
    status = has_coming_run(c, link, ret);
    return status || *ret ? status : has_open_run(c, parent, link, ret);
}

/* Takes the parents out of the collection that are about to end again. */
static enum status wait_for_nearer(struct collection *c)
{
    uint64_t parent = 0;
    enum status status = STATUS_OK;
    while (!status && !(status = next_link(c->a, &parents_table, c->serial, parent, &parent))) {
        const struct row_key *key = KEY(&parents_table, c->serial, parent);
        struct link_row link;
        bool waits = false;
        status = need_parent_link(c->a, c->serial, parent, &link);
        if (!status)
            status = collect_is_worth_waiting(c, parent, &link, &waits);
        if (status || !waits)
            continue;
        c->tally.collected--;
        c->tally.has_waited = 1;
        status = apply_put(c->a, key, &(struct link_row){.on = link.on});
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- a triggered end in place of a scheduled run --- */

/* A retry counts at once, and so does a trigger for a join that was waiting with the end `pace` already. */
static bool is_asked_for(const struct collection *c, const struct link_row *pace)
{
    const struct step_row *arrived = &c->arrival->step.row;
    if ((arrived->flags & ROUND_IS_MANUAL) == 0)
        return false;
    return (arrived->flags & ROUND_IS_REPAIR) != 0 || arrived->scheduled_ms >= pace->scheduled_ms;
}

enum status collect_awaits_schedule(struct collection *c, const struct link_row *link, const struct link_row *pace,
                                    bool *ret)
{
    *ret = false;
    if (!triggered_end_displaces(link, pace) || is_asked_for(c, pace))
        return STATUS_OK;

    struct job_spec source;
    const enum status status = load_spec(c->a, (uint64_t)link->source, &source);
    if (status)
        return or_absent(status);

    /* No scheduled run has the values that only a person gives. */
    const uint64_t values = c->other != NULL ? c->other->values : 0;
    const bool has_scheduled_values = values == 0 || sets_find(source.rules.sets, values, NULL);
    *ret = source.enabled && spec_has_schedule(&source) && has_scheduled_values;
    return STATUS_OK;
}

static enum status find_pace(struct collection *c, struct link_row *ret)
{
    struct rows rows = apply_rows(c->a, KEY(&parents_table, c->serial));
    struct link_row link;
    *ret = (struct link_row){.on = 0};
    while (rows_next(&rows, &link))
        join_pace_add(ret, &link);
    return rows_end(&rows, STATUS_OK);
}

/* Takes the triggered ends out of a complete collection if it would use them in place of scheduled runs. */
static enum status wait_for_scheduled(struct collection *c)
{
    if (!has_rule(c->a, RULE_JOIN_AWAITS_SCHEDULE))
        return STATUS_OK;

    struct link_row pace;
    TRY(find_pace(c, &pace));

    for (uint64_t parent = 0;;) {
        const enum status status = next_link(c->a, &parents_table, c->serial, parent, &parent);
        if (status)
            return or_absent(status);

        struct link_row link;
        bool waits = false;
        TRY(need_parent_link(c->a, c->serial, parent, &link));
        TRY(collect_awaits_schedule(c, &link, &pace, &waits));
        if (!waits)
            continue;

        c->tally.collected--;
        TRY(apply_put(c->a, KEY(&parents_table, c->serial, parent), &(struct link_row){.on = link.on}));
    }
}

/* --- parents that catch up at different speeds --- */

bool collect_is_ahead(const struct collection *c, const struct link_row *link)
{
    const struct step_row *arrived = &c->arrival->step.row;
    const int64_t period_ms = c->arrival->times.period_ms;
    return (arrived->flags & (ROUND_WAITS | ROUND_IS_MANUAL)) == ROUND_WAITS && period_ms > 0 &&
           link->scheduled_ms - arrived->scheduled_ms >= period_ms / 2;
}

static enum status has_open_run_at(struct apply *a, uint64_t serial, int64_t due_ms, bool *ret)
{
    uint32_t count = 0;
    TRY(list_open_runs(a, serial, &count));

    for (uint32_t i = 0; i < count && !*ret; i++) {
        struct open_run run;
        TRY(need_open(a, &a->state->open_runs[i].execution, &run));
        *ret = run.scheduled_ms == due_ms;
    }
    return STATUS_OK;
}

enum status collect_find_pair(struct collection *c, uint64_t parent, struct link_row *link, struct id *ret_execution)
{
    const int64_t at_ms = c->arrival->step.row.scheduled_ms, half_ms = c->arrival->times.period_ms / 2;
    struct execution_row run;
    struct job_marks marks;
    int64_t open_ms = 0; /* the nearest due time with an open run: under `placement: all` it has no result yet */
    enum status status = need_marks(c->a, parent, &marks);
    *ret_execution = (struct id){{0}};
    for (struct id at = marks.newest;
         !status && c->reads++ < PAIRING_READS_MAX && !(status = history_read_run(&c->a->view, &at, &run, c->a->err));
         at = run.previous) {
        const int64_t gap_ms = run.scheduled_ms - at_ms;
        if (run.trigger == TRIGGER_CATCHUP && gap_ms < -half_ms)
            break;
        if (run.status != RUN_PENDING && !has_values_of_other(c, run.params))
            continue;
        if (run.status == RUN_PENDING && llabs(gap_ms) < llabs(open_ms - at_ms))
            open_ms = run.scheduled_ms;
        if (run.status == RUN_PENDING || gap_ms < -half_ms || gap_ms >= half_ms ||
            (run.trigger != TRIGGER_CATCHUP && run.trigger != TRIGGER_SCHEDULE && run.trigger != TRIGGER_DEPENDENCY))
            continue;
        const enum run_status so_far = (enum run_status)link->end.status;
        const bool is_better = run.scheduled_ms == link->scheduled_ms
                                   ? run_status_combine(so_far, run.status) != so_far /* of another node */
                                   : llabs(gap_ms) < llabs(link->scheduled_ms - at_ms);
        if (!id_is_zero(ret_execution) && !is_better)
            continue;
        *ret_execution = at;
        link->scheduled_ms = run.scheduled_ms;
        link->of_round = id_is_zero(&run.round) ? at : run.round;
        const bool skips_rest = ended_reason(&run) == REASON_SKIPS_REST;
        link->end = step_end_of(parent, run.status, skips_rest ? REASON_SKIPS_REST : REASON_NONE);
    }
    TRY(or_absent(status));

    bool is_open = open_ms == link->scheduled_ms;
    if (open_ms != 0 && has_rule(c->a, RULE_JOIN_SEES_OPEN_TIMES))
        TRY(has_open_run_at(c->a, parent, link->scheduled_ms, &is_open));
    if (is_open)
        *ret_execution = (struct id){{0}};
    link->execution = ID_BYTES(*ret_execution);
    return STATUS_OK;
}

void collect_report_limit(const struct collection *c, struct survey *survey)
{
    if (survey->is_complete || c->reads <= PAIRING_READS_MAX || !has_rule(c->a, RULE_JOIN_PAIRS_VALUES))
        return;
    *survey =
        (struct survey){.is_complete = true,
                        .is_obstructed = true,
                        .verdict = VERDICT_BLOCKED,
                        .end.reason = REASON_QUEUE_FULL,
                        .why = "a parent is too many runs ahead to find its run for this time; backfill the join"};
}

/* Carries the ends that are ahead from the collection of this number into the new one. */
static enum status keep_ahead(struct collection *c, int64_t number)
{
    uint64_t parent = 0;
    enum status status = STATUS_OK;
    while (!status && !(status = next_link(c->a, &parents_table, c->serial, parent, &parent))) {
        const struct row_key *key = KEY(&parents_table, c->serial, parent);
        struct link_row link;
        status = need_parent_link(c->a, c->serial, parent, &link);
        if (status || link.round != number || !collect_is_ahead(c, &link))
            continue;
        link.round = c->tally.round;
        c->tally.collected++;
        status = apply_put(c->a, key, &link);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- a complete collection --- */

void collect_take_link(struct collection *c, struct survey *survey, uint64_t parent, const struct link_row *link)
{
    struct id execution = {{0}};
    /* Level 2 collected only ends that were as asked, and did not store them. */
    enum step_verdict verdict =
        link->end.status == RUN_PENDING ? VERDICT_RUNS : step_verdict((enum link_on)link->on, &link->end);
    if (link->execution.size == ID_SIZE)
        memcpy(execution.bytes, link->execution.data, ID_SIZE);
    parent_runs_add(&survey->runs, &execution);
    if (id_compare(&link->of_round, &c->arrival->step.round) != 0) {
        buffer_append(&c->sources, &(struct source){parent, link->of_round}, sizeof(struct source));
        survey->is_obstructed |= verdict != VERDICT_RUNS;
    }
    if (verdict == VERDICT_RUNS || survey->verdict == VERDICT_NOT_PLANNED)
        return;
    survey->verdict = verdict;
    survey->parent = parent;
    survey->end = link->end;
    survey->execution = execution;
}

static enum status survey_links(struct collection *c, int64_t number, struct survey *ret)
{
    uint64_t parent = 0;
    enum status status = STATUS_OK;
    *ret = (struct survey){.is_complete = true, .verdict = VERDICT_RUNS};
    buffer_clear(&c->sources);
    parent_runs_add(&ret->runs, &c->arrival->step.row.execution);
    while (!status && ret->is_complete && !(status = next_link(c->a, &parents_table, c->serial, parent, &parent))) {
        struct link_row link;
        struct id paired;
        status = need_parent_link(c->a, c->serial, parent, &link);
        ret->is_complete = !status && link.round == number;
        if (ret->is_complete && collect_is_ahead(c, &link)) {
            status = collect_find_pair(c, parent, &link, &paired);
            ret->is_complete = !status && !id_is_zero(&paired);
            collect_report_limit(c, ret);
        }
        if (ret->is_complete && ret->why == NULL)
            collect_take_link(c, ret, parent, &link);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status collect_decide(struct collection *c, const struct survey *survey, int64_t scheduled_ms)
{
    const struct step *arrived = &c->arrival->step;
    struct step step;
    enum status status = save_tally(c->a, c->serial, &c->tally);
    if (!status)
        status = load_step(c->a, &arrived->round, c->serial, &step);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    step_reopen(&step.row);
    step.row.scheduled_ms = scheduled_ms;
    step.row.origin = (int64_t)c->serial;
    step.row.source = arrived->row.source;
    step.row.flags = (arrived->row.flags & ROUND_INHERITED) | STEP_IS_COLLECTED | (status ? 0 : ROUND_IS_REPAIR) |
                     (survey->is_obstructed ? STEP_IS_OBSTRUCTED : 0);
    status = c->sources.failed ? apply_buffer_failed(c->a, &c->sources, "a list of rounds")
                               : step_take_values(c->a, &step, buffer_bytes(&c->sources));
    if (status)
        return status;
    status = survey->why != NULL ? step_skip_for(c->a, &step, (enum reason)survey->end.reason, survey->why)
             : survey->verdict == VERDICT_RUNS
                 ? step_start(c->a, &step, parent_runs_bytes(&survey->runs))
                 : step_skip(c->a, &step, survey->verdict, survey->parent, &survey->end, &survey->execution);
    return status ? status : step_settle_stored(c->a, &step);
}

static enum status complete(struct collection *c)
{
    const int64_t scheduled_ms = c->arrival->step.row.scheduled_ms;
    struct survey survey;
    enum status status = survey_links(c, c->tally.round, &survey);
    if (status)
        return status;
    if (!survey.is_complete) { /* no run of a parent that is ahead pairs with this end; a later end will */
        struct link_row link;
        c->tally.collected--;
        status = need_parent_link(c->a, c->serial, c->arrival->step.serial, &link);
        if (!status)
            status = put_end(c, &link, 0);
        return status ? status : save_tally(c->a, c->serial, &c->tally);
    }
    bool is_blocked = survey.verdict == VERDICT_BLOCKED;
    int64_t number = c->tally.round;
    tally_empty_collection(&c->tally);
    c->tally.blocked_round = is_blocked ? number : 0;
    c->tally.blocked_ms = is_blocked ? scheduled_ms : 0;
    status = keep_ahead(c, number);
    return status ? status : collect_decide(c, &survey, scheduled_ms);
}

/* --- a repair --- */

enum status collect_may_follow(struct collection *c, uint64_t parent, const struct link_row *link, int64_t failed_ms,
                               bool *ret)
{
    *ret |= link->scheduled_ms > failed_ms;
    return *ret ? STATUS_OK : has_open_run(c, parent, link, ret);
}

/* *ret: when a person began the round; 0: nobody did. */
static enum status find_trigger_time(struct collection *c, const struct id *round, int64_t *ret)
{
    struct round_row row;
    const enum status status = state_get_round(&c->a->view, round, &row, c->a->err);
    *ret = !status && row.trigger == TRIGGER_MANUAL ? row.scheduled_ms : 0;
    return or_absent(status);
}

static enum status may_begin_batch(struct collection *c, int64_t failed_ms, bool *ret)
{
    uint64_t parent = 0;
    enum status status = STATUS_OK;
    while (!status && !(status = next_link(c->a, &parents_table, c->serial, parent, &parent))) {
        struct link_row link;
        int64_t triggered_ms = 0;
        if ((status = need_parent_link(c->a, c->serial, parent, &link)) ||
            (status = find_trigger_time(c, &link.of_round, &triggered_ms)) || triggered_ms == 0) {
            *ret = false;
            return status;
        }
        if (link.scheduled_ms <= c->tally.blocked_ms && parent != c->arrival->step.serial)
            status = collect_may_follow(c, parent, &link, failed_ms, ret);
    }
    return or_absent(status);
}

/* Carries the ends of the triggers since the skip into the new collection. */
static enum status keep_triggered(struct collection *c, int64_t failed_ms)
{
    uint64_t parent = 0;
    bool keeps = false;
    enum status status = may_begin_batch(c, failed_ms, &keeps);
    while (!status && keeps && !(status = next_link(c->a, &parents_table, c->serial, parent, &parent))) {
        struct link_row link;
        status = need_parent_link(c->a, c->serial, parent, &link);
        if (status || link.scheduled_ms <= c->tally.blocked_ms)
            continue;
        link.round = c->tally.round;
        c->tally.collected++;
        status = apply_put(c->a, KEY(&parents_table, c->serial, parent), &link);
    }
    return or_absent(status) ? status : save_tally(c->a, c->serial, &c->tally);
}

/* The end replaces one with which the join was skipped. *ret false: another parent has ended again since. */
static enum status repair(struct collection *c, struct link_row *link, bool *ret)
{
    const struct step *arrived = &c->arrival->step;
    const int64_t own_ms = arrived->row.scheduled_ms, blocked_ms = c->tally.blocked_ms;
    struct survey survey = {.is_complete = false};
    int64_t failed_ms = 0;
    enum status status =
        has_rule(c->a, RULE_JOIN_PAIRS_VALUES) ? find_trigger_time(c, &arrived->round, &failed_ms) : STATUS_OK;
    const bool was_kept = link->round == c->tally.round && failed_ms != 0 && failed_ms <= blocked_ms;
    if (status || (link->round != c->tally.blocked_round && !was_kept))
        return status;
    c->tally.collected -= was_kept;
    link->round = c->tally.blocked_round;
    status = put_end(c, link, link->round);
    if (!status)
        status = survey_links(c, c->tally.blocked_round, &survey);
    *ret = survey.is_complete;
    const bool only_others_block =
        survey.verdict != VERDICT_RUNS && step_verdict((enum link_on)link->on, &arrived->row.end) == VERDICT_RUNS;
    if (!status && survey.is_complete && failed_ms != 0)
        status = only_others_block ? save_tally(c->a, c->serial, &c->tally) : keep_triggered(c, failed_ms);
    if (status || !survey.is_complete || survey.verdict != VERDICT_RUNS)
        return status;
    c->tally.blocked_round = c->tally.blocked_ms = 0;
    return collect_decide(c, &survey, own_ms > blocked_ms ? own_ms : blocked_ms);
}

/* --- a parent that does not come --- */

enum status collect_awaits_run(struct apply *a, uint64_t serial, struct bytes params, bool *ret)
{
    uint32_t count = 0;
    enum status status = list_open_runs(a, serial, &count);
    for (uint32_t i = 0; i < count && !status && !*ret; i++) {
        struct open_run run;
        status = need_open(a, &a->state->open_runs[i].execution, &run);
        *ret = !status && !run_is_old(&run) && !run.extras.no_dependents && values_agree(run.extras.params, params);
    }
    return status;
}

/* As collect_awaits_run, for the job, its source, and the jobs between them. */
static enum status has_open_run_up_to(struct apply *a, uint64_t serial, uint64_t source, bool *ret)
{
    for (;;) {
        TRY(collect_awaits_run(a, serial, NO_BYTES, ret));
        if (*ret || serial == source)
            return STATUS_OK;

        TRY(next_link(a, &parents_table, serial, 0, &serial)); /* the path of find_source */
    }
}

enum status collect_find_stopped(struct apply *a, uint64_t parent, uint64_t *ret)
{
    uint64_t source = 0;
    TRY(find_source(a, parent, &source));
    if (source == 0)
        return STATUS_OK;

    struct job_spec spec;
    TRY(load_spec(a, source, &spec));
    if (spec.enabled)
        return STATUS_OK;

    /* `max_runs` and `end_at` disable a job as soon as its last run is created. */
    bool is_coming = false;
    if (has_rule(a, RULE_JOIN_AWAITS_LAST_RUN))
        TRY(has_open_run_up_to(a, parent, source, &is_coming));
    if (!is_coming)
        *ret = source;
    return STATUS_OK;
}

/* *ret: a disabled job on whose schedule a parent depends that the collection lacks; 0: none. */
static enum status find_stopped(struct collection *c, uint64_t *ret)
{
    uint64_t parent = 0;
    enum status status = STATUS_OK;
    *ret = 0;
    for (int i = 0; i < EVENTS_LISTED_MAX && !status && *ret == 0; i++) {
        struct link_row link;
        status = next_link(c->a, &parents_table, c->serial, parent, &parent);
        if (!status)
            status = need_parent_link(c->a, c->serial, parent, &link);
        if (status || link.round == c->tally.round || link.on == LINK_ON_FAILED)
            continue;
        status = collect_find_stopped(c->a, parent, ret);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* A parent ends again, so its collected end is lost to the join. If a disabled job is the cause, the join is skipped,
 * and keeps collecting. */
static enum status skip_if_stopped(struct collection *c)
{
    const struct step *arrived = &c->arrival->step;
    struct survey survey = {.verdict = VERDICT_BLOCKED, .is_obstructed = true};
    buffer_clear(&c->sources);
    enum status status = (arrived->row.flags & ROUND_IS_MANUAL) == 0 ? find_stopped(c, &survey.parent) : STATUS_OK;
    if (status || survey.parent == 0)
        return status ? status : save_tally(c->a, c->serial, &c->tally);
    survey.end = step_end_of(survey.parent, RUN_SKIPPED, REASON_DISABLED);
    return collect_decide(c, &survey, arrived->row.scheduled_ms);
}

static enum status collect(struct collection *c, uint32_t parent_count)
{
    const struct step *arrived = &c->arrival->step;
    const uint64_t serial = c->serial;
    struct apply *a = c->a;
    struct link_row link;
    bool is_repaired = false;
    if ((arrived->row.flags & ROUND_IS_OLD) != 0)
        return STATUS_OK;
    enum status status = load_tally(a, serial, &c->tally);
    if (!status)
        status = need_parent_link(a, serial, arrived->serial, &link);
    if (status || link.scheduled_ms > arrived->row.scheduled_ms)
        return status; /* a newer end of the parent has overtaken this one */
    if (c->tally.blocked_round != 0 && id_compare(&link.of_round, &arrived->round) == 0)
        status = repair(c, &link, &is_repaired);
    if (status || is_repaired)
        return status;
    c->tally.round += c->tally.round == 0;
    c->tally.collected += link.round != c->tally.round;
    status = put_end(c, &link, c->tally.round);
    if (!status && c->tally.collected >= parent_count)
        status = wait_for_scheduled(c);
    if (!status && c->tally.collected >= parent_count && !c->tally.has_waited)
        status = wait_for_nearer(c);
    if (status)
        return status;
    if (c->tally.collected >= parent_count)
        return complete(c);
    return link.round == c->tally.round ? skip_if_stopped(c) : save_tally(a, serial, &c->tally);
}

enum status collect_end(struct apply *a, const struct arrival *arrival, uint64_t serial, uint32_t parent_count)
{
    struct collection c = {.a = a, .arrival = arrival, .serial = serial};
    bool is_paired = false;
    enum status status =
        has_rule(a, RULE_JOIN_PAIRS_VALUES) ? pairs_collect(a, arrival, serial, parent_count, &is_paired) : STATUS_OK;
    if (status || is_paired)
        return status;
    buffer_init(&c.sources, DEPENDS_ON_MAX * sizeof(struct source));
    status = collect(&c, parent_count);
    buffer_deinit(&c.sources);
    return status;
}

enum status collect_again(struct apply *a, const struct step *arrived, uint64_t serial)
{
    const struct row_key *key = KEY(&parents_table, serial, arrived->serial);
    struct link_row link;
    enum status status = has_rule(a, RULE_JOIN_PAIRS_VALUES) ? pairs_collect_again(a, arrived, serial) : STATUS_OK;
    if (!status)
        status = need_parent_link(a, serial, arrived->serial, &link);
    if (status || id_compare(&link.of_round, &arrived->round) != 0)
        return status;
    link.end = arrived->row.end;
    link.execution = run_id_bytes(&arrived->row.execution);
    return apply_put(a, key, &link);
}
