/* The system calls of Landlock, for rules that limit only which files a process can read and change. */
#ifndef CHRONOS_EXEC_ISOLATION_LANDLOCK_H
#define CHRONOS_EXEC_ISOLATION_LANDLOCK_H

#include <stdbool.h>

/* False before Linux 5.19, if the kernel has Landlock turned off, or if a system call filter refuses it. */
bool landlock_is_available(void);

/* Returns a descriptor for rules that allow no file yet, or -1 with errno. */
int landlock_ruleset_new(void);

enum landlock_rights {
    LANDLOCK_CHANGE, /* create, write, truncate, rename and delete; before Linux 6.2, truncate() needs no right */
    LANDLOCK_READ_AND_CHANGE,
};
/* Gives rights for a file, or for all files below a directory. Follows no link at the end of `name`. False: see errno.
 */
bool landlock_allow(int ruleset, int directory, const char *name, enum landlock_rights rights);

/* Lets a process open this open file again for reading, even if the file has no name any more. False: see errno. */
bool landlock_allow_reading(int ruleset, int fd);

/* Applies the rules to this thread and to all that it starts. Programs then gain no privileges. False: see errno. */
bool landlock_enforce(int ruleset);

#endif
