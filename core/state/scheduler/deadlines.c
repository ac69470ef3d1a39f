/* An outlook depends on many rows, so the leader looks at each open deadline by a timer: when it could first be at
 * risk, when it passes, and in between at intervals that grow with its age. */
#include "state/scheduler/deadlines.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "state/deadlines/outlook.h"
#include "state/restore/rows.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"

enum {
    DAY_S = 24 * 60 * 60,
    LOOK_MIN_MS = 100,
    LOOK_MAX_MS = 30 * 1000,
    NOTES_MAX = 128,      /* in one command */
    WORK_PER_TURN = 4000, /* see outlook_reader */
};

struct open_deadline {
    struct heap_node look; /* first, so that it has the address of the struct */
    struct deadline_key key;
    uint32_t version; /* of the job at the last look */
};

struct deadline_watch {
    struct map open; /* by key */
    struct heap looks;
    int64_t wall_ms;
    bool has_edits, is_in_flight;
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

static void watch(struct scheduler *s, const struct deadline_key *key)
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
}

void deadlines_change(struct scheduler *s, const struct state_change *change)
{
    const struct deadline_key key = {change->execution, change->serial};
    struct open_deadline *open;
    if (change->count != 0) {
        watch(s, &key);
    } else if (s->deadlines != NULL && (open = map_remove(&s->deadlines->open, &key, sizeof key)) != NULL) {
        heap_remove(&s->deadlines->looks, &open->look);
        free(open);
    }
}

enum status deadlines_load(struct scheduler *s, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&deadlines_table), err);
    struct deadline_row row;
    struct error ignored; /* readers of the round report a damaged row */
    while (rows_next_key(&rows))
        if (row_decode(&deadlines_table, rows.bytes, &row, &ignored) == STATUS_OK && row.state < DEADLINE_MISSED)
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

void deadlines_clear_in_flight(struct scheduler *s)
{
    s->deadlines->is_in_flight = false;
}

int64_t deadlines_next_ms(const struct scheduler *s)
{
    const struct heap_node *top = heap_peek(&s->deadlines->looks);
    return top == NULL || s->deadlines->is_in_flight || s->config.begin_view == NULL ? INT64_MAX : top->key;
}

/* After an edit of its job, or after the clock was set back, a deadline is looked at again at once. */
static void renew_looks(struct scheduler *s, bool is_all)
{
    struct open_deadline *open;
    for (uint32_t cursor = 0; (open = map_next(&s->deadlines->open, &cursor)) != NULL;) {
        const struct job *job = scheduler_job(s, open->key.serial);
        if (is_all || job == NULL || job->version != open->version)
            must_be(heap_set(&s->deadlines->looks, &open->look, 0));
    }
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
           at_ms <= restores.items[restores.count - 1].restored_ms &&
           restores.items[restores.count - 1].restored_ms <= r->now_ms;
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

/* The present `deadline` of the job counts. A job that has disabled itself still owes its last round. */
static enum status judge(struct scheduler *s, struct open_deadline *open, struct look *look, struct deadline_note *ret)
{
    struct outlook_reader *r = &look->reader;
    const struct job *job = scheduler_job(s, open->key.serial);
    struct job_spec spec;
    *ret = (struct deadline_note){.key = open->key, .state = DEADLINE_VOID};
    enum status status = state_get_deadline(r->view, &deadlines_table, &open->key, &look->row, r->err);
    if (status || job == NULL || !(job->enabled || job->disabled_itself))
        return status;
    open->version = job->version;
    if ((status = state_get_spec(r->view, job->serial, &spec, r->err)) || spec.rules.deadline == 0)
        return status;
    if ((status = scheduler_zone(s, spec.timezone, &look->zone, r->err)) ||
        (status = outlook_of_steps(r, &open->key, true, &look->outlook)))
        return status;
    ret->at_ms = deadline_time(spec.rules.deadline, look->zone, look->row.due_ms);
    ret->state = outlook_judge(&look->outlook, ret->at_ms, r->now_ms > ret->at_ms);
    ret->state = spare(s, ret, r);
    ret->done_ms = ret->state == DEADLINE_MET ? look->outlook.end_ms : 0;
    if (ret->state == DEADLINE_AT_RISK || ret->state == DEADLINE_MISSED)
        describe(look, ret);
    return STATUS_OK;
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

/* Returns the number of notes. */
static uint32_t look_at_due(struct scheduler *s, struct look *look)
{
    struct deadline_watch *w = s->deadlines;
    const int64_t now_ms = look->reader.now_ms;
    struct heap_node *top;
    uint32_t count = 0;
    while (count < NOTES_MAX && look->reader.work < WORK_PER_TURN && (top = heap_peek(&w->looks))->key <= now_ms) {
        struct deadline_note *note = &w->notes[count];
        const bool is_judged = judge(s, (struct open_deadline *)top, look, note) == STATUS_OK;
        look->reader.work += 8;
        count += is_judged && ((int64_t)note->state > look->row.state || note->at_ms != look->row.at_ms);
        must_be(heap_set(&w->looks, top, is_judged ? next_look_ms(look, note) : now_ms + LOOK_MAX_MS));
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
