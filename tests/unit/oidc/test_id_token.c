/* ID tokens: those of the provider are accepted, and no other. */
#include "signer.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/id.h"
#include "lib/oidc/id_token.h"
#include "lib/oidc/keys.h"

#define NOW 1800000000
#define GOOD                                                                                                           \
    "\"iss\":\"https://id.example.org\",\"aud\":\"chronos\",\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1799999990,"         \
    "\"exp\":1800000300"

static struct signer p256, rsa;

static int setup(void **state)
{
    (void)state;
    p256 = signer_new(0);
    rsa = signer_new(2048);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    signer_free(&p256);
    signer_free(&rsa);
    return 0;
}

static enum status read_text(struct bytes token, const cJSON *keys, struct error *err)
{
    const struct id_token_expected expected = {
        .issuer = "https://id.example.org", .client_id = "chronos", .nonce = "n", .now_s = NOW};
    cJSON *claims = NULL;
    enum status status = id_token_read(token, keys, &expected, &claims, err);
    assert_int_equal(claims != NULL, status == STATUS_OK);
    cJSON_Delete(claims);
    return status;
}

/* A token with these claims and the key set of the signer. */
static enum status read_signed(const struct signer *signer, const char *header, const char *claims, const char *more,
                               struct error *err)
{
    struct buffer token;
    cJSON *keys = signer_key_set(signer, more);
    buffer_init(&token, 1 << 20);
    signer_write_token(signer, header, claims, &token);
    enum status status = read_text(buffer_bytes(&token), keys, err);
    buffer_deinit(&token);
    cJSON_Delete(keys);
    return status;
}

static void test_signatures(void **state)
{
    const struct {
        const struct signer *signer;
        const char *header, *key;
        bool is_good;
    } rows[] = {
        {&p256, "{\"alg\":\"ES256\"}", "", true},
        {&rsa, "{\"alg\":\"RS256\"}", "", true},
        {&rsa, "{\"alg\":\"RS256\",\"kid\":\"a\"}", ",\"kid\":\"a\",\"use\":\"sig\",\"alg\":\"RS256\"", true},
        {&rsa, "{\"alg\":\"RS256\",\"kid\":\"a\"}", "", true},
        {&rsa, "{\"alg\":\"RS256\"}", ",\"kid\":\"a\"", true},
        {&rsa, "{\"alg\":\"RS256\",\"kid\":\"a\"}", ",\"kid\":\"b\"", false},
        {&rsa, "{\"alg\":\"RS256\"}", ",\"use\":\"enc\"", false},
        {&rsa, "{\"alg\":\"RS256\"}", ",\"alg\":\"PS256\"", false},
        {&rsa, "{\"alg\":\"ES256\"}", "", false},
        {&p256, "{\"alg\":\"RS256\"}", "", false},
        {&p256, "{\"alg\":\"none\"}", "", false},
        {&rsa, "{\"alg\":\"HS256\"}", "", false},
        {&rsa, "{}", "", false},
        {&rsa, "[]", "", false},
        {&rsa, "{\"alg\":\"RS256\",\"crit\":[\"x\"]}", "", false},
    };
    struct error err;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if ((read_signed(rows[i].signer, rows[i].header, "{" GOOD "}", rows[i].key, &err) == STATUS_OK) !=
            rows[i].is_good)
            fail_msg("%s with a key%s", rows[i].header, rows[i].key);
}

static void test_claims(void **state)
{
    static const struct {
        const char *claims, *says; /* "": it is good */
    } rows[] = {
        {GOOD, ""},
        {GOOD ",\"azp\":\"chronos\"", ""},
        {"\"iss\":\"https://id.example.org/\",\"aud\":\"chronos\",\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1,\"exp\":1900000000",
         "another issuer"},
        {"\"iss\":\"https://id.example.org\",\"aud\":\"other\",\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1,\"exp\":1900000000",
         "another client"},
        {"\"iss\":\"https://id.example.org\",\"aud\":[\"chronos\"],\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1,\"exp\":1900000000",
         ""},
        {"\"iss\":\"https://id.example.org\",\"aud\":[\"a\",\"chronos\"],\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1,\"exp\":1900000000",
         "another client"},
        {"\"iss\":\"https://id.example.org\",\"aud\":[\"a\",\"chronos\"],\"azp\":\"chronos\",\"sub\":\"7\",\"nonce\":\"n\",\"iat\":"
         "1,\"exp\":1900000000",
         ""},
        {GOOD ",\"azp\":\"a\"", "another client"},
        {"\"iss\":\"https://id.example.org\",\"aud\":\"chronos\",\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1,\"exp\":1799999941",
         ""},
        {"\"iss\":\"https://id.example.org\",\"aud\":\"chronos\",\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1,\"exp\":1799999940",
         "has expired"},
        {"\"iss\":\"https://id.example.org\",\"aud\":\"chronos\",\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1",
         "has expired"},
        {"\"iss\":\"https://id.example.org\",\"aud\":\"chronos\",\"sub\":\"7\",\"nonce\":\"n\",\"iat\":1800000061,\"exp\":1900000000",
         "not valid yet"},
        {GOOD ",\"nbf\":1800000061", "not valid yet"},
        {"\"iss\":\"https://id.example.org\",\"aud\":\"chronos\",\"sub\":\"7\",\"nonce\":\"m\",\"iat\":1,\"exp\":1900000000",
         "another sign-in"},
        {"\"iss\":\"https://id.example.org\",\"aud\":\"chronos\",\"sub\":\"7\",\"iat\":1,\"exp\":1900000000",
         "another sign-in"},
        {"\"iss\":\"https://id.example.org\",\"aud\":\"chronos\",\"nonce\":\"n\",\"iat\":1,\"exp\":1900000000",
         "names nobody"},
    };
    char claims[1024];
    struct error err = {.message = ""};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)snprintf(claims, sizeof claims, "{%s}", rows[i].claims);
        enum status status = read_signed(&p256, "{\"alg\":\"ES256\"}", claims, "", &err);
        if ((status == STATUS_OK) != (rows[i].says[0] == '\0') ||
            (status != STATUS_OK && strstr(err.message, rows[i].says) == NULL))
            fail_msg("%s: %d %s", rows[i].claims, status, err.message);
    }
}

static void test_weak_keys(void **state)
{
    struct signer weak = signer_new(1024);
    struct error err;
    (void)state;
    assert_int_not_equal(read_signed(&weak, "{\"alg\":\"RS256\"}", "{" GOOD "}", "", &err), STATUS_OK);
    signer_free(&weak);
}

/* ID_TOKEN_MAX and PROVIDER_KEYS_MAX: at the limit, and one beyond. */
static void test_limits(void **state)
{
    struct buffer token, set;
    struct error err;
    (void)state;
    buffer_init(&token, 1 << 20);
    for (size_t i = 0; i <= ID_TOKEN_MAX; i++)
        buffer_append_char(&token, 'a');
    assert_int_equal(read_text(buffer_bytes(&token), NULL, &err), STATUS_UNAUTHENTICATED);
    buffer_clear(&token);
    signer_write_token(&p256, "{\"alg\":\"ES256\"}", "{" GOOD "}", &token);
    for (int before = PROVIDER_KEYS_MAX - 1; before <= PROVIDER_KEYS_MAX; before++) {
        buffer_init(&set, 1 << 20);
        buffer_append_string(&set, "{\"keys\":[");
        for (int i = 0; i < before; i++)
            buffer_append_string(&set, "{},");
        signer_write_key(&p256, "", &set);
        buffer_append_string(&set, "]}");
        cJSON *keys = cJSON_Parse(set.data);
        assert_int_equal(read_text(buffer_bytes(&token), keys, &err) == STATUS_OK, before < PROVIDER_KEYS_MAX);
        cJSON_Delete(keys);
        buffer_deinit(&set);
    }
    buffer_deinit(&token);
}

/* Whatever is changed in a token, it is refused; a random part of it, too. The seed is printed on failure. */
static void test_no_changed_token(void **state)
{
    struct random random;
    struct buffer token;
    struct error err;
    const uint64_t seed = 20261223;
    cJSON *keys[] = {signer_key_set(&p256, ""), signer_key_set(&rsa, "")};
    (void)state;
    random_seed(&random, seed);
    buffer_init(&token, 1 << 20);
    for (int i = 0; i < 1000; i++) {
        const bool is_rsa = random_below(&random, 2) == 1;
        buffer_clear(&token);
        signer_write_token(is_rsa ? &rsa : &p256, is_rsa ? "{\"alg\":\"RS256\"}" : "{\"alg\":\"ES256\"}", "{" GOOD "}",
                           &token);
        assert_int_equal(read_text(buffer_bytes(&token), keys[is_rsa], &err), STATUS_OK);
        size_t at = random_below(&random, token.size), size = token.size;
        char before = token.data[at];
        if (random_below(&random, 4) == 0)
            size = at; /* cut */
        else
            token.data[at] = (char)random_below(&random, 256);
        if (size < token.size || token.data[at] != before)
            if (read_text((struct bytes){token.data, size}, keys[is_rsa], &err) == STATUS_OK)
                fail_msg("seed %llu, round %d: byte %zu of %s", (unsigned long long)seed, i, at, token.data);
    }
    buffer_deinit(&token);
    cJSON_Delete(keys[0]);
    cJSON_Delete(keys[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_signatures), cmocka_unit_test(test_claims),           cmocka_unit_test(test_weak_keys),
        cmocka_unit_test(test_limits),     cmocka_unit_test(test_no_changed_token),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
