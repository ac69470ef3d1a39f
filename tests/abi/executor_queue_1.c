/* Two versions of one executor, for test_plugin_versions.py. Version 2 renames `connection`, drops `tls.key`, and
 * refuses a token that begins with "old-". A run succeeds at once. */
#include <stdio.h>
#include <string.h>

#include <chronos/plugin.h>

#ifndef VERSION
#define VERSION 1
#endif

enum { PLAIN = CHRONOS_OPTION_PER_JOB, SECRET = CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_SECRET };

static const struct chronos_option options[] = {
    {VERSION == 1 ? "connection" : "dsn", CHRONOS_OPTION_STRING, SECRET, NULL, NULL, "The server."},
    {VERSION == 1 ? "tls.key" : "tls.name", CHRONOS_OPTION_STRING, SECRET, NULL, NULL, "For TLS."},
    {"token", CHRONOS_OPTION_STRING, SECRET, NULL, NULL, "The token."},
    {"topic", CHRONOS_OPTION_STRING, PLAIN, NULL, NULL, "The topic."},
};

static int32_t validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    (void)self;
    for (uint32_t i = 0; VERSION == 2 && i < run->n_params; i++) {
        const char *value = run->params[i].value.data;
        if (strncmp(value, "old-", 4) != 0)
            continue;
        (void)snprintf(err->msg, sizeof err->msg, "the token %s has the old format", value);
        err->code = CHRONOS_INVALID;
        return CHRONOS_INVALID;
    }
    return CHRONOS_OK;
}

static int32_t start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    (void)err;
    const struct chronos_host *host = self;
    const struct chronos_result result = {.struct_size = sizeof result, .outcome = CHRONOS_OUTCOME_SUCCESS};
    (void)host->ops->complete(host, run->run_token, &result);
    return CHRONOS_OK;
}

static void cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    (void)self;
    (void)run_token;
    (void)reason;
    (void)grace_ms;
}

static int32_t create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    (void)err;
    *self = (void *)host;
    return CHRONOS_OK;
}

static void destroy(void *self)
{
    (void)self;
}

static const struct chronos_executor_ops ops = {
    .struct_size = sizeof ops, .validate = validate, .start = start, .cancel = cancel};

static const struct chronos_component component = {.struct_size = sizeof component,
                                                   .kind = CHRONOS_KIND_EXECUTOR,
                                                   .id = "queue",
                                                   .summary = "Sends nothing",
                                                   .options = options,
                                                   .n_options = sizeof options / sizeof *options,
                                                   .option_stride = sizeof *options,
                                                   .ops = &ops,
                                                   .create = create,
                                                   .destroy = destroy};

static const struct chronos_component *const components[] = {&component, NULL};

static const struct chronos_plugin plugin = {.magic = CHRONOS_PLUGIN_MAGIC,
                                             .struct_size = sizeof plugin,
                                             .abi_major = CHRONOS_ABI_MAJOR,
                                             .abi_minor = CHRONOS_ABI_MINOR,
                                             .features = CHRONOS_FEATURES_THIS,
                                             .name = "executor_queue",
                                             .version = VERSION == 1 ? "1" : "2",
                                             .vendor = "Chronos tests",
                                             .components = components};

const struct chronos_plugin *chronos_plugin_v1(void)
{
    return &plugin;
}
