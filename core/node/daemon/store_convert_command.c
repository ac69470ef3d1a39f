#include "node/daemon/store_convert_command.h"

#include <errno.h>
#include <inttypes.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/shell/command_uses.h"
#include "node/config/backends.h"
#include "node/daemon/daemon.h"
#include "node/daemon/plugins.h"
#include "node/runner/local_store.h"

enum status store_owner_check(const struct config *config, const char *command, const char *to, struct error *err)
{
    const char *data_dir = config->cluster.data_dir;
    struct stat about;
    if (stat(data_dir, &about) != 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s", data_dir);
    if (about.st_uid == geteuid())
        return STATUS_OK;

    const struct passwd *owner = getpwuid(about.st_uid);
    auto_buffer struct buffer line = {.limit = ERROR_MESSAGE_SIZE};
    buffer_appendf(&line, "runuser -u %s -- chronos store %s --to ", owner != NULL ? owner->pw_name : "USER", command);
    command_append_quoted(&line, to);
    buffer_append_char(&line, ' ');
    command_append_quoted(&line, data_dir);
    if (config_file_of(config) != NULL) {
        buffer_append_string(&line, " --config ");
        command_append_quoted(&line, config_file_of(config));
    }
    return error_set(err, STATUS_INVALID, "%s belongs to another user; run the command as that user: %s", data_dir,
                     line.failed ? "runuser -u USER -- chronos store ..." : line.data);
}

struct store_convert_config store_convert_describe(const struct config *config, const struct plugin_component *from,
                                                   const struct plugin_component *to)
{
    return (struct store_convert_config){.data_dir = config->cluster.data_dir,
                                         .log_dir = daemon_log_dir(config),
                                         .from = from,
                                         .from_options = config_backend_options(config, from->id),
                                         .to = to,
                                         .to_options = config_backend_options(config, to->id),
                                         .clock = &clock_system,
                                         .local_tables = local_open_tables};
}

static enum status convert(const struct config *config, struct plugins *plugins, const char *to,
                           struct store_converted *ret, struct error *err)
{
    const struct plugin_component *backend = NULL;
    TRY(store_owner_check(config, "convert", to, err));
    TRY(plugins_add_backend(config, plugins, to, &backend, err));

    const struct store_convert_config converting = store_convert_describe(config, plugins->backend, backend);
    return store_convert(&converting, ret, err);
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
