#include "node/runner/messages.h"

#include <stdlib.h>

#include "node/views/messages/details.h"

enum status message_source_attach(struct runner *runner, const struct open_run *run, struct attempt *attempt,
                                  struct error *err)
{
    if (attempt->context == NULL || runner->config.scheduler == NULL)
        return STATUS_OK;

    struct message_source *source = calloc(1, sizeof *source);
    if (source == NULL)
        return error_no_memory(err);
    source->state = cluster_state(runner->cluster);
    source->registry = runner->config.registry;
    source->zones = scheduler_zone_loader(runner->config.scheduler);
    source->notifier = run->serial;
    source->now_ms = cluster_wall_ms(runner->cluster);

    struct cluster_status cluster;
    cluster_status_get(runner->cluster, &cluster);
    source->nodes = cluster.member_count;
    for (uint32_t i = 0; i < cluster.member_count; i++)
        source->reachable_nodes += cluster.members[i].is_reachable;

    attempt->message_source = source;
    attempt->complete_message = message_complete;
    return STATUS_OK;
}
