/* HTTP/1.1 server on one libuv loop, with or without TLS: connections, limits, parsing and responses. It knows nothing
 * of Chronos' resources.
 *
 * Source: RFC 9110, RFC 9112. All functions run on the loop's thread. A handler gets a complete request. It responds at
 * once, or keeps `token` and responds later. A token holds {slot, generation}, so that a response to a closed
 * connection is dropped and never reaches another client. The server parses the next request of a connection only after
 * the response to the current one. http_respond() never calls the handler. The process must ignore SIGPIPE, because
 * libuv uses writev(2). */
#ifndef CHRONOS_LIB_HTTP_HTTP_H
#define CHRONOS_LIB_HTTP_HTTP_H

#include <uv.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/histogram.h"

/* (llhttp uses the names HTTP_GET etc.) */
enum http_method {
    METHOD_GET,
    METHOD_HEAD,
    METHOD_POST,
    METHOD_PUT,
    METHOD_PATCH,
    METHOD_DELETE,
    METHOD_OPTIONS,
    METHOD_COUNT
};
const char *http_method_name(enum http_method method);

struct http_token {
    uint32_t slot;
    uint32_t generation;
};

struct http_header {
    struct bytes name; /* as received; compare without case */
    struct bytes value;
};

struct http_request {
    struct http_token token;
    enum http_method method; /* HEAD arrives as GET with `is_head`; the server removes the body from the response */
    bool is_head;
    bool is_loopback_peer; /* 127/8, ::1, or a Unix socket */
    bool is_from_proxy;    /* the direct peer is a trusted proxy, so `peer` may be that proxy's client */
    const uint8_t *peer;   /* 16 bytes, IPv4 as ::ffff:a.b.c.d; NULL: a Unix socket */
    /* `user` is set: the numeric id of the client on this machine. A proxy or a webhook speaks for somebody else, so it
     * has no user. Over TCP this needs `finds_tcp_users`. */
    bool has_user;
    uint32_t user;
    struct bytes path;  /* percent-decoded, always begins with '/', no NUL, no "." or ".." segment */
    struct bytes query; /* undecoded text after '?'; may be empty */
    /* Host header (or absolute target) without port; "[::1]" keeps its brackets; may be empty. */
    struct bytes host;
    const struct http_header *headers;
    size_t header_count;
    struct bytes body;
    uint64_t body_left_out; /* bytes that are missing in the middle of `body`; see `kept_part` */
    /* The request waited for more than HTTP_WAIT_MAX_MS, because the server is overloaded: respond with 503, which
     * costs little. The server does not mark all that have waited so long, so that some succeed. */
    bool is_late;
    char request_id[40]; /* X-Request-Id if it is 1 to 36 of [A-Za-z0-9_-], otherwise generated */
};

/* Everything in the request is borrowed until the handler returns. */
typedef void (*http_handler)(void *arg, const struct http_request *request);

struct http_response {
    int status;
    const char *content_type; /* NULL: no body */
    struct bytes body;        /* copied unless `body_owned` */
    /* Not NULL: the server releases it with free() after sending; `body.data` points into it. */
    char *body_owned;
    /* Instead of a body: the first `file_size` bytes of an open file. The server reads them on libuv's thread pool as
     * the client receives them, and closes the descriptor in every case. If the file is shorter or cannot be read, the
     * server closes the connection, so that the client notices the missing bytes. The client gets a 503 while
     * `max_files` files are being sent. */
    bool has_file;
    int file;
    uint64_t file_size;
    /* Further headers as complete lines ("ETag: \"3\"\r\n..."); copied. An assertion refuses a stray CR or LF. */
    struct bytes headers;
    bool close; /* close the connection afterwards */
    /* The body is sent with gzip if the client accepts it and the body has at least HTTP_COMPRESS_MIN bytes. Not for a
     * response with a strong ETag, which stands for these exact bytes. */
    bool compresses;
};

struct http_limits {
    int64_t header_timeout_ms, body_timeout_ms, idle_timeout_ms, write_timeout_ms;
    int64_t handshake_timeout_ms; /* needed only for TLS */
    int64_t lifetime_ms;          /* then a connection is closed in any state; 0: never */
    uint32_t max_files;           /* that are being sent at once; 0: HTTP_FILES_MAX */
    uint32_t max_connections;     /* further connections are accepted, answered with 503 and closed */
    uint32_t max_connections_per_ip;
    uint64_t max_body_bytes;
    uint64_t max_bodies_total_bytes; /* of all bodies that are being received */
    /* Memory of all responses that clients have not received completely; beyond it the slowest connections are
     * closed. */
    uint64_t max_output_total_bytes;
};

struct http_stats {
    uint64_t connections_accepted, connections_refused, requests, responses_by_class[6], bytes_in, bytes_out, timeouts,
        connections_shed; /* connections closed because of max_output_total_bytes */
    uint32_t connections_open, requests_waiting, streams_open;
    int64_t certificate_begins_s;   /* Unix time */
    int64_t certificate_expires_s;  /* Unix time; INT64_MAX: no TLS */
    struct histogram request_times; /* from a complete request to the first byte of its response */
};

struct http_server;
struct tls_context;

/* `fallback_problem` writes the body for errors that the server itself reports (400, 408, 413, 431, 503 ...). */
struct http_server_config {
    uv_loop_t *loop;
    struct http_limits limits;
    bool finds_tcp_users; /* see `has_user` of a request */
    http_handler handler;
    void *handler_arg;
    void (*problem)(void *arg, enum status code, int http_status, const char *detail, const char *request_id,
                    struct buffer *out);
    void *problem_arg;
    /* Called when the headers are complete and a body follows; token and request_id are not set yet. False: the server
     * calls the handler at once without the body, the handler must send an error, and the connection closes after it.
     * NULL: every body is accepted. */
    bool (*admit)(void *arg, const struct http_request *request);
    void *admit_arg;
    /* Called like `admit`. Not 0: the body may have HTTP_CUT_BODY_MAX bytes, of which the server keeps at least this
     * many at the beginning and at the end. May be NULL. */
    size_t (*kept_part)(const struct http_request *request);
    /* Called like `admit`: the body may have so many times max_body_bytes. NULL: 1. */
    uint32_t (*body_factor)(const struct http_request *request);
    /* Called like `admit`, with `handler_arg`, if the server itself refuses a request because of its body: it is too
     * large, damaged or late. May be NULL. */
    void (*body_refused)(void *arg, const struct http_request *request, const char *detail);
    /* Appends headers for every response, such as "X-Chronos-Node: a\r\nX-Chronos-Applied-Index: 7\r\n"; may be
     * NULL. */
    void (*common_headers)(void *arg, struct buffer *out);
    void *common_headers_arg;
};

must_use enum status http_server_new(const struct http_server_config *config, struct http_server **ret,
                                     struct error *err);
/* Takes a context for TLS_HTTP. New TCP connections then speak HTTPS only, with this certificate; open ones and Unix
 * sockets do not change. Call it before http_server_listen, and again after a certificate was renewed. */
void http_server_set_tls(struct http_server *server, struct tls_context *tls);
/* Listens on "127.0.0.1:8080", "[::1]:8080" or "0.0.0.0:0"; may be called more than once. *ret_port is the bound port.
 * No DNS. */
must_use enum status http_server_listen(struct http_server *server, const char *address, int *ret_port,
                                        struct error *err);
must_use enum status http_server_listen_unix(struct http_server *server, const char *path, struct error *err);
/* Takes a TCP connection that the caller has accepted, and closes it in every case. */
void http_server_take(struct http_server *server, int fd);
/* Stops accepting connections. Idle connections close, others after their response (with Connection: close); see
 * also http_stream. */
void http_server_drain(struct http_server *server);
/* Closes everything. `closed` is called once, on the loop, when no handle is left; the server is freed after it
 * returns. */
void http_server_close(struct http_server *server, void (*closed)(void *arg), void *arg);
void http_server_stats(const struct http_server *server, struct http_stats *ret);

/* Send exactly one response for each token. For a stale token the response is dropped and body_owned freed. */
void http_respond(struct http_server *server, struct http_token token, const struct http_response *response);
/* For the handler: takes the body, which is copied only if it is small. Release it with free(). NULL: out of memory. */
char *http_body_take(struct http_server *server, const struct http_request *request);
/* True while the client is connected and waits for the response. */
bool http_token_live(const struct http_server *server, struct http_token token);

/* --- responses in pieces: events, and output that grows --- */

struct http_stream {
    /* The client's side has taken everything that was queued. The function may send or end. NULL: not needed. */
    void (*drained)(void *arg);
    /* Called once, in a later turn of the loop, if the connection ends before http_stream_end: the client left or read
     * too slowly, or the server drains or closes. */
    void (*closed)(void *arg);
    void *arg;
    size_t unsent_max; /* http_stream_send closes the connection if more than this is still unsent */
    /* What http_server_drain does with it. True: aborts it, because its end would say that the client has everything.
     * False: ends it. */
    bool is_cut_by_drain;
};
/* Sends status, content type and headers instead of http_respond; the pieces follow. Neither the idle nor the body
 * timeout ends the stream; the write timeout does if the client takes nothing. False: the client is gone or sent HEAD,
 * and no callback follows. */
must_use bool http_stream_begin(struct http_server *server, struct http_token token,
                                const struct http_response *response, const struct http_stream *stream);
/* Copies what cannot be sent at once. Does nothing after the connection has ended. */
void http_stream_send(struct http_server *server, struct http_token token, struct bytes data);
size_t http_stream_unsent(const struct http_server *server, struct http_token token); /* bytes; 0 after its end */
/* Closes the connection without the end of the response, so that the client notices what is missing. `closed`
 * follows. */
void http_stream_cut(struct http_server *server, struct http_token token);
/* Completes the response; `closed` is not called afterwards. False: the connection has ended, and `closed` follows. */
bool http_stream_end(struct http_server *server, struct http_token token);

/* --- helpers for handlers --- */
/* The first header with this name, in any case; data is NULL if there is none. */
struct bytes http_header_get(const struct http_request *request, const char *name);
/* The client takes answers that are compressed with gzip. */
bool http_accepts_gzip(const struct http_request *request);
/* Copies a percent-decoded query parameter ('+' is a space) to `out`. False: it is absent. *ret_status is
 * STATUS_MALFORMED for a bad escape or a NUL, STATUS_TOO_LARGE for a value beyond out_size, otherwise STATUS_OK. */
bool http_query_get(const struct http_request *request, const char *name, char *out, size_t out_size,
                    enum status *ret_status);
/* Iterates over all parameters: *cursor starts at 0; returns false at the end. Decodes names and values. */
bool http_query_next(const struct http_request *request, size_t *cursor, char *name, size_t name_size, char *value,
                     size_t value_size, enum status *ret_status);

#endif
