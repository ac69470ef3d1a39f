/* POST /executions/{execution}/cancel, also below a job. */
#include "node/api/request/job_scope.h"
#include "node/api/request/route.h"
#include "node/api/runs/answer.h"
#include "node/api/runs/runs.h"
#include "lib/base/messages/warnings.h"
#include "node/views/dropped_work.h"
#include "node/views/host_runs.h"
#include "node/views/run_json.h"
#include "state/hosts/read.h"

struct cancelling {
    struct change change;
    struct id run;
};

static enum status read_run(struct change *change, const struct http_request *request, struct error *err)
{
    (void)request;
    return execution_parse(&change->match, &((struct cancelling *)change)->run, err);
}

static void describe(struct change *change, struct state_view *view, const struct id *run)
{
    static struct open_run open; /* large; only the loop comes here */
    struct hosts_parent parent;  /* of a run that has ended, and may still run on a lost host */
    struct error ignored;        /* apply refuses to cancel a run that does not exist */
    struct job_spec spec;
    char id[ID_TEXT_SIZE];
    struct audit_target target = {.type = "execution", .id = id};
    id_format(EXECUTION_ID_PREFIX, run, id);
    if (state_get_open(view, run, &open, &ignored) == STATUS_OK) {
        target.job = &open.job;
        target.name = open.job_name;
    } else if (hosts_parent_read(view, run, &parent, &ignored) == STATUS_OK) {
        target.name = parent.job_name;
        if (state_get_spec(view, parent.serial, &spec, &ignored) == STATUS_OK)
            target.job = &spec.id;
    }
    change_audit(change, &target, NULL, NULL);
}

/* The agents of an autonomous job start a due time by themselves. */
static bool misses_hosts(struct state_view *view, const struct id *run)
{
    struct rollout_row rollout;
    struct error ignored; /* a run on a node */
    return state_get_rollout(view, run, &rollout, &ignored) == STATUS_OK && rollout.is_autonomous &&
           (rollout.counts[RUN_PENDING] > 0 || rollout.stage != ROLLOUT_SELECTED);
}

/* Apply does not know the run's job, so this checks it. */
static enum status build_cancel(struct change *change, struct state_view *view, struct error *err)
{
    const struct id *run = &((struct cancelling *)change)->run;
    const enum status status = execution_check_owner(view, execution_job(&change->match), run, err);
    if (status)
        return status;
    if (!scope_has_run(view, run, &change->caller->scope))
        return execution_missing(run, err);
    cancel_encode(&(struct cancel_run){.execution = *run, .reason = REASON_USER}, 1, change->command);
    describe(change, view, run);

    if (misses_hosts(view, run))
        warnings_add(&change->warnings, "hosts_still_start", "",
                     "the job is autonomous, so hosts that have not started this run still start it; to stop them, "
                     "disable or pause the job");
    if (!change->lists_dropped)
        return STATUS_OK;
    return dropped_with_run(&(struct dropping){view, &change->caller->scope, &change->warnings, err}, run);
}

static enum status judge_cancel(struct change *change, struct state_view *view, struct error *err)
{
    (void)view;
    if (change->result.status == STATUS_OK)
        return STATUS_OK;
    if (change->result.status == STATUS_CONFLICT)
        return error_set(err, STATUS_CONFLICT, "the run has already ended");
    return execution_missing(&((struct cancelling *)change)->run, err);
}

static enum status answer_cancel(struct change *change, struct state_view *view, struct error *err)
{
    TRY(run_answer_of_path(change, view, err));
    if (!warnings_empty(&change->warnings))
        warnings_append(&change->warnings, change->out);
    return STATUS_OK;
}

static const struct change_type cancel = {
    .action = "execution.cancel",
    .http_status = 202,
    .read = read_run,
    .build = build_cancel,
    .applied = judge_cancel,
    .answer = answer_cancel,
    .size = sizeof(struct cancelling),
    .is_optimistic = true,
    .is_removal = true,
    .may_list_dropped = true,
};

const struct route cancel_routes[] = {
    {METHOD_POST, "/api/v1/jobs/:job/executions/:execution/cancel", change_handle, ROLE_OPERATOR | ROUTE_WHILE_DRAINING,
     &cancel},
    {METHOD_POST, "/api/v1/executions/:execution/cancel", change_handle, ROLE_OPERATOR | ROUTE_WHILE_DRAINING, &cancel},
    {.pattern = NULL},
};
