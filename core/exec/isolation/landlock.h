/* The system calls of Landlock, for rules that limit only which files a process can read. */
#ifndef CHRONOS_EXEC_ISOLATION_LANDLOCK_H
#define CHRONOS_EXEC_ISOLATION_LANDLOCK_H

#include <stdbool.h>

/* False before Linux 5.19, if the kernel has Landlock turned off, or if a system call filter refuses it. */
bool landlock_is_available(void);

/* Returns a descriptor for rules that allow reading no file yet, or -1 with errno. */
int landlock_ruleset_new(void);
/* Allows reading a file, or all files below a directory. It follows no link at the end of `name`. False: see errno. */
bool landlock_allow_reading(int ruleset, int directory, const char *name);
/* Applies the rules to this thread and to all that it starts. Programs then gain no privileges. False: see errno. */
bool landlock_enforce(int ruleset);

#endif
