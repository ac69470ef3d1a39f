#include "node/views/retry/late_success.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "state/rounds/late_success.h"
#include "state/tables.h"

enum { TIMES_READ_MAX = 100 };

#define WORK_IS_DONE "a lost run has succeeded after all, so it must not run again; "

static enum status find_in_part(struct state_view *view, const struct problem *problem, const struct problem_part *part,
                                struct error *err)
{
    if (part->status != RUN_LOST)
        return STATUS_NOT_FOUND;

    return state_find_late_success(view, problem->key.serial, &part->execution, problem->nodes, err);
}

static enum status find_due_time(struct state_view *view, const struct problem *problem, struct problem_part *ret,
                                 struct error *err)
{
    struct rows rows = rows_of(view, KEY(&problem_times_table, problem->key.serial, problem->key.values), err);
    struct problem_time time;
    for (int i = 0; i < TIMES_READ_MAX && rows_next(&rows, &time); i++) {
        if (time.event != EVENT_FAILED)
            continue;

        const enum status status = find_in_part(view, problem, &time.part, err);
        if (status != STATUS_NOT_FOUND) {
            *ret = time.part;
            return rows_end(&rows, status);
        }
    }
    return rows_end(&rows, STATUS_NOT_FOUND);
}

/* A dismissal would also drop the work of the steps below. NOT_FOUND: the round cannot go on from this result. */
static enum status advise_resume(struct state_view *view, uint64_t serial, const struct problem_part *part,
                                 struct late_success *ret, struct error *err)
{
    struct round round;
    TRY(state_find_round(view, &part->execution, &round, err));
    if (round.is_single || round.row.lost_parts)
        return STATUS_NOT_FOUND;

    struct step_row step;
    TRY(state_get_step(view, &round.id, serial, &step, err));
    TRY(state_find_late_success_of_step(view, serial, &step, NULL, err));

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &round.id, id);
    (void)snprintf(ret->command, sizeof ret->command, "chronosctl round retry %s", id);
    ret->why_no_retry = WORK_IS_DONE "retry its round, which keeps that result and runs the steps that were skipped";
    return STATUS_OK;
}

static void advise_dismissal(const struct problem *problem, const struct problem_part *part, bool has_steps,
                             struct late_success *ret)
{
    char id[ID_TEXT_SIZE], due[TIME_TEXT_SIZE] = "";
    id_format(PROBLEM_ID_PREFIX, &problem->id, id);
    if (problem->key.kind == PROBLEM_TIMES)
        time_format(part->due_ms, due);
    (void)snprintf(ret->command, sizeof ret->command, "chronosctl problem dismiss --comment succeeded %s%s%s", id,
                   due[0] != '\0' ? " --due " : "", due);
    ret->why_no_retry =
        has_steps ? WORK_IS_DONE "dismiss it, and trigger the steps that were skipped" : WORK_IS_DONE "dismiss it";
}

enum status late_success_find(struct state_view *view, const struct problem *problem, struct late_success *ret,
                              struct error *err)
{
    *ret = (struct late_success){.why_no_retry = NULL};
    struct problem_part part = problem->failed;
    const bool failure_is_newest = part.count > 0 && part.due_ms >= problem_newest_ms(problem);
    enum status status = STATUS_NOT_FOUND;
    if (problem->key.kind == PROBLEM_TIMES)
        status = find_due_time(view, problem, &part, err);
    else if (problem->key.kind == PROBLEM_WORK && failure_is_newest)
        status = find_in_part(view, problem, &part, err);
    if (status != STATUS_OK)
        return or_absent(status);

    bool has_steps = false;
    TRY(rows_exist(view, KEY(&children_table, problem->key.serial), &has_steps, err));
    status = has_steps ? advise_resume(view, problem->key.serial, &part, ret, err) : STATUS_NOT_FOUND;
    if (status == STATUS_NOT_FOUND)
        advise_dismissal(problem, &part, has_steps, ret);
    return or_absent(status);
}
