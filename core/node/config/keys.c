#include "node/config/keys.h"

#include <assert.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "lib/auth/provider_url.h"
#include "lib/base/limits.h"

#define AT(member) .offset = offsetof(struct config, member)
#define COUNTED_BY(member) .count_offset = offsetof(struct config, member)

#define MILLISECONDS INT64_C(1)
#define SECONDS (1000 * MILLISECONDS)
#define MINUTES (60 * SECONDS)
#define HOURS (60 * MINUTES)
#define DAYS (24 * HOURS)
#define KIB (INT64_C(1) << 10)
#define MIB (INT64_C(1) << 20)
#define GIB (INT64_C(1) << 30)
#define TIB (INT64_C(1) << 40)

enum {
    UNIX_SOCKET_PATH_MAX = 107,
    URL_PATH_MAX = 255,
    COMPONENT_ID_MAX = 63,
    BOOTSTRAP_EXPECT_MAX = 15,
    ZONE_NAME_MAX = 63
};

/* These lists have the order of the enums that they name. */
static const char *const missed_run_policies[] = {"execute_one", "execute_all", "ignore", NULL};
static const char *const auth_anonymous[] = {"none", "read", NULL};
static const char *const log_levels[] = {"debug", "info", "warn", "error", NULL};
static const char *const log_formats[] = {"text", "json", NULL};
static_assert(MISSED_EXECUTE_ONE == 0 && MISSED_EXECUTE_ALL == 1 && MISSED_IGNORE == 2, "missed_run_policies");
static_assert(ANONYMOUS_NONE == 0 && ANONYMOUS_READ == 1, "auth_anonymous");
static_assert(LOG_LEVEL_DEBUG == 0 && LOG_LEVEL_INFO == 1 && LOG_LEVEL_WARN == 2 && LOG_LEVEL_ERROR == 3, "log_levels");
static_assert(LOG_FORMAT_TEXT == 0 && LOG_FORMAT_JSON == 1, "log_formats");

const struct config_key config_keys[] = {
    {.path = "cluster.node_id",
     .owner = OWNER_MACHINE,
     .type = &config_type_name,
     AT(cluster.node_id),
     .maximum = NODE_NAME_MAX,
     .computed = "the host's name",
     .help = "Name of this node, unique in the cluster. It must stay the same: a start under another name fails."},
    {.path = "cluster.data_dir",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(cluster.data_dir),
     .maximum = CONFIG_TEXT_MAX,
     .help = "Directory for everything that the node stores. A relative path starts at the working directory."},
    {.path = "cluster.tags",
     .owner = OWNER_MACHINE,
     .type = &config_type_tags,
     AT(cluster.tags),
     COUNTED_BY(cluster.tag_count),
     .maximum = NODE_TAGS_MAX,
     .help = "Tags that jobs can match with `placement`, such as `{disk: ssd, zone: a}`."},
    {.path = "cluster.raft.address",
     .owner = OWNER_MACHINE,
     .type = &config_type_address,
     AT(cluster_raft.address),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Address at which this node listens for other nodes. Without it, the node is alone."},
    {.path = "cluster.raft.advertise",
     .owner = OWNER_MACHINE,
     .type = &config_type_address,
     AT(cluster_raft.advertise),
     .flags = KEY_OPTIONAL | KEY_HOST_NAME,
     .maximum = NODE_ADDRESS_MAX,
     .computed = "`cluster.raft.address`",
     .help = "Address at which other nodes reach this one, if it differs from `address`: behind a proxy, or with "
             "address 0.0.0.0. With `bootstrap_expect` and address 0.0.0.0 the node finds its own entry in `peers`."},
    {.path = "cluster.raft.peers",
     .owner = OWNER_MACHINE,
     .type = &config_type_addresses,
     AT(cluster_raft.peers),
     COUNTED_BY(cluster_raft.peer_count),
     .flags = KEY_HOST_NAME,
     .maximum = CONFIG_LIST_MAX,
     .help = "Addresses of nodes that a new node asks to join their cluster. One reachable node is enough. A node "
             "that has already joined contacts them when it has no leader."},
    {.path = "cluster.raft.bootstrap",
     .owner = OWNER_MACHINE,
     .type = &config_type_bool,
     AT(cluster_raft.bootstrap),
     .computed = "`true` where `cluster.raft.peers` is empty",
     .help = "Bootstrap a new cluster with this node if its data directory is empty."},
    {.path = "cluster.raft.bootstrap_expect",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(cluster_raft.bootstrap_expect),
     .minimum = 0,
     .maximum = BOOTSTRAP_EXPECT_MAX,
     .help = "Number of nodes in `peers` that bootstrap a new cluster together, once all reach each other and none "
             "has data. Write the same number on all nodes; 0 is off."},
    {.path = "cluster.raft.heartbeat_timeout",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(cluster_raft.heartbeat_timeout_ms),
     .minimum = 10 * MILLISECONDS,
     .maximum = 1 * MINUTES,
     .help = "Longest time between two heartbeats of the leader, at most half of `election_timeout`."},
    {.path = "cluster.raft.election_timeout",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(cluster_raft.election_timeout_ms),
     .minimum = 50 * MILLISECONDS,
     .maximum = 10 * MINUTES,
     .help = "Time without a heartbeat after which a follower starts an election. Each node waits between one and "
             "two times as long, at random."},
    {.path = "cluster.raft.snapshot_threshold",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(cluster_raft.snapshot_threshold),
     .minimum = 1000,
     .maximum = 1000000000,
     .help = "Number of new log entries after which a node writes a snapshot. It also writes one after 256 MiB of "
             "log. If the state is larger than 64 MiB, the node waits until the new log is as large as the state."},
    {.path = "cluster.raft.snapshot_interval",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(cluster_raft.snapshot_interval_ms),
     .minimum = 1 * MINUTES,
     .maximum = 365 * DAYS,
     .help = "Time after which a node writes a snapshot if anything has changed. A node waits only 5 minutes if it "
             "has no snapshot, or if its newest snapshot covers less than half of all log entries."},
    {.path = "cluster.raft.retain_snapshots",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(cluster_raft.retain_snapshots),
     .minimum = 1,
     .maximum = SNAPSHOTS_KEPT_MAX,
     .help = "Number of snapshots to keep. The node deletes older ones."},
    {.path = "cluster.raft.tls.cert_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(cluster_raft.tls_cert_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Certificate of this node for links to other nodes, PEM with its chain. It names the `node_id` or the "
             "host."},
    {.path = "cluster.raft.tls.key_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(cluster_raft.tls_key_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Private key of that certificate, PEM without a passphrase."},
    {.path = "cluster.raft.tls.ca_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(cluster_raft.tls_ca_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Certificate authority (CA) that signs the certificates of all nodes and of nothing else, PEM."},
    {.path = "cluster.raft.tls.crl_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(cluster_raft.tls_crl_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Certificate revocation lists (CRL) of that CA, PEM. The node refuses links with these certificates. "
             "The node reloads the file when it changes."},

    {.path = "server.public_url",
     .owner = OWNER_CLUSTER,
     .type = &config_type_url,
     AT(server.public_url),
     .flags = KEY_OPTIONAL,
     .maximum = PUBLIC_URL_MAX,
     .help = "URL at which people reach the web page, such as `https://chronos.example.com`. Messages link to their "
             "runs with it, and `ping_url` begins with it."},
    {.path = "server.http.address",
     .owner = OWNER_MACHINE,
     .type = &config_type_address,
     AT(server.http_address),
     .flags = KEY_NO_ADDRESS | KEY_ANY_HOST | KEY_ANY_PORT,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Address of the HTTP API. `:8080` means all IPv4 addresses; with port 0 the system chooses one. "
             "With `none`, the API has only a Unix socket."},
    {.path = "server.http.unix_socket",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(server.unix_socket),
     .flags = KEY_OPTIONAL | KEY_CREATED_FILE,
     .maximum = UNIX_SOCKET_PATH_MAX,
     .help = "Path of a Unix socket on which the HTTP API listens, too."},
    {.path = "server.http.tls.cert_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(server.tls_cert_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Certificate of the HTTP API, PEM with its chain. The port then speaks HTTPS only. The node reloads "
             "the files under `tls` when they change."},
    {.path = "server.http.tls.key_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(server.tls_key_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Private key of that certificate, PEM without a passphrase."},
    {.path = "server.http.tls.client_ca_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(server.tls_client_ca_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help =
         "Certificate authority (CA) for mutual TLS, PEM. Every client then needs a certificate signed by this CA."},
    {.path = "server.http.read_timeout",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(server.read_timeout_ms),
     .minimum = 100 * MILLISECONDS,
     .maximum = 1 * HOURS,
     .help = "Timeout for receiving a whole request."},
    {.path = "server.http.write_timeout",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(server.write_timeout_ms),
     .minimum = 100 * MILLISECONDS,
     .maximum = 1 * HOURS,
     .help = "Time after which the node closes a connection whose client does not read the response."},
    {.path = "server.http.idle_timeout",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(server.idle_timeout_ms),
     .minimum = 100 * MILLISECONDS,
     .maximum = 1 * DAYS,
     .help = "Time after which the node closes an idle connection."},
    {.path = "server.http.max_connections",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(server.max_connections),
     .minimum = 1,
     .maximum = 1000000,
     .help = "Largest number of concurrent connections."},
    {.path = "server.http.rate_limit",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(server.rate_limit),
     .minimum = 0,
     .maximum = 1000000,
     .help = "Rate limit: requests per second for each token, or for each address without a token. `0` means no "
             "limit. Further requests get status 429."},
    {.path = "server.http.trusted_proxies",
     .owner = OWNER_MACHINE,
     .type = &config_type_proxies,
     AT(server.trusted_proxies),
     COUNTED_BY(server.trusted_proxy_count),
     .maximum = CONFIG_LIST_MAX,
     .help = "Reverse proxies whose `X-Forwarded-For` names the client for rate limits, the log and the audit log: "
             "IP addresses, networks such as `10.0.0.0/24`, or `unix` for the Unix socket."},
    {.path = "server.http.max_body_bytes",
     .owner = OWNER_MACHINE,
     .type = &config_type_size,
     AT(server.max_body_bytes),
     .minimum = 1 * KIB,
     .maximum = 1 * GIB,
     .help = "Largest request body. A larger request gets status 413, unless it is a ping. The request of `job "
             "apply` may be 96 times as large."},
    {.path = "server.shutdown_timeout",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(server.shutdown_timeout_ms),
     .minimum = 0,
     .maximum = 1 * HOURS,
     .help = "How long a node that stops waits for its runs. Then the node cancels them, and `on_node_loss` of the job "
             "decides whether they start again."},

    {.path = "storage.backend",
     .owner = OWNER_MACHINE,
     .type = &config_type_name,
     AT(storage.backend),
     .maximum = COMPONENT_ID_MAX,
     .help = "Storage plugin for the state and the output of runs: lmdb or sqlite. If you set another one, the node "
             "converts its data at the next start. Without this key, existing data keeps its backend."},
    {.path = "storage.log_dir",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(storage.log_dir),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .computed = "`log` in `cluster.data_dir`",
     .help = "Directory of the Raft log, if it has a disk of its own."},
    {.path = "storage.min_free",
     .owner = OWNER_MACHINE,
     .type = &config_type_size,
     AT(storage.min_free_bytes),
     .minimum = 0,
     .maximum = 1024 * TIB,
     .help = "Free disk space below which the node refuses changes with status 503, and frees what it can. "
             "It reserves a quarter of this, at most 64 MiB, for a full disk."},
    {.path = "storage.execution_retention",
     .owner = OWNER_RETENTION,
     .type = &config_type_duration,
     AT(storage.execution_retention_ms),
     .minimum = 1 * MINUTES,
     .maximum = 3650 * DAYS,
     .help = "Age at which a finished run is deleted, unless `executions_kept` keeps it."},
    {.path = "storage.executions_per_job",
     .owner = OWNER_RETENTION,
     .type = &config_type_integer,
     AT(storage.executions_per_job),
     .minimum = 1,
     .maximum = 1000000,
     .help = "Number of finished runs to keep for each job. The same number of failures and skipped runs is kept in "
             "addition."},
    {.path = "storage.executions_kept",
     .owner = OWNER_RETENTION,
     .type = &config_type_integer,
     AT(storage.executions_kept),
     .minimum = 0,
     .maximum = HISTORY_SEARCH_MAX / 2,
     .help = "Number of a job's newest runs that retention keeps at any age. Its newest success and newest "
             "failure stay too, with their output. 0 turns this off."},
    {.path = "storage.executions_max_bytes",
     .owner = OWNER_RETENTION,
     .type = &config_type_size,
     AT(storage.executions_max_bytes),
     .minimum = 1 * MIB,
     .maximum = 1024 * TIB,
     .help = "Largest size of all finished runs together."},
    {.path = "storage.trends_max_bytes",
     .owner = OWNER_RETENTION,
     .type = &config_type_size,
     AT(storage.trends_max_bytes),
     .minimum = 1 * MIB,
     .maximum = 1024 * TIB,
     .help = "Largest size of the trends of all jobs together. Beyond it the oldest days are deleted. The "
             "statistics for detecting unusual runs have a separate limit of the same size."},
    {.path = "storage.*",
     .owner = OWNER_MACHINE,
     .type = &config_type_backend_options,
     AT(storage.options),
     .maximum = CONFIG_LIST_MAX,
     .computed = "the plugin's",
     .help = "Options of the storage plugin of that name. The node reads only those of `storage.backend`."},

    {.path = "plugins.directory",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(plugins.directory),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .computed = "`../lib/chronos/plugins` from the program",
     .help = "Directory with plugins."},
    {.path = "plugins.load",
     .owner = OWNER_MACHINE,
     .type = &config_type_plugins,
     AT(plugins.load),
     COUNTED_BY(plugins.load_count),
     .maximum = CONFIG_LIST_MAX,
     .help =
         "Further plugins. Each has a `path`: absolute, or a file in `plugins.directory`. `sha256` makes the "
         "node refuse any other file. `isolation` says where the plugin runs: `process`, the default for executors, "
         "is a process of its own; `in_process`, the default for storage, is the node itself. "
         "`confine: false` lets such a process read the node's keys and data, and call `sudo`."},

    {.path = "executors.max_concurrent",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(executors.max_concurrent),
     .minimum = 1,
     .maximum = 100000,
     .help =
         "Largest number of concurrent runs on this node. Further runs wait in a queue that is fair to each team and job."},
    {.path = "executors.lease_timeout",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(executors.lease_timeout_ms),
     .minimum = 5 * SECONDS,
     .maximum = 1 * HOURS,
     .help = "How long a node continues its runs without a response from the leader. After 10% more time, the lease "
             "expires and the runs move to other nodes."},
    {.path = "executors.*",
     .owner = OWNER_MACHINE,
     .type = &config_type_executor_options,
     AT(executors.options),
     .maximum = CONFIG_LIST_MAX,
     .computed = "the plugin's",
     .help = "Loads the executor of that name with these options. `false` or `null` unloads it."},

    {.path = "scheduler.timezone",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_zone,
     AT(scheduler.timezone),
     .maximum = ZONE_NAME_MAX,
     .help = "Default time zone of new jobs. Without this key, a cluster uses the zone that its first node had when it "
             "created the cluster, or UTC if that was before version 0.10.0. A change does not affect existing jobs."},
    {.path = "scheduler.misfire_threshold",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(scheduler.misfire_threshold_ms),
     .minimum = 100 * MILLISECONDS,
     .maximum = 1 * DAYS,
     .help = "A run that is later than this counts as missed."},
    {.path = "scheduler.missed_run_policy",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_choice,
     AT(scheduler.missed_run_policy),
     .choices = missed_run_policies,
     .help = "What happens to missed due times of jobs that set no policy."},
    {.path = "scheduler.catchup_window",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_duration,
     AT(scheduler.catchup_window_ms),
     .flags = KEY_UNLIMITED,
     .minimum = 10 * SECONDS,
     .maximum = 3650 * DAYS,
     .help = "Missed runs that are older than this are dropped."},
    {.path = "scheduler.catchup_limit",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_integer,
     AT(scheduler.catchup_limit),
     .minimum = 1,
     .maximum = CATCHUP_LIMIT_MAX,
     .help = "How many missed due times of one job `execute_all` runs at most: the newest."},
    {.path = "scheduler.failover_after",
     .owner = OWNER_CLUSTER,
     .type = &config_type_duration,
     AT(scheduler.failover_after_ms),
     .flags = KEY_AUTO,
     .maximum = 7 * DAYS,
     .help =
         "How long a command [waits for its node](../guides/placement.md#when-a-machine-is-away), unless its job sets "
         "`failover_after` or runs outside the sandbox. `auto` is five minutes, but `0s` for frequent jobs and manual runs."},
    {.path = "scheduler.clock_tolerance",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(scheduler.clock_tolerance_ms),
     .minimum = 100 * MILLISECONDS,
     .maximum = 1 * HOURS,
     .help = "Largest clock skew between the leader's clock and the median of all nodes. Beyond it the leader "
             "starts no runs, and another node becomes the leader."},
    {.path = "scheduler.grace",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(scheduler.grace_ms),
     .minimum = 0,
     .maximum = 1 * HOURS,
     .help = "Grace period between asking a run to end and killing it."},
    {.path = "scheduler.execution_timeout",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_duration,
     AT(scheduler.execution_timeout_ms),
     .flags = KEY_AUTO,
     .minimum = 1 * SECONDS,
     .maximum = 365 * DAYS,
     .help = "Timeout of one attempt, for jobs that set none. `auto` is no limit for commands, programs, containers, "
             "units and pods, and one hour for other jobs."},
    {.path = "scheduler.default_retry_policy.max_attempts",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_integer,
     AT(scheduler.retry.max_attempts),
     .minimum = 1,
     .maximum = ATTEMPTS_MAX,
     .help = "Attempts of one run, including the first; 1 means no retry."},
    {.path = "scheduler.default_retry_policy.initial_interval",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_duration,
     AT(scheduler.retry.initial_interval_ms),
     .minimum = 100 * MILLISECONDS,
     .maximum = 1 * DAYS,
     .help = "Delay before the first retry."},
    {.path = "scheduler.default_retry_policy.max_interval",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_duration,
     AT(scheduler.retry.max_interval_ms),
     .minimum = 100 * MILLISECONDS,
     .maximum = 7 * DAYS,
     .help = "Longest wait between two attempts, at least `initial_interval`."},
    {.path = "scheduler.default_retry_policy.multiplier",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_thousandths,
     AT(scheduler.retry.multiplier_thousandths),
     .minimum = 1000,
     .maximum = 100000,
     .help = "Backoff factor by which the wait grows after each attempt."},
    {.path = "scheduler.default_retry_policy.jitter",
     .owner = OWNER_JOB_DEFAULT,
     .type = &config_type_thousandths,
     AT(scheduler.retry.jitter_thousandths),
     .minimum = 0,
     .maximum = 1000,
     .help = "Random part of each wait, so that jobs do not all retry at once."},

    {.path = "output.replicated_bytes",
     .owner = OWNER_MACHINE,
     .type = &config_type_size32,
     AT(output.replicated_bytes),
     .minimum = 0,
     .maximum = REPLICATED_OUTPUT_MAX,
     .help = "Bytes of output that every node keeps with a run: its beginning and its end."},
    {.path = "output.captured_bytes",
     .owner = OWNER_MACHINE,
     .type = &config_type_size,
     AT(output.captured_bytes),
     .minimum = 0,
     .maximum = CAPTURED_OUTPUT_MAX,
     .help = "Bytes of output that the node of the run keeps, half of them from the end. At least "
             "`replicated_bytes`."},
    {.path = "output.retention",
     .owner = OWNER_MACHINE,
     .type = &config_type_duration,
     AT(output.retention_ms),
     .minimum = 1 * MINUTES,
     .maximum = 3650 * DAYS,
     .help = "Age at which the node deletes this output, unless `storage.executions_kept` keeps it."},

    {.path = "metrics.enabled",
     .owner = OWNER_MACHINE,
     .type = &config_type_bool,
     AT(metrics.enabled),
     .help = "Serve metrics for Prometheus."},
    {.path = "metrics.path",
     .owner = OWNER_MACHINE,
     .type = &config_type_url_path,
     AT(metrics.path),
     .maximum = URL_PATH_MAX,
     .help = "URL path of the metrics."},
    {.path = "metrics.jobs_max",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(metrics.jobs_max),
     .minimum = 0,
     .maximum = METRICS_JOBS_MAX,
     .help = "Number of jobs that have metrics of their own: first those with the tag `metrics=true`, then the oldest "
             "ones. `0`: none."},

    {.path = "tracing.otlp_endpoint",
     .owner = OWNER_MACHINE,
     .type = &config_type_url,
     AT(tracing.otlp_endpoint),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "URL of a collector for OpenTelemetry, such as `http://127.0.0.1:4318`. It gets the traces of runs."},
    {.path = "tracing.sample_rate",
     .owner = OWNER_MACHINE,
     .type = &config_type_thousandths,
     AT(tracing.sample_rate_thousandths),
     .minimum = 0,
     .maximum = 1000,
     .help = "Fraction of the runs whose traces are sent, from 0 to 1. Use the same value on all nodes."},

    {.path = "logging.level",
     .owner = OWNER_MACHINE,
     .type = &config_type_choice,
     AT(logging.level),
     .choices = log_levels,
     .help = "Lowest level that the node writes."},
    {.path = "logging.format",
     .owner = OWNER_MACHINE,
     .type = &config_type_choice,
     AT(logging.format),
     .choices = log_formats,
     .help = "Format of the log: one event a line."},
    {.path = "logging.output",
     .owner = OWNER_MACHINE,
     .type = &config_type_output,
     AT(logging.output),
     .flags = KEY_CREATED_FILE,
     .maximum = CONFIG_TEXT_MAX,
     .help = "`stderr`, `stdout` or the path of a file. The path must have a `/`, as in `./chronos.log`."},

    {.path = "auth.enabled",
     .owner = OWNER_MACHINE,
     .type = &config_type_bool,
     AT(auth.enabled),
     .computed = "`true` where `auth.tokens_file` is set",
     .help = "Require a token from users of the HTTP API. `false` turns this off and keeps `tokens_file`."},
    {.path = "auth.tokens_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(auth.tokens_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "File with the tokens of users, one a line. It must be writable only by its owner. The node reloads "
             "the file when it changes."},
    {.path = "auth.anonymous",
     .owner = OWNER_MACHINE,
     .type = &config_type_choice,
     AT(auth.anonymous),
     .choices = auth_anonymous,
     .help = "What users without a token may do: nothing, or read everything, with metrics."},
    {.path = "auth.local_administrator",
     .owner = OWNER_MACHINE,
     .type = &config_type_bool,
     AT(auth.local_administrator),
     .help = "Root and the user of the daemon need no token on `server.http.unix_socket`."},
    {.path = "auth.first_sign_in",
     .owner = OWNER_MACHINE,
     .type = &config_type_bool,
     AT(auth.first_sign_in),
     .help =
         "Turn on authentication without a `tokens_file`. A new single node writes a sign-in link for the first administrator to its log. The link works once, within 15 minutes."},
    {.path = "auth.audit_retention",
     .owner = OWNER_RETENTION,
     .type = &config_type_duration,
     AT(auth.audit_retention_ms),
     .minimum = 1 * DAYS,
     .maximum = 3650 * DAYS,
     .help = "Age at which a row of the audit log is deleted. The leader's value counts."},
    {.path = "auth.users",
     .owner = OWNER_MACHINE,
     .type = &config_type_users,
     AT(auth.users),
     COUNTED_BY(auth.user_count),
     .maximum = USERS_MAX,
     .help = "People who sign in with a password: name, `password_hash`, `role`, and `tags` or `name_prefix` of "
             "their jobs. SIGHUP reloads it."},
    {.path = "auth.oidc.issuer",
     .owner = OWNER_MACHINE,
     .type = &config_type_provider_url,
     AT(oidc.issuer),
     .flags = KEY_OPTIONAL,
     .maximum = PROVIDER_URL_MAX,
     .help = "URL of the identity provider (OpenID Connect) with whose accounts people sign in. SIGHUP reloads "
             "all keys of `auth.oidc`."},
    {.path = "auth.oidc.client_id",
     .owner = OWNER_MACHINE,
     .type = &config_type_text,
     AT(oidc.client_id),
     .flags = KEY_OPTIONAL,
     .maximum = PROVIDER_TEXT_MAX,
     .help = "Client ID of Chronos at the identity provider."},
    {.path = "auth.oidc.client_secret",
     .owner = OWNER_MACHINE,
     .type = &config_type_secret,
     AT(oidc.client_secret),
     .flags = KEY_OPTIONAL,
     .maximum = PROVIDER_TEXT_MAX,
     .help = "Client secret from the identity provider. A public client has none."},
    {.path = "auth.oidc.groups_claim",
     .owner = OWNER_MACHINE,
     .type = &config_type_text,
     AT(oidc.groups_claim),
     .maximum = PROVIDER_TEXT_MAX,
     .help = "Claim with the groups of a user. A dot selects a nested field, as for the roles of Keycloak."},
    {.path = "auth.oidc.scopes",
     .owner = OWNER_MACHINE,
     .type = &config_type_text,
     AT(oidc.scopes),
     .flags = KEY_OPTIONAL,
     .maximum = PROVIDER_TEXT_MAX,
     .help = "Scopes to request besides `openid`, separated by spaces. Empty: `profile`, `email` and the name of "
             "`groups_claim`, if the provider offers them."},
    {.path = "auth.oidc.roles",
     .owner = OWNER_MACHINE,
     .type = &config_type_group_roles,
     AT(oidc.roles),
     COUNTED_BY(oidc.role_count),
     .maximum = USERS_MAX,
     .help = "Role of each group, perhaps with `tags` or `name_prefix` of its jobs, such as `{ops: administrator, "
             "web-devs: {role: editor, tags: {team: web}}}`. A user without a role is refused."},
    {.path = "auth.oidc.people",
     .owner = OWNER_MACHINE,
     .type = &config_type_group_roles,
     AT(oidc.people),
     COUNTED_BY(oidc.people_count),
     .maximum = USERS_MAX,
     .help = "Role of single persons by their e-mail address, such as `{ana@example.org: editor}`. It counts only if "
             "the provider has verified the address."},
    {.path = "auth.oidc.redirect_uri",
     .owner = OWNER_MACHINE,
     .type = &config_type_provider_url,
     AT(oidc.redirect_uri),
     .flags = KEY_OPTIONAL | KEY_PLAIN_HTTP,
     .maximum = PROVIDER_URL_MAX,
     .computed = "from the address in the browser",
     .help =
         "Address of `/api/v1/session/oidc/callback` as browsers reach it, if a proxy changes scheme, host or path."},
    {.path = "auth.proxy.secret",
     .owner = OWNER_MACHINE,
     .type = &config_type_secret,
     AT(proxy.secret),
     .flags = KEY_OPTIONAL,
     .maximum = PROVIDER_TEXT_MAX,
     .help = "Secret of at least 32 characters that an authenticating proxy sends in `X-Chronos-Proxy-Secret`. It "
             "needs `server.http.trusted_proxies`. SIGHUP reloads all keys of `auth.proxy`."},
    {.path = "auth.proxy.user_header",
     .owner = OWNER_MACHINE,
     .type = &config_type_text,
     AT(proxy.user_header),
     .maximum = GROUP_NAME_MAX,
     .help = "Header in which the proxy names the person."},
    {.path = "auth.proxy.groups_header",
     .owner = OWNER_MACHINE,
     .type = &config_type_text,
     AT(proxy.groups_header),
     .maximum = GROUP_NAME_MAX,
     .help = "Header in which the proxy lists the person's groups."},
    {.path = "auth.proxy.groups_separator",
     .owner = OWNER_MACHINE,
     .type = &config_type_text,
     AT(proxy.groups_separator),
     .maximum = GROUP_NAME_MAX,
     .help = "Text between two groups in that header. Blanks around a group do not count."},
    {.path = "auth.proxy.roles",
     .owner = OWNER_MACHINE,
     .type = &config_type_group_roles,
     AT(proxy.roles),
     COUNTED_BY(proxy.role_count),
     .maximum = USERS_MAX,
     .help = "Role of each group, as in `auth.oidc.roles`."},
    {.path = "auth.proxy.people",
     .owner = OWNER_MACHINE,
     .type = &config_type_group_roles,
     AT(proxy.people),
     COUNTED_BY(proxy.people_count),
     .maximum = USERS_MAX,
     .help = "Role of single persons by the exact name that the proxy sends, such as `{ana: editor}`."},

    {.path = "backup.schedule",
     .owner = OWNER_MACHINE,
     .type = &config_type_schedule,
     AT(backup.schedule),
     .flags = KEY_OPTIONAL,
     .maximum = JOB_SCHEDULE_TEXT_MAX,
     .help =
         "When the leader makes a backup, such as `15 3 * * *`, in `scheduler.timezone`. Write the same `backup` on "
         "all nodes."},
    {.path = "backup.directory",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(backup.directory),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Directory for the backups. It must exist, and the node must be able to write there."},
    {.path = "backup.command",
     .owner = OWNER_MACHINE,
     .type = &config_type_command,
     AT(backup.command),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Shell command that gets the backup on its standard input. It runs as the user of "
             "the node, with `$BACKUP_NAME` and `$BACKUP_SIZE`."},
    {.path = "backup.keep",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(backup.keep),
     .minimum = 1,
     .maximum = 10000,
     .help = "Number of backups in `directory`. After each new one, older ones are deleted."},
    {.path = "backup.drill",
     .owner = OWNER_MACHINE,
     .type = &config_type_bool,
     AT(backup.drill),
     .help = "Test each new backup with a trial restore, which needs memory and disk space for a second copy of the "
             "state."},

    {.path = "agents.address",
     .owner = OWNER_MACHINE,
     .type = &config_type_address,
     AT(agents.address),
     .flags = KEY_OPTIONAL | KEY_ANY_HOST | KEY_ANY_PORT,
     .maximum = CONFIG_TEXT_MAX,
     .help = "Address at which this node listens for agents, such as `0.0.0.0:7100`. Without it, no other machine can "
             "join as a host."},
    {.path = "agents.public_address",
     .owner = OWNER_MACHINE,
     .type = &config_type_some_addresses,
     AT(agents.public_addresses),
     COUNTED_BY(agents.public_address_count),
     .flags = KEY_HOST_NAME,
     .maximum = 4,
     .help = "Where agents reach this node, such as a load balancer. The default is `agents.address`. If that is "
             "`0.0.0.0`, agents use its port with the host of `cluster.raft.advertise`, or else with the name of "
             "this machine."},
    {.path = "agents.socket",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(agents.socket),
     .flags = KEY_OPTIONAL | KEY_CREATED_FILE,
     .maximum = UNIX_SOCKET_PATH_MAX,
     .help = "Path of a Unix socket for an agent on this machine. There, root and the user of the node join without "
             "a token."},
    {.path = "agents.max_connections",
     .owner = OWNER_MACHINE,
     .type = &config_type_integer,
     AT(agents.max_connections),
     .minimum = 1,
     .maximum = 100000,
     .help = "Largest number of agents on this node. They get at most half of the limit of open files."},
    {.path = "agents.install_directory",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(agents.install_directory),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .computed = "`../share/chronos/agents` from the program",
     .help = "Directory with `install.sh` and `chronos-agent-*.tar.gz` of a release. Anybody who reaches "
             "`agents.address` can download these files, but no others."},

    {.path = "secrets.key_file",
     .owner = OWNER_MACHINE,
     .type = &config_type_path,
     AT(secrets.key_file),
     .flags = KEY_OPTIONAL,
     .maximum = CONFIG_TEXT_MAX,
     .help = "File with the keys that encrypt secret variables, the same on all nodes: lines of 64 hexadecimal "
             "digits, as `openssl rand -hex 32` makes them. The node reloads the file when it changes."},
    {.path = "secrets.references",
     .owner = OWNER_MACHINE,
     .type = &config_type_references,
     AT(secrets.references),
     COUNTED_BY(secrets.reference_count),
     .maximum = CONFIG_LIST_MAX,
     .help = "Directories, files and environment variables that references in jobs may use: absolute paths, and "
             "names such as `HOOK_URL` or `APP_*`. If the list is empty, jobs may use all files and variables "
             "except the node's own."},

    {.path = "security.strict",
     .owner = OWNER_MACHINE,
     .type = &config_type_bool,
     AT(security_strict),
     .help = "Refuse to start with an insecure setting, instead of a warning."},
    {.path = "security.trusted_network",
     .owner = OWNER_MACHINE,
     .type = &config_type_bool,
     AT(is_network_trusted),
     .help = "Trust everybody who reaches this node. If it requires no tokens, each caller is an administrator. If its "
             "cluster port has no TLS, each caller can join as a node."},
};
const uint32_t config_key_count = sizeof config_keys / sizeof *config_keys;
static_assert(sizeof config_keys / sizeof *config_keys <= CONFIG_KEYS_MAX, "CONFIG_KEYS_MAX");
static_assert((int)CONFIG_KEYS_MAX <= (int)NAMES_MAX, "the names of every group fit");

/* The part of `path` after "<parent>."; NULL if `path` is not below `parent`. */
static const char *below(const char *path, const char *parent)
{
    size_t size = strlen(parent);
    if (size == 0)
        return path;
    return strncmp(path, parent, size) == 0 && path[size] == '.' ? path + size + 1 : NULL;
}

const struct config_key *config_key_find(const char *parent, const char *name)
{
    if (strchr(name, '.'))
        return NULL; /* a dot inside a key of the file does not separate levels */
    for (uint32_t i = 0; i < config_key_count; i++) {
        const char *rest = below(config_keys[i].path, parent);
        if (rest && strcmp(rest, name) == 0 && !config_key_is_wildcard(&config_keys[i]))
            return &config_keys[i];
    }
    return NULL;
}

const struct config_key *config_key_wildcard(const char *parent)
{
    for (uint32_t i = 0; i < config_key_count; i++) {
        const char *rest = below(config_keys[i].path, parent);
        if (rest && strcmp(rest, "*") == 0)
            return &config_keys[i];
    }
    return NULL;
}

const struct config_key *config_key_of_path(const char *path)
{
    for (uint32_t i = 0; i < config_key_count; i++)
        if (strcmp(config_keys[i].path, path) == 0 && !config_key_is_wildcard(&config_keys[i]))
            return &config_keys[i];
    return NULL;
}

bool config_key_is_group(const char *parent, const char *name)
{
    if (strchr(name, '.'))
        return false;
    for (uint32_t i = 0; i < config_key_count; i++) {
        const char *rest = below(config_keys[i].path, parent);
        if (rest && below(rest, name) && *name)
            return true;
    }
    return false;
}

bool config_key_is_wildcard(const struct config_key *key)
{
    size_t size = strlen(key->path);
    return key->path[size - 1] == '*';
}

void config_key_names(const char *parent, struct names *ret)
{
    names_init(ret);
    for (uint32_t i = 0; i < config_key_count; i++) {
        const char *rest = below(config_keys[i].path, parent);
        if (rest && *rest != '*')
            names_add(ret, rest, strcspn(rest, "."));
    }
}

static const char top_level[] = "the top level";

void config_key_parents(const char *name, const char *parent, struct names *ret)
{
    names_init(ret);
    size_t size = strlen(name), parent_size = strlen(parent);
    if (size == 0 || strchr(name, '.') || strchr(name, '*'))
        return;
    for (uint32_t i = 0; i < config_key_count; i++) {
        const char *path = config_keys[i].path;
        for (const char *at = path; at; at = strchr(at, '.') ? strchr(at, '.') + 1 : NULL) {
            size_t before = at == path ? 0 : (size_t)(at - path) - 1;
            bool same = strncmp(at, name, size) == 0 && (at[size] == '.' || at[size] == '\0');
            if (same && !(before == parent_size && memcmp(path, parent, before) == 0))
                names_add(ret, before > 0 ? path : top_level, before > 0 ? before : strlen(top_level));
        }
    }
}

void config_key_environment(const struct config_key *key, char out[ENVIRONMENT_NAME_SIZE])
{
    int size = snprintf(out, ENVIRONMENT_NAME_SIZE, "CHRONOS_%s", key->path);
    assert(size > 0 && size < ENVIRONMENT_NAME_SIZE);
    for (char *at = out; *at; at++)
        if (*at == '.')
            *at = '_';
        else if (*at >= 'a' && *at <= 'z')
            *at = (char)(*at - 'a' + 'A');
}
