/* Lends the state to the local writer for each pass over old output. Only the loop can hold a state. */
#include "lib/base/timer.h"
#include "node/runner/runner_internal.h"
#include "replication/cluster/cluster.h"

enum { LOOK_MS = 250 };

void output_retention_end(struct runner *runner)
{
    if (runner->swept_state != NULL)
        cluster_state_unref(runner->cluster, runner->swept_state);
    runner->swept_state = NULL;
}

static void on_timer(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    if (runner->swept_state == NULL) {
        runner->swept_state = cluster_state_ref(runner->cluster);
        local_writer_sweep(runner->writer, runner->swept_state);
    } else if (!local_writer_is_sweeping(runner->writer)) {
        output_retention_end(runner);
    }
    timer_start(timer, on_timer, runner->swept_state != NULL ? LOOK_MS : SWEEP_EVERY_MS, 0);
}

void output_retention_begin(struct runner *runner)
{
    if (!runner->config.keeps_newest_output || runner->config.output_retention_ms == 0)
        return;
    timer_start(&runner->handles->sweep, on_timer, LOOK_MS, 0);
}
