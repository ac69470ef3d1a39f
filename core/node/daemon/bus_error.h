/* Handles SIGBUS: the kernel sends it when a memory-mapped storage file is truncated or its disk fails. */
#ifndef CHRONOS_NODE_DAEMON_BUS_ERROR_H
#define CHRONOS_NODE_DAEMON_BUS_ERROR_H

/* After this call such an error is logged and ends the process with EXIT_DISK. The file may belong to the state in
 * `data_dir`, so the next start rebuilds that state. `data_dir` is borrowed until the process ends; NULL: nothing is
 * rebuilt. */
void bus_errors_catch(const char *data_dir);

#endif
