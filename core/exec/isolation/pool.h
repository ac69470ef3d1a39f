/* The functions of an isolated executor. Each passes the call to one of the executor's processes (remote.h).
 *
 * Usually there is one process, which all runs share. A run gets a process of its own if the host suspects its job of a
 * crash. When the shared process is retired, the next call starts a fresh one. Each further process has at least one
 * run, so the node's limit of runs also limits the processes.
 *
 * A shared process whose confinement hides a new file keeps the runs until a successor works. A process that could read
 * a private path gets no further run, even if that leaves the executor without a process. */
#ifndef CHRONOS_EXEC_ISOLATION_POOL_H
#define CHRONOS_EXEC_ISOLATION_POOL_H

#include "lib/plugin/registry.h"

/* For component->create and destroy. Creation succeeds even if the plugin's create() fails or takes long: the sink's
 * `resumed` and `ended` tell whether the instance works. */
int32_t pool_create(const struct chronos_host *host, void **self, struct chronos_error *err);
void pool_destroy(void *self);
const void *pool_get_extension(void *self, const char *id); /* also PLUGIN_PROCESSES */

/* For component->ops. start() returns SHUTDOWN if the plugin did not get the run. */
int32_t pool_start(void *self, const struct chronos_run *run, struct chronos_error *err);
void pool_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms);
void pool_drain(void *self, uint64_t grace_ms);
int32_t pool_validate(void *self, const struct chronos_run *run, struct chronos_error *err);

#endif
