/* Passes frames of other nodes to the module that handles them. Used only with cluster.raft.address. */
#include <assert.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "replication/cluster/cluster_internal.h"

static void note(struct cluster *cluster, const struct hello *remote)
{
    const struct clock *clock = cluster->config.clock;
    heard_note(&cluster->heard, remote, clock_read_monotonic_ms(clock));
}

static bool on_admit(void *arg, const struct hello *remote, bool is_dialled, struct error *err)
{
    const struct cluster *cluster = arg;
    return membership_admit(cluster->membership, remote, is_dialled, err);
}

static bool on_frame(void *arg, struct transport_link link, const struct hello *remote, bool is_dialled, uint8_t type,
                     struct bytes payload, struct error *err)
{
    struct cluster *cluster = arg;
    bool is_peer = membership_is_peer(cluster->membership, remote);
    if (is_peer) {
        note(cluster, remote);
        presence_heard(cluster, remote);
    }
    enum cluster_frame frame = (enum cluster_frame)type;
    switch (frame) {
    case FRAME_MESSAGE:
        return !is_peer || consensus_receive(cluster->consensus, link, remote, payload, err);
    case FRAME_DIVERGED:
        if (is_peer && consensus_member(cluster->consensus, remote->node) != NULL)
            consensus_diverged(cluster->consensus, remote);
        return true;
    case FRAME_REQUEST:       /* only from members; the leader, which handles it, knows all members */
    case FRAME_OUTPUT_WANTED: /* only from members too */
    case FRAME_PASSED:
        return !is_peer || consensus_member(cluster->consensus, remote->node) == NULL ||
               forward_receive(cluster->forward, remote, frame, payload, err);
    case FRAME_ANSWER:
    case FRAME_OUTPUT:
        return !is_peer || forward_receive(cluster->forward, remote, frame, payload, err);
    case FRAME_BEAT:
    case FRAME_BEAT_ANSWER:
        return !is_peer || lease_receive(cluster->lease, remote, frame, payload, err);
    case FRAME_PRESENCE:
        if (is_peer)
            presence_receive(cluster, link, remote, is_dialled, payload);
        return true;
    case FRAME_NOTICE:
        if (links_have_notices(cluster) && (is_peer || cluster_awaits_admission(cluster)))
            cluster->pinning.noticed(cluster->pinning.arg, remote, payload);
        return true;
    case FRAME_MOVED:
    case FRAME_JOIN:
    case FRAME_ADMITTED:
    case FRAME_COME:
    case FRAME_COMES:
        return membership_receive(cluster->membership, link, remote, is_dialled, frame, payload, err);
    }
    cluster->frames_unknown++; /* a newer version's */
    return true;
}

static void on_up(void *arg, struct transport_link link, const struct hello *remote, bool is_dialled)
{
    struct cluster *cluster = arg;
    note(cluster, remote);
    presence_heard(cluster, remote);
    LOG_DEBUG("node link up", LOG_STRING("node", remote->name), LOG_BOOL("dialled", is_dialled),
              LOG_INT("lane", remote->channel));
    consensus_links_changed(cluster->consensus);
    membership_link_up(cluster->membership, link, remote, is_dialled);
    if (is_dialled && remote->channel == CHANNEL_CONTROL && links_have_notices(cluster))
        cluster->pinning.reached(cluster->pinning.arg, remote->name);
}

static void on_down(void *arg, struct transport_link link, const struct hello *remote, bool is_dialled)
{
    struct cluster *cluster = arg;
    note(cluster, remote); /* a follower of 0.9.0 sends another one nothing: their link was the contact */
    LOG_DEBUG("node link down", LOG_STRING("node", remote->name), LOG_BOOL("dialled", is_dialled),
              LOG_INT("lane", remote->channel));
    consensus_links_changed(cluster->consensus);
    membership_link_down(cluster->membership, link, remote, is_dialled);
    if (remote->channel == CHANNEL_BULK)
        forward_bulk_lost(cluster->forward, remote->node);
    if (remote->channel != CHANNEL_CONTROL || !membership_is_peer(cluster->membership, remote))
        return;
    consensus_link_lost(cluster->consensus, remote->node);
    forward_link_lost(cluster->forward, remote->node);
    lease_link_lost(cluster->lease, remote->node);
}

static void on_reached_self(void *arg, const char *address)
{
    const struct cluster *cluster = arg;
    membership_reached_self(cluster->membership, address);
}

static void on_probed(void *arg, const char *address, const struct hello *remote)
{
    const struct cluster *cluster = arg;
    membership_probed(cluster->membership, address, remote);
}

static void on_introduce(void *arg, struct hello *self)
{
    const struct cluster *cluster = arg;
    membership_complete_introduction(cluster->membership, self);
    self->features |= HELLO_PONGS | (cluster->is_clone ? HELLO_IS_CLONE : 0);
}

static bool on_trusts(void *arg, const char *name, const uint8_t key[TLS_KEY_SIZE])
{
    const struct cluster *cluster = arg;
    return !cluster->is_clone && cluster->pinning.trusts(cluster->pinning.arg, name, key);
}

static void on_visited(void *arg, const uint8_t key[TLS_KEY_SIZE], struct bytes request, struct buffer *response)
{
    const struct cluster *cluster = arg;
    cluster->pinning.visited(cluster->pinning.arg, key, request, response);
}

static void attach(struct cluster *cluster, struct transport *transport)
{
    cluster->transport = transport;
    consensus_connect(cluster->consensus, transport);
    membership_connect(cluster->membership, transport);
}

enum status links_open(struct cluster *cluster, struct error *err)
{
    int port = 0;
    const struct cluster_config *config = &cluster->config;
    struct transport *made = NULL;
    struct transport_config transport = {
        .loop = config->loop,
        .self = *membership_introduce(cluster->membership),
        .tls = config->tls,
        .trusts_only_owner = config->trusts_only_owner,
        .silence_ms = (uint32_t)(2 * config->election_timeout_ms),
        .ops = {.admit = on_admit,
                .up = on_up,
                .down = on_down,
                .frame = on_frame,
                .reached_self = on_reached_self,
                .probed = on_probed,
                .introduce = on_introduce,
                .trusts = on_trusts,
                .visited = on_visited,
                .greets_stranger = machines_greet_stranger,
                .arg = cluster},
    };
    enum status status = transport_new(&transport, &made, err);
    attach(cluster, made);
    if (status == STATUS_OK && cluster->seed != NULL)
        status = links_use_seed(cluster, err);
    if (status == STATUS_OK)
        status = transport_listen(made, config->raft_address, &port, err);
    if (status != STATUS_OK)
        return error_wrap(err, "cluster.raft.address");
    LOG_INFO("listening for other nodes", LOG_STRING("address", config->raft_address),
             LOG_STRING("advertise", config->raft_advertise != NULL ? config->raft_advertise : ""),
             LOG_BOOL("tls", cluster_links_are_secure(cluster)));
    return STATUS_OK;
}

void links_close(struct cluster *cluster, void (*closed)(void *arg), void *arg)
{
    struct transport *transport = cluster->transport;
    attach(cluster, NULL);
    transport_close(transport, closed, arg);
}

uint32_t cluster_refusals(const struct cluster *cluster, struct cluster_refusals ret[CLUSTER_REFUSALS_MAX])
{
    static_assert((int)TRANSPORT_REFUSAL_COUNT <= (int)CLUSTER_REFUSALS_MAX, "a place each");
    struct transport_stats stats;
    if (cluster->transport == NULL)
        return 0;
    transport_stats_get(cluster->transport, &stats);
    for (uint32_t i = 0; i < TRANSPORT_REFUSAL_COUNT; i++)
        ret[i] = (struct cluster_refusals){transport_refusal_name((enum transport_refusal)i), stats.refused[i]};
    return TRANSPORT_REFUSAL_COUNT;
}
