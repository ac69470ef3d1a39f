/* Opens, closes and deletes the rows of deadlines. */
#include "state/deadlines/apply_internal.h"

#include "state/deadlines/outlook.h"
#include "state/problems/classes.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/sets/items.h"

/* --- rows --- */

static enum status load(struct apply *a, const struct row_table *table, const struct deadline_key *key,
                        struct deadline_row *ret)
{
    return state_get_deadline(&a->view, table, key, ret, a->err);
}

static enum status save(struct apply *a, const struct row_table *table, const struct deadline_key *key,
                        const struct deadline_row *row)
{
    const struct row_key at = deadline_row_key(table, key);
    return apply_put(a, &at, row);
}

/* If it is there. */
static enum status drop(struct apply *a, const struct row_table *table, const struct deadline_key *key)
{
    const struct row_key at = deadline_row_key(table, key);
    return apply_drop(a, &at);
}

static enum status publish(struct apply *a, const struct deadline_key *key, enum deadline_change what)
{
    struct state_change *change = state_changes_add(a->changes, CHANGE_DEADLINE, key->serial);
    if (change == NULL)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
    change->execution = key->round;
    change->count = what;
    return STATUS_OK;
}

enum status deadline_save(struct apply *a, const struct deadline_key *key, const struct deadline_row *row)
{
    const enum status status = save(a, &deadlines_table, key, row);
    return status || deadline_is_watched(row) ? status : publish(a, key, DEADLINE_CLOSED);
}

/* --- new rounds --- */

static enum status open_deadline(struct apply *a, const struct open_run *run, uint64_t serial, int64_t deadline)
{
    const struct deadline_key key = {*run_round(run), serial};
    struct deadline_row row;
    enum status status = deadline != 0 ? load(a, &deadlines_table, &key, &row) : STATUS_OK;
    if (status != STATUS_NOT_FOUND)
        return status;
    row = (struct deadline_row){.due_ms = run->scheduled_ms, .at_ms = deadline > 0 ? run->scheduled_ms + deadline : 0};
    if ((run->extras.round_flags & RUN_IS_SET) != 0) {
        row.set_of = (int64_t)run->serial;
        row.set = (int64_t)values_key(run->extras.params);
    }
    status = save(a, &deadlines_table, &key, &row);
    return status ? status : publish(a, &key, DEADLINE_OPENED);
}

static bool has_serial(const uint64_t *serials, uint32_t count, uint64_t serial)
{
    while (count > 0 && serials[count - 1] != serial)
        count--;
    return count > 0;
}

/* Steps beyond the limit get their deadline with their run. */
static enum status open_below(struct apply *a, const struct open_run *run)
{
    uint64_t serials[DEADLINE_STEPS_MAX];
    uint32_t count = 1, links = 0;
    struct deadline_row any;
    struct job_spec spec;
    serials[0] = run->serial;
    enum status status =
        state_next_deadline(&a->view, &deadline_steps_table, &(struct deadline_key){.serial = 0}, &any, a->err);
    for (uint32_t i = 0; i < count && !status; i++) {
        for (uint64_t child = 0; !status && count < DEADLINE_STEPS_MAX && links++ < 10 * DEADLINE_STEPS_MAX;) {
            status = outlook_next_link(&a->view, &children_table, serials[i], &child, a->err);
            if (status || has_serial(serials, count, child) || (status = load_spec(a, child, &spec)))
                continue;
            serials[count++] = child;
            status = open_deadline(a, run, child, spec.enabled ? spec.rules.deadline : 0);
        }
        status = or_absent(status);
    }
    return or_absent(status);
}

/* A run that repeats something has no deadline of its own: that of the first time stands. Nor has a narrowed one, which
 * would meet the deadline for all hosts. The parent of an item has the deadline for all items. */
enum status deadlines_begin(struct apply *a, const struct job_spec *spec, const struct open_run *run, bool has_steps)
{
    struct round_row round = {.trigger = run->trigger};
    enum status status =
        (run->extras.round_flags & STEP_HAS_ROW) != 0 ? need_round(a, run_round(run), &round) : STATUS_OK;
    if (status || run_is_old(run) || run->trigger == TRIGGER_REPLAY || round.trigger == TRIGGER_REPLAY ||
        round.restarts > 0 || round_is_item(&round) || (run->extras.round_flags & STEP_IS_NARROWED) != 0)
        return status;
    status = open_deadline(a, run, run->serial, spec->rules.deadline);
    return status || !has_steps ? status : open_below(a, run);
}

/* --- due times without a run --- */

/* The old cluster may have done the times that a restore drops. */
static bool is_owed(const struct apply *a, const struct decided_range *range)
{
    return has_rule(a, RULE_PROBLEMS) && reason_class(range->reason) == CLASS_PROBLEM &&
           range->reason != REASON_RESTORED;
}

/* The leader computes `at_ms`. */
static enum status open_missed(struct apply *a, uint64_t serial, const struct deadline_row *row)
{
    const struct deadline_key key = deadline_key_of_time(serial, row->due_ms, (uint64_t)row->set);
    struct deadline_row known;
    enum status status = load(a, &deadlines_table, &key, &known);
    if (status != STATUS_NOT_FOUND)
        return status;
    status = save(a, &deadlines_table, &key, row);
    return status ? status : publish(a, &key, DEADLINE_OPENED);
}

/* The last time stands for the range. */
enum status deadlines_miss(struct apply *a, const struct job_spec *spec, const struct decided_range *range)
{
    struct deadline_row row = {.due_ms = range->last_ms, .missed_for = range->reason};
    enum status status = STATUS_OK;
    /* The leader voids the deadline if the pause lasts until then. */
    const bool is_paused =
        range->reason == REASON_PAUSED && spec->rules.ping_grace_ms == 0 && has_rule(a, RULE_PLANNED_STOPS);
    if (!(is_paused || is_owed(a, range)) || spec->rules.deadline == 0)
        return STATUS_OK;
    if (spec->rules.set_count == 0)
        return open_missed(a, spec->serial, &row);
    row.set_of = (int64_t)spec->serial;
    for (struct value_set set = {.key = 0}; !status && sets_next(spec->rules.sets, &set);) {
        row.set = (int64_t)set.key;
        status = open_missed(a, spec->serial, &row);
    }
    return status;
}

enum status deadlines_miss_below(struct apply *a, const struct open_run *first, const struct decided_range *range)
{
    const bool is_paused = range->reason == REASON_PAUSED && has_rule(a, RULE_PLANNED_STOPS);
    return is_paused || is_owed(a, range) ? open_below(a, first) : STATUS_OK;
}

/* --- edits and retention --- */

enum status deadlines_follow_edit(struct apply *a, uint64_t serial, const struct job_rules *rules)
{
    const struct deadline_key key = {.serial = serial};
    const bool has_deadline = rules != NULL && rules->deadline != 0;
    enum status status = has_deadline && rules->depends_count > 0
                             ? save(a, &deadline_steps_table, &key, &(struct deadline_row){.due_ms = 0})
                             : drop(a, &deadline_steps_table, &key);
    if (!status && !has_deadline && rules != NULL && has_rule(a, RULE_PROBLEMS))
        status = deadline_problems_forget(a, serial);
    return status || has_deadline ? status : drop(a, &deadline_alarms_table, &key);
}

/* NOT_FOUND: it has neither rows nor a run. */
static enum status find_round(struct apply *a, const struct id *round)
{
    struct round_row row;
    const enum status status = apply_find(a, KEY(&executions_table, round));
    return status == STATUS_NOT_FOUND ? load_round(a, round, &row) : status;
}

/* The leader closes the open ones. */
enum status deadlines_sweep(struct apply *a, const struct id *from, const struct id *to)
{
    struct deadline_key key = {.round = *from};
    struct deadline_row row;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < 2 * SWEEP_EXAMINE_MAX && !status; i++) {
        status = state_next_deadline(&a->view, &deadlines_table, &key, &row, a->err);
        if (status || (id_compare(to, from) > 0 && id_compare(&key.round, to) >= 0))
            break;
        if (!deadline_is_watched(&row) && (status = find_round(a, &key.round)) == STATUS_NOT_FOUND &&
            (status = apply_find(a, KEY(&open_table, &key.round))) == STATUS_NOT_FOUND)
            status = drop(a, &deadlines_table, &key);
    }
    return or_absent(status);
}

/* --- DEADLINE at feature level 3 --- */

/* Fills in the times at which the new alarm `row` was told. Returns whether its event is a repeat. */
static bool note_telling(struct deadline_row *row, const struct deadline_row *alarm)
{
    const bool is_missed = row->state == DEADLINE_MISSED;
    const int64_t told_ms = is_missed ? alarm->miss_told_ms : alarm->risk_told_ms, since_ms = row->at_ms - told_ms;
    const bool is_repeat = told_ms != 0 && since_ms > -DEADLINE_REPEAT_MS && since_ms < DEADLINE_REPEAT_MS;
    row->risk_told_ms = is_repeat ? alarm->risk_told_ms : row->at_ms;
    row->miss_told_ms = is_repeat || !is_missed ? alarm->miss_told_ms : row->at_ms;
    return is_repeat;
}

/* Rounds of a job that share their deadline share its events, too. */
static enum status raise_alarm(struct apply *a, const struct deadline_note *note, struct deadline_row row,
                               const struct deadline_row *alarm)
{
    const bool is_told = alarm->at_ms == row.at_ms && alarm->state >= row.state;
    struct job_spec spec;
    enum status status = load_spec(a, note->key.serial, &spec);
    if (status || spec.rules.deadline == 0 || is_told)
        return or_absent(status);
    const bool is_repeat = a->state->work.notifier_count > 0 && note_telling(&row, alarm);
    row.round = note->key.round;
    status = save(a, &deadline_alarms_table, &note->key, &row);
    if (status || a->state->work.notifier_count == 0)
        return status;
    return add_event(
        a, &(struct event_row){.kind = row.state == DEADLINE_MISSED ? EVENT_DEADLINE_MISSED : EVENT_DEADLINE_AT_RISK,
                               .serial = (int64_t)note->key.serial,
                               .at_ms = a->wall_ms,
                               .scheduled_ms = row.due_ms,
                               .count = 1,
                               .is_repeat = is_repeat,
                               .round = row.round,
                               .executions = ID_BYTES(row.round),
                               .error = texts_one(note->why)});
}

static enum status follow_alarm(struct apply *a, const struct deadline_note *note, const struct deadline_row *row)
{
    struct deadline_row alarm = {.state = DEADLINE_ON_TIME};
    const enum status status = load(a, &deadline_alarms_table, &note->key, &alarm);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    if (note->state < DEADLINE_MET)
        return raise_alarm(a, note, *row, &alarm);
    const bool is_over =
        id_compare(&alarm.round, &note->key.round) == 0 || (note->state == DEADLINE_MET && row->due_ms >= alarm.due_ms);
    return is_over ? drop(a, &deadline_alarms_table, &note->key) : STATUS_OK;
}

static enum status take_old_note(struct apply *a, const struct deadline_note *note)
{
    struct deadline_row row;
    enum status status = load(a, &deadlines_table, &note->key, &row);
    if (status == STATUS_NOT_FOUND || (!status && row.state >= DEADLINE_MISSED)) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (status)
        return status;
    const bool is_new = (int64_t)note->state > row.state;
    row.state = is_new ? (int64_t)note->state : row.state;
    row.at_ms = note->at_ms;
    row.done_ms = note->done_ms;
    status = note->state == DEADLINE_VOID ? drop(a, &deadlines_table, &note->key)
                                          : save(a, &deadlines_table, &note->key, &row);
    if (!status && row.state >= DEADLINE_MISSED)
        status = publish(a, &note->key, DEADLINE_CLOSED);
    return status || !is_new ? status : follow_alarm(a, note, &row);
}

/* --- DEADLINE --- */

/* NOT_FOUND: the note is outdated. */
static enum status load_noted(struct apply *a, const struct deadline_note *note, struct deadline_row *ret)
{
    enum status status = load(a, &deadlines_table, &note->key, ret);
    if (status != STATUS_NOT_FOUND || note->stopped_due_ms == 0)
        return status || deadline_is_watched(ret) ? status : STATUS_NOT_FOUND;
    *ret = (struct deadline_row){.due_ms = note->stopped_due_ms, .missed_for = REASON_FAILURES};
    status = apply_find(a, KEY(&sched_table, note->key.serial));
    return status ? status : publish(a, &note->key, DEADLINE_OPENED);
}

/* Work that was done late is no problem, but the overview shows it for a while. */
static enum status follow_late_work(struct apply *a, const struct deadline_note *note, const struct deadline_row *row,
                                    bool raises)
{
    struct deadline_row late = *row;
    late.round = note->key.round;
    if (note->state == DEADLINE_MISSED && note->done_ms != 0 && row->missed_for == REASON_NONE)
        return save(a, &deadline_alarms_table, &note->key, &late);
    if (raises)
        return drop(a, &deadline_alarms_table, &note->key);
    return note->state >= DEADLINE_MET ? follow_alarm(a, note, row) : STATUS_OK;
}

/* A deadline that has passed stays missed, unless a host reports late that the work was done in time. */
static enum status take_note_of(struct apply *a, const struct deadline_note *note)
{
    struct deadline_row row;
    enum status status = load_noted(a, note, &row);
    if (status == STATUS_NOT_FOUND) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (status)
        return status;
    const bool was_missed = row.state == DEADLINE_MISSED, is_void = note->state == DEADLINE_VOID;
    const bool is_alarm = note->state == DEADLINE_AT_RISK || note->state == DEADLINE_MISSED;
    const bool raises = is_alarm && (int64_t)note->state > row.state;
    const bool ends = !is_alarm || note->done_ms != 0;
    if (!is_void && (!was_missed || note->state == DEADLINE_MET)) {
        row.state = note->state;
        row.at_ms = note->at_ms;
    }
    row.done_ms = note->done_ms;
    if (raises)
        status = deadline_problem_raise(a, note, &row);
    if (!status && ends)
        status = deadline_problems_end(a, note, &row);
    if (!status)
        status = follow_late_work(a, note, &row, raises);
    if (status || !is_void || was_missed)
        return status ? status : deadline_save(a, &note->key, &row);
    status = drop(a, &deadlines_table, &note->key);
    return status ? status : publish(a, &note->key, DEADLINE_CLOSED);
}

static struct deadline_note take_note_bytes(struct apply *a)
{
    struct deadline_note note = {.key.round = take_id(&a->body)};
    note.key.serial = take_u64(&a->body);
    const uint8_t form = take_u8(&a->body);
    const bool is_long = has_rule(a, RULE_PROBLEMS) && (form & DEADLINE_NOTE_IS_LONG) != 0;
    note.state = (enum deadline_state)(is_long ? form - DEADLINE_NOTE_IS_LONG : form);
    note.at_ms = take_i64(&a->body);
    note.done_ms = take_i64(&a->body);
    take_string(&a->body, note.why, sizeof note.why);
    note.culprit = is_long ? take_u64(&a->body) : 0;
    note.stopped_due_ms = is_long ? take_i64(&a->body) : 0;
    a->body.failed |= note.state > DEADLINE_VOID || note.at_ms < 0 || note.stopped_due_ms < 0;
    return note;
}

enum status apply_deadline(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        const struct deadline_note note = take_note_bytes(a);
        if (a->body.failed)
            break;
        const enum status status = has_rule(a, RULE_PROBLEMS) ? take_note_of(a, &note) : take_old_note(a, &note);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
