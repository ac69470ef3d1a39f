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

/* Copies a run of the shell executor into the zeroed *ret. False: it has no guard to observe, or memory is short. */
bool observed_run_init(struct observed_run *ret, const struct chronos_run *run);
void observed_run_deinit(struct observed_run *observed); /* accepts a zeroed one */

/* The size of the notice at the end of this piece of output; 0: there is none. */
size_t guard_notice_size(struct bytes output);

#endif
