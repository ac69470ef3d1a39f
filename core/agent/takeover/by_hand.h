/* Commands of the host's owner for one crontab line. They need no running agent, and tell the cluster nothing.
 *
 * `line` is FILE:NUMBER, the generated name of the line's job, or at least four digits of its id. Each function returns
 * an exit code. */
#ifndef CHRONOS_AGENT_TAKEOVER_BY_HAND_H
#define CHRONOS_AGENT_TAKEOVER_BY_HAND_H

#include "agent/paths.h"

/* Runs the line through a supervisor, prints its output, and returns its exit code. */
int run_line_main(const struct paths *paths, const char *line);
/* Prints the output of its last failure. */
int line_output_main(const struct paths *paths, const char *line);

#endif
