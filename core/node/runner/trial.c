/* A config that runs once without a job: its attempt is in no state, and its report goes to a function instead of the
 * cluster. */
#include "node/runner/trial.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "node/runner/consent/consent.h"
#include "node/runner/variables.h"

enum status trial_make_job(const struct trial *trial, struct job **ret, struct error *err)
{
    if (trial->job != NULL) {
        trial->job->references++;
        *ret = trial->job;
        return STATUS_OK;
    }

    struct job *job = calloc(1, sizeof *job);
    if (job == NULL)
        return error_no_memory(err);
    job->references = 1;
    job->timeout_ms = trial->timeout_ms;
    job->max_attempts = 1;
    enum status status = json_parse(trial->document.data, trial->document.size, &job->document, err);
    const char *executor = json_get_string(job->document, "executor");
    if (status == STATUS_OK && (executor == NULL || strlen(executor) >= sizeof job->executor))
        status = error_set(err, STATUS_MISUSE, "the document names no executor");
    if (status != STATUS_OK) {
        job_unref(job);
        return status;
    }
    memcpy(job->executor, executor, strlen(executor) + 1);
    job->config = json_get(job->document, "config");
    buffer_init(&job->variables, JOB_DOCUMENT_MAX);
    status = variables_find(trial->document, &job->variables, err);
    if (status != STATUS_OK)
        job_unref(job);
    else
        *ret = job;
    return status;
}

struct open_run trial_make_run(const struct trial *trial, const struct clock *clock)
{
    struct open_run run = {.execution = trial->id,
                           .job = trial->id,
                           .trigger = trial->context.size > 0 ? TRIGGER_NOTIFICATION : TRIGGER_MANUAL,
                           .extras.context = trial->context,
                           .attempt = 1,
                           .scheduled_ms = clock_read_wall_ms(clock)};
    size_t size = utf8_cut(trial->name, strlen(trial->name), sizeof run.job_name - 1);
    memcpy(run.job_name, trial->name, size);
    return run;
}

enum status runner_try(struct runner *runner, const struct trial *trial, struct error *err)
{
    struct attempt *attempt = NULL;
    struct job *job = NULL;
    struct buffer variables = {.size = 0};
    if (runner->stage != RUNNER_OPEN)
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down; ask another node");
    enum status status = trial_make_job(trial, &job, err);
    if (status != STATUS_OK)
        return status;
    struct instance *instance = instance_find(runner, job->executor);
    if (instance == NULL)
        status = error_set(err, STATUS_EXECUTOR_UNKNOWN, "this node has no executor \"%s\"", job->executor);
    else if (!instance_takes_runs(instance) || instance->wedged)
        status = error_set(err, STATUS_NOT_READY, "the executor \"%s\" does not work on this node", job->executor);
    if (status == STATUS_OK)
        status = variables_take(cluster_state(runner->cluster), buffer_bytes(&job->variables), (struct bytes){NULL, 0},
                                (struct bytes){NULL, 0}, false, &variables, err);
    const struct open_run run = trial_make_run(trial, runner->config.clock);
    if (status == STATUS_OK)
        status = attempts_add(&runner->attempts, &run, &attempt, err);
    if (status != STATUS_OK) {
        buffer_deinit(&variables);
        job_unref(job);
        return status;
    }
    if (trial->scope != NULL)
        variables_withhold(&variables, &(struct variables_user){.caller = trial->scope});
    if (trial->check != 0) {
        variables_withhold(&variables, &(struct variables_user){.state = cluster_state(runner->cluster), .job = job});
        buffer_init(&attempt->values, trial->values.size);
        buffer_append(&attempt->values, trial->values.data, trial->values.size);
    }
    attempt->check = trial->check;
    attempt->tried = trial->ended;
    attempt->tried_arg = trial->arg;
    attempt->job = job;
    attempt->variables = variables;
    attempt->timeout_ms = job->timeout_ms;
    attempt->dispatcher = instance->dispatcher;
    runner->active++;
    bool is_first = false; /* it is no run of a job, so the cluster notes nothing */
    if (attempt_choose_user(runner, attempt, trial->team, trial->must_leave_sandbox, &is_first, err) != STATUS_OK) {
        attempt_never_ran(runner, attempt, RUN_FAILED, REASON_NONE, err->message);
        return STATUS_OK;
    }
    starts_dispatch(runner, attempt);
    return STATUS_OK;
}

void trials_report(struct runner *runner)
{
    struct attempt *attempt;
    while ((attempt = runner->reports.trials) != NULL) {
        runner->reports.trials = attempt->next_report;
        attempt->tried(attempt->tried_arg, &attempt->report);
        attempts_forget(&runner->attempts, attempt);
    }
}
