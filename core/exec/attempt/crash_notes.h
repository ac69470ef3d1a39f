/* The file <data_dir>/plugin-calls: which runs the executors have that run in the daemon. A plugin that crashes there
 * ends the process; the next one reads the file and reports the affected runs to the cluster (strikes.h). The notes
 * stay in memory until the crash, so that no run or alert waits for the disk. The file is never synced, because a power
 * cut is not a plugin's fault. docs/internals/formats.md has the layout. */
#ifndef CHRONOS_EXEC_ATTEMPT_CRASH_NOTES_H
#define CHRONOS_EXEC_ATTEMPT_CRASH_NOTES_H

#include "lib/plugin/registry.h"
#include "state/rows/record.h"

/* What ended an earlier process of this node. */
struct earlier_crash {
    struct id id;
    char executor[STRIKE_EXECUTOR_SIZE], version[STRIKE_VERSION_SIZE], function[STRIKE_FUNCTION_SIZE];
    uint32_t count;
    struct id *executions; /* of the run that was called, or of all runs of the executor */
};

/* Call it before executors run, while the data directory is locked. Without a file (a full disk, say) the log says so,
 * and the other functions do nothing. */
void crash_notes_open(const char *data_dir);
/* The crash that is not reported to the cluster yet. False: there is none. Free `executions`. */
bool crash_notes_take(struct earlier_crash *ret);
void crash_notes_forget(void); /* it is reported to the cluster */

/* [any] The executor has the run from its start to its completion. `token` as in attempts.h. */
void crash_notes_begin(const struct plugin_component *component, uint64_t token, const struct id *execution);
void crash_notes_end(uint64_t token);
bool crash_notes_find(uint64_t token, struct id *ret_execution);

/* For signal handlers: the plugin ends this process. `execution` NULL or zero with the function "" (a thread of the
 * plugin): all its runs; with another function: none of them. */
void crash_notes_write(const struct plugin_component *component, const char *function, const struct id *execution,
                       int signal);

#endif
