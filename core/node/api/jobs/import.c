/* POST /jobs:import: each line is a job, which this node creates or replaces with a request to itself. Some lines run
 * at a time, so that they share commits. Lines with depends_on come last (import_order.h). */
#include "node/api/jobs/imports.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/jobs/job_file_values.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "node/api/jobs/import_order.h"
#include "node/api/jobs/import_rename.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/bearer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/problem.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/index/job_filter.h"
#include "state/jobs/selection.h"
#include "lib/base/messages/cause.h"

enum {
    AT_ONCE = 192,        /* requests of one import */
    PER_TURN = 64,        /* lines that begin in one turn of the loop: they are committed while the next ones begin */
    TRIES_MAX = 3,        /* of a line whose job is created or deleted by others meanwhile */
    BLANK_MAX = 10000,    /* blank lines in one turn of the loop */
    PING_URL_SIZE = 80,   /* the end of a ping_url, with the key */
    UNSENT_MAX = 1 << 20, /* bytes of results; beyond it the import waits for the client */
    /* Bytes of the lines that run, after which no further one begins: one turn may have to finish all of them. */
    RUNNING_BYTES_MAX = 64 * 1024,
    RESULTS_MAX = AT_ONCE * 128 * 1024,
};

static_assert(JOB_IMPORTS_MAX * AT_ONCE < SUBREQUESTS_MAX, "imports leave room for other requests");

static const char lines_type[] = "application/x-ndjson";
static const struct bytes nothing = {NULL, 0};

enum on_conflict { ON_CONFLICT_FAIL, ON_CONFLICT_SKIP, ON_CONFLICT_REPLACE };

enum step {
    STEP_NONE, /* the place is free */
    STEP_BEGIN,
    STEP_CREATE,
    STEP_COMPARE, /* a PUT with dry_run, which tells whether the job would change */
    STEP_CHANGE,  /* the next turn of the loop sends the PUT */
    STEP_REPLACE,
};

/* A line whose request runs. */
struct running {
    struct import *import;
    enum step step;
    uint32_t tries;
    struct import_line line;
    bool cuts_parents; /* a dry run without depends_on: a line before this one opens the cycle that the state has */
    bool is_cut;       /* the dry run lacks parents, so the job differs from the stored one */
    bool names_users;  /* the server has refused it because of a job below, which may change, too */
    char ping_url[PING_URL_SIZE];           /* of the line */
    char name[JOB_NAME_TEXT_SIZE];          /* "": unknown */
    char previous_name[JOB_NAME_TEXT_SIZE]; /* "": the line has none */
    bool is_renamed;                        /* `job` has the previous name */
    struct id job;                          /* COMPARE and later */
    char id[ID_TEXT_SIZE];                  /* of the job, for the result; "": none */
    struct http_token token;                /* of the request */
};

struct import {
    struct imports *all;
    struct import *next, *previous;
    struct http_token token;
    struct caller caller;
    struct bearer bearer;
    struct share_hold hold;
    char request_id[40];
    const char *route; /* for turn_switch */
    uint8_t peer[16];
    bool has_peer;
    enum on_conflict on_conflict;
    bool dry_run, allows_past, shows_jobs;
    struct buffer text; /* of the request */
    size_t at;
    uint32_t number;
    struct import_order order;
    bool has_renames; /* otherwise `names` stays empty */
    struct import_names names;
    struct running running[AT_ONCE];
    uint32_t running_count, nameless_count;
    size_t running_bytes;
    uint32_t place;        /* of `running`, where the next slice starts */
    struct buffer results; /* not sent yet */
};

struct imports {
    struct api *api;
    struct import *first;
    uint32_t count;
    struct import *turn; /* it gets the next slice; NULL: the first one */
    uv_idle_t idle;      /* a timer of 0 ms would run again within the same turn of the loop */
    bool is_closed;
};

static void arm(struct imports *all);

static void end_import(struct import *import)
{
    struct imports *all = import->all;
    for (uint32_t i = 0; i < AT_ONCE; i++)
        if (import->running[i].step != STEP_NONE)
            subrequest_forget(&all->api->subrequests, import->running[i].token);
    if (import->previous != NULL)
        import->previous->next = import->next;
    else
        all->first = import->next;
    if (import->next != NULL)
        import->next->previous = import->previous;
    if (all->turn == import)
        all->turn = import->next;
    all->count--;
    share_release(&import->hold);
    import_names_deinit(&import->names);
    import_order_deinit(&import->order);
    buffer_deinit(&import->text);
    buffer_deinit(&import->results);
    free(import);
}

static bool has_text(struct bytes in, const char *text)
{
    return in.size > 0 && memmem(in.data, in.size, text, strlen(text)) != NULL;
}

/* --- results --- */

/* Adds what the client must know of a stored job: a secret URL that its senders lack, and warnings. */
static void write_news(struct json_writer *w, const struct running *running, struct bytes answer)
{
    const struct bytes warnings = document_member(answer, "warnings");
    struct error ignored;
    cJSON *job = NULL;
    const bool has_url = has_text(answer, "\"ping_url\":") || has_text(answer, "\"hook_url\":");
    if (has_url && json_parse(answer.data, answer.size, &job, &ignored) != STATUS_OK)
        w->out->failed = STATUS_NO_MEMORY; /* ends the import */
    const char *url = job != NULL ? job_file_new_url(job, running->ping_url) : NULL;
    if (url != NULL)
        json_member_string(w, job_file_url_member(url), url);
    if (warnings.size > 0) {
        const struct bytes details = document_member(answer, "warning_details");
        json_key(w, "warnings");
        json_raw(w, warnings.data, warnings.size);
        json_key(w, "warning_details");
        json_raw(w, details.data, details.size);
    }
    cJSON_Delete(job);
}

/* False: the job is gone, or cannot be read. */
static bool write_stored(const struct running *running, struct buffer *out)
{
    struct import *import = running->import;
    struct api *api = import->all->api;
    struct state_view view;
    struct job_row row;
    struct error ignored; /* the client can ask for the job */
    if (state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    const bool done = state_get_job(&view, &running->job, &row, &ignored) == STATUS_OK &&
                      job_write(api, &import->caller, &view, &running->job, &row, out, &ignored) == STATUS_OK;
    state_view_end(&view);
    return done && out->failed == STATUS_OK;
}

/* After a comparison it is the stored job, which the caller may read, because the comparison has succeeded. */
static void show_job(struct json_writer *w, const struct running *running, struct bytes answer)
{
    struct buffer stored;
    buffer_init(&stored, RESULTS_MAX / 4);
    if (running->step == STEP_COMPARE)
        answer = write_stored(running, &stored) ? buffer_bytes(&stored) : nothing;
    if (answer.size > 0 && w->out->size + answer.size < RESULTS_MAX / 2) {
        json_key(w, "job");
        json_raw(w, answer.data, answer.size);
    }
    buffer_deinit(&stored);
}

/* `problem`, `job`: the answer to the line's request, or empty. */
static void write_result(struct running *running, const char *result, struct bytes problem, struct bytes job)
{
    struct import *import = running->import;
    struct json_writer w = json_writer_on(&import->results);
    json_object_begin(&w);
    json_member_int(&w, "line", running->line.number);
    if (running->name[0] != '\0')
        json_member_string(&w, "name", running->name);
    json_member_string(&w, "result", result);
    if (running->id[0] != '\0')
        json_member_string(&w, "id", running->id);
    if (job.size > 0)
        write_news(&w, running, job);
    if (import->shows_jobs && (job.size > 0 || running->id[0] != '\0'))
        show_job(&w, running, job);
    if (problem.size > 0) {
        json_key(&w, "problem");
        json_raw(&w, problem.data, problem.size);
    }
    json_object_end(&w);
    buffer_append_char(&import->results, '\n');
    running->step = STEP_NONE;
    import->running_count--;
    import->running_bytes -= running->line.size;
    import->nameless_count += running->name[0] == '\0' && problem.size > 0;
}

static void write_done(struct running *running, const char *result)
{
    write_result(running, result, nothing, nothing);
}

static void refuse_line(struct running *running, const struct error *err)
{
    struct field_errors errors = {.count = 0};
    field_errors_add_error(&errors, err->field, err);

    auto_buffer struct buffer problem = {.limit = UNSENT_MAX};
    problem_write(&problem, err->code, status_http(err->code), err->message, running->import->request_id, &errors);
    write_result(running, "failed", problem.failed == STATUS_OK ? buffer_bytes(&problem) : (struct bytes){"{}", 2},
                 nothing);
}

static void end_without_memory(struct import *import)
{
    import->results.failed = STATUS_NO_MEMORY; /* go_on cuts the answer */
    arm(import->all);
}

/* A new job's id is in "Location: /api/v1/jobs/job_...". */
static void read_id(struct running *running, const struct http_response *response)
{
    static const char begin[] = "/api/v1/jobs/";
    const struct bytes in = response->headers;
    const char *at = in.size > 0 ? memmem(in.data, in.size, begin, sizeof begin - 1) : NULL;
    const char *from = at != NULL ? at + sizeof begin - 1 : NULL;
    const char *end = at != NULL ? memchr(from, '\r', (size_t)((const char *)in.data + in.size - from)) : NULL;
    if (running->step >= STEP_COMPARE)
        id_format(JOB_ID_PREFIX, &running->job, running->id);
    else if (end != NULL && (size_t)(end - from) < sizeof running->id)
        memcpy(running->id, from, (size_t)(end - from)); /* the rest is zero */
}

static void take_success(struct running *running, const struct http_response *response)
{
    struct import *import = running->import;
    const bool is_new = running->step == STEP_CREATE;
    const bool is_same = running->step == STEP_COMPARE && has_text(response->headers, "ETag:") && !running->is_cut;
    if (running->step == STEP_COMPARE && !is_same && !import->dry_run) {
        running->step = STEP_CHANGE;
        return;
    }
    if (import->dry_run && !is_same &&
        !import_order_assume(&import->order, running->name, is_new || running->is_renamed))
        end_without_memory(import);
    read_id(running, response);
    if (is_same)
        write_done(running, "unchanged");
    else
        write_result(running, is_new ? "created" : "replaced", nothing, response->body);
}

/* True if only the state has the cycle, because the dry run has not stored the lines before this one. */
static bool is_old_cycle(const struct running *running, const cJSON *problem)
{
    return running->import->dry_run && !running->cuts_parents && running->line.node != NULL &&
           !running->line.node->has_cycle && job_file_is_cycle(problem);
}

static void take_problem(struct running *running, const struct http_response *response)
{
    const struct import *import = running->import;
    struct error ignored;
    cJSON *problem = NULL;
    if (json_parse(response->body.data, response->body.size, &problem, &ignored) != STATUS_OK) {
        write_result(running, "failed", (struct bytes){"{}", 2}, nothing); /* there was no memory for more */
        return;
    }
    const char *code = json_get_string(problem, "code");
    const bool is_taken = code != NULL && strcmp(code, status_name(STATUS_NAME_TAKEN)) == 0;
    const bool is_raced = running->step == STEP_CREATE ? is_taken : response->status == 404;
    if (is_taken && import->on_conflict == ON_CONFLICT_SKIP) {
        write_done(running, "skipped");
    } else if (is_raced && import->on_conflict == ON_CONFLICT_REPLACE && running->tries < TRIES_MAX) {
        running->step = STEP_BEGIN;
    } else if (is_old_cycle(running, problem)) {
        running->cuts_parents = true;
        running->tries--; /* nobody else has changed the job */
        running->step = STEP_BEGIN;
    } else if (!running->names_users && job_file_is_in_use(problem)) {
        running->names_users = true;
        running->tries--;
        running->step = STEP_BEGIN;
    } else {
        write_result(running, "failed", response->body, nothing);
    }
    cJSON_Delete(problem);
}

static void on_answer(void *arg, const struct http_response *response)
{
    struct running *running = arg;
    if (response->status < 300)
        take_success(running, response);
    else
        take_problem(running, response);
    arm(running->import->all);
}

/* --- requests --- */

static struct bytes text_of(const struct running *running)
{
    return (struct bytes){running->import->text.data + running->line.at, running->line.size};
}

/* NULL: the request will tell why. */
static cJSON *parse_line(const struct running *running)
{
    const struct bytes text = text_of(running);
    struct error ignored;
    cJSON *json = NULL;
    return json_parse_request(text.data, text.size, &json, &ignored) == STATUS_OK ? json : NULL;
}

static void read_members(struct running *running, cJSON *json)
{
    cJSON *name = json_get(json, "name");
    const char *url = job_file_url(json);
    const size_t url_size = url != NULL ? strlen(url) : 0;
    const size_t kept = url_size < sizeof running->ping_url ? url_size : sizeof running->ping_url - 1;
    if (name != NULL && scalar_make_text(name) && cJSON_IsString(name) &&
        strlen(name->valuestring) < sizeof running->name)
        memcpy(running->name, name->valuestring, strlen(name->valuestring) + 1);
    if (url != NULL)
        memcpy(running->ping_url, url + url_size - kept, kept); /* the rest is zero */
}

/* Most lines begin with the name, and have nothing else that the import must know. False: parse the line. A job that is
 * skipped gets no request, which would find a damaged line. */
static bool read_plain_name(struct running *running)
{
    static const char begin[] = "{\"name\":\"";
    const struct bytes text = text_of(running);
    const char *line = text.data;
    if (running->import->on_conflict == ON_CONFLICT_SKIP || text.size < sizeof begin || line[text.size - 1] != '}' ||
        memcmp(line, begin, sizeof begin - 1) != 0 || has_text(text, "depends_on") || has_text(text, "ping_url") ||
        has_text(text, "hook_url") || running->import->has_renames || has_text(text, "\\u"))
        return false;
    const char *name = line + sizeof begin - 1;
    const size_t size =
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"); /* to the } */
    if (name[size] != '"' || size >= sizeof running->name)
        return false;
    memcpy(running->name, name, size); /* the rest is zero */
    return true;
}

static void read_previous_name(struct running *running, cJSON *json)
{
    struct import *import = running->import;
    struct error err;
    if (!import->has_renames || running->name[0] == '\0')
        return;

    if (import_names_add(&import->names, running->name, json, running->previous_name, &err) != STATUS_OK)
        refuse_line(running, &err);
}

/* Gives the line a free place, unless it must wait for the jobs that it depends on. */
static void take_line(struct import *import, struct running *running, struct import_line line)
{
    *running = (struct running){.import = import, .line = line};
    cJSON *json = read_plain_name(running) ? NULL : parse_line(running);
    const cJSON *parents = json_get(json, "depends_on");
    read_members(running, json);
    if (line.node != NULL || parents == NULL || running->name[0] == '\0') {
        running->step = STEP_BEGIN;
        import->running_count++;
        import->running_bytes += line.size;
        read_previous_name(running, json);
    } else if (!import_order_hold(&import->order, line, running->name, parents)) {
        end_without_memory(import);
    }
    cJSON_Delete(json);
}

static bool is_cut(const void *arg, const char *parent)
{
    const struct running *running = arg;
    const struct job_node *node = job_graph_find(&running->import->order.graph, parent);
    return running->cuts_parents || (node != NULL && node->is_coming);
}

/* The line as the server must get it; `out` has it if that is another text. */
static struct bytes body_of(struct running *running, struct buffer *out)
{
    const bool may_cut = running->import->dry_run && running->line.node != NULL;
    cJSON *json = may_cut || running->step != STEP_CREATE ? parse_line(running) : NULL;
    if (json == NULL)
        return text_of(running);
    job_file_drop_enabled(json);
    const bool uses_values = may_cut && has_text(text_of(running), "${");
    if (!import_order_name_changing(&running->import->order, buffer_bytes(&running->import->text), json, uses_values,
                                    running->names_users))
        out->failed = STATUS_NO_MEMORY;
    if (may_cut && !job_file_cut(json, "depends_on", is_cut, running, &running->is_cut))
        out->failed = STATUS_NO_MEMORY;
    json_print(out, json);
    cJSON_Delete(json);
    return buffer_bytes(out);
}

static const char *query_of(const struct running *running)
{
    const struct import *import = running->import;
    const bool dry_run = import->dry_run || running->step == STEP_COMPARE;
    if (!import->allows_past)
        return dry_run ? "dry_run=true" : "";
    return dry_run ? "allow_past=true&dry_run=true" : "allow_past=true";
}

static bool find_job(struct running *running)
{
    const struct api *api = running->import->all->api;
    struct state_view view;
    struct error ignored; /* the request will tell it */
    if (running->name[0] == '\0' || state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    enum status status = state_find_job(&view, running->name, strlen(running->name), &running->job, &ignored);
    state_view_end(&view);
    return status == STATUS_OK;
}

static void send_request(struct running *running)
{
    struct import *import = running->import;
    struct api *api = import->all->api;
    const bool is_new = running->step == STEP_CREATE;
    const char *query = query_of(running);
    struct buffer body;
    char path[64] = "/api/v1/jobs";
    if (!is_new) {
        size_t size = strlen(path);
        path[size] = '/';
        id_format(JOB_ID_PREFIX, &running->job, path + size + 1);
    }
    buffer_init(&body, running->line.size + JOB_DOCUMENT_MAX); /* printing may make it longer */
    struct http_request request = {
        .method = is_new ? METHOD_POST : METHOD_PUT,
        .peer = import->has_peer ? import->peer : NULL,
        .path = {path, strlen(path)},
        .query = {query, strlen(query)},
        .body = body_of(running, &body),
    };
    memcpy(request.request_id, import->request_id, sizeof request.request_id);
    if (body.failed != STATUS_OK) {
        write_result(running, "failed", (struct bytes){"{}", 2}, nothing); /* there is no memory for more */
    } else if (subrequest_expect(&api->subrequests, on_answer, running, &running->token)) {
        request.token = running->token;
        if (!import->shows_jobs || !is_new)
            subrequest_set_brief(&api->subrequests, running->token);
        api_ask(api, &import->caller, &request);
    } else {
        arm(import->all); /* tries again; JOB_IMPORTS_MAX imports never have so many requests */
    }
    buffer_deinit(&body);
}

/* Sets `is_renamed`, and then `job`. */
static enum status find_renamed(struct running *running, struct error *err)
{
    const struct import *import = running->import;
    running->is_renamed = false;
    if (running->previous_name[0] == '\0')
        return STATUS_OK;

    const enum status status =
        import_find_renamed(cluster_state(import->all->api->config.cluster), &import->caller.scope, running->name,
                            running->previous_name, &running->job, err);
    if (status == STATUS_NOT_FOUND)
        return STATUS_OK;
    TRY(status);

    if (import->on_conflict == ON_CONFLICT_FAIL)
        return error_set_field(err, STATUS_NAME_TAKEN, "/previous_name",
                               "the job exists as \"%s\"; on_conflict=replace renames it", running->previous_name);
    running->is_renamed = true;
    return STATUS_OK;
}

static void begin_line(struct running *running)
{
    const struct import *import = running->import;
    struct error err;
    if (find_renamed(running, &err) != STATUS_OK) {
        refuse_line(running, &err);
        return;
    }

    const bool may_exist = import->on_conflict != ON_CONFLICT_FAIL && running->tries < TRIES_MAX - 1;
    const bool exists = running->is_renamed || (may_exist && find_job(running));
    running->tries++;
    running->step = exists ? STEP_COMPARE : STEP_CREATE;
    if (exists && import->on_conflict == ON_CONFLICT_SKIP) {
        write_done(running, "skipped");
        return;
    }
    send_request(running);
}

/* --- the lines --- */

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* False: there is none, or this turn has skipped enough blank lines. */
static bool next_line(struct import *import, uint32_t *blank, struct import_line *ret)
{
    if (import->at == import->text.size)
        return import_order_take(&import->order, import->running_count == 0, ret);
    while (import->at < import->text.size && *blank < BLANK_MAX) {
        const char *from = import->text.data + import->at;
        size_t left = import->text.size - import->at;
        const char *end = memchr(from, '\n', left);
        size_t size = end != NULL ? (size_t)(end - from) : left;
        *ret = (struct import_line){import->at, size, ++import->number, NULL};
        import->at += end != NULL ? size + 1 : size;
        while (ret->size > 0 && is_blank(from[ret->size - 1]))
            ret->size--;
        if (ret->size > 0)
            return true;
        ++*blank;
    }
    return false;
}

static bool has_more(const struct import *import)
{
    return import->at < import->text.size || import->order.taken < import->order.count;
}

static bool takes_lines(const struct import *import)
{
    return import->running_bytes < RUNNING_BYTES_MAX && import->nameless_count < IMPORT_NAMELESS_MAX;
}

/* One result for all lines that are left. */
static void refuse_rest(struct import *import)
{
    struct json_writer w = json_writer_on(&import->results);
    struct buffer problem;
    char detail[160];
    (void)snprintf(detail, sizeof detail,
                   "%d lines were no jobs with a name, so the import ends here; send one job a line",
                   IMPORT_NAMELESS_MAX);
    buffer_init(&problem, 1024);
    problem_write(&problem, STATUS_MALFORMED, status_http(STATUS_MALFORMED), detail, import->request_id, NULL);
    json_object_begin(&w);
    json_member_int(&w, "line", import->number + 1);
    json_member_string(&w, "result", "failed");
    json_key(&w, "problem");
    json_raw(&w, problem.failed == STATUS_OK ? problem.data : "{}", problem.failed == STATUS_OK ? problem.size : 2);
    json_object_end(&w);
    buffer_append_char(&import->results, '\n');
    buffer_deinit(&problem);
    import->at = import->text.size;
    import->order.taken = import->order.count;
}

/* No request runs. */
static void go_on_idle(struct import *import)
{
    struct api *api = import->all->api;
    if (!has_more(import)) {
        if (http_stream_end(api->server, import->token)) /* otherwise on_closed follows */
            end_import(import);
        return;
    }
    if (!takes_lines(import))
        refuse_rest(import);
    else if (import->at == import->text.size && !import->order.is_sorted &&
             !import_order_prepare(&import->order, cluster_state(api->config.cluster)))
        end_without_memory(import);
    arm(import->all);
}

/* False: the import waits for its client. */
static bool send_results(struct import *import)
{
    struct http_server *server = import->all->api->server;
    if (http_stream_unsent(server, import->token) > UNSENT_MAX)
        return false;
    http_stream_send(server, import->token, buffer_bytes(&import->results));
    buffer_clear(&import->results);
    return http_stream_unsent(server, import->token) <= UNSENT_MAX;
}

/* False: this turn has done enough. */
static bool serve_places(struct import *import, struct turn_slice slice)
{
    uint32_t blank = 0, begun = 0;
    for (uint32_t i = 0; i < AT_ONCE; i++) {
        struct running *running = &import->running[import->place++ % AT_ONCE];
        struct import_line line;
        if (running->step == STEP_NONE && takes_lines(import) && next_line(import, &blank, &line))
            take_line(import, running, line);
        else if (running->step != STEP_BEGIN && running->step != STEP_CHANGE)
            continue;
        if (running->step == STEP_BEGIN) {
            begin_line(running);
            begun++;
        } else if (running->step == STEP_CHANGE) {
            running->step = STEP_REPLACE;
            send_request(running);
        }
        if (begun == PER_TURN || turn_slice_is_over(slice))
            return false;
    }
    return true;
}

static void go_on(struct import *import, struct turn_slice slice)
{
    struct api *api = import->all->api;
    if (import->results.failed != STATUS_OK || !bearer_holds(api, &import->bearer, &import->caller.scope)) {
        http_stream_cut(api->server, import->token); /* on_closed follows */
        return;
    }
    if (!send_results(import))
        return;
    if (!serve_places(import, slice) || import->results.size > 0 || import->results.failed != STATUS_OK)
        arm(import->all);
    else if (import->running_count == 0)
        go_on_idle(import);
}

/* The imports take turns, and share one slice. */
static void on_idle(uv_idle_t *idle)
{
    struct imports *all = idle->data;
    const struct turn_slice slice = turn_slice_begin();
    (void)uv_idle_stop(idle); /* always 0 */
    for (uint32_t left = all->count; left > 0 && all->first != NULL && all->api->server != NULL; left--) {
        struct import *import = all->turn != NULL ? all->turn : all->first;
        const char *before = turn_switch(import->route);
        all->turn = import->next;
        go_on(import, slice);
        turn_switch(before);
        if (turn_slice_is_over(slice)) {
            arm(all);
            return;
        }
    }
}

/* Not at once: an answer comes from inside of a handler. */
static void arm(struct imports *all)
{
    if (!all->is_closed)
        (void)uv_idle_start(&all->idle, on_idle); /* fails only without a callback */
}

/* --- the client's request --- */

static void on_drained(void *arg)
{
    const struct import *import = arg;
    arm(import->all);
}

static void on_closed(void *arg)
{
    end_import(arg);
}

static enum status read_query(const struct http_request *request, struct import *import, struct error *err)
{
    static const char *const known[] = {"dry_run", "on_conflict", "allow_past", "show", NULL};
    static const char *const words[] = {"fail", "skip", "replace"};
    char text[32];
    enum status status = query_check(request, known, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "dry_run", &import->dry_run, &status, err);
    if (status == STATUS_OK && !query_bool(request, "allow_past", &import->allows_past, &status, err))
        import->allows_past = true;
    if (status == STATUS_OK)
        (void)query_bool(request, "show", &import->shows_jobs, &status, err);
    if (status == STATUS_OK)
        status = query_text(request, "on_conflict", text, sizeof text, err);
    if (status != STATUS_OK || text[0] == '\0')
        return status;
    for (int i = 0; i < 3; i++)
        if (strcmp(text, words[i]) == 0) {
            import->on_conflict = (enum on_conflict)i;
            return STATUS_OK;
        }
    return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "on_conflict"),
                           "query parameter on_conflict is fail, skip or replace");
}

static enum status read_request(const struct http_request *request, struct import *import, struct error *err)
{
    struct bytes body = request->body;
    enum status status = read_query(request, import, err);
    if (status != STATUS_OK)
        return status;
    if (body.size == 0)
        return error_set(err, STATUS_MALFORMED, "send one job a line, as GET /api/v1/jobs:export does");
    status = share_take(import->all->api, &import->caller, SHARE_IMPORTS, 1, &import->hold, err);
    if (status != STATUS_OK)
        return status;
    body = text_without_mark(body.data, body.size);
    buffer_append(&import->text, body.data, body.size);
    return import->text.failed == STATUS_OK ? STATUS_OK : error_set(err, import->text.failed, "out of memory");
}

static void join(struct imports *all, struct import *import)
{
    import->next = all->first;
    if (all->first != NULL)
        all->first->previous = import;
    all->first = import;
    all->count++;
}

static void handle_job_import(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char headers[] = "Cache-Control: no-store\r\nX-Accel-Buffering: no\r\n";
    struct api *api = arg;
    struct error err;
    const struct http_response head = {
        .status = 200, .content_type = lines_type, .headers = {headers, sizeof headers - 1}};
    struct import *import = calloc(1, sizeof *import);
    (void)match;
    if (import == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    import->all = api->imports;
    import->token = request->token;
    import->caller = api->caller;
    import->route = turn_work();
    memcpy(import->request_id, request->request_id, sizeof import->request_id);
    import->has_peer = request->peer != NULL;
    if (import->has_peer)
        memcpy(import->peer, request->peer, sizeof import->peer);
    bearer_keep(api, request, &import->bearer);
    buffer_init(&import->text, request->body.size);
    buffer_init(&import->results, RESULTS_MAX);
    import->has_renames = has_text(request->body, "previous_name");
    import_names_init(&import->names);
    import_order_init(&import->order);
    enum status status = read_request(request, import, &err);
    join(api->imports, import);
    const struct http_stream stream = {
        .drained = on_drained, .closed = on_closed, .arg = import, .unsent_max = UNSENT_MAX, .is_cut_by_drain = true};
    if (status == STATUS_OK && http_stream_begin(api->server, request->token, &head, &stream)) {
        arm(api->imports);
        return;
    }
    if (status != STATUS_OK)
        answer_error(api, request->token, request->request_id, &err);
    end_import(import);
}

struct imports *imports_new(struct api *api)
{
    struct imports *all = calloc(1, sizeof *all);
    if (all == NULL)
        return NULL;
    all->api = api;
    (void)uv_idle_init(api->config.loop, &all->idle); /* cannot fail */
    all->idle.data = all;
    return all;
}

void imports_close(struct imports *imports)
{
    if (imports == NULL || imports->is_closed)
        return;
    imports->is_closed = true;
    uv_close((uv_handle_t *)&imports->idle, NULL);
}

void imports_free(struct imports *imports)
{
    while (imports != NULL && imports->first != NULL)
        end_import(imports->first);
    free(imports);
}

const struct route import_routes[] = {
    {METHOD_POST, "/api/v1/jobs:import", handle_job_import, ROLE_EDITOR, NULL},
    {.pattern = NULL},
};
