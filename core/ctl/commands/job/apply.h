/* What job diff needs of other files. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_APPLY_H
#define CHRONOS_CTL_COMMANDS_JOB_APPLY_H

#include "ctl/commands/job/jobs.h"

/* ctl/commands/versions.c: job diff JOB. Returns an exit code. */
int diff_versions(struct invocation *invocation);

#endif
