/* The core's state, shared by its files. Each file handles one message or task; comments at the fields name the
 * functions that may change them. */
#ifndef CHRONOS_REPLICATION_RAFT_RAFT_INTERNAL_H
#define CHRONOS_REPLICATION_RAFT_RAFT_INTERNAL_H

#include <assert.h>
#include <string.h>

#include "lib/base/id.h"
#include "replication/raft/log.h"
#include "replication/raft/memory.h"
#include "replication/raft/progress.h"
#include "replication/raft/quorum.h"
#include "replication/raft/raft.h"

/* A configuration in the log, or the oldest known one. */
struct conf_at {
    uint64_t index;
    struct raft_conf conf;
};

/* A write that was taken and is not yet durable. */
struct unstable_batch {
    uint64_t seq,
        last_index; /* last_index: the last entry that this write makes durable; a later truncation lowers it */
    bool hard_changed, install;
    struct raft_hard_state hard;
    uint64_t taken_at;       /* in ticks */
    uint64_t outpaced_ticks; /* for which it was the oldest write, and another voter had its entries on disk */
};

struct pending_read {
    uint64_t ctx, index, seq; /* seq 0: waits for this term's no-op */
    uint64_t mark;            /* a follower's read: the mark that the leader's answer repeats */
    uint64_t from;            /* raft id of the asking node; this node's own id for local reads */
    uint32_t waited_ticks;    /* a follower's read: ticks without an answer */
};

struct queued_message {
    struct raft_message message;
    uint64_t needs_seq; /* the message is sent once this write is durable */
};

struct incoming_snapshot {
    struct raft_snapshot_meta meta; /* last.index 0: none */
    uint64_t next;                  /* offset of the next chunk */
    uint64_t from, ctx;             /* of the newest chunk */
    bool storing;                   /* the owner is storing a chunk */
};

struct raft {
    struct raft_config config;
    struct raft_memory memory;
    struct random random;

    /* Persistent state (Raft, figure 2). Only raft.c changes term and vote; `taken` was handed to the disk,
     * `durable` is on it. */
    uint64_t term, vote;
    struct raft_hard_state durable_hard, taken_hard;
    struct raft_log log;

    /* Volatile state. */
    enum raft_role role; /* only raft_become_* changes it */
    uint64_t leader;     /* of this term; 0: unknown */
    uint64_t commit, applied, apply_given;
    uint64_t suspect_until; /* see raft_hard_state; only history.c changes it */
    uint64_t suspect_term;  /* the term in which it was set, or a later one */
    bool removed;
    bool disk_stalled;

    /* The newest configuration in the log is in force, committed or not (Thesis 4.1). The stack is derived from the
     * log. */
    struct conf_at confs[RAFT_CONF_STACK_MAX];
    uint32_t conf_count;

    /* Time, in ticks. */
    uint64_t ticks;
    uint32_t election_elapsed, election_timeout;
    uint32_t leader_silent; /* ticks since the last message from the leader */
    uint32_t heartbeat_elapsed, quorum_elapsed;

    /* Candidate. */
    int8_t votes[RAFT_MEMBERS_MAX]; /* by position in the configuration */
    bool by_transfer;

    /* Leader. */
    struct raft_progress progress[RAFT_MEMBERS_MAX]; /* by position in the configuration */
    uint64_t term_start;                             /* index of this term's no-op */
    uint64_t uncommitted_bytes;                      /* bytes of the proposals since this node became leader */
    uint64_t transfer_to;
    uint32_t transfer_elapsed;
    bool transfer_sent;
    bool beat_wanted;  /* the next raft_take sends heartbeats to all peers */
    uint64_t read_seq; /* counts read rounds of this leadership */

    struct pending_read *reads; /* config.max_reads elements; leader: all reads, follower: local ones */
    uint32_t read_count;
    struct raft_read_state *read_answers; /* 2 * config.max_reads elements, for the next raft_take */
    uint32_t read_answer_count;

    struct incoming_snapshot incoming;
    bool installing;    /* the install was handed out and is not finished */
    bool install_ready; /* the next raft_take hands out the install */
    struct raft_chunk chunk;
    void *chunk_data;
    bool chunk_ready;

    struct raft_snapshot_meta snapshot; /* newest snapshot that can be sent; last.index 0: none */
    bool snapshot_wanted;

    /* Output. */
    struct queued_message *queue; /* RAFT_MESSAGES_MAX elements */
    uint32_t queue_count;
    struct raft_message *messages; /* messages of the last raft_take; RAFT_MESSAGES_MAX elements */
    uint32_t message_count;
    struct unstable_batch *batches; /* ring of RAFT_BATCHES_MAX elements */
    uint32_t batch_head, batch_count;
    uint64_t next_seq, durable_seq;
    bool role_changed;
    struct raft_fetch fetches[RAFT_MEMBERS_MAX];
    struct raft_chunk_wanted chunks_wanted[RAFT_MEMBERS_MAX];
    uint64_t chunk_asked; /* mark of the newest chunk */
};

/* --- raft.c: roles and terms --- */
void raft_set_vote(struct raft *r, uint64_t id);
void raft_become_follower(struct raft *r, uint64_t leader);
void raft_become_pre_candidate(struct raft *r);
void raft_become_candidate(struct raft *r);
void raft_become_leader(struct raft *r);
void raft_reset_election_timer(struct raft *r);
void raft_heard_leader(struct raft *r, uint64_t leader);
bool raft_within_lease(const struct raft *r); /* the leader sent something within the minimum election timeout */
void raft_commit_to(struct raft *r, uint64_t index);

/* --- members.c: the active configuration --- */
const struct raft_conf *raft_active_conf(const struct raft *r);
uint64_t raft_active_conf_index(const struct raft *r);
bool raft_conf_committed(const struct raft *r);
uint32_t raft_place(const struct raft *r,
                    uint64_t id); /* position in the active configuration; RAFT_MEMBERS_MAX: not a member */
uint32_t raft_peer_places(const struct raft *r); /* number of elements of `progress` in use; 0 on a follower */
bool raft_is_voter(const struct raft *r);        /* in the active configuration */
bool raft_may_campaign(const struct raft *r);
void raft_push_conf(struct raft *r, uint64_t index, const struct raft_conf *conf);
void raft_truncate_confs(struct raft *r, uint64_t from);
void raft_confs_reset(struct raft *r, uint64_t index, const struct raft_conf *conf);
void raft_conf_changed(struct raft *r);           /* fits the leader's progress to the active configuration */
bool raft_progress_missing(const struct raft *r); /* there was no memory for the progress of a peer */
void raft_learner_ticks(struct raft *r);
/* Leader: checks the change that leads to `next`. Errors as for raft_propose_conf. */
must_use enum status raft_check_change(const struct raft *r, const struct raft_conf_change *change,
                                       const struct raft_conf *next);

/* --- election.c --- */
void raft_start_campaign(struct raft *r, bool by_transfer, bool pre);
void raft_recv_vote_request(struct raft *r, const struct raft_message *m);
void raft_recv_vote_response(struct raft *r, const struct raft_message *m);
void raft_recv_timeout_now(struct raft *r, const struct raft_message *m);
void raft_recv_removed(struct raft *r, const struct raft_message *m);
void raft_vote_durable(struct raft *r);

/* --- recv_append.c --- */
must_use enum status raft_check_append(
    const struct raft_message *m); /* checks the entries before anything else of the message is used */
must_use enum status raft_recv_append(struct raft *r, const struct raft_message *m, bool *ret_diverged);
void raft_recv_heartbeat(struct raft *r, const struct raft_message *m);

/* --- history.c --- */
/* True: this node lacks an entry that it has acknowledged; it is suspect from then on. */
bool raft_check_losses(struct raft *r, const struct raft_message *heartbeat);
void raft_check_regained(struct raft *r); /* the commit index or the durable end of the log has grown */
/* The message of a leader shows that its log differs from an entry that is committed here. */
bool raft_leader_lacks_commit(const struct raft *r, const struct raft_message *m);

/* --- recv_append_response.c --- */
void raft_peer_answered(struct raft_progress *progress);
void raft_recv_append_response(struct raft *r, const struct raft_message *m);
void raft_recv_heartbeat_response(struct raft *r, const struct raft_message *m);

/* --- replicate.c: the leader sends its log --- */
must_use enum status raft_append_own(struct raft *r, uint8_t type, const struct bytes *data, uint32_t count);
void raft_advance_commit(struct raft *r);
void raft_send_entries(struct raft *r); /* called by raft_take: sends each peer what it can have */
uint32_t raft_want_entries(struct raft *r);
void raft_quorum_check(struct raft *r);
struct raft_progress *raft_progress_of(struct raft *r, uint64_t id); /* NULL: not a member, or this node */

/* --- read_index.c --- */
void raft_reads_confirm(struct raft *r);
void raft_reads_term_committed(struct raft *r); /* this term's no-op is committed */
void raft_reads_fail(struct raft *r, enum status status);
void raft_reads_tick(struct raft *r);
void raft_recv_read(struct raft *r, const struct raft_message *m);
void raft_recv_read_response(struct raft *r, const struct raft_message *m);

/* --- transfer.c --- */
void raft_transfer_step(struct raft *r); /* sends TimeoutNow if the target is ready */
void raft_transfer_tick(struct raft *r);
void raft_disk_tick(struct raft *r);

/* --- snapshot.c --- */
void raft_recv_snapshot(struct raft *r, const struct raft_message *m);
void raft_recv_snapshot_response(struct raft *r, const struct raft_message *m);
void raft_begin_snapshot(struct raft *r,
                         struct raft_progress *progress); /* the peer's log ends before this node's log begins */
uint32_t raft_want_chunks(struct raft *r);
void raft_chunk_failed(struct raft *r,
                       struct raft_progress *p); /* the chunk could not be read, or the receiver starts again */
void raft_snapshot_tick(struct raft *r, struct raft_progress *progress);

/* --- take.c --- */
/* Queues `m` and fills in sender and term. raft_take returns it once what it promises is durable. */
void raft_send(struct raft *r, struct raft_message m);
void raft_acknowledge(struct raft *r, uint64_t to,
                      uint64_t match); /* for an APPEND_RESPONSE: the entries up to `match` are on this node */
void raft_batches_truncated(struct raft *r, uint64_t from);

#endif
