/* A stream that ends without an error proves little: the API server ends it so when it loses the kubelet, too. So a
 * log is whole only when a further fetch brings nothing new, or when such a stream was the last before the container
 * was removed. */
#include "pod_log.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "inside.h"
#include "log_cursor.h"
#include "text.h"
#include "transfer.h"

enum {
    FOLLOW_SILENCE_MS = 3000,  /* after pod_log_finish(): then a fetch replaces the live stream */
    FETCH_SILENCE_MS = 35000,  /* the API server gives up a kubelet after 30 s */
    SLOW_REFUSAL_MS = 9000,    /* a refusal that took so long is that of a dead node, and is not tried again */
    PROBE_PROMPT_MS = 5000,    /* an API server that answers within this time was not the cause of a failure */
    FETCHES_WITH_NEWS_MAX = 3, /* a container that still writes does not keep its log open */
};

struct pod_log {
    struct client *client;
    struct pod_log_options options;
    char *url;
    struct place place;
    struct log_line *turn; /* in whose active_count it is; NULL: it waits */
    struct log_cursor cursor;
    struct transfer stream;
    struct timer timer; /* the pause, or the silence of the stream */
    struct request *probe;
    int64_t began_ms; /* of the stream or the probe */
    unsigned failures, refusals, fetches_with_news;
    bool is_finishing;
    bool is_streaming, is_following, has_news; /* of the stream */
    bool was_drained;                          /* a stream ended well, and nothing speaks against it since */
    bool was_slow;                             /* the last failure */
    bool is_busy, is_stopped;                  /* a log that a callback stops is freed when that has returned */
    char why[CLIENT_WHY_SIZE];                 /* of the last failure */
};

static void start_stream(void *arg);

static void give_turns(struct client *client, struct log_line *line)
{
    for (struct pod_log *log; line->active_count < line->active_max && (log = line_first(&line->waiting)) != NULL;) {
        line_leave(&log->place);
        log->turn = line;
        line->active_count++;
        timer_start(client, &log->timer, 0, start_stream, log);
    }
}

static void log_free(struct pod_log *log)
{
    transfer_stop(&log->stream);
    timer_stop(&log->timer);
    request_stop(log->probe);
    line_leave(&log->place);
    if (log->turn != NULL) {
        log->turn->active_count--;
        give_turns(log->client, log->turn);
    }
    free(log->url);
    free(log);
}

static void end_log(struct pod_log *log, bool is_lost)
{
    struct pod_log_options options = log->options;
    char why[CLIENT_WHY_SIZE];

    memcpy(why, log->why, sizeof(why));
    log_free(log);
    options.on_end(options.arg, is_lost ? why : NULL);
}

/* False: a callback has stopped the log, and it is freed. */
static bool pass_on(struct pod_log *log, bool has_gap, size_t size)
{
    log->is_busy = true;
    if (has_gap && log->options.on_gap != NULL) {
        log->options.on_gap(log->options.arg);
    }
    if (size > 0 && !log->is_stopped) {
        log->options.on_data(log->options.arg, log->stream.data, size);
    }
    log->is_busy = false;
    if (log->is_stopped) {
        log_free(log);
        return false;
    }
    return true;
}

static void close_stream(struct pod_log *log)
{
    transfer_stop(&log->stream);
    timer_stop(&log->timer);
    log->is_streaming = false;
}

static void start_again(struct pod_log *log, int64_t pause_ms)
{
    close_stream(log);
    timer_start(log->client, &log->timer, pause_ms, start_stream, log);
}

/* ---- Failures after pod_log_finish() ---- */

static void on_probe(void *arg, const struct answer *answer)
{
    struct pod_log *log = arg;
    bool was_away = answer->was_repeated || client_now_ms() - log->began_ms > PROBE_PROMPT_MS;

    log->probe = NULL;
    log->refusals = was_away ? 0 : log->refusals + 1;
    if (!was_away && (log->was_slow || log->refusals >= POD_LOG_TRIES)) {
        end_log(log, true);
    } else {
        start_again(log, client_backoff_ms(log->client, log->refusals + 2));
    }
}

/* The failure may be the kubelet's or the API server's. Another request tells which, and waits for the server. */
static void probe_server(struct pod_log *log)
{
    struct request_options options = {.path = "/version", .is_urgent = true, .on_answer = on_probe, .arg = log};

    close_stream(log);
    log->was_slow = !log->has_news && client_now_ms() - log->began_ms >= SLOW_REFUSAL_MS;
    log->began_ms = client_now_ms();
    log->probe = request_start(log->client, &options);
    if (log->probe == NULL) {
        end_log(log, true);
    }
}

static void on_silence(void *arg)
{
    struct pod_log *log = arg;

    log->was_drained = false;
    if (log->is_following) {
        start_again(log, 0);
    } else {
        (void)text_why(log->why, "the pod's node does not answer");
        probe_server(log);
    }
}

static void expect_data(struct pod_log *log)
{
    if (log->is_finishing) {
        timer_start(log->client, &log->timer, log->is_following ? FOLLOW_SILENCE_MS : FETCH_SILENCE_MS, on_silence,
                    log);
    }
}

/* ---- Streams ---- */

static void follow_again(struct pod_log *log)
{
    start_again(log,
                log->is_finishing ? log->stream.retry_after_ms : transfer_pause_ms(&log->stream, ++log->failures + 1));
}

static void end_good_stream(struct pod_log *log)
{
    log->was_drained = true;
    if (log->is_following) {
        follow_again(log);
    } else if (log->has_news && ++log->fetches_with_news < FETCHES_WITH_NEWS_MAX) {
        start_again(log, 0);
    } else if (pass_on(log, log->cursor.is_seeking, 0)) {
        end_log(log, false);
    }
}

static void end_failed_stream(struct pod_log *log, const char *complaint)
{
    static const char removed[] = "unable to retrieve container logs";
    const struct transfer *stream = &log->stream;
    bool is_final = stream->status >= 400 && stream->status <= 404 && !transfer_met_outage(stream);
    bool is_removed =
        (is_final && stream->status != 403) || (complaint != NULL && strncmp(complaint, removed, strlen(removed)) == 0);

    if (complaint != NULL) {
        (void)text_why(log->why, "the kubelet answers: %s", complaint);
    } else {
        transfer_explain(stream, log->why);
    }
    log->was_drained &= is_removed || stream->status == 429;
    if (log->is_following) {
        follow_again(log);
    } else if (is_final || is_removed) {
        end_log(log, !log->was_drained);
    } else if (stream->status == 429) {
        start_again(log, transfer_pause_ms(stream, ++log->failures));
    } else {
        probe_server(log);
    }
}

/* False: the log is freed. */
static bool take_data(struct pod_log *log)
{
    bool has_gap = false;
    size_t size = log_cursor_read(&log->cursor, log->stream.data, log->stream.size, &has_gap);

    if (size > 0) {
        log->has_news = true;
        log->was_drained = false;
        log->failures = log->refusals = 0;
    }
    if (!pass_on(log, has_gap, size)) {
        return false;
    }
    transfer_consume(&log->stream, log->stream.size);
    expect_data(log);
    return true;
}

static void on_stream(void *arg)
{
    struct pod_log *log = arg;
    const struct transfer *stream = &log->stream;

    if ((transfer_is_good(stream) && !take_data(log)) || !stream->is_over) {
        return;
    }
    bool has_ended_well = transfer_is_good(stream) && stream->is_complete;
    const char *complaint = has_ended_well ? log_cursor_complaint(&log->cursor) : NULL;
    if (has_ended_well && complaint == NULL) {
        end_good_stream(log);
    } else {
        end_failed_stream(log, complaint);
    }
}

static void start_stream(void *arg)
{
    struct pod_log *log = arg;
    time_t since = (time_t)log_cursor_begin(&log->cursor);
    char parameter[64] = "";
    struct tm parts;

    if (since > 0 && gmtime_r(&since, &parts) != NULL) {
        (void)strftime(parameter, sizeof(parameter), "&sinceTime=%Y-%m-%dT%H:%M:%SZ", &parts);
    }
    log->is_streaming = true;
    log->is_following = !log->is_finishing;
    log->has_news = false;
    log->began_ms = client_now_ms();

    char *path = text_new("%s%s%s", log->url, log->is_following ? "&follow=true" : "", parameter);
    struct transfer_options options = {.path = path, .is_stream = true, .on_progress = on_stream, .arg = log};
    transfer_start(log->client, &log->stream, &options);
    free(path);
    expect_data(log);
}

static char *url_new(const struct pod_log_options *options)
{
    char *space = request_escape(options->namespace_name), *pod = request_escape(options->pod);
    char *container = request_escape(options->container), *url = NULL;

    if (space != NULL && pod != NULL && container != NULL) {
        url = text_new("/api/v1/namespaces/%s/pods/%s/log?container=%s&timestamps=true", space, pod, container);
    }
    free(space);
    free(pod);
    free(container);
    return url;
}

struct pod_log *pod_log_start(struct client *client, const struct pod_log_options *options)
{
    char *url = url_new(options);
    struct pod_log *log = url != NULL ? malloc(sizeof(*log)) : NULL;

    if (log == NULL) {
        free(url);
        return NULL;
    }
    *log = (struct pod_log){.client = client, .options = *options, .url = url};
    line_join(&client->followed.waiting, &log->place, log);
    give_turns(client, &client->followed);
    return log;
}

/* A live stream may go on: it still has the rest of a log whose pod is deleted. */
void pod_log_finish(struct pod_log *log)
{
    if (log->is_finishing) {
        return;
    }
    log->is_finishing = true;
    log->failures = 0;
    if (log->turn == NULL) {
        line_join(&log->client->fetched.waiting, &log->place, log);
        give_turns(log->client, &log->client->fetched);
    } else if (log->is_streaming) {
        expect_data(log);
    } else {
        start_again(log, 0);
    }
}

bool pod_log_is_waiting(const struct pod_log *log)
{
    return log->turn == NULL;
}

void pod_log_stop(struct pod_log *log)
{
    if (log != NULL && log->is_busy) {
        log->is_stopped = true;
    } else if (log != NULL) {
        log_free(log);
    }
}
