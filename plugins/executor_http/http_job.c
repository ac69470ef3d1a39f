#include "http_job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <chronos/plugin_context.h>
#include <chronos/plugin_error.h>
#include <chronos/plugin_time.h>

#include "headers.h"
#include "job_view.h"
#include "../accepted_warnings.h"
#include "../run_params.h"
#include "../template.h"
#include "short_forms.h"

const char *request_method_name(enum http_method method)
{
    static const char *const names[METHOD_COUNT] = {"GET", "POST", "PUT", "PATCH", "DELETE", "HEAD"};

    return names[method];
}

int32_t http_job_check(const struct chronos_run *run, struct chronos_error *err)
{
    struct job_view view;

    return job_view_init(&view, run, true, err);
}

/* Returns the job's content type, or guesses it from the body as written: "{{" begins a template and not JSON. */
static const char *content_type(const struct job_view *view)
{
    const char *of_form = view->form == FORM_NTFY ? "text" : "{";
    const char *body = view->body == NULL ? of_form : param_text(view->body);

    body += strspn(body, " \t\r\n");
    return view->content_type != NULL                             ? view->content_type
           : body[0] == '[' || (body[0] == '{' && body[1] != '{') ? "application/json"
                                                                  : "text/plain; charset=utf-8";
}

static enum template_escape body_escape(const struct job_view *view)
{
    const char *type = content_type(view);

    return strcasestr(type, "x-www-form-urlencoded") != NULL ? ESCAPE_URL
           : strcasestr(type, "json") != NULL                ? ESCAPE_JSON
                                                             : ESCAPE_NONE;
}

/* ---- Headers ---- */

/* Headers that a receiver may rely on, also after a redirect to another origin. */
static bool add_own_headers(struct curl_slist **list, const struct chronos_run *run)
{
    char time[64], attempt[16], fencing[FENCING_TEXT_SIZE];
    bool fenced = run_fencing_text(run, fencing)[0] != '\0';
    bool traced = run->traceparent != NULL && run->traceparent[0] != '\0';

    plugin_format_time(run->scheduled_unix_ns, time, sizeof(time));
    (void)snprintf(attempt, sizeof(attempt), "%u", (unsigned)run->attempt);
    return header_add(list, "X-Chronos-Job-ID", run->job_id) &&
           header_add(list, "X-Chronos-Execution-ID", run->execution_id) &&
           header_add(list, "X-Chronos-Scheduled-Time", time) && header_add(list, "X-Chronos-Attempt", attempt) &&
           header_add(list, "Idempotency-Key", run->idempotency_key) &&
           (!fenced || header_add(list, "X-Chronos-Fencing-Number", fencing)) &&
           (!traced || header_add(list, "traceparent", run->traceparent)) && header_add(list, "Accept", "*/*") &&
           curl_slist_append(*list, "Expect:") != NULL; /* avoids an extra round trip before a large body */
}

static bool add_filled_in(struct curl_slist **list, const char *name, const char *text, const struct chronos_run *run)
{
    struct chronos_error ignored = {.struct_size = sizeof(ignored)};
    char *value = NULL;
    size_t size;
    bool ok = template_expand(text, strlen(text), run, ESCAPE_HEADER, &value, &size, &ignored) == CHRONOS_OK &&
              header_add(list, name, value);

    text_free_secret(value);
    return ok;
}

static bool add_job_headers(struct http_job *job, const struct job_view *view)
{
    bool ok = true;

    for (uint32_t i = 0; ok && i < view->run->n_params; i++) {
        const struct chronos_param *param = &view->run->params[i];
        if (param_is(param, "headers")) {
            if (strcasecmp(param->key, "Accept") == 0) {
                header_drop(&job->headers, "Accept"); /* the job's own replaces the default */
            }
            ok = add_filled_in(&job->headers, param->key, param_text(param), view->run);
        }
    }
    return ok;
}

static bool add_credentials(struct http_job *job, const struct job_view *view)
{
    if (view->auth == AUTH_API_KEY) {
        return header_add(&job->headers, view->auth_header, job->token);
    }
    if (view->auth == AUTH_BEARER) {
        size_t size = strlen(job->token) + sizeof("Bearer ");
        char *value = malloc(size);
        if (value == NULL) {
            return false;
        }
        (void)snprintf(value, size, "Bearer %s", job->token);
        bool ok = header_add(&job->headers, "Authorization", value);
        free(value);
        return ok;
    }
    return true;
}

#define NO_CONTENT_TYPE "Content-Type:" /* libcurl would send an empty POST with the type of a form */

/* For another origin, after a redirect. */
static bool make_foreign_headers(struct http_job *job, const struct job_view *view)
{
    struct curl_slist **list = &job->foreign_headers;

    return add_own_headers(list, view->run) && header_add(list, "User-Agent", USER_AGENT) &&
           (job->body != NULL ? add_filled_in(list, "Content-Type", content_type(view), view->run)
                              : curl_slist_append(*list, NO_CONTENT_TYPE) != NULL);
}

static bool make_headers(struct http_job *job, const struct job_view *view)
{
    bool ok = (!view->follow_redirects || make_foreign_headers(job, view)) &&
              add_own_headers(&job->headers, view->run) &&
              (view->has_user_agent || header_add(&job->headers, "User-Agent", USER_AGENT));

    if (ok && job->body == NULL) {
        ok = curl_slist_append(job->headers, NO_CONTENT_TYPE) != NULL;
    } else if (ok && view->content_type == NULL) {
        ok = header_add(&job->headers, "Content-Type", content_type(view));
    }
    if (ok && view->form == FORM_NTFY) {
        ok = form_add_ntfy_headers(view->run, &job->headers);
    }
    return ok && add_job_headers(job, view) && add_credentials(job, view);
}

/* ---- The rest ---- */

static bool copy_texts(struct http_job *job, const struct job_view *view)
{
    const char *token = view->auth == AUTH_BEARER ? view->token : view->auth == AUTH_API_KEY ? view->key : NULL;
    bool basic = view->auth == AUTH_BASIC;

    if (!text_copy(&job->username, basic ? view->username : NULL) ||
        !text_copy(&job->password, basic ? view->password : NULL) || !text_copy(&job->token, token) ||
        !text_copy(&job->ca_file, view->ca_file) || !text_copy(&job->client_cert, view->client_cert) ||
        !text_copy(&job->client_key, view->client_key) || !text_copy(&job->signing_secrets, view->signing_secrets) ||
        !text_copy(&job->message_id, view->signing_secrets == NULL ? NULL : view->run->execution_id) ||
        !text_copy(&job->assertions.contains, view->contains)) {
        return false;
    }
    job->secrets[0] = job->password;
    job->secrets[1] = job->token;
    return true;
}

static bool copy_assertions(struct http_job *job, const struct job_view *view)
{
    bool ok = true;

    for (uint32_t i = 0; ok && i < view->run->n_params; i++) {
        ok = !param_is(&view->run->params[i], "assert.json") || assertions_add(&job->assertions, &view->run->params[i]);
    }
    return ok;
}

/* Checks values from the host, because a trace context may come from a client's request. */
static int32_t check_own_values(const struct chronos_run *run, struct chronos_error *err)
{
    const char *values[] = {run->job_id, run->job_name, run->execution_id, run->idempotency_key,
                            run->traceparent == NULL ? "" : run->traceparent};
    int32_t status = CHRONOS_OK;

    for (size_t i = 0; status == CHRONOS_OK && i < sizeof(values) / sizeof(values[0]); i++) {
        status = header_value_check("run", "an identifier", values[i], strlen(values[i]), err);
    }
    return status;
}

/* A notification without a body of its own is sent as JSON. */
static enum form form_of(const struct job_view *view)
{
    bool is_default = view->form == FORM_NONE && view->body == NULL && plugin_context_count(view->run) > 0 &&
                      view->method != METHOD_GET && view->method != METHOD_HEAD && view->method != METHOD_DELETE;

    return is_default ? FORM_JSON : view->form;
}

bool http_job_next_body(struct http_job *job)
{
    size_t next = progress_find(job->progress, PART_OPEN, job->part);

    if (next == job->progress->count) {
        return false;
    }
    for (; job->part < next; job->part++) {
        job->body += job->body_size + 1;
        job->body_size = strlen(job->body);
    }
    return true;
}

/* Of several bodies of a form, skips those that earlier attempts have sent. */
static int32_t resume(struct http_job *job, const struct chronos_run *run, struct chronos_error *err)
{
    size_t count = 0;

    for (size_t at = 0; at < job->bodies_size; at += strlen(job->bodies + at) + 1) {
        count++;
    }
    if (count <= 1) {
        return CHRONOS_OK;
    }
    if (count > PROGRESS_PARTS_MAX) {
        return plugin_error(err, CHRONOS_INVALID, 0, "the message needs %zu requests; the limit is %d", count,
                            PROGRESS_PARTS_MAX);
    }
    job->progress = malloc(sizeof(*job->progress));
    if (job->progress == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a request");
    }
    progress_of_run_init(job->progress, run, count);
    (void)http_job_next_body(job); /* one is open */
    return CHRONOS_OK;
}

static int32_t write_body(struct http_job *job, const struct job_view *view, struct chronos_error *err)
{
    enum form form = form_of(view);
    int32_t status = CHRONOS_OK;

    if (form != FORM_NONE) {
        status = form_write(form, view->run, form == FORM_PAGERDUTY ? view->routing_key : view->url, &job->bodies,
                            &job->bodies_size, err);
    } else if (view->body != NULL) {
        status = template_expand(param_text(view->body), (size_t)view->body->value.size, view->run, body_escape(view),
                                 &job->bodies, &job->bodies_size, err);
    }
    job->caveat = form_caveat(form);
    job->body = job->bodies;
    job->body_size = form != FORM_NONE && job->body != NULL ? strlen(job->body) : job->bodies_size;
    return status == CHRONOS_OK && form != FORM_NONE ? resume(job, view->run, err) : status;
}

/* Replaces the placeholders in the URL, and makes the body. */
static int32_t fill_in(struct http_job *job, const struct job_view *view, struct chronos_error *err)
{
    size_t url_size;
    int32_t status = template_expand(view->url, strlen(view->url), view->run, ESCAPE_URL, &job->url, &url_size, err);

    if (status == CHRONOS_OK) {
        status = url_encode_query(&job->url, err);
    }
    if (status == CHRONOS_OK && view->form == FORM_DISCORD) {
        if (!form_complete_discord_url(&job->url)) {
            return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a request");
        }
    }
    if (status == CHRONOS_OK) {
        status = url_origin(job->url, job->origin, sizeof(job->origin), err);
    }
    return status == CHRONOS_OK ? write_body(job, view, err) : status;
}

static void set_limits(struct http_job *job, const struct job_view *view)
{
    int64_t host_ms = (int64_t)(view->run->timeout_ns / 1000000);
    bool is_shorter = view->timeout_ms > 0 && (host_ms == 0 || view->timeout_ms < host_ms);

    job->timeout_ms = is_shorter ? view->timeout_ms : 0;
    job->limit_ms = is_shorter ? view->timeout_ms : host_ms;
    job->connect_timeout_ms = view->connect_timeout_ms;
}

static int32_t fill(struct http_job *job, const struct job_view *view, struct chronos_error *err)
{
    int32_t status = check_own_values(view->run, err);

    if (status == CHRONOS_OK) {
        status = fill_in(job, view, err);
    }
    if (status != CHRONOS_OK) {
        return status;
    }
    if (!copy_texts(job, view) || !copy_assertions(job, view) || !make_headers(job, view) ||
        !run_outputs_init(&job->outputs, view->run) || !accepted_warnings_copy(&job->accepted_warnings, view->run)) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a request");
    }
    if (view->has_oauth) {
        job->bearer = bearer_new(view->run);
        if (job->bearer == NULL) {
            return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a request");
        }
    }
    set_limits(job, view);
    job->method = view->method;
    job->success = view->success;
    job->follow_redirects = view->follow_redirects;
    job->skip_verify = view->skip_verify;
    return CHRONOS_OK;
}

int32_t http_job_init(struct http_job *job, const struct chronos_run *run, struct chronos_error *err)
{
    struct job_view view;
    struct http_job made = {0};
    int32_t status = job_view_init(&view, run, false, err);

    if (status == CHRONOS_OK) {
        status = fill(&made, &view, err);
    }
    if (status != CHRONOS_OK) {
        http_job_deinit(&made);
        return status;
    }
    *job = made;
    return CHRONOS_OK;
}

bool http_job_origins(const struct chronos_run *run, char ret[ORIGIN_SIZE], char ret_of_token[ORIGIN_SIZE])
{
    struct chronos_error ignored = {.struct_size = sizeof(ignored)};
    struct job_view view;
    char *url = NULL;
    size_t size;
    bool ok = job_view_init(&view, run, false, &ignored) == CHRONOS_OK &&
              template_expand(view.url, strlen(view.url), run, ESCAPE_URL, &url, &size, &ignored) == CHRONOS_OK &&
              url_origin(url, ret, ORIGIN_SIZE, &ignored) == CHRONOS_OK;

    free(url);
    ret_of_token[0] = '\0';
    if (ok && view.has_oauth) {
        ok = url_origin(run_param_text(run, "oauth.token_url"), ret_of_token, ORIGIN_SIZE, &ignored) == CHRONOS_OK;
    }
    return ok;
}

static void free_headers(struct curl_slist *list)
{
    for (struct curl_slist *at = list; at != NULL; at = at->next) {
        explicit_bzero(at->data, strlen(at->data));
    }
    curl_slist_free_all(list);
}

void http_job_deinit(struct http_job *job)
{
    free(job->url);
    free(job->bodies);
    free(job->progress);
    free_headers(job->headers);
    free_headers(job->foreign_headers);
    free(job->username);
    text_free_secret(job->password);
    text_free_secret(job->token);
    bearer_free(job->bearer);
    text_free_secret(job->signing_secrets);
    free(job->message_id);
    assertions_deinit(&job->assertions);
    run_outputs_deinit(&job->outputs);
    free(job->accepted_warnings);
    free(job->ca_file);
    free(job->client_cert);
    free(job->client_key);
    *job = (struct http_job){0};
}
