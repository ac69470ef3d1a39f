/* Hosts, their tokens and the key of the cluster (feature level 3; docs/internals/formats.md, "Hosts"). A host is a
 * machine with an agent. Lists of texts (state/rows/members.h) and other bytes are borrowed from the row. Times are
 * the leader's wall clock, unless they are called stamps. */
#ifndef CHRONOS_STATE_HOSTS_ROWS_H
#define CHRONOS_STATE_HOSTS_ROWS_H

#include "state/rows/record.h"

enum {
    HOST_NAME_TEXT_SIZE = HOST_NAME_BYTES_MAX + 1,
    HOST_KEY_SIZE = 32,    /* an Ed25519 public key */
    HOST_DIGEST_SIZE = 32, /* SHA-256 */
    HOST_FACT_TEXT_SIZE = 64,
    INCARNATION_BOOT_SIZE = 8, /* an incarnation begins with a digest of the boot id alone */
    HOST_SKEW_MAX_MS = 5000,   /* beyond it the clock of a host is wrong */
    HOST_CLONE_BOOTS_MAX = 32,
};

/* What a host reports about itself. It is shown, and grants nothing. */
struct host_facts {
    char system[HOST_FACT_TEXT_SIZE], architecture[HOST_FACT_TEXT_SIZE], version[HOST_FACT_TEXT_SIZE];
    int64_t feature_level;
    int64_t is_paused;  /* 1: `chronos agent pause`; the host gets no new runs */
    int64_t skew_ms;    /* level 4: by how much its clock is ahead of its node's, in whole seconds; 0: under 2 s */
    int64_t restore_ms; /* level 4: the time of the restore since which the state has all that the host has reported */
    struct bytes executors, users; /* texts, at most HOST_FACT_LIST_MAX bytes each */
    struct bytes units;            /* likewise; level 4 */
    /* Level 7: */
    int64_t is_booting;    /* 1: late runs wait (lib/base/process/boot.h) */
    int64_t syncs_journal; /* 1: an attempt without a lease is on its disk before it starts */
    /* Level 9: */
    int64_t exposes_data; /* 1: a plugin can read the agent's key and data, because the host has no Landlock */
};

/* The executor that starts `units`. It is in no list of executors, because each agent has it from this level on. */
#define UNIT_EXECUTOR "systemd"
enum { UNIT_AGENT_LEVEL = 4 };

/* Table `hosts`, key = serial. Serials begin at 1 and are never used again. */
struct host_row {
    uint32_t serial;
    char name[HOST_NAME_TEXT_SIZE];
    struct bytes tags;   /* texts, "key=value" */
    struct bytes scopes; /* likewise: `for` */
    int64_t version;     /* each join and each edit adds 1; presence does not */
    int64_t joined_ms;
    uint8_t public_key[HOST_KEY_SIZE];
    uint8_t machine[HOST_DIGEST_SIZE]; /* digest of machine id and hardware UUID */
    char token[PRINCIPAL_TEXT_SIZE];   /* with which it joined; "": it joined locally */
    int64_t is_ephemeral, is_draining;
    int64_t drained_ms;         /* level 4: when its newest drain began */
    int64_t awaits_replacement; /* 1: its key is not valid any more, and it gets no runs */
    /* Level 4: when `host replace` cut the old key off, and its link then. 0 from the second link of the new key on. */
    int64_t cut_off_ms, cut_off_link;
    /* Presence. A host that has joined and never had a link is lost. */
    int64_t is_up, since_ms;
    char node[NODE_TEXT_SIZE]; /* of the newest link, as the next four */
    int64_t session, link;
    struct id incarnation;              /* digest of the agent's journal id and boot id */
    char address[NODE_ADDRESS_MAX + 1]; /* from which the agent came */
    struct host_facts facts;
    int64_t grace_ms; /* between a cancel and the forced end, in the assignments of that node */
    int64_t is_away;  /* 1: that link has ended. The host gets no new runs, and keeps its others until it is lost */
    int64_t sent_until_ms; /* a stamp; with is_away, no node has sent an attempt that was assigned later */
    /* Level 9: the boots that called with its key while another boot answered, the oldest first. Each has
     * INCARNATION_BOOT_SIZE bytes. They get no link. The join of a replacement empties the list. */
    struct bytes clone_boots;
};
bool host_has_clone_boot(const struct host_row *host, const void *boot); /* reads INCARNATION_BOOT_SIZE bytes */
/* Why the host gets no new run: HOST_DRAINING, HOST_ABSENT, HOST_PAUSED; NONE: it gets one. */
enum reason host_obstacle(const struct host_row *host);

/* A token stays listed when it has ended, until it is revoked or a new one needs its place. */
struct host_token {
    char name[PRINCIPAL_TEXT_SIZE];
    uint8_t digest[HOST_DIGEST_SIZE]; /* of the secret */
    struct bytes names;               /* texts: patterns for the name of a host; empty: any */
    struct bytes tags, scopes;        /* that its hosts get */
    int64_t uses;                     /* how many hosts may join; 0: no limit */
    int64_t expires_ms;               /* 0: never */
    int64_t is_ephemeral;
    int64_t replaces; /* serial of the one host that gets a new key with it, and keeps all else; the use deletes it */
    /* Set by apply: */
    int64_t used, created_ms;
    char created_by[PRINCIPAL_TEXT_SIZE];
    int64_t is_revoked; /* 1: it is deleted as soon as its hosts are */
};
bool host_token_has_ended(const struct host_token *token, int64_t now_ms); /* revoked, expired or used up */

/* The key that agents pin. The state does not look into the pairs. */
struct cluster_key_pair {
    uint8_t public_key[HOST_KEY_SIZE]; /* zero: there is no pair */
    struct bytes secret;               /* the private half, at most CLUSTER_KEY_SECRET_MAX bytes */
    struct bytes sealed_with;          /* names the key of the keyring that encrypts `secret`; empty: it is plain */
    int64_t created_ms;
};
enum { CLUSTER_KEY_SECRET_MAX = 1024 };
struct cluster_key_row {
    int64_t version; /* from 1; each change adds 1 */
    struct cluster_key_pair current, previous, next;
    int64_t rotated_ms;
};

/* Counts over all hosts. */
struct host_census {
    int64_t newest; /* serial */
    int64_t hosts, lost;
    int64_t open_runs; /* host runs that have not ended, with the unknown ones */
    /* For apply and the scheduler; stamps, 0: never. */
    int64_t visit_ms;  /* since when host runs must be compared with their hosts */
    int64_t survey_ms; /* when all hosts are looked at: for removals and messages */
    int64_t settle_ms; /* level 9: when the next late failure has waited long enough for its backlog */
    int64_t told_ms;   /* wall clock of the newest survey, if a message about lost hosts is open; otherwise 0 */
    int64_t turn;      /* the host that got the newest movable run */
};

#endif
