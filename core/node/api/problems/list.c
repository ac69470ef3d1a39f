/* GET /problems and GET /problems/{problem}. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/messages/cause.h"
#include "node/api/problems/problems.h"
#include "node/api/request/answer.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/index/attention_scan.h"
#include "model/scope.h"
#include "state/health/mutes.h"

enum { CURSOR_KIND = 'P' };

enum status problem_of_path(const struct health_reader *reader, struct state_view *view, struct bytes text,
                            struct problem_owner *ret_owner, struct problem *ret, struct error *err)
{
    struct id id;
    if (!id_parse(PROBLEM_ID_PREFIX, text.data, text.size, &id))
        return error_set(err, STATUS_NOT_FOUND, "this is no id of a problem; those begin with " PROBLEM_ID_PREFIX);
    return problem_find(reader, view, &id, ret_owner, ret, err);
}

struct listing {
    struct attention_scan scan;
    struct page page;
    char operand[JOB_NAME_TEXT_SIZE + 1]; /* the job, or the problem; "": none. A longer one is cut, and not found */
};

static void discard(void *data)
{
    struct listing *listing = data;
    attention_scan_deinit(&listing->scan);
    free(listing);
}

static struct bytes operand_of(const struct listing *listing)
{
    return (struct bytes){listing->operand, strlen(listing->operand)};
}

/* --- the list --- */

static enum status find_of_job(struct listing *listing, struct state_view *view, struct error *err)
{
    struct attention_scan *scan = &listing->scan;
    struct job_row row;
    struct id job;
    enum status status = scope_lookup(view, operand_of(listing), &scan->caller.scope, &job, err);
    if (status == STATUS_OK)
        status = state_get_job(view, &job, &row, err);
    if (status == STATUS_OK)
        status = problem_list_add_job(&scan->problems, &scan->reader.health, view, row.serial, true, err);
    return status;
}

static enum status write_page(struct attention_scan *scan, const struct page *page, struct state_view *view,
                              struct buffer *out, struct error *err)
{
    const struct problem_list *list = &scan->problems;
    uint64_t advice_work = 0;
    struct health_reader of_page = scan->reader.health;
    of_page.advice_work = &advice_work;
    auto_mutes struct mutes mutes = {.count = 0};
    TRY(mutes_load(view, of_page.now_ms, &mutes, err));
    of_page.mutes = &mutes;

    const struct health_reader *reader = &of_page;
    const size_t size_max = out->size + API_PAGE_BYTES;
    struct json_writer w = json_writer_on(out);
    enum status status = STATUS_OK;
    uint32_t at = 0;
    problem_list_sort(&scan->problems);
    while (page->cursor_size > 0 && at < list->count &&
           memcmp(&list->places[at], page->cursor, sizeof *list->places) < 0)
        at++;
    json_object_begin(&w);
    json_key(&w, "problems");
    json_array_begin(&w);
    for (const uint32_t end = at + page->limit; at < list->count && at < end && out->size < size_max; at++) {
        const struct id id = problem_place_id(&list->places[at]);
        struct problem_owner owner;
        struct problem problem;
        status = problem_find(reader, view, &id, &owner, &problem, err);
        if (status == STATUS_OK)
            status = problem_write_json(reader, view, &owner, &problem, &w, err);
        if (status != STATUS_OK)
            return status;
    }
    json_array_end(&w);
    json_member_int(&w, "total", list->count);
    const struct bytes next = {at < list->count ? &list->places[at] : NULL,
                               at < list->count ? sizeof *list->places : 0};
    pagination_write_next(&w, CURSOR_KIND, next);
    json_object_end(&w);
    return STATUS_OK;
}

static enum status read_list(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct listing *listing = data;
    const enum status status = listing->operand[0] != '\0' ? find_of_job(listing, view, err)
                                                           : attention_scan_problems(&listing->scan, view, err);
    return status == STATUS_OK ? write_page(&listing->scan, &listing->page, view, out, err) : status;
}

static enum status read_without_jobs(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct listing *listing = data;
    struct attention_scan *scan = &listing->scan;
    TRY(problem_list_add_others(&scan->problems, &scan->reader.health, view, err));
    return write_page(scan, &listing->page, view, out, err);
}

static enum status read_one(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct listing *listing = data;
    const struct health_reader *reader = &listing->scan.reader.health;
    struct json_writer w = json_writer_on(out);
    struct problem_owner owner;
    struct problem problem;
    const enum status status = problem_of_path(reader, view, operand_of(listing), &owner, &problem, err);
    return status == STATUS_OK ? problem_write_json(reader, view, &owner, &problem, &w, err) : status;
}

/* --- the requests --- */

/* Without an operand, the index names the jobs to look at. */
static enum status begin(struct api *api, struct bytes operand, bool needs_jobs, struct listing *listing,
                         struct error *err)
{
    struct attention_scan *scan = &listing->scan;
    if (operand.size == 0 && needs_jobs)
        return attention_scan_begin(scan, &api->indexes, &api->caller, false) ? STATUS_OK : error_no_memory(err);
    memcpy(listing->operand, operand.data, operand.size < JOB_NAME_TEXT_SIZE ? operand.size : JOB_NAME_TEXT_SIZE);
    scan->caller = api->caller;
    const bool is_good = health_reader_init(&scan->reader.health, api->config.registry, api->config.scheduler,
                                            cluster_wall_ms(api->config.cluster), &scan->caller.scope);
    return is_good ? STATUS_OK : error_no_memory(err);
}

static void start(struct api *api, const struct http_request *request, const char *const *known, struct bytes operand,
                  scan_read read)
{
    struct error err;
    struct listing *listing = calloc(1, sizeof *listing);
    enum status status = listing != NULL ? query_check(request, known, &err) : error_no_memory(&err);
    if (status == STATUS_OK)
        status = pagination_parse(request, CURSOR_KIND, &listing->page, &err);
    if (status == STATUS_OK)
        status = begin(api, operand, read != read_without_jobs, listing, &err);
    if (status == STATUS_OK) {
        scan_start(api, request, read, listing, discard);
        return;
    }
    if (listing != NULL)
        discard(listing);
    answer_error(api, request->token, request->request_id, &err);
}

static void handle_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"job", "without_jobs", "limit", "cursor", NULL};
    char job[JOB_NAME_TEXT_SIZE];
    struct error err;
    (void)match;
    bool is_without_jobs = false;
    enum status status = query_text(request, "job", job, sizeof job, &err);
    if (status == STATUS_OK)
        (void)query_bool(request, "without_jobs", &is_without_jobs, &status, &err);
    if (status == STATUS_OK && is_without_jobs && job[0] != '\0')
        status = error_set_cause(&err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "without_jobs"),
                                 "query parameters job and without_jobs exclude each other");

    if (status == STATUS_OK)
        start(arg, request, known, (struct bytes){job, strlen(job)}, is_without_jobs ? read_without_jobs : read_list);
    else
        answer_error(arg, request->token, request->request_id, &err);
}

static void handle_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    start(arg, request, known, match->params[0], read_one);
}

const struct route problem_routes[] = {
    {METHOD_GET, "/api/v1/problems", handle_list, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/problems/:problem", handle_get, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
