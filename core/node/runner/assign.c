/* Makes the assignments of attempts on hosts. */
#include <assert.h>
#include <string.h>

#include "exec/attempt/params.h"
#include "exec/attempt/run_values.h"
#include "exec/attempt/strict_run.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/runner/facts.h"
#include "node/runner/runner_internal.h"
#include "node/runner/values.h"
#include "node/runner/variables.h"

enum { FIXED_FIELDS_MAX = 1024 }; /* encoded bytes of all but config, overrides, variables and values */
static_assert((int)TEAM_USER_SIZE == (int)RUN_ASSIGNMENT_USER_SIZE, "the user fits");

void runner_assignment_deinit(struct buffer *memory)
{
    if (memory->size > 0)
        explicit_bzero(memory->data, memory->size);
    buffer_deinit(memory);
}

static struct run_assignment describe(const struct runner *runner, const struct open_run *run, const struct job *job,
                                      const struct team *team)
{
    struct run_assignment assignment = {.execution = run->execution,
                                        .job_id = run->job,
                                        .round = run->extras.round,
                                        .max_attempts = job->max_attempts,
                                        .job_version = run->job_version,
                                        .trigger = run->trigger,
                                        .scheduled_ms = run->scheduled_ms,
                                        .fencing_number = (uint64_t)run->extras.fencing_number,
                                        .call_id = run->extras.call_id,
                                        .outlives_lease = job->outlives_lease,
                                        .timeout_ms = job->timeout_ms,
                                        .grace_ms = runner->config.grace_ms,
                                        .lease_grace_ms = grace_of(runner, REASON_NODE_LOSS),
                                        .replicated_output_bytes = runner->config.replicated_output_bytes,
                                        .captured_output_bytes = (uint32_t)runner->config.captured_output_bytes,
                                        .trace_sample_rate = runner->config.trace_sample_rate};
    memcpy(assignment.job_name, run->job_name, sizeof assignment.job_name);
    memcpy(assignment.executor, job->executor, sizeof assignment.executor);
    if (team != NULL) {
        memcpy(assignment.team, team->name, sizeof assignment.team);
        memcpy(assignment.team_user, team->user, sizeof assignment.team_user);
    }
    return assignment;
}

static enum status add_variables(struct runner *runner, const struct job *job, const struct open_run *run,
                                 const struct run_values *values, struct buffer *out, struct error *err)
{
    const struct state *state = cluster_state(runner->cluster);
    struct buffer rows;
    enum status status = variables_take(state, buffer_bytes(&job->variables), run->overrides,
                                        run->extras.approval.inputs, false, &rows, err);
    if (status == STATUS_OK) {
        variables_withhold(&rows, &(struct variables_user){.state = state, .job = job});
        const struct variables variables = {
            .rows = buffer_bytes(&rows), .keys = runner->config.keys, .has_outputs = values->declared.size > 0};
        variables_assign(&variables, out);
    }
    buffer_deinit(&rows);
    return status;
}

static void add_config(const struct job *job, const struct run_values *values, struct buffer *out)
{
    struct buffer text;
    if (job->config == NULL) {
        buffer_append_string(out, "{}");
        return;
    }
    if (!values->are_references_live) {
        json_print(out, job->config);
        return;
    }
    buffer_init(&text, RUN_ASSIGNMENT_MAX);
    json_print(&text, job->config);
    if (text.failed != STATUS_OK)
        out->failed = text.failed;
    run_values_drop_defaults(values, buffer_bytes(&text), out);
    buffer_deinit(&text);
}

/* Replaces the config and the overrides in `memory` by one config, if that has a strict command. */
static enum status adapt_for_old_agent(const struct run_values *values, struct buffer *memory, size_t *config_size,
                                       struct error *err)
{
    auto_json cJSON *config = NULL, *overrides = NULL;
    TRY(json_parse(memory->data, *config_size, &config, err));
    if (memory->size > *config_size)
        TRY(json_parse(memory->data + *config_size, memory->size - *config_size, &overrides, err));

    auto_json cJSON *merged = overrides != NULL ? config_merge(config, overrides) : cJSON_Duplicate(config, true);
    if (merged == NULL)
        return error_no_memory(err);
    if (!json_has_true(merged, "strict"))
        return STATUS_OK;
    if (!strict_config_for_old_agent(merged, values->observes_guards))
        return error_no_memory(err);

    buffer_clear(memory);
    json_print(memory, merged);
    *config_size = memory->size;
    return STATUS_OK;
}

static enum status add_texts(struct runner *runner, const struct job *job, const struct open_run *run,
                             bool is_for_old_agent, struct run_assignment *assignment, struct buffer *memory,
                             struct error *err)
{
    const struct bytes overrides = run->overrides;
    auto_buffer struct buffer encoded = {.size = 0};
    TRY(values_take(runner, job, run, &encoded, NULL, err));
    const struct run_values values = run_values_of(buffer_bytes(&encoded));
    add_config(job, &values, memory);
    size_t config_size = memory->size;
    run_values_drop_defaults(&values, overrides, memory);
    if (is_for_old_agent && memory->failed == STATUS_OK && strcmp(job->executor, "shell") == 0)
        TRY(adapt_for_old_agent(&values, memory, &config_size, err));
    const size_t values_at = memory->size;
    buffer_append(memory, encoded.data, encoded.size);
    const size_t variables_at = memory->size;
    if (add_variables(runner, job, run, &values, memory, err) != STATUS_OK)
        return err->code;
    if (is_for_old_agent && encoded.size > RUN_SHORT_VALUES_MAX)
        return error_set(err, STATUS_TOO_LARGE, "the outputs that the job refers to need an agent of 0.10.0 or later");
    if (memory->size - (is_for_old_agent ? 0 : values.used.size) > RUN_SHORT_ASSIGNMENT_MAX - FIXED_FIELDS_MAX)
        memory->failed = STATUS_TOO_LARGE;
    if (memory->failed != STATUS_OK)
        return error_set(err, memory->failed, "config, values and variables of a run on a host must fit into 1 MiB");
    assignment->config = (struct bytes){memory->data, config_size};
    assignment->overrides = (struct bytes){memory->data + config_size, values_at - config_size};
    assignment->values = (struct bytes){memory->data + values_at, variables_at - values_at};
    assignment->variables = (struct bytes){memory->data + variables_at, memory->size - variables_at};
    return STATUS_OK;
}

enum status runner_assignment(struct runner *runner, const struct open_run *run, uint32_t attempt,
                              bool is_for_old_agent, struct run_assignment *ret, struct buffer *memory,
                              struct error *err)
{
    const struct team *team = NULL;
    struct job *job = NULL;
    buffer_init(memory, RUN_ASSIGNMENT_MAX - FIXED_FIELDS_MAX);
    enum status status =
        job_cache_get(&runner->jobs, cluster_state(runner->cluster), run->serial, run->job_version, &job, err);
    if (status == STATUS_OK)
        status = runner_find_team(runner, job, &team, err);
    if (status == STATUS_OK) {
        struct run_assignment assignment = describe(runner, run, job, team);
        assignment.attempt = attempt;
        status = add_texts(runner, job, run, is_for_old_agent, &assignment, memory, err);
        if (status == STATUS_OK)
            status = facts_collect(runner, job, run, &assignment.facts, err);
        if (status == STATUS_OK)
            *ret = assignment;
    }
    if (status != STATUS_OK)
        runner_assignment_deinit(memory);
    job_unref(job);
    return status;
}
