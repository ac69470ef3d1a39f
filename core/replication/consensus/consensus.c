/* Status, start and stop of the module. driver.c drives the raft core. */
#include "replication/consensus/consensus.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/limits.h"
#include "replication/consensus/consensus_internal.h"

/* --- status --- */

const struct consensus_status *consensus_status(const struct consensus *consensus)
{
    struct consensus_status *status = consensus->status;
    raft_status(consensus->raft, &status->core);
    status->conf =
        (struct raft_log_id){status->core.conf_index, raft_term_at(consensus->raft, status->core.conf_index)};
    status->is_elected = consensus_is_elected(consensus);
    status->is_leader = consensus->is_leader;
    status->is_led = consensus->is_led;
    status->was_led = consensus->contact.heard_ns != 0;
    status->is_cut_off = contact_is_cut_off(consensus);
    status->is_removed = consensus->is_removed;
    status->is_handing_over = consensus->handover.waiter.done != NULL;
    status->is_stopping = consensus->stopping;
    status->has_links = consensus->transport != NULL;
    status->applied_index = consensus->applied_index;
    status->feature_level = consensus->feature_level;
    status->proposals = proposals_count(consensus->proposals);
    status->commit_times = proposals_times(consensus->proposals);
    status->disk = consensus->disk;
    status->lacks_inodes = consensus->lacks_inodes;
    status->disk_free_bytes = consensus->disk_free_bytes;
    status->disk_directory = consensus->disk_directory;
    return status;
}

uint32_t consensus_feature_level(const struct consensus *consensus)
{
    return consensus->feature_level;
}

const struct raft_member *consensus_member(const struct consensus *consensus, uint64_t id)
{
    struct raft_status status;
    raft_status(consensus->raft, &status);
    return raft_conf_find(status.conf, id);
}

const struct raft_member *consensus_member_called(const struct raft_conf *conf, const char *name)
{
    for (uint8_t i = 0; i < conf->count; i++)
        if (strcmp(conf->members[i].name, name) == 0)
            return &conf->members[i];
    return NULL;
}

const struct snapshots *consensus_snapshots(const struct consensus *consensus)
{
    return consensus->snapshots;
}

bool consensus_is_to_found(const struct consensus *consensus)
{
    return consensus->founds;
}

bool consensus_is_blank(const struct consensus *consensus)
{
    return raft_last(consensus->raft).index == 0;
}

bool consensus_is_alone(const struct consensus *consensus)
{
    return consensus->is_alone;
}

void consensus_give_up(struct consensus *consensus)
{
    consensus->is_given_up = true;
}

/* --- start and stop --- */

enum status consensus_start_applier(struct consensus *consensus, struct error *err)
{
    return applier_start(consensus->config.applier, consensus_notify, consensus, err);
}

static enum status start_threads(struct consensus *consensus, struct error *err)
{
    enum status status = consensus_start_applier(consensus, err);
    return status == STATUS_OK ? log_start(consensus->config.log, consensus_notify, consensus, err) : status;
}

static enum status open_core(struct consensus *consensus, struct error *err)
{
    consensus->node = log_hard(consensus->config.log)->node;
    consensus->cluster_id = log_hard(consensus->config.log)->cluster_id;
    consensus->applied_index = consensus->given_index = state_applied(applier_state(consensus->config.applier)).index;
    return entries_make_core(consensus, err);
}

enum status consensus_open(const struct consensus_config *config, struct consensus **ret, struct error *err)
{
    struct consensus *consensus = calloc(1, sizeof *consensus);
    if (consensus == NULL)
        return error_no_memory(err);
    consensus->config = *config;
    consensus->noop_index = UINT64_MAX;
    batch_queue_init(&consensus->durable);
    batch_queue_init(&consensus->free_batches);
    batch_queue_init(&consensus->held);
    buffer_init(&consensus->stamped, ENTRY_SIZE_MAX);
    buffer_init(&consensus->wire, TRANSPORT_FRAME_MAX);
    consensus->status = calloc(1, sizeof *consensus->status);
    enum status status = consensus->status != NULL ? proposals_new(&consensus->proposals, err) : error_no_memory(err);
    if (status == STATUS_OK)
        status = boot_settle(consensus, err);
    if (status == STATUS_OK)
        status = open_core(consensus, err);
    if (status == STATUS_OK)
        status = install_open(consensus, err);
    if (status != STATUS_OK) {
        consensus_free(consensus);
        return status;
    }
    contact_begin(consensus);
    stamps_follow_state(consensus);
    *ret = consensus;
    return STATUS_OK;
}

enum status consensus_start(struct consensus *consensus, struct error *err)
{
    consensus_open_handles(consensus);
    return start_threads(consensus, err);
}

enum status consensus_campaign(struct consensus *consensus, struct error *err)
{
    if (raft_campaign(consensus->raft) != STATUS_OK)
        return error_set(err, STATUS_CONFLICT, "this node is not a voter of its own cluster");
    return STATUS_OK;
}

/* Core and state are empty: makes a new core from the log, which names this node as member. */
enum status consensus_found(struct consensus *consensus, const char *address, struct error *err)
{
    const struct consensus_ops *ops = &consensus->config.ops;
    log_stop(consensus->config.log);
    applier_stop(consensus->config.applier);
    raft_free(consensus->raft);
    consensus->raft = NULL;
    consensus->config.address = address;
    enum status status = boot_found(&consensus->config, err);
    if (status == STATUS_OK)
        status = boot_replay(consensus, err);
    if (status == STATUS_OK)
        status = open_core(consensus, err);
    if (status == STATUS_OK)
        status = start_threads(consensus, err);
    if (status != STATUS_OK)
        return status;
    ops->entered(ops->arg, &consensus->cluster_id);
    return raft_campaign(consensus->raft);
}

/* --- stopping --- */

void consensus_leave(struct consensus *consensus)
{
    consensus->stopping = true;
    consensus->stop_deadline_ns = consensus_deadline_ns(consensus);
    uv_ref((uv_handle_t *)&consensus->progress); /* keeps the loop running until the node has stopped */
    consensus_wake(consensus);
}

/* A single node applies all its proposals, so it waits for them. In a cluster it waits while there is a leader, and
 * no longer than a client waits. */
static bool must_wait(const struct consensus *consensus, bool others_wait)
{
    if (consensus->transport == NULL)
        return consensus->applied_index < raft_last(consensus->raft).index;
    bool is_handing_over = consensus->is_leader && consensus->handover.waiter.done != NULL;
    bool are_waiting = (proposals_count(consensus->proposals) > 0 || others_wait) &&
                       contact_has_leader(consensus); /* this node may become the next leader */
    return (is_handing_over || are_waiting) && consensus_monotonic_ns(consensus) < consensus->stop_deadline_ns;
}

/* Busy until all proposals are applied, or the disk is full. */
bool consensus_is_busy(const struct consensus *consensus, bool others_wait)
{
    struct log_stats log;
    struct applier_stats state;
    if (!applier_is_started(consensus->config.applier))
        return true; /* the snapshot install must end first */
    log_stats(consensus->config.log, &log);
    applier_stats(consensus->config.applier, &state);
    return must_wait(consensus, others_wait) && !log.out_of_space && !state.out_of_space;
}

static void on_part_closed(void *arg)
{
    struct consensus *consensus = arg;
    if (--consensus->open_handles == 0)
        consensus->closed(consensus->closed_arg);
}

static void on_handle_closed(uv_handle_t *handle)
{
    on_part_closed(handle->data);
}

void consensus_close(struct consensus *consensus, void (*closed)(void *arg), void *arg)
{
    log_stop(consensus->config.log);
    applier_stop(consensus->config.applier);
    proposals_abandon(consensus->proposals);
    handover_abandon(consensus);
    reads_abandon(consensus);
    consensus->closed = closed;
    consensus->closed_arg = arg;
    consensus->open_handles++;
    snapshots_close(consensus->snapshots, on_part_closed, consensus);
    uv_close((uv_handle_t *)&consensus->progress, on_handle_closed);
    uv_close((uv_handle_t *)&consensus->flush, on_handle_closed);
    uv_close((uv_handle_t *)&consensus->tick_timer, on_handle_closed);
    uv_close((uv_handle_t *)&consensus->expire_timer, on_handle_closed);
}

void consensus_free(struct consensus *consensus)
{
    if (consensus == NULL)
        return;
    raft_free(consensus->raft);
    entry_batch_free(consensus->durable.head);
    entry_batch_free(consensus->free_batches.head);
    entry_batch_free(consensus->held.head);
    buffer_deinit(&consensus->stamped);
    buffer_deinit(&consensus->wire);
    message_room_deinit(&consensus->room);
    proposals_free(consensus->proposals);
    snapshots_free(consensus->snapshots);
    free(consensus->status);
    free(consensus);
}
