#include "executor.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "call_note.h"
#include "failing_malloc.h"

enum {
    SUCCEED_MS = 10000, /* the config that succeeds must need less */
    HANG_MS = 5000,     /* the daemon gives up an instance after this time */
    SETTLE_MS = 10      /* so that a second completion comes while somebody looks */
};

/* Of the instance that exists; NULL: it does not use CHRONOS_LOOP. The thread of the case makes its callbacks. */
static struct plugin_loop *loop;
static struct executor *detaching; /* the same instance; NULL: it does not have CHRONOS_DETACH */

/* Waits up to `ms`, or until it has made a callback. */
static void turn_loop(int64_t ms)
{
    struct pollfd due = {.fd = loop != NULL ? plugin_loop_fd(loop) : -1, .events = POLLIN};

    for (uint64_t token; detaching != NULL && (token = runs_take_commit()) != 0;) {
        plugin_thread = CHRONOS_THREAD_EXECUTOR;
        detaching->detach->committed(detaching->self, token);
    }
    if (poll(&due, 1, detaching != NULL && ms > 1 ? 1 : (int)ms) > 0) {
        plugin_thread = CHRONOS_THREAD_EXECUTOR;
        plugin_loop_run(loop);
    }
}

static bool has_callbacks(void)
{
    return loop != NULL || detaching != NULL;
}

void pause_ms(int64_t ms)
{
    struct timespec left = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
    int64_t until = monotonic_ms() + ms;

    for (int64_t now = monotonic_ms(); has_callbacks() && now < until; now = monotonic_ms()) {
        turn_loop(until - now);
    }
    while (!has_callbacks() && nanosleep(&left, &left) != 0) {
    }
}

/* As runs_wait. Threads of the plugin may complete runs as well. */
static bool wait_for_run(uint64_t token, int64_t timeout_ms, struct run_seen *ret)
{
    enum { LOOK_MS = 10 };
    int64_t until = monotonic_ms() + timeout_ms;

    if (!has_callbacks()) {
        return runs_wait(token, timeout_ms, ret);
    }
    while (!runs_wait(token, 0, ret) && runs_fault()[0] == '\0' && monotonic_ms() < until) {
        turn_loop(LOOK_MS);
    }
    return ret->completions > 0;
}

const char *outcome_name(int32_t outcome)
{
    static const char *const NAMES[] = {"none", "SUCCESS", "FAILED", "CANCELLED", "TIMEOUT", "LOST"};

    return outcome >= 0 && outcome < (int32_t)(sizeof(NAMES) / sizeof(NAMES[0])) ? NAMES[outcome] : "unknown";
}

void executor_check(struct executor *executor)
{
    const char *fault = runs_fault();

    KIT_EXPECT(executor->kit, fault[0] == '\0', "%s", fault);
    KIT_EXPECT(executor->kit, !executor->kit->host.failed, "the plugin has called fail()");
}

/* ---- Calls ---- */

static int64_t monotonic_us(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now); /* cannot fail for this clock */
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static int64_t begin_call(const char *function, enum chronos_thread thread)
{
    plugin_thread = thread;
    call_note_set(function);
    return monotonic_us();
}

static void end_call(struct executor *executor, const char *function, int64_t began_us)
{
    executor->last_call_us = monotonic_us() - began_us;
    call_note_set("");
    KIT_EXPECT(executor->kit, executor->last_call_us < (int64_t)HANG_MS * 1000 * executor->kit->patience,
               "%s took %lld ms; after %d ms the daemon gives up the executor", function,
               (long long)(executor->last_call_us / 1000), (int)HANG_MS);
}

/* An error needs a sentence for the user. */
static void check_error(struct executor *executor, const char *function, int32_t status)
{
    KIT_EXPECT(executor->kit, status <= 0 && status >= CHRONOS_INTERNAL,
               "%s returned %d, which is no enum chronos_status", function, status);
    KIT_EXPECT(executor->kit, status == CHRONOS_OK || executor->error.msg[0] != '\0',
               "%s returned %s without a message in `err`", function, abi_status_name(status));
}

static struct chronos_error no_error(void)
{
    return (struct chronos_error){.struct_size = sizeof(struct chronos_error)};
}

int32_t executor_validate(struct executor *executor, enum kit_job place)
{
    const struct chronos_run run = job_draft(&executor->jobs[place]);

    if (executor->ops->validate == NULL) {
        return CHRONOS_OK;
    }
    executor->error = no_error();
    int64_t began = begin_call("validate()", CHRONOS_THREAD_POOL);
    int32_t status = executor->ops->validate(executor->self, &run, &executor->error);
    end_call(executor, "validate()", began);
    check_error(executor, "validate()", status);
    return status;
}

/* The arguments as an older host passes them: shorter, and before an inaccessible page. */
static const struct chronos_run *cut(const struct kit *kit, struct chronos_run *run)
{
    enum { FIRST_SIZE = offsetof(struct chronos_run, context) };

    if (kit->old_run_end == NULL || run->n_context > 0) {
        return run;
    }
    run->struct_size = FIRST_SIZE;
    return memcpy(kit->old_run_end - FIRST_SIZE, run, FIRST_SIZE);
}

enum { EXECUTION_ID_SIZE = 64 };

/* Work that outlives the instance needs a name of its own, also among the processes of the cases. */
static void name_run(struct chronos_run *run, uint64_t first_token, char out[EXECUTION_ID_SIZE])
{
    (void)snprintf(out, EXECUTION_ID_SIZE, "exec_check%ldx%llu", (long)getpid(), (unsigned long long)first_token);
    run->execution_id = run->idempotency_key = out;
    run->cluster_id = "check";
}

int32_t executor_try_start(struct executor *executor, enum kit_job place, uint64_t output_limit, uint64_t *ret_token)
{
    uint64_t token = runs_add(output_limit);

    executor_check(executor);
    struct chronos_run run = job_run(&executor->jobs[place], token, output_limit);
    char name[EXECUTION_ID_SIZE];
    if (executor->detach != NULL) {
        name_run(&run, token, name);
    }
    const struct chronos_run *passed = cut(executor->kit, &run);
    executor->error = no_error();
    int64_t began = begin_call("start()", CHRONOS_THREAD_EXECUTOR);
    failing_malloc_arm(executor->fail_malloc_at);
    int32_t status = executor->ops->start(executor->self, passed, &executor->error);
    executor->did_malloc_fail = failing_malloc_disarm();
    runs_started(token, status);
    end_call(executor, "start()", began);
    check_error(executor, "start()", status);
    KIT_EXPECT(executor->kit, status != CHRONOS_CANCELLED, "start() returned CANCELLED: only complete() may say so");
    *ret_token = token;
    return status;
}

uint64_t executor_start(struct executor *executor, enum kit_job place, uint64_t output_limit)
{
    enum { TRIES = 1000, RETRY_MS = 10 };
    uint64_t token = 0;
    int32_t status = CHRONOS_BUSY;

    for (int i = 0; i < TRIES && status == CHRONOS_BUSY; i++) {
        if (i > 0) {
            pause_ms(RETRY_MS);
        }
        status = executor_try_start(executor, place, output_limit, &token);
    }
    KIT_EXPECT(executor->kit, status == CHRONOS_OK, "start(): %s: %s", abi_status_name(status), executor->error.msg);
    return token;
}

void executor_cancel(struct executor *executor, uint64_t token, uint64_t grace_ms)
{
    int64_t began = begin_call("cancel()", CHRONOS_THREAD_EXECUTOR);

    executor->ops->cancel(executor->self, token, CHRONOS_CANCEL_USER, grace_ms);
    end_call(executor, "cancel()", began);
}

void executor_detach(struct executor *executor, uint64_t token)
{
    int64_t began = begin_call("detach()", CHRONOS_THREAD_EXECUTOR);

    runs_give_up(token);
    executor->detach->detach(executor->self, token);
    end_call(executor, "detach()", began);
}

uint64_t executor_attach(struct executor *executor, enum kit_job place, uint64_t detached)
{
    const struct kit_handle handle = runs_look(detached).handle;
    const uint64_t token = runs_add(OUTPUT_LIMIT);
    struct chronos_run run = job_run(&executor->jobs[place], token, OUTPUT_LIMIT);
    char name[EXECUTION_ID_SIZE];

    name_run(&run, detached, name);
    runs_set_handle(token, &handle);
    executor->error = no_error();
    int64_t began = begin_call("attach()", CHRONOS_THREAD_EXECUTOR);
    int32_t status = executor->detach->attach(executor->self, &run, handle.version,
                                              &(struct chronos_bytes){handle.data, handle.size}, &executor->error);
    runs_started(token, status);
    end_call(executor, "attach()", began);
    KIT_EXPECT(executor->kit, status == CHRONOS_OK, "attach(): %s: %s", abi_status_name(status), executor->error.msg);
    return token;
}

static void release_ended(struct executor *executor)
{
    for (uint64_t token; executor->detach != NULL && (token = runs_take_release()) != 0;) {
        const struct kit_handle handle = runs_look(token).handle;
        int64_t began = begin_call("release()", CHRONOS_THREAD_EXECUTOR);
        executor->detach->release(executor->self, handle.version, &(struct chronos_bytes){handle.data, handle.size});
        end_call(executor, "release()", began);
    }
}

/* ---- Waiting ---- */

struct run_seen executor_wait(struct executor *executor, uint64_t token, int64_t timeout_ms)
{
    struct run_seen seen;
    bool has_ended = wait_for_run(token, timeout_ms * executor->kit->patience, &seen);

    executor_check(executor);
    KIT_EXPECT(executor->kit, has_ended, "a run has not ended after %lld ms: complete() was not called",
               (long long)timeout_ms * executor->kit->patience);
    return seen;
}

struct run_seen executor_succeed(struct executor *executor, uint64_t token)
{
    struct run_seen seen = executor_wait(executor, token, SUCCEED_MS);

    KIT_EXPECT(executor->kit, seen.outcome == CHRONOS_OUTCOME_SUCCESS,
               "the run ended with %s, and must succeed%s%s (--job gives another config)", outcome_name(seen.outcome),
               seen.message[0] != '\0' ? ": " : "", seen.message);
    return seen;
}

void executor_must_run_on(struct executor *executor, uint64_t token, int64_t ms)
{
    struct run_seen seen;
    bool has_ended = wait_for_run(token, ms, &seen);

    executor_check(executor);
    KIT_EXPECT(executor->kit, !has_ended, "a run that nobody cancelled ended with %s%s%s", outcome_name(seen.outcome),
               seen.message[0] != '\0' ? ": " : "", seen.message);
}

/* ---- Life ---- */

/* Some executors take only notifications. */
static bool is_accepted(struct executor *executor, enum kit_job place)
{
    struct job *job = &executor->jobs[place];
    int32_t status = executor_validate(executor, place);

    if (status == CHRONOS_OK) {
        return true;
    }
    const struct chronos_error first = executor->error;
    job->is_notification = true;
    if (executor_validate(executor, place) == CHRONOS_OK) {
        return true;
    }
    KIT_EXPECT(executor->kit, !job->is_given, "validate() refuses the config of --job: %s", first.msg);
    (void)snprintf(executor->why[place], KIT_MESSAGE_SIZE, "needs --job JSON: a config that succeeds (%s)", first.msg);
    return false;
}

static void find_detach(struct executor *executor)
{
    const struct chronos_component *component = executor->kit->component;
    const struct chronos_detach *table =
        component->get_extension != NULL ? component->get_extension(executor->self, CHRONOS_DETACH) : NULL;

    KIT_EXPECT(executor->kit,
               table == NULL || (CHRONOS_HAS(table, struct chronos_detach, release) && table->committed != NULL &&
                                 table->attach != NULL && table->detach != NULL && table->release != NULL),
               "the table of CHRONOS_DETACH lacks a function");
    executor->detach = table;
    detaching = table != NULL ? executor : NULL;
}

void executor_create(struct executor *executor, struct kit *kit, const struct chronos_host *host)
{
    *executor = (struct executor){.kit = kit, .ops = kit->component->ops, .error = no_error()};
    runs_open();
    int64_t began = begin_call("create()", CHRONOS_THREAD_SETUP);
    int32_t status = kit->component->create(host, &executor->self, &executor->error);
    end_call(executor, "create()", began);
    KIT_EXPECT(kit, status == CHRONOS_OK, "create: %s: %s", abi_status_name(status), executor->error.msg);
    executor->host = host->data;
    loop = executor->host->extensions.loop;
    find_detach(executor);
    for (int i = 0; i < KIT_JOBS; i++) {
        executor->has_job[i] = job_read(kit, (enum kit_job)i, &executor->jobs[i], executor->why[i]) &&
                               is_accepted(executor, (enum kit_job)i);
    }
}

void executor_destroy(struct executor *executor)
{
    release_ended(executor);
    pause_ms(SETTLE_MS);
    executor_check(executor);
    int64_t began = begin_call("destroy()", CHRONOS_THREAD_SETUP);
    detaching = NULL;
    loop = NULL; /* no callback comes from here on */
    executor->kit->component->destroy(executor->self);
    plugin_extensions_deinit(&executor->host->extensions);
    runs_close();
    end_call(executor, "destroy()", began);
    executor->self = NULL;
    for (int i = 0; i < KIT_JOBS; i++) {
        job_free(&executor->jobs[i]);
    }
    pause_ms(SETTLE_MS);
    executor_check(executor);
}

void executor_need(struct executor *executor, enum kit_job place)
{
    if (!executor->has_job[place]) {
        kit_skip(executor->kit, "%s", executor->why[place]);
    }
}

enum kit_job executor_longest(struct executor *executor)
{
    if (executor->has_job[KIT_JOB_STAYS]) {
        return KIT_JOB_STAYS;
    }
    executor_need(executor, KIT_JOB_SUCCEEDS);
    return KIT_JOB_SUCCEEDS;
}
