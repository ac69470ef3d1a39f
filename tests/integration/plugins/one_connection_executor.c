/* An executor with one connection. The run of the job "stuck" never gives it back, so later runs are deferred. */
#include <string.h>

#include <chronos/ext/defer.h>
#include <chronos/plugin.h>

static const struct chronos_host *host;
static uint64_t holder; /* a token; 0: the connection is free */

static void complete(uint64_t token, int32_t outcome)
{
    const struct chronos_result result = {.struct_size = sizeof result, .outcome = outcome, .exit_code = -1};
    (void)host->ops->complete(host, token, &result);
}

static int32_t start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    const struct chronos_defer *waits = host->ops->get_extension(host, CHRONOS_DEFER);
    (void)self, (void)err;
    if (holder != 0)
        waits->defer(host, run->run_token);
    else if (strcmp(run->job_name, "stuck") == 0)
        holder = run->run_token;
    else
        complete(run->run_token, CHRONOS_OUTCOME_SUCCESS);
    return CHRONOS_OK;
}

static void cancel(void *self, uint64_t token, int32_t reason, uint64_t grace_ms)
{
    (void)self, (void)reason, (void)grace_ms;
    if (token != holder)
        complete(token, CHRONOS_OUTCOME_CANCELLED);
}

static int32_t create(const struct chronos_host *given, void **self, struct chronos_error *err)
{
    (void)err;
    host = given;
    *self = &holder;
    return CHRONOS_OK;
}

static void destroy(void *self)
{
    (void)self;
}

static const struct chronos_executor_ops ops = {.struct_size = sizeof ops, .start = start, .cancel = cancel};
static const struct chronos_component component = {.struct_size = sizeof component,
                                                   .kind = CHRONOS_KIND_EXECUTOR,
                                                   .id = "faulty",
                                                   .summary = "Has one connection",
                                                   .ops = &ops,
                                                   .create = create,
                                                   .destroy = destroy};
static const struct chronos_component *const components[] = {&component, NULL};
static const struct chronos_plugin plugin = {.magic = CHRONOS_PLUGIN_MAGIC,
                                             .struct_size = sizeof plugin,
                                             .abi_major = CHRONOS_ABI_MAJOR,
                                             .abi_minor = CHRONOS_ABI_MINOR,
                                             .features = CHRONOS_FEATURES_THIS,
                                             .name = "executor_one_connection",
                                             .version = "1",
                                             .vendor = "Chronos tests",
                                             .components = components};

const struct chronos_plugin *chronos_plugin_v1(void)
{
    return &plugin;
}
