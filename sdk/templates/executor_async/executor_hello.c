/* A complete executor: it says hello to "name", and ends after "delay". Valid C99 and C++11. start() copies what it
 * needs, starts a thread for the run and returns. The thread does the work and may block. No lock is needed: only
 * start, cancel and destroy use the list, and they never overlap; a thread reads only its own run. */
#define _GNU_SOURCE 1 /* pthread_tryjoin_np */
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <chronos/plugin.h>

struct hello {
    const struct chronos_host *host; /* valid until destroy */
    struct run *runs;
};

struct run {
    struct run *next;
    const struct chronos_host *host;
    pthread_t thread;
    uint64_t token;
    int delay_ms, cancel_fd; /* the eventfd becomes readable when the run is cancelled */
    char text[256];
};

static int32_t failure(struct chronos_error *err, int32_t code, uint32_t flags, const char *sentence)
{
    err->code = code;
    err->sys_errno = 0;
    err->flags = flags;
    snprintf(err->msg, sizeof(err->msg), "%s", sentence);
    return code;
}

static const char *param(const struct chronos_run *run, const char *name, const char *otherwise)
{
    uint32_t i = 0;
    while (i < run->n_params && strcmp(run->params[i].name, name) != 0) {
        i++;
    }
    return i < run->n_params ? (const char *)run->params[i].value.data : otherwise;
}

/* [pool] The host has checked types, limits and unknown keys. Check here only what the plugin alone can know. */
static int32_t hello_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    (void)self;
    const char *newline = strchr(param(run, "name", ""), '\n');
    return newline == NULL ? CHRONOS_OK : failure(err, CHRONOS_INVALID, 0, "name: must be one line");
}

static void *run_main(void *arg)
{
    const struct run *run = (const struct run *)arg;
    const struct chronos_host_ops *host = run->host->ops;
    struct pollfd cancel = {run->cancel_fd, POLLIN, 0};
    struct chronos_result result;
    memset(&result, 0, sizeof(result)); /* also the members that later versions append */
    result.struct_size = sizeof(result);
    result.outcome = CHRONOS_OUTCOME_SUCCESS;
    result.exit_code = -1;
    /* The actual work. Pass output on at once: people follow it. */
    host->output(run->host, run->token, CHRONOS_STREAM_STDOUT, run->text, strlen(run->text));
    host->log(run->host, CHRONOS_LOG_DEBUG, "said hello", strlen("said hello"));
    if (poll(&cancel, 1, run->delay_ms) > 0) { /* 0: the delay has ended */
        result.outcome = CHRONOS_OUTCOME_CANCELLED;
    }
    /* A job with "outputs": ["greeting"] passes it to the jobs below. The host ignores it for other jobs. */
    const struct chronos_kv greeting = {{"greeting", strlen("greeting")}, {run->text, strcspn(run->text, "\n")}};
    result.attributes = &greeting;
    result.n_attributes = 1;
    host->complete(run->host, run->token, &result); /* exactly once for each started run */
    return NULL;
}

/* Frees the runs whose thread can be joined: pthread_tryjoin_np joins only threads that have ended, pthread_join
 * all. */
static void collect(struct hello *hello, int (*join)(pthread_t, void **))
{
    for (struct run **at = &hello->runs, *run = *at; run != NULL; run = *at) {
        if (join(run->thread, NULL) != 0) {
            at = &run->next;
            continue;
        }
        *at = run->next;
        close(run->cancel_fd);
        free(run);
    }
}

/* [executor] Everything in `job` is borrowed until this function returns, so copy it. */
static int32_t hello_start(void *self, const struct chronos_run *job, struct chronos_error *err)
{
    struct hello *hello = (struct hello *)self;
    collect(hello, pthread_tryjoin_np);
    struct run *run = (struct run *)calloc(1, sizeof(*run));
    int cancel_fd = eventfd(0, EFD_CLOEXEC), failed = 1;
    if (run != NULL && cancel_fd >= 0) {
        run->next = hello->runs;
        run->host = hello->host;
        run->token = job->run_token;
        run->delay_ms = atoi(param(job, "delay", "0")); /* durations are passed in milliseconds */
        run->cancel_fd = cancel_fd;
        snprintf(run->text, sizeof(run->text), "Hello, %s! This is run %s.\n", param(job, "name", "world"),
                 job->execution_id);
        sigset_t all, before; /* signals belong to the daemon, so the new thread inherits a mask that blocks all */
        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &before);
        failed = pthread_create(&run->thread, NULL, run_main, run);
        pthread_sigmask(SIG_SETMASK, &before, NULL);
    }
    if (failed) {
        close(cancel_fd); /* closing -1 does no harm */
        free(run);
        return failure(err, CHRONOS_BUSY, CHRONOS_ERROR_RETRYABLE, "no memory, descriptor or thread left for a run");
    }
    hello->runs = run;
    return CHRONOS_OK;
}

/* [executor] Only asks the run to end. An unknown token is normal, because the run may just have completed. */
static void hello_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    (void)reason, (void)grace_ms; /* this work can be stopped at once */
    for (struct run *run = ((struct hello *)self)->runs; run != NULL; run = run->next) {
        if (run->token == run_token) {
            eventfd_write(run->cancel_fd, 1);
        }
    }
}

/* [setup] Read the options of the instance from `host` here, if there are any. After a failure nothing may remain. */
static int32_t hello_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    struct hello *hello = (struct hello *)calloc(1, sizeof(*hello));
    if (hello == NULL) {
        return failure(err, CHRONOS_NOMEM, 0, "no memory for the instance");
    }
    hello->host = host;
    *self = hello;
    return CHRONOS_OK;
}

/* [setup] After this function no thread, descriptor, child process or callback of the plugin may remain. */
static void hello_destroy(void *self)
{
    struct hello *hello = (struct hello *)self;
    for (struct run *run = hello->runs; run != NULL; run = run->next) {
        eventfd_write(run->cancel_fd, 1);
    }
    collect(hello, pthread_join);
    free(hello);
}

static const struct chronos_option options[] = {
    {
        .name = "name",
        .type = CHRONOS_OPTION_STRING,
        .flags = CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_VALUES_TEXT,
        .def = "world",
        .limits = "1..64",
        .help = "Whom to greet.",
    },
    {
        .name = "delay",
        .type = CHRONOS_OPTION_DURATION,
        .flags = CHRONOS_OPTION_PER_JOB,
        .def = "0s",
        .limits = "0s..1h",
        .help = "How long the run takes.",
    },
};

static const struct chronos_executor_ops ops = {
    .struct_size = sizeof(ops),
    .validate = hello_validate,
    .start = hello_start,
    .cancel = hello_cancel,
};

static const struct chronos_component component = {
    .struct_size = sizeof(component),
    .kind = CHRONOS_KIND_EXECUTOR,
    .id = "hello", /* what a job names */
    .summary = "Says hello",
    .options = options,
    .n_options = sizeof(options) / sizeof(options[0]),
    .option_stride = sizeof(options[0]),
    .ops = &ops,
    .create = hello_create,
    .destroy = hello_destroy,
};
static const struct chronos_component *const components[] = {&component, NULL};

static const struct chronos_plugin plugin = {
    .magic = CHRONOS_PLUGIN_MAGIC,
    .struct_size = sizeof(plugin),
    .abi_major = CHRONOS_ABI_MAJOR,
    .abi_minor = CHRONOS_ABI_MINOR,
    .host_minor_min = 1, /* for CHRONOS_OPTION_VALUES_TEXT */
    .features = CHRONOS_FEATURES_THIS,
    .name = "executor_hello",
    .version = "1.0.0",
    .vendor = "Example",
    .build_info = "",
    .components = components,
};

const struct chronos_plugin *chronos_plugin_v1(void)
{
    return &plugin;
}
