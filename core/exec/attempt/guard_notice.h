/* The job field observe_guards: the script of an attempt gets notices (lib/shell/guard_script.h), and its output loses
 * them again. If either step fails, exit code 1 stays a failure. Pure; any thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_GUARD_NOTICE_H
#define CHRONOS_EXEC_ATTEMPT_GUARD_NOTICE_H

#include <chronos/executor.h>

#include "lib/base/buffer.h"

struct observed_run {
    struct chronos_run run;
    struct chronos_param *params;
    struct buffer script;
};

/* Copies the shell and the script of a run, so that only a failure pays for parsing them. The copy may have secrets. */
void guard_keep_script(const struct chronos_run *run, struct buffer *ret);
/* Whether that copy has a guard that observe_guards would see. */
bool guard_is_in_script(const struct buffer *kept);
/* Copies a run of the shell executor into the zeroed *ret. False: it has no guard to observe, or memory is short. */
bool observed_run_init(struct observed_run *ret, const struct chronos_run *run, bool is_strict);
void observed_run_deinit(struct observed_run *observed); /* accepts a zeroed one */

/* What the output of an observed script has reported so far. It begins with all zeros. */
struct guard_notices {
    bool has_declined;       /* a guard or the last grep has found nothing to do */
    bool has_guard_declined; /* a guard has, so the work has not run */
    bool is_output_of_guard; /* and the output is only the answer of the guards */
    uint32_t declined_probe; /* the number of the probe that has declined; 0: none has */
    bool has_pipe_failure;   /* of a command before the last grep */
    int failed_code;         /* of the first such command */
    int doubtful_code;       /* GUARD_TAR_CHANGED or GUARD_RSYNC_VANISHED; 0: no command had one */

    /* A line about a failure may come in several pieces. */
    size_t matched; /* bytes of GUARD_PIPE_LINE */
    int code;       /* the digits after it */
};

/* Reads the next piece of output. Returns how many bytes at its end are notices, and no output of the job. */
size_t guard_notices_read(struct guard_notices *notices, struct bytes output);

/* Whether exit code 1 says that there was nothing to do, even if the script has printed something. */
bool guard_notices_excuse_output(const struct guard_notices *notices);

/* Writes what has happened before the last grep, as the error or warning of the run. False: all was well there. */
bool guard_notices_describe(const struct guard_notices *notices, char *ret, size_t size);

#endif
