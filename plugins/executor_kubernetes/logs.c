#include "logs.h"

#include <stdio.h>
#include <string.h>

#include <chronos/host.h>

enum { LOGS_AFTER_CANCEL_MS = 30000, LOGS_SAVE_MS = 5000 };

static void on_data(void *arg, const char *data, size_t size)
{
    struct attempt *attempt = arg;
    const struct chronos_host *host = attempt->site->host;

    if (size > 0) {
        attempt->is_within_line = data[size - 1] != '\n';
        (void)host->ops->output(host, attempt->token, CHRONOS_STREAM_STDOUT | CHRONOS_STREAM_STDERR, data, size);
    }
}

static void write_note(struct attempt *attempt, const char *what, const char *detail)
{
    char line[SENTENCE_SIZE];

    (void)snprintf(line, sizeof(line), "%s[chronos: %.40s%.400s]\n", attempt->is_within_line ? "\n" : "", what, detail);
    on_data(attempt, line, strlen(line));
}

void logs_mark_lost(struct attempt *attempt, const char *why)
{
    attempt->is_output_lost = true;
    write_note(attempt, "log lost: ", why);
}

static void on_gap(void *arg)
{
    logs_mark_lost(arg, "the kubelet rotated the log, so lines may be missing here");
}

static void continue_to_end(struct attempt *attempt);

static void end_save(void *arg)
{
    struct attempt *attempt = arg;
    void (*next)(void *) = attempt->after_log;

    attempt->after_log = NULL;
    next(attempt);
}

void logs_save(struct attempt *attempt, void (*next)(void *))
{
    if (attempt->log == NULL || !pod_log_is_waiting(attempt->log)) {
        next(attempt);
        return;
    }
    attempt->after_log = next;
    attempt->is_log_cut = !attempt->pod.is_log_whole;
    timer_start(attempt->site->client, &attempt->step_timer, LOGS_SAVE_MS, end_save, attempt);
    pod_log_finish(attempt->log);
}

static void on_end(void *arg, const char *lost)
{
    struct attempt *attempt = arg;

    attempt->log = NULL;
    if (lost != NULL) {
        logs_mark_lost(attempt, lost);
    } else if (attempt->is_log_cut) {
        logs_mark_lost(attempt, "the log was not followed, so lines after the pod's deletion are missing");
    }
    if (attempt->after_log != NULL) {
        end_save(attempt);
    } else if (attempt->phase == PHASE_LOGS) {
        continue_to_end(attempt);
    }
}

static void open_log(struct attempt *attempt, const char *container)
{
    const struct pod_log_options options = {.namespace_name = attempt->handle.space,
                                            .pod = attempt->pod_name,
                                            .container = container,
                                            .on_data = on_data,
                                            .on_gap = on_gap,
                                            .on_end = on_end,
                                            .arg = attempt};

    attempt->log = pod_log_start(attempt->site->client, &options);
    if (attempt->log == NULL) {
        logs_mark_lost(attempt, "the node is out of memory");
    }
}

void logs_update(struct attempt *attempt)
{
    if (attempt->log_step == LOG_NOT_BEGUN && attempt->pod.has_log) {
        attempt->log_step = LOG_OF_MAIN;
        open_log(attempt, attempt->manifest.containers->child->valuestring);
    }
    if (attempt->log != NULL && (attempt->pod.is_log_whole || attempt->is_pod_gone)) {
        pod_log_finish(attempt->log);
    }
}

/* The API server ends a stream without an error when it loses the kubelet. */
static void mark_if_node_lost(struct attempt *attempt)
{
    const bool is_node_lost =
        verdict_is(&attempt->verdict, "node_lost") || verdict_is(&attempt->pod.verdict, "node_lost");

    if (is_node_lost && attempt->log_step != LOG_NOT_BEGUN && !attempt->pod.is_log_whole && !attempt->is_output_lost) {
        logs_mark_lost(attempt, "the pod's node is gone");
    }
}

static void continue_to_end(struct attempt *attempt)
{
    const char *failed = attempt->pod.failed_container;

    if (attempt->log == NULL && attempt->log_step != LOG_OF_FAILED && failed[0] != '\0' && !attempt->is_pod_gone) {
        attempt->log_step = LOG_OF_FAILED;
        write_note(attempt, "log of the failed container ", failed);
        open_log(attempt, failed);
    }
    if (attempt->log != NULL) {
        pod_log_finish(attempt->log);
    } else {
        mark_if_node_lost(attempt);
        attempt_complete(attempt);
    }
}

static void on_limit(void *arg)
{
    logs_mark_lost(arg, "the run was ended before the log could be read");
    attempt_complete(arg);
}

void logs_limit(struct attempt *attempt)
{
    timer_start(attempt->site->client, &attempt->limit_timer, LOGS_AFTER_CANCEL_MS, on_limit, attempt);
}

void logs_finish(struct attempt *attempt)
{
    attempt_enter(attempt, PHASE_LOGS);
    attempt_waits(attempt, "", "");
    timer_stop(&attempt->limit_timer);
    if (attempt->is_cancelled) {
        logs_limit(attempt);
    }
    continue_to_end(attempt);
}
