/* Reads of rounds and pipelines, on the thread pool. */
#include "node/api/rounds/rounds.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/api/request/answer.h"
#include "node/api/request/list_filters.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/api/runs/param_query.h"
#include "lib/base/messages/cause.h"
#include "node/views/rounds/grid.h"
#include "node/views/rounds/items.h"
#include "node/views/rounds/walk.h"
#include "state/sets/items.h"

enum { PAGE_WORK_MAX = 100000 /* rounds, runs and steps that one page reads; it then ends with a cursor */ };

struct reading {
    const struct reading_type *type;
    struct scope scope;
    int64_t now_ms;
    struct id round;
    char job[JOB_REFERENCE_SIZE];
    struct page page;
    uint32_t statuses; /* 0: any */
    struct query_tags tags;
    struct param_query params;
    bool with_steps;
    struct grid_query grid;
    struct zone_loader zones;
};

struct reading_type {
    const char *const *query;
    enum status (*parse)(const struct http_request *request, const struct route_match *match, struct reading *ret,
                         struct error *err);
    enum status (*write)(const struct reading *reading, struct round_reader *r, struct json_writer *w);
};

enum status round_parse(const struct route_match *match, struct id *ret, struct error *err)
{
    if (id_parse(EXECUTION_ID_PREFIX, match->params[0].data, match->params[0].size, ret))
        return STATUS_OK;
    return error_set(err, STATUS_NOT_FOUND, "no such round; a round has the id of a run, " EXECUTION_ID_PREFIX "...");
}

enum status round_find_job(struct round_reader *r, const char *text, uint64_t *ret)
{
    struct job_row row;
    struct id id;
    enum status status = scope_lookup(r->view, (struct bytes){text, strlen(text)}, r->scope, &id, r->err);
    if (status == STATUS_OK && (status = state_get_job(r->view, &id, &row, r->err)) == STATUS_OK)
        *ret = row.serial;
    return status;
}

/* --- one round, one pipeline --- */

static enum status parse_round(const struct http_request *request, const struct route_match *match, struct reading *ret,
                               struct error *err)
{
    (void)request;
    return round_parse(match, &ret->round, err);
}

static enum status write_round(const struct reading *reading, struct round_reader *r, struct json_writer *w)
{
    const enum status status = round_read(r, &reading->round);
    return status == STATUS_OK ? round_write(r, w) : status;
}

static enum status parse_job(const struct http_request *request, const struct route_match *match, struct reading *ret,
                             struct error *err)
{
    const struct bytes text = match->params[0];
    (void)request;
    if (text.size >= sizeof ret->job || memchr(text.data, '\0', text.size) != NULL)
        return job_missing(text, err);
    memcpy(ret->job, text.data, text.size);
    return STATUS_OK;
}

static enum status write_pipeline(const struct reading *reading, struct round_reader *r, struct json_writer *w)
{
    uint64_t serial = 0;
    const enum status status = round_find_job(r, reading->job, &serial);
    return status == STATUS_OK ? pipeline_write(r, serial, w) : status;
}

/* --- the list --- */

/* Reads the query that the lists of rounds and of items share. */
static enum status parse_page(const struct http_request *request, char cursor_kind, size_t cursor_size,
                              struct reading *ret, struct error *err)
{
    TRY(pagination_parse(request, cursor_kind, &ret->page, err));
    if (ret->page.cursor_size != 0 && ret->page.cursor_size != cursor_size)
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "cursor"),
                               "query parameter cursor is not a next_cursor of this list");
    TRY(query_text(request, "job", ret->job, sizeof ret->job, err));

    enum status status = STATUS_OK;
    (void)query_bool(request, "steps", &ret->with_steps, &status, err);
    TRY(status);
    return query_statuses(request, "status", STATUSES_ALL & ~(1 << RUN_TIMEOUT | 1 << RUN_LOST), &ret->statuses, err);
}

static enum status parse_list(const struct http_request *request, const struct route_match *match, struct reading *ret,
                              struct error *err)
{
    (void)match;
    TRY(parse_page(request, 'O', sizeof(struct round_position), ret, err));
    return query_tags_read(request, &ret->tags, err);
}

/* Whether the caller sees a step of `round` whose job has the tags. */
static bool has_tags(const struct query_tags *tags, struct round_reader *r)
{
    struct step_row step;
    for (uint64_t serial = 0; tags->size > 0; r->work++) {
        if (state_next_step(r->view, &r->round, serial, &serial, &step, r->err) != STATUS_OK)
            return false;
        if (query_tags_select(tags, r->view, serial) && scope_has_job(r->view, serial, r->scope))
            break;
    }
    return true;
}

/* Sets `round` to the next one that the query selects, and *ret to the position before it. NOT_FOUND: there is none.
 * TIMEOUT: the page has done its work. */
static enum status find_next(const struct reading *reading, struct round_reader *r, uint64_t serial,
                             struct round_position *at, struct round_position *ret)
{
    enum status status = STATUS_OK;
    for (bool is_round; status == STATUS_OK;) {
        *ret = *at;
        status = r->work < PAGE_WORK_MAX ? round_walk_next(r, serial, at, &is_round) : STATUS_TIMEOUT;
        if (status == STATUS_OK && is_round && (serial != 0 || round_is_visible(r)) && has_tags(&reading->tags, r) &&
            (status = round_survey(r, NULL)) == STATUS_OK &&
            (reading->statuses == 0 || (reading->statuses >> r->status & 1) != 0))
            break;
    }
    return status;
}

static enum status write_list(const struct reading *reading, struct round_reader *r, struct json_writer *w)
{
    struct job_marks marks = {.deleted = false};
    uint64_t serial = 0;
    enum status status = reading->job[0] != '\0' ? round_find_job(r, reading->job, &serial) : STATUS_OK;
    if (status != STATUS_OK || (serial != 0 && (status = state_get_marks(r->view, serial, &marks, r->err))))
        return status;
    struct round_position at = {.run = marks.newest}, next;
    memcpy(&at, reading->page.cursor, reading->page.cursor_size);
    if (serial == 0 || !scope_has_run(r->view, &at.run, r->scope))
        at.run = (struct id){{0}};
    json_object_begin(w);
    json_key(w, "rounds");
    json_array_begin(w);
    for (uint32_t count = 0; (status = find_next(reading, r, serial, &at, &next)) == STATUS_OK &&
                             count < reading->page.limit && w->out->size < API_PAGE_BYTES;
         count++)
        if ((status = round_write_brief(r, reading->with_steps, w)) != STATUS_OK)
            return status;
    json_array_end(w);
    pagination_write_next(w, 'O', (struct bytes){&next, status == STATUS_NOT_FOUND ? 0 : sizeof next});
    json_object_end(w);
    return status == STATUS_NOT_FOUND || status == STATUS_TIMEOUT ? STATUS_OK : status;
}

/* --- the items of a round --- */

static enum status parse_items(const struct http_request *request, const struct route_match *match, struct reading *ret,
                               struct error *err)
{
    TRY(parse_page(request, 'i', sizeof(struct item_position), ret, err));
    TRY(param_query_read(request, &ret->params, err));
    return round_parse(match, &ret->round, err);
}

static enum status has_params(const void *query, struct bytes item, bool *ret, struct error *err)
{
    return param_query_match(query, item, ret, err);
}

static enum status write_items(const struct reading *reading, struct round_reader *r, struct json_writer *w)
{
    struct item_query query = {.statuses = reading->statuses,
                               .matches = reading->params.count > 0 ? has_params : NULL,
                               .arg = &reading->params,
                               .with_steps = reading->with_steps,
                               .limit = reading->page.limit,
                               .bytes_max = API_PAGE_BYTES};
    memcpy(&query.from, reading->page.cursor, reading->page.cursor_size);
    if (reading->job[0] != '\0')
        TRY(round_find_job(r, reading->job, &query.job));

    TRY(round_read(r, &reading->round));
    const struct id parent = r->round.row.parent;
    if (round_is_item(&r->round.row))
        TRY(round_read(r, &parent));

    int64_t deleted = 0;
    TRY(items_count_deleted(r, &deleted));

    struct item_position next;
    json_object_begin(w);
    round_write_id(w, "round", EXECUTION_ID_PREFIX, &r->round.id);
    if (deleted > 0)
        json_member_int(w, "deleted", deleted);
    json_key(w, "items");
    TRY(items_write_page(r, &query, w, &next));
    pagination_write_next(w, 'i', (struct bytes){&next, next.fan_out != 0 ? sizeof next : 0});
    json_object_end(w);
    return STATUS_OK;
}

/* --- the grid of a job --- */

static enum status parse_grid(const struct http_request *request, const struct route_match *match, struct reading *ret,
                              struct error *err)
{
    struct grid_query *query = &ret->grid;
    int64_t columns = GRID_COLUMNS_DEFAULT, rows = GRID_ROWS_DEFAULT;
    enum status status = STATUS_OK;
    (void)query_int(request, "columns", 1, GRID_COLUMNS_MAX, &columns, &status, err);
    TRY(status);
    (void)query_int(request, "rows", 1, GRID_ROWS_MAX, &rows, &status, err);
    TRY(status);
    query->columns = (uint32_t)columns;
    query->rows = (uint32_t)rows;

    (void)query_bool(request, "steps", &query->with_steps, &status, err);
    TRY(status);
    TRY(query_text(request, "q", query->words, sizeof query->words, err));

    char round[ID_TEXT_SIZE] = "";
    TRY(query_text(request, "round", round, sizeof round, err));
    if (round[0] != '\0' && !id_parse(EXECUTION_ID_PREFIX, round, strlen(round), &query->round))
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "round"),
                               "query parameter round is the id of a round: " EXECUTION_ID_PREFIX "... and 26 digits");
    return parse_job(request, match, ret, err);
}

static enum status write_grid(const struct reading *reading, struct round_reader *r, struct json_writer *w)
{
    uint64_t serial = 0;
    TRY(round_find_job(r, reading->job, &serial));
    return grid_write(r, serial, &reading->grid, reading->zones, w);
}

/* --- the routes --- */

static enum status read_in_pool(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct reading *reading = data;
    struct round_reader r = {.view = view, .scope = &reading->scope, .err = err, .now_ms = reading->now_ms};
    struct json_writer w = json_writer_on(out);
    return reading->type->write(reading, &r, &w);
}

static void handle_read(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct reading *reading = malloc(sizeof *reading);
    struct error err;
    if (reading == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    *reading = (struct reading){.type = match->route->data,
                                .scope = api->caller.scope,
                                .now_ms = cluster_wall_ms(api->config.cluster),
                                .zones = scheduler_zone_loader(api->config.scheduler)};
    if (query_check(request, reading->type->query, &err) == STATUS_OK &&
        reading->type->parse(request, match, reading, &err) == STATUS_OK) {
        scan_start(api, request, read_in_pool, reading, free);
        return;
    }
    free(reading);
    answer_error(api, request->token, request->request_id, &err);
}

static const char *const list_query[] = {"job", "status", "tag.", "steps", "limit", "cursor", "consistent", NULL};
static const char *const items_query[] = {"job", "status", "param", "steps", "limit", "cursor", "consistent", NULL};
static const char *const grid_query[] = {"columns", "rows", "q", "round", "steps", "consistent", NULL};
static const char *const plain_query[] = {"consistent", NULL};
static const struct reading_type list = {list_query, parse_list, write_list};
static const struct reading_type one = {plain_query, parse_round, write_round};
static const struct reading_type items = {items_query, parse_items, write_items};
static const struct reading_type grid = {grid_query, parse_grid, write_grid};
static const struct reading_type pipeline = {plain_query, parse_job, write_pipeline};

const struct route round_read_routes[] = {
    {METHOD_GET, "/api/v1/rounds", handle_read, ROLE_VIEWER, &list},
    {METHOD_GET, "/api/v1/rounds/:round", handle_read, ROLE_VIEWER, &one},
    {METHOD_GET, "/api/v1/rounds/:round/items", handle_read, ROLE_VIEWER, &items},
    {METHOD_GET, "/api/v1/jobs/:job/pipeline", handle_read, ROLE_VIEWER, &pipeline},
    {METHOD_GET, "/api/v1/jobs/:job/grid", handle_read, ROLE_VIEWER, &grid},
    {.pattern = NULL},
};
