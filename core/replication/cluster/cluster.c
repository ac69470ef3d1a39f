#include "replication/cluster/cluster.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/base/timer.h"
#include "lib/base/turn.h"
#include "replication/cluster/cluster_internal.h"
#include "state/command.h"
#include "state/level.h"

enum { TIMER_MAX_MS = 24 * 60 * 60 * 1000 }; /* a longer wait is shortened to a day, which is harmless */

/* --- time --- */

int64_t cluster_own_clock_ms(const struct cluster *cluster)
{
    return clock_read_wall_ms(cluster->config.clock);
}

int64_t cluster_wall_ms(const struct cluster *cluster)
{
    return lease_wall_ms(cluster->lease);
}

int64_t cluster_clock_tolerance_ms(const struct cluster *cluster)
{
    return lease_clock_tolerance_ms(cluster->lease);
}

bool cluster_clock_agrees(const struct cluster *cluster)
{
    return lease_clock_agrees(cluster->lease);
}

int64_t cluster_now_ms(const struct cluster *cluster)
{
    return consensus_now_ms(cluster->consensus);
}

int64_t cluster_stamp_ahead_ms(const struct cluster *cluster)
{
    return consensus_stamp_ahead_ms(cluster->consensus);
}

/* --- the scheduler on the leader --- */

static void run_leader(struct cluster *cluster);

static void on_leader_timer(uv_timer_t *timer)
{
    run_leader(timer->data);
}

/* Calls the scheduler and sets the timer to the time that it returns. */
static void run_leader(struct cluster *cluster)
{
    if (!consensus_status(cluster->consensus)->is_leader || cluster->stopping)
        return;
    /* Only the wall clock makes a run due: a stamp that is ahead of it must not start anything early. */
    int64_t now = cluster_own_clock_ms(cluster);
    int64_t next = cluster->config.leader.run(cluster->config.leader.arg, now);
    if (next == INT64_MAX) {
        (void)uv_timer_stop(&cluster->leader_timer); /* cannot fail */
        return;
    }
    int64_t delay = next > now ? next - now : 0;
    if (delay > TIMER_MAX_MS)
        delay = TIMER_MAX_MS;
    if (delay == 0 && turn_is_long())
        delay = 1;                        /* libuv before 1.45 runs a timer of 0 ms again within the same turn */
    uv_update_time(cluster->config.loop); /* the timer counts from the loop's time, which may be old */
    timer_start(&cluster->leader_timer, on_leader_timer, (uint64_t)delay, 0);
}

static void on_clock_step(uv_poll_t *poll, int status, int events)
{
    struct cluster *cluster = poll->data;
    (void)status;
    (void)events;
    if (clock_watch_take(cluster->clock_fd))
        LOG_WARN("the wall clock was changed");
    run_leader(cluster);
}

/* --- requests --- */

enum status cluster_propose(struct cluster *cluster, enum proposal_class class, struct bytes command,
                            struct waiter waiter, struct error *err)
{
    const uint32_t level = cluster_feature_level(cluster);
    if (level < LEVEL_FLOOR && !consensus_status(cluster->consensus)->is_led)
        return consensus_refuse(cluster->consensus, err); /* A node without data has level 1, too. */
    TRY(feature_level_check_floor(level, err));
    return forward_propose(cluster->forward, class, command, waiter, err);
}

enum status cluster_ask_output(struct cluster *cluster, const char *node, const struct output_range *range,
                               struct waiter waiter, struct error *err)
{
    return forward_read_output(cluster->forward, node, range, waiter, err);
}

void cluster_attach_output(struct cluster *cluster, output_read read, void *arg)
{
    forward_attach_output(cluster->forward, read, arg);
}

enum status cluster_pass(struct cluster *cluster, const char *node, struct bytes request, struct waiter waiter,
                         struct error *err)
{
    return forward_pass(cluster->forward, node, request, waiter, err);
}

void cluster_attach_passed(struct cluster *cluster, void (*handle)(void *arg, uint64_t node, uint64_t id, struct bytes),
                           void *arg)
{
    forward_attach_passed(cluster->forward, handle, arg);
}

void cluster_answer_passed(struct cluster *cluster, uint64_t node, uint64_t id, struct bytes answer)
{
    forward_answer_passed(cluster->forward, node, id, answer);
}

enum status cluster_read_index(struct cluster *cluster, struct waiter waiter, struct error *err)
{
    return consensus_read(cluster->consensus, waiter, err);
}

enum status cluster_invite(struct cluster *cluster, const char *name, const char *address,
                           const struct requester *requester, struct waiter waiter, struct error *err)
{
    return membership_ask(cluster->membership, &(struct member_request){REQUEST_INVITE, 0, name, address, requester},
                          waiter, err);
}

enum status cluster_remove(struct cluster *cluster, const char *name, const struct requester *requester,
                           struct waiter waiter, struct error *err)
{
    return membership_ask(cluster->membership, &(struct member_request){REQUEST_REMOVE, 0, name, "", requester}, waiter,
                          err);
}

enum status cluster_transfer(struct cluster *cluster, const char *name, struct waiter waiter, struct error *err)
{
    return membership_ask(cluster->membership, &(struct member_request){REQUEST_TRANSFER, 0, name, "", NULL}, waiter,
                          err);
}

/* --- callbacks of consensus --- */

static void on_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    struct cluster *cluster = arg;
    if (changes->draining)
        membership_read_state(cluster->membership);
    cluster->config.leader.changes(cluster->config.leader.arg, changes, applied);
    cluster->config.runner.changes(cluster->config.runner.arg, changes, applied);
    if (changes->roster && links_have_notices(cluster))
        cluster->pinning.roster_changed(cluster->pinning.arg);
}

static void on_answered(void *arg)
{
    const struct cluster *cluster = arg;
    forward_applied(cluster->forward);
}

static void look_at_members(struct cluster *cluster)
{
    if (cluster->transport != NULL)
        lease_look(cluster->lease);
    membership_look(cluster->membership);
}

static void on_lead(void *arg, bool is_leader)
{
    struct cluster *cluster = arg;
    if (cluster->config.leader.lead != NULL)
        cluster->config.leader.lead(cluster->config.leader.arg, is_leader);
    look_at_members(cluster);
}

static void on_led(void *arg, bool is_led, bool is_news)
{
    struct cluster *cluster = arg;
    if (is_news)
        membership_led(cluster->membership, is_led);

    const bool is_below_floor = cluster_feature_level(cluster) < LEVEL_FLOOR;
    if (is_below_floor)
        membership_raise_level(cluster->membership);

    const bool takes_proposals = is_led && !is_below_floor;
    if (takes_proposals != cluster->takes_proposals && cluster->config.runner.lead != NULL) {
        cluster->takes_proposals = takes_proposals;
        cluster->config.runner.lead(cluster->config.runner.arg, takes_proposals);
    }
    lease_follow(cluster->lease);
}

static void on_entered(void *arg, const struct id *cluster_id)
{
    const struct cluster *cluster = arg;
    membership_entered(cluster->membership, cluster_id);
}

static void on_replaced(void *arg)
{
    struct cluster *cluster = arg;
    cluster->config.leader.reload(cluster->config.leader.arg);
    cluster->config.runner.reload(cluster->config.runner.arg);
    forward_applied(cluster->forward);
    membership_replaced(cluster->membership);
    if (links_have_notices(cluster))
        cluster->pinning.roster_changed(cluster->pinning.arg);
}

/* A single node has no leader to wait for. */
static enum status campaign_if_alone(struct cluster *cluster, struct error *err)
{
    if (!cluster->is_campaign_owed || !membership_may_campaign(cluster->membership))
        return STATUS_OK;
    cluster->is_campaign_owed = false;
    return consensus_campaign(cluster->consensus, err);
}

static void on_look(void *arg)
{
    const struct cluster *cluster = arg;
    struct error err;
    if (campaign_if_alone(arg, &err) != STATUS_OK)
        LOG_DEBUG("cannot start an election immediately", LOG_ERROR_FIELD(&err)); /* its ticks have started one */
    look_at_members(arg);
    presence_look(arg);
    if (links_have_notices(cluster) && !cluster->stopping)
        cluster->pinning.look(cluster->pinning.arg);
}

static void on_driven(void *arg)
{
    const struct cluster *cluster = arg;
    membership_follow(cluster->membership);
}

/* Not through the timer: the turn of the loop ends with the write to the log, and the offers belong into it. */
static void on_reported(void *arg, struct bytes command, uint64_t index)
{
    struct cluster *cluster = arg;
    const struct leader_ops *leader = &cluster->config.leader;
    if (leader->reported != NULL && leader->reported(leader->arg, command, index))
        run_leader(cluster);
}

static void on_progressed(void *arg)
{
    run_leader(arg);
}

static bool on_expire(void *arg, uint64_t now_ns)
{
    struct cluster *cluster = arg;
    bool waits = forward_look(cluster->forward, now_ns);
    return membership_expire(cluster->membership, now_ns) || waits;
}

static bool may_campaign(void *arg)
{
    const struct cluster *cluster = arg;
    return membership_may_campaign(cluster->membership);
}

static int64_t wall_ms(void *arg)
{
    return cluster_wall_ms(arg);
}

static bool clock_agrees(void *arg)
{
    return cluster_clock_agrees(arg);
}

static void on_settled(void *arg);

/* --- start and stop --- */

static enum status open_consensus(struct cluster *cluster, struct error *err)
{
    const struct cluster_config *config = &cluster->config;
    struct consensus_config consensus = {
        .loop = config->loop,
        .clock = config->clock,
        .node_id = config->node_id,
        .address = config->raft_advertise,
        .has_others =
            config->raft_address != NULL || (config->has_lost_cluster && log_last(cluster->stores.log)->index == 0),
        .bootstrap = config->bootstrap,
        .min_free_bytes = config->min_free_bytes,
        .heartbeat_timeout_ms = config->heartbeat_timeout_ms,
        .election_timeout_ms = config->election_timeout_ms,
        .snapshot_threshold = config->snapshot_threshold,
        .snapshot_interval_ms = config->snapshot_interval_ms,
        .retain_snapshots = config->retain_snapshots,
        .dirs = &cluster->stores.dirs,
        .log = cluster->stores.log,
        .applier = cluster->stores.applier,
        .ops = {.changes = on_changes,
                .answered = on_answered,
                .lead = on_lead,
                .led = on_led,
                .entered = on_entered,
                .replaced = on_replaced,
                .look = on_look,
                .driven = on_driven,
                .reported = on_reported,
                .progressed = on_progressed,
                .expire = on_expire,
                .settled = on_settled,
                .may_campaign = may_campaign,
                .wall_ms = wall_ms,
                .clock_agrees = clock_agrees,
                .arg = cluster},
    };
    return consensus_open(&consensus, &cluster->consensus, err);
}

static enum status on_asked(void *arg, const struct member_request *request, struct waiter waiter, struct error *err)
{
    const struct cluster *cluster = arg;
    return membership_do(cluster->membership, request, waiter, err);
}

static bool is_draining(void *arg, uint64_t node)
{
    const struct cluster *cluster = arg;
    return membership_is_draining(cluster->membership, node);
}

static enum status open_forward(struct cluster *cluster, struct error *err)
{
    struct forward_config forward = {.consensus = cluster->consensus,
                                     .node = log_hard(cluster->stores.log)->node,
                                     .ops = {.ask = on_asked, .is_draining = is_draining, .arg = cluster}};
    return forward_open(&forward, &cluster->forward, err);
}

static enum status open_membership(struct cluster *cluster, struct error *err)
{
    const struct cluster_config *config = &cluster->config;
    struct membership_config membership = {
        .clock = config->clock,
        .node_id = config->node_id,
        .node = log_hard(cluster->stores.log)->node,
        .cluster_id = log_hard(cluster->stores.log)->cluster_id,
        .raft_advertise = config->raft_advertise,
        .peers = config->peers,
        .peer_count = config->peer_count,
        .bootstrap = config->bootstrap,
        .is_bootstrap_default = config->is_bootstrap_default,
        .bootstrap_expect = config->bootstrap_expect,
        .admits_only_invited = config->admits_only_invited,
        .election_timeout_ms = config->election_timeout_ms,
        .lease_timeout_ms = config->lease_timeout_ms,
        .consensus = cluster->consensus,
        .forward = cluster->forward,
        .applier = cluster->stores.applier,
        .leader = &config->leader,
        .superseded = config->superseded,
        .second = config->second,
        .invited = config->invited,
        .find_zones = config->find_zones,
        .superseded_arg = config->superseded_arg,
    };
    return membership_open(&membership, &cluster->membership, err);
}

static enum status open_lease(struct cluster *cluster, struct error *err)
{
    const struct cluster_config *config = &cluster->config;
    struct lease_config lease = {.loop = config->loop,
                                 .clock = config->clock,
                                 .node_id = config->node_id,
                                 .node = log_hard(cluster->stores.log)->node,
                                 .lease_timeout_ms = config->lease_timeout_ms,
                                 .clock_tolerance_ms = config->clock_tolerance_ms,
                                 .consensus = cluster->consensus,
                                 .leader = &config->leader,
                                 .runner = &config->runner};
    return lease_open(&lease, &cluster->lease, err);
}

enum status cluster_open(const struct cluster_config *config, struct cluster **ret, struct error *err)
{
    struct cluster *cluster = calloc(1, sizeof *cluster);
    if (cluster == NULL)
        return error_no_memory(err);
    cluster->config = *config;
    cluster->clock_fd = -1;
    enum status status = cluster_stores_open(config, &cluster->stores, err);
    if (status == STATUS_OK)
        status = open_consensus(cluster, err);
    if (status == STATUS_OK)
        status = open_forward(cluster, err);
    if (status == STATUS_OK)
        status = open_membership(cluster, err);
    if (status == STATUS_OK)
        status = open_lease(cluster, err);
    if (status != STATUS_OK) {
        cluster_free(cluster);
        return status;
    }
    *ret = cluster;
    return STATUS_OK;
}

void cluster_attach(struct cluster *cluster, struct leader_ops leader, struct runner_ops runner)
{
    cluster->config.leader = leader;
    cluster->config.runner = runner;
}

static void init_handles(struct cluster *cluster)
{
    uv_loop_t *loop = cluster->config.loop;
    uv_handle_t *handles[] = {(uv_handle_t *)&cluster->leader_timer, (uv_handle_t *)&cluster->clock_steps};
    int failed = uv_timer_init(loop, &cluster->leader_timer);
    failed |= uv_poll_init(loop, &cluster->clock_steps, cluster->clock_fd);
    failed |= uv_poll_start(&cluster->clock_steps, UV_READABLE, on_clock_step);
    assert(failed == 0); /* the loop already has the descriptors that this needs */
    cluster->open_handles = (int)(sizeof handles / sizeof handles[0]);
    for (int i = 0; i < cluster->open_handles; i++) {
        handles[i]->data = cluster;
        uv_unref(handles[i]);
    }
}

enum status cluster_start(struct cluster *cluster, struct error *err)
{
    const struct cluster_config *config = &cluster->config;
    bool is_alone = consensus_is_alone(cluster->consensus);
    cluster->clock_fd = clock_watch_open();
    if (cluster->clock_fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "make a timer that sees clock steps");
    init_handles(cluster);
    enum status status = consensus_start(cluster->consensus, err);
    if (status == STATUS_OK && config->raft_address != NULL)
        status = links_open(cluster, err);
    if (status != STATUS_OK)
        return status;
    membership_begin(cluster->membership);
    cluster->is_campaign_owed = is_alone;
    status = campaign_if_alone(cluster, err);
    if (status != STATUS_OK)
        return status;
    if (is_alone && config->peer_count > 0 && config->restore_file == NULL)
        LOG_WARN(
            "cluster.raft.peers is ignored: this node already leads its own cluster",
            LOG_HINT(
                "if this node has your jobs, do nothing: the others join it; to give up this node's data and join theirs, stop it, "
                "empty its data directory and start it with bootstrap: false"));
    if (consensus_status(cluster->consensus)->core.last.index == 0 &&
        (!consensus_is_to_found(cluster->consensus) || config->peer_count > 0))
        LOG_INFO(config->peer_count > 0 ? "asking for admission to a cluster" : "waiting to be invited to a cluster");
    lease_start(cluster->lease);
    consensus_run(cluster->consensus);
    return STATUS_OK;
}

void cluster_set_tls(struct cluster *cluster, struct tls_context *tls)
{
    if (cluster->transport != NULL)
        transport_set_tls(cluster->transport, tls);
    else
        tls_context_free(tls);
}

bool cluster_crl_is_old(const struct cluster *cluster)
{
    return cluster->transport != NULL && transport_crl_expires_s(cluster->transport) <= cluster_wall_ms(cluster) / 1000;
}

const struct tls_context *cluster_tls(const struct cluster *cluster)
{
    return cluster->transport != NULL ? transport_tls(cluster->transport) : NULL;
}

int64_t cluster_tls_expires_s(const struct cluster *cluster)
{
    return cluster->transport != NULL ? transport_tls_expires_s(cluster->transport) : INT64_MAX;
}

/* --- stopping --- */

static void on_part_closed(void *arg)
{
    struct cluster *cluster = arg;
    if (--cluster->open_handles > 0)
        return;
    (void)close(cluster->clock_fd); /* nothing is written to it */
    cluster->clock_fd = -1;
    if (cluster->stopped != NULL)
        cluster->stopped(cluster->stopped_arg);
}

static void on_handle_closed(uv_handle_t *handle)
{
    on_part_closed(handle->data);
}

/* The node stops once all proposals are applied, or the disk is full. */
static void on_settled(void *arg)
{
    struct cluster *cluster = arg;
    if (!cluster->stopping || cluster->is_closing ||
        consensus_is_busy(cluster->consensus, forward_count(cluster->forward) > 0))
        return;
    cluster->is_closing = true;
    cluster->open_handles++;
    consensus_close(cluster->consensus, on_part_closed, cluster);
    forward_abandon(cluster->forward);
    membership_abandon(cluster->membership);
    if (cluster->transport != NULL) {
        transport_flush(cluster->transport); /* sends the answers to other nodes */
        cluster->open_handles++;
        links_close(cluster, on_part_closed, cluster);
    }
    uv_close((uv_handle_t *)&cluster->leader_timer, on_handle_closed);
    uv_close((uv_handle_t *)&cluster->clock_steps, on_handle_closed);
    cluster->open_handles++;
    lease_close(cluster->lease, on_part_closed, cluster);
}

static void on_handed_over(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct cluster *cluster = arg;
    (void)token;
    (void)outcome;
    if (!cluster->is_closing)
        consensus_wake(cluster->consensus);
}

/* Another node leads before this one stops, so that no election is needed. */
static void hand_over(struct cluster *cluster)
{
    const struct consensus_status *status = consensus_status(cluster->consensus);
    struct error err;
    if (!status->is_leader || cluster->transport == NULL || status->is_handing_over ||
        raft_conf_voters(status->core.conf) == 1)
        return;
    if (consensus_transfer(cluster->consensus, "", (struct waiter){on_handed_over, cluster, 0}, &err) != STATUS_OK)
        LOG_INFO("cannot transfer leadership", LOG_ERROR_FIELD(&err));
}

void cluster_stop(struct cluster *cluster, void (*stopped)(void *arg), void *arg)
{
    hand_over(cluster);
    cluster->stopping = true;
    cluster->stopped = stopped;
    cluster->stopped_arg = arg;
    consensus_leave(cluster->consensus);
}

void cluster_free(struct cluster *cluster)
{
    if (cluster == NULL)
        return;
    consensus_free(cluster->consensus);
    forward_free(cluster->forward);
    membership_free(cluster->membership);
    lease_free(cluster->lease);
    cluster_stores_close(&cluster->stores);
    free(cluster);
}

/* --- snapshots --- */

enum status cluster_take_snapshot(struct cluster *cluster, struct waiter waiter, struct error *err)
{
    return consensus_take_snapshot(cluster->consensus, waiter, err);
}

void cluster_snapshot_path(const struct cluster *cluster, uint64_t index, char out[CLUSTER_PATH_SIZE])
{
    static_assert((int)CLUSTER_PATH_SIZE == (int)DATA_DIR_PATH_SIZE, "one size");
    snapshots_path(consensus_snapshots(cluster->consensus), index, out);
}

uint32_t cluster_list_snapshots(const struct cluster *cluster, struct cluster_snapshot out[], uint32_t max)
{
    struct snapshot_file kept[SNAPSHOTS_KEPT_MAX + 1];
    uint32_t count = snapshots_list(consensus_snapshots(cluster->consensus), kept,
                                    max < SNAPSHOTS_KEPT_MAX + 1 ? max : SNAPSHOTS_KEPT_MAX + 1);
    for (uint32_t i = 0; i < count; i++)
        out[i] = (struct cluster_snapshot){
            .index = kept[i].index, .term = kept[i].term, .size = kept[i].size, .created_ms = kept[i].created_ms};
    return count;
}

/* --- status --- */

const struct state *cluster_state(const struct cluster *cluster)
{
    return applier_state(cluster->stores.applier);
}

const struct state *cluster_state_ref(struct cluster *cluster)
{
    return applier_state_ref(cluster->stores.applier);
}

void cluster_state_unref(struct cluster *cluster, const struct state *state)
{
    applier_state_unref(cluster->stores.applier, state);
}

const char *cluster_node_id(const struct cluster *cluster)
{
    return cluster->config.node_id;
}

uint32_t cluster_feature_level(const struct cluster *cluster)
{
    return consensus_feature_level(cluster->consensus);
}

int64_t cluster_leader_contact_ms(const struct cluster *cluster)
{
    return consensus_contact_ms(cluster->consensus);
}

uint64_t cluster_call_roll(struct cluster *cluster)
{
    return consensus_call_roll(cluster->consensus);
}

int64_t cluster_followed_ms(const struct cluster *cluster)
{
    return consensus_followed_ms(cluster->consensus);
}
