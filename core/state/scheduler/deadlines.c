/* An outlook depends on many rows, so the leader looks at each open deadline by a timer: when it could first be at
 * risk, when it passes, and in between at intervals that grow with its age. It looks at those that are at risk or
 * missed also after a success, which may have done their work. */
#include "state/scheduler/deadlines.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/time_order.h"
#include "state/deadlines/outlook.h"
#include "state/hosts/rows.h"
#include "state/problems/problems.h"
#include "state/restore/rows.h"
#include "state/rounds/read.h"
#include "state/rounds/zone.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/sets/sets.h"
#include "state/tables.h"
#include "state/rounds/conditions.h"

enum {
    DAY_S = 24 * 60 * 60,
    LOOK_MIN_MS = 100,
    LOOK_MAX_MS = 30 * 1000,
    RENEW_MS_PER_DEADLINE = 10, /* limits the looks after successes to 100 a second */
    STOPPED_TIMES_MAX = 1000,   /* due times that one look passes */
    NOTES_MAX = 128,            /* in one command */
    WORK_PER_TURN = 4000,       /* see outlook_reader */
};

struct open_deadline {
    struct heap_node look;   /* first, so that it has the address of the struct */
    struct deadline_key key; /* without a round: the due times of a job that has disabled itself */
    uint32_t version;        /* of the job at the last look */
    bool is_of_set;          /* an edit of another job may void it */
    bool is_alarmed;         /* at the last look it was at risk or missed */
    int64_t passed_ms;       /* without a round: the due times up to this one need no note */
    uint64_t stopped;        /* without a round: the job that has disabled itself; that of `key`, or one above it */
};

struct deadline_watch {
    struct map open; /* by key */
    struct heap looks;
    int64_t wall_ms, next_renewal_ms;
    uint32_t alarmed;
    bool has_edits, has_success, is_in_flight;
    struct deadline_note notes[NOTES_MAX];
};

int64_t deadline_time(int64_t deadline, const struct zone *zone, int64_t due_ms)
{
    if (deadline > 0)
        return due_ms + deadline;
    const int64_t due_s = due_ms / 1000, local_s = due_s + zone_offset(zone, due_s);
    int64_t wanted_s = local_s / DAY_S * DAY_S + deadline_minute(deadline) * 60;
    if (wanted_s <= local_s)
        wanted_s += DAY_S;
    const int32_t before = zone_offset(zone, wanted_s - DAY_S), after = zone_offset(zone, wanted_s + DAY_S);
    const bool fits_before = zone_offset(zone, wanted_s - before) == before && wanted_s - before > due_s;
    const bool fits_after = zone_offset(zone, wanted_s - after) == after;
    return (wanted_s - (fits_after && !fits_before ? after : before)) * 1000;
}

/* --- the open deadlines --- */

static struct open_deadline *watch(struct scheduler *s, const struct deadline_key *key)
{
    if (s->deadlines == NULL) {
        s->deadlines = must_have(calloc(1, sizeof *s->deadlines));
        map_init(&s->deadlines->open);
        heap_init(&s->deadlines->looks);
    }
    struct open_deadline *open = map_get(&s->deadlines->open, key, sizeof *key);
    if (open == NULL) {
        open = must_have(calloc(1, sizeof *open));
        open->key = *key;
        must_be(map_put(&s->deadlines->open, &open->key, sizeof *key, open, NULL));
    }
    must_be(heap_set(&s->deadlines->looks, &open->look, 0));
    return open;
}

static void set_alarmed(struct deadline_watch *w, struct open_deadline *open, bool is_alarmed)
{
    w->alarmed += (uint32_t)is_alarmed - (uint32_t)open->is_alarmed;
    open->is_alarmed = is_alarmed;
}

static void forget(struct deadline_watch *w, const struct deadline_key *key)
{
    struct open_deadline *open = map_remove(&w->open, key, sizeof *key);
    if (open == NULL)
        return;
    set_alarmed(w, open, false);
    heap_remove(&w->looks, &open->look);
    free(open);
}

void deadlines_follow_stop(struct scheduler *s, const struct job *job)
{
    watch(s, &(struct deadline_key){.serial = job->serial})->stopped = job->serial;
}

void deadlines_change(struct scheduler *s, const struct state_change *change)
{
    const struct deadline_key key = {change->execution, change->serial};
    if (change->count == DEADLINE_OPENED)
        watch(s, &key);
    else if (s->deadlines != NULL)
        forget(s->deadlines, &key);
}

enum status deadlines_load(struct scheduler *s, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&deadlines_table), err);
    struct deadline_row row;
    struct error ignored; /* readers of the round report a damaged row */
    while (rows_next_key(&rows))
        if (row_decode(&deadlines_table, rows.bytes, &row, &ignored) == STATUS_OK && deadline_is_watched(&row))
            watch(s, &(struct deadline_key){key_id(&rows.key, 0), key_number(&rows.key, 1)});
    return rows_end(&rows, STATUS_OK);
}

void deadlines_free(struct scheduler *s)
{
    struct open_deadline *open;
    if (s->deadlines == NULL)
        return;
    heap_deinit(&s->deadlines->looks);
    for (uint32_t cursor = 0; (open = map_next(&s->deadlines->open, &cursor)) != NULL;)
        free(open);
    map_deinit(&s->deadlines->open);
    free(s->deadlines);
    s->deadlines = NULL;
}

void deadlines_follow_edits(struct scheduler *s)
{
    s->deadlines->has_edits = true;
}

void deadlines_follow_success(struct scheduler *s)
{
    s->deadlines->has_success |= s->deadlines->alarmed > 0;
}

void deadlines_clear_in_flight(struct scheduler *s)
{
    s->deadlines->is_in_flight = false;
}

int64_t deadlines_next_ms(const struct scheduler *s)
{
    const struct deadline_watch *w = s->deadlines;
    const struct heap_node *top = heap_peek(&w->looks);
    if (top == NULL || w->is_in_flight || s->config.begin_view == NULL)
        return INT64_MAX;
    return w->has_success && w->next_renewal_ms < top->key ? w->next_renewal_ms : top->key;
}

/* After an edit of its job, or after the clock was set back, a deadline is looked at again at once. */
static void renew_looks(struct scheduler *s, bool is_all)
{
    struct open_deadline *open;
    for (uint32_t cursor = 0; (open = map_next(&s->deadlines->open, &cursor)) != NULL;) {
        const struct job *job = scheduler_job(s, open->key.serial);
        if (is_all || job == NULL || job->version != open->version || (open->is_alarmed && open->is_of_set))
            must_be(heap_set(&s->deadlines->looks, &open->look, 0));
    }
}

static void renew_alarmed(struct deadline_watch *w, int64_t now_ms)
{
    struct open_deadline *open;
    for (uint32_t cursor = 0; (open = map_next(&w->open, &cursor)) != NULL;)
        if (open->is_alarmed)
            must_be(heap_set(&w->looks, &open->look, 0));
    const int64_t wait_ms = LOOK_MIN_MS + (int64_t)w->open.count * RENEW_MS_PER_DEADLINE;
    w->next_renewal_ms = now_ms + (wait_ms < LOOK_MAX_MS ? wait_ms : LOOK_MAX_MS);
    w->has_success = false;
}

/* --- one look --- */

struct look {
    struct outlook_reader reader;
    struct deadline_row row;
    struct outlook outlook;
    const struct zone *zone;
};

/* Names no other step, which may be outside the scope of the reader. */
static void describe_outlook(struct look *look, const struct deadline_note *note, char *out, size_t size)
{
    const struct outlook *outlook = &look->outlook;
    const int64_t late_ms = outlook->end_ms - note->at_ms, grain_ms = late_ms > 120000 ? 60000 : 1000;
    char late[DURATION_TEXT_SIZE];
    struct job_spec spec;
    duration_format(late_ms > 0 ? (late_ms + grain_ms - 1) / grain_ms * grain_ms : 0, late);
    if (outlook->kind == OUTLOOK_BROKEN || outlook->culprit != 0) {
        const bool is_known = outlook->culprit == note->key.serial &&
                              state_get_spec(look->reader.view, outlook->culprit, &spec, look->reader.err) == STATUS_OK;
        (void)snprintf(out, size, "%s %s", is_known ? spec.name : "a step",
                       outlook->culprit != 0 ? outlook_cause(outlook) : "did not succeed");
    } else if (outlook->kind == OUTLOOK_DONE) {
        (void)snprintf(out, size, "was done %s later", late);
    } else if (outlook->end_ms > look->reader.now_ms) {
        (void)snprintf(out, size, "is expected %s%s later", outlook->is_guess ? "at least " : "", late);
    } else {
        (void)snprintf(out, size, "is not done yet");
    }
}

static void describe(struct look *look, struct deadline_note *note)
{
    const int64_t at_s = note->at_ms / 1000;
    const int minute = (int)((at_s + zone_offset(look->zone, at_s)) % DAY_S / 60);
    const int size =
        snprintf(note->why, sizeof note->why, "it %s due by %02d:%02d %.63s, and ",
                 note->state == DEADLINE_MISSED ? "was" : "is", minute / 60, minute % 60, zone_name(look->zone));
    describe_outlook(look, note, note->why + size, sizeof note->why - (size_t)size);
}

static bool is_before_restore(struct outlook_reader *r, int64_t at_ms)
{
    struct restores restores;
    return state_get_restores(r->view, &restores, r->err) == STATUS_OK && restores.count > 0 &&
           at_ms <= restores_newest_ms(&restores) && restores_newest_ms(&restores) <= r->now_ms;
}

/* A pause keeps it quiet, and voids it when it passes. A restore voids those that the old cluster may have met or
 * told of. */
static enum deadline_state spare(struct scheduler *s, const struct deadline_note *note, struct outlook_reader *r)
{
    const int64_t now_ms = r->now_ms;
    int64_t until_ms;
    if (note->state != DEADLINE_AT_RISK && note->state != DEADLINE_MISSED)
        return note->state;
    if (note->at_ms <= s->restored_ms || is_before_restore(r, note->at_ms))
        return DEADLINE_VOID;
    if (s->pauses == NULL ||
        !job_is_paused(s, note->key.serial, now_ms < note->at_ms ? now_ms : note->at_ms, &until_ms))
        return note->state;
    return note->state == DEADLINE_MISSED ? DEADLINE_VOID : DEADLINE_ON_TIME;
}

/* The first job that has not succeeded, also if it has only blocked the steps of this deadline. */
static uint64_t culprit_of(const struct outlook *outlook)
{
    if (outlook->kind != OUTLOOK_BROKEN)
        return 0;
    return outlook->end.reason == REASON_PARENT ? (uint64_t)outlook->end.culprit : outlook->culprit;
}

static bool is_of_removed_set(struct outlook_reader *r, const struct deadline_row *row)
{
    struct job_spec spec;
    return row->set_of != 0 && state_get_spec(r->view, (uint64_t)row->set_of, &spec, r->err) == STATUS_OK &&
           !sets_find(spec.rules.sets, (uint64_t)row->set, NULL);
}

/* After a pause, the next run of the pipeline may still meet the deadline of the dropped one. */
static bool is_due_again(struct scheduler *s, struct look *look, const struct deadline_note *note)
{
    const struct deadline_row *row = &look->row;
    struct round_row round = {.first = (int64_t)note->key.serial};
    if (row->missed_for != REASON_PAUSED) {
        if (look->outlook.end.cause != REASON_PAUSED)
            return false;
        if (state_get_round(look->reader.view, &note->key.round, &round, look->reader.err) != STATUS_OK)
            return false;
    }

    struct job *job = scheduler_job(s, (uint64_t)round.first);
    if (job == NULL || job->schedule == NULL)
        return false;

    int64_t next_ms = 0;
    return job_next_due_time(job, row->due_ms, &next_ms) && next_ms < note->at_ms;
}

static bool is_paused_at(void *scheduler, uint64_t serial, int64_t at_ms)
{
    int64_t ignored;
    return job_is_paused(scheduler, serial, at_ms, &ignored);
}

/* The present `deadline` of the job counts, unless it is missed already. A job that has disabled itself still owes its
 * last round. */
static enum status judge(struct scheduler *s, struct open_deadline *open, struct look *look, struct deadline_note *ret)
{
    struct outlook_reader *r = &look->reader;
    const struct job *job = scheduler_job(s, open->key.serial);
    struct job_spec spec;
    r->is_paused = is_paused_at;
    r->arg = s;
    *ret = (struct deadline_note){.key = open->key, .state = DEADLINE_VOID};
    enum status status = state_get_deadline(r->view, &deadlines_table, &open->key, &look->row, r->err);
    if (status || job == NULL || !(job->enabled || job->disabled_itself))
        return status;
    open->version = job->version;
    open->is_of_set = look->row.set_of != 0;
    const bool is_to_come = look->row.due_ms > r->now_ms + HOST_SKEW_MAX_MS;
    if (is_to_come || is_of_removed_set(r, &look->row)) /* the first: the clock was ahead */
        return STATUS_OK;
    if ((status = state_get_spec(r->view, job->serial, &spec, r->err)) || spec.rules.deadline == 0)
        return status;
    char zone[ZONE_TEXT_SIZE];
    TRY(state_find_job_zone(r->view, &spec, &open->key.round, zone, r->err));
    TRY(scheduler_zone(s, zone, &look->zone, r->err));
    TRY(outlook_of_steps(r, &open->key, true, &look->outlook));
    const bool is_owed = look->row.is_owed != 0;
    ret->at_ms = is_owed ? look->row.at_ms : deadline_time(spec.rules.deadline, look->zone, look->row.due_ms);
    ret->state = outlook_judge(&look->outlook, ret->at_ms, is_owed || r->now_ms > ret->at_ms);
    ret->state = is_owed ? ret->state : spare(s, ret, r);
    if (ret->state == DEADLINE_AT_RISK && is_due_again(s, look, ret))
        ret->state = DEADLINE_ON_TIME;
    const bool is_late = ret->state == DEADLINE_MISSED && look->outlook.kind == OUTLOOK_DONE;
    ret->done_ms = ret->state == DEADLINE_MET || is_late ? look->outlook.end_ms : 0;
    if (ret->state != DEADLINE_AT_RISK && ret->state != DEADLINE_MISSED)
        return STATUS_OK;
    ret->culprit = culprit_of(&look->outlook);
    describe(look, ret);
    return STATUS_OK;
}

static bool is_change(const struct deadline_row *row, const struct deadline_note *note)
{
    return (int64_t)note->state != row->state || note->at_ms != row->at_ms || note->done_ms != 0;
}

/* Without a change of the state, the expected end moves at most as fast as the clock. */
static int64_t next_look_ms(const struct look *look, const struct deadline_note *note)
{
    const int64_t now_ms = look->reader.now_ms, slack_ms = note->at_ms - look->outlook.end_ms + 1;
    int64_t wait_ms = (now_ms - look->row.due_ms) / 4;
    if (wait_ms > LOOK_MAX_MS)
        wait_ms = LOOK_MAX_MS;
    if (slack_ms > 0 && slack_ms < wait_ms)
        wait_ms = slack_ms;
    if (note->at_ms - now_ms < wait_ms)
        wait_ms = note->at_ms - now_ms + 1;
    return now_ms + (wait_ms > LOOK_MIN_MS ? wait_ms : LOOK_MIN_MS);
}

/* Returns whether it has made a note. */
static bool look_at_round(struct scheduler *s, struct open_deadline *open, struct look *look,
                          struct deadline_note *note)
{
    struct deadline_watch *w = s->deadlines;
    const bool is_judged = judge(s, open, look, note) == STATUS_OK;
    const bool has_timer = is_judged && !look->row.is_owed;
    set_alarmed(w, open, note->state == DEADLINE_AT_RISK || note->state == DEADLINE_MISSED);
    must_be(heap_set(&w->looks, &open->look, has_timer ? next_look_ms(look, note) : look->reader.now_ms + LOOK_MAX_MS));
    return is_judged && is_change(&look->row, note);
}

/* --- a job that has disabled itself --- */

/* NOT_FOUND: the job is not stopped, or has no due times. A job that level 3 has left stopped has no problem row, and
 * so the upgrade sends nothing for it. */
static enum status read_stop(struct outlook_reader *r, const struct job *job, int64_t *ret_ms)
{
    if (job == NULL || job->enabled || job->schedule == NULL)
        return STATUS_NOT_FOUND;

    struct job_row row;
    TRY(row_find(r->view, KEY(&problems_table, job->serial, 0, PROBLEM_STOPPED, 0), r->err));
    TRY(state_get_job_by_serial(r->view, job->serial, &row, r->err));
    *ret_ms = row.disabled_ms;
    return STATUS_OK;
}

static int64_t deadline_of(const struct job *job)
{
    const bool counts = job != NULL && job->rules != NULL && (job->enabled || job->disabled_itself);
    return counts ? job->rules->given.deadline : 0;
}

/* The steps below a stopped job get no rounds, and still have their deadlines. */
static enum status watch_steps(struct scheduler *s, struct outlook_reader *r, uint64_t stopped)
{
    struct link_walk below;
    link_walk_init(&below, r->view, &children_table, stopped, r->err);
    for (uint32_t i = 0; i < DEADLINE_STEPS_MAX && link_walk_next(&below); i++, r->work++)
        if (below.on != LINK_ON_FAILED && deadline_of(scheduler_job(s, below.to)) != 0)
            watch(s, &(struct deadline_key){.serial = below.to})->stopped = stopped;
    return link_walk_end(&below, STATUS_OK);
}

/* Moves *due_ms past the due times whose missed deadlines are known. */
static enum status read_missed(struct scheduler *s, uint64_t serial, struct look *look, int64_t *due_ms)
{
    struct outlook_reader *r = &look->reader;
    struct job_spec spec;
    TRY(state_get_spec(r->view, serial, &spec, r->err));
    char zone[ZONE_TEXT_SIZE];
    TRY(state_find_job_zone(r->view, &spec, NULL, zone, r->err));
    TRY(scheduler_zone(s, zone, &look->zone, r->err));

    struct problem missed;
    TRY(row_get_or_zeros(r->view, KEY(&problems_table, serial, 0, PROBLEM_DEADLINE, DEADLINE_PROBLEM_IS_MISSED),
                         &missed, r->err));
    *due_ms = later(missed.last_ms, *due_ms);
    return STATUS_OK;
}

/* Notes the newest due time whose deadline has passed. Returns whether it has made a note. */
static bool look_at_stopped(struct scheduler *s, struct open_deadline *open, struct look *look,
                            struct deadline_note *note)
{
    struct outlook_reader *r = &look->reader;
    struct job *job = scheduler_job(s, open->stopped);
    const uint64_t serial = open->key.serial;
    const int64_t deadline = deadline_of(scheduler_job(s, serial));
    int64_t due_ms = 0, next_ms = r->now_ms + LOOK_MAX_MS;
    enum status status = read_stop(r, job, &due_ms);
    if (!status && serial == open->stopped)
        status = watch_steps(s, r, serial);
    if (!status)
        status = read_missed(s, serial, look, &due_ms);
    if (status == STATUS_NOT_FOUND) {
        forget(s->deadlines, &open->key);
        return false;
    }
    *note = (struct deadline_note){.state = DEADLINE_MISSED};
    due_ms = open->passed_ms = later(later(due_ms, job->last_run_ms), open->passed_ms);
    for (int i = 0; !status && deadline != 0 && i < STOPPED_TIMES_MAX && job_next_due_time(job, due_ms, &due_ms);
         i++, r->work++) {
        const struct deadline_note missed = {.key = deadline_key_of_time(serial, due_ms, 0),
                                             .state = DEADLINE_MISSED,
                                             .at_ms = deadline_time(deadline, look->zone, due_ms),
                                             .stopped_due_ms = due_ms};
        if (missed.at_ms >= r->now_ms) {
            next_ms = missed.at_ms < next_ms ? missed.at_ms + 1 : next_ms;
            break;
        }
        if ((job->rules == NULL || !job_leaves_out(s, job, schedule_zone(job->schedule), due_ms)) &&
            spare(s, &missed, r) == DEADLINE_MISSED)
            *note = missed;
        else if (note->stopped_due_ms == 0)
            open->passed_ms = due_ms;
    }
    must_be(heap_set(&s->deadlines->looks, &open->look, next_ms));
    look->outlook = (struct outlook){
        .kind = OUTLOOK_BROKEN, .culprit = open->stopped, .end = {.status = RUN_SKIPPED, .reason = REASON_DISABLED}};
    if (note->stopped_due_ms != 0)
        describe(look, note);
    return note->stopped_due_ms != 0;
}

/* --- all looks --- */

/* Returns the number of notes. */
static uint32_t look_at_due(struct scheduler *s, struct look *look)
{
    struct deadline_watch *w = s->deadlines;
    struct heap_node *top;
    uint32_t count = 0;
    while (count < NOTES_MAX && look->reader.work < WORK_PER_TURN && (top = heap_peek(&w->looks)) != NULL &&
           top->key <= look->reader.now_ms) {
        struct open_deadline *open = (struct open_deadline *)top;
        look->reader.work += 8;
        count += id_is_zero(&open->key.round) ? look_at_stopped(s, open, look, &w->notes[count])
                                              : look_at_round(s, open, look, &w->notes[count]);
    }
    return count;
}

void deadlines_propose(struct scheduler *s, int64_t now_ms)
{
    struct deadline_watch *w = s->deadlines;
    struct state_view view;
    struct error ignored; /* `held` has a missing zone, and other reads report a damaged row */
    if (w->has_edits || now_ms < w->wall_ms)
        renew_looks(s, now_ms < w->wall_ms);
    if (w->has_success && now_ms >= w->next_renewal_ms)
        renew_alarmed(w, now_ms);
    if (now_ms < w->wall_ms)
        w->next_renewal_ms = now_ms;
    w->has_edits = false;
    w->wall_ms = now_ms;
    if (deadlines_next_ms(s) > now_ms || !flight_can_begin(s) || !s->config.begin_view(s->config.arg, &view))
        return;
    struct look look = {.reader = {.view = &view, .err = &ignored, .now_ms = now_ms}};
    const uint32_t count = look_at_due(s, &look);
    state_view_end(&view);
    if (count == 0)
        return;
    struct flight *flight = must_have(flight_begin(s, COMMAND_DEADLINE));
    w->is_in_flight = true;
    deadline_notes_encode(w->notes, count, &s->arena);
    flight_end(s, flight);
}
