/* What the nodes of a cluster know of each other, and share outside the log (docs/internals/trust.md): pinned keys,
 * node tokens, the key for secrets, and the sign-in settings.
 *
 * Loop thread. A change of keys writes a small file on the loop: it is rare, and must be durable before the next frame.
 */
#ifndef CHRONOS_NODE_TRUST_TRUST_H
#define CHRONOS_NODE_TRUST_TRUST_H

#include "lib/secrets/keyring.h"
#include "node/config/config.h"
#include "node/trust/token.h"
#include "replication/cluster/cluster.h"
#include "state/nodes/roster.h"

#define SECRETS_KEY_FILE "keys/secrets.key" /* in the data directory */

struct trust;
struct join;

enum trust_event {
    TRUST_KEYS,      /* the keyring has changed */
    TRUST_CONFIRMED, /* another node has received a key */
    TRUST_SIGN_IN,   /* the result of trust_sign_in has changed */
    TRUST_ROSTER,    /* the roster has changed, or a second has passed */
    TRUST_JOINED,    /* the node must start again */
};

struct trust_config {
    const struct config *config;
    struct keyring *keys; /* has the keys of secrets.key_file, and gets the shared ones behind them */
    bool is_backup_check; /* it has no key, and needs none */
    void (*told)(void *arg, enum trust_event event);
    void *arg;
};

/* --- for the daemon --- */

must_use enum status trust_open(const struct trust_config *config, struct trust **ret, struct error *err);
void trust_free(struct trust *trust); /* accepts NULL */
/* cluster.raft.advertise, or its successor if the machine has a new address. Borrowed; may be NULL. */
const char *trust_first_address(const struct trust *trust);
/* True: the caller moves log and state aside, and then calls trust_old_data_is_gone. */
bool trust_has_old_data(const struct trust *trust);
must_use enum status trust_old_data_is_gone(struct trust *trust, struct error *err);
void trust_attach(struct trust *trust, struct cluster *cluster);          /* before cluster_start */
void trust_set_own_keys(struct trust *trust, const struct keyring *keys); /* secrets.key_file was read again */
void trust_reload(struct trust *trust, const struct config *config);      /* borrowed until the next call */
/* This node's configuration; with auth.users, auth.oidc and auth.proxy of the cluster, if it sets none. */
const struct config *trust_sign_in(const struct trust *trust);

/* --- the roster --- */

const struct roster *trust_roster(const struct trust *trust); /* NULL: `trust` is NULL, or the node pins no keys */
/* The roster for the next command, whose version is one above the stored one. */
must_use enum status trust_edit_roster(const struct trust *trust, struct state_view *view, struct roster *ret,
                                       struct error *err);
void trust_encode_roster(const struct roster *roster, const struct roster_news *news, struct buffer *command);
/* Lets a single node listen for others with pinned keys. `address`: HOST or HOST:PORT; NULL: the node chooses. */
must_use enum status trust_open_links(struct trust *trust, const char *address, struct error *err);
const char *trust_own_address(const struct trust *trust); /* where the other nodes reach this one */
/* CONFLICT: the other nodes reach this member elsewhere than at HOST or HOST:PORT. */
must_use enum status trust_check_own_address(const struct trust *trust, const char *given, struct error *err);
/* The address that a user has given to this node; NULL: the node chooses it. */
const char *trust_given_address(const struct trust *trust);
/* After trust_open_links: adds the token with a new secret to the roster. */
must_use enum status trust_add_token(const struct trust *trust, struct roster *roster, const struct roster_token *token,
                                     char out[NODE_TOKEN_TEXT_SIZE], struct error *err);
/* CONFLICT names a member that could not receive a new key at this moment, and says what to do. */
must_use enum status trust_check_members(const struct trust *trust, struct error *err);

/* --- the join of this node --- */

/* Between these two calls another thread may call join_ask. `join` NULL: it has failed with `err`. */
must_use enum status trust_begin_join(struct trust *trust, struct error *err);
must_use enum status trust_end_join(struct trust *trust, struct join *join, struct error *err);
void trust_restart(struct trust *trust);

/* --- the key for secrets --- */

/* OK: the keyring's first key may encrypt. If there is none, the cluster generates one. BUSY: ask again, because it has
 * not reached all members. CONFLICT: it cannot. A dry run only checks. */
must_use enum status trust_need_secrets_key(struct trust *trust, struct state_view *view, bool is_dry_run,
                                            struct error *err);
must_use enum status trust_rotate_secrets_key(struct trust *trust, struct state_view *view, struct error *err);
const char *trust_secrets_key_path(const struct trust *trust); /* the file to save; NULL: there is no key */
/* Calls `take` for each secret variable, with the name of its key. */
must_use enum status secrets_walk(struct state_view *view, void (*take)(void *arg, const char *name, const char *key),
                                  void *arg, struct error *err);

#endif
