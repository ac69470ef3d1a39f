#include "lib/auth/limiter.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/id.h"

#define SECOND_NS UINT64_C(1000000000)
#define WINDOW_NS (60 * SECOND_NS)
#define FORGET_NS (600 * SECOND_NS)
#define WAIT_MAX_NS (300 * SECOND_NS)

enum { SIGN_IN_AT = 18 /* behind the address */, SIGN_IN_KEYS = 16 };

struct client {
    struct limiter_key key;
    uint64_t heard_ns; /* 0: the place is free */
    /* of limiter_take: when the requests so far would be over if they came evenly */
    uint64_t busy_until_ns;
    /* of limiter_take_wrong */
    uint64_t window_ns, wait_until_ns, wait_ns; /* the minute began then; wait 0: he has not waited yet */
    uint32_t wrong;
};

struct limiter {
    uint64_t seed; /* against chosen collisions */
    struct client clients[LIMITED_CLIENTS_MAX];
};

struct limiter_key limiter_key_name(const char *name)
{
    struct limiter_key key = {{0}};
    memcpy(key.bytes, name, strnlen(name, sizeof key.bytes));
    return key;
}

/* A name never begins with NUL. */
struct limiter_key limiter_key_address(const uint8_t *address)
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff}; /* prefix of an IPv4 address in IPv6 form */
    struct limiter_key key = {{0}};
    if (address == NULL)
        return key;
    key.bytes[1] = 1;
    memcpy(key.bytes + 2, address, memcmp(address, mapped, sizeof mapped) == 0 ? 16 : 8);
    return key;
}

struct limiter_key limiter_key_sign_in(const uint8_t *address, const char *name)
{
    struct limiter_key key = limiter_key_address(address);
    key.bytes[SIGN_IN_AT] = (uint8_t)(1 + hash64(0, name, strlen(name)) % SIGN_IN_KEYS);
    return key;
}

struct limiter *limiter_new(void)
{
    struct limiter *limiter = calloc(1, sizeof *limiter); /* memory of unused places stays untouched */
    if (limiter != NULL)
        random_bytes_secure(&limiter->seed, sizeof limiter->seed);
    return limiter;
}

void limiter_free(struct limiter *limiter)
{
    free(limiter);
}

static struct client *find(struct limiter *limiter, const struct limiter_key *key, uint64_t now_ns)
{
    uint64_t set = hash64(limiter->seed, key->bytes, sizeof key->bytes) % (LIMITED_CLIENTS_MAX / LIMITER_WAYS);
    struct client *clients = &limiter->clients[set * LIMITER_WAYS], *oldest = clients;
    for (uint32_t i = 0; i < LIMITER_WAYS; i++) {
        if (clients[i].heard_ns != 0 && memcmp(&clients[i].key, key, sizeof *key) == 0)
            return &clients[i];
        if (clients[i].heard_ns < oldest->heard_ns)
            oldest = &clients[i];
    }
    *oldest = (struct client){.key = *key, .heard_ns = now_ns, .window_ns = now_ns};
    return oldest;
}

uint64_t limiter_take(struct limiter *limiter, const struct limiter_key *key, uint32_t per_second, uint64_t now_ns)
{
    struct client *client = find(limiter, key, now_ns);
    uint64_t begin_ns = client->busy_until_ns > now_ns ? client->busy_until_ns : now_ns;
    uint64_t end_ns = begin_ns + SECOND_NS / per_second;
    client->heard_ns = now_ns;
    if (end_ns > now_ns + SECOND_NS)
        return end_ns - now_ns - SECOND_NS;
    client->busy_until_ns = end_ns;
    return 0;
}

uint64_t limiter_take_wrong(struct limiter *limiter, const struct limiter_key *key, uint64_t now_ns)
{
    struct client *client = find(limiter, key, now_ns);
    if (client->wait_until_ns > now_ns)
        return client->wait_until_ns - now_ns;
    bool is_over =
        client->wait_ns > 0 ? now_ns - client->heard_ns >= FORGET_NS : now_ns - client->window_ns >= WINDOW_NS;
    if (is_over) {
        client->wrong = 0;
        client->wait_ns = 0;
        client->window_ns = now_ns;
    }
    client->heard_ns = now_ns;
    if (++client->wrong < WRONG_TOKENS_MAX)
        return 0;
    client->wait_ns = client->wait_ns == 0 ? SECOND_NS : client->wait_ns * 2;
    if (client->wait_ns > WAIT_MAX_NS)
        client->wait_ns = WAIT_MAX_NS;
    client->wait_until_ns = now_ns + client->wait_ns;
    return 0;
}

void limiter_forgive(struct limiter *limiter, const struct limiter_key *key, uint64_t now_ns)
{
    struct client *client = find(limiter, key, now_ns);
    if (client->wrong > 0)
        client->wrong--;
}
