/* The metrics in Prometheus text format 0.0.4. The documentation lists every name; a test compares. */
#include "node/api/monitoring/metrics.h"

#include <dirent.h>
#include <sys/stat.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "node/api/monitoring/events.h"
#include "node/api/monitoring/host_metrics.h"
#include "node/api/monitoring/monitoring_internal.h"
#include "node/api/request/refusals.h"
#include "node/index/token_expiry.h"
#include "state/calls/overdue.h"
#include "state/scheduler/calls.h"

static void gauge(struct buffer *out, const char *name, const char *help, double value)
{
    metrics_head(out, name, "gauge", help);
    buffer_appendf(out, "%s %.15g\n", name, value);
}

static void counter(struct buffer *out, const char *name, const char *help, uint64_t value)
{
    metrics_head(out, name, "counter", help);
    buffer_appendf(out, "%s %llu\n", name, (unsigned long long)value);
}

/* A summary without quantiles: count and total time. */
static void duration(struct buffer *out, const char *name, const char *help, uint64_t count, uint64_t ns)
{
    metrics_head(out, name, "summary", help);
    buffer_appendf(out, "%s_sum %.9g\n%s_count %llu\n", name, (double)ns / 1e9, name, (unsigned long long)count);
}

static void histogram(struct buffer *out, const char *name, const char *help, const struct histogram *histogram)
{
    uint64_t total = 0;
    uint32_t i = 0;
    metrics_head(out, name, "histogram", help);
    for (; histogram->bounds_us[i] != HISTOGRAM_END; i++) {
        total += histogram->counts[i];
        buffer_appendf(out, "%s_bucket{le=\"%.9g\"} %llu\n", name, (double)histogram->bounds_us[i] / 1e6,
                       (unsigned long long)total);
    }
    total += histogram->counts[i];
    buffer_appendf(out, "%s_bucket{le=\"+Inf\"} %llu\n%s_sum %.6f\n%s_count %llu\n", name, (unsigned long long)total,
                   name, (double)histogram->sum_us / 1e6, name, (unsigned long long)total);
}

static uint32_t reachable_count(const struct cluster_status *status)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < status->member_count; i++)
        count += status->members[i].is_reachable;
    return count;
}

static void clock_metrics(struct buffer *out, const struct cluster_status *status, bool agrees)
{
    metrics_head(out, "chronos_clock_ahead_seconds", "gauge",
                 "How far a member's clock is ahead of this node's. The leader reports all members, and other nodes "
                 "report only the leader.");
    for (uint32_t i = 0; i < status->member_count; i++)
        if (status->members[i].is_clock_known)
            buffer_appendf(out, "chronos_clock_ahead_seconds{node=\"%s\"} %.15g\n", status->members[i].name,
                           (double)status->members[i].clock_ahead_ms / 1000);
    gauge(out, "chronos_clock_held", "1 if this node is the leader but starts no runs, because its clock may be wrong.",
          status->is_leader && !agrees);
}

static void refusal_metrics(const struct api *api, struct buffer *out)
{
    struct cluster_refusals refusals[CLUSTER_REFUSALS_MAX];
    uint32_t count = cluster_refusals(api->config.cluster, refusals);
    metrics_head(out, "chronos_node_links_refused_total", "counter",
                 "Connections to the node link that were refused, by reason.");
    for (uint32_t i = 0; i < count; i++)
        buffer_appendf(out, "chronos_node_links_refused_total{reason=\"%s\"} %llu\n", refusals[i].reason,
                       (unsigned long long)refusals[i].count);
}

static void cluster_metrics(const struct api *api, struct buffer *out)
{
    struct cluster_status status;
    cluster_status_get(api->config.cluster, &status);
    gauge(out, "chronos_raft_is_leader", "1 if this node is the leader.", status.is_leader);
    gauge(out, "chronos_raft_peers", "Members of the cluster, this node included.", status.member_count);
    if (reachable_count(&status) < status.member_count) /* so that `chronos_raft_peers < 3` fires */
        buffer_appendf(out, "chronos_raft_peers{state=\"reachable\"} %u\n", reachable_count(&status));
    gauge(out, "chronos_raft_peers_reachable", "Members that answer, this node included.", reachable_count(&status));
    gauge(out, "chronos_raft_term", "Raft election term of this node.", (double)status.term);
    gauge(out, "chronos_raft_commit_index", "Newest committed log entry.", (double)status.commit_index);
    gauge(out, "chronos_raft_applied_index", "Newest applied log entry.", (double)status.applied_index);
    gauge(out, "chronos_raft_last_contact_seconds", "Time since the last contact with the leader; 0 on the leader.",
          (double)status.leader_contact_ms / 1000);
    gauge(out, "chronos_raft_last_contact", "The same as chronos_raft_last_contact_seconds.",
          (double)status.leader_contact_ms / 1000);
    counter(out, "chronos_raft_frames_unknown_total",
            "Frames of a kind that this version does not know, from newer nodes; skipped.", status.frames_unknown);
    refusal_metrics(api, out);
    gauge(out, "chronos_log_bytes", "Bytes of the entries kept in the log.", (double)status.log_bytes);
    counter(out, "chronos_log_entries_total", "Entries written to the log.", status.log_entries);
    duration(out, "chronos_log_append_seconds", "Time of one synced write of the log.", status.log_commits,
             status.log_commit_ns);
    counter(out, "chronos_applied_entries_total", "Entries applied to the state.", status.apply_entries);
    duration(out, "chronos_apply_seconds", "Time of one transaction of the state.", status.apply_batches,
             status.apply_ns);
    gauge(out, "chronos_proposals_waiting", "Changes that wait for their commit.", status.proposals_waiting);
    histogram(out, "chronos_commit_seconds",
              "Time from the proposal of a change until a majority has stored it and the leader has applied it.",
              status.commit_times);
    gauge(out, "chronos_stamp_ahead_seconds",
          "How far the newest entry is ahead of this node's clock; above 0 after the clock was set back.",
          (double)status.stamp_ahead_ms / 1000);
    clock_metrics(out, &status, cluster_clock_agrees(api->config.cluster));
    gauge(out, "chronos_disk_free_bytes", "Free bytes on the file system of the log; -1 if unknown.",
          (double)status.disk_free_bytes);
    gauge(out, "chronos_disk_state", "0: enough space. 1: client writes are refused. 2: no runs are started either.",
          status.disk);
}

/* -1: the store cannot be read. */
static double calls_overdue_seconds(const struct api *api)
{
    const int64_t now_ms = cluster_wall_ms(api->config.cluster);
    int64_t at_ms = now_ms;
    struct state_view view;
    struct error ignored;
    if (state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return -1;
    const enum status status = state_oldest_call(&view, &at_ms, &ignored);
    state_view_end(&view);
    return status ? -1 : (double)(now_ms - at_ms) / 1000;
}

static void scheduler_metrics(const struct api *api, struct buffer *out)
{
    struct scheduler_stats stats;
    scheduler_stats_get(api->config.scheduler, &stats);
    gauge(out, "chronos_jobs", "Jobs that exist.", stats.jobs);
    gauge(out, "chronos_jobs_enabled", "Jobs that are enabled.", stats.jobs_enabled);
    gauge(out, "chronos_jobs_held", "Jobs whose schedule or time zone cannot be read here.", stats.jobs_held);
    gauge(out, "chronos_paused", "Pauses in force.",
          scheduler_pauses(api->config.scheduler, cluster_wall_ms(api->config.cluster), NULL, 0));
    gauge(out, "chronos_open_runs", "Runs that have not ended.", stats.open_runs);
    gauge(out, "chronos_runs_ready", "Runs that wait for a node.", stats.ready);
    gauge(out, "chronos_runs_backoff", "Runs that wait for their next attempt.", stats.backoff);
    const struct call_counts calls = scheduler_all_calls(api->config.scheduler);
    gauge(out, "chronos_calls_waiting", "Calls that have not started.", (double)calls.of[CALL_WAITING]);
    gauge(out, "chronos_calls_overdue_seconds", "How long the oldest waiting call has been due.",
          calls.of[CALL_WAITING] > 0 ? calls_overdue_seconds(api) : 0);
    gauge(out, "chronos_calls_running", "Calls that have an open run.", (double)calls.of[CALL_RUNNING]);
    gauge(out, "chronos_calls_failed", "Failed calls that nobody has repeated or dropped.",
          (double)calls.of[CALL_FAILED]);
    metrics_head(out, "chronos_hook_events_total", "counter", "Requests to hooks on this node, by result.");
    for (enum hook_result result = 0; result < HOOK_RESULT_COUNT; result++)
        buffer_appendf(out, "chronos_hook_events_total{result=\"%s\"} %llu\n", hook_result_names[result],
                       (unsigned long long)hook_events_count(api, result));
    counter(out, "chronos_slots_decided_total", "Due times for which the scheduler proposed a run.",
            stats.decided_due_times);
    counter(out, "chronos_decisions_stale_total",
            "Scheduling decisions that were repeated because the state had changed.", stats.stale_decisions);
}

/* Shows the usual reasons for dropped due times from the start: Prometheus does not see the first increase of a series
 * that begins above 0. */
static bool is_shown(const struct api *api, int reason)
{
    return reason == REASON_MISSED || reason == REASON_CATCHUP_WINDOW || reason == REASON_CATCHUP_LIMIT ||
           reason == REASON_IGNORED || api->monitoring->dropped_by_reason[reason] > 0;
}

static void run_metrics(const struct api *api, struct buffer *out)
{
    struct runner_stats stats;
    metrics_head(out, "chronos_runs_total", "counter", "Runs that ended, by status.");
    for (int status = RUN_SUCCESS; status < RUN_STATUS_COUNT; status++)
        buffer_appendf(out, "chronos_runs_total{status=\"%s\"} %llu\n", run_status_name((enum run_status)status),
                       (unsigned long long)api->monitoring->runs_by_status[status]);
    metrics_head(out, "chronos_messages_total", "counter", "Notifications that were sent or given up, by status.");
    for (int status = RUN_SUCCESS; status < RUN_STATUS_COUNT; status++)
        buffer_appendf(out, "chronos_messages_total{status=\"%s\"} %llu\n", run_status_name((enum run_status)status),
                       (unsigned long long)api->monitoring->messages_by_status[status]);
    metrics_head(out, "chronos_missed_runs_total", "counter", "Due times that got no run, by reason.");
    for (int reason = 1; reason < REASON_COUNT; reason++)
        if (is_shown(api, reason))
            buffer_appendf(out, "chronos_missed_runs_total{reason=\"%s\"} %llu\n", reason_name((enum reason)reason),
                           (unsigned long long)api->monitoring->dropped_by_reason[reason]);
    runner_stats_get(api->config.runner, &stats);
    gauge(out, "chronos_attempts_active", "Attempts that run on this node.", stats.active);
    counter(out, "chronos_attempts_started_total", "Attempts started on this node.", stats.started);
    counter(out, "chronos_attempts_finished_total", "Attempts that ended on this node.", stats.finished);
    counter(out, "chronos_output_bytes_total", "Bytes of output captured.", stats.output_bytes);
    counter(out, "chronos_output_dropped_bytes_total", "Bytes of output beyond the limits.",
            stats.output_dropped_bytes);
    gauge(out, "chronos_executors_wedged", "Executor instances that do not return from a call.",
          (double)stats.wedged_instances);
    metrics_head(out, "chronos_plugin_strikes_total", "counter",
                 "Executor crashes on this node that were attributed to a job.");
    uint64_t strikes = 0;
    const char *plugin;
    for (uint32_t i = 0; (plugin = runner_strikes(api->config.runner, i, &strikes)) != NULL; i++)
        buffer_appendf(out, "chronos_plugin_strikes_total{plugin=\"%s\"} %llu\n", plugin, (unsigned long long)strikes);
    histogram(out, "chronos_run_start_lateness_seconds", "Delay from the due time of a run to its start.",
              &stats.start_late);
    histogram(out, "chronos_run_duration_seconds", "Time from the first start to the end of a run.",
              &api->monitoring->run_times);
}

static void select_jobs(struct api *api, struct buffer *out)
{
    struct scheduler_stats stats;
    struct state_view view;
    struct error err;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        status = job_metrics_select(api->indexes.job_metrics, &view, &err);
        state_view_end(&view);
    }
    if (status != STATUS_OK)
        LOG_WARN("the metrics of some jobs cannot be read", LOG_ERROR_FIELD(&err));
    scheduler_stats_get(api->config.scheduler, &stats);
    uint32_t shown = job_metrics_count(api->indexes.job_metrics);
    gauge(out, "chronos_job_series_omitted", "Jobs beyond metrics.jobs_max, which have no metrics of their own.",
          stats.jobs > shown ? stats.jobs - shown : 0);
}

static void http_metrics(const struct api *api, struct buffer *out)
{
    struct http_stats stats;
    struct events_stats events;
    http_server_stats(api->server, &stats);
    events_stats(api->monitoring->events, &events);
    counter(out, "chronos_http_requests_total", "HTTP requests received.", stats.requests);
    histogram(out, "chronos_http_request_seconds",
              "Time from a complete HTTP request to the beginning of its response.", &stats.request_times);
    metrics_head(out, "chronos_http_responses_total", "counter", "HTTP responses, by class.");
    for (int class = 1; class < 6; class ++)
        buffer_appendf(out, "chronos_http_responses_total{class=\"%dxx\"} %llu\n", class,
                       (unsigned long long)stats.responses_by_class[class]);
    gauge(out, "chronos_http_connections", "Open HTTP connections.", stats.connections_open);
    gauge(out, "chronos_event_listeners", "Clients that read GET /api/v1/events.", events.listeners);
    counter(out, "chronos_events_written_total", "Events that were serialized for the clients of the event stream.",
            events.written);
    counter(out, "chronos_http_connections_total", "HTTP connections accepted.", stats.connections_accepted);
    counter(out, "chronos_http_connections_refused_total", "HTTP connections refused because of a limit.",
            stats.connections_refused);
    counter(out, "chronos_http_timeouts_total", "HTTP connections closed because a deadline passed.", stats.timeouts);
    counter(out, "chronos_http_slow_readers_closed_total",
            "HTTP connections closed because their clients read the responses too slowly.", stats.connections_shed);
    counter(out, "chronos_http_unauthenticated_total", "HTTP requests refused without a valid token.",
            api->unauthenticated_count);
}

static void token_metrics(const struct api *api, struct buffer *out)
{
    enum { SERIES_MAX = 500 };
    static const char name[] = "chronos_token_expiry_time_seconds";
    const struct issued_token *tokens[SERIES_MAX];
    const uint32_t count = token_table_list_expiring(&api->indexes.issued, tokens, SERIES_MAX);
    metrics_head(out, name, "gauge", "When this API token expires, since 1970 UTC; for at most 500 tokens.");
    for (uint32_t i = 0; i < count; i++)
        buffer_appendf(out, "%s{token=\"%s\"} %lld\n", name, tokens[i]->caller.name,
                       (long long)(tokens[i]->end_ms / 1000));
}

static void trace_metrics(const struct api *api, struct buffer *out)
{
    struct exporter_stats stats;
    trace_stats(api->config.trace, &stats);
    counter(out, "chronos_trace_spans_sent_total", "Spans that the collector has taken.", stats.sent);
    counter(out, "chronos_trace_spans_dropped_total",
            "Spans that were dropped because too many waited, or that the collector refused.", stats.dropped);
    gauge(out, "chronos_trace_spans_waiting", "Spans that wait for the collector.", stats.waiting);
}

static void loop_metrics(struct buffer *out)
{
    const struct turn_stats *stats = turn_stats();
    duration(out, "chronos_loop_stall_seconds", "CPU time of turns of the event loop that took more than 100 ms.",
             stats->stalls, stats->stalls_ns);
    metrics_head(out, "chronos_loop_longest_turn_seconds", "gauge",
                 "CPU time of the longest turn of the event loop since the start. The label names the task that took "
                 "most of it.");
    for (uint32_t i = 0; i < stats->count; i++)
        buffer_appendf(out, "chronos_loop_longest_turn_seconds{work=\"%s\"} %.4f\n", stats->longest[i].work,
                       (double)stats->longest[i].ns / 1e9);
}

static uint64_t count_descriptors(void)
{
    struct stat status;
    if (stat("/proc/self/fd", &status) == 0 && status.st_size > 0) /* from Linux 6.2; a list costs 4 ms for 1,000 */
        return (uint64_t)status.st_size;
    DIR *directory = opendir("/proc/self/fd");
    uint64_t count = 0;
    if (directory == NULL)
        return 0;
    while (readdir(directory) != NULL)
        count++;
    (void)closedir(directory);
    return count > 3 ? count - 3 : 0; /* without ".", ".." and the descriptor of the directory itself */
}

enum { LOOK_AGAIN_NS = 1000000000 };

/* Reads /proc at most once a second, because this takes longer than the rest of the page. */
static void look_at_process(struct api *api)
{
    unsigned long long pages = 0, resident = 0;
    uint64_t now = clock_read_monotonic_ns(api->config.clock);
    if (api->monitoring->process.looked_ns != 0 && now - api->monitoring->process.looked_ns < LOOK_AGAIN_NS)
        return;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file != NULL) {
        if (fscanf(file, "%llu %llu", &pages, &resident) != 2)
            resident = 0;
        (void)fclose(file); /* opened read-only */
    }
    api->monitoring->process =
        (struct process_figures){now, resident * (uint64_t)sysconf(_SC_PAGESIZE), count_descriptors()};
}

static void process_metrics(struct api *api, struct buffer *out)
{
    look_at_process(api);
    gauge(out, "process_resident_memory_bytes", "Resident memory, mapped database pages included.",
          (double)api->monitoring->process.resident_bytes);
    gauge(out, "process_open_fds", "Open file descriptors.", (double)api->monitoring->process.descriptors);
    gauge(out, "process_start_time_seconds", "Start of the process, since 1970 UTC.",
          (double)api->config.started_ms / 1000);
    counter(out, "chronos_log_lines_dropped_total", "Lines of the daemon's own log that could not be written.",
            log_dropped_count());
}

static void write_node(struct api *api, struct buffer *out)
{
    metrics_head(out, "chronos_build_info", "gauge", "Always 1; the version is in the label.");
    buffer_appendf(out, "chronos_build_info{version=\"%s\"} 1\n", CHRONOS_VERSION);
    metrics_head(out, "chronos_insecure", "gauge", "1 if this setting is insecure.");
    buffer_appendf(out, "chronos_insecure{what=\"http\"} %d\n", config_http_is_open(api->config.config) ? 1 : 0);
    buffer_appendf(out, "chronos_insecure{what=\"node_links\"} %d\n", config_raft_is_open(api->config.config) ? 1 : 0);
    buffer_appendf(out, "chronos_insecure{what=\"revocation_list\"} %d\n",
                   cluster_crl_is_old(api->config.cluster) ? 1 : 0);
    metrics_head(out, "chronos_tls_certificate_expiry_time_seconds", "gauge",
                 "When this node's certificate expires, since 1970 UTC.");
    int64_t expires_s = cluster_tls_expires_s(api->config.cluster);
    if (expires_s != INT64_MAX)
        buffer_appendf(out, "chronos_tls_certificate_expiry_time_seconds{what=\"node_links\"} %lld\n",
                       (long long)expires_s);
    struct http_stats http;
    http_server_stats(api->server, &http);
    if (http.certificate_expires_s != INT64_MAX)
        buffer_appendf(out, "chronos_tls_certificate_expiry_time_seconds{what=\"http\"} %lld\n",
                       (long long)http.certificate_expires_s);
    cluster_metrics(api, out);
    scheduler_metrics(api, out);
    run_metrics(api, out);
    host_metrics_write(api, out);
    http_metrics(api, out);
    token_metrics(api, out);
    trace_metrics(api, out);
    loop_metrics(out);
    process_metrics(api, out);
    select_jobs(api, out);
}

/* False: there is more. */
static bool write_job_health(struct api *api, struct job_metrics_place *at, struct buffer *out)
{
    static const struct scope all;
    struct state_view view = {.state = NULL};
    struct health_reader reader;
    struct error ignored; /* select_jobs has logged it */
    bool is_last = true;
    if (health_reader_init(&reader, api->config.registry, api->config.scheduler, cluster_wall_ms(api->config.cluster),
                           &all) &&
        state_view_begin(cluster_state(api->config.cluster), &view, &ignored) == STATUS_OK)
        is_last = job_metrics_write_health(api->indexes.job_metrics, &reader, &view, at, METRICS_PIECE_MAX, out);
    state_view_end(&view);
    health_reader_deinit(&reader);
    return is_last;
}

bool metrics_write(struct api *api, struct job_metrics_place *at, struct buffer *out)
{
    if (at->family == 0 && at->serial == 0)
        write_node(api, out);
    return job_metrics_write(api->indexes.job_metrics, api->config.scheduler, at, METRICS_PIECE_MAX, out) &&
           write_job_health(api, at, out);
}
