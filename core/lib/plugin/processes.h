/* What the host can ask of an isolated executor about its processes (exec/isolation/pool.h). The component's
 * get_extension returns this table. No plugin sees it, so it is no part of the ABI. */
#ifndef CHRONOS_LIB_PLUGIN_PROCESSES_H
#define CHRONOS_LIB_PLUGIN_PROCESSES_H

#include <stdbool.h>

#include <chronos/executor.h>

#define PLUGIN_PROCESSES "chronos.internal.processes"

enum abandon_result {
    ABANDON_UNKNOWN, /* no process has the run: it has just ended, or has not started yet */
    ABANDON_KILLS,   /* its process is being killed */
    ABANDON_WAITS,   /* its process is killed when the other runs in it have ended */
};

struct plugin_processes {
    /* As start(), in a process that gets no other run. [executor] */
    int32_t (*start_alone)(void *self, const struct chronos_run *run, struct chronos_error *err);
    /* Gives up a run that the plugin does not end. Its process gets no new runs. The sink learns of the run's end as
     * usual. `at_once`: the other runs of that process end with it. Does not block. [any] */
    enum abandon_result (*abandon)(void *self, uint64_t run_token, bool at_once);
};

#endif
