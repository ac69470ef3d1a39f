/* Sends agents to other nodes while this node's disk is full or hangs, and another node is healthy.
 *
 * A host may reach no other node. So a node that still works refuses each host only a few times in a period, and serves
 * it after that. An agent calls its previous node last, so that node needs to refuse it only once. */
#include "node/agent_server/server_internal.h"
#include "replication/cluster/disk_faults.h"
#include "state/hosts/local.h"

enum { PERIOD_MS = 10 * 60 * 1000, REFUSALS_OF_OWN_HOST = 1, REFUSALS_OF_OTHER_HOST = 3 };

/* Counts a refusal of the host, unless it has had that many in this period. Returns whether it has counted one. */
static bool count_refusal(struct agent_server *server, uint32_t serial, uint8_t limit)
{
    struct evacuated_hosts *hosts = &server->evacuated;
    if (server->now_ms >= hosts->until_ms)
        *hosts = (struct evacuated_hosts){.until_ms = server->now_ms + PERIOD_MS};

    uint8_t *refusals = &hosts->refusals[serial % sizeof hosts->refusals];
    if (*refusals >= limit)
        return false;
    ++*refusals;
    return true;
}

bool evacuation_refuses(struct agent_server *server, struct agent *agent, uint32_t serial, bool is_own)
{
    const enum evacuation evacuation = cluster_evacuation(server->config.cluster);
    if (evacuation == EVACUATION_NONE || !server->has_other_listener)
        return false;
    if (strcmp(agent->channel->arrival.peer, HOST_LOCAL_ADDRESS) == 0)
        return false; /* It knows only the socket of this node. */

    const uint8_t limit = is_own ? REFUSALS_OF_OWN_HOST : REFUSALS_OF_OTHER_HOST;
    if (evacuation == EVACUATION_ADVISED && !count_refusal(server, serial, limit))
        return false;

    agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "the disk of this node is full or does not respond");
    return true;
}
