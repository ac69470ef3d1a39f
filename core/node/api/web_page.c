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

bool web_page_answer(struct api *api, const struct http_request *request)
{
    const char *metrics = api->config.config->metrics.path;
    bool is_root = request->path.size == 1; /* also the API's: only browsers ask there for HTML */
    if (request->method != METHOD_GET || (is_root && !header_has(request, "Accept", "text/html")) ||
        (request->path.size == strlen(metrics) && memcmp(request->path.data, metrics, request->path.size) == 0))
        return false;
    const struct web_file *file = web_find(request->path);
    if (file == NULL && !is_root)
        return false;
    if (file != NULL)
        answer_file(api, request, file);
    else
        answer_without_page(api, request);
    return true;
}
