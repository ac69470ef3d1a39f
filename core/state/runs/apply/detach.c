#include "state/runs/apply/detach.h"

#include <stdio.h>
#include <string.h>

#include "state/runs/apply/runs_internal.h"
#include "state/runs/recall.h"

static_assert((int)RUN_WAITING_FOR_MAX == (int)RUN_ERROR_MAX, "a report has the sentence in `error`");

bool node_detaches(const struct node_row *node, const char *executor)
{
    for (uint32_t i = 0; i < node->executor_count; i++)
        if ((node->detaching >> i & 1) != 0 && strcmp(node->executors[i], executor) == 0)
            return true;
    return false;
}

static enum status executor_detaches(struct apply *a, const struct open_run *run, bool *ret)
{
    struct node_row node;
    if (run->node[0] == '\0')
        return STATUS_OK;
    enum status status = apply_get(a, KEY(&nodes_table, run->node), &node);
    if (status)
        return or_absent(status);
    *ret |= node_detaches(&node, run->executor);
    return STATUS_OK;
}

static enum status may_detach(struct apply *a, const struct open_run *run, const struct job_marks *marks, bool is_gone,
                              bool *ret)
{
    const bool is_quarantined = (marks->flags & MARKS_IS_QUARANTINED) != 0;
    /* An attach that crashes its node must not go from node to node. */
    *ret = run_has_handle(run) && !(is_quarantined && run->extras.attachment.detached_ms != 0);
    if (!has_rule(a, RULE_ATTEMPT_FACTS) || run_has_handle(run) || run->cancel != REASON_NONE || marks->deleted ||
        is_quarantined || run->takeovers >= TAKEOVERS_MAX || reason_is_recall(run->reason) || (run->pinned && is_gone))
        return STATUS_OK;
    return executor_detaches(a, run, ret);
}

/* The status stays, but listeners get an event. */
static enum status save_as_news(struct apply *a, const struct open_run *run)
{
    enum status status = save_open(a, run);
    if (!status)
        a->changes->items[a->changes->count - 1].is_new_status = true;
    return status;
}

static enum status save_waiting_for(struct apply *a, struct open_run *run, struct bytes why)
{
    char text[ERROR_TEXT_SIZE];
    report_copy_text(why, text);
    run->extras.attachment.waiting_for = texts_one(text);
    enum status status = save_as_news(a, run);
    run->extras.attachment.waiting_for = (struct bytes){NULL, 0};
    return status;
}

enum status detach_attempt(struct apply *a, struct open_run *run, const struct job_marks *marks, struct bytes why,
                           bool is_gone, bool *ret)
{
    enum status status = may_detach(a, run, marks, is_gone, ret);
    if (status || !*ret)
        return status;
    run->takeovers += !run_has_handle(run);
    run->session = 0;
    run->reason = REASON_DETACHED;
    if (run->extras.attachment.detached_ms == 0)
        run->extras.attachment.detached_ms = a->now_ms;
    return save_waiting_for(a, run, why);
}

enum status attach_attempt(struct apply *a, struct open_run *run, const struct placement_node *node)
{
    memcpy(run->node, node->name, sizeof run->node);
    run->session = node->session;
    run->extras.attachment.number++;
    run->extras.claim = CLAIM_INCLUDED; /* the commit of its handle has the effect of a claim */
    if (!run_has_handle(run)) {
        run->extras.attachment = (struct run_attachment){.number = run->extras.attachment.number};
        run_move(run, PHASE_ASSIGNED, REASON_NONE);
        run->attempt_started_ms = 0;
    }
    return save_open(a, run);
}

/* next_attempt_ms of a run with a handle is the stamp at which its timeout is over; 0: never. */
static void store_handle(const struct apply *a, struct open_run *run, const struct run_report *report)
{
    if (run->phase == PHASE_ASSIGNED)
        report_note_start(a, run, report);
    if (!run_has_handle(run) && report->duration_ms > 0 && report->duration_ms < INT64_MAX / 2)
        run->next_attempt_ms = a->now_ms + report->duration_ms;
    run->extras.attachment.handle = report->handle;
    run->extras.attachment.handle_version = report->handle_version;
}

enum status note_attached(struct apply *a, struct open_run *run, const struct run_report *report)
{
    const bool was_detached = run->extras.attachment.detached_ms != 0;
    if (was_detached) {
        run->extras.attachment.detached_ms = 0;
        run->extras.attachment.waiting_for = (struct bytes){NULL, 0};
        run->reason = REASON_NONE;
    }
    if (report->kind == REPORT_HANDLE)
        store_handle(a, run, report);
    if (report->kind == REPORT_WAITING_FOR)
        return save_waiting_for(a, run, report->error);
    return was_detached ? save_as_news(a, run) : save_open(a, run);
}

enum status end_unattached(struct apply *a, struct open_run *run, struct job_marks *marks)
{
    const bool is_cancelled = run->cancel != REASON_NONE && !run_has_handle(run); /* then nothing can still run */
    const char *why = texts_next(run->extras.attachment.waiting_for, NULL);
    struct run_end end =
        is_cancelled ? plain_end(a, RUN_CANCELLED, run->cancel) : plain_end(a, RUN_LOST, REASON_NOT_ATTACHED);
    struct attempt_record record = {
        .attempt = run->attempt,
        .started_ms = run->attempt_started_ms,
        .completed_ms = a->wall_ms > run->attempt_started_ms ? a->wall_ms : run->attempt_started_ms,
        .outcome = end.status,
        .exit_code = -1,
        .status_code = -1};
    memcpy(record.node, run->node, sizeof record.node);
    if (!is_cancelled) /* the text fits */
        (void)snprintf(record.error, sizeof record.error, "%.*s", RUN_ERROR_MAX,
                       why != NULL ? why : "no node for this job was there to attach");
    open_run_add_attempt(run, &record);
    enum status status = finish_run(a, run, true, marks, &end);
    return status ? status : save_marks(a, run->serial, marks);
}
