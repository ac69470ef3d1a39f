/* The store that holds a state, in its own directory. */
#ifndef CHRONOS_REPLICATION_APPLIER_STATE_STORE_H
#define CHRONOS_REPLICATION_APPLIER_STATE_STORE_H

#include "lib/plugin/store.h"

struct state_store_config {
    const struct plugin_component *backend;
    const cJSON *backend_options;
    const struct clock *clock;
    bool is_settled; /* the last process has synced and closed the store: reads need not wait for the disk */
    bool is_plain;   /* a state of version 0.1.0: its rows have no checksums */
};

/* Opens the store in the directory, or creates an empty one. Only after store_sync does it survive a power failure:
 * otherwise the caller must delete it and rebuild the state (is_cache in lib/plugin/store.h). Blocks. */
must_use enum status state_store_open(const struct state_store_config *config, const char *directory,
                                      struct store **ret, struct error *err);

/* data_dir/state-<number> */
must_use enum status state_store_path(const char *data_dir, uint64_t number, char *ret, size_t size, struct error *err);
uint64_t state_store_newest(const char *data_dir); /* the highest number of a state directory; 0: none. Blocks */
/* The path of state-<live>, or if that is missing, of the newest state. NOT_FOUND: there is none. Blocks. */
must_use enum status state_store_find(const char *data_dir, uint64_t live, char *ret, size_t size, struct error *err);
/* Deletes the state directories with another number than `live`. Renamed ones stay. Blocks. */
void state_store_clean(const char *data_dir, uint64_t live);

#endif
