/* Responses in pieces: one chunk for each piece, or plain bytes until the connection ends for HTTP/1.0. */
#include <assert.h>
#include <stdio.h>

#include "lib/base/limits.h"
#include "lib/http/http_internal.h"

enum { KEEPALIVE_S = 60 /* finds clients that are gone without a word while nothing is sent */ };

bool http_stream_begin(struct http_server *server, struct http_token token, const struct http_response *response,
                       const struct http_stream *stream)
{
    struct connection *connection = server_find(server, token, CONNECTION_WAITING);
    assert(stream->closed != NULL);
    if (connection == NULL || !connection_answer_head(connection, response))
        return false;
    connection->stream = *stream;
    if (!connection->is_pipe)
        (void)uv_tcp_keepalive(&connection->uv.tcp, 1, KEEPALIVE_S); /* fails only if the client has gone already */
    return true;
}

/* `end`: the end of the body follows, and `data` may be empty. */
static void write_piece(struct connection *connection, struct bytes data, bool end)
{
    struct http_server *server = connection->server;
    struct buffer *out = &server->single;
    if (server->current == connection)
        connection_flush(connection); /* the head, or responses before it */
    if (connection->is_version_1_0) {
        if (data.size > 0)
            connection_write(connection, data, (struct bytes){NULL, 0}, NULL);
        return;
    }
    buffer_clear(out);
    if (data.size > 0) {
        buffer_appendf(out, "%zx\r\n", data.size);
        buffer_append(out, data.data, data.size);
        buffer_append(out, "\r\n", 2);
    }
    if (end)
        buffer_append(out, "0\r\n\r\n", 5);
    if (out->failed == STATUS_OK)
        connection_write(connection, buffer_bytes(out), (struct bytes){NULL, 0}, NULL);
    else
        connection_close(connection); /* no memory for the piece: the response has a gap */
    buffer_clear(out);
}

void http_stream_send(struct http_server *server, struct http_token token, struct bytes data)
{
    struct connection *connection = server_find(server, token, CONNECTION_STREAMING);
    if (connection == NULL || data.size == 0)
        return;
    if (connection_unsent(connection) > connection->stream.unsent_max) {
        server->stats.connections_shed++;
        connection_close(connection);
        return;
    }
    for (size_t at = 0; at < data.size && connection->state == CONNECTION_STREAMING; at += HTTP_STREAM_PIECE_MAX) {
        size_t left = data.size - at, size = left < HTTP_STREAM_PIECE_MAX ? left : HTTP_STREAM_PIECE_MAX;
        write_piece(connection, (struct bytes){(const char *)data.data + at, size}, false);
    }
}

size_t http_stream_unsent(const struct http_server *server, struct http_token token)
{
    const struct connection *connection = server_find(server, token, CONNECTION_STREAMING);
    return connection != NULL ? connection_unsent(connection) : 0;
}

void stream_finish(struct connection *connection)
{
    write_piece(connection, (struct bytes){NULL, 0}, true);
    if (connection->state != CONNECTION_CLOSING)
        connection_answered(connection, connection->keep_alive && !connection->server->is_draining);
}

bool http_stream_end(struct http_server *server, struct http_token token)
{
    struct connection *connection = server_find(server, token, CONNECTION_STREAMING);
    if (connection == NULL)
        return false;
    connection->stream = (struct http_stream){.closed = NULL};
    stream_finish(connection);
    return true;
}

void http_stream_cut(struct http_server *server, struct http_token token)
{
    struct connection *connection = server_find(server, token, CONNECTION_STREAMING);
    if (connection != NULL)
        connection_close(connection);
}

void stream_drained(struct connection *connection)
{
    if (connection->stream.drained != NULL)
        connection->stream.drained(connection->stream.arg);
}

void stream_closed(struct connection *connection)
{
    struct http_stream stream = connection->stream;
    connection->stream.closed = NULL;
    if (stream.closed != NULL)
        stream.closed(stream.arg);
}
