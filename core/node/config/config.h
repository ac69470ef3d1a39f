/* Reads and validates chronos.yaml (docs/reference/configuration.md).
 *
 * Sources in order; each overrides the ones before: the embedded defaults of configs/defaults.yaml, installation.yaml
 * beside the file, the file, the environment (CHRONOS_CLUSTER_NODE_ID for cluster.node_id, ...), the command line.
 * Every error names file, line, key and, for an unknown key, the nearest known one. One table defines keys, types,
 * limits, names of environment variables and documentation. */
#ifndef CHRONOS_NODE_CONFIG_CONFIG_H
#define CHRONOS_NODE_CONFIG_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include <cjson/cJSON.h>

#include "lib/auth/user.h"
#include "lib/base/error.h"
#include "lib/base/logging.h"
#include "model/settings.h"

#define NODE_NAME_FILE "node-name" /* in the data directory: the default of cluster.node_id */

enum auth_anonymous { ANONYMOUS_NONE, ANONYMOUS_READ };

enum config_isolation {
    CONFIG_ISOLATION_DEFAULT, /* depends on what the plugin provides */
    CONFIG_ISOLATION_IN_PROCESS,
    CONFIG_ISOLATION_PROCESS,
};
struct config_plugin {
    char *path;
    char *sha256; /* NULL: any content is accepted */
    enum config_isolation isolation;
    bool is_unconfined; /* `confine: false` */
};

struct config {
    struct {
        char *node_id; /* default: the first label of the host name */
        char *data_dir;
        char **tags; /* tag_count texts "key=value", sorted */
        uint32_t tag_count;
    } cluster;
    struct {             /* cluster.raft */
        char *address;   /* NULL: a cluster of this node alone */
        char *advertise; /* NULL: this node is alone, or its address is the one of `peers` that reaches it */
        char **peers;    /* peer_count addresses */
        uint32_t peer_count;
        bool bootstrap;            /* default: false if there are peers */
        bool is_bootstrap_default; /* the configuration does not set `bootstrap` */
        uint32_t bootstrap_expect; /* 0: not set */
        int64_t heartbeat_timeout_ms, election_timeout_ms;
        int64_t snapshot_interval_ms;
        uint32_t snapshot_threshold, retain_snapshots;
        char *tls_cert_file, *tls_key_file, *tls_ca_file; /* all or none of them */
        char *tls_crl_file;                               /* needs the three above */
        bool is_pinned;                                   /* the links use pinned keys: see node/config/member.h */
        bool is_address_stored;                           /* `address` is from the member file */
    } cluster_raft;
    struct {
        char *http_address;
        char *unix_socket; /* NULL: not used */
        char *public_url;
        int64_t read_timeout_ms, write_timeout_ms, idle_timeout_ms, shutdown_timeout_ms;
        uint32_t max_connections;
        uint32_t rate_limit;    /* requests a second of one client; 0: no limit */
        char **trusted_proxies; /* trusted_proxy_count addresses, networks or "unix" */
        uint32_t trusted_proxy_count;
        int64_t max_body_bytes;
        char *tls_cert_file, *tls_key_file; /* both or none */
        char *tls_client_ca_file;           /* needs the two above; NULL: clients need no certificate */
    } server;
    struct {
        char *backend;
        cJSON *options; /* the object under storage.<backend>; NULL: {} */
        char *log_dir;  /* default: data_dir/log; never NULL */
        int64_t min_free_bytes;
        int64_t execution_retention_ms;
        uint32_t executions_per_job;
        uint32_t executions_kept;
        int64_t executions_max_bytes;
        int64_t trends_max_bytes;
    } storage;
    struct {
        char *directory; /* default: beside the program, ../lib/chronos/plugins */
        struct config_plugin *load;
        uint32_t load_count;
    } plugins;
    struct {
        cJSON *options; /* {"shell": {...}, "http": {...}}: one member for each executor to load */
        uint32_t max_concurrent;
        int64_t lease_timeout_ms;
    } executors;
    struct scheduler_settings scheduler;
    struct {
        uint32_t replicated_bytes;
        int64_t captured_bytes;
        int64_t retention_ms;
    } output;
    struct {
        bool enabled;
        char *path;
        uint32_t jobs_max;
    } metrics;
    struct {
        char *otlp_endpoint; /* NULL: no traces are sent */
        uint32_t sample_rate_thousandths;
    } tracing;
    struct {
        enum log_level level;
        enum log_format format;
        char *output; /* "stderr", "stdout" or a file's path */
    } logging;
    struct {
        bool enabled;      /* default: true with a tokens_file or people who sign in; `true` requires one of them */
        char *tokens_file; /* NULL: not used */
        enum auth_anonymous anonymous;
        bool local_administrator;
        bool first_sign_in;
        int64_t audit_retention_ms;
        struct user *users; /* user_count people who sign in with a password */
        uint32_t user_count;
    } auth;
    struct {
        char *schedule;            /* NULL: no backups */
        char *directory, *command; /* with a schedule: at least one of them */
        uint32_t keep;
        bool drill;
    } backup;
    struct {          /* auth.oidc */
        char *issuer; /* NULL: OpenID Connect is off */
        char *client_id;
        char *client_secret; /* NULL: a public client */
        char *groups_claim;
        char *scopes;                      /* NULL: by what the provider offers */
        char *redirect_uri;                /* NULL: from the Host of the request */
        struct group_role *roles, *people; /* in `people` the group is an e-mail address */
        uint32_t role_count, people_count;
    } oidc;
    struct {          /* auth.proxy */
        char *secret; /* NULL: no proxy signs people in */
        char *user_header, *groups_header, *groups_separator;
        struct group_role *roles, *people; /* in `people` the group is the name of a person */
        uint32_t role_count, people_count;
    } proxy;
    struct {
        char *key_file;    /* NULL: no secret variables */
        char **references; /* reference_count absolute paths and names of variables; none: no limit */
        uint32_t reference_count;
    } secrets;
    struct {
        char *address;           /* NULL: no port for agents */
        char **public_addresses; /* public_address_count of them; none: `address` */
        uint32_t public_address_count;
        char *socket; /* NULL: not used */
        uint32_t max_connections;
        char *install_directory; /* default: beside the program, ../share/chronos/agents */
    } agents;
    struct { /* what follows from --jobs; no key sets it */
        bool is_used;
        bool has_socket;                          /* for chronosctl; also on a node that has joined such a node */
        bool has_timezone;                        /* scheduler.timezone is set */
        int64_t log_bytes_max, output_free_bytes; /* for a small volume; otherwise 0 */
    } jobs;
    bool security_strict, is_network_trusted;
    const struct loaded *loaded;           /* where the values come from; a copy of this struct shares it */
    const struct config *_Atomic in_force; /* the only member that changes after the load */
};

/* Read `scheduler`, the retention and the public URL from here, because they belong to the cluster (sharing.h). Any
 * thread; the result stays valid while the node runs. */
const struct config *config_in_force(const struct config *config);
void config_put_in_force(const struct config *config, struct config *merged); /* borrows it; NULL: none */

/* Values from the command line, key and value as text ("cluster.data_dir", "/var/lib/chronos"). */
struct config_override {
    const char *key;
    const char *value;
    const char *source; /* "--data-dir": for messages */
};

struct config_sources {
    const char *file; /* NULL: no file */
    /* NULL-terminated list of "NAME=value"; NULL: none. An unknown CHRONOS_* name is an error that suggests the nearest
     * one. Exceptions: CHRONOS_TEST_*, CHRONOSCTL_*, chronosctl's CHRONOS_TOKEN, the addresses of a Kubernetes service
     * (CHRONOS_SERVICE_HOST, CHRONOS_PORT=tcp://...) and, inside a run, the variables of that run. */
    const char *const *environment;
    const struct config_override *overrides;
    uint32_t override_count;
    const char *program_directory; /* directory of the executable, for plugins.directory */
    const char *jobs;              /* the option of this name; NULL: not given */
};

/* Reports every problem in one sentence ("chronos.yaml:14: cluster.raft.election_timeout: ..."), at most 50. Returns
 * the code of the first one, with its text in *err. Options of plugins (storage.<backend>.*, executors.<id>.*) stay
 * JSON until the plugin's schema checks them. */
typedef void (*config_report)(void *arg, const char *message);
must_use enum status config_load(const struct config_sources *sources, config_report report, void *arg,
                                 struct config **ret, struct error *err);
void config_free(struct config *config);
/* Writes an object with each key and its value, {"server.http.address": "127.0.0.1:8080"}, for troubleshooting. It has
 * no secrets: of the options of plugins only the names, and no text of a type that may be one. */
struct json_writer;
void config_show(const struct config *config, struct json_writer *w);

/* server.public_url without slashes at its end; empty if it is not set. Borrowed. */
struct bytes config_public_url(const struct config *config);
/* True if auth.users, auth.oidc or auth.proxy lets somebody sign in. */
bool config_has_people(const struct config *config);
/* True if auth.first_sign_in is set, and the node has no peers. */
bool config_has_first_sign_in(const struct config *config);
/* True if the node requires no tokens, and gives full access only to its own user and root. */
bool config_trusts_only_owner(const struct config *config);
/* True if only this machine can reach server.http.address. */
bool config_http_is_loopback(const struct config *config);
/* True if other machines can reach the HTTP API and read without a token. */
bool config_http_is_open(const struct config *config);
/* True if tokens are sent to other machines, and this node does not encrypt them. A proxy may do it. */
bool config_http_is_plain(const struct config *config);
/* True if the node starts with a port for node links that has no TLS. A join token can add TLS later. */
bool config_raft_is_plain(const struct config *config);
/* True if other machines can reach the node links and these are not encrypted. */
bool config_raft_is_open(const struct config *config);
/* True if the node requires tokens, but its links are open to a network that is not trusted. */
bool config_raft_bypasses_tokens(const struct config *config);

/* The line of a key in the file ("storage.lmdb.map_size", "plugins.load.0.path"), so that later errors can name it. 0
 * if the file does not set the key, or if the environment or command line overrides it. */
int config_line_of(const struct config *config, const char *key);
const char *config_file_of(const struct config *config); /* NULL: no file */

/* Checks the name of a node or component: letters, digits, "-", "_" and "."; a letter or digit first and last; not
 * empty. Names appear in metrics, headers and certificates, so no other characters are allowed. */
bool config_name_is_good(const char *text);

#endif
