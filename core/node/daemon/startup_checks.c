#include "node/daemon/startup_checks.h"

#include <errno.h>
#include <sys/stat.h>

#include "lib/base/clock.h"
#include "lib/base/data_dir.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/schedule/schedule.h"
#include "node/daemon/plugins.h"

/* Puts file and line of the key before the message, if the file sets it. */
static void add_place(const struct config *config, const char *key, struct error *err)
{
    int line = config_line_of(config, key);
    if (line > 0)
        (void)error_wrap(err, "%s:%d", config_file_of(config), line);
}

enum status checks_read_tokens(const struct config *config, struct tokens **ret, struct error *err)
{
    const char *file = config->auth.tokens_file;
    *ret = NULL;
    if (!config->auth.enabled || (file != NULL && tokens_load(file, ret, err) == STATUS_OK))
        return STATUS_OK;
    if (file != NULL && (err->code != STATUS_NOT_FOUND || !config_has_first_sign_in(config)))
        return error_wrap(err, "auth.tokens_file");
    *ret = tokens_none();
    return *ret != NULL ? STATUS_OK : error_no_memory(err);
}

void checks_warn_of_tokens(const struct tokens *tokens)
{
    const struct error *flaw = tokens_flaw(tokens);
    if (flaw != NULL)
        LOG_WARN("auth.tokens_file may lock out some callers", LOG_ERROR_FIELD(flaw));
}

/* A node that has run with such a file must also restart with it. A new node refuses it, because somebody is watching.
 */
static enum status check_flaw_of_tokens(const struct config *config, struct tokens **tokens, struct error *err)
{
    const struct error *flaw = tokens_flaw(*tokens);
    if (flaw == NULL)
        return STATUS_OK;
    if (tokens_are_trusted(*tokens) && data_dir_age(config->cluster.data_dir) != DATA_DIR_NONE) {
        checks_warn_of_tokens(*tokens);
        return STATUS_OK;
    }

    *err = *flaw;
    tokens_free(*tokens);
    *tokens = NULL;
    return error_wrap(err, "auth.tokens_file");
}

enum status checks_tokens(const struct config *config, config_report report, void *arg, struct tokens **ret,
                          struct error *err)
{
    enum status status = checks_read_tokens(config, ret, err);
    if (status == STATUS_OK && *ret != NULL)
        status = check_flaw_of_tokens(config, ret, err);
    if (status == STATUS_OK)
        return STATUS_OK;
    add_place(config, "auth.tokens_file", err);
    report(arg, err->message);
    return status;
}

enum status checks_secret_keys(const struct config *config, config_report report, void *arg, struct keyring *keys,
                               struct error *err)
{
    if (config->secrets.key_file == NULL || keyring_load(keys, config->secrets.key_file, err) == STATUS_OK)
        return STATUS_OK;
    (void)error_wrap(err, "secrets.key_file"); /* the caller gets the code */
    add_place(config, "secrets.key_file", err);
    report(arg, err->message);
    return err->code;
}

struct tls_files checks_tls_files(const struct config *config)
{
    return (struct tls_files){.cert_file = config->cluster_raft.tls_cert_file,
                              .key_file = config->cluster_raft.tls_key_file,
                              .ca_file = config->cluster_raft.tls_ca_file,
                              .crl_file = config->cluster_raft.tls_crl_file,
                              .use = TLS_NODE_LINKS};
}

struct tls_files checks_http_tls_files(const struct config *config)
{
    return (struct tls_files){.cert_file = config->server.tls_cert_file,
                              .key_file = config->server.tls_key_file,
                              .ca_file = config->server.tls_client_ca_file,
                              .use = TLS_HTTP};
}

static enum status check_tls_files(const struct config *config, const struct tls_files *files, config_report report,
                                   void *arg, struct error *err)
{
    struct tls_context *context = NULL;
    if (files->cert_file == NULL)
        return STATUS_OK;
    enum status status = tls_context_new(files, &context, err);
    tls_context_free(context);
    if (status != STATUS_INVALID)
        return status;
    add_place(config, err->field, err);
    report(arg, err->message);
    return status;
}

enum status checks_tls(const struct config *config, config_report report, void *arg, struct error *err)
{
    struct tls_files links = checks_tls_files(config), http = checks_http_tls_files(config);
    enum status status = STATUS_OK;
    if (config->cluster_raft.address != NULL)
        status = check_tls_files(config, &links, report, arg, err);
    enum status http_status = check_tls_files(config, &http, report, arg, err);
    return http_status != STATUS_OK ? http_status : status;
}

enum status checks_security(const struct config *config, config_report report, void *arg, struct error *err)
{
    enum status status = STATUS_OK;
    if (!config->security_strict)
        return STATUS_OK;
    if (config_http_is_open(config)) {
        status =
            error_set(err, STATUS_INVALID,
                      "security.strict: server.http.address %s listens beyond this machine without authentication; set "
                      "auth.tokens_file, use 127.0.0.1, or set security.strict: false",
                      config->server.http_address);
        report(arg, err->message);
    }
    if (config_raft_is_open(config)) {
        status = error_set(err, STATUS_INVALID,
                           "security.strict: links between nodes on %s are not encrypted; set cluster.raft.tls, or set "
                           "security.strict: false",
                           config->cluster_raft.address);
        report(arg, err->message);
    }
    return status;
}

bool checks_shell_is_open(const struct config *config)
{
    return !config->auth.enabled && json_get(config->executors.options, "shell") != NULL;
}

enum status checks_shell(const struct config *config, bool is_start, config_report report, void *arg, struct error *err)
{
    enum data_dir_age age = data_dir_age(config->cluster.data_dir);
    bool goes_on = age == DATA_DIR_FIRST || (age == DATA_DIR_NONE && !is_start);
    if (!config->security_strict || !checks_shell_is_open(config) || goes_on)
        return STATUS_OK;
    enum status status = error_set(
        err, STATUS_INVALID,
        "security.strict: this node runs commands, but its HTTP API requires no token; set auth.tokens_file "
        "(`chronosctl token generate NAME` makes a token and its line), or executors.shell: false, or "
        "security.strict: false%s",
        is_start ? "" : "; a copy of the configuration is checked without the installation.yaml beside the original");
    report(arg, err->message);
    return status;
}

static enum status check_schedule(const char *text, struct error *err)
{
    struct zone_table *zones = NULL;
    struct schedule *schedule = NULL;
    const struct zone *utc;
    enum status status = zone_table_new((struct zone_loader){.load = NULL}, &zones, err);
    if (status == STATUS_OK)
        status = zone_table_get(zones, "UTC", &utc, err);
    if (status == STATUS_OK)
        status = schedule_parse(&text, 1, utc, (struct schedule_options){.job = NULL}, 0, &schedule, err);
    if (status == STATUS_OK && schedule_after_ms(schedule) > 0)
        status = error_set(err, STATUS_INVALID, "backups cannot have @after; use @every");
    if (status == STATUS_OK && !schedule_is_manual(schedule))
        status = schedule_check_reachable(schedule, clock_wall_ms(), err);
    schedule_free(schedule);
    zone_table_free(zones);
    return status;
}

enum status checks_backup(const struct config *config, config_report report, void *arg, struct error *err)
{
    static const char key[] = "backup.schedule";
    if (config->backup.schedule == NULL || check_schedule(config->backup.schedule, err) == STATUS_OK)
        return STATUS_OK;
    (void)error_wrap(err, "%s", key); /* the caller gets the code */
    add_place(config, key, err);
    report(arg, err->message);
    return err->code;
}

static void warn_of_backups(const struct config *config, config_report report, void *arg)
{
    static const char key[] = "backup.directory";
    const char *directory = config->backup.directory;
    struct stat file;
    struct error warning;
    bool is_there = directory == NULL || stat(directory, &file) == 0;
    if (directory == NULL || (is_there ? S_ISDIR(file.st_mode) : errno != ENOENT && errno != ENOTDIR))
        return; /* another user may lack the right to look */
    (void)error_set(&warning, STATUS_INVALID,
                    "%s: %s is not a directory on this machine: backups fail while this node leads", key, directory);
    add_place(config, key, &warning);
    report(arg, warning.message);
}

static void warn_of_plugins(const struct config *config, config_report report, void *arg)
{
    for (uint32_t i = 0; i < config->plugins.load_count; i++) {
        const char *path = config->plugins.load[i].path;
        const char *advice = plugins_explain_hidden(config, path);
        if (advice == NULL)
            continue;

        struct error warning;
        (void)error_set(&warning, STATUS_INVALID, "plugins.load: the service may not be able to load %.200s: %s", path,
                        advice);
        add_place(config, "plugins.load", &warning);
        report(arg, warning.message);
    }
}

void checks_warn(const struct config *config, config_report report, void *arg)
{
    warn_of_backups(config, report, arg);
    warn_of_plugins(config, report, arg);
}

enum status checks_all(const struct config *config, config_report report, void *arg, struct error *err)
{
    struct tokens *tokens;
    struct keyring *keys = keyring_new();
    enum status keys_status = keys != NULL ? checks_secret_keys(config, report, arg, keys, err) : error_no_memory(err);
    keyring_free(keys);
    enum status security = checks_security(config, report, arg, err),
                shell = checks_shell(config, false, report, arg, err);
    enum status tokens_status = checks_tokens(config, report, arg, &tokens, err);
    tokens_free(tokens);
    enum status backup = checks_backup(config, report, arg, err);
    enum status tls = checks_tls(config, report, arg, err), status = plugins_validate(config, report, arg, err);
    return status != STATUS_OK          ? status
           : tls != STATUS_OK           ? tls
           : backup != STATUS_OK        ? backup
           : tokens_status != STATUS_OK ? tokens_status
           : keys_status != STATUS_OK   ? keys_status
           : shell != STATUS_OK         ? shell
                                        : security;
}
