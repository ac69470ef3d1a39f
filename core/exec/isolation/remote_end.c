/* Finds why a process has ended, and reports that to the log, the sink and the waiting callers. On the thread of the
 * remote. */
#include "exec/isolation/remote_internal.h"

#include <stdio.h>
#include <string.h>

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
        const int32_t code_of_check = call == culprit ? CHRONOS_INVALID : CHRONOS_BUSY;
        call->code = is_check ? code_of_check : CHRONOS_OK;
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
void remote_report_end(struct remote *remote, enum process_state state, int status, int64_t pause_ms)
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
    remote_remove_all_runs(remote);
    end_calls(remote, culprit);
    wake_unlock(&remote->wake);
}
