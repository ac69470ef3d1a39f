/* Writes the probe of a command: a script for /bin/sh that looks for the programs and files of the command, and
 * executes nothing of it. The probe prints its first finding as one line, and exits with 0 or a code below. Pure. */
#ifndef CHRONOS_LIB_SANDBOX_PROBE_H
#define CHRONOS_LIB_SANDBOX_PROBE_H

#include "lib/base/buffer.h"

enum {
    PROBE_EXIT_CERTAIN = 10, /* the command would fail, or not do its work */
    PROBE_EXIT_UNSURE = 11,
    /* A program is missing that an earlier step or command could supply. This outranks an earlier unsure finding, so
     * the codes 0 and PROBE_EXIT_UNSURE prove that all such programs exist. */
    PROBE_EXIT_NOT_SUPPLIED = 12,
    PROBE_EXIT_REWRITABLE = 13,   /* as PROBE_EXIT_UNSURE, and `lesser_user` can rewrite a program or script */
    PROBE_BYTES_MAX = 120 * 1024, /* of a script; it must fit into one argument */
};

/* If the finding advises to change permissions, its line continues with NUL, this kind, and the finding alone. */
enum probe_denial { PROBE_CANNOT_ENTER = 'e', PROBE_CANNOT_WRITE = 'w' };

struct probe_subject {
    const char *command;
    const char *shell;       /* that gets the command with -c; NULL: /bin/sh, or the interpreter in its "#!" line */
    const char *cwd;         /* that the probe must enter; NULL: it starts in the right directory */
    const char *remark;      /* a further unsure finding; or NULL */
    const char *env_file;    /* for wants_script_time; or NULL */
    const char *lesser_user; /* who must not be able to rewrite the programs and scripts; or NULL */
    bool is_strict;
    bool files_may_appear; /* before the command starts */
    bool is_early;         /* the run is not due yet, so a file of data for its input may still arrive */
    bool accepts_errors;   /* the exit code 1 or 2 may count as a success */
    bool accepts_no_start; /* likewise the codes for a program that does not start, such as 127 */
    /* The probe only prints "SECONDS PATH // -SECONDS PATH // " for each script and the env_file: its modification
     * time, and the last change of its inode. It is one line, because the text of an agent must have no control
     * character. */
    bool wants_script_time;
};

/* Appends to `out`; check out->failed. */
void probe_write(const struct probe_subject *subject, struct buffer *out);

/* A screening looks at many commands in one process. It prints the number of each command whose own probe would
 * probably exit with PROBE_EXIT_CERTAIN or PROBE_EXIT_NOT_SUPPLIED, each with a space after it, and exits with 0. To
 * save a process, it checks the syntax only of commands that are more than lists and pipelines. */
void probe_begin_screening(struct buffer *out);
void probe_add_to_screening(const struct probe_subject *subject, unsigned number, struct buffer *out);

#endif
