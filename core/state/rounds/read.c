#include "state/rounds/read.h"

#include <stdio.h>

#include "state/problems/classes.h"
#include "state/rounds/conditions.h"
#include "state/rounds/inheritance.h"
#include "state/runs/ended.h"
#include "state/sets/items.h"
#include "state/state_internal.h"

enum status state_get_round(struct state_view *view, const struct id *round, struct round_row *ret, struct error *err)
{
    enum status status = row_get(view, KEY(&rounds_table, round), ret, err);
    if (status)
        return status;
    return ret->is_deleted ? STATUS_NOT_FOUND : STATUS_OK;
}

/* --- a run without rows --- */

static void take_ended(const struct execution_row *run, struct round *round)
{
    struct step_row *step = &round->single;
    struct error ignored; /* the run itself shows its error */
    if (ended_error(run, step->error, &ignored) != STATUS_OK)
        step->error[0] = '\0';
    step->end = step_end_of(run->serial, run->status, ended_reason(run));
    step->flags = run->status == RUN_SUCCESS && work_end_of(&step->end, true) == WORK_MISSED ? STEP_IS_PARTIAL : 0;
    step->execution = round->id;
    step->results = round->row.runs = 1;
    step->followed = INT64_MAX;
    step->attempts = ended_attempts(run);
    step->job_version = execution_has_own_work(run) ? 0 : ended_job_version(run);
    step->started_ms = ended_started_ms(run);
    round->row.completed_ms = step->completed_ms = run->completed_ms;
}

/* `run` has the status PENDING if it is open. */
static void make_single(const struct execution_row *run, struct round *round)
{
    const char *by = texts_next(run->triggered_by, NULL);
    struct round_row *row = &round->row;
    struct step_row *step = &round->single;
    round->is_single = true;
    *row =
        (struct round_row){.first = (int64_t)run->serial, .trigger = run->trigger, .scheduled_ms = run->scheduled_ms};
    (void)snprintf(row->triggered_by, sizeof row->triggered_by, "%s", by != NULL ? by : "");
    if (run->link.size == sizeof row->link)
        memcpy(row->link, run->link.data, sizeof row->link);
    step->run_ms = step->scheduled_ms = run->scheduled_ms;
    step->origin = row->first;
    step->newest_run = round->id;
    row->active = step->open = run->status == RUN_PENDING;
    if (!step->open)
        take_ended(run, round);
    row->started_ms = step->started_ms;
    row->counts[step_status(step)] = 1;
}

static enum status get_run(struct state_view *view, const struct id *id, struct execution_row *ret, struct error *err)
{
    struct open_run open;
    enum status status = state_get_execution(view, id, ret, err);
    if (status != STATUS_NOT_FOUND || (status = state_get_open(view, id, &open, err)))
        return status;
    *ret = (struct execution_row){.status = RUN_PENDING,
                                  .trigger = open.trigger,
                                  .serial = open.serial,
                                  .scheduled_ms = open.scheduled_ms,
                                  .link = open.extras.link,
                                  .round = open.extras.round,
                                  .params = open.extras.params,
                                  .triggered_by = open.extras.triggered_by};
    return STATUS_OK;
}

enum status state_find_round(struct state_view *view, const struct id *id, struct round *ret, struct error *err)
{
    struct execution_row run;
    *ret = (struct round){.id = *id};
    enum status status = state_get_round(view, id, &ret->row, err);
    if (status != STATUS_NOT_FOUND || (status = get_run(view, id, &run, err)))
        return status;

    const bool names_other_round = !id_is_zero(&run.round) && id_compare(&run.round, id) != 0;
    if (names_other_round) {
        ret->id = run.round;
        status = state_get_round(view, &ret->id, &ret->row, err);
        if (status != STATUS_NOT_FOUND)
            return status;
        ret->id = *id;
        TRY(get_run(view, id, &run, err)); /* what it had borrowed is gone */
    }
    make_single(&run, ret);
    return STATUS_OK;
}

enum status state_find_round_in_front(struct state_view *view, const struct round *round, struct id *ret,
                                      struct error *err)
{
    struct job_spec spec;
    *ret = (struct id){{0}};
    if (round_is_item(&round->row)) {
        struct round parent = {.id = round->row.parent};
        TRY(state_get_round(view, &parent.id, &parent.row, err));
        return state_find_round_in_front(view, &parent, ret, err);
    }

    const enum status status = state_get_spec(view, (uint64_t)round->row.first, &spec, err);
    if (status || !spec.rules.one_round_at_a_time || round->row.has_turn)
        return or_absent(status);

    struct job_tally tally;
    TRY(row_get_or_zeros(view, KEY(&tallies_table, spec.serial), &tally, err));
    *ret = tally.turn_round;
    return STATUS_OK;
}

/* --- walks --- */

enum status round_next_serial(struct state_view *view, const struct row_table *table, const struct id *round,
                              uint64_t after, uint64_t *ret, struct error *err)
{
    struct rows rows = rows_after(view, KEY(table, round), KEY(table, round, after), err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    *ret = key_number(&rows.key, 1);
    return STATUS_OK;
}

enum status state_next_step(struct state_view *view, const struct round *round, uint64_t after, uint64_t *ret_serial,
                            struct step_row *ret, struct error *err)
{
    if (!round->is_single) {
        enum status status = round_next_serial(view, &steps_table, &round->id, after, ret_serial, err);
        return status ? status : state_get_step(view, &round->id, *ret_serial, ret, err);
    }
    if (after >= (uint64_t)round->row.first)
        return STATUS_NOT_FOUND;
    *ret_serial = (uint64_t)round->row.first;
    *ret = round->single;
    return STATUS_OK;
}

/* The id before; zero becomes the highest. */
static struct id id_before(struct id id)
{
    for (size_t i = ID_SIZE; i > 0 && id.bytes[i - 1]-- == 0; i--)
        continue;
    return id;
}

enum status state_previous_round(struct state_view *view, uint64_t serial, const struct id *before, struct round *ret,
                                 struct error *err)
{
    const struct id highest = id_before(*before);
    struct rows rows =
        rows_backward(view, KEY(&listed_rounds_table, serial), KEY(&listed_rounds_table, serial, &highest), err);
    enum status status = STATUS_NOT_FOUND; /* also of a round that retention is deleting */
    while (status == STATUS_NOT_FOUND && rows_next_key(&rows)) {
        *ret = (struct round){.id = key_id(&rows.key, 1)};
        status = state_get_round(view, &ret->id, &ret->row, err);
    }
    return rows_end(&rows, rows.status ? rows.status : status);
}

/* --- values --- */

enum status state_get_step_params(struct state_view *view, const struct round *round, uint64_t serial,
                                  struct bytes *ret, struct error *err)
{
    struct execution_row run = {.params = {NULL, 0}};
    struct values_row values = {.list = {NULL, 0}};
    enum status status = round->is_single
                             ? get_run(view, &round->id, &run, err)
                             : row_get_or_zeros(view, KEY(&round_params_table, &round->id, serial), &values, err);
    *ret = round->is_single ? run.params : values.list;
    return status;
}

enum status state_get_work_params(struct state_view *view, const struct round *round, uint64_t serial,
                                  struct bytes *ret, struct error *err)
{
    const uint64_t first = (uint64_t)round->row.first;
    bool has_withheld = false;
    enum status status = state_get_step_params(view, round, serial, ret, err);
    if (status || ret->size > 0 || serial == first ||
        (status = row_exists(view, KEY(&withheld_params_table, &round->id, serial), &has_withheld, err)))
        return status;
    return has_withheld ? STATUS_OK : state_get_step_params(view, round, first, ret, err);
}

enum status state_get_passed_params(struct state_view *view, const struct id *round, uint64_t serial,
                                    struct buffer *ret, struct error *err)
{
    struct values_row row;
    struct buffer withheld;
    buffer_clear(ret);
    buffer_init(&withheld, ENTRY_SIZE_MAX);
    enum status status = row_get_or_zeros(view, KEY(&withheld_params_table, round, serial), &row, err);
    buffer_append(&withheld, row.list.data, row.list.size);
    if (!status && !(status = row_get_or_zeros(view, KEY(&round_params_table, round, serial), &row, err)))
        values_merge(row.list, buffer_bytes(&withheld), ret);
    if (!status && (withheld.failed || ret->failed))
        status = error_no_memory(err);
    buffer_deinit(&withheld);
    return status;
}

enum status state_find_round_of_outputs(struct state_view *view, const struct id *round, uint64_t serial,
                                        struct id *ret, struct error *err)
{
    bool has_own = false;
    *ret = *round;
    TRY(row_exists(view, KEY(&round_outputs_table, round, serial), &has_own, err));
    if (has_own)
        return STATUS_OK;

    struct round_row row;
    TRY(row_get_or_zeros(view, KEY(&rounds_table, round), &row, err));
    if (!round_is_item(&row))
        return STATUS_OK;

    struct step_row in_parent;
    TRY(row_get_or_zeros(view, KEY(&steps_table, &row.parent, serial), &in_parent, err));
    if (in_parent.fan_out != row.first)
        *ret = row.parent;
    return STATUS_OK;
}

/* Outputs of another round stand in only while the job has no step in this one. */
enum status state_get_outputs(struct state_view *view, const struct id *round, uint64_t serial, struct bytes *ret,
                              struct error *err)
{
    struct values_row values = {.list = {NULL, 0}};
    struct id owner;
    *ret = values.list;
    TRY(state_find_round_of_outputs(view, round, serial, &owner, err));

    enum status status = row_find(view, KEY(&steps_table, &owner, serial), err);
    const bool has_step = status == STATUS_OK;
    if (!status || status == STATUS_NOT_FOUND)
        status = row_get_or_zeros(view, KEY(&round_outputs_table, &owner, serial), &values, err);
    *ret = has_step && !id_is_zero(&values.from) ? (struct bytes){NULL, 0} : values.list;
    return status;
}

enum status state_find_output(struct state_view *view, const struct id *round, const struct id *job, const char *name,
                              struct value *ret, struct error *err)
{
    struct job_row row;
    struct bytes outputs;
    enum status status = state_get_job(view, job, &row, err);
    if (!status)
        status = state_get_outputs(view, round, row.serial, &outputs, err);
    return status || values_find(outputs, name, ret) ? status : STATUS_NOT_FOUND;
}

/* A reference that was saved while it was plain text has the name of the job. Nobody has checked its author's scope, so
 * it does not leave the reader's team. */
static enum status find_referred_job(struct state_view *view, uint64_t reader, struct bytes job, struct job_row *ret,
                                     struct error *err)
{
    struct scope team;
    struct id id;
    bool is_in_team = false;
    if (id_parse(JOB_ID_PREFIX, job.data, job.size, &id))
        return state_get_job(view, &id, ret, err);
    enum status status = state_find_job(view, job.data, job.size, &id, err);
    if (status || (status = state_get_job(view, &id, ret, err)) ||
        (status = state_get_inheritance(view, reader, &team, err)) ||
        (status = state_is_inherited(view, &team, ret->serial, &is_in_team, err)))
        return status;
    return is_in_team ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status state_find_referred_output(struct state_view *view, const struct id *round, uint64_t reader,
                                       const struct value_reference *reference, uint64_t *ret_serial, struct value *ret,
                                       struct error *err)
{
    char name[VALUE_REFERENCE_NAME_MAX + 1];
    struct job_row job;
    struct bytes outputs;
    bool is_hidden;
    (void)snprintf(name, sizeof name, "%.*s", (int)reference->name.size, (const char *)reference->name.data); /* fits */
    enum status status = find_referred_job(view, reader, reference->job, &job, err);
    *ret_serial = status ? 0 : job.serial;
    if (status || (status = state_hides_outputs(view, round, job.serial, reader, &is_hidden, err)) ||
        (status = state_get_outputs(view, round, job.serial, &outputs, err)))
        return status;
    if (is_hidden || !values_find(outputs, name, ret))
        return STATUS_NOT_FOUND;
    return output_is_unusable(ret) ? error_set(err, STATUS_TOO_LARGE, "%s", ret->text) : STATUS_OK;
}

enum status state_round_was_asked_by(struct state_view *view, const struct round *round, const char *principal,
                                     bool *ret, struct error *err)
{
    struct values_row people;
    struct execution_row run = {.round = round->id};
    enum status status = row_get_or_zeros(view, KEY(&round_params_table, &round->id, 0), &people, err);
    *ret = !status && texts_have(people.list, principal);
    for (int i = 0; i < 2 && !status && !*ret; i++) { /* its first run, and the one that this replays */
        const struct id id = run.round;
        status = get_run(view, &id, &run, err);
        *ret = !status && texts_have(run.triggered_by, principal);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- repairs --- */

/* The tally of a job without dependents does not follow its rounds, so its newest run says it. */
static enum status find_candidate(struct state_view *view, uint64_t serial, const struct job_marks *marks,
                                  struct id *ret, struct error *err)
{
    struct job_tally tally = {.runs = 0};
    struct execution_row run = {.status = RUN_PENDING};
    const bool is_last = (marks->flags & MARKS_HAS_DEPENDENTS) == 0;
    enum status status = !is_last                               ? state_get_tally(view, serial, &tally, err)
                         : (marks->flags & MARKS_HAS_MORE) != 0 ? state_get_execution(view, &marks->newest, &run, err)
                                                                : STATUS_NOT_FOUND;
    *ret = is_last ? run.round : tally.broken_round;
    return status;
}

enum status state_find_broken_round(struct state_view *view, uint64_t serial, struct id *ret, struct error *err)
{
    struct job_marks marks;
    struct round_row round;
    struct step_row step;
    struct id id;
    enum status status = state_get_marks(view, serial, &marks, err);
    if (!status)
        status = find_candidate(view, serial, &marks, &id, err);
    if (!status)
        status = id_is_zero(&id) ? STATUS_NOT_FOUND : state_get_round(view, &id, &round, err);
    if (!status)
        status = state_get_step(view, &id, serial, &step, err);
    if (status || !step_has_result(&step) || step.end.status == RUN_SUCCESS || (round.is_cancelled && round.active > 0))
        return status ? status : STATUS_NOT_FOUND;
    if (round_is_item(&round) || step.fan_out != 0)
        return STATUS_NOT_FOUND; /* see state_find_broken_item */
    if ((marks.flags & MARKS_HAS_DEPENDENTS) == 0 &&
        (round.first == (int64_t)serial || (step.flags & ROUND_IS_OLD) != 0 ||
         reason_is_overlap((enum reason)step.end.cause)))
        return STATUS_NOT_FOUND;
    *ret = id;
    return STATUS_OK;
}
