/* Old output is left out of the copy. Deleting it first would need free space: SQLite writes each page that it frees.
 */
#include "node/daemon/store_shrink.h"

#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/time_order.h"
#include "node/runner/local_store.h"
#include "replication/cluster/store_convert.h"
#include "state/retention/history.h"

enum { OUTPUT_TABLE = 0 /* of local_open_tables */ };

struct retention {
    int64_t before_ms;
    struct state_view *view; /* NULL: no old output stays */
};

static bool keeps_row(void *arg, uint32_t table, struct bytes key)
{
    const struct retention *retention = arg;
    struct error ignored; /* the next write of the state reports it */
    struct id execution;
    bool is_kept = false;
    if (table != OUTPUT_TABLE || key.size < sizeof execution.bytes)
        return true;
    memcpy(execution.bytes, key.data, sizeof execution.bytes);
    if ((int64_t)(load_be64(execution.bytes) >> 16) >= retention->before_ms) /* ids begin with 48 bits of time */
        return true;
    return retention->view != NULL &&
           (history_keeps_output(retention->view, &execution, &is_kept, &ignored) != STATUS_OK || is_kept);
}

void store_shrink_output(const struct config *config, const struct plugin_component *backend, const struct clock *clock,
                         const struct state *state)
{
    struct state_view view;
    struct error ignored; /* the start reads the state again */
    struct retention retention = {.before_ms = clock_read_wall_ms(clock) - config->output.retention_ms,
                                  .view = config->storage.executions_kept > 0 ? &view : NULL};
    const struct store_convert_config stores = {.data_dir = config->cluster.data_dir,
                                                .from = backend,
                                                .from_options = config->storage.options,
                                                .clock = clock,
                                                .local_tables = local_open_tables,
                                                .keeps = keeps_row,
                                                .keeps_arg = &retention};
    if (!store_shrink_begin(stores.data_dir, "local",
                            later(config->storage.min_free_bytes, config->jobs.output_free_bytes)) ||
        state_view_begin(state, &view, &ignored) != STATUS_OK)
        return;
    store_shrink(&stores, "local");
    state_view_end(&view);
}
