/* Takes the messages and printed lines of the process, on the thread of the remote. The process is not trusted. */
#include "exec/isolation/remote_internal.h"

#include <stdio.h>
#include <string.h>

#include "exec/isolation/process_note.h"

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
        if (remote_call_brings_run(call) && call->code != CHRONOS_OK)
            remote_remove_run(remote, call->run_token);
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
        remote_remove_run(remote, token);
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
static void write_log(const struct remote *remote, enum log_level level, const struct log_field *given)
{
    struct log_field fields[WIRE_LOG_FIELDS_MAX + 1];
    memcpy(fields, given, sizeof fields);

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
    struct log_field fields[WIRE_LOG_FIELDS_MAX + 1] = {0};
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

bool remote_take_frame(void *arg, struct wire_frame *frame)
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
void remote_take_line(void *arg, const char *text)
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
