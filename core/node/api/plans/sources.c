/* GET /sources: the last complete deployment of each source. A token with a scope sees those of its own scope. */
#include <stdlib.h>

#include "node/api/plans/plan.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "state/sources/jobs_file.h"
#include "state/tables.h"

static void write_head(struct json_writer *w, const char *name, const struct source_head *head)
{
    json_object_begin(w);
    json_member_string(w, "name", name);
    const bool has_revision = head->revision[0] != '\0' && strcmp(name, JOBS_FILE_SOURCE) != 0;
    json_member_string(w, "revision", has_revision ? head->revision : NULL);
    json_member_time(w, "deployed_at", head->at_ms);
    json_member_string(w, "deployed_by", head->by[0] != '\0' ? head->by : NULL);
    json_key(w, "scope");
    if (head->scope.size > 0)
        json_string_bytes(w, head->scope.data, head->scope.size);
    else
        json_null(w);
    json_object_end(w);
}

static enum status write_sources(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const int64_t writer = *(const int64_t *)data;
    struct row_key prefix = *KEY(&source_heads_table);
    if (writer != 0)
        (void)key_add(&prefix, writer);

    struct rows rows = rows_of(view, &prefix, err);
    struct json_writer w = json_writer_on(out);
    int64_t count = 0;
    json_object_begin(&w);
    json_key(&w, "sources");
    json_array_begin(&w);
    for (struct source_head head; rows_next(&rows, &head); count++) {
        if (count < SOURCE_HEADS_MAX)
            write_head(&w, key_text(&rows.key, 1), &head);
    }
    json_array_end(&w);
    json_member_int(&w, "count", count);
    json_object_end(&w);
    return rows_end(&rows, STATUS_OK);
}

static void handle_sources(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const no_query[] = {NULL};
    struct api *api = arg;
    struct error err;
    (void)match;
    if (query_check(request, no_query, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }

    int64_t *writer = malloc(sizeof *writer);
    if (writer == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    *writer = source_writer(&api->caller.scope);
    scan_start(api, request, write_sources, writer, free);
}

const struct route source_routes[] = {
    {METHOD_GET, "/api/v1/sources", handle_sources, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
