/* Ed25519 keys of agents, nodes and the cluster, as plain bytes. Any thread. */
#ifndef CHRONOS_EXEC_AGENT_PROTOCOL_KEYS_H
#define CHRONOS_EXEC_AGENT_PROTOCOL_KEYS_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { PROTOCOL_KEY_SIZE = 32, PROTOCOL_DIGEST_SIZE = 32, PROTOCOL_SIGNATURE_SIZE = 64 };

struct protocol_keypair {
    uint8_t seed[PROTOCOL_KEY_SIZE]; /* secret; store only this half */
    uint8_t public_key[PROTOCOL_KEY_SIZE];
};

must_use enum status protocol_keypair_generate(struct protocol_keypair *ret, struct error *err);
must_use enum status protocol_keypair_from_seed(const uint8_t seed[PROTOCOL_KEY_SIZE], struct protocol_keypair *ret,
                                                struct error *err);
void protocol_keypair_erase(struct protocol_keypair *key);

/* `purpose` is signed with the data, so that a signature is valid for one use only. Together at most 256 bytes. */
must_use bool protocol_sign(const struct protocol_keypair *key, const char *purpose, struct bytes data,
                            uint8_t ret[PROTOCOL_SIGNATURE_SIZE]);
must_use bool protocol_verify(const uint8_t public_key[PROTOCOL_KEY_SIZE], const char *purpose, struct bytes data,
                              const uint8_t signature[PROTOCOL_SIGNATURE_SIZE]);

/* SHA-256. The digest of the cluster's public key is the "pin". */
void protocol_digest(const void *data, size_t size, uint8_t ret[PROTOCOL_DIGEST_SIZE]);

#endif
