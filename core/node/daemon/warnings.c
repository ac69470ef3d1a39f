#include "node/daemon/warnings.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/daemon/startup_checks.h"
#include "replication/cluster/members.h"
#include "state/level.h"

enum { WARN_INSECURE_MS = 60 * 60 * 1000 };

/* Only a warning: it does not matter where only one user exists, such as in a container. */
void warn_of_open_key(const char *path)
{
    struct stat file;
    if (path != NULL && stat(path, &file) == 0 && (file.st_mode & S_IROTH) != 0)
        LOG_WARN("insecure: every user of this machine can read the private key of the node links",
                 LOG_STRING("file", path), LOG_HINT("chmod 640, with the group of the node"));
}

void warn_of_open_secret_keys(const char *path)
{
    struct stat file;
    if (path != NULL && stat(path, &file) == 0 && (file.st_mode & S_IROTH) != 0)
        LOG_WARN("insecure: every user of this machine can read the keys of secret variables", LOG_STRING("file", path),
                 LOG_HINT("chmod 640, with the group of the node"));
}

void warn_of_open_http_key(const char *path)
{
    struct stat file;
    if (path != NULL && stat(path, &file) == 0 && (file.st_mode & S_IROTH) != 0)
        LOG_WARN("insecure: every user of this machine can read the private key of the HTTP API",
                 LOG_STRING("file", path), LOG_HINT("chmod 640, with the group of the node"));
}

/* Returns the time until the certificate expires, at most `limit_ms`. */
static int64_t warn_of_expiry(const struct node *node, int64_t expires_s, const char *what, const char *file,
                              int64_t limit_ms)
{
    const int64_t left_s = expires_s - clock_read_wall_ms(node->clock) / 1000;
    if (left_s <= 0)
        LOG_WARN(what, LOG_STRING("file", file), LOG_HINT("write a new one there"));
    return left_s > 0 && left_s < limit_ms / 1000 ? left_s * 1000 : limit_ms;
}

/* Returns when to call it again: in an hour, or when a certificate expires. */
static int64_t warn_of_old_certificates(const struct node *node)
{
    struct http_stats stats;
    http_server_stats(node->server, &stats);
    int64_t next_ms = warn_of_expiry(node, stats.certificate_expires_s,
                                     "the certificate of the HTTP API has expired: clients refuse it",
                                     node->config->server.tls_cert_file, WARN_INSECURE_MS);
    return warn_of_expiry(node, cluster_tls_expires_s(node->cluster),
                          "this node's certificate for node links has expired: other nodes refuse new links",
                          node->raft_tls.cert_file, next_ms);
}

void warn_of_old_list(const struct node *node)
{
    if (node->cluster != NULL && cluster_crl_is_old(node->cluster))
        LOG_WARN(
            "insecure: the revocation list of the node links is out of date; it stays in use, and newer revocations are not known",
            LOG_STRING("file", node->raft_tls.crl_file), LOG_HINT("write a new list there"));
}

void warn_of_backup_directory(const struct config *config)
{
    const char *directory = config->backup.directory;
    if (directory != NULL && access(directory, W_OK | X_OK) != 0)
        LOG_WARN("backup.directory cannot be used: backups fail while this node leads",
                 LOG_STRING("directory", directory), LOG_STRING("error", strerror(errno)),
                 LOG_HINT("create it, owned by the user of the node; a service may need ReadWritePaths="));
}

void warn_insecure(uv_timer_t *timer)
{
    const struct node *node = timer->data;
    const struct config *config = node->config;
    if (config_http_is_open(config) && !config->is_network_trusted)
        LOG_WARN("insecure: without a token, other machines can read jobs and their output, and add or remove nodes",
                 LOG_STRING("address", config->server.http_address),
                 LOG_HINT("set auth.tokens_file, or listen on 127.0.0.1"));
    else if (config_http_is_open(config))
        LOG_WARN("insecure: the HTTP API requires no authentication and listens beyond this machine",
                 LOG_STRING("address", config->server.http_address),
                 LOG_HINT("set auth.tokens_file, or listen on 127.0.0.1"));
    if (config_http_is_plain(config))
        LOG_WARN("insecure: the HTTP API listens beyond this machine without TLS, so the network can read its tokens",
                 LOG_STRING("address", config->server.http_address),
                 LOG_HINT("set server.http.tls, or listen on 127.0.0.1 behind a proxy with TLS"));
    if (config_raft_is_open(config) && trust_roster(node->trust) == NULL)
        LOG_WARN("insecure: links between nodes are neither encrypted nor authenticated",
                 LOG_STRING("address", config->cluster_raft.address), LOG_HINT("set cluster.raft.tls on all nodes"));
    warn_of_old_list(node);
    timer_start(timer, warn_insecure, (uint64_t)warn_of_old_certificates(node), 0);
}

static void warn_of_open_shell(const struct config *config)
{
    if (config->is_network_trusted && config_http_is_loopback(config) && checks_shell_is_open(config))
        LOG_WARN("insecure: every account of this machine can run commands as this node, since the HTTP API "
                 "requires no token",
                 LOG_HINT("remove security.trusted_network, or set auth.tokens_file"));
}

void warn_of_new_certificates(struct node *node)
{
    if (uv_is_active((uv_handle_t *)&node->insecure) && !node->stopping)
        timer_start(&node->insecure, warn_insecure, (uint64_t)warn_of_old_certificates(node), 0);
}

void warn_at_start(const struct config *config)
{
    if (feature_level_known() != FEATURE_LEVEL)
        LOG_WARN("this node claims another feature level, for a test: never do that in a cluster with real data",
                 LOG_U64("feature_level", feature_level_known()));
    warn_of_open_shell(config);
    warn_of_backup_directory(config);
    warn_of_open_secret_keys(config->secrets.key_file);
    if (config->cluster_raft.address != NULL)
        warn_of_open_key(config->cluster_raft.tls_key_file);
}
