/* The log of the node names refused changes; the audit log has only those that took effect. A client that repeats them
 * fast must not fill the disk. */
#include "node/api/request/refusals.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "node/api/request/operation.h"
#include "node/api/request/origin.h"
#include "node/api/request/request_internal.h"

enum { SHOWN_PER_SECOND = 10, NS_PER_SECOND = 1000000000 };

bool method_is_write(enum http_method method)
{
    return method != METHOD_GET && method != METHOD_OPTIONS && method != METHOD_HEAD;
}

void refusals_describe(const struct http_request *request, char out[ASKED_SIZE])
{
    static const char ping[] = "/ping/", hook[sizeof ping] = "/hook/"; /* the rest of such a path is a secret */
    const char *method = http_method_name(request->method);
    size_t size = request->path.size, begin = strlen(method) + 1;
    if (size >= sizeof ping && (memcmp(request->path.data, ping, sizeof ping - 1) == 0 ||
                                memcmp(request->path.data, hook, sizeof hook - 1) == 0))
        size = sizeof ping - 1;
    size = size < ASKED_SIZE - begin ? size : ASKED_SIZE - begin - 1; /* a long path is cut */
    memcpy(out, method, begin - 1);
    out[begin - 1] = ' ';
    memcpy(out + begin, request->path.data, size);
    out[begin + size] = '\0';
}

/* False: enough lines were written in this second. */
static bool may_show(const struct api *api, struct log_allowance *lines)
{
    uint64_t second = clock_read_monotonic_ns(api->config.clock) / NS_PER_SECOND;
    if (second != lines->second) {
        lines->second = second;
        lines->shown = 0;
    }
    if (lines->shown++ < SHOWN_PER_SECOND)
        return true;
    lines->left_out++;
    return false;
}

void refusals_log(struct api *api, const struct command_origin *origin, const char *request_id, const char *asked,
                  enum status code)
{
    if (status_http(code) >= 500 || !may_show(api, &api->pending->refusals))
        return;
    LOG_INFO("a request was refused", LOG_STRING("code", status_name(code)), LOG_STRING("request", asked),
             LOG_STRING("principal", origin->principal), LOG_STRING("address", origin->address),
             LOG_STRING("request_id", request_id), LOG_U64("left_out", api->pending->refusals.left_out));
    api->pending->refusals.left_out = 0;
}

void refusals_log_request(struct api *api, enum status code)
{
    char asked[ASKED_SIZE];
    struct command_origin origin = {.principal = ""};
    if (api->asked == NULL)
        return;
    request_origin(api, api->asked, &origin);
    refusals_describe(api->asked, asked);
    refusals_log(api, &origin, api->asked->request_id, asked, code);
}

void refusals_log_sign_in(struct api *api, const struct command_origin *origin, const struct error *reason)
{
    struct log_allowance *lines = &api->pending->sign_ins;
    if (!may_show(api, lines))
        return;
    LOG_INFO("a sign-in was refused", LOG_STRING("code", status_name(reason->code)),
             LOG_STRING("reason", reason->message), LOG_STRING("principal", origin->principal),
             LOG_STRING("address", origin->address), LOG_STRING("request_id", origin->request),
             LOG_U64("left_out", lines->left_out));
    lines->left_out = 0;
}

void refusals_log_sign_in_request(struct api *api, const struct http_request *request, const struct error *reason)
{
    struct command_origin origin = {.principal = ""};
    request_origin(api, request, &origin);
    refusals_log_sign_in(api, &origin, reason);
}

/* --- events of hooks --- */

const char *const hook_result_names[HOOK_RESULT_COUNT] = {"accepted", "repeated", "ignored", "refused"};

void hook_events_add(struct api *api, enum hook_result result)
{
    api->pending->hook_events[result]++;
}

uint64_t hook_events_count(const struct api *api, enum hook_result result)
{
    return api->pending->hook_events[result];
}

void hook_events_log(struct api *api, enum hook_result result, const char *job, const char *reason)
{
    if (!may_show(api, &api->pending->refusals))
        return;
    const enum log_level level = result == HOOK_REFUSED ? LOG_LEVEL_WARN : LOG_LEVEL_INFO;
    LOG_EVENT(level, "an event of a hook has made no call", LOG_STRING("result", hook_result_names[result]),
              LOG_STRING("job_id", job), LOG_STRING("reason", reason),
              LOG_U64("left_out", api->pending->refusals.left_out));
    api->pending->refusals.left_out = 0;
}
