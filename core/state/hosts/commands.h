/* Commands about hosts. Propose them only at feature level 3; the encoders write format 2 into an empty buffer. A list
 * has at most HOST_BATCH_MAX items. It is refused only if all its items are void (apply_result.stale_count). */
#ifndef CHRONOS_STATE_HOSTS_COMMANDS_H
#define CHRONOS_STATE_HOSTS_COMMANDS_H

#include "state/command.h"
#include "state/hosts/rows.h"

/* HOST_JOIN: uses the token and adds the host, which is lost until its first link. A repetition with the same name, key
 * and machine succeeds and costs no use. state_judge_join (read.h) says for each item what became of it. */
struct host_join {
    char name[HOST_NAME_TEXT_SIZE];
    uint8_t public_key[HOST_KEY_SIZE];
    uint8_t machine[HOST_DIGEST_SIZE];
    uint8_t token[HOST_DIGEST_SIZE]; /* digest of the secret; not used with is_local */
    int64_t is_local;                /* 1: the node vouches for it; it gets no tags and no `for` */
    char node[NODE_TEXT_SIZE], address[NODE_ADDRESS_MAX + 1]; /* for the audit log: which node it called, from where */
};
void host_join_encode(const struct host_join *items, uint32_t count, struct buffer *out);

/* HOST_PRESENCE. UP is void unless `public_key` is the host's valid key and `session` is that of the node's row; so a
 * node with a new session sends UP for all its links again. The others are void unless the host is up with `link`.
 * LOST promises that all leases of the host have ended. AWAY promises that the link sends nothing any more. */
enum presence_kind { PRESENCE_UP = 1, PRESENCE_LOST, PRESENCE_FACTS, PRESENCE_AWAY };
struct host_presence {
    int64_t kind, host;
    int64_t link; /* UP: the proposer chooses a random number, not 0, and finds it in the row afterwards */
    /* UP: */
    uint8_t public_key[HOST_KEY_SIZE];
    char node[NODE_TEXT_SIZE];
    int64_t session;
    struct id incarnation;
    char address[NODE_ADDRESS_MAX + 1];
    int64_t grace_ms;        /* that the node puts into assignments */
    struct host_facts facts; /* UP and FACTS; a list that is too long or damaged is left out */
    int64_t sent_until_ms;   /* AWAY: a stamp; the link has sent no attempt that was assigned later */
    struct bytes clone_boot; /* FACTS, level 9: a boot to add to `clone_boots` of the row; UP is void for such a boot */
    /* AWAY and LOST, level 10: attempts that the agent never got, each as id and u32 number. They are released. */
    struct bytes unsent;
};
enum { HOST_UNSENT_SIZE = sizeof(struct id) + 4 };
void host_presence_encode(const struct host_presence *items, uint32_t count, struct buffer *out);

/* HOST_EDIT: NOT_FOUND, VERSION_MISMATCH, TOO_LARGE. The result has the new version. */
enum { HOST_SETS_TAGS = 1, HOST_SETS_SCOPES = 2, HOST_SETS_DRAINING = 4, HOST_REMOVES = 8 };
struct host_edit {
    int64_t host;
    int64_t expected_version; /* 0: any */
    int64_t changes;          /* the bits above */
    struct bytes tags, scopes;
    int64_t is_draining;
};
void host_edit_encode(const struct host_edit *edit, struct buffer *out);

/* HOST_TOKEN: adds a token. EXISTS: its name or digest is taken. TOO_MANY: HOST_TOKENS_MAX have not ended. With
 * `replaces`, that host awaits its replacement from now on (NOT_FOUND: it is gone), and older such tokens for it go. */
void host_token_add_encode(const struct host_token *token, struct buffer *out);
/* HOST_REVOKE: NOT_FOUND. With `removes_hosts` the leader then removes the token's hosts, in steps. */
void host_token_revoke_encode(const char *name, bool removes_hosts, struct buffer *out);

/* HOST_KEY: stores the row with version + 1. STALE: the state does not have row->version (0: no key yet). */
void cluster_key_encode(const struct cluster_key_row *row, struct buffer *out);

/* HOST_ADDRESS: where agents reach the node, at most HOST_ADDRESSES_MAX bytes of texts; empty: nowhere. The row goes
 * with the node's own, and in a restore. */
void node_addresses_encode(const char *node, struct bytes addresses, struct buffer *out);

/* HOST_REPORT: agents report on their attempts, through `node`. An item is void unless the host run has that attempt
 * and no result. `session` is not used. The encoder leaves out items with impossible values.
 *   STARTED   also for an unknown run that the agent turns out to run
 *   FINISHED  outcome LOST: the agent cannot say what became of it. Only a movable run is then tried again
 *   RELEASED  the agent has not started the attempt and never will; the host run gets another one */
struct host_report {
    uint32_t host;   /* of the link, never one that the agent names */
    bool has_output; /* `node` stores or streams the whole output */
    struct run_report report;
};
void host_report_encode(const char *node, const struct host_report *items, uint32_t count, struct buffer *out);

/* ROLLOUT_CONTROL. NOT_FOUND: the run has no rollout, or not this host. CONFLICT: PAUSE or RESUME after the run has
 * ended; GIVE_UP of a host run that is not unknown. CANCEL (command.h) ends a rollout. */
enum rollout_action { ROLLOUT_PAUSE = 1, ROLLOUT_RESUME, ROLLOUT_GIVE_UP };
struct rollout_control {
    struct id execution;
    int64_t action;
    int64_t host; /* GIVE_UP */
};
void rollout_control_encode(const struct rollout_control *control, struct buffer *out);

/* HOST_STEP, by the leader: each rollout does a part of what is due, together about HOST_BATCH_MAX host runs. */
struct rollout_step {
    struct id execution;  /* zero: the work of the census */
    int64_t next_time_ms; /* a stamp: the job's first due time after the rollout began; 0: none */
    bool is_held;         /* a pause covers the run: no attempt starts until another step says otherwise */
};
void rollout_steps_encode(const struct rollout_step *items, uint32_t count, struct buffer *out);

#endif
