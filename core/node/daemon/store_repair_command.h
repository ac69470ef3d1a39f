/* `chronos store repair`: prints what is damaged, saved and lost, and the next steps. */
#ifndef CHRONOS_NODE_DAEMON_STORE_REPAIR_COMMAND_H
#define CHRONOS_NODE_DAEMON_STORE_REPAIR_COMMAND_H

#include "node/config/config.h"

/* False: there is no new data directory; `report` has got the reason. */
bool store_repair_directory(const struct config *config, const char *to, bool as_restore, config_report report);

#endif
