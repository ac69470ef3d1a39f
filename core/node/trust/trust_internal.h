/* Shared by the files of this module. */
#ifndef CHRONOS_NODE_TRUST_TRUST_INTERNAL_H
#define CHRONOS_NODE_TRUST_TRUST_INTERNAL_H

#include "lib/base/json.h"
#include "node/trust/member_file.h"
#include "node/trust/notice.h"
#include "node/trust/trust.h"
#include "replication/cluster/members.h"
#include "replication/cluster/pinning.h"

enum { LOOKS_A_SECOND = 10 };

/* Another node, as its last notice describes it. */
struct fellow {
    char name[NODE_NAME_MAX + 1];
    bool is_told; /* it has this node's newest notice, as far as this node knows */
    bool is_heard, has_key_file;
    int64_t roster_version;
    uint8_t first_key[SECRET_KEY_SIZE];
};

struct trust {
    struct trust_config config;
    const struct config *own; /* the newest configuration */
    struct cluster *cluster;
    uint64_t looks;

    struct member_file file;
    bool is_pinned;
    bool is_unsaved; /* `file` is newer than the disk */
    bool is_joining; /* a join owns the file on disk */
    bool is_proposing;
    uint64_t switched_look; /* when this node began to use its next key */
    struct fellow fellows[ROSTER_PINS_MAX];

    char advertised[NODE_ADDRESS_MAX + 1]; /* in use; the file follows when the cluster has stored it */
    bool is_address_overridden;            /* by the configuration */
    uint32_t leaderless_s;

    char keys_path[FILE_PATH_SIZE];
    struct key_list own_keys; /* of secrets.key_file */
    struct shared_keys keys;  /* of SECRETS_KEY_FILE; never newer than the disk */
    bool is_key_everywhere;
    uint64_t wants_key_until_look;

    struct config *shared_sign_in; /* NULL: there is none */
    struct config sign_in;         /* borrows from `own` and `shared_sign_in` */
};

/* --- trust.c --- */
void trust_tell(const struct trust *trust, enum trust_event event);
must_use enum status trust_write(struct trust *trust, struct error *err);
void trust_save(struct trust *trust); /* after a failure, a later look tries again */
/* Above `version`, and by the clock also above the versions that this node has missed. */
int64_t trust_next_version(const struct trust *trust, int64_t version);

/* --- pins.c --- */
must_use enum status public_key_of(const uint8_t seed[TLS_KEY_SIZE], uint8_t out[TLS_KEY_SIZE], struct error *err);
void pins_adopt(struct trust *trust, const struct roster *roster, const struct id *cluster); /* if it is newer */
void pins_read_state(struct trust *trust);
void pins_propose(struct trust *trust, const struct buffer *command);
void pins_look(struct trust *trust, const struct cluster_status *status);

/* --- machine.c --- */
void machine_begin(struct trust *trust);                            /* before the node has links */
const char *machine_configured_listener(const struct trust *trust); /* NULL: the node chooses where it listens */
void machine_become_clone(struct trust *trust);
void machine_look(struct trust *trust, const struct cluster_status *status); /* once a second */

/* --- admission.c --- */
void admission_respond(void *arg, const uint8_t key[TLS_KEY_SIZE], struct bytes request, struct buffer *response);
bool exposes_plain_api(const struct config *config); /* to other machines */
/* The keys of the configuration that should be equal on all nodes, with a hash of each value. */
must_use enum status common_settings(const struct config *config, cJSON **ret, struct error *err);

/* --- sharing.c --- */
const struct fellow *sharing_find(const struct trust *trust, const char *name); /* NULL: it has sent no notice */
void sharing_changed(struct trust *trust); /* the next look sends a notice to all members */
void sharing_send(struct trust *trust);
void sharing_reached(void *arg, const char *name);
void sharing_noticed(void *arg, const struct hello *remote, struct bytes encoded);

/* --- secrets_key.c --- */
must_use enum status secrets_key_load(struct trust *trust, struct error *err);
must_use enum status secrets_key_set_aside(struct trust *trust, struct error *err);
void secrets_key_publish(struct trust *trust);
void secrets_key_noticed(struct trust *trust, const struct notice *notice);
void secrets_key_warn(const struct trust *trust);

/* --- sign_in.c --- */
void sign_in_digest(const struct config *config, uint8_t out[ROSTER_DIGEST_SIZE]);
void sign_in_publish(struct trust *trust);
void sign_in_use(struct trust *trust);
void sign_in_noticed(struct trust *trust, const struct notice *notice);

#endif
