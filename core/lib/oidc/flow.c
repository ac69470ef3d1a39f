#include "lib/oidc/flow.h"

#include <assert.h>

#include <openssl/evp.h>

#include "lib/base/codec.h"
#include "lib/base/encoding.h"
#include "lib/base/id.h"

enum {
    NONCE_SIZE = 12,
    TAG_SIZE = 16,
    PLAIN_SIZE = 8 + FLOW_SECRET_SIZE,
    SEALED_SIZE = NONCE_SIZE + PLAIN_SIZE + TAG_SIZE
};

struct flow flow_new(int64_t end_ms)
{
    struct flow flow = {.end_ms = end_ms};
    random_bytes_secure(flow.secret, sizeof flow.secret);
    return flow;
}

/* --- texts --- */

static void write_text(const void *data, size_t size, char *out, size_t out_size)
{
    struct buffer text;
    buffer_init(&text, 256);
    base64_append(BASE64_URL, &text, data, size);
    assert(text.failed == STATUS_OK && text.size + 1 == out_size);
    memcpy(out, text.data, out_size);
    buffer_deinit(&text);
}

static bool write_digest(const char *label, const void *data, size_t size, char out[FLOW_TEXT_SIZE])
{
    uint8_t digest[EVP_MAX_MD_SIZE];
    struct buffer text;
    buffer_init(&text, 256);
    buffer_append_string(&text, label);
    buffer_append(&text, data, size);
    bool is_made = text.failed == STATUS_OK && EVP_Digest(text.data, text.size, digest, NULL, EVP_sha256(), NULL) == 1;
    buffer_deinit(&text);
    if (is_made)
        write_text(digest, 32, out, FLOW_TEXT_SIZE);
    return is_made;
}

bool flow_write(const struct flow *flow, struct flow_texts *ret)
{
    write_text(flow->secret, sizeof flow->secret, ret->verifier, sizeof ret->verifier);
    return write_digest("", ret->verifier, sizeof ret->verifier - 1, ret->challenge) &&
           write_digest("state ", flow->secret, sizeof flow->secret, ret->state) &&
           write_digest("nonce ", flow->secret, sizeof flow->secret, ret->nonce);
}

/* --- the cookie --- */

bool flow_seal(const struct flow *flow, const uint8_t key[FLOW_KEY_SIZE], char out[FLOW_COOKIE_SIZE])
{
    uint8_t plain[PLAIN_SIZE], sealed[SEALED_SIZE];
    int size = 0, rest = 0;
    store_le64(plain, (uint64_t)flow->end_ms);
    memcpy(plain + 8, flow->secret, sizeof flow->secret);
    random_bytes_secure(sealed, NONCE_SIZE);
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    bool is_made = context != NULL && EVP_EncryptInit_ex(context, EVP_aes_256_gcm(), NULL, key, sealed) == 1 &&
                   EVP_EncryptUpdate(context, sealed + NONCE_SIZE, &size, plain, sizeof plain) == 1 &&
                   size == PLAIN_SIZE && EVP_EncryptFinal_ex(context, sealed + NONCE_SIZE + PLAIN_SIZE, &rest) == 1 &&
                   rest == 0 &&
                   EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, TAG_SIZE, sealed + NONCE_SIZE + PLAIN_SIZE) == 1;
    EVP_CIPHER_CTX_free(context);
    if (is_made)
        write_text(sealed, sizeof sealed, out, FLOW_COOKIE_SIZE);
    return is_made;
}

static bool decrypt(uint8_t *sealed, const uint8_t key[FLOW_KEY_SIZE], uint8_t plain[PLAIN_SIZE])
{
    int size = 0, rest = 0;
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    bool is_good =
        context != NULL && EVP_DecryptInit_ex(context, EVP_aes_256_gcm(), NULL, key, sealed) == 1 &&
        EVP_DecryptUpdate(context, plain, &size, sealed + NONCE_SIZE, PLAIN_SIZE) == 1 &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, TAG_SIZE, sealed + NONCE_SIZE + PLAIN_SIZE) == 1 &&
        EVP_DecryptFinal_ex(context, plain + size, &rest) == 1;
    EVP_CIPHER_CTX_free(context);
    return is_good;
}

bool flow_open(struct bytes cookie, const uint8_t key[FLOW_KEY_SIZE], struct flow *ret)
{
    uint8_t plain[PLAIN_SIZE + TAG_SIZE];
    struct buffer sealed;
    buffer_init(&sealed, SEALED_SIZE + 1);
    bool is_good = cookie.size == FLOW_COOKIE_SIZE - 1 && base64_read(BASE64_URL, cookie, &sealed) &&
                   sealed.size == SEALED_SIZE && decrypt((uint8_t *)sealed.data, key, plain);
    buffer_deinit(&sealed);
    if (is_good) {
        ret->end_ms = (int64_t)load_le64(plain);
        memcpy(ret->secret, plain + 8, sizeof ret->secret);
    }
    return is_good;
}
