/* One request to the API server, repeated until the server decides it. Thread: see client.h.
 *
 * The client repeats a request after no answer, 401, 408, 429 and 5xx, with backoff and Retry-After, without end. So
 * each request must be safe to repeat, and an earlier try may have had its effect: a create can meet 409, a delete 404.
 * REQUESTS_ACTIVE_MAX are in flight; the others wait in order. */
#ifndef EXECUTOR_KUBERNETES_REQUEST_H
#define EXECUTOR_KUBERNETES_REQUEST_H

#include <cjson/cJSON.h>

#include "client.h"

enum { REQUESTS_ACTIVE_MAX = 16, REQUEST_ANSWER_MAX = 32 << 20 };

enum request_method {
    REQUEST_GET,
    REQUEST_POST,
    REQUEST_DELETE,          /* the body is DeleteOptions */
    REQUEST_MERGE_PATCH,     /* application/merge-patch+json */
    REQUEST_STRATEGIC_PATCH, /* application/strategic-merge-patch+json */
};

/* Valid during the callback. */
struct answer {
    int status;          /* of HTTP; 0: the answer is larger than REQUEST_ANSWER_MAX */
    const cJSON *json;   /* an object if the status is 2xx; otherwise it may be NULL */
    const char *reason;  /* of a failure's Status, such as "AlreadyExists"; else "" */
    const char *message; /* of a failure: the server's words, or the status; else "" */
    bool was_repeated;   /* an earlier try may have reached the server */
};

struct request_options {
    enum request_method method;
    const char *path; /* with its query, escaped: "/apis/batch/v1/namespaces/a/jobs"; copied */
    const char *body; /* JSON; copied, and wiped at the end; NULL: none */
    bool is_urgent;   /* goes before those that wait and are not */
    void (*on_answer)(void *arg, const struct answer *answer); /* once; the request is gone then. NULL: none */
    /* A try has failed and will be repeated. `why` is one sentence without a full stop. A request that waits behind
     * failing ones hears their reason, too. NULL: none. */
    void (*on_trouble)(void *arg, const char *why);
    void *arg;
};

struct request;

struct request *request_start(struct client *client, const struct request_options *options); /* NULL: out of memory */
/* No callback follows; the server may still carry it out. Not in or after on_answer. NULL is allowed.
 * client_stop() frees the requests that are left. */
void request_stop(struct request *request);

/* [any thread] A value for a query, escaped. The caller frees it. NULL: out of memory. */
char *request_escape(const char *text);
/* [any thread] The text at a path of members, such as "metadata.uid". "" if there is none; `json` may be NULL. */
const char *json_text_at(const cJSON *json, const char *path);
const cJSON *json_at(const cJSON *json, const char *path); /* NULL: none */

#endif
