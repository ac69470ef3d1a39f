#include "lib/tls/tls.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "lib/base/system_clock.h"

enum {
    RECORD_MAX = 16 * 1024,
    RECEIVE_MAX = 64 * 1024,
    IDLE_MAX = 8 * 1024, /* memory that an empty BIO may keep */
};

struct tls_context {
    SSL_CTX *ssl;
    bool is_pinned;
    int64_t crl_expires_s;      /* INT64_MAX: no list has a next update */
    struct certificate_life ca; /* zero: unknown */
};

struct tls_session {
    SSL *ssl;
    BIO *in, *out; /* owned by `ssl` */
    bool failed;   /* OpenSSL forbids further calls (SSL_get_error(3)) */
};

/* --- errors --- */

/* The text of an error from OpenSSL's queue; empties the queue. */
static const char *text_of(unsigned long code)
{
    const char *text = code != 0 ? ERR_reason_error_string(code) : NULL;
    ERR_clear_error();
    return text != NULL ? text : "no reason given";
}

static const char *reason(void)
{
    return text_of(ERR_peek_last_error());
}

/* Each layer of OpenSSL adds an error after that of the layer below. */
static const char *first_reason(void)
{
    return text_of(ERR_peek_error());
}

static enum status session_failed(struct tls_session *session, struct error *err)
{
    long verified = SSL_get_verify_result(session->ssl);
    const char *why = reason();
    session->failed = true;
    if (verified != X509_V_OK)
        return error_set(err, STATUS_UNAUTHENTICATED, "its certificate is refused: %s",
                         X509_verify_cert_error_string(verified));
    return error_set(err, STATUS_UNAUTHENTICATED, "TLS: %s", why);
}

/* --- contexts --- */

/* The configuration keys that errors name. */
static const struct {
    const char *cert, *key, *ca;
} keys[] = {
    [TLS_NODE_LINKS] = {"cluster.raft.tls.cert_file", "cluster.raft.tls.key_file", "cluster.raft.tls.ca_file"},
    [TLS_HTTP] = {"server.http.tls.cert_file", "server.http.tls.key_file", "server.http.tls.client_ca_file"},
};
static const char crl_key[] = "cluster.raft.tls.crl_file"; /* only for node links */

/* Reports errors of the file system, for which OpenSSL only says "system lib". Refuses pipes, which could block the
 * node. */
static enum status check_file(const char *key, const char *path, struct error *err)
{
    struct stat file;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    int failed = fd < 0 || fstat(fd, &file) != 0 ? errno : S_ISDIR(file.st_mode) ? EISDIR : 0;
    bool is_regular = failed == 0 && S_ISREG(file.st_mode);
    if (fd >= 0)
        (void)close(fd); /* only opened to read */
    if (failed == 0 && !is_regular)
        return error_set_field(err, STATUS_INVALID, key, "%s: %s: not a regular file", key, path);
    bool may_pass = failed == EMFILE || failed == ENFILE || failed == EIO || failed == EINTR;
    return failed == 0 ? STATUS_OK
                       : error_set_field(err, may_pass ? STATUS_IO : STATUS_INVALID, key, "%s: %s: %s", key, path,
                                         strerror(failed));
}

static enum status check_files(const struct tls_files *files, struct error *err)
{
    enum status status = check_file(keys[files->use].cert, files->cert_file, err);
    if (status == STATUS_OK)
        status = check_file(keys[files->use].key, files->key_file, err);
    if (status == STATUS_OK && files->ca_file != NULL)
        status = check_file(keys[files->use].ca, files->ca_file, err);
    return status == STATUS_OK && files->crl_file != NULL ? check_file(crl_key, files->crl_file, err) : status;
}

static enum status content_failed(struct error *err, const char *key, const char *path, const char *expected)
{
    return error_set_field(err, STATUS_INVALID, key, "%s: %s: holds no %s that can be used: %s", key, path, expected,
                           first_reason());
}

/* The key is loaded first: then a certificate for another key replaces it, whatever their types, and the check at
 * the end finds the mismatch. */
static enum status load(SSL_CTX *ssl, const struct tls_files *files, struct error *err)
{
    const char *cert_key = keys[files->use].cert, *key_key = keys[files->use].key, *ca_key = keys[files->use].ca;
    if (SSL_CTX_use_PrivateKey_file(ssl, files->key_file, SSL_FILETYPE_PEM) != 1)
        return content_failed(err, key_key, files->key_file, "private key (PEM, without a passphrase)");
    if (SSL_CTX_use_certificate_chain_file(ssl, files->cert_file) != 1)
        return content_failed(err, cert_key, files->cert_file, "certificate (PEM)");
    if (SSL_CTX_check_private_key(ssl) != 1)
        return error_set_field(err, STATUS_INVALID, key_key, "%s: %s: is not the key of cert_file %s", key_key,
                               files->key_file, files->cert_file);
    if (files->ca_file != NULL && SSL_CTX_load_verify_locations(ssl, files->ca_file, NULL) != 1)
        return content_failed(err, ca_key, files->ca_file, "certificate (PEM)");
    return STATUS_OK;
}

/* A server's certificate. */
static enum status check_purpose(SSL_CTX *ssl, const struct tls_files *files, struct error *err)
{
    const char *key = keys[files->use].cert;
    if (X509_check_purpose(SSL_CTX_get0_certificate(ssl), X509_PURPOSE_SSL_SERVER, 0) == 1)
        return STATUS_OK;
    return error_set_field(err, STATUS_INVALID, key,
                           "%s: %s: the certificate does not allow server authentication, and clients would refuse "
                           "it: its extendedKeyUsage needs serverAuth, and its keyUsage digitalSignature",
                           key, files->cert_file);
}

/* A node is a client to some nodes and a server to others, so its certificate must allow both. */
static enum status check_purposes(SSL_CTX *ssl, const struct tls_files *files, struct error *err)
{
    const char *cert_key = keys[files->use].cert;
    static const struct {
        int purpose;
        const char *name;
    } needed[] = {{X509_PURPOSE_SSL_CLIENT, "client"}, {X509_PURPOSE_SSL_SERVER, "server"}};
    X509 *own = SSL_CTX_get0_certificate(ssl);
    for (size_t i = 0; i < sizeof needed / sizeof needed[0]; i++)
        if (X509_check_purpose(own, needed[i].purpose, 0) != 1)
            return error_set_field(
                err, STATUS_INVALID, cert_key,
                "%s: %s: the certificate does not allow %s authentication, and the other nodes would refuse it: its "
                "extendedKeyUsage needs clientAuth and serverAuth, and its keyUsage digitalSignature",
                cert_key, files->cert_file, needed[i].name);
    return STATUS_OK;
}

/* --- revocation lists --- */

/* An expired list stays in use: a cluster must not stop because a list was not renewed. */
static bool is_tolerated(int error)
{
    return error == X509_V_ERR_UNABLE_TO_GET_CRL || error == X509_V_ERR_CRL_HAS_EXPIRED ||
           error == X509_V_ERR_CRL_NOT_YET_VALID;
}

static int on_verified(int is_good, X509_STORE_CTX *store)
{
    if (is_good || !is_tolerated(X509_STORE_CTX_get_error(store)))
        return is_good;
    X509_STORE_CTX_set_error(store, X509_V_OK);
    return 1;
}

/* True for errors that come from a revocation list, or from a list that cannot be used. */
static bool is_verdict(int error)
{
    switch (error) {
    case X509_V_ERR_CERT_REVOKED:
    case X509_V_ERR_UNABLE_TO_GET_CRL_ISSUER:
    case X509_V_ERR_UNABLE_TO_DECRYPT_CRL_SIGNATURE:
    case X509_V_ERR_CRL_SIGNATURE_FAILURE:
    case X509_V_ERR_ERROR_IN_CRL_LAST_UPDATE_FIELD:
    case X509_V_ERR_ERROR_IN_CRL_NEXT_UPDATE_FIELD:
    case X509_V_ERR_KEYUSAGE_NO_CRL_SIGN:
    case X509_V_ERR_UNHANDLED_CRITICAL_CRL_EXTENSION:
    case X509_V_ERR_DIFFERENT_CRL_SCOPE:
    case X509_V_ERR_CRL_PATH_VALIDATION_ERROR:
        return true;
    default:
        return false;
    }
}

/* Ignores all other errors of the certificate. */
static int on_looked_up(int is_good, X509_STORE_CTX *store)
{
    return is_good || !is_verdict(X509_STORE_CTX_get_error(store));
}

/* X509_V_OK: the lists do not have the certificate or any of its signers. */
static int look_up(SSL_CTX *ssl, X509 *certificate, STACK_OF(X509) * chain)
{
    X509_STORE_CTX *store = X509_STORE_CTX_new();
    int verdict = X509_V_OK;
    if (store != NULL && X509_STORE_CTX_init(store, SSL_CTX_get_cert_store(ssl), certificate, chain) == 1) {
        X509_STORE_CTX_set_flags(store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
        X509_STORE_CTX_set_verify_cb(store, on_looked_up);
        if (X509_verify_cert(store) != 1 && is_verdict(X509_STORE_CTX_get_error(store)))
            verdict = X509_STORE_CTX_get_error(store);
    }
    X509_STORE_CTX_free(store);
    ERR_clear_error();
    return verdict;
}

static bool is_of_known_authority(SSL_CTX *ssl, X509_CRL *list)
{
    X509_STORE_CTX *store = X509_STORE_CTX_new();
    STACK_OF(X509) *authorities = NULL;
    bool is_signed = false;
    if (store != NULL && X509_STORE_CTX_init(store, SSL_CTX_get_cert_store(ssl), NULL, NULL) == 1)
        authorities = X509_STORE_CTX_get1_certs(store, X509_CRL_get_issuer(list));
    for (int i = 0; i < sk_X509_num(authorities) && !is_signed; i++) {
        X509 *authority = sk_X509_value(authorities, i);
        is_signed = (X509_get_key_usage(authority) & KU_CRL_SIGN) != 0 &&
                    X509_CRL_verify(list, X509_get0_pubkey(authority)) == 1;
    }
    sk_X509_pop_free(authorities, X509_free);
    X509_STORE_CTX_free(store);
    ERR_clear_error();
    return is_signed;
}

static enum status add_list(struct tls_context *context, X509_CRL *list, const char *path, struct error *err)
{
    struct tm at;
    const ASN1_TIME *next = X509_CRL_get0_nextUpdate(list);
    if (!is_of_known_authority(context->ssl, list))
        return error_set_field(err, STATUS_INVALID, crl_key,
                               "%s: %s: no CA in ca_file signed it, or may sign revocation lists "
                               "(keyUsage cRLSign)",
                               crl_key, path);
    if (X509_STORE_add_crl(SSL_CTX_get_cert_store(context->ssl), list) != 1)
        return error_set(err, STATUS_NO_MEMORY, "%s: %s: %s", crl_key, path, reason());
    int64_t expires_s = next != NULL && ASN1_TIME_to_tm(next, &at) == 1 ? (int64_t)timegm(&at) : INT64_MAX;
    context->crl_expires_s = expires_s < context->crl_expires_s ? expires_s : context->crl_expires_s;
    return STATUS_OK;
}

/* Tests the lists with this node's own certificate: lists that OpenSSL cannot use would make it refuse all nodes. */
static enum status try_lists(SSL_CTX *ssl, const struct tls_files *files, struct error *err)
{
    int verdict = look_up(ssl, SSL_CTX_get0_certificate(ssl), NULL);
    if (verdict == X509_V_ERR_CERT_REVOKED)
        return error_set_field(err, STATUS_INVALID, keys[files->use].cert,
                               "%s: %s: the certificate is revoked by crl_file %s: get a new one",
                               keys[files->use].cert, files->cert_file, files->crl_file);
    if (verdict != X509_V_OK)
        return error_set_field(err, STATUS_INVALID, crl_key, "%s: %s: cannot be used: %s", crl_key, files->crl_file,
                               X509_verify_cert_error_string(verdict));
    return STATUS_OK;
}

static enum status load_lists(struct tls_context *context, const struct tls_files *files, struct error *err)
{
    const char *path = files->crl_file;
    BIO *in = BIO_new_file(path, "r");
    enum status status = STATUS_OK;
    uint32_t count = 0;
    X509_CRL *list;
    ERR_clear_error();
    while (in != NULL && status == STATUS_OK && (list = PEM_read_bio_X509_CRL(in, NULL, NULL, NULL)) != NULL) {
        status = add_list(context, list, path, err);
        X509_CRL_free(list);
        count++;
    }
    BIO_free(in);
    bool is_at_end = count > 0 && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    if (status == STATUS_OK && !is_at_end)
        return content_failed(err, crl_key, path, "certificate revocation list (PEM)");
    ERR_clear_error();
    if (status == STATUS_OK)
        status = try_lists(context->ssl, files, err);
    (void)X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context->ssl),
                                      X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL); /* always 1 */
    return status;
}

/* Refuses clients that speak only other protocols, such as HTTP/2 (RFC 7301 3.2). */
static int choose_protocol(SSL *ssl, const unsigned char **ret, unsigned char *ret_size, const unsigned char *offered,
                           unsigned offered_size, void *arg)
{
    static const unsigned char spoken[] = "\x08http/1.1\x08http/1.0";
    unsigned char *chosen;
    (void)ssl;
    (void)arg;
    if (SSL_select_next_proto(&chosen, ret_size, spoken, sizeof spoken - 1, offered, offered_size) !=
        OPENSSL_NPN_NEGOTIATED)
        return SSL_TLSEXT_ERR_ALERT_FATAL;
    *ret = chosen;
    return SSL_TLSEXT_ERR_OK;
}

static bool configure(SSL_CTX *ssl, const struct tls_files *files)
{
    bool is_http = files->use == TLS_HTTP;
    if (files->ca_file != NULL)
        SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, on_verified);
    if (is_http)
        SSL_CTX_set_alpn_select_cb(ssl, choose_protocol, NULL);
    /* No session is resumed, so that a new client_ca_file counts at once. A renegotiation of TLS 1.2 could repeat the
     * handshake forever. */
    (void)SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION); /* returns all options */
    (void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);              /* returns the old mode */
    /* An idle link needs no buffers; a partial write may be repeated from another buffer. */
    (void)SSL_CTX_set_mode(
        ssl, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    return SSL_CTX_set_min_proto_version(ssl, is_http ? TLS1_2_VERSION : TLS1_3_VERSION) == 1 &&
           SSL_CTX_set_num_tickets(ssl, 0) == 1;
}

/* Never asks for a key's passphrase on a terminal. */
static int no_passphrase(char *out, int size, int is_writing, void *arg)
{
    (void)out;
    (void)size;
    (void)is_writing;
    (void)arg;
    return -1;
}

/* 0: it cannot be read. */
static int64_t unix_time_of(const ASN1_TIME *time)
{
    struct tm at;
    return ASN1_TIME_to_tm(time, &at) == 1 ? (int64_t)timegm(&at) : 0;
}

/* Follows the chain of the node's own certificate, because ca_file may also have CAs that are not in use. */
static struct certificate_life find_ca_life(SSL_CTX *ssl)
{
    struct certificate_life first = {.expires_s = INT64_MAX};
    X509_STORE_CTX *store = X509_STORE_CTX_new();
    if (store == NULL)
        return first;

    STACK_OF(X509) *intermediates = NULL;
    (void)SSL_CTX_get0_chain_certs(ssl, &intermediates); /* always 1 */
    if (X509_STORE_CTX_init(store, SSL_CTX_get_cert_store(ssl), SSL_CTX_get0_certificate(ssl), intermediates) == 1)
        (void)X509_verify_cert(store); /* it also builds a chain that has expired */

    const STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(store);
    for (int i = 1; i < sk_X509_num(chain); i++) {
        const X509 *ca = sk_X509_value(chain, i);
        const int64_t expires_s = unix_time_of(X509_get0_notAfter(ca));
        if (expires_s < first.expires_s)
            first = (struct certificate_life){unix_time_of(X509_get0_notBefore(ca)), expires_s};
    }
    X509_STORE_CTX_free(store);
    ERR_clear_error();
    return first;
}

enum status tls_context_new(const struct tls_files *files, struct tls_context **ret, struct error *err)
{
    struct tls_context *context = calloc(1, sizeof *context);
    ERR_clear_error();
    SSL_CTX *ssl = SSL_CTX_new(TLS_method());
    enum status status = STATUS_OK;
    if (context == NULL || ssl == NULL || !configure(ssl, files))
        status = error_set(err, STATUS_NO_MEMORY, "set up TLS: %s", reason());
    if (status == STATUS_OK) {
        *context = (struct tls_context){.ssl = ssl, .crl_expires_s = INT64_MAX};
        SSL_CTX_set_default_passwd_cb(ssl, no_passphrase);
        status = check_files(files, err);
        if (status == STATUS_OK)
            status = load(ssl, files, err);
        if (status == STATUS_OK)
            status = files->use == TLS_HTTP ? check_purpose(ssl, files, err) : check_purposes(ssl, files, err);
        if (status == STATUS_OK && files->crl_file != NULL)
            status = load_lists(context, files, err);
        if (status == STATUS_OK && files->use == TLS_NODE_LINKS)
            context->ca = find_ca_life(ssl);
    }
    if (status != STATUS_OK) {
        ERR_clear_error();
        SSL_CTX_free(ssl);
        free(context);
        return status;
    }
    *ret = context;
    return STATUS_OK;
}

/* The handshake still proves that the peer has the private key. The caller compares the public key with its pin. */
static int accept_certificate(X509_STORE_CTX *store, void *arg)
{
    (void)store;
    (void)arg;
    return 1;
}

/* TLS needs a certificate to carry the key. Nobody reads its name or dates. */
static bool sign_own_certificate(X509 *certificate, EVP_PKEY *key)
{
    X509_NAME *name = X509_get_subject_name(certificate);
    bool is_made =
        X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const uint8_t *)"chronos node", -1, -1, 0) == 1;
    is_made &= X509_set_issuer_name(certificate, name) == 1;
    is_made &= ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1;
    is_made &= ASN1_TIME_set_string(X509_getm_notBefore(certificate), "700101000000Z") == 1;
    is_made &= ASN1_TIME_set_string(X509_getm_notAfter(certificate), "99991231235959Z") == 1;
    is_made &= X509_set_pubkey(certificate, key) == 1;
    is_made &= X509_sign(certificate, key, NULL) > 0;
    return is_made;
}

static bool use_seed(SSL_CTX *ssl, const uint8_t seed[TLS_KEY_SIZE])
{
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, TLS_KEY_SIZE);
    X509 *certificate = X509_new();
    bool is_used = key != NULL && certificate != NULL;
    if (is_used)
        is_used = sign_own_certificate(certificate, key);
    if (is_used)
        is_used = SSL_CTX_use_cert_and_key(ssl, certificate, key, NULL, 1) == 1;
    X509_free(certificate);
    EVP_PKEY_free(key);
    return is_used;
}

enum status tls_context_new_pinned(const uint8_t seed[TLS_KEY_SIZE], struct tls_context **ret, struct error *err)
{
    struct tls_context *context = malloc(sizeof *context);
    if (context == NULL)
        return error_no_memory(err);

    *context = (struct tls_context){.ssl = SSL_CTX_new(TLS_method()), .is_pinned = true, .crl_expires_s = INT64_MAX};
    bool is_made = context->ssl != NULL;
    if (is_made)
        is_made = configure(context->ssl, &(struct tls_files){.use = TLS_NODE_LINKS});
    if (is_made)
        is_made = use_seed(context->ssl, seed);
    if (!is_made) {
        tls_context_free(context);
        return error_set(err, STATUS_INTERNAL, "set up TLS 1.3 with Ed25519: %s", reason());
    }

    SSL_CTX_set_verify(context->ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_cert_verify_callback(context->ssl, accept_certificate, NULL);
    *ret = context;
    return STATUS_OK;
}

bool tls_context_is_pinned(const struct tls_context *context)
{
    return context != NULL && context->is_pinned;
}

void tls_thread_deinit(void)
{
    OPENSSL_thread_stop();
}

void tls_context_free(struct tls_context *context)
{
    if (context == NULL)
        return;
    SSL_CTX_free(context->ssl);
    free(context);
}

int64_t tls_context_expires_s(const struct tls_context *context)
{
    if (context->is_pinned)
        return INT64_MAX;
    return unix_time_of(X509_get0_notAfter(SSL_CTX_get0_certificate(context->ssl)));
}

int64_t tls_context_begins_s(const struct tls_context *context)
{
    const X509 *own = context != NULL ? SSL_CTX_get0_certificate(context->ssl) : NULL;
    return own != NULL ? unix_time_of(X509_get0_notBefore(own)) : 0;
}

struct certificate_life tls_context_ca_life(const struct tls_context *context)
{
    if (context == NULL || context->ca.expires_s == 0)
        return (struct certificate_life){.expires_s = INT64_MAX};
    return context->ca;
}

int64_t tls_context_crl_expires_s(const struct tls_context *context)
{
    return context->crl_expires_s;
}

/* --- sessions --- */

enum status tls_session_new(struct tls_context *context, bool is_client, struct tls_session **ret, struct error *err)
{
    struct tls_session *session = calloc(1, sizeof *session);
    ERR_clear_error();
    SSL *ssl = SSL_new(context->ssl);
    BIO *in = BIO_new(BIO_s_mem()), *out = BIO_new(BIO_s_mem());
    if (session == NULL || ssl == NULL || in == NULL || out == NULL) {
        free(session);
        SSL_free(ssl);
        BIO_free(in);
        BIO_free(out);
        return error_set(err, STATUS_NO_MEMORY, "begin a TLS session: %s", reason());
    }
    (void)BIO_set_mem_eof_return(in, -1); /* an empty BIO means "more later", not the end */
    (void)BIO_set_mem_eof_return(out, -1);
    SSL_set_bio(ssl, in, out);
    X509_VERIFY_PARAM_set_time(SSL_get0_param(ssl), (time_t)(clock_wall_ms() / 1000)); /* not OpenSSL's own clock */
    if (is_client)
        SSL_set_connect_state(ssl);
    else
        SSL_set_accept_state(ssl);
    *session = (struct tls_session){.ssl = ssl, .in = in, .out = out};
    *ret = session;
    return STATUS_OK;
}

void tls_session_free(struct tls_session *session)
{
    if (session == NULL)
        return;
    SSL_free(session->ssl);
    free(session);
}

bool tls_session_is_ready(const struct tls_session *session)
{
    return !session->failed && SSL_is_init_finished(session->ssl);
}

/* A BIO keeps its memory when it is empty; with many idle connections that is too much. */
static void shrink(struct tls_session *session)
{
    BUF_MEM *in = NULL, *out = NULL;
    BIO *fresh;
    (void)BIO_get_mem_ptr(session->in, &in); /* these two cannot fail */
    (void)BIO_get_mem_ptr(session->out, &out);
    if (in->max > IDLE_MAX && BIO_pending(session->in) == 0 && (fresh = BIO_new(BIO_s_mem())) != NULL) {
        (void)BIO_set_mem_eof_return(fresh, -1);
        SSL_set0_rbio(session->ssl, session->in = fresh);
    }
    if (out->max > IDLE_MAX && BIO_pending(session->out) == 0 && (fresh = BIO_new(BIO_s_mem())) != NULL) {
        (void)BIO_set_mem_eof_return(fresh, -1);
        SSL_set0_wbio(session->ssl, session->out = fresh);
    }
}

/* Called after every call into OpenSSL, because reads and failures can also produce data to send. */
static enum status flush(struct tls_session *session, struct buffer *wire, struct error *err)
{
    char *data = NULL;
    long size = BIO_get_mem_data(session->out, &data);
    if (size > 0)
        buffer_append(wire, data, (size_t)size);
    (void)BIO_reset(session->out); /* a memory BIO cannot fail */
    return wire->failed == STATUS_OK ? STATUS_OK : error_set(err, wire->failed, "cannot buffer outgoing TLS data");
}

/* Reads one record, or does the next step of the handshake. *ret_more: call it again. */
static enum status step(struct tls_session *session, struct buffer *plain, bool *ret_more, bool *ret_ended,
                        struct error *err)
{
    void *room = buffer_reserve(plain, RECORD_MAX);
    if (room == NULL)
        return error_set(err, plain->failed, "cannot buffer incoming TLS data");
    ERR_clear_error();
    int size = SSL_read(session->ssl, room, RECORD_MAX);
    *ret_more = size > 0;
    if (size > 0) {
        buffer_commit(plain, (size_t)size);
        return STATUS_OK;
    }
    switch (SSL_get_error(session->ssl, size)) {
    case SSL_ERROR_WANT_READ:
        return STATUS_OK;
    case SSL_ERROR_ZERO_RETURN:
        *ret_ended = true;
        return STATUS_OK;
    default:
        return session_failed(session, err);
    }
}

enum status tls_session_receive(struct tls_session *session, struct bytes received, struct buffer *plain,
                                struct buffer *wire, bool *ret_ended, struct error *err)
{
    struct error later;
    bool more = true;
    assert(received.size <= RECEIVE_MAX && !session->failed);
    *ret_ended = false;
    if (received.size > 0 && BIO_write(session->in, received.data, (int)received.size) != (int)received.size)
        return error_no_memory(err);
    enum status status = STATUS_OK;
    while (more && status == STATUS_OK)
        status = step(session, plain, &more, ret_ended, err);
    enum status flushed = flush(session, wire, status == STATUS_OK ? err : &later);
    shrink(session);
    return status == STATUS_OK ? flushed : status;
}

enum status tls_session_send(struct tls_session *session, struct bytes plain, struct buffer *wire, struct error *err)
{
    const char *at = plain.data;
    assert(tls_session_is_ready(session));
    for (size_t left = plain.size; left > 0;) {
        ERR_clear_error();
        int size = SSL_write(session->ssl, at, (int)(left < RECORD_MAX ? left : RECORD_MAX));
        if (size <= 0)
            return session_failed(session, err); /* a memory BIO takes everything, so WANT_WRITE cannot occur */
        at += size;
        left -= (size_t)size;
        enum status status = flush(session, wire, err);
        if (status != STATUS_OK)
            return status;
    }
    shrink(session);
    return STATUS_OK;
}

void tls_session_end(struct tls_session *session, struct buffer *wire)
{
    struct error ignored; /* the other side then notices the end of the connection only */
    if (!tls_session_is_ready(session))
        return;
    ERR_clear_error();
    (void)SSL_shutdown(session->ssl);
    (void)flush(session, wire, &ignored);
    session->failed = true;
}

bool tls_session_is_revoked(const struct tls_session *session, const struct tls_context *context)
{
    X509 *peer = SSL_get0_peer_certificate(session->ssl);
    return peer != NULL &&
           look_up(context->ssl, peer, SSL_get_peer_cert_chain(session->ssl)) == X509_V_ERR_CERT_REVOKED;
}

bool tls_session_names(const struct tls_session *session, const char *host)
{
    X509 *peer = SSL_get0_peer_certificate(session->ssl);
    if (peer == NULL || host[0] == '\0')
        return false;
    unsigned flags = X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
    return X509_check_host(peer, host, 0, flags, NULL) == 1 || X509_check_ip_asc(peer, host, 0) == 1;
}

bool tls_session_peer_key(const struct tls_session *session, uint8_t out[TLS_KEY_SIZE])
{
    if (session == NULL || !tls_session_is_ready(session))
        return false;
    const EVP_PKEY *key = X509_get0_pubkey(SSL_get0_peer_certificate(session->ssl));
    if (key == NULL || !EVP_PKEY_is_a(key, "ED25519"))
        return false;

    size_t size = TLS_KEY_SIZE;
    return EVP_PKEY_get_raw_public_key(key, out, &size) == 1;
}
