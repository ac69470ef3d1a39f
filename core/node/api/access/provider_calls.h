/* Asks the identity provider on a thread of its own, one sign-in after the other: libuv's pool must not wait for
 * another machine. */
#ifndef CHRONOS_NODE_API_ACCESS_PROVIDER_CALLS_H
#define CHRONOS_NODE_API_ACCESS_PROVIDER_CALLS_H

#include "lib/oidc/sign_in.h"
#include "node/api/access/browser_sign_in.h"

/* The data of an operation that signs somebody in with auth.oidc. */
struct provider_call {
    struct provider_call *next;
    struct operation *operation;
    void (*called)(struct operation *operation, enum status status, const struct error *err);
    struct oidc_client client;
    char redirect_uri[PROVIDER_URL_MAX + 1];
    bool has_metadata; /* the call does not need to ask for it */
    struct metadata metadata;
    char code[HTTP_TARGET_MAX]; /* of the provider, of any size that a URL holds; "": only the metadata is wanted */
    struct flow_texts texts;
    struct limiter_key address; /* whose codes the provider refuses or accepts */
    struct identity identity;   /* the result for a code */
    uint32_t tries;
    struct browser_sign_in browser;
    enum status status;
    struct error err;
};

/* Fills in the metadata if this node has read it within the last 10 minutes. */
void provider_recall(struct api *api, struct provider_call *call);
/* `called` runs on the loop, exactly once, unless the API is closed before. OVERLOADED, NO_MEMORY: it does not run. */
must_use enum status provider_call_start(struct operation *operation, struct error *err);
/* Ends the running request. Blocks for at most a second. */
void provider_calls_close(struct api *api);
void provider_calls_free(struct api *api); /* run the loop once after provider_calls_close */

#endif
