/* keys/member.json in the data directory: all that a node with pinned keys needs before it has a log. One atomic write
 * changes it, so a join happens completely or not at all. node/config/member.c reads its settings. Any thread; blocks.
 */
#ifndef CHRONOS_NODE_TRUST_MEMBER_FILE_H
#define CHRONOS_NODE_TRUST_MEMBER_FILE_H

#include "node/config/member.h"
#include "node/trust/roster.h"

/* Who has chosen `advertise`. These numbers are on disk. */
enum address_source { ADDRESS_SOURCE_UNKNOWN = 0, ADDRESS_SOURCE_CHOSEN = 1, ADDRESS_SOURCE_GIVEN = 2 };

struct member_file {
    char name[NODE_NAME_MAX + 1]; /* "": the node has neither joined nor created a token */
    char address[NODE_ADDRESS_MAX + 1], advertise[NODE_ADDRESS_MAX + 1], agents_address[NODE_ADDRESS_MAX + 1];
    char peers[ROSTER_PINS_MAX * (NODE_ADDRESS_MAX + 1)]; /* with commas; "": the join is complete */
    enum address_source address_source;
    bool is_clone; /* the cluster has refused this copy of a member; only a new join ends that */
    bool needs_tokens;
    bool has_local_socket; /* the node that admitted it had the socket of --jobs */
    bool has_old_data;     /* log and state are from before the join; the next start moves them aside */
    uint8_t used_token[ROSTER_DIGEST_SIZE];

    /* Private keys. `next_seed` is for a rotation: it is on disk before any other node hears of it. */
    uint8_t seed[TLS_KEY_SIZE], next_seed[TLS_KEY_SIZE];
    struct roster roster;

    struct buffer sign_in; /* of config_write_sign_in, from the node on which it changed last */
    int64_t sign_in_version;
    struct buffer previous_sign_in, sign_in_changes; /* JSON of sign_in_entries.h; empty: unknown, none */
    bool has_own_sign_in, inherits_sign_in;          /* see sign_in.c */
    /* Digests of this node's own sign-in settings and secrets.key_file, to notice a change. */
    uint8_t own_sign_in[ROSTER_DIGEST_SIZE], own_keys[ROSTER_DIGEST_SIZE];
};

/* NOT_FOUND leaves new keys in *ret. Call member_file_deinit in each case. */
must_use enum status member_file_read(const char *data_dir, struct member_file *ret, struct error *err);
must_use enum status member_file_write(const char *data_dir, const struct member_file *file, struct error *err);
void member_file_deinit(struct member_file *file);
/* Writes a file of KEYS_DIRECTORY, such as MEMBER_FILE, for this user only. */
must_use enum status keys_directory_write(const char *data_dir, const char *name, const struct buffer *text,
                                          struct error *err);

#endif
