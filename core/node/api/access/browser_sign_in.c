#include "node/api/access/browser_sign_in.h"

#include <assert.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "node/api/access/session_begin.h"
#include "node/api/request/answer.h"
#include "node/api/request/refusals.h"

enum { REFUSAL_PAGE_MAX = 16 * 1024 };

struct browser_sign_in browser_sign_in_of(const struct http_request *request)
{
    static const char steps[] = "../../../../", html[] = "text/html";
    const char *root = steps + strlen(steps);
    for (size_t i = 1; i < request->path.size && root > steps; i++)
        if (((const char *)request->path.data)[i] == '/')
            root -= strlen("../");

    const struct bytes accept = http_header_get(request, "Accept");
    const bool wants_html = accept.size > 0 && memmem(accept.data, accept.size, html, strlen(html)) != NULL;
    return (struct browser_sign_in){.root = root, .wants_html = wants_html};
}

/* --- the code --- */

static enum status make_code(char out[FLOW_TEXT_SIZE], uint8_t digest[TOKEN_DIGEST_SIZE], struct error *err)
{
    const struct flow random = flow_new(0);
    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    base64_append(BASE64_URL, &text, random.secret, sizeof random.secret);
    if (text.failed)
        return error_no_memory(err);

    assert(text.size == FLOW_TEXT_SIZE - 1);
    memcpy(out, text.data, FLOW_TEXT_SIZE);
    return token_digest(buffer_bytes(&text), digest, err);
}

enum status browser_sign_in_propose(struct operation *operation, struct browser_sign_in *browser,
                                    const struct session *person, operation_step step, struct error *err)
{
    struct session code = *person;
    code.kind = SESSION_CODE;
    code.created_ms = code.used_ms = cluster_wall_ms(operation->api->config.cluster);
    code.end_ms = code.created_ms + SESSION_CODE_MS;
    TRY(make_code(browser->code, code.digest, err));

    /* Otherwise the unused codes of one person could fill the table, and keep all others out. */
    session_end_excess(operation->api, code.name);
    operation->step = step;
    return session_store(operation, &code, RESOURCE_VERSION_NONE, err);
}

void browser_sign_in_append_location(const struct browser_sign_in *browser, struct buffer *headers)
{
    buffer_appendf(headers, "Location: %s#/sign-in/%s", browser->root, browser->code);
}

void browser_sign_in_redirect(struct operation *operation, struct buffer *headers)
{
    buffer_append_string(headers, "\r\nCache-Control: no-store\r\nReferrer-Policy: no-referrer\r\n");
    if (headers->failed != STATUS_OK) {
        operation_refuse_as(operation, STATUS_NO_MEMORY, "out of memory");
    } else {
        answer_empty(operation->api, operation->token, 303, headers->data);
        operation_end(operation);
    }
    buffer_deinit(headers);
}

/* --- refusals --- */

static void append_escaped(struct buffer *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '<')
            buffer_append_string(out, "&lt;");
        else if (*text == '&')
            buffer_append_string(out, "&amp;");
        else
            buffer_append_char(out, *text);
    }
}

/* The reason is in this response and not in the address of the web page, where a link could put any text. */
static void answer_page(struct api *api, struct http_token token, const struct browser_sign_in *browser,
                        const struct error *err)
{
    static const char headers[] =
        "Cache-Control: no-store\r\n"
        "Content-Security-Policy: default-src 'none'; style-src 'self'; img-src 'self' data:; base-uri 'none'; "
        "form-action 'none'; frame-ancestors 'none'\r\n"
        "Referrer-Policy: no-referrer\r\n"
        "X-Content-Type-Options: nosniff\r\n";
    struct buffer page;
    buffer_init(&page, REFUSAL_PAGE_MAX);
    buffer_appendf(&page,
                   "<!doctype html>\n<html lang=\"en\">\n<title>Sign-in refused</title>\n"
                   "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
                   "<meta name=\"color-scheme\" content=\"light dark\">\n"
                   "<link rel=\"icon\" href=\"%sweb/icon.svg\">\n<link rel=\"stylesheet\" href=\"%sweb/style.css\">\n"
                   "<main class=\"signin\">\n<h1>You are not signed in</h1>\n<p class=\"problem\" role=\"alert\">",
                   browser->root, browser->root);
    append_escaped(&page, err->message);
    buffer_appendf(&page, "</p>\n<p><a href=\"%s\">Back to the sign-in</a></p>\n</main>\n", browser->root);
    answer_bytes(api, token, status_http(err->code), "text/html; charset=utf-8", &page, headers);
}

void browser_sign_in_refuse(struct operation *operation, const struct browser_sign_in *browser, const struct error *err)
{
    refusals_log_sign_in(operation->api, &operation->origin, err);
    if (!browser->wants_html) {
        operation_refuse(operation, err);
        return;
    }
    answer_page(operation->api, operation->token, browser, err);
    operation_end(operation);
}

void browser_sign_in_refuse_request(struct api *api, const struct http_request *request, uint64_t wait_ns,
                                    const struct error *err)
{
    refusals_log_sign_in_request(api, request, err);

    const struct browser_sign_in browser = browser_sign_in_of(request);
    if (wait_ns > 0)
        answer_too_many(api, request, wait_ns, err->message);
    else if (browser.wants_html)
        answer_page(api, request->token, &browser, err);
    else
        answer_error(api, request->token, request->request_id, err);
}
