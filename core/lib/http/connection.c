/* One connection: its states, the parsing of its bytes into requests, and its end. */
#include <assert.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/system_clock.h"
#include "lib/base/timer.h"
#include "lib/http/http_internal.h"

/* --- states --- */

#define TO(name) (1u << CONNECTION_##name)
static const uint16_t successors[CONNECTION_STATE_COUNT] = {
#define X(name, allowed) [CONNECTION_##name] = (allowed),
    CONNECTION_STATES(X)
#undef X
};
#undef TO

uint64_t connection_now(const struct connection *connection)
{
    return timer_now_ms(connection->server->config.loop);
}

/* 0: this state has no timeout here (the handler controls WAITING, the write deadline LAST). */
static uint64_t state_timeout_ms(const struct http_server *server, enum connection_state state)
{
    const struct http_limits *limits = &server->config.limits;
    switch (state) {
    case CONNECTION_IDLE:
        return (uint64_t)limits->idle_timeout_ms;
    case CONNECTION_SECURING:
        return (uint64_t)limits->handshake_timeout_ms;
    case CONNECTION_HEADER:
        return (uint64_t)limits->header_timeout_ms;
    case CONNECTION_BODY:
        return (uint64_t)limits->body_timeout_ms;
    case CONNECTION_DRAINING:
        return HTTP_DRAIN_MS;
    default:
        return 0;
    }
}

static void set_deadline(struct connection *connection)
{
    struct http_server *server = connection->server;
    uint64_t timeout = state_timeout_ms(server, connection->state);
    if (timeout == 0) {
        list_remove(&connection->deadline_link);
        return;
    }
    connection->deadline_ms = connection_now(connection) + timeout;
    list_append(&server->deadlines[connection->state], &connection->deadline_link);
}

static void move_to(struct connection *connection, enum connection_state next)
{
    assert((successors[connection->state] >> next & 1u) != 0);
    connection->state = next;
    set_deadline(connection);
}

/* --- the end --- */

static void free_body(struct connection *connection)
{
    connection->server->bodies_bytes -= connection->body.size;
    buffer_deinit(&connection->body);
    buffer_deinit(&connection->head);
    connection->body_left_out = 0;
}

static void free_input(struct connection *connection)
{
    buffer_deinit(&connection->input);
}

static void connection_closed(uv_handle_t *handle)
{
    struct connection *connection = handle->data;
    struct http_server *server = connection->server;
    stream_closed(connection);
    free_body(connection);
    free_input(connection);
    buffer_deinit(&connection->unread);
    secure_free(connection);
    server->stats.connections_open--;
    free(connection);
    server_descriptor_freed(server);
    server_handle_closed(server);
}

void connection_close(struct connection *connection)
{
    struct http_server *server = connection->server;
    if (connection->state == CONNECTION_CLOSING)
        return;
    if (connection->state == CONNECTION_WAITING)
        server->stats.requests_waiting--;
    if (connection->state == CONNECTION_STREAMING)
        server->stats.streams_open--;
    move_to(connection, CONNECTION_CLOSING);
    server->output_bytes -= connection->held_bytes; /* they are freed in this turn of the loop */
    file_body_abandon(connection);
    list_remove(&connection->write_link);
    list_remove(&connection->ready_link);
    server_slot_give(server, connection);
    server_address_unref(server, connection);
    if (connection->is_admitted)
        server->admitted_count--;
    connection->is_admitted = false;
    /* If the client does not read the output, a reset frees the kernel's memory at once. Impossible after a
     * shutdown. */
    if (connection->queued_bytes > 0 && !connection->is_pipe && !connection->is_shutdown_sent &&
        uv_tcp_close_reset(&connection->uv.tcp, connection_closed) == 0)
        return;
    uv_close(&connection->uv.handle, connection_closed);
}

static void shutdown_done(uv_shutdown_t *request, int status)
{
    struct connection *connection = request->data;
    if (connection->state == CONNECTION_CLOSING)
        return;
    if (status != 0 || connection->is_peer_done)
        connection_close(connection);
    else
        move_to(connection, CONNECTION_DRAINING);
}

/* Closes our side after the last response, then reads and drops input until the peer closes or about 1 s has passed. If
 * the connection closed with unread input, the kernel would send an RST, which can destroy the response. */
static void begin_shutdown(struct connection *connection)
{
    if (connection->is_shutdown_sent || connection->plain_bytes > 0)
        return; /* write_done() comes here again */
    connection->is_shutdown_sent = true;
    secure_end(connection);
    if (connection->state == CONNECTION_CLOSING)
        return;
    connection->shutdown.data = connection;
    if (uv_shutdown(&connection->shutdown, &connection->uv.stream, shutdown_done) != 0)
        connection_close(connection);
}

/* --- answering --- */

static void make_request_id(struct connection *connection)
{
    struct id id = id_next(&connection->server->ids, clock_wall_ms());
    id_format("req_", &id, connection->request_id);
}

void connection_answered(struct connection *connection, bool keep)
{
    if (connection->state == CONNECTION_CLOSING)
        return;
    if (connection->state == CONNECTION_WAITING)
        connection->server->stats.requests_waiting--;
    if (connection->state == CONNECTION_STREAMING)
        connection->server->stats.streams_open--;
    move_to(connection, keep ? CONNECTION_IDLE : CONNECTION_LAST);
    if (connection->server->current == connection)
        return; /* work_off() continues with the next request */
    if (keep && connection->input.size > 0)
        server_make_ready(connection->server, connection);
    connection_settle(connection);
}

void connection_sending(struct connection *connection)
{
    if (connection->state == CONNECTION_CLOSING)
        return;
    connection->server->stats.requests_waiting--;
    move_to(connection, CONNECTION_SENDING);
    file_body_go_on(connection);
    if (connection->server->current != connection)
        connection_settle(connection);
}

void connection_streaming(struct connection *connection)
{
    if (connection->state == CONNECTION_CLOSING)
        return;
    connection->server->stats.requests_waiting--;
    connection->server->stats.streams_open++;
    move_to(connection, CONNECTION_STREAMING);
    if (connection->server->current != connection)
        connection_settle(connection);
}

/* The request is the one that the server has parsed last. */
static void tell_body_refused(struct http_server *server, const struct request_reject *why)
{
    if (server->config.body_refused != NULL)
        server->config.body_refused(server->config.handler_arg, &server->parsed.request, why->detail);
}

/* For a request whose body needs several reads. It does nothing after free_body. */
static void tell_kept_body_refused(struct connection *connection, const struct request_reject *why)
{
    struct request_reject ignored;
    if (connection->state != CONNECTION_BODY || connection->head.size == 0)
        return;
    if (request_head_parse(&connection->server->parsed, NULL, connection->head.data, connection->head.size, &ignored))
        tell_body_refused(connection->server, why);
}

void connection_refuse(struct connection *connection, const struct request_reject *why)
{
    tell_kept_body_refused(connection, why);
    if (connection->request_id[0] == '\0')
        make_request_id(connection);
    connection->keep_alive = false;
    connection_answer_problem(connection, why);
}

/* --- requests --- */

static void answer_asterisk(struct http_server *server, struct http_token token)
{
    static const char allow[] = "Allow: GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS\r\n";
    struct http_response response = {.status = 204, .headers = {allow, sizeof allow - 1}};
    http_respond(server, token, &response);
}

/* A plain proxy_pass of nginx adds no forwarding header. But it asks HTTP/1.0 to close, which that does anyway. */
static bool is_from_nginx(const struct request_head *head)
{
    return head->is_version_1_0 && !head->keep_alive && http_header_get(&head->request, "Connection").data != NULL;
}

static void describe_peer(struct connection *connection, struct request_head *head)
{
    struct http_request *request = &head->request;
    request->is_loopback_peer = connection->is_loopback;
    if (connection->has_user && (request_is_relayed(request) || is_from_nginx(head)))
        connection->has_user = false; /* for its later requests too */
    request->has_user = connection->has_user;
    request->user = connection->user;
    request->peer = connection->is_pipe ? NULL : connection->address;
    request->is_from_proxy = trusted_proxies_have(&connection->server->proxies, request->peer);
    request->peer = trusted_proxies_find_client(&connection->server->proxies, request, connection->forwarded_for);
}

static void dispatch(struct connection *connection, struct request_head *head, struct bytes body)
{
    struct http_server *server = connection->server;
    struct http_request *request = &head->request;
    struct slot *slot = &server->slots[connection->slot];
    slot->generation++;
    request->token = (struct http_token){connection->slot, slot->generation};
    describe_peer(connection, head);
    request->is_late = server_is_late(server);
    request->body = body;
    request->body_left_out = connection->body_left_out;
    connection->accepts_gzip = http_accepts_gzip(request);
    memcpy(request->request_id, connection->request_id, sizeof request->request_id);
    connection->scan = (struct request_scan){0};
    move_to(connection, CONNECTION_WAITING);
    server->stats.requests++;
    server->stats.requests_waiting++;
    connection->handled_ns = clock_monotonic_ns();
    if (head->is_asterisk)
        answer_asterisk(server, request->token);
    else
        server->config.handler(server->config.handler_arg, request);
}

/* Handles a request whose body needed several reads. Its header block was accepted before, so parsing it again cannot
 * fail. */
static void dispatch_kept(struct connection *connection)
{
    struct request_head *head = &connection->server->parsed;
    struct request_reject ignored;
    bool is_good = request_head_parse(head, NULL, connection->head.data, connection->head.size, &ignored);
    assert(is_good);
    (void)is_good; /* used only by the assertion */
    dispatch(connection, head, buffer_bytes(&connection->body));
    free_body(connection);
}

static const struct request_reject body_too_large = {STATUS_TOO_LARGE, 413,
                                                     "the body is larger than this server accepts"};
static const struct request_reject bodies_too_large = {STATUS_OVERLOADED, 503,
                                                       "too many bytes of bodies are being received"};
static const struct request_reject no_memory = {STATUS_OVERLOADED, 503, "out of memory for the request"};

static uint64_t body_limit(const struct connection *connection)
{
    return connection->body_part > 0 ? HTTP_CUT_BODY_MAX
                                     : connection->server->config.limits.max_body_bytes * connection->body_factor;
}

char *http_body_take(struct http_server *server, const struct http_request *request)
{
    struct connection *connection = server_find(server, request->token, CONNECTION_WAITING);
    struct buffer copy;
    if (connection != NULL && request->body.size > 0 && connection->body.data == request->body.data) {
        server->bodies_bytes -= connection->body.size;
        return buffer_steal(&connection->body, NULL);
    }
    buffer_init(&copy, request->body.size + 1);
    buffer_append(&copy, request->body.data, request->body.size);
    return buffer_steal(&copy, NULL);
}

static bool begin_body(struct connection *connection, const struct request_head *head, struct bytes block,
                       bool has_begun)
{
    struct http_server *server = connection->server;
    buffer_init(&connection->head, HTTP_HEADER_BYTES_MAX + 1); /* one byte more for the NUL */
    buffer_append(&connection->head, block.data, block.size);
    buffer_init(&connection->body, body_limit(connection) + 1);
    if (connection->head.failed != STATUS_OK) {
        connection_refuse(connection, &no_memory);
        return false;
    }
    connection->body_expected = head->content_length;
    chunk_decoder_init(&connection->chunks);
    move_to(connection, CONNECTION_BODY);
    if (head->expects_continue && !has_begun)
        buffer_append_string(&server->batch, "HTTP/1.1 100 Continue\r\n\r\n");
    return true;
}

/* A client without a valid token gets an error before it sends its body, which costs no memory. */
static bool may_send_body(const struct http_server *server, const struct request_head *head)
{
    return server->config.admit == NULL || server->config.admit(server->config.admit_arg, &head->request);
}

/* `block` is a complete header block with `rest` bytes after it. *ret_body_used is how many of these were used. False:
 * refused. */
static bool take_head(struct connection *connection, struct bytes block, size_t rest, size_t *ret_body_used)
{
    struct http_server *server = connection->server;
    struct request_head *head = &server->parsed;
    struct request_reject why;
    const char *body = (const char *)block.data + block.size;
    bool is_good = request_head_parse(head, &connection->witness, block.data, block.size, &why);
    connection->is_head = head->request.is_head;
    if (!is_good) {
        connection_refuse(connection, &why);
        return false;
    }
    connection->is_version_1_0 = head->is_version_1_0;
    connection->keep_alive = head->keep_alive;
    connection->is_chunked = head->is_chunked;
    if (head->request.request_id[0] != '\0')
        memcpy(connection->request_id, head->request.request_id, sizeof connection->request_id);
    else
        make_request_id(connection);
    describe_peer(connection, head); /* `admit` must see the same caller as the handler */
    bool has_body = head->is_chunked || head->content_length > 0;
    connection->body_part = has_body && server->config.kept_part != NULL ? server->config.kept_part(&head->request) : 0;
    connection->body_factor =
        has_body && server->config.body_factor != NULL ? server->config.body_factor(&head->request) : 1;
    if (head->content_length > body_limit(connection)) {
        tell_body_refused(server, &body_too_large);
        connection_refuse(connection, &body_too_large);
        return false;
    }
    *ret_body_used = 0;
    bool is_body_missing = head->is_chunked || head->content_length > rest;
    if (is_body_missing && !may_send_body(server, head)) {
        connection->keep_alive = false;
        dispatch(connection, head, (struct bytes){NULL, 0});
        return true;
    }
    if (is_body_missing)
        return begin_body(connection, head, block, rest > 0);
    *ret_body_used = (size_t)head->content_length;
    dispatch(connection, head, (struct bytes){body, (size_t)head->content_length});
    return true;
}

static size_t step_header(struct connection *connection, const char *data, size_t size)
{
    struct request_reject why;
    size_t end, body_used;
    switch (request_scan(&connection->scan, data, size, &end, &why)) {
    case SCAN_MORE:
        return 0;
    case SCAN_REJECTED:
        connection_refuse(connection, &why);
        return 0;
    case SCAN_FOUND:
        break;
    }
    struct bytes block = {data + connection->scan.start, end - connection->scan.start};
    if (!take_head(connection, block, size - end, &body_used))
        return 0;
    return end + body_used;
}

static bool take_body(struct connection *connection, const char *data, size_t size, size_t *ret_used,
                      struct request_reject *ret_why)
{
    struct buffer *body = &connection->body;
    if (connection->is_chunked)
        return chunk_decode(&connection->chunks, &connection->witness, data, size,
                            body_limit(connection) - connection->body_left_out, body, ret_used, ret_why);
    uint64_t missing = connection->body_expected - connection->body_left_out - body->size;
    *ret_used = size < missing ? size : (size_t)missing;
    buffer_append(body, data, *ret_used);
    *ret_why = no_memory;
    return body->failed == STATUS_OK;
}

/* Discards what lies between the first and the last `body_part` bytes. */
static void cut_body(struct connection *connection)
{
    struct buffer *body = &connection->body;
    size_t part = connection->body_part;
    if (part == 0 || body->size <= 2 * part)
        return;
    memmove(body->data + part, body->data + body->size - part, part);
    connection->body_left_out += body->size - 2 * part;
    body->size = 2 * part;
    body->data[body->size] = '\0';
}

static size_t step_body(struct connection *connection, const char *data, size_t size)
{
    struct http_server *server = connection->server;
    struct request_reject why;
    size_t used = 0, before = connection->body.size;
    bool is_good = take_body(connection, data, size, &used, &why);
    cut_body(connection);
    server->bodies_bytes += connection->body.size - before;
    if (is_good && server->bodies_bytes > server->config.limits.max_bodies_total_bytes) {
        why = bodies_too_large;
        is_good = false;
    }
    if (!is_good) {
        tell_kept_body_refused(connection, &why);
        free_body(connection);
        connection_refuse(connection, &why);
        return 0;
    }
    bool is_whole = connection->is_chunked
                        ? connection->chunks.state == CHUNK_DONE
                        : connection->body.size + connection->body_left_out == connection->body_expected;
    if (is_whole)
        dispatch_kept(connection);
    return used;
}

/* --- reading --- */

/* Parses as far as the bytes, the state and the time allow; returns the number of bytes that are no longer needed. */
static size_t consume(struct connection *connection, const char *data, size_t size)
{
    size_t at = 0;
    while (at < size) {
        size_t used;
        switch (connection->state) {
        case CONNECTION_IDLE:
            if (connection_is_output_full(connection) || (at > 0 && !server_has_time(connection->server)))
                return at;
            connection->request_id[0] = '\0';
            connection->is_head = false;
            move_to(connection, CONNECTION_HEADER);
            continue;
        case CONNECTION_HEADER:
            used = step_header(connection, data + at, size - at);
            break;
        case CONNECTION_BODY:
            used = step_body(connection, data + at, size - at);
            break;
        case CONNECTION_WAITING:
        case CONNECTION_SENDING:
        case CONNECTION_STREAMING:
            return at; /* handling one request at a time keeps the order of the responses */
        default:
            return size; /* ignores everything after the last response */
        }
        if (used == 0 && connection->state == CONNECTION_HEADER)
            return at; /* the header block is incomplete */
        at += used;
    }
    return at;
}

static void keep_input(struct connection *connection, const char *data, size_t size)
{
    if (connection->input.data == NULL)
        buffer_init(&connection->input,
                    READ_BUFFER_SIZE + HTTP_PIPELINE_MAX + HTTP_HEADER_BYTES_MAX + 2 * TLS_RECORD_SIZE);
    buffer_append(&connection->input, data, size);
    if (connection->input.failed != STATUS_OK)
        connection_close(connection); /* no memory: the stream cannot continue without these bytes */
}

static void drop_input(struct connection *connection, size_t used)
{
    if (used == connection->input.size)
        free_input(connection); /* an idle connection keeps no buffer */
    else
        buffer_consume(&connection->input, used);
}

/* The peer has closed its side. Requests that have arrived are still handled and responses still sent. A request that
 * waits for its handler is dropped, because the client may be gone. */
static void follow_peer(struct connection *connection)
{
    bool has_output = connection->queued_bytes > 0, is_idle = connection->state == CONNECTION_IDLE;
    if (is_idle && connection->input.size > 0) {
        connection_settle(connection);
    } else if (is_idle && has_output) {
        move_to(connection, CONNECTION_LAST);
        connection_settle(connection);
    } else if (connection->state == CONNECTION_LAST || connection->state == CONNECTION_SENDING) {
        connection_settle(connection); /* shutdown_done() closes the connection, at once or after the file */
    } else {
        connection_close(connection);
    }
}

/* Parses `data`, which is the read buffer or `input`, sends the responses together, and keeps the remaining bytes. */
static void work_off(struct connection *connection, const char *data, size_t size)
{
    struct http_server *server = connection->server;
    bool is_kept = data == connection->input.data;
    assert(server->current == NULL);
    server->current = connection;
    size_t used = consume(connection, data, size);
    if (connection->state == CONNECTION_CLOSING)
        buffer_clear(&server->batch);
    else
        connection_flush(connection);
    server->current = NULL;
    if (connection->state == CONNECTION_CLOSING)
        return; /* `input` is freed with the connection */
    if (is_kept)
        drop_input(connection, used);
    else if (used < size)
        keep_input(connection, data + used, size - used);
    if (connection->state == CONNECTION_IDLE && connection->input.size > 0 && !connection_is_output_full(connection))
        server_make_ready(server, connection); /* its time for this turn was over */
    connection_settle(connection);
    if (connection->is_peer_done && connection->state != CONNECTION_CLOSING)
        follow_peer(connection);
}

/* Bytes that arrive in this state are kept for later. */
static bool is_answering(const struct connection *connection)
{
    return connection->state == CONNECTION_WAITING || connection->state == CONNECTION_SENDING ||
           connection->state == CONNECTION_STREAMING;
}

void connection_take(struct connection *connection, const char *data, size_t size)
{
    if (connection->state == CONNECTION_LAST || connection->state == CONNECTION_DRAINING)
        return;
    if (connection->input.size == 0 && !is_answering(connection)) {
        work_off(connection, data, size);
        return;
    }
    keep_input(connection, data, size);
    if (is_answering(connection) || connection->state == CONNECTION_CLOSING)
        connection_settle(connection);
    else
        work_off(connection, connection->input.data, connection->input.size);
}

void connection_end_input(struct connection *connection)
{
    connection->is_peer_done = true;
    if (connection->unread.size == 0)
        follow_peer(connection);
}

static void receive(struct connection *connection, const char *data, size_t size)
{
    if (connection->secure != NULL)
        secure_receive(connection, data, size);
    else
        connection_take(connection, data, size);
}

/* A connection queues behind those that wait already. In the other states input is only kept or dropped. */
static bool must_wait(const struct connection *connection)
{
    if (connection->unread.size > 0)
        return true;
    bool takes_time = connection->state == CONNECTION_IDLE || connection->state == CONNECTION_SECURING ||
                      connection->state == CONNECTION_HEADER || connection->state == CONNECTION_BODY;
    return takes_time && (!list_is_empty(&connection->server->ready) || !server_has_time(connection->server));
}

static void postpone(struct connection *connection, const char *data, size_t size)
{
    if (connection->unread.size == 0)
        buffer_init(&connection->unread, 2 * READ_BUFFER_SIZE); /* one read, after a smaller one */
    buffer_append(&connection->unread, data, size);
    if (connection->unread.failed != STATUS_OK) {
        connection_close(connection);
        return;
    }
    server_make_ready(connection->server, connection);
    connection_settle(connection);
}

static void receive_unread(struct connection *connection)
{
    struct buffer unread = connection->unread;
    connection->unread = (struct buffer){.data = NULL};
    receive(connection, unread.data, unread.size);
    buffer_deinit(&unread);
    if (connection->is_peer_done && connection->state != CONNECTION_CLOSING)
        follow_peer(connection);
    else
        connection_settle(connection);
}

void connection_resume(struct connection *connection)
{
    if (connection->unread.size > 0)
        receive_unread(connection);
    else if (connection->input.size > 0 && connection->state == CONNECTION_IDLE)
        work_off(connection, connection->input.data, connection->input.size);
}

/* With TLS, a missing close_notify needs no check: only complete requests are handled, and they show their end. */
static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
    struct connection *connection = stream->data;
    if (count == 0 || connection->state == CONNECTION_CLOSING)
        return;
    if (count == UV_EOF) {
        connection_end_input(connection);
    } else if (count < 0) {
        connection_close(connection);
    } else {
        connection->server->stats.bytes_in += (uint64_t)count;
        if (must_wait(connection))
            postpone(connection, buffer->base, (size_t)count);
        else
            receive(connection, buffer->base, (size_t)count);
    }
}

/* All connections share one buffer, because libuv calls on_read directly after this. While a response is pending, a
 * connection may add only as much as HTTP_PIPELINE_MAX allows; as much may wait for its turn. */
static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *ret)
{
    struct connection *connection = handle->data;
    size_t room = READ_BUFFER_SIZE;
    (void)suggested; /* libuv suggests the same size for all streams */
    if (is_answering(connection) && connection->input.size < HTTP_PIPELINE_MAX)
        room = HTTP_PIPELINE_MAX - connection->input.size;
    else if (must_wait(connection))
        room = HTTP_PIPELINE_MAX - connection->unread.size;
    *ret = uv_buf_init(connection->server->read_buffer, (unsigned)room);
}

static bool wants_read(const struct connection *connection)
{
    if (connection->is_peer_done || connection->unread.size >= HTTP_PIPELINE_MAX)
        return false;
    switch (connection->state) {
    case CONNECTION_IDLE:
        return !connection_is_output_full(connection) && connection->input.size < HTTP_PIPELINE_MAX;
    case CONNECTION_WAITING:
    case CONNECTION_SENDING:
    case CONNECTION_STREAMING:
        return connection->input.size < HTTP_PIPELINE_MAX;
    default:
        return true;
    }
}

void connection_settle(struct connection *connection)
{
    if (connection->state == CONNECTION_CLOSING)
        return;
    if (connection->state == CONNECTION_LAST) {
        free_input(connection);
        begin_shutdown(connection);
        if (connection->state == CONNECTION_CLOSING)
            return;
    }
    bool wants = wants_read(connection);
    if (wants == connection->is_reading)
        return;
    connection->is_reading = wants;
    if (!wants)
        (void)uv_read_stop(&connection->uv.stream); /* always 0 */
    else if (uv_read_start(&connection->uv.stream, on_alloc, on_read) != 0)
        connection_close(connection);
}

/* A failure only costs memory, or means that the peer has gone already. */
static void set_tcp_options(struct connection *connection)
{
    const int unsent_max = HTTP_KERNEL_UNSENT_MAX;
    uv_os_fd_t fd;
    (void)uv_tcp_nodelay(&connection->uv.tcp, 1);
    if (uv_fileno(&connection->uv.handle, &fd) == 0)
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof unsent_max);
}

void connection_begin(struct connection *connection, const struct request_reject *refusal)
{
    bool is_secure = connection->server->tls != NULL && !connection->is_pipe;
    request_witness_init(&connection->witness);
    if (is_secure && !secure_begin(connection, refusal)) {
        connection_close(connection);
        return;
    }
    if (refusal != NULL && !is_secure) {
        connection_refuse(connection, refusal);
        return;
    }
    if (is_secure)
        connection->state = CONNECTION_SECURING; /* its first state */
    if (!connection->is_pipe)
        set_tcp_options(connection);
    set_deadline(connection);
    connection_settle(connection);
}

void connection_secured(struct connection *connection, bool is_good)
{
    move_to(connection, is_good && !connection->server->is_draining ? CONNECTION_IDLE : CONNECTION_LAST);
    connection_settle(connection);
}

/* --- deadlines and draining --- */

static const struct request_reject header_timeout = {STATUS_REQUEST_TIMEOUT, 408, "the request's header took too long"};
static const struct request_reject body_timeout = {STATUS_REQUEST_TIMEOUT, 408, "the request's body took too long"};

void connection_expire(struct connection *connection)
{
    if ((connection->state == CONNECTION_IDLE && connection->queued_bytes > 0) || connection->unread.size > 0) {
        set_deadline(
            connection); /* still sending a response: the write deadline applies; or the client has done its part */
        return;
    }
    if (connection->state == CONNECTION_DRAINING) {
        connection_close(connection);
        return;
    }
    connection->server->stats.timeouts++;
    if (connection->state == CONNECTION_IDLE || connection->state == CONNECTION_SECURING) {
        secure_end(connection);
        connection_close(connection);
        return;
    }
    const struct request_reject *why = connection->state == CONNECTION_HEADER ? &header_timeout : &body_timeout;
    free_body(connection);
    connection_refuse(connection, why);
}

void connection_drain(struct connection *connection)
{
    if (connection->state == CONNECTION_STREAMING) {
        if (connection->stream.is_cut_by_drain)
            connection_close(connection);
        else
            stream_finish(connection);
        return;
    }
    if (connection->state != CONNECTION_IDLE || !list_is_empty(&connection->ready_link))
        return; /* the next response will say "Connection: close" */
    if (connection->input.size > 0)
        return;
    move_to(connection, CONNECTION_LAST);
    if (connection->server->current != connection)
        connection_settle(connection);
}
