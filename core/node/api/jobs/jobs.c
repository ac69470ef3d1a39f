/* One job: writes it for clients, reads it, and lists its missed due times. */
#include "node/api/jobs/jobs.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/hosts/copies.h"
#include "node/api/jobs/overview.h"
#include "node/api/jobs/machine_time.h"
#include "node/api/jobs/summary.h"
#include "node/api/request/answer.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "model/dependencies.h"
#include "node/job/masks.h"
#include "model/references.h"
#include "node/views/home_advice.h"
#include "node/views/join.h"
#include "node/views/managed.h"
#include "node/views/new_items.h"
#include "node/views/quarantine.h"
#include "node/views/recent_skips.h"
#include "state/jobs/selection.h"
#include "state/rounds/zone.h"
#include "state/scheduler/calls.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"
#include "state/health/outages.h"

static_assert(ETAG_HEADER_SIZE >= DECIMAL_TEXT_SIZE + sizeof "ETag: \"\"\r\n" - 1, "every version fits");

enum {
    MISSED_MAX = 1 << 20,
    FIELDS_TEXT_SIZE = 1024,
    RUNTIME_FIELDS_SIZE = 384, /* fields of an answer besides the document */
};

/* --- writing --- */

static void append_time(struct buffer *out, const char *key, int64_t ms)
{
    char text[TIME_TEXT_SIZE];
    buffer_append_string(out, ",\"");
    buffer_append_string(out, key);
    if (ms == 0) {
        buffer_append_string(out, "\":null");
        return;
    }
    time_format(ms, text);
    buffer_append_string(out, "\":\"");
    buffer_append_string(out, text);
    buffer_append_char(out, '"');
}

static void append_text(struct buffer *out, const char *key, const char *text)
{
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"");
    buffer_append_string(out, key);
    buffer_append_string(out, "\":");
    json_string(&w, text);
}

void job_secret_url(const struct api *api, bool is_hook, const char *key, char out[PING_URL_TEXT_SIZE])
{
    struct bytes base = config_public_url(config_in_force(api->config.config));
    (void)snprintf(out, PING_URL_TEXT_SIZE, "%.*s/%s/%s", (int)base.size, (const char *)base.data,
                   is_hook ? "hook" : "ping", key); /* both have limits */
}

/* Appends the members of a job that are not in its document. ping_url allows reporting runs, and hook_url starting
 * them, so viewers see neither. */
static enum status append_links(const struct api *api, struct state_view *view, uint64_t serial,
                                enum plugin_reader reader, struct buffer *out, struct error *err)
{
    struct job_spec spec;
    enum status status = depends_append(view, serial, out, err);
    if (status == STATUS_OK && reader == PLUGIN_READER_KNOWN)
        status = state_get_spec(view, serial, &spec, err);
    if (status != STATUS_OK || reader != PLUGIN_READER_KNOWN || spec.rules.ping_key.size == 0)
        return status;
    char url[PING_URL_TEXT_SIZE];
    job_secret_url(api, spec.rules.has_hook != 0, spec.rules.ping_key.data, url);
    append_text(out, spec.rules.has_hook ? "hook_url" : "ping_url", url);
    return STATUS_OK;
}

/* Written by hand, because a list calls it for each of a thousand jobs. Writes the id, then the document without its
 * first brace. */
enum status job_write_stored(const struct api *api, struct state_view *view, const struct id *id,
                             const struct job_row *row, enum plugin_reader reader, struct buffer *out,
                             struct error *err)
{
    struct job_marks marks = {.last_status = RUN_PENDING};
    const uint64_t serial = row->serial;
    char text[ID_TEXT_SIZE], updated_by[PRINCIPAL_TEXT_SIZE];
    if (row->document.size < 2)
        return error_set(err, STATUS_CORRUPT, "a stored job is empty");
    id_format(JOB_ID_PREFIX, id, text);
    buffer_expect(out, row->document.size + RUNTIME_FIELDS_SIZE);
    buffer_append_string(out, "{\"id\":\"");
    buffer_append_string(out, text);
    buffer_append_string(out, "\",");
    size_t begin = out->size;
    enum status status = STATUS_OK;
    const size_t by_size = row->updated_by.size < sizeof updated_by ? row->updated_by.size : sizeof updated_by - 1;
    if (by_size > 0)
        memcpy(updated_by, row->updated_by.data, by_size);
    updated_by[by_size] = '\0';
    if (masks_needed(api->config.registry, row->document, reader))
        status = masks_append(api->config.registry, row->document, reader, out, err);
    else
        buffer_append(out, row->document.data, row->document.size);
    if (status == STATUS_OK && row->serial != 0 && view != NULL)
        status = state_get_marks(view, row->serial, &marks, err);
    if (status == STATUS_OK && view != NULL && (serial == 0 || (marks.flags & MARKS_HAS_MORE) != 0))
        references_show_names(view, out, begin);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? error_set(err, STATUS_CORRUPT, "job %s has no marks", text) : status;
    if (out->failed != STATUS_OK)
        return error_set(err, out->failed, "the answer is too large; ask for fewer rows with limit=");
    memmove(out->data + begin, out->data + begin + 1, out->size - begin - 1);
    out->size -= 2; /* without the two braces of the document */
    buffer_append_string(out, row->enabled ? ",\"enabled\":true,\"version\":" : ",\"enabled\":false,\"version\":");
    buffer_append_int(out, row->version);
    if (!row->enabled && row->disabled_reason != DISABLED_NONE)
        append_text(out, "disabled_reason", disabled_reason_name(row->disabled_reason));
    append_time(out, "created_at", row->created_ms);
    append_time(out, "updated_at", row->updated_ms);
    if (updated_by[0] == '\0')
        buffer_append_string(out, ",\"updated_by\":null");
    else
        append_text(out, "updated_by", updated_by);
    append_time(out, "last_run", marks.last_run_ms);
    if (marks.last_status == RUN_PENDING) {
        buffer_append_string(out, ",\"last_status\":null");
    } else {
        buffer_append_string(out, ",\"last_status\":\"");
        buffer_append_string(out, run_status_name(marks.last_status));
        buffer_append_char(out, '"');
    }
    buffer_append_string(out, ",\"running\":");
    buffer_append_int(out, marks.active - marks.waiting);
    if ((marks.flags & MARKS_IS_QUARANTINED) != 0) {
        struct json_writer w = json_writer_on(out);
        buffer_append_string(out, ",\"quarantined\":");
        status = quarantine_write(&w, view, serial, err);
    }
    return status == STATUS_OK && (marks.flags & MARKS_HAS_MORE) != 0
               ? append_links(api, view, serial, reader, out, err)
               : status;
}

void job_write_next(const struct api *api, uint64_t serial, struct buffer *out)
{
    int64_t next_ms;
    const struct call_counts *calls = scheduler_job_calls(api->config.scheduler, serial);
    const char *held = scheduler_job_held(api->config.scheduler, serial);
    append_time(out, "next_run", scheduler_job_next(api->config.scheduler, serial, &next_ms) ? next_ms : 0);
    if (calls != NULL)
        buffer_appendf(out, ",\"call_counts\":{\"waiting\":%lld,\"running\":%lld,\"failed\":%lld}",
                       (long long)calls->of[CALL_WAITING], (long long)calls->of[CALL_RUNNING],
                       (long long)calls->of[CALL_FAILED]);
    if (held[0] != '\0') {
        struct json_writer w = json_writer_on(out);
        buffer_append_string(out, ",\"held\":");
        json_string(&w, held);
    }
    buffer_append_char(out, '}');
}

/* Appends nothing if the job has been deleted since its creation. */
static enum status append_stored_health(const struct api *api, const struct health_reader *reader, uint64_t serial,
                                        struct buffer *out, struct error *err)
{
    struct state_view view;
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));

    struct job_spec spec;
    enum status status = state_get_spec(&view, serial, &spec, err);
    if (status == STATUS_OK)
        status = job_health_append(reader, &view, &spec, out, err);
    state_view_end(&view);
    return or_absent(status);
}

/* `spec` is from `view`. Without a view, the job is new, and `spec` is not read. */
static enum status append_health(const struct api *api, const struct caller *caller, struct state_view *view,
                                 const struct job_spec *spec, const struct job_row *row, struct buffer *out,
                                 struct error *err)
{
    struct health_reader reader;
    if (!health_reader_init(&reader, api->config.registry, api->config.scheduler, cluster_wall_ms(api->config.cluster),
                            &caller->scope))
        return error_no_memory(err);

    const bool needs_view = view == NULL && (!row->enabled || reader.pause_count > 0);
    const enum status status = needs_view ? append_stored_health(api, &reader, row->serial, out, err)
                                          : job_health_append(&reader, view, spec, out, err);
    health_reader_deinit(&reader);
    return status;
}

void open_runs_append(const struct run_counts *counts, struct buffer *out)
{
    enum reason most = REASON_NONE;
    if (counts->waiting + counts->detached + counts->held_up == 0)
        return;
    for (int reason = REASON_NONE + 1; reason < REASON_COUNT; reason++)
        if (counts->reasons[reason] > (most != REASON_NONE ? counts->reasons[most] : 0))
            most = (enum reason)reason;
    buffer_appendf(out, ",\"open_runs\":{\"running\":%u,\"waiting\":%u", counts->running, counts->waiting);
    if (most != REASON_NONE)
        buffer_appendf(out, ",\"reason\":\"%s\",\"with_reason\":%u", reason_name(most), counts->reasons[most]);
    if (counts->detached > 0)
        buffer_appendf(out, ",\"detached\":%u", counts->detached);
    if (counts->held_up > 0)
        buffer_appendf(out, ",\"waiting_in_executor\":%u", counts->held_up);
    buffer_append_char(out, '}');
}

static void append_open_runs(const struct api *api, uint64_t serial, struct buffer *out)
{
    struct run_counts counts = {.running = 0};
    scheduler_count_runs(api->config.scheduler, serial, &counts);
    open_runs_append(&counts, out);
}

/* The search is much faster than a walk over the members. */
static bool says_autonomous(struct bytes document)
{
    static const char key[] = "\"autonomous\":";
    return memmem(document.data, document.size, key, sizeof key - 1) != NULL &&
           document_member(document, "autonomous").size > 0;
}

static enum status append_round_zone(struct state_view *view, const struct job_spec *spec, struct buffer *out,
                                     struct error *err)
{
    bool uses_round_zone = false;
    TRY(state_uses_round_zone(view, spec, &uses_round_zone, err));
    if (!uses_round_zone)
        return STATUS_OK;

    char zone[ZONE_TEXT_SIZE];
    TRY(state_find_round_zone(view, spec, NULL, zone, err));
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"round_timezone\":");
    json_string(&w, zone);
    return STATUS_OK;
}

static enum status write_for(struct api *api, const struct caller *caller, struct state_view *view, const struct id *id,
                             const struct job_row *row, enum plugin_reader reader, struct buffer *out,
                             struct error *err)
{
    const uint64_t serial = row->serial;
    const bool has_health = serial != 0;
    const bool is_autonomous = view != NULL && says_autonomous(row->document);
    const struct bytes stored_name = document_member_text(row->document, "name");
    char name[JOB_NAME_TEXT_SIZE] = "";
    if (stored_name.size > 0 && stored_name.size < sizeof name)
        memcpy(name, stored_name.data, stored_name.size);
    enum status status = job_write_stored(api, view, id, row, reader, out, err);
    if (status == STATUS_OK && has_health && view != NULL && name[0] != '\0')
        status = managed_append(view, MANAGED_JOB, name, out, err);
    struct job_spec spec;
    if (status == STATUS_OK && has_health && view != NULL)
        status = state_get_spec(view, serial, &spec, err);
    if (status == STATUS_OK && has_health && view != NULL)
        status = home_append_kept_of(view, &spec, out, err);
    if (status == STATUS_OK && has_health && view != NULL)
        status = append_round_zone(view, &spec, out, err);
    if (status == STATUS_OK && has_health)
        append_open_runs(api, serial, out);
    if (status == STATUS_OK && has_health)
        status = append_health(api, caller, view, &spec, row, out, err);
    if (status == STATUS_OK && has_health && view != NULL)
        status = job_join_append(view, &spec, &caller->scope, out, err);
    if (status == STATUS_OK && has_health && view != NULL)
        status = copies_append_of_job(api, view, &caller->scope, id, is_autonomous, out, err);
    if (status != STATUS_OK)
        return status;
    job_write_next(api, serial, out);
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "the answer is too large");
}

enum status job_write(struct api *api, const struct caller *caller, struct state_view *view, const struct id *id,
                      const struct job_row *row, struct buffer *out, struct error *err)
{
    return write_for(api, caller, view, id, row, PLUGIN_READER_KNOWN, out, err);
}

/* --- selecting fields --- */

static enum status add_field(struct job_fields *fields, const char *name, struct error *err)
{
    const char *const *known = job_field_names(JOB_NAMES_SELECTABLE);
    for (size_t i = 0; known[i] != NULL; i++) {
        if (strcmp(known[i], name) != 0)
            continue;
        for (uint32_t field = 0; field < fields->count; field++)
            if (fields->names[field] == known[i])
                return STATUS_OK; /* a duplicate counts once */
        fields->names[fields->count++] = known[i];
        return STATUS_OK;
    }
    const char *near = nearest_word(name, known);
    if (near != NULL)
        return error_set(err, STATUS_MALFORMED, "fields: a job has no \"%s\"; did you mean \"%s\"?", name, near);
    return error_set(err, STATUS_MALFORMED, "fields: a job has no \"%s\"", name);
}

enum status job_fields_parse(const struct http_request *request, struct job_fields *ret, struct error *err)
{
    char text[FIELDS_TEXT_SIZE], *rest = text, *name;
    enum status status = STATUS_OK;
    *ret = (struct job_fields){.count = 0};
    if (!http_query_get(request, "fields", text, sizeof text, &status))
        return STATUS_OK;
    if (status != STATUS_OK)
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "fields"),
                               "query parameter fields is too long or badly encoded");
    while (status == STATUS_OK && (name = strsep(&rest, ",")) != NULL)
        status = add_field(ret, name, err);
    return status;
}

enum status job_fields_select(const struct job_fields *fields, struct bytes text, struct buffer *out, struct error *err)
{
    cJSON *json = NULL;
    if (fields->count == 0) {
        buffer_append(out, text.data, text.size);
        return STATUS_OK;
    }
    enum status status = json_parse(text.data, text.size, &json, err);
    if (status != STATUS_OK)
        return status;
    struct json_writer w = json_writer_on(out);
    struct buffer value;
    buffer_init(&value, JOB_TEXT_MAX);
    json_object_begin(&w);
    for (uint32_t i = 0; i < fields->count; i++) {
        const cJSON *member = json_get(json, fields->names[i]);
        buffer_clear(&value);
        if (member != NULL)
            json_print(&value, member);
        if (value.size == 0)
            continue;
        json_key(&w, fields->names[i]);
        json_raw(&w, value.data, value.size);
    }
    json_object_end(&w);
    buffer_deinit(&value);
    cJSON_Delete(json);
    return STATUS_OK;
}

/* --- GET /jobs/{job} --- */

struct job_answer {
    struct buffer body;
    char etag[ETAG_HEADER_SIZE];
    bool has_overview, not_modified;
};

/* A whole job lacks these members, because chronosctl 0.1 takes every unknown one for a change. */
static enum status append_overview(const struct api *api, struct state_view *view, uint64_t serial, struct buffer *out,
                                   struct error *err)
{
    struct attention_reader reader;
    struct job_spec spec;
    struct schedule *schedule = NULL;
    struct error ignored; /* `held` has the reason */
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status != STATUS_OK)
        return status;
    if (scheduler_compile(api->config.scheduler, &spec, &schedule, &ignored) != STATUS_OK)
        schedule = NULL;
    out->size--; /* the closing brace */
    status = attention_reader_init(&reader, api->config.registry, api->config.scheduler,
                                   cluster_wall_ms(api->config.cluster), &api->caller)
                 ? job_overview_append(&reader, view, serial, schedule, out, err)
                 : error_no_memory(err);
    health_reader_deinit(&reader.health);
    if (status == STATUS_OK)
        status = recent_skips_append(view, serial, out, err);
    if (status == STATUS_OK)
        status = job_summary_append(api, view, serial, out, err);
    if (status == STATUS_OK)
        status = new_items_append(view, &api->caller.scope, &spec, out, err);
    if (status == STATUS_OK)
        status = machine_time_append(api, view, &spec, schedule, out, err);
    buffer_append_char(out, '}');
    schedule_free(schedule);
    return status;
}

static enum status read_job(struct api *api, const struct http_request *request, struct bytes text,
                            const struct job_fields *fields, struct job_answer *ret, struct error *err)
{
    struct state_view view;
    struct job_row row;
    struct id id;
    struct bytes none_match = http_header_get(request, "If-None-Match");
    uint64_t serial = 0;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = job_lookup(&view, text, &id, err);
    if (status == STATUS_OK)
        status = state_get_job(&view, &id, &row, err);
    if (status == STATUS_OK && none_match.data != NULL && !ret->has_overview) /* which changes without the job */
        status = etag_matches(none_match, true, row.version, &ret->not_modified, err);
    if (status == STATUS_OK) {
        serial = row.serial;
        etag_header(row.version, ret->etag);
        if (!ret->not_modified)
            status = write_for(api, &api->caller, &view, &id, &row, job_reader(&api->caller), &ret->body, err);
        if (status == STATUS_OK && ret->has_overview && !ret->not_modified)
            status = append_overview(api, &view, serial, &ret->body, err);
    }
    state_view_end(&view);
    if (status != STATUS_OK || fields->count == 0)
        return status;
    struct buffer selected;
    buffer_init(&selected, JOB_TEXT_MAX);
    if (!ret->not_modified)
        status = job_fields_select(fields, buffer_bytes(&ret->body), &selected, err);
    buffer_deinit(&ret->body);
    ret->body = selected;
    return status;
}

static void handle_job_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"fields", "overview", NULL};
    struct api *api = arg;
    struct error err;
    struct job_fields fields;
    struct job_answer answer = {.not_modified = false};
    buffer_init(&answer.body, JOB_TEXT_MAX);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        status = job_fields_parse(request, &fields, &err);
    if (status == STATUS_OK)
        (void)query_bool(request, "overview", &answer.has_overview, &status, &err);
    if (status == STATUS_OK && answer.has_overview && fields.count > 0)
        status = error_set(&err, STATUS_MALFORMED, "overview=true and fields exclude each other");
    if (status == STATUS_OK)
        status = read_job(api, request, match->params[0], &fields, &answer, &err);
    if (status == STATUS_OK && !answer.not_modified) {
        answer_json(api, request->token, 200, &answer.body, answer.etag);
        return;
    }
    buffer_deinit(&answer.body);
    if (status == STATUS_OK)
        answer_empty(api, request->token, 304, answer.etag);
    else
        answer_error(api, request->token, request->request_id, &err);
}

/* --- GET /jobs/{job}/missed: due times that were due but did not run, newest first --- */

enum { MISSED_CURSOR = 'm' };

static void write_range(struct state_view *view, struct json_writer *w, const struct dropped_range *range)
{
    char outage[OUTAGE_TEXT_SIZE], detail[ERROR_TEXT_SIZE];
    struct error ignored; /* the reason is enough */
    const enum status status = outages_describe(view, range->first_ms, range->last_ms, outage, &ignored);
    const bool has_outage = status == STATUS_OK && outage[0] != '\0';
    (void)snprintf(detail, sizeof detail, "%s%s%s", outage, has_outage ? " " : "", reason_sentence(range->reason));

    json_object_begin(w);
    json_member_time(w, "first", range->first_ms);
    json_member_time(w, "last", range->last_ms);
    json_member_int(w, "count", (int64_t)range->count);
    json_member_bool(w, "at_least", range->at_least);
    json_member_string(w, "reason", reason_name(range->reason));
    json_member_string(w, "detail", detail);
    json_member_time(w, "decided_at", range->decided_ms);
    json_object_end(w);
}

/* A cursor is the key of the first range of its page. */
static enum status write_ranges(struct state_view *view, uint64_t serial, const struct page *page,
                                struct json_writer *w, struct error *err)
{
    const struct bytes cursor = {page->cursor, page->cursor_size};
    struct dropped_range range;
    struct row_key from;
    if (cursor.size > 0 && (!key_parse(&ranges_table, cursor, &from) || key_number(&from, 0) != serial))
        return error_set(err, STATUS_MALFORMED, "this cursor belongs to another list; start without a cursor");
    struct rows rows = rows_backward(view, KEY(&ranges_table, serial), cursor.size > 0 ? &from : NULL, err);
    json_object_begin(w);
    json_key(w, "missed");
    json_array_begin(w);
    for (uint32_t i = 0; i < page->limit && rows_next(&rows, &range); i++)
        write_range(view, w, &range);
    json_array_end(w);
    pagination_write_next(w, MISSED_CURSOR, rows_next_key(&rows) ? key_bytes(&rows.key) : (struct bytes){NULL, 0});
    json_object_end(w);
    return rows_end(&rows, STATUS_OK);
}

static enum status read_missed(struct state_view *view, struct bytes text, const struct page *page, struct buffer *out,
                               struct error *err)
{
    struct json_writer w = json_writer_on(out);
    struct job_row row;
    struct id id;
    enum status status = job_lookup(view, text, &id, err);
    if (status != STATUS_OK)
        return status;
    status = state_get_job(view, &id, &row, err);
    if (status != STATUS_OK)
        return status;
    return write_ranges(view, row.serial, page, &w, err);
}

static void handle_job_missed(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"limit", "cursor", NULL};
    struct api *api = arg;
    struct error err;
    struct buffer body;
    struct page page;
    struct state_view view;
    enum status status = query_check(request, known, &err);
    buffer_init(&body, MISSED_MAX);
    if (status == STATUS_OK)
        status = pagination_parse(request, MISSED_CURSOR, &page, &err);
    if (status == STATUS_OK)
        status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        status = read_missed(&view, match->params[0], &page, &body, &err);
        state_view_end(&view);
    }
    if (status == STATUS_OK) {
        answer_json(api, request->token, 200, &body, NULL);
        return;
    }
    buffer_deinit(&body);
    answer_error(api, request->token, request->request_id, &err);
}

const struct route job_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job", handle_job_get, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/jobs/:job/missed", handle_job_missed, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
