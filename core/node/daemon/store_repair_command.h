/* `chronos store repair`: prints what is damaged, saved and lost, and the next steps. */
#ifndef CHRONOS_NODE_DAEMON_STORE_REPAIR_COMMAND_H
#define CHRONOS_NODE_DAEMON_STORE_REPAIR_COMMAND_H

#include "node/config/config.h"

enum { EXIT_REPAIRED_WITH_LOSS = 3 };

/* Returns the exit code. EXIT_FAILURE: there is no new data directory; `report` has got the reason. `as_restore` gives
 * up the newest changes anyway, so a loss is then a success. */
int store_repair_directory(const struct config *config, const char *to, bool as_restore, config_report report);

#endif
