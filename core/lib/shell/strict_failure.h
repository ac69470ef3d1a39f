/* Tells where a strict command has failed: it takes the notices out of the command's output, and turns them into the
 * error of the run. That error names lines, programs and variables, but no argument, which may be a secret. Pure. */
#ifndef CHRONOS_LIB_SHELL_STRICT_FAILURE_H
#define CHRONOS_LIB_SHELL_STRICT_FAILURE_H

#include "lib/base/buffer.h"

struct strict_notice {
    long origin, site; /* see STRICT_NOTICE */
    int code;          /* 0: there is no such notice */
};

/* What the output has reported so far. It begins with all zeros. */
struct strict_notices {
    struct strict_notice of_main;     /* the first one of the main shell */
    struct strict_notice of_subshell; /* the first one of the subshells of the latest statement */
};

/* Takes the first notice of a piece of output into `notices`, and returns its bytes. The result has the size 0 and
 * points to the end of the piece if there is none. The shell writes a notice at once, so no read splits it. */
struct bytes strict_notices_take(struct strict_notices *notices, struct bytes output);

struct strict_failure {
    const char *command; /* as strict_write has got it */
    const struct strict_notices *notices;
    int exit_code;
    const char *output_end; /* the last lines of the output, in which the shell names an unset variable */
};

/* Whether the failure has kept later commands from running, although the script has not chosen to exit. */
bool strict_failure_skips_work(const struct strict_failure *failure);

/* Appends a text such as "line 2: pg_dump exited with 1; the 2 lines after it did not run". Returns false and appends
 * nothing if the exit code says all that is known. */
bool strict_failure_describe(const struct strict_failure *failure, struct buffer *out);

#endif
