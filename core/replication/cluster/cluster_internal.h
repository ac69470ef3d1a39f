/* Shared by the files of this module. */
#ifndef CHRONOS_REPLICATION_CLUSTER_CLUSTER_INTERNAL_H
#define CHRONOS_REPLICATION_CLUSTER_CLUSTER_INTERNAL_H

#include "lib/base/data_dir.h"
#include "lib/base/limits.h"
#include "replication/applier/applier.h"
#include "replication/cluster/cluster.h"
#include "replication/cluster/heard.h"
#include "replication/cluster/members.h"
#include "replication/cluster/node.h"
#include "replication/cluster/pinning.h"
#include "replication/consensus/consensus.h"
#include "replication/forward/forward.h"
#include "replication/lease/lease.h"
#include "replication/log/log.h"
#include "replication/membership/membership.h"

struct cluster_stores {
    struct node_dirs dirs;
    struct log *log;
    struct applier *applier;
};

/* Locks the data directory, restores a snapshot if the configuration asks for it, opens log and state, and compares
 * them. Blocks. */
must_use enum status cluster_stores_open(const struct cluster_config *config, struct cluster_stores *ret,
                                         struct error *err);
void cluster_stores_close(struct cluster_stores *stores); /* accepts a zeroed one */

struct cluster {
    struct cluster_config config;
    struct cluster_stores stores;
    struct consensus *consensus;
    struct forward *forward;
    struct membership *membership;
    struct lease *lease;
    struct transport *transport; /* NULL: this node has no links */
    uint64_t frames_unknown;     /* skipped frames of newer versions */
    struct heard heard;
    struct pinning_ops pinning;
    const uint8_t *seed;                /* NULL: the links use no pinned keys */
    char http_address[HELLO_HTTP_SIZE]; /* of this node; "": unknown */
    bool is_clone;
    char returned_host[HELLO_ADDRESS_SIZE]; /* see cluster_returned_host */
    int64_t returned_ms;                    /* its last call; monotonic */

    uv_timer_t leader_timer;
    uv_poll_t clock_steps; /* becomes readable when the wall clock is set */
    int clock_fd;
    int open_handles;      /* open handles, including those of links and consensus */
    bool takes_proposals;  /* the value last passed to the runner's `lead` */
    bool is_campaign_owed; /* a single node leads as soon as its peers have answered */
    bool stopping, is_closing;
    void (*stopped)(void *arg);
    void *stopped_arg;
};

int64_t cluster_own_clock_ms(const struct cluster *cluster); /* this node's wall clock */

/* --- links.c --- */
must_use enum status links_open(struct cluster *cluster, struct error *err);
void links_close(struct cluster *cluster, void (*closed)(void *arg), void *arg);

/* --- machines.c --- */
bool machines_greet_stranger(void *arg, const struct hello *remote, const char *host); /* see struct transport_ops */

/* --- presence.c --- */
void presence_heard(struct cluster *cluster, const struct hello *remote); /* after heard_note: a frame or a new link */
void presence_receive(struct cluster *cluster, struct transport_link link, const struct hello *remote, bool is_dialled,
                      struct bytes payload);
void presence_look(struct cluster *cluster);                              /* ten times a second */
int64_t presence_silent_ms(const struct cluster *cluster, uint64_t node); /* at most a second for a healthy member */

/* --- pinning.c --- */
must_use enum status links_use_seed(struct cluster *cluster, struct error *err);
bool links_have_notices(const struct cluster *cluster);

#endif
