/* APPROVE, and the begin and the end of a run's wait for it. */
#include "state/runs/apply/runs_internal.h"

#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/awaited.h"
#include "state/rows/members.h"
#include "state/runs/approval.h"
#include "state/runs/inputs.h"

/* --- asking --- */

enum status approval_is_asked(struct apply *a, const struct open_run *run, bool *ret)
{
    struct open_run previous;
    *ret = false;
    enum status status = run->pinned ? load_open(a, &run->previous, &previous) : STATUS_NOT_FOUND;
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    *ret = run_awaits_approval(&previous) && approval_is_of_same_time(run, &previous);
    return STATUS_OK;
}

static enum status notify(struct apply *a, const struct open_run *run)
{
    struct event_row event = {.kind = EVENT_APPROVAL,
                              .serial = (int64_t)run->serial,
                              .at_ms = a->wall_ms,
                              .status = RUN_PENDING,
                              .scheduled_ms = run->scheduled_ms,
                              .count = 1,
                              .executions = ID_BYTES(run->execution)};
    return a->state->work.notifier_count == 0 ? STATUS_OK : add_event(a, &event);
}

enum status approval_ask(struct apply *a, const struct job_spec *spec, struct open_run *run, bool notifies)
{
    const int64_t timeout_ms = spec->rules.approval_timeout_ms;
    const struct row_key *key = KEY(&approvals_table, &run->execution);
    struct run_approval *approval = &run->extras.approval;
    approval->role = spec->rules.approval_role;
    approval->others_only = spec->rules.approval_others_only;
    if (timeout_ms > 0 && timeout_ms < INT64_MAX / 2) {
        approval->expires_ms = a->wall_ms + timeout_ms;
        run->next_attempt_ms = a->now_ms + timeout_ms;
    }
    run_move(run, PHASE_APPROVAL, REASON_APPROVAL);
    enum status status = insert_open(a, run);
    if (!status)
        status = apply_put(a, key, &(struct link_row){.on = (int64_t)run->serial});
    return status || !notifies ? status : notify(a, run);
}

enum status approval_follow_move(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    bool differs = false;
    const enum status status = run->phase == PHASE_APPROVAL ? settings_record_move(a, spec, run, &differs) : STATUS_OK;
    return status || !differs ? status : notify(a, run);
}

/* --- the end of the wait --- */

enum status approval_end_wait(struct apply *a, const struct open_run *run, struct job_marks *marks)
{
    marks->asking--;
    return run_awaits_parents(run) ? STATUS_OK : apply_delete(a, KEY(&approvals_table, &run->execution));
}

bool approval_is_overdue(const struct apply *a, const struct open_run *run)
{
    return run->phase == PHASE_APPROVAL && run->next_attempt_ms != 0 && run->next_attempt_ms <= a->now_ms;
}

static enum status end_unapproved(struct apply *a, struct open_run *run, struct job_marks *marks,
                                  enum approval_state state)
{
    struct run_end end =
        plain_end(a, RUN_CANCELLED, state == APPROVAL_REFUSED ? REASON_REFUSED : REASON_APPROVAL_TIMEOUT);
    run->extras.approval.state = state;
    run->extras.approval.decided_ms = a->wall_ms;
    return finish_run(a, run, true, marks, &end);
}

enum status approval_time_out(struct apply *a, struct open_run *run, struct job_marks *marks)
{
    enum status status = end_unapproved(a, run, marks, APPROVAL_TIMED_OUT);
    return status ? status : save_marks(a, run->serial, marks);
}

enum status withdraw_waiting_runs(struct apply *a, uint64_t serial, struct job_marks *marks)
{
    const struct run_end end = plain_end(a, RUN_CANCELLED, REASON_USER);
    uint32_t count = 0;
    enum status status = list_open_runs(a, serial, &count);
    for (uint32_t i = 0; i < count && !status; i++) {
        const struct id execution = a->state->open_runs[i].execution;
        struct open_run run;
        status = need_open(a, &execution, &run);
        if (!status && (run.phase == PHASE_APPROVAL || run.phase == PHASE_WAITING))
            status = finish_run(a, &run, true, marks, &end);
    }
    return status;
}

/* --- APPROVE --- */

static enum status decide(struct apply *a, const struct approve *command, struct open_run *run, struct job_marks *marks)
{
    struct run_approval *approval = &run->extras.approval;
    struct job_spec spec;
    approval->by = texts_one(a->origin.principal);
    approval->comment = texts_one(command->comment);
    if (!command->is_approved)
        return end_unapproved(a, run, marks, APPROVAL_REFUSED);
    approval->state = APPROVAL_APPROVED;
    approval->decided_ms = a->wall_ms;
    enum status status = need_spec(a, run->serial, &spec); /* the deletion of a job ends the runs that wait */
    if (!status)
        status = admit_approved(a, &spec, marks, run);
    if (!status)
        status = approval_end_wait(a, run, marks);
    return status ? status : save_open(a, run);
}

/* The runs that the decision covers, with `run` itself. */
static enum status find_covered(struct apply *a, const struct open_run *run, struct id ret[COMMAND_NODES_MAX],
                                uint32_t *ret_count)
{
    uint32_t count = 0;
    enum status status = run->pinned ? list_open_runs(a, run->serial, &count) : STATUS_OK;
    ret[0] = run->execution;
    *ret_count = 1;
    for (uint32_t i = 0; i < count && !status && *ret_count < COMMAND_NODES_MAX; i++) {
        struct open_run other;
        status = need_open(a, &a->state->open_runs[i].execution, &other);
        if (!status && approval_is_shared(run, &other) && id_compare(&other.execution, &run->execution) != 0)
            ret[(*ret_count)++] = other.execution;
    }
    return status;
}

static enum status decide_all(struct apply *a, const struct approve *command, struct open_run *run)
{
    const uint64_t serial = run->serial;
    struct id covered[COMMAND_NODES_MAX];
    struct job_marks marks;
    uint32_t count = 0;
    enum status status = find_covered(a, run, covered, &count);
    if (!status)
        status = need_marks(a, serial, &marks);
    for (uint32_t i = 0; i < count && !status; i++) {
        status = need_open(a, &covered[i], run);
        if (!status)
            status = decide(a, command, run, &marks);
    }
    return status ? status : save_marks(a, serial, &marks);
}

enum status apply_approve(struct apply *a)
{
    char comment[APPROVAL_COMMENT_MAX + 1];
    struct approve command = {.execution = take_id(&a->body), .comment = comment};
    struct open_run run;
    command.is_approved = take_bool(&a->body);
    take_string(&a->body, comment, sizeof comment);
    command.revision = has_rule(a, RULE_INPUTS) && a->body.at < a->body.end ? take_u32(&a->body) : 0;
    if (!reader_done(&a->body))
        return apply_malformed(a);
    a->result->id = command.execution;
    enum status status = load_open(a, &command.execution, &run);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    if (!run_awaits_approval(&run) || approval_is_overdue(a, &run))
        return apply_refuse(a, STATUS_CONFLICT);
    if (command.is_approved && command.revision != inputs_revision(run.extras.approval.inputs, NULL))
        return apply_refuse(a, STATUS_CONFLICT);
    if (command.is_approved && approval_bars(&run.extras.approval, a->origin.principal))
        return apply_refuse(a, STATUS_FORBIDDEN);
    return decide_all(a, &command, &run);
}
