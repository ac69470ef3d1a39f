/* GET /jobs/{job}/versions: what each edit has changed, and whole old versions. edit_document.c has the rollback. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/job/masks.h"
#include "model/read_member.h"
#include "model/references.h"
#include "node/job/version.h"
#include "node/views/versions.h"
#include "state/tables.h"

enum { VERSIONS_ANSWER_MAX = 32 << 20 };

struct versions_query {
    const struct plugin_registry *registry;
    enum plugin_reader reader;
    char job[JOB_REFERENCE_SIZE];
};

/* --- the list --- */

/* The rows come oldest first, the answer begins with the newest: each version is written into its own text. */
struct version_list {
    const struct versions_query *query;
    struct version last;
    struct buffer *texts;
    uint32_t count;
    struct error *err;
};

static enum status list_version(struct version_list *list, const struct job_row *row)
{
    struct version version;
    if (!ARRAY_RESIZE(&list->texts, list->count + 1))
        return error_no_memory(list->err);
    enum status status = version_read(list->query->registry, list->query->reader, row, &version, list->err);
    if (status != STATUS_OK)
        return status;
    struct buffer *text = &list->texts[list->count++];
    buffer_init(text, VERSIONS_ANSWER_MAX);
    struct json_writer w = json_writer_on(text);
    version_write(&w, &list->last, &version);
    version_deinit(&list->last);
    list->last = version;
    return text->failed == STATUS_OK ? STATUS_OK : error_set(list->err, text->failed, "out of memory");
}

static void write_list(const struct version_list *list, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, "versions");
    json_array_begin(&w);
    for (uint32_t i = list->count; i-- > 0;)
        json_raw(&w, list->texts[i].data, list->texts[i].size);
    json_array_end(&w);
    json_member_null(&w, "next_cursor");
    json_object_end(&w);
}

static enum status read_versions(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct versions_query *query = data;
    struct version_list list = {.query = query, .err = err};
    struct job_row row, old;
    struct id id;
    enum status status = job_lookup(view, (struct bytes){query->job, strlen(query->job)}, &id, err);
    if (status == STATUS_OK)
        status = state_get_job(view, &id, &row, err);
    if (status != STATUS_OK)
        return status;
    struct rows rows = rows_of(view, KEY(&versions_table, row.serial), err);
    while (status == STATUS_OK && rows_next(&rows, &old))
        status = list_version(&list, &old);
    status = rows_end(&rows, status);
    if (status == STATUS_OK)
        status = list_version(&list, &row);
    if (status == STATUS_OK)
        write_list(&list, out);
    references_show_names(view, out, 0);
    version_deinit(&list.last);
    for (uint32_t i = 0; i < list.count; i++)
        buffer_deinit(&list.texts[i]);
    free(list.texts);
    return status;
}

static void handle_job_versions(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    struct bytes job = match->params[0];
    struct error err;
    struct versions_query *query = calloc(1, sizeof *query);
    enum status status = query != NULL ? query_check(request, known, &err) : error_no_memory(&err);
    if (status == STATUS_OK && job.size >= sizeof query->job)
        status =
            error_set(&err, STATUS_NOT_FOUND, "there is no job of this name: a name has 1 to %d bytes", JOB_NAME_MAX);
    if (status != STATUS_OK) {
        free(query);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    memcpy(query->job, job.data, job.size);
    query->registry = api->config.registry;
    query->reader = job_reader(&api->caller);
    scan_start(api, request, read_versions, query, free);
}

/* --- one version --- */

static void write_whole(const struct id *id, const struct version *version, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    char text[ID_TEXT_SIZE];
    const cJSON *member;
    id_format(JOB_ID_PREFIX, id, text);
    json_object_begin(&w);
    json_member_string(&w, "id", text);
    cJSON_ArrayForEach(member, version->shown) {
        json_key(&w, member->string);
        json_tree(&w, member);
    }
    json_member_int(&w, "version", version->row.version);
    json_member_time(&w, "created_at", version->row.created_ms);
    json_member_time(&w, "updated_at", version->row.updated_ms);
    json_member_string(&w, "updated_by", version->updated_by[0] != '\0' ? version->updated_by : NULL);
    json_object_end(&w);
}

static enum status read_version(struct api *api, const struct route_match *match, struct buffer *out, struct error *err)
{
    const struct versions_query query = {.registry = api->config.registry, .reader = job_reader(&api->caller)};
    struct state_view view;
    struct version version;
    struct job_row row;
    struct id id;
    uint32_t number = 0;
    enum status status = job_version_parse(match->params[1], &number, err);
    if (status == STATUS_OK)
        status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = job_lookup(&view, match->params[0], &id, err);
    if (status == STATUS_OK)
        status = job_version_get(&view, &id, number, &row, err);
    if (status == STATUS_OK)
        status = version_read(query.registry, query.reader, &row, &version, err);
    if (status == STATUS_OK) {
        write_whole(&id, &version, out);
        references_show_names(&view, out, 0);
        version_deinit(&version);
    }
    state_view_end(&view);
    return status == STATUS_OK && out->failed != STATUS_OK ? error_set(err, out->failed, "out of memory") : status;
}

static void handle_job_version(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    struct buffer body;
    struct error err;
    buffer_init(&body, JOB_TEXT_MAX);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        status = read_version(api, match, &body, &err);
    if (status == STATUS_OK) {
        answer_json(api, request->token, 200, &body, NULL);
        return;
    }
    buffer_deinit(&body);
    answer_error(api, request->token, request->request_id, &err);
}

const struct route version_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/versions", handle_job_versions, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/jobs/:job/versions/:version", handle_job_version, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
