/* The runs of a job within the times that explain is asked about. */
#include <stdlib.h>

#include "lib/base/array.h"
#include "node/views/explain_verdict.h"
#include "state/retention/history.h"
#include "state/rounds/correction.h"
#include "state/rounds/read.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"
#include "state/tables.h"

static bool is_asked_for(const struct found_runs *runs, int64_t scheduled_ms)
{
    return runs->from_ms <= scheduled_ms && scheduled_ms < runs->until_ms;
}

enum status found_runs_add(struct found_runs *runs, const struct found_run *run, struct error *err)
{
    if (!is_asked_for(runs, run->scheduled_ms))
        return STATUS_OK;
    if (!ARRAY_RESERVE(&runs->items, &runs->capacity, runs->count + 1))
        return error_no_memory(err);
    runs->items[runs->count++] = *run;
    return STATUS_OK;
}

/* The runs of a corrected step are one piece of work, whatever their values are. */
static enum status add_run(struct explain_context *e, struct found_runs *runs, struct found_run *run)
{
    struct step_row step;
    if (!is_asked_for(runs, run->scheduled_ms))
        return STATUS_OK;
    const enum status status = state_get_step(e->timetable.view, &run->round, e->timetable.job.serial, &step, e->err);
    if (status == STATUS_OK && step.correction != CORRECTION_NONE)
        run->values = (uint64_t)step.first_values;
    return or_absent(status) ? status : found_runs_add(runs, run, e->err);
}

/* Follows the chain of the job's runs, newest first, as far as retention has kept it. */
enum status found_runs_read(struct explain_context *e, struct found_runs *runs)
{
    struct state_view *view = e->timetable.view;
    struct open_run open;
    struct execution_row ended;
    struct id at = e->timetable.marks.newest;
    struct history_row history;
    enum status status = row_get_or_zeros(view, KEY(&histories_table, e->timetable.job.serial), &history, e->err);
    runs->deleted_ms = history.deleted_ms; /* the chain does not show its gaps */
    while (!id_is_zero(&at) && status == STATUS_OK) {
        struct found_run run = {.execution = at};
        status = state_get_open(view, &at, &open, e->err);
        if (status == STATUS_OK) {
            run.status = open.phase == PHASE_RUNNING ? RUN_RUNNING : RUN_PENDING;
            run.has_started = open.started_ms != 0;
            run.trigger = open.trigger;
            run.scheduled_ms = open.scheduled_ms;
            run.round = *run_round(&open);
            run.values = values_key(open.extras.params);
            at = open.previous;
        } else if (status == STATUS_NOT_FOUND) {
            status = state_get_execution(view, &at, &ended, e->err);
            if (status == STATUS_NOT_FOUND && id_time_ms(&at) > runs->deleted_ms)
                runs->deleted_ms = id_time_ms(&at);
            if (status != STATUS_OK)
                return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* retention has deleted the rest */
            run.status = ended.status;
            run.has_started = is_asked_for(runs, ended.scheduled_ms) && ended_started_ms(&ended) != 0;
            run.trigger = ended.trigger;
            run.scheduled_ms = ended.scheduled_ms;
            run.round = id_is_zero(&ended.round) ? at : ended.round;
            run.values = values_key(ended.params);
            at = ended.previous;
        }
        runs->has_calls = runs->has_calls || run.trigger == TRIGGER_CALL;
        if (status == STATUS_OK)
            status = add_run(e, runs, &run);
    }
    return status;
}

/* A run that did its work says more than one that waits, and that more than a skipped one. */
static int weight_of(enum run_status status)
{
    return status == RUN_SUCCESS                              ? 4
           : status == RUN_RUNNING                            ? 3
           : status == RUN_PENDING                            ? 2
           : status == RUN_SKIPPED || status == RUN_CANCELLED ? 0
                                                              : 1;
}

/* Under `placement: all`, one node's success does not stand for a round that failed on another. */
static bool has_failed_sibling(const struct found_runs *runs, const struct found_run *run)
{
    for (const struct found_run *other = runs->items; other < runs->items + runs->count; other++)
        if (run_status_is_failure(other->status) && other->trigger == run->trigger && run->trigger != TRIGGER_REPLAY &&
            id_compare(&other->round, &run->round) == 0 &&
            llabs(id_time_ms(&other->execution) - id_time_ms(&run->execution)) <= 1)
            return true;
    return false;
}

static bool has_run(const struct found_run *run)
{
    return run->has_started && run->status != RUN_SKIPPED;
}

/* A repetition that never started must not hide that the command has run for this time. */
static bool says_more(const struct found_run *run, const struct found_run *other)
{
    const bool both_lack_work =
        weight_of(run->status) <= weight_of(RUN_FAILED) && weight_of(other->status) <= weight_of(RUN_FAILED);
    if (both_lack_work && has_run(run) != has_run(other))
        return has_run(run);
    return weight_of(run->status) > weight_of(other->status);
}

/* Among the runs with the time and the values of `like`. */
static const struct found_run *best_of_work(const struct found_runs *runs, const struct found_run *like)
{
    const struct found_run *best = NULL;
    for (const struct found_run *run = runs->items; run < runs->items + runs->count; run++) {
        if (run->scheduled_ms != like->scheduled_ms || run->values != like->values ||
            (run->status == RUN_SUCCESS && has_failed_sibling(runs, run)))
            continue;
        if (best == NULL || says_more(run, best))
            best = run;
    }
    return best;
}

static bool is_worse(enum run_status status, enum run_status other)
{
    return !run_status_is_failure(other) && (run_status_is_failure(status) || weight_of(status) < weight_of(other));
}

/* Each set of values is its own work, so the worst one stands for the time. */
const struct found_run *found_runs_best(const struct found_runs *runs, int64_t due_time_ms, uint32_t *ret_count)
{
    const struct found_run *worst = NULL;
    *ret_count = 0;
    for (size_t i = 0; i < runs->count; i++) {
        const struct found_run *run = &runs->items[i];
        if (run->scheduled_ms != due_time_ms)
            continue;
        (*ret_count)++;
        const struct found_run *best = worst != NULL && worst->values == run->values ? NULL : best_of_work(runs, run);
        if (best != NULL && (worst == NULL || is_worse(best->status, worst->status)))
            worst = best;
    }
    return worst;
}

enum status explain_failed_repeat(struct explain_context *e, const struct found_runs *runs, const struct found_run *run,
                                  struct verdict *verdict)
{
    const struct found_run *newest = runs->items;
    while (newest->scheduled_ms != run->scheduled_ms || newest->values != run->values)
        newest++;
    if (newest == run || !found_run_failed_to_start(newest))
        return STATUS_OK;

    struct execution_row ended;
    char id[ID_TEXT_SIZE], error[ERROR_TEXT_SIZE];
    TRY(state_get_execution(e->timetable.view, &newest->execution, &ended, e->err));
    TRY(ended_error(&ended, error, e->err));
    id_format(EXECUTION_ID_PREFIX, &newest->execution, id);
    verdict_say(verdict, "The newer run %s failed before it started: %s.", id, error);
    return STATUS_OK;
}
