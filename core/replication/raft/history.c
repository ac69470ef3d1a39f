/* A follower compares its history with the leader's. Raft assumes that a disk keeps what it has acknowledged; a
 * snapshot of a virtual machine or a copy of the data directory breaks that. */
#include "replication/raft/raft_internal.h"

/* --- entries that this node has lost --- */

/* The position is one that this node has acknowledged; its term is 0 if the leader does not know it. */
static bool has_lost(const struct raft *r, struct raft_log_id acknowledged)
{
    if (acknowledged.index <= r->commit)
        return false;
    return acknowledged.index > r->log.last.index ||
           (acknowledged.term != 0 && !raft_log_matches(&r->log, acknowledged));
}

bool raft_check_losses(struct raft *r, const struct raft_message *heartbeat)
{
    const uint64_t last = heartbeat->hint.index;
    /* A newer leader has all committed entries, and its log may never grow to the end of an older leader's. */
    if (r->suspect_until > last && r->term > r->suspect_term) {
        r->suspect_until = last;
        r->suspect_term = r->term;
    }
    if (!has_lost(r, heartbeat->log))
        return false;
    if (r->suspect_until < last)
        r->suspect_until = last;
    r->suspect_term = r->term;
    return true;
}

void raft_check_regained(struct raft *r)
{
    if (r->commit >= r->suspect_until && r->log.persisted >= r->suspect_until)
        r->suspect_until = 0;
}

/* --- entries that the leader has lost --- */

/* The leader has an entry at `id`; hash 0: unknown. */
static bool contradicts_commit(const struct raft *r, struct raft_log_id id, uint64_t hash)
{
    if (id.term == 0 || id.index > r->commit)
        return false;
    if (id.index < r->log.base.index)
        return id.term > r->log.base.term; /* terms never fall within a log */
    uint64_t ours = raft_log_hash(&r->log, id.index);
    return !raft_log_matches(&r->log, id) || (ours != 0 && hash != 0 && ours != hash);
}

bool raft_leader_lacks_commit(const struct raft *r, const struct raft_message *m)
{
    if (m->type == RAFT_SNAPSHOT)
        return contradicts_commit(r, m->snapshot->last, m->snapshot->hash);
    if (m->type == RAFT_HEARTBEAT && contradicts_commit(r, m->hint, 0))
        return true;
    for (uint32_t i = 0; i < m->entry_count && m->entries[i].id.index <= r->commit; i++)
        if (contradicts_commit(r, m->entries[i].id, m->entries[i].hash))
            return true;
    return contradicts_commit(r, m->log, m->log_hash);
}
