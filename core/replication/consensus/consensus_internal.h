/* Shared by the files of this module. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_CONSENSUS_INTERNAL_H
#define CHRONOS_REPLICATION_CONSENSUS_CONSENSUS_INTERNAL_H

#include "lib/base/limits.h"
#include "replication/consensus/consensus.h"
#include "replication/consensus/contact.h"
#include "replication/consensus/handover.h"
#include "replication/consensus/install.h"
#include "replication/consensus/losses.h"
#include "replication/consensus/message.h"
#include "replication/consensus/open_edits.h"
#include "replication/consensus/proposals.h"
#include "replication/consensus/reads.h"
#include "replication/consensus/slow_writes.h"
#include "replication/consensus/stamps.h"

enum { CORE_TICK_MS = 10 };

/* Batches submitted before the batch `seq` have no valid entries from `from` on. */
struct truncation {
    uint64_t seq, from;
};

/* For slow_writes.c. */
struct write_times {
    struct write_start {
        uint64_t tick;
        int64_t monotonic_ms;
    } starts[RAFT_BATCHES_MAX];   /* a ring */
    uint64_t submitted, finished; /* numbers of batches */
    struct slow_writes slow;
    uint64_t slow_tick, logged_tick; /* when the newest slow write ended, and when one was last logged */
    uint64_t sync_ticks[2];          /* how long the newest two syncs took */
    uint64_t synced_tick;            /* when the newest one ended */
};

struct consensus {
    struct consensus_config config;
    struct raft *raft;
    uint64_t node;                   /* this node's raft id */
    struct id cluster_id;            /* zero: this node belongs to no cluster yet */
    bool is_alone;                   /* the log names no other member, so all its entries are committed */
    bool founds;                     /* the log is empty and this node is to found a cluster */
    struct transport *transport;     /* NULL: no other nodes */
    struct consensus_status *status; /* filled by consensus_status */

    struct proposals *proposals;
    struct reads reads;
    struct handover handover;
    struct open_edits open_edits;
    struct snapshots *snapshots;
    struct installing installing;
    struct contact contact;
    struct losses losses;
    struct write_times write_times;
    struct message_room room;
    struct buffer wire; /* buffer for an outgoing message */

    bool is_leader, is_led; /* values last passed to `lead` and `led` */
    bool is_given_up;       /* this node leaves its own cluster for another one: it refuses writes of clients */
    bool is_removed;        /* value last written to the log */
    uint32_t out_looks;     /* number of consecutive checks that found this node outside the configuration */
    bool stopping;
    uint64_t stop_deadline_ns;
    uint64_t ticks;

    uv_async_t progress;   /* log or applier has a result */
    uv_prepare_t flush;    /* at the end of a turn, writes its proposals to the log in one batch */
    uv_timer_t tick_timer; /* calls raft_tick; runs only while the core waits for other nodes */
    uv_timer_t expire_timer;
    int open_handles; /* open handles, including those of the snapshots */
    void (*closed)(void *arg);
    void *closed_arg;

    struct batch_queue durable; /* written and not committed yet */
    struct batch_queue held;    /* written after the snapshot is installed */
    /* Seqs of the batches that the core learns about. If they are equal, no write is running. */
    uint64_t submitted_seq, stored_seq;
    struct truncation truncations[RAFT_BATCHES_MAX]; /* for batches that are being written, by seq */
    uint32_t truncation_count;
    struct batch_queue free_batches;
    uint64_t waiting_bytes; /* bytes of the entries that are not applied yet */
    uint64_t replaced_from; /* another leader replaced the entries from this index on since the last check; 0: none */
    struct buffer stamped;  /* buffer for a command on its way into the core */

    uint64_t given_index;               /* last index given to the applier */
    uint64_t noop_index, applied_index; /* noop_index: of this leadership; UINT64_MAX: this node does not lead */
    int64_t last_stamp_ms;              /* see stamps.h */
    int64_t stamped_ms;                 /* monotonic time at which `last_stamp_ms` was seen */
    uint32_t feature_level;             /* in force, as applied on this node */
    enum disk_state disk;
    bool lacks_inodes; /* this alone stops nothing */
    int64_t disk_free_bytes;
    const char *disk_directory; /* the directory with this free space */
};

/* --- boot.c --- */
/* Makes this node the only member of a new cluster, in the log. */
must_use enum status boot_found(const struct consensus_config *config, struct error *err);
/* Writes term and vote again. An empty node that no other node can reach founds its cluster; a single node replays
 * its log. */
must_use enum status boot_settle(struct consensus *consensus, struct error *err);
must_use enum status boot_replay(struct consensus *consensus, struct error *err);

/* --- driver.c --- */
uint64_t consensus_monotonic_ns(const struct consensus *consensus);
int64_t consensus_monotonic_ms(const struct consensus *consensus);
int64_t consensus_clock_ms(const struct consensus *consensus); /* this node's wall clock */
/* Carries out the core's output: writes, applies, answers reads, sends messages. Call it after every input. */
void consensus_drive(struct consensus *consensus);
bool consensus_is_elected(const struct consensus *consensus);                         /* as in the status */
void consensus_tick(struct consensus *consensus);                                     /* passes time to the core */
bool consensus_send(struct consensus *consensus, const struct raft_message *message); /* false: dropped */
/* Tells all modules that a snapshot has replaced state and log. */
void consensus_replaced(struct consensus *consensus);
void consensus_open_handles(struct consensus *consensus); /* those of the loop that call the driver */
void consensus_notify(void *arg);                         /* the log or the applier has something; any thread */

/* --- consensus.c --- */
must_use enum status consensus_start_applier(struct consensus *consensus, struct error *err);

/* --- entries.c --- */
/* Makes the core from log and state. */
must_use enum status entries_make_core(struct consensus *consensus, struct error *err);
void entries_write(struct consensus *consensus, const struct raft_output *out);
void entries_apply(struct consensus *consensus, uint64_t first, uint64_t last);
void entries_take_durable(struct consensus *consensus); /* tells the core what is durable */
void entries_take_fetched(struct consensus *consensus); /* passes entries read from the log to the core */
void entries_want(struct consensus *consensus, const struct raft_output *out);
void entries_recycle(struct consensus *consensus);
void entries_write_held(struct consensus *consensus); /* the snapshot was installed, or installing it failed */
void entries_forget_log(struct consensus *consensus);
/* Records whether the cluster has removed this node, also for the next start. */
void entries_note_removed(struct consensus *consensus, bool removed);

#endif
