/* The thread of a dispatcher, its queues, and the calls between it, the plugin and the loop. */
#include "exec/attempt/dispatcher.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/ext/draft/claim.h>
#include <chronos/ext/draft/reattach.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/plugin/call.h"
#include "lib/plugin/thread.h"
#include "exec/attempt/crash_notes.h"
#include "exec/attempt/dispatcher_internal.h"

/* The end of an isolated plugin has the deadline of the call, and some time to collect its processes. */
enum { FREE_WAIT_MS = 5000, DESTROY_WAIT_MS = 8000, NS_PER_MS = 1000000 };

/* For attempts that wait for a file (config_files.h). */
enum { FILES_LOOK_MS = 20, FILES_OF_CHECK_MS = 1000 };

struct found_run {
    uint32_t version;
    size_t size;
    char data[];
};

enum call_kind { CALL_DRAIN, CALL_CANCEL, CALL_DISCARD, CALL_COMMITTED, CALL_DETACH, CALL_RELEASE, CALL_GRANTED };
static const char *const call_names[] = {"drain", "cancel", "discard", "committed", "detach", "release", "granted"};

struct short_call {
    enum call_kind kind;
    uint64_t token, grace_ms;
    int32_t reason;
    struct found_run *found; /* instead of the token; NULL: none */
};

/* --- calls --- */

const struct chronos_reattach *dispatcher_reattach(const struct dispatcher *dispatcher)
{
    const struct plugin_component *component = dispatcher->config.component;
    if (component->isolated != NULL || component->get_extension == NULL)
        return NULL;
    return component->get_extension(dispatcher->instance->self, CHRONOS_REATTACH);
}

bool dispatcher_detaches(const struct dispatcher *dispatcher)
{
    return dispatcher_detach_table(dispatcher) != NULL;
}

bool dispatcher_claims(const struct dispatcher *dispatcher)
{
    return dispatcher->claim != NULL;
}

static void make_short_call(struct dispatcher *dispatcher, const struct short_call *wanted)
{
    void *self = dispatcher->instance->self;
    const struct found_run *found = wanted->found;
    struct plugin_call call = {
        .component = dispatcher->config.component, .function = call_names[wanted->kind], .job = ""};
    if (wanted->kind == CALL_DISCARD) {
        dispatcher_call_discard(dispatcher, found->version, (struct bytes){found->data, found->size});
        return;
    }
    if (wanted->token != 0)
        (void)crash_notes_find(wanted->token, &call.execution); /* false: it has just ended */
    plugin_call_begin(&call);
    if (wanted->kind == CALL_CANCEL)
        dispatcher->ops->cancel(self, wanted->token, wanted->reason, wanted->grace_ms);
    else if (wanted->kind == CALL_GRANTED)
        dispatcher->claim->granted(self);
    else if (wanted->kind == CALL_COMMITTED)
        dispatcher_detach_table(dispatcher)->committed(self, wanted->token);
    else if (wanted->kind == CALL_DETACH)
        dispatcher_detach_table(dispatcher)->detach(self, wanted->token);
    else
        dispatcher_detach_table(dispatcher)
            ->release(self, found->version, &(struct chronos_bytes){found->data, found->size});
    plugin_call_end(&call);
}

static void call_drain(struct dispatcher *dispatcher, uint64_t grace_ms)
{
    struct plugin_call call = {.component = dispatcher->config.component, .function = "drain", .job = ""};
    if (dispatcher->ops->drain == NULL)
        return;
    plugin_call_begin(&call);
    dispatcher->ops->drain(dispatcher->instance->self, grace_ms);
    plugin_call_end(&call);
}

/* --- the queues --- */

static void link_attempt(struct dispatcher *dispatcher, struct attempt_queue *queue, struct attempt *attempt)
{
    attempt->queue_previous = queue->tail;
    *(queue->tail != NULL ? &queue->tail->queue_next : &queue->head) = attempt;
    queue->tail = attempt;
    attempt->queue = queue;
    dispatcher->queued++;
}

static void unlink_attempt(struct dispatcher *dispatcher, struct attempt *attempt)
{
    struct attempt_queue *queue = attempt->queue;
    *(attempt->queue_previous != NULL ? &attempt->queue_previous->queue_next : &queue->head) = attempt->queue_next;
    *(attempt->queue_next != NULL ? &attempt->queue_next->queue_previous : &queue->tail) = attempt->queue_previous;
    attempt->queue_next = attempt->queue_previous = NULL;
    attempt->queue = NULL;
    dispatcher->queued--;
}

static bool has_work(const struct dispatcher *dispatcher)
{
    return dispatcher->cancel_count > 0 || dispatcher->drain_wanted ||
           (dispatcher->starts.head != NULL && !dispatcher->is_down);
}

/* --- attempts that wait for a file; call these with the mutex held --- */

/* A little less than the timeout, so that this error comes first. */
static int64_t patience_of(const struct attempt *attempt)
{
    if (attempt->check != 0)
        return FILES_OF_CHECK_MS;
    const int64_t limit_ms = attempt_start_limit_ms(attempt);
    return limit_ms - limit_ms / 10;
}

static void look_at_file(struct dispatcher *dispatcher, struct attempt *attempt)
{
    struct error err;
    const enum status status = config_files_poll(&attempt->files, attempt->job_name, patience_of(attempt), &err);
    if (status == STATUS_BUSY)
        return;

    unlink_attempt(dispatcher, attempt);
    if (status == STATUS_OK)
        link_attempt(dispatcher, &dispatcher->starts, attempt);
    else
        dispatcher_fail_start(dispatcher, attempt, CHRONOS_RETRY_YES, err.message);
}

static void look_at_files(struct dispatcher *dispatcher)
{
    if (dispatcher->set_aside.head == NULL || clock_monotonic_ms() < dispatcher->files_look_ms)
        return;

    dispatcher->files_look_ms = clock_monotonic_ms() + FILES_LOOK_MS;
    for (struct attempt *attempt = dispatcher->set_aside.head, *next; attempt != NULL; attempt = next) {
        next = attempt->queue_next;
        look_at_file(dispatcher, attempt);
    }
}

/* The loop could not take the attempt back, because it was being prepared. The plugin does not know it. */
static void cancel_if_waiting(struct dispatcher *dispatcher, uint64_t token)
{
    for (struct attempt *attempt = dispatcher->set_aside.head; attempt != NULL; attempt = attempt->queue_next) {
        if (attempt->token == token) {
            unlink_attempt(dispatcher, attempt);
            dispatcher_fail_start(dispatcher, attempt, CHRONOS_RETRY_NO, "cancelled before it started");
            return;
        }
    }
}

/* --- the calls of the thread --- */

/* Both are called with the mutex held; it is not held during the call. */
static uint64_t call_begins(struct dispatcher *dispatcher, const char *call, uint64_t starting)
{
    uint64_t began = clock_read_monotonic_ns(dispatcher->config.clock);
    dispatcher->starting = starting;
    dispatcher->call = call;
    dispatcher->busy_since_ns = began;
    wake_unlock(&dispatcher->wake);
    return began;
}

static void call_ends(struct dispatcher *dispatcher, const char *job, uint64_t began)
{
    int64_t took_ms = (int64_t)((clock_read_monotonic_ns(dispatcher->config.clock) - began) / NS_PER_MS);
    if (took_ms > SLOW_CALL_MS)
        LOG_WARN("slow plugin call", LOG_STRING("executor", dispatcher->config.component->id),
                 LOG_STRING("call", dispatcher->call), LOG_STRING("job", job),
                 LOG_STRING("plugin", dispatcher->config.component->plugin_name), LOG_MS("took", took_ms));
    wake_lock(&dispatcher->wake);
    dispatcher->busy_since_ns = 0;
    dispatcher->starting = 0;
}

/* Makes one callback of the plugin's loop. If it crashes, each run of the plugin may be the reason, as in a thread of
 * the plugin: so it is noted without a function. */
static void call_back(struct dispatcher *dispatcher)
{
    struct plugin_call call = {.component = dispatcher->config.component, .function = "", .job = ""};
    uint64_t began = call_begins(dispatcher, "callback", 0);
    plugin_call_begin(&call);
    plugin_instance_run_loop(dispatcher->instance);
    plugin_call_end(&call);
    call_ends(dispatcher, "", began);
}

/* Makes one call. */
static void work(struct dispatcher *dispatcher)
{
    struct short_call cancel = {0};
    struct attempt *attempt = NULL;
    if (dispatcher->cancel_count > 0) {
        cancel = dispatcher->cancels[dispatcher->cancel_first++];
        if (--dispatcher->cancel_count == 0)
            dispatcher->cancel_first = 0;
        if (cancel.kind == CALL_GRANTED)
            dispatcher->is_grant_queued = false;
        if (cancel.kind == CALL_CANCEL)
            cancel_if_waiting(dispatcher, cancel.token);
    } else if (dispatcher->drain_wanted) {
        dispatcher->drain_wanted = false;
    } else {
        attempt = dispatcher->starts.head;
        unlink_attempt(dispatcher, attempt);
    }
    uint64_t drain_grace_ms = dispatcher->drain_grace_ms;
    const char *call = attempt == NULL ? call_names[cancel.kind] : attempt_attaches(attempt) ? "attach" : "start";
    char job[JOB_NAME_TEXT_SIZE] = "";
    if (attempt != NULL) /* it may be freed before the call returns */
        memcpy(job, attempt->job_name, sizeof job);
    uint64_t began = call_begins(dispatcher, call, attempt != NULL ? attempt->token : 0);
    plugin_thread = CHRONOS_THREAD_EXECUTOR;
    bool waits_for_file = false;
    if (attempt != NULL && attempt->prepared != NULL)
        dispatcher_start_prepared(dispatcher, attempt);
    else if (attempt != NULL)
        waits_for_file = !dispatcher_call_start(dispatcher, attempt);
    else if (cancel.kind != CALL_DRAIN)
        make_short_call(dispatcher, &cancel);
    else
        call_drain(dispatcher, drain_grace_ms);
    free(cancel.found);
    call_ends(dispatcher, job, began);
    if (waits_for_file)
        link_attempt(dispatcher, &dispatcher->set_aside, attempt);
    if (dispatcher->draining && !has_work(dispatcher))
        attempts_wake(dispatcher->config.attempts); /* the loop waits for this */
}

static void *run(void *arg)
{
    struct dispatcher *dispatcher = arg;
    (void)pthread_setname_np(pthread_self(), "dispatcher"); /* a name for debugging tools */
    wake_lock(&dispatcher->wake);
    while (!dispatcher->stopping) {
        if (dispatcher->cancel_count == 0) /* a cancel may be for an attempt that was set aside */
            look_at_files(dispatcher);
        bool works = has_work(dispatcher);
        if (works)
            work(dispatcher);
        const int idle_ms = dispatcher->set_aside.head != NULL ? FILES_LOOK_MS : -1;
        if (dispatcher->loop_fd < 0 && !works)
            wake_wait(&dispatcher->wake, idle_ms);
        else if (dispatcher->loop_fd >= 0 &&
                 wake_wait_or_read(&dispatcher->wake, dispatcher->loop_fd, works ? 0 : idle_ms))
            call_back(dispatcher);
    }
    bool is_wanted = !dispatcher->is_abandoned;
    dispatcher->is_destroying = true;
    wake_signal(&dispatcher->wake);
    wake_unlock(&dispatcher->wake);
    if (is_wanted) /* here, because destroy() may hang, and the node must continue */
        plugin_instance_free(dispatcher->instance);
    wake_lock(&dispatcher->wake);
    dispatcher->exited = true;
    wake_signal(&dispatcher->wake);
    wake_unlock(&dispatcher->wake);
    return NULL;
}

/* --- calls of the plugin --- */

static int32_t sink_complete(void *arg, uint64_t token, const struct chronos_result *result)
{
    struct dispatcher *dispatcher = arg;
    int32_t code = attempts_complete(dispatcher->config.attempts, dispatcher, token, result);
    if (code != CHRONOS_MISUSE)
        crash_notes_end(token);
    return code;
}

static int32_t sink_output(void *arg, uint64_t token, int32_t stream, const void *data, uint64_t size)
{
    struct dispatcher *dispatcher = arg;
    return attempts_output(dispatcher->config.attempts, dispatcher, token, stream, data, size);
}

static int32_t sink_mask(void *arg, uint64_t token, int32_t stream, const struct bytes *data, struct buffer *out)
{
    const struct dispatcher *dispatcher = arg;
    return attempts_mask(dispatcher->config.attempts, dispatcher, token, stream, data, out);
}

static void sink_clean(void *arg, char *text, size_t capacity)
{
    const struct dispatcher *dispatcher = arg;
    attempts_clean(dispatcher->config.attempts, dispatcher, text, capacity);
}

static void sink_defer(void *arg, uint64_t token, bool waits)
{
    struct dispatcher *dispatcher = arg;
    if (attempts_defer(dispatcher->config.attempts, dispatcher, token, waits) == CHRONOS_MISUSE)
        LOG_WARN("plugin misbehaviour", LOG_STRING("executor", dispatcher->config.component->id),
                 LOG_STRING("reason", "defer() was called outside of start()"));
}

static int32_t sink_claim(void *arg, uint64_t token)
{
    const struct dispatcher *dispatcher = arg;
    return attempts_claim(dispatcher->config.attempts, dispatcher, token);
}

static void sink_spawned(void *arg, uint64_t token)
{
    const struct dispatcher *dispatcher = arg;
    attempts_note_spawn(dispatcher->config.attempts, dispatcher, token);
}

static int32_t sink_commit(void *arg, uint64_t token, uint32_t version, struct bytes handle)
{
    const struct dispatcher *dispatcher = arg;
    return attempts_commit(dispatcher->config.attempts, dispatcher, token, version, handle);
}

static int32_t sink_waits(void *arg, uint64_t token, const char *why)
{
    const struct dispatcher *dispatcher = arg;
    return attempts_waits(dispatcher->config.attempts, dispatcher, token, why);
}

static int32_t sink_keep(void *arg, uint64_t token, uint32_t version, const struct chronos_bytes *data)
{
    struct dispatcher *dispatcher = arg;
    return dispatcher->config.keep(dispatcher, token, version, (struct bytes){data->data, (size_t)data->size});
}

/* Call it with the lock held. */
static void set_failed_message(struct dispatcher *dispatcher, const char *text)
{
    size_t size = utf8_cut(text, strlen(text), sizeof dispatcher->failed_message - 1);
    memcpy(dispatcher->failed_message, text, size);
    dispatcher->failed_message[size] = '\0';
}

static void sink_failed(void *arg, const struct chronos_error *err)
{
    struct dispatcher *dispatcher = arg;
    wake_lock(&dispatcher->wake);
    dispatcher->failed = true;
    set_failed_message(dispatcher, err->msg);
    wake_unlock(&dispatcher->wake);
    attempts_wake(dispatcher->config.attempts);
}

/* The loop must know of the end when it handles the lost runs, so the lock is held meanwhile. */
static void sink_ended(void *arg, const struct plugin_end *end)
{
    struct dispatcher *dispatcher = arg;
    bool is_of_run = end->function == NULL || end->run_token != 0;
    struct dispatcher_end ended = {.count = 0};
    (void)snprintf(ended.function, sizeof ended.function, "%s", end->function != NULL ? end->function : "");

    wake_lock(&dispatcher->wake);
    const uint32_t count = attempts_lose(dispatcher->config.attempts, dispatcher, end, &ended.suspects);
    ended.count = end->is_fault && is_of_run ? count : 0;
    const bool is_news = end->is_shared || ended.count > 0;
    if (is_news && ARRAY_RESERVE(&dispatcher->ends, &dispatcher->end_capacity, dispatcher->end_count + 1))
        dispatcher->ends[dispatcher->end_count++] = ended;
    else
        free(ended.suspects);
    if (end->is_shared) {
        set_failed_message(dispatcher, end->message);
        dispatcher->is_down = true;
    }
    wake_unlock(&dispatcher->wake);
    attempts_wake(dispatcher->config.attempts);
}

static void sink_resumed(void *arg)
{
    struct dispatcher *dispatcher = arg;
    wake_lock(&dispatcher->wake);
    dispatcher->is_down = false;
    wake_signal(&dispatcher->wake);
    wake_unlock(&dispatcher->wake);
    attempts_wake(dispatcher->config.attempts);
}

static void sink_name_job(void *arg, uint64_t token, char *out, size_t out_size)
{
    const struct dispatcher *dispatcher = arg;
    attempts_name_job(dispatcher->config.attempts, token, out, out_size);
}

/* --- creation and end --- */

enum status dispatcher_new(const struct dispatcher_config *config, struct dispatcher **ret, struct error *err)
{
    struct dispatcher *dispatcher = calloc(1, sizeof *dispatcher);
    if (dispatcher == NULL)
        return error_no_memory(err);
    if (config->component->kind != CHRONOS_KIND_EXECUTOR) {
        free(dispatcher);
        return error_set(err, STATUS_MISUSE, "component \"%s\" is not an executor", config->component->id);
    }
    dispatcher->config = *config;
    dispatcher->ops = &config->component->ops.executor;
    wake_init(&dispatcher->wake);
    dispatcher->is_down = config->component->isolated != NULL; /* until its process works */
    const struct plugin_sink sink = {
        .complete = sink_complete,
        .output = sink_output,
        .failed = sink_failed,
        .arg = dispatcher,
        .keep = config->component->isolated == NULL && config->keep != NULL ? sink_keep : NULL,
        .defer = sink_defer,
        .claim = sink_claim,
        .spawned = sink_spawned,
        .commit = sink_commit,
        .waits = sink_waits,
        .ended = sink_ended,
        .resumed = sink_resumed,
        .mask = sink_mask,
        .clean = sink_clean,
        .name_job = sink_name_job};
    const char *label = config->component->id;
    enum status status;
    if (config->resolved != NULL)
        status = plugin_instance_new_resolved(config->component, label, config->resolved, config->clock, &sink,
                                              &dispatcher->instance, err);
    else
        status = plugin_instance_new(config->component, label, config->options, config->clock, &sink,
                                     &dispatcher->instance, err);
    if (status == STATUS_OK) {
        dispatcher->loop_fd = plugin_instance_loop_fd(dispatcher->instance);
        dispatcher->detach = plugin_instance_detach(dispatcher->instance);
        if (config->component->isolated == NULL && config->component->get_extension != NULL)
            dispatcher->claim = config->component->get_extension(dispatcher->instance->self, CHRONOS_CLAIM);
        int failed = pthread_create(&dispatcher->thread, NULL, run, dispatcher);
        if (failed != 0)
            status =
                error_set_errno(err, STATUS_NO_MEMORY, failed, "start the dispatcher of \"%s\"", config->component->id);
    }
    if (status != STATUS_OK) {
        plugin_instance_free(dispatcher->instance);
        wake_deinit(&dispatcher->wake);
        free(dispatcher);
        return status;
    }
    *ret = dispatcher;
    return STATUS_OK;
}

/* Waits for a flag that the thread sets, with the lock held. */
static bool wait_for(struct dispatcher *dispatcher, const bool *flag, int64_t ms)
{
    uint64_t began = clock_read_monotonic_ns(dispatcher->config.clock);
    for (;;) {
        int64_t waited_ms = (int64_t)((clock_read_monotonic_ns(dispatcher->config.clock) - began) / NS_PER_MS);
        if (*flag || waited_ms >= ms)
            return *flag;
        wake_wait(&dispatcher->wake, ms - waited_ms);
    }
}

/* Returns the function that does not return; NULL: the thread has ended. */
static const char *wait_for_exit(struct dispatcher *dispatcher)
{
    const char *hung = NULL;
    wake_lock(&dispatcher->wake);
    dispatcher->stopping = true;
    wake_signal(&dispatcher->wake);
    if (!wait_for(dispatcher, &dispatcher->is_destroying, FREE_WAIT_MS))
        hung = dispatcher->call;
    else if (!wait_for(dispatcher, &dispatcher->exited, DESTROY_WAIT_MS))
        hung = "destroy";
    dispatcher->is_abandoned = hung != NULL;
    wake_unlock(&dispatcher->wake);
    return hung;
}

bool dispatcher_free(struct dispatcher *dispatcher)
{
    if (dispatcher == NULL)
        return true;
    const char *hung = wait_for_exit(dispatcher);
    if (hung != NULL) {
        LOG_ERROR("a call into a plugin does not return; the thread is abandoned",
                  LOG_STRING("executor", dispatcher->config.component->id),
                  LOG_STRING("plugin", dispatcher->config.component->plugin_name), LOG_STRING("function", hung));
        return false;
    }
    (void)pthread_join(dispatcher->thread, NULL); /* cannot fail: the thread is joined only here */
    wake_deinit(&dispatcher->wake);
    for (uint32_t i = 0; i < dispatcher->end_count; i++)
        free(dispatcher->ends[i].suspects);
    free(dispatcher->ends);
    for (uint32_t i = 0; i < dispatcher->cancel_count; i++)
        free(dispatcher->cancels[dispatcher->cancel_first + i].found);
    free(dispatcher->cancels);
    for (uint32_t i = 0; i < dispatcher->program_count; i++)
        plugin_params_deinit(&dispatcher->programs[i].options);
    free(dispatcher->programs);
    free(dispatcher);
    return true;
}

enum status dispatcher_add_program(struct dispatcher *dispatcher, const struct program *program, const cJSON *options,
                                   struct error *err)
{
    if (!ARRAY_RESIZE(&dispatcher->programs, dispatcher->program_count + 1))
        return error_no_memory(err);

    struct offered_program offered = {.program = program};
    TRY(program_node_params(program, options, &offered.options, err));
    dispatcher->programs[dispatcher->program_count++] = offered;
    return STATUS_OK;
}

const struct program *dispatcher_program_at(const struct dispatcher *dispatcher, uint32_t index)
{
    return index < dispatcher->program_count ? dispatcher->programs[index].program : NULL;
}

const struct program *dispatcher_find_program(const struct dispatcher *dispatcher, const char *executor)
{
    const struct offered_program *offered = dispatcher_find_offered(dispatcher, executor);
    return offered != NULL ? offered->program : NULL;
}

const struct plugin_component *dispatcher_component(const struct dispatcher *dispatcher)
{
    return dispatcher->config.component;
}

const struct dispatcher_config *dispatcher_config(const struct dispatcher *dispatcher)
{
    return &dispatcher->config;
}

const struct plugin_instance *dispatcher_instance(const struct dispatcher *dispatcher)
{
    return dispatcher->instance;
}

/* --- calls of the loop --- */

bool dispatcher_start(struct dispatcher *dispatcher, struct attempt *attempt)
{
    wake_lock(&dispatcher->wake);
    bool fits = dispatcher->queued < RUN_QUEUE_MAX;
    if (fits) {
        link_attempt(dispatcher, &dispatcher->starts, attempt);
        wake_signal(&dispatcher->wake);
    }
    wake_unlock(&dispatcher->wake);
    return fits;
}

bool dispatcher_hold(struct dispatcher *dispatcher, struct attempt *attempt)
{
    wake_lock(&dispatcher->wake);
    const bool fits = dispatcher->queued < RUN_QUEUE_MAX;
    if (fits)
        link_attempt(dispatcher, &dispatcher->held, attempt);
    wake_unlock(&dispatcher->wake);
    return fits;
}

void dispatcher_start_held(struct dispatcher *dispatcher, struct attempt *attempt)
{
    wake_lock(&dispatcher->wake);
    unlink_attempt(dispatcher, attempt);
    link_attempt(dispatcher, &dispatcher->starts, attempt);
    wake_signal(&dispatcher->wake);
    wake_unlock(&dispatcher->wake);
}

struct attempt *dispatcher_next_held(const struct dispatcher *dispatcher, const struct attempt *after)
{
    return after != NULL ? after->queue_next : dispatcher->held.head;
}

/* The plugin was not asked for a run that survived the restart. */
static void discard_found(struct dispatcher *dispatcher, const struct attempt *attempt)
{
    if (attempt->is_found)
        dispatcher_discard(dispatcher, attempt->found_version, buffer_bytes(&attempt->found));
}

bool dispatcher_take_back(struct dispatcher *dispatcher, struct attempt *attempt)
{
    wake_lock(&dispatcher->wake);
    bool queued = attempt->queue != NULL;
    if (queued)
        unlink_attempt(dispatcher, attempt);
    wake_unlock(&dispatcher->wake);
    if (queued)
        discard_found(dispatcher, attempt);
    return queued;
}

/* Skips direct attempts, because only their owner may take them back. */
static struct attempt *first_of_loop(const struct attempt_queue *queue)
{
    struct attempt *attempt = queue->head;
    while (attempt != NULL && attempt_is_direct(attempt))
        attempt = attempt->queue_next;
    return attempt;
}

struct attempt *dispatcher_take_back_any(struct dispatcher *dispatcher)
{
    wake_lock(&dispatcher->wake);
    struct attempt *attempt = first_of_loop(&dispatcher->starts);
    if (attempt == NULL)
        attempt = first_of_loop(&dispatcher->set_aside);
    if (attempt == NULL)
        attempt = dispatcher->held.head;
    if (attempt != NULL)
        unlink_attempt(dispatcher, attempt);
    wake_unlock(&dispatcher->wake);
    if (attempt != NULL)
        discard_found(dispatcher, attempt);
    return attempt;
}

/* Reserves space for one more cancel. An attempt is cancelled only a few times, which limits their number. */
static bool reserve_cancel(struct dispatcher *dispatcher)
{
    uint32_t used = dispatcher->cancel_first + dispatcher->cancel_count;
    if (used < dispatcher->cancel_capacity)
        return true;
    if (dispatcher->cancel_first > used / 2) { /* moves the rest to the start, because the first ones are done */
        memmove(dispatcher->cancels, dispatcher->cancels + dispatcher->cancel_first,
                dispatcher->cancel_count * sizeof *dispatcher->cancels);
        dispatcher->cancel_first = 0;
        return true;
    }
    return ARRAY_RESERVE(&dispatcher->cancels, &dispatcher->cancel_capacity, used + 1);
}

/* Takes ownership of call->found. */
static void queue_call(struct dispatcher *dispatcher, const struct short_call *call)
{
    wake_lock(&dispatcher->wake);
    bool fits = (call->token != 0 || call->found != NULL) && reserve_cancel(dispatcher);
    if (fits) {
        dispatcher->cancels[dispatcher->cancel_first + dispatcher->cancel_count++] = *call;
        wake_signal(&dispatcher->wake);
    }
    wake_unlock(&dispatcher->wake);
    if (fits)
        return;
    free(call->found);
    LOG_ERROR("out of memory: a call into the executor is not made",
              LOG_STRING("executor", dispatcher->config.component->id), LOG_STRING("function", call_names[call->kind]));
}

static void queue_with_data(struct dispatcher *dispatcher, enum call_kind kind, uint32_t version, struct bytes data)
{
    struct found_run *found = calloc(1, sizeof *found + data.size);
    if (found != NULL)
        *found = (struct found_run){.version = version, .size = data.size};
    if (found != NULL && data.size > 0)
        memcpy(found->data, data.data, data.size);
    queue_call(dispatcher, &(struct short_call){.kind = kind, .found = found});
}

void dispatcher_discard(struct dispatcher *dispatcher, uint32_t version, struct bytes data)
{
    queue_with_data(dispatcher, CALL_DISCARD, version, data);
}

void dispatcher_cancel(struct dispatcher *dispatcher, uint64_t token, enum chronos_cancel_reason reason,
                       int64_t grace_ms)
{
    queue_call(dispatcher,
               &(struct short_call){
                   .kind = CALL_CANCEL, .token = token, .grace_ms = (uint64_t)grace_ms, .reason = (int32_t)reason});
}

void dispatcher_notify_granted(struct dispatcher *dispatcher, uint64_t token)
{
    wake_lock(&dispatcher->wake);
    const bool was_queued = dispatcher->is_grant_queued;
    dispatcher->is_grant_queued = true;
    wake_unlock(&dispatcher->wake);
    if (!was_queued)
        queue_call(dispatcher, &(struct short_call){.kind = CALL_GRANTED, .token = token});
}

void dispatcher_committed(struct dispatcher *dispatcher, uint64_t token)
{
    queue_call(dispatcher, &(struct short_call){.kind = CALL_COMMITTED, .token = token});
}

void dispatcher_detach(struct dispatcher *dispatcher, uint64_t token)
{
    queue_call(dispatcher, &(struct short_call){.kind = CALL_DETACH, .token = token});
}

void dispatcher_release(struct dispatcher *dispatcher, const struct run_handle *handle)
{
    queue_with_data(dispatcher, CALL_RELEASE, handle->version, (struct bytes){handle->data, handle->size});
}

void dispatcher_drain(struct dispatcher *dispatcher, int64_t grace_ms)
{
    wake_lock(&dispatcher->wake);
    dispatcher->drain_wanted = dispatcher->draining = true;
    dispatcher->drain_grace_ms = (uint64_t)grace_ms;
    wake_signal(&dispatcher->wake);
    wake_unlock(&dispatcher->wake);
}

struct dispatcher_look dispatcher_look(struct dispatcher *dispatcher)
{
    uint64_t now = clock_read_monotonic_ns(dispatcher->config.clock);
    wake_lock(&dispatcher->wake);
    uint64_t since = dispatcher->busy_since_ns;
    struct dispatcher_look look = {
        .busy_ns = since == 0    ? 0
                   : now > since ? now - since
                                 : 1,
        .call = dispatcher->call,
        .starting = dispatcher->starting,
        .queued = dispatcher->queued,
        .idle = since == 0 && !has_work(dispatcher),
    };
    wake_unlock(&dispatcher->wake);
    return look;
}

bool dispatcher_failed(struct dispatcher *dispatcher, char message[ERROR_TEXT_SIZE])
{
    wake_lock(&dispatcher->wake);
    bool failed = dispatcher->failed;
    memcpy(message, dispatcher->failed_message, ERROR_TEXT_SIZE);
    wake_unlock(&dispatcher->wake);
    return failed;
}

bool dispatcher_can_abandon(const struct attempt *attempt)
{
    const bool is_isolated = attempt->dispatcher != NULL && attempt->dispatcher->config.component->isolated != NULL;
    return is_isolated && attempt->detaching == NULL;
}

enum abandon_result dispatcher_abandon(struct attempt *attempt, bool at_once)
{
    const struct dispatcher *dispatcher = attempt->dispatcher;
    const enum abandon_result result =
        dispatcher_processes(dispatcher)->abandon(dispatcher->instance->self, attempt->token, at_once);
    attempt->is_abandoned |= result != ABANDON_UNKNOWN;
    return result;
}

bool dispatcher_is_down(struct dispatcher *dispatcher)
{
    wake_lock(&dispatcher->wake);
    bool is_down = dispatcher->is_down;
    wake_unlock(&dispatcher->wake);
    return is_down;
}

bool dispatcher_take_end(struct dispatcher *dispatcher, struct dispatcher_end *ret)
{
    wake_lock(&dispatcher->wake);
    const bool has_ended = dispatcher->end_count > 0;
    if (has_ended)
        *ret = dispatcher->ends[--dispatcher->end_count];
    wake_unlock(&dispatcher->wake);
    return has_ended;
}
