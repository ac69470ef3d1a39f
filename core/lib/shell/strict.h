/* Turns a command into its strict form, which stops at the first error as under `bash -euo pipefail`. Four results are
 * no errors:
 *
 * 1. Exit code 141 before the end of a pipe, which means that the reader had enough.
 * 2. Exit code 1 of a filter that has found nothing: grep or diff before the end of a pipe, and `grep -v` or `grep -c`
 *    outside a condition.
 * 3. The result of a statement whose successor reads $?.
 * 4. Errors and unset variables inside a sourced file.
 *
 * The strict form is again a command for /bin/sh, or a script with the same "#!" line. It looks for bash where it runs,
 * and is as strict as sh allows if there is none. So it works on any machine. Text that lib/shell/script.h does not
 * understand gets none of the four exceptions, so it never becomes lenient. Pure. */
#ifndef CHRONOS_LIB_SHELL_STRICT_H
#define CHRONOS_LIB_SHELL_STRICT_H

#include "lib/base/buffer.h"

/* The places in which the strict form looks for bash. */
#define STRICT_USUAL_BASH "/bin/bash"
#define STRICT_BASH_PATHS STRICT_USUAL_BASH " /usr/bin/bash /usr/local/bin/bash"

/* Whether a shell runs the command. False: its "#!" line names another interpreter, such as Python. */
bool strict_applies(const char *command);

enum strict_reporting {
    STRICT_SILENT,
    STRICT_WITH_NOTICES, /* the script writes where it has failed, for strict_failure.h */
};

/* Appends the strict form; check out->failed. `command` comes from command_append_clean. Returns false and
 * appends nothing if the command needs no other form, as for one program with literal arguments. */
bool strict_write(const char *command, enum strict_reporting reporting, struct buffer *out);
/* The same for a command that only ever is the argument of `sh -c`, so that a "#!" line is a comment. The buffer fails
 * with TOO_LARGE if the strict form does not fit into an argument. */
bool strict_write_argument(const char *command, enum strict_reporting reporting, struct buffer *out);

enum strict_form {
    STRICT_FORM_NONE,
    STRICT_FORM_COMMAND,
    STRICT_FORM_FOR_BASH, /* the SCRIPT of `bash -c SCRIPT /bin/sh` */
};

/* As strict_write, for a caller that can start STRICT_USUAL_BASH itself, which saves the start of /bin/sh. Returns the
 * form that it has appended. */
enum strict_form strict_write_for_bash(const char *command, enum strict_reporting reporting, struct buffer *out);

#endif
