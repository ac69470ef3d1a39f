/* Lets the daemon notice that a write of output or reports hangs. Any thread, until runner_free. */
#ifndef CHRONOS_NODE_RUNNER_RUNNING_WRITE_H
#define CHRONOS_NODE_RUNNER_RUNNING_WRITE_H

#include <stdint.h>

struct runner;

/* See local_writer_running_write. */
uint64_t runner_running_write(const struct runner *runner);

#endif
