/* The run that the name of a job stands for. Runs that were skipped, or that only wait for a ping, do not count. */
#ifndef CHRONOS_CTL_CLIENT_NEWEST_RUN_H
#define CHRONOS_CTL_CLIENT_NEWEST_RUN_H

#include "ctl/client/resolve.h"

enum run_choice {
    RUN_CHOICE_NEWEST, /* but a running run comes before one that waits; any run, if no other one exists */
    RUN_CHOICE_BEGUN,  /* it has an attempt, or has ended */
    RUN_CHOICE_OPEN,   /* a running run, or else a waiting one */
    RUN_CHOICE_ENDED,
};

bool run_is_id(const char *text); /* or the prefix of one; no job has such a name */
bool run_awaits_ping(const cJSON *run);
/* As resolve_execution, with a choice for the name of a job. */
int resolve_run(struct invocation *invocation, const char *text, enum run_choice choice, char ret[REFERENCE_SIZE]);
/* The job's newest run with one of the statuses, such as "failed,timeout". */
int resolve_run_with(struct invocation *invocation, const char *job, const char *statuses, char ret[REFERENCE_SIZE]);

#endif
