/* Judges a request to POST /hook/{key} by the state that this node has. The key in the path is a secret, so the request
 * needs no token. Loop thread. */
#ifndef CHRONOS_NODE_API_CALLS_HOOK_H
#define CHRONOS_NODE_API_CALLS_HOOK_H

#include "node/api/calls/hook_event.h"
#include "node/api/request/context.h"

/* It starts zeroed. The caller frees `call` with hook_call_deinit. */
struct hook_verdict {
    uint64_t serial; /* 0: no job has the URL */
    char job[ID_TEXT_SIZE];
    struct caller caller;
    bool is_in_order;
    bool is_authentic; /* the signature is right, or the hook needs none */
    bool is_unwanted;  /* with NOT_READY: the event would not have made a call in any case */
    struct hook_call call;
};

/* OK: the event makes ret->call. NOT_FOUND: no job has the URL. UNAUTHENTICATED: the signature is bad. NOT_READY: the
 * secret cannot be read; that message names the variable, so it is not for the sender. Otherwise as hook_write_call.
 * Without `has_body` only the headers are judged, and OK means that the event might have made a call. */
must_use enum status hook_judge(const struct api *api, const struct http_request *request, bool has_body,
                                struct hook_verdict *ret, struct error *err);

#endif
