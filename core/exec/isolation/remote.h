/* The functions of an isolated executor: each passes the call to the plugin's process and waits for its return.
 *
 * A thread for each instance starts the process, reads its messages, and starts it again when it has ended: after 1 s,
 * then after twice the time, up to 5 min. A call that does not return within 5 s ends the process. */
#ifndef CHRONOS_EXEC_ISOLATION_REMOTE_H
#define CHRONOS_EXEC_ISOLATION_REMOTE_H

#include "lib/plugin/registry.h"

enum { REMOTE_CALL_MS = 5000, REMOTE_RESTART_MIN_MS = 1000, REMOTE_RESTART_MAX_MS = 300000 };

/* For component->create and destroy. Creation succeeds also if the plugin's create() fails or takes long: the sink's
 * `resumed` and `ended` tell whether the instance works. */
int32_t remote_create(const struct chronos_host *host, void **self, struct chronos_error *err);
void remote_destroy(void *self);
const void *remote_get_extension(void *self, const char *id);

/* For component->ops. start() returns SHUTDOWN if the plugin did not get the run. */
int32_t remote_start(void *self, const struct chronos_run *run, struct chronos_error *err);
void remote_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms);
void remote_drain(void *self, uint64_t grace_ms);
int32_t remote_validate(void *self, const struct chronos_run *run, struct chronos_error *err);

#endif
