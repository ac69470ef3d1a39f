#include "exec/isolation/remote.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_error.h>

#include "exec/isolation/confinement.h"
#include "exec/isolation/isolated.h"
#include "exec/isolation/plugin_process.h"
#include "exec/isolation/process_note.h"
#include "lib/base/clock.h"
#include "lib/base/map.h"
#include "lib/base/wake.h"

enum {
    NS_PER_MS = 1000000,
    FRAME_KEPT_MAX = 64 * 1024, /* memory of a frame that stays for the next one */
    CAUSE_SIZE = 256,
};

/* A call into the plugin; lives on the stack of its caller. Under `wake`. */
struct call {
    enum wire_kind kind;
    uint64_t run_token; /* 0: none */
    const char *job;    /* "": none */
    uint64_t since_ns;
    bool is_over, is_late;
    int32_t code, sys_errno;
    uint32_t flags;
    char message[ERROR_MESSAGE_SIZE];
};

/* The process makes calls of both queues at the same time. */
enum queue { QUEUE_RUNS, QUEUE_CHECKS, QUEUE_COUNT };

enum remote_state {
    REMOTE_STARTS, /* create() has not returned */
    REMOTE_WORKS,
    REMOTE_RESTS, /* no process */
};

/* A run that the process has got, and has not completed. */
struct held_run {
    uint64_t token;
    bool is_abandoned;
};

struct remote {
    const struct chronos_host *host;
    struct plugin_host_view node;
    _Atomic uint32_t *extensions;
    pthread_t thread;
    struct plugin_process process; /* of the thread, except for the socket and the id, which callers use */
    struct {
        pthread_mutex_t mutex; /* held during a whole call */
        struct buffer frame;
    } queues[QUEUE_COUNT];
    pthread_mutex_t sending;  /* whoever holds it may use the socket */
    enum log_level log_level; /* that the process knows; under `sending` */
    pthread_mutex_t confining;
    struct confinement *confinement; /* of the process, under `confining`; NULL: none */

    struct wake wake; /* for all fields below */
    enum remote_state state;
    bool has_tried, is_stopping, has_ended;
    bool is_retired;
    bool awaits_run; /* it was started for one run, which it has not got yet */
    bool is_cut_off; /* it is killed because of an abandoned run */
    struct map runs; /* by token. Only the thread removes one, and callers add one only while the process works */
    uint32_t abandoned_count;
    struct call *calls[QUEUE_COUNT]; /* NULL: none is made */
    uint64_t runs_queue_returned_ns;
    /* Facts about the end of the process that arrive before it ends. */
    bool has_note, has_failed;
    enum wire_kind noted_kind; /* 0: a thread of the plugin */
    uint64_t noted_token;
    char failure[CAUSE_SIZE];
    char reason[ERROR_MESSAGE_SIZE]; /* why the last process has ended */
};

/* --- the runs of the process; call these with `wake` held --- */

/* False: out of memory. */
static bool add_run(struct remote *remote, uint64_t token)
{
    if (map_get(&remote->runs, &token, sizeof token) != NULL)
        return true;

    struct held_run *run = calloc(1, sizeof *run);
    if (run == NULL)
        return false;
    run->token = token;
    if (map_put(&remote->runs, &run->token, sizeof run->token, run, NULL) != STATUS_OK) {
        free(run);
        return false;
    }
    remote->awaits_run = false;
    return true;
}

static void remove_run(struct remote *remote, uint64_t token)
{
    struct held_run *run = map_remove(&remote->runs, &token, sizeof token);
    if (run != NULL && run->is_abandoned)
        remote->abandoned_count--;
    free(run);
}

static void remove_all_runs(struct remote *remote)
{
    uint32_t cursor = 0;
    for (const struct held_run *run; (run = map_next(&remote->runs, &cursor)) != NULL;)
        remove_run(remote, run->token);
}

/* Whether the process is retired, and nothing needs it any more. */
static bool is_spent(const struct remote *remote)
{
    const bool has_call = remote->calls[QUEUE_RUNS] != NULL || remote->calls[QUEUE_CHECKS] != NULL;
    const bool has_wanted_run = remote->awaits_run || remote->runs.count > remote->abandoned_count;
    return remote->is_retired && !has_call && !has_wanted_run;
}

/* The thread notices the end, and reports the runs. */
static void cut_off(struct remote *remote)
{
    remote->is_cut_off = true;
    remote->state = REMOTE_RESTS;
    (void)kill(remote->process.pid, SIGKILL);
}

/* --- calls --- */

static bool brings_run(const struct call *call)
{
    return call->kind == WIRE_START || call->kind == WIRE_ATTACH;
}

/* The process reads a check only between two calls of the other queue, so the time of these does not count. */
static int64_t time_left_ms(const struct remote *remote, const struct call *call, enum queue queue)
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
        int64_t left_ms = is_sent ? time_left_ms(remote, call, queue) : 0;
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
    if (works && brings_run(call))
        works = add_run(remote, call->run_token);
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

/* --- messages of the process, on the thread of the instance --- */

static bool take_returned(struct remote *remote, struct reader *body)
{
    enum wire_kind kind = (enum wire_kind)take_u8(body);
    const struct wire_return returned = wire_take_return(body);
    enum queue queue = kind == WIRE_VALIDATE || kind == WIRE_REVIEW ? QUEUE_CHECKS : QUEUE_RUNS;
    if (!reader_done(body))
        return false;
    wake_lock(&remote->wake);
    struct call *call = remote->calls[queue];
    bool is_expected = call != NULL && call->kind == kind;
    if (is_expected) {
        call->code = returned.code;
        call->sys_errno = returned.sys_errno;
        call->flags = returned.flags;
        (void)snprintf(call->message, sizeof call->message, "%s", returned.message);
        call->is_over = true;
        remote->calls[queue] = NULL;
        if (brings_run(call) && call->code != CHRONOS_OK)
            remove_run(remote, call->run_token);
        if (queue == QUEUE_RUNS)
            remote->runs_queue_returned_ns = clock_read_monotonic_ns(remote->node.clock);
        wake_signal_all(&remote->wake);
    }
    wake_unlock(&remote->wake);
    return is_expected;
}

static bool take_complete(struct remote *remote, struct reader *body)
{
    uint64_t token = take_u64(body);
    const struct chronos_result result = wire_take_result(body);
    const int32_t code = reader_done(body) ? remote->host->ops->complete(remote->host, token, &result) : CHRONOS_MISUSE;
    wire_result_deinit(&result);
    if (code == CHRONOS_OK || code == CHRONOS_NOTFOUND) { /* the second: the node has given up the run */
        wake_lock(&remote->wake);
        remove_run(remote, token);
        wake_unlock(&remote->wake);
    }
    return reader_done(body);
}

static bool take_output(struct remote *remote, struct reader *body)
{
    uint64_t token = take_u64(body);
    int32_t stream = (int32_t)take_u32(body);
    if (body->failed)
        return false;
    (void)remote->host->ops->output(remote->host, token, stream, body->at,
                                    (uint64_t)(body->end - body->at)); /* as above; the process counts by itself */
    return true;
}

static bool take_defer(struct remote *remote, struct reader *body)
{
    const struct chronos_defer *table = remote->host->ops->get_extension(remote->host, CHRONOS_DEFER);
    const uint64_t token = take_u64(body);
    const bool waits = take_u8(body) != 0;
    if (!reader_done(body))
        return false;
    if (table != NULL)
        (waits ? table->defer : table->begin)(remote->host, token);
    return true;
}

static bool take_detach_news(struct remote *remote, enum wire_kind kind, struct reader *body)
{
    const struct chronos_detach_host *table = remote->host->ops->get_extension(remote->host, CHRONOS_DETACH);
    const uint64_t token = take_u64(body);
    const char *why = kind == WIRE_WAITS ? wire_need_text(body) : NULL;
    const uint32_t version = why == NULL ? take_u32(body) : 0;
    const struct bytes handle = why == NULL ? take_blob(body) : (struct bytes){NULL, 0};
    if (!reader_done(body) || table == NULL)
        return false;
    if (why != NULL) /* both fail if the node has given up the run */
        (void)table->waits(remote->host, token, why);
    else
        (void)table->commit(remote->host, token, version, &(struct chronos_bytes){handle.data, handle.size});
    return true;
}

/* Masks the secrets of the plugin's runs. */
static void write_log(const struct remote *remote, enum log_level level, struct log_field *fields)
{
    const struct plugin_sink *sink = remote->node.sink;
    char masked[WIRE_LOG_FIELDS_MAX][PLUGIN_LOG_LINE_MAX + 1];
    for (size_t i = 1; sink->clean != NULL && fields[i].key != NULL; i++) {
        if (fields[i].kind != LOG_KIND_STRING || fields[i].as.string == NULL)
            continue;
        (void)snprintf(masked[i], sizeof masked[i], "%s", fields[i].as.string); /* the limit of a plugin's line */
        sink->clean(sink->arg, masked[i], sizeof masked[i]);
        fields[i].as.string = masked[i];
    }
    log_write(level, fields);
}

static bool take_log(const struct remote *remote, struct reader *body)
{
    enum log_level level;
    struct log_field fields[WIRE_LOG_FIELDS_MAX + 1];
    if (!wire_take_log(body, &level, fields))
        return false;
    if (log_enabled(level))
        write_log(remote, level, fields);
    return true;
}

static bool take_failed(struct remote *remote, struct reader *body)
{
    const struct wire_return failure = wire_take_return(body);
    if (!reader_done(body))
        return false;
    char text[sizeof remote->failure];
    (void)snprintf(text, sizeof text, "the plugin cannot continue: %s", failure.message);
    if (remote->node.sink->clean != NULL)
        remote->node.sink->clean(remote->node.sink->arg, text, sizeof text);
    wake_lock(&remote->wake);
    remote->has_failed = true;
    memcpy(remote->failure, text, sizeof text);
    wake_unlock(&remote->wake);
    return true;
}

static bool take_frame(void *arg, struct wire_frame *frame)
{
    struct remote *remote = arg;
    switch (frame->kind) {
    case WIRE_RETURNED:
        return take_returned(remote, &frame->body);
    case WIRE_COMPLETE:
        return take_complete(remote, &frame->body);
    case WIRE_OUTPUT:
        return take_output(remote, &frame->body);
    case WIRE_DEFER:
        return take_defer(remote, &frame->body);
    case WIRE_COMMIT:
    case WIRE_WAITS:
        return take_detach_news(remote, frame->kind, &frame->body);
    case WIRE_LOG:
        return take_log(remote, &frame->body);
    case WIRE_FAILED:
        return take_failed(remote, &frame->body);
    default:
        return false;
    }
}

/* The plugin's output goes to the log with its name, and with the limit for its lines. */
static void take_line(void *arg, const char *text)
{
    struct remote *remote = arg;
    unsigned kind;
    unsigned long long token;
    if (strncmp(text, PROCESS_NOTE, strlen(PROCESS_NOTE)) != 0) {
        remote->host->ops->log(remote->host, CHRONOS_LOG_INFO, text, strlen(text));
        return;
    }
    if (sscanf(text + strlen(PROCESS_NOTE), "%u %llu", &kind, &token) != 2 || kind >= WIRE_REQUESTS_END)
        return;
    wake_lock(&remote->wake);
    remote->has_note = true;
    remote->noted_kind = (enum wire_kind)kind;
    remote->noted_token = token;
    wake_unlock(&remote->wake);
}

/* --- the end of a process --- */

/* The call that has ended the process; NULL: none, or it is not known. */
static const struct call *find_culprit(const struct remote *remote)
{
    if (remote->is_cut_off)
        return NULL;
    for (int queue = 0; queue < QUEUE_COUNT; queue++)
        if (remote->calls[queue] != NULL && remote->calls[queue]->is_late)
            return remote->calls[queue];
    if (remote->has_failed) { /* create() has returned an error, or the plugin has called fail() */
        const struct call *call = remote->calls[QUEUE_RUNS];
        return call != NULL && call->kind == WIRE_CREATE ? call : NULL;
    }
    for (int queue = 0; queue < QUEUE_COUNT; queue++)
        if (remote->calls[queue] != NULL && (!remote->has_note || remote->calls[queue]->kind == remote->noted_kind))
            return remote->calls[queue];
    return NULL;
}

static void write_cause(const struct remote *remote, const struct call *culprit, enum process_state state, int status,
                        char *out, size_t size)
{
    char how[96];
    process_status_write(status, how, sizeof how);
    if (remote->is_cut_off)
        (void)snprintf(out, size, "its process was killed, because a cancelled run in it did not end");
    else if (culprit != NULL && culprit->is_late)
        (void)snprintf(out, size, "it did not return within %d s", REMOTE_CALL_MS / 1000);
    else if (remote->has_failed)
        (void)snprintf(out, size, "%s", remote->failure);
    else if (state == PROCESS_BROKE_PROTOCOL)
        (void)snprintf(out, size, "its process sent an invalid message");
    else if (culprit == NULL)
        (void)snprintf(out, size, "a thread of the plugin ended its process: %s", how);
    else
        (void)snprintf(out, size, "it ended the plugin's process: %s", how);
}

/* All calls in progress return. A run that was being started has ended as lost already. */
static void end_calls(struct remote *remote, const struct call *culprit)
{
    for (int queue = 0; queue < QUEUE_COUNT; queue++) {
        struct call *call = remote->calls[queue];
        if (call == NULL)
            continue;
        bool is_check = queue == QUEUE_CHECKS;
        call->code = !is_check ? CHRONOS_OK : call == culprit ? CHRONOS_INVALID : CHRONOS_BUSY;
        call->flags = is_check && call != culprit ? CHRONOS_ERROR_RETRYABLE : 0;
        memcpy(call->message, remote->reason, sizeof call->message);
        call->is_over = true;
        remote->calls[queue] = NULL;
    }
    wake_signal_all(&remote->wake);
}

/* `pause_ms` -1: it does not start again. */
static void say_ended(const struct remote *remote, const struct plugin_end *end, const char *job, const char *cause,
                      int64_t pause_ms)
{
    const struct plugin_component *component = remote->node.component;
    LOG_ERROR("the process of a plugin has ended", LOG_STRING("plugin", component->plugin_name),
              LOG_STRING("version", component->plugin_version), LOG_STRING("executor", component->id),
              LOG_STRING("function", end->function != NULL ? end->function : "none"), LOG_STRING("job", job),
              LOG_STRING("error", cause),
              pause_ms < 0 ? (struct log_field){.key = NULL} : LOG_MS("starts_again_in", pause_ms));
}

static void write_reason(struct remote *remote, const char *function, const char *job, const char *cause)
{
    char where[JOB_NAME_MAX + 48] = "";
    if (function != NULL)
        (void)snprintf(where, sizeof where, job[0] != '\0' ? ", %s() of job %s" : ", %s()", function, job);
    (void)snprintf(remote->reason, sizeof remote->reason, "plugin %.63s %.32s%s: %.220s",
                   remote->node.component->plugin_name, remote->node.component->plugin_version, where, cause);
}

static void find_job(const struct remote *remote, const struct call *culprit, char out[JOB_NAME_MAX + 1])
{
    const struct plugin_sink *sink = remote->node.sink;
    (void)snprintf(out, JOB_NAME_MAX + 1, "%s", culprit != NULL ? culprit->job : "");
    if (out[0] == '\0' && culprit != NULL && culprit->run_token != 0)
        sink->name_job(sink->arg, culprit->run_token, out, JOB_NAME_MAX + 1);
}

/* The node has asked for the end. */
static bool is_wanted(const struct remote *remote, const struct call *culprit)
{
    return remote->is_stopping && !remote->has_note && (!remote->is_retired || remote->runs.count == 0) &&
           (culprit == NULL || (culprit->kind == WIRE_CREATE && !culprit->is_late));
}

/* The sink first ends the runs, then the calls return, so that no run is without an end. */
static void report_end(struct remote *remote, enum process_state state, int status, int64_t pause_ms)
{
    char cause[CAUSE_SIZE], job[JOB_NAME_MAX + 1];
    wake_lock(&remote->wake);
    const struct call *culprit = find_culprit(remote);
    const struct plugin_end end = {.function = culprit != NULL ? wire_function(culprit->kind) : NULL,
                                   .run_token = culprit != NULL ? culprit->run_token : 0,
                                   .is_fault = !remote->has_failed && !remote->is_cut_off,
                                   .is_shared = !remote->is_retired,
                                   .runs = &remote->runs,
                                   .message = remote->reason};
    bool is_silent = is_wanted(remote, culprit);
    const bool starts_again = !remote->is_stopping && !remote->is_retired;
    find_job(remote, culprit, job);
    write_cause(remote, culprit, state, status, cause, sizeof cause);
    write_reason(remote, end.function, job, cause);
    wake_unlock(&remote->wake);
    if (!is_silent) {
        say_ended(remote, &end, job, cause, starts_again ? pause_ms : -1);
        remote->node.sink->ended(remote->node.sink->arg, &end);
    }
    wake_lock(&remote->wake);
    remote->has_note = remote->has_failed = false;
    remote->has_tried = true;
    remove_all_runs(remote);
    end_calls(remote, culprit);
    wake_unlock(&remote->wake);
}

/* --- the life of a process --- */

static bool send_create(struct remote *remote)
{
    const struct plugin_component *component = remote->node.component;
    const struct wire_instance instance = {
        .file = {.path = component->path, .sha256 = isolated_file_sha256(component->isolated->file)},
        .kind = component->kind,
        .id = component->id,
        .label = remote->node.label,
        .checksum = component->isolated->checksum,
        .process_start = *process_start_get(),
        .log_level = log_lowest(),
    };
    struct buffer frame;
    remote->log_level = instance.log_level; /* no caller uses the socket yet */
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, WIRE_CREATE);
    wire_put_instance(&frame, &instance);
    wire_put_params(&frame, remote->node.params->items, remote->node.params->count);
    bool is_sent = wire_end(&frame) && plugin_process_send(remote->process.socket, &frame, REMOTE_CALL_MS);
    buffer_deinit(&frame);
    return is_sent;
}

static void set_state(struct remote *remote, enum remote_state state)
{
    wake_lock(&remote->wake);
    remote->state = state;
    wake_unlock(&remote->wake);
}

static void begin_own_call(struct remote *remote, struct call *call)
{
    call->since_ns = clock_read_monotonic_ns(remote->node.clock);
    wake_lock(&remote->wake);
    remote->calls[QUEUE_RUNS] = call;
    wake_unlock(&remote->wake);
}

/* Reads messages until a call of this thread has returned. False: it hangs, or the process has ended. */
static bool wait_for_own_call(struct remote *remote, const struct process_watcher *watcher, struct call *call,
                              enum process_state *state)
{
    while (*state == PROCESS_RUNS && !call->is_over) { /* only this thread changes it */
        int64_t left_ms = time_left_ms(remote, call, QUEUE_RUNS);
        call->is_late = left_ms <= 0;
        if (call->is_late)
            return false;
        *state = plugin_process_watch(&remote->process, left_ms, watcher);
    }
    return call->is_over;
}

/* False: create() has failed or hangs, or the process has ended. */
static bool create(struct remote *remote, const struct process_watcher *watcher, struct call *call,
                   enum process_state *ret_state)
{
    begin_own_call(remote, call);
    *ret_state = send_create(remote) ? PROCESS_RUNS : PROCESS_ENDED;
    if (!wait_for_own_call(remote, watcher, call, ret_state))
        return false;

    atomic_fetch_or(remote->extensions, call->flags);
    wake_lock(&remote->wake);
    if (call->code != STATUS_OK) { /* it counts as in progress, so that the report names it */
        remote->calls[QUEUE_RUNS] = call;
        remote->has_failed = true;
        (void)snprintf(remote->failure, sizeof remote->failure, "%.255s", call->message);
    }
    wake_unlock(&remote->wake);
    return call->code == STATUS_OK;
}

/* Calls destroy() in a process that takes no other calls any more. */
static void destroy(struct remote *remote, const struct process_watcher *watcher, struct call *call,
                    enum process_state *state)
{
    uint8_t head[WIRE_HEAD_SIZE];
    wire_head(head, WIRE_DESTROY, 0);
    *call = (struct call){.kind = WIRE_DESTROY, .job = ""};
    begin_own_call(remote, call);

    const struct buffer frame = {.data = (char *)head, .size = sizeof head};
    if (plugin_process_send(remote->process.socket, &frame, REMOTE_CALL_MS))
        (void)wait_for_own_call(remote, watcher, call, state); /* report_end says why it has not returned */
}

/* The sink may make calls at once. */
static void begin_work(struct remote *remote)
{
    wake_lock(&remote->wake);
    const bool is_shared = !remote->is_retired;
    remote->state = REMOTE_WORKS;
    wake_unlock(&remote->wake);
    if (is_shared)
        remote->node.sink->resumed(remote->node.sink->arg);

    wake_lock(&remote->wake);
    remote->has_tried = true;
    wake_signal_all(&remote->wake);
    wake_unlock(&remote->wake);
}

/* Reads messages until the process ends, fails or is spent. True: it is spent, and has no run that destroy() would wait
 * for. */
static bool serve(struct remote *remote, const struct process_watcher *watcher, enum process_state *ret_state)
{
    bool continues = true, is_empty = false;
    while (continues) {
        *ret_state = plugin_process_watch(&remote->process, -1, watcher);
        wake_lock(&remote->wake);
        continues = *ret_state == PROCESS_RUNS && !remote->has_failed;
        if (continues && !remote->is_stopping && is_spent(remote)) {
            continues = false;
            is_empty = remote->runs.count == 0;
            remote->is_stopping = is_empty;
            remote->is_cut_off = !is_empty;
            remote->state = REMOTE_RESTS;
        }
        wake_unlock(&remote->wake);
    }
    return is_empty;
}

/* A caller may use the socket, and wait until it is writable, or may be about to kill the process. */
static int end_process(struct remote *remote, const struct process_watcher *watcher, struct plugin_process *ret)
{
    set_state(remote, REMOTE_RESTS);
    (void)kill(remote->process.pid, SIGKILL);   /* fails only if it has been collected, which happens here */
    (void)pthread_mutex_lock(&remote->sending); /* a default mutex that no thread locks twice */
    wake_lock(&remote->wake);
    *ret = remote->process;
    remote->process.pid = 0;
    remote->process.socket = -1;
    wake_unlock(&remote->wake);
    (void)pthread_mutex_unlock(&remote->sending); /* as above */
    return plugin_process_end(ret, watcher);
}

static void report_no_process(struct remote *remote, const struct error *err, int64_t pause_ms)
{
    wake_lock(&remote->wake);
    remote->has_failed = true;
    (void)snprintf(remote->failure, sizeof remote->failure, "%.255s", err->message);
    wake_unlock(&remote->wake);
    report_end(remote, PROCESS_ENDED, 0, pause_ms);
}

static enum status start_process(struct remote *remote, struct plugin_process *ret, struct error *err)
{
    const struct plugin_component *component = remote->node.component;
    struct confinement *confinement = NULL;
    TRY(confinement_new(NULL, component->path, remote->node.params, &confinement, err));
    const enum status status = plugin_process_start(component->id, confinement_ruleset(confinement), ret, err);

    (void)pthread_mutex_lock(&remote->confining); /* a default mutex that no thread locks twice */
    confinement_free(remote->confinement);
    remote->confinement = confinement;
    (void)pthread_mutex_unlock(&remote->confining);
    return status;
}

/* Returns after the end of the process. */
static void run_process(struct remote *remote, int64_t pause_ms)
{
    const struct process_watcher watcher = {.frame = take_frame, .line = take_line, .arg = remote};
    struct call call = {.kind = WIRE_CREATE, .job = ""};
    struct plugin_process process;
    struct error err;
    enum process_state state = PROCESS_RUNS;
    if (start_process(remote, &process, &err) != STATUS_OK) {
        report_no_process(remote, &err, pause_ms);
        return;
    }
    wake_lock(&remote->wake);
    remote->process = process;
    remote->state = REMOTE_STARTS;
    bool goes_on = !remote->is_stopping; /* later, remote_stop kills the process */
    wake_unlock(&remote->wake);
    if (goes_on && create(remote, &watcher, &call, &state)) {
        begin_work(remote);
        if (serve(remote, &watcher, &state))
            destroy(remote, &watcher, &call, &state);
    }
    int status = end_process(remote, &watcher, &process);
    plugin_process_deinit(&process); /* first, because a run has ended only when its programs have */
    report_end(remote, state, status, pause_ms);
}

/* False: the process does not start again. */
static bool rest(struct remote *remote, int64_t ms)
{
    uint64_t until_ns = clock_read_monotonic_ns(remote->node.clock) + (uint64_t)ms * NS_PER_MS, now;
    wake_lock(&remote->wake);
    remote->is_stopping |= remote->is_retired;
    while (!remote->is_stopping && (now = clock_read_monotonic_ns(remote->node.clock)) < until_ns)
        wake_wait(&remote->wake, (int64_t)((until_ns - now) / NS_PER_MS) + 1);
    bool goes_on = !remote->is_stopping;
    remote->has_ended = !goes_on;
    wake_unlock(&remote->wake);
    return goes_on;
}

static void *live(void *arg)
{
    struct remote *remote = arg;
    int64_t pause_ms = REMOTE_RESTART_MIN_MS;
    (void)pthread_setname_np(pthread_self(), "plugin"); /* a name for debugging tools */
    for (;;) {
        uint64_t began_ns = clock_read_monotonic_ns(remote->node.clock);
        run_process(remote, pause_ms);
        int64_t lived_ms = (int64_t)((clock_read_monotonic_ns(remote->node.clock) - began_ns) / NS_PER_MS);
        if (!rest(remote, pause_ms))
            return NULL;
        pause_ms = lived_ms > REMOTE_RESTART_MAX_MS ? REMOTE_RESTART_MIN_MS : 2 * pause_ms;
        pause_ms = pause_ms < REMOTE_RESTART_MAX_MS ? pause_ms : REMOTE_RESTART_MAX_MS;
    }
}

/* --- retiring --- */

static bool read_flag(struct remote *remote, const bool *flag)
{
    wake_lock(&remote->wake);
    const bool value = *flag;
    wake_unlock(&remote->wake);
    return value;
}

bool remote_is_retired(struct remote *remote)
{
    return read_flag(remote, &remote->is_retired);
}

bool remote_has_ended(struct remote *remote)
{
    return read_flag(remote, &remote->has_ended);
}

bool remote_works(struct remote *remote)
{
    wake_lock(&remote->wake);
    const bool works = remote->state == REMOTE_WORKS;
    wake_unlock(&remote->wake);
    return works;
}

bool remote_has_run(struct remote *remote, uint64_t run_token)
{
    wake_lock(&remote->wake);
    const bool has_run = map_get(&remote->runs, &run_token, sizeof run_token) != NULL;
    wake_unlock(&remote->wake);
    return has_run;
}

/* A shared process that is ending is never retired: the sink counts the executor as down until it works again. */
bool remote_retire_if_outdated(struct remote *remote, const struct chronos_run *run)
{
    (void)pthread_mutex_lock(&remote->confining); /* a default mutex that no thread locks twice */
    const bool is_outdated = confinement_is_outdated(remote->confinement, run);
    (void)pthread_mutex_unlock(&remote->confining);
    if (!is_outdated)
        return false;

    wake_lock(&remote->wake);
    const bool works = remote->state == REMOTE_WORKS;
    remote->is_retired |= works;
    const bool is_idle = works && is_spent(remote) && remote->runs.count == 0;
    wake_unlock(&remote->wake);

    if (works)
        LOG_INFO("new runs get a fresh process of the plugin, so that they can read new files",
                 LOG_STRING("executor", remote->node.component->id));
    if (is_idle) /* otherwise a message wakes the thread */
        remote_stop(remote);
    return works;
}

enum abandon_result remote_abandon(struct remote *remote, uint64_t run_token, bool at_once)
{
    wake_lock(&remote->wake);
    struct held_run *run = map_get(&remote->runs, &run_token, sizeof run_token);
    enum abandon_result result = run != NULL ? ABANDON_KILLS : ABANDON_UNKNOWN;
    if (run != NULL && remote->state == REMOTE_WORKS) {
        remote->abandoned_count += !run->is_abandoned;
        run->is_abandoned = true;
        remote->is_retired = true;
        if (at_once || is_spent(remote))
            cut_off(remote);
        else if (remote->runs.count > remote->abandoned_count) /* otherwise it waits only for the return of a call */
            result = ABANDON_WAITS;
    }
    wake_unlock(&remote->wake);
    return result;
}

/* --- creation and end --- */

static void free_memory(struct remote *remote)
{
    for (int queue = 0; queue < QUEUE_COUNT; queue++) {
        buffer_deinit(&remote->queues[queue].frame);
        (void)pthread_mutex_destroy(&remote->queues[queue].mutex);
    }
    (void)pthread_mutex_destroy(&remote->sending);
    (void)pthread_mutex_destroy(&remote->confining);
    confinement_free(remote->confinement);
    map_deinit(&remote->runs);
    wake_deinit(&remote->wake);
    free(remote);
}

void remote_wait_for_create(struct remote *remote, int64_t ms)
{
    if (read_flag(remote, &remote->has_tried))
        return;

    uint64_t until_ns = clock_read_monotonic_ns(remote->node.clock) + (uint64_t)ms * NS_PER_MS, now;
    wake_lock(&remote->wake);
    while (!remote->has_tried && (now = clock_read_monotonic_ns(remote->node.clock)) < until_ns)
        wake_wait(&remote->wake, (int64_t)((until_ns - now) / NS_PER_MS) + 1);
    wake_unlock(&remote->wake);
}

int remote_new(const struct chronos_host *host, bool is_for_one_run, _Atomic uint32_t *extensions, struct remote **ret)
{
    struct remote *remote = calloc(1, sizeof *remote);
    if (remote == NULL)
        return ENOMEM;

    remote->host = host;
    remote->node = plugin_host_view(host);
    remote->extensions = extensions;
    remote->is_retired = remote->awaits_run = is_for_one_run;
    (void)snprintf(remote->reason, sizeof remote->reason, "plugin %s has not started yet",
                   remote->node.component->plugin_name);
    for (int queue = 0; queue < QUEUE_COUNT; queue++) {
        buffer_init(&remote->queues[queue].frame, PLUGIN_FRAME_MAX);
        (void)pthread_mutex_init(&remote->queues[queue].mutex, NULL); /* needs no resource that could run out */
    }
    (void)pthread_mutex_init(&remote->sending, NULL); /* as above */
    (void)pthread_mutex_init(&remote->confining, NULL);
    map_init(&remote->runs);
    wake_init(&remote->wake);

    const int failed = pthread_create(&remote->thread, NULL, live, remote);
    if (failed != 0)
        free_memory(remote);
    else
        *ret = remote;
    return failed;
}

void remote_stop(struct remote *remote)
{
    struct call call = {.kind = WIRE_DESTROY, .job = ""};
    wake_lock(&remote->wake);
    const bool was_stopping = remote->is_stopping;
    remote->is_stopping = true;
    if (remote->state == REMOTE_STARTS && remote->process.pid != 0)
        (void)kill(remote->process.pid, SIGKILL);
    if (remote->state == REMOTE_WORKS && remote->abandoned_count > 0) /* destroy() would wait for such a run */
        cut_off(remote);
    wake_signal_all(&remote->wake);
    wake_unlock(&remote->wake);
    if (was_stopping)
        return;

    (void)enter_queue(remote, QUEUE_RUNS, WIRE_DESTROY);
    (void)make_call(remote, &call, QUEUE_RUNS); /* without a process there is nothing to destroy */
    leave_queue(remote, QUEUE_RUNS);
}

void remote_free(struct remote *remote)
{
    (void)pthread_join(remote->thread, NULL); /* cannot fail: it is joined only here */
    free_memory(remote);
}
