/* The keys of keys_internal.h. */
#include <openssl/sha.h>
#include <string.h>

#include "state/copies/keys_internal.h"

static struct fleet_key with_job(struct fleet_key key, const struct id *job)
{
    if (job != NULL)
        key_add_bytes(&key, job->bytes, ID_SIZE);
    return key;
}

struct fleet_key copies_key(enum copies_kind kind, const struct id *job, uint32_t host)
{
    struct fleet_key key = with_job((struct fleet_key){.bytes = {(uint8_t)kind}, .size = 1}, job);
    if (host != 0)
        key_add_number(&key, host, 4);
    return key;
}

struct fleet_key copies_host_key(enum copies_kind kind, uint32_t host, const struct id *job)
{
    return with_job(copies_key(kind, NULL, host), job);
}

struct fleet_key copies_group_key(enum copies_kind kind, const char *text, const struct id *job)
{
    struct fleet_key key = {.bytes = {(uint8_t)kind}, .size = 1 + COPIES_GROUP_SIZE};
    SHA256((const unsigned char *)text, strlen(text), key.bytes + 1);
    return with_job(key, job);
}
