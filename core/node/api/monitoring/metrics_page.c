/* GET /metrics. A page with many jobs is written piece by piece, one in each turn of the event loop, so that runs start
 * on time. */
#include <stdlib.h>

#include "node/api/monitoring/metrics.h"
#include "node/api/request/answer.h"
#include "node/api/request/operation.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/index/attention_scan.h"
#include "node/views/deadlines.h"
#include "node/views/notifier_health.h"

static const char text_format[] = "text/plain; version=0.0.4; charset=utf-8";

struct metrics_page {
    struct api *api;
    struct http_token token;
    struct job_metrics_place at;
    const char *route; /* for turn_switch */
    uv_idle_t idle;    /* runs while the client takes what is sent */
};

static void on_idle_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void on_closed(void *arg)
{
    struct metrics_page *page = arg;
    uv_close((uv_handle_t *)&page->idle, on_idle_closed);
}

static void send_piece(uv_idle_t *idle)
{
    struct metrics_page *page = idle->data;
    struct http_server *server = page->api->server;
    struct buffer piece;
    if (server == NULL || http_stream_unsent(server, page->token) > 0) {
        (void)uv_idle_stop(idle); /* always 0 */
        return;
    }
    buffer_init(&piece, 2 * METRICS_PIECE_MAX);
    const char *before = turn_switch(page->route);
    bool is_last = metrics_write(page->api, &page->at, &piece);
    turn_switch(before);
    if (piece.failed == STATUS_OK)
        http_stream_send(server, page->token, buffer_bytes(&piece));
    else
        http_stream_cut(server, page->token);
    buffer_deinit(&piece);
    if (!is_last)
        return;
    (void)uv_idle_stop(idle);                 /* always 0 */
    if (http_stream_end(server, page->token)) /* otherwise on_closed follows */
        on_closed(page);
}

static void on_drained(void *arg)
{
    struct metrics_page *page = arg;
    (void)uv_idle_start(&page->idle, send_piece); /* fails only without a callback */
}

static void begin(struct api *api, const struct operation *operation, struct job_metrics_place at,
                  struct bytes first_piece)
{
    struct metrics_page *page = calloc(1, sizeof *page);
    const struct http_response head = {.status = 200, .content_type = text_format};
    const struct http_stream stream = {.drained = on_drained,
                                       .closed = on_closed,
                                       .arg = page,
                                       .unsent_max = 2 * METRICS_PIECE_MAX,
                                       .is_cut_by_drain = true};
    if (page == NULL) {
        answer_problem(api, operation->token, operation->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    *page = (struct metrics_page){.api = api, .token = operation->token, .at = at, .route = operation->work};
    (void)uv_idle_init(api->config.loop, &page->idle); /* always 0 */
    page->idle.data = page;
    if (!http_stream_begin(api->server, operation->token, &head, &stream)) {
        on_closed(page);
        return;
    }
    http_stream_send(api->server, operation->token, first_piece);
    on_drained(page);
}

/* --- health, which is read on the thread pool first --- */

struct health_metrics {
    struct attention_scan scan;
    struct buffer text;
};

static void discard(void *data)
{
    struct health_metrics *metrics = data;
    attention_scan_deinit(&metrics->scan);
    buffer_deinit(&metrics->text);
    free(metrics);
}

static void write_notifier(void *arg, const char *name, const struct job_health *health)
{
    buffer_appendf(arg, "chronos_notifier_failing{notifier=\"%s\"} %d\n", name, health_needs_attention(health->state));
}

static enum status write_deadlines(const struct attention_scan *scan, struct state_view *view, struct buffer *out,
                                   struct error *err)
{
    struct deadline_reader reader;
    struct deadline_alarms alarms;
    deadline_reader_init(&reader, view, &scan->caller.scope, scan->reader.health.now_ms, err);
    const enum status status = deadline_alarms_read(&reader, &alarms);
    metrics_head(out, "chronos_deadlines", "gauge", "Jobs whose deadline is at risk or was missed.");
    buffer_appendf(out, "chronos_deadlines{state=\"at_risk\"} %u\nchronos_deadlines{state=\"missed\"} %u\n",
                   alarms.at_risk, alarms.missed);
    return status;
}

static enum status read_health(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct health_metrics *metrics = data;
    struct buffer *out = &metrics->text;
    (void)unused;
    enum status status = attention_scan_read(&metrics->scan, view, err);
    if (status != STATUS_OK || (status = write_deadlines(&metrics->scan, view, out, err)) != STATUS_OK)
        return status;
    metrics_head(out, "chronos_problems", "gauge", "Open problems of this kind.");
    for (int kind = 0; kind < SHOWN_KIND_COUNT; kind++)
        buffer_appendf(out, "chronos_problems{kind=\"%s\"} %u\n", shown_kind_name(kind),
                       metrics->scan.problems.count_by_kind[kind]);
    metrics_head(out, "chronos_jobs_by_health", "gauge", "Jobs with this health.");
    for (int state = 0; state < HEALTH_COUNT; state++)
        buffer_appendf(out, "chronos_jobs_by_health{health=\"%s\"} %u\n", health_name((enum health_state)state),
                       metrics->scan.counts.health[state]);
    metrics_head(out, "chronos_notifier_failing", "gauge", "1 while the notifier can't deliver.");
    return notifiers_walk_health(view, write_notifier, out, err);
}

/* If the pool is overloaded, the page lacks only these metrics: the others are needed most then. */
static void on_health(struct operation *operation, enum status status, const struct error *err)
{
    struct api *api = operation->api;
    struct health_metrics *metrics = operation->data;
    struct job_metrics_place at = {.family = 0};
    (void)status;
    (void)err;
    if (metrics_write(api, &at, &metrics->text))
        answer_bytes(api, operation->token, 200, text_format, &metrics->text, NULL);
    else
        begin(api, operation, at, buffer_bytes(&metrics->text));
    operation_end(operation);
}

static void handle_metrics(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    (void)match;
    if (!api->config.config->metrics.enabled) {
        answer_problem(api, request->token, request->request_id, STATUS_NOT_FOUND,
                       "metrics are disabled (metrics.enabled)", NULL);
        return;
    }
    struct health_metrics *metrics = calloc(1, sizeof *metrics);
    if (metrics == NULL || !attention_scan_begin(&metrics->scan, &api->indexes, &api->caller, false)) {
        if (metrics != NULL)
            discard(metrics);
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    buffer_init(&metrics->text, 2 * METRICS_PIECE_MAX);
    struct operation *operation = operation_begin(api, request, NULL, metrics, discard);
    if (operation != NULL)
        scan_for(operation, read_health, on_health);
}

const struct route metrics_routes[] = {
    {METHOD_GET, "/metrics", handle_metrics, ROLE_VIEWER | ROUTE_CLUSTER | ROUTE_OF_NODE | ROUTE_METRICS, NULL},
    {.pattern = NULL},
};
