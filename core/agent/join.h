/* `chronos agent join`. It can be repeated, also after it was killed at any step. */
#ifndef CHRONOS_AGENT_JOIN_H
#define CHRONOS_AGENT_JOIN_H

#include "agent/arguments.h"
#include "agent/paths.h"

int join_main(const struct paths *paths, const struct agent_arguments *arguments); /* returns the exit code */

#endif
