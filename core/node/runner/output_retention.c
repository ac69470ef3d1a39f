/* Lends the state to the local writer for each pass over the stored output. Only the loop can hold a state. */
#include "lib/base/time_order.h"
#include "lib/base/timer.h"
#include "node/runner/output_files.h"
#include "node/runner/runner_internal.h"
#include "node/runner/running_write.h"
#include "replication/cluster/cluster.h"

enum {
    LOOK_MS = 250,
    LOW_DISK_LOOK_MS = 2000,
    MARGIN_BYTES_MIN = 4 << 20,
    RELIEF_MARGINS = 3, /* hysteresis: the problem ends at this many margins above the floor */
};

struct output_space output_space_of(const struct runner_config *config)
{
    const int64_t floor_bytes = later(config->min_free_bytes, config->output_free_bytes);
    const int64_t margin_bytes = later(floor_bytes / 8, 2 * config->captured_output_bytes);
    return (struct output_space){floor_bytes, later(margin_bytes, MARGIN_BYTES_MIN)};
}

static int64_t free_bytes_of(const struct runner *runner)
{
    struct cluster_status cluster;
    cluster_status_get(runner->cluster, &cluster);
    return cluster.disk_free_bytes;
}

enum output_pressure runner_output_pressure(const struct runner *runner)
{
    const struct output_space space = output_space_of(&runner->config);
    const int64_t free_bytes = free_bytes_of(runner);
    if (free_bytes < 0 || free_bytes >= space.floor_bytes + RELIEF_MARGINS * space.margin_bytes)
        return OUTPUT_HAS_ROOM;
    return local_writer_has_given_way(runner->writer) ? OUTPUT_GIVES_WAY : OUTPUT_IS_TIGHT;
}

uint64_t runner_running_write(const struct runner *runner)
{
    return runner->writer != NULL ? local_writer_running_write(runner->writer) : 0;
}

void output_retention_end(struct runner *runner)
{
    if (runner->swept_state != NULL)
        cluster_state_unref(runner->cluster, runner->swept_state);
    runner->swept_state = NULL;
}

static void on_timer(uv_timer_t *timer);

static void lend(struct runner *runner)
{
    runner->swept_state = cluster_state_ref(runner->cluster);
    runner->swept_ms = runner_now_ms(runner);
    local_writer_sweep(runner->writer, runner->swept_state);
    timer_start(&runner->handles->sweep, on_timer, LOOK_MS, 0);
}

static void on_timer(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    if (runner->swept_state != NULL) {
        if (!local_writer_is_sweeping(runner->writer))
            output_retention_end(runner);
    } else {
        const bool is_due = runner->swept_ms == 0 || runner_now_ms(runner) - runner->swept_ms >= SWEEP_EVERY_MS;
        if (is_due || output_space_is_low(output_space_of(&runner->config), free_bytes_of(runner)))
            lend(runner);
    }
    timer_start(timer, on_timer, runner->swept_state != NULL ? LOOK_MS : LOW_DISK_LOOK_MS, 0);
}

void output_retention_make_room(struct runner *runner, size_t size)
{
    if (size < OUTPUT_FILE_BYTES_MIN || runner->stage != RUNNER_OPEN)
        return;
    if (!output_space_is_low(output_space_of(&runner->config), local_free_bytes(runner->local)))
        return;

    if (runner->swept_state != NULL && local_writer_is_sweeping(runner->writer))
        return;
    output_retention_end(runner);
    lend(runner);
}

void output_retention_begin(struct runner *runner)
{
    timer_start(&runner->handles->sweep, on_timer, LOOK_MS, 0);
}
