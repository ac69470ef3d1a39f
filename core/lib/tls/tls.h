/* TLS without I/O: the caller moves the bytes to and from OpenSSL's memory BIOs. Loop thread. */
#ifndef CHRONOS_LIB_TLS_TLS_H
#define CHRONOS_LIB_TLS_TLS_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum tls_use {
    /* cluster.raft.tls, TLS 1.3: both sides must have a certificate that an authority in `ca_file` has signed.
     * tls_session_names tells whose certificate it is. */
    TLS_NODE_LINKS,
    /* server.http.tls, TLS 1.2 or newer, only for the server. If `ca_file` (client_ca_file) is not NULL, clients must
     * have a certificate that it has signed. */
    TLS_HTTP,
};

struct tls_files {
    const char *cert_file, *key_file, *ca_file; /* PEM */
    const char *crl_file;                       /* PEM, one or more revocation lists; NULL: none */
    enum tls_use use;
};

/* Key and certificates for new sessions. Sessions stay valid after their context is freed. */
struct tls_context;
/* Reads the files. INVALID names key, file and cause. Blocks. Any thread. */
must_use enum status tls_context_new(const struct tls_files *files, struct tls_context **ret, struct error *err);
void tls_context_free(struct tls_context *context); /* accepts NULL */
/* Frees what OpenSSL keeps for the calling thread. For threads of the pool, which end after OpenSSL's cleanup. */
void tls_thread_deinit(void);
/* Expiry of this node's certificate, Unix time; 0: it cannot be read. */
int64_t tls_context_expires_s(const struct tls_context *context);
int64_t tls_context_begins_s(const struct tls_context *context); /* likewise for its start; accepts NULL */

struct certificate_life {
    int64_t begins_s, expires_s; /* Unix time; expires_s INT64_MAX: there is no certificate */
};
/* Of the CAs above this node's certificate for links, the one that expires first. Accepts NULL. */
struct certificate_life tls_context_ca_life(const struct tls_context *context);

/* The earliest next update of the revocation lists, Unix time; INT64_MAX: none. An expired list stays in use. */
int64_t tls_context_crl_expires_s(const struct tls_context *context);

struct tls_session;
must_use enum status tls_session_new(struct tls_context *context, bool is_client, struct tls_session **ret,
                                     struct error *err);
void tls_session_free(struct tls_session *session); /* accepts NULL */

/* Passes received bytes to TLS; a client starts with none. Appends decrypted data to `plain`, and to `wire` what
 * must be sent, alerts included, also after an error. *ret_ended: the peer has closed the session. At most 64 KiB
 * per call. */
must_use enum status tls_session_receive(struct tls_session *session, struct bytes received, struct buffer *plain,
                                         struct buffer *wire, bool *ret_ended, struct error *err);
bool tls_session_is_ready(const struct tls_session *session); /* the handshake is finished */
/* Encrypts `plain`; only after the handshake. */
must_use enum status tls_session_send(struct tls_session *session, struct bytes plain, struct buffer *wire,
                                      struct error *err);
/* Appends the notice that this side sends nothing more. Only tls_session_free may follow. */
void tls_session_end(struct tls_session *session, struct buffer *wire);
/* Whether the revocation lists of `context` have the peer's certificate or one of its signers. `context` may be
 * newer than the session's. */
bool tls_session_is_revoked(const struct tls_session *session, const struct tls_context *context);
/* Whether the peer's certificate is valid for this DNS name or IP address (RFC 6125, without partial wildcards). */
bool tls_session_names(const struct tls_session *session, const char *host);

/* --- pinned keys: node links without a CA --- */

enum { TLS_KEY_SIZE = 32 }; /* of an Ed25519 seed, and of its public key */
/* The handshake accepts every key, so the caller must check tls_session_peer_key. Nothing expires. Any thread. */
must_use enum status tls_context_new_pinned(const uint8_t seed[TLS_KEY_SIZE], struct tls_context **ret,
                                            struct error *err);
bool tls_context_is_pinned(const struct tls_context *context); /* accepts NULL */
/* False: `session` is NULL, its handshake is unfinished, or the peer has another type of key. */
must_use bool tls_session_peer_key(const struct tls_session *session, uint8_t out[TLS_KEY_SIZE]);

#endif
