/* A check gets the team and the variables that a run would get. It has no parameters and outputs, so references to
 * them stay text. */
#include "node/runner/checks.h"

#include <stdio.h>
#include <string.h>

#include "exec/attempt/run_values.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/options/value_places.h"
#include "lib/shell/command_uses.h"
#include "node/runner/runner_internal.h"
#include "node/runner/values.h"
#include "node/runner/variables.h"
#include "state/jobs/selection.h"
#include "state/rounds/zone.h"
#include "state/rows/members.h"

enum { OUTPUT_BYTES = 4096 };

enum status check_job_new(const struct job_spec *spec, struct bytes document, struct job **ret, struct error *err)
{
    struct job *job = calloc(1, sizeof *job);
    if (job == NULL)
        return error_no_memory(err);
    job->references = 1;
    job->key.serial = spec->serial;
    job->key.version = spec->version;
    job->is_step = spec_is_step(spec);

    const enum status status = job_read_document(job, document, spec, err);
    if (status != STATUS_OK) {
        job_unref(job);
        return status;
    }
    job->timeout_ms = CHECK_TIMEOUT_MS;
    *ret = job;
    return STATUS_OK;
}

static bool has_values(const cJSON *option)
{
    return option != NULL && value_references_exist(option);
}

uint32_t check_job_flags(const struct job_spec *spec, const struct job *job)
{
    const cJSON *env = json_get(job->config, "env");
    bool is_open = spec->rules.depends_count > 0;
    is_open |= has_values(json_get(env, "PATH")) || has_values(json_get(env, "HOME"));
    if (spec->rules.watched) /* the agent does not know the settings of a line */
        is_open |= check_faults_are_accepted(buffer_bytes(&job->skip_exit_codes));

    const cJSON *option;
    cJSON_ArrayForEach(option, job->config)
        if (job->has_references && !command_is_among(option->string, " env stdin argv command body headers "))
            is_open |= has_values(option);
    return CHECK_LOCAL | (is_open ? CHECK_FILES_MAY_APPEAR : 0);
}

bool check_is_turned_off(struct bytes document)
{
    return texts_equal(document_member(document, "preflight"), (struct bytes){"false", strlen("false")});
}

static void write_values(const struct job_check *check, struct buffer *out)
{
    const struct job *job = check->job;
    const struct run_values values = {.used = check->screened,
                                      .skip_exit_codes = buffer_bytes(&job->skip_exit_codes),
                                      .is_guarded = job->is_guarded || job->observes_guards,
                                      .accepted_warnings = values_words(&job->accepted_warnings)};
    run_values_encode(&values, out);
}

/* --- on this node --- */

bool runner_keeps_executor(const struct runner *runner, const char *executor)
{
    const struct instance *instance = instance_find(runner, executor);
    if (instance == NULL)
        return false;
    const bool is_given_up = instance->failed || instance->quarantined || instance->wedged;
    return !is_given_up;
}

struct asker {
    check_done done;
    void *arg;
};

static void on_ended(void *arg, const struct run_report *report)
{
    auto_free struct asker *asker = arg;
    const struct check_result result = check_result_of(report);
    asker->done(asker->arg, &result);
}

enum status runner_check(struct runner *runner, const struct job_check *check, check_done done, void *arg,
                         struct error *err)
{
    auto_buffer struct buffer values = {.limit = RUN_VALUES_MAX};
    write_values(check, &values);
    if (values.failed)
        return error_no_memory(err);
    struct trial trial = {.id = check->id,
                          .name = check->job->name,
                          .check = check->flags,
                          .must_leave_sandbox = check->must_leave_sandbox,
                          .job = check->job,
                          .values = buffer_bytes(&values),
                          .ended = on_ended};
    TRY(runner_find_team(runner, check->job, &trial.team, err));

    struct asker *asker = malloc(sizeof *asker);
    if (asker == NULL)
        return error_no_memory(err);
    *asker = (struct asker){done, arg};
    trial.arg = asker;

    const enum status status = runner_try(runner, &trial, err);
    if (status != STATUS_OK)
        free(asker);
    return status;
}

/* --- on a host --- */

enum status runner_check_encode(struct runner *runner, const struct job_check *check, struct buffer *out,
                                struct error *err)
{
    const struct job *job = check->job;
    struct run_assignment assignment = {.job_id = check->job_id,
                                        .attempt = 1,
                                        .max_attempts = 1,
                                        .job_version = (uint32_t)job->key.version,
                                        .trigger = TRIGGER_MANUAL,
                                        .replicated_output_bytes = OUTPUT_BYTES,
                                        .captured_output_bytes = OUTPUT_BYTES};
    (void)snprintf(assignment.job_name, sizeof assignment.job_name, "%s", job->name);
    memcpy(assignment.executor, job->executor, sizeof assignment.executor);

    const struct team *team = NULL;
    TRY(runner_find_team(runner, job, &team, err));
    if (team != NULL) {
        memcpy(assignment.team, team->name, sizeof assignment.team);
        memcpy(assignment.team_user, team->user, sizeof assignment.team_user);
    }

    const struct state *state = cluster_state(runner->cluster);
    const struct bytes none = {NULL, 0};
    auto_buffer struct buffer rows = {.size = 0};
    TRY(variables_take(state, buffer_bytes(&job->variables), none, none, false, &rows, err));
    variables_withhold(&rows, &(struct variables_user){.state = state, .job = job});

    struct buffer config = {.limit = RUN_ASSIGNMENT_MAX}, variables = {.limit = RUN_ASSIGNMENT_MAX};
    auto_buffer struct buffer values = {.limit = RUN_VALUES_MAX};
    json_print(&config, job->config != NULL ? job->config : &(cJSON){.type = cJSON_Object});
    variables_assign(&(struct variables){.rows = buffer_bytes(&rows), .keys = runner->config.keys}, &variables);
    write_values(check, &values);
    assignment.config = buffer_bytes(&config);
    assignment.variables = buffer_bytes(&variables);
    assignment.values = buffer_bytes(&values);
    run_assignment_encode(&assignment, out);

    const bool has_failed = config.failed || variables.failed || values.failed || out->failed;
    runner_assignment_deinit(&config);
    runner_assignment_deinit(&variables);
    if (has_failed)
        return error_set(err, STATUS_TOO_LARGE, "config and variables of a run on a host must fit into 1 MiB");
    return STATUS_OK;
}
