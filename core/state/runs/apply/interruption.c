/* Adds the event about an interrupted run. */
#include "state/runs/interruption.h"

#include <stdio.h>

#include "state/problems/apply/problems_internal.h"
#include "state/rows/members.h"

static const char *words_of(enum reason reason)
{
    if (reason == REASON_SHUTDOWN)
        return "was stopped";
    return reason == REASON_NODE_RESTART ? "restarted" : "or its executor was lost";
}

enum status note_interruption(struct apply *a, const struct open_run *run, enum reason reason)
{
    if (!has_rule(a, RULE_INTERRUPTIONS) || a->state->work.notifier_count == 0)
        return STATUS_OK;

    const bool had_started = run->history_count > 0 && run->history[run->history_count - 1].started_ms != 0;
    const bool may_repeat_work =
        had_started && reason_is_interruption(reason) && strcmp(run->job_name, BACKUP_JOB) != 0;
    if (!may_repeat_work)
        return STATUS_OK;

    char text[ERROR_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "node %s %s, so a part of the work may be done twice%s", run->node,
                   words_of(reason),
                   reason == REASON_SHUTDOWN ? "; use chronosctl node drain --wait before a stop" : "");
    return add_problem_event(a, &(struct event_row){.kind = EVENT_UNUSUAL,
                                                    .serial = (int64_t)run->serial,
                                                    .at_ms = a->wall_ms,
                                                    .status = RUN_PENDING,
                                                    .reason = reason,
                                                    .scheduled_ms = run->scheduled_ms,
                                                    .attempts = run->attempt,
                                                    .count = 1,
                                                    .job_name = texts_one(run->job_name),
                                                    .error = texts_one(text),
                                                    .executions = ID_BYTES(run->execution)});
}
