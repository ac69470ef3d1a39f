/* `chronos agent replace-cron`. Each function returns an exit code. */
#ifndef CHRONOS_AGENT_TAKEOVER_COMMAND_H
#define CHRONOS_AGENT_TAKEOVER_COMMAND_H

#include <stdbool.h>

#include "agent/paths.h"

/* Turns it on. If the agent runs, waits for the takeover or its cause, and prints that. A cause does not fail a
 * join, because the host has joined. */
int replace_cron_main(const struct paths *paths, bool is_join);
/* Needs no running agent and no free space. On return the real cron has each later minute. */
int replace_cron_undo_main(const struct paths *paths);

#endif
