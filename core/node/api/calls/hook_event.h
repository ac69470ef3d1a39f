/* Turns a request to a hook into a call. `hook` is the field of a stored job. Pure. */
#ifndef CHRONOS_NODE_API_CALLS_HOOK_EVENT_H
#define CHRONOS_NODE_API_CALLS_HOOK_EVENT_H

#include "lib/base/json.h"
#include "lib/base/limits.h"
#include "lib/http/http.h"

/* It starts zeroed. The delivery id is what the sender repeats if it delivers the event again. */
struct hook_call {
    struct buffer body;        /* for POST /jobs/:job/calls */
    char id[CALL_KEY_MAX + 1]; /* the delivery id; "": the event has no id, or the id is not a valid key */
    char id_hash[64 + 1];      /* its SHA-256 in hexadecimal digits; "": the event has no id */
    cJSON *challenge;          /* a text that the response must repeat, or NULL */
};
void hook_call_deinit(struct hook_call *call);

/* GitHub and Gitea can send a form with the JSON in `payload`. Then *ret gets that text; free it. MALFORMED. */
must_use enum status hook_read_form(struct bytes body, char **ret, struct error *err);

/* CANCELLED: the hook ignores this event, and the message says why. MALFORMED, TOO_LARGE: the hook has a pointer, and
 * the body cannot be read. INVALID: the body lacks the key. The delivery id is also set after these errors. */
must_use enum status hook_write_call(const cJSON *hook, const struct http_request *request, struct hook_call *call,
                                     struct error *err);
/* For a request whose body is unknown: sets the delivery id. CANCELLED: the hook ignores events with these headers. */
must_use enum status hook_read_headers(const cJSON *hook, const struct http_request *request, struct hook_call *call,
                                       struct error *err);

#endif
