/* GET /timeline: runs counted by result, and what is due, for each step of time.
 *
 * Two tables of minutes hold the counts for all jobs. The past one follows the changes of the state. The coming one is
 * a forecast, which is made again after a job or a resource has changed. A caller for some jobs gets his own counts,
 * from the history. */
#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/forecast/forecast.h"
#include "node/index/minutes.h"
#include "node/index/timeline.h"
#include "state/jobs/selection.h"
#include "state/tables.h"
#include "state/trials/names.h"

#define MINUTE_MS INT64_C(60000)
#define DAY_MS (INT64_C(24) * 3600 * 1000)
#define SPAN_MS (TIMELINE_DAYS * DAY_MS)
#define DUE_AGAIN_MS (INT64_C(3600) * 1000) /* time zones can change */

enum { KNOWN_JOBS = 1024 };

/* --- one request --- */

struct known_job {
    uint64_t serial;
    bool is_in_scope;
};

struct timeline_query {
    int64_t from_ms, until_ms, step_ms, now_ms;
    struct scope scope;
    struct zone_loader zones;
    bool reads_past, reads_due;
    int64_t due_until_ms;
    struct timeline
        *recording; /* it keeps what ends in the meantime, until the query is discarded; NULL: it does not */
    uint64_t generation, edits;
    struct minutes *past, *due; /* read here; NULL: those of the node are used */
    struct minutes *open;       /* runs that have not ended */
    uint64_t index;             /* of the state that was read */
    struct state_view *view;
    struct known_job known[KNOWN_JOBS];
    struct error *err;
};

static void end_reading(struct timeline *timeline)
{
    if (--timeline->reading > 0)
        return;
    free(timeline->ended);
    timeline->ended = NULL;
    timeline->ended_count = timeline->ended_capacity = 0;
    timeline->is_ended_lost = false;
}

static void discard(void *data)
{
    struct timeline_query *query = data;
    if (query->recording != NULL)
        end_reading(query->recording);
    minutes_free(query->past);
    minutes_free(query->due);
    minutes_free(query->open);
    free(query);
}

static bool is_in_scope(struct timeline_query *query, uint64_t serial)
{
    struct known_job *known = &query->known[serial % KNOWN_JOBS];
    if (scope_sees_all(&query->scope))
        return true;
    if (known->serial != serial)
        *known = (struct known_job){serial, scope_has_job(query->view, serial, &query->scope)};
    return known->is_in_scope;
}

static enum status read_ended(struct timeline_query *query, const struct id *first)
{
    struct rows rows = rows_from(query->view, KEY(&executions_table), KEY(&executions_table, first), query->err);
    struct execution_row row;
    enum minute_count what;
    while (rows_next(&rows, &row))
        if (row.trigger != TRIGGER_NOTIFICATION && timeline_count_of(row.status, &what) &&
            !text_names_trial(document_member_text(row.json, "job_name")) && is_in_scope(query, row.serial))
            minutes_add(query->past, row.scheduled_ms, what, 1);
    return rows_end(&rows, STATUS_OK);
}

static enum status read_ranges(struct timeline_query *query)
{
    struct rows rows = rows_of(query->view, KEY(&ranges_table), query->err);
    struct dropped_range range;
    while (rows_next(&rows, &range))
        if (timeline_is_missed(range.reason) && is_in_scope(query, range.serial))
            minutes_spread(query->past, range.first_ms, range.last_ms, MINUTE_MISSED,
                           range.count < UINT32_MAX ? (uint32_t)range.count : UINT32_MAX);
    return rows_end(&rows, STATUS_OK);
}

static enum status read_open(struct timeline_query *query)
{
    struct open_run open;
    struct rows rows = rows_of(query->view, KEY(&open_table), query->err);
    while (rows_next_borrowed(&rows, &open))
        if (open.trigger != TRIGGER_NOTIFICATION && !job_name_is_trial(open.job_name) &&
            is_in_scope(query, open.serial))
            minutes_add(query->open, open.scheduled_ms, open.phase == PHASE_RUNNING ? MINUTE_RUNNING : MINUTE_DUE, 1);
    return rows_end(&rows, STATUS_OK);
}

/* The smallest id of a run that was created then. */
static struct id first_id(int64_t at_ms)
{
    struct id id = {{0}};
    for (int i = 0; i < 6; i++)
        id.bytes[i] = (uint8_t)((uint64_t)at_ms >> (40 - 8 * i));
    return id;
}

static enum status read_past(struct timeline_query *query)
{
    const struct id first = first_id(query->now_ms - SPAN_MS);
    enum status status = read_ended(query, &first);
    if (status != STATUS_OK)
        return status;
    return read_ranges(query);
}

static enum status read_due(struct timeline_query *query)
{
    const struct forecast_query asked = {.asker = {query->now_ms, query->zones, &query->scope},
                                         .from_ms = query->now_ms - query->now_ms % FORECAST_STEP_MS_MAX,
                                         .until_ms = query->due_until_ms,
                                         .step_ms = MINUTE_MS,
                                         .counts_due_times = true};
    struct forecast *forecast;
    const enum status status = forecast_make(query->view, &asked, &forecast, query->err);
    if (status != STATUS_OK)
        return status;
    for (int64_t at_ms = asked.from_ms; at_ms < asked.until_ms; at_ms += MINUTE_MS)
        minutes_add(query->due, at_ms, MINUTE_DUE, (uint32_t)forecast_due_in_step(forecast, at_ms));
    forecast_free(forecast);
    return STATUS_OK;
}

static enum status read_timeline(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct timeline_query *query = data;
    query->err = err;
    query->index = view->applied.index;
    query->open = minutes_new();
    query->past = query->reads_past ? minutes_new() : NULL;
    query->due = query->reads_due ? minutes_new() : NULL;
    (void)out; /* finish_timeline writes the answer */
    if (query->open == NULL || (query->reads_past && query->past == NULL) || (query->reads_due && query->due == NULL))
        return error_no_memory(err);
    query->view = view;
    enum status status = read_open(query);
    if (status == STATUS_OK && query->reads_past)
        status = read_past(query);
    if (status == STATUS_OK && query->reads_due)
        status = read_due(query);
    return status;
}

/* --- the answer --- */

/* Gives the node what was read for all jobs, with what has ended in the meantime. */
static void install(struct timeline *timeline, struct timeline_query *query)
{
    bool is_mine = scope_sees_all(&query->scope) && query->generation == timeline->generation;
    if (is_mine && query->reads_past && !timeline->is_ended_lost && timeline->past == NULL) {
        for (uint32_t i = 0; i < timeline->ended_count; i++) {
            const struct ended *ended = &timeline->ended[i];
            if (ended->index > query->index)
                minutes_spread(query->past, ended->due_time_ms, ended->last_ms, ended->what, ended->count);
        }
        timeline->past = query->past;
        timeline->past_index = query->index;
        query->past = NULL;
    }
    if (is_mine && query->reads_due) {
        minutes_free(timeline->due);
        timeline->due = query->due;
        timeline->due_from_ms = query->now_ms;
        timeline->due_until_ms = query->due_until_ms;
        timeline->due_edits = query->edits;
        query->due = NULL;
    }
}

static void write_bucket(struct json_writer *w, const struct minutes *past, const struct minutes *due,
                         const struct timeline_query *query, int64_t at_ms)
{
    const int64_t end_ms = at_ms + query->step_ms, from_ms = at_ms > query->now_ms ? at_ms : query->now_ms;
    int64_t coming = from_ms < end_ms ? minutes_sum(due, from_ms, end_ms, MINUTE_DUE) : 0;
    json_object_begin(w);
    json_member_time(w, "start", at_ms);
    json_member_int(w, "success", minutes_sum(past, at_ms, end_ms, MINUTE_SUCCESS));
    json_member_int(w, "running", minutes_sum(query->open, at_ms, end_ms, MINUTE_RUNNING));
    json_member_int(w, "failed", minutes_sum(past, at_ms, end_ms, MINUTE_FAILED));
    json_member_int(w, "missed", minutes_sum(past, at_ms, end_ms, MINUTE_MISSED));
    json_member_int(w, "due", coming + minutes_sum(query->open, at_ms, end_ms, MINUTE_DUE));
    json_object_end(w);
}

static void finish_timeline(struct api *api, void *data, struct bytes read, struct buffer *out)
{
    struct timeline_query *query = data;
    struct timeline *timeline = &api->indexes.timeline;
    struct json_writer w = json_writer_on(out);
    (void)read;
    install(timeline, query);
    const struct minutes *past = query->past != NULL ? query->past : timeline->past;
    const struct minutes *due = query->due != NULL ? query->due : timeline->due;
    json_object_begin(&w);
    json_member_time(&w, "from", query->from_ms);
    json_member_time(&w, "until", query->until_ms);
    json_member_int(&w, "step_ms", query->step_ms);
    json_key(&w, "buckets");
    json_array_begin(&w);
    for (int64_t at_ms = query->from_ms; at_ms < query->until_ms; at_ms += query->step_ms)
        write_bucket(&w, past, due, query, at_ms);
    json_array_end(&w);
    json_object_end(&w);
}

/* --- the request --- */

static enum status read_span(const struct http_request *request, struct timeline_query *ret, struct error *err)
{
    int64_t step_ms = 0;
    enum status status = STATUS_OK;
    bool has_from = query_time(request, "from", &ret->from_ms, &status, err);
    bool has_until = status == STATUS_OK && query_time(request, "until", &ret->until_ms, &status, err);
    bool has_step = status == STATUS_OK && query_int(request, "step_ms", MINUTE_MS, DAY_MS, &step_ms, &status, err);
    if (status != STATUS_OK)
        return status;
    if (!has_from || !has_until || !has_step)
        return error_set(err, STATUS_MALFORMED, "send from, until and step_ms");
    if (step_ms % MINUTE_MS != 0)
        return error_set(err, STATUS_MALFORMED, "step_ms is a multiple of 60000, a minute");
    if (ret->from_ms < ret->now_ms - SPAN_MS || ret->until_ms > ret->now_ms + SPAN_MS || ret->until_ms <= ret->from_ms)
        return error_set(err, STATUS_MALFORMED,
                         "until must be after from, and both within %d days of the server's time", TIMELINE_DAYS);
    if (ret->until_ms - ret->from_ms > TIMELINE_BUCKETS_MAX * step_ms)
        return error_set(err, STATUS_MALFORMED, "this would be more than %d steps; choose a longer step_ms",
                         TIMELINE_BUCKETS_MAX);
    ret->from_ms -= ret->from_ms % MINUTE_MS;
    ret->step_ms = step_ms;
    return STATUS_OK;
}

static uint64_t count_edits(const struct api *api)
{
    return api->indexes.jobs.edits + api->indexes.timeline.resource_edits;
}

static bool is_due_current(const struct api *api, const struct timeline_query *query)
{
    const struct timeline *timeline = &api->indexes.timeline;
    return timeline->due != NULL && timeline->due_edits == count_edits(api) &&
           timeline->due_until_ms >= query->until_ms && query->now_ms >= timeline->due_from_ms &&
           query->now_ms - timeline->due_from_ms < DUE_AGAIN_MS;
}

static void choose_work(struct api *api, struct timeline_query *query)
{
    const bool is_all = scope_sees_all(&query->scope);
    query->reads_past = !is_all || api->indexes.timeline.past == NULL;
    query->reads_due = query->until_ms > query->now_ms && (!is_all || !is_due_current(api, query));
    query->due_until_ms = query->until_ms > query->now_ms + DAY_MS ? query->until_ms : query->now_ms + DAY_MS;
    query->generation = api->indexes.timeline.generation;
    query->edits = count_edits(api);
    if (!is_all || !query->reads_past)
        return;
    query->recording = &api->indexes.timeline;
    api->indexes.timeline.reading++;
}

static void handle_timeline(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"from", "until", "step_ms", NULL};
    struct api *api = arg;
    struct error err;
    struct timeline_query *query = calloc(1, sizeof *query);
    (void)match;
    enum status status = query != NULL ? query_check(request, known, &err) : error_no_memory(&err);
    if (status == STATUS_OK) {
        query->now_ms = cluster_wall_ms(api->config.cluster);
        status = read_span(request, query, &err);
    }
    if (status != STATUS_OK) {
        free(query);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    query->scope = api->caller.scope;
    query->zones = scheduler_zone_loader(api->config.scheduler);
    choose_work(api, query);
    scan_start_finish(api, request, read_timeline, finish_timeline, query, discard);
}

const struct route timeline_routes[] = {
    {METHOD_GET, "/api/v1/timeline", handle_timeline, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
