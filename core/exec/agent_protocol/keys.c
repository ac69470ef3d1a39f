#include "exec/agent_protocol/keys.h"

#include <assert.h>
#include <stdlib.h>

#include <openssl/err.h>
#include <openssl/evp.h>

#include "lib/base/id.h"

enum { SIGNED_MAX = 256 };

enum status protocol_keypair_from_seed(const uint8_t seed[PROTOCOL_KEY_SIZE], struct protocol_keypair *ret,
                                       struct error *err)
{
    size_t size = PROTOCOL_KEY_SIZE;
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, PROTOCOL_KEY_SIZE);
    bool is_made = key != NULL && EVP_PKEY_get_raw_public_key(key, ret->public_key, &size) == 1;
    EVP_PKEY_free(key);
    if (!is_made)
        return error_set(err, STATUS_INTERNAL, "OpenSSL cannot make an Ed25519 key");
    memmove(ret->seed, seed, PROTOCOL_KEY_SIZE);
    return STATUS_OK;
}

enum status protocol_keypair_generate(struct protocol_keypair *ret, struct error *err)
{
    uint8_t seed[PROTOCOL_KEY_SIZE];
    random_bytes_secure(seed, sizeof seed);
    enum status status = protocol_keypair_from_seed(seed, ret, err);
    explicit_bzero(seed, sizeof seed);
    return status;
}

void protocol_keypair_erase(struct protocol_keypair *key)
{
    explicit_bzero(key, sizeof *key);
}

static size_t signed_text(const char *purpose, struct bytes data, uint8_t out[SIGNED_MAX])
{
    size_t size = strlen(purpose) + 1;
    assert(size + data.size <= SIGNED_MAX);
    memcpy(out, purpose, size);
    memcpy(out + size, data.data, data.size);
    return size + data.size;
}

bool protocol_sign(const struct protocol_keypair *key, const char *purpose, struct bytes data,
                   uint8_t ret[PROTOCOL_SIGNATURE_SIZE])
{
    uint8_t text[SIGNED_MAX];
    size_t size = signed_text(purpose, data, text), signature_size = PROTOCOL_SIGNATURE_SIZE;
    EVP_PKEY *signer = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, key->seed, PROTOCOL_KEY_SIZE);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_signed = signer != NULL && context != NULL && EVP_DigestSignInit(context, NULL, NULL, NULL, signer) == 1 &&
                     EVP_DigestSign(context, ret, &signature_size, text, size) == 1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(signer);
    return is_signed;
}

bool protocol_verify(const uint8_t public_key[PROTOCOL_KEY_SIZE], const char *purpose, struct bytes data,
                     const uint8_t signature[PROTOCOL_SIGNATURE_SIZE])
{
    uint8_t text[SIGNED_MAX];
    size_t size = signed_text(purpose, data, text);
    EVP_PKEY *signer = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, public_key, PROTOCOL_KEY_SIZE);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_valid = signer != NULL && context != NULL && EVP_DigestVerifyInit(context, NULL, NULL, NULL, signer) == 1 &&
                    EVP_DigestVerify(context, signature, PROTOCOL_SIGNATURE_SIZE, text, size) == 1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(signer);
    ERR_clear_error();
    return is_valid;
}

void protocol_digest(const void *data, size_t size, uint8_t ret[PROTOCOL_DIGEST_SIZE])
{
    if (EVP_Digest(data, size, ret, NULL, EVP_sha256(), NULL) != 1)
        abort(); /* a wrong digest could match a token or a pin */
}
