#include "exec/agent_protocol/session.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

#include <openssl/err.h>

#include "exec/agent_protocol/context_internal.h"

enum { RECORD_MAX = 16 * 1024, PROOF_SIZE = PROTOCOL_KEY_SIZE + PROTOCOL_SIGNATURE_SIZE };
static const char proof_purpose[] = "EXPORTER-chronos-agent-key";

struct protocol_session {
    SSL *ssl;
    struct protocol_identity identity;
    bool is_ready, has_failed;
    uint8_t proof_size, proof[PROOF_SIZE]; /* on a node: what has arrived of the agent's key and signature */
    /* Set during a call. OpenSSL uses the caller's memory, so that an idle session holds no buffer. */
    struct bytes received;
    struct buffer *wire;
};

/* --- the BIO --- */

static int bio_read(BIO *bio, char *out, size_t max, size_t *ret_size)
{
    struct protocol_session *session = BIO_get_data(bio);
    size_t size = session->received.size < max ? session->received.size : max;
    BIO_clear_retry_flags(bio);
    *ret_size = size;
    if (size == 0) {
        BIO_set_retry_read(bio);
        return 0;
    }
    memcpy(out, session->received.data, size);
    session->received = (struct bytes){(const char *)session->received.data + size, session->received.size - size};
    return 1;
}

static int bio_write(BIO *bio, const char *data, size_t size, size_t *ret_size)
{
    struct protocol_session *session = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    buffer_append(session->wire, data, size);
    *ret_size = size;
    return session->wire->failed == STATUS_OK;
}

static long bio_control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio, (void)number, (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static BIO_METHOD *bio_method; /* stays until the process ends */

static void make_bio_method(void)
{
    BIO_METHOD *method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "link");
    if (method != NULL && BIO_meth_set_read_ex(method, bio_read) == 1 &&
        BIO_meth_set_write_ex(method, bio_write) == 1 && BIO_meth_set_ctrl(method, bio_control) == 1)
        bio_method = method;
}

/* --- sessions --- */

/* A resumed session checks no certificate, so it must come from a session with the same pin. */
static void resume(struct protocol_session *session, const struct protocol_session *earlier)
{
    const SSL_SESSION *ticket = SSL_get0_session(earlier->ssl);
    if (!earlier->is_ready || earlier->identity.has_pin != session->identity.has_pin ||
        memcmp(earlier->identity.pin, session->identity.pin, PROTOCOL_DIGEST_SIZE) != 0 || ticket == NULL ||
        !SSL_SESSION_is_resumable(ticket))
        return;
    SSL_SESSION *copy = SSL_SESSION_dup(ticket); /* OpenSSL marks a ticket as used */
    if (copy != NULL)
        (void)SSL_set_session(session->ssl, copy); /* otherwise the handshake is a full one */
    SSL_SESSION_free(copy);
}

enum status protocol_session_new(const struct protocol_context *context, const struct protocol_session *earlier,
                                 struct protocol_session **ret, struct error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, make_bio_method);
    struct protocol_session *session = calloc(1, sizeof *session);
    BIO *bio = bio_method != NULL ? BIO_new(bio_method) : NULL;
    if (session == NULL || bio == NULL || (session->ssl = SSL_new(context->ssl)) == NULL ||
        SSL_set_app_data(session->ssl, &session->identity) != 1) {
        BIO_free(bio);
        protocol_session_free(session);
        return error_no_memory(err);
    }
    session->identity = context->identity;
    BIO_set_data(bio, session);
    BIO_set_init(bio, 1);
    SSL_set_bio(session->ssl, bio, bio);
    if (session->identity.is_client)
        SSL_set_connect_state(session->ssl);
    else
        SSL_set_accept_state(session->ssl);
    if (earlier != NULL)
        resume(session, earlier);
    *ret = session;
    return STATUS_OK;
}

void protocol_session_free(struct protocol_session *session)
{
    if (session == NULL)
        return;
    SSL_free(session->ssl);
    protocol_keypair_erase(&session->identity.key);
    free(session);
}

void protocol_session_require_ticket(struct protocol_session *session)
{
    session->identity.must_resume = true;
}

static enum status fail(struct protocol_session *session, const char *otherwise, struct error *err)
{
    const char *reason = ERR_reason_error_string(ERR_peek_last_error());
    ERR_clear_error();
    session->has_failed = true;
    if (SSL_get_verify_result(session->ssl) != X509_V_OK)
        return error_set(err, STATUS_FORBIDDEN, "the node does not have the cluster key that this agent trusts");
    return error_set(err, STATUS_UNAUTHENTICATED, "TLS: %s", reason != NULL ? reason : otherwise);
}

/* Both ends of one TLS session, and nobody else, have this value. */
static bool export_binding(struct protocol_session *session, uint8_t out[PROTOCOL_DIGEST_SIZE])
{
    return SSL_export_keying_material(session->ssl, out, PROTOCOL_DIGEST_SIZE, proof_purpose, sizeof proof_purpose - 1,
                                      NULL, 0, 0) == 1;
}

static void send_proof(struct protocol_session *session)
{
    uint8_t binding[PROTOCOL_DIGEST_SIZE], proof[PROOF_SIZE];
    const struct protocol_keypair *key = &session->identity.key;
    memcpy(proof, key->public_key, PROTOCOL_KEY_SIZE);
    session->is_ready =
        export_binding(session, binding) &&
        protocol_sign(key, proof_purpose, (struct bytes){binding, sizeof binding}, proof + PROTOCOL_KEY_SIZE) &&
        SSL_write(session->ssl, proof, sizeof proof) == (int)sizeof proof;
}

static void check_proof(struct protocol_session *session)
{
    uint8_t binding[PROTOCOL_DIGEST_SIZE];
    session->is_ready = export_binding(session, binding) &&
                        protocol_verify(session->proof, proof_purpose, (struct bytes){binding, sizeof binding},
                                        session->proof + PROTOCOL_KEY_SIZE);
}

/* Returns the result of OpenSSL's last call; above 0 without is_ready: the proof has failed. */
static int make_ready(struct protocol_session *session)
{
    int result = SSL_is_init_finished(session->ssl) ? 1 : SSL_do_handshake(session->ssl);
    if (result <= 0)
        return result;
    if (session->identity.is_client) {
        send_proof(session);
        return 1;
    }
    while (session->proof_size < PROOF_SIZE) {
        result = SSL_read(session->ssl, session->proof + session->proof_size, PROOF_SIZE - session->proof_size);
        if (result <= 0)
            return result;
        session->proof_size += (uint8_t)result;
    }
    check_proof(session);
    return 1;
}

static int read_all(struct protocol_session *session, struct buffer *plain)
{
    char record[RECORD_MAX];
    int size;
    while ((size = SSL_read(session->ssl, record, sizeof record)) > 0) {
        buffer_append(plain, record, (size_t)size);
        explicit_bzero(record, (size_t)size);
    }
    return size;
}

enum status protocol_session_receive(struct protocol_session *session, struct bytes received, struct buffer *plain,
                                     struct buffer *wire, bool *ret_ended, struct error *err)
{
    *ret_ended = false;
    if (session->has_failed)
        return error_set(err, STATUS_UNAUTHENTICATED, "TLS: the session has failed");
    ERR_clear_error();
    session->received = received;
    session->wire = wire;
    int result = session->is_ready ? 1 : make_ready(session);
    if (session->is_ready)
        result = read_all(session, plain);
    int cause = result > 0 ? SSL_ERROR_SSL : SSL_get_error(session->ssl, result);
    session->received = (struct bytes){0};
    session->wire = NULL;
    *ret_ended = cause == SSL_ERROR_ZERO_RETURN;
    if (cause != SSL_ERROR_WANT_READ && !*ret_ended)
        return fail(session, result > 0 ? "the proof of the agent's key has failed" : "cannot send", err);
    return plain->failed == STATUS_OK ? STATUS_OK : fail(session, "too much data", err);
}

enum status protocol_session_send(struct protocol_session *session, struct bytes plain, struct buffer *wire,
                                  struct error *err)
{
    size_t written;
    assert(session->is_ready);
    if (plain.size == 0)
        return STATUS_OK;
    session->wire = wire;
    bool is_sent = !session->has_failed && SSL_write_ex(session->ssl, plain.data, plain.size, &written) == 1;
    session->wire = NULL;
    return is_sent ? STATUS_OK : fail(session, "cannot send", err);
}

bool protocol_session_is_ready(const struct protocol_session *session)
{
    return session->is_ready;
}

bool protocol_session_is_resumed(const struct protocol_session *session)
{
    return SSL_session_reused(session->ssl) == 1;
}

const uint8_t *protocol_session_peer(const struct protocol_session *session)
{
    assert(session->is_ready && !session->identity.is_client);
    return session->proof;
}
