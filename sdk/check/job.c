#include "job.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

static cJSON *parse(struct kit *kit, const char *text)
{
    cJSON *config = NULL;
    struct error err;

    if (json_parse(text, strlen(text), &config, &err) != STATUS_OK) {
        kit_fail(kit, "--job: %s", err.message);
    }
    if (!cJSON_IsObject(config)) {
        cJSON_Delete(config);
        kit_fail(kit, "--job: a config is an object, such as {\"command\": \"true\"}");
    }
    return config;
}

/* Fills both sets of parameters. */
static bool convert(const struct plugin_schema *schema, cJSON *config, struct job *job, struct error *err)
{
    if (!plugin_schema_adapt(schema, PLUGIN_SCOPE_JOB, config)) {
        (void)error_set(err, STATUS_NO_MEMORY, "out of memory");
        return false;
    }
    return plugin_schema_params(schema, PLUGIN_SCOPE_JOB, config, NULL, &job->saved, err) == STATUS_OK &&
           plugin_schema_params(schema, PLUGIN_SCOPE_JOB, config, &plugin_secret_resolver_system, &job->real, err) ==
               STATUS_OK;
}

bool job_read(struct kit *kit, enum kit_job place, struct job *ret, char why[KIT_MESSAGE_SIZE])
{
    const struct chronos_component *component = kit->component;
    const char *text = kit->jobs[place];
    struct plugin_schema *schema = NULL;
    struct error err;

    *ret = (struct job){.is_given = text != NULL};
    if (text == NULL && place == KIT_JOB_STAYS) {
        (void)snprintf(why, KIT_MESSAGE_SIZE, "needs a second --job JSON: a config that runs until it is cancelled");
        return false;
    }
    cJSON *config = parse(kit, text != NULL ? text : "{}");
    if (plugin_schema_new(component->options, component->n_options, component->option_stride, &schema, &err) !=
        STATUS_OK) {
        cJSON_Delete(config);
        kit_fail(kit, "the options are wrong: %s", err.message);
    }
    bool is_right = convert(schema, config, ret, &err);
    plugin_schema_free(schema);
    cJSON_Delete(config);
    if (!is_right && text != NULL) {
        kit_fail(kit, "--job %.200s: %s", text, err.message);
    }
    if (!is_right) {
        (void)snprintf(why, KIT_MESSAGE_SIZE, "needs --job JSON: a config that succeeds (%.200s)", err.message);
        job_free(ret);
    }
    return is_right;
}

void job_free(struct job *job)
{
    plugin_params_deinit(&job->saved);
    plugin_params_deinit(&job->real);
}

#define TEXT_KV(name, text)                                                                                            \
    {                                                                                                                  \
        {name, sizeof(name) - 1},                                                                                      \
        {                                                                                                              \
            text, sizeof(text) - 1                                                                                     \
        }                                                                                                              \
    }

static const struct chronos_kv NOTIFICATION[] = {
    TEXT_KV("subject", "chronos: backup failed"),
    TEXT_KV("text", "The job backup failed.\nThis is a test of chronos-plugin-check."),
    TEXT_KV("total", "1"),
    TEXT_KV("json", "{\"total\":1,\"events\":[{\"event\":\"failed\",\"job\":\"backup\"}]}"),
    TEXT_KV("notifier", "check"),
    TEXT_KV("event", "failed"),
    TEXT_KV("job", "backup"),
};

struct chronos_run job_draft(const struct job *job)
{
    return (struct chronos_run){
        .struct_size = sizeof(struct chronos_run),
        .n_params = job->saved.count,
        .job_id = "job_check",
        .job_name = job->is_notification ? "notifier:check" : "check",
        .execution_id = "",
        .node_id = "",
        .trigger = "",
        .traceparent = "",
        .idempotency_key = "",
        .params = job->saved.items,
    };
}

struct chronos_run job_run(const struct job *job, uint64_t token, uint64_t output_limit)
{
    static const struct chronos_kv parameter = {{"check", 5}, {"\"a\"\n$(b)", 8}};
    struct chronos_run run = job_draft(job);
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* always exists */
    run.attempt = 1;
    run.max_attempts = 1;
    run.n_params = job->real.count;
    run.run_token = token;
    run.scheduled_unix_ns = (int64_t)now.tv_sec * 1000000000;
    run.job_version = 1;
    run.execution_id = "exec_check";
    run.node_id = "check";
    run.trigger = job->is_notification ? "notification" : "manual";
    run.idempotency_key = "exec_check";
    run.params = job->real.items;
    run.output_limit = output_limit;
    run.parameters = &parameter;
    run.n_parameters = job->is_notification ? 0 : 1;
    run.context = job->is_notification ? NOTIFICATION : NULL;
    run.n_context = job->is_notification ? sizeof(NOTIFICATION) / sizeof(NOTIFICATION[0]) : 0;
    return run;
}
