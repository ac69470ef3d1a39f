/* The thread of the shell executor. It owns every run, its pipes, and the guardian, which is the parent of the
 * processes. */
#ifndef EXECUTOR_SHELL_SUPERVISOR_H
#define EXECUTOR_SHELL_SUPERVISOR_H

#include <chronos/plugin.h>

#include "keeper_link.h"
#include "shell_job.h"

struct supervisor;

/* [setup] `guardian_path` NULL: the program beside the plugin. `syslog_path`: socket of the journal or syslog,
 * borrowed. */
int32_t supervisor_new(const struct chronos_host *host, const char *guardian_path, const char *syslog_path,
                       struct supervisor **ret, struct chronos_error *err);
/* [executor] The same for commands outside the sandbox. It connects to `socket_path`, borrowed, when a run needs it. */
int32_t supervisor_new_root(const struct chronos_host *host, const char *socket_path, const char *syslog_path,
                            struct supervisor **ret, struct chronos_error *err);
/* [setup] Ends the remaining runs, the thread and the guardian. */
void supervisor_free(struct supervisor *supervisor);

/* [setup] Returns the process that starts jobs, and their user. */
const struct keeper_link *supervisor_keeper(const struct supervisor *supervisor);

/* [executor] Takes ownership of the content of `job` and zeroes it. OK: one complete() follows. NOMEM: nothing
 * happened. */
int32_t supervisor_start(struct supervisor *supervisor, uint64_t token, struct shell_job *job,
                         struct chronos_error *err);
/* [executor] */
void supervisor_cancel(struct supervisor *supervisor, uint64_t token, int32_t reason, uint64_t grace_ms);

#endif
