/* `chronos store dump`: prints the rows of a stopped node's state, one JSON object a line, without secrets. */
#ifndef CHRONOS_NODE_DAEMON_STORE_DUMP_COMMAND_H
#define CHRONOS_NODE_DAEMON_STORE_DUMP_COMMAND_H

#include "node/config/config.h"

/* Prints errors to standard error. False: not all rows were printed. */
bool store_dump(const struct config *config, config_report report);

#endif
