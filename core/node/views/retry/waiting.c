/* Plans the runs that have failed and wait for their next attempt. A retry starts that attempt at once, because a new
 * run would be skipped or would wait behind it. Likewise, failed hosts get another attempt in a run that is still open.
 */
#include "model/scope.h"
#include "node/views/retry/plan_internal.h"
#include "state/hosts/match.h"
#include "state/rounds/values.h"
#include "state/runs/waiting_retry.h"
#include "state/tables.h"

static enum status refuse(struct retry_planner *p, const char *id, const char *why)
{
    const enum status status = error_set(
        p->err, STATUS_CONFLICT,
        "the run %s waits for its next attempt, but %s; cancel it (run cancel), and trigger the job", id, why);
    return plan_leave_out(p, status);
}

static enum status describe(struct retry_planner *p, const struct open_run *run, const char *id,
                            enum waiting_retry retry)
{
    struct plan_words *words = &p->plan->words;
    struct problem_owner job;
    TRY(problem_owner_read(p->request->reader, p->view, run->serial, &job, p->err));

    const bool is_old = retry == WAITING_RETRY_STARTS_OLD;
    if (words->line_count++ < PLAN_LINES_MAX)
        warnings_add(&words->lines, "attempt_starts", "", "%s starts the next attempt of %s now, with %s", job.name, id,
                     is_old ? "the version of that run" : "the present version");
    if (is_old)
        warnings_add(
            &words->warnings, "attempt_keeps_version", "",
            "the run %s keeps version %u of %s, because of an approval, a replay or its own config; for the present version, cancel it and trigger the job",
            id, run->job_version, job.name);

    const bool ignores_pauses = run->trigger == TRIGGER_MANUAL || run->trigger == TRIGGER_REPLAY;
    if (job.switched.state == HEALTH_PAUSED && !ignores_pauses)
        warnings_add(&words->warnings, "attempt_waits_for_pause", "",
                     "%s is paused, so the attempt waits for the end of the pause", job.name);
    return STATUS_OK;
}

static struct retry_action *find_action(const struct retry_planner *p, const struct id *execution)
{
    for (uint32_t i = 0; i < p->plan->count; i++)
        if (id_compare(&p->plan->actions[i].execution, execution) == 0)
            return &p->plan->actions[i];
    return NULL;
}

/* A run has one action, even if some hosts wait for an attempt and others have failed for good. */
static enum status add_attempt(struct retry_planner *p, const struct open_run *run, enum waiting_retry retry,
                               bool with_failed_hosts)
{
    struct job_spec spec;
    TRY(state_get_spec(p->view, run->serial, &spec, p->err));

    struct retry_action *action = find_action(p, &run->execution);
    if (action == NULL)
        action = plan_add_action(p->plan);
    if (action == NULL)
        return error_no_memory(p->err);

    action->kind = RETRY_ATTEMPT;
    action->round = *run_round(run);
    action->execution = run->execution;
    buffer_clear(&action->command);
    retry_now_encode(&run->execution, spec.version, with_failed_hosts, &action->command);

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &run->execution, id);
    return describe(p, run, id, retry);
}

static bool is_wanted(const struct waiting_filter *filter, const struct open_run *run)
{
    if (filter->round != NULL)
        return id_compare(filter->round, run_round(run)) == 0;
    if (run->trigger == TRIGGER_CALL || run->trigger == TRIGGER_NOTIFICATION)
        return false; /* A job can have thousands of calls, whose delays protect the receiver. */
    return filter->values == NULL || *filter->values == values_key(run->extras.params);
}

static enum status plan_run(struct retry_planner *p, const struct id *execution, const struct waiting_filter *filter)
{
    struct open_run run;
    TRY(state_get_open(p->view, execution, &run, p->err));
    if (!is_wanted(filter, &run))
        return STATUS_OK;

    enum waiting_retry retry = WAITING_RETRY_NONE;
    bool is_listed = false;
    if (filter->round != NULL) /* other targets find failed hosts through their problems */
        TRY(state_work_is_listed(p->view,
                                 &(struct work_key){run.serial, values_key(run.extras.params), run.scheduled_ms},
                                 &is_listed, p->err));
    if (is_listed)
        TRY(or_absent(waiting_retry_judge_failed(p->view, execution, &retry, p->err)));
    if (retry != WAITING_RETRY_NONE) {
        p->has_waiting = true;
        return plan_leave_out(p, plan_failed_hosts(p, execution));
    }

    TRY(waiting_retry_judge(p->view, execution, &retry, p->err));
    if (retry == WAITING_RETRY_NONE)
        return STATUS_OK;

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, execution, id);
    p->has_waiting = true;
    if (retry == WAITING_RETRY_OF_AGENT)
        return refuse(p, id, "the agent of an autonomous job decides when that starts");
    if (retry == WAITING_RETRY_MISPLACED)
        return refuse(p, id, "the placement or the locks of the job have changed");

    return add_attempt(p, &run, retry, false);
}

static enum status name_failed_hosts(struct retry_planner *p, const struct id *execution, struct host_names *ret)
{
    struct rows rows = rows_of(p->view, KEY(&host_runs_table, execution), p->err);
    struct host_run run;
    enum status status = STATUS_OK;
    while (!status && !ret->is_full && rows_next(&rows, &run)) {
        bool may_restart = false;
        status = host_run_may_restart(p->view, &run, &may_restart, p->err);
        if (may_restart)
            host_names_add(ret, run.name);
    }
    return rows_end(&rows, status);
}

enum status plan_failed_hosts(struct retry_planner *p, const struct id *execution)
{
    struct open_run run;
    TRY(state_get_open(p->view, execution, &run, p->err));
    const struct work_key work = {run.serial, values_key(run.extras.params), run.scheduled_ms};

    enum waiting_retry retry;
    struct host_names hosts = {.count = 0};
    TRY(or_absent(waiting_retry_judge_failed(p->view, execution, &retry, p->err)));
    const bool can_start = retry == WAITING_RETRY_STARTS || retry == WAITING_RETRY_STARTS_OLD;
    const bool applies = can_start && p->request->params == NULL;
    if (applies)
        TRY(name_failed_hosts(p, execution, &hosts));
    if (hosts.count == 0 && find_action(p, execution) != NULL)
        return STATUS_OK; /* excluded hours hold its next attempt, which the plan starts already */
    if (hosts.count == 0) {
        char id[ID_TEXT_SIZE];
        id_format(EXECUTION_ID_PREFIX, execution, id);
        plan_suggest(p, "run get %s", id);
        return error_set(p->err, STATUS_CONFLICT, "the run %s is still open; wait for its end, or cancel it", id);
    }

    TRY(check_open_runs(p, &work, true));
    TRY(add_attempt(p, &run, retry, true));
    if (p->plan->words.line_count++ < PLAN_LINES_MAX)
        warnings_add(&p->plan->words.lines, "step", "", "%s runs again on %s", run.job_name, hosts.text);
    return STATUS_OK;
}

enum status plan_waiting_runs(struct retry_planner *p, uint64_t serial, const struct waiting_filter *filter)
{
    if (p->request->params != NULL || !scope_has_job(p->view, serial, p->request->reader->scope))
        return STATUS_OK;

    struct rows rows = rows_of(p->view, KEY(&open_by_job_table, serial), p->err);
    enum status status = STATUS_OK;
    while (!status && p->plan->count < RETRY_ACTIONS_MAX && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        status = or_absent(plan_run(p, &execution, filter));
    }
    return rows_end(&rows, status);
}

enum status plan_waiting_steps(struct retry_planner *p, const struct round *round)
{
    const struct waiting_filter filter = {.round = &round->id};
    for (uint64_t serial = 0; round->row.active > 0;) {
        struct step_row step;
        const enum status status = state_next_step(p->view, round, serial, &serial, &step, p->err);
        if (status)
            return or_absent(status);
        if (step.open > 0)
            TRY(plan_waiting_runs(p, serial, &filter));
    }
    return STATUS_OK;
}
