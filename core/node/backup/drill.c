#include "node/backup/drill.h"

#include <stdio.h>

#include "lib/base/clock.h"
#include "lib/base/data_dir.h"
#include "lib/base/fatal.h"
#include "lib/base/file.h"

enum {
    STORE_FACTOR = 3,
    FILES_BYTES = 4 << 20
}; /* a store with its indexes and a snapshot; empty stores and the log */

static enum status check_space(const struct backup_config *config, const struct snapshot_summary *summary,
                               struct error *err)
{
    char size[DURATION_TEXT_SIZE];
    const int64_t needed = (int64_t)summary->row_bytes * STORE_FACTOR + FILES_BYTES;
    const int64_t free_bytes = disk_free_bytes(config->data_dir);
    if (free_bytes < 0 || free_bytes - needed >= config->min_free_bytes)
        return STATUS_OK;
    size_round(needed, size);
    return error_set(err, STATUS_NO_SPACE,
                     "the backup is written, but not checked: its drill needs %s in %s, beside storage.min_free; free "
                     "some space, or set backup.drill: false",
                     size, config->data_dir);
}

static enum status run_in(const struct backup_config *config, const struct backup_command *how, const char *folder,
                          struct error *err)
{
    char variable[DATA_DIR_PATH_SIZE + sizeof "TMPDIR="];
    const char *words[] = {"/proc/self/exe", "--drill", how->file, "--check", "--config", config->config_file, NULL};
    const char *variables[] = {variable, NULL};
    struct backup_command command = *how;
    int code;
    if (config->config_file == NULL)
        words[4] = NULL;
    (void)snprintf(variable, sizeof variable, "TMPDIR=%s", folder); /* fits */
    command.what = "the drill";
    command.words = words;
    command.variables = variables;
    enum status status = backup_command_run(&command, &code, err);
    if (status != STATUS_IO)
        return status;
    if (code == EXIT_DATA)
        err->code = STATUS_CORRUPT;
    return error_wrap(err, "the backup is written, but cannot be restored (see the output)");
}

enum status backup_drill(const struct backup_config *config, const struct backup_command *how,
                         const struct snapshot_summary *summary, struct error *err)
{
    char folder[DATA_DIR_PATH_SIZE];
    struct error not_removed;
    enum status status = path_join(folder, sizeof folder, config->data_dir, "drill", err);
    if (status == STATUS_OK)
        status = directory_remove_tree(folder, err); /* leftovers of a crash */
    if (status == STATUS_OK)
        status = check_space(config, summary, err);
    if (status == STATUS_OK)
        status = directory_make(folder, 0700, err);
    if (status != STATUS_OK)
        return status;
    status = run_in(config, how, folder, err);
    enum status removed = directory_remove_tree(folder, status == STATUS_OK ? err : &not_removed);
    return status == STATUS_OK ? removed : status;
}
