/* What a leader knows about one peer, and how much it may send to it. */
#ifndef CHRONOS_REPLICATION_RAFT_PROGRESS_H
#define CHRONOS_REPLICATION_RAFT_PROGRESS_H

#include "replication/raft/memory.h"

struct inflight_message {
    uint64_t last_index;
    uint32_t bytes;
};

struct raft_progress {
    uint64_t id; /* 0: unused */
    enum raft_progress_state state;
    uint64_t match, next; /* match < next */
    uint64_t commit_sent; /* highest commit index sent to the peer */
    bool paused;          /* probing: one message is unanswered; replicating: the window is full */
    bool send_empty;      /* send one message without entries */
    bool active;          /* the peer answered since the last quorum check */
    bool lost;            /* its last answer to a heartbeat said that its disk has lost entries */
    uint32_t silent_ticks;
    uint64_t read_seq; /* newest read round that the peer echoed */

    struct inflight_message *inflight; /* ring of `window` elements */
    uint32_t head, count, window;
    uint32_t allowed; /* messages that may be in flight: 1 while probing, one more for each accepted message, up to
                         `window` */
    uint64_t inflight_bytes;

    bool fetch_wanted, fetching; /* entries from the owner's disk: to be requested; requested */
    bool fetch_failed;           /* do not request them again before the peer answers */
    struct raft_entry *fetched;  /* entries from disk, sent next; they own their data */
    uint32_t fetched_count;
    uint64_t fetched_hash; /* running hash before `fetched` */

    struct raft_log_id snapshot; /* the snapshot being sent */
    uint64_t snapshot_offset, snapshot_size;
    bool chunk_wanted, chunk_sent;
    uint64_t chunk_answered;          /* ignore answers to chunks up to this mark */
    uint32_t chunk_ticks, chunk_wait; /* ticks since the chunk was requested; ticks until it is requested again */
    uint32_t snapshot_failures;

    /* Thesis 4.2.1: a learner that reaches this index within an election timeout has caught up */
    uint64_t round_target;
    uint32_t rounds, round_ticks;
    bool caught_up;
};

must_use enum status raft_progress_init(struct raft_progress *p, const struct raft_memory *memory, uint64_t id,
                                        uint64_t last, uint32_t window);
void raft_progress_deinit(struct raft_progress *p, const struct raft_memory *memory);
void raft_progress_drop_fetched(struct raft_progress *p, const struct raft_memory *memory);

void raft_progress_become_probe(struct raft_progress *p);
void raft_progress_become_replicate(struct raft_progress *p);
void raft_progress_become_snapshot(struct raft_progress *p, struct raft_log_id snapshot, uint64_t size);

/* The peer has every entry up to `match`. False: the answer is stale. */
bool raft_progress_accept(struct raft_progress *p, uint64_t match);
/* The peer refused the entries after `refused`; `hint` is where its log may match. False: the refusal is stale. */
bool raft_progress_reject(struct raft_progress *p, uint64_t refused, uint64_t hint);
/* The peer's disk has lost acknowledged entries; `hint` is where its log may match. Commits that counted on them
 * stand: the peer does not vote or campaign until it has all of them again. */
void raft_progress_forget(struct raft_progress *p, uint64_t hint);
void raft_progress_sent(struct raft_progress *p, uint64_t last_index, uint32_t entry_count, uint64_t bytes,
                        uint64_t max_bytes);
bool raft_progress_window_full(const struct raft_progress *p, uint64_t max_bytes);
void raft_progress_free_to(struct raft_progress *p, uint64_t index);

#endif
