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

enum guard_shell { GUARD_SHELL_OTHER, GUARD_SHELL_POSIX, GUARD_SHELL_STRICT, GUARD_SHELL_BASH };

struct guard_plan {
    bool has_marks;
    bool always_greps;    /* the line is one pipeline that ends with grep, which needs no mark */
    int conflict_code;    /* the exit code of flock if the lock is taken */
    const char *filtered; /* only notices: see guard_script_find_filtered */
};

/* Appends the script with its marks; check out->failed. `directory` must need no quotes. */
struct guard_plan guard_script_write(const char *script, enum guard_shell shell, const char *directory,
                                     struct buffer *out);

/* A job may have another user and another /tmp than the process that judges it, or no writable directory at all. So
 * its script gets no marks, and writes this line to stderr if a guard or a last grep has caused exit code 1. */
#define GUARD_NOTICE "chronos: a guard found nothing to do"
#define GUARD_NOTICE_OF_FILTER GUARD_NOTICE " in the last grep" /* The commands before that grep have run. */

/* Notices know further guards: `grep -q`, pgrep, pidof and cmp after another guard, and flock with a variable or before
 * a filter. Some of these print their answer. This line says that all output of the script comes from its guards. */
#define GUARD_NOTICE_WITH_OUTPUT "chronos: a guard printed that there is nothing to do"

/* The notice of such a probe follows this line, which ends with the number of the probe in the script, from 1 to 9. A
 * probe may as well check a result, so its run gets a warning. */
#define GUARD_NOTICE_OF_PROBE "chronos: the guard was probe "
enum { GUARD_PROBES_MAX = 9 };

/* A command before a last grep writes this text and its exit code to stderr if it fails. GUARD_PIPE_DOUBT follows the
 * two codes with which a program has done most of its work. */
#define GUARD_PIPE_LINE "chronos: a command before grep exited with code "
#define GUARD_PIPE_DOUBT ", which is only a warning"
enum { GUARD_TAR_CHANGED = 1, GUARD_RSYNC_VANISHED = 24 };

/* Appends the script with its notices; check out->failed. False: it has no such guard. `shell` is a path or a name. */
bool guard_script_write_notices(const char *script, const char *shell, struct buffer *out);
/* The same for a script that strict.h rewrites afterwards. */
bool guard_script_write_strict_notices(const char *script, struct buffer *out);
bool guard_script_has_notices(const char *script, const char *shell);
/* Returns the beginning of the pipeline in `script` whose commands write GUARD_PIPE_LINE, or NULL. */
const char *guard_script_find_filtered(const char *script, const char *shell);

#endif
