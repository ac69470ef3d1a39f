#include <inttypes.h>
#include <stdio.h>

#include "lib/base/clock.h"
#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "replication/applier/state_mark.h"
#include "replication/cluster/cluster_internal.h"
#include "replication/cluster/store_convert.h"
#include "replication/cluster/store_repair.h"
#include "replication/cluster/upgrade.h"
#include "replication/snapshot/rebuild.h"
#include "replication/snapshot/restore.h"

static struct state_store_config state_store_of(const struct cluster_config *config)
{
    return (struct state_store_config){
        .backend = config->backend, .backend_options = config->backend_options, .clock = config->clock};
}

static enum status open_log(const struct cluster_config *config, struct cluster_stores *stores, struct error *err)
{
    struct log_config log = {.clock = config->clock,
                             .directory = stores->dirs.log_path,
                             .is_settled = !state_mark_is_there(stores->dirs.data.path),
                             .state_directory = stores->dirs.data.path,
                             .own_directory = config->log_dir,
                             .log_bytes_max = config->log_bytes_max,
                             .min_free_bytes = config->min_free_bytes};
    return log_open(&log, &stores->log, err);
}

static enum status restore(const struct cluster_config *config, struct cluster_stores *stores, struct error *err)
{
    struct restore_config restore = {.file = config->restore_file,
                                     .catch_up = config->restore_catch_up,
                                     .node_id = config->node_id,
                                     .address = config->raft_advertise,
                                     .store = state_store_of(config),
                                     .reason = CLUSTER_ASIDE_RESTORE,
                                     .told = config->rebuilding,
                                     .told_arg = config->rebuilding_arg};
    return restore_run(&restore, &stores->dirs, err);
}

/* Only a state that was closed cleanly: another one may not be readable. */
static void shrink_state(const struct cluster_config *config, const struct log *log)
{
    const struct store_convert_config stores = {.data_dir = config->data_dir,
                                                .from = config->backend,
                                                .from_options = config->backend_options,
                                                .clock = config->clock};
    char name[32];
    (void)snprintf(name, sizeof name, "state-%" PRIu64, log_hard(log)->live); /* always fits */
    if (store_shrink_begin(config->data_dir, name, config->min_free_bytes) && !state_mark_is_there(config->data_dir))
        store_shrink(&stores, name);
}

static void spend_reserves(const struct cluster_config *config)
{
    if (config->log_dir != NULL)
        reserve_spend(config->log_dir, config->min_free_bytes);
    reserve_spend(config->data_dir, config->min_free_bytes);
}

enum status cluster_move_aside(const struct cluster_config *config, const char *reason, struct error *err)
{
    struct node_dirs dirs;
    enum status status = node_dirs_open(config->data_dir, config->log_dir, config->backend->id, &dirs, err);
    if (status != STATUS_OK)
        return status;
    status = restore_move_aside(&dirs, reason, clock_read_wall_ms(config->clock), err);
    node_dirs_close(&dirs);
    return status;
}

enum status cluster_stores_open(const struct cluster_config *config, struct cluster_stores *ret, struct error *err)
{
    struct cluster_stores stores = {.log = NULL};
    enum status status = node_dirs_open(config->data_dir, config->log_dir, config->backend->id, &stores.dirs, err);
    const struct rebuild_config rebuild = {.data_dir = &stores.dirs.data,
                                           .node_id = config->node_id,
                                           .store = state_store_of(config),
                                           .told = config->rebuilding,
                                           .told_arg = config->rebuilding_arg};
    if (status == STATUS_OK)
        spend_reserves(config);
    if (status == STATUS_OK)
        status = store_repair_check(stores.dirs.data.path, err);
    if (status == STATUS_OK)
        status = store_convert_end(stores.dirs.data.path, config->backend->id, err);
    if (status == STATUS_OK)
        status = upgrade_data(&rebuild, &stores.dirs, err);
    if (status == STATUS_OK && config->restore_file != NULL)
        status = restore(config, &stores, err);
    if (status == STATUS_OK)
        status = open_log(config, &stores, err);
    if (status == STATUS_OK)
        status = restore_check(&stores.dirs, stores.log, err);
    if (status == STATUS_OK)
        shrink_state(config, stores.log);
    if (status == STATUS_OK)
        status = rebuild_open(&rebuild, stores.log, &stores.applier, err);
    if (status == STATUS_OK)
        state_store_clean(stores.dirs.data.path, applier_live(stores.applier));
    if (status == STATUS_OK)
        status = restore_ended(&stores.dirs,
                               err); /* the data can be opened: ends a restore that was interrupted at its end */
    if (status != STATUS_OK) {
        cluster_stores_close(&stores);
        return status;
    }
    *ret = stores;
    return STATUS_OK;
}

void cluster_stores_close(struct cluster_stores *stores)
{
    const bool is_whole = stores->applier != NULL && applier_is_synced(stores->applier);
    applier_close(stores->applier);
    if (is_whole)
        state_mark_clear(stores->dirs.data.path);
    log_close(stores->log);
    stores->applier = NULL;
    stores->log = NULL;
    node_dirs_close(&stores->dirs);
}
