/* The run that the name of a job stands for: that of its open problem, or else that of its newest due time. Runs that
 * were skipped, or that only wait for a ping, do not count. */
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
bool problem_has_run(const cJSON *problem, enum run_choice choice); /* it is about the work of such a run */
/* The job's worst problem that has a run of this choice; free it with cJSON_Delete. NULL: none, or no answer. */
cJSON *open_problem_get(struct invocation *invocation, const char *job, enum run_choice choice);
/* These take runs or rounds. */
bool run_serves_problem(const cJSON *run, const cJSON *problem); /* by its values */
bool run_is_for_its_time(const cJSON *run);                      /* so no older run has a later due time */
enum { LATEST_DUE_READ_MAX = 1000 };
cJSON *run_latest_due(const cJSON *runs); /* the first of equal ones; NULL: the list is empty */

/* As resolve_execution, with a choice for the name of a job. */
int resolve_run(struct invocation *invocation, const char *text, enum run_choice choice, char ret[REFERENCE_SIZE]);
/* The job's newest run with one of the statuses, such as "failed,timeout". */
int resolve_run_with(struct invocation *invocation, const char *job, const char *statuses, char ret[REFERENCE_SIZE]);

#endif
