/* `chronos store convert`: moves the stores of a stopped node, `state-<n>` and `local`, to another storage backend. The
 * log has files of its own and stays as it is, and with it the identity of the node.
 *
 * The copies are made beside the stores, as `local.sqlite`. When all rows are equal, the marker of the data directory
 * gets the new backend, and then the old stores become `local.old`. If that is interrupted, the next start completes
 * it. */
#ifndef CHRONOS_REPLICATION_CLUSTER_STORE_CONVERT_H
#define CHRONOS_REPLICATION_CLUSTER_STORE_CONVERT_H

#include "lib/base/clock.h"
#include "lib/base/data_dir.h"
#include "lib/plugin/store.h"

enum { STORE_TABLES_MAX = 64 };
typedef enum status (*store_open_tables)(struct store *store, uint32_t ret[STORE_TABLES_MAX], uint32_t *ret_count,
                                         struct error *err);

struct store_convert_config {
    const char *data_dir;
    const char *log_dir; /* NULL: data_dir */
    const struct plugin_component *from, *to;
    const cJSON *from_options, *to_options; /* NULL: {} */
    const struct clock *clock;
    store_open_tables local_tables; /* opens, or creates, the tables of `local` */
    /* Whether the copy gets a row; `table` counts from 0. NULL: it gets all. */
    bool (*keeps)(void *arg, uint32_t table, struct bytes key);
    void *keeps_arg;
    int64_t min_free_bytes; /* store_convert fails if the copies leave less */
    /* Called before the first copy, and then for each MiB of rows. `bytes` counts each row twice, because it is copied
     * and compared. May be NULL. */
    void (*progress)(void *arg, uint64_t bytes);
    void *progress_arg;
};

struct store_converted {
    uint64_t rows, bytes;
    uint64_t progress_bytes; /* see `progress` */
};

/* CONFLICT: a process uses the data. A failure before the marker changes removes the copies, and the node can start
 * with the old backend. A state that must be rebuilt is not copied: the next start rebuilds it in the new backend.
 * Blocks. */
must_use enum status store_convert(const struct store_convert_config *config, struct store_converted *ret,
                                   struct error *err);
/* Completes an interrupted conversion whose marker already names `backend`. Without such a conversion it does nothing.
 */
must_use enum status store_convert_end(const char *data_dir, const char *backend, struct error *err);

/* Sizes of files in a data directory. */
struct store_sizes {
    uint64_t stores; /* those that a conversion copies */
    uint64_t copies; /* of an interrupted conversion to the backend; the next conversion deletes them first */
};
struct store_sizes store_convert_measure(const char *data_dir, const char *to);

/* Calls `found` with the path of each store that the last conversion has kept. */
void store_convert_list_old(const char *data_dir, void (*found)(void *arg, const char *path), void *arg);

/* --- at a start: `name` is a closed store, "local" or "state-<n>". Both block --- */

/* Removes what an interrupted store_shrink has left. True: the disk is low, and the store is large enough to matter. */
bool store_shrink_begin(const char *data_dir, const char *name, int64_t min_free_bytes);
/* Replaces the store by a compact copy in the backend `from`, and logs the result. Without free space for the copy, the
 * store stays as it is. */
void store_shrink(const struct store_convert_config *config, const char *name);

#endif
