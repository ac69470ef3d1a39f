#include "node/views/deadlines.h"

#include <stdio.h>
#include <string.h>

#include "model/scope.h"
#include "node/views/run_in_front.h"
#include "node/views/run_json.h"
#include "state/problems/problems.h"
#include "state/rounds/read.h"
#include "state/tables.h"

enum { SHOWN_AFTER_DONE_MS = 24 * 3600 * 1000, ROUND_DEADLINES_READ_MAX = 100 };

void deadline_reader_init(struct deadline_reader *r, struct state_view *view, const struct scope *scope, int64_t now_ms,
                          struct error *err)
{
    struct deadline_row row;
    *r = (struct deadline_reader){.outlook = {.view = view, .err = err, .now_ms = now_ms}, .scope = scope};
    /* After an error, the next read reports it. */
    r->has_any =
        state_next_deadline(view, &deadlines_table, &(struct deadline_key){.serial = 0}, &row, err) != STATUS_NOT_FOUND;
}

static int64_t expected_ms(const struct outlook *outlook)
{
    return outlook->kind == OUTLOOK_OPEN && !outlook->is_guess ? outlook->end_ms : 0;
}

/* Sets `last`. Only the leader says that a deadline has passed, because a pause may void it. A missed one turns out as
 * met if a host reports late that it was done in time. */
static enum status read_deadline(struct deadline_reader *r, const struct deadline_key *key)
{
    struct deadline_row row;
    struct outlook outlook;
    if (memcmp(&r->last.key, key, sizeof *key) == 0)
        return STATUS_OK;
    r->last = (struct shown_deadline){.key = *key, .state = DEADLINE_VOID};
    enum status status = state_get_deadline(r->outlook.view, &deadlines_table, key, &row, r->outlook.err);
    if (status != STATUS_OK || row.at_ms == 0 || !scope_has_job(r->outlook.view, key->serial, r->scope))
        return or_absent(status);
    const bool is_missed = row.state == DEADLINE_MISSED;
    outlook = (struct outlook){.kind = OUTLOOK_DONE, .end_ms = row.done_ms};
    if (row.state != DEADLINE_MET && (status = outlook_of_steps(&r->outlook, key, !is_missed, &outlook)) != STATUS_OK)
        return status;
    r->last.state = outlook_judge(&outlook, row.at_ms, is_missed);
    r->last.culprit = outlook.culprit;
    r->last.cause = outlook_cause(&outlook);
    r->last.has_round = row.missed_for == REASON_NONE;
    r->last.due_ms = row.due_ms;
    r->last.at_ms = row.at_ms;
    r->last.expected_ms = expected_ms(&outlook);
    r->last.done_ms = outlook.kind == OUTLOOK_DONE ? outlook.end_ms : row.done_ms;
    return STATUS_OK;
}

static bool is_more_urgent(const struct shown_deadline *a, const struct shown_deadline *b)
{
    static const int ranks[] = {
        [DEADLINE_MISSED] = 4, [DEADLINE_AT_RISK] = 3, [DEADLINE_ON_TIME] = 2, [DEADLINE_MET] = 1, [DEADLINE_VOID] = 0};
    return a->state != b->state ? ranks[a->state] > ranks[b->state] : a->at_ms < b->at_ms;
}

const char *deadline_describe_cause(struct deadline_reader *r, const struct shown_deadline *shown,
                                    char out[ERROR_TEXT_SIZE])
{
    struct job_spec spec;
    struct error ignored; /* reads of the job itself report a damaged row */
    if (shown->cause == NULL)
        return NULL;
    const bool is_named = scope_has_job(r->outlook.view, shown->culprit, r->scope) &&
                          state_get_spec(r->outlook.view, shown->culprit, &spec, &ignored) == STATUS_OK;
    (void)snprintf(out, ERROR_TEXT_SIZE, "%s %s", is_named ? spec.name : "a step", shown->cause);
    return out;
}

static void write_object(struct deadline_reader *r, const struct shown_deadline *shown, struct json_writer *w)
{
    static const char *const names[] = {"on_time", "at_risk", "missed", "met"};
    struct job_spec spec;
    struct error ignored; /* reads of the job itself report a damaged row */
    const bool is_there = state_get_spec(r->outlook.view, shown->key.serial, &spec, &ignored) == STATUS_OK;
    json_object_begin(w);
    json_member_time(w, "at", shown->at_ms);
    json_member_string(w, "state", names[shown->state]);
    json_member_time(w, "expected_at", shown->expected_ms);
    json_member_time(w, "completed_at", shown->done_ms);
    json_member_string(w, "job_name", is_there ? spec.name : NULL);
    json_object_end(w);
}

static void write_members(struct deadline_reader *r, int64_t end_ms, const struct shown_deadline *shown,
                          struct json_writer *w)
{
    if (end_ms != 0)
        json_member_time(w, "expected_at", end_ms);
    if (shown->state == DEADLINE_VOID)
        return;
    json_key(w, "deadline");
    write_object(r, shown, w);
}

/* --- runs and rounds --- */

/* That of the run's job, or else that of the first job of its round. */
static enum status read_of_run(struct deadline_reader *r, struct deadline_key key)
{
    struct deadline_row own;
    struct round_row round;
    enum status status = state_get_deadline(r->outlook.view, &deadlines_table, &key, &own, r->outlook.err);
    if (status == STATUS_NOT_FOUND &&
        (status = state_get_round(r->outlook.view, &key.round, &round, r->outlook.err)) == STATUS_OK)
        key.serial = (uint64_t)round.first;
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? read_deadline(r, &key) : status;
}

static enum status read_run(struct deadline_reader *r, const struct id *execution, struct deadline_key *ret_key,
                            int64_t *ret_end_ms)
{
    struct open_run open;
    struct execution_row ended;
    struct outlook outlook = {.kind = OUTLOOK_NONE};
    enum status status = state_get_open(r->outlook.view, execution, &open, r->outlook.err);
    if (status == STATUS_OK) {
        *ret_key = (struct deadline_key){*run_round(&open), open.serial};
        TRY(outlook_of_run(&r->outlook, &open, &outlook));

        bool is_node_away = false;
        TRY(run_read_node_away(r->outlook.view, &open, &is_node_away, r->outlook.err));
        outlook.is_guess |= is_node_away;
    } else if (status == STATUS_NOT_FOUND && r->has_any &&
               (status = state_get_execution(r->outlook.view, execution, &ended, r->outlook.err)) == STATUS_OK) {
        *ret_key = (struct deadline_key){id_is_zero(&ended.round) ? *execution : ended.round, ended.serial};
    }
    *ret_end_ms = expected_ms(&outlook);
    return status;
}

enum status deadline_append_to_run(struct deadline_reader *r, const struct id *execution, struct buffer *out)
{
    static const struct shown_deadline none = {.state = DEADLINE_VOID};
    struct deadline_key key = {.serial = 0};
    int64_t end_ms = 0;
    enum status status = read_run(r, execution, &key, &end_ms);
    if (status == STATUS_OK && r->has_any)
        status = read_of_run(r, key);
    if (status != STATUS_OK || out->failed != STATUS_OK)
        return or_absent(status);
    const struct shown_deadline *shown = r->has_any ? &r->last : &none;
    struct id step;
    struct error ignored; /* run_in_front_append reports it */
    if (end_ms != 0 && step_in_front_find(r->outlook.view, execution, &step, &ignored) == STATUS_OK)
        end_ms = 0; /* the estimate does not know when the other round ends */
    if (end_ms == 0 && shown->state == DEADLINE_VOID)
        return STATUS_OK;
    const size_t at = --out->size; /* the members come as an object, whose first brace becomes a comma */
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    write_members(r, end_ms, shown, &w);
    json_object_end(&w);
    out->data[at] = ',';
    return STATUS_OK;
}

enum status deadline_write_of_step(struct deadline_reader *r, const struct deadline_key *key, struct json_writer *w)
{
    const enum status status = r->has_any ? read_deadline(r, key) : STATUS_OK;
    if (status == STATUS_OK && r->has_any)
        write_members(r, 0, &r->last, w);
    return status;
}

enum status deadline_write_of_round(struct deadline_reader *r, const struct id *round, bool is_open,
                                    struct json_writer *w)
{
    struct deadline_key key = {.round = *round};
    struct shown_deadline urgent = {.state = DEADLINE_VOID};
    struct outlook outlook = {.kind = OUTLOOK_NONE};
    struct deadline_row row;
    enum status status = is_open ? outlook_of_steps(&r->outlook, &key, false, &outlook) : STATUS_OK;
    for (int i = 0; i < ROUND_DEADLINES_READ_MAX && r->has_any && status == STATUS_OK; i++) {
        status = state_next_deadline(r->outlook.view, &deadlines_table, &key, &row, r->outlook.err);
        if (status != STATUS_OK || id_compare(&key.round, round) != 0)
            break;
        if ((status = read_deadline(r, &key)) == STATUS_OK && is_more_urgent(&r->last, &urgent))
            urgent = r->last;
    }
    write_members(r, expected_ms(&outlook), &urgent, w);
    return or_absent(status);
}

/* --- the overview --- */

static bool is_switched_off(struct deadline_reader *r, uint64_t serial)
{
    struct job_marks marks;
    struct job_spec spec;
    struct error ignored; /* reads of the job itself report a damaged row */
    return state_get_marks(r->outlook.view, serial, &marks, &ignored) != STATUS_OK ||
           state_get_spec(r->outlook.view, serial, &spec, &ignored) != STATUS_OK ||
           (!spec.enabled && (marks.flags & MARKS_DISABLED_ITSELF) == 0);
}

static void add_alarm(struct deadline_alarms *alarms, const struct shown_deadline *shown)
{
    uint32_t at = alarms->count;
    alarms->missed += shown->state == DEADLINE_MISSED;
    alarms->at_risk += shown->state == DEADLINE_AT_RISK;
    alarms->count += alarms->count < DEADLINES_LISTED;
    for (; at > 0 && is_more_urgent(shown, &alarms->items[at - 1]); at--)
        if (at < DEADLINES_LISTED)
            alarms->items[at] = alarms->items[at - 1];
    if (at < DEADLINES_LISTED)
        alarms->items[at] = *shown;
}

static enum status take_alarm(struct deadline_reader *r, const struct deadline_key *key, bool is_problem,
                              struct deadline_alarms *ret)
{
    const struct shown_deadline *shown = &r->last;
    const enum status status = read_deadline(r, key);
    r->last.is_problem = is_problem;
    const bool is_old = shown->done_ms != 0 && r->outlook.now_ms - shown->done_ms > SHOWN_AFTER_DONE_MS;
    if (!status && (shown->state == DEADLINE_AT_RISK || shown->state == DEADLINE_MISSED) && !is_old &&
        !is_switched_off(r, key->serial))
        add_alarm(ret, shown);
    return status;
}

static enum status read_alarm_rows(struct deadline_reader *r, struct deadline_alarms *ret)
{
    struct deadline_key job = {.serial = 0};
    struct deadline_row alarm;
    enum status status = STATUS_OK;
    for (int i = 0; i < DEADLINE_ALARMS_READ_MAX && !status; i++)
        if (!(status = state_next_deadline(r->outlook.view, &deadline_alarms_table, &job, &alarm, r->outlook.err)))
            status = take_alarm(r, &(struct deadline_key){alarm.round, job.serial}, false, ret);
    return or_absent(status);
}

static enum status take_problem(struct deadline_reader *r, const struct problem *problem, struct deadline_alarms *ret)
{
    const bool is_listed_with_cause =
        problem_is_echo(problem) && scope_has_job(r->outlook.view, (uint64_t)problem->failed.culprit, r->scope);
    return take_alarm(r, &(struct deadline_key){problem->first_round, problem->key.serial}, !is_listed_with_cause, ret);
}

/* Of the problems of a job with equal values, the one with the newest round counts. The keys put them side by side. */
static enum status read_problems(struct deadline_reader *r, struct deadline_alarms *ret)
{
    struct rows rows = rows_of(r->outlook.view, KEY(&problems_table), r->outlook.err);
    struct problem problem, newest = {.key.serial = 0};
    enum status status = STATUS_OK;
    for (int count = 0; count < DEADLINE_ALARMS_READ_MAX && !status && rows_next_key(&rows);) {
        if (key_number(&rows.key, 2) != PROBLEM_DEADLINE || !rows_decode(&rows, &problem) || problem.is_dismissed)
            continue;
        count++;
        const bool is_same = problem.key.serial == newest.key.serial && problem.key.values == newest.key.values;
        if (!is_same && newest.key.serial != 0)
            status = take_problem(r, &newest, ret);
        if (!is_same || problem.last_ms > newest.last_ms)
            newest = problem;
    }
    status = rows_end(&rows, status);
    if (status || newest.key.serial == 0)
        return status;
    return take_problem(r, &newest, ret);
}

enum status deadline_alarms_read(struct deadline_reader *r, struct deadline_alarms *ret)
{
    ret->count = ret->at_risk = ret->missed = 0;
    const enum status status = r->has_any ? read_alarm_rows(r, ret) : STATUS_OK;
    return status || !r->has_any ? status : read_problems(r, ret);
}
