/* A child process for work that may block, so that no slow disk or user database holds up the keeper. */
#ifndef CHRONOS_AGENT_CHILD_H
#define CHRONOS_AGENT_CHILD_H

#include <sys/types.h>

enum { CHILD_ANSWER_FD = 3 };

/* As fork(). The child ends with the keeper, has none of its descriptors, and writes to CHILD_ANSWER_FD. The keeper
 * reads that from *ret_pipe, which does not block, and its loop reaps the child. */
pid_t child_start(int *ret_pipe);

#endif
