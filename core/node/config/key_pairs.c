/* Rules that concern several keys. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "lib/auth/proxy_account.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/limits.h"
#include "node/config/values.h"

static const struct origin *origin_of(const struct loader *loader, const char *path)
{
    return &loader->origins[config_key_of_path(path) - config_keys];
}

/* False if one of the two values was invalid: then struct config has an older value, and no rule can be checked. */
static bool both_known(const struct loader *loader, const char *path, const char *other)
{
    return !origin_of(loader, path)->refused && !origin_of(loader, other)->refused;
}

/* Reports the problem at the place of `path`, or at that of `other` if only that one was set. */
static void refuse_pair(struct loader *loader, const char *path, const char *other, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
static void refuse_pair(struct loader *loader, const char *path, const char *other, const char *format, ...)
{
    char sentence[512];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(sentence, sizeof sentence, format, args); /* contains only numbers and fixed text */
    va_end(args);
    const char *key = origin_of(loader, path)->place.label ? path : other;
    loader->label = origin_of(loader, key)->place.label;
    if (!loader->label)
        loader->label = "defaults.yaml"; /* impossible: the defaults are consistent */
    (void)loader_refuse(loader, key, origin_of(loader, key)->place.line, "%s", sentence);
}

static bool is_wildcard(const char *address)
{
    return strncmp(address, "0.0.0.0:", 8) == 0 || strncmp(address, "[::]:", 5) == 0;
}

static void check_raft_addresses(struct loader *loader)
{
    static const char peers[] = "cluster.raft.peers", address[] = "cluster.raft.address",
                      advertise[] = "cluster.raft.advertise";
    const struct config *config = loader->config;
    if (!both_known(loader, peers, address) || !both_known(loader, advertise, address))
        return;
    if (config->cluster_raft.address == NULL && config->cluster_raft.peer_count > 0)
        refuse_pair(loader, peers, address, "a node that has peers needs cluster.raft.address, where they reach it");
    else if (config->cluster_raft.address == NULL && config->cluster_raft.advertise != NULL)
        refuse_pair(loader, advertise, address,
                    "cluster.raft.address is missing: this node does not listen at the advertised address");
    else if (config->cluster_raft.address != NULL && config->cluster_raft.advertise == NULL &&
             is_wildcard(config->cluster_raft.address) && config->cluster_raft.bootstrap_expect == 0)
        refuse_pair(loader, address, advertise,
                    "the other nodes cannot reach \"%s\": set cluster.raft.advertise to the address of "
                    "this machine",
                    config->cluster_raft.address);
    else if (config->cluster_raft.advertise != NULL && is_wildcard(config->cluster_raft.advertise))
        refuse_pair(loader, advertise, address,
                    "the other nodes cannot reach \"%s\": write the address of this machine",
                    config->cluster_raft.advertise);
    else if (config->cluster_raft.address != NULL && strlen(config->cluster_raft.address) > NODE_ADDRESS_MAX)
        refuse_pair(loader, address, advertise, "is longer than %d bytes", NODE_ADDRESS_MAX);
}

static void check_one_port(struct loader *loader)
{
    static const char raft[] = "cluster.raft.address", http[] = "server.http.address";
    const struct config *config = loader->config;
    if (config->cluster_raft.address != NULL && config->server.http_address != NULL && both_known(loader, raft, http) &&
        strcmp(config->cluster_raft.address, config->server.http_address) == 0)
        refuse_pair(loader, raft, http, "is also the address of server.http: each needs its own port");
}

static void check_raft_tls(struct loader *loader)
{
    static const char cert[] = "cluster.raft.tls.cert_file", key[] = "cluster.raft.tls.key_file",
                      ca[] = "cluster.raft.tls.ca_file", crl[] = "cluster.raft.tls.crl_file";
    const struct config *config = loader->config;
    int given = (config->cluster_raft.tls_cert_file != NULL) + (config->cluster_raft.tls_key_file != NULL) +
                (config->cluster_raft.tls_ca_file != NULL);
    if (given == 0 && config->cluster_raft.tls_crl_file != NULL)
        refuse_pair(loader, crl, cert,
                    "crl_file needs cert_file, key_file and ca_file: without them links have no certificates");
    if (given == 0 || given == 3 || !both_known(loader, cert, key) || !both_known(loader, ca, key))
        return;
    const char *present = config->cluster_raft.tls_cert_file != NULL  ? cert
                          : config->cluster_raft.tls_key_file != NULL ? key
                                                                      : ca;
    refuse_pair(loader, present, present, "cert_file, key_file and ca_file belong together: give all three, or none");
}

static void check_http_tls(struct loader *loader)
{
    static const char cert[] = "server.http.tls.cert_file", key[] = "server.http.tls.key_file",
                      ca[] = "server.http.tls.client_ca_file";
    const struct config *config = loader->config;
    bool has_cert = config->server.tls_cert_file != NULL, has_key = config->server.tls_key_file != NULL;
    if (!both_known(loader, cert, key))
        return;
    if (has_cert != has_key)
        refuse_pair(loader, has_cert ? cert : key, has_cert ? key : cert,
                    "cert_file and key_file belong together: set %s, too", has_cert ? "key_file" : "cert_file");
    else if (!has_cert && config->server.tls_client_ca_file != NULL)
        refuse_pair(loader, ca, cert, "needs cert_file and key_file: without them the API speaks no TLS");
}

static void check_raft_timeouts(struct loader *loader)
{
    static const char heartbeat[] = "cluster.raft.heartbeat_timeout", election[] = "cluster.raft.election_timeout";
    const struct config *config = loader->config;
    int64_t heartbeat_ms = config->cluster_raft.heartbeat_timeout_ms;
    int64_t election_ms = config->cluster_raft.election_timeout_ms;
    if (heartbeat_ms > election_ms / 2 && both_known(loader, heartbeat, election)) {
        char beat[DURATION_TEXT_SIZE], silence[DURATION_TEXT_SIZE];
        duration_format(heartbeat_ms, beat);
        duration_format(election_ms, silence);
        refuse_pair(loader, heartbeat, election, "heartbeat_timeout (%s) must be at most half of election_timeout (%s)",
                    beat, silence);
    }
}

/* Leaves it unset if the node can only find its address by connecting to itself. */
static void settle_advertise(struct loader *loader)
{
    struct config *config = loader->config;
    if (config->cluster_raft.address == NULL || config->cluster_raft.advertise != NULL ||
        is_wildcard(config->cluster_raft.address))
        return;
    config->cluster_raft.advertise = strdup(config->cluster_raft.address);
    if (config->cluster_raft.advertise == NULL)
        (void)loader_out_of_memory(loader);
}

/* A node without settings starts a cluster; a node with peers wants to join them. */
static void settle_bootstrap(struct loader *loader)
{
    struct config *config = loader->config;
    config->cluster_raft.is_bootstrap_default = origin_of(loader, "cluster.raft.bootstrap")->place.label == NULL;
    if (config->cluster_raft.is_bootstrap_default)
        config->cluster_raft.bootstrap =
            config->cluster_raft.peer_count == 0 && config->cluster_raft.bootstrap_expect == 0;
}

/* Counts this node and those in `peers`, each once. */
static uint32_t count_nodes(const struct config *config)
{
    const char *self = config->cluster_raft.advertise;
    uint32_t count = self != NULL;
    for (uint32_t i = 0; i < config->cluster_raft.peer_count; i++) {
        const char *peer = config->cluster_raft.peers[i];
        bool is_new = self == NULL || strcmp(peer, self) != 0;
        for (uint32_t j = 0; j < i; j++)
            is_new &= strcmp(peer, config->cluster_raft.peers[j]) != 0;
        count += is_new;
    }
    return count;
}

static void check_bootstrap_expect(struct loader *loader)
{
    static const char expect[] = "cluster.raft.bootstrap_expect", bootstrap[] = "cluster.raft.bootstrap",
                      peers[] = "cluster.raft.peers", address[] = "cluster.raft.address";
    const struct config *config = loader->config;
    uint32_t expected = config->cluster_raft.bootstrap_expect;
    if (expected == 0 || !both_known(loader, expect, peers) || !both_known(loader, address, "cluster.raft.advertise"))
        return;
    if (config->cluster_raft.address == NULL)
        refuse_pair(loader, expect, address, "needs cluster.raft.address, where the other nodes reach this one");
    else if (config->cluster_raft.bootstrap && !origin_of(loader, bootstrap)->is_text) /* --bootstrap may override it */
        refuse_pair(loader, expect, bootstrap,
                    "bootstrap: true begins a cluster without waiting for others: leave one "
                    "of the two out");
    else if (count_nodes(config) < expected)
        refuse_pair(loader, expect, peers,
                    "expects %u nodes, and cluster.raft.peers names %u, this one included: name "
                    "all of them",
                    expected, count_nodes(config));
}

/* If somebody sets options of access control, it must be active: `anonymous: none` alone would protect nothing. An
 * empty tokens_file turns it off explicitly. */
static void settle_auth(struct loader *loader)
{
    static const char enabled[] = "auth.enabled", file[] = "auth.tokens_file", anonymous[] = "auth.anonymous";
    struct config *config = loader->config;
    bool is_said = origin_of(loader, enabled)->place.label != NULL;
    bool has_callers = config->auth.tokens_file != NULL || config_has_people(config);
    has_callers |= config->auth.first_sign_in && (is_said || origin_of(loader, file)->place.label == NULL);
    if (!is_said)
        config->auth.enabled = has_callers;
    if (has_callers || origin_of(loader, file)->refused || origin_of(loader, "auth.users")->refused ||
        origin_of(loader, "auth.oidc.issuer")->refused)
        return;
    if (is_said && config->auth.enabled && both_known(loader, enabled, file))
        refuse_pair(loader, enabled, file,
                    "needs auth.tokens_file; `chronosctl token generate NAME` makes a token and its line");
    else if (!is_said && origin_of(loader, anonymous)->place.label != NULL &&
             origin_of(loader, file)->place.label == NULL && both_known(loader, anonymous, file))
        refuse_pair(loader, anonymous, file, "has no effect without auth.tokens_file");
}

static void check_redirect(struct loader *loader)
{
    static const char redirect[] = "auth.oidc.redirect_uri", end[] = "/api/v1/session/oidc/callback";
    const char *uri = loader->config->oidc.redirect_uri;
    size_t size = uri != NULL ? strlen(uri) : 0;
    if (uri != NULL && (size < sizeof end || strcmp(uri + size - (sizeof end - 1), end) != 0))
        refuse_pair(loader, redirect, redirect, "must end with %s", end);
}

static void check_oidc(struct loader *loader)
{
    static const char issuer[] = "auth.oidc.issuer", client[] = "auth.oidc.client_id", roles[] = "auth.oidc.roles";
    const struct config *config = loader->config;
    check_redirect(loader);
    if (!both_known(loader, issuer, client) || !both_known(loader, issuer, roles) ||
        !both_known(loader, issuer, "auth.oidc.people"))
        return;
    if (config->oidc.issuer == NULL && config->oidc.client_id != NULL)
        refuse_pair(loader, client, issuer, "has no effect without auth.oidc.issuer");
    else if (config->oidc.issuer != NULL && config->oidc.client_id == NULL)
        refuse_pair(loader, issuer, client, "needs auth.oidc.client_id, the client ID of Chronos at the provider");
    else if (config->oidc.issuer != NULL && config->oidc.role_count == 0 && config->oidc.people_count == 0)
        refuse_pair(loader, issuer, roles,
                    "needs auth.oidc.roles or auth.oidc.people: without a role, no user can sign in");
}

/* The name must be valid in HTTP. The secret's header would put the secret into the log, as a name or a group. */
static void check_proxy_header(struct loader *loader, const char *path, const char *name)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    if (name[strspn(name, allowed)] != '\0')
        refuse_pair(loader, path, path, "must be the name of a header, such as Remote-User");
    else if (strcasecmp(name, PROXY_SECRET_HEADER) == 0)
        refuse_pair(loader, path, path, "is the header of the secret; choose another one");
}

static void check_proxy_groups(struct loader *loader)
{
    static const char roles[] = "auth.proxy.roles", separator[] = "auth.proxy.groups_separator";
    const struct config *config = loader->config;
    for (uint32_t i = 0; i < config->proxy.role_count && both_known(loader, roles, separator); i++) {
        const char *group = config->proxy.roles[i].group;
        if (proxy_group_size((struct bytes){group, strlen(group)}, config->proxy.groups_separator) == strlen(group))
            continue;
        refuse_pair(loader, roles, separator,
                    "the group \"%s\" contains the separator \"%s\", so it can never match; set %s to the text that "
                    "the proxy puts between groups",
                    text_shown(group, strlen(group)).text, config->proxy.groups_separator, separator);
        return;
    }
}

static void warn_of_readable_secret(struct loader *loader, const struct origin *secret)
{
    struct stat file;
    if (secret->is_text || stat(secret->place.label, &file) != 0 || (file.st_mode & S_IROTH) == 0)
        return;
    loader->label = secret->place.label;
    loader_warn(loader, secret->place.line,
                "each user and job of this machine may read auth.proxy.secret, and sign in as anybody; give this file "
                "the node's group and the mode 640");
}

static void check_proxy(struct loader *loader)
{
    static const char secret[] = "auth.proxy.secret", roles[] = "auth.proxy.roles", people[] = "auth.proxy.people",
                      proxies[] = "server.http.trusted_proxies";
    const struct config *config = loader->config;
    const bool has_entries = config->proxy.role_count > 0 || config->proxy.people_count > 0;
    if (!both_known(loader, secret, proxies) || !both_known(loader, roles, people))
        return;
    if (config->proxy.secret == NULL) {
        if (has_entries)
            refuse_pair(loader, roles, people,
                        "needs auth.proxy.secret or CHRONOS_AUTH_PROXY_SECRET, because jobs can use the proxy's "
                        "address too; `openssl rand -hex 32` makes a secret");
        return;
    }

    if (strlen(config->proxy.secret) < TOKEN_MIN)
        refuse_pair(loader, secret, secret, "needs at least %d characters; `openssl rand -hex 32` makes a secret",
                    TOKEN_MIN);
    if (config->server.trusted_proxy_count == 0)
        refuse_pair(loader, secret, proxies, "needs %s, with the address of the proxy", proxies);
    if (!has_entries)
        refuse_pair(loader, secret, roles, "needs %s or %s: without a role, no user can sign in", roles, people);

    check_proxy_header(loader, "auth.proxy.user_header", config->proxy.user_header);
    check_proxy_header(loader, "auth.proxy.groups_header", config->proxy.groups_header);
    check_proxy_groups(loader);
    warn_of_readable_secret(loader, origin_of(loader, secret));
}

static void check_local_administrator(struct loader *loader)
{
    static const char local[] = "auth.local_administrator", socket[] = "server.http.unix_socket";
    const struct config *config = loader->config;
    const bool has_socket = config->jobs.has_socket || config->server.unix_socket != NULL;
    if (config->auth.local_administrator && !has_socket && both_known(loader, local, socket))
        refuse_pair(loader, local, socket, "needs server.http.unix_socket, on which it works");
}

static void check_backup(struct loader *loader)
{
    static const char schedule[] = "backup.schedule", directory[] = "backup.directory", command[] = "backup.command",
                      keep[] = "backup.keep";
    const struct config *config = loader->config;
    bool has_directory = config->backup.directory != NULL, has_command = config->backup.command != NULL;
    if (!both_known(loader, schedule, directory) || !both_known(loader, command, keep))
        return;
    if (config->backup.schedule != NULL && !has_directory && !has_command)
        refuse_pair(loader, schedule, directory, "needs backup.directory or backup.command, where the backups go");
    else if (config->backup.schedule == NULL && (has_directory || has_command))
        refuse_pair(loader, has_directory ? directory : command, schedule,
                    "needs backup.schedule, such as \"15 3 * * *\"");
    else if (has_command && !has_directory && origin_of(loader, keep)->place.label != NULL)
        refuse_pair(loader, keep, command,
                    "has no effect without backup.directory: backup.command decides what it keeps");
}

static void check_retry(struct loader *loader)
{
    static const char longest[] = "scheduler.default_retry_policy.max_interval",
                      initial[] = "scheduler.default_retry_policy.initial_interval";
    const struct retry_policy *retry = &loader->config->scheduler.retry;
    if (retry->max_interval_ms >= retry->initial_interval_ms || !both_known(loader, longest, initial))
        return;
    char longest_text[DURATION_TEXT_SIZE], initial_text[DURATION_TEXT_SIZE];
    duration_format(retry->max_interval_ms, longest_text);
    duration_format(retry->initial_interval_ms, initial_text);
    refuse_pair(loader, longest, initial, "max_interval (%s) must be at least initial_interval (%s)", longest_text,
                initial_text);
}

static void check_output(struct loader *loader)
{
    static const char captured[] = "output.captured_bytes", replicated[] = "output.replicated_bytes";
    const struct config *config = loader->config;
    if (config->output.captured_bytes >= config->output.replicated_bytes || !both_known(loader, captured, replicated))
        return;
    char captured_text[DURATION_TEXT_SIZE], replicated_text[DURATION_TEXT_SIZE];
    size_format(config->output.captured_bytes, captured_text);
    size_format(config->output.replicated_bytes, replicated_text);
    refuse_pair(loader, captured, replicated, "captured_bytes (%s) must be at least replicated_bytes (%s)",
                captured_text, replicated_text);
}

/* Options of a backend that is not in use are allowed, unless their name looks like a typo of the one in use. */
static void check_backend_groups(struct loader *loader)
{
    const char *backend = loader->config->storage.backend;
    if (cJSON_HasObjectItem(loader->backends, backend) || !loader->file)
        return;
    const char *const known[] = {backend, NULL};
    for (const cJSON *item = loader->backends->child; item; item = item->next) {
        struct key_path path = {.size = 0};
        (void)key_path_push(&path, "storage");
        (void)key_path_push(&path, item->string);
        const struct tree *group = tree_find(loader->file, path.text);
        if (!nearest_word(item->string, known) || !group)
            continue;
        loader->label = loader->file_label;
        (void)loader_refuse(loader, path.text, group->line, "storage.backend is \"%s\": one of the two is mistyped",
                            backend);
    }
}

void check_config(struct loader *loader)
{
    check_raft_addresses(loader);
    check_one_port(loader);
    check_raft_tls(loader);
    check_http_tls(loader);
    check_raft_timeouts(loader);
    settle_advertise(loader);
    settle_bootstrap(loader);
    check_bootstrap_expect(loader);
    settle_auth(loader);
    check_oidc(loader);
    check_proxy(loader);
    check_local_administrator(loader);
    check_backup(loader);
    check_retry(loader);
    check_output(loader);
    check_backend_groups(loader);
}
