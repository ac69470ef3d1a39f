/* Reads the audit log: a list, the newest first, or lines of JSON, the oldest first, as the hashes go over them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/options/schema.h"
#include "lib/secrets/variable.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/audit_action.h"
#include "node/api/request/audit_entry.h"
#include "node/api/request/operation.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "state/audit/rows.h"
#include "state/jobs/selection.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"

enum { PAGE_KIND = 'a', ACTION_SIZE = 64, TIME_DIGITS = 24, NEEDLE_MAX = 1024 };
static const char lines_type[] = "application/x-ndjson";

struct audit_query {
    struct page page;
    bool is_lines, is_rising;                                                          /* oldest first */
    char principal[PRINCIPAL_TEXT_SIZE], action[ACTION_SIZE], job[JOB_REFERENCE_SIZE]; /* "": any */
    int64_t since_ms, until_ms;                                                        /* 0: any */
    /* written on the thread pool: */
    char since[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE];
    bool is_by_name;      /* no job has the name in `job` now */
    struct buffer needle; /* what the target of the job's rows has */
    struct buffer text;   /* the answer */
    struct json_writer w;
    uint32_t listed, examined;
    uint8_t next[AUDIT_KEY_SIZE]; /* key of the first row of the next page */
    bool is_full;
};

static void query_free(void *data)
{
    struct audit_query *query = data;
    buffer_deinit(&query->needle);
    buffer_deinit(&query->text);
    free(query);
}

/* --- filters --- */

/* Names and actions need no escapes. The member can also be `null`. */
static bool is_text(struct bytes json, const char *text)
{
    size_t size = strlen(text);
    return json.size == size + 2 && ((const char *)json.data)[0] == '"' &&
           memcmp((const char *)json.data + 1, text, size) == 0;
}

/* "job" stands for all actions that begin with "job.". */
static bool is_action(struct bytes json, const char *text)
{
    size_t size = strlen(text);
    return is_text(json, text) || (json.size > size + 2 && ((const char *)json.data)[size + 1] == '.' &&
                                   memcmp((const char *)json.data + 1, text, size) == 0);
}

static bool is_in_time(const struct audit_query *query, struct bytes json)
{
    struct bytes at = audit_member(json, "at");
    const char *text = (const char *)at.data + 1;
    if (at.size != TIME_DIGITS + 2)
        return false;
    return (query->since_ms == 0 || memcmp(text, query->since, TIME_DIGITS) >= 0) &&
           (query->until_ms == 0 || memcmp(text, query->until, TIME_DIGITS) < 0);
}

/* Locks, calendars and the like can have the name of a job. */
static bool is_of_job(const struct audit_query *query, struct bytes target)
{
    static const char type[] = "{\"type\":\"job\"", of_run[] = "\"job_id\":";
    return memmem(target.data, target.size, query->needle.data, query->needle.size) != NULL &&
           (memmem(target.data, target.size, type, sizeof type - 1) != NULL ||
            memmem(target.data, target.size, of_run, sizeof of_run - 1) != NULL);
}

/* The entry of a rename has the new name as its target. */
static bool renames_job(const struct audit_query *query, struct bytes json)
{
    return is_action(audit_member(json, "action"), "job") &&
           is_text(document_member(audit_member(json, "before"), "name"), query->job);
}

static bool wants(const struct audit_query *query, struct bytes json)
{
    struct bytes target = audit_member(json, "target");
    return is_in_time(query, json) &&
           (query->principal[0] == '\0' || is_text(audit_member(json, "principal"), query->principal)) &&
           (query->action[0] == '\0' || is_action(audit_member(json, "action"), query->action)) &&
           (query->needle.size == 0 || is_of_job(query, target) || (query->is_by_name && renames_job(query, json)));
}

/* A job is found by its id, also under earlier names. One that was deleted is found by the name that it had. */
static enum status find_job(struct audit_query *query, struct state_view *view, struct error *err)
{
    struct bytes text = {query->job, strlen(query->job)};
    char job[ID_TEXT_SIZE];
    struct id id;
    if (text.size == 0)
        return STATUS_OK;
    enum status status =
        id_parse(JOB_ID_PREFIX, text.data, text.size, &id) ? STATUS_OK : job_lookup(view, text, &id, err);
    if (status == STATUS_OK) {
        id_format(JOB_ID_PREFIX, &id, job);
        buffer_appendf(&query->needle, "id\":\"%s\"", job);
    } else if (status == STATUS_NOT_FOUND) {
        struct json_writer w = json_writer_on(&query->needle);
        query->is_by_name = true;
        buffer_append_string(&query->needle, "name\":");
        json_string(&w, query->job);
    } else {
        return status;
    }
    return query->needle.failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

/* --- the walk --- */

/* Whether the row is about a variable whose name suggests a secret, and which has not been declared public. */
static bool may_have_secret(struct state_view *view, const cJSON *row)
{
    const char *name = json_get_text(json_get(row, "target"), "name");
    if (!variable_name_is_secret(name))
        return false;

    struct resource_row stored;
    struct variable variable;
    struct error ignored; /* the variable may be deleted */
    if (state_get_resource(view, RESOURCE_VARIABLE, name, &stored, &ignored) != STATUS_OK)
        return true;
    return variable_look(name, stored.document, &variable, &ignored) != STATUS_OK || variable_is_masked(&variable);
}

/* Older releases have logged the values of such variables. */
static void list_variable_row(struct audit_query *query, struct state_view *view, struct bytes json)
{
    auto_json cJSON *row = cJSON_ParseWithLength(json.data, json.size);
    bool is_done = row != NULL;
    if (is_done && may_have_secret(view, row)) {
        static const char *const sides[] = {"before", "after"};
        for (size_t i = 0; i < sizeof sides / sizeof *sides; i++) {
            cJSON *value = json_get(json_get(row, sides[i]), "value");
            if (cJSON_IsString(value))
                is_done &= cJSON_SetValuestring(value, PLUGIN_SECRET_MASK) != NULL;
        }
    }

    if (is_done)
        json_tree(&query->w, row);
    else
        query->text.failed = STATUS_NO_MEMORY;
}

static bool is_of_variable(struct bytes json)
{
    static const char type[] = "{\"type\":\"variable\"";
    const struct bytes target = audit_member(json, "target");
    return target.size >= strlen(type) && memcmp(target.data, type, strlen(type)) == 0;
}

/* Lines are never masked, because that would break their hash chain. */
static void list_row(struct audit_query *query, struct state_view *view, struct bytes json)
{
    if (query->is_lines) {
        buffer_append(&query->text, json.data, json.size);
        buffer_append_char(&query->text, '\n');
    } else if (is_of_variable(json)) {
        list_variable_row(query, view, json);
    } else {
        json_raw(&query->w, json.data, json.size);
    }
    query->listed++;
}

/* False: the page ends here. */
static bool read_row(struct audit_query *query, struct state_view *view, struct rows *rows)
{
    struct audit_row row;
    memcpy(query->next, rows->key.bytes, sizeof query->next);
    query->is_full =
        query->listed == query->page.limit || query->examined == SCAN_ROWS_MAX || query->text.size >= API_PAGE_BYTES;
    if (query->is_full || !rows_decode(rows, &row))
        return false;
    query->examined++;
    if (wants(query, row.json))
        list_row(query, view, row.json);
    return query->is_rising || row.stamp_ms >= query->since_ms; /* no older row is from a later time */
}

/* A row that cannot be read counts as a later one; the list reports it. */
static bool is_since(struct state_view *view, uint64_t id, int64_t since_ms)
{
    struct audit_row row;
    struct error ignored;
    return row_get(view, KEY(&audit_table, id), &row, &ignored) != STATUS_OK || row.stamp_ms >= since_ms;
}

/* Rows have no gaps, and their stamps rise: finds the first one from `since_ms` on. */
static enum status find_since(struct state_view *view, int64_t since_ms, struct row_key *ret, struct error *err)
{
    struct rows first = rows_of(view, KEY(&audit_table), err), last = rows_backward(view, KEY(&audit_table), NULL, err);
    uint64_t id;
    enum status status = rows_first_key(&first);
    if (status == STATUS_OK)
        status = rows_first_key(&last);
    if (status != STATUS_OK)
        return or_absent(status);
    BINARY_SEARCH(id, key_number(&first.key, 0), key_number(&last.key, 0), is_since(view, id, since_ms));
    *ret = *KEY(&audit_table, id);
    return STATUS_OK;
}

static enum status read_log(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct audit_query *query = data;
    const struct row_key *all = KEY(&audit_table);
    struct row_key from = key_extended(all, (struct bytes){query->page.cursor, query->page.cursor_size});
    (void)out; /* the answer's type depends on the request */
    time_format(query->since_ms, query->since);
    time_format(query->until_ms, query->until);
    enum status status = find_job(query, view, err);
    if (status == STATUS_OK && query->is_rising && from.size == 0 && query->since_ms != 0)
        status = find_since(view, query->since_ms, &from, err);
    query->w = json_writer_on(&query->text);
    if (!query->is_lines) {
        json_object_begin(&query->w);
        json_key(&query->w, "entries");
        json_array_begin(&query->w);
    }
    struct rows rows = query->is_rising ? rows_from(view, all, &from, err) : rows_backward(view, all, &from, err);
    while (status == STATUS_OK && rows_next_key(&rows) && read_row(query, view, &rows))
        continue;
    if (!query->is_lines) {
        json_array_end(&query->w);
        pagination_write_next(&query->w, PAGE_KIND,
                              (struct bytes){query->next, query->is_full ? sizeof query->next : 0});
        json_object_end(&query->w);
    }
    return rows_end(&rows, status);
}

/* --- the request --- */

static void on_read(struct operation *operation, enum status status, const struct error *err)
{
    struct audit_query *query = operation->data;
    char cursor[CURSOR_TEXT_SIZE], headers[CURSOR_TEXT_SIZE + 40] = "Vary: Accept\r\n";
    if (status != STATUS_OK) {
        operation_refuse(operation, err);
        return;
    }
    if (query->is_lines && query->is_full &&
        pagination_next(PAGE_KIND, (struct bytes){query->next, sizeof query->next}, cursor))
        (void)snprintf(headers, sizeof headers, "Vary: Accept\r\nX-Chronos-Next-Cursor: %s\r\n", cursor); /* fits */
    answer_bytes(operation->api, operation->token, 200, query->is_lines ? lines_type : "application/json", &query->text,
                 headers);
    operation_end(operation);
}

static enum status read_text(const struct http_request *request, const char *name, char *out, size_t size,
                             struct error *err)
{
    enum status status = STATUS_OK;
    if (http_query_get(request, name, out, size, &status) && status != STATUS_OK)
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", name),
                               "query parameter %s: bad percent-encoding, or too long", name);
    return STATUS_OK;
}

static enum status read_order(const struct http_request *request, struct audit_query *query, struct error *err)
{
    struct bytes accept = http_header_get(request, "Accept");
    char order[8] = "";
    query->is_lines = accept.size > 0 && memmem(accept.data, accept.size, lines_type, sizeof lines_type - 1) != NULL;
    enum status status = read_text(request, "order", order, sizeof order, err);
    if (status == STATUS_OK && order[0] != '\0' && strcmp(order, "asc") != 0 && strcmp(order, "desc") != 0)
        status = error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "order"),
                                 "query parameter order is asc (the oldest first) or desc");
    query->is_rising = order[0] != '\0' ? order[0] == 'a' : query->is_lines;
    return status;
}

static enum status read_query(const struct api *api, const struct http_request *request, struct audit_query *query,
                              struct error *err)
{
    static const char *const known[] = {"limit", "cursor", "since", "until",      "principal",
                                        "job",   "action", "order", "consistent", NULL};
    enum status status = query_check(request, known, err);
    if (status == STATUS_OK)
        status = read_order(request, query, err);
    if (status == STATUS_OK)
        status = read_text(request, "principal", query->principal, sizeof query->principal, err);
    if (status == STATUS_OK)
        status = read_text(request, "action", query->action, sizeof query->action, err);
    if (status == STATUS_OK && query->action[0] != '\0')
        status = audit_action_check(api, query->action, err);
    if (status == STATUS_OK)
        status = read_text(request, "job", query->job, sizeof query->job, err);
    if (status == STATUS_OK)
        (void)query_since(request, cluster_wall_ms(api->config.cluster), &query->since_ms, &status, err);
    if (status == STATUS_OK)
        (void)query_time(request, "until", &query->until_ms, &status, err);
    if (status == STATUS_OK)
        status = pagination_parse(request, PAGE_KIND, &query->page, err);
    if (status == STATUS_OK && query->page.cursor_size != 0 && query->page.cursor_size != AUDIT_KEY_SIZE)
        status = error_set(err, STATUS_MALFORMED, "this cursor belongs to another list; start without a cursor");
    return status;
}

static void handle_audit_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    struct audit_query *query = calloc(1, sizeof *query);
    (void)match;
    if (query == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    buffer_init(&query->needle, NEEDLE_MAX);
    buffer_init(&query->text, API_ANSWER_MAX);
    if (read_query(api, request, query, &err) != STATUS_OK) {
        query_free(query);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct operation *operation = operation_begin(api, request, NULL, query, query_free);
    if (operation != NULL)
        scan_for(operation, read_log, on_read);
}

const struct route audit_routes[] = {
    {METHOD_GET, "/api/v1/audit", handle_audit_list, ROLE_ADMINISTRATOR, NULL},
    {.pattern = NULL},
};
