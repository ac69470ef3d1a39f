#include "harness.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "../tls/certificates.h"
#include "lib/base/limits.h"
#include "lib/tls/tls.h"

uint64_t now_ms(void)
{
    struct timespec t;
    assert_int_equal(clock_gettime(CLOCK_MONOTONIC, &t), 0);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

/* --- server --- */

struct http_limits harness_limits(void)
{
    return (struct http_limits){
        .header_timeout_ms = 20000,
        .body_timeout_ms = 20000,
        .idle_timeout_ms = 20000,
        .write_timeout_ms = 20000,
        .max_connections = 1000,
        .max_connections_per_ip = 1000,
        .max_body_bytes = 1 << 20,
        .max_bodies_total_bytes = 16 << 20,
        .max_output_total_bytes = HTTP_OUTPUT_TOTAL_MAX,
        .handshake_timeout_ms = HTTP_HANDSHAKE_MS,
    };
}

static void respond(struct harness *h, struct http_token token, const struct http_response *response)
{
    h->is_in_respond = true;
    http_respond(h->server, token, response);
    h->is_in_respond = false;
}

void harness_answer(struct harness *h, struct http_token token, const char *text)
{
    struct http_response response = {.status = 200, .content_type = "text/plain", .body = {text, strlen(text)}};
    respond(h, token, &response);
}

static bool path_is(const struct http_request *request, const char *path)
{
    return request->path.size == strlen(path) && memcmp(request->path.data, path, request->path.size) == 0;
}

/* Responds with a body of N bytes, owned by the server or, for "?copy", copied. */
static void answer_large(struct harness *h, const struct http_request *request)
{
    char text[32];
    enum status status;
    assert_true(http_query_get(request, "size", text, sizeof text, &status) && status == STATUS_OK);
    size_t size = strtoul(text, NULL, 10);
    char *body = malloc(size);
    assert_non_null(body);
    for (size_t i = 0; i < size && i < 23; i++)
        body[i] = (char)('a' + i);
    for (size_t filled = 23; filled < size; filled *= 2)
        memcpy(body + filled, body, filled < size - filled ? filled : size - filled);
    bool is_copied = http_query_get(request, "copy", text, sizeof text, &status);
    struct http_response response = {
        .status = 200, .content_type = "text/plain", .body = {body, size}, .body_owned = is_copied ? NULL : body};
    respond(h, request->token, &response);
    if (is_copied)
        free(body);
}

static void describe(struct harness *h, const struct http_request *request)
{
    struct buffer text;
    buffer_init(&text, 4 << 20);
    buffer_appendf(&text, "%s%s %.*s?%.*s host=%.*s headers=%zu body=", http_method_name(request->method),
                   request->is_head ? "(HEAD)" : "", (int)request->path.size, (const char *)request->path.data,
                   (int)request->query.size, request->query.size > 0 ? (const char *)request->query.data : "",
                   (int)request->host.size, request->host.size > 0 ? (const char *)request->host.data : "",
                   request->header_count);
    buffer_append(&text, request->body.data, request->body.size);
    assert_int_equal(text.failed, STATUS_OK);
    struct http_response response = {.status = 200,
                                     .content_type = "text/plain",
                                     .body = buffer_bytes(&text),
                                     .headers = {"X-Extra: 1\r\n", 12},
                                     .close = path_is(request, "/close")};
    respond(h, request->token, &response);
    buffer_deinit(&text);
}

static void note_stack(struct harness *h)
{
    uintptr_t at = (uintptr_t)__builtin_frame_address(0); /* ASan may keep a variable elsewhere */
    if (h->stack_low == 0 || at < h->stack_low)
        h->stack_low = at;
    if (at > h->stack_high)
        h->stack_high = at;
}

static void handle(void *arg, const struct http_request *request)
{
    struct harness *h = arg;
    assert_false(h->is_in_respond);
    assert_true(http_token_live(h->server, request->token));
    note_stack(h);
    h->handled_count++;
    memcpy(h->last_request_id, request->request_id, sizeof h->last_request_id);
    h->last_is_loopback = request->is_loopback_peer;
    if (path_is(request, "/later")) {
        assert_true(h->kept_count < KEPT_TOKENS_MAX);
        h->kept[h->kept_count++] = request->token;
    } else if (path_is(request, "/large")) {
        answer_large(h, request);
    } else if (path_is(request, "/empty")) {
        respond(h, request->token, &(struct http_response){.status = 204});
    } else if (path_is(request, "/unchanged")) {
        respond(h, request->token, &(struct http_response){.status = 304, .headers = {"ETag: \"1\"\r\n", 11}});
    } else if (path_is(request, "/hook")) {
        h->on_request(h, request);
    } else {
        describe(h, request);
    }
}

static void problem(void *arg, enum status code, int http_status, const char *detail, const char *request_id,
                    struct buffer *out)
{
    (void)arg; /* the harness; not needed */
    assert_true(strlen(request_id) > 0);
    buffer_appendf(out, "{\"code\":\"%s\",\"status\":%d,\"detail\":\"%s\"}", status_name(code), http_status, detail);
}

/* Refuses bodies for /stranger. */
static bool admit(void *arg, const struct http_request *request)
{
    (void)arg; /* the harness; not needed */
    return !path_is(request, "/stranger");
}

static void common_headers(void *arg, struct buffer *out)
{
    (void)arg; /* the harness; not needed */
    buffer_append_string(out, "X-Common: yes\r\n");
}

void harness_certify(struct harness *h)
{
    struct certificate_files files;
    struct tls_context *tls;
    struct error err;
    certificates_begin();
    certificate_authority("ca");
    certificate_make("ca", "IP:127.0.0.1", 10, NULL, &files);
    struct tls_files http = {.cert_file = files.cert, .key_file = files.key, .use = TLS_HTTP};
    if (tls_context_new(&http, &tls, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    http_server_set_tls(h->server, tls);
    certificates_end();
}

static size_t kept_part(const struct http_request *request)
{
    return request->path.size == 4 && memcmp(request->path.data, "/cut", 4) == 0 ? 2 : 0;
}

void harness_start(struct harness *h, const struct http_limits *limits)
{
    struct error err;
    memset(h, 0, sizeof *h);
    assert_true(signal(SIGPIPE, SIG_IGN) != SIG_ERR); /* http.h requires this */
    assert_int_equal(uv_loop_init(&h->loop), 0);
    struct http_server_config config = {
        .loop = &h->loop,
        .limits = *limits,
        .handler = handle,
        .handler_arg = h,
        .admit = admit,
        .kept_part = kept_part,
        .problem = problem,
        .problem_arg = h,
        .common_headers = common_headers,
        .common_headers_arg = h,
    };
    assert_int_equal(http_server_new(&config, &h->server, &err), STATUS_OK);
    if (HARNESS_TLS)
        harness_certify(h);
    assert_int_equal(http_server_listen(h->server, "127.0.0.1:0", &h->port, &err), STATUS_OK);
    harness_settle(h);
}

static void note_closed(void *arg)
{
    struct harness *h = arg;
    assert_false(h->is_closed);
    h->is_closed = true;
}

void harness_stop(struct harness *h)
{
    http_server_close(h->server, note_closed, h);
    assert_false(h->is_closed);
    assert_int_equal(uv_run(&h->loop, UV_RUN_DEFAULT), 0);
    assert_true(h->is_closed);
    assert_int_equal(uv_loop_close(&h->loop), 0); /* UV_EBUSY if a handle is left */
}

/* libuv registers a new handle with epoll only in its next turn. So this first waits and then runs the loop three
 * times, which leaves nothing unregistered for the next wait. */
void harness_step(struct harness *h, int fd, int at_most_ms)
{
    int wait = uv_backend_timeout(&h->loop);
    if (wait < 0 || wait > at_most_ms)
        wait = at_most_ms;
    struct pollfd fds[2] = {{.fd = uv_backend_fd(&h->loop), .events = POLLIN}, {.fd = fd, .events = POLLIN}};
    (void)poll(fds, 2, wait); /* EINTR only shortens the wait */
    for (int i = 0; i < 3; i++)
        (void)uv_run(&h->loop, UV_RUN_NOWAIT); /* the number of remaining handles does not matter here */
}

void harness_settle(struct harness *h)
{
    for (int quiet = 0; quiet < 3;) {
        (void)uv_run(&h->loop, UV_RUN_NOWAIT); /* the number of remaining handles does not matter here */
        struct pollfd fd = {.fd = uv_backend_fd(&h->loop), .events = POLLIN};
        bool is_busy = poll(&fd, 1, 0) > 0 || uv_backend_timeout(&h->loop) == 0;
        quiet = is_busy ? 0 : quiet + 1;
    }
}

struct http_stats harness_stats(struct harness *h)
{
    struct http_stats stats;
    http_server_stats(h->server, &stats);
    return stats;
}

/* --- client --- */

void client_adopt(struct client *c, int fd)
{
    memset(c, 0, sizeof *c);
    c->fd = fd;
    buffer_init(&c->in, CLIENT_BYTES_MAX);
}

void client_secure(struct client *c, SSL_CTX *context)
{
    int flags = fcntl(c->fd, F_GETFL), on = 1;
    /* Otherwise the kernel holds the first request back until the server has acknowledged the end of the handshake. */
    assert_int_equal(setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), 0);
    assert_int_equal(fcntl(c->fd, F_SETFL, flags | O_NONBLOCK), 0);
    c->ssl = SSL_new(context);
    assert_non_null(c->ssl);
    assert_int_equal(SSL_set_fd(c->ssl, c->fd), 1);
    SSL_set_connect_state(c->ssl);
    (void)SSL_do_handshake(c->ssl); /* sends the first message; client_read and client_send go on */
}

bool client_shake(struct harness *h, struct client *c)
{
    uint64_t deadline = now_ms() + 30000;
    while (c->ssl != NULL && !SSL_is_init_finished(c->ssl)) {
        ERR_clear_error();
        int done = SSL_do_handshake(c->ssl);
        if (done != 1 && SSL_get_error(c->ssl, done) != SSL_ERROR_WANT_READ)
            return false;
        assert_true(now_ms() < deadline);
        if (done != 1)
            harness_step(h, c->fd, 1000);
    }
    return true;
}

/* Accepts any certificate: other tests check those. */
static SSL_CTX *trusting(void)
{
    static SSL_CTX *context;
    if (context == NULL)
        context = SSL_CTX_new(TLS_client_method());
    assert_non_null(context);
    (void)SSL_CTX_set_mode(
        context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    return context;
}

void client_connect(struct harness *h, struct client *c)
{
    struct sockaddr_in name = {.sin_family = AF_INET, .sin_port = htons((uint16_t)h->port)};
    name.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    /* The kernel accepts the connection even if the loop does not run. */
    assert_int_equal(connect(fd, (struct sockaddr *)&name, sizeof name), 0);
    client_adopt(c, fd);
    if (HARNESS_TLS)
        client_secure(c, trusting());
}

void client_close(struct client *c)
{
    SSL_free(c->ssl);
    (void)close(c->fd); /* no data can be lost */
    buffer_deinit(&c->in);
}

/* -1 with errno EAGAIN, like recv(2) and send(2), when OpenSSL waits for the socket. */
static ssize_t tls_result(struct client *c, int result)
{
    int saved = errno, kind = result > 0 ? SSL_ERROR_NONE : SSL_get_error(c->ssl, result);
    ERR_clear_error();
    if (result > 0)
        return result;
    if (kind == SSL_ERROR_ZERO_RETURN)
        return 0;
    bool waits = kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE;
    bool is_reset = kind == SSL_ERROR_SYSCALL && (saved == ECONNRESET || saved == EPIPE);
    errno = waits ? EAGAIN : ECONNRESET;
    return waits || is_reset ? -1 : 0; /* 0: the connection ended without a goodbye, or with an alert */
}

ssize_t client_read(struct client *c, void *out, size_t size)
{
    if (c->ssl == NULL)
        return recv(c->fd, out, size, MSG_DONTWAIT);
    ERR_clear_error();
    errno = 0;
    return tls_result(c, SSL_read(c->ssl, out, (int)size));
}

ssize_t client_write(struct client *c, const void *data, size_t size)
{
    if (c->ssl == NULL)
        return send(c->fd, data, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    ERR_clear_error();
    errno = 0;
    ssize_t sent = tls_result(c, SSL_write(c->ssl, data, (int)size));
    return sent == 0 ? -1 : sent;
}

void client_half_close(struct client *c)
{
    if (c->ssl != NULL)
        assert_int_equal(SSL_shutdown(c->ssl), 0);
    assert_int_equal(shutdown(c->fd, SHUT_WR), 0);
}

void client_take(struct client *c)
{
    static char bytes[256 * 1024];
    while (!c->is_eof) {
        ssize_t n = client_read(c, bytes, sizeof bytes);
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        if (n <= 0) {
            c->is_eof = true;
            c->is_reset = n < 0;
            return;
        }
        buffer_append(&c->in, bytes, (size_t)n);
        assert_int_equal(c->in.failed, STATUS_OK);
    }
}

bool client_send(struct harness *h, struct client *c, const void *data, size_t size)
{
    const char *at = data;
    while (size > 0) {
        ssize_t n = client_write(c, at, size);
        if (n < 0 && errno == EAGAIN) {
            harness_step(h, c->ssl != NULL ? c->fd : -1, 100);
            continue;
        }
        if (n < 0)
            return false;
        at += n;
        size -= (size_t)n;
    }
    return true;
}

void client_deliver(struct harness *h, struct client *c, const void *data, size_t size)
{
    assert_true(client_shake(h, c));
    harness_settle(h);
    const uint64_t before = c->ssl != NULL ? BIO_number_written(SSL_get_wbio(c->ssl)) : 0;
    uint64_t expected = harness_stats(h).bytes_in;
    assert_true(client_send(h, c, data, size));
    expected += c->ssl != NULL ? BIO_number_written(SSL_get_wbio(c->ssl)) - before : size;
    for (const uint64_t deadline = now_ms() + 30000; harness_stats(h).bytes_in < expected; harness_step(h, -1, 100))
        assert_true(now_ms() < deadline);
    harness_settle(h);
}

void client_send_bytewise(struct harness *h, struct client *c, const void *data, size_t size)
{
    const char *at = data;
    (void)client_shake(h, c); /* if it fails, the first byte cannot be sent */
    harness_settle(h);
    uint64_t expected = harness_stats(h).bytes_in;
    for (size_t i = 0; i < size && !c->is_eof; i++) {
        uint64_t before = c->ssl != NULL ? BIO_number_written(SSL_get_wbio(c->ssl)) : 0;
        if (!client_send(h, c, at + i, 1))
            return;
        expected += c->ssl != NULL ? BIO_number_written(SSL_get_wbio(c->ssl)) - before : 1;
        while (harness_stats(h).bytes_in < expected && !c->is_eof) {
            harness_step(h, c->fd, 100);
            client_take(c);
        }
        client_take(c);
    }
}

static struct bytes find_header(struct bytes head, const char *name)
{
    const char *at = head.data, *end = at + head.size;
    size_t size = strlen(name);
    while (at < end) {
        const char *line_end = memchr(at, '\r', (size_t)(end - at));
        if (line_end == NULL)
            break;
        if ((size_t)(line_end - at) > size + 1 && strncasecmp(at, name, size) == 0 && at[size] == ':') {
            at += size + 2;
            return (struct bytes){at, (size_t)(line_end - at)};
        }
        at = line_end + 2;
    }
    return (struct bytes){NULL, 0};
}

bool answer_has(const struct answer *a, const char *line)
{
    const char *found = memmem(a->head.data, a->head.size, line, strlen(line));
    return found != NULL && found[-1] == '\n' && found[strlen(line)] == '\r';
}

bool answer_next(const struct client *c, size_t *at, bool is_head, struct answer *ret)
{
    const char *begin = c->in.size > *at ? c->in.data + *at : NULL;
    const char *end = begin != NULL ? memmem(begin, c->in.size - *at, "\r\n\r\n", 4) : NULL;
    if (end == NULL)
        return false;
    ret->head = (struct bytes){begin, (size_t)(end + 4 - begin)};
    assert_memory_equal(begin, "HTTP/1.1 ", 9);
    ret->status = atoi(begin + 9);
    struct bytes length = find_header(ret->head, "Content-Length");
    bool has_none = ret->status == 100 || ret->status == 204 || ret->status == 304;
    assert_true(has_none == (length.data == NULL));
    size_t size = has_none || is_head ? 0 : strtoul(length.data, NULL, 10);
    if (c->in.size - *at - ret->head.size < size)
        return false;
    ret->body = (struct bytes){end + 4, size};
    ret->close = answer_has(ret, "Connection: close");
    *at += ret->head.size + size;
    return true;
}

struct answer client_await(struct harness *h, struct client *c, size_t *at, bool is_head)
{
    struct answer answer;
    uint64_t deadline = now_ms() + 30000;
    for (;;) {
        client_take(c);
        if (answer_next(c, at, is_head, &answer))
            return answer;
        if (c->is_eof || now_ms() > deadline)
            fail_msg("no answer: eof=%d reset=%d, in: %.*s", c->is_eof, c->is_reset, (int)(c->in.size - *at),
                     c->in.size > *at ? c->in.data + *at : "");
        harness_step(h, c->fd, 1000);
    }
}

void client_await_eof(struct harness *h, struct client *c)
{
    uint64_t deadline = now_ms() + 30000;
    for (client_take(c); !c->is_eof; client_take(c)) {
        if (now_ms() > deadline)
            fail_msg("the connection was not closed");
        harness_step(h, c->fd, 1000);
    }
}
