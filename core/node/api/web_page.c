/* The web page for browsers. Its files hold no data, so they need no token; each call that the page makes does. */
#include "node/api/web_page.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/web/web.h"

/* Nothing comes from elsewhere or goes there, and no text becomes markup or code. */
static const char policy[] =
    "Cache-Control: no-cache\r\n"
    "Content-Security-Policy: default-src 'none'; script-src 'self' " WEB_INLINE_SCRIPT_HASH "; "
    "style-src 'self'; img-src 'self' data:; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'\r\n"
    "Referrer-Policy: no-referrer\r\n"
    "Vary: Accept, Accept-Encoding\r\n"
    "X-Content-Type-Options: nosniff\r\n";

static bool header_has(const struct http_request *request, const char *name, const char *text)
{
    struct bytes value = http_header_get(request, name);
    return value.data != NULL && memmem(value.data, value.size, text, strlen(text)) != NULL;
}

static void respond(struct api *api, const struct http_request *request, const struct http_response *response)
{
    if (api->server != NULL)
        http_respond(api->server, request->token, response);
    else
        free(response->body_owned);
}

static void answer_without_page(struct api *api, const struct http_request *request)
{
    static const char text[] =
        "This Chronos was built without its web page. chronosctl does the same from a terminal.\n";
    const struct http_response response = {
        .status = 404, .content_type = "text/plain; charset=utf-8", .body = {text, sizeof text - 1}};
    respond(api, request, &response);
}

static void answer_file(struct api *api, const struct http_request *request, const struct web_file *file)
{
    char etag[64], headers[1024];
    bool is_packed = http_accepts_gzip(request);
    (void)snprintf(etag, sizeof etag, "\"%s%s\"", file->digest, is_packed ? "" : "-plain");
    int size = snprintf(headers, sizeof headers, "%sETag: %s\r\n%s", policy, etag,
                        is_packed ? "Content-Encoding: gzip\r\n" : "");
    struct http_response response = {
        .status = 200, .content_type = file->content_type, .headers = {headers, (size_t)size}};
    if (header_has(request, "If-None-Match", etag)) {
        response.status = 304;
        response.content_type = NULL;
    } else if (is_packed) {
        response.body = file->packed;
    } else {
        response.body_owned = web_unpack(file->packed, file->size);
        response.body = (struct bytes){response.body_owned, file->size};
        if (response.body_owned == NULL) {
            answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "out of memory", NULL);
            return;
        }
    }
    respond(api, request, &response);
}

/* Tells a client such as curl where the API and the page are. */
static void answer_index(struct api *api, const struct http_request *request)
{
    static const char headers[] = "Vary: Accept\r\n";
    static const char text[] = "{\"name\":\"Chronos\",\"api\":\"/api/v1\",\"jobs\":\"/api/v1/jobs\","
                               "\"openapi\":\"/api/v1/openapi.json\",\"page\":\"open this URL in a browser\"}\n";
    const struct http_response response = {.status = 200,
                                           .content_type = "application/json",
                                           .headers = {headers, sizeof headers - 1},
                                           .body = {text, sizeof text - 1}};
    respond(api, request, &response);
}

static bool has_path(const struct http_request *request, const char *path)
{
    return request->path.size == strlen(path) && memcmp(request->path.data, path, request->path.size) == 0;
}

bool web_page_answer(struct api *api, const struct http_request *request)
{
    const bool is_read = request->method == METHOD_GET || request->method == METHOD_HEAD;
    if (!is_read || has_path(request, api->config.config->metrics.path))
        return false;

    /* A proxy that strips a prefix can leave "//". Other paths are not normalised, because the proxy's access rules
     * would not match their second spelling. */
    const bool is_root = has_path(request, "/") || has_path(request, "//");
    if (is_root && !header_has(request, "Accept", "text/html")) {
        answer_index(api, request);
        return true;
    }

    const struct web_file *file = web_find(is_root ? (struct bytes){"/", 1} : request->path);
    if (file == NULL && !is_root)
        return false;
    if (file != NULL)
        answer_file(api, request, file);
    else
        answer_without_page(api, request);
    return true;
}
