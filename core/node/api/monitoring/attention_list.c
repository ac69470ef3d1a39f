/* GET /attention: the findings, their verdict, and the numbers of jobs, runs and hosts. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "node/api/hosts/copies.h"
#include "node/api/hosts/hosts.h"
#include "node/api/jobs/jobs.h"
#include "node/api/monitoring/cluster_findings.h"
#include "node/api/monitoring/unalerted.h"
#include "node/api/plans/drift.h"
#include "node/api/request/answer.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/index/attention_scan.h"
#include "node/views/run_history.h"
#include "state/health/mutes.h"

struct overview {
    struct attention_scan scan;
    uint32_t counted; /* of the scan's entries, for `runs` */
    struct run_counts runs;
    struct recipient_lookup recipients;
    uint32_t unalerted; /* jobs */
    const struct resource_type *resource_types[PLAN_JOB];
    uint32_t limit; /* of each kind */
    struct finding_list findings;
    uint64_t advice_work;
    struct mutes mutes;
    bool is_outdated; /* see cluster_find */
};

static void discard(void *data)
{
    struct overview *overview = data;
    attention_scan_deinit(&overview->scan);
    recipient_lookup_end(&overview->recipients);
    finding_list_deinit(&overview->findings);
    mutes_deinit(&overview->mutes);
    free(overview);
}

/* --- on the thread pool --- */

/* Adds the worst problems of those that the scan has found. */
static enum status add_problems(struct overview *overview)
{
    struct finding_list *findings = &overview->findings;
    struct problem_list *problems = &overview->scan.problems;
    problem_list_sort(problems);

    size_t bytes = 0;
    for (uint32_t i = 0; i < problems->count && i < overview->limit && bytes < API_PAGE_BYTES; i++) {
        const struct id id = problem_place_id(&problems->places[i]);
        struct problem_owner owner;
        struct problem problem;
        TRY(problem_find(findings->reader, findings->view, &id, &owner, &problem, findings->err));
        TRY(finding_add_problem(findings, FINDING_PROBLEM, &problem));
        bytes += findings->items[findings->count - 1].details.size;
    }

    finding_list_set_total(findings, FINDING_PROBLEM, problems->count);
    return STATUS_OK;
}

static enum status find_in_state(struct overview *overview)
{
    struct finding_list *findings = &overview->findings;
    TRY(add_problems(overview));
    TRY(pauses_find(findings));
    TRY(drift_find(overview->resource_types, findings));

    TRY(unalerted_count(&overview->scan, &overview->recipients, findings->view, &overview->unalerted, findings->err));
    if (overview->unalerted > 0)
        (void)finding_add(findings, &(struct finding){.kind = FINDING_ALERTS_NOBODY, .count = overview->unalerted});
    return findings_find(findings);
}

/* Writes the response up to its counts. */
static enum status read_attention(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct overview *overview = data;
    struct finding_list *findings = &overview->findings;
    findings->view = view;
    findings->err = err;

    TRY(attention_scan_read(&overview->scan, view, err));
    overview->scan.reader.health.advice_work = &overview->advice_work;
    TRY(mutes_load(view, overview->scan.reader.health.now_ms, &overview->mutes, err));
    overview->scan.reader.health.mutes = &overview->mutes;
    if (!overview->is_outdated)
        TRY(find_in_state(overview));

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    findings_write_verdict(findings, &w);
    findings_write(findings, overview->limit, &w);
    if (overview->is_outdated)
        json_member_bool(&w, "outdated", true);
    return out->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

/* --- on the loop --- */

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
    struct overview *overview = data;
    if (!count_runs_of_scope(api, overview, slice))
        return false;

    buffer_append(out, read.data, read.size);
    /* Without this number, chronosctl 0.9.0 would say "No problems" during an upgrade. */
    buffer_appendf(out, ",\"worst\":{\"total\":%u}", overview->scan.problems.count);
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

static enum status begin_overview(struct api *api, struct overview *overview, struct error *err)
{
    if (!attention_scan_begin(&overview->scan, &api->indexes, &api->caller, false))
        return error_no_memory(err);
    recipient_lookup_begin(&overview->recipients, &api->indexes.recipients);
    plan_find_types(api, overview->resource_types);

    /* The verdict and the views do not depend on the limit. */
    overview->findings = (struct finding_list){
        .reader = &overview->scan.reader.health,
        .err = err,
        .capacity_of_kind = overview->limit > FINDINGS_OF_KIND ? overview->limit : FINDINGS_OF_KIND};
    return cluster_find(api, &overview->findings, &overview->is_outdated);
}

static void handle_attention(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"limit", NULL};
    struct api *api = arg;
    struct error err;
    int64_t limit = FINDINGS_OF_KIND;
    (void)match;
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        (void)query_int(request, "limit", 1, PAGE_MAX, &limit, &status, &err);

    struct overview *overview = status == STATUS_OK ? calloc(1, sizeof *overview) : NULL;
    if (overview == NULL) {
        if (status == STATUS_OK)
            (void)error_no_memory(&err);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }

    overview->limit = (uint32_t)limit;
    if (begin_overview(api, overview, &err) == STATUS_OK) {
        scan_start_slices(api, request, read_attention, finish_attention, overview, discard);
        return;
    }
    discard(overview);
    answer_error(api, request->token, request->request_id, &err);
}

/* --- GET /jobs/{job}/attention --- */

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

/* Appends the field `findings` and its views, after a comma. */
static enum status append_findings(struct state_view *view, const struct health_reader *reader, uint64_t serial,
                                   struct buffer *out, struct error *err)
{
    struct finding_list findings = {
        .view = view, .reader = reader, .err = err, .capacity_of_kind = FINDINGS_OF_KIND, .only_job = serial};
    const enum status status = findings_find_of_job(&findings);
    if (status == STATUS_OK) {
        auto_buffer struct buffer object = {.limit = API_ANSWER_MAX};
        struct json_writer w = json_writer_on(&object);
        json_object_begin(&w);
        findings_write(&findings, FINDINGS_OF_KIND, &w);
        if (object.failed == STATUS_OK)
            buffer_appendf(out, ",%s", object.data + strlen("{"));
        else
            out->failed = object.failed;
    }
    finding_list_deinit(&findings);
    return status;
}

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
        status = append_findings(&view, &reader->health, serial, out, err);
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
