/* Reads the whole output of the runs in a mail before its attempt starts, and adds that to the attempt's context
 * (exec/attempt/mail/whole_text.h). The output is masked already, and stays in memory. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_MAIL_FETCH_H
#define CHRONOS_NODE_RUNNER_MAIL_FETCH_H

#include "node/runner/runner_internal.h"

/* Calls starts_launch with these arguments, at once or when other nodes have responded. An output that cannot be read
 * is replaced by the part that the state has, so it never keeps a mail from being sent. */
void mail_fetch_and_launch(struct runner *runner, struct attempt *attempt, bool leaves_sandbox_first);

#endif
