/* HTTP client for several servers: uses the first one that can be reached, also for the following requests. */
#ifndef CHRONOS_CTL_CLIENT_CLIENT_H
#define CHRONOS_CTL_CLIENT_CLIENT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

enum {
    CLIENT_SERVERS_MAX = 16,
    CLIENT_ANSWER_MAX = 80 << 20, /* bytes of one response: the largest of a server is 64 MiB */
    CLIENT_CONNECT_MS = 5000,     /* after that the client tries the next server */
    CLIENT_QUIET_MS = 30000,      /* of a response that is passed on in pieces; after that TIMEOUT */
};

struct request {
    const char *method;        /* "GET" */
    const char *path;          /* with the query, percent-encoded: "/api/v1/jobs?limit=5" */
    const char *body;          /* JSON, or NULL */
    const char *if_match;      /* NULL: no header */
    const char *authorization; /* a whole header line, which replaces the token of the client; may be NULL */
    const char *accept;        /* media type of the answer; NULL: JSON */
    /* NULL: not used. Otherwise the body of a 2xx response goes to this file. The timeout then counts only time without
     * progress. */
    struct file_draft *save;
    void (*saved)(void *arg, uint64_t bytes); /* NULL: not used. Called as the file grows */
    void *saved_arg;
    unsigned server; /* n: only the n-th server of the list; 0: the first one that can be reached */
    /* NULL: not used. Otherwise it gets the body of a 2xx response as it arrives, which may take any time. False ends
     * the request. After a 503 the request is not repeated; the next one goes to another server. */
    bool (*piece)(void *arg, const char *data, size_t size);
    void *piece_arg;
    /* NULL: not used. With `piece`: gets piece_arg at least once a second and after a signal; true ends the request
     * with an error. */
    bool (*is_over)(void *arg);
    int64_t more_ms;               /* that the request may take beyond the timeout */
    bool takes_unavailable_output; /* the caller has a substitute, so OUTPUT_UNAVAILABLE is not repeated */
    bool repeatable;               /* a POST that may arrive twice without harm: it is repeated like a PUT */
    /* A POST that must take effect only once: it gets an Idempotency-Key, and is then repeated like a PUT, also after a
     * lost response. */
    bool once;
    bool names_machine; /* new commands belong to this machine, if it has a node */
};

struct response {
    int status;
    struct buffer body;
    uint64_t saved;            /* bytes given to request.save or request.piece */
    char etag[128];            /* "": no header */
    char next_cursor[384];     /* X-Chronos-Next-Cursor; "": no header */
    int64_t retry_after_ms;    /* -1: no header */
    int64_t output_total;      /* X-Chronos-Output-Total; -1: no header */
    int64_t leader_contact_ms; /* X-Chronos-Leader-Contact-Ms; -1: no header, as before the first contact */
    bool is_of_node;           /* it has X-Chronos-Applied-Index */
    bool output_complete;      /* X-Chronos-Output-Complete: true */
    bool is_problem;           /* application/problem+json */
    bool is_untold;            /* a server on this machine responded, but did not get the token */
    bool is_told_for_owner;    /* it got the token of client_set_token_of */
    bool is_of_session;        /* it got the token of client_set_session */
    bool is_not_of_owner; /* a server on another machine responded, and did not get the token of client_set_token_of */
    const char *withheld; /* the text of client_set_withheld if no token was sent, borrowed from the client; or NULL */
};
bool response_lacks_output(const struct response *response); /* the node with the output is unreachable */
void response_deinit(struct response *response);             /* accepts a zeroed one */

struct client;

/* `servers`: URLs separated by commas; "host:port" and "unix:///path" are also accepted. INVALID with a message. */
must_use enum status client_new(const char *servers, int64_t timeout_ms, struct client **ret, struct error *err);
void client_free(struct client *client); /* accepts NULL */
/* All later requests send "Authorization: Bearer <token>". Copies the token, which must fulfil token_is_sound. Only the
 * servers of the list get it, because the client follows no redirects. */
must_use enum status client_set_token(struct client *client, struct bytes token, struct error *err);
/* The same for the token of `chronosctl login`, which ends by itself: a 401 then asks for another login. */
must_use enum status client_set_session(struct client *client, struct bytes token, struct error *err);
/* The same, but only for servers on this machine that run as the user `owner`; others never get the token. */
must_use enum status client_set_token_of(struct client *client, struct bytes token, uid_t owner, struct error *err);
/* Says which credentials the user has for other servers, and what to type, in case a server asks for some. */
void client_set_withheld(struct client *client, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* PEM files for https:// servers; each may be NULL. `ca_file`: the CA certificates to trust instead of the system's.
 * `cert_file`: this client's certificate and its key. Copies the paths. INVALID if a file cannot be read. */
must_use enum status client_set_tls(struct client *client, const char *ca_file, const char *cert_file,
                                    struct error *err);

/* OK: a server responded, with any status. IO or TIMEOUT: none did, and *err says which URL, why, and what to do.
 * Repeats GET, PUT and DELETE until the timeout while the response is 503 with Retry-After. */
must_use enum status client_call(struct client *client, const struct request *request, struct response *ret,
                                 struct error *err);
/* Whether the last response came from a node that has lost its leader. True only once for that response. */
bool client_take_leaderless(struct client *client);
unsigned client_server_count(const struct client *client);
const char *client_server_at(const struct client *client, unsigned index); /* without credentials */
/* The first server on another machine that is reached without HTTPS; NULL: none. */
const char *client_open_server(const struct client *client);
const char *client_server(const struct client *client); /* the last one that responded, without credentials */

/* Append a segment or a parameter to a path, percent-encoded. The first parameter adds the "?". */
void path_append(struct buffer *path, const char *segment);
void query_append(struct buffer *path, const char *name, const char *value);

#endif
