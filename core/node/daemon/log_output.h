/* Where the node's log goes: logging.output. */
#ifndef CHRONOS_NODE_DAEMON_LOG_OUTPUT_H
#define CHRONOS_NODE_DAEMON_LOG_OUTPUT_H

#include "node/config/config.h"

must_use enum status log_output_open(const struct config *config, struct error *err);
/* After log rotation has renamed the file. Does nothing for a standard stream. */
must_use enum status log_output_reopen(const struct config *config, struct error *err);

#endif
