/* Passes calls to the process, and waits for their return. Any thread; each queue has one call at a time. */
#include "exec/isolation/remote_internal.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <chronos/plugin_error.h>

#include "lib/base/clock.h"

enum { FRAME_KEPT_MAX = 64 * 1024 }; /* memory of a frame that stays for the next one */

bool remote_call_brings_run(const struct call *call)
{
    return call->kind == WIRE_START || call->kind == WIRE_ATTACH;
}

/* The process reads a check only between two calls of the other queue, so the time of these does not count. */
int64_t remote_time_left_ms(const struct remote *remote, const struct call *call, enum queue queue)
{
    uint64_t now = clock_read_monotonic_ns(remote->node.clock), since_ns = call->since_ns;
    if (queue == QUEUE_CHECKS && remote->calls[QUEUE_RUNS] != NULL)
        return REMOTE_CALL_MS;
    if (queue == QUEUE_CHECKS && remote->runs_queue_returned_ns > since_ns)
        since_ns = remote->runs_queue_returned_ns;
    return REMOTE_CALL_MS - (int64_t)((now > since_ns ? now - since_ns : 0) / NS_PER_MS);
}

/* The thread of the instance notices the end, and ends the calls. Call it with `wake` held. */
static void kill_late(struct remote *remote, struct call *call)
{
    call->is_late = true;
    if (remote->process.pid != 0)
        (void)kill(remote->process.pid, SIGKILL);
}

static void wait_for_return(struct remote *remote, struct call *call, enum queue queue, bool is_sent)
{
    wake_lock(&remote->wake);
    while (!call->is_over) {
        int64_t left_ms = is_sent ? remote_time_left_ms(remote, call, queue) : 0;
        if (left_ms <= 0 && !call->is_late)
            kill_late(remote, call);
        wake_wait(&remote->wake, call->is_late ? -1 : left_ms);
    }
    wake_unlock(&remote->wake);
}

/* False: the process does not work, and does not get the call. */
static bool begin_call(struct remote *remote, struct call *call, enum queue queue)
{
    wake_lock(&remote->wake);
    bool works = remote->state == REMOTE_WORKS;
    if (works && remote_call_brings_run(call))
        works = remote_add_run(remote, call->run_token);
    call->since_ns = clock_read_monotonic_ns(remote->node.clock);
    if (works)
        remote->calls[queue] = call;
    else
        memcpy(call->message, remote->reason, sizeof call->message);
    wake_unlock(&remote->wake);
    return works;
}

/* SIGHUP can change the level. */
static bool send_level(struct remote *remote)
{
    uint8_t frame[WIRE_HEAD_SIZE + 1];
    enum log_level level = log_lowest();
    if (level == remote->log_level)
        return true;
    wire_head(frame, WIRE_LOG_LEVEL, 1);
    frame[WIRE_HEAD_SIZE] = (uint8_t)level;
    remote->log_level = level;
    return plugin_process_send(remote->process.socket, &(struct buffer){.data = (char *)frame, .size = sizeof frame},
                               REMOTE_CALL_MS);
}

/* The caller holds the queue and has filled its frame. False: the plugin did not get the call. */
static bool make_call(struct remote *remote, struct call *call, enum queue queue)
{
    struct buffer *frame = &remote->queues[queue].frame;
    bool is_complete = wire_end(frame), is_sent = false;
    (void)pthread_mutex_lock(&remote->sending); /* a default mutex that no thread locks twice */
    bool works = is_complete && begin_call(remote, call, queue);
    if (works)
        is_sent = send_level(remote) && plugin_process_send(remote->process.socket, frame, REMOTE_CALL_MS);
    (void)pthread_mutex_unlock(&remote->sending);
    if (works)
        wait_for_return(remote, call, queue, is_sent);
    if (!is_complete)
        (void)snprintf(call->message, sizeof call->message, "its parameters are too large for the plugin's process");
    if (frame->capacity > FRAME_KEPT_MAX || frame->failed != STATUS_OK) {
        buffer_deinit(frame);
        buffer_init(frame, PLUGIN_FRAME_MAX);
    }
    return works;
}

static struct buffer *enter_queue(struct remote *remote, enum queue queue, enum wire_kind kind)
{
    (void)pthread_mutex_lock(&remote->queues[queue].mutex); /* a default mutex that no thread locks twice */
    wire_begin(&remote->queues[queue].frame, kind);
    return &remote->queues[queue].frame;
}

static void leave_queue(struct remote *remote, enum queue queue)
{
    (void)pthread_mutex_unlock(&remote->queues[queue].mutex); /* as above */
}

/* Returns the code. */
static int32_t fill_error(const struct call *call, int32_t code, uint32_t flags, struct chronos_error *err)
{
    size_t size = utf8_cut(call->message, strlen(call->message), sizeof err->msg - 1);
    err->code = code;
    err->sys_errno = call->sys_errno;
    err->flags = flags;
    memcpy(err->msg, call->message, size);
    err->msg[size] = '\0';
    return code;
}

/* A refused start is a matter of the job, so its log line has the limit of the plugin's own lines. */
static void say_refused(const struct remote *remote, const struct call *call)
{
    char text[ERROR_MESSAGE_SIZE + JOB_NAME_MAX + 64];
    int size =
        snprintf(text, sizeof text, "%s() refused the run of job %s: code %d%s%s", wire_function(call->kind), call->job,
                 (int)call->code, call->message[0] != '\0' ? ", " : " without a reason", call->message);
    remote->host->ops->log(remote->host, CHRONOS_LOG_WARN, text, (uint64_t)size);
}

static void put_handle(struct buffer *frame, uint32_t version, const struct chronos_bytes *handle)
{
    put_u32(frame, version);
    put_blob(frame, handle->data, (size_t)handle->size);
}

static int32_t refuse_private_path(struct remote *remote, const struct chronos_run *run, struct chronos_error *err)
{
    (void)pthread_mutex_lock(&remote->confining); /* a default mutex that no thread locks twice */
    const char *option = confinement_find_private_option(remote->confinement, run);
    (void)pthread_mutex_unlock(&remote->confining);
    if (option == NULL)
        return CHRONOS_OK;

    return plugin_error(err, CHRONOS_INVALID, 0,
                        "%.64s: a plugin may not use the keys, settings or data of Chronos; choose another path",
                        option);
}

int32_t remote_attach(struct remote *remote, const struct chronos_run *run, uint32_t version,
                      const struct chronos_bytes *handle, struct chronos_error *err)
{
    const int32_t refusal = handle == NULL ? refuse_private_path(remote, run, err) : CHRONOS_OK;
    if (refusal != CHRONOS_OK)
        return refusal;

    struct call call = {
        .kind = handle != NULL ? WIRE_ATTACH : WIRE_START, .run_token = run->run_token, .job = run->job_name};
    struct buffer *frame = enter_queue(remote, QUEUE_RUNS, call.kind);
    if (handle != NULL)
        put_handle(frame, version, handle);
    wire_put_run(frame, run);
    bool was_made = make_call(remote, &call, QUEUE_RUNS);
    leave_queue(remote, QUEUE_RUNS);
    if (!was_made)
        return fill_error(&call, CHRONOS_SHUTDOWN, CHRONOS_ERROR_RETRYABLE, err);
    if (call.code == CHRONOS_OK)
        return CHRONOS_OK;
    say_refused(remote, &call);
    return fill_error(&call, call.code == CHRONOS_SHUTDOWN ? CHRONOS_INTERNAL : call.code, call.flags, err);
}

void remote_tell(struct remote *remote, enum wire_kind kind, uint64_t run_token)
{
    struct call call = {.kind = kind, .run_token = run_token, .job = ""};
    put_u64(enter_queue(remote, QUEUE_RUNS, kind), run_token);
    (void)make_call(remote, &call, QUEUE_RUNS); /* without a process there is no run either */
    leave_queue(remote, QUEUE_RUNS);
}

void remote_release(struct remote *remote, uint32_t version, const struct chronos_bytes *handle)
{
    struct call call = {.kind = WIRE_RELEASE, .job = ""};
    put_handle(enter_queue(remote, QUEUE_RUNS, WIRE_RELEASE), version, handle);
    (void)make_call(remote, &call, QUEUE_RUNS); /* the plugin cannot rely on this call */
    leave_queue(remote, QUEUE_RUNS);
}

void remote_cancel(struct remote *remote, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    struct call call = {.kind = WIRE_CANCEL, .run_token = run_token, .job = ""};
    struct buffer *frame = enter_queue(remote, QUEUE_RUNS, WIRE_CANCEL);
    put_u64(frame, run_token);
    put_u32(frame, (uint32_t)reason);
    put_u64(frame, grace_ms);
    (void)make_call(remote, &call, QUEUE_RUNS); /* without a process there is no run either */
    leave_queue(remote, QUEUE_RUNS);
}

void remote_drain(struct remote *remote, uint64_t grace_ms)
{
    struct call call = {.kind = WIRE_DRAIN, .job = ""};
    put_u64(enter_queue(remote, QUEUE_RUNS, WIRE_DRAIN), grace_ms);
    (void)make_call(remote, &call, QUEUE_RUNS); /* as for cancel */
    leave_queue(remote, QUEUE_RUNS);
}

void remote_call_destroy(struct remote *remote)
{
    struct call call = {.kind = WIRE_DESTROY, .job = ""};
    (void)enter_queue(remote, QUEUE_RUNS, WIRE_DESTROY);
    (void)make_call(remote, &call, QUEUE_RUNS); /* without a process there is nothing to destroy */
    leave_queue(remote, QUEUE_RUNS);
}

int32_t remote_check_job(struct remote *remote, enum wire_kind kind, const struct chronos_run *run,
                         struct chronos_error *err)
{
    struct call call = {.kind = kind, .job = run->job_name};
    wire_put_run(enter_queue(remote, QUEUE_CHECKS, kind), run);
    bool was_made = make_call(remote, &call, QUEUE_CHECKS);
    leave_queue(remote, QUEUE_CHECKS);
    if (!was_made)
        return fill_error(&call, CHRONOS_BUSY, CHRONOS_ERROR_RETRYABLE, err);
    return call.code == CHRONOS_OK ? CHRONOS_OK : fill_error(&call, call.code, call.flags, err);
}
