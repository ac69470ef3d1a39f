#include "node/daemon/reload.h"

#include "lib/base/logging.h"
#include "node/daemon/log_output.h"
#include "node/daemon/startup_checks.h"
#include "node/daemon/warnings.h"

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

/* logging.level, the sign-in settings and the settings of the cluster take effect, the other keys at the next start. A
 * file that was edited since must be valid as a whole. Blocks while it reads that file. */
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
    trust_reload(node->trust, config);
    config_free(node->reloaded);
    node->reloaded = config;
    settings_watch_look(&node->settings);
    LOG_INFO("configuration reloaded", LOG_U64("users", config->auth.user_count));
}

void reload_all(struct node *node)
{
    struct error err;
    key_watch_reload(&node->key_watch);
    if (!node->stopping)
        zone_watch_look(&node->zone_watch);
    if (log_output_reopen(node->config, &err) != STATUS_OK)
        LOG_ERROR("the log cannot be reopened; the node continues with the old file", LOG_ERROR_FIELD(&err));
    else
        LOG_INFO("log reopened; other settings take effect at the next start");
    reload_config(node);
    warn_of_backup_directory(node->config);
}
