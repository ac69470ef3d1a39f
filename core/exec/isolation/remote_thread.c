/* The thread of a remote: it starts the process, serves it until its end, and starts a shared one again. */
#include "exec/isolation/remote_internal.h"

#include <signal.h>
#include <stdio.h>

#include "exec/isolation/isolated.h"
#include "lib/base/clock.h"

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
        int64_t left_ms = remote_time_left_ms(remote, call, QUEUE_RUNS);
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
        (void)wait_for_own_call(remote, watcher, call, state); /* remote_report_end says why it has not returned */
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
        if (continues && !remote->is_stopping && remote_is_spent(remote)) {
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
    remote_report_end(remote, PROCESS_ENDED, 0, pause_ms);
}

static enum status start_process(struct remote *remote, struct plugin_process *ret, struct error *err)
{
    const struct plugin_component *component = remote->node.component;
    struct confinement *confinement = NULL;
    TRY(confinement_new(NULL, component->path, remote->node.params, &confinement, err));
    const struct process_grants grants = {.ruleset = confinement_ruleset(confinement),
                                          .file = isolated_file_fd(component->isolated->file)};
    const enum status status = plugin_process_start(component->id, grants, ret, err);

    (void)pthread_mutex_lock(&remote->confining); /* a default mutex that no thread locks twice */
    confinement_free(remote->confinement);
    remote->confinement = confinement;
    (void)pthread_mutex_unlock(&remote->confining);
    return status;
}

/* Returns after the end of the process. */
static void run_process(struct remote *remote, int64_t pause_ms)
{
    const struct process_watcher watcher = {.frame = remote_take_frame, .line = remote_take_line, .arg = remote};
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
    remote_report_end(remote, state, status, pause_ms);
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

void *remote_thread_main(void *arg)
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
