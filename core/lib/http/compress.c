/* Compresses the bodies of responses with gzip (RFC 1952). A large one is compressed on libuv's thread pool, while its
 * connection waits as it does for a handler. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <zlib.h>

#include "lib/base/limits.h"
#include "lib/http/http_internal.h"

enum {
    AT_ONCE_MAX = 16 * 1024,    /* bytes that the loop compresses itself */
    GZIP_WINDOW_BITS = 15 + 16, /* the largest window, and a gzip header instead of that of zlib */
    MEMORY_LEVEL = 8,           /* zlib's default */
    HEADERS_MAX = 16 * 1024,
};

struct compression {
    uv_work_t work;
    struct http_server *server;
    struct http_token token;
    struct http_response response; /* owns its body; points to the next two */
    struct buffer headers;
    char *content_type;
    char *packed;
    size_t packed_size; /* 0: it would not be smaller */
};

/* --- what the client accepts --- */

/* ";q=0", also with decimals */
static bool is_refused(const char *at, const char *end)
{
    while (at < end && *at != '=')
        at++;
    if (at == end)
        return false;
    for (at++; at < end; at++)
        if (*at != '0' && *at != '.' && *at != ' ')
            return false;
    return true;
}

static bool lists_gzip(struct bytes value)
{
    static const char name[] = "gzip";
    const char *at = value.data, *end = value.size > 0 ? at + value.size : at;
    while (at < end) {
        const char *comma = memchr(at, ',', (size_t)(end - at)), *stop = comma != NULL ? comma : end;
        size_t size = 0;
        while (at < stop && (*at == ' ' || *at == '\t'))
            at++;
        while (at + size < stop && at[size] != ';' && at[size] != ' ')
            size++;
        if (size == sizeof name - 1 && strncasecmp(at, name, size) == 0)
            return !is_refused(at + size, stop);
        at = stop + (comma != NULL);
    }
    return false;
}

bool http_accepts_gzip(const struct http_request *request)
{
    static const char name[] = "Accept-Encoding";
    for (size_t i = 0; i < request->header_count; i++) {
        const struct http_header *header = &request->headers[i];
        if (header->name.size == sizeof name - 1 && strncasecmp(header->name.data, name, sizeof name - 1) == 0 &&
            lists_gzip(header->value))
            return true;
    }
    return false;
}

/* --- compressing --- */

/* Sets `packed` if that is smaller than the body. */
static void pack(struct compression *compression)
{
    const struct bytes body = compression->response.body;
    z_stream stream = {.next_in = (Bytef *)(uintptr_t)body.data, .avail_in = (uInt)body.size};
    char *out = malloc(body.size);
    if (out == NULL ||
        deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW_BITS, MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK) {
        free(out);
        return;
    }
    stream.next_out = (Bytef *)out;
    stream.avail_out = (uInt)body.size;
    bool is_smaller = deflate(&stream, Z_FINISH) == Z_STREAM_END;
    size_t size = stream.total_out;
    (void)deflateEnd(&stream);                              /* complains about an unfinished stream */
    char *fitting = is_smaller ? realloc(out, size) : NULL; /* the client may read slowly */
    if (fitting == NULL) {
        free(out);
        return;
    }
    compression->packed = fitting;
    compression->packed_size = size;
}

static void compression_free(struct compression *compression)
{
    free(compression->response.body_owned);
    free(compression->packed);
    free(compression->content_type);
    buffer_deinit(&compression->headers);
    free(compression);
}

/* Copies what the response borrows. NULL: out of memory, or the response has no body of its own. */
static struct compression *compression_new(const struct http_response *response)
{
    struct compression *compression = calloc(1, sizeof *compression);
    if (compression == NULL)
        return NULL;
    buffer_init(&compression->headers, HEADERS_MAX);
    compression->response = *response;
    compression->response.compresses = false;
    compression->response.body_owned = NULL;
    compression->content_type = strdup(response->content_type);
    buffer_append_string(&compression->headers, "Vary: Accept-Encoding\r\n");
    buffer_append(&compression->headers, response->headers.data, response->headers.size);
    if (compression->content_type == NULL || compression->headers.failed != STATUS_OK) {
        compression_free(compression);
        return NULL;
    }
    compression->response.content_type = compression->content_type;
    return compression;
}

static void answer(struct connection *connection, struct compression *compression)
{
    struct http_response *response = &compression->response;
    if (compression->packed_size > 0) {
        buffer_append_string(&compression->headers, "Content-Encoding: gzip\r\n");
        free(response->body_owned);
        response->body_owned = compression->packed;
        response->body = (struct bytes){compression->packed, compression->packed_size};
        compression->packed = NULL;
    }
    response->headers = buffer_bytes(&compression->headers);
    connection_answer(connection, response); /* takes the body */
    response->body_owned = NULL;
}

static void on_work(uv_work_t *work)
{
    pack(work->data);
}

static void on_packed(uv_work_t *work, int cancelled)
{
    struct compression *compression = work->data;
    struct http_server *server = compression->server;
    struct connection *connection = server_find(server, compression->token, CONNECTION_WAITING);
    (void)cancelled; /* nothing cancels it */
    server->compressing_bytes -= compression->response.body.size;
    if (connection != NULL)
        answer(connection, compression);
    compression_free(compression);
    server_handle_closed(server);
}

/* The body must outlive the call. */
static bool own_body(struct compression *compression, const struct http_response *response)
{
    char *body = response->body_owned;
    if (body == NULL && (body = malloc(response->body.size)) != NULL) {
        memcpy(body, response->body.data, response->body.size);
        compression->response.body.data = body;
    }
    compression->response.body_owned = body;
    return body != NULL;
}

bool compress_answer(struct connection *connection, const struct http_response *response)
{
    struct http_server *server = connection->server;
    size_t size = response->body.size;
    if (!connection->accepts_gzip || size < HTTP_COMPRESS_MIN ||
        server->compressing_bytes + size > HTTP_COMPRESSING_MAX)
        return false;
    struct compression *compression = compression_new(response);
    if (compression == NULL)
        return false;
    if (size <= AT_ONCE_MAX) {
        pack(compression);
        compression->response.body_owned = response->body_owned;
        answer(connection, compression);
        compression_free(compression);
        return true;
    }
    if (!own_body(compression, response)) {
        compression_free(compression);
        return false;
    }
    compression->server = server;
    compression->token = (struct http_token){connection->slot, server->slots[connection->slot].generation};
    compression->work.data = compression;
    server->compressing_bytes += size;
    server->handle_count++; /* the server must exist until the thread pool has finished */
    (void)uv_queue_work(server->config.loop, &compression->work, on_work,
                        on_packed); /* fails only without a callback */
    return true;
}
