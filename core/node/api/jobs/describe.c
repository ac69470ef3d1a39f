/* The routes that spare clients their own copy of the job model: the fields of jobs, a job as a file has it, the
 * items of a file, typed lines, and the jobs of a crontab. They change nothing. YAML of a large job takes too long for
 * the loop, so they run as scans. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/warnings.h"
#include "model/describe/defaults.h"
#include "model/describe/earlier_defaults.h"
#include "model/describe/field_list.h"
#include "model/describe/file_form.h"
#include "model/describe/implied.h"
#include "model/files/items.h"
#include "model/files/json.h"
#include "model/read_member.h"
#include "model/scope.h"
#include "model/typed/lines.h"
#include "node/api/jobs/crontab.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"

enum { FILE_NAME_MAX = 255 };

/* What a scan needs of its request. */
struct question {
    const struct api *api;
    struct caller caller;
    int64_t now_ms;
    size_t size;
    char text[]; /* the body, or the job of the path */
};

static void ask(struct api *api, const struct http_request *request, struct bytes text, scan_read read)
{
    static const char *const no_parameters[] = {NULL};
    struct error err;
    if (query_check(request, no_parameters, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }

    struct question *question = calloc(1, sizeof *question + text.size + 1);
    if (question == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    question->api = api;
    question->caller = api->caller;
    question->now_ms = cluster_wall_ms(api->config.cluster);
    question->size = text.size;
    if (text.size > 0)
        memcpy(question->text, text.data, text.size);

    scan_start(api, request, read, question, free);
}

static enum status first_field_error(const struct field_errors *errors, struct error *err)
{
    if (errors->count == 0)
        return STATUS_OK;

    (void)error_set_field(err, STATUS_INVALID, errors->items[0].field, "%s", errors->items[0].message);
    err->cause = errors->items[0].cause;
    return STATUS_INVALID;
}

/* --- GET /job-fields --- */

static enum status list_fields(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct question *question = data;
    struct json_writer w = json_writer_on(out);
    (void)view;

    json_object_begin(&w);
    json_key(&w, "fields");
    TRY(job_fields_describe(&config_in_force(question->api->config.config)->scheduler, &w, err));
    json_object_end(&w);
    return STATUS_OK;
}

static void handle_job_fields(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    ask(arg, request, (struct bytes){NULL, 0}, list_fields);
}

/* --- GET /jobs/{job}/file, POST /jobs:format --- */

static enum status write_yaml(struct json_writer *w, const char *key, const cJSON *value, struct error *err)
{
    auto_buffer struct buffer text = {.limit = API_ANSWER_MAX};
    TRY(json_to_yaml(value, &text, err));

    json_member_string(w, key, text.data);
    return STATUS_OK;
}

static enum status write_forms(const struct api *api, const cJSON *job, struct buffer *out, struct error *err)
{
    const struct scheduler_settings *settings = &config_in_force(api->config.config)->scheduler;

    /* Without its other defaults, a job of an earlier release would not be recognized as one. */
    auto_json cJSON *whole = cJSON_Duplicate(job, true);
    if (whole == NULL ||
        (defaults_era_of(job) == DEFAULTS_EARLIER && !defaults_spell_out(whole, DEFAULTS_EARLIER, NULL)))
        return error_no_memory(err);
    auto_json cJSON *file = job_file_form(whole, api->config.registry);
    if (file == NULL)
        return error_no_memory(err);

    if (defaults_era_of(job) == DEFAULTS_EARLIER && !implied_spell_out(whole))
        return error_no_memory(err);
    auto_json cJSON *spelled_out = job_file_form(whole, api->config.registry);
    if (spelled_out == NULL)
        return error_no_memory(err);
    auto_json cJSON *short_file = job_without_defaults(spelled_out, settings);
    auto_json cJSON *non_default = job_non_default(job, settings);
    if (short_file == NULL || non_default == NULL)
        return error_no_memory(err);

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, "file");
    json_tree(&w, file);
    TRY(write_yaml(&w, "yaml", file, err));
    TRY(write_yaml(&w, "short_yaml", short_file, err));
    json_key(&w, "non_default");
    json_tree(&w, non_default);
    json_object_end(&w);
    return STATUS_OK;
}

static enum status format_stored(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct question *question = data;
    struct id id;
    struct job_row row;
    TRY(scope_lookup(view, (struct bytes){question->text, question->size}, &question->caller.scope, &id, err));
    TRY(state_get_job(view, &id, &row, err));

    auto_buffer struct buffer text = {.limit = API_ANSWER_MAX};
    TRY(job_write_stored(question->api, view, &id, &row, job_reader(&question->caller), &text, err));
    buffer_append_char(&text, '}');
    if (text.failed != STATUS_OK)
        return error_no_memory(err);

    auto_json cJSON *job = NULL;
    TRY(json_parse(text.data, text.size, &job, err));
    return write_forms(question->api, job, out, err);
}

static void handle_job_file(void *arg, const struct http_request *request, const struct route_match *match)
{
    ask(arg, request, match->params[0], format_stored);
}

static enum status format_draft(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct question *question = data;
    (void)view;

    auto_json cJSON *job = NULL;
    TRY(json_parse_request(question->text, question->size, &job, err));
    if (!cJSON_IsObject(job))
        return error_set(err, STATUS_MALFORMED, "send a job as an object: {\"name\": \"nightly\"}");
    return write_forms(question->api, job, out, err);
}

static void handle_job_format(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    ask(arg, request, request->body, format_draft);
}

/* --- POST /files:read --- */

static void keep_warning(const struct file_text *file, const struct yaml_fault *warning)
{
    warnings_add(file->arg, warning->warning, "", "%s:%u:%u: %s", file->label, warning->line, warning->column,
                 warning->sentence);
}

/* The file borrows its name and its text from `body`. */
static enum status read_file_body(const cJSON *body, struct file_text *file, struct error *err)
{
    static const char *const known[] = {"name", "text", NULL}, *const nothing[] = {NULL};
    if (!cJSON_IsObject(body))
        return error_set(err, STATUS_MALFORMED, "send an object: {\"name\": \"jobs.yaml\", \"text\": \"...\"}");

    struct field_errors errors = {.count = 0};
    const struct fields fields = {.object = body, .prefix = "", .errors = &errors};
    fields_check_known(&fields, known, nothing);
    file->label = field_string(&fields, "name", "text");
    file->text = field_string(&fields, "text", "");
    file->size = strlen(file->text);

    if (field_get(&fields, "text") == NULL)
        field_refuse(&fields, "text", "is required");
    if (strlen(file->label) > FILE_NAME_MAX)
        field_refuse(&fields, "name", "has at most %d bytes", FILE_NAME_MAX);
    return first_field_error(&errors, err);
}

static enum status write_item(const struct api *api, const struct manifest_item *item, struct json_writer *w,
                              struct error *err)
{
    auto_buffer struct buffer text = {.limit = API_ANSWER_MAX};
    json_print(&text, item->json);
    if (text.failed != STATUS_OK)
        return error_no_memory(err);

    json_object_begin(w);
    json_member_string(w, "list", kinds[item->kind].list);
    json_member_string(w, "name", json_get_string(item->json, "name"));
    if (yaml_line_of(item->json) > 0)
        json_member_int(w, "line", yaml_line_of(item->json));
    json_key(w, "document");
    json_raw(w, text.data, text.size);
    json_member_string(w, "json", text.data);

    if (item->kind == KIND_JOB) {
        auto_json cJSON *job = job_long_form(item->json, api->config.registry);
        if (job == NULL)
            return error_no_memory(err);
        json_key(w, "job");
        json_tree(w, job);
    }
    json_object_end(w);
    return STATUS_OK;
}

static enum status read_file(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct question *question = data;
    (void)view;

    auto_json cJSON *body = NULL;
    TRY(json_parse_request(question->text, question->size, &body, err));

    __attribute__((cleanup(warnings_deinit))) struct warnings warnings = {.count = 0};
    struct file_text file = {.use = YAML_JOBS_IN_REQUEST, .warn = keep_warning, .arg = &warnings};
    TRY(read_file_body(body, &file, err));

    __attribute__((cleanup(manifest_deinit))) struct manifest manifest = {.plain = KIND_JOB, .may_be_empty = true};
    const enum status status = manifest_parse(&manifest, &file, err);
    if (status != STATUS_OK) {
        cause_init(&err->cause, "file_unreadable", SUBJECT("file", file.label));
        return status;
    }

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, "items");
    json_array_begin(&w);
    for (size_t i = 0; i < manifest.count; i++)
        TRY(write_item(question->api, &manifest.items[i], &w, err));
    json_array_end(&w);
    warnings_write(&warnings, "", &w);
    json_object_end(&w);
    return STATUS_OK;
}

static void handle_file_read(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    ask(arg, request, request->body, read_file);
}

/* --- POST /lines:read --- */

/* The lines borrow their list from `body`, and their zone from `zones`. */
static enum status read_lines_body(const cJSON *body, struct zone_table *zones, struct typed_lines *lines,
                                   struct error *err)
{
    static const char *const known[] = {"kind", "lines", "timezone", NULL}, *const nothing[] = {NULL};
    if (!cJSON_IsObject(body))
        return error_set(err, STATUS_MALFORMED, "send an object: {\"kind\": \"tags\", \"lines\": [\"team=ops\"]}");

    struct field_errors errors = {.count = 0};
    const struct fields fields = {.object = body, .prefix = "", .errors = &errors};
    fields_check_known(&fields, known, nothing);
    lines->list = field_get(&fields, "lines");

    const char *kind = field_string(&fields, "kind", "");
    while (lines->kind < LINES_KIND_COUNT && strcmp(lines_kind_names[lines->kind], kind) != 0)
        lines->kind++;
    if (lines->kind == LINES_KIND_COUNT)
        field_refuse(&fields, "kind", "must be tags, sets or calendar");

    /* As in GET /times, only a text that needs an unknown zone is refused. */
    if (zone_table_get(zones, field_string(&fields, "timezone", "UTC"), &lines->zone, err) != STATUS_OK)
        lines->zone = NULL;
    return first_field_error(&errors, err);
}

static enum status write_lines(const struct question *question, struct zone_table *zones, struct buffer *out,
                               struct error *err)
{
    auto_json cJSON *body = NULL;
    TRY(json_parse_request(question->text, question->size, &body, err));

    struct typed_lines lines = {.now_ms = question->now_ms};
    TRY(read_lines_body(body, zones, &lines, err));

    auto_json cJSON *document = cJSON_CreateObject();
    if (document == NULL)
        return error_no_memory(err);
    TRY(typed_lines_read(&lines, document, err));

    json_print(out, document);
    return STATUS_OK;
}

static enum status read_lines(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct question *question = data;
    (void)view;

    struct zone_table *zones = NULL;
    TRY(zone_table_new(scheduler_zone_loader(question->api->config.scheduler), &zones, err));
    const enum status status = write_lines(question, zones, out, err);
    zone_table_free(zones);
    return status;
}

static void handle_lines_read(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    ask(arg, request, request->body, read_lines);
}

/* --- POST /crontabs:convert --- */

static enum status convert_crontab(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct question *question = data;
    const struct bytes body = {question->text, question->size};
    return crontab_convert_request(question->api, &question->caller, question->now_ms, body, view, out, err);
}

static void handle_crontab_convert(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    ask(arg, request, request->body, convert_crontab);
}

const struct route describe_routes[] = {
    {METHOD_GET, "/api/v1/job-fields", handle_job_fields, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/jobs/:job/file", handle_job_file, ROLE_VIEWER, NULL},
    {METHOD_POST, "/api/v1/jobs:format", handle_job_format, ROLE_VIEWER, NULL},
    {METHOD_POST, "/api/v1/files:read", handle_file_read, ROLE_VIEWER, NULL},
    {METHOD_POST, "/api/v1/lines:read", handle_lines_read, ROLE_VIEWER, NULL},
    {METHOD_POST, "/api/v1/crontabs:convert", handle_crontab_convert, ROLE_EDITOR, NULL},
    {.pattern = NULL},
};
