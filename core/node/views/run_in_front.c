#include "node/views/run_in_front.h"

#include <string.h>

#include "state/rounds/holds.h"
#include "state/rounds/read.h"
#include "state/rounds/rows.h"
#include "state/tables.h"

enum { OPEN_RUNS_READ_MAX = 64 };

/* A step on all hosts has its turn at once, and waits on each host. */
static bool waits_on_hosts(const struct open_run *run)
{
    return run->extras.on_hosts == ON_ALL_HOSTS && (run->extras.round_flags & RUN_QUEUES) != 0 &&
           run->phase == PHASE_ASSIGNED && run->started_ms == 0;
}

static bool is_in_front(const struct open_run *other, const struct open_run *run)
{
    if (waits_on_hosts(run))
        return id_compare(&other->execution, &run->execution) < 0;
    const bool is_elsewhere = run->pinned && other->pinned && strcmp(run->node, other->node) != 0;
    return other->phase != PHASE_WAITING && other->phase != PHASE_APPROVAL && !is_elsewhere;
}

/* *ret zero: no round holds the run back. */
static enum status find_round_in_front(struct state_view *view, const struct open_run *run, struct id *ret,
                                       struct error *err)
{
    if (!run_is_held_by_round(run))
        return state_find_round_in_front(view, &(struct round){.row.first = (int64_t)run->serial}, ret, err);

    struct round_hold_row hold;
    TRY(state_find_hold(view, run, &hold, err));
    *ret = hold.round;
    return STATUS_OK;
}

enum status step_in_front_find(struct state_view *view, const struct id *execution, struct id *ret, struct error *err)
{
    struct open_run run;
    TRY(state_get_open(view, execution, &run, err));
    if (run.phase != PHASE_READY && run.phase != PHASE_WAITING)
        return STATUS_NOT_FOUND;

    struct id turn;
    TRY(find_round_in_front(view, &run, &turn, err));
    if (id_is_zero(&turn) || id_compare(&turn, run_round(&run)) == 0)
        return STATUS_NOT_FOUND;

    struct round round;
    struct step_row step = {.open = 0};
    TRY(state_find_round(view, &turn, &round, err));
    for (uint64_t serial = 0; step.open == 0 || id_is_zero(&step.newest_run);)
        TRY(state_next_step(view, &round, serial, &serial, &step, err));
    *ret = step.newest_run;
    return STATUS_OK;
}

enum status run_in_front_find(struct state_view *view, const struct id *execution, struct id *ret, struct error *err)
{
    struct open_run run, other;
    enum status status = step_in_front_find(view, execution, ret, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    status = state_get_open(view, execution, &run, err);
    if (status || (run.phase != PHASE_WAITING && !waits_on_hosts(&run)))
        return status ? status : STATUS_NOT_FOUND;
    struct rows rows = rows_of(view, KEY(&open_by_job_table, run.serial), err);
    for (uint32_t i = 0; i < OPEN_RUNS_READ_MAX && rows_next_key(&rows); i++) {
        *ret = key_id(&rows.key, 1);
        if ((status = state_get_open(view, ret, &other, err)) || is_in_front(&other, &run))
            return rows_end(&rows, status);
    }
    return rows_end(&rows, STATUS_NOT_FOUND);
}

enum status run_in_front_append(struct state_view *view, const struct id *execution, struct buffer *out,
                                struct error *err)
{
    char text[ID_TEXT_SIZE];
    struct id front;
    const enum status status = run_in_front_find(view, execution, &front, err);
    if (status || out->failed)
        return or_absent(status);
    id_format(EXECUTION_ID_PREFIX, &front, text);
    out->size--; /* the closing brace */
    buffer_appendf(out, ",\"waits_behind\":\"%s\"}", text);
    return STATUS_OK;
}
