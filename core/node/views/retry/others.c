/* What other runs of a job, and its backfills, mean for a piece of its work. */
#include "node/views/private_params.h"
#include "node/views/retry/plan_internal.h"
#include "node/views/timetable.h"
#include "state/retention/history.h"
#include "state/rounds/joined.h"
#include "state/runs/ended.h"
#include "state/sets/sets.h"

enum { RUNS_READ_MAX = 10000 };

/* Whether no other due time covers the work. */
static enum status is_timed(struct retry_planner *p, const struct work_key *work, bool *ret)
{
    struct job_spec spec;
    const enum status status = state_get_spec(p->view, work->serial, &spec, p->err);
    *ret = !status && spec.rules.every_run_counts != 0;
    if (status || *ret)
        return status;
    return row_exists(p->view, KEY(&problem_times_table, work->serial, work->values, TIME_SINGLE, work->due_ms), ret,
                      p->err);
}

/* --- work that is on its way --- */

enum status check_open_runs(struct retry_planner *p, const struct work_key *work, bool with_later)
{
    struct open_run run;
    bool needs_own = true;
    enum status status = with_later ? is_timed(p, work, &needs_own) : STATUS_OK;
    struct rows rows = rows_of(p->view, KEY(&open_by_job_table, work->serial), p->err);
    char text[ID_TEXT_SIZE];
    while (!status && rows_next_key(&rows)) {
        const struct id id = key_id(&rows.key, 1);
        status = state_get_open(p->view, &id, &run, p->err);
        if (status || values_key(run.extras.params) != work->values)
            continue;
        id_format(EXECUTION_ID_PREFIX, &id, text);
        const bool is_same = run.scheduled_ms == work->due_ms && !with_later;
        const bool is_whole =
            run.trigger != TRIGGER_CALL && !run_has_own_work(&run) && (run.extras.round_flags & STEP_IS_NARROWED) == 0;
        const bool will_cover = !needs_own && is_whole && run.scheduled_ms > work->due_ms && run.cancel == REASON_NONE;
        p->plan->needs_force |= will_cover;
        if (!is_same && (!will_cover || p->request->force))
            continue;

        plan_suggest(p, "run get %s", text);
        if (is_same)
            status =
                error_set(p->err, STATUS_CONFLICT, "the open run %s already has this work; wait for its end", text);
        else
            status = error_set_field(p->err, STATUS_CONFLICT, "/force",
                                     "the open run %s of %s already has this work for a later time; wait for its end, "
                                     "or retry with force (--force)",
                                     text, run.job_name);
    }
    return rows_end(&rows, status);
}

/* Moves p->walk to the first due time of the backfill that is not before `due_ms`. */
static enum status walk_backfill(struct retry_planner *p, uint64_t serial, const struct backfill_row *row,
                                 int64_t due_ms)
{
    struct timetable timetable;
    struct job_spec spec;
    enum status status = state_get_spec(p->view, serial, &spec, p->err);
    if (status || (status = timetable_open(&timetable, p->view, (struct bytes){spec.name, strlen(spec.name)},
                                           p->request->zones, p->err)))
        return status;
    struct era *era = timetable_era_of_backfill(&timetable, row);
    status = era_compile(&timetable, era, p->err);
    while (!status && p->walk.at_ms < due_ms && p->walk.count < BACKFILL_DUE_TIMES_MAX &&
           era_next(era, p->walk.at_ms, &p->walk.at_ms))
        p->walk.count++;
    timetable_close(&timetable);
    return status;
}

static enum status refuse_for_backfill(struct retry_planner *p)
{
    return error_set(p->err, STATUS_CONFLICT,
                     "an active backfill will still run this work; wait for its end, or cancel it (job backfill)");
}

static enum status check_joined_runs(struct retry_planner *p, const struct work_key *work,
                                     const struct backfill_row *row)
{
    struct joined_run run;
    for (int64_t i = row->position; joined_run_at(row->joined, i, &run) && run.due_ms <= work->due_ms; i++)
        if (run.due_ms == work->due_ms && values_key(run.params) == work->values)
            return refuse_for_backfill(p);
    return STATUS_OK;
}

static enum status check_backfill(struct retry_planner *p, uint64_t serial, const struct id *id, int64_t due_ms,
                                  struct backfill_row *row)
{
    if (id_compare(id, &p->walk.backfill) != 0 || p->walk.at_ms > due_ms)
        p->walk = (struct backfill_walk){*id, row->cursor_ms, row->position};
    TRY(walk_backfill(p, serial, row, due_ms));
    if (p->walk.at_ms != due_ms)
        return STATUS_OK;
    const size_t position = (size_t)p->walk.count - 1;
    const uint8_t *bits = row->left_out.data;
    if (position / 8 < row->left_out.size && (bits[position / 8] >> position % 8 & 1) != 0)
        return STATUS_OK;
    return refuse_for_backfill(p);
}

/* A backfill of sets without values of its own runs each set that has not done the time. */
static bool has_values(const struct backfill_row *row, const struct work_key *work)
{
    if (row->set_runs > 0 && row->params.size == 0)
        return work->values != 0 && !sets_done_have(row->done_sets, work->due_ms, work->values);
    return values_key(row->params) == work->values;
}

enum status check_backfills(struct retry_planner *p, const struct work_key *work, uint64_t of_job)
{
    struct rows rows = rows_of(p->view, KEY(&backfills_table, of_job), p->err);
    struct backfill_row row;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &row)) {
        const struct id id = key_id(&rows.key, 1);
        if (row.stopped_ms != 0 || row.cursor_ms >= work->due_ms || (of_job != work->serial && row.no_dependents))
            continue;
        if (row.joined.size > 0)
            status = check_joined_runs(p, work, &row);
        else if (work->due_ms <= row.to_ms && has_values(&row, work))
            status = check_backfill(p, of_job, &id, work->due_ms, &row);
    }
    return rows_end(&rows, status);
}

/* --- ended runs --- */

/* Ends a walk back through the runs. The id alone does not: a trigger gets it before the leader gives it its time. */
static bool is_before(const struct id *id, const struct execution_row *run, int64_t due_ms)
{
    return id_time_ms(id) < due_ms && run->scheduled_ms < due_ms;
}

static bool has_work(const struct execution_row *run, const struct work_key *work)
{
    const bool is_whole = run->trigger != TRIGGER_CALL && !execution_has_own_work(run) && !run->is_narrowed;
    return is_whole && values_key(run->params) == work->values;
}

enum status find_run_of_time(struct retry_planner *p, const struct work_key *work, bool needs_success, struct id *ret)
{
    struct job_marks marks;
    struct execution_row run;
    *ret = (struct id){{0}};
    TRY(state_get_marks(p->view, work->serial, &marks, p->err));

    struct id at = marks.newest;
    for (int i = 0; i < RUNS_READ_MAX && id_is_zero(ret); i++, at = run.previous) {
        const enum status status = history_read_run(p->view, &at, &run, p->err);
        if (status || is_before(&at, &run, work->due_ms))
            return or_absent(status);

        const bool has_result = needs_success ? run.status == RUN_SUCCESS : run.status != RUN_PENDING;
        if (has_result && run.scheduled_ms == work->due_ms && has_work(&run, work))
            *ret = at;
    }
    return STATUS_OK;
}

static enum status find_later_round(struct retry_planner *p, const struct work_key *work, struct id *ret)
{
    struct job_marks marks;
    struct execution_row run;
    TRY(state_get_marks(p->view, work->serial, &marks, p->err));

    struct id at = marks.newest;
    for (int i = 0; i < RUNS_READ_MAX; i++, at = run.previous) {
        TRY(history_read_run(p->view, &at, &run, p->err));
        if (is_before(&at, &run, work->due_ms))
            break;
        const bool has_worked = run.status == RUN_SUCCESS && ended_reason(&run) != REASON_SKIPS_REST;
        if (has_worked && run.scheduled_ms > work->due_ms && has_work(&run, work)) {
            *ret = id_is_zero(&run.round) ? at : run.round;
            return STATUS_OK;
        }
    }
    return STATUS_NOT_FOUND;
}

enum status find_covering_round(struct retry_planner *p, const struct work_key *work, bool takes_later, struct id *ret)
{
    bool is_missing = false;
    *ret = (struct id){{0}};
    TRY(state_work_is_listed(p->view, work, &is_missing, p->err));
    if (is_missing)
        return STATUS_OK;

    struct id found;
    TRY(find_run_of_time(p, work, true, &found));
    if (!id_is_zero(&found)) {
        struct round round;
        TRY(state_find_round(p->view, &found, &round, p->err));
        *ret = round.id;
        return STATUS_OK;
    }

    bool needs_own = false;
    TRY(is_timed(p, work, &needs_own));
    if (needs_own || !takes_later)
        return STATUS_OK;

    struct bytes outputs;
    TRY(find_later_round(p, work, &found));
    TRY(state_get_outputs(p->view, &found, work->serial, &outputs, p->err));
    if (outputs.size == 0)
        *ret = found;
    return STATUS_OK;
}

/* --- the new values of a correction --- */

static bool has_distinct_of(struct bytes params, struct bytes other)
{
    struct value own;
    for (struct value value = {.name = NULL}; values_next(other, &value);)
        if (value.is_distinct && (!values_find(params, value.name, &own) || strcmp(own.text, value.text) != 0))
            return false;
    return true;
}

/* values_key would differ, because a value that equals its default is distinct only in a set. */
bool is_same_work(struct bytes params, struct bytes other)
{
    return has_distinct_of(params, other) && has_distinct_of(other, params);
}

static enum status refuse_double(struct retry_planner *p, uint64_t serial, struct bytes params, const char *what)
{
    char values[PROBLEM_VALUES_SIZE];
    struct job_label label;
    visible_params_describe((struct param_reader){p->view, p->request->reader->scope, serial}, params, values,
                            sizeof values);
    state_get_label(p->view, serial, &label);
    job_label_deinit(&label);
    if (!p->request->force)
        return error_set_field(p->err, STATUS_CONFLICT, "/force",
                               "%s (%s) %s; check the value, or run it again with force (--force)", label.name, values,
                               what);
    warnings_add_about(&p->plan->words.warnings, "repeats_work", "", SUBJECT("job", label.name),
                       "%s (%s) %s, and runs again", label.name, values, what);
    return STATUS_OK;
}

enum status check_corrected_work(struct retry_planner *p, const struct round *round, uint64_t serial, int64_t due_ms,
                                 struct bytes params)
{
    struct open_run open;
    struct execution_row run;
    struct job_marks marks;
    enum status status = state_get_marks(p->view, serial, &marks, p->err);
    if (status)
        return or_absent(status);
    struct id at = marks.newest;
    for (int i = 0; i < RUNS_READ_MAX && !id_is_zero(&at); i++, at = run.previous) {
        if ((status = history_read_run(p->view, &at, &run, p->err)) || is_before(&at, &run, due_ms))
            break;
        if (run.scheduled_ms < due_ms || run.trigger == TRIGGER_CALL || id_compare(&at, &round->id) == 0)
            continue;
        if (run.status == RUN_SUCCESS && id_compare(&run.round, &round->id) != 0 && is_same_work(params, run.params))
            return refuse_double(p, serial, params,
                                 run.scheduled_ms == due_ms ? "has already succeeded for this time"
                                                            : "has already succeeded for a later time");
        if (run.status != RUN_PENDING || run.scheduled_ms != due_ms)
            continue;
        if ((status = state_get_open(p->view, &at, &open, p->err)))
            break;
        if (is_same_work(params, open.extras.params))
            return refuse_double(p, serial, params, "already has an open run for this time");
    }
    return or_absent(status);
}

/* --- nodes --- */

/* Each of the nodes has one of the newest runs for this time that did not succeed. */
enum status find_lost_node(struct state_view *view, uint64_t serial, const struct id *execution, const char *nodes,
                           bool *ret, struct error *err)
{
    struct execution_row run;
    struct job_marks marks;
    uint32_t left = 0;
    for (const char *end = nodes; (end = strchr(end, ' ')) != NULL; end++)
        left++;
    if (left < 2)
        return STATUS_OK;
    enum status status = state_get_marks(view, serial, &marks, err);
    if (status || (status = state_get_execution(view, execution, &run, err)))
        return or_absent(status);
    const struct work_key work = {serial, values_key(run.params), run.scheduled_ms};
    struct id at = marks.newest;
    for (int i = 0; i < RUNS_READ_MAX && left > 0 && !id_is_zero(&at); i++, at = run.previous) {
        if ((status = history_read_run(view, &at, &run, err)) || is_before(&at, &run, work.due_ms))
            break;
        if (run.status == RUN_PENDING || run.status == RUN_SUCCESS || run.scheduled_ms != work.due_ms ||
            values_key(run.params) != work.values)
            continue;
        *ret |= work_may_be_done(run.status, ended_reason(&run));
        left--;
    }
    return or_absent(status);
}
