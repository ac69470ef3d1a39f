/* TLS contexts, the node's certificate, and its check by an agent. */
#include "exec/agent_protocol/context_internal.h"

#include <assert.h>
#include <stdlib.h>

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/x509.h>

enum { TICKET_KEYS_SIZE = 80, TICKET_SECONDS = 7 * 24 * 3600 /* the most that RFC 8446 allows */ };

/* The certificate has a list of these in the extension below, which is under the arc for UUIDs (ITU-T X.667). */
struct endorsement {
    uint8_t cluster_key[PROTOCOL_KEY_SIZE], signature[PROTOCOL_SIGNATURE_SIZE];
};
static const char endorsements_oid[] = "2.25.172650419736021904857302918475610293847";
static const char endorsement_purpose[] = "chronos node key";

static bool is_endorsed(X509 *certificate, const uint8_t pin[PROTOCOL_DIGEST_SIZE])
{
    uint8_t node_key[PROTOCOL_KEY_SIZE], digest[PROTOCOL_DIGEST_SIZE];
    size_t size = sizeof node_key;
    EVP_PKEY *key = X509_get0_pubkey(certificate);
    ASN1_OBJECT *oid = OBJ_txt2obj(endorsements_oid, 1);
    int at = oid != NULL ? X509_get_ext_by_OBJ(certificate, oid, -1) : -1;
    ASN1_OBJECT_free(oid);
    if (at < 0 || key == NULL || !EVP_PKEY_is_a(key, "ED25519") ||
        EVP_PKEY_get_raw_public_key(key, node_key, &size) != 1)
        return false;
    const ASN1_OCTET_STRING *data = X509_EXTENSION_get_data(X509_get_ext(certificate, at));
    const struct endorsement *list = (const struct endorsement *)ASN1_STRING_get0_data(data);
    for (size_t i = 0; i < (size_t)ASN1_STRING_length(data) / sizeof *list; i++) {
        protocol_digest(list[i].cluster_key, PROTOCOL_KEY_SIZE, digest);
        if (memcmp(digest, pin, sizeof digest) == 0)
            return protocol_verify(list[i].cluster_key, endorsement_purpose, (struct bytes){node_key, size},
                                   list[i].signature);
    }
    return false;
}

static int check_node(X509_STORE_CTX *store, void *arg)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    const struct protocol_identity *identity = SSL_get_app_data(ssl);
    (void)arg;
    if (!identity->has_pin || is_endorsed(X509_STORE_CTX_get0_cert(store), identity->pin))
        return 1;
    X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_UNTRUSTED);
    return 0;
}

static bool add_endorsements(X509 *certificate, const struct protocol_keypair *node,
                             const struct protocol_keypair *keys, uint32_t count)
{
    struct endorsement list[PROTOCOL_CLUSTER_KEYS_MAX];
    for (uint32_t i = 0; i < count; i++) {
        memcpy(list[i].cluster_key, keys[i].public_key, PROTOCOL_KEY_SIZE);
        if (!protocol_sign(&keys[i], endorsement_purpose, (struct bytes){node->public_key, PROTOCOL_KEY_SIZE},
                           list[i].signature))
            return false;
    }
    ASN1_OBJECT *oid = OBJ_txt2obj(endorsements_oid, 1);
    ASN1_OCTET_STRING *data = ASN1_OCTET_STRING_new();
    X509_EXTENSION *extension = NULL;
    if (oid != NULL && data != NULL && ASN1_OCTET_STRING_set(data, (uint8_t *)list, (int)(count * sizeof *list)) == 1)
        extension = X509_EXTENSION_create_by_OBJ(NULL, oid, 0, data);
    bool is_added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    ASN1_OCTET_STRING_free(data);
    ASN1_OBJECT_free(oid);
    return is_added;
}

static bool use_certificate(SSL_CTX *ssl, const struct protocol_keypair *node, const struct protocol_keypair *keys,
                            uint32_t count)
{
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, node->seed, PROTOCOL_KEY_SIZE);
    X509 *x = X509_new();
    bool is_used = key != NULL && x != NULL && X509_set_version(x, X509_VERSION_3) == 1 &&
                   ASN1_INTEGER_set(X509_get_serialNumber(x), 1) == 1 &&
                   X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN", MBSTRING_ASC,
                                              (const uint8_t *)"chronos node", -1, -1, 0) == 1 &&
                   X509_set_issuer_name(x, X509_get_subject_name(x)) == 1 &&
                   ASN1_TIME_set_string(X509_getm_notBefore(x), "700101000000Z") == 1 &&
                   ASN1_TIME_set_string(X509_getm_notAfter(x), "99991231235959Z") == 1 &&
                   X509_set_pubkey(x, key) == 1 && add_endorsements(x, node, keys, count) &&
                   X509_sign(x, key, NULL) > 0 && SSL_CTX_use_certificate(ssl, x) == 1 &&
                   SSL_CTX_use_PrivateKey(ssl, key) == 1;
    X509_free(x);
    EVP_PKEY_free(key);
    return is_used;
}

static bool use_ticket_keys(SSL_CTX *ssl, const struct protocol_keypair *key)
{
    uint8_t derived[3][PROTOCOL_DIGEST_SIZE], label[] = "chronos ticket key 0";
    bool is_used = true;
    for (size_t i = 0; i < 3 && is_used; i++, label[sizeof label - 2]++)
        is_used = HMAC(EVP_sha256(), key->seed, PROTOCOL_KEY_SIZE, label, sizeof label, derived[i], NULL) != NULL;
    is_used = is_used && SSL_CTX_set_tlsext_ticket_keys(ssl, derived, TICKET_KEYS_SIZE) == 1;
    explicit_bzero(derived, sizeof derived);
    return is_used;
}

/* OpenSSL calls it after it has checked the ticket, and before the key exchange and the signature. */
static int check_hello(SSL *ssl, int *ret_alert, void *arg)
{
    const struct protocol_identity *identity = SSL_get_app_data(ssl);
    (void)arg;
    if (!identity->must_resume || SSL_session_reused(ssl) == 1)
        return SSL_TLSEXT_ERR_NOACK;
    *ret_alert = SSL_AD_HANDSHAKE_FAILURE;
    return SSL_TLSEXT_ERR_ALERT_FATAL;
}

static struct protocol_context *context_new(const SSL_METHOD *method)
{
    struct protocol_context *context = calloc(1, sizeof *context);
    SSL_CTX *ssl = context != NULL ? SSL_CTX_new(method) : NULL;
    if (ssl == NULL || SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set1_sigalgs_list(ssl, "ed25519") != 1 || SSL_CTX_set1_groups_list(ssl, "X25519") != 1 ||
        SSL_CTX_set_ciphersuites(ssl, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256") != 1) {
        SSL_CTX_free(ssl);
        free(context);
        return NULL;
    }
    (void)SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN); /* all return the old value */
    (void)SSL_CTX_set_options(ssl, SSL_OP_CLEANSE_PLAINTEXT);
    (void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_timeout(ssl, TICKET_SECONDS);
    context->ssl = ssl;
    return context;
}

static enum status context_failed(struct protocol_context *context, struct error *err)
{
    const char *reason = ERR_reason_error_string(ERR_peek_last_error());
    ERR_clear_error();
    protocol_context_free(context);
    return error_set(err, STATUS_INTERNAL, "set up TLS 1.3 with Ed25519: %s", reason != NULL ? reason : "no memory");
}

enum status protocol_context_new_client(const struct protocol_keypair *key, const uint8_t *pin,
                                        struct protocol_context **ret, struct error *err)
{
    struct protocol_context *context = context_new(TLS_client_method());
    if (context == NULL)
        return context_failed(NULL, err);
    context->identity = (struct protocol_identity){.is_client = true, .has_pin = pin != NULL, .key = *key};
    if (pin != NULL)
        memcpy(context->identity.pin, pin, PROTOCOL_DIGEST_SIZE);
    SSL_CTX_set_verify(context->ssl, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(context->ssl, check_node, NULL);
    *ret = context;
    return STATUS_OK;
}

enum status protocol_context_new_sibling(const struct protocol_context *client, const struct protocol_keypair *key,
                                         struct protocol_context **ret, struct error *err)
{
    struct protocol_context *context = malloc(sizeof *context);
    if (context == NULL || SSL_CTX_up_ref(client->ssl) != 1) {
        free(context);
        return context_failed(NULL, err);
    }
    *context = *client;
    context->identity.key = *key;
    *ret = context;
    return STATUS_OK;
}

enum status protocol_context_new_server(const struct protocol_keypair *cluster_keys, uint32_t count,
                                        struct protocol_context **ret, struct error *err)
{
    struct protocol_keypair node;
    assert(count >= 1 && count <= PROTOCOL_CLUSTER_KEYS_MAX);
    enum status status = protocol_keypair_generate(&node, err);
    if (status != STATUS_OK)
        return status;
    struct protocol_context *context = context_new(TLS_server_method());
    bool is_made = context != NULL && use_certificate(context->ssl, &node, cluster_keys, count) &&
                   use_ticket_keys(context->ssl, &cluster_keys[0]) && SSL_CTX_set_num_tickets(context->ssl, 1) == 1 &&
                   SSL_CTX_set_tlsext_servername_callback(context->ssl, check_hello) == 1;
    protocol_keypair_erase(&node);
    if (!is_made)
        return context_failed(context, err);
    *ret = context;
    return STATUS_OK;
}

void protocol_context_free(struct protocol_context *context)
{
    if (context == NULL)
        return;
    SSL_CTX_free(context->ssl);
    protocol_keypair_erase(&context->identity.key);
    free(context);
}
