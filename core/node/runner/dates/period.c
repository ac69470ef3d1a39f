/* A period begins at the newest earlier due time that has a run of its own, or is owed one. No row stores that time,
 * because a queued run can still be skipped, and a backfill can still add one. So each attempt reads it from the job's
 * history and problems. The schedule stands in for the part of the history that is deleted or has never existed.
 *
 * The searches compare due times, and only their results are turned into original times. In doubt, the previous time is
 * the earlier one, so that periods overlap and leave no gap. */
#include "node/runner/dates/period.h"

#include <string.h>

#include "exec/attempt/run_variables.h"
#include "lib/base/time_order.h"
#include "lib/schedule/moves.h"
#include "model/rules.h"
#include "node/runner/runner_internal.h"
#include "state/jobs/business_days.h"
#include "state/jobs/selection.h"
#include "state/problems/counting.h"
#include "state/problems/problems.h"
#include "state/retention/deleted_times.h"
#include "state/retention/history.h"
#include "state/rounds/awaited.h"
#include "state/rounds/read.h"
#include "state/rounds/values.h"
#include "state/rounds/zone.h"
#include "state/scheduler/scheduler.h"
#include "state/sets/items.h"
#include "state/tables.h"

enum {
    RUNS_READ_MAX = 512,    /* of one search in a job's history */
    RUNS_READ_BATCH = 48,   /* after each batch, the search asks the schedule whether it can end */
    TIMES_PASSED_MAX = 512, /* due times or rows without a run that one search passes */
    INVERSIONS_MAX = 32,    /* earlier due times whose original time is later */
};

struct finder {
    struct state_view view;
    struct scheduler *scheduler; /* NULL: the node has none */
    struct job_spec source;      /* the job whose schedule has caused the run */
    struct schedule *schedule;   /* of `source`; NULL until schedule_of is called */
    uint64_t values;             /* the values_key of the run's set; 0: the source has no sets */
    int64_t trigger_ms;          /* of a trigger that stands in for waiting due times; 0: the run is for none */
    struct error *err;
};

struct due_time {
    int64_t due_ms;      /* 0: there is none */
    int64_t original_ms; /* 0: unknown, because only retries and steps have shown this time */
};

/* --- the schedule --- */

/* Returns NULL if this node cannot compile the schedule. The scheduler reports that. */
static const struct schedule *schedule_of(struct finder *f)
{
    struct error ignored;
    if (f->schedule != NULL || f->scheduler == NULL)
        return f->schedule;
    if (scheduler_compile(f->scheduler, &f->source, &f->schedule, &ignored) != STATUS_OK)
        f->schedule = NULL;
    return f->schedule;
}

/* Returns the last due time before before_ms that the calendars allow, or 0. The times of @after depend on its runs. */
static int64_t previous_by_schedule(struct finder *f, int64_t before_ms)
{
    const struct schedule *schedule = schedule_of(f);
    if (schedule == NULL || schedule_after_ms(schedule) > 0)
        return 0;

    struct rules_calendars found;
    rules_find_calendars(f->scheduler, &f->source.rules, &found);
    const struct calendar_rules rules = {found.exclude, found.only, found.exclude_count, found.only_count};
    int64_t previous_ms = 0;
    return schedule_previous_allowed(schedule, &rules, before_ms, &previous_ms) ? previous_ms : 0;
}

/* --- the history --- */

/* What the search needs of an open or ended run. */
struct past_run {
    struct id previous, round;
    enum run_trigger trigger;
    int64_t due_ms, moved_from_ms;
    int64_t waited_until_ms; /* for its parents, until a trigger did its work; INT64_MAX: it still waits; 0: neither */
    uint64_t values;
    bool has_work;   /* it is not skipped or replaced, or a trigger has done its work */
    bool is_blocked; /* it is skipped because of a parent */
};

static bool member_is(struct bytes json, const char *key, const char *text)
{
    const struct bytes value = document_member_text(json, key);
    return value.size == strlen(text) && memcmp(value.data, text, value.size) == 0;
}

static bool ended_run_has_work(const struct execution_row *run)
{
    if (run->status != RUN_CANCELLED)
        return run->status != RUN_SKIPPED;

    const bool has_started = document_member_text(run->json, "started_at").size > 0;
    return has_started && !member_is(run->json, "reason", reason_name(REASON_REPLACED));
}

static int64_t moved_from_of(const struct execution_row *run)
{
    const struct bytes text = document_member_text(run->json, "moved_from");
    int64_t original_ms = 0;
    struct error ignored; /* apply has written the time */
    if (text.size == 0 || time_parse(text.data, text.size, &original_ms, &ignored) != STATUS_OK)
        return 0;
    return original_ms;
}

/* Reads the JSON of an ended run only if its due time is at most until_ms. NOT_FOUND: retention has deleted the run. */
static enum status read_run(struct finder *f, const struct id *id, int64_t until_ms, struct past_run *ret)
{
    struct execution_row ended;
    const enum status status = state_get_execution(&f->view, id, &ended, f->err);
    if (status == STATUS_NOT_FOUND) {
        struct open_run open;
        TRY(state_get_open(&f->view, id, &open, f->err));
        *ret = (struct past_run){.previous = open.previous,
                                 .round = *run_round(&open),
                                 .trigger = open.trigger,
                                 .due_ms = open.scheduled_ms,
                                 .moved_from_ms = open.extras.moved_from_ms,
                                 .values = values_key(open.extras.params),
                                 .has_work = open.cancel != REASON_REPLACED};
        if (run_awaits_parents(&open) && open.trigger != TRIGGER_BACKFILL)
            ret->waited_until_ms = INT64_MAX;
        return STATUS_OK;
    }
    TRY(status);

    *ret = (struct past_run){.previous = ended.previous,
                             .round = id_is_zero(&ended.round) ? *id : ended.round,
                             .trigger = ended.trigger,
                             .due_ms = ended.scheduled_ms};
    if (ended.scheduled_ms > until_ms)
        return STATUS_OK;

    ret->moved_from_ms = moved_from_of(&ended);
    ret->values = values_key(ended.params);
    ret->has_work = ended_run_has_work(&ended);
    ret->is_blocked = ended.status == RUN_SKIPPED && member_is(ended.json, "reason", reason_name(REASON_PARENT));
    if (ended.status == RUN_SKIPPED && member_is(ended.json, "reason", reason_name(REASON_REPLACED))) {
        ret->has_work = true;
        ret->waited_until_ms = ended.completed_ms;
    }
    return STATUS_OK;
}

static bool is_by_schedule(enum run_trigger trigger)
{
    return trigger == TRIGGER_SCHEDULE || trigger == TRIGGER_CATCHUP || trigger == TRIGGER_BACKFILL;
}

/* Finds out whether the run is for a due time. A trigger or a call is not, and neither are its steps and retries. */
static enum status is_for_due_time(struct finder *f, const struct past_run *run, bool *ret)
{
    enum run_trigger trigger = run->trigger;
    if (trigger == TRIGGER_DEPENDENCY || trigger == TRIGGER_REPLAY) {
        struct round_row round = {.trigger = trigger};
        struct execution_row first = {.trigger = trigger};
        TRY(or_absent(state_get_round(&f->view, &run->round, &round, f->err)));
        TRY(or_absent(history_read_run(&f->view, &run->round, &first, f->err)));
        trigger = round.trigger == TRIGGER_MANUAL || round.trigger == TRIGGER_CALL ? round.trigger : first.trigger;
    }

    *ret = trigger != TRIGGER_MANUAL && trigger != TRIGGER_CALL;
    return STATUS_OK;
}

struct history_search {
    struct due_time own;     /* the caller sets `due_ms` */
    struct due_time earlier; /* the newest due time before that with a run of its own */
    int64_t first_skipped_ms;
    bool is_cut;   /* the search has stopped at its limit */
    bool is_whole; /* it has reached the job's first run */
};

static enum status take_run(struct finder *f, const struct past_run *run, struct history_search *search)
{
    const int64_t unmoved_ms = is_by_schedule(run->trigger) ? run->due_ms : 0;
    const int64_t original_ms = run->moved_from_ms != 0 ? run->moved_from_ms : unmoved_ms;
    if (run->due_ms == search->own.due_ms && original_ms != 0)
        search->own.original_ms = original_ms;
    if (run->due_ms == search->earlier.due_ms && original_ms != 0)
        search->earlier.original_ms = original_ms;

    const bool is_of_other_set = f->values != 0 && run->values != f->values;
    if (is_of_other_set || run->due_ms >= search->own.due_ms || run->due_ms <= search->earlier.due_ms)
        return STATUS_OK;

    bool is_due_time = false;
    TRY(is_for_due_time(f, run, &is_due_time));
    const bool is_left_to_trigger = f->trigger_ms != 0 && run->waited_until_ms >= f->trigger_ms;
    if (is_due_time && run->has_work && !is_left_to_trigger)
        search->earlier = (struct due_time){run->due_ms, original_ms};
    else if (is_due_time)
        search->first_skipped_ms = earlier(search->first_skipped_ms, run->due_ms);
    return STATUS_OK;
}

/* Whether the schedule has no time between the two that the search has found. */
static bool has_found_neighbour(struct finder *f, const struct history_search *search)
{
    const bool has_originals = search->own.original_ms != 0 && search->earlier.original_ms != 0;
    return has_originals && previous_by_schedule(f, search->own.due_ms) == search->earlier.due_ms;
}

/* The history is in the order of creation. No run is created before its due time, so the search ends at the first run
 * that is older than its result. In a backfill, all runs are newer than that. */
static enum status search_history(struct finder *f, uint64_t serial, int64_t due_ms, struct history_search *ret)
{
    struct job_marks marks;
    TRY(state_get_marks(&f->view, serial, &marks, f->err));

    *ret = (struct history_search){.own.due_ms = due_ms, .first_skipped_ms = INT64_MAX};
    struct id at = marks.newest;
    for (int count = 0; !id_is_zero(&at) && id_time_ms(&at) >= ret->earlier.due_ms; count++) {
        if (count % RUNS_READ_BATCH == 0 && has_found_neighbour(f, ret))
            break;
        if (count == RUNS_READ_MAX) {
            ret->is_cut = true;
            break;
        }

        struct past_run run;
        const enum status status = read_run(f, &at, due_ms, &run);
        if (status != STATUS_OK)
            return or_absent(status);

        /* A blocked step counts like the failed run above it, so that all steps of a round have the same period. */
        run.has_work |= run.is_blocked && serial != f->source.serial;
        TRY(take_run(f, &run, ret));
        at = run.previous;
    }

    ret->is_whole = id_is_zero(&at);
    return STATUS_OK;
}

/* --- due times that the history lacks --- */

/* Finds out whether retention has deleted a skipped or cancelled run of this time, and no success. */
static enum status was_skipped(struct finder *f, const struct history_row *history, int64_t due_ms, bool *ret)
{
    *ret = false;
    if (due_ms > history->deleted_ms || due_ms <= history->deleted_failure_ms)
        return STATUS_OK;

    struct deleted_times times;
    TRY(deleted_times_read(&f->view, f->source.serial, false, &times, f->err));
    if (!deleted_times_have(&times, f->values, due_ms))
        return STATUS_OK;

    const bool has_sets = f->source.rules.set_count > 0;
    TRY(deleted_times_read(&f->view, f->source.serial, true, &times, f->err));
    *ret = !deleted_times_have(&times, has_sets ? f->values : deleted_times_digest(f->source.rules.params), due_ms);
    return STATUS_OK;
}

/* Moves *due_ms to the beginning of the dropped range that contains it. NOT_FOUND: there is none. */
static enum status find_dropped(struct finder *f, int64_t *due_ms)
{
    const uint64_t serial = f->source.serial;
    struct dropped_range range = {.count = 0};
    struct rows rows = rows_backward(&f->view, KEY(&ranges_table, serial), KEY(&ranges_table, serial, *due_ms), f->err);
    TRY(rows_first(&rows, &range));
    if (range.last_ms < *due_ms)
        return STATUS_NOT_FOUND;

    *due_ms = range.first_ms;
    return STATUS_OK;
}

/* Finds the last due time in (after_ms, before_ms) of which the state does not say that it had no run. 0: none. */
static enum status presume_run(struct finder *f, const struct history_row *history, int64_t after_ms, int64_t before_ms,
                               int64_t *ret_ms)
{
    for (int passed = 0; passed < TIMES_PASSED_MAX; passed++) {
        *ret_ms = before_ms = previous_by_schedule(f, before_ms);
        if (*ret_ms <= after_ms)
            break;

        const enum status status = find_dropped(f, &before_ms);
        TRY(or_absent(status));
        bool lacks_run = status == STATUS_OK;
        if (!lacks_run)
            TRY(was_skipped(f, history, *ret_ms, &lacks_run));
        if (!lacks_run)
            return STATUS_OK;
    }

    *ret_ms = 0;
    return STATUS_OK;
}

/* Lowers *before_ms to the first time of an open problem that has only missed times. Its range may be deleted. */
static enum status pass_missed_times(struct finder *f, int64_t *before_ms)
{
    struct problem problem;
    const struct row_key *key = KEY(&problems_table, f->source.serial, f->values, PROBLEM_WORK, 0);
    const enum status status = row_get(&f->view, key, &problem, f->err);
    if (status == STATUS_OK && problem.missed.count > 0 && problem.failed.count == 0)
        *before_ms = earlier(*before_ms, problem.since_ms);
    return or_absent(status);
}

/* Lowers *before_ms to the job's last edit. A whole history would show a run of any later time, even if an edit of a
 * calendar has moved that time since. */
static enum status pass_recorded_times(struct finder *f, int64_t *before_ms)
{
    struct job_row job;
    TRY(state_get_job(&f->view, &f->source.id, &job, f->err));
    *before_ms = earlier(*before_ms, later(job.updated_ms, f->source.rules.start_ms) + 1);
    return STATUS_OK;
}

/* Finds a later due time than the search has, among those that the history cannot show. 0: there is none. */
static enum status find_beyond_history(struct finder *f, const struct history_search *search, int64_t *ret_ms)
{
    struct history_row history;
    TRY(row_get_or_zeros(&f->view, KEY(&histories_table, f->source.serial), &history, f->err));

    const int64_t found_ms = search->earlier.due_ms;
    const bool has_lost_runs = history.deleted_ms > found_ms;
    *ret_ms = 0;
    if (found_ms != 0 && !has_lost_runs && !search->is_cut)
        return STATUS_OK;

    int64_t before_ms = search->own.due_ms;
    if (has_lost_runs && !search->is_cut) {
        before_ms = earlier(before_ms, history.deleted_ms + 1);
    } else {
        before_ms = earlier(before_ms, search->first_skipped_ms);
        TRY(pass_missed_times(f, &before_ms));
        if (search->is_whole)
            TRY(pass_recorded_times(f, &before_ms));
    }
    return presume_run(f, &history, found_ms, before_ms, ret_ms);
}

/* --- due times that are owed a run --- */

/* Raises *due_ms to the job's last time before before_ms that needs a success of its own, in rows of this form. */
static enum status find_owed_time(struct finder *f, uint64_t serial, enum time_form form, int64_t before_ms,
                                  int64_t *due_ms)
{
    struct rows rows = rows_backward(&f->view, KEY(&problem_times_table, serial, f->values, form),
                                     KEY(&problem_times_table, serial, f->values, form, before_ms - 1), f->err);
    int64_t owed_ms = 0;
    struct problem_time time;
    for (int passed = 0; owed_ms == 0 && passed < TIMES_PASSED_MAX && rows_next(&rows, &time); passed++)
        if (time.event != EVENT_NONE)
            owed_ms = time.part.due_ms;
    TRY(rows_end(&rows, STATUS_OK));

    const bool is_within_range = owed_ms >= before_ms;
    *due_ms = later(*due_ms, is_within_range ? previous_by_schedule(f, before_ms) : owed_ms);
    return STATUS_OK;
}

static enum status find_owed_times(struct finder *f, uint64_t serial, int64_t before_ms, int64_t *due_ms)
{
    TRY(find_owed_time(f, serial, TIME_SINGLE, before_ms, due_ms));
    return find_owed_time(f, serial, TIME_RANGE, before_ms, due_ms);
}

/* Raises *due_ms to the last time before before_ms that a running backfill has or will have a run for. */
static enum status find_backfilled_time(struct finder *f, int64_t before_ms, int64_t *due_ms)
{
    struct rows rows = rows_of(&f->view, KEY(&backfills_table, f->source.serial), f->err);
    for (struct backfill_row backfill; rows_next(&rows, &backfill);) {
        if (backfill.from_ms >= before_ms || backfill.to_ms <= *due_ms)
            continue;
        const int64_t last_ms = previous_by_schedule(f, earlier(before_ms, backfill.to_ms + 1));
        if (last_ms >= backfill.from_ms)
            *due_ms = later(*due_ms, last_ms);
    }
    return rows_end(&rows, STATUS_OK);
}

/* --- the previous time --- */

static void take_if_later(struct due_time *time, int64_t due_ms)
{
    if (due_ms > time->due_ms)
        *time = (struct due_time){.due_ms = due_ms};
}

/* Finds the source's previous due time, and the original time of due_ms if a run shows it. */
static enum status search_source(struct finder *f, int64_t due_ms, struct history_search *ret)
{
    TRY(search_history(f, f->source.serial, due_ms, ret));

    int64_t other_ms = 0;
    TRY(find_beyond_history(f, ret, &other_ms));
    other_ms = later(other_ms, ret->earlier.due_ms);
    TRY(find_owed_times(f, f->source.serial, due_ms, &other_ms));
    TRY(find_backfilled_time(f, due_ms, &other_ms));
    take_if_later(&ret->earlier, other_ms);
    return STATUS_OK;
}

/* Finds the step whose history counts for this one. The items of a list cover the period of the step above them. 0: the
 * step follows only failures, so it covers the period of its round. */
static enum status find_counting_step(struct finder *f, uint64_t serial, uint64_t *ret)
{
    uint64_t fan_out = 0;
    TRY(state_find_fan_out(&f->view, serial, &fan_out, f->err));

    *ret = 0;
    struct rows rows = rows_of(&f->view, KEY(&parents_table, fan_out != 0 ? fan_out : serial), f->err);
    for (struct link_row link; *ret == 0 && rows_next(&rows, &link);)
        if (link.on != LINK_ON_FAILED)
            *ret = fan_out != 0 ? key_number(&rows.key, 1) : serial;
    return rows_end(&rows, STATUS_OK);
}

/* A step's period begins earlier than that of its round if the step had no run in the rounds before, for example
 * because of its own calendar. It begins later if the step alone is owed a time. */
static enum status adjust_for_step(struct finder *f, uint64_t step, int64_t due_ms, struct due_time *previous)
{
    uint64_t serial = 0;
    TRY(find_counting_step(f, step, &serial));
    if (serial == 0 || serial == f->source.serial || previous->due_ms == 0)
        return STATUS_OK;

    struct history_search search;
    struct history_row history;
    TRY(search_history(f, serial, previous->due_ms + 1, &search));
    TRY(row_get_or_zeros(&f->view, KEY(&histories_table, serial), &history, f->err));
    const int64_t own_ms = search.earlier.due_ms;
    const bool is_certain = own_ms != 0 && own_ms >= history.deleted_ms && !search.is_cut;
    if (is_certain && own_ms < previous->due_ms)
        *previous = (struct due_time){.due_ms = own_ms};

    int64_t owed_ms = 0;
    TRY(find_owed_times(f, serial, due_ms, &owed_ms));
    take_if_later(previous, owed_ms);
    return STATUS_OK;
}

/* Sets `original_ms`, if the time lacks it. The run of that time knows best, because calendars change. */
static enum status complete_original(struct finder *f, bool is_searched, struct due_time *time)
{
    const bool may_have_moved = time->due_ms != 0 && spec_has_moves(&f->source);
    if (time->original_ms == 0 && may_have_moved && !is_searched) {
        struct history_search search;
        TRY(search_history(f, f->source.serial, time->due_ms, &search));
        time->original_ms = search.own.original_ms;
    }

    if (time->original_ms == 0 && may_have_moved && schedule_of(f) != NULL)
        time->original_ms = schedule_moved_from(f->schedule, time->due_ms);
    if (time->original_ms == 0)
        time->original_ms = time->due_ms;
    return STATUS_OK;
}

static enum status find_times(struct finder *f, uint64_t serial, struct due_time *own, struct due_time *previous)
{
    /* Moves can change the order: Saturday 10:00 comes after Monday 08:00 once it has moved to Monday. */
    int64_t before_ms = own->due_ms;
    for (int i = 0; i < INVERSIONS_MAX; i++) {
        struct history_search search;
        TRY(search_source(f, before_ms, &search));
        if (own->original_ms == 0)
            own->original_ms = search.own.original_ms;
        TRY(complete_original(f, true, own));

        *previous = search.earlier;
        if (serial != f->source.serial)
            TRY(adjust_for_step(f, serial, before_ms, previous));
        TRY(complete_original(f, false, previous));
        if (previous->original_ms < own->original_ms)
            return STATUS_OK;
        before_ms = previous->due_ms;
    }

    *previous = (struct due_time){.due_ms = 0};
    return STATUS_OK;
}

/* --- a trigger in place of a waiting due time --- */

/* If the run at at_ms is a trigger, finds the newest due time that was waiting for its parents then. */
static enum status find_waiting_time(struct finder *f, int64_t at_ms, struct due_time *ret)
{
    struct job_marks marks;
    TRY(state_get_marks(&f->view, f->source.serial, &marks, f->err));

    bool is_trigger = false;
    struct id at = marks.newest;
    for (int count = 0; !id_is_zero(&at) && count < RUNS_READ_MAX; count++) {
        struct past_run run;
        const enum status status = read_run(f, &at, at_ms, &run);
        if (status != STATUS_OK)
            return or_absent(status);
        at = run.previous;
        if (run.due_ms > at_ms)
            continue;

        if (run.due_ms == at_ms) {
            bool is_due_time = false;
            TRY(is_for_due_time(f, &run, &is_due_time));
            if (is_due_time)
                break;
            is_trigger = true;
        } else if (is_trigger && run.waited_until_ms >= at_ms) {
            *ret = (struct due_time){run.due_ms, run.moved_from_ms != 0 ? run.moved_from_ms : run.due_ms};
            break;
        } else if (run.has_work && (run.trigger == TRIGGER_SCHEDULE || run.trigger == TRIGGER_CATCHUP)) {
            break; /* No earlier time waits for longer than this one has. */
        }
    }
    return STATUS_OK;
}

/* The success of a trigger replaces the due times that wait for their parents (state/scheduler/parents/waits.c), so it
 * must cover their period. For such a trigger, this sets `own` to the newest of them. */
static enum status follow_waiting_time(struct finder *f, struct due_time *own)
{
    if (f->source.rules.awaited_count == 0 || f->source.rules.every_run_counts)
        return STATUS_OK;

    struct due_time waiting = {.due_ms = 0};
    TRY(find_waiting_time(f, own->due_ms, &waiting));
    if (waiting.due_ms == 0)
        return STATUS_OK;

    bool counts_each_time = false;
    TRY(job_has_counting_below(&f->view, f->source.serial, &counts_each_time, f->err));
    if (counts_each_time)
        return STATUS_OK;

    f->trigger_ms = own->due_ms;
    *own = waiting;
    return STATUS_OK;
}

/* --- the run --- */

/* Sets the source and the values. A trial covers the period that its saved job would. */
static enum status find_source(struct finder *f, const struct job_spec *spec, const struct open_run *run)
{
    uint64_t source = spec->rules.trial_of != 0 ? (uint64_t)spec->rules.trial_of : spec->serial;
    struct round_row round = {.active = 0};
    if (spec_is_step(spec)) {
        TRY(or_absent(state_get_round(&f->view, run_round(run), &round, f->err)));
        const struct id *outer = round_is_item(&round) ? &round.parent : run_round(run);
        TRY(state_find_round_source(&f->view, spec, outer, &source, f->err));
    }
    TRY(state_get_spec(&f->view, source, &f->source, f->err));
    if (f->source.rules.set_count == 0 || round_is_item(&round))
        return STATUS_OK;

    /* The caller's row may lack the parameters that it shares with other runs. */
    struct open_run whole;
    const enum status status = state_get_open(&f->view, &run->execution, &whole, f->err);
    if (status == STATUS_OK)
        f->values = values_key(whole.extras.params);
    return or_absent(status);
}

/* Returns no time if this node lacks the zone. The scheduler reports that. */
static struct local_time in_zone(const struct finder *f, const char *name, int64_t at_ms)
{
    if (at_ms == 0 || strcmp(name, "UTC") == 0)
        return (struct local_time){.at_ms = at_ms};

    const struct zone *zone = NULL;
    struct error ignored;
    if (f->scheduler == NULL || scheduler_zone(f->scheduler, name, &zone, &ignored) != STATUS_OK)
        return (struct local_time){.at_ms = 0};
    return (struct local_time){at_ms, zone_offset(zone, at_ms / 1000)};
}

/* NOT_FOUND: the job is deleted. */
static enum status find_period(struct finder *f, const struct open_run *run, int64_t now_ms, struct run_period *ret)
{
    struct job_spec spec;
    char zone[ZONE_TEXT_SIZE];
    TRY(state_get_spec(&f->view, run->serial, &spec, f->err));
    TRY(state_find_job_zone(&f->view, &spec, run_round(run), zone, f->err));
    TRY(find_source(f, &spec, run));

    const bool is_copy = id_is_zero(&run->execution);
    struct due_time own = {is_copy ? now_ms : run->scheduled_ms, run->extras.moved_from_ms};
    struct due_time previous = {.due_ms = 0};
    if (spec_has_schedule(&f->source) && id_is_zero(&run->extras.call_id)) {
        TRY(follow_waiting_time(f, &own));
        TRY(find_times(f, spec_is_step(&spec) ? spec.serial : f->source.serial, &own, &previous));
    }

    if (!is_copy)
        ret->original = in_zone(f, zone, own.original_ms != 0 ? own.original_ms : own.due_ms);
    ret->previous = in_zone(f, zone, previous.original_ms);
    return STATUS_OK;
}

/* Whether a text of the config has a placeholder of the period, or a reference that may bring one. */
static bool may_name_period(const cJSON *value)
{
    if (cJSON_IsString(value)) {
        const char *text = value->valuestring;
        return strstr(text, ".Original") != NULL || strstr(text, ".Previous") != NULL || strstr(text, "${") != NULL;
    }

    const cJSON *member = NULL;
    cJSON_ArrayForEach(member, value)
        if (may_name_period(member))
            return true;
    return false;
}

/* A node starts thousands of webhooks in a second, so only those that need the period pay for the search. */
static bool reads_period(const struct job *job, const struct open_run *run)
{
    if (strcmp(job->executor, "sql") == 0)
        return true;
    return executor_has_placeholders(job->executor) && (run->overrides.size > 0 || may_name_period(job->config));
}

enum status period_collect(struct runner *runner, const struct job *job, const struct open_run *run, bool runs_command,
                           struct run_period *period, struct error *err)
{
    if (run->trigger == TRIGGER_NOTIFICATION || !(runs_command || reads_period(job, run)))
        return STATUS_OK;

    struct finder f = {.scheduler = runner->config.scheduler, .err = err};
    TRY(state_view_begin_without_position(cluster_state(runner->cluster), &f.view, err));
    const enum status status = find_period(&f, run, cluster_wall_ms(runner->cluster), period);
    schedule_free(f.schedule);
    state_view_end(&f.view);
    return or_absent(status);
}
