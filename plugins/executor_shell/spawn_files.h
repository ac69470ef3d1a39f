/* Creates the descriptors for one spawn: the spec, the output pipes, the standard input, the file for outputs. */
#ifndef EXECUTOR_SHELL_SPAWN_FILES_H
#define EXECUTOR_SHELL_SPAWN_FILES_H

#include "run_table.h"

/* In the order of the protocol. */
struct spawn_files {
    int fds[GUARDIAN_SPAWN_FDS_MAX];
    size_t count;
};

/* Stores the read ends in run->pipes (non-blocking). 0, or an errno. Descriptors stay open after a failure too:
 * spawn_files_close closes those in `files`, the caller closes the pipes and run->outputs_fd. */
int spawn_files_open(struct spawn_files *files, struct run *run);
void spawn_files_close(struct spawn_files *files);

#endif
