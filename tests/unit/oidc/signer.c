#include "signer.h"

#include <string.h>

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/rsa.h>

#include "lib/base/encoding.h"

struct signer signer_new(unsigned rsa_bits)
{
    struct signer signer = {.is_rsa = rsa_bits > 0};
    signer.key = rsa_bits > 0 ? EVP_RSA_gen(rsa_bits) : EVP_EC_gen("P-256");
    assert_non_null(signer.key);
    return signer;
}

void signer_free(struct signer *signer)
{
    EVP_PKEY_free(signer->key);
}

static void write_number(const struct signer *signer, const char *name, const char *parameter, int size,
                         struct buffer *out)
{
    uint8_t bytes[1024];
    BIGNUM *number = NULL;
    assert_int_equal(EVP_PKEY_get_bn_param(signer->key, parameter, &number), 1);
    size = size > 0 ? size : BN_num_bytes(number);
    assert_int_equal(BN_bn2binpad(number, bytes, size), size);
    buffer_appendf(out, ",\"%s\":\"", name);
    base64_append(BASE64_URL, out, bytes, (size_t)size);
    buffer_append_char(out, '"');
    BN_free(number);
}

void signer_write_key(const struct signer *signer, const char *more, struct buffer *out)
{
    buffer_appendf(out, "{\"kty\":\"%s\"%s", signer->is_rsa ? "RSA" : "EC\",\"crv\":\"P-256", more);
    if (signer->is_rsa) {
        write_number(signer, "n", OSSL_PKEY_PARAM_RSA_N, 0, out);
        write_number(signer, "e", OSSL_PKEY_PARAM_RSA_E, 0, out);
    } else {
        write_number(signer, "x", OSSL_PKEY_PARAM_EC_PUB_X, 32, out);
        write_number(signer, "y", OSSL_PKEY_PARAM_EC_PUB_Y, 32, out);
    }
    buffer_append_char(out, '}');
}

cJSON *signer_key_set(const struct signer *signer, const char *more)
{
    struct buffer text;
    buffer_init(&text, 65536);
    buffer_append_string(&text, "{\"keys\":[");
    signer_write_key(signer, more, &text);
    buffer_append_string(&text, "]}");
    cJSON *set = cJSON_Parse(text.data);
    assert_non_null(set);
    buffer_deinit(&text);
    return set;
}

/* OpenSSL writes the two numbers as DER; a JWT has them alone. */
static void write_signature(const struct signer *signer, const uint8_t *made, size_t size, struct buffer *out)
{
    uint8_t numbers[64];
    if (signer->is_rsa) {
        base64_append(BASE64_URL, out, made, size);
        return;
    }
    ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &made, (long)size);
    assert_non_null(signature);
    assert_int_equal(BN_bn2binpad(ECDSA_SIG_get0_r(signature), numbers, 32), 32);
    assert_int_equal(BN_bn2binpad(ECDSA_SIG_get0_s(signature), numbers + 32, 32), 32);
    base64_append(BASE64_URL, out, numbers, sizeof numbers);
    ECDSA_SIG_free(signature);
}

void signer_write_token(const struct signer *signer, const char *header, const char *claims, struct buffer *out)
{
    uint8_t made[1024];
    size_t size = sizeof made, begin = out->size;
    base64_append(BASE64_URL, out, header, strlen(header));
    buffer_append_char(out, '.');
    base64_append(BASE64_URL, out, claims, strlen(claims));
    assert_int_equal(out->failed, STATUS_OK);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    assert_int_equal(EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, signer->key), 1);
    assert_int_equal(EVP_DigestSign(context, made, &size, (const uint8_t *)out->data + begin, out->size - begin), 1);
    EVP_MD_CTX_free(context);
    buffer_append_char(out, '.');
    write_signature(signer, made, size, out);
}
