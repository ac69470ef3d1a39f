/* Ed25519 keys of agents, nodes and the cluster, as plain bytes. Any thread. */
#ifndef CHRONOS_EXEC_AGENT_PROTOCOL_KEYS_H
#define CHRONOS_EXEC_AGENT_PROTOCOL_KEYS_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { LINK_KEY_SIZE = 32, LINK_DIGEST_SIZE = 32, LINK_SIGNATURE_SIZE = 64 };

struct link_keypair {
    uint8_t seed[LINK_KEY_SIZE]; /* secret; store only this half */
    uint8_t public_key[LINK_KEY_SIZE];
};

must_use enum status link_keypair_generate(struct link_keypair *ret, struct error *err);
must_use enum status link_keypair_from_seed(const uint8_t seed[LINK_KEY_SIZE], struct link_keypair *ret,
                                            struct error *err);
void link_keypair_erase(struct link_keypair *key);

/* `purpose` is signed with the data, so that a signature is valid for one use only. Together at most 256 bytes. */
must_use bool link_sign(const struct link_keypair *key, const char *purpose, struct bytes data,
                        uint8_t ret[LINK_SIGNATURE_SIZE]);
must_use bool link_verify(const uint8_t public_key[LINK_KEY_SIZE], const char *purpose, struct bytes data,
                          const uint8_t signature[LINK_SIGNATURE_SIZE]);

/* SHA-256. The digest of the cluster's public key is the "pin". */
void link_digest(const void *data, size_t size, uint8_t ret[LINK_DIGEST_SIZE]);

#endif
