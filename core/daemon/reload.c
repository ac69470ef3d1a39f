#include "daemon/reload.h"

#include "base/logging.h"
#include "daemon/log_output.h"
#include "daemon/startup_checks.h"
#include "daemon/warnings.h"

/* Blocks while it reads one small file. */
static void reload_tokens(struct node *node)
{
    struct tokens *tokens;
    struct error err;
    if (node->config->auth.tokens_file == NULL || !node->config->auth.enabled || node->stopping)
        return;
    if (checks_read_tokens(node->config, &tokens, &err) != STATUS_OK) {
        LOG_ERROR("the tokens cannot be reloaded; the old ones stay valid until the file is fixed and the node gets "
                  "a SIGHUP",
                  LOG_ERROR_FIELD(&err));
        return;
    }
    LOG_INFO("tokens reloaded", LOG_INT("count", tokens_count(tokens)));
    api_set_tokens(node->api, tokens);
}

static void reload_secret_keys(const struct node *node)
{
    const char *path = node->config->secrets.key_file;
    struct error err;
    if (path == NULL)
        return;
    if (keyring_load(node->keys, path, &err) != STATUS_OK)
        LOG_ERROR("secrets.key_file cannot be reloaded; the node keeps the old keys", LOG_ERROR_FIELD(&err));
    else
        LOG_INFO("keys of secret variables reloaded");
    if (node->scheduler != NULL)
        scheduler_keys_changed(node->scheduler);
    hub_keys_changed(node->hub);
    warn_of_open_secret_keys(path);
}

enum status load_http_tls(struct node *node, struct error *err)
{
    struct tls_files files = checks_http_tls_files(node->config);
    struct tls_context *tls = NULL;
    if (files.cert_file == NULL)
        return STATUS_OK;
    enum status status = tls_context_new(&files, &tls, err);
    if (status != STATUS_OK)
        return status;
    http_server_set_tls(node->server, tls);
    warn_of_open_http_key(files.key_file);
    return STATUS_OK;
}

static void reload_http_tls(struct node *node)
{
    struct error err;
    if (node->config->server.tls_cert_file == NULL || node->server == NULL || node->stopping)
        return;
    if (load_http_tls(node, &err) != STATUS_OK)
        LOG_ERROR("the certificate of the HTTP API cannot be reloaded; the node keeps the old one",
                  LOG_ERROR_FIELD(&err));
    else
        LOG_INFO("certificate of the HTTP API reloaded; new connections use it");
}

/* Certificates expire: the node loads new ones without a restart. */
static void reload_tls(struct node *node)
{
    struct error err;
    if (node->cluster_config.tls == NULL || node->cluster == NULL)
        return;
    if (cluster_reload_tls(node->cluster, &err) != STATUS_OK)
        LOG_ERROR("the certificate of the node links cannot be reloaded; the node keeps the old one",
                  LOG_ERROR_FIELD(&err));
    else
        LOG_INFO("certificate of the node links reloaded; links reconnect with it");
    warn_of_open_key(node->config->cluster_raft.tls_key_file);
    warn_of_old_list(node);
}

static void keep_first(void *arg, const char *message)
{
    struct error *first = arg;
    if (first->code == STATUS_OK)
        (void)error_set(first, STATUS_INVALID, "%s", message);
}

static void apply_log_level(enum log_level level)
{
    if (level == log_lowest())
        return;
    log_set_lowest(level);
    const struct log_field fields[] = {
        {.key = "logging.level changed"}, LOG_STRING("level", log_level_name(level)), {.key = NULL}};
    log_write(LOG_LEVEL_INFO, fields); /* also at a higher level: the log continues with other lines */
}

/* logging.level, auth.users and auth.oidc take effect, the other keys at the next start. A file that was edited since
 * must be valid as a whole. Blocks while it reads that file. */
static void reload_config(struct node *node)
{
    struct config *config;
    struct error err, first = {.code = STATUS_OK};
    if (node->stopping)
        return;
    if (config_load(node->sources, keep_first, &first, &config, &err) != STATUS_OK) {
        LOG_ERROR("the configuration is not valid any more; the node keeps the old one, and would not start again",
                  LOG_ERROR_FIELD(first.code != STATUS_OK ? &first : &err));
        return;
    }
    apply_log_level(config->logging.level);
    api_set_users(node->api, config);
    config_free(node->reloaded);
    node->reloaded = config;
    LOG_INFO("configuration reloaded", LOG_U64("users", config->auth.user_count));
}

void reload_all(struct node *node)
{
    struct error err;
    reload_tokens(node);
    reload_secret_keys(node);
    reload_tls(node);
    reload_http_tls(node);
    warn_of_new_certificates(node);
    if (!node->stopping)
        zone_watch_look(&node->zone_watch);
    if (log_output_reopen(node->config, &err) != STATUS_OK)
        LOG_ERROR("the log cannot be reopened; the node continues with the old file", LOG_ERROR_FIELD(&err));
    else
        LOG_INFO("log reopened; other settings take effect at the next start");
    reload_config(node);
    warn_of_backup_directory(node->config);
}
