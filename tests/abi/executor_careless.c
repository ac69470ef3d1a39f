/* Executors that break the contract: each component does it in the way that its name says. */
#include <chronos/plugin.h>

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EACH(X)                                                                                                        \
    X(good)                                                                                                            \
    X(create_error)                                                                                                    \
    X(create_silent)                                                                                                   \
    X(create_hangs)                                                                                                    \
    X(abort_start)                                                                                                     \
    X(abort_thread)                                                                                                    \
    X(exit_start)                                                                                                      \
    X(start_hangs)                                                                                                     \
    X(start_slow)                                                                                                      \
    X(start_silent)                                                                                                    \
    X(never_completes)                                                                                                 \
    X(prints)                                                                                                          \
    X(leaks_fd)                                                                                                        \
    X(huge_output)                                                                                                     \
    X(completes_twice)                                                                                                 \
    X(completes_inside)                                                                                                \
    X(wrong_token)                                                                                                     \
    X(validate_hangs)                                                                                                  \
    X(validate_segv)                                                                                                   \
    X(destroy_hangs)                                                                                                   \
    X(odd_result)                                                                                                      \
    X(bad_text)                                                                                                        \
    X(fails)                                                                                                           \
    X(lost)                                                                                                            \
    X(lost_no_retry)                                                                                                   \
    X(reports_failure)                                                                                                 \
    X(leaves_child)

#define WORD(name) name,
enum way { EACH(WORD) };

enum { BLOCK_SIZE = 65536, BLOCKS = 4096, LEAKED = 300 };

struct instance {
    enum way way;
    const struct chronos_host *host;
};

struct work {
    const struct instance *instance;
    uint64_t token;
};

static void say(const struct instance *instance, const char *text)
{
    instance->host->ops->log(instance->host, CHRONOS_LOG_INFO, text, strlen(text));
}

static int32_t refuse(struct chronos_error *err, const char *text)
{
    err->code = CHRONOS_IO;
    (void)snprintf(err->msg, sizeof err->msg, "%s", text);
    return CHRONOS_IO;
}

/* --- runs --- */

static void complete(const struct instance *instance, uint64_t token, int32_t outcome, const char *message)
{
    struct chronos_result result = {
        .struct_size = sizeof result, .outcome = outcome, .exit_code = -1, .message = message};
    if (instance->way == odd_result) {
        result.outcome = 77;
        result.retry = 99;
    }
    if (instance->way == lost || instance->way == lost_no_retry) {
        result.outcome = CHRONOS_OUTCOME_LOST;
        result.retry = instance->way == lost ? CHRONOS_RETRY_BY_OUTCOME : CHRONOS_RETRY_NO;
        say(instance, "ran");
    }
    int32_t first = instance->host->ops->complete(instance->host, token, &result);
    if (instance->way == completes_twice) {
        char text[80];
        int32_t second = instance->host->ops->complete(instance->host, token, &result);
        (void)snprintf(text, sizeof text, "complete said %d, then %d", (int)first, (int)second);
        say(instance, text);
    }
}

static void flood(const struct instance *instance, uint64_t token)
{
    static char block[BLOCK_SIZE];
    memset(block, 'x', sizeof block);
    for (int i = 0; i < BLOCKS; i++)
        (void)instance->host->ops->output(instance->host, token, CHRONOS_STREAM_STDOUT, block, sizeof block);
}

static void *run(void *arg)
{
    struct work work = *(struct work *)arg;
    const struct instance *instance = work.instance;
    free(arg);
    if (instance->way == abort_thread)
        abort();
    if (instance->way == huge_output)
        flood(instance, work.token);
    if (instance->way == bad_text) {
        (void)instance->host->ops->output(instance->host, work.token, CHRONOS_STREAM_STDERR, "\xff\xfe\0\x1b[31m", 8);
        complete(instance, work.token, CHRONOS_OUTCOME_FAILED, "not UTF-8: \xff\xfe and \x1b[31m red \n second line");
        return NULL;
    }
    complete(instance, instance->way == wrong_token ? work.token + 1000 : work.token, CHRONOS_OUTCOME_SUCCESS, NULL);
    return NULL;
}

static void hang(void)
{
    for (;;)
        (void)pause();
}

static void print(void)
{
    (void)puts("a line on stdout by puts");
    (void)fprintf(stderr, "a line on stderr\n");
}

static void leak(void)
{
    for (int i = 0; i < LEAKED; i++)
        if (open("/dev/null", O_RDONLY) < 0)
            return;
}

static void report_failure(const struct instance *instance)
{
    struct chronos_error err = {.struct_size = sizeof err};
    (void)refuse(&err, "the connection is gone for good");
    instance->host->ops->fail(instance->host, &err);
}

/* It leaves its session, as a daemon would, and survives the process group. */
static void leave_child(const struct instance *instance)
{
    char text[40];
    pid_t pid = fork();
    if (pid == 0) {
        (void)setsid();
        hang();
    }
    (void)snprintf(text, sizeof text, "child %d", (int)pid);
    say(instance, text);
    abort();
}

static int32_t start(void *self, const struct chronos_run *job, struct chronos_error *err)
{
    const struct instance *instance = self;
    struct work *work;
    pthread_t thread;
    switch (instance->way) {
    case abort_start:
        abort();
    case exit_start:
        exit(0);
    case start_hangs:
        hang();
        break;
    case start_slow:
        (void)usleep(300000);
        break;
    case start_silent:
        return CHRONOS_INTERNAL;
    case never_completes:
        return CHRONOS_OK;
    case prints:
        print();
        break;
    case leaks_fd:
        leak();
        break;
    case fails:
        return refuse(err, "the wire is cut");
    case completes_inside:
        complete(instance, job->run_token, CHRONOS_OUTCOME_SUCCESS, NULL);
        return CHRONOS_OK;
    case reports_failure:
        report_failure(instance);
        return CHRONOS_OK;
    case leaves_child:
        leave_child(instance);
        break;
    default:
        break;
    }
    work = malloc(sizeof *work);
    if (work == NULL)
        return CHRONOS_NOMEM;
    *work = (struct work){instance, job->run_token};
    if (pthread_create(&thread, NULL, run, work) != 0)
        return CHRONOS_NOMEM;
    (void)pthread_detach(thread);
    return CHRONOS_OK;
}

static void cancel(void *self, uint64_t token, int32_t reason, uint64_t grace_ms)
{
    (void)self, (void)token, (void)reason, (void)grace_ms;
}

static int32_t validate(void *self, const struct chronos_run *job, struct chronos_error *err)
{
    const struct instance *instance = self;
    (void)job, (void)err;
    if (instance->way == validate_hangs) {
        (void)fputs("the check begins to hang\n", stderr);
        hang();
    }
    if (instance->way == validate_segv)
        (void)raise(SIGSEGV);
    return CHRONOS_OK;
}

/* --- life --- */

static int32_t create(enum way way, const struct chronos_host *host, void **self, struct chronos_error *err)
{
    struct instance *instance = calloc(1, sizeof *instance);
    if (instance == NULL)
        return CHRONOS_NOMEM;
    *instance = (struct instance){way, host};
    *self = instance;
    if (way == create_error)
        return refuse(err, "the queue server is not reachable");
    if (way == create_hangs)
        hang();
    return way == create_silent ? CHRONOS_INTERNAL : CHRONOS_OK;
}

static void destroy(void *self)
{
    const struct instance *instance = self;
    if (instance->way == destroy_hangs)
        hang();
    free(self);
}

static const struct chronos_executor_ops ops = {sizeof ops, 0, validate, start, cancel, NULL};

#define CREATE(name)                                                                                                   \
    static int32_t create_##name(const struct chronos_host *host, void **self, struct chronos_error *err)              \
    {                                                                                                                  \
        return create(name, host, self, err);                                                                          \
    }                                                                                                                  \
    static const struct chronos_component component_##name = {.struct_size = sizeof component_##name,                  \
                                                              .kind = CHRONOS_KIND_EXECUTOR,                           \
                                                              .id = "bad_" #name,                                      \
                                                              .summary = "Breaks the contract",                        \
                                                              .option_stride = sizeof(struct chronos_option),          \
                                                              .ops = &ops,                                             \
                                                              .create = create_##name,                                 \
                                                              .destroy = destroy};
EACH(CREATE)

#define ADDRESS(name) &component_##name,
static const struct chronos_component *const components[] = {EACH(ADDRESS) NULL};
static const struct chronos_plugin plugin = {.magic = CHRONOS_PLUGIN_MAGIC,
                                             .struct_size = sizeof plugin,
                                             .abi_major = CHRONOS_ABI_MAJOR,
                                             .abi_minor = CHRONOS_ABI_MINOR,
                                             .features = CHRONOS_FEATURES_THIS,
                                             .name = "executor_careless",
                                             .version = "1.0.0",
                                             .components = components};

const struct chronos_plugin *chronos_plugin_v1(void)
{
    return &plugin;
}
