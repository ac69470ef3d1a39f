/* TLS on the TCP ports: handshake, decryption of input and encryption of output. Output is encrypted in pieces as the
 * client takes it, so that a large response neither stops the loop nor exists twice in memory. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/logging.h"
#include "lib/http/http_internal.h"
#include "lib/tls/tls.h"

enum { PIECE_SIZE = 64 * 1024 };

/* Output that is not encrypted yet. */
struct plain {
    struct plain *next;
    struct bytes head, body; /* what is left; `head` is in `copied`, `body` in `owned` */
    char *owned;             /* NULL: `body` is empty */
    size_t held;
    char copied[];
};

struct secure {
    struct tls_session *session;
    const struct request_reject *refusal; /* the response after the handshake; NULL: the client may send requests */
    bool has_heard;
    struct plain *first, **end;
};

/* --- begin and end --- */

bool secure_begin(struct connection *connection, const struct request_reject *refusal)
{
    struct error err;
    struct secure *secure = calloc(1, sizeof *secure);
    if (secure == NULL || tls_session_new(connection->server->tls, false, &secure->session, &err) != STATUS_OK) {
        free(secure);
        return false;
    }
    secure->refusal = refusal;
    secure->end = &secure->first;
    connection->secure = secure;
    return true;
}

static void remove_first(struct secure *secure)
{
    struct plain *plain = secure->first;
    secure->first = plain->next;
    if (secure->first == NULL)
        secure->end = &secure->first;
    free(plain->owned);
    free(plain);
}

void secure_free(struct connection *connection)
{
    struct secure *secure = connection->secure;
    if (secure == NULL)
        return;
    while (secure->first != NULL)
        remove_first(secure);
    tls_session_free(secure->session);
    free(secure);
    connection->secure = NULL;
}

void secure_end(struct connection *connection)
{
    struct buffer *wire = &connection->server->wire;
    if (connection->secure == NULL)
        return;
    assert(connection->secure->first == NULL);
    buffer_clear(wire);
    tls_session_end(connection->secure->session, wire);
    if (wire->size > 0)
        connection_write_wire(connection, buffer_bytes(wire), (struct bytes){NULL, 0}, NULL);
}

/* --- output --- */

/* Appends the encrypted bytes to the server's `wire`. */
static bool encrypt(const struct connection *connection, struct bytes bytes)
{
    struct error err; /* no memory, or a session that has failed: the connection cannot continue */
    return bytes.size == 0 ||
           tls_session_send(connection->secure->session, bytes, &connection->server->wire, &err) == STATUS_OK;
}

/* Encrypts from the front of `bytes`, at most *left. */
static bool encrypt_front(const struct connection *connection, struct bytes *bytes, size_t *left)
{
    size_t size = bytes->size < *left ? bytes->size : *left;
    if (!encrypt(connection, (struct bytes){bytes->data, size}))
        return false;
    if (size > 0)
        *bytes = (struct bytes){(const char *)bytes->data + size, bytes->size - size};
    *left -= size;
    return true;
}

void secure_go_on(struct connection *connection)
{
    struct secure *secure = connection->secure;
    if (secure == NULL || secure->first == NULL || connection->state == CONNECTION_CLOSING ||
        uv_stream_get_write_queue_size(&connection->uv.stream) > 0)
        return;
    struct plain *plain = secure->first;
    struct buffer *wire = &connection->server->wire;
    size_t left = PIECE_SIZE;
    buffer_clear(wire);
    if (!encrypt_front(connection, &plain->head, &left) || !encrypt_front(connection, &plain->body, &left)) {
        connection_close(connection);
        return;
    }
    /* The connection has output queued, so this does not write at once, and write_done() follows in a later turn. */
    connection_write_wire(connection, buffer_bytes(wire), (struct bytes){NULL, 0}, NULL);
    if (connection->state == CONNECTION_CLOSING)
        return;
    bool is_done = plain->head.size == 0 && plain->body.size == 0;
    connection->plain_bytes -= PIECE_SIZE - left;
    connection->output_given -= PIECE_SIZE - left;
    connection_uncount(connection, PIECE_SIZE - left, is_done ? plain->held : 0);
    if (is_done)
        remove_first(secure);
}

static void keep_plain(struct connection *connection, struct bytes head, struct bytes body, char *owned)
{
    size_t body_copied = owned == NULL ? body.size : 0, copied = head.size + body_copied;
    struct plain *plain = malloc(sizeof *plain + copied);
    if (plain == NULL) {
        free(owned);
        connection_close(connection);
        return;
    }
    *plain = (struct plain){.owned = owned, .held = head.size + body.size, .head = {plain->copied, copied}};
    if (owned != NULL)
        plain->body = body;
    if (head.size > 0)
        memcpy(plain->copied, head.data, head.size);
    if (body_copied > 0)
        memcpy(plain->copied + head.size, body.data, body_copied);
    *connection->secure->end = plain;
    connection->secure->end = &plain->next;
    connection_count(connection, plain->held, plain->held);
    connection->plain_bytes += plain->held;
    secure_go_on(connection);
}

void secure_write(struct connection *connection, struct bytes head, struct bytes body, char *owned)
{
    struct buffer *wire = &connection->server->wire;
    if (head.size + body.size == 0) {
        free(owned);
        return;
    }
    if (connection->secure->first != NULL || head.size + body.size > PIECE_SIZE) {
        keep_plain(connection, head, body, owned);
        return;
    }
    buffer_clear(wire);
    bool is_good = encrypt(connection, head) && encrypt(connection, body);
    free(owned);
    if (is_good)
        connection_write_wire(connection, buffer_bytes(wire), (struct bytes){NULL, 0}, NULL);
    else
        connection_close(connection);
}

/* --- input --- */

static const struct request_reject speaks_https = {
    STATUS_MALFORMED, 400, "this port speaks HTTPS: write https:// instead of http:// in front of the address"};

/* Text instead of a TLS record, whose first byte is 20 to 24. */
static bool is_text(char first)
{
    return (first >= ' ' && first <= '~') || first == '\r' || first == '\n';
}

/* After a failed handshake the last bytes for the client, an alert, tell it the reason. */
static void fail(struct connection *connection, const struct error *why)
{
    if (connection->state == CONNECTION_SECURING) {
        LOG_DEBUG("TLS handshake failed", LOG_ERROR_FIELD(why));
        connection_secured(connection, false);
    } else {
        connection_close(connection);
    }
}

void secure_receive(struct connection *connection, const char *data, size_t size)
{
    struct secure *secure = connection->secure;
    struct buffer *plain = &connection->server->plain, *wire = &connection->server->wire;
    struct error err;
    bool has_ended = false, is_first = !secure->has_heard;
    if (connection->state == CONNECTION_LAST || connection->state == CONNECTION_DRAINING)
        return;
    secure->has_heard = true;
    if (is_first && is_text(data[0])) {
        secure_free(connection);
        connection_refuse(connection, &speaks_https);
        return;
    }
    buffer_clear(plain);
    buffer_clear(wire);
    enum status status =
        tls_session_receive(secure->session, (struct bytes){data, size}, plain, wire, &has_ended, &err);
    if (wire->size > 0)
        connection_write_wire(connection, buffer_bytes(wire), (struct bytes){NULL, 0}, NULL);
    if (connection->state == CONNECTION_CLOSING)
        return;
    if (status != STATUS_OK) {
        fail(connection, &err);
        return;
    }
    if (connection->state == CONNECTION_SECURING && tls_session_is_ready(secure->session)) {
        if (secure->refusal != NULL)
            connection_refuse(connection, secure->refusal);
        else
            connection_secured(connection, true);
    }
    if (plain->size > 0 && connection->state != CONNECTION_CLOSING)
        connection_take(connection, plain->data, plain->size);
    if (has_ended && connection->state != CONNECTION_CLOSING)
        connection_end_input(connection);
}
