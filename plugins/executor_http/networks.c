#include "networks.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>

#include <chronos/plugin_error.h>

struct address {
    int family; /* AF_INET or AF_INET6 */
    uint8_t bytes[16];
};

struct network {
    struct address address;
    int bits;
    bool is_allowed;
};

/* ---- IPv4 inside IPv6 ---- */

/* ::ffff:10.0.0.1 is only another notation of 10.0.0.1 (RFC 4291). */
static void unmap(struct address *a, int *bits)
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

    if (a->family == AF_INET6 && *bits >= 96 && memcmp(a->bytes, mapped, sizeof(mapped)) == 0) {
        memmove(a->bytes, a->bytes + 12, 4);
        memset(a->bytes + 4, 0, 12);
        a->family = AF_INET;
        *bits -= 96;
    }
}

/* The IPv4 address that an IPv6 address leads to by a gateway (64:ff9b::/96, RFC 6052) or a tunnel (2002::/16, RFC
 * 3056; ::/96, RFC 4291). False: none. */
static bool embedded(const struct address *a, struct address *ret)
{
    static const uint8_t zero[12], gateway[12] = {0x00, 0x64, 0xff, 0x9b};
    bool has_end = memcmp(a->bytes, gateway, sizeof(gateway)) == 0 ||
                   (memcmp(a->bytes, zero, sizeof(zero)) == 0 && memcmp(a->bytes + 12, zero, 3) != 0);

    if (a->family != AF_INET6 || (!has_end && (a->bytes[0] != 0x20 || a->bytes[1] != 0x02))) {
        return false;
    }
    *ret = (struct address){.family = AF_INET};
    memcpy(ret->bytes, a->bytes + (has_end ? 12 : 2), 4);
    return true;
}

/* ---- Rules ---- */

static int32_t add_rule(struct networks *n, const struct network *rule, struct chronos_error *err)
{
    struct network *rules = realloc(n->rules, (n->count + 1) * sizeof(*rules));

    if (rules == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the networks");
    }
    rules[n->count++] = *rule;
    n->rules = rules;
    return CHRONOS_OK;
}

/* "/24" as a number up to `most`; -1: something else. */
static int read_bits(const char *text, int most)
{
    size_t digits = strspn(text + 1, "0123456789");
    int bits = digits > 0 && digits <= 3 && text[1 + digits] == '\0' ? atoi(text + 1) : -1;

    return bits <= most ? bits : -1;
}

int32_t networks_add(struct networks *n, const char *prefix, bool is_allowed, struct chronos_error *err)
{
    struct network rule = {.is_allowed = is_allowed};
    char text[ADDRESS_TEXT_SIZE];
    size_t size = strcspn(prefix, "/");
    int most = strchr(prefix, ':') != NULL ? 128 : 32;

    (void)snprintf(text, sizeof(text), "%.*s", size < sizeof(text) ? (int)size : 0, prefix);
    rule.address.family = most == 128 ? AF_INET6 : AF_INET;
    rule.bits = prefix[size] == '/' ? read_bits(prefix + size, most) : most;
    if (rule.bits < 0 || inet_pton(rule.address.family, text, rule.address.bytes) != 1) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "\"%.60s\" is not an address or a prefix such as \"10.0.0.0/8\" or \"fd00::/8\"", prefix);
    }
    unmap(&rule.address, &rule.bits);
    return add_rule(n, &rule, err);
}

bool networks_init(struct networks *n)
{
    /* Link-local, and the metadata services of AWS (IPv6), Alibaba Cloud and Azure; the others are link-local. */
    static const char *const denied[] = {"169.254.0.0/16", "fe80::/10", "fd00:ec2::254", "100.100.100.200",
                                         "168.63.129.16"};
    struct chronos_error ignored = {.struct_size = sizeof(ignored)};

    *n = (struct networks){0};
    for (size_t i = 0; i < sizeof(denied) / sizeof(denied[0]); i++) {
        if (networks_add(n, denied[i], false, &ignored) != CHRONOS_OK) {
            networks_deinit(n);
            return false;
        }
    }
    return true;
}

void networks_deinit(struct networks *n)
{
    free(n->rules);
    *n = (struct networks){0};
}

/* ---- Judging ---- */

static bool matches(const struct network *rule, const struct address *a)
{
    int bytes = rule->bits / 8, rest = rule->bits % 8;

    return rule->address.family == a->family && memcmp(rule->address.bytes, a->bytes, (size_t)bytes) == 0 &&
           (rest == 0 || (rule->address.bytes[bytes] ^ a->bytes[bytes]) >> (8 - rest) == 0);
}

static bool is_denied(const struct networks *n, const struct address *a)
{
    const struct network *best = NULL;

    for (size_t i = 0; i < n->count; i++) {
        const struct network *rule = &n->rules[i];
        if (matches(rule, a) &&
            (best == NULL || rule->bits > best->bits || (rule->bits == best->bits && rule->is_allowed))) {
            best = rule;
        }
    }
    return best != NULL && !best->is_allowed;
}

/* Linux connects to this machine for 0.0.0.0 and "::". */
static bool is_denied_as_loopback(const struct networks *n, const struct address *a)
{
    static const uint8_t zero[16];
    struct address loopback = {.family = a->family};

    if (memcmp(a->bytes, zero, sizeof(zero)) != 0) {
        return false;
    }
    if (a->family == AF_INET) {
        loopback.bytes[0] = 127;
        loopback.bytes[3] = 1;
    } else {
        loopback.bytes[15] = 1;
    }
    return is_denied(n, &loopback);
}

/* Reads the address and returns the port, or -1 for a family that is not IP. */
static long read_address(const struct sockaddr *address, struct address *ret)
{
    *ret = (struct address){.family = address->sa_family};
    if (ret->family == AF_INET) {
        const struct sockaddr_in *v4 = (const struct sockaddr_in *)(const void *)address;
        memcpy(ret->bytes, &v4->sin_addr, 4);
        return ntohs(v4->sin_port);
    }
    if (ret->family == AF_INET6) {
        const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)(const void *)address;
        memcpy(ret->bytes, &v6->sin6_addr, 16);
        return ntohs(v6->sin6_port);
    }
    return -1;
}

/* ---- The container engine ---- */

static const char engine_words[] = "the container engine";

/* Gives all addresses that lead to the same server one form: those of loopback, and IPv4 inside IPv6. */
static struct address normalize(struct address a)
{
    static const uint8_t zero[15];
    struct address inner;
    int bits = 128;

    unmap(&a, &bits);
    if (embedded(&a, &inner)) {
        a = inner;
    }
    const bool is_loopback = a.family == AF_INET ? a.bytes[0] == 127 || a.bytes[0] == 0
                                                 : memcmp(a.bytes, zero, sizeof(zero)) == 0 && a.bytes[15] <= 1;
    return is_loopback ? (struct address){.family = AF_INET} : a;
}

/* The name is looked up each time, because a new container of the proxy has a new address. The proxy may also have
 * addresses that its name does not give, so Docker's own port is denied on all of them. */
static bool is_engine(const struct engine_address *engine, const struct address *a, long port)
{
    if (port != engine->port || port == 0) {
        return false;
    }
    if (port == ENGINE_USUAL_PORT) {
        return true;
    }

    char host[ENGINE_HOST_SIZE];
    struct addrinfo *found = NULL;
    const char *name = engine->host + (engine->host[0] == '[');
    (void)snprintf(host, sizeof(host), "%.*s", (int)strcspn(name, "]"), name);
    const int failure = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
    if (failure != 0) {
        return failure != EAI_NONAME; /* Otherwise no proxy runs. */
    }

    const struct address wanted = normalize(*a);
    bool is_found = false;
    for (const struct addrinfo *one = found; one != NULL; one = one->ai_next) {
        struct address of_engine;
        (void)read_address(one->ai_addr, &of_engine);
        is_found |= matches(&(struct network){.address = normalize(of_engine), .bits = 128}, &wanted);
    }
    freeaddrinfo(found);
    return is_found;
}

/* Always true. */
static bool deny_engine(char ret[ADDRESS_TEXT_SIZE])
{
    (void)snprintf(ret, ADDRESS_TEXT_SIZE, "%s", engine_words);
    return true;
}

const char *networks_advice(const char *denied)
{
    return strcmp(denied, engine_words) == 0 ? ", because that would give root on its machine"
                                             : "; executors.http.allow_networks can allow it";
}

/* ---- Addresses and origins ---- */

static bool judge(const struct networks *n, struct address *a, long port, char ret[ADDRESS_TEXT_SIZE])
{
    if (is_engine(&n->engine, a, port)) {
        return deny_engine(ret);
    }

    int bits = 128;
    struct address inner;

    unmap(a, &bits);
    bool has_inner = embedded(a, &inner);
    if (!is_denied(n, a) && !is_denied_as_loopback(n, a) && !(has_inner && is_denied(n, &inner))) {
        return false;
    }
    (void)inet_ntop(a->family, a->bytes, ret, ADDRESS_TEXT_SIZE); /* the text fits */
    return true;
}

bool networks_deny(const struct networks *n, const struct sockaddr *address, char ret[ADDRESS_TEXT_SIZE])
{
    struct address a;

    const long port = read_address(address, &a);
    if (port < 0) {
        (void)snprintf(ret, ADDRESS_TEXT_SIZE, "an address that is not IP");
        return true;
    }
    return judge(n, &a, port, ret);
}

bool networks_deny_origin(const struct networks *n, const char *origin, char ret[ADDRESS_TEXT_SIZE])
{
    const char *begin = strstr(origin, "://");
    struct address a = {.family = AF_INET};
    char text[ADDRESS_TEXT_SIZE];

    begin = begin == NULL ? origin : begin + 3;
    const char *colon = strrchr(begin, ':');
    const long port = colon != NULL ? strtol(colon + 1, NULL, 10) : 0;
    if (port != 0 && port == n->engine.port) {
        const size_t host_size = (size_t)(colon - begin);
        const bool has_name = host_size == strlen(n->engine.host) && strncasecmp(begin, n->engine.host, host_size) == 0;
        if (has_name || port == ENGINE_USUAL_PORT) {
            return deny_engine(ret);
        }
    }

    if (*begin == '[') {
        a.family = AF_INET6;
        begin++;
    }
    size_t size = strcspn(begin, a.family == AF_INET6 ? "]%" : ":");
    if (size >= sizeof(text)) {
        return false;
    }
    memcpy(text, begin, size);
    text[size] = '\0';
    return inet_pton(a.family, text, a.bytes) == 1 && judge(n, &a, port, ret);
}
