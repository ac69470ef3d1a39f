/* Records umask, soft limit of open files and signal handling at the start of the process, before it changes them.
 * Commands of jobs start with the recorded values. */
#ifndef CHRONOS_LIB_BASE_PROCESS_START_H
#define CHRONOS_LIB_BASE_PROCESS_START_H

#include <stdint.h>

struct process_start {
    uint32_t umask;
    uint64_t open_files;      /* RLIMIT_NOFILE, soft */
    uint64_t ignored_signals; /* bit n - 1 is signal n */
    uint64_t blocked_signals;
};

/* Call it first in main, before threads start. */
void process_start_record(void);
/* Uses the values of another process. */
void process_start_set(const struct process_start *given);
/* The recorded values; any thread. */
const struct process_start *process_start_get(void);
/* Restores the recorded values before this process replaces itself by another program (execve). */
void process_start_restore(void);
/* Restores them, and replaces this process by its own program. Returns only after a failure: see errno. */
void process_start_again(char **argv);

#endif
