/* /health (docs/operation/monitoring.md), /live, /ready, /version. */
#include "node/agent_server/server.h"
#include "node/api/request/answer.h"
#include "node/api/request/route.h"
#include "replication/cluster/disk_faults.h"
#include "replication/cluster/unserved.h"
#include "state/level.h"

enum {
    HEALTH_MAX = 4096,
    NO_LEADER_MS = 10000, /* an election or a start takes less */
};

static enum disk_fault own_disk_fault(const struct api *api)
{
    return cluster_disk_fault(api->config.cluster, cluster_node_id(api->config.cluster));
}

/* Whether the disk is full or hangs, or the data directory is gone. */
static bool has_critical_disk(const struct api *api, const struct cluster_status *status)
{
    const enum disk_fault fault = own_disk_fault(api);
    return status->disk == DISK_CRITICAL || fault == DISK_FAULT_STALLED || fault == DISK_FAULT_MISSING;
}

static const char *disk_name(const struct api *api, const struct cluster_status *status)
{
    if (has_critical_disk(api, status))
        return "critical";
    return status->disk == DISK_LOW || status->lacks_inodes ? "low" : "ok";
}

/* A node that belongs to no cluster yet is healthy: it is still starting, and a script may wait for that to join it. */
static bool is_healthy(const struct api *api, const struct cluster_status *status)
{
    if (status->is_removed || has_critical_disk(api, status))
        return false;
    return status->is_ready || cluster_unserved_ms(api->config.cluster) < NO_LEADER_MS;
}

static void handle_health(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct cluster_status status;
    struct buffer body;
    (void)match;
    cluster_status_get(api->config.cluster, &status);
    const bool is_well = is_healthy(api, &status);

    buffer_init(&body, HEALTH_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "status", is_well ? "healthy" : "unhealthy");
    json_member_bool(&w, "leader", status.is_leader);
    if (!status.is_leader)
        json_member_string(&w, "leader_address", status.leader_address);
    json_member_string(&w, "node_id", cluster_node_id(api->config.cluster));
    json_member_string(&w, "disk", disk_name(api, &status));
    json_member_bool(&w, "removed", status.is_removed);
    json_member_bool(&w, "quorum", status.is_ready && !status.is_removed);
    json_object_end(&w);
    answer_json(api, request->token, is_well ? 200 : 503, &body, NULL);
}

static void handle_live(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct buffer body;
    (void)match;
    buffer_init(&body, HEALTH_MAX);
    buffer_append_string(&body, "{\"live\":true}");
    answer_json(api, request->token, 200, &body, NULL);
}

static void handle_ready(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct cluster_status status;
    struct buffer body;
    (void)match;
    cluster_status_get(api->config.cluster, &status);
    if (!api->draining && own_disk_fault(api) == DISK_FAULT_STALLED) {
        answer_problem(api, request->token, request->request_id, STATUS_NOT_READY,
                       "a write has waited for the disk of this node for more than a minute", NULL);
        return;
    }
    struct error err;
    const bool is_current = !api->draining && status.is_ready && !status.is_behind;
    if (is_current && feature_level_check_floor(cluster_feature_level(api->config.cluster), &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    if (api->draining || !status.is_ready || api->is_loading_jobs || status.is_behind ||
        agent_server_is_starting(api->config.agent_server)) {
        answer_problem(api, request->token, request->request_id,
                       api->draining ? STATUS_SHUTTING_DOWN : STATUS_NOT_READY,
                       api->draining          ? "this node is shutting down"
                       : !status.is_ready     ? "no leader yet"
                       : api->is_loading_jobs ? "this node has not loaded its jobs file yet"
                                              : "this node has not caught up with the cluster yet",
                       NULL);
        return;
    }
    buffer_init(&body, HEALTH_MAX);
    buffer_append_string(&body, "{\"ready\":true}");
    answer_json(api, request->token, 200, &body, NULL);
}

static void handle_version(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct buffer body;
    (void)match;
    buffer_init(&body, HEALTH_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "version", CHRONOS_VERSION);
    json_member_int(&w, "plugin_abi_major", CHRONOS_ABI_MAJOR);
    json_member_int(&w, "plugin_abi_minor", CHRONOS_ABI_MINOR);
    json_member_string(&w, "compiler", __VERSION__);
    json_object_end(&w);
    answer_json(api, request->token, 200, &body, NULL);
}

const struct route health_routes[] = {
    {METHOD_GET, "/health", handle_health, ROUTE_PUBLIC, NULL},
    {METHOD_GET, "/live", handle_live, ROUTE_PUBLIC, NULL},
    {METHOD_GET, "/ready", handle_ready, ROUTE_PUBLIC, NULL},
    {METHOD_GET, "/version", handle_version, ROUTE_PUBLIC, NULL},
    {.pattern = NULL},
};
