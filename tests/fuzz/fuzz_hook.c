/* Any request to a hook: the first line is the value of each header, and the rest is the body. The call is JSON, and no
 * signature fits. */
#include <string.h>

#include "check.h"
#include "lib/base/limits.h"
#include "node/api/calls/hook_event.h"
#include "node/api/calls/hook_signature.h"

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static void check_call(const char *field, const struct http_request *request)
{
    cJSON *hook = cJSON_Parse(field), *call = NULL;
    struct hook_call out = {.challenge = NULL};
    struct error err;
    bool is_repaired = false;
    if (hook_write_call(hook, request, &out, &err) == STATUS_OK) /* a value is two levels deeper than in the body */
        CHECK(json_parse_foreign(out.body.data, out.body.size, &call, &is_repaired, &err) != STATUS_MALFORMED ||
              request->body.size > JSON_DEPTH_MAX);
    CHECK(!is_repaired);
    cJSON_Delete(call);
    cJSON_Delete(hook);
    hook_call_deinit(&out);
}

static void check_sender(const char *signature, struct bytes line, struct bytes body)
{
    const struct http_header headers[] = {{text_of(signature), line},
                                          {text_of("X-Slack-Request-Timestamp"), text_of("1")},
                                          {text_of("Content-Type"), text_of("application/x-www-form-urlencoded")}};
    const struct http_request request = {.headers = headers, .header_count = 3, .body = body};
    struct error err;
    CHECK(hook_signature_check(&request, text_of("no line has \n"), 0, &err) == STATUS_UNAUTHENTICATED);
    check_call("{\"filter\":{\"/b\":{\"not\":\"x*\"}},\"params\":{\"a\":\"body\",\"b\":\"/b\"}}", &request);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    if (end == NULL || end - data > HTTP_TARGET_MAX)
        return 0;
    const struct bytes line = {data, (size_t)(end - data)};
    const struct http_header headers[] = {{text_of("X-Hub-Signature-256"), line},
                                          {text_of("webhook-id"), line},
                                          {text_of("webhook-signature"), line},
                                          {text_of("webhook-timestamp"), text_of("1")}};
    struct http_request request = {.headers = headers, .body = {end + 1, size - line.size - 1}};
    struct error err;
    for (request.header_count = 1; request.header_count <= 4; request.header_count += 3)
        CHECK(hook_signature_check(&request, text_of("whsec_AAEC"), 0, &err) == STATUS_UNAUTHENTICATED);
    check_sender("Stripe-Signature", line, request.body);
    check_sender("X-Slack-Signature", line, request.body);
    check_sender("Authorization", line, request.body);
    request.header_count = 2;
    check_call("{\"params\":{\"a\":\"/a/0/~1\",\"b\":\"/b\",\"c\":\"webhook-id\"}}", &request);
    check_call("{\"filter\":{\"/b\":[\"1\",\"x*\"]},\"key\":\"/a/0/~1\"}", &request);
    return 0;
}
