/* The table of all keys: path, type, limits, member of struct config, help. Loading, the names of environment variables
 * and the documentation use it; the defaults come from configs/defaults.yaml. Internal to this module. */
#ifndef CHRONOS_NODE_CONFIG_KEYS_H
#define CHRONOS_NODE_CONFIG_KEYS_H

#include "lib/base/names.h"
#include "lib/yaml/tree.h"
#include "node/config/problems.h"

struct loader;
struct config_key;

struct config_type {
    const char *name; /* as the documentation shows it */
    /* Replaces and frees the old value. False after a report. */
    bool (*set)(struct loader *loader, const struct config_key *key, const struct tree *value);
    void (*clear)(struct config *config, const struct config_key *key); /* NULL: the value owns no memory */
};
/* values.c */
extern const struct config_type config_type_name, config_type_path, config_type_address, config_type_duration,
    config_type_size, config_type_size32, config_type_integer, config_type_thousandths, config_type_bool,
    config_type_choice, config_type_addresses, config_type_url_path, config_type_output, config_type_plugins,
    config_type_backend_options, config_type_executor_options, config_type_tags, config_type_zone, config_type_schedule,
    config_type_command, config_type_url, config_type_text, config_type_secret, config_type_provider_url,
    config_type_references, config_type_some_addresses, config_type_users, config_type_group_roles, config_type_proxies;

enum config_key_flags {
    KEY_OPTIONAL = 1,      /* "" is allowed and means not set (NULL) */
    KEY_UNLIMITED = 2,     /* 0 and "unlimited" are allowed, whatever the minimum, and mean 0 */
    KEY_ANY_HOST = 4,      /* an address may be ":8080", which means every IPv4 address */
    KEY_ANY_PORT = 8,      /* an address may have port 0: the system chooses */
    KEY_HOST_NAME = 16,    /* an address may be a host name, which is resolved when a node connects */
    KEY_PLAIN_HTTP = 32,   /* a URL may be http:// for any host */
    KEY_CREATED_FILE = 64, /* a path of a file that the node creates */
    KEY_NO_ADDRESS = 128,  /* an address may be "none", which is stored as "" */
    KEY_AUTO = 256,        /* a duration may be "auto", which is stored as -1 */
};

/* To whom a setting belongs (sharing.h). A key that grants rights on a machine belongs to that machine. */
enum config_owner {
    OWNER_MACHINE = 1,
    OWNER_CLUSTER,     /* a node whose file omits it takes the value of another node's file */
    OWNER_JOB_DEFAULT, /* the same, but an upgrade does not change it */
    OWNER_RETENTION,   /* the same again, and the largest value counts */
};

struct config_key {
    const char *path; /* "server.http.address"; "executors.*" is every other key of that group */
    enum config_owner owner;
    const struct config_type *type;
    size_t offset;       /* of the member in struct config */
    size_t count_offset; /* for lists: offset of its uint32_t count */
    uint32_t flags;
    int64_t minimum, maximum;   /* of numbers; `maximum` also limits the bytes of a text */
    const char *const *choices; /* NULL-terminated; the index is the enum's value */
    /* Describes a default that depends on the machine and so cannot be in defaults.yaml. */
    const char *computed;
    const char *help; /* one sentence */
};
enum { CONFIG_KEYS_MAX = 112 };
extern const struct config_key config_keys[];
extern const uint32_t config_key_count;

/* Finds the key, or "parent.*"; otherwise NULL. `parent` "" is the top level. */
const struct config_key *config_key_find(const char *parent, const char *name);
const struct config_key *config_key_wildcard(const char *parent);
const struct config_key *config_key_of_path(const char *path);
bool config_key_is_group(const char *parent, const char *name);
bool config_key_is_wildcard(const struct config_key *key);
/* Collects the names directly below `parent`, including groups. */
void config_key_names(const char *parent, struct names *ret);
/* Collects the groups that have a key or group `name`, except `parent`; one may be "the top level". */
void config_key_parents(const char *name, const char *parent, struct names *ret);
/* "CHRONOS_SERVER_HTTP_ADDRESS" */
enum { ENVIRONMENT_NAME_SIZE = 96 };
void config_key_environment(const struct config_key *key, char out[ENVIRONMENT_NAME_SIZE]);

#endif
