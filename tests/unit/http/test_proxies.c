#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "../seeds.h"
#include "lib/base/codec.h"
#include "lib/base/id.h"
#include "lib/http/proxies.h"

static void the_last_untrusted_entry_is_the_client(void **state)
{
    static const struct {
        const char *peer, *first, *second, *client;
    } rows[] = {
        {"192.0.2.9", "", "192.0.2.1", "192.0.2.9"},
        {"10.0.0.1", "192.0.2.3", "192.0.2.2, 192.0.2.1", "192.0.2.1"},
        {"10.0.0.1", "192.0.2.3,192.0.2.2", "fd00::1 ,\t10.0.0.2", "192.0.2.2"},
        {"10.0.0.1", "10.0.0.3", "10.0.0.2", "10.0.0.3"},
        {"10.0.0.1", "192.0.2.3", "unknown, 10.0.0.2", "10.0.0.2"},
        {"10.0.0.1", "192.0.2.3", "", "10.0.0.1"},
        {"fd00::2", "", "[2001:db8::1]:443", "2001:db8::1"},
        {NULL, "", "192.0.2.1:443", "192.0.2.1"},
    };
    struct trusted_proxies proxies = {.count = 0};
    (void)state;
    trusted_proxies_add(&proxies, "10.0.0.0/28");
    trusted_proxies_add(&proxies, "fd00::/8");
    trusted_proxies_add(&proxies, "unix");

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct http_header headers[] = {{{"X-Forwarded-For", 15}, {rows[i].first, strlen(rows[i].first)}},
                                              {{"x-forwarded-for", 15}, {rows[i].second, strlen(rows[i].second)}}};
        struct http_request request = {.headers = headers, .header_count = 2};
        uint8_t peer[IP_SIZE], client[IP_SIZE], storage[IP_SIZE];
        if (rows[i].peer != NULL) {
            assert_true(ip_parse(rows[i].peer, peer));
            request.peer = peer;
        }
        assert_true(ip_parse(rows[i].client, client));
        assert_memory_equal(trusted_proxies_find_client(&proxies, &request, storage), client, IP_SIZE);
        assert_ptr_equal(trusted_proxies_find_client(&(struct trusted_proxies){.count = 0}, &request, storage),
                         request.peer);
    }
}

static void wrong_networks_are_refused(void **state)
{
    static const char *const texts[] = {"",          "proxy", "10.0.0.1:80", "10.0.0.0/", "10.0.0.0/33",
                                        "0.0.0.0/0", "::/0",  "::/129",      "::/-1",     "::/4294967304"};
    struct ip_network network;
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_false(ip_network_parse(texts[i], &network));
}

static void only_the_bits_of_the_prefix_count(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(3); seeds_next(&seeds);) {
        struct random random;
        random_seed(&random, seeds.current);
        for (unsigned bits = 1; bits <= 32; bits++) {
            uint8_t ip[IP_SIZE] = {[10] = 0xff, [11] = 0xff};
            char text[32];
            struct ip_network network;
            store_le32(ip + 12, (uint32_t)random_next(&random));
            (void)snprintf(text, sizeof text, "%u.%u.%u.%u/%u", ip[12], ip[13], ip[14], ip[15], bits);
            assert_true(ip_network_parse(text, &network));

            for (unsigned bit = 0; bit < 128; bit++) {
                ip[bit / 8] ^= (uint8_t)(0x80 >> bit % 8);
                assert_int_equal(ip_network_contains(&network, ip), bit >= 96 + bits);
                ip[bit / 8] ^= (uint8_t)(0x80 >> bit % 8);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_last_untrusted_entry_is_the_client),
                                       cmocka_unit_test(wrong_networks_are_refused),
                                       cmocka_unit_test(only_the_bits_of_the_prefix_count)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
