#include "tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "../system_authorities.h"

static pthread_once_t index_once = PTHREAD_ONCE_INIT;
static int data_index; /* of a context's struct broker_tls */

/* OpenSSL calls it for each context of the process; those of others have no data. */
static void on_freed(void *context, void *data, CRYPTO_EX_DATA *all, int index, long number, void *arg)
{
    (void)context;
    (void)all;
    (void)index;
    (void)number;
    (void)arg;
    if (data != NULL) {
        ((struct broker_tls *)data)->context = NULL;
    }
}

/* Never undone; the plugin's code stays mapped. */
static void make_index(void)
{
    data_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, on_freed);
}

static struct broker_tls *tls_of(const SSL *session)
{
    return SSL_CTX_get_ex_data(SSL_get_SSL_CTX(session), data_index);
}

static bool is_address(const char *host)
{
    struct in_addr ignored;

    return strchr(host, ':') != NULL || inet_pton(AF_INET, host, &ignored) == 1;
}

/* As in libmosquitto, an address may also be the common name of the certificate. */
static int on_certificate(int is_good, X509_STORE_CTX *chain)
{
    struct broker_tls *tls = tls_of(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
    X509 *certificate = X509_STORE_CTX_get_current_cert(chain);

    if (is_good && X509_STORE_CTX_get_error_depth(chain) == 0 && X509_check_ip_asc(certificate, tls->host, 0) != 1 &&
        X509_check_host(certificate, tls->host, 0, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, NULL) != 1) {
        X509_STORE_CTX_set_error(chain, X509_V_ERR_HOSTNAME_MISMATCH);
        is_good = 0;
    }
    if (!is_good) {
        tls->certificate_error = X509_verify_cert_error_string(X509_STORE_CTX_get_error(chain));
    }
    return is_good;
}

static void on_handshake(const SSL *session, int where, int result)
{
    int error = errno;
    struct broker_tls *tls = tls_of(session);

    if (where == SSL_CB_HANDSHAKE_START) { /* replaces the address that libmosquitto has set for SNI */
        (void)SSL_set_tlsext_host_name((SSL *)session, (is_address(tls->host) ? NULL : (char *)tls->host));
    } else if (where == SSL_CB_CONNECT_EXIT && tls->socket_error == 0 &&
               SSL_get_error(session, result) == SSL_ERROR_SYSCALL) {
        tls->socket_error = error != 0 ? error : ECONNRESET;
    }
    errno = error;
}

static const char *trust(SSL_CTX *context, const char *ca_file)
{
    if (ca_file == NULL) {
        /* The OpenSSL of the archives has no authorities of its own. */
        const char *file = access(X509_get_default_cert_file(), R_OK) != 0 ? system_authorities_file() : NULL;
        if (file != NULL && SSL_CTX_load_verify_file(context, file) != 1) {
            ERR_clear_error(); /* the handshake says that the certificate is not trusted */
        }
        return SSL_CTX_set_default_verify_paths(context) == 1 ? NULL : "no memory for TLS";
    }
    if (access(ca_file, R_OK) != 0) {
        return strerror(errno);
    }
    return SSL_CTX_load_verify_file(context, ca_file) == 1 ? NULL : "it has no certificate in PEM format";
}

const char *broker_tls_init(struct broker_tls *tls, const char *host, const char *ca_file)
{
    (void)pthread_once(&index_once, make_index);
    SSL_CTX *context = data_index >= 0 ? SSL_CTX_new(TLS_client_method()) : NULL;

    *tls = (struct broker_tls){.host = host};
    if (context == NULL || SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1 ||
        SSL_CTX_set_ex_data(context, data_index, tls) != 1) {
        SSL_CTX_free(context);
        return "no memory for TLS";
    }
    tls->context = context;
    SSL_CTX_set_verify(tls->context, SSL_VERIFY_PEER, on_certificate);
    SSL_CTX_set_info_callback(tls->context, on_handshake);
    return trust(tls->context, ca_file);
}

/* Some versions of libmosquitto never release their reference if connect() fails at once, as without a route. */
void broker_tls_deinit(struct broker_tls *tls)
{
    while (tls->context != NULL) {
        SSL_CTX_free(tls->context);
    }
    ERR_clear_error();
}

bool broker_tls_waits(const SSL *session)
{
    return session != NULL && SSL_in_init(session) && SSL_want_read(session);
}
