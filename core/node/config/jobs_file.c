/* What --jobs changes in the configuration. Each default gives way to a value that the user has set. */
#include <libgen.h>
#include <stdio.h>
#include <sys/statvfs.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/time_order.h"
#include "node/config/loader.h"

enum { SMALL_VOLUME_MIB = 2048, VOLUME_MIB_MIN = 32, MIB_BITS = 20 };

static bool is_set(const struct loader *loader, const char *path)
{
    return loader->origins[config_key_of_path(path) - config_keys].place.label != NULL;
}

static void set_default(struct loader *loader, const char *path, const char *text)
{
    if (!is_set(loader, path))
        apply_text(loader, config_key_of_path(path), text);
}

static void set_default_mib(struct loader *loader, const char *path, int64_t mib)
{
    char text[DECIMAL_TEXT_SIZE + sizeof "MiB"];
    (void)snprintf(text, sizeof text, "%lldMiB", (long long)mib);
    set_default(loader, path, text);
}

/* The data directory may not exist yet. 0: unknown. */
static int64_t volume_mib(const char *data_dir)
{
    auto_free char *copy = strdup(data_dir);
    struct statvfs volume;
    for (char *path = copy; path != NULL; path = dirname(path)) {
        if (statvfs(path, &volume) == 0)
            return (int64_t)((uint64_t)volume.f_blocks * volume.f_frsize >> MIB_BITS);
        if (strcmp(path, ".") == 0 || path[strspn(path, "/")] == '\0')
            break;
    }
    return 0;
}

/* Long output stops early, because the state, the log and two snapshots may still have to grow. */
static void fit_volume(struct loader *loader)
{
    struct config *config = loader->config;
    const int64_t found = volume_mib(config->cluster.data_dir), mib = later(found, VOLUME_MIB_MIN);
    if (found == 0 || found >= SMALL_VOLUME_MIB)
        return;

    set_default_mib(loader, "storage.min_free", mib / 8);
    set_default_mib(loader, "storage.executions_max_bytes", mib / 16);
    set_default_mib(loader, "storage.trends_max_bytes", mib / 32);
    set_default(loader, "cluster.raft.retain_snapshots", "1");
    set_default(loader, "output.retention", "24h");
    config->jobs.log_bytes_max = (mib / 16) << MIB_BITS;
    config->jobs.output_free_bytes = (mib * 5 / 8) << MIB_BITS;
}

void apply_kept_name(struct loader *loader)
{
    const char *data_dir = loader->config->cluster.data_dir;
    char path[FILE_PATH_SIZE];
    struct error ignored; /* the name of the host applies */
    if (data_dir == NULL || path_join(path, sizeof path, data_dir, NODE_NAME_FILE, &ignored) != STATUS_OK)
        return;

    auto_buffer struct buffer name = {.limit = FILE_PATH_SIZE};
    loader->label = NODE_NAME_FILE " in cluster.data_dir";
    if (file_read(path, &name, &ignored) == STATUS_OK && name.size > 0)
        set_default(loader, "cluster.node_id", name.data);
}

void apply_jobs_option(struct loader *loader)
{
    struct config *config = loader->config;
    loader->label = "--jobs";
    loader->is_text = true;
    config->jobs.has_socket = true;
    config->jobs.has_timezone = is_set(loader, "scheduler.timezone");

    if (is_set(loader, "auth.enabled") && !config->auth.enabled)
        (void)loader_refuse(loader, "auth.enabled", 0, "cannot be false, because a pod shares its loopback address");
    set_default(loader, "auth.local_administrator", "true");
    set_default(loader, "auth.first_sign_in", "true");
    set_default(loader, "server.shutdown_timeout", "1h");
    add_jobs_tag(loader);
    if (config->cluster.data_dir != NULL)
        fit_volume(loader);
}

void inherit_local_socket(struct loader *loader)
{
    const struct config *config = loader->config;
    if (config->auth.tokens_file != NULL || config_has_people(config))
        return;
    loader->config->jobs.has_socket = true;
    set_default(loader, "auth.local_administrator", "true");
}
