/* `chronos agent status`, `reload`, `pause` and `resume`. Each prints its answer, and returns the exit code. */
#ifndef CHRONOS_AGENT_STATUS_H
#define CHRONOS_AGENT_STATUS_H

#include "agent/paths.h"

int status_main(const struct paths *paths, bool as_json);
int reload_main(const struct paths *paths);
/* Works without a running agent, too. */
int pause_main(const struct paths *paths, bool is_paused);

#endif
