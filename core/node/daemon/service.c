#include "node/daemon/service.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/process/service_manager.h"
#include "lib/base/timer.h"

enum { MESSAGE_SIZE = 512, MICROSECONDS = 1000 };

static void describe(const struct service *service, const struct cluster_status *status, char out[NODE_NAME_MAX + 64])
{
    if (service->is_stopping)
        (void)snprintf(out, NODE_NAME_MAX + 64, "stopping: runs may end");
    else if (status->is_leader)
        (void)snprintf(out, NODE_NAME_MAX + 64, "leads %u node%s", status->member_count,
                       status->member_count == 1 ? "" : "s");
    else if (status->leader_node != NULL)
        (void)snprintf(out, NODE_NAME_MAX + 64, "follows %s", status->leader_node);
    else
        (void)snprintf(out, NODE_NAME_MAX + 64,
                       status->member_count == 0 ? "asks to be admitted to a cluster" : "waits for a leader");
}

static void tell_all(struct service *service, bool is_ready)
{
    char message[MESSAGE_SIZE], state[NODE_NAME_MAX + 64];
    struct cluster_status status;
    cluster_status_get(service->cluster, &status);
    describe(service, &status, state);
    int size = snprintf(message, sizeof message, "%s%sSTATUS=%s\nWATCHDOG=1\n", is_ready ? "READY=1\n" : "",
                        service->is_stopping ? "STOPPING=1\n" : "", state);
    if (service->is_stopping && size > 0 && (size_t)size < sizeof message)
        (void)snprintf(message + size, sizeof message - (size_t)size, "EXTEND_TIMEOUT_USEC=%" PRIu64 "\n",
                       (uint64_t)SERVICE_EXTEND_MS * MICROSECONDS);
    if (service_manager_tell(message) && is_ready)
        service->is_ready = true;
}

static void on_timer(uv_timer_t *timer);

static void repeat(struct service *service)
{
    const int64_t feed_ms = service_manager_feed_ms();
    const uint64_t every_ms = feed_ms > 0 && feed_ms < SERVICE_TELL_MS ? (uint64_t)feed_ms : SERVICE_TELL_MS;
    timer_start(&service->timer, on_timer, every_ms, every_ms);
}

static void look_whether_ready(struct service *service)
{
    struct cluster_status status;
    cluster_status_get(service->cluster, &status);
    bool is_ready = status.is_ready && !agent_server_is_starting(service->agent_server);
    if (!is_ready && timer_now_ms(service->timer.loop) - service->started_ms < SERVICE_READY_WAIT_MS)
        return;
    tell_all(service, true);
    if (service->is_ready)
        repeat(service);
}

static void on_timer(uv_timer_t *timer)
{
    struct service *service = timer->data;
    if (service->is_ready || service->is_stopping)
        tell_all(service, false);
    else
        look_whether_ready(service);
}

bool service_start(struct service *service, uv_loop_t *loop, struct cluster *cluster,
                   const struct agent_server *agent_server)
{
    *service = (struct service){.is_used = service_manager_open(), .cluster = cluster, .agent_server = agent_server};
    uv_update_time(loop);
    service->started_ms = timer_now_ms(loop);
    service->timer.data = service;
    if (uv_timer_init(loop, &service->timer) != 0)
        return false;
    if (service->is_used)
        timer_start(&service->timer, on_timer, 0, SERVICE_READY_LOOK_MS);
    return true;
}

void service_stopping(struct service *service)
{
    service->is_stopping = true;
    if (!service->is_used)
        return;
    tell_all(service, false);
    repeat(service);
}

void service_close(struct service *service)
{
    service_manager_close();
    uv_close((uv_handle_t *)&service->timer, NULL);
}
