/* Mistakes in the text of a configuration that leave it valid. */
#ifndef CHRONOS_NODE_CONFIG_WARNINGS_H
#define CHRONOS_NODE_CONFIG_WARNINGS_H

#include "node/config/config.h"

/* Reports each one, as "file:line: sentence". */
void config_report_warnings(const struct config *config, config_report report, void *arg);

#endif
