/* The processes of the machine, as /proc shows them. One reading serves all runs that stop at the same time. */
#ifndef EXECUTOR_SHELL_PROCESS_TABLE_H
#define EXECUTOR_SHELL_PROCESS_TABLE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct process {
    pid_t pid, parent, group, session;
    uint64_t start_ticks; /* tells it from a later process with the same pid */
    bool has_ended;       /* a zombie */
    char name[16], state;
    uint64_t cpu_ticks;
    bool may_adopt; /* an ancestor of the guardian; one of these gets the orphans of runs */

    /* For run_processes.c. */
    bool is_member, is_mark_known;
    uint64_t mark;
};

struct process_table {
    struct process *items; /* ordered by pid */
    size_t count, capacity;
};

/* Reads /proc at the first call, and after process_table_expire. Without a usable /proc the table is empty. */
const struct process_table *process_table_get(void);
void process_table_expire(void);
struct process *process_table_find(pid_t pid); /* NULL: the last reading lacks it */

bool process_read(pid_t pid, struct process *ret); /* without the table; false: there is no such process */
/* Asks the kernel again. False for a zombie, and if the pid now belongs to another process. */
bool process_is_alive(const struct process *process);

#endif
