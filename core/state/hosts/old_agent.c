#include "state/hosts/old_agent.h"

#include <stdio.h>
#include <string.h>

bool agent_version_is_old(const char *version)
{
    return strncmp(version, "0.3.", strlen("0.3.")) == 0;
}

void agent_warn_of_lines(const char *version, int count, char ret[LINES_WARNING_SIZE])
{
    (void)snprintf(ret, LINES_WARNING_SIZE,
                   "the host has %d adopted %s. If its agent still runs, it gives each line back to cron. %s", count,
                   count == 1 ? "line" : "lines",
                   agent_version_is_old(version)
                       ? "The agent has version 0.3, so cron also gets the lines of jobs that are disabled, paused, "
                         "edited or run once; check the crontabs on the machine"
                       : "A line stays a comment if its job is disabled, paused, edited or runs once; chronos agent "
                         "release --all on the machine restores it");
}
