#include "lib/oidc/keys.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include "lib/base/encoding.h"
#include "lib/base/json_get.h"

enum { RSA_BITS_MIN = 2048, RSA_BITS_MAX = 8192, P256_SIZE = 32, NUMBER_MAX = RSA_BITS_MAX / 8 + 1 };

static bool read_number(const cJSON *key, const char *name, struct buffer *out)
{
    const char *text = json_get_string(key, name);
    buffer_init(out, NUMBER_MAX);
    return text != NULL && base64_read(BASE64_URL, (struct bytes){text, strlen(text)}, out) && out->size > 0;
}

static EVP_PKEY *make_key(const char *type, OSSL_PARAM *params)
{
    EVP_PKEY *made = NULL;
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    if (params == NULL || context == NULL || EVP_PKEY_fromdata_init(context) != 1 ||
        EVP_PKEY_fromdata(context, &made, EVP_PKEY_PUBLIC_KEY, params) != 1)
        made = NULL;
    EVP_PKEY_CTX_free(context);
    return made;
}

static EVP_PKEY *make_rsa(const cJSON *key)
{
    struct buffer modulus, exponent;
    EVP_PKEY *made = NULL;
    bool is_read = read_number(key, "n", &modulus);
    is_read = read_number(key, "e", &exponent) && is_read;
    BIGNUM *n = is_read ? BN_bin2bn((const uint8_t *)modulus.data, (int)modulus.size, NULL) : NULL;
    BIGNUM *e = is_read ? BN_bin2bn((const uint8_t *)exponent.data, (int)exponent.size, NULL) : NULL;
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    bool is_sound = n != NULL && e != NULL && BN_num_bits(n) >= RSA_BITS_MIN && BN_num_bits(n) <= RSA_BITS_MAX &&
                    BN_num_bits(e) <= 64 && BN_is_odd(e) && !BN_is_one(e);
    if (is_sound && build != NULL && OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_N, n) == 1 &&
        OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_E, e) == 1) {
        OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(build);
        made = make_key("RSA", params);
        OSSL_PARAM_free(params);
    }
    OSSL_PARAM_BLD_free(build);
    BN_free(n);
    BN_free(e);
    buffer_deinit(&modulus);
    buffer_deinit(&exponent);
    return made;
}

static EVP_PKEY *make_p256(const cJSON *key)
{
    char group[] = "prime256v1";
    uint8_t point[1 + 2 * P256_SIZE] = {POINT_CONVERSION_UNCOMPRESSED};
    struct buffer x, y;
    const char *curve = json_get_string(key, "crv");
    bool is_read = read_number(key, "x", &x);
    is_read = read_number(key, "y", &y) && is_read;
    is_read = is_read && x.size == P256_SIZE && y.size == P256_SIZE && curve != NULL && strcmp(curve, "P-256") == 0;
    if (is_read) {
        memcpy(point + 1, x.data, P256_SIZE);
        memcpy(point + 1 + P256_SIZE, y.data, P256_SIZE);
    }
    buffer_deinit(&x);
    buffer_deinit(&y);
    OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, group, 0),
                           OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point),
                           OSSL_PARAM_construct_end()};
    return is_read ? make_key("EC", params) : NULL;
}

/* ES256 has the two numbers without the DER that OpenSSL expects. Free the result with OPENSSL_free. */
static uint8_t *ecdsa_der(struct bytes signature, int *ret_size)
{
    const uint8_t *at = signature.data;
    uint8_t *der = NULL;
    if (signature.size != 2 * P256_SIZE)
        return NULL;
    ECDSA_SIG *numbers = ECDSA_SIG_new();
    BIGNUM *r = BN_bin2bn(at, P256_SIZE, NULL), *s = BN_bin2bn(at + P256_SIZE, P256_SIZE, NULL);
    if (numbers != NULL && r != NULL && s != NULL && ECDSA_SIG_set0(numbers, r, s) == 1) {
        r = s = NULL; /* `numbers` owns them */
        *ret_size = i2d_ECDSA_SIG(numbers, &der);
    }
    BN_free(r);
    BN_free(s);
    ECDSA_SIG_free(numbers);
    return der;
}

static bool has_signed(EVP_PKEY *key, struct bytes text, const uint8_t *signature, size_t size)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_good = context != NULL && EVP_DigestVerifyInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
                   EVP_DigestVerify(context, signature, size, text.data, text.size) == 1;
    EVP_MD_CTX_free(context);
    return is_good;
}

/* A member that is missing allows every value. */
static bool allows(const cJSON *key, const char *name, const char *value)
{
    const char *text = json_get_string(key, name);
    return text == NULL || value == NULL || strcmp(text, value) == 0;
}

bool keys_verify(const cJSON *set, const char *algorithm, const char *kid, struct bytes text, struct bytes signature)
{
    const cJSON *keys = json_get(set, "keys"), *key;
    const bool is_rsa = strcmp(algorithm, "RS256") == 0;
    bool is_verified = false;
    int count = 0, der_size = 0;
    if (!cJSON_IsArray(keys) || (!is_rsa && strcmp(algorithm, "ES256") != 0))
        return false;
    uint8_t *der = is_rsa ? NULL : ecdsa_der(signature, &der_size);
    if (!is_rsa && (der == NULL || der_size <= 0))
        return false;
    cJSON_ArrayForEach(key, keys) {
        const char *type = json_get_string(key, "kty");
        if (is_verified || count++ == PROVIDER_KEYS_MAX)
            break;
        if (type == NULL || strcmp(type, is_rsa ? "RSA" : "EC") != 0 || !allows(key, "use", "sig") ||
            !allows(key, "alg", algorithm) || !allows(key, "kid", kid))
            continue;
        EVP_PKEY *made = is_rsa ? make_rsa(key) : make_p256(key);
        is_verified = made != NULL && (is_rsa ? has_signed(made, text, signature.data, signature.size)
                                              : has_signed(made, text, der, (size_t)der_size));
        EVP_PKEY_free(made);
    }
    OPENSSL_free(der);
    return is_verified;
}
