/* Installs a received snapshot in place of this node's state and log. It is loaded into a new store; one transaction
 * of the log switches to it; then the other modules see it. After a crash, the node has either the old state and log
 * or the new ones; the next start deletes the other store. */
#include <stdio.h>

#include "lib/base/fatal.h"
#include "lib/base/logging.h"
#include "replication/consensus/consensus_internal.h"

bool install_is_under_way(const struct consensus *consensus)
{
    return consensus->installing.stage != INSTALL_NONE;
}

/* --- switching --- */

static void switch_log(struct consensus *consensus, struct installing *installing)
{
    struct error err;
    struct entry_batch *batch;
    installing->stage = INSTALL_SWITCHING;
    if (entry_batch_new(&batch, &err) != STATUS_OK)
        fatal("out of memory for a batch of the log", &err);
    batch->install = &installing->hard;
    log_append(consensus->config.log, batch);
}

static void give_up(struct consensus *consensus, struct installing *installing, const struct error *why)
{
    struct error err;
    installing->stage = INSTALL_NONE;
    LOG_ERROR("a received snapshot cannot be installed; requesting it again", LOG_ERROR_FIELD(why));
    if (consensus_start_applier(consensus, &err) != STATUS_OK)
        fatal("the applier cannot be started again", &err);
    raft_installed(consensus->raft, false);
    entries_write_held(consensus);
}

static uint64_t known_index(const struct consensus *consensus)
{
    const struct raft_snapshot_meta *known = raft_snapshot(consensus->raft);
    return known != NULL ? known->last.index : 0;
}

static void keep_file(struct consensus *consensus, const struct raft_snapshot_meta *meta)
{
    raft_snapshot_taken(consensus->raft, meta);
    snapshots_keep(consensus->snapshots, meta, consensus_clock_ms(consensus), known_index(consensus));
}

void install_switched(struct consensus *consensus)
{
    struct installing *installing = &consensus->installing;
    if (installing->stage != INSTALL_SWITCHING)
        return;
    applier_switch(consensus->config.applier);
    installing->stage = INSTALL_NONE;
    consensus_replaced(consensus);
    keep_file(consensus, &installing->meta);
    LOG_INFO("a snapshot has replaced this node's state and log", LOG_U64("index", installing->meta.last.index));
}

/* --- preparing the install --- */

/* Committed entries are applied first, so that their waiters are answered. Running writes finish first too: the core
 * must learn of them before it learns that an install failed. */
static void load_if_drained(struct consensus *consensus, struct installing *installing)
{
    bool is_drained =
        consensus->applied_index >= consensus->given_index && consensus->submitted_seq == consensus->stored_seq;
    if (!is_drained || !applier_may_load(consensus->config.applier))
        return;
    installing->stage = INSTALL_LOADING;
    snapshots_path(consensus->snapshots, installing->meta.last.index, installing->kept);
    applier_load(consensus->config.applier, &(struct applier_snapshot){.file = snapshots_received(consensus->snapshots),
                                                                       .kept = installing->kept,
                                                                       .index = installing->meta.last.index,
                                                                       .hash = installing->meta.hash});
}

static void go_on(struct consensus *consensus)
{
    struct installing *installing = &consensus->installing;
    enum status status;
    struct error err;
    if (installing->stage == INSTALL_DRAINING)
        load_if_drained(consensus, installing);
    if (installing->stage != INSTALL_LOADING || !applier_take_loaded(consensus->config.applier, &status, &err))
        return;
    if (status == STATUS_OK)
        switch_log(consensus, installing);
    else
        give_up(consensus, installing, &err);
}

void install_begin(struct consensus *consensus, const struct raft_snapshot_meta *meta,
                   const struct raft_hard_state *hard)
{
    struct installing *installing = &consensus->installing;
    if (snapshots_is_closing(consensus->snapshots))
        return; /* the install was given up */
    installing->stage = INSTALL_DRAINING;
    installing->meta = *meta;
    installing->hard = (struct log_hard_state){
        .cluster_id = consensus->cluster_id,
        .node = consensus->node,
        .term = hard->term,
        .vote = hard->vote,
        .suspect_until = hard->suspect_until,
        .base = {.index = meta->last.index, .term = meta->last.term, .hash = meta->hash},
        .live = applier_live(consensus->config.applier) + 1,
        .conf_index = meta->conf_index,
        .conf = meta->conf,
    };
    (void)uv_async_send(&consensus->progress); /* in a later turn, because the core's output is in use */
}

/* --- events of the snapshots --- */

static void send_chunk(struct consensus *consensus, const struct snapshot_done *done)
{
    struct raft_message message = {.type = RAFT_SNAPSHOT,
                                   .from = consensus->node,
                                   .to = done->peer,
                                   .term = raft_term(consensus->raft),
                                   .log = done->meta.last,
                                   .snapshot = &done->meta,
                                   .offset = done->offset,
                                   .ctx = done->ctx,
                                   .chunk = done->chunk};
    if (raft_role(consensus->raft) == RAFT_LEADER && consensus->transport != NULL)
        (void)consensus_send(consensus, &message); /* if it is lost, the core asks again */
}

static void on_done(void *arg)
{
    struct consensus *consensus = arg;
    struct snapshot_done done;
    if (!snapshots_take(consensus->snapshots, &done))
        return;
    switch (done.event) {
    case SNAPSHOT_WRITTEN:
        if (done.is_ok)
            raft_snapshot_taken(consensus->raft, &done.meta);
        snapshots_keep(consensus->snapshots, &done.meta, done.created_ms, known_index(consensus));
        break;
    case SNAPSHOT_READ:
        if (done.is_ok)
            send_chunk(consensus, &done);
        else
            raft_report(consensus->raft, done.peer, RAFT_SNAPSHOT_FAILED);
        break;
    case SNAPSHOT_STORED:
        raft_stored(consensus->raft, &done.meta, done.next, done.is_ok);
        break;
    }
}

/* --- writing snapshots --- */

enum status consensus_take_snapshot(struct consensus *consensus, struct waiter waiter, struct error *err)
{
    if (consensus->stopping)
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down");
    if (consensus->applied_index == 0)
        return error_set(err, STATUS_NOT_READY, "this node has no state yet");
    return snapshots_want(consensus->snapshots, waiter, consensus_deadline_ns(consensus), err);
}

/* Whether the node may start a snapshot by itself. */
static bool may_take(const struct consensus *consensus)
{
    return snapshots_is_idle(consensus->snapshots) && snapshots_has_room(consensus->snapshots) &&
           !install_is_under_way(consensus);
}

void install_take_for_peer(struct consensus *consensus)
{
    struct error err;
    if (may_take(consensus) && consensus_take_snapshot(consensus, NO_WAITER, &err) != STATUS_OK)
        LOG_WARN("cannot write a snapshot for a node that needs one", LOG_ERROR_FIELD(&err));
}

void install_step(struct consensus *consensus)
{
    struct raft_status status;
    struct error err;
    if (snapshots_is_closing(consensus->snapshots))
        return;
    if (snapshots_is_due(consensus->snapshots, consensus->applied_index) && !consensus->stopping &&
        may_take(consensus) && consensus_take_snapshot(consensus, NO_WAITER, &err) != STATUS_OK)
        LOG_WARN("cannot write a snapshot", LOG_ERROR_FIELD(&err));
    raft_status(consensus->raft, &status);
    snapshots_step(consensus->snapshots, &(struct snapshot_situation){.applied_index = consensus->applied_index,
                                                                      .conf = status.conf,
                                                                      .conf_index = status.conf_index,
                                                                      .known_index = known_index(consensus),
                                                                      .may_begin = !install_is_under_way(consensus)});
    go_on(consensus);
}

static void on_look(void *arg)
{
    install_step(arg);
}

enum status install_open(struct consensus *consensus, struct error *err)
{
    const struct consensus_config *config = &consensus->config;
    struct snapshots_config snapshots = {
        .loop = config->loop,
        .clock = config->clock,
        .data_dir = &config->dirs->data,
        .node_id = config->node_id,
        .cluster_id = &consensus->cluster_id,
        .threshold = config->snapshot_threshold,
        .interval_ms = config->snapshot_interval_ms,
        .retain = config->retain_snapshots,
        .log = config->log,
        .applier = consensus->config.applier,
        .done = on_done,
        .look = on_look,
        .arg = consensus,
    };
    return snapshots_open(&snapshots, &consensus->snapshots, err);
}
