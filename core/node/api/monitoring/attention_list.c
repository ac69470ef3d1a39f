/* GET /attention: the jobs that need attention. */
#include <stdlib.h>
#include <string.h>

#include "node/api/hosts/copies.h"
#include "node/api/hosts/hosts.h"
#include "node/api/jobs/jobs.h"
#include "node/api/monitoring/left_out.h"
#include "node/api/monitoring/notices.h"
#include "node/api/monitoring/run_warnings.h"
#include "node/api/monitoring/unalerted.h"
#include "node/api/monitoring/unusual.h"
#include "node/api/preflight/preflight.h"
#include "node/api/problems/problems.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/api/runs/approvals.h"
#include "node/index/attention_scan.h"
#include "node/views/deadlines.h"
#include "node/views/notifier_health.h"
#include "node/views/run_history.h"

enum { LIMIT_DEFAULT = 100, PROBLEMS_MAX = 10 };

struct item {
    uint64_t serial;
    struct attention attention;
    size_t begin, end; /* in the text */
};

struct overview {
    uint32_t finished_count; /* of `items` */
    struct attention_scan scan;
    uint32_t counted; /* of the scan's entries, for `runs` */
    struct run_counts runs;
    struct recipient_lookup recipients;
    uint32_t unalerted; /* jobs */
    uint32_t limit, count;
    struct item *items;
    size_t notifiers_begin; /* in the text, behind the items */
};

static void discard(void *data)
{
    struct overview *overview = data;
    attention_scan_deinit(&overview->scan);
    recipient_lookup_end(&overview->recipients);
    free(overview->items);
    free(overview);
}

/* --- reading --- */

/* Those that fail most often first, then those that need attention for longest. */
static int by_urgency(const void *a, const void *b)
{
    const struct item *x = a, *y = b;
    if (x->attention.urgency != y->attention.urgency)
        return x->attention.urgency < y->attention.urgency ? 1 : -1;
    return (x->attention.since_ms > y->attention.since_ms) - (x->attention.since_ms < y->attention.since_ms);
}

/* The scan has found them anyway, so `chronosctl status` needs no second one. */
static enum status append_problems(struct overview *overview, struct state_view *view, struct buffer *out,
                                   struct error *err)
{
    const struct page first = {.limit = overview->limit < PROBLEMS_MAX ? overview->limit : PROBLEMS_MAX};
    buffer_append_string(out, ",\"worst\":");
    return problems_write_page(&overview->scan, &first, view, out, err);
}

static enum status read_attention(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct overview *overview = data;
    const struct attention_scan *scan = &overview->scan;
    enum status status = attention_scan_read(&overview->scan, view, err);
    overview->items = calloc(overview->limit, sizeof *overview->items);
    if (overview->items == NULL)
        return error_no_memory(err);
    for (uint32_t i = 0; i < scan->count && i < overview->limit && status == STATUS_OK; i++) {
        struct item *item = &overview->items[overview->count++];
        item->serial = scan->candidates[i].serial;
        item->begin = out->size;
        status = attention_write(&scan->reader, view, item->serial, &item->attention, out, err);
        item->end = out->size;
    }
    if (status == STATUS_OK)
        qsort(overview->items, overview->count, sizeof overview->items[0], by_urgency);
    overview->notifiers_begin = out->size;
    if (status == STATUS_OK)
        status = notifiers_write_failing(&scan->reader.health, view, out, err);
    if (status == STATUS_OK)
        status = approvals_append(view, &scan->caller.scope, out, err);
    if (status == STATUS_OK)
        status = unusual_append(view, &scan->caller.scope, scan->reader.health.now_ms, out, err);
    if (status == STATUS_OK)
        status = early_warnings_append(view, &scan->reader.health, 0, out, err);
    if (status == STATUS_OK)
        status = run_warnings_append(view, &scan->caller.scope, out, err);
    if (status == STATUS_OK)
        status = left_out_append(view, &scan->caller.scope, out, err);
    if (status == STATUS_OK)
        status = notices_append(view, &scan->caller.scope, scan->reader.health.now_ms, out, err);
    if (status == STATUS_OK)
        status = overlaps_append(view, &scan->caller.scope, scan->reader.health.now_ms, out, err);
    if (status == STATUS_OK)
        status = deadlines_append(view, &scan->caller.scope, scan->reader.health.now_ms, out, err);
    if (status == STATUS_OK)
        status = unalerted_count(scan, &overview->recipients, view, &overview->unalerted, err);
    if (status == STATUS_OK)
        status = append_problems(overview, view, out, err);
    return status == STATUS_OK ? hosts_append_paused(view, &scan->caller.scope, out, err) : status;
}

/* --- writing --- */

static void append_next_run(const struct api *api, uint64_t serial, struct buffer *out)
{
    char text[TIME_TEXT_SIZE];
    int64_t next_ms;
    if (scheduler_job_next(api->config.scheduler, serial, &next_ms)) {
        time_format(next_ms, text);
        buffer_appendf(out, ",\"next_run\":\"%s\"}", text);
    } else {
        buffer_append_string(out, ",\"next_run\":null}");
    }
}

/* The runs of a token for some jobs. False: the slice is over. */
static bool count_runs_of_scope(const struct api *api, struct overview *overview, struct turn_slice slice)
{
    while (overview->counted < overview->scan.entry_count) {
        const uint64_t serial = overview->scan.entries[overview->counted++].serial;
        if (serial == 0)
            continue;
        scheduler_count_runs(api->config.scheduler, serial, &overview->runs);
        if (turn_slice_is_over(slice))
            return false;
    }
    return true;
}

static bool finish_attention(struct api *api, void *data, struct bytes read, struct buffer *out,
                             struct turn_slice slice)
{
    static const char head[] = "{\"attention\":[";
    struct overview *overview = data;
    if (!count_runs_of_scope(api, overview, slice))
        return false;
    if (overview->finished_count == 0)
        buffer_append_string(out, head);
    while (overview->finished_count < overview->count) {
        const struct item *item = &overview->items[overview->finished_count++];
        if (!item->attention.is_needed)
            continue;
        if (out->size > sizeof head)
            buffer_append_char(out, ',');
        buffer_append(out, (const char *)read.data + item->begin, item->end - item->begin);
        append_next_run(api, item->serial, out);
        if (turn_slice_is_over(slice))
            return false;
    }
    buffer_append_string(out, "],\"notifiers\":");
    buffer_append(out, (const char *)read.data + overview->notifiers_begin, read.size - overview->notifiers_begin);
    hosts_append_lost(api, &overview->scan.caller.scope, out);
    hosts_append_paused_agents(api, &overview->scan.caller.scope, out);
    buffer_appendf(out, ",\"counts\":{\"jobs\":%u,\"enabled\":%u,\"running\":%llu,\"attention\":%u",
                   overview->scan.counts.jobs, overview->scan.counts.enabled,
                   (unsigned long long)overview->scan.counts.running, overview->scan.counts.attention);
    if (scope_is_all(&overview->scan.caller.scope))
        scheduler_count_runs(api->config.scheduler, 0, &overview->runs);
    open_runs_append(&overview->runs, out);
    attention_scan_append_health(&overview->scan, out);
    buffer_appendf(out, ",\"problems\":%u", overview->scan.problems.count);
    if (overview->unalerted > 0)
        buffer_appendf(out, ",\"alerts_nobody\":%u", overview->unalerted);
    hosts_append_counts(api, &overview->scan.caller.scope, out);
    copies_append_counts(api, &overview->scan.caller.scope, out);
    buffer_append_string(out, "}}");
    return true;
}

static void handle_attention(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"limit", NULL};
    struct api *api = arg;
    struct error err;
    int64_t limit = LIMIT_DEFAULT;
    (void)match;
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        (void)query_int(request, "limit", 1, PAGE_MAX, &limit, &status, &err);
    struct overview *overview = status == STATUS_OK ? calloc(1, sizeof *overview) : NULL;
    if (status == STATUS_OK &&
        (overview == NULL || !attention_scan_begin(&overview->scan, &api->indexes, &api->caller, false)))
        status = error_no_memory(&err);
    if (status == STATUS_OK) {
        overview->limit = (uint32_t)limit;
        recipient_lookup_begin(&overview->recipients, &api->indexes.recipients);
        scan_start_slices(api, request, read_attention, finish_attention, overview, discard);
        return;
    }
    if (overview != NULL)
        discard(overview);
    answer_error(api, request->token, request->request_id, &err);
}

/* --- GET /jobs/{job}/attention --- */

static enum status read_one(const struct api *api, const struct attention_reader *reader, struct bytes job,
                            struct buffer *out, struct error *err)
{
    struct state_view view;
    struct attention attention;
    struct job_row row;
    struct id id;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = job_lookup(&view, job, &id, err);
    if (status == STATUS_OK)
        status = state_get_job(&view, &id, &row, err);
    uint64_t serial = status == STATUS_OK ? row.serial : 0;
    buffer_append_string(out, "{\"attention\":");
    if (status == STATUS_OK)
        status = attention_write(reader, &view, serial, &attention, out, err);
    if (status == STATUS_OK && attention.is_needed)
        append_next_run(api, serial, out);
    else if (status == STATUS_OK)
        buffer_append_string(out, "null");
    if (status == STATUS_OK)
        status = typical_append(&view, serial, reader->health.now_ms, out, err);
    if (status == STATUS_OK)
        status = early_warnings_append(&view, &reader->health, serial, out, err);
    if (status == STATUS_OK)
        status = run_warnings_append_of_job(&view, reader->health.scope, serial, out, err);
    buffer_append_char(out, '}');
    state_view_end(&view);
    return status;
}

static void handle_job_attention(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    struct buffer body;
    struct error err;
    buffer_init(&body, JOB_TEXT_MAX);
    enum status status = query_check(request, known, &err);
    struct attention_reader reader;
    if (!attention_reader_init(&reader, api->config.registry, api->config.scheduler,
                               cluster_wall_ms(api->config.cluster), &api->caller))
        status = error_no_memory(&err);
    if (status == STATUS_OK)
        status = read_one(api, &reader, match->params[0], &body, &err);
    health_reader_deinit(&reader.health);
    if (status == STATUS_OK) {
        answer_json(api, request->token, 200, &body, NULL);
        return;
    }
    buffer_deinit(&body);
    answer_error(api, request->token, request->request_id, &err);
}

const struct route attention_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/attention", handle_job_attention, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/attention", handle_attention, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
