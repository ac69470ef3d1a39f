/* Lets the attempt of a notification read the details of its events (node/views/messages/details.h). Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_MESSAGES_H
#define CHRONOS_NODE_RUNNER_MESSAGES_H

#include "node/runner/runner_internal.h"

/* Does nothing for other runs. */
must_use enum status message_source_attach(struct runner *runner, const struct open_run *run, struct attempt *attempt,
                                           struct error *err);

#endif
