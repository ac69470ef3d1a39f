/* Writes output: as much as possible at once with uv_try_write, the rest with one uv_write and a deadline. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/http_internal.h"

enum {
    TAKEN_UNKNOWN = 64 * 1024
}; /* start value for a new client: slower than most, faster than one that reads nothing */

struct write_job {
    uv_write_t request;
    struct connection *connection;
    char *owned;
    size_t size; /* number of bytes to write */
    size_t held; /* memory until the write ends: the whole owned body, even if a part is sent already */
    char copied[];
};

bool connection_is_output_full(const struct connection *connection)
{
    return connection->queued_bytes > HTTP_OUTPUT_QUEUE_MAX;
}

/* Progress is visible in bytes that are not encrypted yet, and in those that the kernel has not taken. */
size_t connection_unsent(const struct connection *connection)
{
    return uv_stream_get_write_queue_size(&connection->uv.stream) + connection->plain_bytes;
}

static void watch_write(struct connection *connection)
{
    connection->write_left_seen = connection_unsent(connection);
    connection->write_deadline_ms =
        connection_now(connection) + (uint64_t)connection->server->config.limits.write_timeout_ms;
    list_append(&connection->server->write_deadlines, &connection->write_link);
}

void connection_write_expire(struct connection *connection)
{
    /* Only the size of the queue shows progress inside one long write. */
    if (connection_unsent(connection) < connection->write_left_seen) {
        watch_write(connection);
        return;
    }
    connection->server->stats.timeouts++;
    connection_close(connection);
}

/* Called once a tick while something is queued. Only a complete tick shows how fast the client reads. */
void connection_output_tick(struct connection *connection)
{
    uint64_t taken = connection->output_given - connection_unsent(connection);
    if (connection->has_ticked)
        connection->taken_lately = taken - connection->taken_before;
    connection->has_ticked = true;
    connection->taken_before = taken;
}

void connection_count(struct connection *connection, size_t size, size_t held)
{
    if (connection->queued_bytes == 0) {
        connection->output_given = 0;
        connection->has_ticked = false;
        connection->taken_lately = TAKEN_UNKNOWN;
    }
    connection->output_given += size;
    connection->queued_bytes += size;
    connection->held_bytes += held;
    connection->server->output_bytes += held;
    server_output_grown(connection->server);
}

void connection_uncount(struct connection *connection, size_t size, size_t held)
{
    connection->queued_bytes -= size;
    connection->held_bytes -= held;
    if (connection->state != CONNECTION_CLOSING) /* otherwise connection_close() has subtracted them */
        connection->server->output_bytes -= held;
}

static void write_done(uv_write_t *request, int status)
{
    struct write_job *job = request->data;
    struct connection *connection = job->connection;
    connection_uncount(connection, job->size, job->held);
    if (status == 0)
        connection->server->stats.bytes_out += job->size;
    free(job->owned);
    free(job);
    if (connection->state == CONNECTION_CLOSING)
        return;
    if (status != 0) {
        connection_close(connection);
        return;
    }
    secure_go_on(connection);
    if (connection->state == CONNECTION_CLOSING)
        return;
    if (connection->queued_bytes > 0)
        watch_write(connection);
    else
        list_remove(&connection->write_link);
    if (connection->state == CONNECTION_IDLE && connection->input.size > 0 && !connection_is_output_full(connection))
        server_make_ready(connection->server, connection);
    file_body_go_on(connection);
    if (connection->state == CONNECTION_STREAMING && connection->queued_bytes == 0)
        stream_drained(connection);
    connection_settle(connection);
}

static void write_failed(struct connection *connection, char *owned)
{
    free(owned);
    connection_close(connection);
}

/* Queues the bytes of `head` and `body` that follow the first `sent` ones. */
static void queue_rest(struct connection *connection, struct bytes head, struct bytes body, char *owned, size_t sent)
{
    size_t head_sent = sent < head.size ? sent : head.size, body_size = body.size;
    if (head_sent > 0) /* `head` may be empty, with NULL for its data */
        head = (struct bytes){(const char *)head.data + head_sent, head.size - head_sent};
    if (sent > head_sent)
        body = (struct bytes){(const char *)body.data + (sent - head_sent), body.size - (sent - head_sent)};
    size_t copy_size = head.size + (owned == NULL ? body.size : 0);
    struct write_job *job = malloc(sizeof *job + copy_size);
    if (job == NULL) {
        write_failed(connection, owned);
        return;
    }
    job->request.data = job;
    job->connection = connection;
    job->owned = owned;
    job->size = head.size + body.size;
    job->held = copy_size + (owned != NULL ? body_size : 0);
    if (head.size > 0)
        memcpy(job->copied, head.data, head.size);
    if (owned == NULL && body.size > 0)
        memcpy(job->copied + head.size, body.data, body.size);
    uv_buf_t parts[2] = {
        uv_buf_init(job->copied, (unsigned)copy_size),
        uv_buf_init(owned != NULL ? (char *)(uintptr_t)body.data : NULL, owned != NULL ? (unsigned)body.size : 0),
    };
    if (uv_write(&job->request, &connection->uv.stream, parts, parts[1].len > 0 ? 2 : 1, write_done) != 0) {
        free(job);
        write_failed(connection, owned);
        return;
    }
    connection_count(connection, job->size, job->held);
    if (list_is_empty(&connection->write_link))
        watch_write(connection);
}

/* *ret_sent is the number of bytes sent at once. False: the connection is broken. */
static bool try_write(struct connection *connection, struct bytes head, struct bytes body, size_t *ret_sent)
{
    uv_buf_t parts[2] = {
        uv_buf_init((char *)(uintptr_t)head.data, (unsigned)head.size),
        uv_buf_init((char *)(uintptr_t)body.data, (unsigned)body.size),
    };
    int sent = uv_try_write(&connection->uv.stream, parts, body.size > 0 ? 2 : 1);
    if (sent < 0 && sent != UV_EAGAIN)
        return false;
    *ret_sent = sent > 0 ? (size_t)sent : 0;
    connection->server->stats.bytes_out += *ret_sent;
    return true;
}

void connection_write(struct connection *connection, struct bytes head, struct bytes body, char *owned)
{
    if (connection->state == CONNECTION_CLOSING)
        free(owned);
    else if (connection->secure != NULL)
        secure_write(connection, head, body, owned);
    else
        connection_write_wire(connection, head, body, owned);
}

void connection_write_wire(struct connection *connection, struct bytes head, struct bytes body, char *owned)
{
    size_t sent = 0;
    if (connection->queued_bytes == 0 && !try_write(connection, head, body, &sent)) {
        write_failed(connection, owned);
        return;
    }
    if (sent == head.size + body.size)
        free(owned);
    else
        queue_rest(connection, head, body, owned, sent);
}

void connection_flush(struct connection *connection)
{
    struct buffer *batch = &connection->server->batch;
    assert(connection->server->current == connection);
    if (batch->size > 0)
        connection_write(connection, buffer_bytes(batch), (struct bytes){NULL, 0}, NULL);
    buffer_clear(batch);
}
