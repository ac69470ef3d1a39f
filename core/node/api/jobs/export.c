/* GET /jobs:export: jobs as lines of JSON, the oldest first. The pool reads each piece with a view of its own when the
 * client has taken the piece before, so that neither memory nor the age of a view grows with the number of jobs. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/jobs/job_file.h"
#include "lib/base/logging.h"
#include "node/api/jobs/filter_query.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/bearer.h"
#include "node/api/request/operation.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/index/job_filter.h"
#include "node/views/home_advice.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

enum { PIECE_BYTES = 256 * 1024 };

struct job_export {
    struct api *api;
    enum plugin_reader reader;
    struct job_filter filter;
    struct bearer bearer;
    struct operation *operation;
    struct id last; /* the job that the piece before has examined last */
    struct buffer piece;
    bool is_begun;   /* the head was sent */
    bool is_reading; /* on the pool */
    bool is_waiting; /* to try again; see operation_retry_later */
    bool is_last;    /* no piece follows this one */
    bool is_gone;    /* the client has disconnected */
};

static void discard(void *data)
{
    struct job_export *export = data;
    buffer_deinit(&export->piece);
    free(export);
}

/* --- on the pool --- */

/* Writes the job at the end of `piece` again, so that the export of an import is the same. */
static enum status sort_depends(struct buffer *piece, size_t begin, struct error *err)
{
    static const char member[] = ",\"depends_on\":[";
    cJSON *job = NULL;
    if (piece->failed != STATUS_OK ||
        memmem(piece->data + begin, piece->size - begin, member, sizeof member - 1) == NULL)
        return STATUS_OK;
    enum status status = json_parse(piece->data + begin, piece->size - begin, &job, err);
    if (status == STATUS_OK && !job_file_sort_depends(job))
        status = error_no_memory(err);
    if (status == STATUS_OK) {
        piece->size = begin;
        json_print(piece, job);
    }
    cJSON_Delete(job);
    return status;
}

static enum status add_job(struct job_export *export, struct state_view *view, const struct id *id, struct error *err)
{
    const struct job_filter *filter = &export->filter;
    struct job_row row;
    bool wanted = false;
    enum status status = state_get_job(view, id, &row, err);
    if (status == STATUS_OK && !document_is_watched(row.document)) /* no import could create it */
        status = job_filter_matches(filter, &row, &wanted, err);
    if (status == STATUS_OK && wanted &&
        (filter->statuses != 0 || filter->node[0] != '\0' || filter->source[0] != '\0'))
        status = job_filter_matches_run(filter, view, row.serial, &wanted, err);
    if (status != STATUS_OK || !wanted)
        return status;
    const size_t begin = export->piece.size;
    status = job_write_stored(export->api, view, id, &row, export->reader, &export->piece, err);
    if (status == STATUS_OK)
        status = home_append_kept(view, row.serial, &export->piece, err);
    buffer_append_char(&export->piece, '}');
    if (status == STATUS_OK)
        status = sort_depends(&export->piece, begin, err);
    buffer_append_char(&export->piece, '\n');
    return status;
}

static enum status read_piece(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct job_export *export = data;
    struct rows rows = rows_after(view, KEY(&jobs_table), KEY(&jobs_table, &export->last), err);
    enum status status = STATUS_OK;
    (void)out; /* the piece is kept */
    for (uint32_t i = 0;
         status == STATUS_OK && i < SCAN_ROWS_MAX && export->piece.size < PIECE_BYTES && rows_next_key(&rows); i++) {
        export->last = key_id(&rows.key, 0);
        status = add_job(export, view, &export->last, err);
    }
    export->is_last = status == STATUS_OK && !rows_next_key(&rows);
    status = rows_end(&rows, status);
    if (status == STATUS_OK && export->piece.failed != STATUS_OK)
        return error_set(err, export->piece.failed, "a job does not fit into memory");
    return status;
}

/* --- on the loop --- */

static void on_read(struct operation *operation, enum status status, const struct error *err);

static void read_next(struct operation *operation)
{
    struct job_export *export = operation->data;
    export->is_waiting = false;
    if (export->is_gone) {
        operation_end(operation);
        return;
    }
    buffer_clear(&export->piece);
    export->is_reading = true;
    scan_for(operation, read_piece, on_read);
}

static void on_drained(void *arg)
{
    const struct job_export *export = arg;
    if (!export->is_reading && !export->is_waiting)
        read_next(export->operation);
}

/* `on_read` or `read_next` ends the operation if it still comes. */
static void on_closed(void *arg)
{
    struct job_export *export = arg;
    export->is_gone = true;
    if (!export->is_reading && (!export->is_waiting || operation_retry_cancel(export->operation)))
        operation_end(export->operation);
}

/* False: the operation has ended. */
static bool begin(struct operation *operation)
{
    static const char headers[] = "Cache-Control: no-store\r\n";
    struct job_export *export = operation->data;
    const struct http_response head = {
        .status = 200, .content_type = "application/x-ndjson", .headers = {headers, sizeof headers - 1}};
    const struct http_stream stream = {
        .drained = on_drained, .closed = on_closed, .arg = export, .unsent_max = PIECE_BYTES, .is_cut_by_drain = true};
    export->is_begun = http_stream_begin(operation->api->server, operation->token, &head, &stream);
    if (!export->is_begun)
        operation_end(operation);
    return export->is_begun;
}

/* After the head an error can only cut the answer. */
static void on_read(struct operation *operation, enum status status, const struct error *err)
{
    struct http_server *server = operation->api->server;
    struct job_export *export = operation->data;
    export->is_reading = false;
    if (export->is_gone) {
        operation_end(operation);
    } else if (status == STATUS_OVERLOADED && export->is_begun) {
        export->is_waiting = true;
        operation_retry_later(operation, read_next);
    } else if (status != STATUS_OK && !export->is_begun) {
        operation_refuse(operation, err);
    } else if (status != STATUS_OK) {
        LOG_ERROR("an export of jobs was cut", LOG_ERROR_FIELD(err));
        http_stream_cut(server, operation->token);
    } else if (!bearer_holds(operation->api, &export->bearer, &export->filter.scope)) {
        if (export->is_begun || begin(operation))
            http_stream_cut(server, operation->token);
    } else if (export->is_begun || begin(operation)) {
        http_stream_send(server, operation->token, buffer_bytes(&export->piece));
        buffer_deinit(&export->piece);
        if (!export->is_last && http_stream_unsent(server, operation->token) == 0)
            read_next(operation);
        else if (export->is_last && http_stream_end(server, operation->token)) /* otherwise on_closed follows */
            operation_end(operation);
    }
}

static void handle_job_export(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {JOB_FILTER_PARAMETERS, NULL};
    struct api *api = arg;
    struct error err;
    struct job_export *export = calloc(1, sizeof *export);
    (void)match;
    if (export == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    export->api = api;
    export->reader = job_reader(&api->caller);
    export->filter.scope = api->caller.scope;
    buffer_init(&export->piece, PIECE_BYTES + JOB_TEXT_MAX);
    bearer_keep(api, request, &export->bearer);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        status = job_filter_parse(request, &export->filter, &err);
    if (status != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        discard(export);
        return;
    }
    export->operation = operation_begin(api, request, NULL, export, discard);
    if (export->operation != NULL)
        read_next(export->operation);
}

const struct route export_routes[] = {
    {METHOD_GET, "/api/v1/jobs:export", handle_job_export, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
