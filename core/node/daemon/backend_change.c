/* The marker of the data directory names the backend of the data. store_convert changes it in one step, after it has
 * compared the copies. So a start that follows a kill either converts again, or only renames the copies. */
#include "node/daemon/backend_change.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "lib/base/process/service_manager.h"
#include "lib/shell/command_uses.h"
#include "node/config/defaults.h"
#include "node/daemon/store_convert_command.h"

enum {
    MIB = 1 << 20,
    GROWTH_FROM_LMDB = 3,
    EXTEND_S = 600, /* systemd waits so long for the next progress; a sync of the copy reports none */
    LOG_EVERY_MS = 10 * 1000,
    LINE_SIZE = 256,
};

struct change {
    const struct config *config;
    char from[DATA_DIR_BACKEND_SIZE]; /* the backend of the data */
    struct store_sizes sizes;
    int64_t free_bytes; /* -1: unknown */

    /* Only at the start: */
    struct starting *starting;
    int64_t logged_ms;
};

/* --- checking --- */

/* Returns whether the configuration asks for another backend than the data has. */
static bool find_change(const struct config *config, struct change *ret)
{
    *ret = (struct change){.config = config};
    if (config_is_default(config, "storage.backend"))
        return false;

    struct error ignored; /* there is no data yet, or the start reports the marker */
    if (data_dir_read_backend(config->cluster.data_dir, ret->from, &ignored) != STATUS_OK)
        return false;
    if (strcmp(ret->from, config->storage.backend) == 0)
        return false;

    ret->sizes = store_convert_measure(config->cluster.data_dir, config->storage.backend);
    ret->free_bytes = disk_free_bytes(config->cluster.data_dir);
    if (ret->free_bytes >= 0)
        ret->free_bytes += (int64_t)ret->sizes.copies;
    return true;
}

/* Estimates the size of the copies; store_convert checks their real size. LMDB compresses its rows: a state with 5,400
 * jobs was 2.3 times as large in SQLite. */
static uint64_t estimate_copy_bytes(const struct change *change)
{
    const bool is_compressed = strcmp(change->from, "lmdb") == 0;
    return change->sizes.stores * (is_compressed ? GROWTH_FROM_LMDB : 1);
}

static int64_t needed_mib(const struct change *change)
{
    return ((int64_t)estimate_copy_bytes(change) + change->config->storage.min_free_bytes + MIB - 1) / MIB;
}

/* Finds the obstacles that are known before the first copy, and loads the backend of the data. */
static enum status prepare(const struct change *change, struct plugins *plugins,
                           const struct plugin_component **ret_from, struct error *err)
{
    if (data_dir_format(change->config->cluster.data_dir) != DATA_DIR_FORMAT)
        return error_set(err, STATUS_INVALID, "the data is of version 0.1.0, and needs one start with its own backend");

    if (change->free_bytes >= 0 && change->free_bytes / MIB < needed_mib(change))
        return error_set(
            err, STATUS_INVALID,
            "the copy and storage.min_free need about %lld MiB, but only %lld MiB are free; free more space",
            (long long)needed_mib(change), (long long)(change->free_bytes / MIB));

    if (plugins_add_backend(change->config, plugins, change->from, ret_from, err) != STATUS_OK)
        return error_wrap(err, "the conversion also needs the old backend");
    return STATUS_OK;
}

/* Adds the way out to an error that has left the data as it was. The code tells systemd not to try again. */
static enum status refuse(const struct change *change, struct error *err)
{
    const struct error cause = *err;
    return error_set(err, STATUS_INVALID,
                     "storage.backend: cannot convert %s from %s to %s: %s. The data is unchanged; to start with it, "
                     "set storage.backend: %s",
                     change->config->cluster.data_dir, change->from, change->config->storage.backend, cause.message,
                     change->from);
}

static void note_if_unreadable(const struct config *config, config_report note, void *arg)
{
    if (config_is_default(config, "storage.backend") || access(config->cluster.data_dir, R_OK | X_OK) == 0)
        return;
    if (errno != EACCES)
        return;

    char text[ERROR_MESSAGE_SIZE];
    (void)snprintf(text, sizeof text,
                   "storage.backend: cannot read %s, so a conversion was not checked; run this as the node's user",
                   config->cluster.data_dir);
    note(arg, text);
}

enum status backend_change_check(const struct config *config, config_report note, void *arg, struct error *err)
{
    struct change change;
    if (!find_change(config, &change)) {
        note_if_unreadable(config, note, arg);
        return STATUS_OK;
    }

    struct plugins plugins;
    const struct plugin_component *from = NULL;
    TRY(plugins_load(config, note, arg, &plugins, err));
    const enum status status = prepare(&change, &plugins, &from, err);
    plugins_unload(&plugins);
    if (status != STATUS_OK)
        return refuse(&change, err);

    char text[ERROR_MESSAGE_SIZE];
    (void)snprintf(text, sizeof text,
                   "storage.backend: the next start converts %s from %s to %s, and keeps the old copy; that needs "
                   "about %lld MiB of free space",
                   config->cluster.data_dir, change.from, config->storage.backend, (long long)needed_mib(&change));
    note(arg, text);
    return STATUS_OK;
}

/* --- converting --- */

/* Tells HTTP clients, systemd and the log. It must not send WATCHDOG=1: that would start the watchdog, which nothing
 * feeds before the loop runs. */
static void on_progress(void *arg, uint64_t bytes)
{
    struct change *change = arg;
    const char *to = change->config->storage.backend;
    const unsigned percent = starting_tell_conversion(change->starting, bytes, 2 * estimate_copy_bytes(change));

    char lines[LINE_SIZE];
    (void)snprintf(lines, sizeof lines, "STATUS=converts its data to %s: %u %%\nEXTEND_TIMEOUT_USEC=%d000000\n", to,
                   percent, EXTEND_S);
    (void)service_manager_tell(lines); /* there may be none */

    const int64_t now_ms = clock_read_wall_ms(&clock_system);
    if (bytes > 0 && now_ms - change->logged_ms < LOG_EVERY_MS)
        return;
    change->logged_ms = now_ms;
    LOG_INFO("converting the data to another backend", LOG_STRING("from", change->from), LOG_STRING("to", to),
             LOG_U64("percent", percent));
}

static enum status convert(struct change *change, struct plugins *plugins, struct store_converted *ret,
                           struct error *err)
{
    const struct plugin_component *from = NULL;
    TRY(prepare(change, plugins, &from, err));

    struct store_convert_config converting = store_convert_describe(change->config, from, plugins->backend);
    converting.min_free_bytes = change->config->storage.min_free_bytes;
    converting.progress = on_progress;
    converting.progress_arg = change;

    (void)service_manager_open(); /* without one, on_progress sends nothing */
    const enum status status = store_convert(&converting, ret, err);
    service_manager_close();
    return status;
}

enum status backend_change_run(const struct config *config, struct plugins *plugins, struct starting *starting,
                               struct error *err)
{
    struct change change;
    if (!find_change(config, &change))
        return STATUS_OK;
    change.starting = starting;

    struct store_converted done = {.rows = 0};
    const enum status status = convert(&change, plugins, &done, err);
    if (status == STATUS_CONFLICT) /* such as another node that uses the directory */
        return status;
    if (status != STATUS_OK) {
        struct change after;
        const bool is_unchanged = find_change(config, &after);
        return is_unchanged ? refuse(&change, err) : status; /* otherwise the next start completes it */
    }

    char hint[LINE_SIZE];
    (void)snprintf(hint, sizeof hint, "to go back, set storage.backend: %s and restart the node", change.from);
    LOG_INFO("converted the data to another backend", LOG_STRING("from", change.from),
             LOG_STRING("to", config->storage.backend), LOG_U64("rows", done.rows), LOG_STRING("hint", hint));
    return STATUS_OK;
}

/* --- the old copy --- */

struct old_copy {
    struct buffer command;
    uint64_t bytes;
    uint32_t count;
};

static void add_old_store(void *arg, const char *path)
{
    struct old_copy *old = arg;
    buffer_append_char(&old->command, ' ');
    command_append_quoted(&old->command, path);
    old->bytes += directory_bytes(path);
    old->count++;
}

void backend_change_log_old(const struct config *config)
{
    /* The default is a relative path, and the reader of the log may be in another directory. */
    auto_free char *data_dir = realpath(config->cluster.data_dir, NULL);
    if (data_dir == NULL)
        return;

    struct old_copy old = {.command = {.limit = (size_t)4 * DATA_DIR_PATH_SIZE}};
    buffer_append_string(&old.command, "if the node works, delete it: rm -r");
    store_convert_list_old(data_dir, add_old_store, &old);
    if (old.count > 0 && !old.command.failed)
        LOG_INFO("the data from before the change of the backend is kept", LOG_U64("bytes", old.bytes),
                 LOG_STRING("hint", old.command.data));
    buffer_deinit(&old.command);
}
