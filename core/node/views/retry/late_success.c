#include "node/views/retry/late_success.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "state/jobs/selection.h"
#include "state/runs/ended.h"
#include "state/tables.h"

enum { TIMES_READ_MAX = 100 };

#define WORK_IS_DONE "a lost run has succeeded after all, so a retry would do its work twice; dismiss it"

/* NOT_FOUND: the work may be undone. */
static enum status find_in_part(struct state_view *view, const struct problem *problem, const struct problem_part *part,
                                struct error *err)
{
    if (part->status != RUN_LOST)
        return STATUS_NOT_FOUND;

    struct execution_row run;
    TRY(state_get_execution(view, &part->execution, &run, err));
    if (!texts_equal(document_member(run.json, "late_success"), (struct bytes){"true", strlen("true")}))
        return STATUS_NOT_FOUND;

    char node[NODE_TEXT_SIZE], only_node[NODE_TEXT_SIZE + 1];
    ended_node(&run, node);
    (void)snprintf(only_node, sizeof only_node, "%s ", node);

    struct job_spec spec;
    TRY(state_get_spec(view, problem->key.serial, &spec, err));
    const bool others_may_lack_work = spec.placement == PLACEMENT_ALL && strcmp(problem->nodes, only_node) != 0;
    return others_may_lack_work ? STATUS_NOT_FOUND : STATUS_OK;
}

static enum status find_due_time(struct state_view *view, const struct problem *problem, char ret[TIME_TEXT_SIZE],
                                 struct error *err)
{
    struct rows rows = rows_of(view, KEY(&problem_times_table, problem->key.serial, problem->key.values), err);
    struct problem_time time;
    for (int i = 0; i < TIMES_READ_MAX && rows_next(&rows, &time); i++) {
        if (time.event != EVENT_FAILED)
            continue;

        const enum status status = find_in_part(view, problem, &time.part, err);
        if (status != STATUS_NOT_FOUND) {
            time_format(time.part.due_ms, ret);
            return rows_end(&rows, status);
        }
    }
    return rows_end(&rows, STATUS_NOT_FOUND);
}

enum status late_success_find(struct state_view *view, const struct problem *problem, struct late_success *ret,
                              struct error *err)
{
    *ret = (struct late_success){.why_no_retry = NULL};
    char due[TIME_TEXT_SIZE] = "";
    const bool failure_is_newest = problem->failed.count > 0 && problem->failed.due_ms >= problem_newest_ms(problem);
    enum status status = STATUS_NOT_FOUND;
    if (problem->key.kind == PROBLEM_TIMES)
        status = find_due_time(view, problem, due, err);
    else if (problem->key.kind == PROBLEM_WORK && failure_is_newest)
        status = find_in_part(view, problem, &problem->failed, err);
    if (status != STATUS_OK)
        return or_absent(status);

    bool has_steps = false;
    TRY(rows_exist(view, KEY(&children_table, problem->key.serial), &has_steps, err));
    ret->why_no_retry = has_steps ? WORK_IS_DONE ", and trigger the steps that were skipped" : WORK_IS_DONE;

    char id[ID_TEXT_SIZE];
    id_format(PROBLEM_ID_PREFIX, &problem->id, id);
    (void)snprintf(ret->command, sizeof ret->command, "chronosctl problem dismiss --comment succeeded %s%s%s", id,
                   due[0] != '\0' ? " --due " : "", due);
    return STATUS_OK;
}
