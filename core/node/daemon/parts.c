#include "node/daemon/parts.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "exec/attempt/crash_notes.h"
#include "lib/base/address.h"
#include "lib/base/clock.h"
#include "lib/base/data_dir.h"
#include "lib/base/logging.h"
#include "lib/base/zoneinfo.h"
#include "lib/http/proxies.h"
#include "node/config/defaults.h"
#include "node/daemon/backend_change.h"
#include "node/daemon/doors.h"
#include "node/daemon/jobs_file/process.h"
#include "node/daemon/reload.h"
#include "node/daemon/startup_checks.h"
#include "node/daemon/store_shrink.h"
#include "node/runner/runner.h"
#include "replication/cluster/cluster.h"
#include "replication/cluster/members.h"
#include "state/scheduler/nodes/absences.h"
#include "state/scheduler/scheduler.h"

enum { BODIES_BESIDE_PLAN = 16 }; /* of the largest size, that a node can receive together with the largest plan */

enum { LOCAL_AGENTS_MAX = 64, URL_SIZE = ADDRESS_HOST_SIZE + 32 };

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

static enum status open_trust(struct node *node, const struct parts_endings *endings, struct error *err)
{
    const struct trust_config trust = {.config = node->config,
                                       .keys = node->keys,
                                       .is_backup_check = node->restore.drill == DRILL_ENDS,
                                       .told = endings->trust,
                                       .arg = node};
    TRY(trust_open(&trust, &node->trust, err));
    if (!trust_has_old_data(node->trust))
        return STATUS_OK;

    TRY(cluster_move_aside(&node->cluster_config, CLUSTER_ASIDE_JOIN, err));
    return trust_old_data_is_gone(node->trust, err);
}

/* Only a bootstrap that nobody has asked for is prevented. */
static bool has_lost_cluster(const struct node *node)
{
    const bool bootstraps_unasked =
        node->config->cluster_raft.bootstrap && node->config->cluster_raft.is_bootstrap_default;
    return bootstraps_unasked && node->member_mark.name[0] != '\0';
}

static enum status open_cluster(struct node *node, const struct parts_endings *endings, struct error *err)
{
    const struct config *config = node->config;
    TRY(doors_check_cluster_port(config, !data_dir_has_marker(config->cluster.data_dir), err));
    node->raft_tls = checks_tls_files(config);
    if (node->restore.drill == DRILL_NONE)
        member_mark_read(&node->member_mark, config->cluster.data_dir);
    node->cluster_config = (struct cluster_config){
        .loop = &node->loop,
        .clock = node->clock,
        .node_id = config->cluster.node_id,
        .data_dir = config->cluster.data_dir,
        .log_dir = daemon_log_dir(config),
        .backend = node->plugins.backend,
        .backend_options = config->storage.options,
        .min_free_bytes = config->storage.min_free_bytes,
        .log_bytes_max = config->jobs.log_bytes_max,
        .raft_address = config->cluster_raft.address,
        .peers = (const char *const *)config->cluster_raft.peers,
        .peer_count = config->cluster_raft.peer_count,
        .bootstrap = config->cluster_raft.bootstrap && !has_lost_cluster(node),
        .has_lost_cluster = has_lost_cluster(node),
        .is_bootstrap_default = config->cluster_raft.is_bootstrap_default,
        .bootstrap_expect = config->cluster_raft.bootstrap_expect,
        .trusts_only_owner = !config->is_network_trusted && !config_raft_is_open(config),
        .admits_only_invited = config_raft_bypasses_tokens(config),
        .restore_file = node->restore.file,
        .restore_catch_up = node->restore.catch_up,
        .rebuilding = on_rebuilding,
        .rebuilding_arg = node,
        .superseded = endings->superseded,
        .second = endings->second,
        .invited = endings->invited,
        .find_zones = settings_watch_find_zones,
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
    TRY(backend_change_run(config, &node->plugins, &node->starting, err));
    TRY(open_trust(node, endings, err));
    node->cluster_config.raft_advertise = trust_first_address(node->trust);
    enum status status = cluster_open(&node->cluster_config, &node->cluster, err);
    starting_rebuilt(&node->starting);
    TRY(status);
    TRY(doors_check_cluster_port(config, cluster_awaits_admission(node->cluster), err));
    backend_change_log_old(config);

    const bool only_waits = cluster_awaits_admission(node->cluster) && !node->cluster_config.bootstrap &&
                            config->cluster_raft.peer_count == 0;
    if (only_waits && node->member_mark.name[0] != '\0')
        member_mark_advise(&node->member_mark);
    return STATUS_OK;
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
    scheduler_set_failover_after(node->scheduler, config->scheduler.failover_after_ms);
    scheduler_loading_start(&node->scheduler_loading, node->scheduler, cluster_state(node->cluster));
    node->leader = (struct leader){.scheduler = node->scheduler,
                                   .cluster = node->cluster,
                                   .clock = node->clock,
                                   .keys = node->keys,
                                   .hold = {.cluster = node->cluster, .scheduler = node->scheduler},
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
                                          .generated_key = SECRETS_KEY_FILE,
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
        .scheduler = node->scheduler,
        .registry = node->plugins.registry,
        .default_timezone = &node->settings.timezone,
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
        .min_free_bytes = config->storage.min_free_bytes,
        .output_free_bytes = config->jobs.output_free_bytes,
        .keeps_newest_output = config->storage.executions_kept > 0,
        /* A node with --jobs is the main process of a container, and logs the output of its commands. */
        .supervises_commands = node->sources->jobs == NULL && node->restore.drill == DRILL_NONE,
        .trace_sample_rate = node->trace != NULL ? config->tracing.sample_rate_thousandths : 0,
        .keys = node->keys,
        .public_url = &node->settings.public_url,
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
        .lines = {.settings = &config->scheduler, .registry = node->plugins.registry, .scheduler = node->scheduler},
        .address = config->agents.address,
        .socket = config->agents.socket,
        .install_directory = config->agents.install_directory,
        .public_addresses = (const char *const *)config->agents.public_addresses,
        .public_address_count = config->agents.public_address_count,
        .raft_advertise = trust_first_address(node->trust),
        .max_connections = agents_at_most(config),
        .grace_ms = config->scheduler.grace_ms,
        .replicated_output_bytes = config->output.replicated_bytes,
    };
    if (agent_server.address != NULL && agent_server.max_connections < config->agents.max_connections)
        LOG_WARN("fewer agents than agents.max_connections", LOG_U64("connections", agent_server.max_connections),
                 LOG_HINT("raise the limit of open files (ulimit -n, or LimitNOFILE= of the service)"));
    return agent_server_new(&agent_server, &node->agent_server, err);
}

static enum status open_server(struct node *node, struct error *err)
{
    const struct config *config = node->config;
    struct api_config api = {
        .loop = &node->loop,
        .clock = node->clock,
        .config = config,
        .statements = &node->settings.statements,
        .registry = node->plugins.registry,
        .cluster = node->cluster,
        .scheduler = node->scheduler,
        .runner = node->runner,
        .agent_server = node->agent_server,
        .trust = node->trust,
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
                   .max_bodies_total_bytes =
                       (uint64_t)config->server.max_body_bytes * (PLAN_BODIES_MAX + BODIES_BESIDE_PLAN),
                   .max_output_total_bytes = HTTP_OUTPUT_TOTAL_MAX},
        .finds_tcp_users = config_trusts_only_owner(config),
        .handler = api_handle,
        .handler_arg = node->api,
        .admit = config->auth.enabled ? api_admit : NULL,
        .admit_arg = node->api,
        .kept_part = api_kept_part,
        .body_factor = api_body_factor,
        .body_refused = api_body_refused,
        .problem = api_problem,
        .problem_arg = node->api,
        .common_headers = api_common_headers,
        .common_headers_arg = node->api,
    };
    TRY(http_server_new(&server, &node->server, err));
    for (uint32_t i = 0; i < config->server.trusted_proxy_count; i++)
        http_server_trust_proxy(node->server, config->server.trusted_proxies[i]);
    status = load_http_tls(node, err);
    if (status == STATUS_OK)
        api_set_server(node->api, node->server);
    return status;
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

enum status parts_open(struct node *node, const struct parts_endings *endings, struct error *err)
{
    settings_watch_init(&node->settings, node->config);
    enum status status = open_cluster(node, endings, err);
    if (status != STATUS_OK)
        return status;
    status = open_scheduler(node, err);
    if (status != STATUS_OK)
        return status;
    return open_beside_scheduler(node, err);
}

/* `any_host` stands for an address that only says "listen everywhere". */
static void format_url(const struct config *config, const char *any_host, int port, char out[URL_SIZE])
{
    struct address address;
    bool has_host = address_split(config->server.http_address, &address) == NULL && address.kind != ADDRESS_NO_HOST &&
                    strcmp(address.host, "0.0.0.0") != 0 && strcmp(address.host, "::") != 0;
    (void)snprintf(out, URL_SIZE, has_host && address.kind == ADDRESS_IPV6 ? "%s://[%s]:%d" : "%s://%s:%d",
                   config->server.tls_cert_file != NULL ? "https" : "http", has_host ? address.host : any_host, port);
}

/* Other nodes show it, so that a page of a node that is cut off can link to them. */
static void publish_http(const struct node *node, int port)
{
    char text[URL_SIZE];
    format_url(node->config, "", port, text);
    if (strlen(text) <= NODE_ADDRESS_MAX)
        cluster_publish_http(node->cluster, text);
}

static void find_page(struct node *node, int port)
{
    char text[URL_SIZE];
    format_url(node->config, "127.0.0.1", port, text);
    struct bytes url = config_public_url(node->config);
    if (url.size == 0)
        url = (struct bytes){text, strlen(text)};
    (void)snprintf(node->page_url, sizeof node->page_url, "%.*s/", (int)url.size, (const char *)url.data);
}

/* With HTTPS, a local chronosctl knows neither the name in the certificate nor its CA. The socket asks for the same
 * tokens as the port, so it stays closed where client certificates are the only protection. */
static bool has_local_socket(const struct config *config)
{
    const bool needs_only_certificate = config->server.tls_client_ca_file != NULL && !config->auth.enabled;
    const bool is_for_https = config->server.tls_cert_file != NULL && !needs_only_certificate;
    const bool is_only_way = config->server.http_address[0] == '\0' && config->server.unix_socket == NULL;
    return config->jobs.has_socket || is_for_https || is_only_way;
}

/* *ret stays 0 if the node has no port. With --jobs, the application of the container may have the default port. */
static enum status open_port(const struct node *node, int *ret, struct error *err)
{
    const struct config *config = node->config;
    if (config->server.http_address[0] == '\0')
        return STATUS_OK;
    if (http_server_listen(node->server, config->server.http_address, ret, err) == STATUS_OK)
        return STATUS_OK;
    if (!config->jobs.is_used || !config_is_default(config, "server.http.address"))
        return error_wrap(err, "server.http.address");

    LOG_WARN("the default port is not available, so the jobs run without the web page", LOG_ERROR_FIELD(err),
             LOG_HINT("add --http-address none, or name another address"));
    return STATUS_OK;
}

static enum status listen_http(struct node *node, struct error *err)
{
    int port = 0;
    TRY(open_port(node, &port, err));
    const bool has_port = port != 0;
    if (has_port) {
        publish_http(node, port);
        find_page(node, port);
        doors_offer_token(node, port);
    }
    if (has_local_socket(node->config) && node->restore.drill == DRILL_NONE)
        jobs_process_listen(node->config, node->server, port);
    if (node->config->server.unix_socket != NULL) {
        const enum status status = http_server_listen_unix(node->server, node->config->server.unix_socket, err);
        if (status != STATUS_OK)
            return error_wrap(err, "server.http.unix_socket");
    }
    if (has_port)
        LOG_INFO("listening", LOG_STRING("address", node->config->server.http_address), LOG_INT("port", port),
                 LOG_STRING("protocol", node->config->server.tls_cert_file != NULL ? "https" : "http"));
    return STATUS_OK;
}

enum status parts_listen(struct node *node, struct error *err)
{
    const enum status status = agent_server_listen(node->agent_server, err);
    if (status != STATUS_OK)
        return status;
    return listen_http(node, err);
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

void parts_attach(struct node *node)
{
    node->leader.api = node->api;
    node->leader.handover = &node->handover;
    node->leader.page_url = node->page_url;
    node->leader.settings = &node->settings;
    node->leader.condition = &node->condition_watch;
    cluster_attach(node->cluster, leader_ops(&node->leader), agent_server_runner_ops(node->agent_server));
    cluster_attach_output(node->cluster, read_output, node->runner);
    cluster_attach_passed(node->cluster, api_passed, node->api);
    trust_attach(node->trust, node->cluster);
    settings_watch_start(&node->settings, node);
    member_mark_follow(&node->member_mark, node->cluster, trust_roster(node->trust) != NULL);
}

void parts_free(struct node *node)
{
    owner_token_delete(&node->owner_token);
    if (node->api != NULL)
        api_free(node->api);
    if (node->runner != NULL)
        runner_free(node->runner);
    backup_executor_free();
    trace_free(node->trace);
    cluster_free(node->cluster);
    trust_free(node->trust);
    agent_server_free(node->agent_server);
    scheduler_free(node->scheduler);
    settings_watch_deinit(&node->settings);
}
