/* Adds marks to the command of a crontab line, which show afterwards what its guards have decided. A mark is an empty
 * file that the shell or flock creates. Commands, variables, descriptors, output and the exit code stay the same.
 *
 * A guard is a test, `command -v`, or a flock that can give up. It counts only before the line's first real command:
 * in `dump && test -s file && upload`, the test checks a result. Text that a shell might read differently gets no
 * marks. Pure. */
#ifndef CHRONOS_LIB_SHELL_GUARD_SCRIPT_H
#define CHRONOS_LIB_SHELL_GUARD_SCRIPT_H

#include "lib/base/buffer.h"

#define MARK_DECLINED "declined" /* a test has decided that no command follows */
#define MARK_LOCKING "locking"   /* the shell was about to start flock */
#define MARK_LOCKED "locked"     /* flock has got the lock */
#define MARK_GREP "grep"         /* the shell was about to start the last command, which is grep */

enum guard_shell { GUARD_SHELL_OTHER, GUARD_SHELL_POSIX, GUARD_SHELL_BASH };

struct guard_plan {
    bool has_marks;
    bool always_greps; /* the line is one pipeline that ends with grep, which needs no mark */
    int conflict_code; /* the exit code of flock if the lock is taken */
};

/* Appends the script with its marks; check out->failed. `directory` must need no quotes. */
struct guard_plan guard_script_write(const char *script, enum guard_shell shell, const char *directory,
                                     struct buffer *out);

/* A job may have another user and another /tmp than the process that judges it, or no writable directory at all. So
 * its script gets no marks, and writes this line to stderr if a guard or a last grep has caused exit code 1. */
#define GUARD_NOTICE "chronos: a guard found nothing to do"

/* Appends the script with its notices; check out->failed. False: it has no such guard. `shell` is a path or a name. */
bool guard_script_write_notices(const char *script, const char *shell, struct buffer *out);
bool guard_script_has_notices(const char *script, const char *shell);

#endif
