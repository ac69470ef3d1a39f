/* One process of an isolated executor. Each function passes a call to that process, and waits for its return.
 *
 * A thread starts the process and reads its messages. A call that does not return within 5 s ends the process.
 * - A shared process takes all runs. If it ends, the thread starts it again: after 1 s, then after twice the time, up
 * to 5 min. The sink's `resumed` and `ended` tell whether it works.
 * - A retired process gets no new runs. It ends when only abandoned runs are left, and does not start again.
 *
 * Any thread may call these functions. pool.h decides which process gets a call. */
#ifndef CHRONOS_EXEC_ISOLATION_REMOTE_H
#define CHRONOS_EXEC_ISOLATION_REMOTE_H

#include "exec/isolation/confinement.h"
#include "exec/isolation/wire.h"
#include "lib/plugin/processes.h"

enum { REMOTE_CALL_MS = 5000, REMOTE_RESTART_MIN_MS = 1000, REMOTE_RESTART_MAX_MS = 300000 };

struct remote;

/* Starts the thread; returns 0 or an errno. `is_for_one_run`: the process is retired after its first start().
 * `extensions` collects the flags with which its create() returns (WIRE_HAS_REVIEW and others). */
must_use int remote_new(const struct chronos_host *host, bool is_for_one_run, _Atomic uint32_t *extensions,
                        struct remote **ret);
/* Calls destroy(), with the deadline of any call. A process that is still in create() is killed. */
void remote_stop(struct remote *remote);
/* Waits for the thread. Call it after remote_stop, or when the remote has ended; no other thread may use it. */
void remote_free(struct remote *remote);

/* Waits until the first create() has returned or failed, for at most this time. */
void remote_wait_for_create(struct remote *remote, int64_t ms);
bool remote_works(struct remote *remote);
bool remote_is_retired(struct remote *remote);
bool remote_has_ended(struct remote *remote); /* for good */
bool remote_has_run(struct remote *remote, uint64_t run_token);

enum rules_state remote_compare_rules(struct remote *remote, const struct chronos_run *run); /* confinement_compare */
/* Retires the process. False: it does not work, and stays as it is. Does not block. */
bool remote_retire(struct remote *remote);
/* Makes a shared process of one that was started for one run, and has none. False: it does not work. Does not block. */
bool remote_promote(struct remote *remote);
/* Calls remote_stop if the process is retired and has no runs. Otherwise its last run ends it. */
void remote_stop_if_idle(struct remote *remote);
enum abandon_result remote_abandon(struct remote *remote, uint64_t run_token, bool at_once); /* see plugin_processes */

/* attach(), or start() if `handle` is NULL. Returns SHUTDOWN if the plugin did not get the run. */
int32_t remote_attach(struct remote *remote, const struct chronos_run *run, uint32_t version,
                      const struct chronos_bytes *handle, struct chronos_error *err);
void remote_tell(struct remote *remote, enum wire_kind kind, uint64_t run_token); /* committed() or detach() */
void remote_release(struct remote *remote, uint32_t version, const struct chronos_bytes *handle);
void remote_cancel(struct remote *remote, uint64_t run_token, int32_t reason, uint64_t grace_ms);
void remote_drain(struct remote *remote, uint64_t grace_ms);
/* validate() or review(). */
int32_t remote_check_job(struct remote *remote, enum wire_kind kind, const struct chronos_run *run,
                         struct chronos_error *err);

#endif
