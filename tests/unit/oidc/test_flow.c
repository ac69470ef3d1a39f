/* The cookie of a sign-in, and what is derived from it. */
#include "signer.h"

#include <string.h>

#include "lib/oidc/flow.h"

static const uint8_t key[FLOW_KEY_SIZE] = {1, 2, 3}, other_key[FLOW_KEY_SIZE] = {1, 2, 4};

static struct bytes text_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static void test_cookie(void **state)
{
    const struct flow flow = flow_new(INT64_C(1800000000000));
    struct flow back = {.end_ms = 0};
    char cookie[FLOW_COOKIE_SIZE], again[FLOW_COOKIE_SIZE];
    (void)state;
    assert_true(flow_seal(&flow, key, cookie));
    assert_true(flow_seal(&flow, key, again));
    assert_string_not_equal(cookie, again);
    assert_int_equal(strlen(cookie), FLOW_COOKIE_SIZE - 1);
    assert_false(flow_open(text_of(cookie), other_key, &back));
    assert_true(flow_open(text_of(cookie), key, &back));
    assert_int_equal(back.end_ms, flow.end_ms);
    assert_memory_equal(back.secret, flow.secret, sizeof flow.secret);
    for (size_t i = 0; i < sizeof cookie - 1; i++) { /* no letter may change */
        char changed[FLOW_COOKIE_SIZE];
        memcpy(changed, cookie, sizeof changed);
        changed[i] = changed[i] == 'A' ? 'E' : 'A';
        assert_false(flow_open(text_of(changed), key, &back));
    }
    assert_false(flow_open(text_of(""), key, &back));
    assert_false(flow_open((struct bytes){cookie, sizeof cookie - 2}, key, &back));
}

/* The challenge of RFC 7636, appendix B, for its verifier. */
static void test_texts(void **state)
{
    static const uint8_t secret[FLOW_SECRET_SIZE] = {116, 24,  223, 180, 151, 153, 224, 37,  79,  250, 96,
                                                     125, 216, 173, 187, 186, 22,  212, 37,  77,  105, 214,
                                                     191, 240, 91,  88,  5,   88,  83,  132, 141, 121};
    struct flow flow = {.end_ms = 1};
    struct flow_texts texts;
    (void)state;
    memcpy(flow.secret, secret, sizeof secret);
    assert_true(flow_write(&flow, &texts));
    assert_string_equal(texts.verifier, "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk");
    assert_string_equal(texts.challenge, "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
    assert_string_not_equal(texts.state, texts.nonce);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_cookie), cmocka_unit_test(test_texts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
