#include "replication/raft/probe.h"

#include "replication/raft/raft_internal.h"

/* Returns the last entry that this member is known to have on its disk. */
static uint64_t stored_index(struct raft *r, uint64_t id)
{
    if (id == r->config.id)
        return r->log.persisted;

    const struct raft_progress *peer = raft_progress_of(r, id);
    return peer != NULL ? peer->match : 0;
}

static bool quorum_has_stored(struct raft *r, const struct raft_conf *next, uint64_t index)
{
    uint64_t stored[RAFT_MEMBERS_MAX] = {0};
    for (uint32_t i = 0; i < next->count; i++)
        stored[i] = stored_index(r, next->members[i].id);
    return raft_quorum_value(next, stored) >= index;
}

/* Ends the probe, and records a voter whose return would help. */
static enum status refuse(struct raft *r, const struct raft_conf *next, struct raft_probe *probe)
{
    uint64_t silent = 0, lagging = 0;
    for (uint32_t i = 0; i < next->count; i++) {
        const struct raft_progress *peer = raft_progress_of(r, next->members[i].id);
        if (peer == NULL || (next->members[i].role & RAFT_VOTER) == 0)
            continue;
        if (peer->silent_ticks >= r->config.election_ticks)
            silent = peer->id;
        else if (peer->match < probe->entry.index)
            lagging = peer->id;
    }

    *probe = (struct raft_probe){.missing = silent != 0 ? silent : lagging};
    return STATUS_NO_QUORUM;
}

static enum status append_probe(struct raft *r, struct raft_probe *probe)
{
    if (r->transfer_to != 0)
        return STATUS_CONFLICT;

    static const struct bytes nothing = {NULL, 0};
    TRY(raft_append_own(r, RAFT_ENTRY_NOOP, &nothing, 1));
    *probe = (struct raft_probe){.entry = r->log.last, .appended_tick = r->ticks};
    return STATUS_BUSY;
}

enum status raft_probe_change(struct raft *r, const struct raft_conf_change *change, uint32_t max_ticks,
                              struct raft_probe *probe)
{
    if (r->role != RAFT_LEADER)
        return STATUS_NO_LEADER;
    if (probe->entry.term != r->term)
        *probe = (struct raft_probe){.missing = 0};

    struct raft_conf next;
    TRY(raft_conf_simple(raft_active_conf(r), change, 1, &next));
    const enum status checked = raft_check_change(r, change, &next);
    if (checked == STATUS_NO_QUORUM)
        return refuse(r, &next, probe);
    TRY(checked);

    if (probe->entry.index == 0)
        return append_probe(r, probe);
    /* An old probe proves nothing, even if all have stored it. */
    if (r->ticks - probe->appended_tick > max_ticks)
        return refuse(r, &next, probe);
    return quorum_has_stored(r, &next, probe->entry.index) ? STATUS_OK : STATUS_BUSY;
}
