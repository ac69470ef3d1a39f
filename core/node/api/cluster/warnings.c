#include "node/api/cluster/warnings.h"

#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/time_order.h"
#include "node/api/request/context.h"
#include "replication/cluster/disk_faults.h"
#include "replication/cluster/machines.h"
#include "replication/cluster/members.h"
#include "replication/cluster/pinning.h"

/* A certificate with a very short life is a problem only in its last hours, so the status names it before. */
enum { EXPIRES_SOON_S = 24 * 3600 };
enum { STALL_SHOWN_MS = 24 * 3600 * 1000 };

static void warn_of_twin(const struct cluster *cluster, const struct cluster_status *status, struct warnings *w)
{
    struct twin twin;
    if (!cluster_twin(cluster, &twin)) {
        if (status->is_held)
            warnings_add(
                w, "cluster_held", "",
                "this cluster holds its jobs, because it has met another cluster of the same origin; if that one "
                "is stopped for good, end the pause " CLUSTER_HOLD_PAUSE);
        return;
    }
    const bool yields = status->is_held || twin.has_precedence;
    warnings_add_about(
        w, "twin_cluster", "", SUBJECT("node", twin.node),
        "another cluster of the same origin is running (node %s at %s); %s; discard one of them (docs/operation/troubleshooting.md)",
        twin.node, twin.address,
        !yields                      ? "this cluster runs the jobs, and the other one holds them"
        : twin.running_since_ms != 0 ? "the other one runs the jobs, and this cluster holds them"
                                     : "both hold the jobs");
}

static void warn_of_machines(const struct cluster *cluster, const struct cluster_status *status, struct warnings *w)
{
    const char *returned = cluster_returned_host(cluster);
    if (returned != NULL)
        warnings_add(
            w, "node_returned", "",
            "a node of another cluster of the same origin calls from %s, and its key is revoked; discard it (docs/operation/troubleshooting.md), or let it join with a new token",
            returned);
    if (cluster_is_clone(cluster))
        warnings_add(w, "node_clone", "", "this machine is a clone of node %s; to make it a new member, " REJOIN_ADVICE,
                     cluster_node_id(cluster));

    for (uint32_t i = 0; i < status->member_count; i++) {
        const char *name = status->members[i].name, *host = cluster_clone_of(cluster, name);
        if (host != NULL)
            warnings_add_about(w, "node_clone", "", SUBJECT("node", name),
                               "the machine %s is a clone of node %s, and is refused", host, name);
    }
}

static void warn_of_disk(const struct cluster_member *member, struct warnings *w)
{
    if (member->has_diverged && !member->is_reachable)
        warnings_add_about(
            w, "node_diverged", "", SUBJECT("node", member->name),
            "node %s has stopped with changes that this cluster has lost; do not delete its data, and see "
            "\"A disk was rolled back\" in the manual",
            member->name);
    if (member->went_back)
        warnings_add_about(
            w, "log_rolled_back", "", SUBJECT("node", member->name),
            "the log of node %s was rolled back; the node does not vote until the leader has repaired it",
            member->name);
}

/* A token with a scope sees no problems of nodes, so only this warning tells it why its jobs do not start. A follower
 * knows only its own disk. */
static void warn_of_full_disks(const struct cluster_status *status, struct warnings *w)
{
    for (uint32_t i = 0; i < status->member_count; i++) {
        const struct cluster_member *member = &status->members[i];
        if (member->has_report && member->disk == DISK_CRITICAL)
            warnings_add_about(w, "node_disk_full", "", SUBJECT("node", member->name),
                               "node %s starts no runs, because its disk is full or nearly full", member->name);
    }
}

/* Every viewer gets these, so only the node's log and its alert name the directory. */
static void warn_of_disk_fault(const struct cluster *cluster, const char *node, struct warnings *w)
{
    const enum disk_fault fault = cluster_disk_fault(cluster, node);
    if (fault == DISK_FAULT_STALLED)
        warnings_add_about(w, "node_disk_stalled", "", SUBJECT("node", node),
                           "the disk of node %s does not respond: the node has waited for it for more than a minute",
                           node);
    else if (fault == DISK_FAULT_MISSING)
        warnings_add_about(w, "node_data_missing", "", SUBJECT("node", node),
                           "the data directory of node %s has vanished, so the node loses its data when it stops; save "
                           "the jobs now with `chronosctl job export -f jobs.yaml`",
                           node);
    else if (fault == DISK_FAULT_SLOW)
        warnings_add_about(
            w, "node_disk_slow", "", SUBJECT("node", node),
            "node %s cannot lead, because writes to its disk take longer than cluster.raft.election_timeout", node);
}

/* The alert has closed by then, so only this warning explains why runs were late or missed. */
static void warn_of_past_stall(const struct api *api, const char *node, struct warnings *w)
{
    const struct past_stall stall = cluster_past_stall(api->config.cluster, node);
    if (stall.to_ms == 0 || clock_read_wall_ms(api->config.clock) - stall.to_ms > STALL_SHOWN_MS)
        return;

    char from[TIME_TEXT_SIZE], length[DURATION_TEXT_SIZE];
    time_format(stall.from_ms, from);
    duration_format(later(stall.to_ms - stall.from_ms, 0) / 1000 * 1000, length);
    warnings_add_about(w, "node_disk_was_stalled", "", SUBJECT("node", node),
                       "the disk of node %s did not respond for about %s from %.10s %.5s UTC, and runs on that node "
                       "waited for it; see the kernel's log (dmesg) there",
                       node, length, from, from + strlen("2000-01-01T"));
}

static void warn_of_certificate(const char *what, int64_t expires_s, int64_t now_ms, struct warnings *w)
{
    char time[TIME_TEXT_SIZE];
    if (expires_s > now_ms / 1000 + EXPIRES_SOON_S)
        return;
    time_format(expires_s * 1000, time);
    if (expires_s > now_ms / 1000) {
        warnings_add(w, "certificate_expires", "", "this node's certificate for %s expires at %s", what, time);
        return;
    }
    warnings_add(w, "certificate_expired", "",
                 "this node's certificate for %s expired at %s: new connections fail; renew it", what, time);
}

static void warn_of_certificates(const struct api *api, struct warnings *w)
{
    const int64_t now_ms = clock_read_wall_ms(api->config.clock);
    struct http_stats stats = {.certificate_expires_s = INT64_MAX};
    if (api->server != NULL)
        http_server_stats(api->server, &stats);
    warn_of_certificate("node links", cluster_tls_expires_s(api->config.cluster), now_ms, w);
    warn_of_certificate("the HTTP API", stats.certificate_expires_s, now_ms, w);
}

/* A node that requires tokens has a problem instead. */
static void warn_of_open_port(const struct api *api, struct warnings *w)
{
    const struct config *config = api->config.config;
    const bool is_open = config_raft_is_open(config) && !cluster_links_are_secure(api->config.cluster);
    if (is_open && config_trusts_only_owner(config))
        warnings_add(w, "cluster_port_open", "",
                     "the cluster port %s is open to all: everybody who reaches it can join and run commands; see "
                     "docs/operation/security.md#add-tls-to-a-running-cluster",
                     config->cluster_raft.address);
}

void cluster_warnings_write(const struct api *api, const struct cluster_status *status, struct warnings *w)
{
    if (api->config.is_drill)
        warnings_add(w, "drill", "",
                     "this node is a drill: it runs no job, sends no notification, and deletes its data when it stops");
    warn_of_twin(api->config.cluster, status, w);
    warn_of_machines(api->config.cluster, status, w);
    for (uint32_t i = 0; i < status->member_count; i++) {
        warn_of_disk(&status->members[i], w);
        warn_of_disk_fault(api->config.cluster, status->members[i].name, w);
        warn_of_past_stall(api, status->members[i].name, w);
    }
    warn_of_full_disks(status, w);
    warn_of_certificates(api, w);
    warn_of_open_port(api, w);
    if (status->even_voters > 0)
        warnings_add(
            w, "even_voters", "",
            "%u nodes vote: an even number tolerates no more failures than one node less; add a node or remove one",
            status->even_voters);
}
