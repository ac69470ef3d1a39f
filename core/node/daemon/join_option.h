/* --join-token: a node with an empty data directory joins before it starts. A member ignores the option, so it can stay
 * in the command of a container. */
#ifndef CHRONOS_NODE_DAEMON_JOIN_OPTION_H
#define CHRONOS_NODE_DAEMON_JOIN_OPTION_H

#include "node/config/config.h"

/* `value` is the token, or a path with a slash. On success the process starts again without the option, so that its
 * title has no token. Returns only after a failure. */
must_use enum status join_option_run(const struct config *config, const char *value, char **argv, struct error *err);

#endif
