#include "node/daemon/daemon.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/attempt/crash_notes.h"
#include "lib/base/address.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "lib/base/zoneinfo.h"
#include "node/daemon/bus_error.h"
#include "node/daemon/crash_handlers.h"
#include "node/daemon/drill.h"
#include "node/daemon/log_output.h"
#include "node/daemon/node_internal.h"
#include "node/daemon/references.h"
#include "node/daemon/reload.h"
#include "node/daemon/startup_checks.h"
#include "node/daemon/store_shrink.h"
#include "node/daemon/warnings.h"
#include "node/runner/runner.h"
#include "replication/cluster/cluster.h"
#include "replication/cluster/members.h"
#include "state/scheduler/scheduler.h"

enum { DRILL_LOOK_MS = 20, LOCAL_AGENTS_MAX = 64 };

/* --- stopping: wait for the runs, then stop the cluster, then close the server --- */

static void on_server_closed(void *arg)
{
    struct node *node = arg;
    node->server = NULL;
}

static void close_handle(uv_handle_t *handle)
{
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

static void on_cluster_stopped(void *arg)
{
    struct node *node = arg;
    http_server_close(node->server, on_server_closed, node);
    api_close(node->api);
    close_handle((uv_handle_t *)&node->terminate);
    close_handle((uv_handle_t *)&node->interrupt);
    close_handle((uv_handle_t *)&node->hangup);
    close_handle((uv_handle_t *)&node->insecure);
    close_handle((uv_handle_t *)&node->drill);
    shutdown_handover_close(&node->handover);
    service_close(&node->service);
    zone_watch_close(&node->zone_watch);
    key_watch_close(&node->key_watch);
    job_review_close(&node->job_review);
    turn_watch_close(&node->turn_watch);
    backup_executor_close();
}

/* During the stop, requests that wait for the cluster still get their answers. */
static void on_drained(void *arg)
{
    struct node *node = arg;
    http_server_drain(node->server);
    cluster_stop(node->cluster, on_cluster_stopped, node);
}

/* Hands over only after the withdrawal, because nothing can be committed while leadership moves. */
static void on_withdrawn(void *arg)
{
    struct node *node = arg;
    shutdown_handover_begin(&node->handover);
}

static void begin_stopping(struct node *node)
{
    struct cluster_status cluster;
    node->stopping = true;
    cluster_status_get(node->cluster, &cluster);
    node->leader.holds_due_times = cluster.member_count <= 1;
    api_drain(node->api);
    agent_server_stop(node->agent_server);
    runner_drain(node->runner, node->config->server.shutdown_timeout_ms, on_withdrawn, on_drained, node);
}

static void on_stop_signal(uv_signal_t *handle, int number)
{
    struct node *node = handle->data;
    if (node->stopping) {
        LOG_WARN("second signal: exiting immediately", LOG_INT("signal", number));
        _exit(1);
    }
    LOG_INFO("stopping: waiting for runs to end", LOG_INT("signal", number),
             LOG_MS("at_most", node->config->server.shutdown_timeout_ms));
    service_stopping(&node->service);
    begin_stopping(node);
}

/* Ends the node, which then starts again with an empty data directory. */
static void begin_anew(struct node *node, const char *aside)
{
    if (node->stopping)
        return; /* a user removed it: it does not rejoin */
    node->end.why = DAEMON_BEGINS_ANEW;
    node->aside = aside;
    begin_stopping(node);
}

static void on_superseded(void *arg, const char *address)
{
    struct node *node = arg;
    (void)snprintf(node->end.join, sizeof node->end.join, "%s", address); /* the transport limits it */
    begin_anew(node, CLUSTER_ASIDE_RESTORE);
}

static void on_invited(void *arg)
{
    begin_anew(arg, CLUSTER_ASIDE_JOIN);
}

static void on_second(void *arg)
{
    struct node *node = arg;
    if (node->stopping)
        return;
    node->end.why = DAEMON_IS_SECOND;
    begin_stopping(node);
}

/* SIGHUP comes from log rotation after it has renamed the file, and from users who have changed the
 * configuration. */
static void on_hangup(uv_signal_t *handle, int number)
{
    struct node *node = handle->data;
    (void)number;
    if (node->restore.drill == DRILL_NONE)
        reload_all(node);
    else if (!node->stopping) /* its terminal was closed */
        begin_stopping(node);
}

/* --- a drill --- */

static void look_at_drill(uv_timer_t *timer)
{
    struct node *node = timer->data;
    if (!node->leader.leads || node->stopping)
        return;
    (void)uv_timer_stop(timer); /* cannot fail */
    drill_report(node->config, node->restore.file);
    if (node->restore.drill == DRILL_ENDS)
        begin_stopping(node);
}

/* --- starting --- */

static void raise_file_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max)
        return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit); /* on failure the limit stays, and the node accepts fewer connections */
}

/* Agents get at most half of the descriptors; on the Unix socket alone, a few. */
static uint32_t agents_at_most(const struct config *config)
{
    struct rlimit limit;
    uint32_t wanted = config->agents.max_connections;
    if (config->agents.address == NULL)
        return config->agents.socket == NULL ? 0 : wanted < LOCAL_AGENTS_MAX ? wanted : LOCAL_AGENTS_MAX;
    return getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur / 2 >= wanted ? wanted
                                                                                 : (uint32_t)(limit.rlim_cur / 2);
}

/* Reserves a quarter of the descriptors for runs, stores and node links, and the share of the agents. */
static uint32_t connections_at_most(const struct config *config)
{
    struct rlimit limit;
    uint32_t wanted = config->server.max_connections;
    uint32_t agents = config->agents.address != NULL ? agents_at_most(config) : 0;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur - limit.rlim_cur / 4 - agents >= wanted)
        return wanted;
    uint32_t allowed = (uint32_t)(limit.rlim_cur - limit.rlim_cur / 4 - agents);
    LOG_WARN("fewer HTTP connections than server.http.max_connections", LOG_U64("connections", allowed),
             LOG_U64("wanted", wanted),
             LOG_HINT("raise the limit of open files (ulimit -n, or LimitNOFILE= of the service)"));
    return allowed > 0 ? allowed : 1;
}

/* Affects the calling thread and the threads that it starts later. */
static void mask_hangups(int how)
{
    sigset_t hangup;
    (void)sigemptyset(&hangup); /* these three fail only for an invalid signal number */
    (void)sigaddset(&hangup, SIGHUP);
    (void)pthread_sigmask(how, &hangup, NULL);
}

static enum status start_signals(struct node *node, struct error *err)
{
    int failed = uv_signal_init(&node->loop, &node->terminate);
    failed |= uv_signal_init(&node->loop, &node->interrupt);
    failed |= uv_signal_init(&node->loop, &node->hangup);
    failed |= uv_timer_init(&node->loop, &node->insecure);
    failed |= uv_timer_init(&node->loop, &node->drill);
    node->terminate.data = node->interrupt.data = node->hangup.data = node->insecure.data = node->drill.data = node;
    failed |= uv_signal_start(&node->terminate, on_stop_signal, SIGTERM);
    failed |= uv_signal_start(&node->interrupt, on_stop_signal, SIGINT);
    failed |= uv_signal_start(&node->hangup, on_hangup, SIGHUP);
    if (failed == 0 &&
        (config_http_is_open(node->config) || config_http_is_plain(node->config) || config_raft_is_open(node->config) ||
         node->raft_tls.cert_file != NULL || node->config->server.tls_cert_file != NULL))
        timer_start(&node->insecure, warn_insecure, 0, 0);
    if (failed == 0 && node->restore.drill != DRILL_NONE)
        timer_start(&node->drill, look_at_drill, DRILL_LOOK_MS, DRILL_LOOK_MS);
    return failed == 0 ? STATUS_OK : error_set(err, STATUS_INTERNAL, "install signal handlers");
}

/* The lock and marker of data_dir also protect the default directory, data_dir/log. */
const char *daemon_log_dir(const struct config *config)
{
    size_t size = strlen(config->cluster.data_dir);
    bool is_default = strncmp(config->storage.log_dir, config->cluster.data_dir, size) == 0 &&
                      strcmp(config->storage.log_dir + size, "/log") == 0;
    return is_default ? NULL : config->storage.log_dir;
}

static void on_rebuilding(void *arg, uint64_t done, uint64_t total)
{
    struct node *node = arg;
    starting_tell(&node->starting, done, total);
}

static enum status open_cluster(struct node *node, struct error *err)
{
    const struct config *config = node->config;
    node->raft_tls = checks_tls_files(config);
    node->cluster_config = (struct cluster_config){
        .loop = &node->loop,
        .clock = node->clock,
        .node_id = config->cluster.node_id,
        .data_dir = config->cluster.data_dir,
        .log_dir = daemon_log_dir(config),
        .backend = node->plugins.backend,
        .backend_options = config->storage.options,
        .min_free_bytes = config->storage.min_free_bytes,
        .raft_address = config->cluster_raft.address,
        .raft_advertise = config->cluster_raft.advertise,
        .peers = (const char *const *)config->cluster_raft.peers,
        .peer_count = config->cluster_raft.peer_count,
        .bootstrap = config->cluster_raft.bootstrap,
        .is_bootstrap_default = config->cluster_raft.is_bootstrap_default,
        .bootstrap_expect = config->cluster_raft.bootstrap_expect,
        .restore_file = node->restore.file,
        .restore_catch_up = node->restore.catch_up,
        .rebuilding = on_rebuilding,
        .rebuilding_arg = node,
        .superseded = on_superseded,
        .second = on_second,
        .invited = on_invited,
        .superseded_arg = node,
        .heartbeat_timeout_ms = config->cluster_raft.heartbeat_timeout_ms,
        .election_timeout_ms = config->cluster_raft.election_timeout_ms,
        .lease_timeout_ms = config->executors.lease_timeout_ms,
        .clock_tolerance_ms = config->scheduler.clock_tolerance_ms,
        .snapshot_threshold = config->cluster_raft.snapshot_threshold,
        .snapshot_interval_ms = config->cluster_raft.snapshot_interval_ms,
        .retain_snapshots = config->cluster_raft.retain_snapshots,
        .tls = node->raft_tls.cert_file != NULL ? &node->raft_tls : NULL,
    };
    node->starting.config = config;
    enum status status = cluster_open(&node->cluster_config, &node->cluster, err);
    starting_rebuilt(&node->starting);
    return status;
}

static enum status open_scheduler(struct node *node, struct error *err)
{
    const struct config *config = node->config;
    struct scheduler_config scheduler = {
        .zones = {.load = zoneinfo_load, .nearest = zoneinfo_nearest, .stamp = zoneinfo_stamp},
        .held = zone_watch_log_held,
        .node_id = config->cluster.node_id,
        .misfire_threshold_ms = config->scheduler.misfire_threshold_ms,
        .retention_ms = config->storage.execution_retention_ms,
        .audit_retention_ms = config->auth.audit_retention_ms,
        .executions_per_job = config->storage.executions_per_job,
        .executions_kept = config->storage.executions_kept,
        .executions_max_bytes = (uint64_t)config->storage.executions_max_bytes,
        .trends_max_bytes = (uint64_t)config->storage.trends_max_bytes,
        .selects = leader_selects_job,
        .read_label = leader_read_label,
        .begin_view = leader_begin_view,
        .team_of = leader_team_of,
        .arg = node->cluster,
        .lacks_key = leader_lacks_key,
        .key_arg = &node->leader,
    };
    enum status status = scheduler_new(&scheduler, &node->scheduler, err);
    if (status != STATUS_OK)
        return status;
    scheduler_loading_start(&node->scheduler_loading, node->scheduler, cluster_state(node->cluster));
    node->leader = (struct leader){.scheduler = node->scheduler,
                                   .cluster = node->cluster,
                                   .clock = node->clock,
                                   .keys = node->keys,
                                   .hold = {.cluster = node->cluster},
                                   .holds_due_times = node->restore.drill != DRILL_NONE};
    twin_hold_read(&node->leader.hold);
    return status;
}

/* Nodes without backups in their configuration do not have the executor, so they never get such a run. */
static enum status open_backups(struct node *node, struct error *err)
{
    const struct config *config = node->config;
    struct plugins *plugins = &node->plugins;
    enum status status = STATUS_OK;
    node->backup = (struct backup_config){.schedule = config->backup.schedule,
                                          .timezone = config->scheduler.timezone,
                                          .directory = config->backup.directory,
                                          .command = config->backup.command,
                                          .keep = config->backup.keep,
                                          .is_drilled = config->backup.drill,
                                          .config_file = node->sources->file,
                                          .data_dir = config->cluster.data_dir,
                                          .min_free_bytes = config->storage.min_free_bytes};
    backup_job_init(&node->leader.backup, &node->backup, node->cluster, node->scheduler);
    if (config->backup.schedule == NULL)
        return STATUS_OK;
    if (plugins->executor_count == EXECUTORS_MAX)
        return error_set(err, STATUS_TOO_MANY, "backup: at most %d executors can be loaded", EXECUTORS_MAX - 1);
    status = backup_executor_new(&node->backup, &node->loop, node->cluster,
                                 &plugins->executors[plugins->executor_count], err);
    plugins->executor_count += status == STATUS_OK;
    return status;
}

static enum status open_trace(struct node *node, struct error *err)
{
    const struct config *config = node->config;
    const struct trace_config trace = {.endpoint = config->tracing.otlp_endpoint,
                                       .node_id = config->cluster.node_id,
                                       .sample_rate = config->tracing.sample_rate_thousandths};
    if (trace.endpoint == NULL)
        return STATUS_OK;
    enum status status = trace_new(&trace, &node->trace, err);
    node->leader.trace = node->trace;
    return status;
}

static enum status open_runner(struct node *node, struct error *err)
{
    const struct config *config = node->config;
    struct runner_config runner = {
        .loop = &node->loop,
        .clock = node->clock,
        .node_id = config->cluster.node_id,
        .data_dir = config->cluster.data_dir,
        .backend = node->plugins.backend,
        .backend_options = config->storage.options,
        .executors = node->plugins.executors,
        .executor_options = node->plugins.executor_options,
        .executor_count = node->plugins.executor_count,
        .tags = (const char *const *)config->cluster.tags,
        .tag_count = config->cluster.tag_count,
        .max_concurrent = config->executors.max_concurrent,
        .grace_ms = config->scheduler.grace_ms,
        .lease_ms = config->executors.lease_timeout_ms,
        .misfire_threshold_ms = config->scheduler.misfire_threshold_ms,
        .replicated_output_bytes = config->output.replicated_bytes,
        .captured_output_bytes = config->output.captured_bytes,
        .output_retention_ms = config->output.retention_ms,
        .keeps_newest_output = config->storage.executions_kept > 0,
        .trace_sample_rate = node->trace != NULL ? config->tracing.sample_rate_thousandths : 0,
        .keys = node->keys,
        .public_url = config_public_url(config),
    };
    store_shrink_output(config, node->plugins.backend, node->clock, cluster_state(node->cluster));
    crash_notes_open(config->cluster.data_dir);
    enum status status = runner_new(&runner, &node->runner, err);
    if (status == STATUS_OK)
        runner_attach(node->runner, node->cluster);
    return status;
}

static enum status open_agent_server(struct node *node, struct error *err)
{
    const struct config *config = node->config;
    const struct agent_server_config agent_server = {
        .loop = &node->loop,
        .clock = node->clock,
        .cluster = node->cluster,
        .runner = node->runner,
        .keys = node->keys,
        .address = config->agents.address,
        .socket = config->agents.socket,
        .public_addresses = (const char *const *)config->agents.public_addresses,
        .public_address_count = config->agents.public_address_count,
        .raft_advertise = config->cluster_raft.advertise,
        .max_connections = agents_at_most(config),
        .grace_ms = config->scheduler.grace_ms,
        .replicated_output_bytes = config->output.replicated_bytes,
    };
    if (agent_server.address != NULL && agent_server.max_connections < config->agents.max_connections)
        LOG_WARN("fewer agents than agents.max_connections", LOG_U64("connections", agent_server.max_connections),
                 LOG_HINT("raise the limit of open files (ulimit -n, or LimitNOFILE= of the service)"));
    return agent_server_new(&agent_server, &node->agent_server, err);
}

static enum status read_output(void *arg, const struct output_range *range, struct buffer *out, uint64_t *ret_total,
                               bool *ret_is_complete, struct error *err)
{
    if (range->offset == OUTPUT_MARKS_AT) {
        enum status status = runner_output_marks(arg, &range->execution, range->attempt, out, err);
        *ret_total = OUTPUT_MARKS_AT + out->size;
        *ret_is_complete = true;
        return status;
    }
    return runner_output(arg, &range->execution, range->attempt, range->offset, range->size_max, out, ret_total,
                         ret_is_complete, err);
}

static enum status open_server(struct node *node, struct error *err)
{
    const struct config *config = node->config;
    struct api_config api = {
        .loop = &node->loop,
        .clock = node->clock,
        .config = config,
        .registry = node->plugins.registry,
        .cluster = node->cluster,
        .scheduler = node->scheduler,
        .runner = node->runner,
        .agent_server = node->agent_server,
        .trace = node->trace,
        .keys = node->keys,
        .started_ms = clock_read_wall_ms(node->clock),
        .is_drill = node->restore.drill != DRILL_NONE,
    };
    enum status status = api_new(&api, &node->api, err);
    if (status != STATUS_OK)
        return status;
    api_set_tokens(node->api, node->tokens);
    node->tokens = NULL;
    const uint32_t connections = connections_at_most(config);
    struct http_server_config server = {
        .loop = &node->loop,
        .limits = {.header_timeout_ms = config->server.read_timeout_ms < 10000 ? config->server.read_timeout_ms : 10000,
                   .body_timeout_ms = config->server.read_timeout_ms,
                   .idle_timeout_ms = config->server.idle_timeout_ms,
                   .write_timeout_ms = config->server.write_timeout_ms,
                   .handshake_timeout_ms = HTTP_HANDSHAKE_MS,
                   .max_connections = connections,
                   .max_connections_per_ip = (connections + 1) / 2, /* one client must not use every connection */
                   .max_body_bytes = (uint64_t)config->server.max_body_bytes,
                   .max_bodies_total_bytes = (uint64_t)config->server.max_body_bytes * 64,
                   .max_output_total_bytes = HTTP_OUTPUT_TOTAL_MAX},
        .handler = api_handle,
        .handler_arg = node->api,
        .admit = config->auth.enabled ? api_admit : NULL,
        .admit_arg = node->api,
        .kept_part = api_kept_part,
        .problem = api_problem,
        .problem_arg = node->api,
        .common_headers = api_common_headers,
        .common_headers_arg = node->api,
    };
    status = http_server_new(&server, &node->server, err);
    if (status == STATUS_OK)
        status = load_http_tls(node, err);
    if (status == STATUS_OK)
        api_set_server(node->api, node->server);
    return status;
}

/* Other nodes show it, so that a page of a node that is cut off can link to them. */
static void publish_http(const struct node *node, int port)
{
    const struct config *config = node->config;
    struct address address;
    char text[ADDRESS_HOST_SIZE + 32];
    bool has_host = address_split(config->server.http_address, &address) == NULL && address.kind != ADDRESS_NO_HOST &&
                    strcmp(address.host, "0.0.0.0") != 0 && strcmp(address.host, "::") != 0;
    (void)snprintf(text, sizeof text, address.kind == ADDRESS_IPV6 && has_host ? "%s://[%s]:%d" : "%s://%s:%d",
                   config->server.tls_cert_file != NULL ? "https" : "http", has_host ? address.host : "", port);
    if (strlen(text) <= NODE_ADDRESS_MAX)
        cluster_publish_http(node->cluster, text);
}

static enum status listen_all(struct node *node, struct error *err)
{
    int port = 0;
    const bool has_port = node->config->server.http_address[0] != '\0'; /* a drill may have none */
    enum status status =
        has_port ? http_server_listen(node->server, node->config->server.http_address, &port, err) : STATUS_OK;
    if (status != STATUS_OK)
        return error_wrap(err, "server.http.address");
    publish_http(node, port);
    if (node->config->server.unix_socket != NULL) {
        status = http_server_listen_unix(node->server, node->config->server.unix_socket, err);
        if (status != STATUS_OK)
            return error_wrap(err, "server.http.unix_socket");
    }
    if (has_port)
        LOG_INFO("listening", LOG_STRING("address", node->config->server.http_address), LOG_INT("port", port),
                 LOG_STRING("protocol", node->config->server.tls_cert_file != NULL ? "https" : "http"));
    return STATUS_OK;
}

/* The API loads its own index of the jobs meanwhile: with 1,000,000 jobs, each takes more than a second. */
static enum status open_beside_scheduler(struct node *node, struct error *err)
{
    struct error not_loaded;
    enum status status = open_backups(node, err);
    if (status == STATUS_OK)
        status = open_trace(node, err);
    if (status == STATUS_OK)
        status = open_runner(node, err);
    if (status == STATUS_OK)
        status = open_agent_server(node, err);
    if (status == STATUS_OK)
        status = open_server(node, err);
    enum status loaded = scheduler_loading_wait(&node->scheduler_loading, &not_loaded);
    if (status != STATUS_OK || loaded == STATUS_OK)
        return status;
    *err = not_loaded;
    return loaded;
}

static enum status start(struct node *node, struct error *err)
{
    enum status status = open_cluster(node, err);
    if (status == STATUS_OK)
        status = open_scheduler(node, err);
    if (status == STATUS_OK)
        status = open_beside_scheduler(node, err);
    starting_end(&node->starting);
    if (status == STATUS_OK)
        status = agent_server_listen(node->agent_server, err);
    if (status == STATUS_OK)
        status = listen_all(node, err);
    if (status == STATUS_OK)
        status = start_signals(node, err);
    if (status != STATUS_OK)
        return status;
    node->leader.api = node->api;
    cluster_attach(node->cluster, leader_ops(&node->leader), agent_server_runner_ops(node->agent_server));
    cluster_attach_output(node->cluster, read_output, node->runner);
    cluster_attach_passed(node->cluster, api_passed, node->api);
    shutdown_handover_init(&node->handover, &node->loop, node->cluster);
    status = cluster_start(node->cluster, err);
    if (status == STATUS_OK && !service_start(&node->service, &node->loop, node->cluster, node->agent_server))
        status = error_set(err, STATUS_INTERNAL, "make the timer of the service manager's watchdog");
    if (status == STATUS_OK && !zone_watch_start(&node->zone_watch, &node->loop, node->cluster, node->scheduler))
        status = error_set(err, STATUS_INTERNAL, "make the timer that checks time zones");
    if (status == STATUS_OK && node->restore.drill == DRILL_NONE && !key_watch_start(&node->key_watch))
        status = error_set(err, STATUS_INTERNAL, "make the timer that checks tokens and certificates");
    if (status == STATUS_OK && !job_review_start(&node->job_review, &node->loop, node->cluster, node->runner))
        status = error_set(err, STATUS_INTERNAL, "make the timer that checks the stored jobs");
    return status;
}

static enum status release(struct node *node, struct error *err)
{
    enum status status = STATUS_OK;
    if (node->api != NULL)
        api_free(node->api);
    if (node->runner != NULL)
        runner_free(node->runner);
    backup_executor_free();
    trace_free(node->trace);
    cluster_free(node->cluster);
    agent_server_free(node->agent_server);
    scheduler_free(node->scheduler);
    if (node->end.why == DAEMON_BEGINS_ANEW)
        status = cluster_move_aside(&node->cluster_config, node->aside, err);
    config_free(node->reloaded);
    plugins_unload(&node->plugins);
    (void)uv_loop_close(&node->loop);
    return status;
}

/* If the start fails half-way, the process ends: the kernel closes what was opened, and every store survives that. */
enum status daemon_run(const struct config *config, const struct config_sources *sources,
                       const struct daemon_restore *restore, config_report report, void *arg,
                       struct daemon_end *ret_end, struct error *err)
{
    static struct node node;
    static struct keyring *keys; /* stays until the process ends: a thread that was abandoned may use it */
    node = (struct node){.config = config, .sources = sources, .restore = *restore, .clock = &clock_system};
    (void)umask(077);        /* only this user may read the data */
    mask_hangups(SIG_BLOCK); /* a SIGHUP during the start is handled when the loop runs */
    bus_errors_catch(config->cluster.data_dir);
    raise_file_limit();
    key_watch_init(&node.key_watch, &node);
    enum status status = log_output_open(config, err);
    if (status == STATUS_OK)
        status = checks_security(config, report, arg, err);
    if (status == STATUS_OK)
        status = checks_shell(config, true, report, arg, err);
    if (status == STATUS_OK)
        status = checks_tokens(config, report, arg, &node.tokens, err);
    if (keys == NULL)
        keys = keyring_new();
    node.keys = keys;
    if (status == STATUS_OK && keys == NULL)
        status = error_no_memory(err);
    if (status == STATUS_OK)
        status = checks_secret_keys(config, report, arg, node.keys, err);
    if (status == STATUS_OK)
        status = checks_tls(config, report, arg, err);
    if (status == STATUS_OK)
        status = checks_backup(config, report, arg, err);
    if (status == STATUS_OK)
        status = references_guard(config, sources->file, err);
    if (status == STATUS_OK && uv_loop_init(&node.loop) != 0)
        status = error_set(err, STATUS_INTERNAL, "make the event loop");
    if (status == STATUS_OK)
        status = plugins_load(config, report, arg, &node.plugins, err);
    if (status == STATUS_OK) {
        crash_handlers_install(node.plugins.registry);
        status = start(&node, err);
    }
    mask_hangups(SIG_UNBLOCK);
    if (status != STATUS_OK)
        return status;
    warn_at_start(config);
    LOG_INFO("chronos started", LOG_STRING("version", CHRONOS_VERSION), LOG_STRING("node_id", config->cluster.node_id),
             LOG_STRING("data_dir", config->cluster.data_dir), LOG_STRING("backend", config->storage.backend));
    turn_watch_start(&node.turn_watch, &node.loop);
    timer_run_loop(&node.loop);
    *ret_end = node.end;
    status = release(&node, err);
    LOG_INFO("stopped");
    return status;
}
