/* Says where a run hangs: "sh (sleeping, 0.0 s CPU) > pg_dump (waiting for I/O, 2.5 s CPU)". Several children stand in
 * brackets. Arguments are left out, because they may have secrets. */
#ifndef EXECUTOR_SHELL_PROCESS_TREE_H
#define EXECUTOR_SHELL_PROCESS_TREE_H

#include "process_table.h"

/* A text that does not fit ends with "...". `size` is at least 4. */
void process_tree_describe(const struct process *processes, size_t count, char *out, size_t size);

#endif
