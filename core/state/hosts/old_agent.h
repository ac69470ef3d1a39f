/* The versions of agents that nodes serve, and how they differ. Pure functions, which chronosctl uses, too. */
#ifndef CHRONOS_STATE_HOSTS_OLD_AGENT_H
#define CHRONOS_STATE_HOSTS_OLD_AGENT_H

#include <stdbool.h>

/* Whether this agent is older than OLDEST_AGENT_VERSION, which is two minor versions before this one. */
#define OLDEST_AGENT_VERSION "0.8.0"
bool agent_version_is_refused(const char *version);

bool agent_version_is_before_0_9(const char *version);
bool agent_version_is_before_0_10(const char *version);

/* Returns what an agent of this version would refuse or ignore when it computes the due times of this autonomous job,
 * or NULL. *ret_field is the JSON pointer of the setting. */
struct job_spec;
const char *job_timing_unknown_to_agent(const struct job_spec *spec, const char *version, const char **ret_field);

/* Warns of what an agent does with its adopted lines when `host delete` or `host replace` cuts its key off. */
enum { LINES_WARNING_SIZE = 320 };
void agent_warn_of_lines(int count, char ret[LINES_WARNING_SIZE]);

#endif
