/* An executor that breaks the contract in one way: -DFAULT=... For test_plugin_check.py. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <chronos/plugin.h>

enum fault {
    NONE,
    ABORTS,
    ENDS_THE_PROCESS,
    NEVER_COMPLETES,
    COMPLETES_TWICE,
    COMPLETES_ANOTHER,
    WRITES_TOO_LATE,
    NO_MESSAGE,
    NO_SIZE,
    SLOW_START,
    LEAKS,
    IGNORES_CANCEL,
    OUTPUT_AT_THE_END
};

struct run {
    uint64_t token;
    volatile int is_cancelled;
    int stays;
};

static const struct chronos_host *host;
static struct run runs[4096];
static unsigned count;

static void say(uint64_t token)
{
    (void)host->ops->output(host, token, CHRONOS_STREAM_STDOUT, "hello\n", 6);
}

static void *work(void *arg)
{
    struct run *run = arg;
    struct chronos_result result = {.struct_size = FAULT == NO_SIZE ? 0 : sizeof(result), .exit_code = -1};

    if (FAULT == NEVER_COMPLETES) {
        return NULL;
    }
    if (FAULT != OUTPUT_AT_THE_END) {
        say(run->token);
    }
    while (run->stays && (!run->is_cancelled || FAULT == IGNORES_CANCEL)) {
        (void)usleep(1000);
    }
    if (FAULT == OUTPUT_AT_THE_END) {
        say(run->token);
    }
    result.outcome = run->stays ? CHRONOS_OUTCOME_CANCELLED : CHRONOS_OUTCOME_SUCCESS;
    (void)host->ops->complete(host, run->token + (FAULT == COMPLETES_ANOTHER ? 100 : 0), &result);
    if (FAULT == COMPLETES_TWICE) {
        (void)host->ops->complete(host, run->token, &result);
    }
    if (FAULT == WRITES_TOO_LATE) {
        say(run->token);
    }
    return NULL;
}

static int32_t start(void *self, const struct chronos_run *job, struct chronos_error *err)
{
    struct run *run = &runs[count++];
    pthread_t thread;

    (void)self;
    (void)err;
    if (FAULT == ABORTS) {
        abort();
    }
    if (FAULT == ENDS_THE_PROCESS) {
        exit(0);
    }
    if (FAULT == NO_MESSAGE) {
        return CHRONOS_INTERNAL;
    }
    if (FAULT == SLOW_START) {
        (void)usleep(300000);
    }
    if (FAULT == LEAKS) {
        (void)dup(0);
    }
    *run = (struct run){.token = job->run_token,
                        .stays = job->n_params > 0 && strcmp(job->params[0].value.data, "true") == 0};
    if (pthread_create(&thread, NULL, work, run) == 0) {
        (void)pthread_detach(thread);
    }
    return CHRONOS_OK;
}

static void cancel(void *self, uint64_t token, int32_t reason, uint64_t grace_ms)
{
    (void)self;
    (void)reason;
    (void)grace_ms;
    for (unsigned i = 0; i < count; i++) {
        runs[i].is_cancelled |= runs[i].token == token;
    }
}

static int32_t create(const struct chronos_host *given, void **self, struct chronos_error *err)
{
    (void)err;
    host = given;
    *self = runs;
    return CHRONOS_OK;
}

static void destroy(void *self)
{
    (void)self;
}

static const struct chronos_option options[] = {
    {"stays", CHRONOS_OPTION_BOOL, CHRONOS_OPTION_PER_JOB, "false", NULL, "Whether it runs until it is cancelled."}};
static const struct chronos_executor_ops ops = {.struct_size = sizeof(ops), .start = start, .cancel = cancel};
static const struct chronos_component component = {.struct_size = sizeof(component),
                                                   .kind = CHRONOS_KIND_EXECUTOR,
                                                   .id = "unfit",
                                                   .summary = "Breaks the contract",
                                                   .options = options,
                                                   .n_options = 1,
                                                   .option_stride = sizeof(options[0]),
                                                   .ops = &ops,
                                                   .create = create,
                                                   .destroy = destroy};
static const struct chronos_component *const components[] = {&component, NULL};
static const struct chronos_plugin plugin = {.magic = CHRONOS_PLUGIN_MAGIC,
                                             .struct_size = sizeof(plugin),
                                             .abi_major = CHRONOS_ABI_MAJOR,
                                             .abi_minor = CHRONOS_ABI_MINOR,
                                             .features = CHRONOS_FEATURES_THIS,
                                             .name = "executor_unfit",
                                             .version = "1",
                                             .vendor = "Chronos tests",
                                             .build_info = "",
                                             .components = components};

const struct chronos_plugin *chronos_plugin_v1(void)
{
    return &plugin;
}
