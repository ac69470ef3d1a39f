#include "node/api/monitoring/host_metrics.h"

#include "node/agent_server/server.h"
#include "node/api/hosts/copies.h"
#include "node/api/monitoring/monitoring_internal.h"
#include "state/hosts/read.h"

static void gauge(struct buffer *out, const char *name, const char *help, int64_t value)
{
    metrics_head(out, name, "gauge", help);
    buffer_appendf(out, "%s %lld\n", name, (long long)value);
}

static void sample(struct buffer *out, const char *name, const char *label, const char *value, uint64_t count)
{
    buffer_appendf(out, "%s{%s=\"%s\"} %llu\n", name, label, value, (unsigned long long)count);
}

void host_metrics_count(struct api *api, const struct state_change *change)
{
    if (change->host_phase == HOST_ENDED && change->is_new_status)
        api->monitoring->host_runs_by_status[change->status]++;
}

static void write_hosts(const struct api *api, struct buffer *out)
{
    static const char name[] = "chronos_hosts";
    static const struct scope all;
    struct host_counts counts;
    host_table_count(&api->indexes.hosts, &all, &counts);
    metrics_head(out, name, "gauge", "Hosts of the cluster, by status.");
    for (int i = 0; i < HOST_STATE_COUNT; i++)
        sample(out, name, "status", host_state_names[i], counts.of[i]);
}

static void write_open_runs(const struct api *api, struct buffer *out)
{
    struct host_census census;
    struct state_view view;
    struct error err;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        status = state_get_census(&view, &census, &err);
        state_view_end(&view);
    }
    if (status != STATUS_OK) {
        LOG_WARN("the metrics of hosts cannot be read", LOG_ERROR_FIELD(&err));
        return;
    }
    gauge(out, "chronos_open_host_runs", "Host runs that have not ended.", census.open_runs);
}

static void write_copies(const struct api *api, struct buffer *out)
{
    static const char name[] = "chronos_host_copies";
    struct copy_counts counts;
    copies_count(api, &counts);
    metrics_head(out, name, "gauge", "Copies of autonomous jobs, by stage.");
    for (int stage = 0; stage < COPY_STAGE_COUNT; stage++)
        if (stage != COPY_DROPPED)
            sample(out, name, "stage", copy_stage_name((enum copy_stage)stage), (uint64_t)counts.stages[stage]);
    gauge(out, "chronos_host_copies_lagging",
          "Copies of autonomous jobs whose host has not confirmed the newest change.", counts.lagging);
    gauge(out, "chronos_pending_handovers",
          "Autonomous jobs that have moved, and wait for their old hosts to give them up.", counts.handovers);
}

static void write_ends(const struct api *api, struct buffer *out)
{
    static const char name[] = "chronos_host_runs_total";
    metrics_head(out, name, "counter", "Host runs that ended, by status.");
    for (int status = RUN_SUCCESS; status < RUN_STATUS_COUNT; status++)
        sample(out, name, "status", run_status_name((enum run_status)status),
               api->monitoring->host_runs_by_status[status]);
}

static void write_links(const struct api *api, struct buffer *out)
{
    static const char handshakes[] = "chronos_agent_handshakes_total", refused[] = "chronos_agent_links_refused_total";
    struct agent_server_stats stats = {.is_listening = false};
    if (api->config.agent_server != NULL)
        agent_server_stats_get(api->config.agent_server, &stats);
    gauge(out, "chronos_agent_links", "Connections of agents to this node.", stats.connections);
    gauge(out, "chronos_agent_links_max", "Limit of agent connections to this node; 0 if it accepts no agents.",
          stats.is_listening ? stats.connections_max : 0);
    metrics_head(out, handshakes, "counter", "TLS handshakes with agents, by kind.");
    sample(out, handshakes, "kind", "full", stats.handshakes_full);
    sample(out, handshakes, "kind", "resumed", stats.handshakes_resumed);
    metrics_head(out, refused, "counter", "Links of agents that were refused or closed, by reason.");
    sample(out, refused, "reason", "handshake", stats.handshakes_failed);
    for (uint32_t code = 1; code < PROTOCOL_REFUSED_COUNT; code++)
        sample(out, refused, "reason", protocol_refusal_name(code), stats.refusals[code]);
}

void host_metrics_write(const struct api *api, struct buffer *out)
{
    write_hosts(api, out);
    write_open_runs(api, out);
    write_copies(api, out);
    write_ends(api, out);
    write_links(api, out);
}
