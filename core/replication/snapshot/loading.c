#include "replication/snapshot/loading.h"

#include <sys/stat.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "lib/base/progress.h"

enum { TELL_MS = 5000 };

struct loading {
    const struct loading_config *config;
    struct progress progress;
    uint64_t total, told_ms;
};

static bool on_loaded(void *arg, uint64_t bytes)
{
    struct loading *loading = arg;
    const struct loading_config *config = loading->config;
    if (config->told != NULL)
        config->told(config->told_arg, bytes, loading->total);
    progress_show(&loading->progress, bytes);
    if ((uint64_t)clock_read_monotonic_ms(loading->config->clock) - loading->told_ms < TELL_MS)
        return true;
    loading->told_ms = (uint64_t)clock_read_monotonic_ms(loading->config->clock);
    progress_clear(&loading->progress);
    LOG_INFO("loading a snapshot into the state", LOG_U64("bytes", bytes), LOG_U64("of", loading->total));
    return true;
}

enum status loading_run(const struct loading_config *config, const char *file, struct store *store,
                        struct snapshot_info *ret_info, struct snapshot_summary *ret, struct error *err)
{
    struct stat about = {.st_size = 0};
    struct loading loading = {.config = config};
    const struct snapshot_watch watch = {on_loaded, &loading};
    (void)stat(file, &about); /* the reader reports a missing file */
    loading.total = (uint64_t)about.st_size;
    loading.told_ms = (uint64_t)clock_read_monotonic_ms(loading.config->clock);
    progress_init(&loading.progress, config->what, loading.total, PROGRESS_BYTES);
    enum status status = snapshot_load(file, store, &watch, ret_info, ret, err);
    progress_clear(&loading.progress);
    return status;
}
