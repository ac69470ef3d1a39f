/* With HARNESS_TLS the same tests speak TLS: server and clients of this harness use it, except on Unix sockets.
 *
 * A server on a loop that the test runs step by step, and plain client sockets, all in one thread. The test waits for
 * events of the loop or a socket, never for a fixed time. */
#ifndef CHRONOS_TESTS_HTTP_HARNESS_H
#define CHRONOS_TESTS_HTTP_HARNESS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <openssl/ssl.h>

#include "lib/http/http.h"

#ifndef HARNESS_TLS
#define HARNESS_TLS false
#endif

enum { KEPT_TOKENS_MAX = 4096, CLIENT_BYTES_MAX = 64 << 20 };

struct harness {
    uv_loop_t loop;
    struct http_server *server;
    int port;
    bool is_closed;
    struct http_token kept[KEPT_TOKENS_MAX]; /* tokens of requests to /later */
    size_t kept_count;
    size_t handled_count;
    bool is_in_respond; /* to check that http_respond() never calls the handler */
    uintptr_t stack_low, stack_high;
    char last_request_id[40];
    bool last_is_loopback;
    void (*on_request)(struct harness *h, const struct http_request *request); /* called for /hook */
};

/* High limits, which a test can lower. */
struct http_limits harness_limits(void);
void harness_start(struct harness *h, const struct http_limits *limits);
/* Gives the server a new certificate for 127.0.0.1. */
void harness_certify(struct harness *h);
/* Closes the server and checks that no handle is left. */
void harness_stop(struct harness *h);
/* Runs the loop once, after waiting for it or the socket. */
void harness_step(struct harness *h, int fd, int at_most_ms);
void harness_settle(struct harness *h); /* runs the loop until nothing is ready */
void harness_answer(struct harness *h, struct http_token token, const char *text);
struct http_stats harness_stats(struct harness *h);
uint64_t now_ms(void); /* of the machine, for deadlines that end a hanging test */

/* With still_clock.c the server's time passes only by stepped_clock_step and by this function, which also runs the
 * loop. The server looks at its deadlines once in HARNESS_TICK_MS. */
enum { HARNESS_TICK_MS = 500 };
void harness_pass(struct harness *h, int64_t ms);

/* --- a client --- */

struct client {
    int fd;
    SSL *ssl; /* NULL: no TLS */
    struct buffer in;
    bool is_eof, is_reset;
};
void client_connect(struct harness *h, struct client *c);
void client_adopt(struct client *c, int fd); /* without TLS */
void client_secure(struct client *c, SSL_CTX *context);
/* Waits until the handshake has ended; false: it has failed. Without TLS true. */
bool client_shake(struct harness *h, struct client *c);
void client_close(struct client *c);
/* False: the peer accepts no more. Runs the loop while the socket is full. */
bool client_send(struct harness *h, struct client *c, const void *data, size_t size);
/* Returns when the server has received it all. */
void client_deliver(struct harness *h, struct client *c, const void *data, size_t size);
/* Sends each byte only after the server has received the one before; stops when the server closes. */
void client_send_bytewise(struct harness *h, struct client *c, const void *data, size_t size);
void client_take(struct client *c); /* reads everything that has arrived */
/* Like recv(2) without waiting, decrypted. */
ssize_t client_read(struct client *c, void *out, size_t size);
ssize_t client_write(struct client *c, const void *data, size_t size); /* like send(2) */
void client_half_close(struct client *c);                              /* sends no more */

struct answer {
    int status;
    struct bytes head; /* status line and headers */
    struct bytes body;
    bool close;
};
/* Parses the response at *at in the received data; false: incomplete. `is_head`: it has no body. */
bool answer_next(const struct client *c, size_t *at, bool is_head, struct answer *ret);
/* Waits for a response, at most 30 s. */
struct answer client_await(struct harness *h, struct client *c, size_t *at, bool is_head);
void client_await_eof(struct harness *h, struct client *c);
/* True if the headers contain the line "Name: value". */
bool answer_has(const struct answer *a, const char *line);

#endif
