/* The checked parameters of a job, and the headers and body of its request. */
#ifndef EXECUTOR_HTTP_HTTP_JOB_H
#define EXECUTOR_HTTP_HTTP_JOB_H

#include <stdbool.h>

#include <chronos/plugin.h>
#include <curl/curl.h>

#include "../progress.h"
#include "../run_outputs.h"
#include "assertions.h"
#include "bearer.h"
#include "form.h"
#include "status_set.h"
#include "url.h"

enum { SECRETS_MAX = 2, CONNECT_TIMEOUT_MS = 30000 /* default of `connect_timeout` */ };

#define USER_AGENT "Chronos/" CHRONOS_VERSION

enum http_method { METHOD_GET, METHOD_POST, METHOD_PUT, METHOD_PATCH, METHOD_DELETE, METHOD_HEAD, METHOD_COUNT };

struct http_job {
    char *url;
    char origin[ORIGIN_SIZE]; /* "https://host:443", for messages: paths and queries may contain secrets */
    enum http_method method;
    char *body; /* of the current request; NULL: none */
    size_t body_size;
    char *bodies; /* all of them; several are each followed by a NUL */
    size_t bodies_size;
    struct progress *progress; /* of several bodies; NULL: there is at most one */
    size_t part;               /* the index of `body` among them */
    /* `headers` go to the job's own origin. `foreign_headers` go to another origin after a redirect: without the job's
     * headers and credentials. */
    struct curl_slist *headers, *foreign_headers;
    char *username, *password; /* for basic authentication */
    struct status_set success;
    int64_t timeout_ms; /* config.timeout if it is shorter than the host's timeout; otherwise 0 */
    int64_t limit_ms;   /* the shorter of both timeouts; 0: no limit */
    int64_t connect_timeout_ms;
    bool follow_redirects, skip_verify;
    char *ca_file, *client_cert, *client_key;
    const char *secrets[SECRETS_MAX]; /* borrowed from this struct; never show them */
    char *token;                      /* bearer token or API key */
    struct bearer *bearer;            /* NULL: the job has no `oauth` */
    char *signing_secrets;            /* see signature.h; NULL: requests are not signed */
    char *message_id;                 /* webhook-id of signed requests */
    struct assertions assertions;
    struct run_outputs outputs;
    char *accepted_warnings; /* NULL: none */
    const char *caveat;      /* see form_caveat */
};

/* Checks a job's parameters alone, without any other data. INVALID with a message. [pool] */
int32_t http_job_check(const struct chronos_run *run, struct chronos_error *err);
/* Prepares one attempt with its own memory; free it with http_job_deinit. */
int32_t http_job_init(struct http_job *job, const struct chronos_run *run, struct chronos_error *err);
/* The origins of the job's URL ("https://host:443") and of its oauth.token_url, which is "" if it has none. False: the
 * job cannot run, or out of memory. */
bool http_job_origins(const struct chronos_run *run, char ret[ORIGIN_SIZE], char ret_of_token[ORIGIN_SIZE]);
void http_job_deinit(struct http_job *job); /* accepts a zeroed one */

/* Moves on to the first body from the current one that is still to be sent. False: there is none. */
bool http_job_next_body(struct http_job *job);

const char *request_method_name(enum http_method method);

#endif
