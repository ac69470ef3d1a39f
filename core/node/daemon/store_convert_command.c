#include "node/daemon/store_convert_command.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "node/daemon/daemon.h"
#include "node/daemon/plugins.h"
#include "node/runner/local_store.h"
#include "replication/cluster/store_convert.h"

enum status store_owner_check(const char *data_dir, const char *command, struct error *err)
{
    struct stat about;
    if (stat(data_dir, &about) != 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s", data_dir);
    if (about.st_uid == geteuid())
        return STATUS_OK;
    return error_set(err, STATUS_INVALID,
                     "%s belongs to another user; %s as that user: runuser -u chronos -- chronos store %s", data_dir,
                     command, command);
}

static enum status find_backend(const struct config *config, const struct plugins *plugins, const char *id,
                                const struct plugin_component **ret, struct error *err)
{
    char file[64];
    enum status status = STATUS_OK;
    (void)snprintf(file, sizeof file, "storage_%s.so", id); /* "lmdb" or "sqlite" */
    *ret = plugin_find(plugins->registry, CHRONOS_KIND_STORAGE, id);
    if (*ret == NULL)
        status = plugin_load(plugins->registry, config->plugins.directory, file, NULL, err);
    if (status == STATUS_OK && *ret == NULL)
        *ret = plugin_find(plugins->registry, CHRONOS_KIND_STORAGE, id);
    return status == STATUS_OK && *ret == NULL ? error_set(err, STATUS_INVALID, "%s has no storage \"%s\"", file, id)
                                               : status;
}

static enum status convert(const struct config *config, const struct plugins *plugins, const char *to,
                           struct store_converted *ret, struct error *err)
{
    struct store_convert_config converting = {
        .data_dir = config->cluster.data_dir,
        .log_dir = daemon_log_dir(config),
        .from = plugins->backend,
        .from_options = config->storage.options,
        .clock = &clock_system,
        .local_tables = local_open_tables,
    };
    enum status status = store_owner_check(config->cluster.data_dir, "convert", err);
    if (status == STATUS_OK)
        status = find_backend(config, plugins, to, &converting.to, err);
    return status == STATUS_OK ? store_convert(&converting, ret, err) : status;
}

bool store_convert_directory(const struct config *config, const char *to, config_report report)
{
    struct plugins plugins;
    struct store_converted done = {.rows = 0};
    struct error err;
    int told = 0;
    const char *data_dir = config->cluster.data_dir;
    if (strcmp(config->storage.backend, to) == 0) {
        (void)printf("%s uses %s already\n", data_dir, to);
        return true;
    }
    if (!plugins_load_for_command(config, report, &plugins))
        return false;
    enum status status = convert(config, &plugins, to, &done, &err);
    if (status == STATUS_OK)
        (void)printf("%s: moved from %s to %s; all %" PRIu64 " rows are equal (%" PRIu64 " bytes)\n"
                     "The old files end in .old; delete them when the node works.\n"
                     "Set storage.backend: %s in the configuration, then start the node.\n",
                     data_dir, config->storage.backend, to, done.rows, done.bytes, to);
    else
        report(&told, err.message);
    plugins_unload(&plugins);
    return status == STATUS_OK;
}
