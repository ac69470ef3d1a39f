/* A notice: what one member tells the others outside the log. Each part has a version, and the newer one wins. Pure
 * functions. */
#ifndef CHRONOS_NODE_TRUST_NOTICE_H
#define CHRONOS_NODE_TRUST_NOTICE_H

#include "lib/secrets/keyring.h"
#include "node/trust/roster.h"

struct shared_keys {
    int64_t version;
    struct key_list list;
};

struct notice {
    struct roster roster;
    struct shared_keys keys;
    bool has_key_file, wants_key;
    int64_t sign_in_version;
    struct bytes sign_in, sign_in_changes; /* borrowed */
};

void notice_encode(const struct notice *notice, struct buffer *out);
must_use bool notice_decode(struct bytes encoded, struct notice *ret); /* skips what a newer version has appended */

/* Appends the keys that `list` lacks, while it has space. */
void key_list_extend(struct key_list *list, const struct key_list *more);
/* The newer list comes first, so all nodes agree on the key that encrypts. No key is lost while there is space. */
void shared_keys_merge(struct shared_keys *keys, const struct shared_keys *other);

#endif
