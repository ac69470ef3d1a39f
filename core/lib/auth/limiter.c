#include "lib/auth/limiter.h"

#include <stdbool.h>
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
    /* of limiter_assign_sign_in */
    bool is_shared;     /* it also counts for names that found no free counter */
    uint64_t name_hash; /* of the name that has the counter */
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

static bool has_key(const struct client *client, const struct limiter_key *key)
{
    return client->heard_ns != 0 && memcmp(&client->key, key, sizeof *key) == 0;
}

/* Returns the client with this key, or else the client that it would replace. */
static struct client *find_place(struct limiter *limiter, const struct limiter_key *key)
{
    uint64_t set = hash64(limiter->seed, key->bytes, sizeof key->bytes) % (LIMITED_CLIENTS_MAX / LIMITER_WAYS);
    struct client *clients = &limiter->clients[set * LIMITER_WAYS], *oldest = clients;
    for (uint32_t i = 0; i < LIMITER_WAYS; i++) {
        if (has_key(&clients[i], key))
            return &clients[i];
        if (clients[i].heard_ns < oldest->heard_ns)
            oldest = &clients[i];
    }
    return oldest;
}

static struct client *find(struct limiter *limiter, const struct limiter_key *key, uint64_t now_ns)
{
    struct client *client = find_place(limiter, key);
    if (!has_key(client, key))
        *client = (struct client){.key = *key, .heard_ns = now_ns, .window_ns = now_ns};
    return client;
}

/* Whether the client's wrong tokens are too old to count. */
static bool has_lapsed(const struct client *client, uint64_t now_ns)
{
    if (client->wait_ns > 0)
        return now_ns - client->heard_ns >= FORGET_NS;
    return now_ns - client->window_ns >= WINDOW_NS;
}

/* Returns the client with this key if it has wrong tokens that still count, otherwise NULL. */
static const struct client *find_counting(struct limiter *limiter, const struct limiter_key *key, uint64_t now_ns)
{
    const struct client *client = find_place(limiter, key);
    if (!has_key(client, key) || has_lapsed(client, now_ns))
        return NULL;
    return client->wrong > 0 ? client : NULL;
}

static struct limiter_key sign_in_key(const uint8_t *address, uint64_t number)
{
    struct limiter_key key = limiter_key_address(address);
    key.bytes[SIGN_IN_AT] = (uint8_t)(1 + number % SIGN_IN_KEYS);
    return key;
}

struct limiter_key limiter_assign_sign_in(struct limiter *limiter, const uint8_t *address, const char *name,
                                          uint64_t now_ns)
{
    const uint64_t name_hash = hash64(limiter->seed, name, strlen(name));
    uint32_t unused = SIGN_IN_KEYS;
    for (uint32_t i = 0; i < SIGN_IN_KEYS; i++) {
        const struct limiter_key key = sign_in_key(address, i);
        const struct client *client = find_counting(limiter, &key, now_ns);
        if (client == NULL)
            unused = i;
        else if (client->name_hash == name_hash)
            return key;
    }

    /* A name stays with a shared counter even if another counter is free, because a move would reset its wait. */
    const struct limiter_key fallback = sign_in_key(address, hash64(0, name, strlen(name)));
    const struct client *shared = find_counting(limiter, &fallback, now_ns);
    const bool may_have_shared = shared != NULL && shared->is_shared;
    if (may_have_shared || unused == SIGN_IN_KEYS) {
        find(limiter, &fallback, now_ns)->is_shared = true;
        return fallback;
    }

    const struct limiter_key key = sign_in_key(address, unused);
    *find_place(limiter, &key) =
        (struct client){.key = key, .heard_ns = now_ns, .window_ns = now_ns, .name_hash = name_hash};
    return key;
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
    if (has_lapsed(client, now_ns)) {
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
