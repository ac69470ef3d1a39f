/* The keys of keys_internal.h. */
#include <string.h>

#include "state/hosts/keys_internal.h"

void key_add_bytes(struct fleet_key *key, const void *data, size_t size)
{
    assert(size <= sizeof key->bytes - key->size);
    if (size > 0)
        memcpy(key->bytes + key->size, data, size);
    key->size += size;
}

void key_add_number(struct fleet_key *key, uint64_t number, size_t size)
{
    uint8_t wide[8];
    store_be64(wide, number);
    key_add_bytes(key, wide + sizeof wide - size, size);
}

uint64_t key_number(const void *at, size_t size)
{
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++)
        number = number << 8 | ((const uint8_t *)at)[i];
    return number;
}

struct fleet_key host_key(uint32_t host)
{
    struct fleet_key key = {.size = 0};
    key_add_number(&key, host, 4);
    return key;
}

struct fleet_key host_run_key(const struct id *execution, uint32_t host)
{
    struct fleet_key key = {.size = 0};
    key_add_bytes(&key, execution->bytes, ID_SIZE);
    key_add_number(&key, host, 4);
    return key;
}

struct fleet_key fleet_key(enum fleet_kind kind, const void *data, size_t size)
{
    struct fleet_key key = {.bytes = {(uint8_t)kind}, .size = 1};
    key_add_bytes(&key, data, size);
    return key;
}

struct fleet_key fleet_key_of(enum fleet_kind kind, uint32_t host, uint64_t job, const struct id *execution)
{
    struct fleet_key key = {.bytes = {(uint8_t)kind}, .size = 1};
    if (host != 0)
        key_add_number(&key, host, 4);
    if (job != 0)
        key_add_number(&key, job, SERIAL_KEY_SIZE);
    if (execution != NULL)
        key_add_bytes(&key, execution->bytes, ID_SIZE);
    return key;
}

struct fleet_key part_key(const struct id *execution, enum rollout_part part, uint32_t number)
{
    struct fleet_key key = {.size = 0};
    key_add_bytes(&key, execution->bytes, ID_SIZE);
    key_add_number(&key, part, 1);
    if (number != 0)
        key_add_number(&key, number, 4);
    return key;
}
