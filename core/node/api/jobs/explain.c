/* GET /jobs/{job}/explain. The answer comes from what the state has recorded: runs and dropped ranges. Only where there
 * is neither, the versions of the job say why it was not due. */
#include "node/api/jobs/explain.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "lib/base/clock.h"
#include "node/views/explain_verdict.h"
#include "lib/schedule/local_time.h"
#include "node/views/host_runs.h"
#include "node/views/private_params.h"
#include "lib/base/messages/cause.h"
#include "state/rounds/zone.h"

enum { KEY_SIZE = 32 };
#define MINUTE_MS INT64_C(60000)
#define SECOND_MS INT64_C(1000)

/* The requested times, [from, until). */
struct window {
    int64_t from_ms, until_ms;
};

struct explaining {
    struct explain_context context;
    struct window window;
    struct found_runs runs;  /* of the window */
    struct found_runs above; /* times in it at which a job above this one ran or was due */
    uint32_t budget;
    struct json_writer w;
};

/* --- the requested time --- */

static bool has_offset(const char *text)
{
    const char *clock = text + 10; /* behind the date, whose "-" is none */
    return strpbrk(clock, "Zz+-") != NULL;
}

/* Both forms as RFC 3339, which time_parse reads: seconds and "Z" are added where they are missing. */
static enum status parse_at(const char *text, bool *ret_is_local, int64_t *ret_ms, int64_t *ret_length_ms,
                            struct error *err)
{
    static const char form[] = "at is a time such as 2027-01-01T09:00, in the time zone of the job, or "
                               "2027-01-01T09:00:00+01:00 (a + is written %2B)";
    char whole[EXPLAIN_AT_SIZE + 8];
    size_t size = strlen(text);
    const size_t minutes = sizeof "2027-01-01T09:00" - 1;
    if (size < minutes)
        return error_set(err, STATUS_MALFORMED, "%s", form);
    bool has_seconds = text[minutes] == ':';
    *ret_is_local = !has_offset(text);
    (void)snprintf(whole, sizeof whole, "%.*s%s%s%s", (int)minutes, text, has_seconds ? "" : ":00", text + minutes,
                   *ret_is_local ? "Z" : "");
    if (time_parse(whole, strlen(whole), ret_ms, err) != STATUS_OK)
        return error_set(err, STATUS_MALFORMED, "%s", form);
    *ret_length_ms = !has_seconds ? MINUTE_MS : strchr(text, '.') == NULL ? SECOND_MS : 1;
    return STATUS_OK;
}

/* --- one answer --- */

static void write_time(struct explaining *e, const char *key, bool is_there, int64_t ms)
{
    char local_key[KEY_SIZE], local[TIME_TEXT_SIZE];
    int64_t second = ms / 1000 - (ms % 1000 < 0);
    (void)snprintf(local_key, sizeof local_key, "%s_local", key);
    json_key(&e->w, key);
    if (is_there)
        json_time(&e->w, ms);
    else
        json_null(&e->w);
    time_format_local(ms, zone_offset(e->context.zone, second), local);
    json_member_string(&e->w, local_key, is_there ? local : NULL);
}

static void write_runs(struct explaining *e, int64_t due_time_ms, const struct found_run *best, uint32_t count)
{
    char text[ID_TEXT_SIZE];
    if (best != NULL)
        id_format(EXECUTION_ID_PREFIX, &best->execution, text);
    json_member_string(&e->w, "execution", best != NULL ? text : NULL);
    if (count < 2)
        return;
    json_key(&e->w, "executions");
    json_array_begin(&e->w);
    for (uint32_t i = 0; i < e->runs.count; i++) {
        if (e->runs.items[i].scheduled_ms != due_time_ms)
            continue;
        id_format(EXECUTION_ID_PREFIX, &e->runs.items[i].execution, text);
        json_string(&e->w, text);
    }
    json_array_end(&e->w);
}

static void write_verdict(struct explaining *e, const struct verdict *verdict)
{
    const struct timetable *timetable = &e->context.timetable;
    if (verdict->detail.size > 0)
        private_params_cut_text((struct param_reader){timetable->view, e->context.scope, timetable->job.serial},
                                verdict->detail.data);
    json_member_string(&e->w, "result", explain_result_name(verdict->result));
    json_member_string(&e->w, "reason", verdict->reason);
    json_member_string(&e->w, "detail", verdict->detail.data);
}

/* `after_ms`: the last instant that the answer is about. */
static void write_neighbours(struct explaining *e, int64_t at_ms, int64_t after_ms)
{
    int64_t before_ms = 0, next_ms = 0;
    bool has_before = timetable_before(&e->context.timetable, at_ms, &before_ms);
    bool has_after = timetable_after(&e->context.timetable, after_ms, &next_ms);
    write_time(e, "before", has_before, before_ms);
    write_time(e, "after", has_after, next_ms);
}

static enum status explain_time(struct explaining *e, int64_t at_ms, struct verdict *verdict)
{
    int64_t due_time_ms;
    bool is_step = false;
    if (timetable_after(&e->context.timetable, at_ms - 1, &due_time_ms) && due_time_ms == at_ms)
        return explain_due_time(&e->context, at_ms, verdict);
    e->budget = EXPLAIN_JOBS_MAX;
    enum status status = explain_step(&e->context, at_ms, verdict, &is_step);
    if (status == STATUS_OK && !is_step)
        explain_no_due_time(&e->context, at_ms, verdict);
    return status;
}

/* A replay of failed hosts says nothing about the others. So the best run for a host is one in which that host
 * succeeded, or else the newest in which it has a result. `whole` stays if there is none. */
static const struct found_run *best_for_host(struct explaining *e, int64_t at_ms, const struct found_run *whole)
{
    const struct found_run *best = NULL;
    struct host_run own;
    struct error ignored; /* explain_run reads the row again, and reports */
    for (uint32_t i = 0; i < e->runs.count; i++) {
        const struct found_run *run = &e->runs.items[i];
        if (run->scheduled_ms != at_ms ||
            host_run_find(e->context.timetable.view, &run->execution, e->context.host, &own, &ignored) != STATUS_OK)
            continue;
        if (host_run_status(&own) == RUN_SUCCESS)
            return run;
        best = best != NULL ? best : run;
    }
    return best != NULL ? best : whole;
}

/* What the reason of a run on hosts leaves open. */
static void say_of_hosts(struct explaining *e, const struct found_run *run, struct verdict *verdict)
{
    struct rollout_row rollout;
    struct error ignored; /* a run on nodes has no rollout */
    if (state_get_rollout(e->context.timetable.view, &run->execution, &rollout, &ignored) != STATUS_OK)
        return;
    const bool is_paused = rollout.is_held && reason_parse(verdict->reason) != REASON_EXCLUDED_HOURS;
    if (is_paused && !rollout.has_ended && (e->context.host == NULL || verdict->result == EXPLAIN_WAITING))
        verdict_say(verdict, "A pause of the job holds the further hosts until it ends.");
    if (reason_parse(verdict->reason) == REASON_NO_HOST && rollout.is_all &&
        e->context.timetable.spec.rules.hosts_for.size > 0)
        verdict_say(verdict, "Only hosts that are for the scope in placement.for match.");
    if (reason_parse(verdict->reason) == REASON_NO_HOST && e->context.timetable.spec.rules.cron_entry.size > 0)
        verdict_say(verdict, "The job runs only where its line is adopted; see `chronosctl job hosts`.");
    if (!e->context.timetable.spec.enabled)
        verdict_say(verdict, "The job is disabled now.");
}

/* `is_due_time`: the job, or one above it, was due at that instant or has a run for it. */
static enum status answer_at(struct explaining *e, int64_t at_ms, bool is_due_time)
{
    struct verdict verdict = {.result = EXPLAIN_UNKNOWN};
    uint32_t count;
    const struct found_run *run = found_runs_best(&e->runs, at_ms, &count);
    enum status status = STATUS_OK;
    buffer_init(&verdict.detail, EXPLAIN_DETAIL_MAX);
    if (e->context.host != NULL && count > 1)
        run = best_for_host(e, at_ms, run);
    if (run != NULL)
        status = explain_run(&e->context, run, &verdict);
    else if (is_due_time)
        status = explain_time(e, at_ms, &verdict);
    else
        explain_no_due_time(&e->context, at_ms, &verdict);
    if (status == STATUS_OK && !is_due_time && verdict.result == EXPLAIN_NOT_A_DUE_TIME)
        status = explain_calls(&e->context, &e->runs, &verdict);
    if (status == STATUS_OK && !is_due_time && verdict.result == EXPLAIN_NOT_A_DUE_TIME)
        status = explain_open_above(&e->context, at_ms, &verdict);
    if (status == STATUS_OK && run != NULL && e->context.host == NULL)
        status = explain_failed_repeat(&e->context, &e->runs, run, &verdict);
    if (status == STATUS_OK && run != NULL)
        say_of_hosts(e, run, &verdict);
    if (status == STATUS_OK) {
        json_object_begin(&e->w);
        write_time(e, "time", true, at_ms);
        write_verdict(e, &verdict);
        write_runs(e, at_ms, run, count);
        write_neighbours(e, at_ms, is_due_time ? at_ms : e->window.until_ms - 1);
        json_object_end(&e->w);
    }
    buffer_deinit(&verdict.detail);
    return status;
}

/* Lowers *ms to the first of the times after from_ms. */
static void lower_to_next(const struct found_runs *times, int64_t from_ms, int64_t *ms)
{
    for (uint32_t i = 0; i < times->count; i++)
        if (times->items[i].scheduled_ms > from_ms && times->items[i].scheduled_ms < *ms)
            *ms = times->items[i].scheduled_ms;
}

/* The first instant after from_ms at which a version in force has a due time, or a run was due. */
static bool next_instant(struct explaining *e, int64_t from_ms, int64_t *ret_ms)
{
    if (!timetable_after(&e->context.timetable, from_ms, ret_ms))
        *ret_ms = INT64_MAX;
    lower_to_next(&e->runs, from_ms, ret_ms);
    lower_to_next(&e->above, from_ms, ret_ms);
    return *ret_ms < e->window.until_ms;
}

static enum status answer_window(struct explaining *e)
{
    int64_t at_ms = e->window.from_ms - 1;
    uint32_t count = 0;
    e->runs.count = e->above.count = 0;
    e->runs.from_ms = e->above.from_ms = e->window.from_ms;
    e->runs.until_ms = e->above.until_ms = e->window.until_ms;
    e->budget = EXPLAIN_JOBS_MAX;
    enum status status = found_runs_read(&e->context, &e->runs);
    if (status == STATUS_OK)
        status = explain_times_above(&e->context, &e->above);
    while (status == STATUS_OK && count < EXPLAIN_ANSWERS_MAX && next_instant(e, at_ms, &at_ms)) {
        status = answer_at(e, at_ms, true);
        count++;
    }
    return status != STATUS_OK || count > 0 ? status : answer_at(e, e->window.from_ms, false);
}

/* A local time that the clock skipped. */
static void answer_gap(struct explaining *e, int64_t gap_end_ms)
{
    struct verdict verdict = {.reason = NULL};
    buffer_init(&verdict.detail, EXPLAIN_DETAIL_MAX);
    explain_gap(&e->context, gap_end_ms, &verdict);
    json_object_begin(&e->w);
    write_time(e, "time", false, 0);
    write_verdict(e, &verdict);
    write_runs(e, 0, NULL, 0);
    write_neighbours(e, gap_end_ms, gap_end_ms - 1);
    json_object_end(&e->w);
    buffer_deinit(&verdict.detail);
}

static enum status answer_local(struct explaining *e, int64_t local_ms, int64_t length_ms)
{
    int64_t instants_s[2], gap_end_s, local_s = local_ms / 1000 - (local_ms % 1000 < 0);
    int count = local_time_find(e->context.zone, local_s, instants_s, &gap_end_s);
    enum status status = STATUS_OK;
    if (count == 0)
        answer_gap(e, gap_end_s * 1000);
    for (int i = 0; i < count && status == STATUS_OK; i++) {
        int64_t from_ms = instants_s[i] * 1000 + (local_ms - local_s * 1000);
        e->window = (struct window){from_ms, from_ms + length_ms};
        status = answer_window(e);
    }
    return status;
}

static enum status answer(struct explaining *e, const char *at)
{
    char id[ID_TEXT_SIZE];
    bool is_local = false;
    int64_t at_ms = 0, length_ms = 0;
    enum status status = parse_at(at, &is_local, &at_ms, &length_ms, e->context.err);
    char zone[ZONE_TEXT_SIZE];
    if (status == STATUS_OK)
        status = state_find_job_zone(e->context.timetable.view, &e->context.timetable.spec, NULL, zone, e->context.err);
    if (status == STATUS_OK)
        status = zone_table_get(e->context.timetable.zones, zone, &e->context.zone, e->context.err);
    if (status != STATUS_OK)
        return status;
    id_format(JOB_ID_PREFIX, &e->context.timetable.spec.id, id);
    json_object_begin(&e->w);
    json_member_string(&e->w, "job_id", id);
    json_member_string(&e->w, "job_name", e->context.timetable.spec.name);
    json_member_string(&e->w, "timezone", zone);
    json_key(&e->w, "answers");
    json_array_begin(&e->w);
    if (is_local) {
        status = answer_local(e, at_ms, length_ms);
    } else {
        e->window = (struct window){at_ms, at_ms + length_ms};
        status = answer_window(e);
    }
    json_array_end(&e->w);
    json_object_end(&e->w);
    return status;
}

enum status explain_write(const struct explain_query *query, struct state_view *view, struct buffer *out,
                          struct error *err)
{
    struct explaining e = {
        .context = {.now_ms = query->now_ms, .zones = query->zones, .scope = &query->scope, .err = err},
        .w = json_writer_on(out)};
    e.context.budget = &e.budget;
    e.context.host = query->host[0] != '\0' ? query->host : NULL;
    enum status status =
        timetable_open(&e.context.timetable, view, (struct bytes){query->job, strlen(query->job)}, query->zones, err);
    if (status != STATUS_OK)
        return status;
    status = answer(&e, query->at);
    timetable_close(&e.context.timetable);
    free(e.runs.items);
    free(e.above.items);
    return status == STATUS_OK && out->failed != STATUS_OK ? error_set(err, out->failed, "out of memory") : status;
}

/* --- the request --- */

static enum status read_query(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    return explain_write(data, view, out, err);
}

static void handle_job_explain(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"at", "host", NULL};
    struct api *api = arg;
    struct bytes job = match->params[0];
    struct error err;
    bool has_time = false;
    struct explain_query *query = calloc(1, sizeof *query);
    enum status status = query != NULL ? query_check(request, known, &err) : error_no_memory(&err);
    if (status == STATUS_OK) {
        has_time = http_query_get(request, "at", query->at, sizeof query->at, &status);
        if (status != STATUS_OK)
            status = error_set_cause(&err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "at"),
                                     "query parameter at is too long or badly encoded");
        else if (!has_time)
            status = error_set(&err, STATUS_MALFORMED, "add the time to explain, such as ?at=2027-01-01T09:00");
    }
    if (status == STATUS_OK)
        status = query_text(request, "host", query->host, sizeof query->host, &err);
    if (status == STATUS_OK && job.size >= sizeof query->job)
        status =
            error_set(&err, STATUS_NOT_FOUND, "there is no job of this name: a name has 1 to %d bytes", JOB_NAME_MAX);
    if (status != STATUS_OK) {
        free(query);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    memcpy(query->job, job.data, job.size);
    query->zones = scheduler_zone_loader(api->config.scheduler);
    query->now_ms = cluster_wall_ms(api->config.cluster);
    query->scope = api->caller.scope;
    scan_start(api, request, read_query, query, free);
}

const struct route explain_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/explain", handle_job_explain, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
