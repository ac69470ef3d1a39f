/* The errors that a request can get, from the table of codes (lib/base/status.h). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/openapi/type.h"
#include "node/api/request/change.h"
#include "node/api/request/route.h"

enum when {
    ALWAYS,
    WITH_TOKEN,     /* the route asks who the client is */
    WITH_RATE,      /* all but probes */
    WITH_PARAMETER, /* the path names something */
    WITH_CHANGE,
    WITH_MATCH, /* If-Match or If-None-Match */
    WITH_KEY,   /* Idempotency-Key */
};
static const struct {
    int status;
    enum when when;
} usual[] = {{400, ALWAYS},     {401, WITH_TOKEN}, {403, WITH_TOKEN},  {404, WITH_PARAMETER}, {409, WITH_KEY},
             {412, WITH_MATCH}, {413, ALWAYS},     {415, WITH_CHANGE}, {422, WITH_CHANGE},    {429, WITH_RATE},
             {500, ALWAYS},     {503, ALWAYS},     {504, WITH_CHANGE}};
enum { USUAL_COUNT = sizeof usual / sizeof *usual, STATUS_TEXT_SIZE = 4 };

/* Errors of the connection, which have nothing to do with the route. */
static bool is_of_connection(int http_status)
{
    return http_status == 405 || http_status == 408 || http_status == 431 || http_status == 501 || http_status == 505;
}

static bool applies(enum when when, const struct openapi_request *request)
{
    const struct route *route = request->route;
    const bool is_secret = (route->flags & ROUTE_SECRET_PATH) != 0, is_public = (route->flags & ROUTE_PUBLIC) != 0;
    const bool is_write = route->method != METHOD_GET;
    switch (when) {
    case ALWAYS:
        return true;
    case WITH_TOKEN:
        return !is_public && !is_secret;
    case WITH_RATE:
        return !is_public;
    case WITH_PARAMETER:
        return strstr(route->pattern, "/:") != NULL;
    case WITH_CHANGE:
        return is_write && !is_secret;
    case WITH_MATCH:
        return is_write && strstr(request->takes, "-Match") != NULL;
    case WITH_KEY:
        return change_takes_key(route);
    }
    return false;
}

static void write_reference(struct openapi *o, const char *status)
{
    char target[64];
    (void)snprintf(target, sizeof target, "#/components/responses/%s", status); /* fits */
    json_key(&o->w, status);
    json_object_begin(&o->w);
    json_member_string(&o->w, "$ref", target);
    json_object_end(&o->w);
}

static void write_media(struct openapi *o, const char *media, const char *type)
{
    json_key(&o->w, media);
    json_object_begin(&o->w);
    json_key(&o->w, "schema");
    openapi_schema(o, type, "");
    json_object_end(&o->w);
}

/* A node that still starts responds with a problem even on a route that has its own type for this status. */
static void write_unavailable(struct openapi *o, const char *type)
{
    json_key(&o->w, "503");
    json_object_begin(&o->w);
    json_member_string(&o->w, "description", "the node cannot work");
    json_key(&o->w, "content");
    json_object_begin(&o->w);
    write_media(o, "application/json", type);
    write_media(o, "application/problem+json", "Problem");
    json_object_end(&o->w);
    json_object_end(&o->w);
}

void openapi_refusals(struct openapi *o, const struct openapi_request *request)
{
    char status[STATUS_TEXT_SIZE];
    for (size_t i = 0; i < USUAL_COUNT; i++) {
        (void)snprintf(status, sizeof status, "%d", usual[i].status); /* fits */
        if (usual[i].status == 503 && request->unavailable[0] != '\0')
            write_unavailable(o, request->unavailable);
        else if (applies(usual[i].when, request) || strstr(request->refuses, status) != NULL)
            write_reference(o, status);
    }
    write_reference(o, "default");
}

/* --- components --- */

/* Writes "CONFLICT: Conflicts with the present state. NAME_TAKEN: ..."; `http_status` 0: those of the connection. */
static void describe(struct json_writer *w, int http_status, bool *ret_retryable)
{
    struct buffer text;
    *ret_retryable = false;
    buffer_init(&text, 4096);
    for (int i = STATUS_OK + 1; i < STATUS_COUNT; i++) {
        const enum status status = (enum status)i;
        const int own = status_http(status);
        if (!openapi_status_is_sent(status) || (http_status != 0 ? own != http_status : !is_of_connection(own)))
            continue;
        *ret_retryable |= status_retryable(status);
        buffer_appendf(&text, "%s`%s`: %s.", text.size > 0 ? " " : "", status_name(status), status_title(status));
    }
    json_key(w, "description");
    json_string_bytes(w, text.data, text.size);
    buffer_deinit(&text);
}

static void write_retry_after(struct json_writer *w)
{
    json_key(w, "headers");
    json_object_begin(w);
    json_key(w, "Retry-After");
    json_object_begin(w);
    json_member_string(w, "$ref", "#/components/headers/Retry-After");
    json_object_end(w);
    json_object_end(w);
}

static void write_response(struct json_writer *w, const char *name, int http_status)
{
    bool is_retryable;
    json_key(w, name);
    json_object_begin(w);
    describe(w, http_status, &is_retryable);
    if (is_retryable && http_status != 0)
        write_retry_after(w);
    json_key(w, "content");
    json_object_begin(w);
    json_key(w, "application/problem+json");
    json_object_begin(w);
    json_key(w, "schema");
    json_object_begin(w);
    json_member_string(w, "$ref", "#/components/schemas/Problem");
    json_object_end(w);
    json_object_end(w);
    json_object_end(w);
    json_object_end(w);
}

void openapi_responses(struct openapi *o)
{
    char status[STATUS_TEXT_SIZE];
    json_object_begin(&o->w);
    for (size_t i = 0; i < USUAL_COUNT; i++) {
        (void)snprintf(status, sizeof status, "%d", usual[i].status); /* fits */
        write_response(&o->w, status, usual[i].status);
    }
    write_response(&o->w, "default", 0);
    json_object_end(&o->w);
}
