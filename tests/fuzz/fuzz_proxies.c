/* Any data as a network, and as a client's X-Forwarded-For: it never replaces the address that the proxy adds. */
#include <string.h>

#include "check.h"
#include "lib/http/proxies.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[128] = "";
    struct ip_network network;
    memcpy(text, data, size < sizeof text ? size : sizeof text - 1);
    if (ip_network_parse(text, &network))
        CHECK(ip_network_contains(&network, network.address));

    struct trusted_proxies proxies = {.has_unix = true};
    trusted_proxies_add(&proxies, "10.0.0.0/8");
    const struct bytes name = {"X-Forwarded-For", 15};
    const struct http_header headers[] = {{name, {data, size}}, {name, {"192.0.2.7", 9}}};
    struct http_request request = {.headers = headers, .header_count = 1};
    uint8_t storage[IP_SIZE], expected[IP_SIZE];
    (void)trusted_proxies_find_client(&proxies, &request, storage);

    request.header_count = 2;
    CHECK(ip_parse("192.0.2.7", expected));
    CHECK(memcmp(trusted_proxies_find_client(&proxies, &request, storage), expected, IP_SIZE) == 0);
    return 0;
}
