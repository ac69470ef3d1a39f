#include "replication/cluster/pinning.h"

#include "replication/cluster/cluster_internal.h"

void cluster_attach_pinning(struct cluster *cluster, struct pinning_ops ops, const uint8_t *seed)
{
    cluster->pinning = ops;
    cluster->seed = seed;
}

enum status links_use_seed(struct cluster *cluster, struct error *err)
{
    struct tls_context *tls = NULL;
    TRY(tls_context_new_pinned(cluster->seed, &tls, err));
    transport_set_tls(cluster->transport, tls);
    return STATUS_OK;
}

static void on_closed(void *arg)
{
    (void)arg;
}

static enum status open_links(struct cluster *cluster, const char *address, struct error *err)
{
    cluster->config.raft_address = address;
    const enum status status = links_open(cluster, err);
    if (status != STATUS_OK && cluster->transport != NULL)
        links_close(cluster, on_closed, NULL);
    return status;
}

enum status cluster_pin_links(struct cluster *cluster, const uint8_t *seed, const char *address, const char *advertise,
                              struct error *err)
{
    if (cluster->stopping)
        return error_set(err, STATUS_SHUTTING_DOWN, "this node is shutting down");

    const uint8_t *before = cluster->seed;
    enum status status;
    cluster->seed = seed;
    cluster->config.raft_advertise = advertise;
    membership_advertise(cluster->membership, advertise);
    if (cluster->transport == NULL)
        status = open_links(cluster, address, err);
    else
        status = links_use_seed(cluster, err);

    if (status != STATUS_OK)
        cluster->seed = before;
    return status;
}

void cluster_close_links(struct cluster *cluster)
{
    if (cluster->transport != NULL && !cluster->stopping)
        links_close(cluster, on_closed, NULL);
}

const char *cluster_advertised(const struct cluster *cluster)
{
    return cluster->config.raft_advertise;
}

void cluster_check_pins(struct cluster *cluster)
{
    if (cluster->transport != NULL)
        transport_check_pins(cluster->transport);
}

bool cluster_links_are_secure(const struct cluster *cluster)
{
    const bool has_tls = cluster->seed != NULL || cluster->config.tls != NULL;
    return cluster->transport != NULL && has_tls;
}

bool links_have_notices(const struct cluster *cluster)
{
    return cluster->pinning.arg != NULL && cluster_links_are_secure(cluster);
}

bool cluster_send_notice(struct cluster *cluster, const char *name, struct bytes notice)
{
    const struct raft_member *member = consensus_member_called(consensus_status(cluster->consensus)->core.conf, name);
    if (member == NULL || !cluster_links_are_secure(cluster))
        return false;
    return consensus_send_frame(cluster->consensus, member->id, CHANNEL_CONTROL, FRAME_NOTICE, notice);
}
