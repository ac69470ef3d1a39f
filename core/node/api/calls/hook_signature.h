/* Checks that the sender of a request knows the secret of the hook (hook_senders.h). Pure. */
#ifndef CHRONOS_NODE_API_CALLS_HOOK_SIGNATURE_H
#define CHRONOS_NODE_API_CALLS_HOOK_SIGNATURE_H

#include "lib/http/http.h"

/* Compares in constant time. UNAUTHENTICATED with a message that has neither the secret nor a signature. */
must_use enum status hook_signature_check(const struct http_request *request, struct bytes secret, int64_t now_ms,
                                          struct error *err);
/* UNAUTHENTICATED: the request has no header with a signature or token. */
must_use enum status hook_signature_find(const struct http_request *request, struct error *err);

#endif
