/* The options of each storage backend. A conversion needs those of two. */
#ifndef CHRONOS_NODE_CONFIG_BACKENDS_H
#define CHRONOS_NODE_CONFIG_BACKENDS_H

#include "node/config/config.h"

/* Returns the object under storage.<backend>, which `config` owns. NULL: {}. */
cJSON *config_backend_options(const struct config *config, const char *backend);

#endif
