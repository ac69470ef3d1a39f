/* Forks and executes one program for CHRONOS_SPAWN. */
#ifndef CHRONOS_LIB_PLUGIN_SPAWN_CHILD_H
#define CHRONOS_LIB_PLUGIN_SPAWN_CHILD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct spawn_start {
    const char *path; /* of the program; relative to `directory` */
    char *const *arguments;
    char *const *environment;
    const char *directory;
    int fds[3];                                      /* for the descriptors 0, 1 and 2; all three are above 2 */
    int cgroup;                                      /* an open directory; -1: none */
    uint64_t memory_max, cpu_ms_max, open_files_max; /* 0: none */
    int nice;
};

enum spawn_stage { SPAWN_FORK, SPAWN_LIMITS, SPAWN_DIRECTORY, SPAWN_EXEC };

/* 0 when the program runs; otherwise an errno, with the step that failed. The program gets SIGKILL when the calling
 * thread ends. */
int spawn_child(const struct spawn_start *start, pid_t *ret_pid, enum spawn_stage *ret_stage);

#endif
