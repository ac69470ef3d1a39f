/* The runs are direct attempts (attempts.h) on the dispatchers that all other runs use. */
#include "node/runner/standby/standby.h"

#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "node/runner/consent/consent.h"
#include "node/runner/trial.h"
#include "node/runner/variables.h"

enum { CANCEL_GRACE_MS = 1000 };

struct standby {
    char name[JOB_NAME_TEXT_SIZE];
    struct buffer document, variables;
    int64_t timeout_ms;
    struct error refusal; /* code OK: none */

    /* As in struct attempt. */
    struct dispatcher *dispatcher;
    char outside_user[JOB_USER_SIZE];
    bool is_user_inherited, has_teams;
    uint32_t places;
};

static void release_job(struct job **job)
{
    job_unref(*job);
}

/* --- on the loop --- */

/* Chooses the executor and the user as for a trial, with an attempt that never starts. */
static enum status choose_executor(struct runner *runner, struct attempt *model, bool must_leave_sandbox,
                                   struct error *err)
{
    const char *executor = model->job->executor;
    const struct instance *instance = instance_find(runner, executor);
    if (instance == NULL)
        return error_set(err, STATUS_EXECUTOR_UNKNOWN, "this node has no executor \"%s\"", executor);
    if (instance->failed || instance->quarantined)
        return error_set(err, STATUS_NOT_READY, "the executor \"%s\" does not work on this node", executor);

    bool is_first = false; /* it is no run of a job, so the cluster notes nothing */
    model->dispatcher = instance->dispatcher;
    attempt_set_places(runner, model);
    return attempt_choose_user(runner, model, NULL, must_leave_sandbox, &is_first, err);
}

static enum status prepare(struct runner *runner, const struct trial *trial, struct standby *standby, struct error *err)
{
    static const struct bytes none = {NULL, 0};
    __attribute__((cleanup(release_job))) struct job *job = NULL;
    TRY(trial_make_job(trial, &job, err));
    TRY(variables_take(cluster_state(runner->cluster), buffer_bytes(&job->variables), none, none, false,
                       &standby->variables, err));

    (void)snprintf(standby->name, sizeof standby->name, "%s", trial->name);
    standby->timeout_ms = trial->timeout_ms;
    buffer_init(&standby->document, trial->document.size);
    buffer_append(&standby->document, trial->document.data, trial->document.size);
    auto_free struct attempt *model = calloc(1, sizeof *model);
    if (model == NULL || standby->document.failed != STATUS_OK)
        return error_no_memory(err);

    model->job = job;
    memcpy(model->job_name, standby->name, sizeof model->job_name);
    TRY(choose_executor(runner, model, trial->must_leave_sandbox, err));

    standby->dispatcher = model->dispatcher;
    memcpy(standby->outside_user, model->outside_user, sizeof standby->outside_user);
    standby->is_user_inherited = model->is_user_inherited;
    standby->has_teams = model->has_teams;
    standby->places = model->places;
    return STATUS_OK;
}

enum status standby_new(struct runner *runner, const struct trial *trial, struct standby **ret, struct error *err)
{
    struct standby *standby = calloc(1, sizeof *standby);
    if (standby == NULL)
        return error_no_memory(err);

    const enum status status = prepare(runner, trial, standby, err);
    const bool is_temporary = status == STATUS_NO_MEMORY || status == STATUS_BUSY;
    if (is_temporary) {
        standby_free(standby);
        return status;
    }

    if (status != STATUS_OK)
        standby->refusal = *err;
    *ret = standby;
    return STATUS_OK;
}

/* --- on the other thread --- */

void standby_free(struct standby *standby)
{
    if (standby == NULL)
        return;

    buffer_wipe(&standby->document);
    buffer_wipe(&standby->variables);
    free(standby);
}

static struct attempts *table_of(const struct attempt *attempt)
{
    return dispatcher_config(attempt->dispatcher)->attempts;
}

/* Ends an attempt that no dispatcher has. */
static void fail_unstarted(struct attempt *attempt, const char *reason)
{
    (void)attempts_call_failed(table_of(attempt), attempt, CHRONOS_RETRY_NO, reason); /* no plugin has completed it */
}

enum status standby_start(const struct standby *standby, const struct id *id, struct bytes context,
                          struct attempt **ret, struct error *err)
{
    if (standby->refusal.code != STATUS_OK) {
        *err = standby->refusal;
        return err->code;
    }

    const struct dispatcher_config *config = dispatcher_config(standby->dispatcher);
    const struct trial trial = {.id = *id,
                                .name = standby->name,
                                .document = buffer_bytes(&standby->document),
                                .context = context,
                                .timeout_ms = standby->timeout_ms};
    const struct open_run run = trial_make_run(&trial, config->clock);
    __attribute__((cleanup(release_job))) struct job *job = NULL;
    struct attempt *attempt = NULL;
    TRY(trial_make_job(&trial, &job, err));
    TRY(attempts_add_direct(config->attempts, &run, &attempt, err));

    job->references++;
    attempt->job = job;
    attempt->timeout_ms = standby->timeout_ms;
    attempt->dispatcher = standby->dispatcher;
    memcpy(attempt->outside_user, standby->outside_user, sizeof attempt->outside_user);
    attempt->is_user_inherited = standby->is_user_inherited;
    attempt->has_teams = standby->has_teams;
    attempt->places = standby->places;
    buffer_init(&attempt->variables, PLUGIN_PARAMS_BYTES_MAX);
    buffer_append(&attempt->variables, standby->variables.data, standby->variables.size);

    if (attempt->variables.failed != STATUS_OK)
        fail_unstarted(attempt, "out of memory");
    else if (!dispatcher_start(attempt->dispatcher, attempt))
        fail_unstarted(attempt, "too many runs wait for the executor");
    *ret = attempt;
    return STATUS_OK;
}

enum status standby_poll(struct attempt *attempt, struct error *err)
{
    const struct attempt_times times = attempts_times(table_of(attempt), attempt);
    if (times.is_given_back)
        return error_set(err, STATUS_NOT_READY, "the process of the executor has ended");
    if (!times.completed)
        return STATUS_BUSY;
    if (attempt->result.outcome == CHRONOS_OUTCOME_SUCCESS)
        return STATUS_OK;
    if (attempt->message[0] == '\0')
        return error_set(err, STATUS_IO, "the run has failed");
    return error_set(err, STATUS_IO, "%s", attempt->message);
}

void standby_release(struct attempt *attempt)
{
    if (dispatcher_take_back(attempt->dispatcher, attempt))
        fail_unstarted(attempt, "cancelled before it started");
    else if (!attempts_times(table_of(attempt), attempt).completed)
        dispatcher_cancel(attempt->dispatcher, attempt->token, CHRONOS_CANCEL_TIMEOUT, CANCEL_GRACE_MS);
    attempts_release_direct(table_of(attempt), attempt);
}
