/* GET /pipelines and GET /pipelines/{job}. The thread pool finds and writes the pipelines; the loop adds the next due
 * times, in slices. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "node/api/request/answer.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/api/rounds/pipeline.h"
#include "node/api/rounds/rounds.h"
#include "node/index/job_filter.h"
#include "model/scope.h"

enum {
    CURSOR_KIND = 'L',
    PAGE_WORK_MAX = 200000, /* steps, problems and rounds that one page reads; it then ends with a cursor */
    SCHEDULED_BYTES_MAX = (PAGE_WORK_MAX + GRAPH_JOBS_MAX) * sizeof(uint64_t),
};
static const struct pipeline_form in_list = {.steps_max = 20, .problems_max = 1};
static const struct pipeline_form alone = {.steps_max = GRAPH_JOBS_MAX, .problems_max = 10};

struct named {
    char name[JOB_NAME_TEXT_SIZE];
    const struct linked_job *oldest;
};

/* Where the text of a pipeline ends, and where its part of `scheduled` does. */
struct found {
    size_t text_end, scheduled_end;
};

struct listing {
    struct scope scope;
    struct health_reader health;
    struct page page;
    char job[JOB_REFERENCE_SIZE]; /* "": the list */
    char words[FILTER_TEXT_SIZE];
    bool only_problems;
    /* on the pool */
    struct pipelines all;
    struct named *named;
    uint32_t named_count, named_capacity;
    struct found *found;
    uint32_t found_count, found_capacity;
    struct buffer scheduled;
    const char *next; /* in `named`; NULL: this is the last page */
    /* on the loop */
    uint32_t finished_count;
    size_t scheduled_at;
    int64_t next_run_ms;
};

static void discard(void *data)
{
    struct listing *listing = data;
    health_reader_deinit(&listing->health);
    pipelines_deinit(&listing->all);
    buffer_deinit(&listing->scheduled);
    free(listing->named);
    free(listing->found);
    free(listing);
}

/* --- on the pool --- */

static enum status add_pipeline(struct listing *listing, struct round_reader *r, const struct named *named,
                                struct pipeline_form form, struct buffer *out)
{
    struct pipeline_reader p = {.rounds = r, .health = &listing->health, .all = &listing->all, .oldest = named->oldest};
    if (!ARRAY_RESERVE(&listing->found, &listing->found_capacity, listing->found_count + 1))
        return error_no_memory(r->err);
    enum status status = pipeline_read_problems(&p);
    if (status == STATUS_OK && (p.problems.count > 0 || !listing->only_problems)) {
        status = pipeline_write_open(&p, named->name, form, out, &listing->scheduled);
        listing->found[listing->found_count++] = (struct found){out->size, listing->scheduled.size};
    }
    pipeline_reader_deinit(&p);
    return status == STATUS_OK && listing->scheduled.failed != STATUS_OK ? error_no_memory(r->err) : status;
}

static enum status read_one(struct listing *listing, struct round_reader *r, struct buffer *out)
{
    struct linked_job *oldest = NULL;
    uint64_t serial = 0;
    enum status status = round_find_job(r, listing->job, &serial);
    if (status == STATUS_OK)
        status = pipelines_find(&listing->all, r->view, serial, &oldest, r->err);
    if (status != STATUS_OK)
        return status;
    if (oldest == NULL)
        return error_set(r->err, STATUS_NOT_FOUND,
                         "job \"%s\" is in no pipeline: it has no depends_on, and no job depends on it", listing->job);
    struct named named = {.oldest = oldest};
    status = pipeline_name(&listing->all, oldest, r->view, r->scope, named.name, r->err);
    return status == STATUS_OK ? add_pipeline(listing, r, &named, alone, out) : status;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct named *)a)->name, ((const struct named *)b)->name);
}

/* Finds those from the cursor on. */
static enum status name_pipelines(struct listing *listing, struct round_reader *r)
{
    char from[sizeof listing->page.cursor + 1] = "";
    memcpy(from, listing->page.cursor, listing->page.cursor_size);
    for (uint32_t i = 0; i < listing->all.count; i++) {
        struct linked_job *job = &listing->all.jobs[i];
        if (job->oldest != i)
            continue;
        if (!ARRAY_RESERVE(&listing->named, &listing->named_capacity, listing->named_count + 1))
            return error_no_memory(r->err);
        struct named *named = &listing->named[listing->named_count];
        const enum status status = pipeline_name(&listing->all, job, r->view, r->scope, named->name, r->err);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND)
            return status;
        named->oldest = job;
        listing->named_count += status == STATUS_OK && strcmp(named->name, from) >= 0;
    }
    if (listing->named_count > 0)
        qsort(listing->named, listing->named_count, sizeof *listing->named, by_name);
    return STATUS_OK;
}

static bool has_words(const struct listing *listing, struct round_reader *r, const struct linked_job *oldest)
{
    struct job_spec spec;
    struct error ignored; /* reads of the job itself report a damaged row */
    for (const struct linked_job *job = oldest; job != NULL; job = pipelines_next_job(&listing->all, job), r->work++)
        if (state_get_spec(r->view, job->serial, &spec, &ignored) == STATUS_OK &&
            text_holds((struct bytes){spec.name, strlen(spec.name)}, listing->words) &&
            scope_has_job(r->view, job->serial, r->scope))
            return true;
    return false;
}

static enum status read_list(struct listing *listing, struct round_reader *r, struct buffer *out)
{
    enum status status = pipelines_load(&listing->all, r->view, r->err);
    if (status == STATUS_OK)
        status = name_pipelines(listing, r);
    for (uint32_t i = 0; i < listing->named_count && status == STATUS_OK; i++) {
        const struct named *named = &listing->named[i];
        if (listing->found_count == listing->page.limit || out->size >= API_PAGE_BYTES || r->work >= PAGE_WORK_MAX) {
            listing->next = named->name;
            break;
        }
        if (listing->words[0] == '\0' || has_words(listing, r, named->oldest))
            status = add_pipeline(listing, r, named, in_list, out);
    }
    return status;
}

static enum status read_in_pool(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct listing *listing = data;
    struct round_reader r = {.view = view, .scope = &listing->scope, .err = err, .now_ms = listing->health.now_ms};
    const enum status status = listing->job[0] != '\0' ? read_one(listing, &r, out) : read_list(listing, &r, out);
    if (status == STATUS_OK && out->failed != STATUS_OK)
        return error_set(err, out->failed, "the answer is too large");
    return status;
}

/* --- on the loop --- */

/* False: the slice is over. */
static bool find_next_run(struct api *api, struct listing *listing, size_t end, struct turn_slice slice)
{
    while (listing->scheduled_at < end) {
        uint64_t serial;
        int64_t at_ms;
        memcpy(&serial, listing->scheduled.data + listing->scheduled_at, sizeof serial);
        listing->scheduled_at += sizeof serial;
        if (scheduler_job_next(api->config.scheduler, serial, &at_ms) &&
            (listing->next_run_ms == 0 || at_ms < listing->next_run_ms))
            listing->next_run_ms = at_ms;
        if (turn_slice_is_over(slice))
            return false;
    }
    return true;
}

/* False: the slice is over. */
static bool finish_pipelines(struct api *api, void *data, struct bytes read, struct buffer *out,
                             struct turn_slice slice)
{
    struct listing *listing = data;
    struct json_writer w = json_writer_on(out);
    while (listing->finished_count < listing->found_count) {
        const uint32_t i = listing->finished_count;
        const size_t begin = i > 0 ? listing->found[i - 1].text_end : 0;
        if (!find_next_run(api, listing, listing->found[i].scheduled_end, slice))
            return false;
        buffer_append_string(out, i > 0 ? "," : "");
        buffer_append(out, (const char *)read.data + begin, listing->found[i].text_end - begin);
        buffer_append_string(out, ",\"next_run\":");
        if (listing->next_run_ms != 0)
            json_time(&w, listing->next_run_ms);
        else
            json_null(&w);
        buffer_append_char(out, '}');
        listing->next_run_ms = 0;
        listing->finished_count++;
    }
    return true;
}

static bool finish_list(struct api *api, void *data, struct bytes read, struct buffer *out, struct turn_slice slice)
{
    const struct listing *listing = data;
    const struct bytes next = {listing->next, listing->next != NULL ? strlen(listing->next) : 0};
    struct json_writer w = json_writer_on(out);
    char cursor[CURSOR_TEXT_SIZE];
    if (out->size == 0)
        buffer_append_string(out, "{\"pipelines\":[");
    if (!finish_pipelines(api, data, read, out, slice))
        return false;
    buffer_append_string(out, "],\"next_cursor\":");
    json_string(&w, pagination_next(CURSOR_KIND, next, cursor) ? cursor : NULL);
    buffer_append_char(out, '}');
    return true;
}

/* --- the requests --- */

static enum status parse_list(const struct http_request *request, struct listing *ret, struct error *err)
{
    static const char *const known[] = {"q", "problems", "limit", "cursor", "consistent", NULL};
    enum status status = query_check(request, known, err);
    if (status == STATUS_OK)
        status = pagination_parse(request, CURSOR_KIND, &ret->page, err);
    if (status == STATUS_OK)
        status = query_text(request, "q", ret->words, sizeof ret->words, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "problems", &ret->only_problems, &status, err);
    return status;
}

static enum status parse_one(const struct http_request *request, struct bytes job, struct listing *ret,
                             struct error *err)
{
    static const char *const known[] = {"consistent", NULL};
    if (job.size == 0 || job.size >= sizeof ret->job || memchr(job.data, '\0', job.size) != NULL)
        return job_missing(job, err);
    memcpy(ret->job, job.data, job.size);
    return query_check(request, known, err);
}

/* `job` NULL: the list. */
static void start(struct api *api, const struct http_request *request, const struct bytes *job)
{
    struct error err;
    struct listing *listing = calloc(1, sizeof *listing);
    if (listing == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    listing->scope = api->caller.scope;
    buffer_init(&listing->scheduled, SCHEDULED_BYTES_MAX);
    enum status status = job != NULL ? parse_one(request, *job, listing, &err) : parse_list(request, listing, &err);
    if (status == STATUS_OK && !health_reader_init(&listing->health, api->config.registry, api->config.scheduler,
                                                   cluster_wall_ms(api->config.cluster), &listing->scope))
        status = error_no_memory(&err);
    if (status == STATUS_OK) {
        scan_start_slices(api, request, read_in_pool, job != NULL ? finish_pipelines : finish_list, listing, discard);
        return;
    }
    discard(listing);
    answer_error(api, request->token, request->request_id, &err);
}

static void handle_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    start(arg, request, NULL);
}

static void handle_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    start(arg, request, &match->params[0]);
}

const struct route pipeline_routes[] = {
    {METHOD_GET, "/api/v1/pipelines", handle_list, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/pipelines/:job", handle_get, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
