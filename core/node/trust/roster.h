/* The roster: the pinned key of each node, and the tokens that admit new nodes. The log orders its versions
 * (state/nodes/roster.h). Each node also keeps the newest committed version in a file, because it needs the pins before
 * it can receive the log. Pure functions. */
#ifndef CHRONOS_NODE_TRUST_ROSTER_H
#define CHRONOS_NODE_TRUST_ROSTER_H

#include "lib/base/id.h"
#include "lib/base/json.h"
#include "lib/base/limits.h"
#include "lib/tls/tls.h"

enum { ROSTER_PINS_MAX = 32, ROSTER_TOKENS_MAX = 32, ROSTER_DIGEST_SIZE = 32 };

/* These numbers are on disk. */
enum pin_flag {
    PIN_PENDING = 1,       /* the node has used a token, and is not a member yet */
    PIN_SHARES_TOKENS = 2, /* the node has created a token, so all nodes accept the tokens of its auth.tokens_file */
    PIN_ROTATES = 4,       /* the node is to replace its key */
    PIN_HAS_NEXT_KEY = 8,
};

struct pin {
    uint64_t id; /* stays through rotations and restores; a later node of the same name gets another */
    char name[NODE_NAME_MAX + 1];
    char address[NODE_ADDRESS_MAX + 1]; /* at the time of the join */
    uint8_t key[TLS_KEY_SIZE], next_key[TLS_KEY_SIZE];
    uint32_t flags;
    int64_t until_ms; /* the leader deletes the pin then; 0 for a member */
};

struct roster_token {
    struct id id;
    uint8_t digest[ROSTER_DIGEST_SIZE];
    char created_by[TOKEN_NAME_MAX + 1];
    int64_t expires_ms;
    uint32_t uses_left;
};

struct roster {
    struct id cluster; /* versions can be compared only within one cluster; a restore begins another */
    int64_t version;
    uint32_t pin_count, token_count;
    struct pin pins[ROSTER_PINS_MAX];
    struct roster_token tokens[ROSTER_TOKENS_MAX];
};

void roster_encode(const struct roster *roster, struct buffer *out);
must_use bool roster_decode(struct bytes encoded, struct roster *ret);
/* The same in base64, as the field "roster" of a JSON object. */
void roster_write_json(const struct roster *roster, struct json_writer *w);
must_use bool roster_read_json(const cJSON *object, struct roster *ret);

/* As strchr(3), these return a pointer into their argument, or NULL. */
struct pin *roster_find(const struct roster *roster, const char *name);
struct pin *roster_find_key(const struct roster *roster, const uint8_t key[TLS_KEY_SIZE]);
struct roster_token *roster_find_token(const struct roster *roster, const struct id *id);

/* Replaces a pin with this name or key. NULL: the roster is full. */
struct pin *roster_add(struct roster *roster, const char *name, const uint8_t key[TLS_KEY_SIZE]);
void roster_remove(struct roster *roster, struct pin *pin); /* accepts NULL; the last pin takes its place */

#endif
