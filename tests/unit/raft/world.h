/* A cluster of real cores in one thread. Each has its own disk; all share one pool of messages. Only the calls below
 * change anything, and each call checks Raft's guarantees afterwards; a broken one ends the scenario. */
#ifndef CHRONOS_TESTS_UNIT_RAFT_WORLD_H
#define CHRONOS_TESTS_UNIT_RAFT_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "replication/raft/raft.h"

enum { NODES_MAX = 24, INDEX_MAX = 8192, READS_MAX = 64 };

/* Prints file, line and the message, and ends the process. */
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void *get_memory(size_t size); /* zeroed */

/* --- disk.c: what a crash leaves --- */

struct disk {
    struct raft_hard_state hard;
    struct raft_log_id base;
    uint64_t base_hash;
    struct raft_conf base_conf; /* in force at base */
    uint64_t base_conf_index;
    struct raft_entry *entries; /* entries after base; data is owned */
    uint32_t count;
    uint64_t applied;                  /* of the state store */
    struct raft_snapshot_meta partial; /* a snapshot being received; last.index 0: none */
    uint64_t partial_size;
    bool removed;
};

struct disk_batch {
    uint64_t seq;
    bool hard_changed, install;
    struct raft_hard_state hard;
    uint64_t truncate_from;
    struct raft_entry *entries;
    uint32_t count;
    struct raft_snapshot_meta snapshot;
};

struct raft_entry *entries_copy(const struct raft_entry *from, uint32_t count);
void entries_free(struct raft_entry *entries, uint32_t count);
/* Appends an entry whose content depends only on index and term, so that equal ids are equal entries on all nodes. */
void disk_add(struct disk *disk, uint64_t term);
uint64_t disk_last(const struct disk *disk);
const struct raft_entry *disk_entry(const struct disk *disk, uint64_t index); /* NULL: none */
uint64_t disk_term(const struct disk *disk, uint64_t index);                  /* 0: no such entry */
uint64_t disk_hash(const struct disk *disk, uint64_t index);
void disk_write(struct disk *disk, const struct disk_batch *batch);
void disk_cut(struct disk *disk, uint64_t from); /* drops the entries from here on */
void disk_compact(struct disk *disk, uint64_t upto);
const struct raft_conf *disk_conf_at(const struct disk *disk, uint64_t index, struct raft_conf *space,
                                     uint64_t *ret_index);
void disk_deinit(struct disk *disk);
void batch_free(struct disk_batch *batch);

/* --- world.c --- */

struct read_seen {
    uint64_t ctx, at_least; /* at_least: highest committed index of any node when the read was asked for */
    bool answered;
    struct raft_read_state state;
};

struct node {
    uint64_t id;
    bool exists, up;
    struct raft *raft;
    struct raft_config config;
    struct disk disk;
    bool held;   /* writes wait for the command `release` */
    bool manual; /* only the command `take` takes actions */
    bool applies_held;
    bool bad_digest;         /* the next complete snapshot is damaged */
    bool stores_held;        /* chunks wait for the command `store` */
    bool fetches_fail;       /* reading entries from disk fails */
    struct raft_chunk chunk; /* the waiting chunk; its data is owned */
    struct raft_snapshot_meta chunk_of;
    struct disk_batch *batches[RAFT_BATCHES_MAX];
    uint32_t batch_count;
    uint64_t commit;     /* last seen value; it must not fall before a restart */
    enum raft_role role; /* last reported role */
    uint64_t leader;
    uint64_t snapshot_asked;
    uint64_t suspect_until; /* its disk lost entries up to this index that it may have acknowledged */
    struct read_seen reads[READS_MAX];
    uint32_t read_count;
};

struct packet {
    struct raft_message message; /* owns everything it points to */
    bool chosen;                 /* the current command selected it */
};

struct world {
    struct node nodes[NODES_MAX]; /* by id */
    struct packet **packets;
    uint32_t packet_count, packet_capacity;
    bool cut[NODES_MAX][NODES_MAX]; /* from, to */
    struct raft_config defaults;
    uint64_t chunk_bytes, snapshot_bytes;
    /* What the cluster has guaranteed so far. */
    uint64_t committed; /* highest committed index of any node */
    struct {
        uint64_t term, hash;
    } entries[INDEX_MAX];
    struct {
        uint64_t term, id;
    } leaders[256];
    uint32_t leader_count;
    uint32_t seeds;
};

struct world *world_new(void);
void world_free(struct world *w);
struct node *world_node(struct world *w, uint64_t id);                        /* fails if there is no such node */
void world_start(struct world *w, struct node *node, uint64_t suspect_until); /* starts from the node's disk */
void world_stop(struct world *w, struct node *node);                          /* loses what was not written */
void world_drain(struct world *w, struct node *node); /* carries out all actions, unless `manual` */
void world_take(struct world *w, struct node *node);  /* also if `manual` */
void world_persist(struct world *w, struct node *node, uint32_t batches);
void world_apply(struct world *w, struct node *node);
void world_store(struct world *w, struct node *node); /* stores the waiting chunk, if there is one */
void world_check(struct world *w);
struct raft_snapshot_meta world_snapshot_meta(const struct node *node, uint64_t index, uint64_t size);

/* Delivers a message. Returns OK, the core's refusal, or INTERNAL if the core reports divergence. */
enum status world_step(struct world *w, struct node *node, const struct raft_message *message);
enum status world_deliver(struct world *w, uint32_t position); /* removes it from the pool */
void world_remove_packet(struct world *w, uint32_t position);
void world_send(struct world *w,
                const struct raft_message *message); /* puts it into the pool, unless the link is cut */

#endif
