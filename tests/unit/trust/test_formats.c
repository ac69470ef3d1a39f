/* Seeded properties of node tokens, notices and the merge of keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "lib/base/cleanup.h"
#include "node/trust/notice.h"
#include "node/trust/token.h"

enum { SEEDS = 200 };

static void fill(struct random *random, uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)random_next(random);
}

static void a_token_survives_and_a_changed_one_is_refused(void **state)
{
    (void)state;
    for (uint32_t seed = 1; seed <= SEEDS; seed++) {
        struct random random;
        struct node_token token = {.roster_version = seed, .contact_count = 1 + seed % NODE_TOKEN_CONTACTS_MAX}, read;
        random_seed(&random, seed);
        fill(&random, token.secret, sizeof token.secret);
        for (uint32_t i = 0; i < token.contact_count; i++) {
            fill(&random, token.contacts[i].key, TLS_KEY_SIZE);
            (void)snprintf(token.contacts[i].address, sizeof token.contacts[i].address, "node.example.org:%u", seed);
        }

        char text[NODE_TOKEN_TEXT_SIZE];
        struct error err;
        assert_int_equal(node_token_format(&token, text, &err), STATUS_OK);
        assert_int_equal(node_token_parse(text, &read, &err), STATUS_OK);
        assert_memory_equal(&read, &token, sizeof token);

        char *at = text + random_below(&random, strlen(text));
        *at = *at == 'A' ? 'B' : 'A';
        assert_int_equal(node_token_parse(text, &read, &err), STATUS_INVALID);
        *at = '\0';
        assert_int_equal(node_token_parse(text, &read, &err), STATUS_INVALID);
    }
}

static struct shared_keys some_keys(struct random *random)
{
    struct shared_keys keys = {.version = (int64_t)random_below(random, 3)};
    keys.list.count = 1 + (uint32_t)random_below(random, SECRET_KEYS_MAX / 2);
    for (uint32_t i = 0; i < keys.list.count; i++)
        fill(random, keys.list.keys[i], SECRET_KEY_SIZE);
    return keys;
}

static void a_notice_survives_and_a_cut_one_is_refused(void **state)
{
    (void)state;
    for (uint32_t seed = 1; seed <= SEEDS; seed++) {
        struct random random;
        random_seed(&random, seed);
        struct notice notice = {.keys = some_keys(&random), .sign_in = {"{}", 2}}, read;
        notice.roster.pin_count = notice.roster.token_count = seed % (ROSTER_PINS_MAX + 1);
        for (uint32_t i = 0; i < notice.roster.pin_count; i++) {
            memset(notice.roster.pins[i].name, 'n', NODE_NAME_MAX);
            fill(&random, notice.roster.pins[i].key, TLS_KEY_SIZE);
            fill(&random, notice.roster.tokens[i].digest, ROSTER_DIGEST_SIZE);
        }

        auto_buffer struct buffer first = {.limit = TRANSPORT_FRAME_MAX};
        auto_buffer struct buffer second = {.limit = TRANSPORT_FRAME_MAX};
        notice_encode(&notice, &first);
        assert_true(notice_decode(buffer_bytes(&first), &read));
        notice_encode(&read, &second);
        assert_int_equal(first.size, second.size);
        assert_memory_equal(first.data, second.data, first.size);
        assert_false(notice_decode((struct bytes){first.data, random_below(&random, first.size)}, &read));
    }
}

static void two_nodes_agree_on_the_first_key_and_lose_none(void **state)
{
    (void)state;
    for (uint32_t seed = 1; seed <= SEEDS; seed++) {
        struct random random;
        random_seed(&random, seed);
        const struct shared_keys a = some_keys(&random), b = some_keys(&random);
        struct shared_keys of_a = a, of_b = b;
        shared_keys_merge(&of_a, &b);
        shared_keys_merge(&of_b, &a);
        assert_int_equal(of_a.list.count, a.list.count + b.list.count);
        assert_memory_equal(&of_a.list, &of_b.list, sizeof of_a.list);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_survives_and_a_changed_one_is_refused),
        cmocka_unit_test(a_notice_survives_and_a_cut_one_is_refused),
        cmocka_unit_test(two_nodes_agree_on_the_first_key_and_lose_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
