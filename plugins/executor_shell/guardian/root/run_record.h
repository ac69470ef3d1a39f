/* Records the first process of each open run that has a session, for --end-runs. If both the guardian and the holder
 * are killed, only this record leads to the processes that logind has moved out of the run's cgroup.
 *
 * A record is a symbolic link in the guardian's directory, because a link appears at once with its text. */
#ifndef EXECUTOR_SHELL_RUN_RECORD_H
#define EXECUTOR_SHELL_RUN_RECORD_H

#include <stdint.h>
#include <sys/types.h>

/* Records the calling process. `mark` is that of run_processes.h. After a failure, the run has only its cgroup. */
void run_record_write(const char *directory, uint64_t mark);
void run_record_remove(const char *directory, pid_t first);
/* Kills the processes of all recorded runs, and waits for their end. */
void run_records_kill(const char *directory);

#endif
